//! Follows a value back through `let`, facts and blocks, to the filter that has made it.

use std::cell::Cell;
use std::collections::{BTreeSet, HashSet};

use super::listed_words::constant_text;
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{Expression, Fact, FilterCall, FilterForm, On, Statement, Tree, find_all};

/// Most names that are followed for one value.
pub(super) const MOST_NAMES: usize = 50;

/// What the names of a file stand for.
pub(super) struct Definitions<'t> {
    lets: Vec<(&'t Spanned<String>, &'t Spanned<Expression>)>,
    facts: Vec<&'t Fact>,
}

impl<'t> Definitions<'t> {
    pub(super) fn of(root: &'t dyn Tree) -> Self {
        let mut lets = Vec::new();
        for statement in find_all::<Statement>(root) {
            if let Statement::Let { name, value } = statement {
                lets.push((name, &**value));
            }
        }
        let facts = find_all(root);
        Definitions { lets, facts }
    }

    /// The expression behind a name or at the end of a block. `names` counts down, since facts may call each other.
    pub(super) fn behind<'v>(
        &'v self,
        value: &'v Spanned<Expression>,
        names: &Cell<usize>,
    ) -> Option<&'v Spanned<Expression>> {
        names.set(names.get().checked_sub(1)?);
        match &value.node {
            Expression::Group(inner) => Some(inner),
            Expression::On(on) => value_of(&on.body),
            Expression::Locally(body) => value_of(body),
            Expression::Variable(variable) if variable.fields.is_empty() => {
                let is_meant = |name: &Spanned<String>| {
                    name.node == variable.name.node && name.span.start < value.span.start
                };
                let (_, bound) = self.lets.iter().rfind(|(name, _)| is_meant(name))?;
                Some(bound)
            }
            other => value_of(&self.fact(other)?.body),
        }
    }

    fn fact(&self, call: &Expression) -> Option<&'t Fact> {
        let (Expression::Name(name)
        | Expression::Call {
            name: Spanned { node: name, .. },
            ..
        }) = call
        else {
            return None;
        };
        self.facts.iter().copied().find(|it| it.name.node == *name)
    }

    /// Whether a row of unknown cells may stand for a line that is no row, or for a node that has failed. `inline` has
    /// the nodes of each `on` that is no step, and so survives a failure.
    fn has_doubtful_rows(
        &self,
        source: &Spanned<Expression>,
        filters: &[Spanned<FilterCall>],
        inline: &HashSet<Span>,
        names: &Cell<usize>,
    ) -> bool {
        let keeps_rows =
            |it: &&Spanned<FilterCall>| ["reverse", "sort"].contains(&it.node.name.node.as_str());
        if let Some(filter) = filters.iter().rfind(|it| !keeps_rows(it)) {
            return ["csv", "match"].contains(&filter.node.name.node.as_str())
                && constant_text(&source.node).is_none();
        }
        let last_step = self.fact(&source.node).and_then(|it| it.body.last());
        match (&source.node, last_step.map(|it| &it.node)) {
            (Expression::Pipeline { source, filters }, _) => {
                self.has_doubtful_rows(source, filters, inline, names)
            }
            (Expression::On(on), _) if !on.any && inline.contains(&on.nodes.span) => true,
            (_, Some(Statement::On(on))) if !on.any => true,
            _ => self
                .behind(source, names)
                .is_some_and(|it| self.has_doubtful_rows(it, &[], inline, names)),
        }
    }
}

fn value_of(body: &[Spanned<Statement>]) -> Option<&Spanned<Expression>> {
    match &body.last()?.node {
        Statement::Value(value) => Some(value),
        Statement::On(on) => value_of(&on.body),
        Statement::Locally(body) => value_of(body),
        _ => None,
    }
}

/// Each `count` and `get node` that would take a row of unknown cells for a good one, because it reads none of them.
pub(super) fn find_uses_of_doubtful_rows(root: &dyn Tree, inline: &[&On]) -> BTreeSet<Span> {
    let definitions = Definitions::of(root);
    let inline = HashSet::from_iter(inline.iter().map(|it| it.nodes.span));
    let mut found = BTreeSet::new();
    for expression in find_all::<Expression>(root) {
        let Expression::Pipeline { source, filters } = expression else {
            continue;
        };
        for (index, filter) in filters.iter().enumerate() {
            let names = Cell::new(MOST_NAMES);
            if reads_no_cell(&filter.node)
                && definitions.has_doubtful_rows(source, &filters[..index], &inline, &names)
            {
                found.insert(filter.span);
            }
        }
    }
    found
}

fn reads_no_cell(filter: &FilterCall) -> bool {
    let FilterForm::Plain(arguments) = &filter.form else {
        return false;
    };
    let is_node = |it: &Spanned<Expression>| matches!(&it.node, Expression::Name(name) | Expression::Word(name) if name == "node");
    filter.name.node == "count" || (filter.name.node == "get" && arguments.positional.iter().any(is_node))
}
