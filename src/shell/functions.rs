//! The code that a command's own functions hand to a second shell.

use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;
use shuck_ast::{Command, Stmt, StmtSeq};

use super::read::parse_strictly;
use super::tree::{all_statements, defined_functions, program_name, range, with_inner, written_arguments};

/// A second shell whose program is an argument of the function around it.
static RELAY: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(\beval|\b(sh|bash|su|runuser)( .*)? -\w*c|\bssh .*) "?\$\{?[1-9@*]"#)
        .expect("it is tested")
});

/// The bodies of the functions that `export -f` or `declare -f` passes on.
pub(super) fn exported_functions<'t>(body: &'t StmtSeq, text: &'t str) -> Vec<&'t Stmt> {
    if !text.contains(" -f") {
        return Vec::new();
    }
    let mut names = Vec::new();
    for (statement, _) in all_statements(body) {
        let words = || statement.span.slice(text).split([' ', ';', ')', '\n']);
        if matches!(statement.command, Command::Decl(_)) && words().any(|it| ["-f", "-fx"].contains(&it)) {
            names.extend(words());
        }
    }
    let exported = defined_functions(body, text)
        .into_iter()
        .filter(|(name, _)| names.contains(name));
    exported.map(|(_, body)| body).collect()
}

/// Exported functions, and the arguments of a function such as `as_app() { su app -c "$1"; }`, each with its place.
pub(crate) fn find_relayed_programs(text: &str) -> Vec<(String, Range<usize>)> {
    let has_function = text.contains("()") || text.contains("function ");
    let Some(body) = has_function.then(|| parse_strictly(text).ok()).flatten() else {
        return Vec::new();
    };
    let mut found = Vec::new();
    // The second shell may get its options on its command line, or from the environment.
    if !["SHELLOPTS", "bash -e", "'set -e", "\"set -e"]
        .iter()
        .any(|it| text.contains(it))
    {
        let exported = exported_functions(&body, text).into_iter();
        found.extend(exported.map(|it| (it.span.slice(text).to_owned(), range(it.span))));
    }
    let mut relays = defined_functions(&body, text);
    relays.retain(|(_, body)| {
        let mut commands = with_inner(body)
            .into_iter()
            .filter(|it| matches!(it.command, Command::Simple(_)));
        commands.any(|it| RELAY.is_match(it.span.slice(text)) && !it.span.slice(text).contains("pipefail"))
    });
    for (statement, _) in all_statements(&body) {
        let name = program_name(statement, text).unwrap_or_default();
        if relays.iter().any(|(relay, _)| *relay == name) {
            let last = written_arguments(statement, text).pop().and_then(shlex::split);
            found.extend(last.map(|it| (it.join(" "), range(statement.span))));
        }
    }
    found
}
