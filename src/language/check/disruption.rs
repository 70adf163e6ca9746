//! Which services a command affects although it does not name them, such as a package upgrade.

use std::sync::Arc;

use super::pattern::{CommandShape, meet};
use super::program::{Program, ServiceDefinition};
use super::settings::Settings;
use crate::shell::{Disruption, is_mark};

pub(super) fn disrupts(by: &Disruption, service: &ServiceDefinition, settings: &Settings) -> bool {
    let unit = settings.unit(&service.module, &service.name);
    match by {
        Disruption::Host => true,
        Disruption::Containers => unit.is_some_and(|unit| settings.has_container(unit)),
        Disruption::Package(name) if name.contains(is_mark) => false,
        Disruption::Package(name) => {
            let name = name.to_lowercase();
            let mut packages = unit.iter().flat_map(|it| &it.packages).chain([&service.name]);
            packages.any(|it| meet(it, &name)) || unit.is_some_and(|it| it.is_managed_as(&name))
        }
    }
}

impl ServiceDefinition {
    /// Whether a command removes files that the service `stands for`.
    pub(super) fn loses_data_by(&self, words: &[&str]) -> bool {
        let mut shapes = self
            .stands_for
            .iter()
            .filter_map(|shape| CommandShape::read(&shape.node).ok());
        shapes.any(|shape| shape.names_files() && shape.fits(words, None))
    }
}

impl Program {
    /// The services whose packages a command upgrades, for a simulation.
    pub fn upgraded_by(&self, words: &[&str]) -> Vec<&Arc<ServiceDefinition>> {
        let found = crate::shell::upgrades(words);
        let services = if found.is_empty() {
            Vec::new()
        } else {
            self.all_services()
        };
        services
            .into_iter()
            .filter(|it| found.iter().any(|by| disrupts(by, it, &self.settings)) && it.is_observable())
            .collect()
    }

    /// The services whose data a command removes, and that cannot fetch it from their peers.
    pub fn wiped_by(&self, words: &[&str]) -> Vec<&Arc<ServiceDefinition>> {
        let services = if super::pattern::removes(words) {
            self.all_services()
        } else {
            Vec::new()
        };
        services
            .into_iter()
            .filter(|it| {
                let unit = self.settings.unit(&it.module, &it.name);
                !unit.is_some_and(|unit| unit.rebuilds_itself) && it.loses_data_by(words)
            })
            .collect()
    }
}
