//! The gate: may this host, or these services of it, go down now?
//!
//! Every way to take something down ends in `take_away`: `stop`, `restart`, `reboot`, `losing`, and a shell command
//! with the same effect. The scheduler, `status` and the prompt ask the same questions ahead of time, in `forecast`.
//!
//! The rules:
//!
//! 1. A service is guarded if it has a budget (`may lose`) or a `before stop` block. `Program::guarded_services` is the
//!    only list of them, however the inventory or the runbook names their system.
//! 2. The order is budget, guards, dependents, token. All services of a statement pass before any of them gets a token.
//! 3. Only one host at a time is between its first check and its token, so two never pass a check that only one may.
//! 4. A member with a token counts as down until its `after start` holds, whatever the cluster shows of it. A guard
//!    that is asked about `losing` one member is asked about losing these, too. So does a host from `take-out` to `put-back`.
//! 5. A member that is not surely up is down, and a guard without an answer refuses. Members without a vote do not count
//!    when a voter goes.
//! 6. Inside `losing`, the budget is counted again right before each step that takes the service down. The modules' `on-keep`
//!    verbs check there that the host is still drained.
//! 7. An override lifts the one check that it names. An `outage` lifts budgets and guards, but not dependents.
//! 8. A resume replays a step with the checks that it had. A check that is newer than the journal applies to the
//!    steps that have yet to act.
//! 9. The order, the budgets and the guards before one step judge the same replies: `reading`.
//! 10. After a reboot, a package upgrade or `losing $node`, a host is back only if it is as it was before: `comparison`.
//! 11. No further host goes down, and the run does not succeed, if a unit that it restarted has crashed: `crash_watch`.
//!
//! The checker, the expanded script and the judge of a rehearsal keep their own versions: they work without a cluster,
//! without quorate, or as a second opinion. `tests/differential/gate.rs` puts the same situations to all of them.

pub(super) mod absence;
mod at_risk;
pub(super) mod comparison;
pub(super) mod count;
pub(super) mod crash_watch;
mod dependents;
pub(super) mod forecast;
pub(super) mod overrides;
mod returns;
mod together;
pub(super) mod tokens;
mod wording;

use std::time::Duration;

use tokio::sync::MutexGuard;
use tokio::task::unconstrained;

use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use crate::evaluate::ExecutionTarget;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::RunFailureKind;
use crate::library::UnitState;
use crate::messages;
use crate::plan::{Hooks, ServiceTarget, Step};
use absence::Absent;
use crash_watch::{CRASH_LOOP, CrashWatch};
use std::rc::Rc;

const FURTHER_TRIES: usize = 3;
const TRY_EVERY: Duration = Duration::from_secs(5);

/// Decides whether a member may go down, and when it is back.
#[derive(Clone, Copy)]
pub(super) struct Gate<'r, 'w> {
    pub run: &'r Executor<'w>,
}

impl<'r, 'w> Gate<'r, 'w> {
    /// Takes a node out of services: asks their budgets, guards and dependents, then takes the
    /// tokens. Inside an outage only the dependents are asked.
    pub(in crate::run) async fn take_away(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &[ServiceTarget],
    ) -> Result<(), Interrupt> {
        // A token is for an act that is about to begin.
        self.run.check_deadline(context)?;
        self.absent().refuse(context, node)?;
        self.check_for_crashes(context).await?;
        crash_watch::CrashWatch(self.run).note_stop(node, target);
        if context.turn.stale_order.is_some() && !target.is_empty() {
            Box::pin(self.run.compare_order(context, node, target)).await?;
        }
        let leaving: Vec<&ServiceTarget> = target
            .iter()
            .filter(|one| !context.is_losing(one, node))
            .collect();
        for one in target.iter().filter(|one| context.is_losing(one, node)) {
            Box::pin(self.check_again(context, node, one)).await?;
        }
        for one in &leaving {
            if context.outage.is_none() {
                if let Err(refused) = self.ask_budget(context, node, one).await {
                    return Err(self.name_other_refusals(context, one, refused).await);
                }
                if let Some(hooks) = self.run.services().hooks(one) {
                    self.ask_guards(context, one, &hooks.before_stop).await?;
                }
            }
            self.ask_dependents(context, node, one, target).await?;
        }
        target
            .iter()
            .for_each(|one| self.run.reconciler().stop_relying(Some(one), node));
        for one in leaving {
            self.take_token(context, node, one);
        }
        Ok(())
    }

