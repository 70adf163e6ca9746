//! Judges the texts that become a shell's program through `input=` or a file. Nothing quotes the values in them.

use std::collections::BTreeMap;

use super::checker::Checker;
use super::command_findings::lost_in_second_shell;
use super::command_use::CommandUse;
use super::error::lost::ShellWarning;
use super::error::misleading::Misreading;
use super::listed_words::constant_text;
use super::misleading_shell::expects_true;
use super::passed_command::{bound_values, judge_use};
use super::program_values::{judge_plain_values, read_program};
use super::script_files::ScriptFile;
use super::shell_variables::find_hidden_value;
use super::value_flow::inside;
use crate::diagnostic::Span;
use crate::shell::{
    LossKind, find_script_files, is_script, needs_bash, place_values, reads_program, relays_input,
    sh_reads_program, shell_options, swallows_lines, swallows_program,
};
use crate::syntax::{CommandCall, Expression, Template, TemplatePart, Variable};
use crate::value::{Hazard, Type};

fn is_command(checker: &Checker<'_, '_>, variable: &Variable) -> bool {
    let binding = checker.scope.get(&variable.name.node);
    binding.is_some_and(|it| it.kind == Type::Command)
}

/// `input=` for a shell is that shell's program, and its values are not quoted.
pub(super) fn judge_program(checker: &mut Checker<'_, '_>, call: &CommandCall) {
    checker.scope.flow.programs.commands.push(call.command.span);
    let (Expression::Text(command), false) = (&call.command.node, checker.is_built_in) else {
        return;
    };
    let text = checker.shell_text(command);
    if swallows_lines(&text) {
        let at = call.command.span;
        checker
            .findings
            .push_overridable(ShellWarning::SwallowedInput { at });
    }
    let mut values = bound_values(checker, command).into_iter();
    let bool_argument = values.find(|it| it.1 == Type::Bool).map(|it| it.2);
    let files = find_script_files(&text);
    let mut unquoted = Vec::new();
    if !files.written.is_empty() {
        unquoted.extend(read_program(checker, command).unquoted());
    }
    let programs = &mut checker.scope.flow.programs;
    for (file, at) in files.written {
        // The rules for a second shell cover a script that its own command runs.
        if !files.run.contains(&file) {
            let values = unquoted.iter().filter(|it| it.1 == at);
            programs
                .saved_values
                .extend(values.map(|it| (file.clone(), it.clone())));
        }
    }
    programs.run_files.extend(files.run);
    programs.moved_files.extend(files.moved);
    if let Some((_, written)) = call.named.iter().find(|(name, _)| name.node == "input-file")
        && let Some(file) = constant_text(&written.node)
    {
        if reads_program(&text) {
            checker.learned.script_files.push(ScriptFile {
                path: file.clone(),
                command: text.clone(),
                at: written.span,
                bool_argument,
            });
        }
        programs
            .moved_files
            .extend(files.filled.iter().map(|it| (file.clone(), it.clone())));
        if files.runs_input || reads_program(&text) {
            programs.run_files.push(file);
        }
    }
    let Some((_, input)) = call.named.iter().find(|(name, _)| name.node == "input") else {
        return;
    };
    if !reads_program(&text) && !files.runs_input {
        if let Expression::Text(script) = &input.node
            && let Some(line) = script.with_placeholder("x").lines().next()
            && line.starts_with("#!")
            && line.split(' ').any(|it| it.ends_with("sh"))
        {
            programs.run_files.extend(files.filled.iter().cloned());
        }
        programs
            .saved_inputs
            .extend(files.filled.into_iter().map(|it| (it, input.span)));
        if relays_input(&text) {
            let may_need_quotes = match &input.node {
                Expression::Text(lines) => read_program(checker, lines).unquoted().next().is_some(),
                _ => true,
            };
            if may_need_quotes {
                checker.warn_misleading(Misreading::ReachesSecondShell, input.span);
            }
        }
        return;
    }
    let Expression::Text(program) = &input.node else {
        checker.scope.flow.programs.inputs.push(input.span);
        return;
    };
    let read = read_program(checker, program);
    let with_options = format!("{}{}", shell_options(&text), read.text.text());
    let mut warnings = Vec::from_iter(find_loss(&with_options, input.span));
    let unquoted = read.values.iter().filter(|it| it.may_need_quotes);
    warnings.extend(unquoted.map(|it| warn_of_argument((it.name.clone(), it.at))));
    // The command may hand such a variable on, as in `env name=$name sh`.
    let is_passed = |name: &String| text.text().contains(&format!("{name}="));
    let hidden = find_hidden_value(checker, read.text.text(), false).filter(|it| !is_passed(it));
    warnings.extend(hidden.map(|name| ShellWarning::EscapedValue { name, at: input.span }));
    judge_plain_values(checker, &read);
    if let Some(at) = bool_argument.filter(|_| expects_true(read.text.text())) {
        checker.warn_misleading(Misreading::BoolAsYes, at);
    }
    let has_pipefail = text.text().contains("pipefail") || read.text.text().contains("pipefail");
    let is_input_of_sh = sh_reads_program(&text);
    if is_input_of_sh
        && needs_bash(read.text.text())
        && !read.values.iter().any(|it| it.kind == Type::Command)
    {
        checker.warn_misleading(Misreading::BashForSh, input.span);
    }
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
            && ['"', '\''].iter().all(|it| before.matches(*it).count() % 2 == 0);
        if !is_command(checker, variable) || before.contains("<<") {
            continue;
        }
        if is_statement {
            let placement = checker.learned.placements.entry(part.span).or_default();
            placement.is_input_program = true;
        }
        let place = CommandUse {
            is_unchecked_input: !is_statement && !has_pipefail,
            is_input_of_sh,
            ..CommandUse::default()
        };
        judge_use(checker, variable, &place, part.span);
    }
    warnings
        .into_iter()
        .for_each(|it| checker.findings.push_overridable(it));
}

