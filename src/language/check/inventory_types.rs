//! Gives an inventory's numbers and booleans their types back. The inventory keeps every variable as text.

use super::checker::Checker;
use super::scope::Provenance;
use crate::syntax::{Expression, Written};
use crate::value::Type;

/// The type of an inventory variable that is a whole number on every node, or a boolean.
pub(super) fn inventory_type(checker: &Checker<'_, '_>, written: &Written) -> Option<Type> {
    let Expression::Variable(variable) = &written.node else {
        return None;
    };
    let name = &variable.name.node;
    let is_of_cluster = checker.scope.get(name).is_none() && checker.inventory.variables.contains_key(name);
    let texts = checker.texts_of(variable);
    if texts.is_empty() || (variable.fields.is_empty() && !is_of_cluster) {
        return None;
    }
    if texts.iter().all(|it| it == "yes" || it == "no") {
        return Some(Type::Bool);
    }
    let is_whole = |text: &String| text.parse::<i64>().is_ok_and(|it| it.to_string() == *text);
    texts.iter().all(is_whole).then_some(Type::Int)
}

/// Lets such a variable compare with a measured text as its literal would, and returns the type that it then has.
pub(super) fn note_compared(
    checker: &mut Checker<'_, '_>,
    written: &Written,
    (other, its_type): (&Written, &Type),
) -> Option<Type> {
    if let (Expression::Variable(variable), Some(kind)) = (&written.node, inventory_type(checker, written))
        && *its_type == Type::String
        && !checker.is_built_in
        && inventory_type(checker, other).is_none()
        && Provenance::of(other, |it| checker.provenance(it)) == Provenance::Measured
    {
        checker
            .learned
            .typed_variables
            .insert(variable.name.span, kind.clone());
        return Some(kind);
    }
    None
}
