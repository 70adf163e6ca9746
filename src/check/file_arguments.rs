//! Judges the arguments of `copy` and `fetch`.

use super::checker::Checker;
use super::empty_values::require_text;
use super::error::misleading::Misreading;
use super::program::EmptyMeaning;
use super::scope::{Provenance, Role};
use crate::syntax::{Expression, TemplatePart, Variable, VerbCall, find_all};
use crate::value::ProgramCode;

/// `copy` takes an empty `mode=` or `owner=` for none, and `fetch` an empty folder for the root.
pub(super) fn judge_file_arguments(checker: &mut Checker<'_, '_>, call: &VerbCall) {
    if checker.is_built_in || !["copy", "fetch"].contains(&call.name.node.as_str()) {
        return;
    }
    if let [from, _, to] = &call.arguments.positional[..] {
        super::traced_values::note_use(checker, super::value_flow::Use::Amount, to);
        if call.name.node == "fetch" {
            note_fetched_path(checker, &from.node);
        }
        let [from, to] = [from, to].map(|it| super::listed_words::constant_text(&it.node));
        checker.scope.flow.programs.moved_files.extend(from.zip(to));
    }
    for value in &call.arguments.positional {
        if checker
            .declared
            .hints
            .text_at(value.span)
            .is_some_and(super::misleading::has_quoted_dollar)
        {
            checker.warn_misleading(Misreading::DollarInFileName, value.span);
        }
        if matches!(value.node, Expression::Variable(_) | Expression::Text(_)) {
            for variable in find_all::<Variable>(value) {
                if checker.provenance(variable) == Provenance::Measured {
                    checker.learned.one_line.insert(variable.name.span);
                }
            }
        }
        if let Expression::Variable(variable) = &value.node {
            require_text(checker, variable, EmptyMeaning::NamesAnotherFile);
        }
    }
    for (_, value) in &call.arguments.named {
        // A verb may pass on its own default.
        if let Expression::Variable(variable) = &value.node
            && checker
                .scope
                .get(&variable.name.node)
                .is_some_and(|it| it.role != Role::Parameter)
            && checker.provenance(variable) == Provenance::Measured
        {
            require_text(checker, variable, EmptyMeaning::KeepsDefault);
        }
    }
}

/// A measured value in the path of a `fetch` is a name, whatever pattern stands around it.
fn note_fetched_path(checker: &mut Checker<'_, '_>, path: &Expression) {
    let Expression::Text(template) = path else { return };
    if !template.with_placeholder("").contains(['*', '?', '[']) {
        return;
    }
    for part in &template.parts {
        if matches!(&part.node, TemplatePart::Variable(it) if checker.provenance(it) == Provenance::Measured)
        {
            let placement = checker.learned.placements.entry(part.span).or_default();
            (placement.is_in_line, placement.code) = (true, Some(ProgramCode::Pattern));
        }
    }
}
