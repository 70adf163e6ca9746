//! Finds the places where an empty value would mean something else: no leader, every line, another file.

use std::collections::{BTreeMap, BTreeSet};

use super::checker::Checker;
use super::conventions::names_leader;
use super::denied::name_of;
use super::error::misleading::Misreading;
use super::given::{begins_with_home, parts_given_to};
use super::listed_words::constant_text;
use super::misleading::uses_row;
use super::program::EmptyMeaning;
use super::scope::{Provenance, Role};
use crate::diagnostic::{Span, Spanned};
use crate::lazy_regex::LazyRegex;
use crate::library::show_line;
use crate::shell::{CommandText, place_values};
use crate::syntax::{
    CommandCall, CompareOperator, Expression, NodeExpression, Template, TemplatePart, Variable, find_all,
};
use crate::value::{Placement, Type, quote};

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
                && parts_given_to(variable, &checker.scope)
                    .iter()
                    .any(|it| checker.scope.get(&it.name).is_some_and(|it| !it.may_be_empty))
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
/// difference between the two lets the runbook go on. Behind a call, `compared_at` is the operand in its body.
pub(super) fn note_exception(
    checker: &mut Checker<'_, '_>,
    item: &Spanned<Expression>,
    spared: &Spanned<Expression>,
    compared_at: Span,
) {
    let is_of_row = !checker.rows.is_empty() && uses_row(item, &|name| checker.is_column(name));
    if checker.is_built_in {
        return;
    }
    let turn = innermost_loop(checker, item);
    let is_loop_item = matches!(&item.node, Expression::Variable(it)
        if checker.scope.get(&it.name.node).is_some_and(|it| it.role == Role::Loop));
    if (is_of_row || is_loop_item) && matches!(spared.node, Expression::Variable(_)) {
        checker.learned.exceptions.insert(compared_at);
    }
    if is_of_row {
        checker.scope.flow.paths.add_spared(spared.span, compared_at);
    } else if let Some(turn) = turn.filter(|it| Some(*it) > innermost_loop(checker, spared)) {
        checker.scope.flow.paths.add_spared(turn, compared_at);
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
        let is_list = matches!(value.kind, Type::List(_) | Type::Nodes);
        if (role.is_let() || role == Role::Parameter) && provenance == Provenance::Measured {
            require_text(checker, variable, EmptyMeaning::SparesNothing);
        }
        if role != Role::Parameter {
            continue;
        }
        checker.scope.flow.uses.push((declared, variable.name.span));
        if provenance == Provenance::Given && !is_list && matches!(spared.node, Expression::Variable(_)) {
            let placement = Placement {
                is_exception: true,
                ..Placement::default()
            };
            let name = variable.name.node.clone();
            checker
                .learned
                .word_parameters
                .push((name, spared.span, placement));
        }
    }
    if spares_in_each_turn(checker, turn, spared) || (is_of_row && is_text_fact(checker, spared)) {
        checker.warn_misleading(Misreading::SparedInEachTurn, spared.span);
    }
    // Only the caller knows which of two parameters is the item.
    if let (Some(item), Some(spared)) = (parameter_of(checker, item), parameter_of(checker, spared)) {
        checker.scope.flow.differences.insert((item, spared), compared_at);
    }
}

/// The same for the arguments of a call, each with its parameter.
pub(super) fn note_passed_exceptions(
    checker: &mut Checker<'_, '_>,
    arguments: &[(Span, &Spanned<Expression>)],
) {
    for (one, item) in arguments {
        for (two, spared) in arguments {
            if let Some(&compared_at) = checker.scope.flow.differences.get(&(*one, *two)) {
                note_exception(checker, item, spared, compared_at);
            }
        }
    }
}

/// Where the parameter is declared that a value is, unless it may be empty.
fn parameter_of(checker: &Checker<'_, '_>, written: &Spanned<Expression>) -> Option<Span> {
    let [variable] = plain_variables(&written.node)[..] else {
        return None;
    };
    let binding = checker.scope.get(&variable.name.node)?;
    (binding.role == Role::Parameter && !binding.may_be_empty).then_some(binding.span)
}

