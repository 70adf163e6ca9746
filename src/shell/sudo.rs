//! Tells a refusal of `sudo` from the no of its command. Both have the status 1.
//!
//! The host reads sudo's options, because a variable or a function's arguments may supply them.

use std::sync::LazyLock;

use shuck_ast::{Command, Stmt};

use super::extent::extent;
use super::fate::{Fate, LossKind, Site};
use super::outcome::{is_test, silences_errors, wrapped_programs};
use super::pipefail::Wrapping;
use super::text::is_quoted_value;
use super::tree::{has_option, is_repeatable, range, written_arguments};
use super::{WARNING_MARK, is_mark};
use crate::lazy_regex::LazyRegex;

/// The definition of `_qd`, on one line so that the command keeps its line numbers.
pub(super) static SUDO_TEST: LazyLock<String> = LazyLock::new(|| {
    let lines = include_str!("sudo.sh").lines().map(str::trim);
    let code = lines.filter(|it| !it.is_empty() && !it.starts_with('#'));
    code.flat_map(|it| [it, " "])
        .collect::<String>()
        .replace("WARNING_MARK", WARNING_MARK)
});

/// Whether a statement may start `sudo`: by name, behind a wrapper, or from a variable.
pub(super) fn may_run_sudo(statement: &Stmt, source: &str) -> bool {
    static VARIABLE: LazyRegex = LazyRegex::new(r#"^"?\$\{?(\w+|[@*])(:?-[^}]*)?[^/]*$"#);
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

/// Whether a pipe gives sudo a password that a later sudo relies on. Any check would become the parent of the first.
pub(super) fn supplies_password(site: &Site<'_>, source: &str) -> bool {
    static WITH_PASSWORD: LazyRegex = LazyRegex::new(r"sudo( -\w+)* -\w*S");
    let arguments = written_arguments(site.statement, source);
    let options = arguments
        .split(|it| it.starts_with(char::is_alphabetic))
        .next()
        .unwrap_or_default();
    site.in_subshell
        && (has_option(options, 'S') || options.contains(&"--stdin"))
        && may_run_sudo(site.statement, source)
        && (has_option(options, 'v')
            || source.matches("sudo ").count() > WITH_PASSWORD.find_iter(source).count())
}

/// `sudo test -e FILE || …` provides for a no, not for a refusal. `sudo apt … || sudo dnf …` does expect one, and so
/// do a silenced `sudo -n` and a test that is repeated without sudo.
pub(super) fn chooses_by_sudo(site: &Site<'_>, source: &str) -> bool {
    let statement = site.statement;
    if site.fate != Fate::Handled
        || !site.is_query
        || !is_test(statement, source)
        || !may_run_sudo(statement, source)
    {
        return false;
    }
    let arguments = written_arguments(statement, source);
    if arguments.first() == Some(&"-n") && silences_errors(statement, source) {
        return false;
    }
    let test = arguments.into_iter().skip_while(|it| it.starts_with('-'));
    !source.contains(&format!("|| {}", Vec::from_iter(test).join(" ")))
}

/// The call of `_qd` after a `sudo` whose status is an answer. `is_answer` says so of a final or a handled one.
pub(super) fn sudo_test(start: usize, site: &Site<'_>, is_answer: bool, source: &str) -> Option<Wrapping> {
    let Command::Simple(simple) = &site.statement.command else {
        return None;
    };
    let is_tested = matches!(
        site.fate,
        Fate::Tested | Fate::Lost(LossKind::Grep | LossKind::GrepAnswer | LossKind::GrepLines, _)
    );
    let name = simple.name.span.slice(source);
    // A script has a mark where a run sees that the value is `sudo`.
    let is_value = is_quoted_value(name) && !simple.args.is_empty();
    if !(is_answer || is_tested) || site.is_call || !(is_value || may_run_sudo(site.statement, source)) {
        return None;
    }
    let words = Vec::from_iter(std::iter::once(name).chain(written_arguments(site.statement, source)));
    // `||` would turn `set -e` off in a function that a variable names.
    let variable = name.trim_matches(['"', '$', '{', '}']);
    let holds_sudo = ["", "'", "\""]
        .iter()
        .any(|it| source.contains(&format!("{variable}={it}sudo")));
    let is_program = !name.contains('$') || name.contains("SUDO") || holds_sudo;
    let is_timed = start != site.statement.span.start.offset();
    // Some shells keep an assignment that stands before a function.
    let may_wrap = is_program && !is_timed && simple.assignments.is_empty();
    // In a script, a mark may stand for a `command` with a pipe of its own.
    if words
        .iter()
        .any(|it| !is_repeatable(it) || (may_wrap && it.contains(is_mark)))
    {
        return may_wrap.then(|| Wrapping {
            at: range(simple.name.span),
            before: "_qdw ".to_owned(),
            after: String::new(),
        });
    }
    let mut at = extent(site.statement, source)?;
    // A `time` belongs to the command.
    if is_timed {
        at.start = start;
    }
    Some(Wrapping {
        at,
        before: "{ ".to_owned(),
        after: format!(
            "{} _qd \"$?\" {}; }}",
            if is_program { " ||" } else { ";" },
            words.join(" ")
        ),
    })
}
