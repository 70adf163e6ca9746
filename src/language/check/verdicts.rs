//! Finds the comparisons that decide whether a runbook goes on, also behind `not`, a quantifier or a name.

use std::cell::Cell;
use std::collections::{BTreeSet, HashSet};

use super::denied::{acts, goes_on_after_no};
use super::value_source::{Definitions, MOST_NAMES};
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{
    Block, CompareOperator, Expression, FilterForm, Literal, Quantifier, SimpleWord, Statement, Test, Tree,
    Verb, find_all,
};

/// A comparison in a `require`, `wait`, `check`, or an `if` that guards a change.
pub(super) struct Verdict<'t> {
    pub left: &'t Spanned<Expression>,
    pub operator: &'t Spanned<CompareOperator>,
    pub right: &'t Spanned<Expression>,
    /// The answer that speaks for going on.
    pub passing: bool,
    /// Whether the other answer fails the run. If it only chooses a branch, that branch may be the repair.
    pub refuses: bool,
}

impl Verdict<'_> {
    /// Whether it speaks for going on if the two sides differ.
    pub fn wants_difference(&self) -> bool {
        match self.operator.node {
            CompareOperator::Is | CompareOperator::In => !self.passing,
            CompareOperator::IsNot | CompareOperator::NotIn => self.passing,
            _ => false,
        }
    }
}

/// A condition, and what depends on it.
pub(super) enum Decision<'t> {
    /// Of a `require`, `wait` or `check`, or of an `if` whose `else` fails.
    Guard(&'t Spanned<Expression>),
    /// Of an `if` after whose no the runbook goes on, with whether its yes fails or needs a person's consent.
    Refusal(&'t Spanned<Expression>, bool),
    /// Of any other `if`.
    Choice(&'t Spanned<Expression>, &'t Block),
}

pub(super) fn find_decisions(root: &dyn Tree) -> Vec<Decision<'_>> {
    let verbs = find_all::<Verb>(root).into_iter();
    let failing_verbs = verbs.filter(|it| fails(&it.body, &HashSet::new()));
    let failing_verbs = HashSet::from_iter(failing_verbs.map(|it| it.name.node.as_str()));
    let objects = |body: &Block| fails(body, &failing_verbs) || only_asks(body);
    let mut found = Vec::new();
    for statement in find_all::<Statement>(root) {
        match statement {
            Statement::If {
                condition,
                body,
                otherwise,
            } => found.push(if objects(body) {
                Decision::Refusal(condition, true)
            } else if otherwise.as_ref().is_some_and(objects) {
                Decision::Guard(condition)
            } else if goes_on_after_no(body, otherwise.as_ref()) {
                Decision::Refusal(condition, false)
            } else {
                Decision::Choice(condition, body)
            }),
            other => found.extend(required_condition(other).map(Decision::Guard)),
        }
    }
    found
}

/// Whether a block surely fails, by itself or in one of these verbs.
fn fails(body: &Block, failing_verbs: &HashSet<&str>) -> bool {
    body.iter().any(|it| match &it.node {
        Statement::Verb(call) => failing_verbs.contains(call.name.node.as_str()),
        other => matches!(other, Statement::Simple(SimpleWord::Fail, _)),
    })
}

fn only_asks(body: &Block) -> bool {
    body.iter().any(|it| matches!(it.node, Statement::Confirm { .. })) && !acts(body)
}

fn compares_with_zero(condition: &Spanned<Expression>) -> bool {
    find_all::<Expression>(condition).into_iter().any(|it| {
        matches!(it, Expression::Compare { right, .. } if matches!(right.node.plain_literal(), Some(Literal::Int(0))))
    })
}

pub(super) fn find_verdicts<'t>(root: &'t dyn Tree, definitions: &'t Definitions<'t>) -> Vec<Verdict<'t>> {
    let mut found = Vec::new();
    for decision in find_decisions(root) {
        let (condition, passing, refuses) = match decision {
            Decision::Guard(condition) => (condition, true, true),
            Decision::Refusal(condition, refuses) => (condition, false, refuses),
            // "If there are any" and "if there are none" count whatever there is.
            Decision::Choice(condition, body) if acts(body) && !compares_with_zero(condition) => {
                (condition, true, false)
            }
            Decision::Choice(..) => continue,
        };
        found.extend(verdicts_in(condition, passing, refuses, definitions));
    }
    found
}

