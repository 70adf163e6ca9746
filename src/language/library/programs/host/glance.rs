//! A glance has only the state of a steady unit. Its details are asked for afterwards, and only if it differs.

use std::borrow::Cow;

use super::{HostState, Unit};

/// The details that belong to one start of a unit, each with what stands for a start that is over.
const OF_A_START: [(&str, &str); 3] = [
    ("ActiveEnterTimestampMonotonic", "1"),
    ("InactiveExitTimestampMonotonic", "1"),
    ("NRestarts", "0"),
];

impl Unit {
    pub(super) fn is_brief(&self) -> bool {
        self.0.contains_key("Brief")
    }

    pub(super) fn has_stamp(&self) -> bool {
        self.0.contains_key("Stamp")
    }

    /// What the glance itself has seen stays.
    fn complete_from(&mut self, later: &Unit) {
        if self.get("Invocation") != later.get("Invocation") {
            self.0
                .extend(OF_A_START.map(|(key, value)| (key.to_owned(), value.to_owned())));
        }
        for (key, value) in later.0.iter().filter(|(key, _)| *key != "Job") {
            self.0.entry(key.clone()).or_insert_with(|| value.clone());
        }
        self.0.remove("Brief");
    }
}

impl HostState {
    pub(super) fn is_glance(&self) -> bool {
        !self.stamps.is_empty()
    }

    /// The details of a unit follow its stamp, on a line of their own.
    pub(super) fn add_unit(&mut self, unit: Unit) {
        let is_same = |known: &&mut Unit| known.has_stamp() && known.name() == unit.name();
        match self.units.iter_mut().find(is_same) {
            Some(known) if known.is_brief() => {}
            Some(known) => known.0.extend(unit.0),
            None => self.units.push(unit),
        }
    }

    /// For the next glance. A unit that has details here needs them there, so its stamp is one that no host has.
    pub(super) fn write_stamps(&self) -> String {
        let of_units = self.units.iter().filter(|unit| unit.has_stamp()).map(|unit| {
            let mark = if unit.is_brief() { "" } else { "!" };
            format!("{}={}{mark}", unit.name(), unit.get("Stamp"))
        });
        let of_files = self
            .stamps
            .iter()
            .map(|(topic, stamp)| format!("{topic}={stamp}"));
        of_units.chain(of_files).collect::<Vec<_>>().join(" ")
    }

    /// Whether nothing has changed on which a login depends, as far as two glances as root can tell.
    pub fn lets_in_as(&self, before: &HostState) -> bool {
        let of_system = |state: &HostState| -> Vec<(String, String)> {
            let units = state.units.iter().filter(|unit| unit.is_usual());
            units
                .map(|unit| (unit.name().to_owned(), unit.get("Invocation").to_owned()))
                .collect()
        };
        self.is_glance()
            && self.flaws.is_some()
            && self.stamps == before.stamps
            && self.network == before.network
            && self.mounts == before.mounts
            && self.full == before.full
            && of_system(self) == of_system(before)
    }

    /// This reading with the details that a later one has.
    pub fn completed_from(&self, later: &HostState) -> Cow<'_, HostState> {
        let mut completed = Cow::Borrowed(self);
        for (index, unit) in self.units.iter().enumerate().filter(|(_, unit)| unit.is_brief()) {
            if let Some(details) = later.unit(unit.name()).filter(|unit| !unit.is_brief()) {
                completed.to_mut().units[index].complete_from(details);
            }
        }
        completed
    }
}
