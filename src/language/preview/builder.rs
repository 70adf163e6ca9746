use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;

use super::english::{English, as_clause};
use super::items::{Cleanups, needs, with_plain_names};
use super::{Obstacles, PreviewItem, When};
use crate::check::Origin;
use crate::check::conventions::{Hook, ON_CHANGING_BLOCK, TIME_PASSES};
use crate::diagnostic::Spanned;
use crate::evaluate::Groups;
use crate::inventory::NodeSet;
use crate::plan::is_take_out;
use crate::plan::resolve::{Part, Resolved, Resolver, Role, Scope};
use crate::plan::{NodeLimit, Plan, Step, StepId, StepKind, service_key};
use crate::preview::condition_comment;
use crate::syntax::{Arguments, Expression, ServiceAction, SimpleWord, Test};
use crate::value::write_duration;
use crate::value::{Type, Value, quote};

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
    let builder = PreviewBuilder::new(plan, &limit);
    let items = builder.steps(&builder.resolver.runbook(&known.values, known.groups));
    let mut items = with_plain_names(items);
    // Secrets, and in an outline the parameters without a value, appear by name.
    for parameter in plan.program.parameters.iter().rev() {
        let value = plan.arguments.iter().find(|(name, _)| *name == parameter.name);
        let is_secret = parameter.kind == Type::Secret;
        if (is_secret || value.is_none_or(|(_, it)| it.is_unknown())) && needs(&items, &parameter.name) {
            let kind = if is_secret {
                "a secret parameter"
            } else {
                "a parameter"
            };
            let is = parameter
                .says
                .as_ref()
                .map_or(kind.to_owned(), |says| format!("{kind}: {says}"));
            let name = parameter.name.clone();
            items.insert(0, PreviewItem::Value { name, is });
        }
    }
    super::mask_items(&mut items, plan.inventory.secrets());
    (items, builder.obstacles.into_inner())
}

/// Puts resolved steps into words.
pub struct PreviewBuilder<'p> {
    pub resolver: Resolver<'p>,
    /// The guards and probes that have been explained already.
    pub explained: RefCell<BTreeSet<String>>,
    pub obstacles: RefCell<Obstacles>,
    pub(super) cleanups: RefCell<Cleanups>,
    /// Steps that are not described.
    pub(super) hidden: BTreeSet<StepId>,
}

const COMPARISON: &str = "after each reboot, package upgrade or `losing $node`, a host must have its services, ports, mounts and addresses back, and accept a new login  [host-differs]";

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

pub(super) fn block(title: impl Into<String>, when: When, items: Vec<PreviewItem>) -> Vec<PreviewItem> {
    Vec::from_iter((!items.is_empty()).then(|| PreviewItem::Block {
        title: title.into(),
        when,
        nodes: None,
        measured_nodes: None,
        last: None,
        items,
    }))
}

