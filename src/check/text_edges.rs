//! Follows a measured value at the edge of a text, as in `"app$suffix"`, through names, lists and calls. If it is empty,
//! `rm -r` gets another folder, and a `*` beside it matches more.

use super::checker::Checker;
use super::empty_values::{must_have_text, require_text};
use super::error::misleading::Misreading;
use super::number_origin::{Edge, EdgeValue};
use super::program::EmptyMeaning;
use super::scope::Role;
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{Expression, FilterForm, Template, TemplatePart, Variable};
use crate::value::Placement;

pub(super) fn find_edges(checker: &Checker<'_, '_>, written: &Expression) -> Vec<(Edge, EdgeValue)> {
    match written {
        Expression::Group(inner) => find_edges(checker, &inner.node),
        Expression::List(items) => items
            .iter()
            .flat_map(|it| find_edges(checker, &it.node))
            .collect(),
        Expression::Pipeline { source, filters } if filters.iter().all(|it| it.node.name.node == "trim") => {
            find_edges(checker, &source.node)
        }
        Expression::Pipeline { filters, .. } => match filters.last().map(|it| &it.node.form) {
            Some(FilterForm::Each(item)) => find_edges(checker, &item.node),
            _ => Vec::new(),
        },
        Expression::Variable(variable) => edges_of(checker, variable),
        Expression::Text(template) => {
            let mut found = Vec::new();
            let anchored = match &template.parts[..] {
                [anchor, value] if matches!(&anchor.node, TemplatePart::Text(it) if it == "^") => Some(value),
                _ => None,
            };
            for (edge, part) in [
                (Edge::Start, template.parts.first()),
                (Edge::End, template.parts.last()),
                (Edge::Both, anchored),
            ] {
                let Some(TemplatePart::Variable(variable)) = part.map(|it| &it.node) else {
                    continue;
                };
                let is_kept =
                    |it: &(Edge, EdgeValue)| it.0 == edge && !matches!(it.1, EdgeValue::Unmeasured(_));
                found.extend(edges_of(checker, variable).into_iter().filter(is_kept));
                let binding = checker.scope.get(&variable.name.node);
                let Some(binding) = binding.filter(|_| template.parts.len() > 1) else {
                    continue;
                };
                if must_have_text(checker, variable) {
                    found.push((edge, EdgeValue::Measured(variable.clone(), binding.span)));
                } else if !binding.may_be_empty {
                    found.push((edge, EdgeValue::Unmeasured(variable.clone())));
                }
            }
            found
        }
        _ => Vec::new(),
    }
}

fn edges_of(checker: &Checker<'_, '_>, variable: &Variable) -> Vec<(Edge, EdgeValue)> {
    match checker.scope.get(&variable.name.node) {
        Some(binding) if binding.may_be_empty || !variable.fields.is_empty() => Vec::new(),
        Some(binding) if binding.role == Role::Parameter => {
            Vec::from([Edge::Start, Edge::End, Edge::Both].map(|it| (it, EdgeValue::Passed(binding.span))))
        }
        Some(binding) => binding.edges.clone(),
        None => Vec::new(),
    }
}

/// Notes the edges that decide how much a command changes.
pub(super) fn note_command_edges(
    checker: &mut Checker<'_, '_>,
    command: &Template,
    placements: &[(Span, Placement)],
) {
    let text_at = |index: Option<usize>| match &command.parts.get(index?)?.node {
        TemplatePart::Text(text) => Some(text.as_str()),
        TemplatePart::Variable(_) => None,
    };
    for (index, part) in command.parts.iter().enumerate() {
        let TemplatePart::Variable(variable) = &part.node else {
            continue;
        };
        let (before, after) = (text_at(index.checked_sub(1)), text_at(Some(index + 1)));
        let is_removed = placements
            .iter()
            .any(|(at, it)| *at == part.span && it.is_removed_folder && it.names_file);
        let ends_name = after.is_none_or(|it| it.starts_with([' ', '/', ';', '\n']));
        for (edge, value) in edges_of(checker, variable) {
            let is_decisive = match edge {
                Edge::Start => has_wildcard(before.and_then(|it| it.rsplit([' ', '/']).next())),
                Edge::End => {
                    has_wildcard(after.and_then(|it| it.split([' ', '/', '\n']).next()))
                        || (is_removed && ends_name)
                }
                Edge::Both => false,
            };
            if is_decisive {
                require_edge(checker, edge, &value, part.span);
            }
        }
    }
}

fn has_wildcard(name: Option<&str>) -> bool {
    name.is_some_and(|it| it.contains('*') && !it.contains(['\'', '"', ')']))
}

/// Notes a name for `"^$id"` that is used as a pattern.
pub(super) fn note_pattern_edges(checker: &mut Checker<'_, '_>, pattern: &Spanned<Expression>) {
    for (edge, value) in find_edges(checker, &pattern.node) {
        if edge == Edge::Both && matches!(pattern.node, Expression::Variable(_)) && !checker.is_built_in {
            require_edge(checker, edge, &value, pattern.span);
        }
    }
}

/// The same for the argument of a verb.
pub(super) fn note_passed_edges(
    checker: &mut Checker<'_, '_>,
    argument: &Spanned<Expression>,
    parameter: Span,
) {
    for (edge, value) in find_edges(checker, &argument.node) {
        if checker.scope.flow.decisive_edges.contains(&(parameter, edge)) {
            require_edge(checker, edge, &value, argument.span);
        }
    }
}

fn require_edge(checker: &mut Checker<'_, '_>, edge: Edge, value: &EdgeValue, used_at: Span) {
    match value {
        EdgeValue::Empty => checker.warn_misleading(Misreading::EmptyEdge, used_at),
        EdgeValue::Unmeasured(_) => {}
        EdgeValue::Passed(parameter) => _ = checker.scope.flow.decisive_edges.insert((*parameter, edge)),
        EdgeValue::Measured(variable, declared) => {
            let binding = checker.scope.get(&variable.name.node);
            if binding.is_some_and(|it| it.span == *declared && it.may_be_empty) {
                return;
            }
            require_text(checker, variable, EmptyMeaning::WidensText);
            // A caller that writes the value out has seen it.
            checker.scope.flow.uses.push((*declared, variable.name.span));
        }
    }
}
