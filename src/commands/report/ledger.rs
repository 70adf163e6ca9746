//! The data of the summary: what became of each host, and what a run has left changed.

use std::borrow::Borrow;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use super::owing::{OwedLedger, Owing, StoppedLedger};
use crate::check::conventions::{Hook, HookSet};
use crate::diagnostic::Span;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{
    CaughtBy, Event, EventKind, FanOut, HOST_STATE, NOBODY, RunFailure, RunFailureKind, STAYS_OUT, StepPlace,
    StepResult,
};
use crate::plan::StepId;

/// Where each body on a node ended last: of a run that was taken up again, a body may end twice.
fn last_ends(events: &[impl Borrow<Event>]) -> HashMap<&str, usize> {
    let ends = events
        .iter()
        .map(Borrow::borrow)
        .enumerate()
        .filter_map(|(index, event)| match &event.what {
            EventKind::NodeEnded { path, .. } => Some((path.as_str(), index)),
            _ => None,
        });
    ends.filter(|(path, _)| !path.is_empty()).collect()
}

/// Whether a body that ended here ended once more later.
fn is_superseded(index: usize, event: &Event, ends: &HashMap<&str, usize>) -> bool {
    match &event.what {
        EventKind::NodeEnded { path, .. } => ends.get(path.as_str()).is_some_and(|last| *last > index),
        _ => false,
    }
}

/// What became of a node of an `on`: exactly one of these.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum NodeState {
    /// Its whole body ended well.
    Done,
    /// The script said `skip`.
    Skipped,
    /// A step or guard failed, was refused or declined.
    Failed,
    /// It cannot be told, or it was in hand when the run broke off.
    Unknown,
    /// The run paused or was interrupted on it, and the outcome of each step is known.
    Begun,
    /// It was never begun.
    NotReached,
}

impl NodeState {
    /// The word for it.
    pub fn word(self) -> &'static str {
        match self {
            NodeState::Done => "done",
            NodeState::Skipped => "skipped",
            NodeState::Failed => "failed",
            NodeState::Unknown => "unknown",
            NodeState::Begun => "begun",
            NodeState::NotReached => "not reached",
        }
    }
}

/// The nodes of one `on`, by what became of them.
#[derive(Debug, Clone, PartialEq)]
pub struct SetLedger {
    /// The `on`.
    pub step: StepId,
    /// Where it is written.
    pub span: Span,
    /// All its nodes.
    pub nodes: NodeSet,
    /// `serially`, `in parallel`, …
    pub mode: FanOut,
    /// Nodes that `--limit` left out.
    pub left_out: NodeSet,
    /// How often it was gone through with this very result, as in a loop.
    pub times: usize,
    states: BTreeMap<NodeName, NodeState>,
    started: NodeSet,
    /// Nodes of which a person has said since what became of the act in hand.
    told: NodeSet,
    /// Whether any node would do, and no service was taken away there.
    pub(super) runs_client: bool,
}

impl SetLedger {
    /// The state of each of its nodes, folded, in the order of [`NodeState`]; none is empty.
    pub(crate) fn by_state(&self) -> Vec<(NodeState, NodeSet)> {
        let mut folded: BTreeMap<NodeState, NodeSet> = BTreeMap::new();
        for node in &self.nodes.difference(&self.left_out) {
            folded.entry(self.state(node)).or_default().insert(node.clone());
        }
        folded.into_iter().collect()
    }

    /// What became of `node`.
    pub fn state(&self, node: &NodeName) -> NodeState {
        let begun = match (self.started.contains(node), self.told.contains(node)) {
            (true, true) => NodeState::Begun,
            (true, false) => NodeState::Unknown,
            (false, _) => NodeState::NotReached,
        };
        self.states.get(node).copied().unwrap_or(begun)
    }

    fn has_open(&self, node: &NodeName) -> bool {
        self.nodes.contains(node) && !self.states.contains_key(node)
    }
}

