use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

/// Things that stand where they must not: acts where one only looks, statements out of their place.
#[derive(Debug, Clone, Error, Diagnostic, PartialEq, Eq)]
pub enum EffectError {
    /// A block without a statement.
    #[error("this block is empty")]
    #[diagnostic(code(check::empty_block), help("add a statement, or delete the `{word}`"))]
    EmptyBlock {
        /// The word that opens it.
        word: &'static str,
        /// Where.
        #[label("an empty block")]
        at: Span,
    },

    /// A text where a statement should stand.
    #[error("this string does nothing")]
    #[diagnostic(
        code(check::idle_text),
        severity(Warning),
        help("to run it as a command, write `run \"…\"`; to display it, write `note \"…\"`")
    )]
    IdleText {
        /// Where.
        #[label("not a statement")]
        at: Span,
    },

    /// A `changed` that no step of its block can make hold.
    #[error("this `changed` can never hold: its block has no {lack} before it")]
    #[diagnostic(
        code(check::never_changed),
        help("`changed` sees only the earlier steps of its own `on`; put both steps into one block")
    )]
    NeverChanged {
        /// The steps that could.
        lack: &'static str,
        /// Where.
        #[label("always no")]
        at: Span,
    },

    /// A loop over a list that has no items.
    #[error("this loop has an empty list")]
    #[diagnostic(code(check::empty_list), help("add an item to the list, or delete the loop"))]
    EmptyList {
        /// Where.
        #[label("no items")]
        at: Span,
    },

    /// Something that changes the cluster where only looking is allowed.
    #[error("{what} changes the cluster, but {place} must not change anything")]
    #[diagnostic(code(check::acts_while_looking), help("{help}"))]
    ActsWhileLooking {
        /// `` `stop` ``.
        what: String,
        /// `a guard`, `a fact`.
        place: &'static str,
        /// Where.
        #[label("this changes something")]
        at: Span,
        /// What to write.
        help: String,
    },

    /// Something that takes its time where an answer is wanted at once.
    #[error("`{word}` cannot appear in {place}")]
    #[diagnostic(
        code(check::waits_while_looking),
        help("a guard must return its result immediately; move `{word}` to the code that uses the guard")
    )]
    WaitsWhileLooking {
        /// `wait`, `retry`.
        word: &'static str,
        /// `a guard`, `a fact`.
        place: &'static str,
        /// Where.
        #[label("not here")]
        at: Span,
    },

    /// `check` or `steady` outside a guard.
    #[error("`{word}` can be used only inside a guard")]
    #[diagnostic(code(check::only_in_guard), help("{help}"))]
    OnlyInGuard {
        /// `check`, `steady`.
        word: &'static str,
        /// Where.
        #[label("not in a guard")]
        at: Span,
        /// What to write.
        help: &'static str,
    },

    /// A statement in a guard by which nothing is decided.
    #[error("this has no effect: only `check` and `require` decide a guard's result")]
    #[diagnostic(
        code(check::decides_nothing),
        help("write `check (CONDITION) else \"why\"`, or delete it")
    )]
    DecidesNothing {
        /// Where.
        #[label("no effect")]
        at: Span,
    },

    /// A declaration inside of a block.
    #[error("`{word}` can be used only at the top level of a file")]
    #[diagnostic(code(check::not_at_top), help("move it out of the block"))]
    NotAtTop {
        /// The word that opens it.
        word: &'static str,
        /// Where.
        #[label("inside a block")]
        at: Span,
    },

    /// An act at the top of a module.
    #[error("a module can contain only declarations, not steps")]
    #[diagnostic(code(check::acts_in_module), help("put it in a verb: `verb NAME < … >`"))]
    ActsInModule {
        /// Where.
        #[label("this changes something")]
        at: Span,
    },

    /// A promise in a module.
    #[error("a module cannot contain a `promise`")]
    #[diagnostic(
        code(check::promise_in_module),
        help("move the `promise` line to the runbook that uses the module")
    )]
    PromiseInModule {
        /// Where.
        #[label("a promise")]
        at: Span,
    },

    /// A model of a command that is none.
    #[error("the simulated command `{text}` {why}")]
    #[diagnostic(
        code(check::bad_model),
        help(
            "write the command to simulate, using `{{name}}` as a placeholder for any part that varies: `simulate \"ctl --limit={{limit}} list\" < … >`"
        )
    )]
    BadModel {
        /// What was written.
        text: String,
        /// What is wrong with it.
        why: String,
        /// Where.
        #[label("not a command pattern")]
        at: Span,
    },

    /// `irreversible`, `joins` or `leaves` elsewhere than at the head of a verb.
    #[error("`{word}` can be used only at the start of a `verb` definition")]
    #[diagnostic(code(check::not_at_head), help("{help}"))]
    NotAtHead {
        /// The word.
        word: &'static str,
        /// Where.
        #[label("not allowed here")]
        at: Span,
        /// What to write.
        help: &'static str,
    },

    /// A definition that comes back to itself.
    #[error("{what} `{name}` calls itself{chain}")]
    #[diagnostic(
        code(check::recursion),
        help("recursion is not allowed; remove one of the calls")
    )]
    Recursion {
        /// `guard`, `verb`, `fact`.
        what: &'static str,
        /// Its name.
        name: String,
        /// `` , by way of `other` `` or nothing.
        chain: String,
        /// The call that closes the ring.
        #[label("called here")]
        at: Span,
        /// The definition.
        #[label("declared here")]
        declared: Span,
    },

    /// A loop whose body can never be tried, or without an end.
    #[error("the value for `{word}` must be {wanted}")]
    #[diagnostic(code(check::no_bound), help("{help}"))]
    NoBound {
        /// `retry`, `tolerating`, …
        word: &'static str,
        /// `at least 1`.
        wanted: &'static str,
        /// Where.
        #[label("here")]
        at: Span,
        /// What to write.
        help: &'static str,
    },
}
