//! What is wrong with a command text, as a shell reads it.

use std::ops::Range;

use super::bypass::{Bypasses, Standpoint};
use super::error::lost::{ShellWarning, UnquotableParameter, Usage};
use super::error::misleading::Misreading;
use super::error::probes::ProbeWarning;
use super::error::{CheckError, CommandError, EffectError};
use super::given::{begins_with_home, lists_unsorted_nodes};
use super::misleading_filters::misread_text;
use super::misleading_shell::SHELL_PATTERN;
use super::misleading_shell::misread_command;
use super::program::{ParameterDefinition, Program};
use super::several_words::misread_words;
use crate::diagnostic::{Problems, Span};
use crate::inventory::Inventory;
use crate::shell::{
    CommandText, Dialect, LONGEST, LossKind, Reading, Simple, find_change, find_losses,
    find_relayed_programs, find_unseen_statements, names_client, needs_bash, read_command,
};
use crate::value::{Value, names_several, quote};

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

impl Program {
    /// The same, with the warnings.
    pub(crate) fn report_given_command(
        &self,
        (parameter, text): (&str, &str),
        base: u32,
        inventory: &Inventory,
        problems: &mut Problems,
    ) {
        if let Some((name, at)) = self.relayed_parameters.iter().find(|(name, _)| name == parameter)
            && text
                .split(' ')
                .any(|word| !word.is_empty() && quote(word) != word)
        {
            problems.push(ShellWarning::RelayedCode {
                name: name.clone(),
                at: *at,
            });
        }
        self.report_uses(parameter, text, problems);
        if let Some(misreading) = misread_command(&CommandText::given(text, base), false, None) {
            problems.push(misreading.at(Span::new(base, base + text.len() as u32)));
        }
        for finding in self.judge_given(parameter, text, base, inventory) {
            match finding {
                Judged::Finding(finding) | Judged::UnlessDown(_, finding) => problems.push(finding),
                Judged::Shell(warning) => problems.push(warning),
                Judged::Warning(_) => {}
            }
        }
    }

    /// Judges a given command or program at each place where it runs.
    fn report_uses(&self, parameter: &str, text: &str, problems: &mut Problems) {
        for (_, at, place) in self
            .command_parameters
            .iter()
            .filter(|(name, ..)| name == parameter)
        {
            if let Some(misreading) = place.misread(text, &self.bypasses.programs) {
                problems.push(misreading.at(*at));
            }
        }
    }

    /// Reports a parameter's value that a step would refuse for its place in a command.
    pub(crate) fn report_given_value(&self, parameter: &str, value: &Value, problems: &mut Problems) {
        let text = value.to_string();
        self.report_uses(parameter, &text, problems);
        let is_wrong =
            |needs_text: bool| begins_with_home(&text) || (needs_text && matches!(text.as_str(), "" | "~"));
        let mut uses = self.path_parameters.iter();
        if let Some((name, at, _)) =
            uses.find(|(name, _, needs_text)| name == parameter && is_wrong(*needs_text))
        {
            let (name, at) = (name.clone(), *at);
            problems.push(match text.is_empty() {
                true => ShellWarning::EmptyParameter { name, at },
                false => ShellWarning::LiteralTilde { name, at },
            });
        }
        if let Some((_, at)) = self.file_parameters.iter().find(|(name, _)| name == parameter)
            && value
                .flat_texts()
                .iter()
                .any(|it| names_several(it) || SHELL_PATTERN.is_match(it))
        {
            problems.push(Misreading::QuotedWildcard.at(*at));
        } else {
            let mut places = self.word_parameters.iter().filter(|(name, ..)| name == parameter);
            if let Some(warning) =
                places.find_map(|(_, at, place)| Some(misread_words(parameter, &text, place)?.at(*at)))
            {
                problems.push(warning);
            }
        }
        for (_, at) in self
            .placed_parameters
            .iter()
            .filter(|(name, _)| name == parameter)
        {
            if let Some(Err(why)) = self.placements.get(at).map(|it| it.words(value, parameter)) {
                problems.push(UnquotableParameter { why, at: *at });
            }
        }
    }

