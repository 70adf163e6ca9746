//! Plain commands that do what a declared service or verb is for, without its guards.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use super::checker::Definition;
use super::collect::Declared;
use super::error::{CommandError, ServiceError};
use super::findings::Findings;
use super::pattern::CommandShape;
use super::program::ServiceDefinition;
use crate::diagnostic::{Span, Spanned};
use crate::inventory::Inventory;
use crate::shell::{
    ClientRule, CommandText, Reading, Simple, is_mark, killed, managed, read_command, takes_down,
};
use crate::syntax::{Template, TemplatePart};

/// The plain commands that services and verbs stand for.
#[derive(Debug, Clone, Default)]
pub(super) struct Bypasses {
    /// The module name of the script itself.
    main: String,
    /// Whether a service has a role that may lose only so much.
    has_roles: bool,
    owners: Vec<Owner>,
    /// What service managers call a service, and whose name that is.
    units: BTreeMap<String, usize>,
    /// What the processes of a service are called.
    daemons: Vec<(String, usize)>,
    shapes: Vec<(CommandShape, usize)>,
    pub(super) programs: Vec<ClientRule>,
}

/// A service or verb.
#[derive(Debug, Clone)]
struct Owner {
    name: String,
    module: String,
    definition: Definition,
}

/// Where a command stands.
#[derive(Debug, Clone, Copy)]
pub(super) struct Standpoint<'a> {
    pub(super) module: &'a str,
    pub(super) definition: Option<Definition>,
    /// Whether commands are carried out on the machine that runs the script.
    pub(super) is_local: bool,
    pub(super) inventory: &'a Inventory,
}

impl Standpoint<'_> {
    /// Whether a command may be carried out on a node of the cluster.
    fn reaches(&self, command: &Simple) -> bool {
        match &command.host {
            Some(host) => host.contains(is_mark) || self.inventory.find(host).is_some(),
            None => !self.is_local,
        }
    }
}

/// A command that goes round something.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Bypass {
    pub(super) round: BypassTarget,
    /// Where it stands in its text.
    pub(super) at: Range<usize>,
}

/// What is gone round.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum BypassTarget {
    /// All roles of the node, by this command.
    Roles(String),
    /// Services, by what their own `stop`, `start` or `restart` does.
    Services(Vec<String>, &'static str),
    /// A service, by something else that its module names.
    Otherwise(String),
    /// A service whose files are taken away: that is right while it is stopped.
    Files(String, usize),
    /// A verb.
    Verb(String),
}

impl Bypasses {
    /// Collects what the declarations stand for.
    pub(super) fn collect(declared: &Declared, main: &str, findings: &mut Findings) -> Self {
        let mut all = Bypasses {
            main: main.to_owned(),
            programs: declared.settings.programs.clone(),
            ..Bypasses::default()
        };
        let is_suggested = |module: &String| declared.visibility.suggested.contains(module);
        for (index, entry) in declared.services.entries.iter().enumerate() {
            let owner = all.add_owner(&entry.name, &entry.module, Definition::Service(index));
            if is_suggested(&entry.module) {
                continue;
            }
            all.has_roles |= entry.item.budget.is_some();
            all.units.insert(entry.name.clone(), owner);
            all.daemons.push((entry.name.clone(), owner));
            for shape in read_shapes(&entry.item.stands_for, findings) {
                let daemons = shape.killed();
                if daemons.is_empty() {
                    all.shapes.push((shape, owner));
                }
                all.daemons
                    .extend(daemons.into_iter().map(|daemon| (daemon, owner)));
            }
        }
        for (index, entry) in declared.services.entries.iter().enumerate() {
            if is_suggested(&entry.module) {
                continue;
            }
            all.add_own_command(&entry.item, index);
            let unit = declared.settings.unit(&entry.module, &entry.name);
            for name in unit
                .iter()
                .flat_map(|unit| unit.names.iter().chain(&unit.given_names))
            {
                all.units
                    .entry(name.trim_end_matches(".service").to_owned())
                    .or_insert(index);
            }
        }
        for (index, entry) in declared.verbs.entries.iter().enumerate() {
            if entry.item.stands_for.is_empty() || is_suggested(&entry.module) {
                continue;
            }
            let owner = all.add_owner(&entry.name, &entry.module, Definition::Verb(index));
            let shapes = read_shapes(&entry.item.stands_for, findings);
            all.shapes.extend(shapes.into_iter().map(|shape| (shape, owner)));
        }
        all
    }

    fn add_owner(&mut self, name: &str, module: &str, definition: Definition) -> usize {
        self.owners.push(Owner {
            name: name.to_owned(),
            module: module.to_owned(),
            definition,
        });
        self.owners.len() - 1
    }

    /// A service may be called otherwise than its unit, or be run by a program of its own.
    fn add_own_command(&mut self, service: &ServiceDefinition, owner: usize) {
        let mut text = CommandText::default();
        let action = Arc::new(vec!["stop".to_owned()]);
        for part in &service.command.parts {
            match &part.node {
                TemplatePart::Text(written) => text.add_text(written, part.span),
                TemplatePart::Variable(variable) => {
                    let is_action = variable.name.node == "action";
                    text.add_value(is_action.then(|| action.clone()), part.span);
                }
            }
        }
        for command in read_command(&text).commands {
            command.each_way(|words| match managed(words) {
                Some((_, units)) => {
                    for unit in units {
                        self.units.entry(unit.to_owned()).or_insert(owner);
                    }
                }
                None => {
                    let shape = CommandShape::of_action(words, "stop");
                    self.shapes.extend(shape.map(|shape| (shape, owner)));
                }
            });
        }
    }

