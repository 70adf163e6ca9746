//! The steps that send commands: `run`, `probe`, `reboot`, and services with their hooks.

use super::{Admission, Command, Part, Resolved, Resolver, Role, Scope};
use crate::check::{Effect, Impact, ServiceDefinition};
use crate::diagnostic::{Span, Spanned};
use crate::evaluate::describe;
use crate::plan::StepKind;
use crate::plan::{FirstLoss, ServiceTarget, Step, is_take_out, order_services};
use crate::syntax::{Arguments, CommandCall, Expression, ServiceAction, Template, TemplatePart};
use crate::value::CommandLine;

impl Command {
    pub fn new(scope: &Scope, line: CommandLine, is_complete: bool) -> Command {
        Command {
            as_root: line.runs_as_root(scope.is_root()),
            line,
            is_complete,
            acts: true,
            service: None,
        }
    }
}

impl<'p> Resolver<'p> {
    pub fn command(&self, scope: &Scope, call: &CommandCall) -> Command {
        let known = self.evaluate(scope, |it, frame| it.command(frame, &call.command));
        let is_complete = known.is_ok();
        let line = known.unwrap_or_else(|_| match &call.command.node {
            Expression::Text(template) => self.with_names(scope, template),
            other => self.stand_in(scope, describe(other), call.command.span, None),
        });
        let exempt = self.evaluate(scope, |it, frame| {
            it.apply_as_root(frame, line.clone(), &call.named)
        });
        Command {
            acts: call.acts,
            ..Command::new(scope, exempt.unwrap_or(line), is_complete)
        }
    }

    /// A text that stands for a command, with the user that the inventory gives that command.
    pub fn stand_in(
        &self,
        scope: &Scope,
        text: String,
        at: Span,
        template: Option<&Template>,
    ) -> CommandLine {
        let privilege = self.evaluate(scope, |it, frame| Ok(it.privilege(frame, at, template)));
        CommandLine::from_quoted(text).with_privilege(privilege.unwrap_or_default())
    }

    /// A value as words of a command, and whether it is known; otherwise its name stands for it.
    pub fn word(&self, scope: &Scope, written: &Spanned<Expression>) -> (String, bool) {
        match self.value(scope, written) {
            Some(value) => (value.command_words(), true),
            None => (describe(&written.node), false),
        }
    }

    pub fn with_names(&self, scope: &Scope, template: &Template) -> CommandLine {
        let parts = template.parts.iter().map(|part| match &part.node {
            TemplatePart::Text(text) => text.clone(),
            TemplatePart::Variable(variable) => {
                self.word(
                    scope,
                    &Spanned::new(Expression::Variable(variable.clone()), part.span),
                )
                .0
            }
        });
        let at = template.parts.first().map(|part| part.span).unwrap_or_default();
        self.stand_in(scope, parts.collect(), at, Some(template))
    }

    /// The command of an action for each named instance.
    pub fn service_commands(
        &self,
        scope: &Scope,
        target: &ServiceTarget,
        action: ServiceAction,
    ) -> Vec<Command> {
        let template = self.plan.program.service_command(&target.service, action.word());
        let commands = target.one_by_one().into_iter().map(|one| {
            let inner = scope.in_frame(one.frame(&scope.frame.place, action.word()));
            let command = match self.evaluate(&inner, |it, frame| it.command_line(frame, template)) {
                Ok(line) => Command::new(scope, line, true),
                Err(_) => Command::new(scope, self.with_names(&inner, template), false),
            };
            Command {
                service: Some((one, action)),
                ..command
            }
        });
        commands.collect()
    }

