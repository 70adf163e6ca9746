//! The text that a host gets for a command: its checks, its `echo` and its shell.

use std::borrow::Cow;

use super::bash::{in_bash, needs_bash, options_of_sh};
use super::dash::time_fallback;
use super::echo::{BASH_ECHO, PLAIN_ECHO, echoes_data};
use super::instrument::{add_checks, instrument};
use super::plain::plain_words;
use crate::value::{CommandLine, Echo, StatusChecks, quote};

/// The text with its checks. `text` is the command itself, or what sudoers have made of it.
pub(crate) fn checked_text<'t>(command: &CommandLine, text: &'t str) -> Cow<'t, str> {
    let checked = with_checks(command, text);
    if command.echo == Echo::Plain {
        return Cow::Owned(format!("{PLAIN_ECHO}{checked}"));
    }
    if command.echo == Echo::Bash || (command.status_checks != StatusChecks::None && echoes_data(text)) {
        return Cow::Owned(format!("{BASH_ECHO}{checked}"));
    }
    checked
}

fn with_checks<'t>(command: &CommandLine, text: &'t str) -> Cow<'t, str> {
    if !command.checks_pipes && command.status_checks == StatusChecks::None {
        return Cow::Borrowed(text);
    }
    // Where the checks do not fit, `check` has said so. The pipes are still checked, or else the command fails.
    let checked = add_checks(
        text,
        command.checks_pipes,
        command.status_checks,
        command.tests_scripts,
    );
    checked
        .or_else(|| instrument(text, command.checks_pipes, StatusChecks::None))
        .unwrap_or(Cow::Borrowed(
            "echo 'quorate cannot check the parts of this pipe' >&2; exit 2",
        ))
}

/// A finished text, in bash if the command needs that.
pub(crate) fn in_its_shell(command: &CommandLine, text: String) -> String {
    if runs_in_bash(command) {
        in_bash(&format!("{}{text}", options_of_sh(command.as_str())))
    } else {
        time_fallback(command.as_str()).to_owned() + &text
    }
}

pub(crate) fn runs_in_bash(command: &CommandLine) -> bool {
    command.may_need_bash && needs_bash(command.as_str())
}

/// A command as a person would give it to `sh`.
pub(crate) fn as_typed(command: &CommandLine) -> String {
    let text = command.as_str();
    if !runs_in_bash(command) {
        return text.to_owned();
    }
    format!("bash -c {}", quote(&format!("{}{text}", options_of_sh(text))))
}

/// All that `sh` gets for a command. A title stays in the first line.
pub(crate) fn text_for_shell(command: &CommandLine) -> String {
    let text = command.as_str();
    let sent = in_its_shell(command, checked_text(command, text).into_owned());
    match text.split_once('\n') {
        Some((title, _)) if title.starts_with(": ") && !sent.starts_with(title) => format!("{title}\n{sent}"),
        // A report would begin with the checks, and be cut off before the command.
        None if sent.starts_with("_q() ") && plain_words(&text.replace(['!', '[', ']'], "x")).is_some() => {
            format!(": {text}\n{sent}")
        }
        _ => sent,
    }
}
