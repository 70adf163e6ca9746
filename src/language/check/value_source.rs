//! Follows a value back through `let`, facts and blocks, to the filter that has made it.

use std::cell::Cell;

use crate::diagnostic::Spanned;
use crate::syntax::{Expression, Fact, Statement, Tree, find_all};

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

    pub(super) fn fact(&self, call: &Expression) -> Option<&'t Fact> {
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
}

pub(super) fn value_of(body: &[Spanned<Statement>]) -> Option<&Spanned<Expression>> {
    match &body.last()?.node {
        Statement::Value(value) => Some(value),
        Statement::On(on) => value_of(&on.body),
        Statement::Locally(body) => value_of(body),
        _ => None,
    }
}
