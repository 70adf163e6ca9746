//! What a command has restarted or ended on its host, and how the host was before that.

use super::{HostState, Port, Process, Unit, is_usual_daemon};

/// The observer's lines: `unit NAME`, with `young` if it had run for less than a minute, and `program` and `port` as in a reading.
#[derive(Debug, Default)]
pub(crate) struct HostChanges {
    pub lost: Vec<String>,
    pub new: Vec<String>,
}

impl HostChanges {
    /// The units that have ended, besides those of the operating system, and whether each was young.
    pub fn units(&self) -> impl Iterator<Item = (&str, bool)> {
        let units = self.lost.iter().filter_map(|it| it.strip_prefix("unit "));
        let units = units.map(|it| it.split_once(' ').map_or((it, false), |(name, _)| (name, true)));
        let is_of_login = |name: &str| name.starts_with("user@") || name.starts_with("user-runtime-dir@");
        units.filter(move |(name, _)| {
            let own_name = name.rsplit('/').next().unwrap_or(name);
            !is_usual_daemon(own_name) && !is_of_login(name)
        })
    }

    /// All that may belong to an application, as far as the observer can tell.
    pub fn names(&self) -> Vec<String> {
        let units = self
            .units()
            .map(|(name, _)| name.trim_end_matches(".service").to_owned());
        let mut names = Vec::from_iter(units.chain(ports_of(&self.lost).iter().map(Port::name)));
        let unknown_host = HostState::default();
        let programs = programs_of(&self.lost).filter(|it| it.is_background_work(&unknown_host));
        if names.is_empty() {
            names.extend(programs.map(|it| it.name));
        }
        names
    }

    /// The host before the command, as far as the command has changed it, and the names of what it has ended. A full reading
    /// before each command would take longer than most commands, so this takes all else from the reading after it.
    pub fn reconstruct(&self, now: &HostState) -> (HostState, Vec<String>) {
        let mut before = HostState {
            mounts: Default::default(),
            network: Default::default(),
            ..now.clone()
        };
        let mut names = Vec::new();
        for (name, was_young) in self.units() {
            let Some(unit) = before.units.iter_mut().find(|it| it.name() == name) else {
                continue;
            };
            let was_in_crash_loop = was_young && unit.restarts() > 2;
            if unit.is_lasting() && unit.get("Type") != "oneshot" && !was_in_crash_loop {
                // One that a socket or D-Bus starts may end when it is idle.
                if !unit.is_on_demand() || unit.is_behind_socket() {
                    names.push(unit.short_name().to_owned());
                }
                unit.set_running();
            }
        }
        let started = Vec::from_iter(programs_of(&self.new).map(|it| it.id));
        before.programs.retain(|it| !started.contains(&it.id));
        for program in programs_of(&self.lost) {
            let is_of_named_unit = program
                .owner(&before)
                .is_some_and(|it| names.contains(&it.replace(".service", "")));
            if program.is_background_work(&before) && !is_of_named_unit {
                names.push(program.name.clone());
            }
            before.programs.push(program);
        }
        let (mut lost, new) = (ports_of(&self.lost), ports_of(&self.new));
        lost.retain(|it| it.is_of_application(&before) && !it.may_be_client(now));
        for port in &lost {
            if port
                .owner(&before)
                .is_none_or(|it| !names.contains(&it.replace(".service", "")))
            {
                names.push(port.name());
            }
        }
        before
            .ports
            .retain(|it| new.iter().all(|other| other.name() != it.name()));
        // Older kernels do not name the owner of a socket, so a port that the kernel has chosen is known only by its successor.
        let mut successors = new.iter().filter(|it| it.may_be_random(now));
        lost.retain(|it| {
            it.owner(&before).is_some() || !it.may_be_random(now) || successors.next().is_none()
        });
        before.ports.extend(lost);
        names.sort();
        names.dedup();
        (before, names)
    }
}

fn ports_of(lines: &[String]) -> Vec<Port> {
    let ports = lines.iter().filter_map(|it| it.strip_prefix("port "));
    ports
        .filter_map(|it| Port::read(&Vec::from_iter(it.split_whitespace())))
        .collect()
}

fn programs_of(lines: &[String]) -> impl Iterator<Item = Process> {
    let programs = lines.iter().filter_map(|it| it.strip_prefix("program "));
    programs.filter_map(|it| Process::read(&Vec::from_iter(it.split_whitespace())))
}

impl Unit {
    fn set_running(&mut self) {
        for (property, value) in [
            ("ActiveState", "active"),
            ("SubState", "running"),
            ("ActiveEnterTimestampMonotonic", "0"),
            ("InactiveExitTimestampMonotonic", "0"),
            ("NRestarts", "0"),
            ("Job", ""),
        ] {
            self.0.insert(property.to_owned(), value.to_owned());
        }
    }
}
