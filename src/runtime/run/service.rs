use std::rc::Rc;

use super::act::{Act, CompletionCheck};
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use super::gate::Refusal;
use super::watch::{Changed, Went};
use crate::check::Need;
use crate::evaluate::{Context, Frame, Reply};
use crate::inventory::NodeName;
use crate::journal::{EventKind, RunFailureKind};
use crate::library::UnitState;
use crate::messages;
use crate::plan::{Hooks, INSTALLATION, ServiceTarget, UnlistedService, bypass_by_unit, order_services};
use crate::syntax::{Arguments, ServiceAction, ServiceCall, Template};
use crate::value::{CommandKind, CommandLine, Privilege, Value};

/// Whether a node has a service.
pub(super) enum Presence {
    Present,
    NotInGroup,
    NotInstalled,
}

/// Sends the commands of services, and remembers their states.
#[derive(Clone, Copy)]
pub(super) struct Services<'r, 'w> {
    pub run: &'r Executor<'w>,
}

impl<'w> Executor<'w> {
    pub(super) fn services(&self) -> Services<'_, 'w> {
        Services { run: self }
    }
}

impl<'w> Services<'_, 'w> {
    /// `stop`, `start`, `restart`, `status` on the node in hand.
    pub(super) async fn service(&self, context: &ExecutionContext, call: &ServiceCall) -> StepOutcome {
        let node = self.run.current_node(context)?.clone();
        let action = call.action.node;
        let target = self.service_targets(context, action, &call.arguments).await?;
        for one in &target {
            self.refuse_unlisted(context, &node, one, action).await?;
        }
        let target = self.present(context, action.word(), &node, target).await?;
        if matches!(action, ServiceAction::Stop | ServiceAction::Restart) {
            self.refuse_bypasses(context, &node, &target)?;
        }
        match action {
            ServiceAction::Stop => self.stop(context, &node, target).await?,
            ServiceAction::Start => {
                for one in &target {
                    self.start(context, &node, one).await?;
                }
            }
            ServiceAction::Restart => {
                for one in &target {
                    self.restart(context, &node, one).await?;
                }
            }
            ServiceAction::Status => {
                for one in &target {
                    let what = one.service.name.clone();
                    let value = match self.unit_state(context, &node, one).await? {
                        UnitState::Running | UnitState::Crashed => "running",
                        UnitState::Stopped => "stopped",
                        UnitState::OnDemand => "on demand",
                        UnitState::Degraded => "degraded",
                        UnitState::Changing => "starting or stopping",
                        UnitState::Missing | UnitState::Unknown => "unknown",
                    };
                    let place = context.place();
                    self.run.record(EventKind::Shown {
                        place,
                        what,
                        value: value.to_owned(),
                        table: None,
                    });
                }
            }
        }
        Ok(Value::text(""))
    }

    /// The checks before a run refuse this too, but they do not know the hosts that it measures.
    async fn refuse_unlisted(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
        action: ServiceAction,
    ) -> Result<(), Interrupt> {
        let run = self.run;
        if run.group_of(&target.service).contains(node) || !run.environment.has_changed_paths(node) {
            return Ok(());
        }
        let Some(unlisted) = UnlistedService::of(run.plan, target, action, node) else {
            return Ok(());
        };
        let there = context.further("unlisted");
        let question = unlisted.question();
        if run.may_probe(&there, node, &question)
            && let Reply::Ran { status: 0, .. } = run.probe_status(&there, node, question).await
        {
            run.refuse(context, INSTALLATION, unlisted.describe(), None)?;
        }
        Ok(())
    }

    /// The services of a statement in their order, each with the instances that were named.
    pub(super) async fn service_targets(
        &self,
        context: &ExecutionContext,
        action: ServiceAction,
        arguments: &Arguments,
    ) -> Result<Vec<ServiceTarget>, Interrupt> {
        let mut named = Vec::new();
        for word in &arguments.positional {
            let value = self.run.value(context, word).await?;
            let values = match value {
                Value::List(values) => values.to_vec(),
                single => vec![single],
            };
            for value in values {
                if value.unsure().is_some() {
                    self.run
                        .measured(context, |evaluator, _| {
                            evaluator.wholly_known(value.clone(), "this argument", word.span)
                        })
                        .await?;
                }
                named.push(value);
            }
        }
        let (services, instances) =
            ServiceTarget::split(&self.run.plan.program, &context.frame.module, named, false);
        if services.is_empty() {
            return Err(context.fail(
                RunFailureKind::Failed,
                "this step does not name a declared service",
            ));
        }
        let names: Vec<_> = services
            .iter()
            .map(|service| (&service.module, &service.name))
            .collect();
        let ordered = self.run.cached((action.word(), names), || {
            order_services(&self.run.plan.program, action, services.clone())
        });
        let target = ordered
            .into_iter()
            .map(|service| ServiceTarget::of(service, &instances));
        Ok(target.collect())
    }

    /// Those of the services that the node has: of its groups, and installed.
    pub(super) async fn present(
        &self,
        context: &ExecutionContext,
        verb: &str,
        node: &NodeName,
        target: Vec<ServiceTarget>,
    ) -> Result<Vec<ServiceTarget>, Interrupt> {
        let mut present = Vec::new();
        for one in target {
            match self.presence(context, node, &one, verb).await? {
                Presence::Present => {
                    self.run.state.borrow_mut().progress.has_found_service = true;
                    present.push(one);
                }
                Presence::NotInGroup => {
                    if one.service.optional.is_none() && verb != ServiceAction::Status.word() {
                        self.run
                            .state
                            .borrow_mut()
                            .progress
                            .note_missing(context, &one.service.name);
                    }
                    let why = format!("{node} is not in {group}", group = one.service.group);
                    self.pass_over(context, &one, verb, &why);
                }
                Presence::NotInstalled => self.pass_over(context, &one, verb, "it is not installed here"),
            }
        }
        Ok(present)
    }

    /// Whether the node has a service: of its group, and installed where that is not certain.
    pub(super) async fn presence(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
        verb: &str,
    ) -> Result<Presence, Interrupt> {
        if !self.run.group_of(&target.service).contains(node) {
            return Ok(Presence::NotInGroup);
        }
        let Some(test) = &target.service.optional else {
            return Ok(Presence::Present);
        };
        let command = self.service_command(context, target, test, verb).await?;
        match self.run.probe_status(context, node, command).await {
            Reply::Ran { status: 0, .. } => Ok(Presence::Present),
            Reply::Ran { status: 1, .. } => Ok(Presence::NotInstalled),
            reply => {
                let (name, said) = (&target.service.name, said(&reply));
                let message = format!("cannot determine whether {name} is installed: {said}");
                Err(context.fail(kind_of(&reply), message))
            }
        }
    }

    /// Refuses a plain unit that is a guarded service. The checks before the run miss a measured name or node.
    pub(super) fn refuse_bypasses(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        targets: &[ServiceTarget],
    ) -> Result<(), Interrupt> {
        if context.outage.is_some() {
            return Ok(());
        }
        for target in targets {
            let bypass = bypass_by_unit(&self.run.plan.program, target, |owner| {
                self.run.group_of(owner).contains(node)
                    && !context.is_losing(&ServiceTarget::whole(owner.clone()), node)
            });
            // A step that the run has taken already stays taken, whatever the inventory says now.
            if let Some(message) = bypass.filter(|_| !self.run.is_history(context)) {
                self.run.refuse(context, INSTALLATION, message, None)?;
            }
        }
        Ok(())
    }

    pub(super) fn hooks(&self, target: &ServiceTarget) -> Option<&'w Hooks> {
        self.run.plan.hooks.get(&target.key())
    }

    async fn service_command(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        template: &Template,
        action: &str,
    ) -> Result<CommandLine, Interrupt> {
        let inner = || ExecutionContext {
            frame: target.frame(&context.frame.place, action),
            ..context.clone()
        };
        let evaluate = |evaluator: &Context<'_>, frame: &Frame| evaluator.command_line(frame, template);
        let written = template.parts.first().map(|part| part.span);
        let inputs = (written, target, action, &context.frame.place);
        match self.run.cached(inputs, || {
            self.run
                .resolver()
                .evaluate(&self.run.scope(&inner()), evaluate)
                .ok()
        }) {
            Some(command) => Ok(command),
            None => Box::pin(self.run.measured(&inner(), evaluate)).await,
        }
    }

    /// The command that starts, stops, restarts or queries a service on the current node.
    pub(super) async fn action_command(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        action: ServiceAction,
    ) -> Result<CommandLine, Interrupt> {
        let (program, service) = (&self.run.plan.program, &target.service);
        let template = program.service_command(service, action.word());
        let mut command = self
            .service_command(context, target, template, action.word())
            .await?;
        // In an outage `after start` follows once all nodes have started, so a start need not wait for its peers.
        let leaves_it_starting = action == ServiceAction::Start
            && context.starts.is_some()
            && program
                .settings
                .unit(&service.module, &service.name)
                .is_some_and(|unit| unit.waits_for_peers);
        command.kind = if leaves_it_starting {
            CommandKind::StartWithPeers
        } else {
            CommandKind::Service
        };
        if command.needs_root() && action != ServiceAction::Status {
            command.privilege = Privilege::Root;
        } else if action == ServiceAction::Status && command.runs_as_root(context.as_root) {
            command.privilege = Privilege::RootWherePermitted;
        }
        Ok(command)
    }

    /// Remembers what a service was last known to be doing.
    pub(super) fn record_state(&self, target: &ServiceTarget, node: &NodeName, running: bool) {
        if running {
            self.note_running(target, node);
        }
        let mut state = self.run.state.borrow_mut();
        let epoch = state.epoch;
        for one in target.one_by_one() {
            Rc::make_mut(&mut state.running).insert((one.full_key(), node.clone()), (running, epoch));
        }
    }

    /// Carries out the service's command for an action.
    pub(super) async fn send_service_command(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        action: ServiceAction,
    ) -> Result<(), Interrupt> {
        for one in target.one_by_one() {
            let command = self.action_command(context, &one, action).await?;
            if let Some(node) = context.node() {
                self.run.watch().forget_units(node, command.as_str());
            }
            let what = format!("{} {}", action.word(), one.name());
            let mut act = Act::new(what, command);
            act.limit = self.service_limit(&one, context.node());
            act.settles = match action {
                ServiceAction::Stop => CompletionCheck::Service(one, false),
                ServiceAction::Start => CompletionCheck::Service(one, true),
                // A running service does not show whether it was restarted.
                ServiceAction::Restart => CompletionCheck::Repetition(one),
                ServiceAction::Status => CompletionCheck::Nobody,
            };
            self.run.carry_out(context, &act).await?;
        }
        Ok(())
    }

    /// Stops services: all their guards first, then the stops; none stops if one refuses.
    pub(super) async fn stop(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: Vec<ServiceTarget>,
    ) -> Result<(), Interrupt> {
        let mut running = Vec::new();
        for one in target {
            if self.status(context, node, &one).await? == Some(false) {
                self.run.reconciler().stop_relying(Some(&one), node);
                self.run.watch().forget_service(node, &one);
                self.pass_over(context, &one, "stop", "it is already stopped");
            } else {
                running.push(one);
            }
        }
        let section = self.run.gate().enter_section(context, &running).await;
        let held: Vec<String> = running
            .iter()
            .filter(|one| self.run.gate().tokens_of(one).contains(node))
            .map(ServiceTarget::key)
            .collect();
        self.run.gate().take_away(context, node, &running).await?;
        for one in &running {
            let stopped = self.send_service_command(context, one, ServiceAction::Stop).await;
            if !held.contains(&one.key())
                && matches!(&stopped, Err(interrupt) if surely_did_not_run(interrupt))
            {
                self.run.gate().withdraw(node, one);
            }
            stopped?;
            self.record_state(one, node, false);
            if let Some(outage) = &context.outage {
                outage.stopped.borrow_mut().push((one.clone(), node.clone()));
                self.prove_stopped(context, node, one).await?;
            }
            Box::pin(self.confirm_stop(context, node, one)).await?;
        }
        drop(section);
        if context.outage.is_some() {
            return Ok(());
        }
        for one in &running {
            self.after_stop(context, node, one).await?;
        }
        Ok(())
    }

    pub(super) fn pass_over(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        verb: &str,
        why: &str,
    ) {
        let what = format!("{verb} {}", target.name());
        let why = match verb {
            "losing" => format!("{why}; the steps inside that block still run"),
            _ => why.to_owned(),
        };
        self.run.record(EventKind::PassedOver {
            place: context.place(),
            what,
            why,
        });
    }

    /// Inside an outage no quorum may be left to answer, so a stop is proven by the service itself.
    async fn prove_stopped(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<(), Interrupt> {
        if self.run.is_dry_run() {
            return Ok(());
        }
        let (name, status) = (&target.service.name, self.status(context, node, target).await?);
        match status {
            Some(false) => Ok(()),
            Some(true) => {
                let message = messages::still_running(&name, &node);
                Err(context.fail(RunFailureKind::Failed, message))
            }
            None => {
                let message = format!(
                    "{name} was told to stop on {node}, but the status command does not report it as stopped"
                );
                Err(context.fail(RunFailureKind::Unknown, message))
            }
        }
    }

    pub(super) async fn start(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<(), Interrupt> {
        self.ask_needs(context, node, target).await?;
        let state = self.unit_state(context, node, target).await?;
        let has_run = state.serves() || self.run.state.borrow().stopped.has(target, node);
        if state.runs() == Some(true) {
            self.pass_over(context, target, "start", "it is already running");
            self.forget_stopped(context, node, target);
            self.run.reconciler().rely_on(context, target, node);
            if !self.run.gate().tokens_of(target).contains(node) {
                return Ok(());
            }
        } else {
            self.send_service_command(context, target, ServiceAction::Start)
                .await?;
        }
        self.record_state(target, node, true);
        if let Some(checks) = self.start_checks(context, node, target) {
            self.confirm_start(&checks, node, target, has_run).await?;
        }
        self.run.gate().finish_start(context, node, target).await
    }

    pub(super) async fn restart(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<(), Interrupt> {
        self.ask_needs(context, node, target).await?;
        let checks = self.start_checks(context, node, target);
        let mut has_run = self.run.state.borrow().stopped.has(target, node);
        if let Some(checks) = &checks {
            // A daemon that is stuck may not answer, and still needs its restart.
            has_run |= self
                .unit_state(checks, node, target)
                .await
                .is_ok_and(UnitState::serves);
        }
        let only_target = std::slice::from_ref(target);
        let section = self.run.gate().enter_section(context, only_target).await;
        let was_away = self.run.gate().tokens_of(target).contains(node);
        let action = match self.run.gate().take_away(context, node, only_target).await {
            Ok(()) => ServiceAction::Restart,
            // A service that is already stopped, for example by an interrupted restart, may be started although the stop is
            // refused. So may one in a crash loop; to start a unit that is still starting does no harm.
            Err(Refusal::Service(Interrupt::RunFailure(failure)))
                if failure.kind == RunFailureKind::Refused =>
            {
                match self.unit_state(context, node, target).await? {
                    UnitState::Stopped | UnitState::Changing => ServiceAction::Start,
                    _ => return Err(Interrupt::RunFailure(failure)),
                }
            }
            Err(refusal) => return Err(refusal.into()),
        };
        let sent = self.send_service_command(context, target, action).await;
        if !was_away && matches!(&sent, Err(Interrupt::RunFailure(it)) if it.kind == RunFailureKind::Paused) {
            self.run.gate().withdraw(node, target);
        }
        if sent.as_ref().is_err_and(|it| !surely_did_not_run(it)) && (has_run || checks.is_none()) {
            let started = Changed::Service(target, self.run.now());
            self.run
                .watch()
                .after_change(context, started, Went::Badly)
                .await?;
        }
        sent?;
        drop(section);
        self.record_state(target, node, true);
        if let Some(checks) = &checks {
            self.confirm_start(checks, node, target, has_run).await?;
        }
        self.run.gate().finish_start(context, node, target).await
    }

    /// `needs X` and `needs X here`: what a service needs must be there before it starts.
    pub(super) async fn ask_needs(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<(), Interrupt> {
        if self.run.is_dry_run() && self.run.has_held_back() {
            return Ok(());
        }
        for need in &target.service.needs {
            let Some(needed) = self
                .run
                .plan
                .program
                .service(&target.service.module, &need.service)
                .cloned()
            else {
                continue;
            };
            let needed = ServiceTarget::whole(needed);
            if let Some(missing) = self.missing(context, node, need, &needed).await? {
                let message = format!(
                    "{service} needs {needed}: {missing}",
                    service = target.service.name,
                    needed = need.service
                );
                let help = format!("start {service} first", service = need.service);
                self.run.refuse(context, &need.service, message, Some(help))?;
            }
        }
        Ok(())
    }

    async fn missing(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        need: &Need,
        needed: &ServiceTarget,
    ) -> Result<Option<String>, Interrupt> {
        if need.on_same_node {
            let runs = self.comes_up(context, node, needed).await?;
            return Ok((!runs).then(|| format!("it is not running on {node}")));
        }
        let Some(loss) = self.run.gate().loss_now(context, needed).await? else {
            return Ok(None);
        };
        let (away, members, may) = (loss.away, loss.members, loss.may_be_away);
        Ok((!loss.is_allowed()).then(|| {
            format!(
                "{away} of its {members} members are down ({nodes}), but at most {may} may be down",
                nodes = loss.nodes
            )
        }))
    }

    /// `leave SERVICE stopped "why"`
    pub(super) async fn leave(
        &self,
        context: &ExecutionContext,
        services: &Arguments,
        why: &crate::syntax::Written,
    ) -> StepOutcome {
        let node = self.run.current_node(context)?.clone();
        let why = self.run.shown(context, why).await?;
        let target = self
            .service_targets(context, ServiceAction::Stop, services)
            .await?;
        let target = self.present(context, "leave", &node, target).await?;
        self.refuse_bypasses(context, &node, &target)?;
        self.stop(context, &node, target.clone()).await?;
        for one in target {
            self.forget_stopped(context, &node, &one);
            self.note_left(&one, &node);
            let (place, service, why) = (context.place(), one.name(), why.clone());
            self.run.record(EventKind::LeftStopped { place, service, why });
        }
        Ok(Value::text(""))
    }
}

/// Whether a command was never begun: what it would have stopped still runs.
pub(super) fn surely_did_not_run(interrupt: &Interrupt) -> bool {
    matches!(interrupt, Interrupt::RunFailure(failure) if matches!(failure.kind, RunFailureKind::Unreachable | RunFailureKind::Paused))
}

fn said(reply: &Reply) -> String {
    match reply {
        Reply::Silent(why) => why.clone(),
        Reply::Ran { status, errors, .. } => format!("status {status} {}", errors.trim()),
    }
}

fn kind_of(reply: &Reply) -> RunFailureKind {
    match reply {
        Reply::Silent(_) => RunFailureKind::Unreachable,
        Reply::Ran { .. } => RunFailureKind::Failed,
    }
}
