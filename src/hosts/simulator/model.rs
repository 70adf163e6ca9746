//! What a module says that its commands print and change.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use futures_util::FutureExt;
use regex::Regex;

use super::SimulatedCluster;
use super::shell::Shell;
use super::world::is_modelled;
use crate::check::{ModelDefinition, Program};
use crate::evaluate::{Ask, Context, Groups, Measured, Memo, Reply};
use crate::inventory::{Inventory, NodeName};
use crate::shell::{CarriedOut, find_carried_out};
use crate::syntax::{Template, TemplatePart};
use crate::transport::Outcome;
use crate::value::{Type, Value};

/// The models of a program.
#[derive(Debug)]
pub(super) struct Models {
    pub program: Arc<Program>,
    /// The declared services that this simulation does not know itself, by the commands that manage them.
    managed: Vec<Managed>,
    /// Whether a module tells which node leads.
    pub has_leader: bool,
    inventory: Arc<Inventory>,
    /// What facts have come to that models ask.
    memo: Rc<Memo>,
    /// The units that the current command has stopped or restarted, by host. A simulated host has no plain units.
    pub interrupted: std::cell::RefCell<BTreeMap<usize, Vec<String>>>,
}

/// A declared service, and what the commands look like that manage it.
#[derive(Debug)]
struct Managed {
    service: String,
    pattern: Regex,
    /// Whether all but the action is written out, so that no other service can be meant.
    is_exact: bool,
}

impl SimulatedCluster {
    /// Learns what a program says of it: the services that it declares, which run from now on where
    /// they are new here, and what its models let commands print.
    pub fn learn(&self, program: &Arc<Program>, inventory: &Arc<Inventory>) {
        let mut managed = Vec::new();
        for service in program.all_services() {
            let nodes = inventory.group(program.real_group(service, inventory));
            let is_new = self.world.borrow_mut().add_declared(&service.name, nodes);
            if is_new {
                self.begin_as_told(&service.name);
            }
            let unit = find_unit(&service.command);
            // Under another name it may be one that the simulation knows better.
            if is_modelled(&service.name) || unit.as_deref().is_some_and(is_modelled) {
                continue;
            }
            managed.extend(Managed::of(&service.name, &service.command));
            if let Some(unit) = unit.filter(|unit| *unit != service.name) {
                let units = &mut self.world.borrow_mut().units;
                units.insert(unit, service.name.clone());
            }
        }
        let mut facts = program.all_facts().into_iter();
        *self.models.borrow_mut() = Some(Rc::new(Models {
            program: Arc::clone(program),
            managed,
            has_leader: facts.any(|fact| fact.parameters.is_empty() && fact.kind == Type::Node),
            inventory: Arc::clone(inventory),
            memo: Rc::default(),
            interrupted: Default::default(),
        }));
    }

    /// A command for a report, without the inventory's secrets.
    pub fn masked(&self, command: String) -> String {
        match &*self.models.borrow() {
            Some(models) => models.inventory.secrets().masked(command),
            None => command,
        }
    }

    /// The service that a command manages, by the name by which the simulation knows it, and what it does
    /// with it.
    pub fn find_managed(&self, command: &str) -> Option<(String, String)> {
        let models = self.models.borrow();
        let managed = |is_exact| models.as_ref()?.managed_by(command, is_exact, |_| true);
        if let Some(managed) = managed(true) {
            return Some(managed);
        }
        let words: Vec<&str> = command.split_whitespace().collect();
        let (unit, action) = match words[..] {
            ["service", unit, action, ..] | ["systemctl", action, unit] => (unit, action),
            _ => return managed(false),
        };
        let unit = unit.strip_suffix(".service").unwrap_or(unit);
        let world = self.world.borrow();
        let own = world.units.get(unit).map_or(unit, String::as_str);
        let is_known = world.hosts.iter().any(|host| host.services.contains_key(own));
        let known = || Some((own.to_owned(), action.to_owned()));
        if is_known {
            known()
        } else {
            managed(false).or_else(known)
        }
    }

    /// Lets a service begin as the shape says.
    fn begin_as_told(&self, service: &str) {
        let states = self.shape.state.iter();
        for change in states.filter(|change| change.service.as_deref() == Some(service)) {
            for fault in self.shape.faults(change).unwrap_or_default() {
                self.world.borrow_mut().apply_fault(&fault);
            }
        }
        self.world.borrow_mut().settle_declared(service);
    }
}

/// A model, and what stands at the names of its pattern in a command.
pub(super) struct Asked<'m> {
    number: usize,
    model: &'m ModelDefinition,
    found: Vec<(&'m str, String)>,
}

/// The name by which the commands of a node know a service: `nginx` in `systemctl $action nginx`.
fn find_unit(command: &Template) -> Option<String> {
    let parts = command.parts.iter().map(|part| match &part.node {
        TemplatePart::Text(text) => text.as_str(),
        TemplatePart::Variable(variable) if variable.name.node == "action" => "status",
        TemplatePart::Variable(_) => "$",
    });
    let text: String = parts.collect();
    let mut words: Vec<String> = text.split_whitespace().map(str::to_owned).collect();
    while let Some(CarriedOut::Words(behind)) = find_carried_out(&words) {
        words = behind;
    }
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let unit = match words[..] {
        ["systemctl", .., "status", unit] | ["service" | "rc-service", unit, "status"] => unit,
        [script, "status"] => script.strip_prefix("/etc/init.d/")?,
        _ => return None,
    };
    let unit = unit.strip_suffix(".service").unwrap_or(unit);
    (!unit.contains('$')).then(|| unit.to_owned())
}

