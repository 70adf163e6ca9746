//! The tables of two `on` blocks differ in their nodes, whatever the values are.

use super::scope::Scope;
use crate::diagnostic::Spanned;
use crate::evaluate::describe_nodes;
use crate::syntax::Expression;

pub(super) const HELP: &str = "each table also has the names of its nodes, so they always differ; to get a node's value alone, use `on any`";

/// The nodes as they are written, if the value is the table of an `on`.
fn table_nodes(written: &Expression, scope: &Scope) -> Option<String> {
    match written {
        Expression::On(on) if !on.any => Some(describe_nodes(&on.nodes.node)),
        Expression::Group(inner) => table_nodes(&inner.node, scope),
        Expression::Variable(variable) if variable.fields.is_empty() => {
            scope.get(&variable.name.node)?.table_nodes.clone()
        }
        _ => None,
    }
}

pub(super) fn remember(name: &Spanned<String>, value: &Spanned<Expression>, scope: &mut Scope) {
    let nodes = table_nodes(&value.node, scope);
    scope.know_table(&name.node, nodes);
}

/// The same nodes before and after a change may well be compared.
pub(super) fn have_other_nodes(left: &Expression, right: &Expression, scope: &Scope) -> bool {
    let both = table_nodes(left, scope).zip(table_nodes(right, scope));
    both.is_some_and(|(one, other)| one != other)
}
