//! A mode is octal, so `mode=$node.bits` takes the digits that the inventory writes, not the number that YAML makes.

use std::borrow::Cow;

use crate::diagnostic::Spanned;
use crate::inventory::{Inventory, written_name};
use crate::syntax::Expression;

/// The field in `mode=$node.field`.
pub(super) fn mode_field<'w>(name: &str, written: &'w Spanned<Expression>) -> Option<&'w Spanned<String>> {
    match &written.node {
        Expression::Variable(variable) if name == "mode" => variable.fields.last(),
        _ => None,
    }
}

/// What to evaluate for the argument `name=written`.
pub(crate) fn named_argument<'w>(
    name: &str,
    written: &'w Spanned<Expression>,
    inventory: &Inventory,
) -> Cow<'w, Spanned<Expression>> {
    if mode_field(name, written).is_none_or(|field| inventory.respelled(&field.node).is_none()) {
        return Cow::Borrowed(written);
    }
    let mut written = written.clone();
    if let Expression::Variable(variable) = &mut written.node
        && let Some(field) = variable.fields.last_mut()
    {
        field.node = written_name(&field.node);
    }
    Cow::Owned(written)
}
