//! Gives the values in a text the rules of the place where that text ends up, whichever names and calls lie on its way.

use super::argument_flow::Argument;
use super::checker::Checker;
use super::empty_values::{must_have_text, require_text};
use super::error::lost::ShellWarning;
use super::input_programs::references_outside_commands;
use super::program::EmptyMeaning;
use super::scope::Provenance;
use super::value_flow::{Destination, TextPart, inside};
use crate::diagnostic::Span;
use crate::library::show_line;
use crate::shell::ends_in_replacement;
use crate::syntax::{Template, TemplatePart};
use crate::value::{Placement, ProgramCode, Type};

/// Remembers what surrounds each value of a text.
pub(super) fn note_parts(checker: &mut Checker<'_, '_>, template: &Template) {
    if checker.is_built_in {
        return;
    }
    super::spelled_values::judge_units(checker, template);
    let text_at = |index: usize| match template.parts.get(index).map(|it| &it.node) {
        Some(TemplatePart::Text(text)) => text.as_str(),
        _ => "",
    };
    let is_word = !template.with_placeholder("").contains([' ', '\n']);
    let mut line = String::new();
    for (index, part) in template.parts.iter().enumerate() {
        let TemplatePart::Variable(variable) = &part.node else {
            line += text_at(index);
            line.drain(..line.rfind('\n').map_or(0, |at| at + 1));
            continue;
        };
        let (before, after) = (text_at(index.wrapping_sub(1)), text_at(index + 1));
        if let Some(binding) = checker.scope.get(&variable.name.node) {
            let is_text = matches!(binding.kind, Type::String | Type::Path | Type::Any | Type::Row(_));
            let is_open = binding.kind == Type::Any && !checker.is_list(variable, &binding.kind);
            let is_unseen =
                binding.kind == Type::Secret || (is_text && binding.provenance != Provenance::Written);
            let is_sign = |it: char| !it.is_whitespace() && it != '\0';
            let found = TextPart {
                declared: binding.span,
                quoting: place_in_line(&line).filter(|_| is_unseen),
                ends_quotes: !is_unseen
                    && place_in_line(&line) == Some(ProgramCode::DoubleQuotes)
                    && checker
                        .known_words(variable)
                        .unwrap_or_default()
                        .iter()
                        .any(|it| it.replace("\\\"", "").contains('"')),
                is_replacement: is_text && is_unseen && ends_in_replacement(&line),
                is_measured_in_line: is_text
                    && binding.provenance == Provenance::Measured
                    && (line.contains(is_sign)
                        || after.split('\n').next().is_some_and(|it| it.contains(is_sign))),
                may_be_empty: binding.may_be_empty,
                is_in_word: is_word && template.parts.len() > 1,
                is_alone_on_line: after.starts_with('\n') && (index == 0 || before.ends_with('\n')),
                is_open,
                is_in_filter: !checker.rows.is_empty(),
                is_field: !variable.fields.is_empty(),
                is_inner_list: variable.full_name() == "it"
                    && matches!(binding.kind, Type::List(_) | Type::Nodes),
                may_be_row: matches!(binding.kind, Type::Any | Type::Row(_) | Type::List(_))
                    && !checker.scope.is_table(variable),
                is_in_report: !is_word && variable.fields.is_empty() && variable.name.node != "it",
            };
            checker.scope.flow.texts.parts.entry(part.span).or_insert(found);
        }
        line.push('\0');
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

/// Remembers a value from JSON that is read as a `string`, and so loses its type.
pub(super) fn note_conversion(checker: &mut Checker<'_, '_>, at: Span, kind: &Type, wanted: &Type) {
    if *kind == Type::Any && *wanted == Type::String && !checker.is_built_in {
        checker.scope.flow.texts.conversions.insert(at);
    }
}

/// Notes where the value that is written at this place goes.
pub(super) fn note_destination(checker: &mut Checker<'_, '_>, destination: Destination, at: Span) {
    if !checker.is_built_in {
        checker
            .scope
            .flow
            .texts
            .destinations
            .entry(destination)
            .or_default()
            .push(at);
    }
}

/// The same for a value in a command.
pub(super) fn note_argument(checker: &mut Checker<'_, '_>, placement: &Placement, command: &str, at: Span) {
    let destination = if !placement.doubts_bool && !command.contains(" | ") {
        Destination::Screen
    } else if command
        .split(|it: char| !it.is_alphanumeric())
        .any(|it| it == "sed")
    {
        Destination::Sed
    } else {
        Destination::Argument
    };
    note_destination(checker, destination, at);
}

/// The words of an input for `xargs` become arguments, and so may be paths.
pub(super) fn note_split_input(checker: &mut Checker<'_, '_>, template: &Template) {
    for pair in template.parts.windows(2) {
        let variable = match (&pair[0].node, &pair[1].node) {
            (TemplatePart::Text(text), TemplatePart::Variable(it)) if text.ends_with('/') => it,
            (TemplatePart::Variable(it), TemplatePart::Text(text)) if text.starts_with('/') => it,
            _ => continue,
        };
        if !checker.is_built_in && must_have_text(checker, variable) {
            require_text(checker, variable, EmptyMeaning::WidensText);
        }
    }
}

pub(super) fn place_parts(checker: &mut Checker<'_, '_>) {
    let mut texts = std::mem::take(&mut checker.scope.flow.texts);
    // A call may write an empty text out.
    let arguments = checker.scope.flow.arguments.iter();
    texts.may_be_empty.extend(
        arguments
            .filter(|it| matches!(it.1, Argument::Written))
            .map(|it| it.0),
    );
    for part in texts.parts.values_mut() {
        part.may_be_empty |= texts.may_be_empty.contains(&part.declared);
    }
    let (names, references) = (checker.references(), references_outside_commands(checker));
    for (destination, places) in texts.destinations {
        let sources = &checker.scope.flow.sources;
        let is_in_command = matches!(
            destination,
            Destination::Screen | Destination::Argument | Destination::Sed
        );
        let first = if is_in_command { &names } else { &references };
        let declared = places.iter().flat_map(|it| first.range(inside(*it)));
        let behind = sources.behind(
            declared.flat_map(|it| sources.of(*it.1)).copied().collect(),
            &references,
        );
        let direct = places.iter().map(|it| (*it, true));
        for (written, is_direct) in direct.chain(behind.into_iter().map(|it| (it, false))) {
            for (at, part) in texts.parts.range(inside(written)) {
                place_part(checker, *at, part, destination, is_direct);
            }
            if !matches!(destination, Destination::Screen | Destination::Comparison) {
                for at in texts.conversions.range(inside(written)) {
                    let name = show_line(checker.declared.hints.text_at(*at).unwrap_or_default());
                    checker.learned.conversions.insert(*at, name);
                }
            }
        }
        // The text in a `where` is not a part of its result.
        for at in places.iter().filter(|_| destination == Destination::Comparison) {
            texts
                .parts
                .extract_if(inside(*at), |_, it| it.is_in_filter)
                .for_each(drop);
        }
    }
}

fn place_part(
    checker: &mut Checker<'_, '_>,
    at: Span,
    part: &TextPart,
    destination: Destination,
    is_direct: bool,
) {
    let is_data = match destination {
        Destination::Screen | Destination::Comparison => part.is_in_word,
        // `"report: $table"` is meant for people.
        _ => !part.is_in_report,
    };
    if part.may_be_row && (is_direct || is_data) && destination != Destination::LaterLine {
        checker.learned.rowless.insert(at);
    }
    if destination == Destination::Screen {
        return;
    }
    checker.scope.flow.uses.push((part.declared, at));
    let placement = checker.learned.placements.entry(at).or_default();
    placement.is_in_line = true;
    placement.doubts_edges |= part.is_measured_in_line;
    if destination == Destination::Comparison {
        placement.needs_bare_line |= part.is_measured_in_line && part.is_in_word;
        placement.doubts_bool |= part.is_open && part.is_in_word;
        return;
    }
    if part.ends_quotes {
        checker
            .findings
            .push_overridable(ShellWarning::EndedQuotes { at });
    }
    placement.doubts_empty |= part.is_measured_in_line && !part.may_be_empty;
    placement.doubts_items |= part.is_measured_in_line;
    placement.doubts_bool |= part.is_open;
    placement.doubts_list |= (part.is_open || part.is_inner_list) && destination != Destination::Words;
    match destination {
        Destination::Sed | Destination::LaterLine if part.is_replacement => {
            placement.code = Some(ProgramCode::Replacement);
            placement.refuses_ampersand |= part.is_measured_in_line && destination == Destination::Sed;
        }
        _ => placement.code = placement.code.or(part.quoting),
    }
    if destination == Destination::Input && is_direct && part.is_open && !part.is_in_filter {
        // On a line of its own, a list may be meant as a line for each item.
        placement.is_joined |= part.is_alone_on_line || part.is_field;
        placement.may_be_array = true;
    }
}
