//! The place where a value of type `command` runs, and what becomes of a given command there.

use super::error::lost::Usage;
use super::error::misleading::Misreading;
use crate::lazy_regex::LazyRegex;
use crate::shell::{
    ClientRule, CommandText, LossKind, comes_apart, find_change, find_losses, has_lossy_pipe, is_mark,
    is_pipe, needs_bash, read_command,
};
use crate::value::quote;

/// An unquoted `>` to anything but a descriptor or a device.
static OPENS_FILE: LazyRegex =
    LazyRegex::new(r#"^(?:'[^']*'|"[^"]*"|\\.|\([^)]*\)|[^'"\\(])*> *(?:[^ &>/]|/[^d]|/d[^e])"#);

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct CommandUse {
    /// The command around the value, with a mark for each other value.
    pub before: String,
    pub after: String,
    /// The marks of the other values that may need quotes.
    pub texts: Vec<char>,
    pub usage: Usage,
    /// Whether quorate puts the value in braces.
    pub is_braced: bool,
    /// Whether it follows a wrapper such as `sudo`.
    pub is_wrapped: bool,
    /// Whether it is an argument of any other program, such as `docker exec`.
    pub is_argument: bool,
    /// Whether it is only printed or assigned, so that no part of it is meant to run.
    pub is_shown: bool,
    /// Whether it should arrive as one word, as after `NAME=` or `grep -F`.
    pub is_data: bool,
    /// Whether it is printed into a file or a pipe, and so should keep its quotes.
    pub is_printed_for_use: bool,
    /// Whether the runbook has tested it for being empty.
    pub expects_empty: bool,
    /// Whether it follows a `NAME=value` for its environment.
    pub follows_assignment: bool,
    /// Whether `sudo -i` or `sudo -s` hands it to a shell.
    pub meets_login_shell: bool,
    /// Whether it is only the name of a program, and no `command`.
    pub is_one_word: bool,
    /// Whether it is in the input of a shell, where the checks of its pipes do not fit.
    pub is_unchecked_input: bool,
    /// Whether it is in the input of `sh`, which may be dash.
    pub is_input_of_sh: bool,
    /// Whether a dry run runs it too.
    pub is_question: bool,
}

impl CommandUse {
    /// The whole command of a `probe`, `succeeds` or `preview`.
    pub(super) fn question() -> CommandUse {
        CommandUse {
            is_question: true,
            ..CommandUse::default()
        }
    }

    pub(super) fn is_whole(&self) -> bool {
        !self.is_unchecked_input && self.before.trim().is_empty() && self.after.trim().is_empty()
    }

    /// What only shows once the command stands in its place. Each of the two has been judged alone.
    pub(super) fn misread(&self, command: &str, clients: &[ClientRule]) -> Option<Misreading> {
        let changes = |command: &str| {
            let text = format!("{}{command}{}", self.before, self.after);
            find_change(&read_command(&CommandText::given(&text, 0)), clients).is_some()
        };
        if self.is_question
            && (!self.is_one_word || quote(command) == command)
            && changes(command)
            && !changes("x")
        {
            return Some(Misreading::ChangeInQuestion);
        }
        self.misread_syntax(command)
    }

    pub(super) fn misread_syntax(&self, command: &str) -> Option<Misreading> {
        if self.is_one_word && quote(command) != command {
            return None;
        }
        if command.trim().is_empty() {
            let is_filter = self.before.trim_end().ends_with('|')
                && !self.before.trim_end().ends_with("||")
                && self.is_braced;
            let is_needed = self.is_data || is_filter || (self.usage.is_test && self.is_whole());
            return (is_needed && !self.expects_empty).then_some(Misreading::EmptyCommand);
        }
        let is_reshaped = command.contains(is_mark) || command.split(' ').any(|it| quote(it) != it);
        if (self.is_data && command.contains(' ')) || (self.is_printed_for_use && is_reshaped) {
            return Some(Misreading::CommandAsArgument);
        }
        let command = command.replace(is_mark, "x");
        let is_split = comes_apart(&command, false) || is_pipe(&command);
        if ((self.is_argument || self.is_shown) && is_split) || (self.is_shown && command.contains('>')) {
            return Some(Misreading::CommandAsArgument);
        }
        let wrappers = self
            .before
            .rsplit([';', '&', '|', '\n'])
            .next()
            .unwrap_or_default();
        if self.is_wrapped && wrappers.contains("sudo ") && OPENS_FILE.is_match(&command) {
            return Some(Misreading::WrappedPipe);
        }
        if self.is_input_of_sh && needs_bash(&command) {
            return Some(Misreading::BashForSh);
        }
        // One simple command can only start a second shell.
        let is_simple = !command.contains(['|', '&', ';', '\n', '$', '`']);
        if is_simple && self.texts.is_empty() {
            return None;
        }
        if self.is_unchecked_input {
            return (has_lossy_pipe(&command) && !command.contains("pipefail"))
                .then_some(Misreading::UncheckedInputPipe);
        }
        let sign = self.before.trim_end();
        let has_arguments = self
            .after
            .strip_prefix(' ')
            .is_some_and(|it| it.starts_with(|it: char| it == '-' || it.is_alphabetic() || is_mark(it)));
        // `cd app && make` is meant to get its arguments at the end.
        let is_prepared = ["cd ", ". ", "source ", "export "]
            .iter()
            .any(|it| command.starts_with(it));
        let has_steps = comes_apart(&command, false) && !is_prepared && !sign.ends_with('{');
        let rest = self.after.trim_start_matches([' ', '2']);
        let loses_rest = !self.is_braced
            && command.trim_end().ends_with(['&', ';'])
            && !command.ends_with("\\;")
            && (has_arguments || rest.starts_with(['<', '>']));
        let follows_redirection = wrappers.trim_start_matches([' ', '2']).starts_with('>');
        let leaves_wrapper = self.is_wrapped && command.contains("& ") && comes_apart(&command, true);
        if ((self.follows_assignment || follows_redirection) && is_split)
            || (has_arguments && has_steps)
            || loses_rest
            || leaves_wrapper
            || (rest.starts_with('<') && is_pipe(&command))
        {
            return Some(Misreading::SplitCommand);
        }
        if !self.is_braced
            && (sign.ends_with("&&") || sign.ends_with('|'))
            && comes_apart(&command, sign.ends_with("&&"))
        {
            return Some(Misreading::SplitCommand);
        }
        if self.is_wrapped && is_pipe(&command) {
            return Some(Misreading::WrappedPipe);
        }
        let around = |command: &str| format!("{}{command}{}", self.before, self.after);
        let (empty, filled) = match self.is_braced {
            true => (around("x"), around(&format!("{{ {command}\n}}"))),
            false => (around("x"), around(&command)),
        };
        let relayed = |text: &str| {
            let marks = read_command(&CommandText::given(text, 0)).reread_values;
            self.texts.iter().filter(|it| marks.contains(it)).count()
        };
        if relayed(&filled) > relayed(&empty) {
            return Some(Misreading::StartsSecondShell);
        }
        let known = [
            lost_kinds(&empty, self.usage),
            lost_kinds(&command, Usage::default()),
        ]
        .concat();
        let is_new = |it: &LossKind| !known.contains(it);
        lost_kinds(&filled, self.usage)
            .iter()
            .any(is_new)
            .then_some(Misreading::LostAtUse)
    }
}

fn lost_kinds(text: &str, usage: Usage) -> Vec<LossKind> {
    let losses = find_losses(text);
    let kinds = losses.kinds.iter().map(|(kind, _)| match kind {
        LossKind::BareSemicolon => LossKind::Semicolon,
        kind => *kind,
    });
    let mut kinds = Vec::from_iter(kinds.filter(|it| usage.loses(it)));
    if losses.checked_pipe.is_some() && (usage.has_ok || (usage.is_test && usage.accepts_no)) {
        kinds.push(LossKind::EarlierAnswer);
    }
    kinds
}
