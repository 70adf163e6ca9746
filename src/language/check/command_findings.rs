//! What is wrong with a command text, as a shell reads it.

use std::ops::Range;

use super::bypass::{Bypasses, Standpoint};
use super::error::{CheckError, CommandError, EffectError};
use super::lints::{Misreading, ProbeWarning, ShellWarning, UnquotableParameter, finds_itself};
use super::program::Program;
use crate::diagnostic::{Problems, Span};
use crate::inventory::Inventory;
use crate::shell::{
    CommandText, LONGEST, LossKind, Reading, Simple, find_change, find_losses, find_unseen_statements,
    names_client, read_command,
};
use crate::value::Value;

/// What a command is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// It may change something, but not go round a guard.
    Act,
    /// It changes nothing: in a `probe`, in `succeeds`.
    Look(&'static str),
    /// A service runs it behind its guards.
    Guarded,
}

/// How a command is used.
pub(super) struct Usage<'i> {
    pub purpose: Purpose,
    /// Whether the runbook goes on if the command says no: under `not`, or with `ok=`.
    pub accepts_no: bool,
    /// The standard modules are tested with each of their programs failing.
    pub is_standard: bool,
    /// Its `input=`, as far as that is written out.
    pub input: &'i str,
}

impl Program {
    /// Reports what is wrong with the text that a parameter of type `command` is given.
    pub fn report_given_command(
        &self,
        (parameter, text): (&str, &str),
        base: u32,
        inventory: &Inventory,
        problems: &mut Problems,
    ) {
        for finding in self.judge_given(parameter, text, base, inventory) {
            match finding {
                Judged::Finding(finding) | Judged::UnlessDown(_, finding) => problems.push(finding),
                Judged::Shell(warning) => problems.push(warning),
                Judged::Misleading(kind, at) => problems.push(kind.at(at)),
                Judged::Warning(_) => {}
            }
        }
    }

    /// Reports a parameter's value that a step would refuse for its place in a command.
    pub fn report_given_value(&self, parameter: &str, value: &Value, problems: &mut Problems) {
        if let Some((name, at)) = self.path_parameters.iter().find(|(name, _)| name == parameter)
            && value.to_string().is_empty()
        {
            problems.push(ShellWarning::EmptyParameter {
                name: name.clone(),
                at: *at,
            });
        }
        for (_, at) in self
            .placed_parameters
            .iter()
            .filter(|(name, _)| name == parameter)
        {
            if let Some(placement) = self
                .placements
                .get(at)
                .filter(|it| it.hazard.is_some() || it.is_in_code)
                && let Err(why) = placement.words(value, parameter)
            {
                problems.push(UnquotableParameter { why, at: *at });
            }
        }
    }

    fn judge_given(&self, parameter: &str, text: &str, base: u32, inventory: &Inventory) -> Vec<Judged> {
        let given = CommandText::given(text, base);
        let at = Span::new(base, base + text.len() as u32);
        let from = Standpoint {
            module: &self.module,
            definition: None,
            is_local: false,
            inventory,
        };
        if text.len() > LONGEST {
            let length = text.len();
            return vec![Judged::Finding(CommandError::TooLong { length, at }.into())];
        }
        let usage = Usage {
            purpose: Purpose::Act,
            accepts_no: false,
            is_standard: false,
            input: "",
        };
        let mut findings = judge(&given, &usage, at, &self.bypasses, from);
        if let Some(place) = self.looking.get(parameter) {
            // What it bypasses stands among the findings already.
            let change = judge_change(&read_command(&given), place, at, &self.bypasses, from);
            findings.extend(
                change
                    .filter(|it| matches!(it, CheckError::Effect(_)))
                    .map(Judged::Finding),
            );
        }
        findings
    }
}

/// What is found in a text.
pub(super) enum Judged {
    Finding(CheckError),
    Warning(ProbeWarning),
    Shell(ShellWarning),
    Misleading(Misreading, Span),
    /// Right while this service is down.
    UnlessDown(usize, CheckError),
}

