//! Fault injection: repeats a run on a simulated cluster with a different fault each time, and checks its invariants.
//!
//! Each run uses the real plan, interpreter, journal and resume. Its commands, probes and questions are
//! numbered in order, as *points*. A *schedule* says which fault strikes at which point, and so identifies a run.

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
mod scene;
mod search;
mod seen;
mod shrink;
mod story;

pub use comparison::compare_with_baseline;
pub(crate) use coverage::Coverage;
pub use explore::Rehearsal;
pub(crate) use explore::{rehearse_plan, replay_schedule};
pub use fault_plan::{Schedule, ScheduleError};
pub use finding::Finding;
pub use scene::Scene;
pub use search::Effort;
pub(crate) use search::Progressing;
pub(crate) use story::{
    describe_coverage, describe_passed_over, tell_finding, write_coverage_json, write_finding_json,
};
