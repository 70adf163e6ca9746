//! What a host may lack in a comparison: what the runbook has ended, and what the inventory ignores.

use super::Watch;
use crate::check::{UnitDefinition, meet};
use crate::inventory::NodeName;
use crate::library::{Difference, Differences, Excuse, HostState};
use crate::shell::Ended;
use crate::value::CommandLine;

pub(super) struct Excuses<'r> {
    watch: Watch<'r>,
    node: &'r NodeName,
    ended: Ended,
}

impl<'r> Excuses<'r> {
    pub fn after(commands: &[CommandLine], watch: Watch<'r>, node: &'r NodeName) -> Self {
        let ended = Ended::by(commands.iter().map(CommandLine::as_str));
        Excuses { watch, node, ended }
    }

    /// Also expects what the commands have ended without naming it.
    pub fn differences<'a>(
        &self,
        before: &'a HostState,
        excuse: &'a dyn Fn(&str) -> Option<Excuse>,
    ) -> Differences<'a> {
        let mut differences = Differences::new(before, excuse);
        differences.expects_fewer_ports = self.ended.has_unknown_ports;
        differences.expects_fewer_programs = self.ended.besides_units().next().is_some();
        differences.expects_removals = self.ended.has_removals;
        differences
    }

    /// The differences between two readings that nothing excuses.
    pub fn between(&self, before: &HostState, now: &HostState) -> Vec<Difference> {
        self.differences(before, &|name| self.of(name)).look(now)
    }

    pub fn of(&self, name: &str) -> Option<Excuse> {
        if self.watch.plan.inventory.installation.ignores(name) || self.depends_on_role(name) {
            return Some(Excuse::Ignored);
        }
        (self.is_left_stopped(name) || self.ended.has(name, meet)).then_some(Excuse::Ended)
    }

    fn is_left_stopped(&self, name: &str) -> bool {
        let settings = &self.watch.plan.program.settings;
        let stops = self.watch.run.stops_on(self.node);
        let meant = stops.iter().filter(|stop| stop.is_meant);
        meant
            .filter_map(|stop| settings.unit(&stop.service.service.module, &stop.service.service.name))
            .any(|unit| unit.is_managed_as(name.trim_end_matches(".service")))
    }

    /// Whether a unit is the host's member of a module's system.
    pub fn is_of_module(&self, name: &str) -> bool {
        self.members()
            .any(|unit| unit.is_managed_as(name.trim_end_matches(".service")))
    }

    /// Which of its several ports a member opens may depend on who leads. Its `after start` knows better.
    fn depends_on_role(&self, name: &str) -> bool {
        let Some(Ok(port)) = name.strip_prefix("tcp/").map(str::parse) else {
            return false;
        };
        self.members()
            .any(|unit| unit.ports.len() > 1 && unit.ports.contains(&port))
    }

    fn members(&self) -> impl Iterator<Item = &UnitDefinition> {
        let program = &self.watch.plan.program;
        let roles = self.watch.run.roles_of(self.node);
        program.settings.units.iter().filter(move |unit| {
            !program.is_declared(&unit.module) && roles.iter().any(|role| role.service.module == unit.module)
        })
    }
}
