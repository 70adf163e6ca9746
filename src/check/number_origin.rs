//! What the checker knows of a number beyond its type.

/// Where a number comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// A division that drops its remainder.
    Quotient,
    /// A literal with one dot.
    Untyped,
    /// A part of a date that is already reported.
    Date,
    /// An inventory variable that is given as `mode=`.
    Mode,
}
