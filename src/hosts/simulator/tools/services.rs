//! `service`, `chkconfig` and the mount helper, in the manner of RHEL 6.

use std::time::Duration;

use crate::simulator::task::{Progress, Task, complain, print, quiet};
use crate::simulator::tools::host;
use crate::simulator::world::{Host, World, is_modelled, process_of};
use crate::transport::Outcome;

/// How often something that hangs is looked at.
const LOOK_AGAIN: Duration = Duration::from_secs(1);

/// What any host runs beside the cluster's own services; nothing that is simulated hangs on it.
const ORDINARY: [&str; 30] = [
    "atd",
    "auditd",
    "chrony",
    "chronyd",
    "cron",
    "crond",
    "dbus",
    "irqbalance",
    "lldpd",
    "logrotate",
    "lvm2-monitor",
    "node_exporter",
    "nscd",
    "nslcd",
    "ntp",
    "ntpd",
    "postfix",
    "prometheus-node-exporter",
    "rngd",
    "rsyslog",
    "rsyslogd",
    "smartd",
    "snmpd",
    "ssh",
    "sshd",
    "sssd",
    "sysstat",
    "systemd-journald",
    "tuned",
    "zabbix-agent",
];

/// What stands for a service here.
enum Known {
    /// A service of this node, by the name by which the simulation knows it.
    Here(String),
    /// One that other nodes have, or that is not installed.
    Missing,
    /// One of [`ORDINARY`].
    Ordinary,
    Unknown,
}

fn find_service(world: &World, host: usize, name: &str) -> Known {
    let name = name.strip_suffix(".service").unwrap_or(name);
    let own = world.units.get(name).map_or(name, String::as_str);
    let is_on = |host: &Host| host.services.contains_key(own);
    if is_on(&world.hosts[host]) {
        Known::Here(own.to_owned())
    } else if world.hosts.iter().any(is_on) || is_modelled(own) {
        Known::Missing
    } else if ORDINARY.contains(&name) {
        Known::Ordinary
    } else {
        Known::Unknown
    }
}

/// Runs `service NAME ACTION [PATH]`.
pub(in crate::simulator) fn run_service(world: &mut World, task: &Task) -> Progress {
    let arguments = task.arguments();
    let (name, action, path) = match arguments[..] {
        [name, action] => (name, action, None),
        [name, action, path] => (name, action, Some(path)),
        _ => {
            return complain(
                1,
                "Usage: service < option > | --status-all | [ service_name [ command | --full-restart ] ]",
            );
        }
    };
    match find_service(world, task.host, name) {
        Known::Here(name) => manage(world, task, &name, action, path),
        Known::Missing => complain(1, format!("{name}: unrecognized service")),
        Known::Ordinary => run_ordinary(name, action),
        Known::Unknown => Progress::Unknown,
    }
}

/// Runs `journalctl -u UNIT`. A log has one line, which says whether the service runs.
pub(in crate::simulator) fn run_journalctl(world: &World, task: &Task) -> Progress {
    let arguments = task.arguments();
    let units = arguments.windows(2).filter(|it| it[0] == "-u");
    let here = units
        .map(|it| find_service(world, task.host, it[1]))
        .find_map(|it| match it {
            Known::Here(name) => Some(name),
            _ => None,
        });
    here.map_or(Progress::Unknown, |name| {
        let is_running = world.is_service_running(task.host, &name, None);
        print(format!(
            "systemd[1]: {} {name}.service.\n",
            if is_running { "Started" } else { "Stopped" }
        ))
    })
}

/// Who stops the way in or the clock of a host wants something by it that nobody here can judge.
fn run_ordinary(name: &str, action: &str) -> Progress {
    match action {
        "stop" => Progress::Unknown,
        "status" => print(format!("{name} is running...\n")),
        _ => quiet(0),
    }
}

fn manage(world: &mut World, task: &Task, name: &str, action: &str, path: Option<&str>) -> Progress {
    match action {
        "status" => write_status(world, task.host, name, path),
        "stop" => stop(world, task.host, name, path),
        "start" => start(world, task, name, path),
        "restart" if task.stage == 1 => {
            if let refusal @ Progress::Done(Outcome { status: 1.., .. }) = stop(world, task.host, name, path)
            {
                return refusal;
            }
            Progress::Wait(Duration::from_millis(1_500))
        }
        "restart" => start(world, task, name, path),
        "condrestart" | "try-restart"
            if !world.is_service_running(task.host, name, path) && task.stage == 1 =>
        {
            quiet(0)
        }
        "condrestart" | "try-restart" | "reload-or-restart" => manage(world, task, name, "restart", path),
        "reload" | "force-reload" => quiet(0),
        _ => complain(2, format!("Usage: {name} {{start|stop|reload|restart|status}}")),
    }
}

