//! Continues a run from its journal: replays what is known, and compares that with the cluster.

mod edited;
pub(super) mod journaled;
pub(super) mod left_out;
mod opening_guards;
pub(super) mod repeated;
mod restore;
pub(super) mod resumed;
pub(super) mod settle;
pub(super) mod state_comparison;

use std::rc::Rc;

use crate::inventory::NodeName;
use crate::journal::{Replay, RunHistory, SharedReplies};
use crate::transport::StepPath;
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

    /// Notes a step on the way to the one at which its block has failed before.
    pub fn note_progress(&self, step: &StepPath) {
        if self.failed_at(step).is_some_and(|it| it.is_in(step)) {
            self.comparison.entered.borrow_mut().push(step.clone());
        }
    }

    fn failed_at(&self, step: &StepPath) -> Option<&StepPath> {
        let failed_at = &self.past()?.aftermath.attempts.failed_at;
        if failed_at.is_empty() {
            return None;
        }
        failed_at.get(&step.bodies().next()?)
    }

    /// A service that the run stops must be found stopped again. `key` includes its instances.
    pub fn note_stop(&self, node: &NodeName, key: String) {
        self.comparison.left_running.borrow_mut().remove(node);
        self.comparison.settled.borrow_mut().remove(&(node.clone(), key));
    }
}
