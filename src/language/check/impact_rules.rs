//! Finds the impact of a command, from what the modules say about their services.

use std::sync::Arc;

use super::bypass::{Bypasses, SYSRQ};
use super::checker::{Body, Checker, NodeInHand};
use super::disruption::disrupts;
use super::impact::{Effect, Impact, KnownCommand};
use super::origin::Origin;
use super::program::{Program, ServiceDefinition};
use super::scope::Role;
use super::settings::Settings;
use super::settings::risk::{Call, Risk, RiskScope, calls_of, calls_of_command};
use super::symbol_table::Definition;
use crate::diagnostic::{Span, Spanned};
use crate::shell::{
    CommandText, Ended, Reading, Simple, find_disruptions, installs, is_elsewhere, may_disturb_host, opacity,
    read_command, reboots_now, takes_down,
};
use crate::syntax::{CommandCall, Expression, TemplatePart};
use crate::value::Value;

impl Impact {
    /// The effect as the command's text has it. A take-out spans from a stop to its start.
    pub fn written_effect(&self, service: &ServiceDefinition) -> Option<Effect> {
        self.effects.get(&service.qualified_name()).copied()
    }

    /// The effect for the gate. A service that stands for the host's place in a pool cannot be stopped or started.
    pub fn effect(&self, service: &ServiceDefinition) -> Option<Effect> {
        match self.written_effect(service)? {
            effect @ (Effect::Interrupt | Effect::Unsure) => Some(effect),
            effect if service.has_process() => Some(effect),
            Effect::Start => None,
            Effect::Restart | Effect::Stop => Some(Effect::Interrupt),
        }
    }

    pub fn takes_down(&self, service: &ServiceDefinition) -> bool {
        self.reboots || self.effect(service).is_some_and(|it| it != Effect::Start)
    }

    pub fn add(&mut self, service: &ServiceDefinition, effect: Effect) {
        let known = self.effects.entry(service.qualified_name()).or_insert(effect);
        *known = known.then(effect);
    }
}

/// What the modules say about commands.
struct Rules<'a> {
    services: Vec<&'a ServiceDefinition>,
    settings: &'a Settings,
    bypasses: &'a Bypasses,
    /// `take-out=no` says that the host's pools do not depend on the units that the command names.
    takes_out: bool,
}

impl Rules<'_> {
    fn impact(&self, reading: &Reading, input: &str) -> Impact {
        let mut impact = Impact::default();
        let disruptions = find_disruptions(reading);
        for service in self.guarded() {
            if disruptions.iter().any(|by| disrupts(by, service, self.settings)) {
                impact.add(service, Effect::Interrupt);
            }
        }
        for command in &reading.commands {
            let calls = calls_of_command(command, reading, input);
            let mut found = self.described_effects(command, &calls);
            if command.host.is_none() {
                let named = self.bypasses.effects(command, reading).into_iter();
                found.extend(named.filter_map(|(name, effect)| Some((self.service(&name)?, effect))));
                self.add_power(command, &mut impact);
                command.each_way(|words| impact.upgrades |= !command.manner.is_contained && installs(words));
                let verbs = self
                    .settings
                    .risks
                    .iter()
                    .filter(|it| it.before.is_some() && it.judge(&calls).0);
                impact
                    .verbs
                    .extend(verbs.filter_map(|it| Some((it.module.clone(), it.before.clone()?))));
            }
            if found
                .iter()
                .any(|(service, effect)| *effect != Effect::Interrupt && service.has_process())
            {
                impact.gated_calls.extend(calls);
            }
            for (service, effect) in found {
                // A module that a group's name has suggested must not make a working runbook owe a start.
                let is_guess = self.bypasses.is_suggested(&service.module);
                let effect = match effect {
                    Effect::Start if is_guess => continue,
                    Effect::Restart if is_guess => Effect::Interrupt,
                    Effect::Stop if is_guess => Effect::Unsure,
                    Effect::Restart | Effect::Stop if command.manner.is_detached => Effect::Unsure,
                    other => other,
                };
                impact.add(service, effect);
            }
        }
        impact
    }

    /// The effects by `risk losing` and `risk down`.
    fn described_effects(&self, command: &Simple, calls: &[Call]) -> Vec<(&ServiceDefinition, Effect)> {
        let risks = self.settings.risks.iter();
        let effects = risks.filter_map(|risk| Some((risk, risk.effect_of(command, calls)?)));
        let of_services = effects.flat_map(|(risk, effect)| {
            let applies =
                |it: &ServiceDefinition| self.takes_out || risk.scope != RiskScope::Down || it.has_process();
            let services = self
                .guarded()
                .filter(move |it| risk.concerns(&it.module, &it.name) && applies(it));
            services.map(move |service| (service, effect))
        });
        of_services.collect()
    }

    fn add_power(&self, command: &Simple, impact: &mut Impact) {
        if command.writes.iter().flatten().any(|file| file == SYSRQ) {
            self.guarded()
                .for_each(|service| impact.add(service, Effect::Unsure));
        }
        command.each_way(|words| {
            if takes_down(words).is_none() || is_elsewhere(words) || command.manner.is_contained {
                return;
            }
            impact.takes_host_down = true;
            let comes_back = reboots_now(words);
            if comes_back && !command.manner.is_conditional {
                impact.reboots = true;
                return;
            }
            let effect = if comes_back {
                Effect::Interrupt
            } else {
                Effect::Unsure
            };
            self.guarded().for_each(|service| impact.add(service, effect));
        });
    }

    fn guarded(&self) -> impl Iterator<Item = &ServiceDefinition> {
        self.services.iter().copied().filter(|it| it.is_guarded())
    }

    fn service(&self, qualified: &str) -> Option<&ServiceDefinition> {
        self.services
            .iter()
            .copied()
            .find(|it| it.qualified_name() == qualified)
    }
}