impl<'p> PreviewBuilder<'p> {
    pub fn new(plan: &'p Plan, limit: &'p NodeLimit) -> PreviewBuilder<'p> {
        PreviewBuilder {
            resolver: Resolver::new(plan, limit, Rc::default()),
            explained: RefCell::default(),
            obstacles: RefCell::default(),
            cleanups: RefCell::default(),
            hidden: BTreeSet::new(),
        }
    }

    pub fn english<'a>(&'a self, scope: &'a Scope) -> English<'a> {
        English::new(&self.resolver, scope)
    }

    pub fn steps(&self, steps: &[Resolved<'p>]) -> Vec<PreviewItem> {
        let (mut items, mut probes) = (Vec::new(), Vec::new());
        for step in steps
            .iter()
            .filter(|resolved| !self.hidden.contains(&resolved.step.id))
        {
            for (command, demand) in self.probes(step) {
                items.push(remark(&demand));
                probes.push((command, remark(demand)));
            }
            items.extend(self.step(step));
        }
        drop_repeated(&mut items);
        for at in (0..items.len()).rev() {
            let (before, after) = items.split_at(at + 1);
            if matches!(&before[at], PreviewItem::Value { name, .. } if !needs(after, name) && !self.cleanups.borrow().needs(name))
            {
                items.remove(at);
            }
        }
        // The line about a value may name its probe already.
        let command_of = |item: &PreviewItem| {
            probes
                .iter()
                .find(|(_, it)| it == item)
                .map(|(command, _)| command)
        };
        for at in (0..items.len()).rev() {
            let Some(command) = command_of(&items[at]) else {
                continue;
            };
            let next = items[at..].iter().find(|it| command_of(it).is_none());
            if matches!(next, Some(PreviewItem::Value { is, .. }) if is.contains(command.as_str())) {
                items.remove(at);
            }
        }
        items
    }

    /// The probes that the runbook's author wrote inside a step's values. Those of standard modules are bookkeeping.
    fn probes(&self, Resolved { step, scope, .. }: &Resolved<'p>) -> Vec<(String, String)> {
        if self.resolver.plan.program.origin(step.span).is_standard() {
            return Vec::new();
        }
        let values: Vec<&Spanned<Expression>> = match &step.kind {
            StepKind::Let { value, .. } if !step.acts() => vec![value],
            StepKind::Simple(SimpleWord::Note | SimpleWord::Show, value) => vec![value],
            StepKind::Value(value) => vec![value],
            StepKind::Verb { arguments, .. } => {
                let named = arguments.named.iter().map(|(_, value)| value);
                arguments.positional.iter().chain(named).collect()
            }
            _ => Vec::new(),
        };
        let english = self.english(scope);
        values.into_iter().flat_map(|it| english.probes(it)).collect()
    }

    fn step(&self, resolved: &Resolved<'p>) -> Vec<PreviewItem> {
        let Resolved { step, scope, parts } = resolved;
        if let Some(text) = step.heading().map(str::to_owned) {
            return vec![PreviewItem::Heading { text }];
        }
        if let StepKind::On(on) = &step.kind {
            return self.on(resolved, on);
        }
        if let Some(items) = self.cleanup(resolved) {
            return items;
        }
        let mut items: Vec<PreviewItem> = self.opening(scope, step).into_iter().collect();
        let plan = self.resolver.plan;
        if plan.compares_host(&step.kind)
            && !scope.in_outage
            && !plan.inventory.is_simulated
            && self.explained.borrow_mut().insert(COMPARISON.to_owned())
        {
            items.push(remark(COMPARISON));
        }
        if let StepKind::Wait {
            as_long_as: Some(test),
            ..
        } = &step.kind
        {
            let guard = self.guard(scope, test, "");
            items.push(remark(format!("stops waiting, and fails, unless {guard}")));
        }
        let mut turns: Vec<Vec<PreviewItem>> = parts.iter().map(|part| self.part(resolved, part)).collect();
        self.merge_rechecks(resolved, &mut turns);
        match (&step.kind, &mut turns[..]) {
            (StepKind::Try(..), [attempt, otherwise]) if attempt.len() > 1 || otherwise.is_empty() => {
                let title = if otherwise.is_empty() {
                    "try, and continue after a failure"
                } else {
                    "try"
                };
                *attempt = block(title, When::Always, std::mem::take(attempt));
            }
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
                    "otherwise".clone_into(title);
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
    fn opening(&self, scope: &Scope, step: &Step) -> Option<PreviewItem> {
        let text = |written: &Spanned<Expression>| self.message(scope, written);
        let guard = |test, holding: &str| match condition_comment(&self.resolver.plan.program, step) {
            Some(about) => about + holding,
            None => self.guard(scope, test, holding),
        };
        Some(remark(match &step.kind {
            StepKind::Manual { text: task, .. } => return Some(PreviewItem::Task { text: text(task) }),
            StepKind::Require(test, otherwise) => {
                self.note_reason(otherwise.as_deref());
                if let Test::Condition(condition) = &test.node
                    && self.resolver.value(scope, condition) == Some(Value::Bool(true))
                {
                    return None;
                }
                format!("guard: {}", guard(test, ""))
            }
            StepKind::Wait {
                limit, test, holding, ..
            } => {
                let length = holding.as_ref().map(|length| text(length));
                if let Some(length) = length.as_ref().filter(|_| self.is_pause(scope, &test.node)) {
                    let comment = self.resolver.plan.program.doc_of_statement("wait", step.span);
                    let purpose = super::pause_purpose(comment.as_deref());
                    return Some(remark(format!("pauses for {length}{purpose}")));
                }
                let length = length.filter(|length| length != "0s");
                let holding = length.map(|length| format!(", continuously for {length}"));
                let guard = guard(test, &holding.unwrap_or_default());
                format!("waits up to {} until {guard}", text(limit))
            }
            // A take-out has the place of the statement inside it, which has the comment.
            StepKind::Losing(services, _) if !is_take_out(services) => {
                as_clause(&self.resolver.plan.program.doc_of_statement("losing", step.span)?)
            }
            StepKind::Confirm { text: question, .. } => format!("asks you: {}", text(question)),
            StepKind::Outage { why, .. } => format!(
                "OUTAGE ({}): you confirm by typing the cluster's name; after that, no guard keeps services from stopping",
                text(why)
            ),
            StepKind::Verb { verb, .. } if verb.irreversible => {
                format!("asks you to confirm `{}`, which cannot be undone", verb.name)
            }
            StepKind::Simple(SimpleWord::Skip, why) => format!("skips the rest for this node: {}", text(why)),
            StepKind::Simple(SimpleWord::Fail, why) => {
                self.note_reason(Some(why));
                format!("stops with an error: {}", text(why))
            }
            _ => return None,
        }))
    }

    fn part(&self, resolved: &Resolved<'p>, part: &Part<'p>) -> Vec<PreviewItem> {
        let (scope, kind) = (&resolved.scope, &resolved.step.kind);
        let unnamed = |action: ServiceAction, arguments: &Arguments| {
            let words: Vec<String> = arguments
                .positional
                .iter()
                .map(|it| self.message(scope, it))
                .collect();
            vec![remark(format!("{}s {}", action.word(), words.join(" ")))]
        };
        match (part, kind) {
            (Part::Command(command), StepKind::Command(call)) => vec![self.command(scope, command, call)],
            (Part::Command(command), StepKind::Reboot(arguments)) => {
                let given = arguments.named.iter().find(|(name, _)| name.node == "limit");
                let limit = given.map_or_else(
                    || write_duration(self.resolver.plan.inventory.installation.reboot_limit()),
                    |(_, it)| self.message(scope, it),
                );
                vec![
                    command.into(),
                    remark(format!("waits up to {limit} until the node is back")),
                ]
            }
            (Part::Command(command), _) => vec![command.into()],
            (Part::MeasuredValue(name, _), StepKind::Let { .. }) if resolved.step.acts() => {
                vec![PreviewItem::Value {
                    name: name.to_string(),
                    is: "the result of the step above".to_owned(),
                }]
            }
            (Part::MeasuredValue(name, is), _) => {
                let english = self.english(scope);
                let documented = english.documented("let", resolved.step.span);
                let (name, is) = (name.to_string(), documented.unwrap_or_else(|| english.value(is)));
                // A verb's parameter may have the name of its argument.
                Vec::from_iter((is != format!("${name}")).then_some(PreviewItem::Value { name, is }))
            }
            (Part::MeasuredServices, StepKind::Service(call)) => unnamed(call.action.node, &call.arguments),
            (Part::MeasuredServices, StepKind::Leave(services, _)) => unnamed(ServiceAction::Stop, services),
            // A verb's commands are the module's own, and its guards surround them.
            (Part::Observed(services), _)
                if !self
                    .resolver
                    .plan
                    .program
                    .origin(resolved.step.span)
                    .is_standard() =>
            {
                let names: Vec<_> = services.iter().map(|it| it.service.name.as_str()).collect();
                vec![remark(format!(
                    "watches whether the next command restarts {}; if so, its guards apply",
                    names.join(" or ")
                ))]
            }
            // A service with a guard shows that guard. Without one, its stop must not look unguarded.
            (Part::TakeDown(one), _) if !scope.in_outage && one.service.before_stop.is_empty() => {
                self.budget(one).into_iter().collect()
            }
            (Part::Body(role, inner, body), _) => {
                // An `if` appears a second time, with one branch only, around the cleanups that it has registered.
                let mut items = self.body(resolved.step, role, inner, body);
                if let (Role::Branch(_), 1, [PreviewItem::Block { title, .. }]) =
                    (role, resolved.parts.len(), &mut items[..])
                {
                    title.push_str(" (the same condition as above)");
                }
                // A verb may repeat the condition under which it is called.
                if let [
                    PreviewItem::Block {
                        title, items: inner, ..
                    },
                ] = &mut items[..]
                    && matches!((role, &inner[..]), (Role::Branch(_), [PreviewItem::Block { title: same, .. }]) if same == title)
                {
                    items = std::mem::take(inner);
                }
                match self.hook_condition(scope, inner) {
                    Some(title) => block(title, When::Perhaps, items),
                    None => items,
                }
            }
            _ => Vec::new(),
        }
    }

    fn body(&self, step: &Step, role: &Role, scope: &Scope, body: &[Resolved<'p>]) -> Vec<PreviewItem> {
        let program = &self.resolver.plan.program;
        let perhaps = |title| block(title, When::Perhaps, self.steps(body));
        let after_failure = |title, items| block(title, When::AfterFailure, items);
        match (&step.kind, role) {
            (StepKind::Verb { verb, .. }, _) if let Some(path_verb) = program.path_verb(verb) => {
                self.path_change(scope, path_verb, verb)
            }
            (StepKind::Verb { verb, .. }, _) if program.is_check_verb(verb, Hook::FirstReturn) => {
                // A module that does not watch says so.
                if let [only] = body
                    && let StepKind::Simple(SimpleWord::Note, why) = &only.step.kind
                {
                    return vec![remark(self.message(&only.scope, why))];
                }
                let condition = match program.is_declared(&verb.module) {
                    true => ", if the block puts a change into effect",
                    false => "",
                };
                perhaps(format!("on the first node only{condition}"))
            }
            // Its cleanups say what it checks.
            (StepKind::Verb { verb, .. }, _)
                if verb.name == ON_CHANGING_BLOCK && program.is_summarised(verb.span) =>
            {
                Vec::new()
            }
            (StepKind::Verb { verb, .. }, _) if program.is_summarised(verb.span) => {
                vec![described(
                    verb.doc.as_deref().map_or(verb.name.clone(), as_clause),
                    true,
                )]
            }
            (StepKind::Let { .. }, _) | (_, Role::AfterStop) if !body.iter().any(|it| it.step.acts()) => {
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
            (StepKind::If(test, ..), Role::Branch(is_met)) => {
                let english = self.english(scope);
                perhaps(match (english.documented("if", step.span), is_met) {
                    (Some(clause), true) => format!("if {clause}"),
                    (Some(clause), false) => format!("unless {clause}"),
                    (None, _) => english.branch(test, *is_met),
                })
            }
            (StepKind::For(name, list, _), Role::Measured) => perhaps(format!(
                "for each ${} in {}",
                name.node,
                self.english(scope).value(list)
            )),
            (StepKind::Retry { times, .. }, _) => {
                let title = format!(
                    "try these steps up to {} times, until all succeed",
                    self.message(scope, times)
                );
                block(title, When::Always, self.steps(body))
            }
            (StepKind::Within(limit, _), _) => {
                let title = format!(
                    "within {}; after that, no further step starts",
                    self.message(scope, limit)
                );
                block(title, When::Always, self.steps(body))
            }
            (StepKind::Wait { .. }, _) => after_failure("if the wait times out", self.steps(body)),
            (_, Role::AfterFailure) => after_failure("if that fails", self.steps(body)),
            _ => self.steps(body),
        }
    }

    pub fn message(&self, scope: &Scope, written: &Spanned<Expression>) -> String {
        self.english(scope).message(written)
    }

    pub fn is_pause(&self, scope: &Scope, test: &Test) -> bool {
        let Test::Guard(call) = test else { return false };
        let guard = self
            .resolver
            .plan
            .program
            .guard(&scope.frame.module, &call.name.node);
        guard.is_some_and(|it| {
            self.resolver.plan.program.origin(it.span) == Origin::BASE && it.name == TIME_PASSES
        })
    }

    /// Where only the run knows the node, the hooks of every service appear, and each needs its condition.
    fn hook_condition(&self, outer: &Scope, inner: &Scope) -> Option<String> {
        let plan = self.resolver.plan;
        let is_entered = inner.node().is_none() && inner.hooks.len() > outer.hooks.len();
        let first = inner.hooks.last().filter(|_| is_entered)?;
        let service = plan.program.all_services().into_iter().find(|service| {
            plan.hooks.get(&service_key(service)).is_some_and(|hooks| {
                let all = [&hooks.before_stop, &hooks.after_stop, &hooks.after_start];
                all.iter()
                    .any(|steps| steps.first().is_some_and(|it| it.id == *first))
            })
        })?;
        let nodes = inner.groups.of(&plan.inventory, &service.group)?;
        (nodes.len() < plan.inventory.nodes().count())
            .then(|| format!("if $node has {} ({nodes})", service.name))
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
