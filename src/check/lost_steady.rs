//! Finds a `holds` that drops the `steady` values of its guard, where a `holding` may need them.

use super::checker::Checker;
use super::collect::Found;
use super::error::misleading::Misreading;
use crate::diagnostic::Spanned;
use crate::syntax::{Expression, GuardCall, Statement, Tree, find_all};

pub(super) fn judge_holds(checker: &mut Checker<'_, '_>, root: &dyn Tree) {
    for expression in find_all::<Spanned<Expression>>(root) {
        if drops_steady(checker, &checker.module, &expression.node, &mut Vec::new()) {
            let at = match &expression.node {
                Expression::Holds(call) => call.name.span,
                _ => expression.span,
            };
            checker.warn_misleading(Misreading::LostSteady, at);
        }
    }
}

/// `seen` are the facts that were searched already.
fn drops_steady(
    checker: &Checker<'_, '_>,
    module: &str,
    written: &Expression,
    seen: &mut Vec<usize>,
) -> bool {
    let name = match written {
        Expression::Holds(call) => return has_steady(checker, module, &call.name.node, &mut Vec::new()),
        Expression::Name(name) => name,
        Expression::Call { name, .. } => &name.node,
        _ => return false,
    };
    let Found::One(index) = checker.declared.facts.find(module, name) else {
        return false;
    };
    let entry = &checker.declared.facts.entries[index];
    if entry.is_built_in || seen.contains(&index) {
        return false;
    }
    seen.push(index);
    let inner = find_all::<Expression>(&entry.item.body);
    inner
        .iter()
        .any(|it| drops_steady(checker, &entry.module, it, seen))
}

fn has_steady(checker: &Checker<'_, '_>, module: &str, guard: &str, seen: &mut Vec<usize>) -> bool {
    let Found::One(index) = checker.declared.guards.find(module, guard) else {
        return false;
    };
    if seen.contains(&index) {
        return false;
    }
    seen.push(index);
    let guard = &checker.declared.guards.entries[index].item;
    find_all::<Statement>(&guard.body)
        .iter()
        .any(|it| matches!(it, Statement::Steady(_)))
        || find_all::<GuardCall>(&guard.body)
            .iter()
            .any(|it| has_steady(checker, &guard.module, &it.name.node, seen))
}
