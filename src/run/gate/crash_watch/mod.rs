//! Looks again at the units that the work has restarted, also if no module knows them. A service can pass every wait, and
//! crash while the run is on the next host.

mod canary;
mod look;
mod members;
pub(super) mod watched;

use std::cell::RefMut;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::host_reading::{probe, read, read_host};
use crate::check::meet;
use crate::inventory::NodeName;
use crate::library::{HostState, RestartedUnit};
use crate::plan::ServiceTarget;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::shell::Ended;
use crate::syntax::ServiceAction;
pub(crate) use look::CRASH_LOOP;
use watched::{Subject, Watched, WatchedUnits};

/// The units that a command is about to start, stop or restart.
#[derive(Default)]
pub(in crate::run) struct UnitChange {
    ended: Ended,
    launched: Vec<(String, RestartedUnit)>,
    /// Those of them that had crashed before.
    crashed: Vec<String>,
    as_root: bool,
}

pub(in crate::run) struct CrashWatch<'r, 'w>(pub &'r Executor<'w>);

impl CrashWatch<'_, '_> {
    /// A simulated host has only what modules model.
    pub fn applies(&self) -> bool {
        !self.0.plan.inventory.is_simulated && !self.0.is_dry_run()
    }

    fn state(&self) -> RefMut<'_, WatchedUnits> {
        RefMut::map(self.0.state.borrow_mut(), |it| &mut it.gate.watched)
    }

    /// Changes the units of a host, and forgets those for which `keep` says no.
    fn retain(&self, node: &NodeName, keep: impl FnMut(&mut Watched) -> bool) {
        retain_on(&mut self.state().all, node, keep);
    }

    fn insert(&self, key: String, watched: Watched) {
        let installation = &self.0.plan.inventory.installation;
        if let Some(node) = watched.place.node.clone()
            && !watched.units.iter().any(|it| installation.ignores(it))
        {
            self.state().all.insert((node, key), watched);
        }
    }

    /// Whether a unit belongs to a service that the run has started, and still watches.
    pub(super) fn has_started(&self, node: &NodeName, name: &str) -> bool {
        let (unit, mut is_found) = (format!("{name}.service"), false);
        self.retain(node, |it| {
            let is_service = matches!(it.subject, Subject::Service(_));
            is_found |= is_service && it.units.iter().any(|it| crate::check::meet(it, &unit));
            true
        });
        is_found
    }

    pub fn add_unit(&self, context: &ExecutionContext, name: String, unit: RestartedUnit, as_root: bool) {
        let watched = Watched::new(context, name.clone(), Subject::Unit(unit), self.0.now());
        self.insert(name, Watched { as_root, ..watched });
    }

    /// Watches a service that has run since then. One that its `status` has not shown running may be a job.
    pub(super) async fn add_service(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        since: Duration,
    ) {
        let Some(node) = context.node() else { return };
        for one in target.one_by_one() {
            let may_be_job = {
                let state = self.0.state.borrow();
                state.last_seen(&one.full_key(), node) == Some(false)
                    || (state.stopped.was_found(&one, node) && !self.0.plan.declares_unit(&one.service))
            };
            let Some(mut watched) = self.watch_of(context, &one, since).await.filter(|_| !may_be_job) else {
                continue;
            };
            let is_untouched = |since: &Vec<String>| !since.iter().any(|it| watched.units.contains(it));
            let has_crashed = |unit: &String| self.state().crashed.contains(&(node.clone(), unit.clone()));
            watched.is_cold |= watched.units.iter().any(has_crashed);
            watched.is_cold |=
                self.0.absence.has_begun.get() || self.state().booted.get(node).is_some_and(is_untouched);
            // The status of a service does not tell a new crash from an earlier one, but the count of its unit does.
            for unit in watched
                .units
                .iter()
                .filter(|it| watched.is_cold && !is_pattern(it))
            {
                self.add_unit(context, unit.clone(), RestartedUnit::unseen(), false);
            }
            self.insert(one.full_key(), watched);
        }
    }

    /// Watches a service that has not come back, in case a `try` catches that and nothing repairs it.
    pub async fn add_failed_service(&self, context: &ExecutionContext, target: &ServiceTarget) {
        self.0.records().note_failed_return(context, target);
        for one in target.one_by_one() {
            if let Some(watched) = self.watch_of(context, &one, self.0.now()).await {
                self.insert(
                    one.full_key(),
                    Watched {
                        is_paused: true,
                        ..watched
                    },
                );
            }
        }
    }

    async fn watch_of(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        since: Duration,
    ) -> Option<Watched> {
        if !self.applies() || !self.0.plan.watches_for_crashes(&target.service) {
            return None;
        }
        let services = self.0.services();
        let stop = Box::pin(services.action_command(context, target, ServiceAction::Stop))
            .await
            .ok()?;
        Some(Watched {
            units: Ended::by([stop.as_str()]).interrupted,
            ..Watched::new(context, target.name(), Subject::Service(target.clone()), since)
        })
    }

    /// A service goes down on purpose. The other units of its host stay watched.
    pub fn forget_service(&self, node: &NodeName, target: &ServiceTarget) {
        if !self.applies() {
            return;
        }
        self.state().members.remove(&(node.clone(), target.key()));
        let unit = self
            .0
            .plan
            .program
            .settings
            .unit(&target.service.module, &target.service.name);
        let keys = Vec::from_iter(target.one_by_one().iter().map(ServiceTarget::full_key));
        self.retain(node, |watched| match &watched.subject {
            Subject::Service(it) if it.is_same_service(target) => {
                !(it.names_all() || target.names_all() || keys.contains(&it.full_key()))
            }
            Subject::Service(_) => true,
            Subject::Unit(_) => {
                !unit.is_some_and(|it| it.is_managed_as(watched.name.trim_end_matches(".service")))
            }
        });
    }

    /// The same for the units that the command of a service names.
    pub fn forget_units(&self, node: &NodeName, command: &str) {
        if self.applies() {
            let ended = Ended::by([command]);
            self.retain(node, |it| !it.is_ended_by(&ended));
            self.note_stops(node, &ended);
        }
    }

    fn note_stops(&self, node: &NodeName, ended: &Ended) {
        let mut state = self.state();
        if let Some(since_boot) = state.booted.get_mut(node) {
            since_boot.extend(ended.interrupted.iter().cloned());
        }
        for unit in ended.interrupted.iter().chain(&ended.launched) {
            let key = (node.clone(), unit.clone());
            if ended.has(unit, meet) {
                state.stopped.insert(key);
            } else {
                state.stopped.remove(&key);
            }
        }
    }

    /// Checks the other hosts if a command interrupts a unit, and reads the units that it starts.
    pub async fn before_command(
        &self,
        context: &ExecutionContext,
        ended: Ended,
    ) -> Result<UnitChange, Interrupt> {
        let Some(node) = context.node() else {
            return Ok(UnitChange::default());
        };
        if !ended.interrupted.is_empty() {
            self.0.left_hosts().refuse_others(context, node).await?;
        }
        if !ended.interrupted.is_empty() || !ended.reloaded.is_empty() {
            self.check(context).await?;
        }
        let mut change = UnitChange {
            ended,
            launched: Vec::new(),
            crashed: Vec::new(),
            as_root: context.as_root,
        };
        self.read_before(context, node, &mut change).await;
        self.retain(node, |it| {
            it.is_paused |= it.is_ended_by(&change.ended);
            true
        });
        Ok(change)
    }

    async fn read_before(&self, context: &ExecutionContext, node: &NodeName, change: &mut UnitChange) {
        let ended = &change.ended;
        let mut names: Vec<&str> = ended.launched.iter().map(String::as_str).collect();
        // The service of a module has its own watch, but that cannot tell an old crash from a new one.
        let restarted = ended.interrupted.iter();
        let restarted =
            restarted.filter(|name| !name.is_empty() && !is_pattern(name) && !ended.has(name, meet));
        for name in restarted.chain(&ended.reloaded) {
            if !names.contains(&name.as_str()) {
                names.push(name);
            }
        }
        let there = context.further("its units");
        let command = HostState::command_for(&names);
        if names.is_empty() || !self.0.may_probe(&there, node, &command) {
            let unseen = ended
                .launched
                .iter()
                .map(|name| (name.clone(), RestartedUnit::unseen()));
            return change.launched.extend(unseen);
        }
        let (reply, as_root) = read_host(self.0, &there, command).await;
        let before = read(&reply).unwrap_or_default();
        change.as_root = as_root;
        for name in names.into_iter().map(str::to_owned) {
            let key = (node.clone(), name.clone());
            if ended.launched.contains(&name) {
                let Some(mut unit) = RestartedUnit::before_command(&name, &before) else {
                    continue;
                };
                if self.state().stopped.contains(&key) {
                    unit.expect_running();
                }
                change.launched.push((name.clone(), unit));
            } else if !ended.interrupted.contains(&name) {
                let unit = RestartedUnit::before_reload(&name, &before);
                change.launched.extend(unit.map(|unit| (name, unit)));
                continue;
            }
            if RestartedUnit::has_crashed(&name, &before) {
                self.state().crashed.insert(key);
                change.crashed.push(name);
            }
        }
    }

    /// After a failure, only a unit that ran before is watched: a `try` may expect the others to fail.
    pub async fn after_command(&self, context: &ExecutionContext, mut change: UnitChange, has_failed: bool) {
        let Some(node) = context.node() else { return };
        if !change.crashed.is_empty() {
            self.count_crashes(context, node, &mut change).await;
        }
        let (ended, mut earlier) = (&change.ended, BTreeSet::new());
        self.retain(node, |it| {
            // A condition may have kept the command from a unit, which then stays under its earlier watch.
            it.is_paused &= !it.is_ended_by(ended);
            let is_ended = it.units.iter().any(|unit| ended.has(unit, meet));
            let Subject::Unit(unit) = &mut it.subject else {
                return !is_ended;
            };
            if is_ended && !ended.only_disables(&it.name) {
                return false;
            }
            if is_ended || ended.has_removals {
                unit.allow_end();
            }
            earlier.insert(it.name.clone());
            true
        });
        self.note_stops(node, ended);
        for (name, mut unit) in change.launched {
            if unit.is_reloaded() {
                self.state().reloaded.insert((node.clone(), name.clone()));
            }
            if earlier.contains(&name) {
                unit.keep_watching();
            }
            if ended.has(&name, meet) {
                unit.allow_end();
            }
            if context.outage.is_some() {
                unit.allow_crashes();
            }
            if !has_failed || unit.has_run() {
                let watched = Watched::new(context, name.clone(), Subject::Unit(unit), self.0.now());
                self.insert(
                    name,
                    Watched {
                        as_root: change.as_root,
                        is_paused: has_failed,
                        ..watched
                    },
                );
            }
        }
    }

    /// Reads from which counts the units that had crashed before go on.
    async fn count_crashes(&self, context: &ExecutionContext, node: &NodeName, change: &mut UnitChange) {
        let there = context.further("its crashes");
        let names: Vec<&str> = change.crashed.iter().map(String::as_str).collect();
        let command = HostState::command_for(&names);
        let mut after = HostState::default();
        if self.0.may_probe(&there, node, &command) {
            after = read(&probe(self.0, &there, command, change.as_root).await).unwrap_or_default();
        }
        for (name, unit) in &mut change.launched {
            if change.crashed.contains(name) {
                unit.count_from(name, &after);
            }
        }
    }

    /// Whether a unit was running when the run reloaded it.
    pub fn has_reloaded(&self, node: &NodeName, name: &str) -> bool {
        self.state().reloaded.contains(&(node.clone(), name.to_owned()))
    }

    /// A boot sets systemd's counts back. What the run has restarted before must come up again.
    pub fn note_boot(&self, node: &NodeName) {
        let now = self.0.now();
        self.state().booted.insert(node.clone(), Vec::new());
        self.retain(node, |it| {
            (it.since, it.is_cold) = (now, true);
            match &mut it.subject {
                Subject::Unit(unit) => unit.note_boot(),
                Subject::Service(_) => true,
            }
        });
    }

    /// A person, or a command that cuts its connection, may switch a host off.
    pub fn allow_silence(&self) {
        self.state().all.values_mut().for_each(|it| it.may_be_off = true);
    }

    /// In an outage, services crash for want of their peers. They must be up again afterwards.
    pub fn begin_outage(&self) {
        for watched in self.state().all.values_mut() {
            watched.is_cold = true;
            if let Subject::Unit(unit) = &mut watched.subject {
                unit.allow_crashes();
            }
        }
    }

    pub fn forget_host(&self, node: &NodeName) {
        self.retain(node, |_| false);
        self.forget_members(node);
    }

    /// The block of a host has ended well, so other hosts may judge what it has left.
    pub fn end_block(&self, context: &ExecutionContext) {
        let Some(node) = context.node() else { return };
        let resume = |watched: &mut Watched| {
            watched.is_paused &= !watched.place.path.is_in(&context.path);
            true
        };
        self.retain(node, resume);
        retain_on(&mut self.state().members, node, resume);
    }

    /// It has failed, and `tolerating` accepts that.
    pub fn forget_block(&self, context: &ExecutionContext) {
        if let Some(node) = context.node() {
            self.retain(node, |it| !it.place.path.is_in(&context.path));
            self.forget_members(node);
        }
    }
}

fn retain_on(
    all: &mut BTreeMap<(NodeName, String), Watched>,
    node: &NodeName,
    mut keep: impl FnMut(&mut Watched) -> bool,
) {
    let from_host = all
        .range((node.clone(), String::new())..)
        .map(|(key, _)| key.clone());
    let own: Vec<_> = from_host.take_while(|(host, _)| host == node).collect();
    for key in own {
        if !all.get_mut(&key).is_some_and(&mut keep) {
            all.remove(&key);
        }
    }
}

fn is_pattern(unit: &str) -> bool {
    unit.contains(['*', '?', '['])
}
