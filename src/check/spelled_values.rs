//! Warns of a value that reaches a program in another spelling than its author expects.

use super::checker::Checker;
use super::error::lost::ShellWarning;
use super::error::misleading::Misreading;
use super::misleading_shell::knows_yes;
use super::traced_values::note_name_use;
use super::value_flow::Use;
use crate::diagnostic::{Span, Spanned};
use crate::lazy_regex::LazyRegex;
use crate::syntax::{Expression, Template, TemplatePart, Tree, Variable, find_all};
use crate::value::{Placement, ProgramCode, Type};

/// A comparison of two values, or a pattern such as `y*)`.
static TAKES_YES: LazyRegex = LazyRegex::new(r"\p{Co} [=!]?= \p{Co}|\b[yYnN]+\]?\*[|)]");

/// Whoever writes `true` expects the program to get that word, unless the command shows otherwise.
pub(super) fn judge_spelling(
    checker: &mut Checker<'_, '_>,
    (variable, at): (&Variable, Span),
    placement: &Placement,
    command: &str,
) {
    let Some(binding) = checker
        .scope
        .get(&variable.name.node)
        .filter(|_| variable.fields.is_empty())
    else {
        return;
    };
    let declared = binding.span;
    if binding.kind == Type::Bool
        && placement.doubts_bool
        && !knows_yes(command)
        && !TAKES_YES.is_match(command)
    {
        let parameter = checker.declared.parameters.iter().find(|it| it.span == declared);
        let default = parameter.and_then(|it| Some(it.default.as_ref()?.span));
        let mut sources = checker.scope.flow.sources.of(declared).iter().chain(&default);
        if sources.any(|it| matches!(checker.declared.hints.text_at(*it), Some("true" | "false"))) {
            checker.warn_misleading(Misreading::BoolAsYes, at);
        }
    }
    if placement.code == Some(ProgramCode::Replacement) {
        note_name_use(checker, Use::Replacement, declared, at);
    }
}

/// `${timeout}s`
pub(super) fn judge_units(checker: &mut Checker<'_, '_>, template: &Template) {
    static UNIT: LazyRegex = LazyRegex::new(r"^(?i:[shdb]|ms|sec|min|[kmgt]i?b?)\b");
    for pair in template.parts.windows(2) {
        if let (TemplatePart::Variable(variable), TemplatePart::Text(text)) = (&pair[0].node, &pair[1].node)
            && checker
                .scope
                .get(&variable.name.node)
                .is_some_and(|it| matches!(it.kind, Type::Duration | Type::Size))
            && UNIT.is_match(text)
        {
            checker
                .findings
                .push_overridable(ShellWarning::SecondUnit { at: pair[0].span });
        }
    }
}

/// The `+` of `[$n + 1]`.
pub(super) fn find_operators_in_lists(root: &dyn Tree) -> Vec<Span> {
    let is_operand = |item: &Spanned<Expression>| match &item.node {
        Expression::Word(word) => word.starts_with(|it: char| it.is_ascii_digit()),
        other => !matches!(other, Expression::Text(_)),
    };
    let mut found = Vec::new();
    for expression in find_all::<Expression>(root) {
        let Expression::List(items) = expression else {
            continue;
        };
        for three in items.windows(3) {
            let Expression::Word(sign) = &three[1].node else {
                continue;
            };
            // Between two names, `-` may be standard input and `/` the root folder.
            let has_number = [&three[0], &three[2]]
                .iter()
                .any(|it| !matches!(it.node, Expression::Variable(_)));
            let is_sign =
                ["+", "*"].contains(&sign.as_str()) || (has_number && ["-", "/"].contains(&sign.as_str()));
            if is_sign && is_operand(&three[0]) && is_operand(&three[2]) {
                found.push(three[1].span);
            }
        }
    }
    found
}
