//! Finds a measured text that is compared with a node, and that nothing shows to be a node's name.

use std::collections::{BTreeMap, BTreeSet};

use super::checker::Checker;
use super::conventions::names_leader;
use super::denied::name_of;
use super::empty_values::innermost_loop;
use super::error::misleading::Misreading;
use super::findings::Findings;
use super::listed_words::constant_text;
use super::misleading::uses_row;
use super::scope::{Provenance, Role};
use super::verdicts::Verdict;
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{CompareOperator, Expression, TemplatePart, Tree, Variable, Written, find_all};
use crate::value::Type;

/// Notes `$node is $leader`: a host that the inventory knows by another name differs from every node.
pub(super) fn note_node_text(
    checker: &mut Checker<'_, '_>,
    operator: Span,
    node: &Type,
    (text, kind): (&Spanned<Expression>, &Type),
) {
    // A bare name without a type is an error already.
    let is_text = *kind == Type::String || (*kind == Type::Any && !matches!(text.node, Expression::Name(_)));
    if *node != Type::Node || !is_text || checker.is_built_in {
        return;
    }
    // A table or a list may well have hosts of other clusters.
    let is_item = (!checker.rows.is_empty() && uses_row(text, &|name| checker.is_column(name)))
        || innermost_loop(checker, text).is_some();
    let is_looked_up =
        |it: &Expression| name_of_value(it).is_some_and(|it| checker.scope.looked_up.contains(&it));
    let is_passed = |it: &&Variable| {
        let binding = checker.scope.get(&it.name.node);
        binding.is_some_and(|it| matches!(it.role, Role::Parameter | Role::Given))
    };
    let is_accounted_for = find_all::<Expression>(text).into_iter().any(is_looked_up)
        || find_all::<Variable>(text).iter().any(is_passed);
    let is_measured = Provenance::of(text, |it| checker.provenance(it)) == Provenance::Measured;
    if is_measured && !is_item && !is_accounted_for {
        checker.learned.node_texts.insert(operator, text.span);
    }
}

/// Warns of `"$node" is $leader`, which compares letters.
pub(super) fn judge_quoted_node(
    checker: &mut Checker<'_, '_>,
    node: &Written,
    (text, kind): (&Written, &Type),
) {
    let Expression::Text(template) = &node.node else {
        return;
    };
    let [part] = &template.parts[..] else {
        return;
    };
    let is_node = matches!(&part.node, TemplatePart::Variable(it) if it.full_name() == "node");
    if is_node && *kind != Type::Node && name_of(&text.node).is_some_and(|it| names_leader(&it)) {
        checker.warn_misleading(Misreading::QuotedNode, node.span);
    }
}

/// Notes that the runbook tests what a value is, as in `$leader in db` or `$owner is "none"`.
pub(super) fn note_lookup(
    checker: &mut Checker<'_, '_>,
    left: &Written,
    operator: &Spanned<CompareOperator>,
    right: &Written,
) {
    let is_lookup = match operator.node {
        CompareOperator::In | CompareOperator::NotIn => true,
        CompareOperator::Is | CompareOperator::IsNot => {
            constant_text(&right.node).is_some_and(|it| !it.is_empty())
        }
        _ => false,
    };
    if is_lookup {
        checker.scope.looked_up.extend(name_of_value(&left.node));
    }
}

fn name_of_value(written: &Expression) -> Option<String> {
    match written {
        Expression::Variable(variable) => Some(format!("${}", variable.full_name())),
        other => name_of(other),
    }
}

/// Reports the noted texts, except where a difference fails the run anyway.
pub(super) fn report_node_texts(
    root: &dyn Tree,
    noted: &BTreeMap<Span, Span>,
    verdicts: &[Verdict<'_>],
    findings: &mut Findings,
) {
    let demands = verdicts.iter().filter(|it| it.refuses && !it.wants_difference());
    let demands = BTreeSet::from_iter(demands.map(|it| it.operator.span));
    for expression in find_all::<Expression>(root) {
        if let Expression::Compare { operator, .. } = expression
            && let Some(text) = noted.get(&operator.span)
            && !demands.contains(&operator.span)
        {
            findings.push_overridable(Misreading::TextAsNode.at(*text));
        }
    }
}
