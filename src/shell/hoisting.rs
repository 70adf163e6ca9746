//! Finds the substitutions that can run before their statement, so that the statement does not run without their output.

use std::ops::Range;

use shuck_ast::Command;

use super::fate::Site;
use super::outcome::{may_fail, names_status, tests_for_program};
use super::pipefail::reads_last_argument;
use super::tree::{assignments, here_documents, program_name, substitutions};
use crate::lazy_regex::LazyRegex;

/// The substitutions of a simple command that may fail, if running them first changes nothing.
pub(super) fn hoistable(site: &Site<'_>, text: &str) -> Vec<Range<usize>> {
    let statement = site.statement;
    let all = substitutions(statement);
    let can_fail = all.iter().any(|(_, it)| {
        it.body
            .iter()
            .any(|it| !matches!(it.command, Command::Simple(_)) || may_fail(it, text))
    });
    if !can_fail || tests_for_program(statement, text) || !matches!(statement.command, Command::Simple(_)) {
        return Vec::new();
    }
    let documents = here_documents(statement).map(|it| it.body.span);
    let mut written = documents.chain([statement.span]).map(|it| it.slice(text));
    if program_name(statement, text).as_deref() == Some("")
        || assignments(statement).len() > 1
        || written.any(depends_on_order)
        // A function can read the status from before its call.
        || (site.is_call && names_status(text))
    {
        return Vec::new();
    }
    let is_movable = |written: &str| {
        (written.starts_with("$(") && written.ends_with(')') && !written.contains("<<"))
            || (written.starts_with('`') && written.ends_with('`') && !written.contains('\\'))
    };
    let eager = all.into_iter().filter(|(_, it)| it.is_eager).map(|(_, it)| it.at);
    eager
        .filter(|at| text.get(at.clone()).is_some_and(is_movable))
        .collect()
}

/// Whether an expansion reads what the last command has left, or assigns a variable that a substitution may read.
fn depends_on_order(written: &str) -> bool {
    // `${name:=word}`, `$((n += 1))` and `${list[n++]}`
    static ASSIGNS: LazyRegex =
        LazyRegex::new(r"\$\{\w+(\[[^\]]*\])?:?=|(\$\(\(([^)]|\)[^)])*?|\$(\{\w+)?\[[^\]]*)(\+\+|--|=)");
    names_status(written) || reads_last_argument(written) || ASSIGNS.is_match(written)
}
