//! The `watch` of a declared service limits every wait for a crash of its own units.

use std::time::Duration;

use super::Watch;
use super::excuses::Excuses;
use super::watched::{Subject, Watched};
use crate::check::meet;
use crate::inventory::{DeclaredService, NodeName};

impl<'r> Watch<'r> {
    /// The longest that the run waits for this unit to crash, if the inventory says so.
    pub fn cap_of_unit(&self, node: &NodeName, unit: &str) -> Option<Duration> {
        let name = unit.trim_end_matches(".service");
        let is_named =
            |service: &&DeclaredService| meet(service.unit.as_ref().unwrap_or(&service.name), name);
        let mut owners: Vec<&DeclaredService> = self.declared_on(node).filter(is_named).collect();
        if owners.is_empty() {
            // A service without a unit stands for whatever else runs on its hosts.
            owners.extend(self.declared_on(node).filter(|service| service.unit.is_none()));
        }
        let watches: Vec<Duration> = owners
            .iter()
            .map(|service| service.watch)
            .collect::<Option<_>>()?;
        let longest = watches.into_iter().max()?;
        (!Excuses::after(&[], *self, node).is_of_module(unit)).then_some(longest)
    }

    pub(super) fn cap_of(&self, node: &NodeName, watched: &Watched) -> Option<Duration> {
        // A table without a unit is watched by its `works` alone.
        if let Subject::Service(target) = &watched.subject
            && watched.units.is_empty()
            && self.plan.program.is_declared(&target.service.module)
        {
            let mut tables = self.declared_on(node);
            return tables.find(|table| table.name == target.service.name)?.watch;
        }
        let caps = watched.units.iter().map(|unit| self.cap_of_unit(node, unit));
        caps.collect::<Option<Vec<_>>>()?.into_iter().max()
    }

    /// Whether the `watch` of a service on the host gives this unit its time.
    pub(super) fn is_watched_by_service(&self, node: &NodeName, watched: &Watched) -> bool {
        let outlasts =
            |service: &DeclaredService| service.watch.is_some_and(|time| time >= watched.probation);
        self.declared_on(node).any(outlasts) || self.cap_of(node, watched).is_some()
    }

    fn declared_on(&self, node: &NodeName) -> impl Iterator<Item = &'r DeclaredService> {
        let inventory = &self.plan.inventory;
        let is_here = |service: &&DeclaredService| {
            inventory
                .group(&service.group)
                .is_some_and(|hosts| hosts.contains(node))
        };
        inventory.installation.services.iter().filter(is_here)
    }
}