    /// Enters the critical section of the cluster, where guards are asked at all: two nodes never
    /// both pass a check that only one may pass. What no guard looks at is not held up.
    pub(in crate::run) async fn enter_section(
        &self,
        context: &ExecutionContext,
        target: &[ServiceTarget],
    ) -> Option<MutexGuard<'r, ()>> {
        let is_guarded = |one: &ServiceTarget| one.service.is_guarded();
        if context.outage.is_some() || context.turn.is_admitted || !target.iter().any(is_guarded) {
            return None;
        }
        Some(unconstrained(self.run.section.lock()).await)
    }

    /// Asks guards of `before stop`. Outside the critical section, a guard can see both a member that has just come back
    /// and the one that went in its place as down, so it gets further tries.
    async fn ask_guards(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        guards: &[Step],
    ) -> Result<(), Interrupt> {
        let may_race = context.turn.is_admitted && context.is_concurrent && !guards.iter().any(Step::acts);
        let ask = async |context: &ExecutionContext| {
            let away = match self.run.plan.inventory.installation.is_older_run {
                true => NodeSet::default(),
                false => self.absent().with_tokens(target),
            };
            self.run
                .services()
                .hook_beside(context, target, ("stop", &away), guards)
                .await
        };
        for _ in 0..if may_race { FURTHER_TRIES } else { 0 } {
            match ask(&context.catching()).await {
                Err(Interrupt::RunFailure(failure)) if failure.kind == RunFailureKind::Refused => {
                    self.run.pause(context, TRY_EVERY).await;
                }
                outcome => return outcome,
            }
        }
        ask(context).await
    }

    /// Checks a service of an enclosing `losing` right before it goes down: another member may have failed since.
    async fn check_again(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<(), Interrupt> {
        let is_due = !self.run.state.borrow().stopped.has_any_of(target, node) && !self.run.has_held_back();
        let Some(again) = self.run.added_checks(context, "checked again").filter(|_| is_due) else {
            return Ok(());
        };
        self.ask_budget(&again, node, target).await?;
        let guards = self
            .run
            .services()
            .hooks(target)
            .into_iter()
            .flat_map(Hooks::rechecks);
        self.ask_guards(&again, target, &guards.cloned().collect::<Vec<_>>())
            .await
    }

    pub(in crate::run) fn absent(&self) -> Absent<'r, 'w> {
        Absent(self.run)
    }

    /// The checks before the first step.
    pub(in crate::run) async fn check_before_start(
        &self,
        context: &ExecutionContext,
    ) -> Result<(), Interrupt> {
        self.run.compare_inventory(context).await?;
        Box::pin(together::check_together(self.run, context)).await
    }

    /// Asks the guards of all services once, then takes their tokens: one critical section.
    pub(in crate::run) async fn enter_losing(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &[ServiceTarget],
    ) -> Result<ExecutionContext, Interrupt> {
        let section = self.enter_section(context, target).await;
        self.take_away(context, node, target).await?;
        drop(section);
        let mut inner = context.clone();
        let mut losing = (*context.losing).clone();
        losing.extend(target.iter().map(|one| (one.key(), node.clone())));
        inner.losing = Rc::new(losing);
        Ok(inner)
    }

    /// A refusal explains why a plain command has guards at all.
    pub(in crate::run) async fn guard_before_command(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        services: &[ServiceTarget],
    ) -> Result<(), Interrupt> {
        let mut entered = self.enter_losing(context, node, services).await;
        if let Err(Interrupt::RunFailure(failure)) = &mut entered
            && failure.kind == RunFailureKind::Refused
        {
            let more = failure
                .help
                .take()
                .map(|it| format!("; {it}"))
                .unwrap_or_default();
            failure.help = Some(format!(
                "this command may take services down, so the guards of those services are checked{more}"
            ));
        }
        entered.map(drop)
    }

    pub(in crate::run) fn watch_for_crashes(&self, target: &ServiceTarget, node: &NodeName) {
        if self.run.plan.watches_for_crashes(&target.service) && !self.run.is_dry_run() {
            self.run
                .state
                .borrow_mut()
                .started
                .push((target.clone(), node.clone()));
        }
    }

    /// Refuses to move on to another node if a unit has crashed since this run started it. Between two crashes it can
    /// look healthy to every guard.
    pub(in crate::run) async fn check_for_crashes(
        &self,
        context: &ExecutionContext,
    ) -> Result<(), Interrupt> {
        Box::pin(CrashWatch(self.run).check(context)).await?;
        let started = std::mem::take(&mut self.run.state.borrow_mut().started);
        for (index, (target, node)) in started.iter().enumerate() {
            if context.node() == Some(node) {
                self.watch_for_crashes(target, node);
                continue;
            }
            let mut there = context.further("crashes");
            there.frame.place = ExecutionTarget::Node(node.clone());
            // The budgets deal with a node that does not answer.
            if let Ok(UnitState::Crashed | UnitState::Changing) =
                self.run.services().unit_state(&there, node, target).await
            {
                let (message, help) = (
                    messages::crashes(&target.name(), node),
                    messages::read_its_log(node),
                );
                let refused = self.run.refuse(&there, CRASH_LOOP, message, Some(help));
                // A runbook that tolerates this failure must meet it again at the next node.
                refused.inspect_err(|_| {
                    self.run
                        .state
                        .borrow_mut()
                        .started
                        .extend_from_slice(&started[index..])
                })?;
            }
        }
        Ok(())
    }
}