fn find_loss(program: &str, at: Span) -> Option<ShellWarning> {
    if swallows_program(program) {
        return Some(ShellWarning::SwallowedInput { at });
    }
    lost_in_second_shell(program, at, |kind| {
        !matches!(kind, LossKind::EarlierAnswer | LossKind::EarlierStatement)
    })
}

fn warn_of_argument(value: (String, Span)) -> ShellWarning {
    warn_of_value(
        value,
        "pass it as an argument, as in `sh -s $name`, and write `\"\\$1\"` in the program",
    )
}

fn warn_of_value((name, at): (String, Span), help: &'static str) -> ShellWarning {
    ShellWarning::UnquotableValue {
        name,
        place: Hazard::SecondShell.describe().0,
        help,
        consequence: "As it is, that shell splits and expands it",
        at,
    }
}

pub(super) fn note_text(checker: &mut Checker<'_, '_>, text: &Template) {
    let (Some(first), Some(last), false) = (text.parts.first(), text.parts.last(), checker.is_built_in)
    else {
        return;
    };
    let program = read_program(checker, text);
    let texts = &mut checker.scope.flow.programs.texts;
    texts.insert(first.span.join(last.span), program);
}

/// Where each name is declared. What a command prints is not made of the names and texts in it, so those are dropped.
pub(super) fn references_outside_commands(checker: &mut Checker<'_, '_>) -> BTreeMap<Span, Span> {
    let mut references = checker.references();
    let programs = &mut checker.scope.flow.programs;
    for command in &programs.commands {
        references
            .extract_if(inside(*command), |_, _| true)
            .for_each(drop);
        let texts = programs.texts.extract_if(inside(*command), |_, _| true);
        texts.for_each(drop);
    }
    references
}

/// Judges the texts that reach a shell through names, filters, calls and files.
pub(super) fn judge_named_programs(checker: &mut Checker<'_, '_>) {
    const SAVED_HELP: &str = "give it to the script as an argument, and write `\"\\$1\"` there";
    let programs = &mut checker.scope.flow.programs;
    let mut run = std::mem::take(&mut programs.run_files);
    for (from, to) in programs.moved_files.drain(..).rev() {
        if is_script(&to, &run) {
            run.push(from);
        }
    }
    programs.saved_inputs.retain(|(file, _)| is_script(file, &run));
    let mut warnings = Vec::new();
    for (_, value) in programs
        .saved_values
        .drain(..)
        .filter(|it| is_script(&it.0, &run))
    {
        warnings.push(warn_of_value(value, SAVED_HELP));
    }
    if !programs.inputs.is_empty() || !programs.saved_inputs.is_empty() {
        let references = references_outside_commands(checker);
        let (sources, programs) = (&checker.scope.flow.sources, &checker.scope.flow.programs);
        let sent = programs.texts_behind(&programs.inputs, sources, &references);
        let saved = Vec::from_iter(programs.saved_inputs.iter().map(|(_, at)| *at));
        let saved = programs.texts_behind(&saved, sources, &references);
        for (at, program) in sent {
            warnings.extend(find_loss(program.text.text(), at));
            warnings.extend(program.unquoted().take(1).map(warn_of_argument));
            judge_plain_values(checker, &program);
        }
        for (_, program) in saved {
            judge_plain_values(checker, &program);
            // Whoever writes a script writes its quotes, too.
            let placements = place_values(&program.text);
            let is_bare = |at: &Span| placements.iter().any(|it| it.0 == *at && it.1.hazard.is_none());
            let bare = program.unquoted().find(|(_, at)| is_bare(at));
            warnings.extend(bare.map(|it| warn_of_value(it, SAVED_HELP)));
        }
    }
    for warning in warnings {
        checker.findings.push_overridable(warning);
    }
}
