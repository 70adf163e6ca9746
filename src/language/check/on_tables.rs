//! The tables of two `on` blocks differ in their nodes, whatever the values are.

use super::checker::Checker;
use crate::diagnostic::Spanned;
use crate::syntax::Expression;

pub(super) const HELP: &str = "each table also has the names of its nodes, so they always differ; to get a node's value alone, use `on any`";

/// The nodes as they are written, if the value is the table of an `on`.
fn table_nodes(written: &Expression, checker: &Checker<'_, '_>) -> Option<String> {
    match written {
        Expression::On(on) if !on.any => Some(checker.declared.hints.text_at(on.nodes.span)?.to_owned()),
        Expression::Group(inner) => table_nodes(&inner.node, checker),
        Expression::Variable(variable) if variable.fields.is_empty() => {
            checker.scope.get(&variable.name.node)?.table_nodes.clone()
        }
        _ => None,
    }
}

pub(super) fn remember(name: &Spanned<String>, value: &Spanned<Expression>, checker: &mut Checker<'_, '_>) {
    let nodes = table_nodes(&value.node, checker);
    checker.scope.know_table(&name.node, nodes);
}

/// The same nodes before and after a change may well be compared.
pub(super) fn have_other_nodes(left: &Expression, right: &Expression, checker: &Checker<'_, '_>) -> bool {
    let both = table_nodes(left, checker).zip(table_nodes(right, checker));
    both.is_some_and(|(one, other)| one != other)
}
