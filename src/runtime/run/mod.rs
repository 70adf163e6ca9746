//! The interpreter: executes a plan through the `Io` of `transport`, and emits events.
//!
//! The walk spawns nothing: nodes in hand are futures polled together on one thread, so a
//! simulated cluster can drive the same walk on virtual time.
//!
//! `gate/` decides whether a host may go down, `watch/` whether it is still well, `rollout/` which host comes next,
//! `change/` whether a host keeps its change, and `resume/` what a journal still says about the cluster.
//!
//! A node that holds one of these locks takes only those below it:
//!
//! 1. `CommandEffects::turn`, then `CommandEffects::starting`: the canary of an unknown command;
//! 2. `StateComparison::stopping`: a resume stops a service again;
//! 3. `Executor::section`: from the first guard until the stop has returned;
//! 4. `StateComparison::measuring`: a resume measures, so it stops nothing meanwhile;
//! 5. `Executor::dependents_lock`.

mod absence;
mod act;
mod assumed;
mod callers;
mod change;
mod cleanup;
mod cluster_status;
mod command_effects;
mod control;
mod decide;
mod environment;
mod evaluation_cache;
mod execution_context;
mod executor;
mod fetched;
mod gate;
mod gated_command;
mod groups;
mod hooks;
mod idle;
mod inspector;
mod job;
mod losing;
mod measure;
mod observed;
mod options;
mod outage;
mod overlap;
mod owed;
mod own_machine;
mod progress;
mod question;
mod reading;
mod recovery;
mod require;
mod resume;
mod rollout;
mod service;
mod service_status;
mod session_state;
mod start;
mod state;
mod step_cache;
mod stopped;
mod template;
mod transfer;
mod verb;
mod wait;
mod watch;
mod watching;
mod way_back;

pub use absence::{MISSED, take_out_first};
pub use cluster_status::survey;
pub use cluster_status::{ClusterStatus, RoleStatus, WatchedGuard, status_in};
pub use environment::{EarlierRun, FinishedBlock, RunEnvironment};
pub use evaluation_cache::EvaluationCache;
pub use gate::inhibitors::INHIBITED;
pub use gate::overrides::TAKEN_OUT;
pub use gate::overrides::{Overrides, budget_name};
pub use inspector::{Inspector, MemberLog, SystemStatus};
pub use job::{
    Author, COMMANDS_STAY, COPY_TITLE, Job, ON_NODES_TITLE, ROLL_BACK_TITLE, ROLLBACK_TITLES, ROLLING_TITLE,
};
pub use options::{Ending, RunOptions};
pub use options::{Override, Without};
pub use own_machine::{OWN_MACHINE, describe_own_machine, find_nodes_taken_down};
pub use resume::journaled::run_journaled_in;
pub use resume::journaled::{JournalOptions, RunOutcome, run_journaled};
pub use resume::state_comparison::{RESUME_QUESTIONS, STATE_DIFFERS};
pub use rollout::admission::{LEADER_FIRST, MEMBER_DOWN};
pub use rollout::node_order::LEADER_DONE;
pub use session_state::SessionState;
pub use start::run_in;
pub use start::run_plan;
pub use step_cache::StepCache;
pub use stopped::{LEFT_STOPPED, StoppedService};
pub use watch::{CRASH_LOOP, HOST_DIFFERS};
