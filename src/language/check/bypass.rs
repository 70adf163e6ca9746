//! Plain commands that do what a declared service or verb is for. Those that the gate cannot guard are refused.

use std::collections::{BTreeMap, HashSet};
use std::ops::Range;
use std::sync::Arc;

use super::collect::Declared;
use super::error::{CommandError, ServiceError};
use super::findings::Findings;
use super::impact::Effect;
use super::pattern::{CommandShape, meet};
use super::program::ServiceDefinition;
use super::settings::risk::{Risk, RiskScope, calls_of_command};
use super::symbol_table::Definition;
use crate::diagnostic::{Span, Spanned};
use crate::inventory::Inventory;
use crate::shell::{
    ClientRule, CommandText, Reading, Simple, is_elsewhere, is_mark, killed, managed, read_command,
    reboots_now, takes_down,
};
use crate::syntax::{Template, TemplatePart};

/// Writing to this file can reset the host.
pub(super) const SYSRQ: &str = "/proc/sysrq-trigger";

/// The plain commands that services and verbs stand for.
#[derive(Debug, Clone, Default)]
pub(super) struct Bypasses {
    /// The module name of the script itself.
    main: String,
    /// Whether any service is guarded.
    has_roles: bool,
    /// The modules that only a group's name has suggested. They guard commands, but refuse none.
    suggested: HashSet<String>,
    /// The `risk` lines that say how a command takes a service down.
    described: Vec<Risk>,
    owners: Vec<Owner>,
    /// What service managers call a service, and whose name that is.
    units: BTreeMap<String, usize>,
    /// Further units that hold a service, such as a target. Several services may share one.
    wider_units: Vec<(String, usize)>,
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
    /// Whether it is a service that has no meaning without an instance.
    needs_instance: bool,
}

impl Owner {
    fn qualified_name(&self) -> String {
        format!("{}.{}", self.module, self.name)
    }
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

/// A command that does what a service or verb is for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Bypass {
    pub(super) round: BypassTarget,
    /// Whether the gate guards it, so that a `run` may have it.
    pub(super) is_gated: bool,
    /// Where it stands in its text.
    pub(super) at: Range<usize>,
}

/// What the command stands in for. Services and verbs are given by their number among the owners, which for a service
/// is also its number among the services.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum BypassTarget {
    /// All roles of the node, by this command.
    Roles(String),
    /// A service, by what its own `stop`, `start` or `restart` does.
    Service(usize, &'static str),
    /// A service, by something else that its module names, and whether that is called a stop or restart.
    Otherwise(usize, bool),
    /// A service whose files are taken away: that is right while it is stopped.
    Files(usize),
    Verb(usize),
}

