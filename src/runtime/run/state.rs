use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use foldhash::HashMap;

use super::change::log::ChangeLog;
use super::cleanup::Owed;
use super::execution_context::BodyId;
use super::gate::GateState;
use super::resume::state_comparison::OpeningGuard;
use super::stopped::Stopped;
use crate::diagnostic::Span;
use crate::evaluate::Groups;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::RunFailure;
use crate::transport::StepPath;
use crate::value::{Secret, Value};

/// What a run remembers besides its events. The step cache copies it often, so its large parts are shared.
#[derive(Debug, Clone, Default)]
pub(super) struct State {
    /// Commands, as they are written, that have taken a service down, each with the key of that service.
    pub disruptive: Rc<BTreeSet<(String, String)>>,
    /// The same for commands whose reply was lost, as in an interruption, each with those hosts.
    pub unanswered: Rc<BTreeMap<(String, String), NodeSet>>,
    /// Commands, as they were sent, that have left a service alone on some host.
    pub left_alone: Rc<BTreeSet<(String, String)>>,
    /// Who is in which group now.
    pub groups: Rc<Groups>,
    pub gate: GateState,
    pub watch: super::watch::Records,
    pub windows: super::overlap::Windows,
    /// The number of the next body.
    pub next_body: BodyId,
    /// Whether a dry run has held an act back: from then on facts are not what they would be.
    pub held_back: bool,
    /// What each service on each node was last known to be doing, by its own `status` or this run's acts.
    /// With the time at which that was: see [`State::epoch`].
    pub running: Rc<HashMap<(String, NodeName), (bool, u64)>>,
    /// Counts what may change services without this run's doing: each `on`, person and raw command.
    pub epoch: u64,
    /// Nodes on which a wait ran out and its `else` went on.
    pub gave_up_waiting: BTreeSet<NodeName>,
    /// What this run has stopped and not started again.
    pub stopped: Stopped,
    /// What this run has started and not taken down since, by node and key, and whether as root.
    pub relied_on: Rc<BTreeMap<(NodeName, String), (crate::plan::ServiceTarget, bool)>>,
    /// Whether the walk has passed a change.
    pub has_changed: bool,
    /// The same for each host's block that has not ended.
    pub changed_bodies: BTreeSet<StepPath>,
    /// Whether a manual step has come since the last stop. The person may have been meant to start a host.
    pub is_after_manual: bool,
    pub opening_guards: Rc<Vec<OpeningGuard>>,
    /// The facts that were measured last.
    pub measured: Vec<(String, Value)>,
    /// The facts that were measured when something was refused last.
    pub evidence: Vec<(String, Value)>,
    /// Secrets that verbs were given: they are blotted out of what hosts print.
    pub secrets: Vec<Secret>,
    pub fetched: Rc<super::fetched::Fetched>,
    /// What blocks that have not ended owe at their end.
    pub owed: Vec<Rc<Owed>>,
    /// What was owed and somebody did not want, or failed.
    pub undos_left: Vec<Rc<Owed>>,
    /// The `undo` and `finally` blocks that have failed, each with its path.
    pub failed_cleanups: Vec<(StepPath, RunFailure)>,
    /// What each host's block that has not ended has done so far.
    pub changes: BTreeMap<BodyId, ChangeLog>,
    pub progress: super::idle::RunProgress,
}

/// What the run has yet to repair, and what it must leave alone.
#[derive(Default)]
pub(super) struct RecoveryState {
    /// Hosts that have failed or were skipped. The run does not start what it has stopped there.
    pub given_up: RefCell<NodeSet>,
    /// Where `within` has ended a step.
    pub timed_out: RefCell<Vec<(Span, Option<NodeName>)>>,
}

impl State {
    /// Whether a service was seen to run, however long ago.
    pub fn last_seen(&self, service: &str, node: &NodeName) -> Option<bool> {
        self.running
            .get(&(service.to_owned(), node.clone()))
            .map(|(runs, _)| *runs)
    }

    /// Whether a service runs, as far as that is still sure.
    pub fn known_to_run(&self, service: &str, node: &NodeName) -> Option<bool> {
        let (runs, epoch) = self.running.get(&(service.to_owned(), node.clone()))?;
        (*epoch == self.epoch).then_some(*runs)
    }
}
