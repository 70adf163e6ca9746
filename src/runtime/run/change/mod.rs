//! A host's block is one change: it is checked, and then kept or rolled back.
//!
//! | phase | where | if it fails |
//! |---|---|---|
//! | survey, once for an `on` | `survey` | the `on` is refused before its first change |
//! | admit | `admit` | nothing has changed |
//! | change | the steps, of which `paths` does those for files; `pools` takes the host out and returns it | roll back |
//! | check | here: `works`, the comparison and the flaws, then the return, then the first host's watch | roll back |
//! | roll back | `rollback`, from what `log` has noted | the host stays out |
//! | commit | here: the undos are discarded, and the backups kept | roll back |
//!
//! Until its commit or the end of its rollback, the host itself remembers a change; see `notes`. For a later
//! `quorate roll-back`, it keeps a record; see `recording`.

mod admit;
pub(super) mod log;
mod notes;
mod paths;
mod pending;
pub(super) mod pools;
mod recorded_host;
mod recording;
mod rollback;
mod summary;
mod survey;
mod units;

use std::cell::RefCell;

use super::cleanup::{Cleanup, Cleanups, Lasting, Stage, take_lasting};
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use super::watch::BlockEnd;
use crate::check::conventions::Hook;
use crate::inventory::NodeName;
use crate::journal::RunFailureKind;
use crate::plan::{OnStep, Step};
use crate::value::Value;

pub(super) use recorded_host::RecordedHost;
pub(super) use survey::survey;

/// The change of the host's block that `context` lies in.
pub(super) struct HostChange<'c, 'w> {
    run: &'c Executor<'w>,
    context: &'c ExecutionContext,
    node: &'c NodeName,
}

impl<'c, 'w> HostChange<'c, 'w> {
    pub fn of(run: &'c Executor<'w>, context: &'c ExecutionContext) -> Option<Self> {
        let node = context.node()?;
        Some(HostChange { run, context, node })
    }

    /// Walks the block of an `on`. `is_nested`: an enclosing block works on the same host, and will compare it.
    /// Also returns whether the block has left a change.
    pub async fn carry_out(&self, on: &OnStep, is_nested: bool) -> (StepOutcome, bool) {
        let (run, cleanups) = (self.run, Cleanups::default());
        let mut outcome = Box::pin(self.admit(on)).await.map(|()| Value::text(""));
        if outcome.is_ok() {
            let mut inner = self.while_out(self.context);
            inner.is_last = true;
            outcome = run.sequence(inner, &on.body, &cleanups).await;
        }
        let mut has_acted = self.log().has_acted;
        if !has_acted && !is_nested && outcome.is_ok() && on.body.iter().any(Step::acts) {
            self.pass_unchanged(&cleanups);
        }
        self.excuse_failing_host(&cleanups);
        let mut checks = self.find(&cleanups, Stage::Check);
        if !has_failed(&outcome) {
            outcome = Box::pin(self.check(outcome, &cleanups, (on, is_nested))).await;
        }
        if !has_failed(&outcome) {
            // The backups go last, since the `else` of an `undo` may still fail.
            let is_own = |cleanup: &mut Cleanup| !cleanup.is_of_pending();
            let own = cleanups.borrow_mut().extract_if(.., is_own).collect();
            outcome = run.clean_up(outcome, RefCell::new(own)).await;
        }
        if !has_failed(&outcome) {
            outcome = run.clean_up(outcome, RefCell::new(cleanups.take())).await;
        }
        if has_failed(&outcome) {
            checks.extend(self.checks_of_pools());
            outcome = Box::pin(self.roll_back_block(outcome, cleanups, checks)).await;
            let is_accepted =
                on.is_tolerating() || !run.is_runbook || matches!(outcome, Err(Interrupt::GivenUp(_)));
            run.watch()
                .update(self.node, |record| record.give_up(is_accepted));
            has_acted = !self.is_as_before(&outcome);
        }
        run.state.borrow_mut().changes.remove(&self.context.body());
        (outcome, has_acted)
    }

