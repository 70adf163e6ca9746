use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

/// What is wrong with the declaration or the use of a service.
#[derive(Debug, Clone, Error, Diagnostic, PartialEq, Eq)]
pub enum ServiceError {
    /// A budget that cannot see members which went down by themselves.
    #[error(
        "the `may lose` limit of the service `{service}` ignores members that are already down, because quorate has no way to detect them"
    )]
    #[diagnostic(
        code(check::budget_without_members),
        severity(Warning),
        help(
            "add a `members are` line and an `up when` line to the service, or add a `before stop` guard that checks the other members"
        )
    )]
    BudgetWithoutMembers {
        /// The service.
        service: String,
        /// The `may lose`.
        #[label("this limit counts only the members that the run stops")]
        at: Span,
    },

    /// A service that is run by another one's command, and has its own guards or none.
    #[error("service `{name}` uses the same command as {other}, but bypasses that service's guards")]
    #[diagnostic(
        code(check::goes_round_service),
        severity(Warning),
        help("use the service {other} instead, or give `{name}` a different command")
    )]
    SameCommand {
        /// The new service.
        name: String,
        /// The known one.
        other: String,
        /// The new one.
        #[label("reuses the command of {other}")]
        at: Span,
        /// The known one.
        #[label("{other} is declared here")]
        first: Span,
    },

    /// A clause of a service that is missing.
    #[error("service `{service}` {what}")]
    #[diagnostic(code(check::missing_clause), help("write a line such as `{example}`"))]
    MissingClause {
        /// The service.
        service: String,
        /// `on which nodes it runs`.
        what: &'static str,
        /// An example of the line.
        example: &'static str,
        /// Its name.
        #[label("this service")]
        at: Span,
    },

    /// A clause of a service that is said twice.
    #[error("`{clause}` is given twice")]
    #[diagnostic(code(check::duplicate_clause), help("delete one of the two lines"))]
    DuplicateClause {
        /// `may lose`, `on`.
        clause: &'static str,
        /// The second one.
        #[label("again here")]
        at: Span,
        /// The first one.
        #[label("first here")]
        first: Span,
    },

    /// `members are` that names no fact and column.
    #[error("the `members are` line does not say which column contains the node names")]
    #[diagnostic(
        code(check::bad_members),
        help(
            "name a table (a `fact`) and its column of nodes, as in `members are (mds | get host)`; `up when` goes on a separate line"
        )
    )]
    BadMembers {
        /// Where.
        #[label("ends without `get COLUMN`")]
        at: Span,
    },

    /// Services that wait for each other.
    #[error("these services have a circular dependency: {chain}")]
    #[diagnostic(code(check::cyclic_order), help("break the cycle: remove one `{word}`"))]
    CyclicOrder {
        /// `a → b → a`.
        chain: String,
        /// `needs`, `starts after`, `stops after`.
        word: &'static str,
        /// One of them.
        #[label("part of the cycle")]
        at: Span,
    },

    /// A raw command that goes round a declared service.
    #[error("this command bypasses the guards of {service}")]
    #[diagnostic(code(check::goes_round_service), help("{help}"))]
    GoesRoundService {
        /// The service, or several.
        service: String,
        /// What to write.
        help: String,
        /// The command.
        #[label("acts on the service directly")]
        at: Span,
    },
    /// A raw command takes the whole node down, with all its roles.
    #[error("this `{command}` command would take down every service on the node, bypassing their guards")]
    #[diagnostic(
        code(check::goes_round_roles),
        help(
            "write `reboot`, inside an `if` when it depends on a condition: it checks the guards and waits for the node. To power the node off, put a `manual` step inside `losing $node < ... >`"
        )
    )]
    GoesRoundRoles {
        /// The command's own word.
        command: String,
        /// The command.
        #[label("no guard or `may lose` limit is checked here")]
        at: Span,
    },
    /// A raw command takes away the files of a service that may run.
    #[error("this command removes the files of the service {service}, which may be running")]
    #[diagnostic(
        code(check::goes_round_service),
        help(
            "put this command between `stop {service}` and `start {service}`; if the service is to stay down, write `leave {service} stopped \"why\"` before it"
        )
    )]
    TakesFiles {
        /// The service.
        service: String,
        /// The command.
        #[label("removes service files")]
        at: Span,
    },
    /// A raw command that a verb stands for.
    #[error("this command does the same as `{verb}`, but bypasses its guards")]
    #[diagnostic(
        code(check::goes_round_verb),
        help("write `{verb} …`, which does the same after checking its guards")
    )]
    GoesRoundVerb {
        /// The verb.
        verb: String,
        /// The command.
        #[label("a verb already exists for this command")]
        at: Span,
    },
}
