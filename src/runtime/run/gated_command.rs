//! A shell command that stops, starts or restarts services passes the gate like the statement with the same effect.

use std::borrow::Cow;

use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use super::watch::{Change, Went};
use crate::check::{Effect, Impact};
use crate::inventory::NodeName;
use crate::library::UnitState;
use crate::plan::{ServiceTarget, Step};
use crate::syntax::{CommandCall, ServiceAction};

impl Executor<'_> {
    /// `run "…"` or `probe "…"` as a statement.
    pub(super) async fn gated_command(
        &self,
        context: &ExecutionContext,
        step: &Step,
        call: &CommandCall,
    ) -> StepOutcome {
        let (program, known) = (
            &self.plan.program,
            self.plan.program.impact_of(call, &self.plan.arguments),
        );
        if call.acts {
            self.records().check_still_out(context).await?;
        }
        let mut impact = Cow::Borrowed(&*known);
        let text = || {
            let scope = self.scope(context);
            let resolver = self.resolver();
            resolver.evaluate(&scope, |evaluator, frame| evaluator.command(frame, &call.command))
        };
        if program.values_may_reveal_impact(call)
            && !context.is_hook
            && let Ok(text) = text()
        {
            impact
                .to_mut()
                .include(program.impact_of_text(call, text.as_str()));
        }
        // A rollback repeats only a part of what the step has written.
        if context.undo.is_some_and(|it| it.is_repetition)
            && let Ok(text) = text()
        {
            impact = Cow::Owned(program.impact_of_text(call, text.as_str()));
        }
        let watch = self.watch();
        let mut changes = Vec::new();
        if call.acts
            && watch.sees_units()
            && !context.is_hook
            && let Ok(text) = text()
        {
            let ended = program.ended_by(call, text.as_str());
            changes.push(watch.before_change(context, Change::Units(ended)).await?);
        }
        // After a command that cuts its connection, the runbook itself waits for the host.
        if impact.upgrades && !impact.reboots && !call.may_disconnect {
            changes.push(watch.before_change(context, Change::WholeHost).await?);
        }
        let checks = (!impact.is_empty()).then(|| self.unless_replayed(context, "its guards"));
        let outcome = match (checks.flatten(), context.node()) {
            (Some(checks), Some(node)) => {
                Box::pin(self.pass_gate(context, &checks, node, (step, call), &impact)).await
            }
            _ => self.command(context, step, call).await,
        };
        let went = if outcome.is_ok() { Went::Well } else { Went::Badly };
        for changed in changes {
            watch.after_change(context, changed, went).await?;
        }
        if call.may_disconnect && !impact.reboots {
            watch.records().allow_silence();
        }
        outcome
    }

    async fn pass_gate(
        &self,
        context: &ExecutionContext,
        checks: &ExecutionContext,
        node: &NodeName,
        (step, call): (&Step, &CommandCall),
        impact: &Impact,
    ) -> StepOutcome {
        if impact.reboots {
            let act = self.prepare(context, step, call).await?;
            return self
                .reboot_by(
                    context,
                    checks,
                    act,
                    self.plan.inventory.installation.reboot_limit(),
                )
                .await;
        }
        let affected = self.plan.program.affected_by(impact).into_iter();
        let mut affected: Vec<_> = affected
            .map(|(it, effect)| (ServiceTarget::whole(it), effect))
            .collect();
        affected.retain(|(one, effect)| {
            let needs_no_gate =
                context.outage.is_some() && matches!(effect, Effect::Interrupt | Effect::Unsure);
            !needs_no_gate && self.group_of(&one.service).contains(node)
        });
        let with = |wanted: fn(Effect) -> bool| -> Vec<ServiceTarget> {
            affected
                .iter()
                .filter(|(_, it)| wanted(*it))
                .map(|(one, _)| one.clone())
                .collect()
        };
        for one in with(Effect::starts) {
            self.services().ask_needs(checks, node, &one).await?;
            // A resume sees from this probe that the start was followed up.
            self.services().status(checks, node, &one).await?;
        }
        let going = self
            .gate()
            .at_risk(checks, node, with(|it| it != Effect::Start))
            .await?;
        let was_away = Vec::from_iter(going.iter().filter(|it| self.gate().tokens_of(it).contains(node)));
        self.gate().guard_before_command(checks, node, &going).await?;
        let is_going = |one: &ServiceTarget| going.iter().any(|it| it.is_same_service(one));
        let stopping = Vec::from_iter(with(|it| it == Effect::Stop).into_iter().filter(is_going));
        let outcome = self.command(context, step, call).await;
        if outcome
            .as_ref()
            .is_err_and(|it| !super::service::surely_did_not_run(it))
        {
            // A restart may have failed between its stop and its start.
            with(|it| matches!(it, Effect::Stop | Effect::Restart))
                .iter()
                .filter(|one| is_going(one))
                .for_each(|one| {
                    self.services()
                        .owe_start(one, node, (context, ServiceAction::Stop), false)
                });
        }
        let value = outcome?;
        if self.is_dry_run() {
            return Ok(value);
        }
        // A package starts its service.
        let mut interrupted = with(|it| it == Effect::Interrupt);
        interrupted
            .iter()
            .for_each(|one| self.reconciler().expect_running(one, node));
        interrupted.retain(is_going);
        match call.may_disconnect {
            false => self.gate().leave_losing(checks, node, interrupted).await?,
            // The node may not answer yet, and `after start` waits for it.
            true => {
                for one in interrupted.iter().filter(|one| !context.is_losing(one, node)) {
                    self.gate().confirm_back(checks, one).await?;
                }
            }
        }
        for one in with(|it| it == Effect::Unsure).iter().filter(|one| {
            is_going(one)
                && !context.is_losing(one, node)
                && !was_away.iter().any(|it| it.is_same_service(one))
        }) {
            self.gate().withdraw(node, one);
        }
        for one in &stopping {
            self.follow_stop(checks, node, one).await?;
        }
        for one in self.gate().in_start_order(with(Effect::starts)) {
            // What the run has stopped may come back one instance at a time, and the end of the run checks it.
            let is_owed = self.gate().tokens_of(&one).contains(node)
                && self.state.borrow().stopped.has_any_of(&one, node);
            let is_restart =
                is_going(&one) || (impact.effect(&one.service) == Some(Effect::Restart) && !is_owed);
            self.follow_start(checks, node, &one, is_restart, call.may_disconnect)
                .await?;
        }
        Ok(value)
    }

    /// The run owes the service a start. Its process may outlive the command, or stay on purpose.
    async fn follow_stop(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<(), Interrupt> {
        let status = self.services().status(context, node, target).await;
        let is_sure = matches!(status, Ok(Some(false)));
        self.services()
            .owe_start(target, node, (context, ServiceAction::Stop), is_sure);
        status?;
        match &context.outage {
            Some(outage) => outage.stopped.borrow_mut().push((target.clone(), node.clone())),
            None if is_sure => self.services().after_stop(context, node, target).await?,
            None => self.services().let_notice(context, target).await?,
        }
        Ok(())
    }

    /// A restarted service must run again. A start may be for one instance of several, so only the last one counts.
    async fn follow_start(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
        is_restart: bool,
        may_disconnect: bool,
    ) -> Result<(), Interrupt> {
        self.reconciler().expect_running(target, node);
        if !is_restart {
            let is_owed = self.gate().tokens_of(target).contains(node)
                || self.state.borrow().stopped.has_any_of(target, node);
            if !is_owed
                || !self.services().comes_up(context, node, target).await?
                || self.services().unit_state(context, node, target).await? == UnitState::Degraded
            {
                return Ok(());
            }
        } else if !may_disconnect && context.starts.is_none() && !context.is_losing(target, node) {
            self.gate().demand_running(context, node, target).await?;
        }
        self.gate().finish_start(context, node, target).await
    }
}
