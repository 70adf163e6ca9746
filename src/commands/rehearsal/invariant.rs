//! What must never come of a run, whatever goes wrong.

use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};
use std::time::Duration;

use super::control_cluster::ControlCluster;
use super::promise::{Promise, broken_now};
use super::promised::Promised;
use crate::simulator::{Inspection, SimulatedCluster};
use crate::transport::Clock;

/// How long after a fault nobody can know of it: the view lags, and what was measured is acted on.
pub(super) const NOTICE: Duration = Duration::from_secs(20);
/// How long what has come of such an act may show itself.
pub(super) const AFTERMATH: Duration = Duration::from_secs(180);

/// What may have changed the cluster since it was looked at last.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    /// Only time.
    Time,
    /// What went wrong by itself.
    Fault,
    /// An act of the runbook, sent at this time.
    Act(Duration),
}

/// How far a run has come.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Progress {
    /// The point of the run that it has come to; 0: none.
    pub point: usize,
    /// How many events it has told.
    pub told: usize,
}

/// A promise that was broken.
#[derive(Debug, Clone)]
pub(super) struct Broken {
    pub promise: Promise,
    /// How far the run had come.
    pub progress: Progress,
    /// What there is to say beside it.
    pub why: String,
    /// The cluster as it is then.
    pub cluster: Inspection,
}

/// Looks at the cluster all along a run.
#[derive(Debug, Clone, Default)]
pub(super) struct Judge {
    /// What is broken now, and not by the runbook.
    excused: BTreeSet<Promise>,
    /// When a majority or replicas were missing last that were excused: clients hang for that.
    excused_at: Option<Duration>,
    /// What is broken now inside an outage.
    lifted: BTreeSet<Promise>,
    reboots: usize,
    last_fault: Option<Duration>,
    /// The cluster as it was after each fault, left alone from there on.
    left_alone: Vec<ControlCluster>,
    /// Which promises of the runbook held when they were asked last.
    held: Vec<bool>,
    /// Which of them have held at any time.
    has_held: Vec<bool>,
    pub broken: Option<Broken>,
}

impl Judge {
    /// Begins with a cluster on which these promises of the runbook hold, or do not yet.
    pub fn new(promised: &[Promised]) -> Judge {
        let held: Vec<bool> = promised.iter().map(|promise| promise.holds_at_first).collect();
        Judge {
            has_held: held.clone(),
            held,
            ..Judge::default()
        }
    }

