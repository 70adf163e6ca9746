//! Statements that are valid in both dash and bash, but match different files or exit with a different status.

use std::sync::LazyLock;

use regex::Regex;
use shuck_ast::{Command, CompoundCommand, Stmt};

use super::is_mark;
use super::outcome::opened_file;
use super::read::parse_strictly;
use super::tree::{all_statements, program_name, with_inner, written_arguments};
use crate::lazy_regex::LazyRegex;

/// A pattern that can match `.` or `..`, in a word without its quotes. A variable or a value may end with a slash.
static DOT_PATTERN: LazyLock<Regex> = LazyLock::new(|| {
    let any_dot = r"\?|\[![^.\]]+\]|\[([\w-]+[^\w\]-]|[^!\w\]-])[^/]*\]";
    let rest = format!(r"\*+\.?\**|\.\*+|\**({any_dot})\**");
    Regex::new(&format!(r"(^|[/}}\p{{Co}}]|\$\w+)\.({rest})(/|$)")).expect("it is tested")
});

/// The same in a variable.
static ASSIGNED_DOT_PATTERN: LazyRegex = LazyRegex::new(r#"\w=['"]?(\S*/)?\.\*['"]?([\s;]|$)"#);

static TEST_FOR_ONE: LazyRegex = LazyRegex::new(r#"( (-eq|-ne|-gt|-le|[=!]?=) "?1\b|[\s;]1\))"#);

/// To dash, `.*` includes `..`. `unquoted` is what the word has outside of quotes.
pub(super) fn may_match_parent(word: &str, unquoted: &str, source: &str) -> bool {
    if unquoted.contains(['*', '[', '?']) {
        return DOT_PATTERN.is_match(&word.replace(['"', '\''], ""));
    }
    word.starts_with('$') && ASSIGNED_DOT_PATTERN.is_match(source)
}

/// Where bash ends with 1, dash has 2 for a `cd` or a redirection, and 127 for `command -v`. It knows no `SIG` before a signal.
pub(super) fn may_give_other_status(statement: &Stmt, source: &str) -> bool {
    let name = program_name(statement, source).unwrap_or_default();
    let is_computed = |word: &str| word.contains('$') || word.contains(is_mark);
    match (name.as_str(), &written_arguments(statement, source)[..]) {
        ("kill", ["-s", signal, ..]) => return is_computed(signal),
        ("kill", [signal, _, ..]) => return signal.starts_with('-') && is_computed(signal),
        ("[" | "test", [_, "'=='" | "\"==\"", ..]) => return true,
        _ => {}
    }
    let opens_file = statement
        .redirects
        .iter()
        .any(|it| opened_file(it, source).is_some());
    (opens_file || ["cd", "command"].contains(&name.as_str()))
        && source.contains("$?")
        && TEST_FOR_ONE.is_match(source)
}

/// dash does not trim, split or expand a command's output that names a file, and it exits if a special built-in cannot
/// open one.
pub(super) fn may_redirect_differently(statement: &Stmt, source: &str) -> bool {
    let is_special = matches!(program_name(statement, source).as_deref(), Some(":" | "exec"));
    let is_output = |file: &str| {
        let name = file.trim_matches(['$', '{', '}']);
        let is_assigned = |value: &str| source.contains(&format!("{name}={value}"));
        file.starts_with('$') && ["$(", "\"$(", "`"].into_iter().any(is_assigned) && !is_assigned("$(mktemp")
    };
    let mut files = statement
        .redirects
        .iter()
        .filter_map(|it| opened_file(it, source));
    files.any(|(file, _)| is_output(file) || (is_special && source.contains(&format!("{file} ||"))))
}

/// Whether a value may name a kernel setting for `read`, or a port under `/dev/tcp`. A script has only its mark.
pub(super) fn may_open_special_file(statement: &Stmt, source: &str) -> bool {
    let mut files = statement
        .redirects
        .iter()
        .filter_map(|it| opened_file(it, source));
    let is_given = |file: &str| {
        let name = file
            .split(|it: char| !it.is_alphanumeric() && it != '_')
            .find(|it| !it.is_empty());
        let gets_value = |sign: &str| {
            let start = format!("{}{sign}", name.unwrap_or_default());
            source.split(&start).skip(1).any(|it| it.starts_with(is_mark))
        };
        let is_assigned = file.contains('$') && (gets_value("=") || gets_value(" in "));
        is_assigned || file.trim_start_matches("/proc/").starts_with(is_mark)
    };
    files.any(|(file, writes)| {
        let name = program_name(statement, source);
        let only_opens = matches!(name.as_deref(), Some("" | ":" | "true" | "echo" | "exec"))
            && written_arguments(statement, source).is_empty();
        is_given(file) && (only_opens || (!writes && source.contains("read ")))
    })
}

/// `{ time …; } 2>&1` is for bash's own `time`. dash starts the program, whose report has another form.
pub(super) fn captures_timing(statement: &Stmt, source: &str) -> bool {
    let is_timed = |it: &Stmt| match &it.command {
        // Only the program takes options.
        Command::Compound(CompoundCommand::Time(time)) => time
            .command
            .as_ref()
            .is_some_and(|it| !it.span.slice(source).starts_with('-')),
        _ => false,
    };
    if is_timed(statement) {
        return source.contains("TIMEFORMAT=");
    }
    statement.redirects.iter().any(|it| it.fd == Some(2)) && with_inner(statement).into_iter().any(is_timed)
}

/// What a text with `time` needs first. dash starts a program of that name, which Debian does not install.
pub(super) fn time_fallback(text: &str) -> &'static str {
    let body = text
        .contains("time ")
        .then(|| parse_strictly(text).ok())
        .flatten();
    let is_timed = |it: &(&Stmt, bool)| matches!(it.0.command, Command::Compound(CompoundCommand::Time(_)));
    if !body.is_some_and(|body| all_statements(&body).iter().any(is_timed)) {
        return "";
    }
    r#"command -v time >/dev/null || eval 'time() { _qtp=; [ "$1" != -p ] || { _qtp=-p; shift; }; bash --norc -c "time $_qtp \"\$@\"" time "$@"; }'; "#
}
