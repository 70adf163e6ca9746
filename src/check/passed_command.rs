//! Judges a value of type `command` by the place where it will run.

use std::collections::HashMap;

use super::checker::Checker;
use super::command_use::CommandUse;
use super::error::misleading::Misreading;
use super::listed_words::{constant_text, listed_words};
use super::program::FactDefinition;
use super::scope::{Provenance, Role};
use crate::diagnostic::{Span, Spanned};
use crate::shell::{CommandText, echoes_data, place_values};
use crate::syntax::{Expression, FilterForm, Statement, Template, TemplatePart, Variable, find_all};
use crate::value::{Echo, Placement, Type, quote};

/// The values of a command text, each with its type and its place.
type Values<'t> = [(&'t Variable, Type, Span)];

/// Most places of one command text that are judged, and most commands at each.
pub(super) const MOST_PLACES: usize = 8;

/// The placement of each value. A value that is a command, or names the program, is also judged at its place.
pub(super) fn place_all(
    checker: &mut Checker<'_, '_>,
    text: &CommandText,
    values: &Values<'_>,
    is_question: bool,
) -> Vec<(Span, Placement)> {
    // The default of a list may start a second shell.
    let mut with_defaults = text.clone();
    for (variable, _, at) in values.iter().filter(|it| matches!(it.1, Type::List(_))) {
        let parameter = checker
            .declared
            .parameters
            .iter()
            .find(|it| it.name == variable.name.node);
        if let Some(words) =
            parameter.and_then(|it| listed_words(it.default.as_ref()?, &constant_text, &|_| None))
        {
            with_defaults.set_value(*at, words.to_vec());
        }
    }
    let mut placements = place_values(&with_defaults);
    let by_place =
        HashMap::<Span, _>::from_iter(values.iter().map(|(variable, kind, at)| (*at, (*variable, kind))));
    let marks = text.marks();
    let is_text = |at: &Span| {
        by_place
            .get(at)
            .is_some_and(|(variable, kind)| may_need_quotes(checker, variable, kind))
    };
    let texts = Vec::from_iter(
        marks
            .iter()
            .filter(|(.., at)| is_text(at))
            .map(|(mark, ..)| *mark),
    );
    let mut programs = Vec::new();
    for ((mark, offset, at), (_, placement)) in marks.iter().zip(&mut placements) {
        placement.is_inner_command = !checker.is_built_in
            && by_place.get(at).is_some_and(|it| *it.1 == Type::Command)
            && text.text().trim().len() > mark.len_utf8();
        if let Some((variable, kind)) = by_place.get(at)
            && (**kind == Type::Command || *offset == 0)
            && placement.hazard.is_none()
        {
            programs.push(((mark, offset, at), (variable, *kind), placement));
        }
    }
    for ((mark, offset, at), (variable, kind), placement) in programs.into_iter().take(MOST_PLACES) {
        let word_before = text.text()[..*offset]
            .trim_end_matches(' ')
            .rsplit([' ', '\n'])
            .next();
        let place = CommandUse {
            follows_assignment: placement.may_become_syntax
                && !placement.is_statement
                && word_before.is_some_and(|it| it.contains('=') && !it.ends_with([';', '&', '('])),
            before: text.text()[..*offset].to_owned(),
            after: text.text()[offset + mark.len_utf8()..].to_owned(),
            texts: texts.clone(),
            usage: checker.usage,
            is_braced: placement.is_statement,
            is_wrapped: placement.is_wrapped,
            is_argument: !placement.is_statement && !placement.may_become_syntax && !placement.is_wrapped,
            is_shown: placement.is_assigned || placement.echo == Echo::Plain,
            meets_login_shell: placement.meets_login_shell,
            is_one_word: *kind != Type::Command,
            is_question,
            is_data: placement.is_data || (placement.is_assigned && text.text()[..*offset].ends_with('=')),
            is_printed_for_use: placement.is_printed_for_use,
            ..CommandUse::default()
        };
        judge_use(checker, variable, &place, *at);
        placement.is_whole_command = *kind == Type::Command && place.is_whole();
    }
    placements
}

pub(super) fn may_need_quotes(checker: &Checker<'_, '_>, variable: &Variable, kind: &Type) -> bool {
    matches!(kind, Type::String | Type::Path | Type::Any | Type::List(_))
        && variable.name.node != "node"
        && checker.provenance(variable) != Provenance::Written
}

/// The values of a text that have a name in the scope, each with its type and its place.
pub(super) fn bound_values<'t>(
    checker: &Checker<'_, '_>,
    template: &'t Template,
) -> Vec<(&'t Variable, Type, Span)> {
    let mut values = Vec::new();
    for part in &template.parts {
        if let TemplatePart::Variable(variable) = &part.node {
            let binding = checker
                .scope
                .get(&variable.name.node)
                .filter(|_| variable.fields.is_empty());
            values.push((
                variable,
                binding.map_or(Type::Any, |it| it.kind.clone()),
                part.span,
            ));
        }
    }
    values
}

