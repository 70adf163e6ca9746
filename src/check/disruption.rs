//! Which guarded services a plain command may take down, such as a package upgrade. It then counts as `losing` them.

use std::sync::Arc;

use super::checker::{Checker, Definition, NodeInHand};
use super::pattern::meet;
use super::program::{Program, ServiceDefinition};
use super::settings::Settings;
use crate::diagnostic::Span;
use crate::shell::{CommandText, Disruption, find_disruptions, is_mark, read_command};
use crate::syntax::CommandCall;

impl Checker<'_, '_> {
    pub(super) fn note_disruptions(&mut self, text: &CommandText, at: Span) {
        let declared = self.declared;
        let is_guarded = declared.standard_modules.contains(&*self.module)
            || matches!(self.place.definition, Some(Definition::Service(_)));
        if is_guarded || self.place.node == NodeInHand::Local {
            return;
        }
        let found = find_disruptions(&read_command(text));
        let services = declared.services.entries.iter().map(|it| &it.item).enumerate();
        let hit = services.filter(|(_, it)| {
            it.budget.is_some() && found.iter().any(|by| disrupts(by, it, &declared.settings))
        });
        for (index, service) in hit {
            self.learned
                .disruptions
                .entry(at)
                .or_default()
                .insert(index, service.span);
        }
    }
}

fn disrupts(by: &Disruption, service: &ServiceDefinition, settings: &Settings) -> bool {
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

impl Program {
    /// The guarded services that a command may take down.
    pub(crate) fn disrupted_by(&self, call: &CommandCall) -> Vec<Arc<ServiceDefinition>> {
        let Some(hit) = self.disruptions.get(&call.command.span) else {
            return Vec::new();
        };
        let services = self.all_services().into_iter();
        services
            .filter(|it| hit.values().any(|span| *span == it.span))
            .cloned()
            .collect()
    }
}
