//! Commands for a login whose sudoers allow single commands, but no shell.

use crate::shell::{ProgramCall, find_program_calls};
use crate::value::{CommandLine, Privilege, quote};

/// Succeeds if sudo allows something without a password, and no shell even with one.
pub(super) const IS_LIMITED: &str = "sudo -n -l >/dev/null && ! sudo -n -l sh -c true >/dev/null";

/// Runs a program as root if sudoers allow that, and otherwise as the login.
pub(super) const WITH_ROOT: &str = r#"with_root() { if sudo -n -l "$@" >/dev/null 2>&1 </dev/null; then LANGUAGE=C sudo -n "$@"; else command "$@"; fi; }; with_root=with_root; "#;

/// A command in which each program goes through sudo by itself.
pub(super) struct SplitCommand {
    /// Fails, and prints why, unless sudoers allow all that must run as root.
    pub check: String,
    pub text: String,
}

/// `None` if the command needs a root shell.
pub(super) fn split_command(command: &CommandLine) -> Option<SplitCommand> {
    let (calls, is_equivalent) = find_program_calls(command.as_str());
    let is_strict = command.privilege != Privilege::RootWherePermitted && !command.kind.asks_for_health();
    if is_strict && !is_equivalent {
        return None;
    }
    let mut text = command.as_str().to_owned();
    for call in calls.iter().rev() {
        // In the command of a service these two are functions, which use `$with_root` themselves.
        if !command.kind.is_of_service() || !matches!(call.words[0].as_str(), "service" | "systemctl") {
            text.insert_str(call.at, "with_root ");
        }
    }
    let check = calls.iter().filter(|_| is_strict).map(check_call).collect();
    Some(SplitCommand { check, text })
}

fn check_call(call: &ProgramCall) -> String {
    let words = call
        .words
        .iter()
        .map(|word| quote(word))
        .collect::<Vec<_>>()
        .join(" ");
    let refusal = format!("sudoers does not allow `{words}`");
    format!(
        "sudo -n -l {words} >/dev/null || {{ printf '%s\\n' {} >&2; exit 1; }}; ",
        quote(&refusal)
    )
}

pub(super) fn calls_program(command: &CommandLine) -> bool {
    !find_program_calls(command.as_str()).0.is_empty()
}

/// Whether sudo allows a command only with a password. `sudo -l` does not show that, and the exit status is a plain 1.
///
/// # Source
///
/// The output of sudo 1.9.13 and sudo-rs 0.2.5.
pub(super) fn lacks_password(errors: &str) -> bool {
    let mut of_sudo = errors
        .lines()
        .filter_map(|line| line.strip_prefix("sudo: ").or(line.strip_prefix("sudo-rs: ")));
    of_sudo.any(|line| ["a password is required", "interactive authentication is required"].contains(&line))
}
