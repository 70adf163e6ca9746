//! Corrects the slips that operators make first. A correction is offered only if the statement can then be read.

use std::sync::LazyLock;

use pest::Parser;
use regex::Regex;

use super::{Grammar, Rule};
use crate::diagnostic::Problems;
use crate::syntax::scan::scan_text;

/// A pattern for the head of a statement, and its replacement. See [`pattern`] for `NODES`, `MODE` and `OPTIONS`.
const REPAIRS: [(&str, &str); 30] = [
    (r"^(?:wait|sleep) +(\d+)$", "pause ${1}s"),
    (r"^(?:wait|sleep) +(?:for +)?(\d+[smhd])$", "pause $1"),
    (r"^wait +(?:until|for) ", "wait up to 5m until "),
    (r"^wait +(?:for +)?(\d+[smhd]) +until ", "wait up to $1 until "),
    (
        r#"^(wait .*?until|require) (["'].*?["'])( +(?:holding|every|else) .*)?$"#,
        "$1 succeeds $2$3",
    ),
    (
        r#"^(wait .*?until|require|promise) ([($].*?|(?:not|probe) .*?)( +(?:holding|every|else) .*)?$"#,
        "$1 ($2)$3",
    ),
    (
        r"^(on .*?),? +(?:in +)?(?:parallel|concurrently)\b",
        "$1 in parallel",
    ),
    (
        r"^(on .*?),? +(?:(?:one|1) (?:\w+ )?at a time|one by one|serial|sequentially)\b",
        "$1 serially",
    ),
    (r"^(on .*) two( (?:\w+ )?at (?:a time|once))", "$1 2$2"),
    (r"^(on .*) three( (?:\w+ )?at (?:a time|once))", "$1 3$2"),
    (
        r"^(on NODES)MODE(OPTIONS),? +(\d+%) +at (?:a time|once)",
        "$1 in batches of $3$2",
    ),
    (
        r"^(on NODES)MODE(OPTIONS),? +(?:(?:at most|max|up to|only) +)?(\d+|\$[\w-]+) +(?:\w+ +)?(?:at a time|at once|in parallel)",
        "$1 in parallel$2, at most $3 at once",
    ),
    (
        r"^(on NODES) +in parallel(OPTIONS),? +(?:(?:at most|max) +)?(\d+)(,.*)?$",
        "$1 in parallel$2, at most $3 at once$4",
    ),
    (
        r"^(on NODES)MODE(OPTIONS),? +(?:(?:in )?batches(?: of)?|serially) +(\d+%?)",
        "$1 in batches of $3$2",
    ),
    (r"^(on .*[^,]) +(\$?[\w.-]+ last)\b", "$1, $2"),
    (r"^(on .*, +)\$([\w-]+ last)\b", "$1$2"),
    (
        r#"^((?:run|probe) +".*"),? +as +(?:user +)?root\b"#,
        "$1 as-root=yes",
    ),
    (
        r#"^((?:run|probe) +".*"),? +as +(?:user +)?([\w-]+)(.*)$"#,
        "on $$node, as $2 < $1$3 >",
    ),
    (r"^(on NODES),? +(as [\w-]+) +(serially|in parallel)", "$1 $3, $2"),
    (r"^(on .*?),? +as +user +([\w-]+)", "$1, as $2"),
    (
        r"^(on .*?[^,]) +(as [\w-]+(?:$|,)|tolerating |at most |or none)",
        "$1, $2",
    ),
    (r"^on +([\w.-]+(?:,[\w.-]+)+)( .*)?$", "on '$1'$2"),
    (r"^retry +(\d+)( +every .*)?$", "retry $1 times$2"),
    (r"^param +([\w-]+)( += *\d+(?: .*)?)$", "param $1: int$2"),
    (
        r"^param +([\w-]+)( += *\d+[smhd](?: .*)?)$",
        "param $1: duration$2",
    ),
    (r#"^param +([\w-]+)( +(?:=|").*)?$"#, "param $1: string$2"),
    (r#"^(run|probe) +([^"'$(\\][^"\\]*)$"#, "$1 \"$2\""),
    (
        r#"^(note|fail|skip|manual|confirm) +([^"'$(\\][^"\\]*)$"#,
        "$1 \"$2\"",
    ),
    (r"^(skip|fail)$", "$1 \"why\""),
    (r#"^(if .*) contains +"([\w ,:=-]*)""#, "$1 matches /$2/"),
];

/// `head` is a statement up to its first block.
pub(super) fn repair(head: &str, has_block: bool) -> Option<String> {
    static PATTERNS: LazyLock<[Regex; REPAIRS.len()]> =
        LazyLock::new(|| REPAIRS.map(|(written, _)| pattern(written)));
    let mut text = head.to_owned();
    let is_repaired = PATTERNS.iter().zip(REPAIRS).any(|(pattern, (_, instead))| {
        let next = pattern.replace(&text, instead).into_owned();
        next != std::mem::replace(&mut text, next.clone()) && is_readable(&text, has_block)
    });
    is_repaired.then_some(text)
}

/// A regular expression in which three words stand for parts of the head of an `on`.
pub(super) fn pattern(written: &str) -> Regex {
    let whole = written
        .replace("NODES", r"(?:each \S+ of )?[^\s,]+(?: [-+&] [^\s,]+)*")
        .replace("MODE", "(?: +serially| +in parallel)?")
        .replace(
            "OPTIONS",
            r"(?:, (?:as [\w-]+|or none|tolerating [^\s,]+|[^\s,]+ last))*",
        );
    Regex::new(&whole).expect("it is a pattern")
}

pub(super) fn is_readable(head: &str, has_block: bool) -> bool {
    let text = format!("{head}{}", if has_block { " < >" } else { "" });
    let flat = scan_text(&text, 0, &mut Problems::new());
    flat.is_some_and(|flat| Grammar::parse(Rule::alone_statement, &flat.text).is_ok())
}
