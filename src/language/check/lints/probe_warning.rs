//! Warnings about probes. A probe changes nothing, so it runs even where quorate cannot vouch for its answer.

use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

#[derive(Debug, Error, Diagnostic)]
pub(in crate::check) enum ProbeWarning {
    #[error(
        "quorate cannot see the statements that `{program}` gets, so it cannot tell whether they change anything"
    )]
    #[diagnostic(
        code(check::unseen_statements),
        severity(Warning),
        help("a dry run sends them too; if they make changes, use `run`")
    )]
    UnseenStatements {
        program: String,
        #[label("taken to be read-only")]
        at: Span,
    },
}
