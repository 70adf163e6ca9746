//! Finds the conditions whose no lets a runbook go on.

use crate::syntax::{
    Block, CommandCall, CompareOperator, Expression, Literal, SimpleWord, Statement, Tree, find_all,
};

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
