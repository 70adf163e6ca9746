//! What a host has lost since an earlier reading.
//!
//! What was there and is gone is a difference, unless there is evidence that the runbook has ended it, or that it comes
//! and goes by itself.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::{HostState, Unit, lost_parts};

const NO_LONGER_RUNS: &str = "no longer runs";

/// For how many seconds a service that has started must stay up.
const STEADY: u64 = 10;
/// The same after a crash.
const STEADY_AFTER_CRASH: u64 = 30;
/// So many crashes during one watch are a loop.
const LOOP: u64 = 3;

/// Each has the name of its unit, program, port, mount, address, link, route or rule.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Difference {
    Failed(String),
    CrashLoop(String),
    /// The work has scheduled one, which no guard would see.
    Shutdown,
    Stopped(String),
    NotFound(String),
    Program(String),
    Starting(String),
    /// It runs, but has not yet for long enough.
    Unsteady(String),
    Mount(String),
    ReadOnly(String),
    Full(String),
    Port(String),
    Address(String),
    Lease(String),
    Route(String),
    Rule(String),
}

impl Difference {
    pub fn unit(&self) -> Option<&str> {
        use Difference::{CrashLoop, Failed, NotFound, Starting, Stopped, Unsteady};
        match self {
            Failed(unit) | CrashLoop(unit) | Stopped(unit) | NotFound(unit) | Starting(unit)
            | Unsteady(unit) => Some(unit),
            _ => None,
        }
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Difference::Failed(unit) => write!(out, "{unit} has failed"),
            Difference::CrashLoop(unit) => write!(out, "{unit} keeps crashing"),
            Difference::Shutdown => write!(out, "a shutdown is scheduled; `shutdown -c` cancels it"),
            Difference::Stopped(name) | Difference::Program(name) => {
                write!(out, "{name} {}", NO_LONGER_RUNS)
            }
            Difference::NotFound(unit) => write!(
                out,
                "{unit} {}, and its unit file is missing or masked",
                NO_LONGER_RUNS
            ),
            Difference::Starting(unit) => write!(out, "{unit} has not finished starting"),
            Difference::Unsteady(unit) => write!(out, "{unit} has only just started"),
            Difference::Mount(path) => write!(out, "{path} is not mounted"),
            Difference::ReadOnly(path) => write!(out, "{path} is mounted read-only"),
            Difference::Full(path) => write!(out, "the file system {path} is full"),
            Difference::Port(port) => write!(out, "nothing listens on {port}"),
            Difference::Address(address) => write!(out, "no host has the address {address}"),
            Difference::Lease(link) => write!(out, "{link} has no address"),
            Difference::Route(route) => write!(out, "the route to {route} is gone"),
            Difference::Rule(rule) => write!(out, "the routing rule `{rule}` is gone"),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Excuse {
    /// The runbook has ended it. For a unit, that holds until anything starts it again, such as a boot or a script.
    Ended,
    Ignored,
}

/// Compares readings with an earlier one, and remembers them to find crash loops.
pub struct Differences<'w> {
    pub(super) before: &'w HostState,
    /// Why something of this name does not count.
    excuse: &'w dyn Fn(&str) -> Option<Excuse>,
    /// Whether the runbook has ended a container or a process, whose ports no unit tells.
    pub expects_fewer_ports: bool,
    /// Whether it has ended something that is no unit, such as a worker by the name that its supervisor has for it.
    pub expects_fewer_programs: bool,
    /// Whether the runbook has removed a package.
    pub expects_removals: bool,
    pub(super) memory: Memory,
}

/// What the earlier looks have shown.
#[derive(Default)]
pub(super) struct Memory {
    first_restarts: BTreeMap<String, u64>,
    /// The last start of each unit, and the uptime at which that was first seen.
    starts: BTreeMap<String, (Option<u64>, u64)>,
    /// The young processes that each program has had.
    pub(super) launches: BTreeMap<String, BTreeSet<u32>>,
}

impl<'w> Differences<'w> {
    pub fn new(before: &'w HostState, excuse: &'w dyn Fn(&str) -> Option<Excuse>) -> Differences<'w> {
        Differences {
            before,
            excuse,
            expects_fewer_ports: false,
            expects_fewer_programs: false,
            expects_removals: false,
            memory: Memory::default(),
        }
    }

    /// The differences, the gravest first. The caller must look for a missing address on the other hosts.
    pub fn look(&mut self, now: &HostState) -> Vec<Difference> {
        let before = self.before.completed_from(now);
        let mut completed = Differences {
            before: &before,
            memory: std::mem::take(&mut self.memory),
            ..*self
        };
        let found = completed.compare(now);
        self.memory = completed.memory;
        found
    }