/// An `outage`, and whether it is still open.
#[derive(Debug, Clone, PartialEq)]
pub struct OutageLedger {
    /// Why.
    pub why: String,
    /// When it began.
    pub since: Duration,
    /// How long it lasted; `None`: it was never closed.
    pub lasted: Option<Duration>,
}

/// What a run comes to, computed from its events alone.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Ledger {
    /// The cluster's name.
    pub cluster: String,
    /// Whether it is the simulated one.
    pub simulated: bool,
    /// Whether acts were held back.
    pub dry_run: bool,
    /// The runbook's name.
    pub runbook: String,
    /// How many acts were held back.
    pub held_back: usize,
    /// Each `on`, in order.
    pub sets: Vec<SetLedger>,
    /// What failed on which nodes, folded by what is wrong.
    pub failures: Vec<(RunFailure, NodeSet)>,
    /// What was caught by `try` or `retry`, or tolerated: by what, and what.
    pub caught: Vec<(CaughtBy, RunFailure)>,
    /// Overrides that were used: what, what it had said, why, where.
    pub overridden: Vec<(String, String, String, Option<NodeName>)>,
    /// Outages, in order.
    pub outages: Vec<OutageLedger>,
    /// Services left stopped on purpose: which, where, why.
    pub left_stopped: Vec<(String, NodeSet, String)>,
    /// Services with members that were taken away and have not come back.
    pub still_away: BTreeMap<String, NodeSet>,
    /// Groups that changed, as they are now: the inventory is to be edited.
    pub groups: BTreeMap<String, NodeSet>,
    /// The same groups as they were before.
    pub groups_before: BTreeMap<String, NodeSet>,
    /// Services that the run has stopped and not started again, and that nobody has said may stay so.
    pub stopped: Vec<StoppedLedger>,
    /// Nodes that were rebooted and not seen up since.
    pub rebooting: NodeSet,
    /// What was to be cleaned up and was not.
    pub owed: Vec<OwedLedger>,
    /// For each host whose block has failed after a change: whether that was rolled back, and whether it serves.
    pub host_states: BTreeMap<NodeName, String>,
    /// Why the run has not returned these hosts to service.
    pub stays_out: BTreeMap<NodeName, String>,
    /// What the modules have noted about the watch of a first host, such as that there is none.
    pub of_watches: BTreeSet<String>,
    /// Whether each host that is done has changed, if the runbook tells.
    pub changed: BTreeMap<NodeName, bool>,
    /// What went wrong worst.
    pub failure: Option<RunFailure>,
    /// Whether the last question was not answered.
    pub is_unanswered: bool,
    /// The exit code; `None`: the run broke off.
    pub exit_code: Option<u8>,
    /// How long it took.
    pub took: Duration,
}

impl Ledger {
    /// Computes the ledger of a run from its events.
    pub fn of(events: &[impl Borrow<Event>]) -> Ledger {
        let mut ledger = Ledger::default();
        let (mut owing, mut away) = (Owing::default(), crate::journal::AwayMembers::default());
        let ends = last_ends(events);
        for (index, event) in events.iter().map(Borrow::borrow).enumerate() {
            ledger.took = event.at;
            if !is_superseded(index, event, &ends) {
                ledger.enter_nodes(&event.what);
            }
            ledger.enter_cluster(event);
            owing.take(&event.what);
            away.take(&event.what);
            if let EventKind::StepStarted { place, .. } = &event.what {
                place.node.iter().for_each(|node| away.take_change(node));
            }
        }
        ledger.blame_crashed_hosts(events);
        ledger.still_away = away.by_service();
        (ledger.stopped, ledger.owed) = (owing.stopped(), owing.owed());
        ledger.rebooting = owing.rebooting();
        ledger.fold_repeated_sets();
        ledger
    }

    /// Takes in that a person has said what became of the acts in hand on `node`.
    pub(crate) fn note_told(&mut self, node: &NodeName) {
        for set in &mut self.sets {
            set.told.insert(node.clone());
        }
    }

