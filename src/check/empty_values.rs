//! Finds the places where an empty value would mean something else: no leader, every line, another file.

use super::checker::Checker;
use super::conventions::names_leader;
use super::given::parts_given_to;
use super::program::EmptyMeaning;
use super::scope::{Provenance, Role};
use crate::diagnostic::{Span, Spanned};
use crate::library::show_line;
use crate::syntax::{Expression, NodeExpression, TemplatePart, Variable, find_all};

pub(super) fn require_text(checker: &mut Checker<'_, '_>, variable: &Variable, meaning: EmptyMeaning) {
    let name = format!("${}", variable.name.node);
    checker
        .learned
        .nonempty
        .insert(variable.name.span, (meaning, name));
}

/// Notes what a `-` takes out of a set of nodes.
pub(super) fn note_exclusion(checker: &mut Checker<'_, '_>, excluded: &Spanned<Expression>) {
    match &excluded.node {
        Expression::Group(inner) if matches!(inner.node, Expression::Variable(_)) => {
            note_exclusion(checker, inner);
        }
        Expression::Variable(variable) => note_excluded_variable(checker, variable),
        Expression::Name(name) => note_excluded_fact(checker, name, excluded.span),
        _ => {
            if !checker.is_built_in
                && Provenance::of(excluded, |it| checker.provenance(it)) == Provenance::Measured
            {
                let text = checker.declared.hints.text_at(excluded.span).unwrap_or_default();
                let entry = (EmptyMeaning::ExcludesNobody, show_line(text));
                checker.learned.nonempty.insert(excluded.span, entry);
            }
        }
    }
}

/// The same after `on`.
pub(super) fn note_excluded_nodes(checker: &mut Checker<'_, '_>, excluded: &Spanned<NodeExpression>) {
    match &excluded.node {
        NodeExpression::Value(variable) => note_excluded_variable(checker, variable),
        NodeExpression::Name(name) => note_excluded_fact(checker, name, excluded.span),
        NodeExpression::Expression(expression) => note_exclusion(checker, expression),
        _ => {}
    }
}

pub(super) fn note_excluded_variable(checker: &mut Checker<'_, '_>, variable: &Variable) {
    let meaning = exclusion_by(&variable.full_name());
    let must_name_node = match checker.provenance(variable) {
        Provenance::Measured => true,
        // A wrapper may have measured the parameter. An empty default makes it optional.
        Provenance::Given => {
            meaning == EmptyMeaning::NamesNoLeader
                && parts_given_to(variable, &checker.scope)
                    .iter()
                    .any(|it| !it.may_be_empty)
        }
        Provenance::Written => false,
    };
    if must_name_node && !checker.is_built_in {
        require_text(checker, variable, meaning);
    }
}

fn note_excluded_fact(checker: &mut Checker<'_, '_>, name: &str, at: Span) {
    if !checker.is_built_in && checker.declared.facts.get(&checker.module, name).is_some() {
        checker
            .learned
            .nonempty
            .insert(at, (exclusion_by(name), name.to_owned()));
    }
}

fn exclusion_by(name: &str) -> EmptyMeaning {
    if names_leader(name) {
        return EmptyMeaning::NamesNoLeader;
    }
    EmptyMeaning::ExcludesNobody
}

/// Notes the one item that a loop or a `where` spares, as in `if $release is not $current`.
pub(super) fn note_exception(
    checker: &mut Checker<'_, '_>,
    item: &Spanned<Expression>,
    spared: &Spanned<Expression>,
) {
    let Expression::Variable(variable) = &spared.node else {
        return;
    };
    let Some(value) = checker.scope.get(&variable.name.node) else {
        return;
    };
    let is_item = match &item.node {
        Expression::Name(name) => !checker.rows.is_empty() && checker.is_column(name),
        Expression::Variable(item) => checker
            .scope
            .get(&item.name.node)
            .is_some_and(|it| (it.role == Role::Loop && it.span.start > value.span.start) || it.name == "it"),
        _ => false,
    };
    let is_measured = value.role == Role::Value && value.provenance == Provenance::Measured;
    let is_tested = checker.scope.tested.contains(&variable.full_name());
    if is_item && is_measured && !is_tested && !checker.is_built_in {
        require_text(checker, variable, EmptyMeaning::SparesNothing);
    }
}

/// Notes a pattern that is only a measured value. A parameter may be empty on purpose.
pub(super) fn note_pattern(checker: &mut Checker<'_, '_>, pattern: &Spanned<Expression>) {
    let has_text = find_all::<TemplatePart>(pattern)
        .iter()
        .any(|it| matches!(it, TemplatePart::Text(text) if text != "^"));
    let ([variable], false) = (
        &find_all::<Variable>(pattern)[..],
        has_text || checker.is_built_in,
    ) else {
        return;
    };
    let binding = checker.scope.get(&variable.name.node);
    if binding.is_some_and(|it| it.role == Role::Value)
        && checker.provenance(variable) == Provenance::Measured
    {
        require_text(checker, variable, EmptyMeaning::MatchesEverything);
    }
}

/// Whether a value is, or lists, an inventory variable that is empty on some node.
pub(super) fn has_empty_text(checker: &Checker<'_, '_>, written: &Expression) -> bool {
    match written {
        Expression::Group(inner) => has_empty_text(checker, &inner.node),
        Expression::List(items) => items.iter().any(|it| has_empty_text(checker, &it.node)),
        Expression::Variable(variable) => checker.texts_of(variable).iter().any(String::is_empty),
        _ => false,
    }
}
