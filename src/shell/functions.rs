//! The code that a command's own functions hand to a second shell.

use std::ops::Range;

use shuck_ast::{Command, Stmt, StmtSeq};

use super::pipefail::Wrapping;
use super::read::parse_strictly;
use super::tree::{
    all_statements, defined_functions, program_name, range, with_inner, words, written_arguments,
};
use crate::lazy_regex::LazyRegex;

/// A second shell whose program is an argument of the function around it.
static RELAY: LazyRegex =
    LazyRegex::new(r#"(\beval|\b(sh|bash|su|runuser)( .*)? -\w*c|\bssh .*) "?\$\{?[1-9@*]"#);

/// The body of each function that `export -f` or `declare -f` passes on, with the place of its last option.
fn exported_functions<'t>(body: &'t StmtSeq, text: &'t str) -> Vec<(&'t Stmt, Range<usize>)> {
    let mut found = Vec::new();
    if !text.contains(" -f") {
        return found;
    }
    let functions = defined_functions(body, text);
    for (statement, _) in all_statements(body) {
        let written = statement.span.slice(text);
        let only_asks = !written.starts_with("export") && written.contains("/dev/null");
        if !matches!(statement.command, Command::Decl(_)) || only_asks {
            continue;
        }
        let mut flags = Vec::from_iter(words(statement).into_iter().map(|(_, it)| it.span));
        flags.retain(|it| it.slice(text).starts_with('-'));
        if let Some(&flag) = flags.last()
            && flags.iter().any(|it| ["-f", "-fx"].contains(&it.slice(text)))
        {
            let is_named = |name: &str| written.split([' ', ';', ')', '\n']).any(|it| it == name);
            found.extend(
                functions
                    .iter()
                    .filter(|it| is_named(it.0))
                    .map(|it| (it.1, range(flag))),
            );
        }
    }
    found
}

/// Passes the functions of the `prelude` on together with each function that has one of these checks.
pub(super) fn export_prelude(
    body: &StmtSeq,
    text: &str,
    prelude: &str,
    checks: &[Wrapping],
) -> Vec<Wrapping> {
    let names = prelude.split(' ').filter_map(|it| it.strip_suffix("()"));
    let names = String::from_iter(names.flat_map(|it| [" ", it]));
    let mut exported = exported_functions(body, text);
    exported.retain(|(function, _)| {
        checks
            .iter()
            .any(|it| range(function.span).contains(&it.at.start))
    });
    Vec::from_iter(exported.into_iter().map(|(_, at)| Wrapping {
        at,
        before: String::new(),
        after: names.clone(),
    }))
}

/// Exported functions, and the arguments of a function such as `as_app() { su app -c "$1"; }`, each with its place.
pub(crate) fn find_relayed_programs(text: &str) -> Vec<(String, Range<usize>)> {
    let has_function = text.contains("()") || text.contains("function ");
    let Some(body) = has_function.then(|| parse_strictly(text).ok()).flatten() else {
        return Vec::new();
    };
    let mut found = Vec::new();
    // The second shell may get its options on its command line, or from the environment.
    if !["SHELLOPTS", "bash -e", "bash -o", "'set -e", "\"set -e"]
        .iter()
        .any(|it| text.contains(it))
    {
        let exported = exported_functions(&body, text).into_iter();
        found.extend(exported.map(|(it, _)| (it.span.slice(text).to_owned(), range(it.span))));
    }
    let mut relays = defined_functions(&body, text);
    relays.retain(|(_, body)| {
        let mut commands = with_inner(body)
            .into_iter()
            .filter(|it| matches!(it.command, Command::Simple(_)));
        commands.any(|it| {
            let call = it.span.slice(text);
            // `eval` has the options of the command.
            let options = if call.starts_with("eval") { text } else { call };
            RELAY.is_match(call) && !options.contains("pipefail")
        })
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
