//! Starts the services that a run has stopped when a closed terminal, SIGTERM or `within` cuts it short.

use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use crate::evaluate::ExecutionTarget;
use crate::journal::{CaughtBy, EventKind, RunFailure, RunFailureKind};
use crate::messages;

impl Executor<'_> {
    /// Remembers that `within` has caused a failure.
    pub(super) fn out_of_time(&self, context: &ExecutionContext, message: impl Into<String>) -> Interrupt {
        self.timed_out
            .borrow_mut()
            .push((context.span, context.node().cloned()));
        context.fail(RunFailureKind::Failed, message)
    }

    /// Whether the run ends although none of its work went wrong. After Ctrl-C, the person decides what to start.
    pub(super) fn is_cut_short(&self, failure: &RunFailure) -> bool {
        match failure.kind {
            RunFailureKind::Interrupted | RunFailureKind::Declined => {
                self.options.stop_requested.is_unattended()
            }
            RunFailureKind::Failed => {
                let timed_out = self.timed_out.borrow();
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
        if !is_cut_short || !self.is_runbook || self.is_dry_run() || self.is_replaying() {
            return;
        }
        let mut stopped = self.state.borrow().stopped.in_order();
        stopped.retain(|it| {
            it.is_sure && !it.is_meant && !it.is_in_outage && !self.given_up.borrow().contains(&it.node)
        });
        for one in stopped.iter().rev() {
            let mut there = context.catching();
            there.path = crate::transport::StepPath::default().bringing_back();
            there.frame.place = ExecutionTarget::Node(one.node.clone());
            (there.as_root, there.is_cleanup) = (one.as_root, true);
            if !self.group_of(&one.target.service).contains(&one.node) || self.is_let_be(one) {
                continue;
            }
            let place = there.place();
            self.record(EventKind::Note {
                place: place.clone(),
                text: messages::brought_back(&one.name),
            });
            if let Err(Interrupt::RunFailure(failure)) = self.start(&there, &one.node, &one.target).await {
                let by = CaughtBy::Statement("the end of the run".to_owned());
                self.record(EventKind::Caught {
                    place,
                    by,
                    failure: *failure,
                });
            }
        }
    }
}