/// In parentheses, in a list and for a fact, the values of a command have never had quotes. Some are meant as several
/// words.
pub(super) fn keep_unquoted(checker: &mut Checker<'_, '_>, argument: &Spanned<Expression>) {
    let Expression::Text(template) = &argument.node else {
        return;
    };
    for (variable, kind, at) in bound_values(checker, template) {
        if kind == Type::Command {
            continue;
        }
        checker.learned.placements.entry(at).or_default().is_unquoted = true;
        let known = checker.known_words(variable).unwrap_or_default();
        if may_need_quotes(checker, variable, &kind) || known.iter().any(|it| quote(it) != *it) {
            checker.warn_misleading(Misreading::UnquotedArgument, at);
        }
    }
}

/// Judges what the value is known to be. The rest waits until all its callers are known.
pub(super) fn judge_use(checker: &mut Checker<'_, '_>, variable: &Variable, place: &CommandUse, at: Span) {
    let mut place = place.clone();
    place.expects_empty = checker
        .scope
        .get(&variable.name.node)
        .is_some_and(|it| checker.scope.flow.texts.may_be_empty.contains(&it.span));
    let known = checker.known_words(variable).unwrap_or_default();
    let clients = &checker.declared.bypasses.programs;
    if let Some(misreading) = known
        .iter()
        .take(MOST_PLACES)
        .find_map(|it| place.misread(it, clients))
    {
        checker.warn_misleading(misreading, at);
    }
    if let Some(declared) = open_name(checker, variable) {
        checker.scope.flow.commands.push((declared, at, place));
    }
}

/// Judges `succeeds $code` as `succeeds "$code"` is judged.
pub(super) fn judge_tested(checker: &mut Checker<'_, '_>, variable: &Variable) {
    if checker.usage.is_test && !checker.is_built_in {
        let place = CommandUse {
            usage: checker.usage,
            ..CommandUse::default()
        };
        judge_use(checker, variable, &place, variable.name.span);
    }
}

/// The declaration of a name that may hold more than its known words.
pub(super) fn open_name(checker: &Checker<'_, '_>, variable: &Variable) -> Option<Span> {
    let binding = checker.scope.get(&variable.name.node)?;
    let is_open = binding.role == Role::Parameter
        || !binding.given.is_empty()
        || checker.known_words(variable).is_none();
    is_open.then_some(binding.span)
}

/// A fact makes its text a command only at the end, when its values can no longer be quoted.
pub(super) fn judge_fact(checker: &mut Checker<'_, '_>, fact: &FactDefinition) {
    let mut commands: Vec<&Spanned<Expression>> = Vec::new();
    if fact.kind.holds_commands() {
        for statement in find_all::<Statement>(&fact.body) {
            let Statement::Value(value) = statement else {
                continue;
            };
            match &value.node {
                Expression::List(items) => commands.extend(items),
                Expression::Pipeline { filters, .. } => {
                    if let Some(FilterForm::Each(item)) = filters.last().map(|it| &it.node.form) {
                        commands.push(item);
                    }
                }
                _ => commands.push(value),
            }
        }
    }
    if let Type::Table(columns) | Type::Row(columns) = &fact.kind {
        let is_command = |name: &str| {
            columns
                .iter()
                .any(|it| it.name == name && it.kind == Type::Command)
        };
        for expression in find_all::<Expression>(&fact.body) {
            if let Expression::Row(cells) = expression {
                commands.extend(
                    cells
                        .iter()
                        .filter(|(name, _)| is_command(&name.node))
                        .map(|(_, cell)| cell),
                );
            }
        }
    }
    for command in commands {
        if let Expression::Text(template) = &command.node
            && template.parts.len() > 1
            && bound_values(checker, template)
                .iter()
                .any(|(it, kind, _)| may_need_quotes(checker, it, kind))
        {
            checker.warn_misleading(Misreading::UnquotedInFact, command.span);
        }
    }
}

/// A command that is passed on cannot bring an `echo` of its own along.
pub(super) fn refuse_backslashes(checker: &mut Checker<'_, '_>, template: &Template) {
    let text = checker.shell_text(template);
    if text.text().contains("/echo ") {
        return;
    }
    let echoes_variable = echoes_data(text.text());
    for part in &template.parts {
        if let Some(placement) = checker.learned.placements.get_mut(&part.span) {
            placement.refuses_backslash = placement.echo == Echo::Plain;
            placement.separates_backslashes = echoes_variable;
        }
    }
}