impl Risk {
    /// What the calls of one command do to the services of this risk.
    pub(super) fn effect_of(&self, command: &Simple, calls: &[Call]) -> Option<Effect> {
        match self.scope {
            RiskScope::Losing => self.judge(calls).0.then_some(Effect::Interrupt),
            RiskScope::Down if command.host.is_none() => {
                match (self.judge(calls).0, self.is_ended_by(calls)) {
                    (true, true) => Some(Effect::Restart),
                    (true, false) => Some(Effect::Stop),
                    (false, is_started) => is_started.then_some(Effect::Start),
                }
            }
            _ => None,
        }
    }
}

impl Checker<'_, '_> {
    /// The commands of such a module are as little observed as those of a standard one.
    fn is_in_declared_module(&self) -> bool {
        self.declared.visibility.declared.contains(&*self.module)
    }

    pub(super) fn note_impact(&mut self, call: &CommandCall) {
        let (at, is_local) = (call.command.span, self.place.node == NodeInHand::Local);
        if self.is_built_in
            || self.is_in_declared_module()
            || matches!(self.place.definition, Some(Definition::Service(_)))
        {
            return;
        }
        let declared = self.declared;
        let mut known = KnownCommand {
            is_in_script: self.place.body == Body::Script,
            ..KnownCommand::default()
        };
        let mut variables = Vec::new();
        match &call.command.node {
            Expression::Text(template) => {
                let (text, input) = (self.shell_text(template), self.input_text(call));
                // It is refused already.
                if text.text().len() > crate::shell::LONGEST {
                    return;
                }
                let reading = read_command(&text);
                if !self.is_refused_bypass(&reading) {
                    self.learned.program_calls.insert(at, calls_of(&reading, &input));
                }
                if is_local {
                    return;
                }
                let rules = Rules {
                    services: declared.services.entries.iter().map(|it| &it.item).collect(),
                    settings: &declared.settings,
                    bypasses: &declared.bypasses,
                    takes_out: call.wants_take_out(),
                };
                // A value that looks harmless here may be only the default of a parameter.
                let (open, clients) = (read_command(&text.without_values()), &declared.settings.programs);
                let worst = opacity(&reading, clients).max(opacity(&open, clients));
                self.learned.opacity.insert(at, Some(worst));
                if may_disturb_host(&reading, clients) || may_disturb_host(&open, clients) {
                    self.learned.disturbing.insert(at);
                }
                known.impact = Arc::new(rules.impact(&reading, &input));
                (known.text, known.input) = (Some(text), input);
                variables.extend(template.parts.iter().filter_map(|part| match &part.node {
                    TemplatePart::Variable(variable) => Some((variable, part.span)),
                    TemplatePart::Text(_) => None,
                }));
            }
            _ if is_local => return,
            other => {
                self.learned.opacity.insert(at, None);
                if let Expression::Variable(variable) = other {
                    variables.push((variable, at));
                }
            }
        }
        let is_parameter = |name: &str| self.scope.get(name).is_some_and(|it| it.role == Role::Parameter);
        variables.retain(|(it, _)| known.is_in_script && it.fields.is_empty() && is_parameter(&it.name.node));
        known.parameters = variables
            .iter()
            .map(|(it, at)| (it.name.node.clone(), *at))
            .collect();
        if !known.impact.is_empty()
            || known.impact.upgrades
            || known.impact.takes_host_down
            || !known.parameters.is_empty()
        {
            self.learned.commands.insert(at, known);
        }
    }
}

