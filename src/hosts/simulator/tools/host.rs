//! The ordinary programs of a node, and what a simulated person does with their hands.

use std::time::Duration;

use crate::simulator::fault::Fault;
use crate::simulator::task::{Progress, Task, complain, print, quiet};
use crate::simulator::tools::files;
use crate::simulator::world::{Host, World};
use crate::transport::Outcome;

/// The second at which simulated calendars begin: 2016-01-08 00:00 UTC.
const CALENDAR: u64 = 1_452_211_200;

/// Runs a program of a node.
pub(in crate::simulator) fn run_tool(world: &mut World, task: &Task, name: &str) -> Progress {
    let arguments = task.arguments();
    match name {
        "true" | ":" | "sleep" | "sync" | "export" | "umask" => quiet(0),
        "false" => quiet(1),
        "basename" => print(format!(
            "{}\n",
            arguments
                .first()
                .map_or("", |path| path.rsplit('/').next().unwrap_or(path))
        )),
        "echo" => echo(&arguments),
        "printf" => print(arguments.first().unwrap_or(&"").replace("\\n", "\n")),
        "hostname" => print(format!("{}\n", world.hosts[task.host].name)),
        "whoami" => print("root\n"),
        "id" => print(if arguments == ["-u"] {
            "0\n"
        } else {
            "uid=0(root) gid=0(root) groups=0(root)\n"
        }),
        "uname" => print(if arguments == ["-r"] {
            "2.6.32-042stab111.11\n"
        } else {
            "Linux\n"
        }),
        "uptime" => print(write_uptime(world, task.host)),
        "date" => print(write_date(world, &arguments)),
        "test" => quiet(files::judge(world, task.host, &arguments)),
        "[" => quiet(files::judge(
            world,
            task.host,
            arguments.strip_suffix(&["]"]).unwrap_or(&arguments),
        )),
        "cat" => files::concatenate(world, task.host, &arguments),
        "rm" => files::remove(world, task.host, &arguments),
        "mkdir" => {
            let paths = arguments.iter().filter(|it| !it.starts_with('-'));
            world.hosts[task.host]
                .directories
                .extend(paths.map(|path| (*path).to_owned()));
            quiet(0)
        }
        "touch" => {
            for path in arguments {
                world.hosts[task.host].files.entry(path.to_owned()).or_default();
            }
            quiet(0)
        }
        "kill" => kill(world, task.host, &arguments),
        "pkill" | "killall" => end_named(world, task.host, &arguments),
        "pgrep" | "pidof" => list_pids(world, task.host, &arguments),
        "fuser" => files::list_holders(world, task.host, &arguments),
        "mountpoint" => {
            let path = arguments.last().copied().unwrap_or("");
            quiet(i32::from(!world.is_mounted(task.host, path)))
        }
        "mount" => files::mount(world, task, &arguments),
        "umount" => files::unmount(world, task.host, &arguments),
        "smartctl" => check_disk(world, task.host, &arguments),
        _ if name.starts_with("fsck") || name.starts_with("mkfs") || name == "e2fsck" => {
            work_on_device(world, task.host, name, &arguments)
        }
        "reboot" => reboot(world, task.host, true),
        "poweroff" | "halt" => reboot(world, task.host, false),
        "shutdown" => reboot(world, task.host, arguments.contains(&"-r")),
        "replace-disk" | "replace-ssd" => match arguments.first() {
            Some(path) if world.replace_disk(task.host, path) => quiet(0),
            path => complain(1, format!("{name}: no disk belongs at {}", path.unwrap_or(&"?"))),
        },
        "reinstall" => {
            world.reinstall(task.host);
            quiet(0)
        }
        "simulate" => simulate(world, task.host, &arguments),
        _ => Progress::Unknown,
    }
}

/// How long `sleep` sleeps.
pub(in crate::simulator) fn read_sleep(words: &[String]) -> Duration {
    let text = words.get(1).map_or("0", String::as_str);
    let (number, factor) = match text.strip_suffix(['s', 'm', 'h']) {
        Some(number) if text.ends_with('m') => (number, 60.0),
        Some(number) if text.ends_with('h') => (number, 3_600.0),
        Some(number) => (number, 1.0),
        None => (text, 1.0),
    };
    Duration::try_from_secs_f64(number.parse().unwrap_or(0.0) * factor).unwrap_or_default()
}

