//! Which guarded services a plain command may take down, such as a package upgrade. It then counts as `losing` them.

use std::sync::Arc;

use super::checker::{Body, Checker, Definition, NodeInHand};
use super::pattern::meet;
use super::program::{Program, ServiceDefinition};
use super::settings::Settings;
use crate::shell::{CommandText, Disruption, find_disruptions, is_mark, read_command};
use crate::syntax::{CommandCall, Expression};
use crate::value::Value;

impl Checker<'_, '_> {
    pub(super) fn note_disruptions(&mut self, call: &CommandCall) {
        let declared = self.declared;
        let is_guarded = declared.standard_modules.contains(&*self.module)
            || matches!(self.place.definition, Some(Definition::Service(_)));
        if is_guarded || self.place.node == NodeInHand::Local {
            return;
        }
        let at = call.command.span;
        let Expression::Text(template) = &call.command.node else {
            // A parameter is judged once its value is known.
            if self.place.body == Body::Script {
                self.learned.disruptions.entry(at).or_default();
            }
            return;
        };
        let found = find_disruptions(&read_command(&self.shell_text(template)));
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
    /// The guarded services that a command may take down, with these values for the script's parameters.
    pub(crate) fn disrupted_by(
        &self,
        call: &CommandCall,
        arguments: &[(String, Value)],
    ) -> Vec<Arc<ServiceDefinition>> {
        let Some(hit) = self.disruptions.get(&call.command.span) else {
            return Vec::new();
        };
        let given = arguments.iter().filter(
            |(name, _)| matches!(&call.command.node, Expression::Variable(it) if it.name.node == *name),
        );
        let given: Vec<_> = given
            .flat_map(|(_, text)| find_disruptions(&read_command(&CommandText::given(&text.to_string(), 0))))
            .collect();
        let services = self.all_services().into_iter().filter(|it| it.budget.is_some());
        services
            .filter(|it| {
                hit.values().any(|span| *span == it.span)
                    || given.iter().any(|by| disrupts(by, it, &self.settings))
            })
            .cloned()
            .collect()
    }
}
