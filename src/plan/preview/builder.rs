use std::cell::RefCell;
use std::collections::BTreeSet;

use super::items::needs;
use super::{Forecast, Obstacles, PreviewItem, When};
use crate::check::VerbDefinition;
use crate::diagnostic::Spanned;
use crate::evaluate::{Context, ExecutionTarget, Frame, Groups, Measured, Stop, describe};
use crate::inventory::NodeSet;
use crate::plan::{NodeLimit, Plan, Step, StepKind};
use crate::syntax::{Arguments, Expression, ServiceAction, SimpleWord};
use crate::value::{Truth, Value, write_duration};

/// What is known before a plan begins, besides its parameters.
#[derive(Default)]
pub struct PreviewContext {
    /// Only these nodes are worked on.
    pub limit: Option<NodeSet>,
    /// Values that earlier lines of a session have named.
    pub values: Vec<(String, Value)>,
    /// The groups, as earlier lines of a session have changed them.
    pub groups: Groups,
}

/// What a plan will do, in order.
pub fn preview_plan(plan: &Plan, known: PreviewContext) -> Vec<PreviewItem> {
    explain_plan(plan, known).0
}

/// The same, and what may end a run.
pub fn explain_plan(plan: &Plan, known: PreviewContext) -> (Vec<PreviewItem>, Obstacles) {
    let (items, obstacles, _) = build(plan, known);
    (items, obstacles)
}

/// What can be checked before the first change of a run.
pub(crate) fn forecast(plan: &Plan, limit: Option<&NodeSet>) -> Forecast {
    let known = PreviewContext {
        limit: limit.cloned(),
        ..PreviewContext::default()
    };
    build(plan, known).2
}

fn build(plan: &Plan, known: PreviewContext) -> (Vec<PreviewItem>, Obstacles, Forecast) {
    let plan = &*plan.under_limit(known.limit.as_ref());
    let builder = PreviewBuilder {
        plan,
        limit: NodeLimit::new(plan, known.limit.as_ref()),
        forecast: RefCell::default(),
        groups: RefCell::new(known.groups),
        explained: RefCell::default(),
        obstacles: RefCell::default(),
    };
    let mut context = BlockContext {
        frame: Frame::fresh(&plan.program.module, ExecutionTarget::Nowhere),
        ..BlockContext::default()
    };
    for (name, value) in known.values.iter().chain(&plan.arguments) {
        context.frame = context.frame.with(name, value.clone());
    }
    let items = builder.steps(context, &plan.steps);
    (
        items,
        builder.obstacles.into_inner(),
        builder.forecast.into_inner(),
    )
}

pub(super) struct PreviewBuilder<'p> {
    pub plan: &'p Plan,
    pub limit: NodeLimit,
    pub forecast: RefCell<Forecast>,
    /// As verbs so far have changed them.
    pub groups: RefCell<Groups>,
    /// Guards of which it was shown what they mean, and how they measure.
    pub explained: RefCell<BTreeSet<String>>,
    pub obstacles: RefCell<Obstacles>,
}

/// Where a step is.
#[derive(Clone, Default)]
pub(super) struct BlockContext {
    pub frame: Frame,
    pub as_root: bool,
    pub in_outage: bool,
}

impl BlockContext {
    pub fn with(&self, name: &str, value: Value) -> BlockContext {
        BlockContext {
            frame: self.frame.with(name, value),
            ..self.clone()
        }
    }
}

pub(super) fn remark(text: impl Into<String>) -> PreviewItem {
    PreviewItem::Remark { text: text.into() }
}

fn block(title: impl Into<String>, when: When, items: Vec<PreviewItem>) -> Option<PreviewItem> {
    (!items.is_empty()).then(|| PreviewItem::Block {
        title: title.into(),
        when,
        nodes: None,
        measured_nodes: None,
        last: None,
        items,
    })
}

