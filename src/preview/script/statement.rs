//! Guards, waits and conditions as statements that `quorate run` can take by themselves.

use std::any::Any;

use super::super::secrets::secret_arguments;
use super::{Writer, word};
use crate::diagnostic::text::is_harmful;
use crate::diagnostic::{Span, Spanned};
use crate::evaluate::{ExecutionTarget, describe};
use crate::plan::ServiceTarget;
use crate::plan::resolve::{Resolver, Scope};
use crate::syntax::{
    self, Block, CommandCall, Expression, GuardCall, Literal, On, Quoting, Template, TemplatePart, Test,
    Tree, Variable, find_all,
};
use crate::value::{Value, write_duration};

/// Rewrites expressions so that they mean the same outside their module and without their variables.
pub(super) struct Detached<'a> {
    resolver: &'a Resolver<'a>,
    scope: &'a Scope,
    is_complete: bool,
    has_secret: bool,
    definitions: Vec<String>,
    as_root: bool,
    /// Whether the statement may name something that the runbook declares.
    pub needs_declarations: bool,
}

/// A statement for one node, or for none.
pub(super) struct Statement {
    text: String,
    /// Its parts, without its node: the `let`s that it needs, then the statement itself.
    parts: Vec<String>,
    /// A limit would skip it without an error.
    is_outside_limit: bool,
}

impl Statement {
    pub fn word(&self) -> String {
        word(&self.text)
    }

    pub fn parts(&self) -> &[String] {
        &self.parts
    }

    /// The same with a declaration that it needs.
    pub fn after(mut self, declaration: &str) -> Statement {
        self.text = format!("{declaration}; {}", self.text);
        self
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
        // `007` and `90s` are literals, but `19d 23h` and `1e3` are not.
        Value::Number(_) | Value::Spelled(_) if Literal::read(&value.to_string()).is_none() => {
            text(&value.to_string())
        }
        Value::Int(_)
        | Value::Number(_)
        | Value::Spelled(_)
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

/// `describe` shortens longer blocks, and cannot write a line break in single quotes. A check must not change anything.
fn is_described_fully(written: &Spanned<Expression>) -> bool {
    let is_short = |block: &&Block| matches!(&block[..], [only] if matches!(only.node, syntax::Statement::Value(_) | syntax::Statement::Command(_)));
    let has_break = |template: &&Template| {
        let is_break = |part: &Spanned<TemplatePart>| matches!(&part.node, TemplatePart::Text(text) if text.contains('\n'));
        template.quoting != Quoting::Double && template.parts.iter().any(is_break)
    };
    find_all::<Block>(written).iter().all(is_short)
        && !find_all::<Template>(written).iter().any(has_break)
        && !find_all::<CommandCall>(written).iter().any(|call| call.acts)
}

impl Detached<'_> {
    pub fn expression(&mut self, written: &Spanned<Expression>) -> String {
        self.look_for_secrets(written);
        let mut copy = written.clone();
        self.rewrite(&mut copy);
        describe(&copy.node)
    }

    /// An expression as it is written; the statement gets a `let` for each variable. Only the runbook's own
    /// expressions mean the same in a check. `measured` are the definitions of variables that only a run knows.
    pub fn with_definitions(
        &mut self,
        written: &Spanned<Expression>,
        measured: &[(String, Vec<String>)],
    ) -> String {
        self.look_for_secrets(written);
        self.is_complete &=
            *self.scope.frame.module == *self.resolver.plan.program.module && is_described_fully(written);
        let ons = find_all::<On>(written);
        let mut bound = vec!["it", "node"];
        bound.extend(ons.iter().filter_map(|on| Some(on.each.as_ref()?.node.as_str())));
        for Variable { name, .. } in find_all::<Variable>(written) {
            if bound.contains(&name.node.as_str()) {
                continue;
            }
            bound.push(&name.node);
            let whole = Expression::Variable(Variable {
                name: name.clone(),
                fields: Vec::new(),
            });
            let definition = match self.resolver.value(self.scope, &Spanned::new(whole, name.span)) {
                // As a text, it would be quoted inside another command.
                Some(Value::Command(_)) => None,
                Some(value) => literal(&value).map(|it| vec![format!("let {} = {it}", name.node)]),
                None => measured
                    .iter()
                    .find(|(known, _)| *known == name.node)
                    .map(|(_, it)| it.clone()),
            };
            self.is_complete &= definition.is_some();
            for part in definition.into_iter().flatten() {
                if !self.definitions.contains(&part) {
                    self.definitions.push(part);
                }
            }
        }
        describe(&written.node)
    }

    fn look_for_secrets(&mut self, written: &Spanned<Expression>) {
        let program = &self.resolver.plan.program;
        self.has_secret |= !secret_arguments(program, &self.scope.frame.module, written).is_empty();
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
            has_secret: false,
            definitions: Vec::new(),
            as_root: scope.as_root,
            needs_declarations: true,
        };
        let own = write(&mut detached);
        let parts = [std::mem::take(&mut detached.definitions), vec![own]].concat();
        let body = parts.join("; ");
        if !detached.is_complete {
            return Err("this check needs a value that is known only at run time");
        }
        if body.contains(is_harmful) {
            return Err("this check contains a control character");
        }
        if self.options.flags.is_none() {
            return Err("the inventory came from standard input, so the checks cannot read it again");
        }
        if scope.groups.changed().next().is_some() {
            return Err("this check depends on which members were added or removed by earlier steps");
        }
        if detached.has_secret || self.has_secret(&body) {
            return Err("this check contains a secret");
        }
        if detached.needs_declarations && self.declares_secret() {
            return Err(
                "the checks need the runbook's definitions, which are omitted from this script because they contain a secret",
            );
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
            parts,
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
