//! The programs that no unit's state shows: workers under a supervisor or a shell loop, and what `nohup`, `systemd-run` or a
//! one-shot unit has left running.

use std::collections::{BTreeMap, BTreeSet};

use super::control_group::ControlGroup;
use super::{Difference, Differences, HostState, is_usual_daemon};

const LAUNCHES_OF_A_LOOP: usize = 4;
/// The daemons in whose units the programs of others end up.
const LAUNCHERS: [&str; 3] = ["atd", "cron", "ssh"];

#[derive(Debug, Clone)]
pub(super) struct Process {
    pub id: u32,
    /// Whether it has run for ten seconds.
    is_steady: bool,
    /// Whether a shell or a supervisor is its parent.
    is_child: bool,
    group: ControlGroup,
    /// For an interpreter, with its script.
    pub name: String,
}

impl Process {
    pub fn read(words: &[&str]) -> Option<Process> {
        let [id, age, place, group, name @ ..] = words else {
            return None;
        };
        Some(Process {
            id: id.parse().ok()?,
            is_steady: *age == "old",
            is_child: *place == "child",
            group: ControlGroup((*group).to_owned()),
            name: name.join(" "),
        })
    }

    pub fn owner(&self, host: &HostState) -> Option<String> {
        self.group.unit(host)
    }

    /// Its name without versions, which an upgrade changes.
    fn kind(&self) -> Vec<&str> {
        let words = self.name.split(' ');
        Vec::from_iter(words.filter_map(|it| it.split(|it: char| it.is_ascii_digit()).next()))
    }

    /// Whether it should keep running, and the state of its unit would not show that it has ended.
    pub fn is_background_work(&self, host: &HostState) -> bool {
        if !self.is_steady || is_usual_daemon(&self.name) {
            return false;
        }
        let Some(owner) = self.owner(host) else {
            return self.group.is_of_login();
        };
        if is_usual_daemon(owner.rsplit('/').next().unwrap_or(&owner)) {
            return LAUNCHERS.iter().any(|it| owner.starts_with(it));
        }
        // A reading omits a one-shot unit that has finished.
        let Some(unit) = host.unit(&owner) else {
            return true;
        };
        if unit.is_job() || unit.is_starting() || unit.is_on_demand() || unit.runs_others() {
            return false;
        }
        self.is_child || !host.steady_units().any(|it| it.name() == unit.name())
    }
}

pub(super) fn lost_programs(watch: &mut Differences, now: &HostState) -> Vec<Difference> {
    let mut kinds: BTreeMap<_, Vec<&Process>> = BTreeMap::new();
    for program in watch.before.programs.iter().filter(|it| must_run(watch, it, now)) {
        kinds.entry(program.kind()).or_default().push(program);
    }
    let mut found = Vec::new();
    for (kind, needed) in kinds {
        // What did not count before stands in for nothing. A program may move into a unit, though.
        let was_other = |program: &Process| {
            let mut earlier = watch.before.programs.iter();
            earlier.any(|old| {
                old.kind() == kind
                    && !old.is_background_work(watch.before)
                    && old.is_steady
                    && (old.is_child, old.owner(watch.before)) == (program.is_child, program.owner(now))
            })
        };
        let running = now
            .programs
            .iter()
            .filter(|it| it.kind() == kind && !was_other(it));
        let (steady, young): (Vec<_>, Vec<_>) = running.partition(|it| it.is_steady);
        if steady.len() >= needed.len() {
            continue;
        }
        let name = needed[0].name.clone();
        let launches: &mut BTreeSet<u32> = watch.memory.launches.entry(name.clone()).or_default();
        launches.extend(young.iter().map(|it| it.id));
        found.push(if launches.len() >= needed.len() * LAUNCHES_OF_A_LOOP {
            Difference::CrashLoop(name)
        } else if steady.len() + young.len() >= needed.len() {
            Difference::Unsteady(name)
        } else {
            Difference::Program(name)
        });
    }
    found
}

fn must_run(watch: &Differences, program: &Process, now: &HostState) -> bool {
    let before = watch.before;
    if !program.is_background_work(before) || watch.expects_fewer_programs {
        return false;
    }
    if watch.is_excused(&program.name) || program.name.split(' ').any(|it| watch.is_excused(it)) {
        return false;
    }
    let Some(owner) = program.owner(before) else {
        return true;
    };
    match before.steady_units().find(|it| it.name() == owner) {
        // A unit that is down has its own difference.
        Some(unit) => now.runs(&owner) && !watch.is_unit_excused(unit, now),
        None => !watch.is_excused(&owner),
    }
}
