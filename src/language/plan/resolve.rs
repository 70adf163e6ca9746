//! The one walk that predicts what a run will send, without asking any node.
//!
//! A plan, the list of what a run owes, and the checks before a run only filter and print its result.

mod commands;

use std::cell::RefCell;
use std::rc::Rc;

use serde::Serialize;

use super::limit::NodeLimit;
use super::outline::describe_step;
use super::service_target::ServiceTarget;
use super::step::{OnStep, PathStep, Plan, Step, StepId, StepKind};
use crate::check::conventions::ON_FAILING_HOST;
use crate::check::{Membership, VerbDefinition};
use crate::diagnostic::Spanned;
use crate::evaluate::{Context, ExecutionTarget, Frame, Groups, Measured, Memo, Stop};
use crate::inventory::{NodeName, NodeSet};
use crate::syntax::{
    Arguments, Expression, FilterCall, NodeExpression, OnOption, ServiceAction, SimpleWord, Tree, Variable,
    find_all,
};
use crate::value::{CommandLine, Truth, Type, Value};

/// When a block happens.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum When {
    /// In every run that comes so far.
    #[default]
    Always,
    /// It depends on something that is measured.
    Perhaps,
    /// Only after a failure.
    AfterFailure,
}

/// Where a step runs, and what is known there.
#[derive(Clone, Default)]
pub struct Scope {
    pub frame: Frame,
    pub as_root: bool,
    pub in_outage: bool,
    pub when: When,
    pub groups: Rc<Groups>,
    /// The services that an enclosing `losing` has taken down, by `module.name`.
    pub losing: Vec<(String, Option<NodeName>)>,
    /// The first steps of the enclosing hooks.
    pub hooks: Vec<StepId>,
}

impl Scope {
    pub fn node(&self) -> Option<&NodeName> {
        self.frame.place.node()
    }

    /// Whether `as root` applies here. It never reaches the operator's machine.
    pub fn is_root(&self) -> bool {
        self.as_root && self.frame.place != ExecutionTarget::Local
    }

    /// The same with a variable; `None` is a value that only the run knows.
    pub fn with(&self, name: &str, value: Option<Value>) -> Scope {
        self.in_frame(self.frame.with(
            name,
            value.unwrap_or_else(|| Value::unknown("it is measured later")),
        ))
    }

    /// The scope of an `on` block's body; `None` is a node that only the run knows.
    fn on(&self, on: &OnStep, node: Option<&NodeName>) -> Scope {
        let mut inner = match &on.each {
            Some(name) => self.with(name, node.cloned().map(Value::Node)),
            None => self.clone(),
        };
        inner.frame.place = node.cloned().map(ExecutionTarget::Node).unwrap_or_default();
        inner.as_root |= OnOption::user(&on.options).is_some();
        inner.frame.switch_user(OnOption::user(&on.options));
        inner
    }

    /// Whether `known` may drop a value here that a run will have, so that the result only looks certain.
    fn loses_measured(&self, written: &dyn Tree) -> bool {
        let is_measured = |it: &&Variable| self.frame.scope.get(&it.name.node).is_some_and(Value::is_unknown);
        find_all::<FilterCall>(written)
            .iter()
            .any(|it| it.name.node == "known")
            && find_all::<Variable>(written).iter().any(is_measured)
    }

    fn in_frame(&self, frame: Frame) -> Scope {
        Scope {
            frame,
            ..self.clone()
        }
    }
}

/// A step in one scope. Cleanups stand where they run, not where they are written.
pub struct Resolved<'p> {
    pub step: &'p Step,
    pub scope: Scope,
    pub parts: Vec<Part<'p>>,
}

