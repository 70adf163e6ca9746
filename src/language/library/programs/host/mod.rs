//! What any host runs, whether or not a module knows it: units, programs, listening sockets, mounts, addresses and routes.

mod control_group;
mod difference;
mod disturbed;
mod glance;
mod mounts;
mod network;
mod ports;
mod processes;
mod restarted;
mod sockets;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::LazyLock;

pub use difference::{Difference, Differences, Excuse};
use mounts::Mount;
use network::Network;
use ports::Port;
use processes::Process;
pub use restarted::{Health, RestartedUnit};
use sockets::Socket;

use super::without_comments;
use crate::value::{CommandLine, quote};

/// Defines the shell functions that show units.
pub(crate) static UNITS_PROGRAM: LazyLock<String> =
    LazyLock::new(|| without_comments(include_str!("../shell/units.sh")));
pub(crate) static HOST_PROGRAM: LazyLock<String> = LazyLock::new(|| {
    without_comments(concat!(
        include_str!("../shell/stamps.sh"),
        include_str!("../shell/programs.sh"),
        include_str!("../shell/sockets.sh"),
        include_str!("../shell/mounts.sh"),
        include_str!("../shell/network.sh"),
        include_str!("../shell/flaws.sh"),
        include_str!("../shell/host.sh")
    ))
});
/// Prints a line `inhibitor WHO (WHY)` for each lock against a shutdown, and `stopped UNIT` for what a boot will start.
pub static BEFORE_REBOOT_PROGRAM: LazyLock<String> =
    LazyLock::new(|| without_comments(include_str!("../shell/before_reboot.sh")));

/// Prints the programs that install updates by themselves.
pub static AUTOMATIC_UPDATES_PROGRAM: LazyLock<String> =
    LazyLock::new(|| without_comments(include_str!("../shell/automatic_updates.sh")));

/// The first line of the command that reads a host. A resume recognises the readings of every release by it.
pub const READS_HOST: &str = ": read the state of the host\n";

/// The daemons of an operating system. Nobody expects a module for them.
const USUAL_DAEMONS: &str = "systemd- dbus ssh cron atd rsyslog syslog chrony ntp polkit NetworkManager ModemManager \
    wpa_supplicant auditd irqbalance tuned udisks unattended-upgrades packagekit rpcbind rpc- gssproxy multipathd \
    lvm2 smart smartmontools ntpsec ntpdate cronie mdmonitor qemu-guest-agent snapd firewalld sssd nscd exim postfix rngd acpid";

/// One reading of a host.
#[derive(Debug, Clone, Default)]
pub struct HostState {
    /// As the host printed it.
    pub text: String,
    boot: String,
    /// In seconds.
    uptime: u64,
    /// What `systemctl is-system-running` says; `None` if systemd cannot be asked.
    system: Option<String>,
    units: Vec<Unit>,
    programs: Vec<Process>,
    ports: Vec<Port>,
    /// The name of each port with the inode of a socket on it. A server that starts again has new ones.
    listeners: BTreeSet<(String, String)>,
    sockets: Vec<Socket>,
    ephemeral: Option<RangeInclusive<u16>>,
    mounts: BTreeMap<String, Mount>,
    /// The mount points of local file systems with less than 10 MB left.
    full: Vec<String>,
    network: Network,
    /// The users whose services run without a login, by their ids.
    lingering: BTreeMap<String, String>,
    /// Whether `shutdown` has scheduled a reboot or a power-off.
    is_shutdown_due: bool,
    /// `None` if the reading has not looked for any: it lacked root, or is from a release up to 0.4.
    flaws: Option<Vec<Flaw>>,
    /// What services have lately written, as `PATH:UID`.
    written: Vec<String>,
    /// Of the files on which a slow test or a login depends, by topic. Only a glance has them.
    stamps: BTreeMap<String, String>,
}

/// A fault that has not stopped anything yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Flaw {
    /// Of its server, unit or file.
    pub name: String,
    pub text: String,
}

/// The properties of a unit that `systemctl show` has given a value.
#[derive(Debug, Clone)]
struct Unit(BTreeMap<String, String>);

impl HostState {
    /// The command that reads every detail of a host.
    pub fn command() -> CommandLine {
        write_command(READS_HOST, "every_detail=yes", None)
    }

