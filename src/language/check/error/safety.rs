use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

/// What a script would do to a cluster that it must not do unasked.
#[derive(Debug, Clone, Error, Diagnostic, PartialEq, Eq)]
pub enum SafetyError {
    /// A service is stopped on more nodes than its role can lose.
    #[error("this {does} {what}; {rule}")]
    #[diagnostic(code(check::stops_too_many), help("{help}"))]
    StopsTooMany {
        /// `stops`, `restarts`, `takes away`.
        does: &'static str,
        /// `5 of 5 metadata servers`.
        what: String,
        /// `a majority of 3 must stay`.
        rule: String,
        /// The statement.
        #[label("{label}")]
        at: Span,
        /// `away on node[1-5] then`.
        label: String,
        /// May lie in another file: all spans of a project share one number line.
        #[label("the limit is set here")]
        budget: Span,
        /// What to write.
        help: String,
    },

    /// Several nodes pass a guard at once, each assuming that it is the only one to go.
    #[error(
        "{count} nodes can pass this guard at the same time, so `{service}` could go down on all of them at once"
    )]
    #[diagnostic(
        code(check::guard_race),
        severity(Warning),
        help(
            "use `serially`, or add a `may lose` line to the service `{service}` to limit how many nodes may be down"
        )
    )]
    GuardRace {
        /// How many nodes are at work at once.
        count: usize,
        /// The service.
        service: String,
        /// The `require`, or the call of the verb that has it.
        #[label("the guard assumes that only the current node goes down")]
        at: Span,
    },

    /// The same inside a standard verb, where it is certain, and so an error.
    #[error(
        "this step must run on one node at a time; here, all {count} nodes would pass the safety check before any of them has gone down"
    )]
    #[diagnostic(code(check::guard_race), help("call it inside `on … serially`"))]
    VerbRace {
        /// How many nodes are at work at once.
        count: usize,
        /// The call.
        #[label("on {count} nodes at once")]
        at: Span,
    },

    /// A service goes while another one that needs it still runs.
    #[error("this stops {service}, but {by} needs it and is still running{where_}")]
    #[diagnostic(code(check::needed), help("{help}"))]
    Needed {
        /// The service that is stopped.
        service: String,
        /// The service that needs it.
        by: String,
        /// ` on node[1-3]`.
        where_: String,
        /// The statement.
        #[label("stopped here")]
        at: Span,
        /// The clause.
        #[label("the dependency is declared here")]
        need: Span,
        /// What to write.
        help: String,
    },

    /// A service is started while one that it needs is away.
    #[error("this starts {service} before its dependency {needed}")]
    #[diagnostic(code(check::needed), help("start {needed} first"))]
    StartedTooEarly {
        /// The service that is started.
        service: String,
        /// The service that it needs.
        needed: String,
        /// The statement.
        #[label("{needed} is still stopped here")]
        at: Span,
        /// The clause.
        #[label("the dependency is declared here")]
        need: Span,
    },

    /// A service that nothing starts again.
    #[error("{service} is left stopped{where_}")]
    #[diagnostic(
        code(check::left_stopped),
        help("start it again, or write `leave {service} stopped \"why\"`")
    )]
    LeftStopped {
        /// The service.
        service: String,
        /// ` on node[1-3]`, ` at the end of the outage`.
        where_: String,
        /// The stop.
        #[label("stopped here and never started again")]
        at: Span,
    },

    /// A service whose start is passed over when something before it fails, and that nothing else starts.
    #[error("{service} stays stopped if anything fails before the service is started again")]
    #[diagnostic(
        code(check::may_stay_stopped),
        severity(Warning),
        help(
            "write `undo < start {service} >` after the stop; the `undo` runs if a later step in the block fails"
        )
    )]
    MayStayStopped {
        /// The service.
        service: String,
        /// `try` or `tolerating`.
        by: &'static str,
        /// The stop.
        #[label("stopped here")]
        at: Span,
        /// The start.
        #[label("not reached after a failure, although `{by}` lets the run continue")]
        start: Span,
    },

    /// A service whose start a `skip` passes over, and that nothing else starts.
    #[error("{service} stays stopped if this `skip` runs before the service is started again")]
    #[diagnostic(
        code(check::may_stay_stopped),
        severity(Warning),
        help("start {service} before the `skip`, or write `finally < start {service} >` after the stop")
    )]
    SkippedStart {
        /// The service.
        service: String,
        /// The stop.
        #[label("stopped here")]
        at: Span,
        /// What passes over the start.
        #[label("this skips the remaining steps for the node")]
        skip: Span,
        /// The start.
        #[label("not reached if the `skip` runs")]
        start: Span,
    },

    /// A script that goes on for longer than anybody could follow it.
    #[error("this script is too large for the safety check")]
    #[diagnostic(
        code(check::too_large),
        help(
            "nothing after this point was checked; split the script, or reduce the number of loop iterations"
        )
    )]
    TooLargeToCheck {
        /// Where it was given up.
        #[label("checked up to here")]
        at: Span,
    },

    /// Something irreversible that nobody confirms.
    #[error("`{verb}` cannot be undone, but no guard or confirmation precedes it")]
    #[diagnostic(
        code(check::unconfirmed),
        help("add `require GUARD` or `confirm \"question\"` before it")
    )]
    Unconfirmed {
        /// The verb.
        verb: String,
        /// The call.
        #[label("no guard or `confirm` before this step")]
        at: Span,
    },

    /// Something irreversible that would be repeated.
    #[error("`{verb}` cannot be undone, so it must not be repeated")]
    #[diagnostic(code(check::irreversible_retried), help("move it out of the `retry`"))]
    IrreversibleRetried {
        /// The verb.
        verb: String,
        /// The call.
        #[label("irreversible")]
        at: Span,
        /// The `retry`.
        #[label("may repeat it")]
        retry: Span,
    },
}
