//! After a closed terminal, SIGTERM or `within`, the run starts what it has stopped.

use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use crate::check::conventions::HookSet;
use crate::evaluate::ExecutionTarget;
use crate::inventory::NodeName;
use crate::journal::{CaughtBy, EventKind, RunFailure, RunFailureKind};

/// Repairs what a failure or an interruption has left half done.
#[derive(Clone, Copy)]
pub(super) struct Recovery<'r, 'w> {
    pub run: &'r Executor<'w>,
}

impl<'w> Executor<'w> {
    pub(super) fn recovery(&self) -> Recovery<'_, 'w> {
        Recovery { run: self }
    }
}

impl Recovery<'_, '_> {
    /// Remembers that `within` has caused a failure.
    pub(super) fn out_of_time(&self, context: &ExecutionContext, message: impl Into<String>) -> Interrupt {
        self.run
            .to_recover
            .timed_out
            .borrow_mut()
            .push((context.span, context.node().cloned()));
        context.fail(RunFailureKind::Failed, message)
    }

    /// Whether the run ends although none of its work went wrong. After Ctrl-C, the person decides what to start.
    pub(super) fn is_cut_short(&self, failure: &RunFailure) -> bool {
        match failure.kind {
            RunFailureKind::Interrupted | RunFailureKind::Declined => self.run.environment.is_unattended(),
            RunFailureKind::Failed => {
                let timed_out = self.run.to_recover.timed_out.borrow();
                timed_out
                    .iter()
                    .any(|(at, node)| *at == failure.at && (node.is_none() || *node == failure.node))
            }
            _ => false,
        }
    }

    /// An outage stays as it is: only the runbook knows in which order its services come back.
    pub(super) async fn bring_back(&self, context: &ExecutionContext, outcome: &StepOutcome) {
        let is_cut_short =
            matches!(outcome, Err(Interrupt::RunFailure(failure)) if self.is_cut_short(failure));
        if !is_cut_short || !self.run.is_runbook || self.run.is_dry_run() || self.run.is_replaying() {
            return;
        }
        let mut stopped = self.run.state.borrow().stopped.in_order();
        stopped.retain(|it| it.is_sure && !it.is_meant && !it.is_in_outage && !self.has_given_up(&it.node));
        for one in stopped.iter().rev() {
            let mut there = context.catching();
            there.path = crate::transport::StepPath::default().bringing_back();
            there.hooks = HookSet::default();
            there.hooks_in_block = HookSet::default();
            there.frame.place = ExecutionTarget::Node(one.node.clone());
            (there.as_root, there.is_cleanup) = (one.as_root, true);
            if !self.run.group_of(&one.target.service).contains(&one.node)
                || self.run.services().is_let_be(one)
            {
                continue;
            }
            let place = there.place();
            self.run.record(EventKind::Note {
                place: place.clone(),
                text: format!(
                    "the run is ending early, so quorate is starting {service} again before it exits",
                    service = one.name
                ),
            });
            if let Err(Interrupt::RunFailure(failure)) =
                self.run.services().start(&there, &one.node, &one.target).await
            {
                let by = CaughtBy::Statement("the end of the run".to_owned());
                self.run.record(EventKind::Caught {
                    place,
                    by,
                    failure: *failure,
                });
            }
        }
    }

    pub(super) fn give_up(&self, node: &NodeName) {
        self.run.to_recover.given_up.borrow_mut().insert(node.clone());
    }

    pub(super) fn has_given_up(&self, node: &NodeName) -> bool {
        self.run.to_recover.given_up.borrow().contains(node)
    }
}
