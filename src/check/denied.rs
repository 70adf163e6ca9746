//! Finds the conditions whose no lets a runbook go on, also through a name.

use std::collections::HashSet;

use crate::diagnostic::{Span, Spanned};
use crate::syntax::{CompareOperator, Expression, Literal, SimpleWord, Statement, Tree, find_all};

/// The values, facts and guards whose no passes: after `not`, before `is no`, or in an `if` that ends its block.
pub(super) fn denied_names(root: &dyn Tree) -> HashSet<String> {
    let mut search = Search::default();
    for statement in find_all::<Statement>(root) {
        if let Statement::If { condition, body, .. } = statement {
            let ends = |it: &Spanned<Statement>| {
                matches!(it.node, Statement::Simple(SimpleWord::Fail | SimpleWord::Skip, _))
            };
            search.walk(condition, body.iter().any(ends));
        }
    }
    for written in find_all::<Spanned<Expression>>(root) {
        search.walk(written, false);
    }
    search.denied
}

#[derive(Default)]
struct Search {
    /// A part counts only as its whole condition has it.
    seen: HashSet<Span>,
    denied: HashSet<String>,
}

impl Search {
    fn walk(&mut self, written: &Spanned<Expression>, is_denied: bool) {
        if !self.seen.insert(written.span) {
            return;
        }
        match &written.node {
            Expression::Not(inner) => self.walk(inner, !is_denied),
            Expression::Group(inner) => self.walk(inner, is_denied),
            Expression::And(left, right) | Expression::Or(left, right) => {
                self.walk(left, is_denied);
                self.walk(right, is_denied);
            }
            Expression::Compare {
                left,
                operator,
                right,
            } => self.walk(left, is_denied != denies(operator.node, &right.node)),
            other if is_denied => self.denied.extend(name_of(other)),
            _ => {}
        }
    }
}

/// `is no` or `is not yes`
pub(super) fn denies(operator: CompareOperator, right: &Expression) -> bool {
    matches!(
        (operator, right.plain_literal()),
        (CompareOperator::Is, Some(Literal::Bool(false)))
            | (CompareOperator::IsNot, Some(Literal::Bool(true)))
    )
}

fn name_of(condition: &Expression) -> Option<String> {
    match condition {
        Expression::Variable(variable) => Some(variable.name.node.clone()),
        Expression::Name(name) => Some(name.clone()),
        Expression::Call { name, .. } => Some(name.node.clone()),
        Expression::Holds(call) => Some(call.name.node.clone()),
        _ => None,
    }
}
