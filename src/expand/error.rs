use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

/// What cannot be said in a plain shell script.
#[derive(Debug, Error, Diagnostic, PartialEq, Eq)]
pub enum ExpandError {
    /// A regular expression has no form that every awk reads alike.
    #[error("/{pattern}/ cannot be translated for a plain shell script: {why}")]
    #[diagnostic(
        code(expand::pattern),
        help("use only `[ ]`, `( )`, `|`, `?`, `*`, `+`, `^` and `$`")
    )]
    Pattern {
        /// The expression.
        pattern: String,
        /// What there is no form for.
        why: String,
        /// Where it is written.
        #[label("this expression")]
        at: Span,
    },
    /// Which service is meant shows only in the run.
    #[error("the service is known only at run time, but a plain script needs its name in advance")]
    #[diagnostic(
        code(expand::unknown_service),
        help("replace the value with a service name or a list of service names")
    )]
    UnknownService {
        /// Where it is used.
        #[label("not known in advance")]
        at: Span,
    },
    /// The maintenance lock lives where a script cannot take it.
    #[error(
        "the maintenance lock of {cluster} is stored in etcd, so a plain shell script cannot take the lock"
    )]
    #[diagnostic(
        code(expand::lock_in_etcd),
        help(
            "run the runbook with `quorate run`, or generate the script with `--without-lock \"why\"`; the reason appears in the script header"
        )
    )]
    LockInEtcd {
        /// The cluster.
        cluster: String,
    },
    /// A question that reads something.
    #[error("cannot expand to a shell script: `input=` is not supported on a probe in a fact or condition")]
    #[diagnostic(
        code(expand::probe_input),
        help("move the probe to a separate statement: let x = probe …")
    )]
    ProbeInput {
        /// Where it is written.
        #[label("this input")]
        at: Span,
    },
    /// Something that is measured where a plain script has no place for it.
    #[error("{what} cannot be expressed in a plain shell script")]
    #[diagnostic(code(expand::cannot_be_said), help("{help}"))]
    CannotBeSaid {
        /// What it is.
        what: String,
        /// What to write instead.
        help: String,
        /// Where it is written.
        #[label("here")]
        at: Span,
    },
}
