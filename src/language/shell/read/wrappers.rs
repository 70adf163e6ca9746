//! Finds a second shell behind a function or a variable.

use shuck_ast::Stmt;

use crate::shell::behind::{WrappedCommand, behind, own_name, split_program};
use crate::shell::tree::{runs_computed_code, with_inner, wrapped_program};
use crate::shell::{Word, is_mark};

/// Whether the body of a function may run what it is given, as `retry() { "$@" || "$@"; }` does.
pub(super) fn runs_arguments(body: &Stmt, source: &str) -> bool {
    with_inner(body)
        .iter()
        .any(|it| runs_computed_code(it, source) || wrapped_program(it, source).contains("$@"))
}

/// The programs of second shells behind a wrapper that quorate does not know, as in `$SUDO sh -c …` or `retry ssh …`.
pub(super) fn hidden_programs(words: &[Word], functions: &[(String, bool)]) -> Vec<String> {
    let Some(name) = words.first().filter(|_| behind(words).is_empty()) else {
        return Vec::new();
    };
    let name = &name[0];
    if ["echo", "printf", ":"].contains(&name.as_str()) {
        return Vec::new();
    }
    let function = functions.iter().rfind(|it| it.0 == *name);
    let is_wrapper =
        name.is_empty() || name.contains(' ') || name.ends_with(is_mark) || function.is_some_and(|it| it.1);
    let words = split_program(words);
    let starts_shell = |pair: &[Word]| match own_name(&pair[0][0]) {
        "ssh" | "su" | "eval" => is_wrapper,
        "sh" | "bash" => pair[1][0].starts_with('-'),
        _ => false,
    };
    let Some(start) = words.windows(2).position(starts_shell) else {
        return Vec::new();
    };
    match behind(&words[start..]).pop() {
        Some(WrappedCommand::Text(texts)) => texts,
        Some(WrappedCommand::Elsewhere(_, text)) => vec![text],
        _ => Vec::new(),
    }
}
