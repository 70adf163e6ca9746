//! Which services a run observes during a command whose text does not reveal its effect.

use std::sync::Arc;

use super::origin::Origin;
use super::pace::Disruption;
use super::pattern::CommandShape;
use super::program::{Program, ServiceDefinition};
use super::settings::risk::calls_of;
use crate::diagnostic::Spanned;
use crate::library::observer_word;
use crate::shell::{
    CommandText, Opacity, Reading, is_harmless_text, managed, may_disturb_host, opacity, read_command,
};
use crate::syntax::{Arguments, CommandCall, Expression, TemplatePart};
use crate::value::Value;

pub(super) const CANARY: &str = "canary";

impl CommandCall {
    /// Whether it lacks `canary=no`.
    pub fn wants_canary(&self) -> bool {
        lacks_no(&self.named, CANARY)
    }

    /// Whether it lacks `take-out=no`.
    pub(crate) fn wants_take_out(&self) -> bool {
        lacks_no(&self.named, crate::syntax::TAKE_OUT)
    }
}

impl Arguments {
    /// Whether they lack `canary=no`.
    pub fn wants_canary(&self) -> bool {
        lacks_no(&self.named, CANARY)
    }
}

pub(super) fn lacks_no(named: &[(Spanned<String>, Spanned<Expression>)], option: &str) -> bool {
    let mut options = named.iter().filter(|(name, _)| name.node == option);
    options.all(|(_, value)| match &value.node {
        Expression::Word(word) => word != "no",
        other => *other != Expression::Literal(crate::syntax::Literal::Bool(false)),
    })
}

impl ServiceDefinition {
    /// Whether it has a budget and a process. A service that stands for a whole host has none.
    pub fn is_observable(&self) -> bool {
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

    /// Whether it has no guards, and manages whichever unit its instance names, as `unit` of the module `systemd` does.
    pub fn is_plain_unit(&self) -> bool {
        if self.instance.is_none() || self.is_guarded() {
            return false;
        }
        let units = crate::shell::Ended::by([self.stop_command().as_str()]).interrupted;
        units.iter().any(|it| it.trim_end_matches(".service") == "*")
    }

    /// The units that its own command names.
    fn managed_units(&self) -> Vec<String> {
        let mut units = Vec::new();
        for command in read_command(&CommandText::given(&self.stop_command(), 0)).commands {
            command.each_way(|words| {
                units.extend(
                    managed(words)
                        .into_iter()
                        .flat_map(|(_, names)| names)
                        .map(str::to_owned),
                )
            });
        }
        units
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
    pub fn observed_during(
        &self,
        call: &CommandCall,
        arguments: &[(String, Value)],
    ) -> Vec<Arc<ServiceDefinition>> {
        if !self.is_opaque(call, arguments) {
            return Vec::new();
        }
        let impact = self.impact_of(call, arguments);
        let services = self.all_services().into_iter();
        services
            .filter(|it| it.is_observable() && !impact.takes_down(it))
            .cloned()
            .collect()
    }

    /// Whether a user's command may do more than read and write files.
    pub(crate) fn is_opaque(&self, call: &CommandCall, arguments: &[(String, Value)]) -> bool {
        self.opacity_of(call, arguments) != Opacity::Plain
    }

    /// The commands of standard modules count as plain: their modules say what they do.
    pub fn opacity_of(&self, call: &CommandCall, arguments: &[(String, Value)]) -> Opacity {
        let Some(known) = self.opacity.get(&call.command.span) else {
            return Opacity::Plain;
        };
        let given = self.given_command(call, arguments);
        let given = given.map(|it| opacity(&it, &self.settings.programs));
        known.or(given).unwrap_or(Opacity::Unknown)
    }

    /// Whether a command that is a parameter takes its host down, or restarts what no module knows. `check` cannot pace it.
    pub(crate) fn given_disruption(
        &self,
        call: &CommandCall,
        arguments: &[(String, Value)],
    ) -> Option<Disruption> {
        let reading = self
            .given_command(call, arguments)
            .filter(|_| call.wants_canary())?;
        let impact = self.impact_of(call, arguments);
        if impact.takes_host_down {
            return Some(Disruption::Host);
        }
        let mut calls = calls_of(&reading, "");
        calls.retain(|it| !impact.gated_calls.contains(it));
        let has_systemd = self.all_services().iter().any(|it| it.module == "systemd");
        let mut risks = self.settings.risks.iter();
        (has_systemd && risks.any(|it| it.is_general() && it.judge(&calls).0)).then_some(Disruption::Unit)
    }

    /// Whether a run watches all units and listening sockets of the host during a command.
    pub(crate) fn watches_host_during(&self, call: &CommandCall, arguments: &[(String, Value)]) -> bool {
        let may_disturb = match self.opacity.get(&call.command.span) {
            None => false,
            Some(Some(_)) => self.disturbing.contains(&call.command.span),
            Some(None) => self
                .given_command(call, arguments)
                .is_none_or(|it| may_disturb_host(&it, &self.settings.programs)),
        };
        may_disturb
            && call.wants_canary()
            && !call.may_disconnect
            && !self.impact_of(call, arguments).takes_host_down
    }

    /// Whether the members of a service are watched so: it stands for a whole host, or the inventory declares it.
    pub(crate) fn watches_hosts_of(&self, service: &ServiceDefinition) -> bool {
        let is_general = self.origin(service.span) == Origin::SYSTEMD && service.budget.is_some();
        !self.suggested.contains(&service.module)
            && (is_general || self.is_pool_membership(service) || self.is_declared(&service.module))
    }

    /// The command, if it is a parameter. Only the script's own body sees those.
    fn given_command(&self, call: &CommandCall, arguments: &[(String, Value)]) -> Option<Reading> {
        let is_in_script = self.commands.contains_key(&call.command.span);
        let (_, text) = arguments.iter().find(|(name, _)| {
            is_in_script && matches!(&call.command.node, Expression::Variable(it) if it.name.node == *name)
        })?;
        Some(read_command(&CommandText::given(&text.to_string(), 0)))
    }

    /// The names and patterns under which `systemctl` reaches a service.
    pub fn unit_names(&self, service: &ServiceDefinition) -> Vec<String> {
        let mut names = match self.settings.unit(&service.module, &service.name) {
            Some(unit) => [&unit.names[..], &unit.given_names].concat(),
            None => service.managed_units(),
        };
        for name in &mut names {
            name.truncate(name.trim_end_matches(".service").len());
        }
        names.retain(|it| it != "*");
        names.sort();
        names.dedup();
        names
    }

    /// Whether a name or pattern may mean the unit of a service.
    pub(crate) fn is_unit_of(&self, name: &str, service: &ServiceDefinition) -> bool {
        let mut units = self.unit_names(service).into_iter();
        units.any(|unit| super::pattern::meet(&unit, name.trim_end_matches(".service")))
    }

    /// How the observer finds a service: its key, its units, and a pattern for its processes.
    pub fn observer_arguments(&self, service: &ServiceDefinition) -> String {
        let (mut units, mut daemons) = (service.managed_units(), vec![service.name.clone()]);
        let shapes = service
            .stands_for
            .iter()
            .filter_map(|it| CommandShape::read(&it.node).ok());
        daemons.extend(shapes.flat_map(|it| it.killed()));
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
