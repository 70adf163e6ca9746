//! Brings a host back to its old state: the undos run, its services read the restored files, and it is checked again.

use super::log::Activation;
use super::pending::Effect;
use super::{HostChange, has_failed};
use crate::diagnostic::Spanned;
use crate::journal::{CaughtBy, DebtKind, EventKind, RunFailureKind};
use crate::plan::{Step, StepKind, describe_step, is_take_out, steps_within};
use crate::run::cleanup::{Cleanup, Cleanups, Due, Stage};
use crate::run::execution_context::{ExecutionContext, Interrupt, StepOutcome, Undoing};
use crate::run::watch::BlockEnd;
use crate::shell::{Opacity, OrderKind, read_orders};
use crate::syntax::{Expression, Quoting, ServiceAction, Template, TemplatePart};
use crate::transport::Decision;

impl HostChange<'_, '_> {
    /// `cleanups` are what the block still owes. `checks` are those that a healthy host passes.
    pub(super) async fn roll_back_block(
        &self,
        outcome: StepOutcome,
        cleanups: Cleanups,
        mut checks: Vec<Cleanup>,
    ) -> StepOutcome {
        let run = self.run;
        if run.must_wait(&outcome) {
            if kind_of(&outcome) == Some(RunFailureKind::Unknown) {
                let fault = "a command may still be running".to_owned();
                run.records().note_fault(self.node, fault);
            }
            return outcome;
        }
        if self.owes_rollback() && run.decided.get() != Some(Decision::Stop) {
            self.show_logs().await;
            self.leave_again().await;
            if checks.is_empty() {
                checks = self.checks_of_pools();
            }
        }
        // A module's `undo` may repair what a reload forgets.
        let of_modules = self.take(&cleanups, Stage::Check);
        let mut outcome = run.clean_up(outcome, cleanups).await;
        let repeats_all = self.log().repeats_all();
        outcome = self.repeat_activations(outcome).await;
        outcome = run.clean_up(outcome, of_modules).await;
        let is_reverted = self.log().has_reverted && !self.has_undo_left();
        // Nothing would start a stopped service while a check waits.
        if is_reverted && !run.must_wait(&outcome) && !self.log().has_left_stopped() {
            let is_well = self.check_again(&checks).await;
            if is_well && repeats_all {
                run.records().forget_crash(self.node);
            }
        }
        self.end_rollback(&outcome).await;
        outcome = self.return_waiting(outcome).await;
        self.tell_state(&outcome).await;
        outcome
    }

    /// The same for a failure that a `try` or a `retry` may catch. Its own undos have run.
    pub async fn roll_back_attempt(&self, outcome: StepOutcome) -> StepOutcome {
        if !has_failed(&outcome) {
            return outcome;
        }
        if self
            .log()
            .activations
            .iter()
            .any(|activation| activation.is_stale)
        {
            self.show_logs().await;
        }
        let outcome = self.repeat_activations(outcome).await;
        self.end_rollback(&outcome).await;
        self.return_waiting(outcome).await
    }

    async fn end_rollback(&self, outcome: &StepOutcome) {
        if !self.run.must_wait(outcome) && !self.has_undo_left() {
            Box::pin(self.forget_restored()).await;
        }
    }

    /// A place for a step of the rollback. Its path counts as that of an `undo`.
    fn step(&self, name: &str) -> ExecutionContext {
        let mut there = self.context.catching().further(&format!("undo ({name})"));
        (there.is_cleanup, there.is_last, there.deadline) = (true, false, None);
        there.undo = Some(Undoing::default());
        there
    }

    /// A rollback under traffic is better than none, so a failure here does not stop it.
    async fn leave_again(&self) {
        if std::mem::take(&mut self.log().has_returned) {
            let there = self.step("leave again");
            let drained = self.drain(&there).await;
            self.warn(&there, drained);
        }
    }

    async fn repeat_activations(&self, outcome: StepOutcome) -> StepOutcome {
        let (run, mut outcome) = (self.run, outcome);
        for number in 1.. {
            let stale = self.log().activations.iter().position(|it| it.is_stale);
            let Some(at) = stale.filter(|_| !run.must_wait(&outcome)) else {
                break;
            };
            self.leave_again().await;
            self.log().activations[at].is_stale = false;
            let activation = self.log().activations[at].clone();
            let mut there = self.while_out(&self.step(&format!("again {number}")));
            let first = &activation.context;
            (there.step, there.span, there.caller) = (first.step, first.span, first.caller);
            (there.frame, there.as_root) = (first.frame.clone(), first.as_root);
            there.undo = Some(Undoing {
                is_repetition: true,
                ..Undoing::default()
            });
            let mut repeated = Box::pin(self.repeat(there.clone(), &activation)).await;
            if repeated.is_err()
                && let Some(start) = self.start_instead(&activation)
            {
                self.warn(&there, repeated);
                repeated = Box::pin(self.repeat(there.further("start"), &start)).await;
            }
            if repeated.is_ok() && !activation.order.units.is_empty() {
                self.log().note_effect(Effect::Reread);
            }
            if let Err(Interrupt::RunFailure(failure)) = repeated {
                let fault = "it may not run what its disk has".to_owned();
                run.records().note_fault(self.node, fault);
                outcome = run.fail_cleanup(outcome, (&there.place(), DebtKind::Undo), *failure);
            }
        }
        outcome
    }

