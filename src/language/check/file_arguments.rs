//! Judges the arguments of `copy` and `fetch`.

use super::checker::Checker;
use super::empty_values::require_text;
use super::program::EmptyMeaning;
use super::scope::{Provenance, Role};
use crate::syntax::{Expression, Variable, VerbCall, find_all};

/// `copy` takes an empty `mode=` or `owner=` for none, and `fetch` an empty folder for the root.
pub(super) fn judge_file_arguments(checker: &mut Checker<'_, '_>, call: &VerbCall) {
    if checker.is_built_in || !["copy", "template", "fetch"].contains(&call.name.node.as_str()) {
        return;
    }
    if call.name.node == "template" {
        // It may read any of them.
        let names = Vec::from_iter(checker.scope.iter().map(|it| it.name.clone()));
        names.iter().for_each(|it| _ = checker.scope.take(it));
    }
    for value in &call.arguments.positional {
        if matches!(value.node, Expression::Variable(_) | Expression::Text(_)) {
            for variable in find_all::<Variable>(value) {
                if checker.provenance(variable) == Provenance::Measured {
                    checker.learned.one_line.insert(variable.name.span);
                }
            }
        }
        if let Expression::Variable(variable) = &value.node {
            require_text(checker, variable, EmptyMeaning::NamesAnotherFile);
        }
    }
    for (_, value) in &call.arguments.named {
        // A verb may pass on its own default.
        if let Expression::Variable(variable) = &value.node
            && checker
                .scope
                .get(&variable.name.node)
                .is_some_and(|it| it.role != Role::Parameter)
            && checker.provenance(variable) == Provenance::Measured
        {
            require_text(checker, variable, EmptyMeaning::KeepsDefault);
        }
    }
}
