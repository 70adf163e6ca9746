//! Findings about commands that no guard covers.

use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

#[derive(Debug, Error, Diagnostic)]
pub(super) enum CommandWarning {
    #[error("this firewall blocks port {port}, which the members of {service} use to communicate")]
    #[diagnostic(
        code(check::blocked_port),
        severity(Warning),
        help(
            "allow that port first; existing connections stay open, so the cluster would not fail until a later restart"
        )
    )]
    BlockedPort {
        service: String,
        port: u16,
        #[label("no firewall rule in this runbook allows the port")]
        at: Span,
    },
    #[error(
        "this copies the data of {service} while it is running, so the copy may be inconsistent or stale"
    )]
    #[diagnostic(
        code(check::live_copy),
        severity(Warning),
        help("move the copy after `stop {service}`, or repeat the copy once the service has stopped")
    )]
    LiveCopy {
        service: String,
        #[label("the data is not copied again after the stop")]
        at: Span,
    },
    #[error("this {effect}{extent}")]
    #[diagnostic(code(check::risky_command), severity(Warning))]
    Risky {
        effect: String,
        extent: String,
        #[help]
        help: String,
        #[label("nothing prevents this")]
        at: Span,
    },
    #[error("this {effect}, and would run on {hosts} at once")]
    #[diagnostic(
        code(check::risky_command),
        severity(Warning),
        help(
            "use `serially`, with a `wait`; or, to keep the pace, add `canary=no` or wrap the step in an `outage`"
        )
    )]
    Paced {
        effect: String,
        hosts: String,
        most: usize,
        #[label("one host goes first, and then at most {most} at a time")]
        at: Span,
    },
    /// The one error among them: the command harms availability by accident.
    #[error("this {effect}{extent}")]
    #[diagnostic(code(check::risky_command))]
    Harmful {
        effect: String,
        extent: String,
        #[help]
        help: String,
        #[label("nothing prevents downtime here")]
        at: Span,
    },
}