impl Bypasses {
    /// Collects what the declarations stand for.
    pub(super) fn collect(declared: &Declared, main: &str, findings: &mut Findings) -> Self {
        let mut all = Bypasses {
            main: main.to_owned(),
            programs: declared.settings.programs.clone(),
            suggested: declared.visibility.suggested.clone(),
            described: declared.settings.risks.clone(),
            ..Bypasses::default()
        };
        all.described
            .retain(|it| matches!(it.scope, RiskScope::Losing | RiskScope::Down));
        let is_suggested = |module: &String| declared.visibility.suggested.contains(module);
        for (index, entry) in declared.services.entries.iter().enumerate() {
            let owner = all.add_owner(&entry.name, &entry.module, Definition::Service(index));
            let instance = entry.item.instance.as_ref();
            all.owners[owner].needs_instance = instance.is_some_and(|it| !it.is_rest && it.default.is_none());
            all.has_roles |= entry.item.is_guarded() && !is_suggested(&entry.module);
            if !is_suggested(&entry.module) {
                all.units.insert(entry.name.clone(), owner);
            }
            all.daemons.push((entry.name.clone(), owner));
            for shape in read_shapes(&entry.item.stands_for, findings) {
                let (daemons, units) = (shape.killed(), shape.units());
                if daemons.is_empty() && units.is_empty() {
                    all.shapes.push((shape, owner));
                }
                all.wider_units
                    .extend(units.into_iter().map(|unit| (unit, owner)));
                all.daemons
                    .extend(daemons.into_iter().map(|daemon| (daemon, owner)));
            }
        }
        let mut services = Vec::from_iter(declared.services.entries.iter().enumerate());
        services.sort_by_key(|(_, entry)| is_suggested(&entry.module));
        for (index, entry) in services {
            all.add_own_command(&entry.item, index);
            let unit = declared.settings.unit(&entry.module, &entry.name);
            let names = unit
                .iter()
                .flat_map(|unit| unit.names.iter().chain(&unit.given_names));
            for name in names.chain([&entry.name]) {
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
            needs_instance: false,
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
                    for unit in units.into_iter().filter(|unit| !unit.chars().all(is_mark)) {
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

    pub(super) fn is_suggested(&self, module: &str) -> bool {
        self.suggested.contains(module)
    }

    /// What a command does to the services that it names on its own host, by `module.name`.
    pub(super) fn effects(&self, command: &Simple, reading: &Reading) -> Vec<(String, Effect)> {
        let mut effects = Vec::new();
        command.each_way(|words| {
            for target in self.targets(words, command, reading, None) {
                let (owner, effect) = match target {
                    BypassTarget::Service(owner, action) if !is_remote(words) => {
                        (owner, Effect::of_action(action))
                    }
                    BypassTarget::Otherwise(owner, true) if !self.is_described(owner, command, reading) => {
                        (owner, Effect::Unsure)
                    }
                    _ => continue,
                };
                let owner = &self.owners[owner];
                effects.extend((!owner.needs_instance).then(|| (owner.qualified_name(), effect)));
            }
        });
        effects
    }

    /// What a text stands in for, each thing once.
    pub(super) fn find(&self, reading: &Reading, from: Standpoint<'_>) -> Vec<Bypass> {
        let mut found: Vec<Bypass> = Vec::new();
        for command in reading.commands.iter().filter(|command| from.reaches(command)) {
            let mut add = |round: BypassTarget, is_gated: bool| {
                // The gate works on the current node, and a hook runs inside it.
                let is_gated = is_gated
                    && command.host.is_none()
                    && !matches!(from.definition, Some(Definition::Service(_)));
                if found
                    .iter()
                    .all(|known| (&known.round, known.is_gated) != (&round, is_gated))
                {
                    let at = command.at.clone();
                    found.push(Bypass { round, is_gated, at });
                }
            };
            let writes = command.writes.iter().flatten();
            if self.has_roles && writes.into_iter().any(|file| file == SYSRQ) {
                add(BypassTarget::Roles(SYSRQ.to_owned()), false);
            }
            command.each_way(|words| {
                let manner = command.manner;
                if let Some(power) = takes_down(words).filter(|_| self.has_roles && !manner.is_contained) {
                    let is_gated = reboots_now(words) && !manner.is_conditional && !is_elsewhere(words);
                    add(BypassTarget::Roles(power.to_owned()), is_gated);
                }
                for target in self.targets(words, command, reading, Some(from)) {
                    let is_gated = match target {
                        BypassTarget::Service(owner, _) => {
                            !is_remote(words) && !self.owners[owner].needs_instance
                        }
                        BypassTarget::Otherwise(owner, _) => self.is_described(owner, command, reading),
                        _ => false,
                    };
                    if !self
                        .owner_of(&target)
                        .is_some_and(|it| self.is_suggested(&it.module))
                    {
                        add(target, is_gated && !manner.is_detached);
                    }
                }
            });
        }
        found
    }

    fn targets(
        &self,
        words: &[&str],
        command: &Simple,
        reading: &Reading,
        from: Option<Standpoint<'_>>,
    ) -> Vec<BypassTarget> {
        let mut targets = Vec::new();
        let is_own = |owner: &usize| from.is_some_and(|from| self.is_own(*owner, from));
        if let Some((action, units)) = managed(words) {
            let wider = self.wider_units.iter();
            let wider =
                wider.filter(|(name, owner)| !is_own(owner) && units.iter().any(|unit| meet(name, unit)));
            let owners = units
                .iter()
                .flat_map(|unit| self.of_unit(unit))
                .chain(wider.map(|(_, owner)| *owner));
            targets.extend(owners.map(|owner| BypassTarget::Service(owner, action)));
        }
        let killed = killed(words, command, reading);
        for (daemon, owner) in &self.daemons {
            if killed.iter().any(|killed| killed.names(daemon)) && !is_own(owner) {
                targets.push(BypassTarget::Service(*owner, "stop"));
            }
        }
        for (shape, owner) in &self.shapes {
            if !shape.fits(words, command.folder.as_deref()) || is_own(owner) {
                continue;
            }
            targets.push(match self.owners[*owner].definition {
                Definition::Service(_) if shape.names_files() => BypassTarget::Files(*owner),
                Definition::Service(_) => match shape.action(words) {
                    Some(action) => BypassTarget::Service(*owner, action),
                    None => BypassTarget::Otherwise(*owner, shape.names_a_stop()),
                },
                _ => BypassTarget::Verb(*owner),
            });
        }
        targets
    }

    /// Whether a `risk` line says what a command does to a service.
    fn is_described(&self, owner: usize, command: &Simple, reading: &Reading) -> bool {
        let (owner, calls) = (&self.owners[owner], calls_of_command(command, reading, ""));
        let mut risks = self
            .described
            .iter()
            .filter(|it| it.concerns(&owner.module, &owner.name));
        risks.any(|it| it.effect_of(command, &calls).is_some())
    }

    fn owner_of(&self, target: &BypassTarget) -> Option<&Owner> {
        match target {
            BypassTarget::Roles(_) => None,
            BypassTarget::Service(owner, _)
            | BypassTarget::Otherwise(owner, _)
            | BypassTarget::Files(owner)
            | BypassTarget::Verb(owner) => self.owners.get(*owner),
        }
    }

    /// The service whose downtime makes a refused command right, by number and `module.name`.
    pub(super) fn downtime_for(&self, bypass: &Bypass) -> Option<(usize, String)> {
        match bypass.round {
            BypassTarget::Service(owner, _) if !self.owners[owner].needs_instance => None,
            BypassTarget::Service(owner, _) | BypassTarget::Files(owner) => {
                Some((owner, self.owners[owner].qualified_name()))
            }
            _ => None,
        }
    }

    /// The service, as `module.name`, if a module's `stands for` is all that refuses a command.
    pub(super) fn stood_for(&self, bypass: &Bypass) -> Option<String> {
        match bypass.round {
            BypassTarget::Otherwise(owner, true) => Some(self.owners[owner].qualified_name()),
            _ => None,
        }
    }

    /// What is said of a refused command; `at` is where it stands.
    pub(super) fn finding(&self, bypass: &Bypass, at: Span) -> ServiceError {
        let owner = self.owner_of(&bypass.round);
        let name = owner.map(|it| it.name.clone()).unwrap_or_default();
        let help = match &bypass.round {
            BypassTarget::Roles(command) => {
                let command = command.clone();
                return ServiceError::GoesRoundRoles { command, at };
            }
            BypassTarget::Files(_) => return ServiceError::TakesFiles { service: name, at },
            BypassTarget::Verb(_) => return ServiceError::GoesRoundVerb { verb: name, at },
            BypassTarget::Service(..) if owner.is_some_and(|it| it.needs_instance) => {
                format!("put it inside `losing {name} INSTANCE < … >`, so that the guards know which instance goes down")
            }
            BypassTarget::Service(..) => format!(
                "`run` it in an `on` block for the host that has {name}, in the foreground; quorate then checks the guards first"
            ),
            BypassTarget::Otherwise(_, true) => format!(
                "quorate cannot tell which member this takes down; run it on that member's host and name the member as `$node`, or write `restart {name}` or `stop {name}` there"
            ),
            BypassTarget::Otherwise(_, false) => {
                "no guard can check this command; if you have checked it yourself, pass --override goes_round_service=WHY".to_owned()
            }
        };
        let service = format!("the service {name}");
        ServiceError::GoesRoundService { service, help, at }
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
            .filter(|(name, _)| (is_pattern(unit) || is_pattern(name)) && meet(unit, name));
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

/// Whether a service manager is told to act on another host.
fn is_remote(words: &[&str]) -> bool {
    managed(words).is_some() && is_elsewhere(words)
}
