//! The planner: turns a program, an inventory and arguments into a tree of steps.
//!
//! Verbs are laid out where they are called, hooks are laid out once a service; each step has
//! a number of its own. What must be measured first stays a checked expression.

mod block_checks;
mod build;
mod declared_units;
mod error;
mod first_loss;
mod forecast;
mod identity;
mod leaving;
mod limit;
mod local_files;
mod order;
mod outline;
mod paths;
pub mod resolve;
mod service_target;
mod step;
mod take_out;
mod unit_owners;
mod unlisted;
mod watched;

pub use build::{build_outline, build_plan, lay_out_plan};
pub use error::PlanError;
pub use first_loss::FirstLoss;
pub use forecast::{Forecast, PlannedChange, forecast};
pub use identity::{Edit, StepNames};
pub use limit::{LIMIT_ORDER, LIMIT_SKIPS_STEP, LimitRule, NodeLimit};
pub use local_files::{checksum_files, find_template_fault, render_template};
pub use order::{DEFAULT_FAN_OUT, domain_of, order_services};
pub use outline::{PathParts, describe_step, describe_test, describe_undo, identify_step};
pub use service_target::{INHIBITOR_PATIENCE, STATUS_GRACE, ServiceTarget, service_key};
pub use step::Plan;
pub use step::{
    Hooks, OnStep, PathStep, REBOOT_EVERY, SHORTEST_SECRET, Step, StepId, StepKind, steps_within,
};
pub use take_out::{is_take_out, leaving_verbs};
pub use unit_owners::{INSTALLATION, bypass_by_unit};
pub use unlisted::UnlistedService;
