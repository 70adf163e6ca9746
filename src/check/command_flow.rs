//! Brings each command that is passed on together with the places where it runs, in whichever order they are written.

use std::collections::{HashMap, HashSet};

use super::argument_flow::CommandSource;
use super::checker::Checker;
use super::command_use::CommandUse;
use super::error::misleading::Misreading;
use super::passed_command::{MOST_PLACES, bound_values, may_need_quotes, open_name};
use crate::diagnostic::{Span, Spanned};
use crate::syntax::Expression;
use crate::value::Type;

/// Most places that are judged for one name. Verbs that pass it on would multiply them.
const MOST_USES: usize = 20;

/// Notes that the name which is declared at this place may hold `written`.
pub(super) fn note_command_source(
    checker: &mut Checker<'_, '_>,
    declared: Span,
    written: &Spanned<Expression>,
) {
    let sources = sources_of(checker, written);
    let known = checker.scope.flow.command_sources.entry(declared);
    known.or_default().extend(sources);
}

fn sources_of(checker: &Checker<'_, '_>, written: &Spanned<Expression>) -> Vec<(Span, CommandSource)> {
    let text = |command: &str, has_text| CommandSource::Text {
        command: command.to_owned(),
        has_text,
        is_read_only: checker.is_asked,
    };
    let mut sources = Vec::new();
    match &written.node {
        Expression::Group(inner) => return sources_of(checker, inner),
        Expression::List(items) => return items.iter().flat_map(|it| sources_of(checker, it)).collect(),
        Expression::Variable(variable) if variable.fields.is_empty() => {
            let known = checker.known_words(variable).unwrap_or_default();
            sources.extend(known.iter().take(MOST_PLACES).map(|it| text(it, false)));
            sources.extend(open_name(checker, variable).map(CommandSource::Name));
        }
        Expression::Text(template) if !checker.is_built_in => {
            let values = bound_values(checker, template);
            let has_text = values
                .iter()
                .any(|(it, kind, _)| may_need_quotes(checker, it, kind));
            let command = checker.shell_text(template);
            sources.push(text(command.text(), has_text));
            for (variable, _, at) in values.iter().filter(|it| it.1 == Type::Command).take(MOST_PLACES) {
                if let Some(inner) = open_name(checker, variable)
                    && let Some((mark, ..)) = command.marks().iter().find(|it| it.2 == *at)
                    && let Some((before, after)) = command.text().split_once(*mark)
                {
                    sources.push(CommandSource::Part(inner, before.to_owned(), after.to_owned()));
                }
            }
        }
        _ => {}
    }
    sources.into_iter().map(|it| (written.span, it)).collect()
}

/// The caller gets the warning. A parameter of the runbook is judged when it is given.
pub(super) fn judge_passed_commands(checker: &mut Checker<'_, '_>) {
    let mut pending = std::mem::take(&mut checker.scope.flow.commands);
    pending.reverse();
    let (mut seen, mut reported) = (HashMap::<Span, Vec<CommandUse>>::new(), HashSet::new());
    while let Some((declared, used_at, place)) = pending.pop() {
        let places = seen.entry(declared).or_default();
        if places.len() >= MOST_USES || places.contains(&place) {
            continue;
        }
        places.push(place.clone());
        if let Some(parameter) = checker.declared.parameters.iter().find(|it| it.span == declared) {
            checker
                .learned
                .command_parameters
                .push((parameter.name.clone(), used_at, place));
            continue;
        }
        for (at, source) in checker
            .scope
            .flow
            .command_sources
            .get(&declared)
            .into_iter()
            .flatten()
        {
            match source {
                CommandSource::Name(inner) => pending.push((*inner, *at, place.clone())),
                CommandSource::Part(inner, before, after) if place.is_question => {
                    let around = CommandUse {
                        before: format!("{}{before}", place.before),
                        after: format!("{after}{}", place.after),
                        ..CommandUse::question()
                    };
                    pending.push((*inner, *at, around));
                }
                CommandSource::Part(..) => {}
                CommandSource::Text {
                    command,
                    has_text,
                    is_read_only,
                } => {
                    let misreading = if *has_text && place.meets_login_shell {
                        Some(Misreading::ValueInLoginShell)
                    } else if *is_read_only {
                        place.misread_syntax(command)
                    } else {
                        place.misread(command, &checker.declared.bypasses.programs)
                    };
                    if let Some(misreading) = misreading
                        && reported.insert(*at)
                    {
                        checker.findings.push_overridable(misreading.at(*at));
                    }
                }
            }
        }
    }
}
