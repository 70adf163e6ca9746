//! Tells a single JSON record from an object of many, where a list is expected: a record has a field that is read.

use std::collections::BTreeSet;

use super::checker::Checker;
use super::listed_words::constant_text;
use crate::diagnostic::Span;
use crate::syntax::{Expression, FilterCall, Tree, Variable, find_all};
use crate::value::Type;

/// Notes the fields that `body` may read from each item of the value at `list`.
pub(super) fn note_item_fields(checker: &mut Checker<'_, '_>, kind: &Type, list: Span, body: &dyn Tree) {
    if *kind != Type::Any || checker.is_built_in {
        return;
    }
    let mut fields = BTreeSet::new();
    for variable in find_all::<Variable>(body) {
        fields.extend(variable.fields.first().map(|it| it.node.clone()));
    }
    for expression in find_all::<Expression>(body) {
        if let Expression::Name(name) = expression {
            fields.insert(name.clone());
        }
    }
    for filter in find_all::<FilterCall>(body) {
        if filter.name.node == "get" {
            // Only a run knows this field.
            if !find_all::<Variable>(filter).is_empty() && find_all::<Expression>(filter).len() == 1 {
                return;
            }
            fields.extend(
                find_all::<Expression>(filter)
                    .first()
                    .and_then(|it| constant_text(it)),
            );
        }
    }
    checker.learned.item_fields.insert(list, Vec::from_iter(fields));
}

/// Whether an expression reads the current row or item. `is_column` judges a bare name.
pub(super) fn uses_row(root: &dyn Tree, is_column: &dyn Fn(&str) -> bool) -> bool {
    let node = root as &dyn std::any::Any;
    if let Some(variable) = node.downcast_ref::<Variable>() {
        return variable.name.node == "it";
    }
    // Further inside, names are the columns of another table.
    match node.downcast_ref() {
        Some(Expression::Name(name)) => return is_column(name),
        Some(Expression::Quantified { table: source, .. } | Expression::Pipeline { source, .. }) => {
            return uses_row(&**source, is_column);
        }
        _ => {}
    }
    let mut is_used = false;
    root.for_each_child(&mut |child| is_used = is_used || uses_row(child, is_column));
    is_used
}