/// Whether a value is a fact that gives a text, and the same one for each row.
fn is_text_fact(checker: &Checker<'_, '_>, written: &Spanned<Expression>) -> bool {
    let name = match &written.node {
        Expression::Group(inner) => return is_text_fact(checker, inner),
        Expression::Name(name) => name,
        Expression::Call { name, .. } => &name.node,
        _ => return false,
    };
    let fact = checker.declared.facts.get(&checker.module, name);
    fact.is_some_and(|it| matches!(it.item.kind, Type::String | Type::Path))
        && (checker.rows.is_empty() || !uses_row(written, &|name| checker.is_column(name)))
}

/// Whether a loop over measured items looks up the one to spare on every iteration. The value could also be a setting
/// that starts out empty and that the loop changes, so the run does not stop.
fn spares_in_each_turn(checker: &Checker<'_, '_>, turn: Option<Span>, spared: &Spanned<Expression>) -> bool {
    let mut bindings = checker.scope.iter();
    let Some(item) = bindings.find(|it| Some(it.span) == turn && it.role == Role::Loop) else {
        return false;
    };
    let is_measured_here = |it: &Variable| {
        checker.scope.get(&it.name.node).is_some_and(|it| {
            it.span > item.span
                && it.provenance == Provenance::Measured
                && it.kind == Type::String
                && !it.may_be_empty
        })
    };
    let is_measured = !find_all::<CommandCall>(spared).is_empty()
        || is_text_fact(checker, spared)
        || plain_variables(&spared.node).into_iter().any(is_measured_here);
    let is_leader = name_of(&spared.node).is_some_and(|it| names_leader(&it));
    is_measured
        && innermost_loop(checker, spared) < turn
        && (is_leader || (item.provenance == Provenance::Measured && item.kind != Type::Node))
}

/// Notes a text such as `"${line}d"`, which without its number makes `sed` change every line. As days, it is of no use either.
pub(super) fn note_sed_address(checker: &mut Checker<'_, '_>, template: &Template) {
    static COMMAND: LazyRegex = LazyRegex::new(r"^(d|s/.*/.*/\w*|[aic]\\.*)$");
    if let [first, second] = &template.parts[..]
        && let (TemplatePart::Variable(variable), TemplatePart::Text(command)) = (&first.node, &second.node)
        && COMMAND.is_match(command)
        && must_have_text(checker, variable)
    {
        require_text(checker, variable, EmptyMeaning::WidensText);
    }
}

/// Whether a value is measured, and the runbook does not expect it to be empty.
pub(super) fn must_have_text(checker: &Checker<'_, '_>, variable: &Variable) -> bool {
    let binding = checker.scope.get(&variable.name.node);
    binding.is_some_and(|it| !it.may_be_empty) && checker.provenance(variable) == Provenance::Measured
}