impl Managed {
    /// What the command of a service looks like in any of its actions; each value in it is one word.
    fn of(service: &str, command: &Template) -> Option<Managed> {
        let mut is_exact = true;
        let parts = command.parts.iter().map(|part| match &part.node {
            TemplatePart::Text(text) => regex::escape(text),
            TemplatePart::Variable(variable) if variable.name.node == "action" => {
                "(?<action>start|stop|restart|status)".to_owned()
            }
            TemplatePart::Variable(_) => {
                is_exact = false;
                r"(?:'[^']*'|\S+)".to_owned()
            }
        });
        let pattern = format!("^{}$", parts.collect::<String>());
        Some(Managed {
            service: service.to_owned(),
            pattern: Regex::new(&pattern).ok()?,
            is_exact,
        })
    }
}

impl Models {
    /// The declared service that a command manages, and what it does with it; `is_exact`: no other can be meant.
    /// Several services can have the same command; then it means one that `is_here`.
    pub fn managed_by(
        &self,
        text: &str,
        is_exact: bool,
        is_here: impl Fn(&str) -> bool,
    ) -> Option<(String, String)> {
        let managed = self.managed.iter().filter(|managed| managed.is_exact == is_exact);
        let found = managed.filter_map(|managed| {
            let action = &managed.pattern.captures(text)?["action"];
            Some((managed.service.clone(), action.to_owned()))
        });
        found.min_by_key(|(service, _)| !is_here(service))
    }

    /// Applies what a command does to declared services on the side: an upgrade restarts them, and `rm` wipes them.
    pub fn apply_side_effects(&self, world: &mut super::world::World, host: usize, words: &[&str]) {
        if let (Some(units), ["systemctl", "stop" | "restart", names @ ..]) =
            (self.interrupted.borrow_mut().get_mut(&host), words)
        {
            units.extend(
                names
                    .iter()
                    .filter(|it| !it.starts_with('-'))
                    .map(|it| (*it).to_owned()),
            );
        }
        for service in self.program.upgraded_by(words) {
            if world.hosts[host]
                .services
                .get(&service.name)
                .is_some_and(|it| it.is_declared && it.pid.is_some())
            {
                world.stop_service(host, &service.name, None);
                // A service that cannot start stays stopped, as on a real host.
                let _ = world.start_service(host, &service.name, None);
            }
        }
        if matches!(
            words.first(),
            Some(&("cp" | "mv" | "rsync" | "tar" | "mount" | "ln"))
        ) {
            world.assume_restored(host);
        }
        for service in self.program.wiped_by(words) {
            if let Some(state) = world.hosts[host].services.get_mut(&service.name) {
                state.is_wiped = state.is_declared;
            }
        }
    }

    /// The model that is written for a command.
    pub fn find(&self, words: &[String]) -> Option<Asked<'_>> {
        let mut models = self.program.models.iter().enumerate();
        models.find_map(|(number, model)| {
            let found = model.pattern.find(words)?;
            Some(Asked { number, model, found })
        })
    }

    /// What a command prints by its model, which may change the cluster; one that cannot be told fails, and
    /// says why. The model's own commands read `input`.
    pub fn answer(&self, shell: &Shell, asked: &Asked<'_>, input: String) -> Outcome {
        if shell.asked.contains(&asked.number) {
            return fail("the `simulate` block of this command calls itself");
        }
        let node = NodeName::from(shell.world.borrow().hosts[shell.host].name.as_str());
        let groups = Groups::default();
        let (around, number, read) = (shell.clone(), asked.number, input.clone());
        let measured =
            Measured::answered_by(move |ask| ask_at_once(&around, number, ask, &input), &self.memo);
        let context = Context {
            program: &self.program,
            inventory: &self.inventory,
            groups: &groups,
            masks: &[],
            measured: &measured,
        };
        match context.simulated_once(asked.model, (&node, &read), &asked.found) {
            Value::Unknown(why) => fail(&why),
            Value::Text(text) if !text.is_empty() => Outcome {
                output: format!("{text}\n"),
                ..Outcome::nothing()
            },
            _ => Outcome::nothing(),
        }
    }
}

/// The truth about a node: the answer to a probe that takes no time.
fn ask_at_once(shell: &Shell, model: usize, ask: &Ask, input: &str) -> Reply {
    let node = ask.node.as_ref().map_or("localhost", NodeName::as_str);
    let Some(there) = shell.inside(model, node) else {
        return Reply::Silent("the node does not answer".to_owned());
    };
    let ran = there.run(ask.command.as_str(), input).now_or_never();
    match ran {
        Some(Ok(outcome)) => Reply::Ran {
            status: outcome.status,
            output: outcome.output,
            errors: outcome.errors,
        },
        Some(Err(_)) | None => Reply::Silent("the node does not answer".to_owned()),
    }
}

fn fail(why: &str) -> Outcome {
    Outcome::of(1, String::new(), format!("{why}\n"))
}