    /// Warns of a given value that its place misreads, and of a list whose items seem to have spaces.
    pub(crate) fn report_given_list(
        &self,
        parameter: &ParameterDefinition,
        text: &str,
        inventory: &Inventory,
        problems: &mut Problems,
    ) {
        if let Some((_, at)) = self
            .serial_parameters
            .iter()
            .find(|(name, _)| *name == parameter.name)
            && lists_unsorted_nodes(text, inventory)
        {
            problems.push(Misreading::LostOrder.at(*at));
        }
        let items = match parameter.kind.is_list_of_texts() {
            true => text.split([',', ' ', '\n']).collect(),
            false => vec![text],
        };
        for (_, place, at) in self.traced_parameters.iter().filter(|it| it.0 == parameter.name) {
            if let Some(misreading) = items.iter().find_map(|it| misread_text(*place, it, inventory)) {
                problems.push(misreading.at(*at));
            }
        }
        if parameter.kind.is_list_of_texts() && has_doubtful_item(text) {
            let name = parameter.name.clone();
            problems.push(ShellWarning::SpacedItem { name });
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
        let mut findings = judge(&given, (Purpose::Act, Usage::default()), at, &self.bypasses, from);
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
    /// Right while this service is down.
    UnlessDown(usize, CheckError),
}

/// What is wrong with a command text, which stands at `whole`.
pub(super) fn judge(
    text: &CommandText,
    (purpose, usage): (Purpose, Usage),
    whole: Span,
    bypasses: &Bypasses,
    from: Standpoint<'_>,
) -> Vec<Judged> {
    let length = text.text().len();
    if length > LONGEST {
        return vec![Judged::Finding(
            CommandError::TooLong { length, at: whole }.into(),
        )];
    }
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
    let losses = find_losses(text.text());
    let sign = |at: usize| text.place(&(at..at + 1));
    if let Some(at) = find_pipefail(&reading, text.text()) {
        found.push(CommandError::Pipefail { at: place(&at) }.into());
    } else if let Some((LossKind::BareSemicolon, at)) = losses.kinds.first() {
        found.push(hidden_status(";", sign(*at)).into());
    } else if let Some(at) = losses.checked_pipe.filter(|_| losses.pipes_do_not_fit) {
        found.push(hidden_status("|", sign(at)).into());
    }
    let is_refused = !found.is_empty();
    let mut judged: Vec<Judged> = found.into_iter().map(Judged::Finding).collect();
    if is_refused {
        // The prompt accepts a `;`, and must still warn of a pipe that chooses a branch.
        let choices = losses
            .kinds
            .iter()
            .filter(|(kind, _)| *kind == LossKind::EarlierFallback && usage.loses(kind));
        judged.extend(choices.map(|(kind, at)| Judged::Shell(ShellWarning::lost(*kind, false, sign(*at)))));
    } else if !usage.is_standard {
        let is_lost = |kind: &LossKind| usage.loses(kind);
        let own = losses.kinds.iter().filter(|(kind, _)| is_lost(kind));
        let mut warnings = Vec::from_iter(own.map(|(kind, at)| ShellWarning::lost(*kind, false, sign(*at))));
        let relayed = find_relayed_programs(text.text());
        let mut programs = reading.inner_texts.iter().chain(&relayed);
        warnings.extend(programs.find_map(|(program, at)| {
            // Definitions cannot fail.
            let first = text.text().get(at.clone()).and_then(|it| it.split_once('"'));
            let rest = program
                .strip_prefix(crate::shell::UNKNOWN)
                .and_then(|it| it.strip_prefix([';', '\n']));
            let rest = rest.filter(|_| first.is_some_and(|it| crate::shell::passes_definitions(it.1)));
            lost_in_second_shell(rest.unwrap_or(program), place(at), is_lost)
        }));
        if let Some(at) = losses
            .checked_pipe
            .filter(|_| usage.has_ok && warnings.is_empty())
        {
            warnings.push(ShellWarning::accepted_in_pipe(sign(at)));
        }
        // Under `not`, a failure with status 1 anywhere in the pipe would let the runbook go on.
        if let Some(at) = losses
            .checked_pipe
            .filter(|_| usage.is_test && usage.accepts_no && warnings.is_empty())
        {
            warnings.push(ShellWarning::lost(LossKind::EarlierAnswer, false, sign(at)));
        }
        if losses.checks_do_not_fit {
            warnings.push(ShellWarning::unchecked(whole));
        }
        if purpose == Purpose::Act && (changes_only_its_shell(&reading) || only_assigns(text.text())) {
            warnings.push(ShellWarning::IdleCommand { at: whole });
        }
        judged.extend(warnings.into_iter().map(Judged::Shell));
    }
    match purpose {
        Purpose::Guarded => {}
        Purpose::Look(word) => {
            let change = judge_change(&reading, word, whole, bypasses, from);
            let unseen = find_unseen_statements(&reading, &bypasses.programs);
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

/// No check is written into the program of a second shell, so its pipes lose a status too.
pub(super) fn lost_in_second_shell(
    program: &str,
    at: Span,
    is_lost: impl Fn(&LossKind) -> bool,
) -> Option<ShellWarning> {
    let losses = find_losses(program);
    let mut kinds = losses.kinds.iter().map(|(kind, _)| *kind);
    let kind = kinds
        .find(is_lost)
        .or(losses.checked_pipe.map(|_| LossKind::Pipe))?;
    Some(ShellWarning::lost(kind, true, at))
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

/// `set -o pipefail` for an `sh` that may not know it; a text that tries it first in a subshell knows what it does.
fn find_pipefail(reading: &Reading, text: &str) -> Option<Range<usize>> {
    let sets = |words: &[Vec<String>]| {
        words.first().is_some_and(|name| name[0] == "set") && words.iter().any(|word| word[0] == "pipefail")
    };
    // The text itself goes to bash for it. A second shell does not.
    let is_inner = |command: &Simple| reading.inner_texts.iter().any(|(_, at)| *at == command.at);
    let is_for_sh = |command: &&Simple| {
        command.dialect == Dialect::Sh && sets(&command.words) && (is_inner(command) || !needs_bash(text))
    };
    let setting: Vec<&Simple> = reading.commands.iter().filter(is_for_sh).collect();
    let is_tried = setting.iter().any(|command| command.is_tried);
    setting
        .first()
        .filter(|_| !is_tried)
        .map(|first| first.at.clone())
}

fn hidden_status(sign: &'static str, at: Span) -> CommandError {
    let help = if sign == "|" {
        "quorate cannot check each part of this pipe; write `2>&1 |` for `|&`, or move the command into a script"
    } else {
        "replace `;` with `&&`, or with `|| true;` if it may fail"
    };
    CommandError::HiddenStatus { sign, at, help }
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

/// Whether a list is a single bracketed IPv6 address, or has quotes, a range, or an item with a space or a comma.
fn has_doubtful_item(text: &str) -> bool {
    let text = text.trim();
    let items = text
        .strip_prefix('[')
        .and_then(|it| it.strip_suffix(']'))
        .unwrap_or(text);
    let is_address = text.starts_with('[') && text.contains("::") && !items.contains([' ', ',', ']']);
    let has_range = items
        .split('[')
        .skip(1)
        .any(|it| it.split(']').next().is_some_and(|it| !it.contains(':')));
    // `--tags=a,b`
    let words = Vec::from_iter(items.split(','));
    let cuts_value = words.windows(2).any(|it| {
        it[0].contains('=')
            && !it[1].contains('=')
            && it[1].starts_with(|it: char| it.is_ascii_alphanumeric())
    });
    is_address
        || cuts_value
        || has_range
        || items.contains(['"', '\''])
        || (items.contains([',', '\n']) && items.split([',', '\n']).any(|it| it.trim().contains(' ')))
}
