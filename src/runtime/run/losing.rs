use std::rc::Rc;
use std::time::Duration;

use super::absence::AbsenceRun;
use super::act::{Act, CompletionCheck};
use super::change::HostChange;
use super::change::pools::Return;
use super::cleanup::{Cleanups, Lasting};
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use super::gate::inhibitors::await_inhibitors;
use super::progress::Progress;
use super::watch::{Change, Changed, Went};
use crate::check::conventions::Hook;
use crate::evaluate::{Ask, AskKind, Reply};
use crate::inventory::{LEAVING, NodeName};
use crate::journal::RunFailureKind;
use crate::plan::{REBOOT_EVERY, ServiceTarget, Step, is_take_out, leaving_verbs};
use crate::syntax::{Arguments, ServiceAction};
use crate::value::{CommandLine, Type, Value};

/// Tells one boot of a machine from the next.
const BOOT_ID: &str = "cat /proc/sys/kernel/random/boot_id";

impl Executor<'_> {
    /// `losing SERVICE... < … >`: the node is out of these services meanwhile.
    pub(super) async fn losing(
        &self,
        context: &ExecutionContext,
        services: &Arguments,
        body: &[Step],
        cleanups: &Cleanups,
    ) -> StepOutcome {
        let node = self.current_node(context)?.clone();
        if let Some(absence) = AbsenceRun::of(self, context).filter(|_| !self.absence.has_begun.replace(true))
        {
            return Box::pin(absence.carry_out(services, body)).await;
        }
        let target = match self.plan.implied_services(services) {
            Some(implied) => {
                let roles = implied.into_iter().filter(|it| self.group_of(it).contains(&node));
                let roles = roles.map(ServiceTarget::whole).collect();
                self.gate().without_idle_guards(context, &node, roles).await?
            }
            None => {
                self.services()
                    .service_targets(context, ServiceAction::Stop, services)
                    .await?
            }
        };
        let target = self.services().present(context, "losing", &node, target).await?;
        self.services().refuse_bypasses(context, &node, &target)?;
        // Like a `reboot`, `losing $node` checks the services of an enclosing `losing` again.
        let target: Vec<ServiceTarget> = target
            .into_iter()
            .filter(|one| services.names_whole_host() || !context.is_losing(one, &node))
            .collect();
        let mut inner = self.gate().enter_losing(context, &node, &target).await?;
        let verbs = Vec::from_iter(leaving_verbs(body).iter().map(|verb| verb.span));
        if is_take_out(services) {
            Rc::make_mut(&mut inner.taken_out).push((node.clone(), verbs.clone()));
        }
        let holds_host_out = is_take_out(services) || services.names_whole_host();
        if services.names_whole_host() {
            self.watch().before_change(context, Change::WholeHost).await?;
        }
        if holds_host_out {
            Rc::make_mut(&mut inner.hosts_out).push(node.clone());
        }
        let own = Cleanups::default();
        let mut outcome = self.sequence(inner, body, &own).await;
        if !is_take_out(services) {
            let lasting = match context.is_last && context.outage.is_none() {
                true => Lasting::Undos,
                false => Lasting::Restores,
            };
            outcome = self
                .end_inner_block(outcome, own.take(), (context, cleanups), lasting)
                .await;
        }
        // A host is back in its pools only after the return.
        let is_pool = |one: &ServiceTarget| {
            is_take_out(services)
                && self.plan.program.is_pool_membership(&one.service)
                && !context.is_losing(one, &node)
        };
        let pools = Vec::from_iter(target.iter().filter(|one| is_pool(one)).cloned());
        if !matches!(outcome, Err(Interrupt::RunFailure(_))) {
            outcome = self
                .gate()
                .leave_all_but(context, &node, target, &pools)
                .await
                .and(outcome);
        }
        if holds_host_out && matches!(outcome, Ok(_) | Err(Interrupt::Skipped(_))) {
            let compared = self
                .watch()
                .after_change(context, Changed::WholeHost, Went::Well)
                .await;
            outcome = compared.and(outcome);
        }
        if !is_take_out(services) {
            return outcome;
        }
        if leaving_verbs(body)
            .iter()
            .any(|verb| verb.hook == Some(Hook::LeaveAlerts))
        {
            self.silenced_hosts().await.remove(&node);
        }
        let back = Return {
            context: context.clone(),
            cleanups: own.into_inner(),
            pools,
            verbs,
        };
        match HostChange::of(self, context) {
            Some(change) => Box::pin(change.end_take_out(outcome, back, cleanups)).await,
            None => outcome,
        }
    }

    /// What a host is owed is recorded before the change.
    pub(super) async fn store_owed(&self, context: &ExecutionContext, cleanups: &Cleanups) -> StepOutcome {
        if std::ptr::eq(cleanups, &raw const self.absence.cleanups)
            && let Some(absence) = AbsenceRun::of(self, context)
        {
            Box::pin(absence.save(LEAVING, None)).await?;
        }
        if !context.taken_out.is_empty() {
            Box::pin(self.records().note_blocks(context, cleanups)).await;
        }
        Ok(Value::text(""))
    }

    /// `reboot`: takes the node out of all its roles, and waits for a new boot id.
    pub(super) async fn reboot(&self, context: &ExecutionContext, arguments: &Arguments) -> StepOutcome {
        let node = self.current_node(context)?.clone();
        let limit = self
            .measured(context, |evaluator, frame| {
                evaluator.named(frame, &arguments.named, "limit", &Type::Duration)
            })
            .await?;
        let limit = if let Some(Value::Duration(limit)) = limit {
            limit
        } else {
            self.plan.inventory.installation.reboot_limit()
        };
        let act = Act::new("reboot".to_owned(), self.plan.reboot_command(Some(&node)));
        self.reboot_by(context, context, act, limit).await
    }

    /// Reboots the node with `act`, which is sent at `step`. The checks around it are made at `context`.
    pub(super) async fn reboot_by(
        &self,
        step: &ExecutionContext,
        context: &ExecutionContext,
        mut act: Act,
        limit: Duration,
    ) -> StepOutcome {
        let node = self.current_node(context)?.clone();
        // The wait comes first, so that the guards are fresh.
        Box::pin(await_inhibitors(self, step)).await?;
        let roles = self
            .gate()
            .without_idle_guards(context, &node, self.roles_of(&node))
            .await?;
        let inner = self.gate().enter_losing(context, &node, &roles).await?;
        let watch = self.watch();
        let whole_host = watch.before_change(step, Change::WholeHost).await?;
        let boot = watch.before_change(step, Change::Boot).await?;
        // Without it nobody could tell a reboot from a node that never went down.
        let before = self.boot_id(context, &node).await.map_err(|why| {
            let message = format!("{node} was not rebooted: its boot id cannot be read: {why}");
            context.fail(RunFailureKind::Failed, message)
        })?;
        act.may_disconnect = true;
        act.settles = CompletionCheck::NewBoot(before.clone());
        let at_step = ExecutionContext {
            path: step.path.clone(),
            ..inner.clone()
        };
        if self.carry_out(&at_step, &act).await?.is_none() {
            return Ok(Value::text(""));
        }
        self.reconciler().stop_relying(None, &node);
        // The boot may start what is stopped.
        let stopped = self.state.borrow().stopped.in_order();
        stopped
            .iter()
            .for_each(|it| self.reconciler().expect_running(&it.target, &node));
        self.services().after_going_down(&inner, &node).await?;
        let mut progress = Progress::new(self, context, "the host is back", limit);
        loop {
            self.pause(context, REBOOT_EVERY).await;
            let (kind, message) = match self.boot_id(context, &node).await {
                Ok(now) if now != before => break,
                Ok(_) => (
                    RunFailureKind::Failed,
                    format!("{node} has not rebooted: its boot id has not changed"),
                ),
                Err(why) if !progress.is_over() => (RunFailureKind::Unreachable, why),
                Err(why) => (
                    RunFailureKind::Unreachable,
                    format!("{node} has not come back after its reboot: {why}"),
                ),
            };
            if progress.is_over() {
                progress.end(false);
                return Err(context.fail(kind, message));
            }
            progress.report(message);
        }
        progress.end(true);
        self.state.borrow_mut().epoch += 1;
        self.services().note_reboot(&node, true);
        watch.record(&node).note_boot(self.now());
        self.environment.absences.note_reboot(&node);
        watch.after_change(step, boot, Went::Well).await?;
        self.gate().leave_losing(context, &node, roles).await?;
        watch.after_change(step, whole_host, Went::Well).await?;
        Ok(Value::text(""))
    }

    /// What tells this boot of a node from others.
    pub(super) async fn boot_id(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
    ) -> Result<String, String> {
        let command = CommandLine::from_quoted(BOOT_ID);
        let limit = super::act::PROBE_LIMIT;
        match self
            .ask(
                context,
                &Ask {
                    node: Some(node.clone()),
                    command,
                    limit,
                    input: None,
                    kind: AskKind::Probe,
                },
            )
            .await
        {
            Reply::Ran {
                status: 0, output, ..
            } => Ok(output.trim().to_owned()),
            Reply::Ran { errors, .. } => Err(errors.trim().to_owned()),
            Reply::Silent(why) => Err(why),
        }
    }
}