/// Runs `systemctl ACTION NAME...`.
pub(in crate::simulator) fn run_systemctl(world: &mut World, task: &Task) -> Progress {
    let arguments = task.arguments();
    let mut words = arguments.iter().copied().filter(|word| !word.starts_with('-'));
    let Some(action) = words.next() else {
        return Progress::Unknown;
    };
    let units: Vec<&str> = words.collect();
    match action {
        "daemon-reload" | "reset-failed" => return quiet(0),
        "reboot" | "poweroff" | "halt" => {
            return host::reboot(world, task.host, action == "reboot");
        }
        _ if units.is_empty() => return Progress::Unknown,
        _ => {}
    }
    let mut known = Vec::new();
    for unit in units {
        match find_service(world, task.host, unit) {
            Known::Here(name) => known.push(name),
            Known::Missing => return complain(5, format!("Unit {unit} could not be found.")),
            Known::Ordinary if run_ordinary(unit, action) != Progress::Unknown => {}
            Known::Ordinary | Known::Unknown => return Progress::Unknown,
        }
    }
    let is_now = arguments.contains(&"--now");
    let mut result = quiet(0);
    for name in known {
        let next = run_unit(world, task, &name, action, is_now);
        match (&result, &next) {
            (_, Progress::Unknown | Progress::Wait(_)) => result = next,
            (Progress::Done(all), Progress::Done(_)) if all.status == 0 => result = next,
            _ => {}
        }
    }
    result
}

fn run_unit(world: &mut World, task: &Task, name: &str, action: &str, is_now: bool) -> Progress {
    let runs = world.is_service_running(task.host, name, None);
    let Some(service) = world.hosts[task.host].services.get_mut(name) else {
        return Progress::Unknown;
    };
    let told = |holds: bool, yes: &str, no: &str, status: i32| match holds {
        true => print(format!("{yes}\n")),
        false => Progress::Done(Outcome::of(status, format!("{no}\n"), String::new())),
    };
    match action {
        "enable" | "disable" | "mask" | "unmask" => {
            service.is_enabled = matches!(action, "enable" | "unmask");
            match (is_now, action) {
                (true, "enable") => manage(world, task, name, "start", None),
                (true, _) => manage(world, task, name, "stop", None),
                (false, _) => quiet(0),
            }
        }
        "is-active" => told(runs, "active", "inactive", 3),
        "is-failed" => told(!runs && service.is_broken, "failed", "inactive", 1),
        "is-enabled" => told(service.is_enabled, "enabled", "disabled", 1),
        "start" | "stop" | "restart" | "status" | "reload" | "try-restart" | "reload-or-restart" => {
            manage(world, task, name, action, None)
        }
        _ => Progress::Unknown,
    }
}

fn write_status(world: &World, host: usize, name: &str, path: Option<&str>) -> Progress {
    let process = process_of(name);
    let pids: Vec<String> = world
        .service_pids(host, name, path)
        .iter()
        .map(u32::to_string)
        .collect();
    if world.is_service_running(host, name, path) {
        return print(format!("{process} (pid {}) is running...\n", pids.join(" ")));
    }
    let text = if pids.is_empty() {
        format!("{process} is stopped\n")
    } else {
        format!(
            "{process} (pid {}) is running, but not for every repository\n",
            pids.join(" ")
        )
    };
    Progress::Done(Outcome::of(3, text, String::new()))
}

fn stop(world: &mut World, host: usize, name: &str, path: Option<&str>) -> Progress {
    if name == "pstorage-fs" {
        let mount = world.cluster_mount();
        if world.hosts[host].has_cluster_mount && !world.hosts[host].holders(&mount).is_empty() {
            return Progress::Done(Outcome::of(
                1,
                format!("Stopping {name}: [FAILED]\n"),
                format!("umount: {mount}: target is busy.\n"),
            ));
        }
    }
    world.stop_service(host, name, path);
    print(format!("Stopping {name}: [  OK  ]\n"))
}

fn start(world: &mut World, task: &Task, name: &str, path: Option<&str>) -> Progress {
    let is_stuck = !world.has_master() && world.is_on_storage(task.host);
    if name == "pstorage-fs" && is_stuck && !world.is_service_running(task.host, name, None) {
        return Progress::Wait(LOOK_AGAIN);
    }
    match world.start_service(task.host, name, path) {
        Ok(()) => print(format!("Starting {name}: [  OK  ]\n")),
        Err(why) => Progress::Done(Outcome::of(
            1,
            format!("Starting {name}: [FAILED]\n"),
            format!("{why}\n"),
        )),
    }
}

/// Runs `chkconfig NAME on|off`.
pub(in crate::simulator) fn run_chkconfig(world: &mut World, task: &Task) -> Progress {
    let arguments = task.arguments();
    let services = &mut world.hosts[task.host].services;
    let Some(service) = arguments.first().and_then(|name| services.get_mut(*name)) else {
        return complain(
            1,
            "error reading information on service: No such file or directory",
        );
    };
    match arguments.get(1) {
        Some(&"on") => service.is_enabled = true,
        Some(&"off") => service.is_enabled = false,
        None => return quiet(i32::from(!service.is_enabled)),
        Some(_) => return Progress::Unknown,
    }
    quiet(0)
}

/// Runs `pstorage-mount -c CLUSTER PATH`.
pub(in crate::simulator) fn run_mount_helper(world: &mut World, task: &Task) -> Progress {
    let (name, mount) = (world.settings.name.clone(), world.cluster_mount());
    let arguments = task.arguments();
    if !arguments.contains(&name.as_str()) || !arguments.contains(&mount.as_str()) {
        return complain(1, "pstorage-mount: Invalid parameters");
    }
    start(world, task, "pstorage-fs", None)
}
