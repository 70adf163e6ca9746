//! Finds numbers that may not mean what they seem to.

use std::collections::HashMap;

use crate::check::fit::is_numeric;
use crate::check::lints::ValueFinding;
use crate::check::number_origin::origin;
use crate::check::scope::Origin;
use crate::check::scope::Scope;
use crate::diagnostic::{Span, Spanned};
use crate::inventory::Inventory;
use crate::syntax::{ArithmeticOperator, CompareOperator, Expression, Literal, find_all};
use crate::value::Type;

/// Finds a node's variable that has other digits than the inventory writes.
pub(in crate::check) fn warn_of_spelling(
    name: &str,
    at: Span,
    inventory: &Inventory,
    scope: &Scope,
) -> Option<ValueFinding> {
    let (spelling, value) = inventory.respelled(name)?;
    if scope.origins.get(&at) == Some(&Origin::Mode) {
        return None;
    }
    let [spelling, value] = [spelling, value].map(|it| inventory.secrets().shown(name, it).into_owned());
    let name = name.to_owned();
    Some(ValueFinding::InventoryNumber {
        name,
        spelling,
        value,
        at,
    })
}

/// Finds `a / b * c` and `c * (a / b)`. A quotient with a name of its own is taken to be meant, except in a percentage.
pub(in crate::check) fn warn_of_product(
    left: &Spanned<Expression>,
    right: &Spanned<Expression>,
    scope: &Scope,
) -> Option<ValueFinding> {
    let is_percentage = [left, right]
        .iter()
        .any(|it| matches!(it.node, Expression::Literal(Literal::Int(100))));
    let is_quotient = |side: &Spanned<Expression>| {
        find_all::<Spanned<Expression>>(side)
            .into_iter()
            .chain([side])
            .any(|part| {
                let is_named = matches!(part.node, Expression::Variable(_));
                (is_percentage || (!is_named && part.span == ungrouped(side).span))
                    && origin(part, scope) == Some(Origin::Quotient)
            })
    };
    let quotient = [left, right].into_iter().find(|side| is_quotient(side))?;
    Some(ValueFinding::EarlyDivision { at: quotient.span })
}

/// Finds a rounded quotient where a fraction is declared.
pub(in crate::check) fn warn_of_quotient(
    written: &Spanned<Expression>,
    wanted: &Type,
    scope: &Scope,
) -> Option<ValueFinding> {
    let is_rounded = *wanted == Type::Number && origin(written, scope) == Some(Origin::Quotient);
    is_rounded.then_some(ValueFinding::WholeQuotient { at: written.span })
}

fn ungrouped(mut written: &Spanned<Expression>) -> &Spanned<Expression> {
    while let Expression::Group(inner) = &written.node {
        written = inner;
    }
    written
}

/// Finds a comparison of a fraction with a rounded quotient, and an order that may have two readings.
pub(in crate::check) fn warn_of_order(
    sides: [(&Spanned<Expression>, &Type); 2],
    operator: CompareOperator,
    scope: &Scope,
) -> Option<ValueFinding> {
    use CompareOperator as O;
    let is_order = matches!(operator, O::AtLeast | O::AtMost | O::MoreThan | O::LessThan);
    let [left, right] = sides;
    // 1.9 is more than 1, and its whole part is not. Beside a larger number, such as a percentage, that hardly matters.
    let (quotient, bound) = match operator {
        O::MoreThan | O::AtMost => (left.0, right.0),
        _ => (right.0, left.0),
    };
    if is_order
        && matches!(bound.node, Expression::Literal(Literal::Int(0..10)))
        && origin(quotient, scope) == Some(Origin::Quotient)
    {
        return Some(ValueFinding::WholeQuotient { at: quotient.span });
    }
    for ((side, _), (other, its_type)) in [(right, left), (left, right)] {
        let is_declared = is_numeric(its_type) && origin(other, scope) != Some(Origin::Untyped);
        let may_be_read = matches!(its_type, Type::String | Type::Any | Type::Number);
        match origin(side, scope) {
            Some(Origin::Quotient) if may_be_read && (is_order || *its_type != Type::String) => {
                return Some(ValueFinding::WholeQuotient { at: side.span });
            }
            Some(Origin::Untyped)
                if is_order && may_be_read && !is_declared && !is_calculated(other, scope) =>
            {
                return Some(ValueFinding::FractionOrVersion { at: side.span });
            }
            _ => {}
        }
    }
    None
}

/// Whether it is the result of arithmetic, which is never a version.
fn is_calculated(written: &Spanned<Expression>, scope: &Scope) -> bool {
    match &written.node {
        Expression::Group(inner) => is_calculated(inner, scope),
        Expression::Arithmetic { .. } | Expression::Negative(_) => true,
        _ => origin(written, scope) == Some(Origin::Quotient),
    }
}

/// Finds digits around a `-` without spaces, such as `2024-01-05`.
pub(in crate::check) fn find_date(
    left: &Spanned<Expression>,
    operator: &Spanned<ArithmeticOperator>,
    right: &Spanned<Expression>,
    origins: &mut HashMap<Span, Origin>,
) -> Option<ValueFinding> {
    let (before, after) = tight_operands(left, operator, right)?;
    let is_reported = origins.get(&operator.span) == Some(&Origin::Date);
    let mut at = before.span.join(after.span);
    let mut is_date = [before, after].iter().any(|side| match &side.node {
        Expression::Literal(Literal::Spelled(plain, _)) if matches!(**plain, Literal::Int(_)) => true,
        other => matches!(
            other.plain_literal(),
            Some(Literal::Version(_) | Literal::Ratio(..))
        ),
    });
    if let Expression::Arithmetic {
        left,
        operator,
        right,
    } = &left.node
        && let Some((first, _)) = tight_operands(left, operator, right)
        && right.span == before.span
    {
        origins.insert(operator.span, Origin::Date);
        (at, is_date) = (first.span.join(at), true);
    }
    (is_date && !is_reported).then_some(ValueFinding::UnquotedDate { at })
}

/// The two literals that touch a `-`.
fn tight_operands<'w>(
    mut before: &'w Spanned<Expression>,
    operator: &Spanned<ArithmeticOperator>,
    mut after: &'w Spanned<Expression>,
) -> Option<(&'w Spanned<Expression>, &'w Spanned<Expression>)> {
    while let Expression::Arithmetic { right, .. } = &before.node {
        before = right;
    }
    while let Expression::Arithmetic { left, .. } = &after.node {
        after = left;
    }
    let is_tight = before.span.end == operator.span.start && operator.span.end == after.span.start;
    let are_literals = before.node.plain_literal().is_some() && after.node.plain_literal().is_some();
    (operator.node == ArithmeticOperator::Subtract && is_tight && are_literals).then_some((before, after))
}
