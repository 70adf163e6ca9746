//! Follows a quotient, an untyped literal or a sorted list to its use.

use super::scope::{Origin, Role, Scope};
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{Block, Expression, FilterCall, Statement};

/// What is known of a value beyond its type.
pub(super) fn origin(written: &Spanned<Expression>, scope: &Scope) -> Option<Origin> {
    let at = match &written.node {
        Expression::Group(inner) => return origin(inner, scope),
        Expression::On(on) if on.any => return origin_of_block(&on.body, scope),
        Expression::Locally(body) => return origin_of_block(body, scope),
        Expression::Literal(literal) => {
            // Both readings of `5.0` agree with everything.
            let is_fraction = literal.value().decimal()?.scale() > 0 && literal.value().is_untyped();
            return is_fraction.then_some(Origin::Untyped);
        }
        Expression::Pipeline { source, filters } => {
            return find_order(source, filters, scope).map(Origin::Ordered);
        }
        Expression::Arithmetic { operator, .. } => operator.span,
        Expression::Variable(variable) if variable.fields.is_empty() => scope.get(&variable.name.node)?.span,
        _ => return None,
    };
    scope.origins.get(&at).copied()
}

/// Lets a `let` pass on where its value comes from.
pub(super) fn remember(name: &Spanned<String>, value: &Spanned<Expression>, scope: &mut Scope) {
    let origin = origin(value, scope).or(may_bring_order(value, scope).then_some(Origin::Passed));
    scope.origins.extend(origin.map(|it| (name.span, it)));
}

/// Whether a value may be a list that was sorted elsewhere.
pub(super) fn may_bring_order(written: &Spanned<Expression>, scope: &Scope) -> bool {
    match &written.node {
        Expression::Command(_) | Expression::Text(_) | Expression::List(_) | Expression::Literal(_) => false,
        Expression::Group(inner) => may_bring_order(inner, scope),
        Expression::Pipeline { source, filters } => {
            let reads_text = |it: &Spanned<FilterCall>| {
                ["lines", "split", "match", "columns", "json", "csv"].contains(&it.node.name.node.as_str())
            };
            !filters.iter().any(reads_text) && may_bring_order(source, scope)
        }
        Expression::Variable(variable) => scope
            .get(&variable.name.node)
            .is_none_or(|it| it.role != Role::Value || scope.origins.get(&it.span) == Some(&Origin::Passed)),
        _ => true,
    }
}

/// A block has the value of its last statement.
fn origin_of_block(body: &Block, scope: &Scope) -> Option<Origin> {
    let Statement::Value(last) = &body.last()?.node else {
        return None;
    };
    let Expression::Variable(variable) = &last.node else {
        return origin(last, scope);
    };
    // The names of the block have left the scope.
    let own = body.iter().find_map(|statement| match &statement.node {
        Statement::Let { name, .. } if name.node == variable.name.node => Some(name.span),
        _ => None,
    });
    match own {
        Some(at) if variable.fields.is_empty() => scope.origins.get(&at).copied(),
        _ => origin(last, scope),
    }
}

/// The `sort` that has given a list its order, or else a `reverse`.
pub(super) fn find_order(
    source: &Spanned<Expression>,
    filters: &[Spanned<FilterCall>],
    scope: &Scope,
) -> Option<Span> {
    let mut reverse = None;
    for filter in filters.iter().rev() {
        match filter.node.name.node.as_str() {
            "sort" => return Some(filter.span),
            "reverse" => reverse = Some(filter.span),
            "get" | "each" | "where" | "unique" | "known" => {}
            _ => return reverse,
        }
    }
    match origin(source, scope) {
        Some(Origin::Ordered(at)) => Some(at),
        _ => reverse,
    }
}
