//! All that a run knows of each host's health. Nothing here asks a host, or waits.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use super::passes::{Passes, Trial};
use super::watched::{Subject, Watched};
use crate::check::meet;
use crate::inventory::NodeName;
use crate::journal::StepPlace;
use crate::library::HostState;
use crate::plan::{Plan, ServiceTarget};
use crate::shell::Ended;
use crate::transport::StepPath;
use crate::value::CommandLine;

#[derive(Debug, Clone, Default)]
pub(in crate::run) struct Records {
    /// The step cache copies the run's state often, hence the `Rc`.
    hosts: BTreeMap<NodeName, Rc<HostRecord>>,
    pub passes: Passes,
    /// The watched commands, as they are written, of the blocks that have restarted or ended something.
    pub(super) restarts: Rc<BTreeSet<String>>,
    /// Those that have left something down for a later statement.
    pub(super) stops: Rc<BTreeSet<String>>,
}

#[derive(Debug, Clone, Default)]
pub(in crate::run) struct HostRecord {
    pub due: Due,
    /// The commands that have disabled or enabled units. What a runbook has disabled must stay down after a later reboot.
    pub(super) enablings: Vec<CommandLine>,
    /// The units that commands have ended on a simulated host, which cannot be read.
    pub(super) interrupted: BTreeSet<String>,
    /// Since the outermost `on` began: whether a declared service did not work before the host's block.
    pub(super) was_failing: bool,
    /// Since then, too: whether its block has changed nothing.
    pub is_unchanged: bool,
    /// What must stay up, by the name of the unit or the key of the service.
    pub(super) units: BTreeMap<String, Watched>,
    /// The pools and declared services whose test it has passed after a change, by their keys.
    pub(super) members: BTreeMap<String, Watched>,
    /// The units that commands have stopped, and not started again.
    pub(super) stopped: BTreeSet<String>,
    /// The units that were running when a command reloaded them.
    pub reloaded: BTreeSet<String>,
    /// The units that had crashed before a command restarted them. Their count may not have started again.
    pub(super) crashed: BTreeSet<String>,
    /// If the host has booted: the units that were stopped or restarted since.
    pub(super) since_boot: Option<Vec<String>>,
}

/// The comparisons that a host has yet to pass, by when they are due. It can have several at once.
#[derive(Debug, Clone, Default)]
pub(in crate::run) struct Due {
    pub(super) after_block: Option<Disturbance>,
    /// After the outermost reboot, upgrade or take-out. The other two also stand here while they are judged.
    pub after_take_out: Option<Baseline>,
    /// It has got a flaw, which a later step may repair.
    pub(super) after_last_change: Option<Baseline>,
}

/// A host before the work on it, and what has happened there since.
#[derive(Debug, Clone, Default)]
pub(in crate::run) struct Baseline {
    /// `None` if the host did not answer.
    pub state: Option<Rc<HostState>>,
    pub as_root: bool,
    /// The runbook's changes, which may have ended services on purpose.
    pub commands: Vec<CommandLine>,
    /// Whether the run has logged in since the last change, as it does after a reboot, or that change cannot have harmed a login.
    pub has_new_login: bool,
    /// A reading since the last change. The comparison begins with it.
    pub unused: Option<Rc<HostState>>,
    pub is_unwell: bool,
    /// Whether other runs would not know of it yet. A host that passes its first look never gets a record.
    pub is_unstored: bool,
    /// Whether the units of modules are left to their own waits. Their ports may depend on who leads.
    pub spares_modules: bool,
    /// Whether another host has stayed up after the block. Then the watch for crashes follows a new unit, and nothing waits for it.
    pub is_follower: bool,
    /// The services of modules in which the host was up before its block.
    pub members: Vec<ServiceTarget>,
}

/// A host before its block, or before one command of it.
#[derive(Debug, Clone)]
pub(super) struct Disturbance {
    pub baseline: Baseline,
    /// The watched commands since that reading, unless a second one has shown them to be harmless.
    pub commands: Vec<String>,
    /// Whether the reading is for one command, since the rest of its block may leave the host different on purpose.
    pub is_for_one_command: bool,
    pub place: StepPlace,
    /// Whether the block of its host has ended.
    pub is_left: bool,
}

impl Disturbance {
    pub fn new(baseline: Baseline, place: StepPlace) -> Disturbance {
        Disturbance {
            baseline,
            commands: Vec::new(),
            is_for_one_command: false,
            place,
            is_left: false,
        }
    }
}

impl Records {
    pub(super) fn get(&self, node: &NodeName) -> Option<&HostRecord> {
        self.hosts.get(node).map(Rc::as_ref)
    }

    pub(super) fn get_mut(&mut self, node: &NodeName) -> Option<&mut HostRecord> {
        self.hosts.get_mut(node).map(Rc::make_mut)
    }

    pub(super) fn entry(&mut self, node: &NodeName) -> &mut HostRecord {
        Rc::make_mut(self.hosts.entry(node.clone()).or_default())
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&NodeName, &HostRecord)> {
        self.hosts.iter().map(|(node, record)| (node, record.as_ref()))
    }

    fn watched_units(&mut self) -> impl Iterator<Item = &mut Watched> {
        let watched = self.hosts.values_mut().filter(|record| !record.units.is_empty());
        watched.flat_map(|record| Rc::make_mut(record).units.values_mut())
    }

    /// The hosts that have yet to pass a comparison.
    pub fn uncompared(&self) -> impl Iterator<Item = &NodeName> {
        let uncompared = self.iter().filter(|(_, record)| record.due.latest().is_some());
        uncompared.map(|(node, _)| node)
    }

