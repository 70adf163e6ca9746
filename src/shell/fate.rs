//! What becomes of the exit statuses in a text.

use shuck_ast::Stmt;

/// Why a status is lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum LossKind {
    /// A `;` outside of blocks and quotes, before any `set`. `check` has always refused this one.
    BareSemicolon,
    Semicolon,
    LineBreak,
    /// The left side of `&&`, or what follows `!`: `set -e` ignores both.
    IgnoredBySetE,
    /// Every turn of a loop but the last.
    Loop,
    Substitution,
    Background,
    /// `find -exec … \;`
    Find,
    /// A pipe that quorate does not check.
    Pipe,
    /// A pipe into a `grep` that has a result even without input.
    Grep,
    /// A pipe into a `grep` that passes on what it got so far.
    GrepLines,
    /// A pipe into a `grep` that takes a failure for a no.
    GrepAnswer,
    /// A checked pipe that gives the answer of the text, which a failure of an earlier part makes a no.
    EarlierAnswer,
    /// A checked pipe that chooses what runs next, so that a failure of an earlier part chooses too.
    EarlierFallback,
    /// `set -e` ends a substitution at a status that the text reads or drops.
    CutShort,
    /// An earlier statement, whose failure ends the text with a status that `ok=` may accept.
    EarlierStatement,
    /// A final `!` takes the silenced error of `grep` and its like for a no.
    SilencedError,
    /// What runs at the shell's exit.
    Trap,
    /// A message, a cleanup or a `!` comes between a failure and the `exit` or `$?` for it.
    Overwritten,
    /// A variable that a part of a pipe sets, or a saved status that nothing reads.
    Variable,
    /// The last attempt of a loop that gives up.
    Retry,
}

/// What becomes of a command's status.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Fate {
    /// A failure ends the text with this status.
    Final,
    /// It chooses what happens next.
    Tested,
    Lost(LossKind, usize),
    /// After `set +e`, or before an `exit 1`.
    Dropped,
    /// `||` or `$?` sees it.
    Handled,
    /// `|| true` drops it, and every other status on its left.
    Ignored,
}

/// The parser's places leave out the brackets of a block, and may include the sign that follows.
#[derive(Debug)]
pub(super) struct LossyPipeline {
    pub rough_start: usize,
    /// Where each `|` stands.
    pub signs: Vec<usize>,
    pub rough_end: usize,
    pub ends_with_block: bool,
    /// The fate of its status, if its last part only answers a question.
    pub answer: Option<Fate>,
    /// Whether its yes counts only if it has had some input.
    pub needs_input: bool,
}

/// A simple command, or a block with a redirection.
pub(super) struct Site<'t> {
    pub statement: &'t Stmt,
    pub fate: Fate,
    pub in_subshell: bool,
    /// Whether the text sends its standard error elsewhere.
    pub is_captured: bool,
    /// Whether it calls a function of the text, or is all that an `if` asks.
    pub is_call: bool,
    pub is_condition: bool,
    /// Whether its output is taken, or its status chooses what runs next.
    pub is_query: bool,
    /// Whether a `!` turns its failure into the success of the text.
    pub is_denied: bool,
}
