//! Continues a run from its journal: replays what is known, and compares that with the cluster.

mod edited;
mod history;
pub(super) mod journaled;
pub(super) mod left_out;
pub(super) mod opening_guards;
pub(super) mod opening_values;
mod recent_guards;
pub(super) mod repeated;
mod restore;
pub(super) mod resumed;
pub(super) mod settle;
pub(super) mod state_comparison;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use crate::inventory::{NodeName, NodeSet};
use crate::journal::{Replay, RunHistory, SharedReplies};
use crate::plan::{Step, StepNames};
use crate::transport::{Outcome, Request, StepPath};
use state_comparison::StateComparison;

/// What a run with a journal knows about its earlier attempts.
#[derive(Default)]
pub(super) struct Resume<'w> {
    /// How far the walk is in its journal.
    replay: Option<&'w Replay>,
    journal: Option<&'w dyn SharedReplies>,
    /// What the journal had when this attempt began.
    past: Option<Rc<RunHistory>>,
    comparison: StateComparison,
    /// The hosts whose blocks a person has ended: by the answer `skip`, or with a flag of a resume.
    pub skipped: RefCell<NodeSet>,
    /// Those of them that a person has allowed budgets to count as `--without` does.
    pub spared: RefCell<NodeSet>,
    /// Those about which the person has said no.
    pub not_spared: RefCell<NodeSet>,
    /// While such a block ends: until when a wait may still go on.
    patience: RefCell<BTreeMap<NodeName, Duration>>,
    pub recent_guards: recent_guards::RecentGuards,
}

impl<'w> Resume<'w> {
    pub fn replay(&self) -> Option<&'w Replay> {
        self.replay
    }

    pub fn journal(&self) -> Option<&'w dyn SharedReplies> {
        self.journal
    }

    pub fn past(&self) -> Option<&RunHistory> {
        self.past.as_deref()
    }

    /// The run works on a skipped host again.
    fn include(&self, node: &NodeName) {
        self.skipped.borrow_mut().remove(node);
        self.spared.borrow_mut().remove(node);
    }

    /// Whether people may have changed the cluster: the run was interrupted, or has waited at a failure.
    pub fn must_compare(&self) -> bool {
        self.comparison.is_due.get()
    }

    /// Makes the next change measure the services again.
    pub fn compare_again(&self) {
        self.comparison.is_due.set(true);
        self.comparison.has_measured_running.set(false);
        self.comparison.settled.borrow_mut().clear();
    }

    /// Notes that the walk has come to a step in which an earlier attempt has failed.
    pub fn note_progress(&self, step: &StepPath) {
        if self.failures_in(step).next().is_some() {
            self.comparison.entered.borrow_mut().insert(step.clone());
        }
    }

    pub fn failures_in<'a>(&'a self, path: &'a StepPath) -> impl Iterator<Item = &'a StepPath> {
        let past = self.past().into_iter();
        past.flat_map(|past| past.aftermath.attempts.failures_in(path))
    }

    /// Whether a repeated block has failed inside this step. The step then chooses its nodes or turns again.
    pub fn chooses_again(&self, step: &StepPath) -> bool {
        let is_repeated = |past: &RunHistory| step.bodies().any(|it| past.aftermath.begun_anew.contains(&it));
        self.failures_in(step).next().is_some() && self.past().is_some_and(is_repeated)
    }

    /// The part that each step of a block adds to its path.
    pub fn names_of(&self, steps: &[Step]) -> Vec<String> {
        match self.past() {
            Some(past) => past.step_names.of_block(steps),
            None => StepNames::default().of_block(steps),
        }
    }

    /// A service that the run stops must be found stopped again. `key` includes its instances.
    pub fn note_stop(&self, node: &NodeName, key: String) {
        self.comparison.left_running.borrow_mut().remove(node);
        self.comparison.settled.borrow_mut().remove(&(node.clone(), key));
    }

    /// A step that failed in an earlier attempt may have changed what the step around it measures.
    pub fn note_changed_reply(&self, request: &Request, outcome: &Outcome) {
        if self.failures_in(&request.path).next().is_some()
            && self
                .past()
                .is_some_and(|it| it.aftermath.attempts.has_other_reply(request, outcome))
        {
            let probe = (request.path.clone(), request.command.as_str().to_owned());
            self.comparison.changed.borrow_mut().insert(probe);
        }
    }
}
