//! `yum`, `apt-get` and `rpm`: which software is installed, and which could be.

use std::fmt::Write;

use crate::simulator::pstorage::metadata::read_version;
use crate::simulator::task::{Progress, Task, print, quiet};
use crate::simulator::world::World;
use crate::transport::Outcome;

/// The packages of the storage.
const PACKAGES: [&str; 5] = [
    "pstorage-chunk-server",
    "pstorage-client",
    "pstorage-ctl",
    "pstorage-libs-shared",
    "pstorage-metadata-server",
];

/// Whether a package manager is only to say what it would do.
pub(in crate::simulator) fn is_preview(words: &[String]) -> bool {
    const OPTIONS: [&str; 5] = [
        "--simulate",
        "--dry-run",
        "--just-print",
        "--no-act",
        "--assumeno",
    ];
    let is_apt = words[0].contains("apt");
    words.iter().any(|word| {
        let letters = word
            .strip_prefix('-')
            .filter(|letters| letters.chars().all(char::is_alphabetic));
        OPTIONS.contains(&word.as_str()) || (is_apt && letters.is_some_and(|letters| letters.contains('s')))
    })
}

/// Runs `yum [-y] update|check-update|install|remove`, and what other package managers call so.
pub(in crate::simulator) fn run_manager(world: &mut World, task: &Task) -> Progress {
    if is_preview(&task.words) {
        return Progress::Unknown;
    }
    let arguments = task.arguments();
    let is_apt = task.words[0].contains("apt");
    let mut words = arguments.iter().filter(|word| !word.starts_with('-'));
    let action = match (words.next().copied().unwrap_or(""), is_apt) {
        ("update", true) => "makecache",
        ("upgrade" | "dist-upgrade" | "full-upgrade" | "distro-sync" | "dup" | "up", _) => "update",
        (action, _) => action,
    };
    let wanted: Vec<&str> = words.copied().collect();
    let installed = read_version(&world.hosts[task.host].installed);
    let is_pending = installed < read_version(&world.available_version)
        && (wanted.is_empty() || wanted.iter().any(|name| PACKAGES.contains(name)));
    let version = world.available_version.clone();
    let is_agreed = is_apt
        || arguments
            .iter()
            .any(|word| matches!(*word, "-y" | "-qy" | "-yq" | "--assumeyes" | "--non-interactive"))
        || task.input.trim_start().starts_with(['y', 'Y']);
    let refused = |list: &str| {
        let output = format!("{list}Is this ok [y/N]: \nExiting on user Command\n");
        Progress::Done(Outcome::of(1, output, String::new()))
    };
    match action {
        "check-update" if !is_pending => quiet(0),
        "check-update" => Progress::Done(Outcome::of(100, list_updates(&version), String::new())),
        "update" if !is_pending => print("No Packages marked for Update\n"),
        "update" if !is_agreed => refused(&list_updates(&version)),
        "update" => {
            let output = format!("{}Complete!\n", list_updates(&version));
            world.hosts[task.host].installed = version;
            print(output)
        }
        "install" => {
            let packages = &world.hosts[task.host].packages;
            let is_there = |name: &&str| PACKAGES.contains(name) || packages.contains(*name);
            if wanted.iter().all(is_there) {
                return print("Nothing to do\n");
            }
            if !is_agreed {
                return refused("");
            }
            let new = wanted.iter().filter(|name| !PACKAGES.contains(name));
            let new: Vec<String> = new.map(ToString::to_string).collect();
            world.hosts[task.host].packages.extend(new);
            print("Complete!\n")
        }
        // Of what was there before, nobody knows what needs it.
        "remove" | "erase" | "purge" => {
            let packages = &mut world.hosts[task.host].packages;
            match !wanted.is_empty() && wanted.iter().all(|name| packages.remove(*name)) {
                true => print("Complete!\n"),
                false => Progress::Unknown,
            }
        }
        "clean" | "makecache" | "refresh" | "autoclean" => quiet(0),
        _ => Progress::Unknown,
    }
}

fn list_updates(version: &str) -> String {
    PACKAGES.iter().fold(String::new(), |mut text, name| {
        let _ = writeln!(
            text,
            "{:<40} {:<20} updates",
            format!("{name}.x86_64"),
            format!("{version}-1")
        );
        text
    })
}

/// Runs `rpm -q [--qf FORMAT] NAME...`.
pub(in crate::simulator) fn run_rpm(world: &mut World, task: &Task) -> Progress {
    if !task
        .arguments()
        .iter()
        .any(|word| word.starts_with("-q") || *word == "--query")
    {
        return Progress::Unknown;
    }
    let version = &world.hosts[task.host].installed;
    let mut format = "%{NAME}-%{VERSION}-%{RELEASE}.x86_64\\n";
    let mut names = Vec::new();
    let arguments = task.arguments();
    let mut rest = arguments.iter();
    while let Some(argument) = rest.next() {
        match *argument {
            "--qf" | "--queryformat" => format = rest.next().copied().unwrap_or(""),
            "-qa" => names.extend(PACKAGES),
            option if option.starts_with('-') => {}
            name => names.push(name),
        }
    }
    let mut outcome = Outcome::of(0, String::new(), String::new());
    for name in names {
        let is_other = world.hosts[task.host].packages.contains(name);
        if !PACKAGES.contains(&name) && !is_other {
            outcome.status += 1;
            let _ = writeln!(outcome.output, "package {name} is not installed");
            continue;
        }
        let line = format
            .replace("%{NAME}", name)
            .replace("%{VERSION}", version)
            .replace("%{RELEASE}", "1");
        outcome.output.push_str(&line.replace("\\n", "\n"));
    }
    Progress::Done(outcome)
}