    /// The command that asks only for the details which a later glance could not get any more.
    pub fn glance_command() -> CommandLine {
        write_command(READS_HOST, "", None)
    }

    /// The command that reads a host again, as closely as this reading has.
    pub fn command_again(&self) -> CommandLine {
        write_command(READS_HOST, "", Some(self))
    }

    /// A glance at what runs and listens.
    pub fn brief_command(earlier: Option<&HostState>) -> CommandLine {
        write_command(": look at what runs\n", "only_what_runs=yes", earlier)
    }

    /// The same with the details of every unit that is not systemd's own.
    pub fn applications_command() -> CommandLine {
        write_command(
            ": look at the applications\n",
            "only_what_runs=yes of_applications=yes",
            None,
        )
    }

    /// The command that prints the id of the current start of each of these units, if it runs.
    pub fn starts_command(units: &[String]) -> CommandLine {
        let link = |unit: &String| {
            format!(
                "/run/systemd/units/invocation:{}.service",
                unit.trim_end_matches(".service")
            )
        };
        let links: String = units
            .iter()
            .map(|unit| format!(" {}", quote(&link(unit))))
            .collect();
        CommandLine::from_quoted(format!(": look at starts\nreadlink{links}"))
    }

    /// The command that reads only these units.
    pub fn command_for(units: &[&str]) -> CommandLine {
        let names: String = units.iter().map(|it| format!(" {}", quote(it))).collect();
        CommandLine::from_quoted(format!(
            ": look at units\n{}these_units{names}\necho end",
            *UNITS_PROGRAM
        ))
    }

    /// `None` unless the output is complete.
    pub fn read(output: &str) -> Option<HostState> {
        let mut state = HostState {
            text: output.to_owned(),
            ..HostState::default()
        };
        for line in output.trim_end().strip_suffix("\nend")?.lines() {
            if let Some(properties) = line.strip_prefix("unit ") {
                let pairs = properties.split('\t').filter_map(|it| it.split_once('='));
                state.add_unit(Unit(
                    pairs.map(|(key, value)| (key.into(), value.into())).collect(),
                ));
                continue;
            }
            match Vec::from_iter(line.split_whitespace())[..] {
                ["boot", id, uptime] => (state.boot, state.uptime) = (id.to_owned(), uptime.parse().ok()?),
                ["systemd", ref words @ ..] => state.system = Some(words.concat()),
                ["ephemeral", low, high] => state.ephemeral = Some(low.parse().ok()?..=high.parse().ok()?),
                ["full", path] => state.full.push(path.to_owned()),
                ["flaws"] => state.flaws = Some(Vec::new()),
                ["flaw", name, ref words @ ..] => state.flaws.as_mut()?.push(Flaw {
                    name: name.to_owned(),
                    text: words.join(" "),
                }),
                ["written", path] => state.written.push(path.to_owned()),
                ["stamp", topic, stamp] => _ = state.stamps.insert(topic.into(), stamp.into()),
                ["shutdown"] => state.is_shutdown_due = true,
                ["linger", id, user] => _ = state.lingering.insert(id.into(), user.into()),
                ["port", ref words @ ..] => state.ports.extend(Port::read(words)),
                ["listener", port, inode] => _ = state.listeners.insert((port.into(), inode.into())),
                ["program", ref words @ ..] => state.programs.extend(Process::read(words)),
                [kind @ ("socket" | "unlinked"), path, ref group @ ..] => {
                    state
                        .sockets
                        .push(Socket::new(path, kind == "socket", group.concat()));
                }
                ["mount", ref words @ ..] => state.mounts.extend(Mount::read(words)),
                ref words => state.network.read(words),
            }
        }
        Some(state)
    }

    /// The services, sockets and timers that run, and that no boot would start.
    pub fn started_by_hand(&self) -> impl Iterator<Item = &str> {
        self.steady_units()
            .filter(|it| it.is_started_by_hand())
            .map(Unit::name)
    }

    /// Those of them that somebody could enable.
    pub fn not_enabled(&self) -> Vec<&str> {
        let units = self.steady_units().filter(|it| it.is_started_by_hand());
        units
            .filter(|unit| !unit.is_brief() && unit.get("UnitFileState") != "static" && !unit.is_enabled())
            .map(Unit::short_name)
            .collect()
    }

