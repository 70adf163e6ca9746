//! Tells a refusal of `sudo` from the no of its command. Both have the status 1.
//!
//! The host reads sudo's options, because a variable or a function's arguments may supply them.

use std::sync::LazyLock;

use regex::Regex;
use shuck_ast::{Command, Stmt};

use super::extent::extent;
use super::fate::{Fate, LossKind, Site};
use super::outcome::{is_test, wrapped_programs};
use super::pipefail::Wrapping;
use super::tree::{range, written_arguments};

/// The definition of `_qd`, on one line so that the command keeps its line numbers.
pub(super) static SUDO_TEST: LazyLock<String> = LazyLock::new(|| {
    let lines = include_str!("sudo.sh").lines().map(str::trim);
    let code = lines.filter(|it| !it.is_empty() && !it.starts_with('#'));
    code.flat_map(|it| [it, " "]).collect()
});

/// Whether a statement may start `sudo`: by name, behind a wrapper, or from a variable.
fn may_run_sudo(statement: &Stmt, source: &str) -> bool {
    static VARIABLE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r#"^"?\$\{?(\w+|[@*])[^/]*$"#).expect("it is tested"));
    let Command::Simple(simple) = &statement.command else {
        return false;
    };
    let mut programs = wrapped_programs(statement, source);
    // `exec` does not return, and `xargs` has statuses of its own.
    if let Some(end) = programs.iter().position(|it| it == "exec" || it == "xargs") {
        programs.truncate(end);
    }
    programs.push(simple.name.span.slice(source).to_owned());
    programs.iter().any(|program| match VARIABLE.captures(program) {
        Some(name) => source.contains("sudo") || name[1].contains("SUDO"),
        None => program == "sudo",
    })
}

/// `sudo test -e FILE || …` provides for a no, not for a refusal. `sudo apt … || sudo dnf …` does expect one.
pub(super) fn chooses_by_sudo(site: &Site<'_>, source: &str) -> bool {
    site.fate == Fate::Handled
        && site.is_query
        && is_test(site.statement, source)
        && may_run_sudo(site.statement, source)
}

/// The call of `_qd` before a `sudo` whose status is an answer. `is_answer` says so of a final or a handled one.
pub(super) fn sudo_test(site: &Site<'_>, is_answer: bool, source: &str) -> Vec<Wrapping> {
    let Command::Simple(simple) = &site.statement.command else {
        return Vec::new();
    };
    let is_tested = matches!(
        site.fate,
        Fate::Tested | Fate::Lost(LossKind::Grep | LossKind::GrepAnswer | LossKind::GrepLines, _)
    );
    // In `echo … | sudo -S`, the check would become sudo's parent, and a later sudo would ask for the password again.
    let logs_in = site.in_subshell
        && written_arguments(site.statement, source).contains(&"-S")
        && source.matches("sudo ").count() > source.matches(" -S ").count();
    if !(is_answer || is_tested) || site.is_call || logs_in || !may_run_sudo(site.statement, source) {
        return Vec::new();
    }
    let wrap = |at, before: &str, after: &str| Wrapping {
        at,
        before: before.to_owned(),
        after: after.to_owned(),
    };
    let mut wrappings = vec![wrap(range(simple.name.span), "_qd ", "")];
    // Some shells keep an assignment that stands before a function.
    if !simple.assignments.is_empty() {
        wrappings.extend(extent(site.statement, source).map(|at| wrap(at, " ( ", " )")));
    }
    wrappings
}
