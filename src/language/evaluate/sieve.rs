//! Rules rows out by one cell. The guards of each host pick its few rows out of a whole pool's table.

use super::{Context, Frame, Polarity};
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{CompareOperator, Expression, TemplatePart, is_written_text};
use crate::value::{Row, Truth, Value, has_mask};

/// The comparison that a condition begins with, where its right side is the same for all rows.
pub(super) struct Sieve<'w> {
    column: &'w str,
    operator: CompareOperator,
    value: Value,
    polarity: Polarity,
    at: Span,
}

impl<'w> Sieve<'w> {
    pub fn of(
        context: &Context<'_>,
        frame: &Frame,
        condition: &'w Spanned<Expression>,
        polarity: Polarity,
    ) -> Option<Sieve<'w>> {
        match &condition.node {
            Expression::Group(first) | Expression::And(first, _) => {
                Sieve::of(context, frame, first, polarity)
            }
            Expression::Compare {
                left,
                operator,
                right,
            } if ignores_rows(&right.node)
                && !context.program.exceptions.contains(&right.span)
                && !(context.program.refusals.contains(&operator.span) && is_written_text(&right.node)) =>
            {
                let Expression::Name(column) = &left.node else {
                    return None;
                };
                Some(Sieve {
                    column,
                    operator: operator.node,
                    value: context.evaluate(frame, right).ok()?,
                    polarity,
                    at: condition.span,
                })
            }
            _ => None,
        }
    }

    /// Whether the whole condition is surely false for this row.
    pub fn rules_out(&self, context: &Context<'_>, row: &Row) -> bool {
        match (row.get(self.column), self.operator, &self.value) {
            (Some(Value::Text(cell)), CompareOperator::Is, Value::Text(text))
                if super::compare::truth_of(text).is_none() && !has_mask(cell) && !has_mask(text) =>
            {
                crate::value::bare_text(cell) != crate::value::bare_text(text)
            }
            (Some(cell), operator, value) => {
                context.compare_at(cell, operator, value, self.polarity, self.at) == Ok(Truth::No)
            }
            (None, ..) => false,
        }
    }
}

fn ignores_rows(expression: &Expression) -> bool {
    match expression {
        Expression::Literal(_) => true,
        Expression::Variable(variable) => variable.name.node != "it",
        Expression::Text(template) => template.parts.iter().all(|part| match &part.node {
            TemplatePart::Text(_) => true,
            TemplatePart::Variable(variable) => variable.name.node != "it",
        }),
        _ => false,
    }
}
