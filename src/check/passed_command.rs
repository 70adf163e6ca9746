//! Judges a value of type `command` by the place where it will run.

use std::collections::HashMap;

use super::checker::{Body, Checker};
use super::command_use::CommandUse;
use super::error::misleading::Misreading;
use super::program::FactDefinition;
use super::scope::{Provenance, Role};
use crate::diagnostic::{Span, Spanned};
use crate::shell::{CommandText, place_values};
use crate::syntax::{Expression, FilterForm, Statement, Template, TemplatePart, Variable, find_all};
use crate::value::{Echo, Placement, Type, quote};

/// The values of a command text, each with its type and its place.
type Values<'t> = [(&'t Variable, Type, Span)];

/// Most places of one command text that are judged, and most commands at each.
const MOST_PLACES: usize = 8;

/// The placement of each value. A value that is a command, or names the program, is also judged at its place.
pub(super) fn place_all(
    checker: &mut Checker<'_, '_>,
    text: &CommandText,
    values: &Values<'_>,
) -> Vec<(Span, Placement)> {
    let mut placements = place_values(text);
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
            is_unchecked_input: false,
        };
        judge_use(checker, variable, &place, *at);
        placement.is_whole_command = *kind == Type::Command && place.is_whole();
    }
    placements
}

fn may_need_quotes(checker: &Checker<'_, '_>, variable: &Variable, kind: &Type) -> bool {
    matches!(kind, Type::String | Type::Path | Type::Any | Type::List(_))
        && variable.name.node != "node"
        && checker.provenance(variable) != Provenance::Written
}

/// The values of a text that have a name in the scope, each with its type and its place.
fn bound_values<'t>(checker: &Checker<'_, '_>, template: &'t Template) -> Vec<(&'t Variable, Type, Span)> {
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

/// For a parameter, the caller gets the warning.
pub(super) fn judge_use(checker: &mut Checker<'_, '_>, variable: &Variable, place: &CommandUse, at: Span) {
    let known = checker.known_words(variable).unwrap_or_default();
    if let Some(misreading) = known.iter().take(MOST_PLACES).find_map(|it| place.misread(it)) {
        checker.warn_misleading(misreading, at);
    }
    let binding = checker.scope.get(&variable.name.node);
    let Some(parameter) = binding.filter(|it| it.role == Role::Parameter).map(|it| it.span) else {
        return;
    };
    let uses = &mut checker.scope.flow.commands;
    if uses.iter().filter(|(it, _)| *it == parameter).count() >= MOST_USES {
        return;
    }
    uses.push((parameter, place.clone()));
    if checker.place.body == Body::Script {
        let name = variable.name.node.clone();
        checker.learned.command_parameters.push((name, at, place.clone()));
    }
}

/// Most places that are judged for one parameter. Verbs that pass it on would multiply them.
const MOST_USES: usize = 20;

/// Judges an argument at each place where its parameter runs.
pub(super) fn judge_argument(checker: &mut Checker<'_, '_>, value: &Spanned<Expression>, parameter: Span) {
    let uses = checker
        .scope
        .flow
        .commands
        .iter()
        .filter(|(it, _)| *it == parameter);
    let places = Vec::from_iter(uses.map(|(_, place)| place.clone()));
    match &value.node {
        Expression::Group(inner) => judge_argument(checker, inner, parameter),
        Expression::Variable(variable) => {
            places
                .iter()
                .for_each(|it| judge_use(checker, variable, it, value.span));
        }
        Expression::Text(template) if !places.is_empty() => {
            let command = checker.shell_text(template);
            let values = bound_values(checker, template);
            let has_text = values
                .iter()
                .any(|(variable, kind, _)| may_need_quotes(checker, variable, kind));
            if has_text && places.iter().any(|it| it.meets_login_shell) {
                checker.warn_misleading(Misreading::ValueInLoginShell, value.span);
            } else if let Some(misreading) = places.iter().find_map(|it| it.misread(command.text())) {
                checker.warn_misleading(misreading, value.span);
            }
        }
        _ => {}
    }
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
    if checker.shell_text(template).text().contains("/echo ") {
        return;
    }
    for part in &template.parts {
        if let Some(placement) = checker.learned.placements.get_mut(&part.span) {
            placement.refuses_backslash = placement.echo == Echo::Plain;
        }
    }
}
