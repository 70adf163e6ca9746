//! Turns resolved steps into the lines of a listing.

use std::cell::Cell;
use std::collections::HashMap;

use super::item::{Content, Item};
use super::line::Line;
use super::variables::{Bindings, Variables};
use crate::check::VerbDefinition;
use crate::check::conventions::{Hook, PathVerb};
use crate::diagnostic::{Span, Spanned};
use crate::plan::resolve::{Part, Resolved, Role, Scope};
use crate::plan::{NodeLimit, Plan, Step, StepId, StepKind, steps_within};
use crate::preview::PreviewBuilder;
use crate::run::SessionState;
use crate::syntax::{Arguments, Expression, ServiceAction, ServiceCall, SimpleWord, Statement, find_all};
use crate::value::Type;

pub(super) struct Walker<'p> {
    pub plan: &'p Plan,
    pub limit: &'p NodeLimit,
    pub words: &'p PreviewBuilder<'p>,
    pub variables: Variables,
    /// The step whose lines are being written.
    pub step: StepId,
    /// What the current step needs done or entered first.
    pub unread: Vec<Item>,
    /// The checks that still hold. Modules repeat theirs before each step that may stop a service.
    pub checked: Vec<String>,
    /// In an outage, the waits after a start follow the whole `on` block.
    pub deferred: Vec<Item>,
    /// How many variables for hosts are in use.
    pub depth: usize,
    pub placeholder_count: Cell<u64>,
    /// The loops over the members of a service, by its definition, whether they run as root, and the groups.
    pub member_loops: HashMap<(Span, bool, String), Vec<Line>>,
    /// Whether a value is read from the current steps, so that a module's probes are listed, too.
    shows_probes: bool,
    /// What the variables mean where each cleanup, and each `if` around one, is written.
    written: HashMap<StepId, Bindings>,
}