impl PreviewBuilder<'_> {
    /// The result of something that can be evaluated without asking any node.
    pub fn told<T>(
        &self,
        context: &BlockContext,
        evaluate: impl Fn(&Context<'_>, &Frame) -> Result<T, Stop>,
    ) -> Option<T> {
        self.tried(context, evaluate).ok()
    }

    pub fn tried<T>(
        &self,
        context: &BlockContext,
        evaluate: impl Fn(&Context<'_>, &Frame) -> Result<T, Stop>,
    ) -> Result<T, Stop> {
        let (groups, measured) = (self.groups.borrow(), Measured::default());
        let evaluator = Context {
            program: &self.plan.program,
            inventory: &self.plan.inventory,
            groups: &groups,
            masks: &[],
            measured: &measured,
        };
        evaluate(&evaluator, &context.frame)
    }

    pub fn steps(&self, mut context: BlockContext, steps: &[Step]) -> Vec<PreviewItem> {
        let (mut items, mut last) = (Vec::new(), Vec::new());
        for step in steps {
            if let Some(title) = step.heading() {
                let text = title.to_owned();
                items.push(PreviewItem::Heading { text });
                continue;
            }
            match &step.kind {
                StepKind::Let { name, value, source } => {
                    // What only looks is shown with the name that it gets.
                    if let Some(source) = source.as_ref().filter(|source| source.iter().any(Step::acts)) {
                        items.extend(self.steps(context.clone(), source));
                    }
                    let known = self.told(&context, |evaluator, frame| evaluator.evaluate(frame, value));
                    let known = known.filter(|value| source.is_none() && value.unsure().is_none());
                    if known.is_none() {
                        items.push(PreviewItem::Value {
                            name: name.clone(),
                            is: describe(&value.node),
                        });
                    }
                    context = context.with(
                        name,
                        known.unwrap_or_else(|| Value::unknown("it is measured later")),
                    );
                }
                // It is done at the end of the block.
                StepKind::Finally(body) => {
                    last.splice(0..0, self.steps(context.clone(), body));
                }
                StepKind::On(on) => items.extend(self.on(&context, step, on)),
                kind => items.extend(self.step(&context, kind)),
            }
            if self.ends_here(&context, &step.kind) {
                break;
            }
        }
        items.extend(last);
        drop_repeated(&mut items);
        for at in (0..items.len()).rev() {
            let (before, after) = items.split_at(at + 1);
            if matches!(&before[at], PreviewItem::Value { name, .. } if !needs(after, name)) {
                items.remove(at);
            }
        }
        items
    }

    /// Whether it is known that nothing comes after a step on this node.
    fn ends_here(&self, context: &BlockContext, kind: &StepKind) -> bool {
        let any = |steps: &[Step]| steps.iter().any(|step| self.ends_here(context, &step.kind));
        match kind {
            StepKind::Simple(SimpleWord::Skip | SimpleWord::Fail, _) => true,
            StepKind::Losing(_, body) | StepKind::Within(_, body) => any(body),
            StepKind::If(condition, body, otherwise) => {
                match self.told(context, |evaluator, frame| evaluator.truth(frame, condition)) {
                    Some(Truth::Yes) => any(body),
                    Some(Truth::No) => any(otherwise),
                    Some(Truth::Unknown(_)) | None => false,
                }
            }
            _ => false,
        }
    }

    fn step(&self, context: &BlockContext, kind: &StepKind) -> Vec<PreviewItem> {
        match kind {
            StepKind::Locally(body) => {
                let mut inner = context.clone();
                inner.frame.place = ExecutionTarget::Local;
                let items = self.steps(inner, body);
                vec![PreviewItem::Block {
                    title: "on this machine".to_owned(),
                    when: When::Always,
                    nodes: Some(NodeSet::default()),
                    measured_nodes: None,
                    last: None,
                    items,
                }]
            }
            StepKind::Command(call) => vec![self.command(context, call)],
            StepKind::Service(call) => self.services(context, call.action.node, &call.arguments),
            StepKind::Leave(arguments, why) => {
                let mut items = self.services(context, ServiceAction::Stop, arguments);
                items.push(remark(format!(
                    "it stays stopped: {}",
                    self.message(context, why)
                )));
                items
            }
            StepKind::Reboot(_) => self.reboot(context),
            StepKind::Losing(services, body) => self.losing(context, services, body),
            StepKind::Verb {
                verb,
                arguments,
                body,
                ..
            } => {
                let (inner, mut items) = self.bind(context, verb, arguments);
                if (verb.module.as_str(), verb.name.as_str()) == ("files", "copy") {
                    items.extend(self.copy(&inner));
                    return items;
                }
                if verb.irreversible {
                    items.push(remark(format!(
                        "`{}` cannot be undone, and asks first",
                        verb.name
                    )));
                }
                // Who joins counts from the start, who leaves until the end.
                let change = |joins: bool| {
                    for membership in verb.memberships.iter().filter(|it| it.joins == joins) {
                        self.change_group(&inner, joins, &membership.group, membership.host.as_ref());
                    }
                };
                change(true);
                items.extend(self.steps(inner.clone(), body));
                change(false);
                items
            }
            _ => self.flow(context, kind),
        }
    }

    /// The place in a verb; parameters that cannot be known yet are named with what they get.
    fn bind(
        &self,
        context: &BlockContext,
        verb: &VerbDefinition,
        arguments: &Arguments,
    ) -> (BlockContext, Vec<PreviewItem>) {
        let bound = self.told(context, |evaluator, frame| {
            evaluator.bind(frame, &verb.parameters, arguments, verb.span)
        });
        let mut inner = context.clone();
        inner.frame = Frame::fresh(&verb.module, context.frame.place.clone());
        let mut items = Vec::new();
        for (index, parameter) in verb.parameters.iter().enumerate() {
            let named = arguments
                .named
                .iter()
                .find(|(name, _)| name.node == parameter.name);
            let written = named
                .map(|(_, value)| value)
                .or_else(|| arguments.positional.get(index));
            let known = bound
                .as_ref()
                .and_then(|bound| bound.iter().find(|(name, _)| *name == parameter.name));
            let value = match known {
                Some((_, value)) => Some(value.clone()),
                None => written.and_then(|written| {
                    self.told(context, |evaluator, frame| evaluator.evaluate(frame, written))
                }),
            };
            let value = value.filter(|value| value.unsure().is_none());
            if let (None, Some(written)) = (&value, written) {
                items.push(PreviewItem::Value {
                    name: parameter.name.clone(),
                    is: describe(&written.node),
                });
            }
            let value = value.unwrap_or_else(|| Value::unknown("it is measured later"));
            inner = inner.with(&parameter.name, value);
        }
        (inner, items)
    }

    /// What decides whether, when and how often something happens.
    fn flow(&self, context: &BlockContext, kind: &StepKind) -> Vec<PreviewItem> {
        let inside = |body: &[Step]| self.steps(context.clone(), body);
        let text = |written: &Spanned<Expression>| self.message(context, written);
        match kind {
            StepKind::Require(test, otherwise) => {
                self.note_reason(otherwise.as_deref());
                vec![remark(format!("guard: {}", self.guard(context, test, "")))]
            }
            StepKind::Wait {
                limit,
                test,
                holding,
                as_long_as,
                otherwise,
                ..
            } => {
                let holding = holding
                    .as_ref()
                    .map_or_else(String::new, |length| format!(" holding {}", text(length)));
                let words = format!(
                    "waits up to {} until {}",
                    text(limit),
                    self.guard(context, test, &holding)
                );
                let mut items = vec![remark(words)];
                items.extend(as_long_as.iter().map(|test| {
                    let guard = self.guard(context, test, "");
                    remark(format!("gives up as soon as this does not hold: {guard}"))
                }));
                items.extend(block(
                    "if the wait fails",
                    When::AfterFailure,
                    inside(otherwise.as_deref().unwrap_or_default()),
                ));
                items
            }
            StepKind::Manual { text: task, .. } => vec![PreviewItem::Task { text: text(task) }],
            StepKind::Confirm { text: question, .. } => vec![remark(format!("asks: {}", text(question)))],
            StepKind::Outage { why, body, .. } => {
                let mut inner = context.clone();
                inner.in_outage = true;
                let mut items = vec![remark(format!(
                    "OUTAGE \"{}\": asks for the cluster's name first; services must run again at its end",
                    text(why)
                ))];
                items.extend(self.steps(inner, body));
                items
            }
            StepKind::Undo(body, _) => block(
                "if a later step fails",
                When::AfterFailure,
                self.without_guards(|| inside(body)),
            )
            .into_iter()
            .collect(),
            StepKind::Retry { times, body, .. } => {
                let mut items = vec![remark(format!("up to {} times, until it succeeds:", text(times)))];
                items.extend(inside(body));
                items
            }
            StepKind::Within(limit, body) => {
                let mut items = vec![remark(format!("starts nothing more after {}:", text(limit)))];
                items.extend(inside(body));
                items
            }
            StepKind::Try(body, otherwise) => {
                let mut items = inside(body);
                items.extend(block("if that fails", When::AfterFailure, inside(otherwise)));
                items
            }
            StepKind::If(condition, body, otherwise) => {
                match self.told(context, |evaluator, frame| evaluator.truth(frame, condition)) {
                    Some(Truth::Yes) => inside(body),
                    Some(Truth::No) => inside(otherwise),
                    Some(Truth::Unknown(_)) | None => {
                        let title = format!("if {}", describe(&condition.node));
                        let first = block(title.clone(), When::Perhaps, inside(body));
                        let title = if first.is_some() {
                            "else".to_owned()
                        } else {
                            format!("unless {}", &title[3..])
                        };
                        first
                            .into_iter()
                            .chain(block(title, When::Perhaps, inside(otherwise)))
                            .collect()
                    }
                }
            }
            StepKind::For(name, list, body) => {
                let items = self.told(context, |evaluator, frame| {
                    evaluator.items(evaluator.evaluate(frame, list)?, list.span)
                });
                match items {
                    Some(values) => {
                        let words: Vec<String> = values.iter().map(ToString::to_string).collect();
                        let turn = |value| self.steps(context.with(&name.node, value), body);
                        let turns: Vec<Vec<PreviewItem>> = values.into_iter().map(turn).collect();
                        match turns.len() > 1 && turns.iter().any(|turn| turn.len() > 1) {
                            true => vec![PreviewItem::Loop {
                                title: format!("for each ${} in {}", name.node, words.join(" ")),
                                example: words[0].clone(),
                                turns,
                            }],
                            false => turns.into_iter().flatten().collect(),
                        }
                    }
                    None => {
                        let inner = context.with(&name.node, Value::unknown("it is measured later"));
                        let title = format!("for each ${} in {}", name.node, describe(&list.node));
                        block(title, When::Perhaps, self.steps(inner, body))
                            .into_iter()
                            .collect()
                    }
                }
            }
            StepKind::Simple(SimpleWord::Fail, why) => {
                self.note_reason(Some(why));
                vec![remark(format!("fails: {}", text(why)))]
            }
            StepKind::Simple(SimpleWord::Skip, why) => {
                vec![remark(format!("leaves this node out: {}", text(why)))]
            }
            // Texts and values that are only shown decide nothing.
            _ => Vec::new(),
        }
    }

    pub fn message(&self, context: &BlockContext, written: &Spanned<Expression>) -> String {
        let known = self.told(context, |evaluator, frame| {
            let value = evaluator.evaluate(frame, written)?;
            Ok(value.unsure().is_none().then(|| match value {
                Value::Duration(length) => write_duration(length),
                value => value.to_string(),
            }))
        });
        known
            .flatten()
            .unwrap_or_else(|| describe(&written.node).trim_matches('"').replace("\\n", " "))
    }

    fn change_group(
        &self,
        context: &BlockContext,
        joins: bool,
        group: &str,
        host: Option<&crate::syntax::Variable>,
    ) {
        let host = match host {
            None => context.frame.place.node().cloned(),
            Some(variable) => {
                let written = Spanned::new(Expression::Variable(variable.clone()), variable.name.span);
                match self.told(context, |evaluator, frame| evaluator.evaluate(frame, &written)) {
                    Some(Value::Node(node)) => Some(node),
                    _ => None,
                }
            }
        };
        let Some(host) = host else { return };
        let mut groups = self.groups.borrow_mut();
        match joins {
            true => groups.join(&self.plan.inventory, group, host),
            false => groups.leave(&self.plan.inventory, group, &host),
        }
    }
}

/// Drops what the lines since the last command have said already: hooks of several services may wait for the same.
fn drop_repeated(items: &mut Vec<PreviewItem>) {
    let mut said: Vec<String> = Vec::new();
    items.retain(|item| match item {
        PreviewItem::Remark { text } => {
            let is_new = !said.iter().any(|known| known.starts_with(text.as_str()));
            said.push(text.clone());
            is_new
        }
        _ => {
            said.clear();
            true
        }
    });
}
