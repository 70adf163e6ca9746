//! Finds the conditions whose no lets a runbook go on, also through a name.

use std::collections::HashSet;

use crate::syntax::{CompareOperator, Expression, Literal, SimpleWord, Statement, Tree, find_all};

/// The values, facts and guards that stand after `not`, before `is no`, or alone in an `if` that ends its block.
pub(super) fn denied_names(root: &dyn Tree) -> HashSet<String> {
    let mut denied = Vec::new();
    for expression in find_all::<Expression>(root) {
        match expression {
            Expression::Not(inner) => denied.push(&inner.node),
            Expression::Compare {
                left,
                operator,
                right,
            } if denies(operator.node, &right.node) => denied.push(&left.node),
            _ => {}
        }
    }
    for statement in find_all::<Statement>(root) {
        if let Statement::If { condition, body, .. } = statement
            && body
                .iter()
                .any(|it| matches!(it.node, Statement::Simple(SimpleWord::Fail | SimpleWord::Skip, _)))
        {
            denied.push(&condition.node);
        }
    }
    denied.into_iter().filter_map(name_of).collect()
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
        Expression::Group(inner) => name_of(&inner.node),
        Expression::Variable(variable) => Some(variable.name.node.clone()),
        Expression::Name(name) => Some(name.clone()),
        Expression::Call { name, .. } => Some(name.node.clone()),
        Expression::Holds(call) => Some(call.name.node.clone()),
        _ => None,
    }
}
