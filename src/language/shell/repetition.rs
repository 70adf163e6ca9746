//! Writes one command of a text so that it can run again alone, behind the same `sudo`, `env` or `sh -c`.

use super::looking::may_set;
use super::{Reading, Simple, WrappedCommand, behind, is_mark, own_name};
use crate::value::quote;

/// Programs that run a command as it is.
const TRANSPARENT: [&str; 12] = [
    "bash", "command", "dash", "exec", "flock", "ionice", "nice", "nohup", "sh", "stdbuf", "time", "timeout",
];

/// The options with which `sudo` still runs a command as root, on this host.
const PLAIN_SUDO: [&str; 5] = ["-n", "-E", "-H", "--", "--non-interactive"];

pub(super) struct Repetition {
    pub text: String,
    pub has_sudo: bool,
    /// Whether the command's own words do the same, as root if it `has_sudo`.
    pub is_plain: bool,
}

impl Repetition {
    /// `words` take the place of those of `command`. `None` if only the text around it says what it does.
    pub fn of(reading: &Reading, command: &Simple, words: &[&str]) -> Option<Repetition> {
        let mut repetition = Repetition {
            text: join(words)?,
            has_sudo: false,
            is_plain: true,
        };
        repetition.add_settings(command)?;
        let mut inner = command;
        while let Some(index) = inner.carrier {
            let carrier = &reading.commands[index];
            repetition.add_carrier(carrier, inner)?;
            repetition.add_settings(carrier)?;
            inner = carrier;
        }
        // These find their units wherever they start, and the rollback may have removed the folder.
        if ["systemctl", "service"].contains(&own_name(words.first()?)) {
            return Some(repetition);
        }
        match &command.folder {
            Some(folder) => repetition.text = format!("cd {} && {}", quote(folder), repetition.text),
            None if reading.commands.iter().any(changes_folder) => return None,
            None => {}
        }
        Some(repetition)
    }

    fn add_settings(&mut self, command: &Simple) -> Option<()> {
        for setting in command.settings.iter().rev() {
            self.text = format!("{}={} {}", setting.name, join(&[&setting.value])?, self.text);
            self.is_plain &= may_set(&setting.name);
        }
        Some(())
    }

    fn add_carrier(&mut self, carrier: &Simple, inner: &Simple) -> Option<()> {
        let mut words: Vec<&str> = carrier.words.iter().map(|word| word[0].as_str()).collect();
        let name = own_name(words.first()?);
        // It adds words of its own.
        if name == "xargs" {
            return None;
        }
        self.text = match &behind(&carrier.words)[..] {
            [WrappedCommand::Words(_)] => {
                words.truncate(carrier.words.strip_suffix(&inner.words[..])?.len());
                format!("{} {}", join(&words)?, self.text)
            }
            [WrappedCommand::Text(script)] => {
                let place = carrier.words.iter().position(|word| word == script)?;
                let mut repeated = words.clone();
                repeated[place] = &self.text;
                join(&repeated)?
            }
            _ => return None,
        };
        let is_sudo = ["sudo", "doas"].contains(&name);
        self.has_sudo |= is_sudo;
        self.is_plain &= if is_sudo || name == "env" {
            words[1..].iter().all(|word| is_plain_option(word))
        } else {
            TRANSPARENT.contains(&name)
        };
        Some(())
    }
}

fn is_plain_option(word: &str) -> bool {
    PLAIN_SUDO.contains(&word) || word.split_once('=').is_some_and(|(name, _)| may_set(name))
}

fn changes_folder(command: &Simple) -> bool {
    let name = command.words.first();
    name.is_some_and(|name| ["cd", "pushd"].contains(&name[0].as_str()))
}

/// `None` if a word has a part that only the host knows.
fn join(words: &[&str]) -> Option<String> {
    if words.iter().any(|word| word.contains(is_mark)) {
        return None;
    }
    let quoted: Vec<_> = words.iter().map(|word| quote(word)).collect();
    Some(quoted.join(" "))
}