/// What a step consists of, in the order of the run.
pub enum Part<'p> {
    Command(Command),
    /// The budget of a service is checked here, unless there is an outage.
    TakeDown(ServiceTarget),
    /// The same inside a `losing` of that service, unless the run has stopped it there.
    CheckAgain(ServiceTarget),
    /// The run watches whether the next command restarts these services.
    Observed(Vec<ServiceTarget>),
    /// Only the run can name the services.
    MeasuredServices,
    /// Only the run knows the value of this variable.
    MeasuredValue(&'p str, &'p Spanned<Expression>),
    /// The nodes of an `on`, before their bodies.
    Nodes(NodeSet),
    /// The limit leaves none of these nodes, although the step is necessary.
    Refused(NodeSet),
    Body(Role, Scope, Vec<Resolved<'p>>),
}

/// The checks before a host's first change.
#[derive(Default)]
pub struct Admission<'p> {
    /// The services of which only the budget is checked.
    pub budgets: Vec<ServiceTarget>,
    pub guards: Vec<Resolved<'p>>,
}

pub struct Command {
    /// Values that only the run knows appear by name.
    pub line: CommandLine,
    pub is_complete: bool,
    pub acts: bool,
    pub as_root: bool,
    pub service: Option<(ServiceTarget, ServiceAction)>,
}

/// What a body is to its step.
#[derive(Clone, PartialEq)]
pub enum Role {
    Main,
    AfterStop,
    /// One turn of a `for`.
    Turn(Value),
    /// The branch for this result of a measured condition.
    Branch(bool),
    /// Any turn of a loop over measured items or nodes.
    Measured,
    AfterFailure,
}

/// Calls `visit` with every part and its step, in the order of the run.
pub(crate) fn for_each_part<'r, 'p>(
    steps: &'r [Resolved<'p>],
    visit: &mut impl FnMut(&'r Resolved<'p>, &'r Part<'p>),
) {
    for step in steps {
        for part in &step.parts {
            visit(step, part);
            if let Part::Body(_, _, body) = part {
                for_each_part(body, visit);
            }
        }
    }
}

/// The state of a block that owns its cleanups.
#[derive(Default)]
struct Flow<'p> {
    /// Oldest first.
    cleanups: Vec<Resolved<'p>>,
    /// Whether a `skip` or `fail` is certain.
    has_ended: bool,
}

pub struct Resolver<'p> {
    pub plan: &'p Plan,
    limit: &'p NodeLimit,
    memo: Rc<Memo>,
    /// As the verbs so far have changed them.
    groups: RefCell<Rc<Groups>>,
}

