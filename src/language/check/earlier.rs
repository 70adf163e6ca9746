//! Passes on what is known of a value from one line of a session to the next, as between the lines of a runbook.

use super::checker::Checker;
use super::scope::Origin;
use super::scope::{Binding, KnownValue, Role};
use crate::diagnostic::Span;

/// Stands for a `sort` on an earlier line, whose order no run has doubted.
const EARLIER_SORT: Span = Span { start: 0, end: 0 };

/// Adds what earlier lines have found out to the names that they have left.
pub(super) fn recall_values(checker: &mut Checker<'_, '_>) {
    let scope = &mut checker.scope;
    for (name, known) in &checker.declared.earlier {
        let Some(binding) = scope.get_mut(name) else {
            continue;
        };
        let span = binding.span;
        *binding = Binding {
            kind: binding.kind.clone(),
            role: Role::Earlier,
            span,
            ..known.binding.clone()
        };
        scope.origins.extend(known.origin.map(|it| (span, it)));
    }
}

/// Keeps the values that this line has named for the later ones.
pub(super) fn keep_values(checker: &mut Checker<'_, '_>) {
    let scope = &checker.scope;
    for binding in scope.iter().filter(|it| it.role == Role::Value) {
        let origin = match scope.origins.get(&binding.span) {
            Some(Origin::Ordered(_)) => Some(Origin::Ordered(EARLIER_SORT)),
            other => other.copied(),
        };
        let known = KnownValue {
            binding: binding.clone(),
            origin,
        };
        checker.learned.named_values.insert(binding.name.clone(), known);
    }
}
