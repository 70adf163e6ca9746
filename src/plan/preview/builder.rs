use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;

use super::items::needs;
use super::{Obstacles, PreviewItem, When};
use crate::diagnostic::Spanned;
use crate::evaluate::{Groups, describe};
use crate::inventory::NodeSet;
use crate::plan::resolve::{Part, Resolved, Resolver, Role, Scope};
use crate::plan::{NodeLimit, Plan, StepKind};
use crate::syntax::{Arguments, Expression, ServiceAction, SimpleWord};
use crate::value::{Value, quote, write_duration};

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
    let plan = &*plan.under_limit(known.limit.as_ref());
    let limit = NodeLimit::new(plan, known.limit.as_ref());
    let builder = PreviewBuilder {
        resolver: Resolver::new(plan, &limit, Rc::default()),
        explained: RefCell::default(),
        obstacles: RefCell::default(),
    };
    let mut items = builder.steps(&builder.resolver.runbook(&known.values, known.groups));
    super::mask_items(&mut items, plan.inventory.secrets());
    (items, builder.obstacles.into_inner())
}

/// Puts resolved steps into words.
pub(super) struct PreviewBuilder<'p> {
    pub resolver: Resolver<'p>,
    /// The guards and probes that have been explained already.
    pub explained: RefCell<BTreeSet<String>>,
    pub obstacles: RefCell<Obstacles>,
}

pub(super) fn remark(text: impl Into<String>) -> PreviewItem {
    PreviewItem::Remark { text: text.into() }
}

/// Work that only a run can do, in words. It counts as a command with a gap, so that nobody pastes a plan without it.
pub(super) fn described(words: String, changes: bool) -> PreviewItem {
    PreviewItem::Command {
        command: format!(": {}", quote(&words)),
        changes,
        is_complete: false,
        input: None,
        as_root: None,
    }
}

fn block(title: impl Into<String>, when: When, items: Vec<PreviewItem>) -> Vec<PreviewItem> {
    Vec::from_iter((!items.is_empty()).then(|| PreviewItem::Block {
        title: title.into(),
        when,
        nodes: None,
        measured_nodes: None,
        last: None,
        items,
    }))
}

