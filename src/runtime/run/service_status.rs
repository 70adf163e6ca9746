//! The state of a service on a node, by its own `status`.

use std::time::Duration;

use super::act::ACT_LIMIT;
use super::execution_context::{ExecutionContext, Interrupt};
use super::service::Services;
use crate::evaluate::Reply;
use crate::inventory::NodeName;
use crate::journal::{EventKind, RunFailureKind};
use crate::library::UnitState;
use crate::messages;
use crate::plan::{STATUS_GRACE, ServiceTarget};
use crate::syntax::ServiceAction;
use crate::transport::StepPath;
use crate::value::CommandKind;

/// The pause between two looks at a service that is starting.
const STARTING_EVERY: Duration = Duration::from_secs(1);
/// How long after a boot a container may take to appear. Its engine starts it, so systemd has no job for it.
const CONTAINER_GRACE: Duration = Duration::from_secs(60);

impl Services<'_, '_> {
    /// Whether a service runs; `None` if that is unknown, or its instances differ.
    pub(super) async fn status(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<Option<bool>, Interrupt> {
        Ok(self.unit_state(context, node, target).await?.runs())
    }

    pub(super) async fn unit_state(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<UnitState, Interrupt> {
        self.state_by(context, node, target, CommandKind::Service).await
    }

    /// Whether a service may run. That is cheaper to find out than its state.
    pub(super) async fn may_run(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<bool, Interrupt> {
        let state = self
            .state_by(context, node, target, CommandKind::RoughStatus)
            .await?;
        Ok(state.runs() != Some(false))
    }

    async fn state_by(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
        kind: CommandKind,
    ) -> Result<UnitState, Interrupt> {
        if target.names_all() {
            return self.state_of_one(context, node, target, kind).await;
        }
        let mut states = Vec::new();
        for one in target.one_by_one() {
            states.push(self.state_of_one(context, node, &one, kind).await?);
        }
        let common = states.into_iter().reduce(|one, other| match (one, other) {
            _ if one == other => one,
            (UnitState::Changing, _) | (_, UnitState::Changing) => UnitState::Changing,
            _ if one.runs() == Some(true) && other.runs() == Some(true) => UnitState::Crashed,
            (UnitState::Degraded, rest) | (rest, UnitState::Degraded) if rest.serves() => UnitState::Degraded,
            _ if one.serves() && other.serves() => UnitState::OnDemand,
            _ => UnitState::Unknown,
        });
        Ok(common.unwrap_or(UnitState::Unknown))
    }

    /// Whether a service serves clients, once it has finished starting.
    pub(super) async fn comes_up(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<bool, Interrupt> {
        let began = self.run.now();
        let limit = self.service_limit(target, Some(node)).unwrap_or(ACT_LIMIT);
        let limit = limit.min(self.run.patience_with_skipped(context).unwrap_or(limit));
        let is_container = self.run.plan.is_container(&target.service, node);
        loop {
            let state = self.unit_state(context, node, target).await?;
            let patience = match state {
                UnitState::Changing => limit,
                _ if is_container => CONTAINER_GRACE,
                _ => Duration::ZERO,
            };
            if state.serves() || self.run.now() >= began + patience {
                return Ok(state.serves());
            }
            let pause = self.run.pause(context, STARTING_EVERY);
            self.run
                .wait_unless_interrupted(context, &target.name(), pause)
                .await?;
        }
    }

    /// The place for `confirm_start`, unless something else checks this start.
    pub(super) fn start_checks(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Option<ExecutionContext> {
        if !self.run.plan.confirms_start(&target.service)
            || self.run.is_dry_run()
            || context.is_losing(target, node)
        {
            return None;
        }
        // A run that is ending with a failure only tries to start what it has stopped.
        if StepPath::is_repair(context.path.as_str()) {
            return None;
        }
        self.run
            .place_of_checks(context, &format!("start of {}", target.name()))
    }

    /// Waits for a service that ran before its start. One that did not may simply have no `status`. A later step may
    /// still bring it up, so only the end of the run fails.
    pub(super) async fn confirm_start(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
        has_run: bool,
    ) -> Result<(), Interrupt> {
        let (name, began) = (target.name(), self.run.now());
        loop {
            let state = self.unit_state(context, node, target).await;
            let state = state.unwrap_or(UnitState::Unknown);
            if state.serves() {
                return Ok(());
            }
            if !has_run || !matches!(state, UnitState::Stopped | UnitState::Changing) {
                break;
            }
            if self.run.now() >= began + STATUS_GRACE {
                self.owe_start(target, node, (context, ServiceAction::Stop), false);
                break;
            }
            let pause = self.run.pause(context, STARTING_EVERY);
            self.run.wait_unless_interrupted(context, &name, pause).await?;
            self.run.check_deadline(context)?;
        }
        let place = context.place();
        let text =
            format!("warning: after the start, the status command does not show {name} running on {node}");
        self.run.record(EventKind::Note { place, text });
        Ok(())
    }

    /// Waits until a service without `after stop` no longer says that it runs. The next step may work on its files.
    pub(super) async fn confirm_stop(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<(), Interrupt> {
        let (name, began) = (target.name(), self.run.now());
        if !self.run.plan.confirms_stop(&target.service) || self.run.is_dry_run() {
            return Ok(());
        }
        let Some(checks) = self.run.place_of_checks(context, &format!("stop of {name}")) else {
            return Ok(());
        };
        while let Ok(UnitState::Running) = self.measure_unit(&checks, node, target).await {
            if self.run.now() >= began + STATUS_GRACE {
                let failure = checks.fail(RunFailureKind::Failed, messages::still_running(&name, &node));
                return Err(failure.with_help(
                    "if its status command ends with 0 for a stopped service too, \
                    say in `after stop` how to tell",
                ));
            }
            let pause = self.run.pause(&checks, STARTING_EVERY);
            self.run.wait_unless_interrupted(&checks, &name, pause).await?;
            self.run.check_deadline(&checks)?;
        }
        Ok(())
    }

    /// The time limit of a service's commands: its own, or `--timeout` if that is longer.
    pub(super) fn service_limit(&self, target: &ServiceTarget, node: Option<&NodeName>) -> Option<Duration> {
        let settings = &self.run.plan.program.settings;
        let unit = settings.unit(&target.service.module, &target.service.name);
        unit.and_then(|unit| settings.start_limit(unit, node))
            .max(self.run.options.timeout)
    }

    async fn state_of_one(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
        kind: CommandKind,
    ) -> Result<UnitState, Interrupt> {
        // The node still shows the state before the changes that a dry run skipped.
        if self.run.is_dry_run()
            && self.run.has_held_back()
            && let Some(runs) = self.run.state.borrow().last_seen(&target.full_key(), node)
        {
            return Ok(if runs {
                UnitState::Running
            } else {
                UnitState::Stopped
            });
        }
        let state = self.probe_unit(context, node, target, kind).await?;
        if let Some(running) = state.runs() {
            self.record_state(target, node, running);
        }
        Ok(state)
    }

    /// The state of a service as it is now, also in a dry run. The run does not remember it. Of several instances, one
    /// that is not stopped decides.
    pub(super) async fn measure_unit(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<UnitState, Interrupt> {
        for one in target.one_by_one() {
            let state = self.probe_unit(context, node, &one, CommandKind::Service).await?;
            if state != UnitState::Stopped {
                return Ok(state);
            }
        }
        Ok(UnitState::Stopped)
    }

    async fn probe_unit(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
        kind: CommandKind,
    ) -> Result<UnitState, Interrupt> {
        let mut command = self
            .action_command(context, target, ServiceAction::Status)
            .await?;
        command.kind = kind;
        match self.run.probe_status(context, node, command).await {
            Reply::Ran { status, .. } => Ok(UnitState::of_status(status)),
            Reply::Silent(why) => Err(context.fail(
                RunFailureKind::Unreachable,
                format!("{node} did not answer: {why}"),
            )),
        }
    }
}
