//! Warnings about commands that no guard covers.

use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

#[derive(Debug, Error, Diagnostic)]
pub(super) enum CommandWarning {
    #[error(
        "this command runs on {count} members at once, and quorate cannot determine whether it restarts {service}"
    )]
    #[diagnostic(
        code(check::no_canary),
        severity(Warning),
        help(
            "run the command `serially`, or add a `[systems]` section to cluster.toml so that quorate tries it on one member first (a canary). If the command restarts nothing, add `canary=no` to it"
        )
    )]
    NoCanary {
        service: String,
        count: usize,
        #[label("its effect is unknown")]
        at: Span,
    },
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
        #[label("no guard covers this")]
        at: Span,
    },
}
