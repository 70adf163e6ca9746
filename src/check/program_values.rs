//! Gives a program that reaches a shell as plain text the warnings that it would get as a command.

use super::checker::Checker;
use super::error::misleading::Misreading;
use super::misleading_shell::misread_value;
use super::scope::Provenance;
use super::traced_values::note_truth_test;
use super::value_flow::{ProgramText, ProgramValue};
use crate::diagnostic::Span;
use crate::shell::place_values;
use crate::syntax::{Template, TemplatePart, Variable};
use crate::value::{Column, Type};

pub(super) fn read_program(checker: &Checker<'_, '_>, template: &Template) -> ProgramText {
    let text = checker.shell_text(template);
    // The default of a setting stands in the text without a mark.
    let mut marks = text.marks().into_iter().peekable();
    let mut values = Vec::new();
    for part in &template.parts {
        if let TemplatePart::Variable(variable) = &part.node
            && marks.next_if(|it| it.2 == part.span).is_some()
        {
            values.push(read_value(checker, variable, part.span));
        }
    }
    ProgramText { text, values }
}

fn read_value(checker: &Checker<'_, '_>, variable: &Variable, at: Span) -> ProgramValue {
    let binding = checker.scope.get(&variable.name.node);
    let mut kind = binding.map(|it| &it.kind);
    if let (Some(Type::Row(columns)), Some(field)) = (kind, variable.fields.first()) {
        kind = Column::find(columns, &field.node).map(|it| &it.kind);
    }
    let is_text = matches!(
        kind,
        Some(Type::String | Type::Path | Type::Any | Type::List(_) | Type::Secret)
    );
    ProgramValue {
        name: variable.name.node.clone(),
        at,
        declared: binding.map(|it| it.span),
        kind: kind.cloned().unwrap_or(Type::String),
        texts: checker.texts_of(variable),
        may_need_quotes: is_text && checker.provenance(variable) != Provenance::Written,
    }
}

/// Warns of the values that need no quotes, and still mean something else in their places.
pub(super) fn judge_plain_values(checker: &mut Checker<'_, '_>, program: &ProgramText) {
    let source = program.text.text();
    let places = place_values(&program.text).into_iter().zip(program.text.marks());
    for (((_, placement), (mark, offset, _)), value) in places.zip(&program.values) {
        if let Some(declared) = value.declared {
            note_truth_test(checker, declared, &placement, source);
        }
        // Outside of quotes, such a value has a warning of its own.
        if value.may_need_quotes && placement.hazard.is_none() {
            continue;
        }
        let is_descriptor =
            placement.may_become_syntax && source[offset + mark.len_utf8()..].starts_with(['<', '>']);
        let misreading = match misread_value(&placement, (&value.kind, true, false), &value.texts, source) {
            _ if placement.follows_name || is_descriptor => Misreading::TouchesSyntax,
            // The others are about the quotes, which this text does not get.
            Some(
                it @ (Misreading::BoolAsYes
                | Misreading::EmptyInPath
                | Misreading::TouchesSyntax
                | Misreading::UnitInAwk),
            ) => it,
            _ => continue,
        };
        checker.findings.push_overridable(misreading.at(value.at));
    }
}