    /// Outages that were not closed, and in which something may still be missing.
    pub(crate) fn open_outages(&self) -> impl Iterator<Item = &OutageLedger> {
        // An undo may have started again all that an outage had stopped.
        let runs_again = self.exit_code.is_some()
            && self.stopped.is_empty()
            && self.still_away.is_empty()
            && self.rebooting.is_empty()
            && self.owed.is_empty();
        let open = self.outages.iter().filter(|outage| outage.lasted.is_none());
        open.filter(move |_| !runs_again)
    }

    /// Whether the services that the run has left stopped name this one already.
    pub(crate) fn is_listed_as_stopped(&self, service: &str, nodes: &NodeSet) -> bool {
        let mut listed = self.stopped.iter();
        listed.any(|one| one.service == service && nodes.is_within(&one.nodes))
    }

    /// Whether `--limit` has left no node to work on.
    pub(crate) fn is_all_left_out(&self) -> bool {
        let is_empty = |set: &SetLedger| set.nodes.is_within(&set.left_out);
        self.sets.iter().any(|set| !set.left_out.is_empty()) && self.sets.iter().all(is_empty)
    }

    /// The nodes on which all went well, wherever they were taken.
    pub(crate) fn done_on(&self) -> NodeSet {
        let states = self.sets.iter().flat_map(SetLedger::by_state);
        let (done, others): (Vec<_>, Vec<_>) = states.partition(|(state, _)| *state == NodeState::Done);
        let all = |sets: Vec<(NodeState, NodeSet)>| {
            sets.iter()
                .fold(NodeSet::default(), |all, (_, nodes)| all.with_all(nodes))
        };
        let others = others
            .into_iter()
            .filter(|(state, _)| *state != NodeState::NotReached);
        all(done).difference(&all(others.collect()))
    }

    /// The nodes on which a block has failed.
    pub(crate) fn failed_on(&self) -> NodeSet {
        let states = self.sets.iter().flat_map(SetLedger::by_state);
        let failed = states.filter(|(state, _)| *state == NodeState::Failed);
        failed.fold(NodeSet::default(), |all, (_, nodes)| all.with_all(&nodes))
    }

    /// How many nodes of all sets are in `state`.
    pub fn count(&self, state: NodeState) -> usize {
        let sets = self.sets.iter().flat_map(SetLedger::by_state);
        sets.filter(|(known, _)| *known == state)
            .map(|(_, nodes)| nodes.len())
            .sum()
    }