    /// The units that a boot should start, or else the run.
    pub fn due_after_boot(&self) -> impl Iterator<Item = &str> {
        let units = self.steady_units().filter(|it| {
            it.is_started_by_hand() || (it.is_enabled() && !it.is_on_demand() && !it.is_of_user())
        });
        units.map(Unit::name)
    }

    /// Whether a boot has left one of the earlier reading's units to the run.
    pub fn has_left_out(&self, name: &str, before: &HostState) -> bool {
        let before = before.completed_from(self);
        if before.started_by_hand().any(|unit| unit == name) {
            return !self.runs(name);
        }
        // A unit that somebody has disabled would be missing after each later boot.
        before.due_after_boot().any(|unit| unit == name)
            && self
                .unit(name)
                .is_some_and(|unit| unit.is_untried() && unit.is_enabled())
    }

    /// The services that run, besides those of the operating system.
    pub fn applications(&self) -> impl Iterator<Item = &str> {
        let units = self.services().filter(|it| !it.is_on_demand() || it.is_enabled());
        units.filter(|it| !it.is_usual()).map(Unit::short_name)
    }

    /// The applications that run, and that a socket would start.
    pub fn behind_sockets(&self) -> impl Iterator<Item = &str> {
        self.services().filter(|it| it.is_behind_socket()).map(Unit::name)
    }

    pub fn failed(&self) -> Vec<&str> {
        let units = self.units.iter().filter(|it| it.has_failed() && it.is_lasting());
        units.map(Unit::short_name).collect()
    }

    /// The services that have started again since an earlier reading.
    pub fn restarted_since(
        &self,
        before: &HostState,
    ) -> impl Iterator<Item = (String, RestartedUnit)> + use<> {
        let before = before.completed_from(self);
        // Each login starts some of those on demand.
        let services = before
            .services()
            .filter(|it| !it.is_on_demand() || it.is_behind_socket());
        let restarted = services.filter_map(|was| {
            let unit = self.unit(was.name()).filter(|it| it.runs())?;
            let is_new = self.boot != before.boot || unit.started() != was.started();
            is_new.then(|| (unit.name().to_owned(), RestartedUnit::running(unit.restarts())))
        });
        restarted.collect::<Vec<_>>().into_iter()
    }

    pub fn flaws(&self) -> impl Iterator<Item = &Flaw> {
        self.flaws.iter().flatten()
    }

    pub fn flaws_since(&self, before: &HostState) -> impl Iterator<Item = &Flaw> {
        let is_new = |flaw: &&Flaw| before.flaws.as_ref().is_some_and(|had| !had.contains(flaw));
        self.flaws().filter(is_new)
    }

    /// For how many seconds a unit has run, if the host can tell.
    pub fn age_of(&self, unit: &str) -> Option<u64> {
        self.unit(unit)
            .filter(|it| it.runs() && !it.is_starting())?
            .age(self.uptime)
    }

    /// The services and targets with which a unit goes down.
    pub fn needed_by(&self, unit: &str) -> impl Iterator<Item = &str> {
        self.unit(unit).into_iter().flat_map(Unit::needed)
    }

    pub fn has_systemd(&self) -> bool {
        self.system.is_some()
    }

    /// Whether a unit exists, and neither runs nor has failed.
    pub fn is_idle(&self, unit: &str) -> bool {
        self.unit(unit)
            .is_some_and(|it| it.get("ActiveState") == "inactive" && !it.is_starting() && !it.is_missing())
    }

    pub fn runs(&self, unit: &str) -> bool {
        self.unit(unit).is_some_and(Unit::runs)
    }

    pub fn is_booting(&self) -> bool {
        matches!(self.system.as_deref(), Some("initializing" | "starting"))
    }

    fn services(&self) -> impl Iterator<Item = &Unit> {
        self.steady_units().filter(|it| it.is_service())
    }

    /// The services, and the enabled sockets, timers and paths that start others. A package may enable its timer itself.
    fn lasting_units(&self) -> impl Iterator<Item = &Unit> {
        self.steady_units()
            .filter(|it| it.is_service() || it.is_enabled() || it.is_timer_of_boot())
    }