impl<'p> Walker<'p> {
    pub fn new(words: &'p PreviewBuilder<'p>, limit: &'p NodeLimit) -> Walker<'p> {
        Walker {
            plan: words.resolver.plan,
            limit,
            words,
            variables: Variables::default(),
            step: StepId::default(),
            unread: Vec::new(),
            checked: Vec::new(),
            deferred: Vec::new(),
            depth: 0,
            placeholder_count: Cell::new(0),
            member_loops: HashMap::new(),
            shows_probes: false,
            written: HashMap::new(),
        }
    }

    pub fn runbook(&mut self, session: &SessionState) -> Vec<Item> {
        let items = self.steps(
            &self
                .words
                .resolver
                .runbook(&session.values(), session.all_groups()),
        );
        self.variables.settle(items)
    }

    pub fn is_own(&self, at: Span) -> bool {
        !self.plan.program.origin(at).is_standard()
    }

    pub fn steps(&mut self, steps: &[Resolved<'p>]) -> Vec<Item> {
        let outer = (
            self.step,
            self.variables.bindings.clone(),
            std::mem::take(&mut self.unread),
        );
        let mut items = Vec::new();
        for resolved in steps {
            self.step = resolved.step.id;
            let own = self.step(resolved);
            items.append(&mut self.unread);
            items.extend(own);
        }
        (self.step, self.variables.bindings, self.unread) = outer;
        items
    }

    fn comment(&mut self, text: &str) -> Item {
        Item::new(self.step, Content::Comment(self.variables.mention(text)))
    }

    /// The lines of steps that a run may leave out.
    fn perhaps(&mut self, steps: &[Resolved<'p>]) -> Vec<Item> {
        let checked = self.checked.clone();
        let items = self.steps(steps);
        self.checked.retain(|it| checked.contains(it));
        items
    }

    pub fn titled(&mut self, title: &str, steps: &[Resolved<'p>]) -> Vec<Item> {
        let children = self.perhaps(steps);
        if children.is_empty() {
            return children;
        }
        vec![Item::new(self.step, Content::Block(self.variables.mention(title))).with_children(children)]
    }

    /// What follows a failure. Of a module's, only that which changes something is worth its lines.
    fn fallback(&mut self, title: &str, step: &Step, steps: &[Resolved<'p>]) -> Vec<Item> {
        let only_ends =
            |it: &Step| matches!(it.kind, StepKind::Simple(SimpleWord::Note | SimpleWord::Fail, _));
        let is_worth = |it: &Resolved<'_>| it.step.acts() || (self.is_own(step.span) && !only_ends(it.step));
        if !steps.iter().any(is_worth) {
            return Vec::new();
        }
        let checked = self.checked.clone();
        let children = self.steps(steps);
        self.checked = checked;
        vec![Item::new(self.step, Content::Fallback(self.variables.mention(title))).with_children(children)]
    }

    fn step(&mut self, resolved: &Resolved<'p>) -> Vec<Item> {
        let Resolved { step, scope, parts } = resolved;
        let words = self.words;
        let text = |written: &Spanned<Expression>| words.message(scope, written);
        if let Some(heading) = step.heading() {
            return vec![self.comment(&format!("== {heading}"))];
        }
        if let Some(items) = self.cleanup(resolved) {
            return items;
        }
        let mut items = match &step.kind {
            StepKind::On(on) => return self.on(resolved, on),
            StepKind::Let { name, value, .. } => return self.bind(resolved, name, value),
            StepKind::Verb { verb, .. } => return self.verb(resolved, verb),
            StepKind::If(condition, ..) if parts.len() > 1 => return self.fork(resolved, condition),
            StepKind::Require(..) | StepKind::Wait { .. } => self.check(scope, step),
            StepKind::Manual { text: task, .. } => vec![self.comment(&format!("by hand: {}", text(task)))],
            StepKind::Confirm { text: question, .. } => {
                vec![self.comment(&format!("decide: {}", text(question)))]
            }
            StepKind::Outage { why, .. } => vec![self.comment(&format!("OUTAGE: {}", text(why)))],
            StepKind::Simple(SimpleWord::Fail | SimpleWord::Skip, _) => {
                Vec::from_iter(ending(scope, step).map(|it| self.comment(&it)))
            }
            StepKind::Simple(_, value) => self.show(scope, step, value),
            StepKind::Value(value) => self.show(scope, step, value),
            StepKind::Service(call) if parts.is_empty() && self.is_own(step.span) => {
                self.unused_services(scope, call)
            }
            _ => Vec::new(),
        };
        items.extend(self.parts(resolved, parts));
        items
    }

    /// The commands in a value of the user's. Their failure stops a run even if nothing uses the value.
    fn show(&mut self, scope: &Scope, step: &Step, value: &Spanned<Expression>) -> Vec<Item> {
        let calls = find_all::<crate::syntax::CommandCall>(value);
        if calls.is_empty() || !self.is_own(step.span) {
            return Vec::new();
        }
        let probes = self.probes(scope, value).into_iter();
        probes
            .map(|it| Item::new(step.id, Content::Command(it)))
            .collect()
    }

    fn parts(&mut self, resolved: &Resolved<'p>, parts: &[Part<'p>]) -> Vec<Item> {
        let (step, scope) = (resolved.step, &resolved.scope);
        let mut items = Vec::new();
        for part in parts {
            match (part, &step.kind) {
                (Part::Command(_), StepKind::Command(call))
                    if call.acts || self.shows_probes || self.is_own(step.span) =>
                {
                    items.extend(self.command_checks(scope, call));
                    items.push(Item::new(step.id, self.write_command(scope, call)));
                }
                (Part::Command(_), StepKind::Command(_)) => {}
                (Part::Command(command), kind) => {
                    let line = self.line_on(scope, command.line.as_str(), command.as_root);
                    items.push(Item::new(step.id, Content::Command(line)));
                    if let (StepKind::Reboot(_), Some(node)) = (kind, scope.node()) {
                        self.checked.clear();
                        items.push(Item::new(
                            step.id,
                            Content::Check(format!("wait: until {node} is back")),
                        ));
                    }
                }
                // A service without guards has its budget as the only check.
                (Part::TakeDown(target), _) if target.service.before_stop.is_empty() && !scope.in_outage => {
                    items.extend(self.check_budget(scope, target));
                }
                (Part::MeasuredServices, StepKind::Service(call)) => {
                    items.extend(self.measured_services(resolved, call.action.node, &call.arguments));
                }
                (Part::MeasuredServices, StepKind::Leave(services, _)) => {
                    items.extend(self.measured_services(resolved, ServiceAction::Stop, services));
                }
                (Part::MeasuredServices, StepKind::Losing(services, _)) => {
                    let names = services.positional.iter().map(|it| self.words.message(scope, it));
                    let text = format!("check: the cluster can spare {}", Vec::from_iter(names).join(" "));
                    items.push(self.comment(&text));
                }
                (Part::Body(_, inner, body), _) if inner.hooks.len() > scope.hooks.len() => {
                    let outer = std::mem::take(&mut self.variables.bindings);
                    let hook = self.steps(body);
                    self.variables.bindings = outer;
                    let hook = self.variables.settle(hook);
                    if scope.in_outage {
                        &mut self.deferred
                    } else {
                        &mut items
                    }
                    .extend(hook);
                }
                (Part::Body(role, _, body), _) => items.extend(self.body(resolved, role, body)),
                _ => {}
            }
        }
        items
    }

    fn body(&mut self, resolved: &Resolved<'p>, role: &Role, body: &[Resolved<'p>]) -> Vec<Item> {
        let (step, scope) = (resolved.step, &resolved.scope);
        let words = self.words;
        let text = |written: &Spanned<Expression>| words.message(scope, written);
        match (&step.kind, role) {
            (StepKind::For(name, list, _), Role::Measured) => self.each(scope, &name.node, list, body),
            (StepKind::Wait { limit, .. }, _) => {
                self.fallback(&format!("if that takes more than {}", text(limit)), step, body)
            }
            (_, Role::AfterFailure) => self.fallback("if that fails", step, body),
            (StepKind::Try(_, otherwise), _) if otherwise.iter().all(Step::is_note) => {
                self.titled("if any of this fails, continue after it", body)
            }
            // Any failure stops the person anyway.
            (StepKind::Try(_, otherwise), _) if only_fails(otherwise) => self.steps(body),
            (StepKind::Try(..), _) => self.titled("try", body),
            (StepKind::Retry { times, .. }, _) => self.titled(
                &format!("up to {} times, until all of it succeeds", text(times)),
                body,
            ),
            (StepKind::Within(limit, _), _) => self.titled(&format!("within {}", text(limit)), body),
            _ => self.steps(body),
        }
    }

    /// A group with a wrong name would otherwise leave no trace.
    fn unused_services(&mut self, scope: &Scope, call: &ServiceCall) -> Vec<Item> {
        let mut items = Vec::new();
        for name in &call.arguments.positional {
            let name = self.words.message(scope, name);
            if let Some(service) = self.plan.program.service(&scope.frame.module, &name)
                && self
                    .plan
                    .inventory
                    .group(&service.group)
                    .is_none_or(|it| it.is_empty())
            {
                let (action, group) = (call.action.node.word(), &service.group);
                items.push(self.comment(&format!(
                    "`{action} {name}` does nothing, because {group} has no hosts"
                )));
            }
        }
        items
    }

    /// The instances of a service that a run measures, such as the number of an OSD.
    fn measured_services(
        &mut self,
        resolved: &Resolved<'p>,
        action: ServiceAction,
        arguments: &Arguments,
    ) -> Vec<Item> {
        let scope = &resolved.scope;
        let (known, placeholders) = self.with_placeholders(scope, arguments);
        let parts = self.words.resolver.services(scope, action, &known);
        let mut items = Vec::new();
        if !parts.iter().any(|it| matches!(it, Part::Command(_))) {
            if placeholders.len() == arguments.positional.len()
                || matches!(parts[..], [Part::MeasuredServices])
            {
                let names = Vec::from_iter(
                    arguments
                        .positional
                        .iter()
                        .map(|it| self.words.message(scope, it)),
                );
                items.push(self.comment(&format!("by hand: {} {}", action.word(), names.join(" "))));
            }
            return items;
        }
        if placeholders
            .iter()
            .any(|it| matches!(self.type_of(&it.1.node), Some(Type::List(_))))
        {
            items.push(self.comment("a run sends the next command for one of these at a time"));
        }
        let outer = std::mem::take(&mut self.deferred);
        items.extend(self.parts(resolved, &parts));
        let mut deferred = std::mem::replace(&mut self.deferred, outer);
        self.fill_placeholders(scope, &placeholders, &mut items);
        self.fill_placeholders(scope, &placeholders, &mut deferred);
        self.deferred.extend(deferred);
        items
    }

    /// An `undo` or `finally` is resolved twice: where it is written, and where its block ends. So is an `if` around it.
    fn cleanup(&mut self, resolved: &Resolved<'p>) -> Option<Vec<Item>> {
        let Resolved { step, scope, parts } = resolved;
        let body = match (&step.kind, &parts[..]) {
            (StepKind::Undo(..) | StepKind::Finally(_), [Part::Body(Role::Main, _, body)])
            | (StepKind::If(..), [Part::Body(Role::Branch(_), _, body)]) => body,
            (StepKind::Undo(..) | StepKind::Finally(_) | StepKind::If(..), _) => {
                self.written.insert(step.id, self.variables.bindings.clone());
                return match &parts[..] {
                    _ if matches!(step.kind, StepKind::If(..)) => None,
                    [Part::Body(_, _, body)] => {
                        Some(self.fallback("if a later step of this block fails", step, body))
                    }
                    _ => Some(Vec::new()),
                };
            }
            _ => return None,
        };
        let written = self.written.get(&step.id).cloned().unwrap_or_default();
        let outer = std::mem::replace(&mut self.variables.bindings, written);
        let items = match (&step.kind, &parts[0]) {
            (StepKind::If(condition, ..), Part::Body(Role::Branch(is_met), ..)) => {
                let title = self.describe_branch(scope, step, condition, *is_met);
                self.titled(&format!("{title}, as found above"), body)
            }
            (StepKind::Finally(_), _) => self.titled("finally, also after a failure or a skip", body),
            _ => self.steps(body),
        };
        self.variables.bindings = outer;
        Some(items)
    }

    fn describe_branch(
        &self,
        scope: &Scope,
        step: &Step,
        condition: &Spanned<Expression>,
        is_met: bool,
    ) -> String {
        let english = self.words.english(scope);
        match (english.documented("if", step.span), is_met) {
            (Some(about), true) => format!("if {about}"),
            (Some(about), false) => format!("unless {about}"),
            (None, _) => english.branch(condition, is_met),
        }
    }

    /// An `if` that a run decides by what it measures.
    fn fork(&mut self, resolved: &Resolved<'p>, condition: &Spanned<Expression>) -> Vec<Item> {
        let (step, scope) = (resolved.step, &resolved.scope);
        let mut items: Vec<Item> = Vec::new();
        for part in &resolved.parts {
            let Part::Body(Role::Branch(is_met), _, body) = part else {
                continue;
            };
            let children = self.perhaps(body);
            // A cleanup may yet need a value of this branch.
            let has_cleanup = body.iter().any(|it| {
                steps_within(std::slice::from_ref(it.step))
                    .any(|it| matches!(it.kind, StepKind::Undo(..) | StepKind::Finally(_)))
            });
            if !has_cleanup && children.iter().all(|it| self.is_idle(it)) {
                continue;
            }
            let title = match items.last() {
                Some(Item {
                    content: Content::Block(_),
                    children,
                    ..
                }) if children.iter().any(|it| !self.is_idle(it)) => "otherwise".to_owned(),
                _ => self
                    .variables
                    .mention(&self.describe_branch(scope, step, condition, *is_met)),
            };
            let probes = if items.is_empty() {
                self.condition_probes(scope, condition)
            } else {
                Vec::new()
            };
            let mut item = Item::new(step.id, Content::Block(title.clone())).with_probes(probes);
            let visible = Vec::from_iter(children.iter().filter(|it| !self.is_idle(it)));
            match (&visible[..], body.last().and_then(|it| ending(scope, it.step))) {
                ([_], Some(ending)) => item.content = Content::Check(format!("check: {title}, {ending}")),
                (
                    [
                        Item {
                            content: Content::Check(check),
                            probes,
                            ..
                        },
                    ],
                    None,
                ) if !check.contains('$') && !has_cleanup => {
                    item.content = Content::Check(format!("{title}, {check}"));
                    item.probes.extend_from_slice(probes);
                }
                _ => item.children = children,
            }
            items.push(item);
        }
        if items.is_empty() {
            return self.show(scope, step, condition);
        }
        items
    }

    /// Whether an item is a value that nothing has needed so far.
    fn is_idle(&self, item: &Item) -> bool {
        matches!(item.content, Content::Value(index) if !self.variables.measured[index].is_needed)
    }

    /// A `for` over what a run measures.
    fn each(
        &mut self,
        scope: &Scope,
        name: &str,
        list: &Spanned<Expression>,
        body: &[Resolved<'p>],
    ) -> Vec<Item> {
        let index = self
            .variables
            .add((self.step, name), String::new(), Vec::new(), Vec::new());
        self.variables.bindings.push((name.to_owned(), index.into()));
        let children = self.perhaps(body);
        let is_idle = children.iter().all(|it| self.is_idle(it));
        let variable = if is_idle {
            String::new()
        } else {
            self.variables.mention(&format!("${name}"))
        };
        self.variables.bindings.pop();
        self.variables.release(index);
        if is_idle {
            return Vec::new();
        }
        let english = self.words.english(scope);
        let items = self.variables.mention(&english.value(list));
        let title = Item::new(
            self.step,
            Content::Block(format!("for each {variable} in {items}")),
        );
        let children = std::iter::once(Item::new(self.step, Content::Value(index))).chain(children);
        vec![
            title
                .with_probes(self.probes(scope, list))
                .with_children(children.collect()),
        ]
    }

    /// Adds the value of an expression, without a name yet.
    pub fn measure(
        &mut self,
        scope: &Scope,
        name: &str,
        about: String,
        written: &Spanned<Expression>,
    ) -> usize {
        let probes = self.probes(scope, written);
        self.variables
            .add((self.step, name), about, probes, find_all(written))
    }

    fn bind(&mut self, resolved: &Resolved<'p>, name: &str, value: &Spanned<Expression>) -> Vec<Item> {
        let (step, scope) = (resolved.step, &resolved.scope);
        if !resolved
            .parts
            .iter()
            .any(|it| matches!(it, Part::MeasuredValue(..)))
        {
            self.variables.bindings.retain(|it| it.0 != name);
            return Vec::new();
        }
        let english = self.words.english(scope);
        let about = english
            .documented("let", step.span)
            .unwrap_or_else(|| english.value(value));
        let (mut items, mut output) = (Vec::new(), None);
        let index = match &resolved.parts[0] {
            Part::Body(_, _, source) if step.acts() || self.is_own(step.span) || is_output(value) => {
                let is_shown = std::mem::replace(&mut self.shows_probes, true);
                items = self.steps(source);
                self.shows_probes = is_shown;
                // The guards and the take-out of a command have lines of their own.
                let is_command = |it: &Item| {
                    let mut steps = source
                        .iter()
                        .flat_map(|it| steps_within(std::slice::from_ref(it.step)));
                    matches!(it.content, Content::Command(_))
                        && steps.any(|inner| {
                            inner.id == it.step
                                && (step.span.start..step.span.end).contains(&inner.span.start)
                        })
                };
                output = items.iter().rposition(is_command).filter(|_| is_output(value));
                self.variables
                    .add((step.id, name), about, Vec::new(), find_all(value))
            }
            _ => self.measure(scope, name, about, value),
        };
        self.variables.bindings.push((name.to_owned(), index.into()));
        let (mut place, is_own) = (Item::new(step.id, Content::Value(index)), self.is_own(step.span));
        let measured = &mut self.variables.measured[index];
        match output {
            Some(at) => {
                std::mem::swap(&mut items[at], &mut place);
                if let Content::Command(line) = place.content {
                    (measured.output_of, measured.is_needed) = (Some(line), is_own || step.acts());
                }
            }
            None => items.push(place),
        }
        items
    }

    fn verb(&mut self, resolved: &Resolved<'p>, verb: &VerbDefinition) -> Vec<Item> {
        let (scope, program) = (&resolved.scope, &self.plan.program);
        let (mut items, mut bindings) = (Vec::new(), Bindings::new());
        if verb.irreversible {
            items.push(self.comment(&format!("decide: `{}` cannot be undone; continue?", verb.name)));
        }
        for part in &resolved.parts {
            let (inner, body) = match part {
                Part::MeasuredValue(name, written) => {
                    // A parameter stands for the caller's variable, if that is its whole argument.
                    let source = self.variables.source_of(&written.node).unwrap_or_else(|| {
                        let index =
                            self.measure(scope, name, self.words.english(scope).value(written), written);
                        items.push(Item::new(self.step, Content::Value(index)));
                        index.into()
                    });
                    bindings.push((name.to_string(), source));
                    continue;
                }
                Part::Body(_, inner, body) => (inner, body),
                _ => continue,
            };
            let outer = std::mem::replace(&mut self.variables.bindings, bindings.clone());
            items.extend(match program.path_verb(verb) {
                Some(PathVerb::Copy) => self.write_copy(inner, None),
                Some(PathVerb::Template) => self.write_template(scope, inner),
                _ if program.is_check_verb(verb, Hook::FirstReturn) => {
                    self.titled("only for the first host", body)
                }
                _ => self.steps(body),
            });
            self.variables.bindings = outer;
        }
        items
    }
}

/// Whether a value is the whole output of one command.
fn is_output(value: &Spanned<Expression>) -> bool {
    let body = match &value.node {
        Expression::Command(_) => return true,
        Expression::On(on) if on.any => &on.body,
        Expression::Locally(body) => body,
        _ => return false,
    };
    matches!(&body[..], [only] if matches!(only.node, Statement::Command(_)))
}

fn only_fails(steps: &[Step]) -> bool {
    let first = steps.iter().find(|it| !it.is_note());
    first.is_some_and(|it| matches!(it.kind, StepKind::Simple(SimpleWord::Fail, _)))
}

fn ending(scope: &Scope, step: &Step) -> Option<String> {
    match (&step.kind, scope.node()) {
        (StepKind::Simple(SimpleWord::Fail, _), _) => Some("stop here".to_owned()),
        (StepKind::Simple(SimpleWord::Skip, _), Some(node)) => Some(format!("skip the rest for {node}")),
        (StepKind::Simple(SimpleWord::Skip, _), None) => Some("skip the rest".to_owned()),
        _ => None,
    }
}