    pub fn services(&self, scope: &Scope, action: ServiceAction, arguments: &Arguments) -> Vec<Part<'p>> {
        if action == ServiceAction::Status {
            return Vec::new();
        }
        let Some(targets) = self.targets(scope, action, arguments) else {
            return vec![Part::MeasuredServices];
        };
        // A stop checks all its guards first, and in an outage nothing waits between two starts.
        let is_one_batch = action == ServiceAction::Stop || scope.in_outage;
        let mut parts = Vec::new();
        for batch in targets.chunks(if is_one_batch { usize::MAX } else { 1 }) {
            if action != ServiceAction::Start {
                parts.extend(self.before_stop(scope, batch));
            }
            for one in batch {
                parts.extend(
                    self.service_commands(scope, one, action)
                        .into_iter()
                        .map(Part::Command),
                );
            }
            match action {
                ServiceAction::Stop if scope.in_outage => {}
                ServiceAction::Stop => parts.extend(batch.iter().filter_map(|one| {
                    let steps = &self.plan.hooks.get(&one.key())?.after_stop;
                    self.hook(scope, one, "stop", Role::AfterStop, steps)
                })),
                _ => parts.extend(self.after_start(scope, batch)),
            }
        }
        parts
    }

    /// A command, inside the guards of the services that it may take down.
    pub(super) fn guarded_command(&self, scope: &Scope, call: &CommandCall) -> Vec<Part<'p>> {
        let program = &self.plan.program;
        let mut impact = Impact::clone(&program.impact_of(call, &self.plan.arguments));
        let is_guarded = !scope.in_outage && scope.hooks.is_empty();
        if is_guarded
            && program.values_may_reveal_impact(call)
            && let Ok(text) = self.evaluate(scope, |evaluator, frame| evaluator.command(frame, &call.command))
        {
            impact.include(program.impact_of_text(call, text.as_str()));
        }
        let with = |wanted: &dyn Fn(&ServiceDefinition) -> bool| -> Vec<ServiceTarget> {
            let services = program
                .all_services()
                .into_iter()
                .filter(|it| is_guarded && !impact.is_empty() && wanted(it));
            services
                .map(|it| ServiceTarget::whole(it.clone()))
                .filter(|it| self.is_here(scope, it))
                .collect()
        };
        let reboots = |service: &ServiceDefinition| impact.reboots && service.is_guarded();
        let going = with(&|it| reboots(it) || impact.effect(it).is_some_and(|it| it != Effect::Start));
        let roles = with(&|it| {
            reboots(it)
                || impact
                    .effect(it)
                    .is_some_and(|it| it.starts() || it == Effect::Interrupt)
        });
        let mut parts = self.before_stop(scope, &going);
        let plan = self.plan;
        let observed = plan.program.observed_during(call, &plan.arguments);
        let observed: Vec<_> = observed
            .into_iter()
            .map(ServiceTarget::whole)
            .filter(|it| is_guarded && self.is_here(scope, it))
            .collect();
        if !observed.is_empty() {
            parts.push(Part::Observed(observed));
        }
        parts.push(Part::Command(self.command(scope, call)));
        if !roles.is_empty() {
            parts.extend(self.after_start(scope, &roles));
        }
        parts
    }

    pub(super) fn reboot(&self, scope: &Scope) -> Vec<Part<'p>> {
        let roles = self
            .plan
            .program
            .guarded_services()
            .map(|it| ServiceTarget::whole(it.clone()));
        let roles: Vec<_> = roles.filter(|it| self.is_here(scope, it)).collect();
        let mut parts = self.before_stop(scope, &roles);
        parts.push(Part::Command(Command::new(
            scope,
            self.plan.reboot_command(scope.node()),
            true,
        )));
        parts.extend(self.after_start(scope, &roles));
        parts
    }

    pub(super) fn losing(
        &self,
        scope: &Scope,
        services: &Arguments,
        steps: &'p [Step],
        has_ended: &mut bool,
    ) -> Vec<Part<'p>> {
        let targets = match self.plan.implied_services(services) {
            Some(implied) => {
                let roles = implied.into_iter().map(ServiceTarget::whole);
                Some(roles.filter(|it| self.is_here(scope, it)).collect())
            }
            None => self.targets(scope, ServiceAction::Stop, services),
        };
        let (mut parts, targets) = match targets {
            Some(targets) => (self.before_stop(scope, &targets), targets),
            None => (vec![Part::MeasuredServices], Vec::new()),
        };
        let mut inner = scope.clone();
        inner
            .losing
            .extend(targets.iter().map(|one| (one.key(), scope.node().cloned())));
        let mut body = self.block(inner.clone(), steps, has_ended);
        let work = steps.last().filter(|_| is_take_out(services));
        let work = work.and_then(|work| body.iter().position(|it| it.step.id == work.id));
        let mut returns = work.map(|work| body.split_off(work + 1));
        // The runbook's own undos outlast the return.
        let is_own_undo = |it: &Resolved<'_>| {
            matches!(it.step.kind, StepKind::Undo(..)) && self.plan.program.is_users_text(it.step.span)
        };
        returns.iter_mut().for_each(|it| it.sort_by_key(is_own_undo));
        parts.push(Part::Body(Role::Main, inner.clone(), body));
        parts.extend(self.after_start(scope, &targets));
        parts.extend(returns.map(|returns| Part::Body(Role::Main, inner, returns)));
        parts
    }

    /// What a run checks before it begins a host's outermost block. `scope` is that of the `on`.
    pub fn admission(&self, scope: &Scope, inner: &Scope, body: &[Resolved<'p>]) -> Admission<'p> {
        let mut admission = Admission::default();
        if scope.node().is_some() || scope.in_outage || !scope.hooks.is_empty() {
            return admission;
        }
        let loss = FirstLoss::find(self.plan, body);
        for target in loss.services.iter().filter(|_| loss.has_changed) {
            let guards = self.plan.guards_ahead(target, !loss.is_prepared);
            match guards.and_then(|guards| self.hook(inner, target, "stop", Role::Main, guards)) {
                Some(Part::Body(_, _, guards)) => admission.guards.extend(guards),
                _ => admission.budgets.push(target.clone()),
            }
        }
        admission
    }

    fn before_stop(&self, scope: &Scope, targets: &[ServiceTarget]) -> Vec<Part<'p>> {
        let mut parts = Vec::new();
        for one in targets {
            if is_lost(scope, one) {
                let has_checks = one.service.is_guarded() && !scope.in_outage;
                parts.extend(has_checks.then(|| Part::CheckAgain(one.clone())));
                continue;
            }
            parts.push(Part::TakeDown(one.clone()));
            if let Some(hooks) = self.plan.hooks.get(&one.key()).filter(|_| !scope.in_outage) {
                parts.extend(self.hook(scope, one, "stop", Role::Main, &hooks.before_stop));
            }
        }
        parts
    }

    fn after_start(&self, scope: &Scope, targets: &[ServiceTarget]) -> Vec<Part<'p>> {
        let services = targets.iter().map(|one| one.service.clone()).collect();
        let ordered = order_services(&self.plan.program, ServiceAction::Start, services).into_iter();
        let hooks = ordered.filter_map(|service| {
            let one = targets
                .iter()
                .find(|one| std::sync::Arc::ptr_eq(&one.service, &service))?;
            let steps = &self.plan.hooks.get(&one.key())?.after_start;
            let is_due = !is_lost(scope, one) && self.is_here(scope, one);
            is_due.then(|| self.hook(scope, one, "start", Role::Main, steps))?
        });
        hooks.collect()
    }

    /// A hook may manage its own service under a measured condition, so the walk never enters one twice.
    fn hook(
        &self,
        scope: &Scope,
        target: &ServiceTarget,
        action: &str,
        role: Role,
        steps: &'p [Step],
    ) -> Option<Part<'p>> {
        let first = steps.first().filter(|it| !scope.hooks.contains(&it.id))?;
        let mut inner = scope.in_frame(target.frame(&scope.frame.place, action));
        inner.hooks.push(first.id);
        Some(self.body(role, inner, steps))
    }

    /// Whether the node has a service; a node that only the run knows may have any.
    fn is_here(&self, scope: &Scope, target: &ServiceTarget) -> bool {
        let groups = self.groups.borrow();
        let nodes = groups.of(&self.plan.inventory, &target.service.group);
        scope
            .node()
            .is_none_or(|node| nodes.is_some_and(|nodes| nodes.contains(node)))
    }

    /// The services of a statement that the node has, in their order, if their names are known.
    pub fn targets(
        &self,
        scope: &Scope,
        action: ServiceAction,
        arguments: &Arguments,
    ) -> Option<Vec<ServiceTarget>> {
        let mut targets = self.named_targets(scope, action, arguments)?;
        targets.retain(|one| self.is_here(scope, one));
        Some(targets)
    }

    /// The same with those that the node lacks.
    pub fn named_targets(
        &self,
        scope: &Scope,
        action: ServiceAction,
        arguments: &Arguments,
    ) -> Option<Vec<ServiceTarget>> {
        let values = arguments
            .positional
            .iter()
            .map(|word| self.value(scope, word))
            .collect::<Option<_>>()?;
        ServiceTarget::read(&self.plan.program, &scope.frame.module, action, values)
    }
}

fn is_lost(scope: &Scope, target: &ServiceTarget) -> bool {
    scope.losing.contains(&(target.key(), scope.node().cloned()))
}
