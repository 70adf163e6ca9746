//! The modules and the user that an inventory asks for.

use std::path::Path;
use std::sync::Arc;

use super::load::{Implied, declares_module};
use super::read::{in_any_case, read_text};
use super::{Project, ProjectError};
use crate::diagnostic::nearest;
use crate::inventory::DeclaredService;
use crate::library::{stdlib, stdlib_names};
use crate::messages;
use crate::syntax::is_word;

impl Project {
    /// Adds the groups that the modules of declared services name; see `group_in_module`.
    pub(super) fn add_module_groups(&mut self) {
        for service in self.inventory.installation.services.clone() {
            let (name, hosts) = (
                group_in_module(&service),
                self.inventory.group(&service.group).cloned(),
            );
            if let (None, Some(hosts)) = (self.inventory.group(&name), hosts) {
                Arc::make_mut(&mut self.inventory).add_group(&name, hosts);
            }
        }
    }

    /// `--become`: all commands on nodes run as root.
    pub(crate) fn become_root(&mut self) {
        let inventory = Arc::make_mut(&mut self.inventory);
        inventory.installation.root = inventory.nodes().map(|node| node.name.clone()).collect();
        inventory.installation.has_become_flag = true;
    }

    /// An override of `hidden_status` sends commands without their prelude.
    pub(crate) fn leave_commands_unchecked<'o>(&mut self, mut overrides: impl Iterator<Item = &'o String>) {
        let name = |text: &'o String| text.split(['=', '@']).next().unwrap_or_default();
        if overrides.any(|it| name(it).trim_start_matches("check::").replace('-', "_") == "hidden_status") {
            Arc::make_mut(&mut self.inventory)
                .installation
                .has_unchecked_commands = true;
        }
    }

    /// The modules of the inventory's `system` and `[systems]`, and those that its groups suggest.
    pub(crate) fn implied_modules(&self) -> Result<Vec<Implied>, ProjectError> {
        let systems = self
            .inventory
            .system
            .iter()
            .chain(self.inventory.installation.systems.keys());
        let suggested = super::unguarded::measurable_systems(&self.inventory);
        let suggested = suggested.map(|system| Ok(Implied::Suggested(system.to_owned())));
        let declared = self.inventory.installation.services.iter();
        systems
            .map(|system| self.module_of(system))
            .chain(declared.map(|it| {
                let group = group_in_module(it);
                Ok(Implied::Declared(DeclaredService { group, ..it.clone() }))
            }))
            .chain(suggested)
            .collect()
    }

    fn module_of(&self, system: &str) -> Result<Implied, ProjectError> {
        let folder = self
            .inventory_file()
            .and_then(Path::parent)
            .unwrap_or(Path::new(""));
        let beside = in_any_case(folder.join(format!("{system}.runbook")));
        // A runbook may be named after the system that it maintains.
        let replaces_standard = || read_text(&beside).is_ok_and(|(_, text)| declares_module(&text, system));
        if beside.is_file() && (stdlib(system).is_none() || replaces_standard()) {
            return Ok(Implied::File(beside));
        }
        if stdlib(system).is_some() {
            return Ok(Implied::Standard(system.to_owned()));
        }
        let help = match nearest(system, stdlib_names()) {
            Some(known) => messages::did_you_mean(&known),
            None => format!("to add your own module, create `{}`", beside.display()),
        };
        Err(ProjectError::UnknownSystem {
            inventory: self.inventory_name(),
            system: system.to_owned(),
            help: Some(help),
        })
    }
}

/// A module cannot name a group that is called like a word of the language.
fn group_in_module(service: &DeclaredService) -> String {
    if is_word(&service.group) {
        return format!("{}_hosts_of_a_service", service.group.replace('-', "_"));
    }
    service.group.clone()
}
