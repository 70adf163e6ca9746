//! What a plain command does to the services of its host. The gate treats it like the statement with the same effect.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::diagnostic::Span;
use crate::shell::CommandText;

/// What a command does to one service.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    Start,
    /// It may go down, and runs again when the command ends: a package upgrade.
    Interrupt,
    /// It goes down at a time that nobody can wait for. It passes the gate, but nothing is expected of it afterwards.
    Unsure,
    Restart,
    Stop,
}

impl Effect {
    /// The effect of `stop`, `start` or `restart`.
    pub(super) fn of_action(action: &str) -> Effect {
        match action {
            "stop" => Effect::Stop,
            "start" => Effect::Start,
            _ => Effect::Restart,
        }
    }

    pub fn starts(self) -> bool {
        matches!(self, Effect::Start | Effect::Restart)
    }

    pub(super) fn then(self, next: Effect) -> Effect {
        match (self, next) {
            (Effect::Stop | Effect::Interrupt, Effect::Start | Effect::Restart)
            | (Effect::Start, Effect::Interrupt) => Effect::Restart,
            _ => self.max(next),
        }
    }
}

/// All that a command text is known to do on its own host.
#[derive(Debug, Clone, Default)]
pub struct Impact {
    /// By `module.name`.
    pub(super) effects: BTreeMap<String, Effect>,
    pub reboots: bool,
    /// Whether it reboots the host or switches it off, in whatever way.
    pub takes_host_down: bool,
    /// Whether it installs or upgrades packages, which can affect services that no module knows.
    pub upgrades: bool,
    /// The verbs that `risk … before=` asks for, by module and name.
    pub verbs: Vec<(String, String)>,
    /// The calls that stop or restart a service with a process. They need no warning.
    pub(super) gated_calls: Vec<(String, String)>,
}

impl Impact {
    /// Whether it has an effect on the service `module.name`.
    pub fn affects(&self, service: &str) -> bool {
        self.effects.contains_key(service)
    }

    /// Its effect on the services of a module.
    pub fn effect_in(&self, module: &str) -> Option<Effect> {
        let effects = self
            .effects
            .iter()
            .filter(|(name, _)| name.split('.').next() == Some(module));
        effects.map(|(_, effect)| *effect).max()
    }

    pub fn is_empty(&self) -> bool {
        self.effects.is_empty() && !self.reboots && self.verbs.is_empty()
    }

    /// Adds what the values of a run reveal.
    pub fn include(&mut self, revealed: Impact) {
        self.reboots |= revealed.reboots;
        self.upgrades |= revealed.upgrades;
        for (service, effect) in revealed.effects {
            self.effects.entry(service).or_insert(effect);
        }
    }
}

/// A `run` that the gate looks at.
#[derive(Debug, Clone, Default)]
pub(super) struct KnownCommand {
    pub impact: Arc<Impact>,
    /// The script's parameters in it, and where they stand. Only a plan knows their values.
    pub parameters: Vec<(String, Span)>,
    /// None if the whole command is a parameter.
    pub text: Option<CommandText>,
    pub input: String,
    /// Whether it runs in the order of the text, unlike one in a verb.
    pub is_in_script: bool,
}

impl KnownCommand {
    /// Whether it has this effect on the service `module.name` or on any.
    pub fn has(&self, effect: Effect, service: Option<&str>) -> bool {
        let mut effects = self.impact.effects.iter();
        effects.any(|(name, it)| *it == effect && service.is_none_or(|wanted| wanted == name))
    }
}
