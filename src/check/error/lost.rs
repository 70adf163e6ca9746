//! Warnings about commands that may do something other than they seem to. Each of them can work, so none is an error.

use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;
use crate::shell::LossKind;

/// How a command is used, which decides which lost statuses matter.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(in crate::check) struct Usage {
    /// Whether the runbook goes on if the command says no: under `not`, or with `ok=`.
    pub accepts_no: bool,
    pub has_ok: bool,
    /// Whether `ok=` lists 1, with which most programs fail.
    pub accepts_one: bool,
    /// Whether `succeeds` asks it.
    pub is_test: bool,
    /// The standard modules are tested with each of their programs failing.
    pub is_standard: bool,
}

impl Usage {
    pub(in crate::check) fn loses(self, kind: &LossKind) -> bool {
        match kind {
            LossKind::GrepLines => self.accepts_no || !self.is_test,
            LossKind::GrepAnswer => self.accepts_no,
            LossKind::EarlierAnswer => self.is_test,
            LossKind::EarlierStatement => self.accepts_one,
            _ => true,
        }
    }
}

#[derive(Debug, Error, Diagnostic)]
pub(in crate::check) enum ShellWarning {
    #[error("{what}{within}")]
    #[diagnostic(code(check::lost_status), severity(Warning), help("{help}"))]
    LostStatus {
        what: &'static str,
        within: &'static str,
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
    #[error("`${name}` is shell code, and in this place the values in it lose their quotes")]
    #[diagnostic(
        code(check::unquotable_value),
        severity(Warning),
        help("give it the type `command`, and send it as input: `run \"ssh HOST sh\" input=\"${name}\"`")
    )]
    RelayedCode {
        name: String,
        #[label("read as shell code")]
        at: Span,
    },
    #[error(
        "`ssh`, `read` or a container takes the lines that are meant for the loop or the shell around it"
    )]
    #[diagnostic(
        code(check::misleading),
        severity(Warning),
        help("write `ssh -n`, or add `</dev/null` to that command")
    )]
    SwallowedInput {
        #[label("later lines may never run")]
        at: Span,
    },
    #[error("each step gets a new shell, so `$$` differs from the earlier step")]
    #[diagnostic(
        code(check::misleading),
        severity(Warning),
        help("make the name once, as in `let file = run \"mktemp\"`")
    )]
    OtherProcessId {
        #[label("another file")]
        at: Span,
    },
    #[error("`sudo` drops `{name}`, unless the host's sudoers keeps it")]
    #[diagnostic(
        code(check::misleading),
        severity(Warning),
        help("write `sudo {name}=… COMMAND` or `sudo --preserve-env={name}`, or use `as root`")
    )]
    DroppedBySudo {
        name: String,
        #[label("no program gets it")]
        at: Span,
    },
    #[error("this value has a quote mark, and a text does not escape it")]
    #[diagnostic(
        code(check::misleading),
        severity(Warning),
        help("escape it in the value, or pass it as an argument, as with `jq -n --arg`")
    )]
    EndedQuotes {
        #[label("ends the quotes around it")]
        at: Span,
    },
    #[error("the command gets this word itself as its input")]
    #[diagnostic(
        code(check::misleading),
        severity(Warning),
        help("write `$` before a name, `input-file=` for a file, or quotes for the word")
    )]
    BareInput {
        #[label("a bare word")]
        at: Span,
    },
    #[error("Linux keeps 15 characters of a process's name, so this one never matches")]
    #[diagnostic(
        code(check::misleading),
        severity(Warning),
        help("write its first 15 characters, or use `pidof`")
    )]
    LongProcessName {
        #[label("finds no process")]
        at: Span,
    },
    #[error("an earlier step has saved its output to the same file, so only the last one stays")]
    #[diagnostic(
        code(check::misleading),
        severity(Warning),
        help("give each step a file of its own")
    )]
    SavedTwice {
        #[label("overwrites it")]
        at: Span,
    },
    #[error("a shell that reads this file as input ignores the options of its `#!` line")]
    #[diagnostic(
        code(check::misleading),
        severity(Warning),
        help("give them to the shell, as in `run \"bash -e\"`")
    )]
    IgnoredOptions {
        #[label("goes on after a failure")]
        at: Span,
    },
    #[error("{}", crate::messages::spaced_item(.name))]
    #[diagnostic(code(check::misleading), severity(Warning))]
    SpacedItem { name: String },
    #[error("no shell expands the `$` or `~` in the inventory's environment variable `{name}`")]
    #[diagnostic(
        code(check::misleading),
        severity(Warning),
        help("write the value out in full")
    )]
    LiteralEnvironment { name: String },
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
    #[error("`${name}` begins with `~` or `$HOME`, which stays plain text because the value is quoted")]
    #[diagnostic(
        code(check::literal_tilde),
        severity(Warning),
        help("write `~/` in the command itself, and leave it out of the value")
    )]
    LiteralTilde {
        name: String,
        #[label("not the home folder")]
        at: Span,
    },
    #[error("sed replaces the `&` in this value with the text that it has matched")]
    #[diagnostic(
        code(check::misleading),
        severity(Warning),
        help("put a backslash before it; if you mean the match, write the `&` in the command itself")
    )]
    AmpersandForSed {
        #[label("becomes a replacement")]
        at: Span,
    },
    #[error("this value brings its own unit, so `2m` before an `s` becomes `2ms`")]
    #[diagnostic(
        code(check::misleading),
        severity(Warning),
        help("remove the unit after it, or send a number: `let seconds = $time / 1s`")
    )]
    SecondUnit {
        #[label("has a unit")]
        at: Span,
    },
    #[error("in a list, this sign is an item of its own, and computes nothing")]
    #[diagnostic(
        code(check::misleading),
        severity(Warning),
        help("write `[($a + 1)]`; if the sign is meant as an item, put it in quotes")
    )]
    OperatorInList {
        #[label("a word")]
        at: Span,
    },
    #[error("`${name}` is empty, so this path names a whole folder")]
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
    #[error("`${name}` is the runbook's value, although this command sets a variable of that name")]
    #[diagnostic(
        code(check::shell_variable),
        severity(Warning),
        help("write `\\${name}` for the shell's variable, or give it another name")
    )]
    ShellVariable {
        name: String,
        #[label("quorate puts its own value in here")]
        at: Span,
    },
    #[error("the items of `${name}` are joined by spaces here")]
    #[diagnostic(
        code(check::joined_list),
        severity(Warning),
        help("choose the separator first: `let text = ${name} | join \"\\n\"`")
    )]
    ListInInput {
        name: String,
        #[label("a list")]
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
    #[error("this `\\` makes the next line a part of the comment")]
    #[diagnostic(code(check::continued_comment), severity(Warning), help("remove the `\\`"))]
    ContinuedComment {
        #[label("the next line does not run")]
        at: Span,
    },
    #[error("in single quotes, `${name}` is a variable of the host's shell, not the runbook's value")]
    #[diagnostic(
        code(check::value_in_single_quotes),
        severity(Warning),
        help("put the command in double quotes; if the shell has such a variable, rename the value")
    )]
    SingleQuoted {
        name: String,
        #[label("quorate puts nothing in here")]
        at: Span,
    },
    #[error("`{name}` is a variable of the host's shell here, and this command does not set it")]
    #[diagnostic(
        code(check::escaped_value),
        severity(Warning),
        help(
            "begin the command with `{name}=${name} &&`; if the shell has such a variable, rename the value"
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
    pub(in crate::check) fn lost(kind: LossKind, in_second_shell: bool, at: Span) -> Self {
        let (what, help) = match kind {
            LossKind::BareSemicolon | LossKind::Semicolon => (
                "`;` hides a failure of the preceding command",
                "write `&&`, or begin with `set -e;`. If the command may fail, add `|| true`",
            ),
            LossKind::LineBreak => (
                "a line break hides a failure of the line before it",
                "make the first line `set -e` to stop at a failure, or `set +e` to go on",
            ),
            LossKind::IgnoredBySetE => (
                "`set -e` does not stop at a failure before `&&` or after `!`",
                "give each command its own line, or end the line with `|| exit`",
            ),
            LossKind::Loop => (
                "a loop hides a failure in every turn but the last",
                "begin with `set -e;`, or end the loop's command with `|| exit` or `|| true`",
            ),
            LossKind::Substitution => (
                "the status of this substitution is lost",
                "assign it first, as in `name=\\$(…) && …`; if it may fail, write `\\$(… || true)`",
            ),
            LossKind::Background => (
                "`wait` has the status of only one background command, and none without an argument",
                "write `wait \\$!`, or keep each `\\$!` in a variable and wait for that",
            ),
            LossKind::Find => (
                "`find` ignores a failure of the command before `\\;`",
                "end it with `{} +`, or pipe the names into `xargs`; if it may fail, add `|| true`",
            ),
            LossKind::EarlierAnswer => (
                "the status 1 of an earlier part of this pipe is the answer, whatever the last part finds",
                "measure that part first with `probe`; if it may fail, write `{ PART || true; } |`",
            ),
            LossKind::EarlierStatement => (
                "`ok=` also accepts a failure of this part, after which the rest does not run",
                "give this part a step of its own, or write `PART || exit 99`",
            ),
            LossKind::EarlierFallback => (
                "a failure of any part of this pipe chooses what runs next; in your shell, only the last part does",
                "if that is meant, begin with `set -o pipefail;`; if a part may fail, write `{ PART || true; } |`",
            ),
            LossKind::CutShort => (
                "`set -e` ends this substitution at a failure here, as `sh` does; bash would go on",
                "begin the substitution with `set +e;`, or the command with `#!/bin/bash`",
            ),
            LossKind::SilencedError => (
                "this passes if a file cannot be read, because its error is silenced",
                "remove `2>` or `-s`; if the file may be missing, begin with `test ! -e FILE ||`",
            ),
            LossKind::Overwritten => (
                "the status here is 0 even after a failure: a later command, a `!` or a new step has replaced it",
                "write `exit 1` or `exit 0`, or save the status first: `COMMAND || { rc=\\$?; …; exit \\$rc; }`",
            ),
            LossKind::Variable => (
                "nothing reads this value before it is replaced, or lost at the end of its pipe",
                "test it at once, or write `|| rc=1`; feed a loop with `done <FILE` instead of a pipe",
            ),
            LossKind::Retry => (
                "this loop also ends with 0 if it gives up",
                "repeat its test after `done`, or use `wait` or `retry`; if it may give up, write `done || true`",
            ),
            LossKind::Trap => (
                "the shell ignores a failure in this trap",
                "move it into a `finally`, or begin with `set -eo pipefail;`; if it may fail, add `|| true`",
            ),
            LossKind::Pipe => (
                "this pipe has only the status of its last part",
                "begin with `set -o pipefail;` (it needs bash); if a part may fail, write `{ PART || true; } |`",
            ),
            LossKind::Grep | LossKind::GrepLines | LossKind::GrepAnswer => (
                "`grep` cannot tell a failure of the command before it from output without a match",
                "test the output in the runbook: `(probe \"…\") matches /…/`; if the command may fail, write `{ COMMAND || true; } | grep …`",
            ),
        };
        ShellWarning::LostStatus {
            what,
            within: if in_second_shell {
                ", in the program of a second shell"
            } else {
                ""
            },
            help,
            at,
        }
    }

    pub(in crate::check) fn accepted_in_pipe(at: Span) -> Self {
        ShellWarning::LostStatus {
            what: "`ok=` accepts its statuses from every part of this pipe, and they then hide a later failure",
            within: "",
            help: "accept a status where it arises, as in `{ PART || [ \\$? = 1 ]; } |`, and remove `ok=`",
            at,
        }
    }

    pub(in crate::check) fn unchecked(at: Span) -> Self {
        ShellWarning::LostStatus {
            what: "quorate cannot follow the statuses in this command",
            within: "",
            help: "write `\\$( )` in place of backticks, or move the command into a script",
            at,
        }
    }
}
