//! Plan → events: carries a plan out through the `Io` of `transport`.
//!
//! The walk spawns nothing: nodes in hand are futures polled together on one thread, so a
//! simulated cluster can drive the same walk on virtual time.

mod act;
mod admission;
mod attempt;
mod bring_back;
mod budget;
mod cleanup;
mod cluster_status;
mod command_effects;
mod decide;
mod edited;
mod evaluation_cache;
mod execution_context;
mod executor;
mod fan_out;
mod fetched;
mod hooks;
mod inspector;
mod journaled;
mod left_out;
mod losing;
mod measure;
mod needs;
mod node_body;
mod node_order;
mod observed;
mod opening_guards;
mod options;
mod outage;
mod owed;
mod own_machine;
mod pace;
mod parking;
mod question;
mod require;
mod restore;
mod resumed;
mod scheduler;
mod service;
mod service_status;
mod session_state;
mod settle;
mod state_comparison;
mod step_cache;
mod stopped;
mod token;
mod transfer;
mod verb;
mod wait;

#[doc(hidden)]
pub use crate::renamed::run::*;
pub(crate) use admission::{LEADER_FIRST, MEMBER_DOWN};
pub use cluster_status::{ClusterStatus, RoleStatus, WatchedGuard, status, survey};
pub use evaluation_cache::EvaluationCache;
pub use executor::{run_plan, run_statement};
pub(crate) use inspector::{Inspector, SystemStatus};
pub use journaled::{JournalOptions, RunOutcome, run_journaled};
pub(crate) use node_order::LEADER_DONE;
pub use options::{Ending, Override, RunOptions};
pub use own_machine::{OWN_MACHINE, describe_own_machine, find_nodes_taken_down};
pub(crate) use service_status::CRASH_LOOP;
pub use session_state::SessionState;
pub(crate) use state_comparison::{RESUME_QUESTIONS, STATE_DIFFERS};
pub use step_cache::StepCache;
pub use stopped::{LEFT_STOPPED, StoppedService};
