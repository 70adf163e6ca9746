//! Statements that can do nothing: a bare text, an `undo` that no step follows, a `wait` that measures nothing.

use std::any::Any;
use std::collections::HashSet;

use crate::check::collect::Declared;
use crate::check::conventions::is_pause;
use crate::check::error::EffectError;
use crate::check::findings::Findings;
use crate::check::lints::IdleWarning;
use crate::check::module::Module;
use crate::check::symbol_table::Found;
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{
    Block, CommandCall, Expression, GuardCall, NodeExpression, ServiceCall, SimpleWord, Statement, Tree,
    Verb, VerbCall, find_all,
};

/// Reports texts whose value nobody takes: mostly a command without its `run`.
pub(in crate::check) fn report_idle_texts(body: &Block, findings: &mut Findings) {
    for written in body {
        match &written.node {
            Statement::Value(value) if is_text(&value.node) => {
                findings.push(EffectError::IdleText { at: value.span });
            }
            Statement::Value(value) if is_condition(&value.node) => {
                findings.push_overridable(IdleWarning::Condition { at: value.span });
            }
            other => {
                for body in other.blocks() {
                    report_idle_texts(body, findings);
                }
            }
        }
    }
}

/// Reports `[a,b]`, which is a list of one word.
pub(super) fn report_commas(root: &dyn Tree, findings: &mut Findings) {
    for expression in find_all::<Expression>(root) {
        if let Expression::List(items) = expression
            && let [item] = &items[..]
            && let Expression::Word(word) = &item.node
            && word.contains(',')
            && !word.contains('[')
        {
            findings.push_overridable(crate::check::lints::ShellWarning::CommaInList {
                word: word.clone(),
                at: item.span,
            });
        }
    }
}

/// The same for the conditions of a verb. Its last statement is its value, if any caller takes that.
pub(super) fn report_idle_conditions(root: &dyn Tree, findings: &mut Findings) {
    let in_values = find_all::<Expression>(root)
        .into_iter()
        .flat_map(|it| find_all::<VerbCall>(it));
    let gives_value = HashSet::<&str>::from_iter(in_values.map(|it| it.name.node.as_str()));
    for verb in find_all::<Verb>(root) {
        let statements = find_all::<Spanned<Statement>>(&verb.body);
        let values = find_all::<Expression>(&verb.body)
            .into_iter()
            .flat_map(|it| find_all::<Spanned<Statement>>(it));
        let inside_values = HashSet::<Span>::from_iter(values.map(|it| it.span));
        for written in statements
            .iter()
            .rev()
            .skip(usize::from(gives_value.contains(verb.name.node.as_str())))
            .filter(|it| !inside_values.contains(&it.span))
        {
            if matches!(&written.node, Statement::Value(value) if is_condition(&value.node)) {
                findings.push_overridable(IdleWarning::Condition { at: written.span });
            }
        }
    }
}

fn is_condition(expression: &Expression) -> bool {
    use Expression::{And, Compare, Group, Holds, Not, Or, Quantified, Succeeds};
    match expression {
        Group(inner) => is_condition(&inner.node),
        other => matches!(
            other,
            And(..) | Compare { .. } | Holds(_) | Not(_) | Or(..) | Quantified { .. } | Succeeds(_)
        ),
    }
}

fn is_text(expression: &Expression) -> bool {
    match expression {
        Expression::Text(_) | Expression::Literal(_) | Expression::Negative(_) => true,
        Expression::Group(inner) => is_text(&inner.node),
        _ => false,
    }
}

/// Reports each `undo` below `root` after which nothing in its block can fail.
pub(super) fn report_idle_undos(root: &dyn Tree, findings: &mut Findings) {
    let node = root as &dyn Any;
    if let Some(verb) = node.downcast_ref::<Verb>() {
        if verb
            .body
            .iter()
            .any(|it| matches!(it.node, Statement::UndoWithCaller))
        {
            return walk_undos(&verb.body, None, findings);
        }
        let more = "; if it is for the steps after the call, begin the verb with `undo with caller`";
        return walk_undos(&verb.body, Some(more), findings);
    }
    match node.downcast_ref::<Block>() {
        Some(block) => walk_undos(block, Some(""), findings),
        None => root.for_each_child(&mut |child| report_idle_undos(child, findings)),
    }
}

