//! Finds out where the value of an expression comes from.

use super::scope::{Provenance, Scope};
use crate::diagnostic::Spanned;
use crate::syntax::{Expression, Variable, find_all};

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
        variables.map(of_variable).max().unwrap_or(Provenance::Written)
    }

    /// `None` if no block has bound the name.
    pub(super) fn of_bound(scope: &Scope, variable: &Variable) -> Option<Provenance> {
        let binding = scope.get(&variable.name.node)?;
        let is_of_inventory = binding.kind == crate::value::Type::Node && !variable.fields.is_empty();
        Some(if is_of_inventory {
            Provenance::Given
        } else {
            binding.provenance
        })
    }
}
