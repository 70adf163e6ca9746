//! Keeps the list of the units that the work has restarted, also if no module knows them.

use std::collections::BTreeSet;
use std::time::Duration;

use super::Watch;
use super::reading::{FirstReading, read};
use super::watched::{Subject, Watched, is_pattern};
use crate::check::meet;
use crate::inventory::NodeName;
use crate::library::{HostState, RestartedUnit};
use crate::plan::ServiceTarget;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::shell::Ended;
use crate::syntax::ServiceAction;

/// The units that a command is about to start, stop or restart.
#[derive(Default)]
pub(in crate::run) struct UnitChange {
    ended: Ended,
    launched: Vec<(String, RestartedUnit)>,
    /// Those of them that had crashed before.
    crashed: Vec<String>,
    as_root: bool,
}

impl Watch<'_> {
    /// A simulated host has only what modules model.
    pub fn sees_units(&self) -> bool {
        !self.plan.inventory.is_simulated && !self.run.is_dry_run()
    }

    fn insert(&self, key: String, watched: Watched) {
        let installation = &self.plan.inventory.installation;
        if let Some(node) = watched.place.node.clone()
            && !watched.units.iter().any(|unit| installation.ignores(unit))
        {
            self.record(&node).units.insert(key, watched);
        }
    }

    pub fn add_unit(&self, context: &ExecutionContext, name: String, unit: RestartedUnit, as_root: bool) {
        let watched = Watched::new(context, name.clone(), Subject::Unit(unit), self.run.now());
        self.insert(name, Watched { as_root, ..watched });
    }

    /// Watches a service that has run since then.
    pub(super) async fn add_service(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        since: Duration,
    ) {
        let Some(node) = context.node() else { return };
        for one in target.one_by_one() {
            let may_be_job = self.run.may_be_job(&one, node);
            let Some(mut watched) = self.watch_of(context, &one, since).await.filter(|_| !may_be_job) else {
                continue;
            };
            let may_have_crashed = self.recall(node, |record| {
                let is_untouched =
                    |touched: &Vec<String>| !touched.iter().any(|unit| watched.units.contains(unit));
                watched.units.iter().any(|unit| record.crashed.contains(unit))
                    || record.since_boot.as_ref().is_some_and(is_untouched)
            });
            watched.is_cold |= may_have_crashed || self.run.has_absence_begun();
            // The status of a service does not tell a new crash from an earlier one, but the count of its unit does.
            if watched.is_cold {
                for unit in watched.units.iter().filter(|unit| !is_pattern(unit)) {
                    self.add_unit(context, unit.clone(), RestartedUnit::unseen(), false);
                }
            }
            self.insert(one.full_key(), watched);
        }
    }

    /// Watches a service that has not come back, in case a `try` catches that and nothing repairs it.
    pub(super) async fn add_failed_service(&self, context: &ExecutionContext, target: &ServiceTarget) {
        self.run.note_failed_return(context, target);
        for one in target.one_by_one() {
            if let Some(mut watched) = self.watch_of(context, &one, self.run.now()).await {
                watched.is_paused = true;
                self.insert(one.full_key(), watched);
            }
        }
    }

    async fn watch_of(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        since: Duration,
    ) -> Option<Watched> {
        if !self.sees_units() || !self.plan.watches_for_crashes(&target.service) {
            return None;
        }
        let stop = self.run.command_of(context, target, ServiceAction::Stop).await?;
        Some(Watched {
            units: Ended::by([stop.as_str()]).interrupted,
            ..Watched::new(context, target.name(), Subject::Service(target.clone()), since)
        })
    }

    /// A service goes down on purpose.
    pub fn forget_service(&self, node: &NodeName, target: &ServiceTarget) {
        if self.sees_units() {
            self.update(node, |record| record.forget_service(self.plan, target));
        }
    }

    /// The same for the units that the command of a service names.
    pub fn forget_units(&self, node: &NodeName, command: &str) {
        if self.sees_units() {
            let ended = Ended::by([command]);
            let mut record = self.record(node);
            record.units.retain(|_, watched| !watched.is_ended_by(&ended));
            record.note_stops(&ended);
        }
    }

    /// Checks the other hosts if a command interrupts a unit, and reads the units that it starts.
    pub(super) async fn before_units(
        &self,
        context: &ExecutionContext,
        ended: Ended,
    ) -> Result<UnitChange, Interrupt> {
        let Some(node) = context.node() else {
            return Ok(UnitChange::default());
        };
        if !ended.interrupted.is_empty() {
            self.run.refuse_beside_broken(context, node).await?;
        }
        if !ended.interrupted.is_empty() || !ended.reloaded.is_empty() {
            self.check_units(context).await?;
        }
        let mut change = UnitChange {
            ended,
            as_root: context.as_root,
            ..UnitChange::default()
        };
        self.read_units(context, node, &mut change).await;
        for watched in self.record(node).units.values_mut() {
            watched.is_paused |= watched.is_ended_by(&change.ended);
        }
        Ok(change)
    }

    async fn read_units(&self, context: &ExecutionContext, node: &NodeName, change: &mut UnitChange) {
        let ended = &change.ended;
        let mut names: Vec<&str> = ended.launched.iter().map(String::as_str).collect();
        // The service of a module has its own watch, but that cannot tell an old crash from a new one.
        let interrupted = ended.interrupted.iter();
        let restarted =
            interrupted.filter(|name| !name.is_empty() && !is_pattern(name) && !ended.has(name, meet));
        for name in restarted.chain(&ended.reloaded) {
            if !names.contains(&name.as_str()) {
                names.push(name);
            }
        }
        let there = context.further("its units");
        let command = HostState::command_for(&names);
        if names.is_empty() || !self.run.may_probe(&there, node, &command) {
            let unseen = ended
                .launched
                .iter()
                .map(|name| (name.clone(), RestartedUnit::unseen()));
            return change.launched.extend(unseen);
        }
        let FirstReading { reply, as_root } = self.read_host(&there, command).await;
        let before = read(&reply).unwrap_or_default();
        change.as_root = as_root;
        let mut record = self.record(node);
        for name in names.into_iter().map(str::to_owned) {
            if ended.launched.contains(&name) {
                let Some(mut unit) = RestartedUnit::before_command(&name, &before) else {
                    continue;
                };
                if record.stopped.contains(&name) {
                    unit.expect_running();
                }
                change.launched.push((name.clone(), unit));
            } else if !ended.interrupted.contains(&name) {
                let unit = RestartedUnit::before_reload(&name, &before);
                change.launched.extend(unit.map(|unit| (name, unit)));
                continue;
            }
            if RestartedUnit::has_crashed(&name, &before) {
                record.crashed.insert(name.clone());
                change.crashed.push(name);
            }
        }
    }

    /// After a failure, only a unit that ran before is watched: a `try` may expect the others to fail.
    pub(super) async fn after_units(
        &self,
        context: &ExecutionContext,
        mut change: UnitChange,
        has_failed: bool,
    ) {
        let Some(node) = context.node() else { return };
        if !change.crashed.is_empty() {
            self.count_crashes(context, node, &mut change).await;
        }
        let ended = &change.ended;
        let earlier = self.keep_earlier_units(node, ended);
        for (name, mut unit) in change.launched {
            if unit.is_reloaded() {
                self.record(node).reloaded.insert(name.clone());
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
                let watched = Watched {
                    as_root: change.as_root,
                    is_paused: has_failed,
                    ..Watched::new(context, name.clone(), Subject::Unit(unit), self.run.now())
                };
                self.insert(name, watched);
            }
        }
    }

    /// Forgets what a command has ended, and returns the plain units that stay watched.
    fn keep_earlier_units(&self, node: &NodeName, ended: &Ended) -> BTreeSet<String> {
        let mut record = self.record(node);
        let mut kept = BTreeSet::new();
        record.units.retain(|_, watched| {
            // A condition may have kept the command from a unit, which then stays under its earlier watch.
            watched.is_paused &= !watched.is_ended_by(ended);
            let is_ended = watched.units.iter().any(|unit| ended.has(unit, meet));
            let Subject::Unit(unit) = &mut watched.subject else {
                return !is_ended;
            };
            if is_ended && !ended.only_disables(&watched.name) {
                return false;
            }
            if is_ended || ended.has_removals {
                unit.allow_end();
            }
            kept.insert(watched.name.clone());
            true
        });
        record.note_stops(ended);
        kept
    }

    /// Reads from which counts the units that had crashed before go on.
    async fn count_crashes(&self, context: &ExecutionContext, node: &NodeName, change: &mut UnitChange) {
        let there = context.further("its crashes");
        let names: Vec<&str> = change.crashed.iter().map(String::as_str).collect();
        let command = HostState::command_for(&names);
        let mut after = HostState::default();
        if self.run.may_probe(&there, node, &command) {
            after = read(&self.probe(&there, command, change.as_root).await).unwrap_or_default();
        }
        for (name, unit) in &mut change.launched {
            if change.crashed.contains(name) {
                unit.count_from(name, &after);
            }
        }
    }
}