/// `at_end` is the advice for an `undo` at the end of this block; there is none if a failure after it starts its undos.
fn walk_undos(block: &Block, at_end: Option<&'static str>, findings: &mut Findings) {
    let last_step = block.iter().rposition(|it| may_fail(&it.node));
    for (index, written) in block.iter().enumerate() {
        let at_end = at_end.filter(|_| last_step.is_none_or(|last| last <= index));
        match (&written.node, at_end) {
            // That is how to write steps that run only after a success.
            (Statement::Undo { body, otherwise }, _)
                if !otherwise.is_empty() && !body.iter().any(|it| may_fail(&it.node)) => {}
            (Statement::Undo { .. }, Some(more)) => {
                let at = Span::new(written.span.start, written.span.start + "undo".len() as u32);
                findings.push_overridable(IdleWarning::Undo { more, at });
            }
            _ => {}
        }
        match &written.node {
            // These leave their undos to the block around them.
            Statement::If { .. }
            | Statement::Within { .. }
            | Statement::Locally(_)
            | Statement::Wait { .. } => {
                for body in written.node.blocks() {
                    walk_undos(body, at_end, findings);
                }
            }
            Statement::Try { body, otherwise } => {
                walk_undos(body, Some(""), findings);
                if let Some(otherwise) = otherwise {
                    walk_undos(otherwise, at_end, findings);
                }
            }
            // Its end fails if a service is still stopped.
            Statement::Outage { body, .. } => walk_undos(body, None, findings),
            other => report_idle_undos(other, findings),
        }
    }
}

/// Whether a statement can fail in a way that starts the undos above it. A failed `finally` or `else` does so too.
fn may_fail(statement: &Statement) -> bool {
    match statement {
        Statement::Declaration(_) => false,
        Statement::Simple(SimpleWord::Note | SimpleWord::Skip, text) => !is_text(&text.node),
        Statement::Undo { otherwise: body, .. } | Statement::Finally(body) => {
            body.iter().any(|it| may_fail(&it.node))
        }
        _ => true,
    }
}

/// Reports each `wait` whose answer is fixed before it begins.
pub(super) fn report_idle_waits(module: &Module, declared: &Declared, findings: &mut Findings) {
    for statement in find_all::<Statement>(&module.script.statements) {
        let Statement::Wait { test, as_long_as, .. } = statement else {
            continue;
        };
        let mut search = Measurements {
            declared,
            seen: HashSet::new(),
        };
        let is_watched = search.finds(&module.name, as_long_as);
        if !is_watched && !is_pause(&test.node) && !search.finds(&module.name, test) {
            findings.push_overridable(IdleWarning::Wait { at: test.span });
        }
    }
}

/// Looks for anything that asks a host, also in the guards and facts that a condition names.
struct Measurements<'d> {
    declared: &'d Declared,
    /// The guards and facts that were searched.
    seen: HashSet<Span>,
}

impl Measurements<'_> {
    fn finds(&mut self, module: &str, root: &dyn Tree) -> bool {
        let node = root as &dyn Any;
        let mut is_found = node.is::<CommandCall>() || node.is::<ServiceCall>();
        if let Some(call) = node.downcast_ref::<GuardCall>() {
            is_found = self.in_guard(module, &call.name.node);
        }
        if let Some(NodeExpression::Name(name)) = node.downcast_ref() {
            is_found = self.in_fact(module, name);
        }
        match node.downcast_ref() {
            Some(Expression::Succeeds(_)) => return true,
            Some(
                Expression::Name(name)
                | Expression::Call {
                    name: Spanned { node: name, .. },
                    ..
                },
            ) => {
                is_found = self.in_fact(module, name);
            }
            _ => {}
        }
        root.for_each_child(&mut |child| is_found = is_found || self.finds(module, child));
        is_found
    }

    /// A guard that nothing declares is built in, and measures, or is reported as unknown.
    fn in_guard(&mut self, module: &str, name: &str) -> bool {
        let Some(guard) = self.declared.guards.get(module, name) else {
            return true;
        };
        guard.is_built_in || (self.seen.insert(guard.span) && self.finds(&guard.module, &guard.item.body))
    }

    /// A name that is no fact is a column, a group or a node.
    fn in_fact(&mut self, module: &str, name: &str) -> bool {
        match self.declared.facts.find(module, name) {
            Found::Nothing => false,
            Found::Several(_) => true,
            Found::One(index) => {
                let fact = &self.declared.facts.entries[index];
                fact.is_built_in || (self.seen.insert(fact.span) && self.finds(&fact.module, &fact.item.body))
            }
        }
    }
}
