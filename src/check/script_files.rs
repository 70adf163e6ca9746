//! Finds a script in `input-file=` that behaves differently as a shell's input than when it is started by its name.

use super::error::lost::ShellWarning;
use super::error::misleading::Misreading;
use super::misleading_shell::expects_true;
use crate::diagnostic::{Problems, Span};
use crate::shell::{CommandText, needs_bash, sh_reads_program, swallows_program};

/// A local file that a command's shell reads as its program.
#[derive(Debug, Clone)]
pub(crate) struct ScriptFile {
    pub path: String,
    pub(super) command: CommandText,
    pub(super) at: Span,
    pub(super) bool_argument: Option<Span>,
}

impl ScriptFile {
    pub(crate) fn report(&self, script: &str, problems: &mut Problems) {
        let (command, at) = (&self.command, self.at);
        let interpreter = script
            .lines()
            .next()
            .filter(|it| it.starts_with("#!"))
            .unwrap_or_default();
        let has_errexit = |line: &str| {
            line.split_whitespace()
                .any(|it| it == "errexit" || (it.rfind('-') == Some(0) && it.contains('e')))
        };
        let sets_errexit =
            has_errexit(command.text()) || script.lines().any(|it| it.starts_with("set ") && has_errexit(it));
        if has_errexit(interpreter) && !sets_errexit {
            problems.push(ShellWarning::IgnoredOptions { at });
        }
        if let Some(at) = self.bool_argument.filter(|_| expects_true(script)) {
            problems.push(Misreading::BoolAsYes.at(at));
        }
        if swallows_program(script) {
            problems.push(ShellWarning::SwallowedInput { at });
        }
        if sh_reads_program(command) && needs_bash(&script[interpreter.len()..]) {
            problems.push(Misreading::BashForSh.at(at));
        }
    }
}
