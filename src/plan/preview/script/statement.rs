//! Guards, waits and conditions as statements that `quorate run` can take by themselves.

use std::any::Any;

use super::{Writer, word};
use crate::diagnostic::text::is_harmful;
use crate::diagnostic::{Span, Spanned};
use crate::evaluate::{ExecutionTarget, describe};
use crate::plan::ServiceTarget;
use crate::plan::resolve::{Resolver, Scope};
use crate::syntax::{Expression, GuardCall, Quoting, Template, TemplatePart, Test, Tree};
use crate::value::{Value, write_duration};

/// Rewrites expressions so that they mean the same outside their module and without their variables.
pub(super) struct Detached<'a> {
    resolver: &'a Resolver<'a>,
    scope: &'a Scope,
    is_complete: bool,
    as_root: bool,
}

/// A statement for one node, or for none.
pub(super) struct Statement {
    text: String,
    /// A limit would skip it without an error.
    is_outside_limit: bool,
}

impl Statement {
    pub fn word(&self) -> String {
        word(&self.text)
    }

    pub fn limit_word(&self) -> &'static str {
        if self.is_outside_limit { " unlimited" } else { "" }
    }
}

fn text(text: &str) -> String {
    describe(&Expression::Text(Template {
        quoting: Quoting::Double,
        parts: vec![Spanned::new(TemplatePart::Text(text.to_owned()), Span::default())],
    }))
}

/// A value as a runbook would write it.
pub(super) fn literal(value: &Value) -> Option<String> {
    Some(match value {
        Value::Text(_) | Value::Path(_) | Value::Node(_) | Value::Command(_) => text(&value.to_string()),
        Value::Nodes(nodes) if nodes.is_empty() => "(all_nodes - all_nodes)".to_owned(),
        Value::Nodes(nodes) => format!("(all_nodes & {})", text(&nodes.to_string())),
        Value::Duration(length) => write_duration(*length),
        Value::Int(_)
        | Value::Bool(_)
        | Value::Percent(_)
        | Value::Ratio(..)
        | Value::Version(_)
        | Value::Service(_) => value.to_string(),
        Value::Size(bytes) => format!("{bytes}B"),
        Value::Regex(pattern) => format!("/{pattern}/"),
        Value::List(items) => format!(
            "[{}]",
            items.iter().map(literal).collect::<Option<Vec<_>>>()?.join(" ")
        ),
        Value::Unknown(_)
        | Value::AtLeast(..)
        | Value::Secret(_)
        | Value::Table(_)
        | Value::Row(_)
        | Value::Truth(_) => {
            return None;
        }
    })
}

