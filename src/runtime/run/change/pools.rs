//! A host leaves its pools for a change, and returns only when that is checked or rolled back.

use std::cell::RefCell;
use std::rc::Rc;

use super::{HostChange, has_failed};
use crate::check::conventions::Hook;
use crate::diagnostic::Span;
use crate::journal::{BLOCK_ENDED, DebtKind};
use crate::plan::{ServiceTarget, leaving_verbs};
use crate::run::cleanup::{Cleanup, Cleanups, Due, Lasting, Stage};
use crate::run::execution_context::{ExecutionContext, Interrupt, StepOutcome};

/// What brings a host back at the end of a take-out.
#[derive(Debug, Clone)]
pub(in crate::run) struct Return {
    /// The place of the take-out.
    pub context: ExecutionContext,
    /// Those of the modules' verbs, oldest first.
    pub cleanups: Vec<Cleanup>,
    /// The host counts as down in these until it serves there again.
    pub pools: Vec<ServiceTarget>,
    /// Where the verbs are declared.
    pub verbs: Vec<Span>,
}

impl HostChange<'_, '_> {
    /// The pools that the host is still in.
    pub(super) fn pools(&self) -> Vec<ServiceTarget> {
        let (mut pools, context) = (self.run.roles_of(self.node), self.while_out(self.context));
        pools.retain(|it| {
            self.run.plan.program.is_pool_membership(&it.service) && !context.is_losing(it, self.node)
        });
        pools
    }

    /// Takes the host out of its pools, outside any take-out of the plan. Its return waits.
    pub(super) async fn drain(&self, out: &ExecutionContext) -> Result<(), Interrupt> {
        let (run, pools) = (self.run, self.pools());
        if pools.is_empty() {
            return Ok(());
        }
        let mut inner = run.gate().enter_losing(out, self.node, &pools).await?;
        let verbs = Vec::from_iter(leaving_verbs(run.plan.drain()).iter().map(|it| it.span));
        Rc::make_mut(&mut inner.taken_out).push((self.node.clone(), verbs.clone()));
        let cleanups = Cleanups::default();
        let outcome = run.sequence(inner, run.plan.drain(), &cleanups).await;
        self.log().waiting.push(Return {
            context: out.clone(),
            cleanups: cleanups.into_inner(),
            pools,
            verbs,
        });
        outcome.map(drop)
    }

    /// The same place for a host whose return waits: a take-out there neither drains it nor returns it.
    pub fn while_out(&self, context: &ExecutionContext) -> ExecutionContext {
        let (mut inner, state) = (context.clone(), self.run.state.borrow());
        let log = state.changes.get(&context.body());
        for waiting in log.into_iter().flat_map(|it| &it.waiting) {
            let pools = waiting.pools.iter().map(|it| (it.key(), self.node.clone()));
            Rc::make_mut(&mut inner.losing).extend(pools);
            Rc::make_mut(&mut inner.taken_out).insert(0, (self.node.clone(), waiting.verbs.clone()));
        }
        inner
    }

    /// Ends a take-out. `outer` are the cleanups of the block around it.
    pub async fn end_take_out(&self, outcome: StepOutcome, back: Return, outer: &Cleanups) -> StepOutcome {
        let (run, context, mut back) = (self.run, self.context, back);
        let is_own = |cleanup: &mut Cleanup| !cleanup.hooks_in_block().any(Hook::takes_out);
        let own = Vec::from_iter(back.cleanups.extract_if(.., is_own));
        let outcome = run
            .end_inner_block(outcome, own, (context, outer), Lasting::UndosWithElse)
            .await;
        // Other verbs may have moved the host's work away, which would show in its comparison.
        let only_drains = back
            .cleanups
            .iter()
            .all(|cleanup| cleanup.hooks_in_block().any(Hook::only_silences_or_drains));
        let awaits_check = context.is_last
            && context.losing.is_empty()
            && context.taken_out.is_empty()
            && only_drains
            && !back.pools.is_empty()
            && self.find(outer, Stage::Tidy).is_empty();
        let waits = match has_failed(&outcome) {
            true => self.owes_rollback(),
            false => awaits_check && outcome.is_ok(),
        };
        if waits {
            self.log().waiting.push(back);
            return outcome;
        }
        self.return_host(outcome, back).await
    }