impl<'p> Resolver<'p> {
    pub fn new(plan: &'p Plan, limit: &'p NodeLimit, memo: Rc<Memo>) -> Resolver<'p> {
        Resolver {
            plan,
            limit,
            memo,
            groups: RefCell::default(),
        }
    }

    /// The whole runbook, after a session's earlier lines have set these values and groups.
    pub fn runbook(&self, values: &[(String, Value)], groups: Groups) -> Vec<Resolved<'p>> {
        let mut frame = Frame::fresh(&self.plan.program.module, ExecutionTarget::Nowhere);
        for (name, value) in values.iter().chain(&self.plan.arguments) {
            frame = frame.with(name, value.clone());
        }
        self.resolve(
            Scope {
                frame,
                groups: Rc::new(groups),
                ..Scope::default()
            },
            &self.plan.steps,
        )
    }

    pub fn resolve(&self, scope: Scope, steps: &'p [Step]) -> Vec<Resolved<'p>> {
        self.groups.replace(scope.groups.clone());
        self.block(scope, steps, &mut false)
    }

    /// Evaluates something without any reply from a node.
    pub fn evaluate<T>(
        &self,
        scope: &Scope,
        evaluate: impl Fn(&Context<'_>, &Frame) -> Result<T, Stop>,
    ) -> Result<T, Stop> {
        let evaluator = Context {
            program: &self.plan.program,
            inventory: &self.plan.inventory,
            groups: &scope.groups,
            masks: &[],
            measured: &Measured::with(&self.memo),
        };
        evaluate(&evaluator, &scope.frame)
    }

    /// A value, unless only the run can know it.
    pub fn value(&self, scope: &Scope, written: &Spanned<Expression>) -> Option<Value> {
        let value = self.evaluate(scope, |it, frame| it.evaluate(frame, written));
        value
            .ok()
            .filter(|value| value.unsure().is_none() && !scope.loses_measured(written))
    }

    /// The same for a set of nodes.
    pub fn nodes(&self, scope: &Scope, written: &Spanned<NodeExpression>) -> Option<NodeSet> {
        let nodes = self.evaluate(scope, |it, frame| it.nodes(frame, written));
        nodes.ok().filter(|_| !scope.loses_measured(written))
    }

    /// The body of an `on` whose nodes a run measures, in case it finds this one.
    pub fn on_node(&self, scope: &Scope, on: &'p OnStep, node: &NodeName) -> Part<'p> {
        self.groups.replace(scope.groups.clone());
        self.body(Role::Measured, scope.on(on, Some(node)), &on.body)
    }

    /// Steps that run their own cleanups at their end.
    fn block(&self, scope: Scope, steps: &'p [Step], has_ended: &mut bool) -> Vec<Resolved<'p>> {
        let mut flow = Flow::default();
        let mut resolved = self.sequence(scope, steps, &mut flow);
        // The undos of the runbook outlast the checks of the host.
        let is_undo = |it: &Resolved<'_>| matches!(it.step.kind, StepKind::Undo(..));
        let is_check =
            |it: &Resolved<'_>| is_undo(it) && self.plan.program.declared_at(it.step.span).is_some();
        let oldest = flow.cleanups.iter().take_while(|it| is_undo(it)).count();
        flow.cleanups[..oldest].sort_by_key(is_check);
        resolved.extend(flow.cleanups.into_iter().rev());
        *has_ended |= flow.has_ended;
        resolved
    }

    fn sequence(&self, mut scope: Scope, steps: &'p [Step], flow: &mut Flow<'p>) -> Vec<Resolved<'p>> {
        let mut resolved = Vec::new();
        for step in steps {
            scope.groups = self.groups.borrow().clone();
            resolved.push(Resolved {
                step,
                scope: scope.clone(),
                parts: self.step(&mut scope, step, flow),
            });
            if flow.has_ended {
                break;
            }
        }
        resolved
    }

    /// A block whose `skip` or `fail` does not certainly end the steps around it.
    fn body(&self, role: Role, mut scope: Scope, steps: &'p [Step]) -> Part<'p> {
        match role {
            Role::AfterFailure => scope.when = When::AfterFailure,
            Role::Measured => scope.when = scope.when.max(When::Perhaps),
            _ => {}
        }
        let groups = self.groups.borrow().clone();
        let steps = self.block(scope.clone(), steps, &mut false);
        if role == Role::AfterFailure {
            self.groups.replace(groups);
        }
        Part::Body(role, scope, steps)
    }

    /// A body that leaves its cleanups to the enclosing block.
    fn inline(&self, scope: Scope, steps: &'p [Step], flow: &mut Flow<'p>) -> Part<'p> {
        Part::Body(Role::Main, scope.clone(), self.sequence(scope, steps, flow))
    }

    /// The same for a step that decides where or whether the cleanups run, so it appears again around them.
    fn enclose(
        &self,
        step: &'p Step,
        role: Role,
        scope: Scope,
        steps: &'p [Step],
        flow: &mut Flow<'p>,
    ) -> Part<'p> {
        let mut inner = Flow::default();
        let steps = self.sequence(scope.clone(), steps, &mut inner);
        flow.has_ended |= inner.has_ended && role == Role::Main;
        for cleanup in inner.cleanups {
            let parts = vec![Part::Body(role.clone(), scope.clone(), vec![cleanup])];
            flow.cleanups.push(Resolved {
                step,
                scope: scope.clone(),
                parts,
            });
        }
        Part::Body(role, scope, steps)
    }

    fn step(&self, scope: &mut Scope, step: &'p Step, flow: &mut Flow<'p>) -> Vec<Part<'p>> {
        let mut inner = scope.clone();
        let body = |role, steps| self.body(role, scope.clone(), steps);
        let cleanup = |steps| Resolved {
            step,
            scope: scope.clone(),
            parts: vec![body(Role::Main, steps)],
        };
        match &step.kind {
            StepKind::On(on) => self.on(scope, step, on),
            StepKind::Command(call) => self.guarded_command(scope, call),
            StepKind::Service(call) => self.services(scope, call.action.node, &call.arguments),
            StepKind::Leave(services, _) => self.services(scope, ServiceAction::Stop, services),
            StepKind::Reboot(_) => self.reboot(scope),
            StepKind::Losing(services, steps) => self.losing(scope, services, steps, &mut flow.has_ended),
            // Its check needs the unfinished change of an earlier run, which no plan foresees.
            StepKind::Verb {
                verb,
                arguments,
                body,
                ..
            } if verb.name == ON_FAILING_HOST => {
                self.verb(scope, verb, arguments, body, &mut Flow::default())
            }
            StepKind::Verb {
                verb,
                arguments,
                body,
                ..
            } => self.verb(scope, verb, arguments, body, flow),
            // A plan shows the change, and not how a run looks before it and tidies up after it.
            StepKind::Path(PathStep::IfDifferent(steps)) => {
                inner.when = inner.when.max(When::Perhaps);
                vec![self.inline(inner, &steps[..1], flow)]
            }
            StepKind::Path(PathStep::Put(_)) => {
                let line = self.stand_in(scope, describe_step(&step.kind), step.span, None);
                vec![Part::Command(Command::new(scope, line, false))]
            }
            StepKind::Retry { body: steps, .. } => vec![body(Role::Main, steps)],
            StepKind::Within(_, steps) => vec![self.inline(inner, steps, flow)],
            StepKind::Try(steps, otherwise) => {
                vec![body(Role::Main, steps), body(Role::AfterFailure, otherwise)]
            }
            StepKind::Wait { otherwise, .. } => {
                otherwise.iter().map(|it| body(Role::AfterFailure, it)).collect()
            }
            StepKind::Locally(steps) => {
                inner.frame.place = ExecutionTarget::Local;
                vec![self.enclose(step, Role::Main, inner, steps, flow)]
            }
            StepKind::Outage { body, .. } => {
                inner.in_outage = true;
                vec![self.inline(inner, body, flow)]
            }
            StepKind::Finally(steps) => {
                flow.cleanups.push(cleanup(steps));
                Vec::new()
            }
            StepKind::Undo(steps, otherwise) => {
                flow.cleanups.push(cleanup(otherwise));
                vec![body(Role::AfterFailure, steps)]
            }
            StepKind::Let { name, value, source } => {
                let known = self.value(scope, value).filter(|_| source.is_none());
                let mut parts: Vec<Part> = source.iter().map(|steps| body(Role::Main, steps)).collect();
                parts.extend(known.is_none().then_some(Part::MeasuredValue(name, value)));
                *scope = scope.with(name, known);
                parts
            }
            StepKind::If(condition, yes, no) => {
                let mut truth = self.evaluate(scope, |it, frame| it.truth(frame, condition));
                // A service of the inventory is expected to work before the block.
                if matches!(condition.node, Expression::Holds(_))
                    && scope.when != When::AfterFailure
                    && self.plan.program.declared_at(step.span).is_some()
                {
                    truth = Ok(Truth::Yes);
                }
                match truth.ok().filter(|_| !scope.loses_measured(condition)) {
                    Some(Truth::Yes) => vec![self.inline(inner, yes, flow)],
                    Some(Truth::No) => vec![self.inline(inner, no, flow)],
                    Some(Truth::Unknown(_)) | None => {
                        inner.when = inner.when.max(When::Perhaps);
                        let first = self.enclose(step, Role::Branch(true), inner.clone(), yes, flow);
                        vec![first, self.enclose(step, Role::Branch(false), inner, no, flow)]
                    }
                }
            }
            StepKind::For(name, list, steps) => {
                let items = self.evaluate(scope, |it, frame| it.items(it.evaluate(frame, list)?, list.span));
                let Some(items) = items.ok().filter(|_| !scope.loses_measured(list)) else {
                    return vec![self.body(Role::Measured, scope.with(&name.node, None), steps)];
                };
                let turns = items.into_iter().map_while(|item| {
                    let inner = (!flow.has_ended).then(|| scope.with(&name.node, Some(item.clone())))?;
                    let steps = self.block(inner.clone(), steps, &mut flow.has_ended);
                    Some(Part::Body(Role::Turn(item), inner, steps))
                });
                turns.collect()
            }
            StepKind::Simple(word, _) => {
                flow.has_ended = matches!(word, SimpleWord::Skip | SimpleWord::Fail);
                Vec::new()
            }
            StepKind::Manual { .. }
            | StepKind::Confirm { .. }
            | StepKind::Require(..)
            | StepKind::Path(_)
            | StepKind::Value(_) => Vec::new(),
        }
    }

    fn on(&self, scope: &Scope, step: &Step, on: &'p OnStep) -> Vec<Part<'p>> {
        let Some(all) = self.nodes(scope, &on.nodes) else {
            return vec![self.body(Role::Measured, scope.on(on, None), &on.body)];
        };
        let Some(nodes) = self.limit.select(step.id, &all) else {
            return vec![Part::Refused(all)];
        };
        let mut parts = vec![Part::Nodes(nodes.clone())];
        for node in self.limit.by_preference(&nodes) {
            let mut inner = scope.on(on, Some(node));
            if on.any && nodes.len() > 1 {
                inner.when = inner.when.max(When::Perhaps);
            }
            parts.push(self.body(Role::Main, inner, &on.body));
            if on.any {
                break;
            }
        }
        parts
    }

    fn verb(
        &self,
        scope: &Scope,
        verb: &'p VerbDefinition,
        arguments: &'p Arguments,
        steps: &'p [Step],
        flow: &mut Flow<'p>,
    ) -> Vec<Part<'p>> {
        let bound = self.evaluate(scope, |it, frame| {
            it.bind_in_module(frame, &verb.module, &verb.parameters, arguments, verb.span)
        });
        let mut inner = scope.in_frame(scope.frame.calling(&verb.module));
        let mut parts = Vec::new();
        for (index, parameter) in verb.parameters.iter().enumerate() {
            let written = arguments.of_parameter(&parameter.name, index);
            let value = match bound.iter().flatten().find(|(name, _)| *name == parameter.name) {
                Some((_, value)) => value.unsure().is_none().then(|| value.clone()),
                // Without its type, a secret would be shown like any other text.
                None if parameter.kind == Type::Secret => None,
                None => match written {
                    Some(written) => self.value(scope, written),
                    None => parameter.default.as_ref().and_then(|it| self.value(&inner, it)),
                },
            };
            if let (None, Some(written)) = (&value, written)
                && (parameter.kind != Type::Secret || self.value(scope, written).is_none())
            {
                parts.push(Part::MeasuredValue(&parameter.name, written));
            }
            inner = inner.with(&parameter.name, value);
        }
        // A node that joins counts from the start, and one that leaves counts until the end.
        let (joins, leaves): (Vec<_>, Vec<_>) = verb.memberships.iter().partition(|it| it.joins);
        joins.iter().for_each(|it| self.change_group(&inner, it));
        let steps = match verb.undoes_with_caller {
            true => self.sequence(inner.clone(), steps, flow),
            false => self.block(inner.clone(), steps, &mut flow.has_ended),
        };
        leaves.iter().for_each(|it| self.change_group(&inner, it));
        parts.push(Part::Body(Role::Main, inner, steps));
        parts
    }

    fn change_group(&self, scope: &Scope, membership: &Membership) {
        let host = match membership.host.clone() {
            None => scope.node().cloned().map(Value::Node),
            Some(host) => self.value(scope, &Spanned::new(Expression::Variable(host), membership.span)),
        };
        let Some(Value::Node(host)) = host else { return };
        let mut groups = self.groups.borrow_mut();
        match membership.joins {
            true => Rc::make_mut(&mut groups).join(&self.plan.inventory, &membership.group, host),
            false => Rc::make_mut(&mut groups).leave(&self.plan.inventory, &membership.group, &host),
        }
    }
}