    fn compare(&mut self, now: &HostState) -> Vec<Difference> {
        let before = self.before;
        let mut found = Vec::new();
        for unit in before.lasting_units() {
            if !self.is_unit_excused(unit, now) {
                found.extend(self.judge_service(unit, now));
            }
        }
        let was_unwell = |name| {
            let unit = before.unit(name);
            unit.is_some_and(|it| {
                it.has_failed() || (it.restarts() > 0 && !before.services().any(|it| it.name() == name))
            })
        };
        let failed = now
            .units
            .iter()
            .filter(|it| it.has_failed() && it.is_lasting() && before.can_show(it));
        let failed = failed.filter(|it| !was_unwell(it.name()) && !self.is_unit_excused(it, now));
        found.extend(failed.map(|it| Difference::Failed(it.name().to_owned())));
        found.extend((now.is_shutdown_due && !before.is_shutdown_due).then_some(Difference::Shutdown));
        found.extend(lost_parts(self, now));
        found.sort();
        found.dedup();
        found
    }

    /// Whether its own condition has kept an enabled unit from starting in a new boot.
    fn is_skipped(&self, unit: &Unit, now: &HostState) -> bool {
        // Without a test, the result is "no" as well.
        let is_refused =
            unit.get("ConditionResult") == "no" && unit.get("ConditionTimestampMonotonic") != "0";
        is_refused && now.boot != self.before.boot && unit.is_enabled() && unit.is_untried()
    }

    /// The enabled units that the runbook has ended, or that a boot has skipped.
    pub fn left_stopped(&self, now: &HostState) -> Vec<&str> {
        let units = self.before.lasting_units().filter(|was| {
            now.unit(was.name()).is_some_and(|it| {
                let is_ended = (self.excuse)(was.name()) == Some(Excuse::Ended);
                (is_ended || self.is_skipped(it, now)) && it.is_enabled() && !it.runs() && !it.is_on_demand()
            })
        });
        units.map(Unit::short_name).collect()
    }

    pub(super) fn is_excused(&self, name: &str) -> bool {
        (self.excuse)(name).is_some()
    }

    /// A unit goes down with those that it needs.
    pub(super) fn is_unit_excused(&self, unit: &Unit, now: &HostState) -> bool {
        if self.expects_removals
            && unit.is_of_package()
            && now.unit(unit.name()).is_some_and(Unit::is_missing)
        {
            return true;
        }
        // `systemctl --user` names a unit without its user.
        let own_name = unit.name().rsplit('/').next();
        let excuse = unit
            .needed()
            .chain(unit.list("Names"))
            .chain([unit.name()])
            .chain(own_name)
            .filter_map(self.excuse)
            .max();
        let launch = |state: &HostState| {
            let time = state
                .unit(unit.name())
                .map(|it| it.get("InactiveExitTimestampMonotonic").to_owned());
            (
                state.boot.clone(),
                time.filter(|it| !matches!(it.as_str(), "" | "0")),
            )
        };
        let is_started_again = launch(now).1.is_some()
            && launch(now) != launch(self.before)
            && now
                .unit(unit.name())
                .is_some_and(|it| it.get("ActiveState") != "inactive");
        excuse == Some(Excuse::Ignored) || (excuse.is_some() && !is_started_again)
    }

    fn judge_service(&mut self, was: &Unit, now: &HostState) -> Option<Difference> {
        let name = was.name().to_owned();
        let Some(unit) = now.unit(&name) else {
            return Some(Difference::Stopped(name));
        };
        let first = *self
            .memory
            .first_restarts
            .entry(name.clone())
            .or_insert(unit.restarts());
        if unit.restarts() >= first + LOOP {
            return Some(Difference::CrashLoop(name));
        }
        if !unit.runs() {
            return match () {
                () if unit.has_failed() => Some(Difference::Failed(name)),
                () if unit.is_starting() => Some(Difference::Starting(name)),
                () if unit.is_missing() => Some(Difference::NotFound(name)),
                () if was.is_on_demand() || self.is_skipped(unit, now) => None,
                () => Some(Difference::Stopped(name)),
            };
        }
        let is_same_boot = now.boot == self.before.boot;
        let has_crashed = unit.restarts() > 0 && (!is_same_boot || unit.restarts() != was.restarts());
        // Each login starts some of those on demand.
        let is_routine = was.is_on_demand() && !was.is_behind_socket() && !has_crashed;
        if (is_same_boot && unit.started() == was.started()) || is_routine || !was.is_service() {
            return None;
        }
        let seen = self
            .memory
            .starts
            .entry(name.clone())
            .or_insert((unit.started(), now.uptime));
        if seen.0 != unit.started() {
            *seen = (unit.started(), now.uptime);
        }
        let age = unit.age(now.uptime).unwrap_or(now.uptime.saturating_sub(seen.1));
        (age < if has_crashed { STEADY_AFTER_CRASH } else { STEADY }).then_some(Difference::Unsteady(name))
    }
}
