//! Programs in awk, sed and SQL that neither write nor start anything.

use std::sync::LazyLock;

use regex::Regex;

use super::{lists, pattern};
use crate::lazy_regex::LazyRegex;

/// A bracket expression without the letters `except`. A `]` that comes first is a member.
fn brackets(except: &str) -> String {
    let item = |except: &str| format!(r"(?:\[:\w+:\]|\\[\w.-]|[^\]\[\n{except}])");
    let (first, later) = (item(&format!("{except}^")), item(except));
    format!(r"\[(?:\^?\]|\^{later}|{first}){later}*\]")
}

/// Words of awk after which a `/` may begin a regular expression, or may divide.
const AWK_KEYWORDS: &str = "BEGIN END BEGINFILE ENDFILE break case continue default delete do else exit func \
    function in length next nextfile print printf return";

/// Whether an awk program has no `system`, `getline`, pipe, `@` or redirected `print`.
pub(super) fn awk_looks(program: &str) -> bool {
    static TOKEN: LazyRegex = LazyRegex::new(
        r#"^(?:"(?:\\.|[^"\\\n])*"|[A-Za-z_]\w*|[\d.]+|\|\||\+\+|--|[-+*/%^<>=!~?:,;&$(){}\[\]\n])"#,
    );
    /// The awks disagree about a `/` or a `\` in brackets.
    static EXPRESSION: LazyLock<Regex> =
        LazyLock::new(|| pattern(&format!(r"^/(?:\\.|{}|[^/\\\[\n])*/", brackets(r"/\\"))));
    // For each open parenthesis, whether it holds the condition of a statement.
    let mut open: Vec<bool> = Vec::new();
    // How many were open where the current `print` began.
    let mut printing = None;
    // Whether a `/` would divide, if that is certain.
    let mut divides = Some(false);
    let (mut rest, mut last) = (program, "");
    loop {
        let follows_number =
            last.starts_with(|first: char| first.is_ascii_digit() || first == '.') && !rest.starts_with(' ');
        rest = rest.trim_start_matches([' ', '\t']);
        let found = match (rest.chars().next(), divides) {
            (None, _) => return true,
            (Some('/'), None) => None,
            (Some('/'), Some(false)) => EXPRESSION.find(rest),
            // gawk may take even this for a regular expression.
            _ if rest.starts_with("/=") => None,
            _ => TOKEN.find(rest),
        };
        let Some(token) = found.map(|it| it.as_str()) else {
            return false;
        };
        let is_word = token.starts_with(|first: char| first.is_alphanumeric() || "_.".contains(first));
        // `1e1system(…)` is a number and a call.
        let is_glued = is_word && follows_number;
        divides = Some(is_word || token.starts_with(['"', ']']));
        match token {
            "system" | "getline" => return false,
            _ if is_glued && token.len() > 3 => return false,
            "print" | "printf" => printing = Some(open.len()),
            ">" if printing.is_some_and(|depth| open.len() <= depth) => return false,
            ";" | "}" => printing = None,
            "(" => open.push(lists("if while for switch", last)),
            ")" => divides = (open.pop() == Some(false)).then_some(true),
            _ => {}
        }
        if is_glued
            || lists(AWK_KEYWORDS, token)
            || lists("++ -- $", token)
            || (token.len() > 1 && token.starts_with('/'))
        {
            divides = None;
        }
        (rest, last) = (&rest[token.len()..], token);
    }
}

/// Whether sed only selects and substitutes: `w` writes a file, and `e` starts a command.
pub(super) fn sed_looks(script: &str) -> bool {
    static SCRIPT: LazyLock<Regex> = LazyLock::new(|| {
        let brackets = brackets("");
        let expression = |mark: &str| format!(r"{mark}(?:\\.|{brackets}|[^{mark}\\\[\n])*{mark}");
        let substitutions = ["/", r"\|", "#", ",", ":", "@", "!", "%"]
            .map(|mark| format!(r"s{}(?:\\.|[^{mark}\\\n])*{mark}[gIip0-9]*", expression(mark)));
        let (address, substitution) = (expression("/"), substitutions.join("|"));
        pattern(&format!(
            r"^(?:[0-9$,~+! \t\n;{{}}dDgGhHlnNpPqQx=]|{address}I?|{substitution})*$"
        ))
    });
    SCRIPT.is_match(script)
}

/// What may stand before a parenthesis in SQL: keywords, and functions that only read.
const SQL_CALLS: &str = "all and any as by exists filter from in join not on or over select using values where \
    abs age array_agg avg cast coalesce concat count current_database current_setting database date_trunc extract \
    greatest least left length lower max min now nullif round string_agg substring sum upper user version \
    pg_blocking_pids pg_current_wal_lsn pg_database_size pg_indexes_size pg_is_in_recovery pg_is_wal_replay_paused \
    pg_last_wal_receive_lsn pg_last_wal_replay_lsn pg_last_xact_replay_timestamp pg_postmaster_start_time \
    pg_relation_size pg_size_pretty pg_table_size pg_total_relation_size pg_wal_lsn_diff";

/// The words with which a query writes, locks or runs something.
const SQL_EFFECTS: &str = "analyse analyze delete for insert into lock merge nextval procedure update";

/// Whether a text is a listing of psql, or has only queries that call no unknown function.
pub(super) fn sql_looks(text: &str) -> bool {
    static LISTING: LazyRegex = LazyRegex::new(r"^\\(?:d[a-zA-Z]{0,3}|l|list|conninfo)\+?(?: [\w.*]+)?$");
    /// Without escapes, comments and dollar quotes, which each database reads in its own way.
    static TOKEN: LazyRegex =
        LazyRegex::new(r#"^(?:'[^'\\]*'|"[^"\\]*"|`\w+`|[A-Za-z_]\w*|\d+\b|\\G|::|@@|[-+*/%<>=!~|.,;()])"#);
    if LISTING.is_match(text) {
        return true;
    }
    let text = text.to_owned() + ";";
    let (mut rest, mut before, mut last) = (text.trim_start(), String::new(), ";".to_owned());
    while !rest.is_empty() {
        let Some(found) = TOKEN
            .find(rest)
            .filter(|_| !rest.starts_with("--") && !rest.starts_with("/*"))
        else {
            return false;
        };
        let token = found.as_str().replace(r"\G", ";").to_lowercase();
        let follows_name = last.starts_with(|first: char| first.is_alphabetic() || "_\"`".contains(first));
        let is_allowed = match token.as_str() {
            _ if last == ";" => lists("; desc describe explain select show table values with", &token),
            "(" if follows_name => lists(SQL_CALLS, &last) && before != ".",
            _ => !lists(SQL_EFFECTS, &token),
        };
        if !is_allowed {
            return false;
        }
        rest = rest[found.end()..].trim_start();
        before = std::mem::replace(&mut last, token);
    }
    true
}
