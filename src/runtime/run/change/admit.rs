//! Before a host's first change: what would refuse later refuses now, and an unknown command finds the host drained.

use super::HostChange;
use crate::guard::Budget;
use crate::plan::{FirstLoss, OnStep, ServiceTarget, Step, StepKind, steps_within};
use crate::run::decide::Next;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::gate::forecast::{Departure, Forecast};
use crate::run::gate::overrides::{ADMISSION, budget_name};
use crate::shell::Opacity;
use crate::syntax::{CommandCall, Written};
use crate::value::Truth;

/// The part of a path for the steps by which a host leaves its pools for its whole block.
const DRAIN: &str = "out of its pools";

impl HostChange<'_, '_> {
    pub(super) async fn admit(&self, on: &OnStep) -> Result<(), Interrupt> {
        let (run, context) = (self.run, self.context);
        let is_outermost = context.path.bodies().count() == 1 && !context.is_cleanup && !context.is_hook;
        let applies =
            is_outermost && run.environment.absence_command.get().is_none() && on.body.iter().any(Step::acts);
        if applies
            && context.left_out.is_none()
            && let Some(there) = run.place_of_checks(context, ADMISSION)
        {
            while let Err(refused) = self.ask(&there, on).await {
                run.end_reading(context);
                let asked = run.ask_what_now(&there, refused, "", run.options.asks_on_failure);
                if let Next::Further = asked.await? {
                    break;
                }
            }
        }
        let follows_change = |step: &Step| match &step.kind {
            StepKind::If(condition, _, otherwise) => {
                otherwise.is_empty() && run.plan.program.asks_changed(&context.frame.module, condition)
            }
            StepKind::Undo(_, otherwise) => otherwise.is_empty(),
            _ => false,
        };
        let commands = run.watch().commands(context, on, self.node);
        let awaits_change = |call: &&CommandCall| {
            on.body
                .iter()
                .any(|it| follows_change(it) && holds(std::slice::from_ref(it), call))
        };
        let has_if = || {
            on.body
                .iter()
                .any(|it| matches!(it.kind, StepKind::If(..)) && follows_change(it))
        };
        if commands.iter().all(awaits_change) && has_if() {
            self.log().undrained = (!commands.is_empty()).then(|| context.clone());
            return Ok(());
        }
        self.drain_for(on).await
    }

    async fn drain_for(&self, on: &OnStep) -> Result<(), Interrupt> {
        let out = self.context.further(DRAIN);
        if self.drains(on, &out).await {
            self.drain(&out).await?;
        }
        Ok(())
    }

    /// At `if changed`: makes up for the drain that was put off. Returns the place for the steps that follow.
    pub async fn drain_after_change(&self, condition: &Written) -> Result<ExecutionContext, Interrupt> {
        let truth = self
            .run
            .measured(self.context, |evaluator, frame| evaluator.truth(frame, condition));
        let has_changed = truth.await? != Truth::No;
        let Some(block) = self.log().undrained.take_if(|_| has_changed) else {
            return Ok(self.context.clone());
        };
        let step = self.run.plan.all_steps().find(|it| it.id == block.step);
        if let (Some(StepKind::On(on)), Some(change)) =
            (step.map(|it| &it.kind), HostChange::of(self.run, &block))
        {
            change.drain_for(on).await?;
        }
        Ok(self.while_out(self.context))
    }

    async fn ask(&self, there: &ExecutionContext, on: &OnStep) -> Result<(), Interrupt> {
        let (run, gate, node) = (self.run, self.run.gate(), self.node);
        // A file may wait on a host in repair, and whoever names that host alone means to work there.
        if gate.absent().hosts().contains(node) && !there.turn.is_only_host {
            let is_ready = !on.activates(run.plan) && !on.takes_down() && run.answers(there, node).await;
            if !is_ready {
                gate.absent().refuse(there, node).await?;
            }
        }
        if run.has_held_back() {
            return Ok(());
        }
        self.spare_quorums(there, on).await?;
        if there.turn.is_admitted {
            return Ok(());
        }
        let loss = run.cached((ADMISSION, there.step, &there.frame), || {
            FirstLoss::find(run.plan, &run.resolver().resolve(run.scope(there), &on.body))
        });
        if !loss.has_changed || loss.services.is_empty() {
            return Ok(());
        }
        let mut services = loss.services.clone();
        services.retain(|it| it.service.is_guarded());
        if !services.is_empty() && gate.has_just_counted(there, &services) {
            return gate.check_host(there, node).await;
        }
        let services = gate.at_risk(there, node, services).await?;
        gate.ask_ahead(there, node, &services, !loss.is_prepared).await
    }

