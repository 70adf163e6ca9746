//! The gate: may this host, or these services of it, go down now?
//!
//! A member that is down has a token. Four verbs change tokens:
//!
//! * `take_away` is the way down, for `stop`, `restart`, `reboot`, `losing`, `leaves` and a shell command with such an effect.
//! * `confirm_back`, in `returns`, is the way back.
//! * `count_as_down` is for a member that went without the gate, or has yet to come.
//! * `withdraw` is for one that did not go after all, or is no longer a member.
//!
//! The scheduler, `status` and the prompt ask the same questions ahead of time, in `forecast`.
//!
//! The rules:
//!
//! 1. A service is guarded if it has a budget (`may lose`) or a `before stop` block. `Program::guarded_services` is the
//!    only list of them, however the inventory or the runbook names their system.
//! 2. The order is take-out, crashes, budget, guards, dependents, token. All services of a statement pass before any of them
//!    gets a token. A token that the host already holds excuses no check.
//! 3. Only one host at a time is between its first check and its token, so two never pass a check that only one may.
//! 4. A member with a token counts as down until its `after start` holds, whatever the cluster shows of it. A guard
//!    that is asked about `losing` one member is asked about losing these, too. So does a host from `take-out` to `put-back`.
//! 5. A member that is not surely up is down, and a guard without an answer refuses. Members without a vote do not count
//!    when a voter goes, and an unknown vote counts in the way that refuses.
//! 6. Inside `losing`, the budget is counted again right before each step that takes the service down. The modules' `on-keep`
//!    verbs check there that the host is still drained.
//! 7. An override lifts the one check that it names. An `outage` lifts budgets and guards, but not dependents.
//! 8. A resume replays a step with the checks that it had. A check that is newer than the journal applies to the
//!    steps that have yet to act.
//! 9. The order, the budgets and the guards before one step judge the same replies: `reading`.
//! 10. A reboot waits for the programs that block a shutdown: `inhibitors`.
//! 11. No further host goes down if a changed one is not well; `watch/` decides that.
//! 12. A job does not go on beside a host that it has broken: `absence/left.rs`.
//!
//! The checker and the judge of a rehearsal keep their own versions: they work without a cluster,
//! or as a second opinion. `tests/integration/run/gate.rs` puts the same situations to all of them, and
//! `tests/integration/run/way_back.rs` holds the run to the files of a stand-in for systemd.

pub(super) mod absence;
mod at_risk;
pub(super) mod count;
mod dependents;
pub(super) mod forecast;
pub(super) mod inhibitors;
pub(super) mod overrides;
mod returns;
mod state;
mod together;
pub(super) mod tokens;
mod wording;

use std::rc::Rc;
use std::time::Duration;

use tokio::sync::MutexGuard;
use tokio::task::unconstrained;

use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use super::watch::Leaving;
use crate::inventory::NodeName;
use crate::journal::RunFailureKind;
use crate::plan::{Hooks, ServiceTarget, Step};
use absence::Absent;
pub(super) use state::GateState;

const FURTHER_TRIES: usize = 3;
const TRY_EVERY: Duration = Duration::from_secs(5);
/// An older count says too little about the next host.
const TURN: Duration = Duration::from_secs(10);

/// Why `take_away` has not let a host go.
pub(super) enum Refusal {
    /// Nothing may be done there: the host is taken out, a unit has crashed, or the time is over.
    Host(Interrupt),
    /// A budget, a guard or a dependent cannot spare the service. If that is down already, it may still be started.
    Service(Interrupt),
}

impl From<Refusal> for Interrupt {
    fn from(refusal: Refusal) -> Interrupt {
        let (Refusal::Host(interrupt) | Refusal::Service(interrupt)) = refusal;
        interrupt
    }
}

/// Decides whether a member may go down, and when it is back.
#[derive(Clone, Copy)]
pub(super) struct Gate<'r, 'w> {
    pub run: &'r Executor<'w>,
}

impl<'w> Executor<'w> {
    pub(super) fn gate(&self) -> Gate<'_, 'w> {
        Gate { run: self }
    }
}

impl<'r, 'w> Gate<'r, 'w> {
    /// Takes a node out of services: asks their budgets, guards and dependents, then takes the
    /// tokens. Inside an outage only the dependents are asked.
    pub(in crate::run) async fn take_away(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &[ServiceTarget],
    ) -> Result<(), Refusal> {
        self.check_host(context, node).await.map_err(Refusal::Host)?;
        let checked = self.check_services(context, node, target).await;
        // This comes second, to use the same replies. A budget may have refused because of what it finds.
        self.run
            .watch()
            .before_next_host(context, Leaving::Services(target))
            .await
            .map_err(Refusal::Host)?;
        checked.map_err(Refusal::Service)?;
        for one in target {
            self.run.counted.borrow_mut().insert(one.key(), self.run.now());
            self.run.reconciler().stop_relying(Some(one), node);
            self.run.watch().forget_service(node, one);
            if !context.is_losing(one, node) {
                self.take_token(context, node, one);
            }
        }
        Ok(())
    }