fn echo(arguments: &[&str]) -> Progress {
    match arguments.split_first() {
        Some((&"-n", rest)) => print(rest.join(" ")),
        _ => print(format!("{}\n", arguments.join(" "))),
    }
}

fn write_uptime(world: &World, host: usize) -> String {
    let host = &world.hosts[host];
    let up = (world.now - host.booted + host.prior_uptime).as_secs();
    let (days, hours, minutes) = (up / 86_400, up / 3_600 % 24, up / 60 % 60);
    let day = world.now.as_secs() % 86_400;
    let (hour, minute, second) = (day / 3_600, day / 60 % 60, day % 60);
    format!(
        " {hour:02}:{minute:02}:{second:02} up {days} days, {hours:2}:{minutes:02},  1 user,  \
         load average: 0.08, 0.11, 0.09\n"
    )
}

fn write_date(world: &World, arguments: &[&str]) -> String {
    let seconds = world.now.as_secs();
    let format = arguments.iter().find_map(|it| it.strip_prefix('+'));
    let mut text = format!("{}\n", format.unwrap_or("%F %T UTC"));
    for (field, value) in [
        ("%F", "%Y-%m-%d".to_owned()),
        ("%T", "%H:%M:%S".to_owned()),
        ("%s", (CALENDAR + seconds).to_string()),
        ("%Y", "2016".to_owned()),
        ("%m", "01".to_owned()),
        ("%d", format!("{:02}", 8 + seconds / 86_400)),
        ("%H", format!("{:02}", seconds / 3_600 % 24)),
        ("%M", format!("{:02}", seconds / 60 % 60)),
        ("%S", format!("{:02}", seconds % 60)),
    ] {
        text = text.replace(field, &value);
    }
    text
}

/// Whether a signal lets a process go on: it only asks, or has it read its configuration.
fn is_mild(arguments: &[&str]) -> bool {
    let mild = ["-0", "-1", "-10", "-12"];
    let name = |word: &&str| {
        word.trim_start_matches("-s")
            .trim_start_matches('-')
            .trim_start_matches("SIG")
            .to_owned()
    };
    arguments
        .iter()
        .any(|word| mild.contains(word) || ["HUP", "USR1", "USR2"].contains(&name(word).as_str()))
}

fn kill(world: &mut World, host: usize, arguments: &[&str]) -> Progress {
    let is_mild = is_mild(arguments);
    for pid in arguments
        .iter()
        .filter(|it| it.starts_with(|first: char| first.is_ascii_digit()))
    {
        let is_there = pid.parse().is_ok_and(|pid| match is_mild {
            true => world.hosts[host].processes.contains_key(&pid),
            false => world.end_process(host, pid),
        });
        if !is_there {
            return complain(1, format!("sh: kill: ({pid}) - No such process"));
        }
    }
    quiet(0)
}

/// Runs `pkill` or `killall`. Which processes a node has beside those of its services, nobody knows.
fn end_named(world: &mut World, host: usize, arguments: &[&str]) -> Progress {
    let Some(name) = arguments.iter().rfind(|it| !it.starts_with('-')) else {
        return complain(2, "pkill: no matching criteria specified");
    };
    let own = world.units.get(*name).cloned();
    let processes = world.hosts[host].processes.iter();
    let is_meant = |command: &str| command.contains(*name) || own.as_deref() == Some(command);
    let found = processes.filter(|(_, process)| is_meant(&process.command));
    let found: Vec<u32> = found.map(|(pid, _)| *pid).collect();
    if found.is_empty() && !is_mild(arguments) {
        return Progress::Unknown;
    }
    if !is_mild(arguments) {
        for pid in &found {
            world.end_process(host, *pid);
        }
    }
    quiet(i32::from(found.is_empty()))
}

fn list_pids(world: &World, host: usize, arguments: &[&str]) -> Progress {
    let Some(name) = arguments.iter().rfind(|it| !it.starts_with('-')) else {
        return complain(2, "pgrep: no matching criteria specified");
    };
    let is_exact = arguments.contains(&"-x");
    let processes = world.hosts[host].processes.iter();
    let found = processes.filter(|(_, it)| {
        if is_exact {
            it.command == **name
        } else {
            it.command.contains(*name)
        }
    });
    let output: String = found.map(|(pid, _)| format!("{pid}\n")).collect();
    Progress::Done(Outcome::of(i32::from(output.is_empty()), output, String::new()))
}

