//! Finds the conditions whose no lets a runbook go on, also through a name.

use std::collections::HashSet;

use crate::diagnostic::{Span, Spanned};
use crate::syntax::{
    Block, CommandCall, CompareOperator, Expression, FilterForm, Literal, SimpleWord, Statement, Tree,
    find_all,
};

/// The values, facts and guards whose no passes: after `not`, before `is no`, or in an `if` that ends its block.
pub(super) fn denied_names(root: &dyn Tree) -> HashSet<String> {
    let mut search = Search::default();
    for statement in find_all::<Statement>(root) {
        if let Statement::If {
            condition,
            body,
            otherwise,
        } = statement
        {
            search.walk(condition, goes_on_after_no(body, otherwise.as_ref()));
        }
    }
    for written in find_all::<Spanned<Expression>>(root) {
        search.walk(written, false);
        search.denied.extend(table_with_denied_value(&written.node));
    }
    search.denied
}

/// `t` in `$t | where value is no`.
fn table_with_denied_value(written: &Expression) -> Option<String> {
    let (table, condition) = match written {
        Expression::Quantified { table, condition, .. } => (table, &**condition),
        Expression::Pipeline { source, filters } => match &filters.first()?.node.form {
            FilterForm::Where(condition) => (source, &**condition),
            _ => return None,
        },
        _ => return None,
    };
    let mut search = Search::default();
    search.walk(condition, false);
    name_of(&table.node).filter(|_| search.denied.contains("value"))
}

/// Whether an `if` is a guard that passes on a no: it fails or skips, or only its `else` changes something.
pub(super) fn goes_on_after_no(body: &Block, otherwise: Option<&Block>) -> bool {
    ends_block(body) || (otherwise.is_some_and(|it| acts(it)) && !acts(body))
}

/// Whether the body of an `if` surely fails or skips.
pub(super) fn ends_block(body: &Block) -> bool {
    body.iter()
        .any(|it| matches!(it.node, Statement::Simple(SimpleWord::Fail | SimpleWord::Skip, _)))
}

/// Whether a block may change something.
pub(super) fn acts(body: &dyn Tree) -> bool {
    find_all::<CommandCall>(body).iter().any(|it| it.acts)
        || find_all::<Statement>(body).iter().any(|it| {
            matches!(
                it,
                Statement::Reboot(_) | Statement::Service(_) | Statement::Verb(_)
            )
        })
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

pub(super) fn name_of(condition: &Expression) -> Option<String> {
    match condition {
        Expression::Variable(variable) => Some(variable.name.node.clone()),
        Expression::Name(name) => Some(name.clone()),
        Expression::Call { name, .. } => Some(name.node.clone()),
        Expression::Holds(call) => Some(call.name.node.clone()),
        _ => None,
    }
}
