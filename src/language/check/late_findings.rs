//! What is wrong with a command once a run has filled in its values.

use std::collections::HashSet;

use miette::Diagnostic;

use super::bypass::{Bypass, BypassTarget, Standpoint};
use super::command_findings::judge_change;
use super::error::CheckError;
use super::program::Program;
use crate::diagnostic::Span;
use crate::inventory::Inventory;
use crate::shell::{CommandText, read_command};

/// What is wrong with a command that only its values show.
#[derive(Debug, Clone)]
pub struct LateFinding {
    /// The finding's code without its prefix, by which it can be overridden.
    pub code: String,
    /// What is wrong.
    pub message: String,
    /// What to write instead.
    pub help: Option<String>,
}

impl Program {
    /// What a command does with its values that its text in the script does not show: it changes something although
    /// it only looks, or it bypasses the guards of a service.
    pub fn judge_values(&self, text: &str, acts: bool, inventory: &Inventory) -> Option<LateFinding> {
        self.judge_values_given(text, acts, inventory, |_| false)
    }

    /// The same, where the gate already guards some services during the command. They are given as `module.name`.
    pub fn judge_values_given(
        &self,
        text: &str,
        acts: bool,
        inventory: &Inventory,
        is_guarded: impl Fn(&str) -> bool,
    ) -> Option<LateFinding> {
        let key = format!("{acts} {text}");
        let is_known = |known: &HashSet<String>| known.contains(&key);
        if self.judged.read().is_ok_and(|known| is_known(&known)) {
            return None;
        }
        let reading = read_command(&CommandText::given(text, 0));
        let at = Span::default();
        let from = Standpoint {
            module: &self.module,
            definition: None,
            is_local: false,
            inventory,
        };
        let finding: Option<CheckError> = match acts {
            false => judge_change(&reading, "`probe`", at, &self.bypasses, from),
            true => {
                let mut found = self.bypasses.find(&reading, from);
                // Whether the service is stopped whose files are taken away, only the script shows.
                found.retain(|it| !it.is_gated && !matches!(it.round, BypassTarget::Files(..)));
                let is_refused = |it: &&Bypass| {
                    let service = self.bypasses.downtime_for(it).map(|(_, name)| name);
                    !service
                        .or_else(|| self.bypasses.stood_for(it))
                        .is_some_and(|it| is_guarded(&it))
                };
                match found.is_empty() {
                    true => None,
                    false => Some(self.bypasses.finding(found.iter().find(is_refused)?, at).into()),
                }
            }
        };
        let Some(finding) = finding else {
            if let Ok(mut known) = self.judged.write() {
                known.insert(key);
            }
            return None;
        };
        let code = finding.code().map(|code| code.to_string()).unwrap_or_default();
        Some(LateFinding {
            code: code.rsplit("::").next().unwrap_or_default().to_owned(),
            message: finding.to_string(),
            help: finding.help().map(|help| help.to_string()),
        })
    }
}