/// Notes the values inside the texts that a command uses, as if they stood in the command themselves.
pub(super) fn note_inner_values(checker: &mut Checker<'_, '_>, command: &Template) {
    let (mut whole, mut inner_values) = (CommandText::default(), Vec::new());
    for part in &command.parts {
        let inner = match &part.node {
            TemplatePart::Text(text) => {
                whole.add_text(text, part.span);
                continue;
            }
            TemplatePart::Variable(variable) => checker.scope.get(&variable.name.node),
        };
        let Some(inner) = inner
            .filter(|it| !it.may_be_empty)
            .and_then(|it| it.template.as_ref())
        else {
            whole.add_value(None, part.span);
            continue;
        };
        for part in &inner.parts {
            match &part.node {
                TemplatePart::Text(text) => whole.add_text(&quote(text), part.span),
                TemplatePart::Variable(variable) => {
                    whole.add_value(None, part.span);
                    inner_values.push((part.span, variable.clone()));
                }
            }
        }
    }
    inner_values.retain(|(_, variable)| must_have_text(checker, variable));
    if inner_values.is_empty() {
        return;
    }
    let placements = BTreeMap::from_iter(place_values(&whole));
    for (at, variable) in inner_values {
        if placements.get(&at).is_some_and(|it| {
            (it.needs_text && (!it.names_file || it.is_removed_folder)) || it.is_whole_pattern
        }) {
            require_text(checker, &variable, EmptyMeaning::WidensText);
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
    checker
        .scope
        .flow
        .differences
        .retain(|(_, spared), _| *spared != since);
    checker.scope.flow.texts.may_be_empty.insert(since);
    let parameters = &mut checker.learned.word_parameters;
    parameters.retain(|(known, _, place)| !(place.is_exception && *known == variable.name.node));
    let nonempty = &mut checker.learned.nonempty;
    let is_exception = |(meaning, known): &(EmptyMeaning, String)| {
        matches!(meaning, EmptyMeaning::SparesNothing | EmptyMeaning::WidensText) && *known == name
    };
    let earlier = nonempty.range(since..variable.name.span.max(since));
    for at in Vec::from_iter(earlier.filter(|(_, it)| is_exception(it)).map(|(at, _)| *at)) {
        nonempty.remove(&at);
    }
}

/// The values that are not empty where a condition has this answer.
pub(super) fn filled_if(condition: &Expression, answer: bool) -> Vec<String> {
    match condition {
        Expression::Group(inner) => filled_if(&inner.node, answer),
        Expression::Not(inner) => filled_if(&inner.node, !answer),
        Expression::And(one, two) | Expression::Or(one, two)
            if answer == matches!(condition, Expression::And(..)) =>
        {
            [filled_if(&one.node, answer), filled_if(&two.node, answer)].concat()
        }
        Expression::Compare {
            left,
            operator,
            right,
        } => {
            let wanted = if answer {
                CompareOperator::IsNot
            } else {
                CompareOperator::Is
            };
            match &left.node {
                Expression::Variable(variable)
                    if operator.node == wanted && constant_text(&right.node).as_deref() == Some("") =>
                {
                    vec![variable.full_name()]
                }
                _ => Vec::new(),
            }
        }
        _ => Vec::new(),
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

/// The texts that a value, or an item of it, has on the nodes or by default.
pub(super) fn known_texts(checker: &Checker<'_, '_>, written: &Expression) -> Vec<String> {
    match written {
        Expression::Group(inner) => known_texts(checker, &inner.node),
        Expression::List(items) => items
            .iter()
            .flat_map(|it| known_texts(checker, &it.node))
            .collect(),
        Expression::Variable(variable) => checker.texts_of(variable),
        Expression::Pipeline { source, filters } if filters.iter().all(|it| it.node.name.node == "trim") => {
            let texts = known_texts(checker, &source.node);
            texts.iter().map(|it| it.trim().to_owned()).collect()
        }
        Expression::Text(template) if template.parts.len() == 1 => {
            if find_all(template).into_iter().any(|it| is_bool(checker, it)) {
                return vec!["yes".to_owned(), "no".to_owned()];
            }
            let texts = find_all(template).into_iter().flat_map(|it| checker.texts_of(it));
            texts.collect()
        }
        // A pattern stays one inside a longer text, and so does a leading `~/`.
        Expression::Text(template) => {
            let starts_with_value = template.with_placeholder("\0").starts_with('\0');
            let texts = find_all(template).into_iter().flat_map(|it| checker.texts_of(it));
            BTreeSet::from_iter(
                texts.filter(|it| it.contains('*') || (starts_with_value && begins_with_home(it))),
            )
            .into_iter()
            .collect()
        }
        _ => Vec::new(),
    }
}

pub(super) fn is_bool(checker: &Checker<'_, '_>, variable: &Variable) -> bool {
    let binding = checker.scope.get(&variable.name.node);
    binding.is_some_and(|it| it.kind == Type::Bool)
}

/// A measured value in a template of `match` is data. If the name that begins it were empty, every line would fit.
pub(super) fn note_template_values(checker: &mut Checker<'_, '_>, template: &Template) {
    // Without a field of its own, the template is meant to come from the value.
    if checker.is_built_in || !template.with_placeholder("").contains('{') {
        return;
    }
    for (index, part) in template.parts.iter().enumerate() {
        let TemplatePart::Variable(variable) = &part.node else {
            continue;
        };
        let written = checker
            .scope
            .get(&variable.name.node)
            .and_then(|it| it.template.as_ref());
        if checker.provenance(variable) != Provenance::Measured
            || written.is_some_and(|it| it.with_placeholder("").contains('{'))
        {
            continue;
        }
        checker
            .learned
            .placements
            .entry(part.span)
            .or_default()
            .refuses_brace = true;
        let next = template.parts.get(1).map(|it| &it.node);
        let is_key = index == 0
            && matches!(next, Some(TemplatePart::Text(it)) if it.starts_with([' ', '\t', '=', ':']));
        if is_key && must_have_text(checker, variable) {
            require_text(checker, variable, EmptyMeaning::WidensText);
        }
        // A caller may write a part of the template out.
        if let Some(binding) = checker.scope.get(&variable.name.node) {
            let uses = [part.span, variable.name.span].map(|at| (binding.span, at));
            checker.scope.flow.uses.extend(uses);
        }
    }
}
