//! Finds the places where an empty value would mean something else: no leader, every line, another file.

use super::checker::Checker;
use super::conventions::names_leader;
use super::item_fields::uses_row;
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

/// The same for a value without a name.
fn require_text_of(checker: &mut Checker<'_, '_>, written: &Spanned<Expression>, meaning: EmptyMeaning) {
    let text = checker.declared.hints.text_at(written.span).unwrap_or_default();
    checker
        .learned
        .nonempty
        .insert(written.span, (meaning, show_line(text)));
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
                require_text_of(checker, excluded, EmptyMeaning::ExcludesNobody);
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
                && checker
                    .scope
                    .get(&variable.name.node)
                    .is_some_and(|it| !it.may_be_empty)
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

/// Notes the one item that a loop or a `where` spares, as in `if $release is not $current`. The caller knows that a
/// difference between the two lets the runbook go on.
pub(super) fn note_exception(
    checker: &mut Checker<'_, '_>,
    item: &Spanned<Expression>,
    spared: &Spanned<Expression>,
) {
    let is_of_row = !checker.rows.is_empty() && uses_row(item, &|name| checker.is_column(name));
    if checker.is_built_in {
        return;
    }
    let turn = innermost_loop(checker, item);
    let is_loop_item = matches!(&item.node, Expression::Variable(it)
        if checker.scope.get(&it.name.node).is_some_and(|it| it.role == Role::Loop));
    if (is_of_row || is_loop_item) && matches!(spared.node, Expression::Variable(_)) {
        checker.learned.exceptions.insert(spared.span);
    }
    for variable in plain_variables(&spared.node) {
        let Some(value) = checker.scope.get(&variable.name.node) else {
            continue;
        };
        let is_other_node = names_leader(&variable.full_name())
            && find_all::<Variable>(item).iter().any(|it| it.name.node == "node");
        let is_item = is_of_row || is_other_node || turn > Some(value.span);
        if !is_item || value.may_be_empty {
            continue;
        }
        let (role, provenance, declared) = (value.role, value.provenance, value.span);
        if (role.is_let() || role == Role::Parameter) && provenance == Provenance::Measured {
            require_text(checker, variable, EmptyMeaning::SparesNothing);
        }
        if role == Role::Parameter {
            checker.scope.flow.uses.push((declared, variable.name.span));
        }
    }
}

/// Where the innermost loop is written whose item goes into this value.
pub(super) fn innermost_loop(checker: &Checker<'_, '_>, written: &Spanned<Expression>) -> Option<Span> {
    let bindings = find_all::<Variable>(written)
        .into_iter()
        .filter_map(|it| checker.scope.get(&it.name.node));
    let loops = bindings.filter_map(|it| {
        if matches!(it.role, Role::Loop | Role::Node) {
            Some(it.span)
        } else {
            it.turn
        }
    });
    loops.max()
}

/// The values whose text arrives in this one.
fn plain_variables(written: &Expression) -> Vec<&Variable> {
    match written {
        Expression::Variable(variable) => vec![variable],
        Expression::Text(template) => find_all(template),
        Expression::Group(inner) => plain_variables(&inner.node),
        Expression::List(items) => items.iter().flat_map(|it| plain_variables(&it.node)).collect(),
        Expression::Pipeline { source, filters } if filters.iter().all(|it| it.node.name.node == "trim") => {
            plain_variables(&source.node)
        }
        _ => Vec::new(),
    }
}

/// Notes that the runbook compares a value with `""`, and so expects it to be empty at times.
pub(super) fn note_test_for_empty(checker: &mut Checker<'_, '_>, variable: &Variable) {
    let Some(binding) = checker.scope.get_mut(&variable.name.node) else {
        return;
    };
    binding.may_be_empty = true;
    let (since, name) = (binding.span, format!("${}", variable.name.node));
    let nonempty = &mut checker.learned.nonempty;
    let is_exception =
        |(meaning, known): &(EmptyMeaning, String)| *meaning == EmptyMeaning::SparesNothing && *known == name;
    let earlier = nonempty.range(since..variable.name.span.max(since));
    for at in Vec::from_iter(earlier.filter(|(_, it)| is_exception(it)).map(|(at, _)| *at)) {
        nonempty.remove(&at);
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
    if binding.is_some_and(|it| it.role.is_let()) && checker.provenance(variable) == Provenance::Measured {
        require_text(checker, variable, EmptyMeaning::MatchesEverything);
    }
}

/// A measured value in a template of `match` is data. If the name that begins it were empty, every line would fit.
pub(super) fn note_template_values(checker: &mut Checker<'_, '_>, template: &crate::syntax::Template) {
    // Without a field of its own, the template is meant to come from the value.
    if checker.is_built_in || !template.with_placeholder("").contains('{') {
        return;
    }
    for (index, part) in template.parts.iter().enumerate() {
        if let TemplatePart::Variable(variable) = &part.node
            && checker.provenance(variable) == Provenance::Measured
        {
            let placement = crate::value::Placement {
                is_in_template: true,
                needs_text: index == 0,
                ..Default::default()
            };
            checker.keep_placement(variable, part.span, placement);
        }
    }
}
