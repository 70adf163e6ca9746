//! Plain commands that do what a declared service or verb is for, without its guards.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use regex::Regex;

use super::acting::{operands, signal_of};
use super::checker::Definition;
use super::collect::Declared;
use super::error::{CommandError, ServiceError};
use super::findings::Findings;
use super::pattern::CommandShape;
use super::program::ServiceDefinition;
use super::shell::{CommandText, Reading, Simple, is_mark, own_name, read_command};
use crate::diagnostic::{Span, Spanned};
use crate::inventory::Inventory;
use crate::syntax::{Template, TemplatePart};

/// Commands that take a whole node down.
const POWER_COMMANDS: [&str; 6] = ["reboot", "shutdown", "poweroff", "halt", "init", "telinit"];

/// What `systemctl` calls the same, and its targets.
const POWER_ACTIONS: [&str; 12] = [
    "reboot",
    "poweroff",
    "halt",
    "kexec",
    "soft-reboot",
    "rescue",
    "emergency",
    "suspend",
    "hibernate",
    "hybrid-sleep",
    "suspend-then-hibernate",
    "exit",
];

/// Signals by which a daemon reads its files anew, or goes on.
const MILD_SIGNALS: [&str; 12] = [
    "0", "1", "HUP", "10", "USR1", "12", "USR2", "18", "CONT", "28", "WINCH", "URG",
];

/// Commands that end processes by their names.
const KILLERS: [&str; 5] = ["pkill", "killall", "kill", "killproc", "start-stop-daemon"];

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
            ..Bypasses::default()
        };
        for (index, entry) in declared.services.entries.iter().enumerate() {
            let owner = all.add_owner(&entry.name, &entry.module, Definition::Service(index));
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
            if entry.item.stands_for.is_empty() {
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

/// The command by which a node goes down, if it does.
pub(super) fn takes_down<'w>(words: &[&'w str]) -> Option<&'w str> {
    let (first, rest) = words.split_first()?;
    let command = own_name(first);
    let has = |options: &[&str]| rest.iter().any(|word| options.contains(word));
    if has(&["--help", "--version"]) {
        return None;
    }
    match command {
        // `-c` calls it off, `-k` only warns, `-w` only writes it down.
        "shutdown" => !has(&["-c", "-k", "--show"]),
        "reboot" | "poweroff" | "halt" => !has(&["-w", "--wtmp-only"]),
        "init" | "telinit" => operands(rest, "t")
            .next()
            .is_some_and(|level| !matches!(level, "q" | "Q" | "u" | "U" | "2" | "3" | "4" | "5")),
        "systemctl" => {
            let mut told = operands(rest, "HMtpsno");
            let action = told.next()?;
            if POWER_ACTIONS.contains(&action) {
                return Some(action);
            }
            let target = told.find_map(|unit| unit.strip_suffix(".target"));
            return target
                .filter(|target| matches!(action, "isolate" | "start") && POWER_ACTIONS.contains(target));
        }
        "ipmitool" => {
            let at = rest.iter().position(|word| *word == "power");
            at.and_then(|at| rest.get(at + 1))
                .is_some_and(|act| matches!(*act, "off" | "cycle" | "reset" | "soft"))
        }
        "kexec" => has(&["-e", "--exec"]),
        _ => false,
    }
    .then_some(command)
    .filter(|command| POWER_COMMANDS.contains(command) || matches!(*command, "ipmitool" | "kexec"))
}

/// What a service manager is told to do to which units.
fn managed<'w>(words: &[&'w str]) -> Option<(&'static str, Vec<&'w str>)> {
    let (first, rest) = words.split_first()?;
    let command = own_name(first);
    let told: Vec<&str> = operands(rest, if command == "systemctl" { "HMtpsno" } else { "" }).collect();
    let is_script = ["/etc/init.d/", "/etc/rc.d/init.d/"]
        .iter()
        .any(|folder| first.starts_with(folder));
    let (action, units) = match command {
        _ if is_script => (*told.first()?, vec![command]),
        "service" | "rc-service" | "invoke-rc.d" => (*told.get(1)?, vec![*told.first()?]),
        "systemctl" | "initctl" | "supervisorctl" | "sv" | "monit" => (*told.first()?, told[1..].to_vec()),
        "docker" | "podman" => {
            let told = told.strip_prefix(&["container"]).unwrap_or(&told);
            (*told.first()?, told[1..].to_vec())
        }
        // Of upstart.
        "stop" | "start" | "restart" => (command, told),
        _ => return None,
    };
    let now = rest.contains(&"--now");
    let action = match action {
        "disable" | "mask" if now => "stop",
        "enable" | "reenable" | "unmask" if now => "start",
        "stop" | "kill" | "condstop" | "force-stop" | "freeze" => "stop",
        "start" => "start",
        "force-reload" => return None,
        action if action.ends_with("restart") || action.ends_with("restart-force") => "restart",
        "try-reload-or-restart" => "restart",
        _ => return None,
    };
    let units = units
        .into_iter()
        .map(|unit| unit.strip_suffix(".service").unwrap_or(unit));
    Some((action, units.collect()))
}

