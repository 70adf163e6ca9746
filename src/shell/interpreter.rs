//! A script without a `#!` line runs in the shell that starts it: in bash for the operator, and in dash for quorate.

use shuck_ast::Command;

use super::WARNING_MARK;
use super::fate::{Fate, Site};
use super::outcome::names_status;
use super::pipefail::reads_last_argument;

/// Defines `_qh FILE`, which warns of such a script.
pub(super) fn interpreter_test() -> String {
    format!(
        "_qh() {{ [ -z \"${{BASH-}}\" ] && [ -f \"$1\" ] && [ -r \"$1\" ] && [ -x \"$1\" ] || return 0; \
         command read -r _qw <\"$1\" || :; case $_qw in '#!'* | *ELF*) ;; \
         *) command echo \"{WARNING_MARK}$1 has no #! line, so sh runs it and not bash\" >&2 ;; esac; }}; "
    )
}

/// Whether a program is named by a path outside the folders of the system's packages.
pub(super) fn may_be_own_script(program: &str) -> bool {
    let is_packaged = ["/bin/", "/sbin/", "/usr/"]
        .iter()
        .any(|it| program.starts_with(it));
    program.contains('/') && (!is_packaged || program.starts_with("/usr/local/"))
}

/// What opens the braces around a statement that may start such a script, if a test there changes nothing.
pub(super) fn script_test(start: usize, site: &Site<'_>, source: &str) -> Option<String> {
    let statement = site.statement;
    let Command::Simple(simple) = &statement.command else {
        return None;
    };
    let (program, written) = (simple.name.span.slice(source), statement.span.slice(source));
    if !may_be_own_script(program) || program.contains(['(', '`']) || site.is_captured {
        return None;
    }
    // Braces would put a shell between the program and `$!` or `time`. In the background, it would keep the output open.
    let is_job = site.in_subshell && matches!(site.fate, Fate::Ignored | Fate::Dropped | Fate::Lost(..));
    let must_stay_bare = is_job || source.contains("$!") || start != statement.span.start.offset();
    if must_stay_bare || names_status(written) || reads_last_argument(written) || written.contains("<<") {
        return None;
    }
    // bash replaces itself with its last program, which then finds no second process of its name.
    let is_last = site.fate == Fate::Final
        && !site.in_subshell
        && statement.redirects.is_empty()
        && written.starts_with(program)
        && source.trim_end().len() == start + written.trim_end().len()
        && !source.contains("trap");
    Some(format!(
        "{{ _qh {program}; {}",
        if is_last { "${BASH:+exec} " } else { "" }
    ))
}
