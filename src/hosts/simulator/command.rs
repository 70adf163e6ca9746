//! The table of simulated programs, and how long each takes.

use std::time::Duration;

use super::pstorage::{client_tools, tool};
use super::task::{Progress, Task, print, quiet};
use super::tools::{edits, filters, host, network, packages, services};
use super::world::World;

impl World {
    /// Asks a program how far it has come.
    pub fn ask_program(&mut self, task: &Task) -> Progress {
        let name = task.words.first().map_or("", String::as_str);
        if let Some(script) = name.strip_prefix("/etc/init.d/") {
            let words = ["service".to_owned(), script.to_owned()].into_iter();
            let words = words.chain(task.words.iter().skip(1).cloned()).collect();
            return self.ask_program(&Task {
                words,
                ..task.clone()
            });
        }
        let name = name.rsplit('/').next().unwrap_or(name);
        let is_filter = filters::NAMES.contains(&name);
        if is_filter && !(name == "cat" && task.words.len() > 1) {
            return filters::filter(name, task);
        }
        let cost = cost_of(name, &task.words);
        if task.is_first() {
            return Progress::Wait(cost);
        }
        match name {
            "service" => services::run_service(self, task),
            "systemctl" => services::run_systemctl(self, task),
            "journalctl" => services::run_journalctl(self, task),
            "chkconfig" => services::run_chkconfig(self, task),
            "pstorage" | "vstorage" => tool::run_storage(self, task),
            "pstorage-mount" | "vstorage-mount" => services::run_mount_helper(self, task),
            "shaman" => client_tools::run_shaman(self, task),
            "pstorage-iscsi" | "vstorage-iscsi" => client_tools::run_iscsi(self, task),
            "yum" | "dnf" | "apt" | "apt-get" | "zypper" => packages::run_manager(self, task),
            "rpm" => packages::run_rpm(self, task),
            "simulated-services" => print(self.write_declared()),
            // Whether a name fits one of the patterns in the next word.
            "simulated-match" => match task.arguments()[..] {
                [name, patterns] => quiet(i32::from(
                    !patterns.split_whitespace().any(|it| crate::check::meet(it, name)),
                )),
                _ => Progress::Unknown,
            },
            "ip" | "ifup" | "ifdown" | "ifconfig" => network::run_network(self, task, name),
            "cp" | "mv" | "ln" | "tee" | "truncate" | "chmod" | "chown" | "install" | "rmdir" => {
                edits::edit(self, task, name)
            }
            _ => host::run_tool(self, task, name),
        }
    }
}

/// How long a program takes when nothing holds it up.
fn cost_of(name: &str, words: &[String]) -> Duration {
    let has = |word: &str| words.iter().any(|given| given == word);
    let milliseconds = match name {
        "service" | "systemctl" if has("restart") => 1_500,
        "service" | "systemctl" if has("start") || has("stop") => 2_000,
        "yum" | "dnf" | "apt" | "apt-get" | "zypper" => {
            let changes = ["update", "install", "upgrade", "dist-upgrade"]
                .iter()
                .any(|word| has(word));
            if changes && !packages::is_preview(words) {
                60_000
            } else {
                3_000
            }
        }
        "pstorage" | "vstorage" if has("stat") || has("top") => 50,
        "pstorage" | "vstorage" => 300,
        "smartctl" | "mount" | "umount" | "fuser" => 200,
        "sleep" => return host::read_sleep(words),
        _ => 50,
    };
    Duration::from_millis(milliseconds)
}
