//! Judges the `input=` of a command.

use super::checker::Checker;
use super::command_findings::lost_in_second_shell;
use super::command_use::CommandUse;
use super::empty_values::{must_have_text, require_text};
use super::error::lost::ShellWarning;
use super::error::misleading::Misreading;
use super::number_origin::Origin;
use super::passed_command::judge_use;
use super::program::EmptyMeaning;
use super::scope::Provenance;
use super::value_flow::inside;
use crate::diagnostic::Span;
use crate::shell::{CommandText, LossKind, reads_program};
use crate::syntax::{CommandCall, Expression, Template, TemplatePart, Variable};
use crate::value::{Column, Hazard, Type};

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
    for (index, part) in template.parts.iter().enumerate() {
        let TemplatePart::Variable(variable) = &part.node else {
            continue;
        };
        // A size in a sentence is for people.
        let next = template.parts.get(index + 1).map(|it| &it.node);
        let is_prose = matches!(next, Some(TemplatePart::Text(it)) if it.starts_with([' ', '.']));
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
        if checker.is_list(variable, &binding.kind) {
            checker
                .findings
                .push_overridable(ShellWarning::ListInInput { name, at });
        } else if binding.kind == Type::Nodes && variable.fields.is_empty() {
            checker.warn_misleading(Misreading::FoldedSet, at);
        } else if checker.scope.origins.get(&binding.span) == Some(&Origin::ComputedUnit) && !is_prose {
            checker.warn_misleading(Misreading::ComputedUnit, at);
        } else if binding.kind == Type::Any && !splits_input {
            // On a line of its own, a list may be meant as a line for each item.
            let is_line = matches!(next, Some(TemplatePart::Text(it)) if it.starts_with('\n'))
                && previous.is_none_or(|it| matches!(it, TemplatePart::Text(it) if it.ends_with('\n')));
            let placement = checker.learned.placements.entry(at).or_default();
            placement.is_joined = is_line || !variable.fields.is_empty();
            placement.may_be_array = true;
        }
    }
}

fn is_command(checker: &Checker<'_, '_>, variable: &Variable) -> bool {
    let binding = checker.scope.get(&variable.name.node);
    binding.is_some_and(|it| it.kind == Type::Command)
}

/// `input=` for a shell is that shell's program, and its values are not quoted.
pub(super) fn judge_program(checker: &mut Checker<'_, '_>, call: &CommandCall) {
    let input = call.named.iter().find(|(name, _)| name.node == "input");
    let (Expression::Text(command), Some((_, input)), false) =
        (&call.command.node, input, checker.is_built_in)
    else {
        return;
    };
    if !reads_program(&checker.shell_text(command)) && !runs_its_input(&command.with_placeholder("x")) {
        return;
    }
    let Expression::Text(program) = &input.node else {
        checker.scope.flow.programs.inputs.push(input.span);
        return;
    };
    let mut warnings = Vec::from_iter(find_lost_status(&checker.shell_text(program), input.span));
    let has_pipefail = [command, program]
        .iter()
        .any(|it| checker.shell_text(it).text().contains("pipefail"));
    // The checks fit only around a whole statement, and not into a document or quotes.
    let text_at = |index: usize| match program.parts.get(index).map(|it| &it.node) {
        Some(TemplatePart::Text(text)) => text.as_str(),
        Some(TemplatePart::Variable(_)) => "x",
        None => "\n",
    };
    for (index, part) in program.parts.iter().enumerate() {
        let TemplatePart::Variable(variable) = &part.node else {
            continue;
        };
        let before = String::from_iter((0..index).map(text_at));
        let is_statement = (index == 0 || before.ends_with('\n'))
            && text_at(index + 1).starts_with('\n')
            && !before.contains("<<")
            && ['"', '\''].iter().all(|it| before.matches(*it).count() % 2 == 0);
        if is_command(checker, variable) && is_statement {
            checker
                .learned
                .placements
                .entry(part.span)
                .or_default()
                .is_input_program = true;
        } else if is_command(checker, variable) && !before.contains("<<") && !has_pipefail {
            let place = CommandUse {
                is_unchecked_input: true,
                ..CommandUse::default()
            };
            judge_use(checker, variable, &place, part.span);
        }
        warnings.extend(find_unquoted(checker, variable, part.span));
    }
    warnings
        .into_iter()
        .for_each(|it| checker.findings.push_overridable(it));
}

