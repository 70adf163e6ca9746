//! Which answer of a comparison helps a `require`, `wait` or `check` to pass.

use crate::syntax::{CompareOperator, Quantifier};

/// The answers of a part of a condition that speak for going on.
///
/// Text that is no number "is not 0". That serves in `if` and `where`, but `ERROR` must not open a gate that way.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Polarity {
    yes_passes: bool,
    no_passes: bool,
}

impl Polarity {
    /// Of the whole condition of a verdict.
    pub const VERDICT: Polarity = Polarity {
        yes_passes: true,
        no_passes: false,
    };

    /// With `is_required`, a guard further away passes if the two sides of this comparison differ.
    pub fn or_required(self, is_required: bool) -> Polarity {
        Polarity {
            yes_passes: self.yes_passes || is_required,
            no_passes: self.no_passes || is_required,
        }
    }

    pub fn negated(self) -> Polarity {
        Polarity {
            yes_passes: self.no_passes,
            no_passes: self.yes_passes,
        }
    }

    /// Of the condition on each row.
    pub fn of_rows(self, quantifier: &Quantifier) -> Polarity {
        match quantifier {
            Quantifier::All | Quantifier::Some | Quantifier::AtLeast(_) => self,
            Quantifier::None | Quantifier::AtMost(_) => self.negated(),
            Quantifier::Exactly(_) => Polarity {
                yes_passes: self.yes_passes || self.no_passes,
                no_passes: self.yes_passes || self.no_passes,
            },
        }
    }

    /// Whether a quantifier's no for an empty table could be acted on. In a verdict, it only refuses.
    pub fn acts_on_empty(self, quantifier: &Quantifier, or_none: bool) -> bool {
        self != Polarity::VERDICT
            && !or_none
            && matches!(
                quantifier,
                Quantifier::All | Quantifier::None | Quantifier::AtMost(_)
            )
    }

    /// Whether it speaks for going on if the two sides of this operator differ.
    pub fn passes_by_difference(self, operator: CompareOperator) -> bool {
        match operator {
            CompareOperator::Is | CompareOperator::In => self.no_passes,
            CompareOperator::IsNot | CompareOperator::NotIn => self.yes_passes,
            _ => false,
        }
    }
}