fn verdicts_in<'t>(
    condition: &'t Spanned<Expression>,
    passing: bool,
    refuses: bool,
    definitions: &'t Definitions<'t>,
) -> Vec<Verdict<'t>> {
    let mut found = Vec::new();
    let names = Cell::new(MOST_NAMES);
    let mut open = vec![(condition, passing)];
    while let Some((written, passing)) = open.pop() {
        match &written.node {
            Expression::Not(inner) => open.push((inner, !passing)),
            Expression::And(one, two) | Expression::Or(one, two) => {
                open.extend([(&**one, passing), (&**two, passing)]);
            }
            Expression::Quantified {
                quantifier,
                condition,
                ..
            } => {
                let wants_few = matches!(quantifier.node, Quantifier::None | Quantifier::AtMost(_));
                open.push((condition, passing != wants_few));
            }
            Expression::Compare {
                left,
                operator,
                right,
            } => found.push(Verdict {
                left,
                operator,
                right,
                passing,
                refuses,
            }),
            _ => open.extend(definitions.behind(written, &names).map(|it| (it, passing))),
        }
    }
    found
}

/// The comparisons in the `where` of a count. `(… | where A | count) is 0` says what `none of … have A` does.
fn counted_verdicts<'t>(verdict: &Verdict<'t>, definitions: &'t Definitions<'t>) -> Vec<Verdict<'t>> {
    let is_zero = matches!(verdict.right.node.plain_literal(), Some(Literal::Int(0)));
    let says_few = match verdict.operator.node {
        CompareOperator::Is => is_zero,
        CompareOperator::IsNot => !is_zero,
        operator => matches!(operator, CompareOperator::AtMost | CompareOperator::LessThan),
    };
    let (mut found, names) = (Vec::new(), Cell::new(MOST_NAMES));
    let mut open = vec![(verdict.left, false)];
    while let Some((written, is_counted)) = open.pop() {
        let Expression::Pipeline { source, filters } = &written.node else {
            open.extend(definitions.behind(written, &names).map(|it| (it, is_counted)));
            continue;
        };
        if !is_counted && filters.last().is_none_or(|it| it.node.name.node != "count") {
            continue;
        }
        for filter in filters {
            if let FilterForm::Where(condition) = &filter.node.form {
                found.extend(verdicts_in(
                    condition,
                    says_few != verdict.passing,
                    verdict.refuses,
                    definitions,
                ));
            }
        }
        open.push((source, true));
    }
    found
}

/// The operators of the comparisons that fail the run unless their sides differ.
pub(super) fn find_refusals<'t>(
    verdicts: &[Verdict<'t>],
    definitions: &'t Definitions<'t>,
) -> BTreeSet<Span> {
    let counted = Vec::from_iter(verdicts.iter().flat_map(|it| counted_verdicts(it, definitions)));
    let refusals = verdicts
        .iter()
        .chain(&counted)
        .filter(|it| it.refuses && it.wants_difference());
    refusals.map(|it| it.operator.span).collect()
}

/// Those of them that a `require`, `wait` or `check` relies on, also by way of a name or a count.
pub(super) fn find_required_differences<'t>(
    root: &'t dyn Tree,
    definitions: &'t Definitions<'t>,
) -> BTreeSet<Span> {
    let conditions = find_all::<Statement>(root)
        .into_iter()
        .filter_map(required_condition);
    let verdicts = Vec::from_iter(conditions.flat_map(|it| verdicts_in(it, true, true, definitions)));
    find_refusals(&verdicts, definitions)
}

fn required_condition(statement: &Statement) -> Option<&Spanned<Expression>> {
    match statement {
        Statement::Check { condition, .. } => Some(condition),
        Statement::Require { test, .. } | Statement::Wait { test, .. } => match &test.node {
            Test::Condition(condition) => Some(condition),
            _ => None,
        },
        _ => None,
    }
}
