//! What the checker knows of a value beyond its type.

use crate::diagnostic::Span;

/// Where a value comes from.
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
    /// A list whose order the filter at this place has chosen.
    Ordered(Span),
    /// A value of a block, fact or sum, which may have been sorted there.
    Passed,
    /// A text that is written with a `*`, or begins with `~/`.
    Pattern,
    /// A column of rows whose type only the run knows.
    Column,
    /// A text whose lines have lost their indentation.
    Trimmed,
    /// A size whose unit quorate chooses.
    ComputedSize,
    /// A size parameter that a program gets.
    SentSize,
    /// A list parameter that, if empty, may make a command apply to everything.
    MayWiden,
    /// A parameter of type `nodes` that a `for` goes through.
    Looped,
    /// A set of nodes that is made of a list in another order.
    Reordered,
}