    /// Runs the returns that have waited inside the current step, newest first.
    pub(super) async fn return_waiting(&self, outcome: StepOutcome) -> StepOutcome {
        let is_inside = |it: &mut Return| it.context.path.is_in(&self.context.path);
        let due = Vec::from_iter(self.log().waiting.extract_if(.., is_inside));
        let mut outcome = outcome;
        for back in due.into_iter().rev() {
            outcome = self.return_host(outcome, back).await;
        }
        outcome
    }

    pub async fn return_host(&self, outcome: StepOutcome, back: Return) -> StepOutcome {
        let (run, mut back) = (self.run, back);
        run.records().end_take_out(self.node);
        if run.must_wait(&outcome) {
            return outcome;
        }
        // It has missed another run since this one has drained it. Its record has what these blocks would do.
        if run.gate().absent().hosts().contains(self.node) {
            for dropped in back.cleanups.drain(..) {
                run.settle_cleanup(&dropped);
            }
        }
        if !has_failed(&outcome)
            && self.owes_rollback()
            && let Err(failure) = self.try_return(&mut back.cleanups).await
        {
            self.log().waiting.push(back);
            return Err(failure);
        }
        // Its health check may pass, but quorate knows better.
        let is_unwell = outcome.is_err() && run.watch().is_unwell(self.context);
        let stays_out = |cleanup: &mut Cleanup| {
            is_unwell
                && cleanup.due == Due::AfterFailure
                && cleanup.hooks_in_block().contains(Hook::LeavePools)
        };
        for dropped in back.cleanups.extract_if(.., stays_out) {
            run.settle_cleanup(&dropped);
        }
        let count_failed = || run.state.borrow().failed_cleanups.len();
        let failed_before = count_failed();
        let outcome = run.clean_up(outcome, RefCell::new(back.cleanups)).await;
        if !back.pools.is_empty() {
            let has_failed_return = count_failed() > failed_before;
            self.log().has_failed_return = has_failed_return;
        }
        if !has_failed(&outcome) {
            for pool in back.pools.iter().filter(|_| !run.is_dry_run()) {
                run.gate().confirm_back(&back.context, pool).await?;
            }
            if !back.pools.is_empty() {
                self.log().has_returned = true;
            }
        } else if !is_unwell {
            run.gate().count_as_back(&back.context, &back.pools).await;
        }
        outcome
    }

    /// Runs the newest returns of a healthy host. If one fails, its `undo` remains, to return the host after the rollback.
    async fn try_return(&self, cleanups: &mut Vec<Cleanup>) -> Result<(), Interrupt> {
        while let Some(at) = cleanups.iter().rposition(|it| it.due != Due::AfterFailure) {
            if cleanups[at].due == Due::Always || self.run.leave_out(&cleanups[at].context).is_err() {
                break;
            }
            self.run.perform(&cleanups[at], BLOCK_ENDED, false).await?;
            for undo in cleanups.drain(at..).skip(1) {
                self.run.settle_cleanup(&undo);
            }
        }
        Ok(())
    }

    /// A declared service without `leave` has no `undo` that would wait for it after a rollback.
    pub(super) fn checks_of_pools(&self) -> Vec<Cleanup> {
        let (log, program) = (self.log(), &self.run.plan.program);
        let cleanups = log.waiting.iter().flat_map(|it| &it.cleanups);
        let checks = cleanups.filter(|it| it.only_checks() && program.is_declared(&it.context.frame.module));
        checks.cloned().collect()
    }

    /// Whether a failure of the block would still change the host.
    pub(super) fn owes_rollback(&self) -> bool {
        let (state, body) = (self.run.state.borrow(), self.context.path.body());
        let log = state.changes.get(&self.context.body());
        log.is_some_and(|it| it.activations.iter().any(|it| it.is_stale))
            || state.owed.iter().any(|it| {
                it.debt.kind == DebtKind::Undo
                    && !it.debt.commands.is_empty()
                    && self.run.plan.program.is_users_text(it.place.span)
                    && it.place.path.body() == body
            })
    }
}
