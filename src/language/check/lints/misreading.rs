//! Text that is valid, and probably means something other than its author thinks.

use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

#[derive(Debug, Error, Diagnostic)]
#[error("{}", .kind.describe().0)]
#[diagnostic(code(check::misleading), severity(Warning), help("{}", .kind.describe().1))]
pub(in crate::check) struct Misleading {
    kind: Misreading,
    #[label("here")]
    pub at: Span,
}

#[derive(Debug, Clone, Copy)]
pub(in crate::check) enum Misreading {
    Ignored(Ignored),
    FinallyAtEnd,
    SkipInLoop,
    SkipInAny,
    LostOrder,
    QuotedColumn,
    QuotedNode,
    PercentOfNumber,
    FoldedSet,
    SharedOutputFile,
    FindsItself,
    SkippedLines,
    UnknownExclusion,
}

/// What is written, and has no effect.
#[derive(Debug, Clone, Copy)]
pub(in crate::check) enum Ignored {
    TwoInputs,
    AsRootYes,
    LastInAny,
    Mode,
    RepeatedClause,
    OutputTakenAway,
    InlineRun,
    Interpreter,
}

impl Misreading {
    pub(in crate::check) fn at(self, at: Span) -> Misleading {
        Misleading { kind: self, at }
    }

    /// The message, and what to write instead.
    fn describe(self) -> (&'static str, &'static str) {
        match self {
            Misreading::Ignored(Ignored::TwoInputs) => (
                "a command has one standard input, and `input-file=` takes it",
                "remove one of the two",
            ),
            Misreading::Ignored(Ignored::AsRootYes) => (
                "`as-root=yes` does not make a command run as root",
                "write `on NODES, as root`; `as-root=no` exempts a command there",
            ),
            Misreading::Ignored(Ignored::LastInAny) => (
                "`on any` ignores `last`",
                "leave that node out: `on any NODES - NODE`",
            ),
            Misreading::Ignored(Ignored::Mode) => (
                "inside an expression, `on` asks all nodes at once",
                "write `let name = on …` first, without parentheses",
            ),
            Misreading::Ignored(Ignored::RepeatedClause) => (
                "of a clause that is written twice, only the last one counts",
                "join the conditions: `as long as (… and …)`",
            ),
            Misreading::Ignored(Ignored::OutputTakenAway) => (
                "`output-file=` takes the output away, so this sees none of it",
                "measure the output with `let`, and save it in a step of its own",
            ),
            Misreading::Ignored(Ignored::InlineRun) => (
                "inside an expression, `run` is sent like a probe: the plan omits it, a resume may repeat it, and equal commands run once",
                "write `let output = run \"…\"` first, without parentheses; for each item of a list, use `for`",
            ),
            Misreading::Ignored(Ignored::Interpreter) => (
                "in a command, a `#!` line can only choose bash; options and other programs are ignored",
                "set options on the next line, as in `set -eu`; give another program its script as `input=`",
            ),
            Misreading::FinallyAtEnd => (
                "a `finally` counts only once it is reached, so a failure or a `skip` above leaves this one out",
                "move it above the steps that it cleans up after",
            ),
            Misreading::SkipInLoop => (
                "`skip` ends the node's whole block, or else the runbook, and not only this turn of the loop",
                "put the rest of the loop's block into an `if`",
            ),
            Misreading::SkipInAny => (
                "`skip` ends this `on any`; it does not try the next node",
                "choose the node first: `on any (NODES | where …)`; if the block is optional, use `if`",
            ),
            Misreading::LostOrder => (
                "`on` takes nodes in the order of their names, not in this one",
                "to keep the order, write `for host in LIST < on $host < … > >`",
            ),
            Misreading::QuotedColumn => (
                "this is a constant text, not a column, so every row gets the same answer",
                "write the column without quotes; if its name has other signs, write `($it | get \"Use%\")`",
            ),
            Misreading::QuotedNode => (
                "in quotes, the node is only a text, which differs from its address and from its name with a domain",
                "write `$node` without quotes",
            ),
            Misreading::PercentOfNumber => (
                "a number times a percentage is a percentage: `200 * 80%` is 16000%",
                "for a share of a number, write `$total * 80 / 100`",
            ),
            Misreading::FoldedSet => (
                "a set of nodes is one word here, such as `db[1-2]`",
                "for a word each, make a list of it: `$name | each $it`; for the one word, name it first: `let set = \"$name\"`",
            ),
            Misreading::SharedOutputFile => (
                "each node saves its output to this one file, so only the last one stays",
                "put `$node` into the name",
            ),
            Misreading::FindsItself => (
                "this search also finds the shell that runs it, whose command line has this command, its checks, `/usr/sbin` and the inventory's environment",
                "search by name with `pgrep -x`, or begin the pattern with `^`; `'[w]orker'` works if that name is nowhere else in the line",
            ),
            Misreading::SkippedLines => (
                "a guard judges all of these rows, but `match` skips a line that does not fit, such as one with `N/A` for a number",
                "add `strict=yes`, which needs the template at the start of each line; to skip such lines, add `strict=no`",
            ),
            Misreading::UnknownExclusion => (
                "this set leaves out a name that the inventory does not have",
                "correct the name, or remove it",
            ),
        }
    }
}
