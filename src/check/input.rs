//! Judges the `input=` of a command.

use super::checker::Checker;
use super::empty_values::{must_have_text, require_text};
use super::program::EmptyMeaning;
use super::scope::{Provenance, Role};
use crate::syntax::{Expression, Template, TemplatePart, Variable};
use crate::value::{ProgramCode, Type};

/// Whether a value without a final newline may have several lines. `None` if it has one, or needs no warning.
/// A probe's output has lost its own, and `read` drops such a line.
pub(super) fn judge_unended(checker: &Checker<'_, '_>, input: &Expression) -> Option<bool> {
    let variable = match input {
        Expression::Variable(variable) => variable,
        Expression::Text(template) => open_end(template)?,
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

/// A list in the text of `input=` becomes one line of words. Only the run knows whether a value from JSON is one.
/// With `splits_input`, the words become arguments, and so may be paths.
pub(super) fn judge_input_values(checker: &mut Checker<'_, '_>, template: &Template, splits_input: bool) {
    if checker.is_built_in {
        return;
    }
    let mut line = String::new();
    for (index, part) in template.parts.iter().enumerate() {
        let variable = match &part.node {
            TemplatePart::Variable(variable) => variable,
            TemplatePart::Text(text) => {
                line += text;
                line.drain(..line.rfind('\n').map_or(0, |at| at + 1));
                continue;
            }
        };
        let code = place_in_line(&line);
        let is_in_line = line.contains(|it: char| !it.is_whitespace() && it != '\0');
        line.push('\0');
        let next = template.parts.get(index + 1).map(|it| &it.node);
        let (name, at) = (variable.name.node.clone(), part.span);
        let previous = template.parts.get(index.wrapping_sub(1)).map(|it| &it.node);
        let touches_folder = matches!(previous, Some(TemplatePart::Text(it)) if it.ends_with('/'))
            || matches!(next, Some(TemplatePart::Text(it)) if it.starts_with('/'));
        if splits_input && touches_folder && must_have_text(checker, variable) {
            require_text(checker, variable, EmptyMeaning::WidensText);
        }
        let Some(binding) = checker.scope.get(&name) else {
            continue;
        };
        if code.is_some() && binding.kind == Type::Secret {
            checker.learned.placements.entry(at).or_default().code = code;
        }
        if (code.is_some() || is_in_line)
            && binding.provenance != Provenance::Written
            && matches!(binding.kind, Type::String | Type::Path | Type::Any | Type::Row(_))
        {
            let placement = checker.learned.placements.entry(at).or_default();
            // A verb may well get an empty text on purpose.
            let is_doubted =
                is_in_line && binding.provenance == Provenance::Measured && binding.role != Role::Parameter;
            (placement.code, placement.is_in_line) = (code, true);
            (
                placement.doubts_empty,
                placement.doubts_edges,
                placement.doubts_items,
            ) = (is_doubted, is_doubted, is_doubted);
        }
        if binding.kind == Type::Any && !splits_input && !checker.is_list(variable, &binding.kind) {
            // On a line of its own, a list may be meant as a line for each item.
            let is_line = matches!(next, Some(TemplatePart::Text(it)) if it.starts_with('\n'))
                && previous.is_none_or(|it| matches!(it, TemplatePart::Text(it) if it.ends_with('\n')));
            let placement = checker.learned.placements.entry(at).or_default();
            placement.is_joined = is_line || !variable.fields.is_empty();
            placement.may_be_array = true;
            placement.doubts_bool = true;
        }
    }
}

/// What surrounds a value that follows this start of a line.
fn place_in_line(start: &str) -> Option<ProgramCode> {
    if start.matches('"').count() % 2 == 1 {
        return Some(ProgramCode::DoubleQuotes);
    }
    let is_apostrophe = start
        .rsplit_once('\'')
        .is_some_and(|it| it.0.ends_with(char::is_lowercase));
    if start.matches('\'').count() % 2 == 1 && !is_apostrophe {
        return Some(ProgramCode::SingleQuotes);
    }
    (!start.is_empty() && start.trim().is_empty()).then_some(ProgramCode::Indentation)
}