/// What is wrong with a command text, which stands at `whole`.
pub(super) fn judge(
    text: &CommandText,
    usage: &Usage<'_>,
    whole: Span,
    bypasses: &Bypasses,
    from: Standpoint<'_>,
) -> Vec<Judged> {
    let reading = read_command(text);
    let place = |at: &Range<usize>| match text.text().contains('\n') {
        // Of a text of many lines, the command's own.
        true => text.place(at),
        false => whole,
    };
    let mut found: Vec<CheckError> = Vec::new();
    if let Some((why, at)) = &reading.unreadable {
        let at = text.place(&(*at..*at + 1));
        found.push(CommandError::Unreadable { why: why.clone(), at }.into());
    }
    for letter in &reading.look_alikes {
        found.push(
            CommandError::LookAlike {
                name: letter.name,
                code: u32::from(letter.letter),
                plain: letter.plain,
                at: text.place(&(letter.at..letter.at + letter.letter.len_utf8())),
            }
            .into(),
        );
    }
    let mut judged = Vec::from_iter(found.into_iter().map(Judged::Finding));
    if judged.is_empty() && !usage.is_standard {
        for loss in find_losses(text.text()) {
            let at = text.place(&(loss.at..loss.at + 1));
            if loss.is_at_semicolon {
                judged.push(Judged::Finding(CommandError::HiddenStatus { at }.into()));
            } else if loss.kind != LossKind::Grep || usage.accepts_no {
                judged.push(Judged::Shell(ShellWarning::lost(loss.kind, at)));
            }
        }
        if usage.purpose == Purpose::Act && (changes_only_its_shell(&reading) || only_assigns(text.text())) {
            judged.push(Judged::Shell(ShellWarning::IdleCommand { at: whole }));
        }
        judged
            .extend(finds_itself(&reading).map(|at| Judged::Misleading(Misreading::FindsItself, place(&at))));
    }
    match usage.purpose {
        Purpose::Guarded => {}
        Purpose::Look(word) => {
            let change = judge_change(&reading, word, whole, bypasses, from);
            let unseen = find_unseen_statements(&reading, usage.input, &bypasses.programs);
            let unseen =
                unseen.map(|program| Judged::Warning(ProbeWarning::UnseenStatements { program, at: whole }));
            judged.extend(change.map(Judged::Finding).or(unseen));
        }
        Purpose::Act => {
            let refused = bypasses
                .find(&reading, from)
                .into_iter()
                .filter(|it| !it.is_gated);
            judged.extend(refused.map(|bypass| {
                let finding = bypasses.finding(&bypass, place(&bypass.at)).into();
                match bypasses.downtime_for(&bypass) {
                    Some((service, _)) => Judged::UnlessDown(service, finding),
                    None => Judged::Finding(finding),
                }
            }))
        }
    }
    judged
}

/// What looks must change nothing, nor do what a service or verb is for.
pub(super) fn judge_change(
    reading: &Reading,
    place: &'static str,
    at: Span,
    bypasses: &Bypasses,
    from: Standpoint<'_>,
) -> Option<CheckError> {
    let Some((change, _)) = find_change(reading, &bypasses.programs) else {
        let bypass = bypasses.find(reading, from).into_iter().next()?;
        return Some(bypasses.finding(&bypass, at).into());
    };
    let unlisted = match names_client(reading, &bypasses.programs) {
        true => {
            "; quorate assumes that every subcommand of this program makes changes, except those that a module lists as read-only in a `program` line. If this subcommand is read-only, pass --override acts_while_looking=WHY"
        }
        false => "",
    };
    Some(
        EffectError::ActsWhileLooking {
            what: format!("`{change}`"),
            place,
            at,
            help: format!("use `run` for a command that makes changes{unlisted}"),
        }
        .into(),
    )
}

/// `OLD=1`, which the next command will not see.
fn only_assigns(text: &str) -> bool {
    let Some((name, value)) = text.trim().split_once('=') else {
        return false;
    };
    let is_name = !name.is_empty() && name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_');
    is_name && !value.contains(|it: char| it.is_whitespace() || "(`;&|<>".contains(it))
}

/// Whether all that a text does ends with its shell.
fn changes_only_its_shell(reading: &Reading) -> bool {
    const OF_THE_SHELL: [&str; 5] = ["cd", "export", "pushd", "set", "unset"];
    // Any other file may be a program that is run for its effect.
    let is_settings = |file: &str| {
        ["env", "rc", "profile", "activate"]
            .iter()
            .any(|it| file.trim_end_matches(".sh").ends_with(it))
    };
    let is_idle = |it: &Simple| match &it.words[..] {
        _ if !it.writes.is_empty() => false,
        [name, file] if [".", "source"].contains(&name[0].as_str()) => is_settings(&file[0]),
        // Without an operand, these print the setting.
        [name, options @ ..] if ["alias", "ulimit", "umask"].contains(&name[0].as_str()) => {
            options.iter().any(|it| !it[0].starts_with('-'))
        }
        [name, ..] => OF_THE_SHELL.contains(&name[0].as_str()),
        [] => false,
    };
    !reading.commands.is_empty() && reading.commands.iter().all(is_idle)
}
