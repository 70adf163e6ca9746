//! Rehearsal: the same run again and again on a simulated cluster, each time with something else
//! going wrong, and what must never come of it.
//!
//! A run is the real one: the same plan, the same walk, the same journal and the same resume. What
//! it goes through are *points*: each command, probe and question, counted in the order in which
//! they come. A *schedule* says at which of them what goes wrong, and so names a run for good.

mod attempt;
mod baseline_run;
mod cause;
mod comparison;
mod control_cluster;
mod coverage;
mod elsewhere;
mod ending;
mod error;
mod explore;
mod fault_injector;
mod fault_plan;
mod finding;
mod focus;
mod invariant;
mod place;
mod promise;
mod promised;
mod search;
mod seen;
mod shrink;
mod story;

#[doc(hidden)]
pub use crate::renamed::rehearsal::*;
pub use attempt::Scene;
pub use comparison::compare_with_baseline;
pub use coverage::Coverage;
pub use error::RehearsalError;
pub use explore::{Rehearsal, Replay, rehearse_plan, replay_schedule};
pub use fault_plan::{FaultKind, Planned, Schedule, ScheduleError};
pub use finding::{Finding, StoryLine};
pub use promise::Promise;
pub use search::{Effort, Progressing};
pub use story::{
    describe_coverage, describe_passed_over, tell_finding, write_coverage_json, write_finding_json,
};