    /// The units that run for good, and are not in a crash loop.
    fn steady_units(&self) -> impl Iterator<Item = &Unit> {
        self.units.iter().filter(|it| {
            let is_unsteady = it.restarts() > 2 && it.age(self.uptime).is_some_and(|age| age < 60);
            it.runs() && it.is_lasting() && it.get("Type") != "oneshot" && !is_unsteady
        })
    }

    /// Whether this reading has asked the service manager of a unit.
    fn can_show(&self, unit: &Unit) -> bool {
        let Some((user, _)) = unit.name().split_once('/') else {
            return self.system.is_some();
        };
        self.units
            .iter()
            .any(|it| it.name().split_once('/').is_some_and(|it| it.0 == user))
    }

    /// An upgrade may rename a unit, and keep the old name as an alias.
    fn unit(&self, name: &str) -> Option<&Unit> {
        self.units
            .iter()
            .find(|it| it.name() == name || it.list("Names").any(|it| it == name))
    }
}

impl Unit {
    fn get(&self, property: &str) -> &str {
        self.0.get(property).map_or("", String::as_str)
    }

    fn list(&self, property: &str) -> impl Iterator<Item = &str> {
        self.get(property).split_whitespace()
    }

    fn name(&self) -> &str {
        self.get("Id")
    }

    fn short_name(&self) -> &str {
        self.name().trim_end_matches(".service")
    }

    fn runs(&self) -> bool {
        matches!(self.get("ActiveState"), "active" | "reloading" | "refreshing")
            && self.get("SubState") != "exited"
    }

    fn has_failed(&self) -> bool {
        self.get("ActiveState") == "failed"
    }

    fn is_starting(&self) -> bool {
        self.get("ActiveState").ends_with("activating") || !matches!(self.get("Job"), "" | "0")
    }

    fn restarts(&self) -> u64 {
        self.get("NRestarts").parse().unwrap_or_default()
    }

    /// When it last started, in seconds of uptime.
    fn started(&self) -> Option<u64> {
        Some(self.get("ActiveEnterTimestampMonotonic").parse::<u64>().ok()? / 1_000_000)
    }

    /// `None` in a container whose uptime is not that of the kernel's clock.
    fn age(&self, uptime: u64) -> Option<u64> {
        uptime.checked_sub(self.started()?)
    }

    /// Whether its state says anything about the host. Sessions, jobs and the handlers of single connections end by
    /// themselves, and Pacemaker moves its resources to other hosts.
    fn is_lasting(&self) -> bool {
        !self.is_job()
            && self.get("Transient") != "yes"
            && !self.get("Slice").starts_with("user")
            && !self.name().ends_with(".scope")
            && !self.name().contains("getty@")
            && !self.get("DropInPaths").contains("pacemaker")
    }

    /// A daemon may have a trigger too, but it also starts with the host. So does anacron, so a timer settles it.
    fn is_job(&self) -> bool {
        let is_daemon = self.is_enabled() && self.is_wanted() && self.get("Type") != "oneshot";
        let starts_jobs = |trigger: &str| !trigger.ends_with(".socket") || self.name().contains('@');
        let has_timer = self
            .list("TriggeredBy")
            .any(|trigger| trigger.ends_with(".timer"));
        has_timer || (!is_daemon && self.list("TriggeredBy").any(starts_jobs))
    }

    fn is_service(&self) -> bool {
        self.name().ends_with(".service")
    }

    fn is_timer_of_boot(&self) -> bool {
        self.list("WantedBy").any(|target| target == "timers.target")
    }

    fn is_of_user(&self) -> bool {
        self.name().contains('/')
    }

    fn is_usual(&self) -> bool {
        is_usual_daemon(self.name())
    }

    /// An engine holds the processes and sockets of its containers, and Pacemaker those of its resources.
    fn runs_others(&self) -> bool {
        self.get("Delegate") == "yes"
            || self.name() == "pacemaker.service"
            || self.get("DropInPaths").contains("pacemaker")
    }

    fn is_missing(&self) -> bool {
        matches!(self.get("LoadState"), "not-found" | "masked")
    }