    /// What a text goes round, each thing once.
    pub(super) fn find(&self, reading: &Reading, from: Standpoint<'_>) -> Vec<Bypass> {
        let mut found: Vec<Bypass> = Vec::new();
        let mut add = |round: BypassTarget, at: &Range<usize>| {
            if let BypassTarget::Services(more, action) = &round
                && let Some(BypassTarget::Services(names, _)) = found
                    .iter_mut()
                    .map(|known| &mut known.round)
                    .find(|known| matches!(known, BypassTarget::Services(_, known) if known == action))
            {
                let is_new = |name: &&String| !names.contains(name);
                let new: Vec<String> = more.iter().filter(is_new).cloned().collect();
                names.extend(new);
                return;
            }
            if found.iter().all(|known| known.round != round) {
                found.push(Bypass {
                    round,
                    at: at.clone(),
                });
            }
        };
        for command in reading.commands.iter().filter(|command| from.reaches(command)) {
            let writes = command.writes.iter().flatten();
            if self.has_roles && writes.into_iter().any(|file| file == "/proc/sysrq-trigger") {
                add(BypassTarget::Roles("/proc/sysrq-trigger".to_owned()), &command.at);
            }
            command.each_way(|words| {
                if let Some(power) = takes_down(words).filter(|_| self.has_roles) {
                    add(BypassTarget::Roles(power.to_owned()), &command.at);
                }
                for round in self.rounds(words, command, reading, from) {
                    add(round, &command.at);
                }
            });
        }
        found
    }

    fn rounds(
        &self,
        words: &[&str],
        command: &Simple,
        reading: &Reading,
        from: Standpoint<'_>,
    ) -> Vec<BypassTarget> {
        let mut rounds = Vec::new();
        let name = |owner: usize| self.owners[owner].name.clone();
        if let Some((action, units)) = managed(words) {
            let owners = units.into_iter().flat_map(|unit| self.of_unit(unit));
            rounds.extend(owners.map(|owner| BypassTarget::Services(vec![name(owner)], action)));
        }
        let killed = killed(words, command, reading);
        for (daemon, owner) in &self.daemons {
            if killed.iter().any(|killed| killed.names(daemon)) && !self.is_own(*owner, from) {
                rounds.push(BypassTarget::Services(vec![name(*owner)], "stop"));
            }
        }
        for (shape, owner) in &self.shapes {
            if !shape.fits(words, command.folder.as_deref()) || self.is_own(*owner, from) {
                continue;
            }
            rounds.push(match self.owners[*owner].definition {
                Definition::Service(index) if shape.names_files() => BypassTarget::Files(name(*owner), index),
                Definition::Service(_) => match shape.action(words) {
                    Some(action) => BypassTarget::Services(vec![name(*owner)], action),
                    None => BypassTarget::Otherwise(name(*owner)),
                },
                _ => BypassTarget::Verb(name(*owner)),
            });
        }
        rounds
    }

    /// The services that a service manager knows by a name, or by a pattern of names.
    fn of_unit(&self, unit: &str) -> Vec<usize> {
        if let Some(owner) = self.units.get(unit) {
            return vec![*owner];
        }
        // `ceph-osd@3` is an instance of `ceph-osd`.
        if let Some(owner) = unit.split_once('@').and_then(|(name, _)| self.units.get(name)) {
            return vec![*owner];
        }
        let is_pattern = |name: &str| name.contains(['*', '?', '[']);
        let named = self
            .units
            .iter()
            .filter(|(name, _)| (is_pattern(unit) || is_pattern(name)) && super::pattern::meet(unit, name));
        named.map(|(_, owner)| *owner).collect()
    }

    /// A module may use its own commands directly, and so may the definition that they belong to.
    fn is_own(&self, owner: usize, from: Standpoint<'_>) -> bool {
        let owner = &self.owners[owner];
        from.definition == Some(owner.definition) || (from.module == owner.module && from.module != self.main)
    }
}

fn read_shapes(written: &[Spanned<Template>], findings: &mut Findings) -> Vec<CommandShape> {
    let mut shapes = Vec::new();
    for template in written {
        match CommandShape::read(&template.node) {
            Ok(shape) => shapes.push(shape),
            Err(why) => findings.push(CommandError::BadShape {
                why,
                at: template.span,
            }),
        }
    }
    shapes
}

impl Bypass {
    /// What is said of it; `at` is where it stands.
    pub(super) fn finding(&self, at: Span) -> ServiceError {
        match &self.round {
            BypassTarget::Roles(command) => ServiceError::GoesRoundRoles {
                command: command.clone(),
                at,
            },
            BypassTarget::Services(services, action) => ServiceError::GoesRoundService {
                service: match services.len() {
                    1 => format!("the service {}", list_plainly(services)),
                    _ => format!("the services {}", list_plainly(services)),
                },
                help: format!(
                    "write `{action} {}`: it does the same, but checks the guards first",
                    services.join(" ")
                ),
                at,
            },
            BypassTarget::Otherwise(service) => ServiceError::GoesRoundService {
                service: format!("the service {service}"),
                help: format!(
                    "put `stop {service}` before this command, so that the guards are checked; or use one of the operations that its module provides"
                ),
                at,
            },
            BypassTarget::Files(service, _) => ServiceError::TakesFiles {
                service: service.clone(),
                at,
            },
            BypassTarget::Verb(verb) => ServiceError::GoesRoundVerb {
                verb: verb.clone(),
                at,
            },
        }
    }
}

/// `a, b and c`
fn list_plainly(names: &[String]) -> String {
    match names {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        names => names.concat(),
    }
}
