//! Which services a run observes during a command whose text does not reveal its effect.

use std::sync::Arc;

use super::pattern::CommandShape;
use super::program::{Program, ServiceDefinition};
use crate::library::observer_word;
use crate::shell::{CommandText, Opacity, is_harmless_text, managed, opacity, read_command};
use crate::syntax::{CommandCall, Expression, TemplatePart};
use crate::value::Value;

impl CommandCall {
    /// Whether it lacks `canary=no`.
    pub(crate) fn wants_canary(&self) -> bool {
        self.lacks_no("canary")
    }

    /// Whether it lacks `take-out=no`.
    pub(crate) fn wants_take_out(&self) -> bool {
        self.lacks_no(crate::syntax::TAKE_OUT)
    }

    fn lacks_no(&self, option: &str) -> bool {
        let mut options = self.named.iter().filter(|(name, _)| name.node == option);
        options.all(|(_, value)| match &value.node {
            Expression::Word(word) => word != "no",
            other => *other != Expression::Literal(crate::syntax::Literal::Bool(false)),
        })
    }
}

impl ServiceDefinition {
    /// Whether it has a budget and a process. A service that stands for a whole host has none.
    pub(super) fn is_observable(&self) -> bool {
        self.budget.is_some() && self.has_process()
    }

    pub(crate) fn has_process(&self) -> bool {
        !is_harmless_text(&self.stop_command())
    }

    /// Whether its command is one of systemd's.
    pub(crate) fn has_unit(&self) -> bool {
        !crate::shell::Ended::by([self.stop_command().as_str()])
            .interrupted
            .is_empty()
    }

    fn stop_command(&self) -> String {
        let parts = self.command.parts.iter().map(|part| match &part.node {
            TemplatePart::Text(text) => text.as_str(),
            TemplatePart::Variable(variable) if variable.name.node == "action" => "stop",
            TemplatePart::Variable(_) => "*",
        });
        parts.collect()
    }
}

impl Program {
    /// The services to observe during a command, besides those that it is known to take down.
    pub(crate) fn observed_during(
        &self,
        call: &CommandCall,
        arguments: &[(String, Value)],
    ) -> Vec<Arc<ServiceDefinition>> {
        let Some(known) = self.opacity.get(&call.command.span) else {
            return Vec::new();
        };
        // Only the script's own body sees its parameters.
        let is_in_script = self.commands.contains_key(&call.command.span);
        let given = arguments.iter().find(|(name, _)| {
            is_in_script && matches!(&call.command.node, Expression::Variable(it) if it.name.node == *name)
        });
        let given = given.map(|(_, text)| {
            opacity(
                &read_command(&CommandText::given(&text.to_string(), 0)),
                &self.settings.programs,
            )
        });
        if known.or(given) == Some(Opacity::Plain) {
            return Vec::new();
        }
        let impact = self.impact_of(call, arguments);
        let services = self.all_services().into_iter();
        services
            .filter(|it| it.is_observable() && !impact.takes_down(it))
            .cloned()
            .collect()
    }

    /// How the observer finds a service: its key, its units, and a pattern for its processes.
    pub(crate) fn observer_arguments(&self, service: &ServiceDefinition) -> String {
        let (mut units, mut daemons) = (Vec::new(), vec![service.name.clone()]);
        let shapes = service
            .stands_for
            .iter()
            .filter_map(|it| CommandShape::read(&it.node).ok());
        daemons.extend(shapes.flat_map(|it| it.killed()));
        for command in read_command(&CommandText::given(&service.stop_command(), 0)).commands {
            command.each_way(|words| {
                units.extend(
                    managed(words)
                        .into_iter()
                        .flat_map(|(_, names)| names)
                        .map(str::to_owned),
                )
            });
        }
        let unit = self.settings.unit(&service.module, &service.name);
        units.extend(
            unit.iter()
                .flat_map(|it| it.names.iter().chain(&it.given_names))
                .cloned(),
        );
        // A container can restart while its unit stays active.
        units.retain(|name| name != "*" && !unit.is_some_and(|it| self.settings.has_container(it)));
        let units: std::collections::BTreeSet<_> =
            units.iter().map(|it| it.trim_end_matches(".service")).collect();
        let process = unit.and_then(|it| it.process.clone());
        let words = [
            service.qualified_name(),
            Vec::from_iter(units).join(" "),
            process.unwrap_or_else(|| format!("^([^ ]*/)?({})(:| |$)", daemons.join("|"))),
        ];
        words.map(|word| observer_word(&word)).join(" ")
    }
}