    /// A package puts its units below /lib or /usr, or has an init script. Readings of 0.4 do not say.
    fn is_of_package(&self) -> bool {
        let file = self.get("FragmentPath");
        file.is_empty()
            || ["/lib/", "/usr/lib/", "/run/systemd/generator"]
                .iter()
                .any(|it| file.starts_with(it))
    }

    /// The services and targets with which it goes down.
    fn needed(&self) -> impl Iterator<Item = &str> {
        let needed = ["PartOf", "Requires", "BindsTo"]
            .into_iter()
            .flat_map(|it| self.list(it));
        needed.filter(|it| it.ends_with(".service") || it.ends_with(".target"))
    }

    fn has_socket(&self) -> bool {
        self.list("TriggeredBy").any(|it| it.ends_with(".socket"))
    }

    fn is_behind_socket(&self) -> bool {
        self.has_socket() && !self.is_usual() && !self.is_of_user()
    }

    fn is_enabled(&self) -> bool {
        self.get("UnitFileState").starts_with("enabled")
    }

    /// Whether a socket or D-Bus starts it, so that it may end when it is idle.
    fn is_on_demand(&self) -> bool {
        let starts_at_boot = self.is_enabled() && self.is_wanted();
        self.has_socket() || (!self.get("BusName").is_empty() && !starts_at_boot)
    }

    /// Whether another unit pulls it in. One that is enabled may have no more than an alias.
    fn is_wanted(&self) -> bool {
        let pulled_by = ["WantedBy", "RequiredBy", "BoundBy", "UpheldBy"];
        pulled_by.iter().any(|it| !self.get(it).is_empty())
    }

    /// Whether nothing has tried to start it since the boot.
    fn is_untried(&self) -> bool {
        let times = ["InactiveExitTimestampMonotonic", "ActiveEnterTimestampMonotonic"];
        self.get("ActiveState") == "inactive"
            && !self.is_starting()
            && !self.is_missing()
            && times.iter().all(|it| matches!(self.get(it), "" | "0"))
    }

    fn is_started_by_hand(&self) -> bool {
        // The links of `enabled-runtime` are gone after a boot.
        let is_for_this_boot = self.get("UnitFileState") == "enabled-runtime";
        (is_for_this_boot || !(self.is_enabled() || self.is_wanted()))
            && !self.is_on_demand()
            && !self.is_of_user()
    }
}

/// A later reading also looks at the units and written paths of the `earlier` one.
fn write_command(title: &str, settings: &str, earlier: Option<&HostState>) -> CommandLine {
    let mut settings = settings.to_owned();
    let mut arguments = String::new();
    if let Some(earlier) = earlier {
        settings += &format!(" earlier_boot={}", quote(&earlier.boot));
        if earlier.is_glance() {
            settings += &format!(" earlier={}", quote(&earlier.write_stamps()));
        } else {
            settings += " every_detail=yes";
        }
        let unstamped = earlier.lasting_units().filter(|unit| !unit.has_stamp());
        let paths = earlier.written.iter().map(String::as_str);
        for word in unstamped.map(Unit::name).chain(paths) {
            arguments += &format!(" {}", quote(word));
        }
    }
    CommandLine::from_quoted(format!(
        "{title}{settings}\nset --{arguments}\n{}{}",
        *UNITS_PROGRAM, *HOST_PROGRAM
    ))
}

/// What a host has lost besides its units.
fn lost_parts(watch: &mut Differences, now: &HostState) -> Vec<Difference> {
    let mut found = processes::lost_programs(watch, now);
    found.extend(watch.lost_ports(now));
    found.extend(sockets::lost_sockets(watch, now));
    found.extend(watch.lost_mounts(now));
    found.extend(watch.lost_connections(now));
    found
}

/// `sshd` and `ssh@1` are usual, and `cronicle` is an application.
fn is_usual_daemon(unit: &str) -> bool {
    USUAL_DAEMONS.split(' ').any(|daemon| {
        unit.strip_prefix(daemon).is_some_and(|rest| {
            let rest = rest.strip_prefix('d').unwrap_or(rest);
            daemon.ends_with('-') || !rest.starts_with(|it: char| it.is_ascii_alphabetic())
        })
    })
}