impl Detached<'_> {
    pub fn expression(&mut self, written: &Spanned<Expression>) -> String {
        let mut copy = written.clone();
        self.rewrite(&mut copy);
        describe(&copy.node)
    }

    /// A value that must be known now, such as a time limit.
    pub fn value(&mut self, written: &Spanned<Expression>) -> String {
        let value = self.resolver.value(self.scope, written);
        self.needed(value.as_ref().and_then(literal))
    }

    pub fn test(&mut self, test: &Test) -> String {
        match test {
            Test::Condition(condition) => format!("({})", self.expression(condition)),
            Test::Guard(call) => {
                let holds = Spanned::new(Expression::Holds(call.clone()), call.name.span);
                self.expression(&holds).split_off("holds ".len())
            }
        }
    }

    /// Services as `losing` and `start` take them.
    pub fn services(&mut self, targets: &[&ServiceTarget]) -> String {
        let program = &self.resolver.plan.program;
        let names = targets.iter().map(|one| {
            let is_shared = program
                .all_services()
                .iter()
                .filter(|it| it.name == one.service.name)
                .count()
                > 1;
            self.qualify(&one.service.module, &one.service.name, is_shared)
        });
        let mut words: Vec<String> = names.collect();
        if let Some(Value::List(instances)) =
            targets.iter().find(|it| !it.names_all()).map(|it| &it.instances)
        {
            words.extend(instances.iter().map(|it| self.needed(literal(it))));
        }
        words.join(" ")
    }

    pub fn fact(&self, name: &str) -> String {
        let (program, module) = (&self.resolver.plan.program, &*self.scope.frame.module);
        match program
            .fact(module, name)
            .filter(|_| program.names_fact(module, name, true))
        {
            Some(fact) => {
                let is_shared = program
                    .all_facts()
                    .iter()
                    .filter(|it| it.name == fact.name)
                    .count()
                    > 1;
                self.qualify(&fact.module, &fact.name, is_shared)
            }
            None => program.group(module, name).to_owned(),
        }
    }

    fn qualify(&self, module: &str, name: &str, is_shared: bool) -> String {
        match is_shared && module != self.resolver.plan.program.module {
            true => format!("{module}.{name}"),
            false => name.to_owned(),
        }
    }

    fn needed(&mut self, text: Option<String>) -> String {
        self.is_complete &= text.is_some();
        text.unwrap_or_default()
    }

    fn guard(&self, call: &mut GuardCall) {
        let program = &self.resolver.plan.program;
        if let Some(guard) = program.guard(&self.scope.frame.module, &call.name.node) {
            let is_shared = program
                .all_guards()
                .iter()
                .filter(|it| it.name == guard.name)
                .count()
                > 1;
            call.name.node = self.qualify(&guard.module, &guard.name, is_shared);
        }
    }

    /// Values in a command are quoted, and its module may run it as root.
    fn command(&mut self, written: &mut Spanned<Expression>) {
        let line = self
            .resolver
            .evaluate(self.scope, |it, frame| it.command(frame, written));
        self.as_root |= line.as_ref().is_ok_and(|line| line.needs_root());
        written.node = Expression::Word(self.needed(line.ok().map(|line| text(line.as_str()))));
    }

    fn rewrite(&mut self, tree: &mut dyn Tree) {
        if let Some(written) = (&mut *tree as &mut dyn Any).downcast_mut::<Spanned<Expression>>() {
            let is_own = |name: &str| name == "it" || name == "node" && self.scope.node().is_some();
            let is_closed = |template: &Template| {
                template.parts.iter().all(|part| match &part.node {
                    TemplatePart::Text(_) => true,
                    TemplatePart::Variable(variable) => is_own(&variable.name.node),
                })
            };
            match &mut written.node {
                Expression::Variable(variable) if is_own(&variable.name.node) => {}
                Expression::Text(template) if is_closed(template) => {}
                Expression::Variable(_) | Expression::Text(_) => {
                    written.node = Expression::Word(self.value(written))
                }
                Expression::Name(name) => *name = self.fact(name),
                Expression::Call { name, .. } => name.node = self.fact(&name.node),
                Expression::Holds(call) => self.guard(call),
                Expression::Succeeds(arguments) => {
                    arguments.positional.iter_mut().for_each(|it| self.command(it))
                }
                Expression::Command(call) if !call.acts => self.command(&mut call.command),
                Expression::Command(_) | Expression::On(_) | Expression::Locally(_) => {
                    self.is_complete = false
                }
                _ => {}
            }
        }
        tree.for_each_child_mut(&mut |child| self.rewrite(child));
    }
}

impl Writer<'_> {
    /// A statement in the place of `scope`, or why there is none.
    pub(super) fn statement(
        &mut self,
        scope: &Scope,
        write: impl FnOnce(&mut Detached<'_>) -> String,
    ) -> Result<Statement, &'static str> {
        let mut detached = Detached {
            resolver: &self.builder.resolver,
            scope,
            is_complete: true,
            as_root: scope.as_root,
        };
        let body = write(&mut detached);
        if !detached.is_complete {
            return Err("this check needs a value that a run measures");
        }
        if body.contains(is_harmful) {
            return Err("this check contains a control character");
        }
        if self.options.flags.is_none() {
            return Err("the checks cannot read an inventory from standard input again");
        }
        if scope.groups.changed().next().is_some() {
            return Err("this check must know the members that earlier steps have added or removed");
        }
        if self.has_secret(&body) || self.options.declarations.iter().any(|it| self.has_secret(it)) {
            return Err("this check contains a secret");
        }
        let root = if detached.as_root { ", as root" } else { "" };
        let text = match (scope.node(), &scope.frame.place) {
            (Some(node), _) => format!("on {}{root} < {body} >", text(node.as_str())),
            (None, ExecutionTarget::Local) => format!("locally < {body} >"),
            (None, _) => body,
        };
        self.has_checks = true;
        let limit = self.options.limit.zip(scope.node());
        Ok(Statement {
            text,
            is_outside_limit: limit.is_some_and(|((_, inside), node)| !inside.contains(node)),
        })
    }

    /// Calls the helper `check` or `await` with a statement.
    pub(super) fn ask(
        &mut self,
        helper: &str,
        scope: &Scope,
        write: impl FnOnce(&mut Detached<'_>) -> String,
    ) {
        match self.statement(scope, write) {
            Ok(statement) => self.line(format!("{helper} {}{}", statement.word(), statement.limit_word())),
            Err(why) => self.gap(why),
        }
    }

    /// Measures a condition into a new variable, and returns its number.
    pub(super) fn decide(
        &mut self,
        scope: &Scope,
        condition: &Spanned<Expression>,
    ) -> Result<usize, &'static str> {
        let yes = self.statement(scope, |it| format!("require ({})", it.expression(condition)))?;
        let no = self.statement(scope, |it| {
            format!("require (not ({}))", it.expression(condition))
        })?;
        let number = self.variable();
        self.line(format!("decide {} {}{}", yes.word(), no.word(), yes.limit_word()));
        self.line(format!("answer_{number}=$answer"));
        Ok(number)
    }
}
