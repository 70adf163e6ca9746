//! Finds a list whose order is lost because it becomes a set of nodes.

use super::checker::Checker;
use super::error::misleading::Misreading;
use super::number_origin::Origin;
use super::numbers::origin;
use crate::diagnostic::{Span, Spanned};
use crate::inventory::NodeName;
use crate::syntax::{ArithmeticOperator, Expression};
use crate::value::Type;

type Written = Spanned<Expression>;

/// Whether the author has put the nodes of a list into another order than that of their names.
fn has_own_order(checker: &Checker<'_, '_>, list: &Written) -> bool {
    let words = checker.words_of(list).unwrap_or_default();
    let nodes: Option<Vec<_>> = words.iter().map(|it| checker.inventory.find(it)).collect();
    nodes.is_some_and(|it| !it.is_sorted())
        || matches!(origin(list, &checker.scope), Some(Origin::Ordered(_)))
}

/// Warns of the value of a fact of type `nodes`, or of an argument for such a parameter that a `for` goes through.
pub(super) fn judge_ordered_argument(checker: &mut Checker<'_, '_>, list: &Written) {
    if has_own_order(checker, list) {
        checker.warn_misleading(Misreading::ParameterOrder, list.span);
    }
}

/// Notes a `+`, `-` or `&` that gives a set, if the order seems to be meant.
pub(super) fn note_set_operation(
    checker: &mut Checker<'_, '_>,
    (left, left_kind): (&Written, &Type),
    (operator, sign): (ArithmeticOperator, Span),
    right: &Written,
) {
    let moves_node = operator == ArithmeticOperator::Add
        && (takes_out(checker, left, right) || takes_out(checker, right, left));
    let summed = [left, right].map(|it| summed_nodes(checker, it));
    let is_listed = match &summed {
        [Some(one), Some(two)] => !one.iter().chain(two).is_sorted(),
        // `[canary] + web` reads as "the canary first".
        _ => matches!(left_kind, Type::Node | Type::List(_)) || matches!(right.node, Expression::List(_)),
    };
    if moves_node || (is_listed && operator == ArithmeticOperator::Add) || has_own_order(checker, left) {
        checker.scope.origins.insert(sign, Origin::Reordered);
    }
}

/// The nodes of `a + b + c`, as they are written.
fn summed_nodes(checker: &Checker<'_, '_>, written: &Written) -> Option<Vec<NodeName>> {
    match &written.node {
        Expression::Name(name) => Some(vec![checker.inventory.find(name)?]),
        Expression::Group(inner) => summed_nodes(checker, inner),
        Expression::Arithmetic {
            left,
            operator,
            right,
        } if operator.node == ArithmeticOperator::Add => {
            Some([summed_nodes(checker, left)?, summed_nodes(checker, right)?].concat())
        }
        _ => None,
    }
}

/// Warns of such a set where its order counts: in a `for`, or before `first` or `last`.
pub(super) fn judge_ordered_use(checker: &mut Checker<'_, '_>, set: &Written) {
    if origin(set, &checker.scope) == Some(Origin::Reordered) {
        checker.warn_misleading(Misreading::OrderOfSet, set.span);
    }
}

/// Whether a set is written as `… - node`.
fn takes_out(checker: &Checker<'_, '_>, set: &Written, node: &Written) -> bool {
    let text = |it: &Written| {
        checker
            .declared
            .hints
            .text_at(it.span)
            .map(|it| it.trim_matches(['[', ']']))
    };
    match &set.node {
        Expression::Group(inner) => takes_out(checker, inner, node),
        Expression::Arithmetic { operator, right, .. } => {
            operator.node == ArithmeticOperator::Subtract
                && text(right).is_some()
                && text(right) == text(node)
        }
        _ => false,
    }
}