    /// Whether the count of the previous turn speaks for this one: that host is back, and its services are those of the
    /// inventory, whose budgets treat all hosts alike. `take_away` counts again in any case.
    pub(in crate::run) fn has_just_counted(
        &self,
        context: &ExecutionContext,
        target: &[ServiceTarget],
    ) -> bool {
        let run = self.run;
        let is_fresh = |at: &Duration| run.now().saturating_sub(*at) < TURN || run.is_history(context);
        !run.plan.inventory.is_simulated
            && target.iter().all(|one| {
                run.plan.program.is_declared(&one.service.module)
                    && run.counted.borrow().get(&one.key()).is_some_and(is_fresh)
                    && self.absent().with_tokens(one).is_empty()
            })
    }

    /// Asks now what `take_away` would ask at a later step of the block, and takes nothing away.
    pub(in crate::run) async fn ask_ahead(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &[ServiceTarget],
        with_guards: bool,
    ) -> Result<(), Interrupt> {
        self.check_host(context, node).await?;
        let asked = self.ask_services_ahead(context, node, target, with_guards).await;
        self.run
            .watch()
            .before_next_host(context, Leaving::Services(target))
            .await?;
        asked
    }

    async fn ask_services_ahead(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &[ServiceTarget],
        with_guards: bool,
    ) -> Result<(), Interrupt> {
        for one in target {
            if let Err(refused) = self.ask_budget(context, node, one).await {
                return Err(self.name_all_needs(context, one, target, refused).await);
            }
            if let Some(guards) = self.run.plan.guards_ahead(one, with_guards)
                && let Err(refused) = self.ask_guards(context, one, guards).await
            {
                return Err(self.name_all_needs(context, one, target, refused).await);
            }
        }
        Ok(())
    }

    /// Counts a member as down without asking: one that a resume finds so, that an unknown command has stopped, or that joins.
    pub(in crate::run) fn count_as_down(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) {
        self.run.watch().forget_service(node, target);
        self.take_token(context, node, target);
    }

    /// Stops counting a member as down without waiting for it: its command was never sent, or it has left its group.
    pub(in crate::run) fn withdraw(&self, node: &NodeName, target: &ServiceTarget) {
        self.return_token(node, target);
    }

    pub(in crate::run) async fn check_host(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
    ) -> Result<(), Interrupt> {
        // A token is for an act that is about to begin.
        self.run.check_deadline(context)?;
        self.absent().refuse(context, node).await?;
        self.run.records().check_still_out(context).await?;
        self.run.left_hosts().refuse_others(context, node).await?;
        self.run
            .watch()
            .before_next_host(context, Leaving::Anything)
            .await
    }

    async fn check_services(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &[ServiceTarget],
    ) -> Result<(), Interrupt> {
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
                    let refused = self.name_other_refusals(context, one, refused).await;
                    return Err(self.name_all_needs(context, one, target, refused).await);
                }
                if let Some(hooks) = self.run.services().hooks(one)
                    && let Err(refused) = self.ask_guards(context, one, &hooks.before_stop).await
                {
                    return Err(self.name_all_needs(context, one, target, refused).await);
                }
            }
            self.ask_dependents(context, node, one, target).await?;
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
        if self.is_repair_in_pool(context, target).await {
            return Ok(());
        }
        let may_race = context.turn.is_admitted && context.is_concurrent && !guards.iter().any(Step::acts);
        let ask = async |context: &ExecutionContext| {
            let away = self.absent().with_tokens(target);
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

    /// A pool loses nothing when a rollback drains a member that is down already.
    async fn is_repair_in_pool(&self, context: &ExecutionContext, target: &ServiceTarget) -> bool {
        if !self.run.left_hosts().is_rollback() || !self.run.plan.program.is_pool_membership(&target.service)
        {
            return false;
        }
        let counted = self
            .count_members(&context.further("whether it serves"), target)
            .await;
        counted.is_ok_and(|counted| context.node().is_some_and(|node| counted.is_surely_down(node)))
    }

    /// Checks a service of an enclosing `losing` right before it goes down: another member may have failed since.
    async fn check_again(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<(), Interrupt> {
        let is_due =
            !self.run.state.borrow().stopped.surely_has_any_of(target, node) && !self.run.has_held_back();
        let Some(again) = self
            .run
            .place_of_checks(context, "checked again")
            .filter(|_| is_due)
        else {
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
}
