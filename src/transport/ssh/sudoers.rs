//! Commands for a login whose sudoers allow single commands, but no shell.

use crate::check::{ProgramCall, find_program_calls};
use crate::value::{CommandKind, CommandLine, Privilege, quote};

/// Succeeds if sudo allows something without a password, and no shell even with one.
pub(super) const IS_LIMITED: &str = "sudo -n -l >/dev/null && ! sudo -n -l sh -c true >/dev/null";

/// Runs a program as root if sudoers allow that, and otherwise as the login.
pub(super) const WITH_ROOT: &str = r#"with_root() { if sudo -n -l "$@" >/dev/null 2>&1 </dev/null; then sudo -n "$@"; else command "$@"; fi; }; with_root=with_root; "#;

/// A command in which each program goes through sudo by itself.
pub(super) struct SplitCommand {
    /// Fails, and prints why, unless sudoers allow all that must run as root.
    pub check: String,
    pub text: String,
}

/// `None` if the command needs a root shell.
pub(super) fn split_command(command: &CommandLine) -> Option<SplitCommand> {
    let (calls, is_equivalent) = find_program_calls(command.as_str());
    let is_strict = command.privilege != Privilege::RootWherePermitted;
    if is_strict && !is_equivalent {
        return None;
    }
    let mut text = command.as_str().to_owned();
    for call in calls.iter().rev() {
        // In the command of a service these two are functions, which use `$with_root` themselves.
        if command.kind == CommandKind::Plain || !matches!(call.words[0].as_str(), "service" | "systemctl") {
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
    let refusal = format!("sudoers do not allow `{words}`");
    format!(
        "sudo -n -l {words} >/dev/null || {{ printf '%s\\n' {} >&2; exit 1; }}; ",
        quote(&refusal)
    )
}
