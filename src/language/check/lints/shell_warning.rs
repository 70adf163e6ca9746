//! Warnings about commands that may do something other than they seem to. Each of them can work, so none is an error.

use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;
use crate::shell::LossKind;

#[derive(Debug, Error, Diagnostic)]
pub(in crate::check) enum ShellWarning {
    #[error("{what}")]
    #[diagnostic(code(check::lost_status), severity(Warning), help("{help}"))]
    LostStatus {
        what: &'static str,
        help: &'static str,
        #[label("a failure here does not fail the step")]
        at: Span,
    },
    #[error("`${name}` stands {place}, where quotes cannot keep it text")]
    #[diagnostic(
        code(check::unquotable_value),
        severity(Warning),
        help("{help}. {consequence}")
    )]
    UnquotableValue {
        name: String,
        place: &'static str,
        help: &'static str,
        consequence: &'static str,
        #[label("not a word of the command")]
        at: Span,
    },
    #[error("the list `${name}` touches other text, so the step fails unless it has exactly one item")]
    #[diagnostic(
        code(check::joined_list),
        severity(Warning),
        help(
            "give each item the text: `${name} | each \"TEXT$it\"`; or make one word: `${name} | join \",\"`"
        )
    )]
    JoinedList {
        name: String,
        #[label("a list is several words")]
        at: Span,
    },
    #[error("this command changes only its own shell, and the next step gets a new one")]
    #[diagnostic(
        code(check::idle_command),
        severity(Warning),
        help(
            "join it to the command that needs it with `&&`; to test for a folder, write `probe \"test -d …\"`"
        )
    )]
    IdleCommand {
        #[label("no effect")]
        at: Span,
    },
    #[error("this is a plain quote, so the shell gets no backslash")]
    #[diagnostic(
        code(check::escaped_quote),
        severity(Warning),
        help("write the quote alone; if the shell needs the backslash, write that twice")
    )]
    EscapedQuote {
        #[label("the backslash is dropped")]
        at: Span,
    },
    #[error("`${name}` is empty, so this command would work on a whole folder, or on every line")]
    #[diagnostic(
        code(check::empty_parameter),
        severity(Warning),
        help("if it may be empty, give the parameter the default `\"\"`")
    )]
    EmptyParameter {
        name: String,
        #[label("nothing is put in here")]
        at: Span,
    },
    #[error("`{word}` is one item of the list")]
    #[diagnostic(
        code(check::comma_in_list),
        severity(Warning),
        help("separate items with spaces; if it is one item, put it in quotes")
    )]
    CommaInList {
        word: String,
        #[label("a comma separates nothing")]
        at: Span,
    },
    #[error("`${name}` is a variable of the host's shell here, and this command does not set it")]
    #[diagnostic(
        code(check::escaped_value),
        severity(Warning),
        help(
            "for the runbook's value, write `${name}` without a backslash, in a command between double quotes"
        )
    )]
    EscapedValue {
        name: String,
        #[label("the runbook's value is not put in")]
        at: Span,
    },
}

/// A parameter whose value a step would refuse. Nothing has changed yet when this is found.
#[derive(Debug, Error, Diagnostic)]
#[error("{why}")]
#[diagnostic(code(check::unquotable_parameter))]
pub(crate) struct UnquotableParameter {
    pub why: String,
    #[label("the value would go here")]
    pub at: Span,
}

impl ShellWarning {
    pub(in crate::check) fn lost(kind: LossKind, at: Span) -> Self {
        let (what, help) = match kind {
            LossKind::Statement => (
                "a command that begins with `#!` or reads `$?` goes on after a failure",
                "begin with `set -e` to stop at a failure, or with `set +e` to go on",
            ),
            LossKind::Condition => (
                "a command does not stop at a failure before `&&` or after `!`",
                "give each command its own line, or end the line with `|| exit`",
            ),
            LossKind::Substitution => (
                "the status of this substitution is lost",
                "assign it first, as in `name=\\$(…)`; if it may fail, write `\\$(… || true)`",
            ),
            LossKind::Grep => (
                "`grep` cannot tell a failure of the command before it from output without a match",
                "test the output in the runbook: `(probe \"…\") matches /…/`; if the command may fail, write `{ COMMAND || true; } | grep …`",
            ),
        };
        ShellWarning::LostStatus { what, help, at }
    }
}
