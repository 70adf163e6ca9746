//! Warnings about statements that cannot do what their author expects.

use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

#[derive(Debug, Error, Diagnostic)]
pub(in crate::check) enum IdleWarning {
    #[error("nothing uses the answer of this condition")]
    #[diagnostic(
        code(check::idle_condition),
        severity(Warning),
        help("to stop unless it holds, write `require (…)`; to see the answer, write `show …`")
    )]
    Condition {
        #[label("the run continues after a no")]
        at: Span,
    },
    #[error("no step follows this `undo` in its block")]
    #[diagnostic(
        code(check::idle_undo),
        severity(Warning),
        help(
            "an `undo` runs only if a later step of its block fails, so move it above the steps that it reverts{more}"
        )
    )]
    Undo {
        /// Advice for this kind of block.
        more: &'static str,
        #[label("a failure above does not start it")]
        at: Span,
    },

    #[error("the condition of this `wait` measures nothing, so its answer never changes")]
    #[diagnostic(
        code(check::idle_wait),
        severity(Warning),
        help(
            "`let` measures only once, so write the `probe` or the fact in the condition itself; to check a value once, use `require`; to wait for a fixed time, use `pause 1m`"
        )
    )]
    Wait {
        #[label("asks no host")]
        at: Span,
    },
}
