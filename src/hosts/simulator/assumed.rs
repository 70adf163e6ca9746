//! What the simulator cannot know about a user's hosts, and what a real host would report about a command.

use std::cell::RefCell;
use std::collections::BTreeMap;

use super::SimulatedCluster;
use super::world::World;
use crate::inventory::NodeSet;
use crate::library::OBSERVER_MARK;
use crate::transport::Simulation;

/// Here a file that the simulator lacks really is missing.
const MODELLED_FOLDERS: [&str; 6] = [
    "/tmp/",
    "/var/tmp/",
    "/etc/init.d/",
    "/etc/pstorage/",
    "/pstorage/",
    "/vstorage/",
];

/// The process of each running service of a host.
pub(super) type Processes = BTreeMap<String, u32>;

impl Simulation for SimulatedCluster {
    fn note_not_judged(&self, condition: String) {
        self.world.borrow_mut().passed_over.not_judged.insert(condition);
    }

    fn missing_members(&self, service: &str) -> NodeSet {
        self.world.borrow().missing_members(service)
    }
}

impl SimulatedCluster {
    /// Lets a run assume what this cluster cannot answer.
    pub fn serve(&self, simulation: &RefCell<Option<Box<dyn Simulation>>>) {
        simulation.replace(Some(Box::new(self.clone())));
    }

    pub(super) fn processes(&self, host: usize) -> Processes {
        let world = self.world.borrow();
        let services = world.hosts[host].services.iter();
        let running = services.filter_map(|(name, service)| Some((name.clone(), service.pid?)));
        running.collect()
    }

    pub(super) fn begin_host_watch(&self, host: usize) {
        if let Some(models) = &*self.models.borrow() {
            models.interrupted.borrow_mut().insert(host, Vec::new());
        }
    }

    /// Names the units that a command has ended. Two readings of a real host would show them.
    pub(super) fn end_host_watch(&self, host: usize) -> String {
        let models = self.models.borrow();
        let units = models
            .iter()
            .filter_map(|it| it.interrupted.borrow_mut().remove(&host));
        units
            .flatten()
            .map(|it| format!("{OBSERVER_MARK}interrupted {it}\n"))
            .collect()
    }

    /// The lines with which a real host reports the services that a command has ended or launched.
    pub(super) fn observe(&self, host: usize, before: &Processes) -> String {
        let (after, mut lines) = (self.processes(host), String::new());
        let models = self.models.borrow();
        for service in models.iter().flat_map(|it| it.program.all_services()) {
            let (old, new) = (before.get(&service.name), after.get(&service.name));
            for (word, process) in [("ended", old), ("launched", new)] {
                if process.is_some() && old != new {
                    lines += &format!("{OBSERVER_MARK}{word} {}\n", service.qualified_name());
                }
            }
        }
        lines
    }
}

/// Whether a real host may have a file that the simulated one lacks.
pub(super) fn is_unknown_file(world: &World, host: usize, path: &str) -> bool {
    let is_modelled = MODELLED_FOLDERS.iter().any(|folder| path.starts_with(folder));
    (!is_modelled || world.passed_over.mentions(path))
        && !world.is_directory(host, path)
        && world.read_file(host, path).is_none()
}

/// Makes up a file that is to be fetched, if a real host may have it or an unknown program may have written it.
pub(super) fn assume_file(world: &mut World, host: usize, path: &str) {
    let is_missing = !world.is_directory(host, path) && world.read_file(host, path).is_none();
    if is_unknown_file(world, host, path) || (is_missing && !world.passed_over.not_judged.is_empty()) {
        world.hosts[host].files.insert(path.to_owned(), String::new());
        world.passed_over.not_judged.insert(format!("test -e {path}"));
    }
}

/// Whether a program that the simulator has asks about files, processes, logs or space that only a real host has.
pub(super) fn is_beyond_model(world: &World, host: usize, words: &[String]) -> bool {
    let Some((program, arguments)) = words.split_first() else {
        return false;
    };
    let is_path = |word: &&String| !word.starts_with('-') && word.contains(['/', '.']);
    match program.as_str() {
        "cat" | "test" | "[" | "mountpoint" | "ls" | "stat" | "grep" | "head" | "tail" | "cp" | "mv"
        | "rm" | "umount" => arguments
            .iter()
            .filter(is_path)
            .any(|it| is_unknown_file(world, host, it)),
        "pgrep" | "pidof" => arguments.last().is_some_and(|name| {
            let mut services = world.hosts.iter().flat_map(|host| host.services.keys());
            !services.any(|service| service.contains(name.as_str()))
        }),
        "uname" | "journalctl" => true,
        _ => false,
    }
}