    async fn repeat(&self, mut there: ExecutionContext, activation: &Activation) -> Result<(), Interrupt> {
        let run = self.run;
        if let Some(service) = &activation.service {
            there.path = there.path.child(&format!("restart {}", service.name()));
            return run.services().restart(&there, self.node, service).await;
        }
        let Some(mut step) = run.plan.all_steps().find(|it| it.id == there.step).cloned() else {
            return Ok(());
        };
        let StepKind::Command(call) = &mut step.kind else {
            return Ok(());
        };
        let text = TemplatePart::Text(activation.order.again.clone());
        call.command.node = Expression::Text(Template {
            quoting: Quoting::Single,
            parts: vec![Spanned::new(text, call.command.span)],
        });
        call.named
            .retain(|(name, _)| ["as-root", "limit"].contains(&name.node.as_str()));
        call.done_when = None;
        let call = call.clone();
        there.path = there.path.child(&describe_step(&step.kind));
        run.gated_command(&there, &step, &call).await.map(drop)
    }

    /// Whether the host passes its checks.
    async fn check_again(&self, checks: &[Cleanup]) -> bool {
        let (run, there) = (self.run, self.step("check"));
        let checked = async {
            for check in checks.iter().rev().filter(|it| it.due == Due::AfterSuccess) {
                let mut inner = self.step("check");
                (inner.frame, inner.path) = (check.context.frame.clone(), check.context.path.child("again"));
                run.scoped(inner, &check.steps).await?;
            }
            run.watch().end_block(&there, BlockEnd::Repair).await.map(drop)
        };
        let checked = Box::pin(checked).await;
        let is_well = checked.is_ok();
        self.warn(&there, checked);
        is_well
    }

    pub(super) fn warn(&self, there: &ExecutionContext, outcome: Result<(), Interrupt>) {
        if let Err(Interrupt::RunFailure(failure)) = outcome {
            self.run.record(EventKind::Caught {
                place: there.place(),
                by: CaughtBy::Statement("the rollback".to_owned()),
                failure: *failure,
            });
        }
    }

    /// Whether an `undo` of the block has failed, or was not wanted.
    pub(super) fn has_undo_left(&self) -> bool {
        let (state, body) = (self.run.state.borrow(), &self.context.path);
        let mut failed = state.failed_cleanups.iter().map(|(path, _)| path);
        let mut left = state
            .undos_left
            .iter()
            .filter(|it| it.debt.kind == DebtKind::Undo);
        left.any(|it| it.place.path.is_in(body)) || failed.any(|it| it.is_in(body) && it.keyword() == "undo")
    }

    /// Whether a step of an `undo` would repeat a reload or restart that never ran.
    pub fn is_not_owed(&self, step: &Step) -> bool {
        let (plan, Some(undo)) = (self.run.plan, self.context.undo) else {
            return false;
        };
        let Some(words) = self.activation_in(step).map(|it| describe_step(&it.kind)) else {
            return false;
        };
        let log = self.log();
        let twins = Vec::from_iter(
            work_in(&plan.steps)
                .into_iter()
                .filter(|it| describe_step(&it.kind) == words),
        );
        let is_script = |step: &Step| matches!(&step.kind, StepKind::Command(call) if plan.program.opacity_of(call, &plan.arguments) == Opacity::Unknown);
        let has_script = steps_within(&plan.steps).any(|it| log.sent.contains(&it.id) && is_script(it));
        !twins.is_empty()
            && !twins.iter().any(|it| log.sent.contains(&it.id))
            && log.stopped.is_empty()
            && (undo.follows_refusal || !has_script)
    }

    /// The statement itself, also inside its take-out, if all it does is to reload or restart.
    fn activation_in<'s>(&self, step: &'s Step) -> Option<&'s Step> {
        match &step.kind {
            StepKind::Losing(services, body) if is_take_out(services) => {
                self.activation_in(body.last().filter(|it| it.span == step.span)?)
            }
            StepKind::Service(call) => (call.action.node == ServiceAction::Restart).then_some(step),
            StepKind::Command(call) if call.acts => {
                let command = self.run.resolver().command(&self.run.scope(self.context), call);
                let mut orders = read_orders(command.line.as_str()).into_iter();
                orders
                    .all(|it| it.is_some_and(|it| it.kind >= OrderKind::Reload))
                    .then_some(step)
            }
            _ => None,
        }
    }
}

/// These steps and those in them, without the cleanups.
pub(super) fn work_in(steps: &[Step]) -> Vec<&Step> {
    let mut found = Vec::new();
    for step in steps {
        if !matches!(step.kind, StepKind::Undo(..) | StepKind::Finally(_)) {
            found.push(step);
            found.extend(step.kind.bodies().into_iter().flat_map(work_in));
        }
    }
    found
}

pub(super) fn kind_of(outcome: &StepOutcome) -> Option<RunFailureKind> {
    match outcome {
        Err(Interrupt::RunFailure(failure)) => Some(failure.kind),
        _ => None,
    }
}