    /// A host on which nothing has changed needs no check, and shows nothing about the others.
    fn pass_unchanged(&self, cleanups: &Cleanups) {
        let (run, context) = (self.run, self.context);
        // An earlier attempt may have changed it.
        if run.was_interrupted(context) {
            return;
        }
        let is_check = |cleanup: &mut Cleanup| cleanup.hooks_in_block().contains(Hook::ChangingBlock);
        for check in cleanups.borrow_mut().extract_if(.., is_check) {
            run.settle_cleanup(&check);
        }
        run.watch().record(self.node).note_unchanged();
    }

    /// A host that has failed its check before the block proves nothing by failing it again, unless the unfinished change of
    /// an earlier run may be the cause.
    fn excuse_failing_host(&self, cleanups: &Cleanups) {
        if self.log().pending.iter().any(|change| change.has_earlier) {
            return;
        }
        let is_excused = |check: &Cleanup| check.hooks_in_block().contains(Hook::FailingHost);
        cleanups.borrow_mut().retain(|check| !is_excused(check));
    }

    /// Leaves in `cleanups` what a commit discards and a rollback needs.
    async fn check(
        &self,
        outcome: StepOutcome,
        cleanups: &Cleanups,
        (on, is_nested): (&OnStep, bool),
    ) -> StepOutcome {
        let run = self.run;
        let mut due = cleanups.take();
        cleanups.replace(take_lasting(run.plan, &mut due, Lasting::UndosWithElse));
        let mut outcome = run.clean_up(outcome, RefCell::new(due)).await;
        if !has_failed(&outcome) {
            outcome = run.clean_up(outcome, self.take(cleanups, Stage::Check)).await;
        }
        if has_failed(&outcome) {
            return outcome;
        }
        let is_skipped = outcome.is_err();
        let end = BlockEnd::Steps { on, is_skipped };
        let was_unwell = !is_nested && run.watch().end_block(self.context, end).await?;
        outcome = Box::pin(self.return_waiting(outcome)).await;
        if has_failed(&outcome) {
            return outcome;
        }
        if was_unwell {
            self.demand_pools()?;
        }
        outcome = run.clean_up(outcome, self.take(cleanups, Stage::Watch)).await;
        if outcome.is_ok() && self.context.path.bodies().count() == 1 && !self.context.is_cleanup {
            let can_roll_back = self.owes_rollback();
            run.watch()
                .end_block(self.context, BlockEnd::Return { on, can_roll_back })
                .await?;
        }
        outcome
    }

    /// A host that was repaired after a failed comparison must not count as done while it takes no traffic.
    fn demand_pools(&self) -> Result<(), Interrupt> {
        let roles = self.run.roles_of(self.node).into_iter();
        let mut pools = roles.filter(|role| self.run.plan.program.is_pool_membership(&role.service));
        if pools.any(|pool| self.run.gate().tokens_of(&pool).contains(self.node)) {
            let message = format!("{} is well again, but still out of its pools", self.node);
            return Err(self.context.fail(RunFailureKind::Failed, message));
        }
        Ok(())
    }

    fn find(&self, cleanups: &Cleanups, stage: Stage) -> Vec<Cleanup> {
        let cleanups = cleanups.borrow();
        let wanted = cleanups.iter().filter(|it| it.stage(self.run.plan) == stage);
        wanted.cloned().collect()
    }

    fn take(&self, cleanups: &Cleanups, stage: Stage) -> Cleanups {
        let is_wanted = |it: &mut Cleanup| it.stage(self.run.plan) == stage;
        RefCell::new(cleanups.borrow_mut().extract_if(.., is_wanted).collect())
    }
}

/// A `skip` is no failure.
pub(super) fn has_failed(outcome: &StepOutcome) -> bool {
    matches!(outcome, Err(Interrupt::RunFailure(_) | Interrupt::GivenUp(_)))
}
