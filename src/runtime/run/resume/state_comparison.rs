//! What a resume has found when it compared its journal with the hosts.

use std::cell::{Cell, RefCell};
use std::collections::HashSet;

use tokio::sync::Mutex;

use crate::diagnostic::Spanned;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::RunFailure;
use crate::run::execution_context::ExecutionContext;
use crate::syntax::Test;
use crate::transport::StepPath;

/// The name for `--override` when a service is not in the state in which the run has left it.
pub const STATE_DIFFERS: &str = "state-differs";
/// Whether to stop a service again that runs.
pub(super) const STOP_AGAIN: &str = "stop-again";
/// Whether to start a service again that is stopped.
pub(super) const START_AGAIN: &str = "start-again";
/// Whether the run itself is the reason why an opening guard fails.
pub(super) const OWN_WORK: &str = "own-work";
/// Whether to take a step at another place than the runbook gives it.
pub(in crate::run) const OUT_OF_ORDER: &str = "out-of-order";
/// Whether a resume may go on with another value, or by another branch.
pub(super) const MEASURED_AGAIN: &str = "measured-again";
/// Whether a later block may change a host that a person has skipped.
pub(super) const INCLUDE_SKIPPED: &str = "include-skipped";
/// Whether the run goes on although a skipped host uses up a budget.
pub(super) const WITHOUT_SKIPPED: &str = "without-skipped";
/// The questions that quorate adds to those of a runbook.
pub const RESUME_QUESTIONS: [&str; 6] = [
    STOP_AGAIN,
    START_AGAIN,
    OWN_WORK,
    OUT_OF_ORDER,
    MEASURED_AGAIN,
    INCLUDE_SKIPPED,
];

/// How far a resume has compared its journal with the hosts.
#[derive(Default)]
pub(in crate::run) struct StateComparison {
    /// Whether people may have changed the cluster: the run was interrupted, or has waited at a failure.
    pub is_due: Cell<bool>,
    /// The difference that has paused the run.
    pub difference: RefCell<Option<RunFailure>>,
    /// Other nodes wait here while one measures. A hook may wait while it holds the critical section, so nothing
    /// is stopped under this lock.
    pub measuring: Mutex<()>,
    /// The same for the services that are stopped again.
    pub stopping: Mutex<()>,
    pub has_measured_running: Cell<bool>,
    pub has_measured_guards: Cell<bool>,
    /// The opening guards that wait until the run has its services back.
    pub postponed_guards: RefCell<Vec<StepPath>>,
    /// Whether members count as down that the budgets have not seen yet.
    pub has_added_tokens: Cell<bool>,
    /// Stopped services that need no look: they were measured, or the runbook itself may have started them.
    pub settled: RefCell<HashSet<(NodeName, String)>>,
    /// The hosts on which a stopped service runs, by an override.
    pub left_running: RefCell<NodeSet>,
    /// The hosts on which a step may run before others that are done.
    pub out_of_order: RefCell<NodeSet>,
    /// The steps that have begun on the way to one at which an earlier attempt has failed.
    pub entered: RefCell<HashSet<StepPath>>,
    /// The probes of those steps whose replies have changed.
    pub changed: RefCell<HashSet<(StepPath, String)>>,
    /// Whether this process has made a change, not only replayed one.
    pub has_changed: Cell<bool>,
}

/// A `require` that has held before the first change of the run, or of a host's block.
#[derive(Debug, Clone)]
pub(in crate::run) struct OpeningGuard {
    pub context: ExecutionContext,
    pub test: Spanned<Test>,
    /// Whether the journal has answered it, or a `let` that it uses, and not the cluster.
    pub is_replayed: bool,
    /// Whether the run had changed nothing yet, on any host.
    pub is_before_all_changes: bool,
    /// Whether it opens only what is left to do, and uses a `let` that stands there, too.
    pub is_after_changes: bool,
}

impl OpeningGuard {
    /// The host's block that it opens, unless it opens the run.
    pub fn body(&self) -> Option<&StepPath> {
        self.context.turn.changing_body.as_ref()
    }

    pub fn covers(&self, step: &StepPath) -> bool {
        self.body().is_none_or(|body| step.is_in(body))
    }
}