impl Program {
    /// What a command does, with these values for the script's parameters.
    pub fn impact_of(&self, call: &CommandCall, arguments: &[(String, Value)]) -> Arc<Impact> {
        let Some(known) = self.commands.get(&call.command.span) else {
            return Arc::default();
        };
        let given = known.parameters.iter().filter_map(|(name, at)| {
            let (_, value) = arguments.iter().find(|(known, _)| known == name)?;
            Some((*at, value))
        });
        let given: Vec<_> = given.collect();
        let text = match (&known.text, &given[..]) {
            (_, []) => return known.impact.clone(),
            (None, [(_, command), ..]) => CommandText::given(&command.to_string(), 0),
            (Some(text), _) => {
                let mut text = text.clone();
                for (at, value) in given {
                    match value {
                        Value::List(items) => {
                            text.set_value(at, items.iter().map(Value::to_string).collect())
                        }
                        Value::Secret(_) | Value::Unknown(_) => {}
                        one => text.set_value(at, vec![one.to_string()]),
                    }
                }
                text
            }
        };
        Arc::new(self.rules(call).impact(&read_command(&text), &known.input))
    }

    /// Whether a command's values may show more than its text. Those of a shipped module are that module's business.
    pub fn values_may_reveal_impact(&self, call: &CommandCall) -> bool {
        let Expression::Text(template) = &call.command.node else {
            return call.acts;
        };
        let is_value = |part: &Spanned<TemplatePart>| matches!(&part.node, TemplatePart::Variable(it) if it.name.node != "node");
        // `packages` restarts whichever units it finds, which belong to other modules.
        let names_units = matches!(template.parts.first().map(|it| &it.node), Some(TemplatePart::Text(it)) if it.starts_with("systemctl "));
        let origin = self.origin(call.command.span);
        call.acts
            && template.parts.iter().any(is_value)
            && (!origin.is_standard() || (origin == Origin::PACKAGES && names_units))
    }

    /// What a command does whose values have been filled in.
    pub fn impact_of_text(&self, call: &CommandCall, text: &str) -> Impact {
        self.rules(call)
            .impact(&read_command(&CommandText::given(text, 0)), "")
    }

    /// What a command ends, and the plain units that it restarts. The services of modules have a watch of their own.
    pub fn ended_by(&self, call: &CommandCall, text: &str) -> Ended {
        let mut ended = Ended::by([text]);
        ended.launched.retain(|unit| {
            // Any restart may interrupt something, such as the host's place in a pool.
            let impact = self.impact_of_text(call, &format!("systemctl restart {unit}"));
            let mut affected = self.affected_by(&impact).into_iter();
            affected.all(|(_, effect)| effect != Effect::Restart)
        });
        ended
    }

    /// The services that an impact has an effect on, in order of their names.
    pub fn affected_by(&self, impact: &Impact) -> Vec<(Arc<ServiceDefinition>, Effect)> {
        if impact.is_empty() {
            return Vec::new();
        }
        let services = self.all_services().into_iter();
        services
            .filter_map(|it| Some((it.clone(), impact.effect(it)?)))
            .collect()
    }

    /// Whether a command of the script after `at` starts a service.
    pub(crate) fn starts_after(&self, service: &ServiceDefinition, at: Span) -> bool {
        let mut later = self.commands.iter().filter(|(place, _)| place.start >= at.end);
        later.any(|(_, it)| it.is_in_script && it.has(Effect::Start, Some(&service.qualified_name())))
    }

    fn rules(&self, call: &CommandCall) -> Rules<'_> {
        Rules {
            services: self.all_services().into_iter().map(|it| &**it).collect(),
            settings: &self.settings,
            bypasses: &self.bypasses,
            takes_out: call.wants_take_out(),
        }
    }
}
