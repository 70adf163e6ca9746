//! Finds out where the value of an expression comes from.

use super::scope::{Provenance, Scope};
use crate::diagnostic::Spanned;
use crate::syntax::{Expression, FilterCall, Variable, find_all};
use crate::value::Type;

impl Provenance {
    pub(super) fn of(
        written: &Spanned<Expression>,
        of_variable: impl Fn(&Variable) -> Provenance,
    ) -> Provenance {
        let measures = |it: &&Expression| {
            use Expression::{Call, Command, Locally, Name, On};
            matches!(it, Call { .. } | Command(_) | Locally(_) | Name(_) | On(_))
        };
        if find_all::<Expression>(written).iter().any(measures) {
            return Provenance::Measured;
        }
        let variables = find_all::<Variable>(written)
            .into_iter()
            .filter(|it| it.name.node != "it");
        // Nobody has seen the pieces of a given text: `v1,` has an empty one.
        let is_split = || {
            find_all::<FilterCall>(written)
                .iter()
                .any(|it| it.name.node == "split")
        };
        match variables.map(of_variable).max() {
            Some(Provenance::Given) if is_split() => Provenance::Measured,
            provenance => provenance.unwrap_or(Provenance::Written),
        }
    }

    /// `None` if no block has bound the name.
    pub(super) fn of_bound(scope: &Scope, variable: &Variable) -> Option<Provenance> {
        let binding = scope.get(&variable.name.node)?;
        let is_of_inventory = binding.kind == Type::Node && !variable.fields.is_empty();
        Some(if is_of_inventory {
            Provenance::Given
        } else {
            binding.provenance
        })
    }
}
