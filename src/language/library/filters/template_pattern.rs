//! The regular expressions for the parts of a template of `match`.

use std::borrow::Cow;
use std::sync::LazyLock;

use regex::Regex;

use crate::lazy_regex::LazyRegex;
use crate::value::Type;

/// A part of a written template.
pub(super) enum Part<'a> {
    Text(&'a str),
    Field(Field),
}

pub(super) struct Field {
    pub(super) name: String,
    /// `None` when nothing is said: one word.
    pub(super) kind: Option<Type>,
}

/// Text as written, but any blanks match any others, and a line may continue on an indented one.
pub(super) fn push_text(pattern: &mut String, text: &str) {
    let mut rest = text;
    while let Some(letter) = rest.chars().next() {
        let (piece, after) = if letter.is_whitespace() {
            let after = rest.trim_start();
            let blanks = &rest[..rest.len() - after.len()];
            let any = if blanks.contains('\n') {
                r"[ \t\r]*\n\s*"
            } else {
                r"(?:[ \t]+|[ \t\r]*\n[ \t]+)"
            };
            (any.to_owned(), after)
        } else {
            let end = rest.find(char::is_whitespace).unwrap_or(rest.len());
            (regex::escape(&rest[..end]), &rest[end..])
        };
        pattern.push_str(&piece);
        rest = after;
    }
}

/// What stands before a field's own pattern, so that a line with `+5`, `1.5s`, `2w` or `3 GiB` is not skipped. What its
/// type cannot read gives an unknown cell.
pub(super) fn foreign_pattern(kind: Option<&Type>, is_first: bool) -> &'static str {
    match kind {
        // The search itself passes over a sign or a `v`.
        Some(Type::Int | Type::Number | Type::Version) if is_first => "",
        Some(Type::Percent) if is_first => r"[0-9]+(?:[.,][0-9]+)? %|",
        Some(Type::Int | Type::Number) => r"\+?",
        Some(Type::Percent) => r"[0-9]+(?:[.,][0-9]+)? %|\+?",
        Some(Type::Version) => r"v[0-9]+(?:\.[0-9]+)+|",
        Some(Type::Duration) => {
            r"(?:[0-9]+[dhm] ?)*[0-9]+\.[0-9]+(?:ms|[smhd])|[0-9]+(?:\.[0-9]+)?(?:y|mo|w| ?(?:sec|second|min|minute|hr|hour|day|week|month|year)s?)(?: ?[0-9]+(?:mo|min|[wdhms]))*(?-u:\b)|"
        }
        Some(Type::Size) => r"[0-9]+(?:\.[0-9]+)?(?:kB|[KMGTP]i?|[KMGTP]iB| [kKMGTP]i?B)(?-u:\b)|",
        _ => "",
    }
}

/// What a field matches. A text ends where the next part matches, or at the end of its line.
pub(super) fn field_pattern(kind: Option<&Type>, is_last: bool) -> String {
    let pattern = match kind {
        None => r"[^\s,;()]+",
        Some(Type::Int) => r"-?[0-9]+",
        Some(Type::Number) => r"-?(?:[0-9]+(?:\.[0-9]+)?|\.[0-9]+)(?:[eE][-+]?[0-9]+)?",
        Some(Type::Bool) => "yes|no|true|false",
        Some(Type::Duration) => r"[0-9]+(?:ms|[smhd])(?: ?[0-9]+(?:ms|[smhd]))*",
        Some(Type::Size) => r"[0-9]+(?:\.[0-9]+)?[KMGTP]?B",
        Some(Type::Percent) => r"-?[0-9]+(?:\.[0-9]+)?%",
        Some(Type::Ratio) => r"[0-9]+:[0-9]+",
        Some(Type::Version) => r"[0-9]+(?:\.[0-9]+)*",
        Some(Type::Path | Type::Service) => r"[^\s,;()]+",
        Some(Type::Choice(words)) => {
            let mut words: Vec<String> = words.iter().map(|word| regex::escape(word)).collect();
            // The longest first, so that `up` does not hide `upgrading`.
            words.sort_by_key(|word| std::cmp::Reverse(word.len()));
            return words.join("|");
        }
        Some(_) if is_last => r"[^\r\n]+",
        Some(_) => r"[^\r\n]+?",
    };
    pattern.to_owned()
}

/// The line with each size or duration, however it is spelled, replaced by one that a field of this type takes.
pub(super) fn respell_amounts<'l>(line: &'l str, kind: &Type) -> Cow<'l, str> {
    fn amount(units: &str) -> Regex {
        Regex::new(&format!(
            r"(?i-u)\b[0-9]+([.,][0-9]+)*({units})(?<next>(?u:[^-0-9a-z_])|$)"
        ))
        .expect("it is tested")
    }
    static SIZE: LazyLock<Regex> = LazyLock::new(|| amount("[kmgtp](i?b|i)?| [kmgtp]i?b| b| ?bytes?"));
    static DURATION: LazyLock<Regex> = LazyLock::new(|| {
        amount("[shdwy]|mo| ?([mun]s|([mun]?sec|second|min|minute|hr|hour|day|week|month|year)s?)| s")
    });
    match kind {
        Type::Size => SIZE.replace_all(line, "1B$next"),
        Type::Duration => DURATION.replace_all(line, "1s$next"),
        _ => Cow::Borrowed(line),
    }
}

pub(super) fn without_minutes(line: &str) -> Cow<'_, str> {
    static MINUTES: LazyRegex = LazyRegex::new("[0-9]m([^biB]|$)");
    MINUTES.replace_all(line, "x ")
}