    /// Each outermost `on` has its own first host.
    pub fn begin_rollout(&mut self) {
        self.passes
            .forget(|trial| matches!(trial, Trial::Commands | Trial::Login(_)) || trial.is_watch());
        let marked = self.hosts.values_mut();
        for record in marked.filter(|record| record.was_failing || record.is_unchanged) {
            let record = Rc::make_mut(record);
            record.was_failing = false;
            record.is_unchanged = false;
        }
    }

    /// Remembers a change for the comparison. `is_upgrade`: it is one of `packages`, which ends nothing on purpose.
    pub fn note_change(&mut self, node: &NodeName, command: &CommandLine, is_upgrade: bool) {
        let mut words = command.as_str().split_whitespace();
        if !is_upgrade && words.any(|word| ["disable", "enable", "mask"].contains(&word)) {
            self.entry(node).enablings.push(command.clone());
        }
        let Some(HostRecord { due, .. }) = self.get_mut(node) else {
            return;
        };
        let before_block = due.after_block.as_mut().map(|block| &mut block.baseline);
        for baseline in due.after_take_out.iter_mut().chain(before_block) {
            baseline.has_new_login = false;
            baseline.unused = None;
            if !is_upgrade && command.as_str() != "reboot" {
                baseline.commands.push(command.clone());
            }
        }
    }

    /// A person, or a command that cuts its connection, may switch a host off.
    pub fn allow_silence(&mut self) {
        for watched in self.watched_units() {
            watched.may_be_off = true;
        }
    }

    /// In an outage, services crash for want of their peers. They must be up again afterwards.
    pub fn begin_outage(&mut self) {
        for watched in self.watched_units() {
            watched.is_cold = true;
            if let Subject::Unit(unit) = &mut watched.subject {
                unit.allow_crashes();
            }
        }
    }
}

impl Due {
    /// The host as it was before, for the comparison that is due last. A block counts once a watched command has run.
    pub fn latest(&self) -> Option<&Baseline> {
        let disturbed = self
            .after_block
            .as_ref()
            .filter(|block| !block.commands.is_empty());
        let open = self.after_last_change.as_ref().or(self.after_take_out.as_ref());
        open.or(disturbed.map(|block| &block.baseline))
    }

    /// Forgets the reading before a block, unless a watched command may have disturbed the host.
    pub(super) fn drop_undisturbed(&mut self) {
        self.after_block.take_if(|block| block.commands.is_empty());
    }
}

impl HostRecord {
    pub fn note_unchanged(&mut self) {
        self.due.drop_undisturbed();
        self.is_unchanged = true;
    }

    pub fn note_interrupted(&mut self, units: &[String]) {
        self.interrupted.extend(units.iter().cloned());
    }

    /// A boot sets systemd's counts back. What the run has restarted before must come up again.
    pub fn note_boot(&mut self, now: Duration) {
        self.since_boot = Some(Vec::new());
        self.units.retain(|_, watched| {
            watched.since = now;
            watched.is_cold = true;
            match &mut watched.subject {
                Subject::Unit(unit) => unit.note_boot(),
                Subject::Service(_) => true,
            }
        });
    }

    pub(super) fn note_stops(&mut self, ended: &Ended) {
        if let Some(since_boot) = &mut self.since_boot {
            since_boot.extend(ended.interrupted.iter().cloned());
        }
        for unit in ended.interrupted.iter().chain(&ended.launched) {
            if ended.has(unit, meet) {
                self.stopped.insert(unit.clone());
            } else {
                self.stopped.remove(unit);
            }
        }
    }

    /// Whether a unit belongs to a service that the run has started, and still watches.
    pub(super) fn has_started(&self, name: &str) -> bool {
        let unit = format!("{name}.service");
        self.units.values().any(|watched| {
            matches!(watched.subject, Subject::Service(_)) && watched.units.iter().any(|own| meet(own, &unit))
        })
    }

    /// The block of the host has ended well, so other hosts may judge what it has left.
    pub fn keep_block(&mut self, block: &StepPath) {
        for watched in self.units.values_mut().chain(self.members.values_mut()) {
            watched.is_paused &= !watched.place.path.is_in(block);
        }
    }

    /// The block has failed. Unless that `is_accepted`, the host is still compared, since a `try` may catch the failure.
    pub fn give_up(&mut self, is_accepted: bool) {
        self.due.drop_undisturbed();
        if is_accepted {
            self.due.after_block = None;
        }
        if let Some(block) = &mut self.due.after_block {
            block.is_left = true;
        }
    }

    /// The run goes on without the host, which must not fail it at the end.
    pub fn forget_block(&mut self, block: &StepPath) {
        self.units.retain(|_, watched| !watched.place.path.is_in(block));
        self.forget_members();
        self.due.after_last_change = None;
    }

    pub fn forget_all_units(&mut self) {
        self.units.clear();
        self.forget_members();
    }

    pub(super) fn forget_members(&mut self) {
        self.members.clear();
    }

    /// A service goes down on purpose. The other units of the host stay watched.
    pub(super) fn forget_service(&mut self, plan: &Plan, target: &ServiceTarget) {
        self.members.remove(&target.key());
        let settings = &plan.program.settings;
        let unit = settings.unit(&target.service.module, &target.service.name);
        let keys: Vec<String> = target.one_by_one().iter().map(ServiceTarget::full_key).collect();
        self.units.retain(|_, watched| match &watched.subject {
            Subject::Service(own) if own.is_same_service(target) => {
                !(own.names_all() || target.names_all() || keys.contains(&own.full_key()))
            }
            Subject::Service(_) => true,
            Subject::Unit(_) => {
                !unit.is_some_and(|unit| unit.is_managed_as(watched.name.trim_end_matches(".service")))
            }
        });
    }
}
