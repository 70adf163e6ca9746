//! What the checker knows of a value beyond its type.

use crate::diagnostic::Span;
use crate::syntax::Variable;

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
    /// A text that has the items of a list, with spaces between them.
    Joined,
    /// The same, where each item is an option.
    JoinedOptions,
    /// A column of rows whose type only the run knows.
    Column,
    /// The whole output of a command.
    Output,
    /// A text whose lines have lost their indentation.
    Trimmed,
    /// A size or duration whose unit quorate chooses.
    ComputedUnit,
    /// A list parameter that, if empty, may make a command apply to everything.
    MayWiden,
    /// A parameter of type `nodes` that a `for` goes through.
    Looped,
    /// A set of nodes that is made of a list in another order.
    Reordered,
}

/// An end of a text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Edge {
    Start,
    End,
    /// Both, apart from a `^`.
    Both,
}

/// What stands at an edge of a value, or of its items.
#[derive(Debug, Clone)]
pub(super) enum EdgeValue {
    /// A measured value, with the place of its declaration.
    Measured(Variable, Span),
    /// Any other value. It only matters to a later line of a session.
    Unmeasured(Variable),
    /// Whatever the caller passes for the parameter that is declared here.
    Passed(Span),
    /// A measured value that was empty on an earlier line of a session.
    Empty,
}