    fn is_unknown(&self, call: &CommandCall) -> bool {
        let plan = self.run.plan;
        call.acts && call.wants_canary() && plan.program.opacity_of(call, &plan.arguments) == Opacity::Unknown
    }

    /// Refuses an unknown command on a member that a quorum cannot spare, because others are down.
    async fn spare_quorums(&self, there: &ExecutionContext, on: &OnStep) -> Result<(), Interrupt> {
        let (run, node) = (self.run, self.node);
        let mut changes = on.body.iter().flat_map(certain_steps).filter(|it| it.acts());
        let first = changes.find_map(|step| match &step.kind {
            StepKind::Command(call) if self.is_unknown(call) => Some(Some(call)),
            StepKind::Service(_) | StepKind::Reboot(_) | StepKind::Losing(..) => Some(None),
            _ => None,
        });
        let Some(call) = first.flatten() else {
            return Ok(());
        };
        for service in run.plan.program.observed_during(call, &run.plan.arguments) {
            let is_quorum = service
                .budget
                .as_ref()
                .is_some_and(|it| it.node == Budget::Minority);
            if !is_quorum || !run.group_of(&service).contains(node) {
                continue;
            }
            let (name, target) = (budget_name(&service), ServiceTarget::whole(service));
            if let Some(down) = run.gate().decides_quorum(there, &target, node).await {
                let message = format!(
                    "{} is down on {down}, and would lose its quorum if this command took it down on {node}",
                    target.name()
                );
                let help = format!(
                    "if the command only reads, write `probe`; to accept the risk, pass --override {name}=\"why\""
                );
                let at_command = ExecutionContext {
                    span: call.command.span,
                    path: self.context.path.child("an unknown command"),
                    ..there.clone()
                };
                run.refuse(&at_command, &name, message, Some(help))?;
            }
        }
        Ok(())
    }

    /// Whether the host leaves its pools for its whole block: a command has restarted something elsewhere, or may.
    async fn drains(&self, on: &OnStep, out: &ExecutionContext) -> bool {
        let run = self.run;
        let context = self.context;
        let watch = run.watch();
        let commands = watch.commands(context, on, self.node);
        if commands.is_empty() || self.pools().is_empty() {
            return false;
        }
        // Another host may have shown the restart only after this one had begun.
        if run.resume.past().is_some_and(|it| it.has_reached(&out.path)) {
            return true;
        }
        if run.is_history(context) || run.leave_out(context).is_err() {
            return false;
        }
        if watch.any_restarts(&commands) {
            // One host may have to stay down for a later statement.
            return !(context.turn.is_only_host && watch.any_stops(&commands));
        }
        let is_undrained = |call: &&CommandCall| self.is_unknown(call) && !is_taken_out(&on.body, call);
        commands.iter().any(is_undrained) && self.is_first_of_pool().await
    }

    /// Whether no host of its pools has tried the commands, and they can spare this one. Otherwise it works under traffic.
    async fn is_first_of_pool(&self) -> bool {
        let (run, node, pools) = (self.run, self.node, self.pools());
        let is_new = |pool: &ServiceTarget| {
            run.plan.can_drain(&pool.service) && !run.watch().has_tried(&run.group_of(&pool.service))
        };
        if !pools.iter().any(is_new) {
            return false;
        }
        let there = self.context.comparing(node, self.context.as_root);
        let departure = Departure {
            roles: pools.iter().collect(),
            ..Departure::default()
        };
        let spares = run.measured(&there, |evaluator, _| {
            let forecast = Forecast::new(run, evaluator);
            for pool in &pools {
                if forecast.members(pool)?.down.contains(node) {
                    return Ok(false);
                }
            }
            Ok(forecast.obstacle(node, &departure, || Ok(None))?.is_none())
        });
        spares.await.unwrap_or(false)
    }
}

/// A step, and those in it that run whenever it does.
pub(super) fn certain_steps(step: &Step) -> Vec<&Step> {
    let inner = match &step.kind {
        StepKind::Losing(_, body) | StepKind::Within(_, body) => &body[..],
        _ => &[],
    };
    std::iter::once(step)
        .chain(inner.iter().flat_map(certain_steps))
        .collect()
}

fn is_taken_out(steps: &[Step], call: &CommandCall) -> bool {
    steps_within(steps).any(|step| matches!(&step.kind, StepKind::Losing(_, body) if holds(body, call)))
}

fn holds(steps: &[Step], call: &CommandCall) -> bool {
    steps_within(steps).any(|step| matches!(&step.kind, StepKind::Command(it) if std::ptr::eq(&**it, call)))
}