    /// The promises that have not held at any time.
    pub fn never_held<'p>(&self, promised: &'p [Promised]) -> impl Iterator<Item = &'p str> {
        let all = promised.iter().zip(self.has_held.clone());
        all.filter(|(_, has_held)| !has_held)
            .map(|(promise, _)| promise.guard.as_str())
    }

    /// Hears that something has gone wrong by itself.
    pub fn note_fault(&mut self, cluster: &SimulatedCluster) {
        self.note_time_of_fault(cluster.clock().now());
        self.left_alone.push(ControlCluster::new(cluster));
    }

    /// Hears when something went wrong that is part of a fault which it has heard of.
    pub fn note_time_of_fault(&mut self, at: Duration) {
        self.last_fault = self.last_fault.max(Some(at));
    }

    /// When the last thing went wrong.
    pub fn last_fault(&self) -> Option<Duration> {
        self.last_fault
    }

    /// The cluster as it was after each fault, to see what comes without the run.
    pub fn left_alone(&self) -> &[ControlCluster] {
        &self.left_alone
    }

    /// An outage is over: what was broken in it must be whole again.
    pub fn leave_outage(&mut self) {
        self.lifted.clear();
    }

    /// What was left alone until now is the cluster itself.
    pub fn begin_anew(&mut self, cluster: &SimulatedCluster) {
        if !self.left_alone.is_empty() {
            self.left_alone = vec![ControlCluster::new(cluster)];
        }
    }

    /// Puts into a hash all that it goes by from now on.
    pub fn write_state(&mut self, hasher: &mut impl Hasher, now: Duration) {
        let since = |at: Option<Duration>, limit: Duration| at.map(|at| now.saturating_sub(at).min(limit));
        (&self.excused, &self.lifted, &self.held, self.reboots).hash(hasher);
        since(self.excused_at, AFTERMATH + Duration::from_millis(1)).hash(hasher);
        since(self.last_fault, AFTERMATH).hash(hasher);
        for alone in &mut self.left_alone {
            alone.write_state(hasher, now, !self.held.is_empty());
        }
    }

    /// Looks at the cluster.
    pub fn look(&mut self, cluster: &SimulatedCluster, cause: Cause, is_outage: bool, progress: Progress) {
        let (vitals, now) = (cluster.vitals(), cluster.clock().now());
        let broken = broken_now(&vitals, self.reboots, now);
        self.excused.retain(|promise| broken.contains(promise));
        self.lifted.retain(|promise| broken.contains(promise));
        self.reboots = vitals.watchdog_reboots;
        if self.excused.contains(&Promise::Majority) || self.excused.contains(&Promise::Replicas) {
            self.excused_at = Some(now);
        }
        // Nodes that are rebooted take their servers along.
        let is_rebooted =
            broken.contains(&Promise::Watchdog) && self.is_excused(&Promise::Watchdog, cause, now);
        // Of lost data it is no news that replicas are missing.
        let (lost, others): (Vec<_>, Vec<_>) = broken.into_iter().partition(|it| *it == Promise::Data);
        for promise in lost.into_iter().chain(others) {
            if self.excused.contains(&promise) || self.lifted.contains(&promise) || self.broken.is_some() {
                continue;
            }
            if is_outage && promise.is_lifted_by_outage() {
                self.lifted.insert(promise);
            } else if self.is_excused(&promise, cause, now)
                || (is_rebooted && matches!(promise, Promise::Majority | Promise::Replicas))
            {
                self.excused.insert(promise);
            } else {
                self.broken = Some(Broken {
                    promise,
                    progress,
                    why: String::new(),
                    cluster: cluster.inspect(),
                });
            }
        }
    }

    /// Asks the promises of the runbook, once the view of the cluster has caught up with an act.
    pub fn ask_promises(
        &mut self,
        promised: &[Promised],
        cluster: &SimulatedCluster,
        sent: Duration,
        progress: Progress,
    ) {
        for (index, promise) in promised.iter().enumerate() {
            let why = promise.ask(cluster, NOTICE);
            let held = std::mem::replace(&mut self.held[index], why.is_none());
            self.has_held[index] |= why.is_none();
            let (true, None, Some(why)) = (held, &self.broken, why) else {
                continue;
            };
            let now = cluster.clock().now();
            if !self.is_promise_excused(promise, sent, now) {
                self.broken = Some(Broken {
                    promise: Promise::Stated(promise.guard.clone()),
                    progress,
                    why: match promise.budget_of {
                        Some(_) => format!("{}, but {why}", promise.guard),
                        None => format!("`promise {}`: {why}", promise.guard),
                    },
                    cluster: cluster.inspect(),
                });
            }
        }
    }

    /// Whether what went wrong by itself breaks a promise of the runbook too, or nobody could know of
    /// that yet.
    fn is_promise_excused(&self, promise: &Promised, sent: Duration, now: Duration) -> bool {
        let is_too_soon = self.last_fault.is_some_and(|fault| sent < fault + NOTICE);
        is_too_soon
            || self.is_aftermath(now)
            || self
                .left_alone
                .iter()
                .any(|alone| promise.ask(&alone.at(now), NOTICE).is_some())
    }

    /// Whether what went wrong by itself has broken it, or nobody could know of that yet.
    fn is_excused(&self, promise: &Promise, cause: Cause, now: Duration) -> bool {
        let Some(fault) = self.last_fault else {
            return false;
        };
        match cause {
            Cause::Fault => return true,
            Cause::Act(sent) if sent < fault + NOTICE => return true,
            Cause::Act(_) | Cause::Time => {}
        }
        if matches!(promise, Promise::Clients | Promise::Watchdog) && self.is_aftermath(now) {
            return true;
        }
        let mut alone = self.left_alone.iter();
        alone.any(|alone| alone.breaks(promise, now + NOTICE))
    }

    /// Whether a majority or replicas that were missing without the runbook's fault may still have consequences:
    /// clients hang, and watchdogs reboot their nodes.
    fn is_aftermath(&self, now: Duration) -> bool {
        self.excused_at.is_some_and(|at| now <= at + AFTERMATH)
    }
}