fn check_disk(world: &World, host: usize, arguments: &[&str]) -> Progress {
    let device = arguments
        .iter()
        .rfind(|it| !it.starts_with('-'))
        .copied()
        .unwrap_or("");
    let whole = device.trim_end_matches(|last: char| last.is_ascii_digit());
    let find = |host: &Host| {
        host.disks
            .iter()
            .find(|disk| disk.device == whole)
            .map(|disk| disk.has_failed)
    };
    let has_failed = match find(&world.hosts[host]) {
        Some(has_failed) => has_failed,
        None if whole == "/dev/sda" => false,
        None => {
            return complain(
                2,
                format!("Smartctl open device: {device} failed: No such device"),
            );
        }
    };
    let word = if has_failed { "FAILED!" } else { "PASSED" };
    let output = format!(
        "=== START OF READ SMART DATA SECTION ===\nSMART overall-health self-assessment test result: {word}\n"
    );
    Progress::Done(Outcome::of(if has_failed { 8 } else { 0 }, output, String::new()))
}

/// Runs `fsck` or `mkfs`, which leave alone what is mounted, or was and is still held.
fn work_on_device(world: &mut World, host: usize, name: &str, arguments: &[&str]) -> Progress {
    let device = arguments.iter().rfind(|it| !it.starts_with('-')).unwrap_or(&"");
    let whole = device.trim_end_matches(|last: char| last.is_ascii_digit());
    let node = &world.hosts[host];
    let Some(disk) = node.disks.iter().find(|disk| disk.device == whole) else {
        if name.starts_with("mkfs") {
            world
                .remembered
                .insert(files::formatted_key(host, device), String::new());
        }
        return Progress::Unknown;
    };
    let holders = node.holders(&disk.mount);
    match (disk.is_mounted, holders.first()) {
        (true, _) => complain(8, format!("{name}: {device} is mounted on {}", disk.mount)),
        (false, Some((_, process))) => complain(
            8,
            format!("{name}: {device} is still in use by {}", process.command),
        ),
        (false, None) if name.starts_with("mkfs") => {
            let mount = disk.mount.clone();
            world.replace_disk(host, &mount);
            if let Some(disk) = world.hosts[host].disk_mut(&mount) {
                disk.is_mounted = false;
            }
            quiet(0)
        }
        (false, None) => print(format!("{device}: clean\n")),
    }
}

pub(super) fn reboot(world: &mut World, host: usize, comes_back: bool) -> Progress {
    world.power_off(host);
    if comes_back {
        world.power_on(host);
    }
    quiet(0)
}

/// Runs `simulate WHAT [NODE]`: what a person does beside the terminal, and what a model has the cluster remember.
fn simulate(world: &mut World, host: usize, arguments: &[&str]) -> Progress {
    match arguments {
        ["set", name, value] => {
            world.remembered.insert((*name).to_owned(), (*value).to_owned());
            return quiet(0);
        }
        ["get", name, otherwise @ ..] => {
            let known = world.remembered.get(*name).cloned();
            return match known.or_else(|| otherwise.first().map(ToString::to_string)) {
                Some(value) => print(format!("{value}\n")),
                None => complain(1, format!("simulate: nothing is remembered as {name}")),
            };
        }
        _ => {}
    }
    let given = arguments.get(1).copied();
    let node = given.unwrap_or(world.hosts[host].name.as_str()).to_owned();
    let here = world.hosts[host].name.clone();
    let fault = match arguments.first().copied() {
        Some("power-off") => Fault::Power { node, on: false },
        Some("power-on") => Fault::Power { node, on: true },
        Some("network-off") => Fault::Network { node, up: false },
        Some("network-on") => Fault::Network { node, up: true },
        Some("storage-network-off") => Fault::StorageNetwork { node, up: false },
        Some("storage-network-on") => Fault::StorageNetwork { node, up: true },
        Some("master") => Fault::Master { node },
        Some("disk-failure") => Fault::DiskFails {
            node: here,
            repository: given.unwrap_or("").to_owned(),
        },
        Some("hold") => Fault::Holder {
            node: here,
            command: arguments.get(2).copied().unwrap_or("bash").to_owned(),
            path: given.unwrap_or("").to_owned(),
        },
        _ => {
            return complain(
                2,
                format!("simulate: nothing is known of `{}`", arguments.join(" ")),
            );
        }
    };
    world.apply_fault(&fault);
    quiet(0)
}