/// Whether a command hands its input to a shell by way of `/dev/stdin`, a pipe or a file.
fn runs_its_input(command: &str) -> bool {
    let words = Vec::from_iter(
        command
            .split_whitespace()
            .filter(|it| *it != "sudo" && !it.starts_with('-')),
    );
    let is_shell = |word: &str| ["bash", "dash", "sh"].contains(&word);
    let file = match words[..] {
        [shell, "/dev/stdin", ..] => return is_shell(shell),
        ["cat", ">", file, ..] | ["tee", file, ..] => file,
        ["cat", file, ..] => file.strip_prefix('>').unwrap_or_default(),
        _ => return false,
    };
    let is_file = |word: &str| word.trim_start_matches("./") == file.trim_start_matches("./");
    let is_piped = matches!(words[..], [.., "|", shell] if is_shell(shell));
    !file.is_empty()
        && (is_piped
            || words
                .windows(2)
                .any(|it| (is_shell(it[0]) || it[0] == "&&") && is_file(it[1])))
}

fn find_lost_status(program: &CommandText, at: Span) -> Option<ShellWarning> {
    lost_in_second_shell(program.text(), at, |kind| {
        !matches!(kind, LossKind::EarlierAnswer | LossKind::EarlierStatement)
    })
}

fn find_unquoted(checker: &Checker<'_, '_>, variable: &Variable, at: Span) -> Option<ShellWarning> {
    let mut kind = &checker.scope.get(&variable.name.node)?.kind;
    if let (Type::Row(columns), Some(field)) = (kind, variable.fields.first()) {
        kind = &Column::find(columns, &field.node)?.kind;
    }
    let is_text = matches!(
        kind,
        Type::String | Type::Path | Type::Any | Type::List(_) | Type::Secret
    );
    (is_text && checker.provenance(variable) != Provenance::Written).then(|| ShellWarning::UnquotableValue {
        name: variable.name.node.clone(),
        place: Hazard::SecondShell.describe().0,
        help: "pass it as an argument, as in `sh -s $name`, and write `\"\\$1\"` in the program",
        consequence: "As it is, that shell splits and expands it",
        at,
    })
}

pub(super) fn note_text(checker: &mut Checker<'_, '_>, text: &Template) {
    let (Some(first), Some(last), false) = (text.parts.first(), text.parts.last(), checker.is_built_in)
    else {
        return;
    };
    let unquoted = text.parts.iter().find_map(|part| match &part.node {
        TemplatePart::Variable(variable) if text.parts.len() > 1 => {
            find_unquoted(checker, variable, part.span)
        }
        _ => None,
    });
    let texts = &mut checker.scope.flow.programs.texts;
    texts.insert(first.span.join(last.span), (text.clone(), unquoted));
}

/// Judges the texts that reach a shell's `input=` through names, filters and calls.
pub(super) fn judge_named_programs(checker: &mut Checker<'_, '_>) {
    let mut programs = std::mem::take(&mut checker.scope.flow.programs);
    if programs.inputs.is_empty() {
        return;
    }
    let mut references = checker.references();
    for command in programs.commands {
        references.extract_if(inside(command), |_, _| true).for_each(drop);
        programs
            .texts
            .extract_if(inside(command), |_, _| true)
            .for_each(drop);
    }
    for written in checker.scope.flow.sources.behind(programs.inputs, &references) {
        for (at, (text, unquoted)) in programs.texts.extract_if(inside(written), |_, _| true) {
            let lost = find_lost_status(&CommandText::given(&text.with_placeholder("x"), 0), at);
            for warning in lost.into_iter().chain(unquoted) {
                checker.findings.push_overridable(warning);
            }
        }
    }
}
