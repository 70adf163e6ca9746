//! Judges the `input=` of a command.

use super::checker::Checker;
use super::scope::Provenance;
use crate::syntax::{Expression, Template, TemplatePart, Variable};
use crate::value::Type;

/// Whether a value without a final newline may have several lines. `None` if it has one, or needs no warning.
/// A probe's output has lost its own, and `read` drops such a line.
pub(super) fn judge_unended(checker: &Checker<'_, '_>, input: &Expression) -> Option<bool> {
    let variable = match input {
        Expression::Variable(variable) => variable,
        Expression::Text(template) => match open_end(template) {
            Some(variable) => variable,
            None => {
                let text = template.with_placeholder("x");
                // A `\n` in single quotes has its own warning.
                return (!text.is_empty() && !text.ends_with('\n') && !text.ends_with("\\n"))
                    .then_some(false);
            }
        },
        Expression::Group(inner) => {
            let is_unended = match &inner.node {
                Expression::Pipeline { filters, .. } => {
                    ["join", "trim"].contains(&filters.last()?.node.name.node.as_str())
                }
                Expression::Command(_) | Expression::Name(_) | Expression::Call { .. } => true,
                _ => false,
            };
            return is_unended.then_some(true);
        }
        _ => return None,
    };
    let known = checker.known_words(variable).unwrap_or_default();
    if !known.is_empty() && known.iter().all(|it| it.ends_with('\n')) {
        return None;
    }
    let binding = checker.scope.get(&variable.name.node);
    let end = binding.and_then(|it| it.template.as_ref()?.parts.last());
    if matches!(end.map(|it| &it.node), Some(TemplatePart::Text(it)) if it.ends_with('\n')) {
        return None;
    }
    let is_text = binding.is_some_and(|it| it.kind == Type::String);
    Some(
        checker.provenance(variable) == Provenance::Measured
            || (is_text && known.is_empty())
            || known.iter().any(|it| it.contains('\n')),
    )
}

/// The value that begins the last line of a text, if that line has only values. In `"$cert$key"`, the last line of one
/// value also runs into the first of the next.
fn open_end(template: &Template) -> Option<&Variable> {
    let mut first = None;
    for part in template.parts.iter().rev() {
        match &part.node {
            TemplatePart::Variable(variable) => first = Some(variable),
            TemplatePart::Text(text) => return first.filter(|_| text.ends_with('\n')),
        }
    }
    first
}
