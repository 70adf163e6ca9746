//! Follows a `bool` into the text parameters of verbs. It arrives as `yes` or `no`, where a command may expect `true`.

use super::argument_flow::Argument;
use super::checker::Checker;
use super::empty_values::{is_bool, known_texts};
use super::error::misleading::Misreading;
use super::misleading_shell::misread_value;
use super::program::ParameterDefinition;
use crate::diagnostic::{Span, Spanned};
use crate::syntax::Expression;
use crate::value::{Placement, Type};

/// Notes a name whose place would misread a `bool`.
pub(super) fn note_truth_test(
    checker: &mut Checker<'_, '_>,
    declared: Span,
    placement: &Placement,
    command: &str,
) {
    let misreading = misread_value(placement, (&Type::Bool, true, false), &[], command);
    if matches!(misreading, Some(Misreading::BoolAsYes)) {
        checker.scope.flow.truths.tested.insert(declared);
    }
}

pub(super) fn note_argument(
    checker: &mut Checker<'_, '_>,
    argument: &Spanned<Expression>,
    parameter: &ParameterDefinition,
) {
    let is_truth = match &argument.node {
        Expression::Variable(variable) if is_bool(checker, variable) => true,
        other => known_texts(checker, other) == ["yes", "no"],
    };
    if is_truth && parameter.kind == Type::String && !checker.is_built_in {
        checker
            .scope
            .flow
            .truths
            .passed
            .push((parameter.span, argument.span));
    }
}

pub(super) fn judge_passed_truths(checker: &mut Checker<'_, '_>) {
    let mut truths = std::mem::take(&mut checker.scope.flow.truths);
    let mut count = 0;
    while !truths.passed.is_empty() && count != truths.tested.len() {
        count = truths.tested.len();
        for (parameter, argument) in &checker.scope.flow.arguments {
            if let Argument::Parameter(outer) = argument
                && truths.tested.contains(parameter)
            {
                truths.tested.insert(*outer);
            }
        }
    }
    for (_, at) in truths.passed.iter().filter(|it| truths.tested.contains(&it.0)) {
        checker.findings.push_overridable(Misreading::BoolAsYes.at(*at));
    }
}