impl PreviewBuilder<'_> {
    pub fn steps(&self, steps: &[Resolved<'_>]) -> Vec<PreviewItem> {
        let mut items: Vec<PreviewItem> = steps.iter().flat_map(|step| self.step(step)).collect();
        drop_repeated(&mut items);
        for at in (0..items.len()).rev() {
            let (before, after) = items.split_at(at + 1);
            if matches!(&before[at], PreviewItem::Value { name, .. } if !needs(after, name)) {
                items.remove(at);
            }
        }
        items
    }

    fn step(&self, resolved: &Resolved<'_>) -> Vec<PreviewItem> {
        let Resolved { step, scope, parts } = resolved;
        if let Some(text) = step.heading().map(str::to_owned) {
            return vec![PreviewItem::Heading { text }];
        }
        if let StepKind::On(on) = &step.kind {
            return self.on(scope, on, parts);
        }
        let mut items: Vec<PreviewItem> = self.opening(scope, &step.kind).into_iter().collect();
        if let StepKind::Wait {
            as_long_as: Some(test),
            ..
        } = &step.kind
        {
            let guard = self.guard(scope, test, "");
            items.push(remark(format!("gives up as soon as this does not hold: {guard}")));
        }
        let mut turns: Vec<Vec<PreviewItem>> = parts.iter().map(|part| self.part(resolved, part)).collect();
        match (&step.kind, &mut turns[..]) {
            (StepKind::For(name, ..), all @ [_, _, ..]) if all.iter().any(|turn| turn.len() > 1) => {
                let words = parts.iter().filter_map(|part| match part {
                    Part::Body(Role::Turn(value), ..) => Some(value.to_string()),
                    _ => None,
                });
                let words: Vec<String> = words.collect();
                let (title, example) = (
                    format!("for each ${} in {}", name.node, words.join(" ")),
                    words[0].clone(),
                );
                return vec![PreviewItem::Loop {
                    title,
                    example,
                    turns,
                }];
            }
            (StepKind::If(..), [first, second]) if !first.is_empty() => {
                if let [PreviewItem::Block { title, .. }] = &mut second[..] {
                    "else".clone_into(title);
                }
            }
            (StepKind::Leave(_, why), _) => turns.push(vec![remark(format!(
                "it stays stopped: {}",
                self.message(scope, why)
            ))]),
            _ => {}
        }
        items.extend(turns.into_iter().flatten());
        items
    }

    /// The line for a step itself, before its commands and bodies.
    fn opening(&self, scope: &Scope, kind: &StepKind) -> Option<PreviewItem> {
        let text = |written: &Spanned<Expression>| self.message(scope, written);
        Some(remark(match kind {
            StepKind::Manual { text: task, .. } => return Some(PreviewItem::Task { text: text(task) }),
            StepKind::Require(test, otherwise) => {
                self.note_reason(otherwise.as_deref());
                format!("guard: {}", self.guard(scope, test, ""))
            }
            StepKind::Wait {
                limit, test, holding, ..
            } => {
                let holding = holding
                    .as_ref()
                    .map(|length| format!(" holding {}", text(length)));
                let guard = self.guard(scope, test, &holding.unwrap_or_default());
                format!("waits up to {} until {guard}", text(limit))
            }
            StepKind::Confirm { text: question, .. } => format!("asks: {}", text(question)),
            StepKind::Outage { why, .. } => format!(
                "OUTAGE \"{}\": asks for the cluster's name first; services must run again at its end",
                text(why)
            ),
            StepKind::Reboot(_) => "guard: every service of the node may be missing".to_owned(),
            StepKind::Verb { verb, .. } if verb.irreversible => {
                format!("`{}` cannot be undone, and asks first", verb.name)
            }
            StepKind::Retry { times, .. } => format!("up to {} times, until it succeeds:", text(times)),
            StepKind::Within(limit, _) => format!("starts nothing more after {}:", text(limit)),
            StepKind::Simple(SimpleWord::Skip, why) => format!("leaves this node out: {}", text(why)),
            StepKind::Simple(SimpleWord::Fail, why) => {
                self.note_reason(Some(why));
                format!("fails: {}", text(why))
            }
            _ => return None,
        }))
    }

    fn part(&self, resolved: &Resolved<'_>, part: &Part<'_>) -> Vec<PreviewItem> {
        let (scope, kind) = (&resolved.scope, &resolved.step.kind);
        let unnamed = |action: ServiceAction, arguments: &Arguments| {
            let words: Vec<String> = arguments.positional.iter().map(|it| describe(&it.node)).collect();
            vec![remark(format!("{}s {}", action.word(), words.join(" ")))]
        };
        match (part, kind) {
            (Part::Command(command), StepKind::Command(call)) => vec![self.command(scope, command, call)],
            (Part::Command(command), StepKind::Reboot(_)) => {
                vec![command.into(), remark("waits until the node is back")]
            }
            (Part::Command(command), _) => vec![command.into()],
            (Part::MeasuredValue(name, is), _) => vec![PreviewItem::Value {
                name: name.to_string(),
                is: describe(is),
            }],
            (Part::MeasuredServices, StepKind::Service(call)) => unnamed(call.action.node, &call.arguments),
            (Part::MeasuredServices, StepKind::Leave(services, _)) => unnamed(ServiceAction::Stop, services),
            (Part::TakeDown(_) | Part::CheckAgain(_), StepKind::Reboot(_)) => Vec::new(),
            (Part::CheckAgain(one), _) => vec![remark(format!(
                "checks the guards of {} again, if it still runs",
                one.service.name
            ))],
            // A verb's commands are the module's own, and its guards surround them.
            (Part::Observed(services), _) if !self.resolver.plan.program.is_standard(&scope.frame.module) => {
                let names: Vec<_> = services.iter().map(|it| it.service.name.as_str()).collect();
                vec![remark(format!(
                    "watches whether this restarts {}; if so, its guards apply",
                    names.join(" or ")
                ))]
            }
            // A service with a guard shows that guard. Without one, its stop must not look unguarded.
            (Part::TakeDown(one), _) if !scope.in_outage && one.service.before_stop.is_empty() => {
                let (name, budget) = (&one.service.name, one.service.budget.iter());
                budget
                    .map(|it| remark(format!("guard: {name} may lose {}", it.node)))
                    .collect()
            }
            (Part::Body(role, inner, body), _) => self.body(kind, role, inner, body),
            _ => Vec::new(),
        }
    }

    fn body(&self, kind: &StepKind, role: &Role, scope: &Scope, body: &[Resolved<'_>]) -> Vec<PreviewItem> {
        let program = &self.resolver.plan.program;
        let perhaps = |title| block(title, When::Perhaps, self.steps(body));
        let after_failure = |title, items| block(title, When::AfterFailure, items);
        match (kind, role) {
            // A copy is shown as one command, without the cleanup that it leaves to its caller.
            (StepKind::Verb { verb, .. }, _) if verb.module == "files" && verb.name == "copy" => {
                self.copy(scope)
            }
            (StepKind::Verb { verb, .. }, _) if program.is_summarised(&verb.module) => {
                vec![described(verb.summary(), true)]
            }
            (StepKind::Undo(..) | StepKind::Finally(_), _)
                if &*scope.frame.module == "files" || program.is_summarised(&scope.frame.module) =>
            {
                Vec::new()
            }
            (StepKind::Let { .. } | StepKind::Reboot(_), _) | (_, Role::AfterStop)
                if !body.iter().any(|it| it.step.acts()) =>
            {
                Vec::new()
            }
            (StepKind::Locally(_), _) => vec![PreviewItem::Block {
                title: "on this machine".to_owned(),
                when: When::Always,
                nodes: Some(NodeSet::default()),
                measured_nodes: None,
                last: None,
                items: self.steps(body),
            }],
            (StepKind::If(test, ..), Role::Branch(true)) => perhaps(format!("if {}", describe(&test.node))),
            (StepKind::If(test, ..), Role::Branch(false)) => {
                perhaps(format!("unless {}", describe(&test.node)))
            }
            (StepKind::For(name, list, _), Role::Measured) => {
                perhaps(format!("for each ${} in {}", name.node, describe(&list.node)))
            }
            (StepKind::Undo(..), Role::AfterFailure) => {
                after_failure("if a later step fails", self.without_guards(|| self.steps(body)))
            }
            (StepKind::Wait { .. }, _) => after_failure("if the wait fails", self.steps(body)),
            (_, Role::AfterFailure) => after_failure("if that fails", self.steps(body)),
            _ => self.steps(body),
        }
    }

    pub fn message(&self, scope: &Scope, written: &Spanned<Expression>) -> String {
        match self.resolver.value(scope, written) {
            Some(Value::Duration(length)) => write_duration(length),
            Some(value) => value.to_string(),
            None => describe(&written.node).trim_matches('"').replace("\\n", " "),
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
