//! What a host may lack in a comparison: what the runbook has ended, and what the inventory ignores.

use crate::check::{UnitDefinition, meet};
use crate::inventory::NodeName;
use crate::library::{Excuse, HostState, Watch};
use crate::run::executor::Executor;
use crate::shell::Ended;
use crate::value::CommandLine;

pub(super) struct Excuses<'r, 'w> {
    run: &'r Executor<'w>,
    node: &'r NodeName,
    pub ended: Ended,
}

impl<'r, 'w> Excuses<'r, 'w> {
    pub fn after(commands: &[CommandLine], run: &'r Executor<'w>, node: &'r NodeName) -> Self {
        let ended = Ended::by(commands.iter().map(CommandLine::as_str));
        Excuses { run, node, ended }
    }

    /// A watch that also expects what the commands have ended without naming it.
    pub fn watch<'a>(&self, before: &'a HostState, excuse: &'a dyn Fn(&str) -> Option<Excuse>) -> Watch<'a> {
        let mut watch = Watch::new(before, excuse);
        watch.expects_fewer_ports = self.ended.has_unknown_ports;
        watch.expects_fewer_programs = self.ended.besides_units().next().is_some();
        watch.expects_removals = self.ended.has_removals;
        watch
    }

    pub fn of(&self, name: &str) -> Option<Excuse> {
        let settings = &self.run.plan.program.settings;
        let is_left_stopped = self.run.state.borrow().stopped.in_order().iter().any(|it| {
            let unit = settings.unit(&it.target.service.module, &it.target.service.name);
            it.node == *self.node
                && it.is_meant
                && unit.is_some_and(|it| it.is_managed_as(name.trim_end_matches(".service")))
        });
        match self.run.plan.inventory.installation.ignores(name) || self.depends_on_role(name) {
            true => Some(Excuse::Ignored),
            false => (is_left_stopped || self.ended.has(name, meet)).then_some(Excuse::Ended),
        }
    }

    /// Whether a unit is the host's member of a module's system.
    pub fn is_of_module(&self, name: &str) -> bool {
        self.members()
            .any(|it| it.is_managed_as(name.trim_end_matches(".service")))
    }

    /// Which of its several ports a member opens may depend on who leads. Its `after start` knows better.
    fn depends_on_role(&self, name: &str) -> bool {
        let Some(Ok(port)) = name.strip_prefix("tcp/").map(str::parse) else {
            return false;
        };
        self.members()
            .any(|it| it.ports.len() > 1 && it.ports.contains(&port))
    }

    fn members(&self) -> impl Iterator<Item = &UnitDefinition> {
        let (program, roles) = (&self.run.plan.program, self.run.roles_of(self.node));
        program.settings.units.iter().filter(move |unit| {
            !program.is_declared(&unit.module) && roles.iter().any(|it| it.service.module == unit.module)
        })
    }
}
