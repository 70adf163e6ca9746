use std::cell::Cell;

use super::error::CheckError;
use crate::diagnostic::{Meant, Problems, nearest};
use crate::inventory::InventorySecrets;
use crate::messages;

/// The findings so far, and whether the script could be run all the same.
pub(super) struct Findings<'a> {
    problems: &'a mut Problems,
    /// Whether a name or a type is wrong, so that there is no program.
    pub(super) is_broken: bool,
    /// What a name that is to be reported was meant to be.
    meant: Cell<Option<Meant>>,
}

impl<'a> Findings<'a> {
    pub(super) fn new(problems: &'a mut Problems) -> Self {
        Findings {
            problems,
            is_broken: false,
            meant: Cell::default(),
        }
    }

    pub(super) fn push(&mut self, finding: impl Into<CheckError>) {
        let finding = finding.into();
        self.is_broken |= !finding.leaves_it_runnable();
        self.problems.push_meant(finding, self.meant.take());
    }

    /// Reports what a command text does. The operator may know a program better, and override that.
    pub(super) fn push_overridable(&mut self, finding: impl miette::Diagnostic + Send + Sync + 'static) {
        self.problems.push(finding);
    }

    /// Reports what is doubtful about a number, if anything is.
    pub(super) fn push_value(&mut self, finding: Option<super::lints::ValueFinding>) {
        let Some(finding) = finding else { return };
        self.is_broken |= miette::Diagnostic::severity(&finding) != Some(miette::Severity::Warning);
        self.problems.push(finding);
    }

    /// Reports a wrong setting. No override can make up for it.
    pub(super) fn push_setting(&mut self, finding: super::settings::SettingError) {
        self.is_broken = true;
        self.problems.push(finding);
    }

    /// Masks the inventory's secrets: a finding may quote a command with its constants put in.
    pub(super) fn mask(&mut self, secrets: &InventorySecrets) {
        if !secrets.is_empty() {
            self.problems.reword(|text| secrets.masked(text));
        }
    }

    /// The known name that was meant by `wanted`, which is reported next.
    pub(super) fn nearest<'b>(
        &self,
        wanted: &str,
        known: impl IntoIterator<Item = &'b str>,
    ) -> Option<&'b str> {
        let near = nearest(wanted, known)?;
        self.meant.set(Some(Meant {
            written: wanted.to_owned(),
            instead: near.to_owned(),
        }));
        Some(near)
    }

    /// `did you mean …?`, when a known name is near.
    pub(super) fn suggest<'b>(
        &self,
        wanted: &str,
        known: impl IntoIterator<Item = &'b str>,
    ) -> Option<String> {
        let near = self.nearest(wanted, known);
        near.map(|known| messages::did_you_mean(&known))
    }
}

/// `a`, `a and b`, `a, b and c`, each between back quotes.
pub(super) fn list_names<'b>(names: impl IntoIterator<Item = &'b str>, last: &str) -> String {
    let quoted: Vec<String> = names.into_iter().map(|name| format!("`{name}`")).collect();
    match quoted.as_slice() {
        [] => String::new(),
        [one] => one.clone(),
        [first @ .., end] => format!("{} {last} {end}", first.join(", ")),
    }
}