/// Whose processes are meant.
#[derive(Debug)]
enum Killed {
    /// Those of this name.
    Named(String),
    /// Those whose name fits, or whose whole command line does.
    Fitting(Box<Regex>, bool),
    /// Those that a word speaks of, such as the path of a file with a number in it.
    Told(String),
}

impl Killed {
    /// What fits a pattern; one that is no pattern, or that fits anything, says nothing.
    fn fitting(pattern: &str, is_whole: bool) -> Option<Self> {
        let fitting = Regex::new(pattern).ok().filter(|pattern| !pattern.is_match(""))?;
        Some(Killed::Fitting(Box::new(fitting), is_whole))
    }

    fn names(&self, daemon: &str) -> bool {
        let is_letter = |letter: char| letter.is_alphanumeric() || letter == '-' || letter == '_';
        match self {
            Killed::Named(name) => name == daemon,
            Killed::Fitting(pattern, is_whole) => match pattern.find(daemon) {
                Some(found) => !is_whole || found.as_str() == daemon,
                None => false,
            },
            Killed::Told(text) => text.split(|letter| !is_letter(letter)).any(|word| word == daemon),
        }
    }
}

/// The processes that a command ends by their names.
fn killed(words: &[&str], command: &Simple, reading: &Reading) -> Vec<Killed> {
    let Some((first, rest)) = words.split_first() else {
        return Vec::new();
    };
    let name = own_name(first);
    if !KILLERS.contains(&name) {
        return Vec::new();
    }
    let signal = signal_of(rest);
    if signal.is_some_and(|signal| MILD_SIGNALS.contains(&signal)) {
        return Vec::new();
    }
    // `-KILL` is no row of letters.
    let is_signal = |word: &str| {
        let letters = word.strip_prefix('-').unwrap_or_default();
        signal.is_some_and(|signal| letters.strip_prefix("SIG").unwrap_or(letters) == signal)
    };
    let rest: Vec<&str> = rest.iter().copied().filter(|word| !is_signal(word)).collect();
    let has = |letter: char| {
        let mut options = rest
            .iter()
            .filter(|word| word.starts_with('-') && !word.starts_with("--"));
        options.any(|option| option.contains(letter))
    };
    match name {
        "pkill" => {
            let mut killed = Vec::new();
            for pattern in operands(&rest, "ugGPstUFn") {
                killed.extend(Killed::fitting(pattern, has('x')));
                // Then the pattern is held against the whole command line.
                killed.extend(has('f').then(|| Killed::Told(pattern.to_owned())));
            }
            killed
        }
        "killall" if has('r') => {
            let patterns = operands(&rest, "suonyZ");
            patterns
                .filter_map(|pattern| Killed::fitting(pattern, false))
                .collect()
        }
        "killall" | "killproc" => {
            let names = operands(&rest, "suonyZp");
            names
                .map(|name| Killed::Named(own_name(name).to_owned()))
                .collect()
        }
        "start-stop-daemon" if rest.iter().any(|word| matches!(*word, "--stop" | "-K")) => {
            rest.iter().map(|word| Killed::Told((*word).to_owned())).collect()
        }
        "start-stop-daemon" => Vec::new(),
        // The numbers come from other commands: `kill $(pidof mdsd)`, `pgrep mdsd | xargs kill`.
        _ => {
            let tellers = command
                .fed_by
                .iter()
                .filter_map(|index| reading.commands.get(*index));
            tellers.flat_map(told_by).collect()
        }
    }
}

/// The processes whose numbers a command prints.
fn told_by(teller: &Simple) -> Vec<Killed> {
    let Some((name, rest)) = teller.words.split_first() else {
        return Vec::new();
    };
    let searches = matches!(own_name(&name[0]), "pgrep" | "grep" | "egrep");
    let mut told = Vec::new();
    for word in rest.iter().flatten().filter(|word| !word.starts_with('-')) {
        told.extend(searches.then(|| Killed::fitting(word, false)).flatten());
        told.push(Killed::Told(word.clone()));
    }
    told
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
                service: list_plainly(services),
                help: format!(
                    "write `{action} {}`: the same command, guarded",
                    services.join(" ")
                ),
                at,
            },
            BypassTarget::Otherwise(service) => ServiceError::GoesRoundService {
                service: service.clone(),
                help: format!(
                    "use a verb of the module that declares {service}, or stop it first with its guards"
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