    /// The lines to write under `[groups]` of the inventory, ready to be pasted.
    pub(crate) fn inventory_edit(&self) -> Vec<String> {
        let line = |(group, nodes): (&String, &NodeSet)| {
            let bare = group
                .chars()
                .all(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter));
            if bare {
                format!("{group} = \"{nodes}\"")
            } else {
                format!("\"{group}\" = \"{nodes}\"")
            }
        };
        // What left and has joined again needs no edit.
        let groups = self.groups.iter();
        let changed = groups.filter(|(group, nodes)| self.groups_before.get(*group) != Some(*nodes));
        changed.map(line).collect()
    }

    fn enter_nodes(&mut self, what: &EventKind) {
        match what {
            EventKind::NodesChosen {
                place,
                nodes,
                mode,
                left_out,
            } => self.sets.push(SetLedger {
                step: place.step,
                span: place.span,
                nodes: nodes.union(left_out),
                mode: mode.clone(),
                left_out: left_out.clone(),
                times: 1,
                states: BTreeMap::new(),
                started: NodeSet::default(),
                told: NodeSet::default(),
                runs_client: *mode == FanOut::Any
                    || HookSet::of_path(place.path.parts()).any(Hook::only_silences_or_drains),
            }),
            EventKind::TokenTaken { node, .. } => {
                let sets = self.sets.iter_mut();
                sets.filter(|set| set.state(node) == NodeState::Unknown)
                    .for_each(|set| set.runs_client = false);
            }
            EventKind::NodeStarted { step, node, .. } => {
                if let Some(set) = self.open_set(*step, node) {
                    set.started.insert(node.clone());
                }
            }
            EventKind::NodeEnded {
                step,
                node,
                result,
                changed,
                ..
            } => {
                if let (Some(changed), StepResult::Done) = (changed, result) {
                    *self.changed.entry(node.clone()).or_default() |= changed;
                }
                if let Some(set) = self.open_set(*step, node) {
                    set.states.insert(node.clone(), state_of(result));
                }
                if let StepResult::RunFailure(failure) = result {
                    self.enter_failure(failure, node);
                }
            }
            _ => {}
        }
    }

    /// A unit may crash after its host's turn. That host has failed then, and not the one that was stopped because of it.
    fn blame_crashed_hosts(&mut self, events: &[impl Borrow<Event>]) {
        let kinds = events.iter().map(|it| &it.borrow().what);
        // A resume looks again, so only the last attempt counts.
        let mut earlier = kinds.clone().rev().skip(1);
        let length = earlier.position(|it| matches!(it, EventKind::RunEnded { .. }));
        let (mut crashes, mut worked) = (Vec::<&RunFailure>::new(), NodeSet::default());
        for what in kinds.skip(length.map_or(0, |it| events.len() - 1 - it)) {
            match what {
                EventKind::NodeStarted { node, path, .. } if path.bodies().count() == 1 => {
                    worked.remove(node);
                }
                EventKind::StepStarted { place, .. } => {
                    place.node.iter().for_each(|it| worked.insert(it.clone()))
                }
                EventKind::StepEnded {
                    place,
                    result: StepResult::RunFailure(failure),
                    ..
                } if place.path.is_watching() => {
                    crashes.push(failure);
                }
                EventKind::NodeEnded {
                    step,
                    node,
                    result: StepResult::RunFailure(failure),
                    ..
                } if crashes
                    .iter()
                    .any(|it| it.node == failure.node && it.at == failure.at) =>
                {
                    let state = if worked.contains(node) {
                        NodeState::Begun
                    } else {
                        NodeState::NotReached
                    };
                    let mut sets = self.sets.iter_mut().rev();
                    if let Some(set) = sets.find(|it| it.step == *step && it.state(node) == NodeState::Failed)
                    {
                        set.states.insert(node.clone(), state);
                    }
                }
                _ => {}
            }
        }
        for failure in crashes {
            let Some(node) = &failure.node else { continue };
            self.failures
                .retain(|(known, _)| (&known.node, known.at) != (&failure.node, failure.at));
            self.failures
                .push((failure.clone(), NodeSet::from_iter([node.clone()])));
            let mut sets = self.sets.iter_mut().rev().filter(|it| !it.runs_client);
            if let Some(set) = sets.find(|it| matches!(it.state(node), NodeState::Done | NodeState::Failed)) {
                set.states.insert(node.clone(), NodeState::Failed);
            }
        }
    }

    /// The last set of the `on` in which the node has not ended yet.
    fn open_set(&mut self, step: StepId, node: &NodeName) -> Option<&mut SetLedger> {
        self.sets
            .iter_mut()
            .rev()
            .find(|set| set.step == step && set.has_open(node))
    }

    fn enter_failure(&mut self, failure: &RunFailure, node: &NodeName) {
        let is_same = |known: &RunFailure| {
            (known.kind, &known.message, known.at) == (failure.kind, &failure.message, failure.at)
        };
        match self.failures.iter_mut().find(|(known, _)| is_same(known)) {
            // The node of an outer `on` only passes on the failure of a node that is listed already.
            Some((_, nodes)) if failure.node.as_ref().is_some_and(|own| nodes.contains(own)) => {}
            Some((_, nodes)) => nodes.insert(node.clone()),
            None => self
                .failures
                .push((failure.clone(), std::iter::once(node.clone()).collect())),
        }
    }

    fn enter_cluster(&mut self, event: &Event) {
        match &event.what {
            EventKind::RunStarted {
                cluster,
                simulated,
                dry_run,
                runbook,
                ..
            } => {
                self.cluster.clone_from(cluster);
                self.runbook.clone_from(runbook);
                (self.simulated, self.dry_run) = (*simulated, *dry_run);
            }
            EventKind::HeldBack { .. } => self.held_back += 1,
            EventKind::NodeStarted { node, path, .. } if path.bodies().count() == 1 => {
                _ = self.host_states.remove(node)
            }
            EventKind::Note { place, text } if place.path.parts().next_back() == Some(HOST_STATE) => {
                self.host_states
                    .extend(place.node.clone().map(|it| (it, text.clone())));
            }
            EventKind::Note { place, text } if place.path.as_str() == STAYS_OUT => {
                self.stays_out
                    .extend(place.node.clone().map(|node| (node, text.clone())));
            }
            EventKind::Note { place, text }
                if HookSet::of_path(place.path.parts()).contains(Hook::FirstReturn)
                    && place.path.keyword() == "note" =>
            {
                self.of_watches.insert(text.clone());
            }
            EventKind::Answered { answer, .. } => self.is_unanswered = answer == NOBODY,
            EventKind::Caught { by, failure, .. } => self.caught.push((by.clone(), failure.clone())),
            EventKind::Overridden {
                place,
                what,
                reason,
                why,
            } => {
                self.overridden
                    .push((what.clone(), reason.clone(), why.clone(), place.node.clone()));
            }
            EventKind::GroupChanged {
                group,
                node,
                joined,
                now,
            } => {
                self.groups_before.entry(group.clone()).or_insert_with(|| {
                    let nodes = now.iter().filter(|known| *known != node).cloned();
                    nodes.chain((!joined).then(|| node.clone())).collect()
                });
                self.groups.insert(group.clone(), now.clone());
            }
            EventKind::Outage { why, opens: true, .. } => {
                self.outages.push(OutageLedger {
                    why: why.clone(),
                    since: event.at,
                    lasted: None,
                });
            }
            EventKind::Outage { opens: false, .. } => {
                if let Some(open) = self
                    .outages
                    .iter_mut()
                    .rev()
                    .find(|outage| outage.lasted.is_none())
                {
                    open.lasted = Some(event.at.saturating_sub(open.since));
                }
            }
            EventKind::LeftStopped { place, service, why } => self.enter_left_stopped(place, service, why),
            EventKind::RunEnded { failure, exit_code } => {
                self.failure.clone_from(failure);
                self.exit_code = Some(*exit_code);
            }
            _ => {}
        }
    }

    fn enter_left_stopped(&mut self, place: &StepPlace, service: &str, why: &str) {
        let nodes: NodeSet = place.node.iter().cloned().collect();
        match self
            .left_stopped
            .iter_mut()
            .find(|(known, _, reason)| known == service && reason == why)
        {
            Some((_, known, _)) => known.insert_all(&nodes),
            None => self
                .left_stopped
                .push((service.to_owned(), nodes, why.to_owned())),
        }
    }

    /// An `on` in a loop makes many sets; those that came to the same stand in one line.
    fn fold_repeated_sets(&mut self) {
        let mut folded: Vec<SetLedger> = Vec::new();
        for set in std::mem::take(&mut self.sets) {
            let is_same = |known: &SetLedger| {
                known.step == set.step && known.nodes == set.nodes && known.by_state() == set.by_state()
            };
            match folded.iter_mut().find(|known| is_same(known)) {
                Some(known) => known.times += 1,
                None => folded.push(set),
            }
        }
        self.sets = folded;
    }
}

fn state_of(result: &StepResult) -> NodeState {
    match result {
        StepResult::Done => NodeState::Done,
        StepResult::Skipped(_) => NodeState::Skipped,
        StepResult::RunFailure(RunFailure {
            kind: RunFailureKind::Unknown,
            ..
        }) => NodeState::Unknown,
        StepResult::RunFailure(failure) if failure.kind.is_pause() => NodeState::Begun,
        StepResult::RunFailure(_) => NodeState::Failed,
        StepResult::NotReached => NodeState::NotReached,
    }
}

#[cfg(test)]
mod tests;
