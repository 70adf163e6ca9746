//! Commands that may restart services which they do not name.

use super::acting::{changes_something, has_unknown_order};
use super::clients::{ClientEffect, client_effect};
use super::looking::call_looks;
use super::{
    ClientRule, Reading, Simple, WrappedCommand, behind, is_harmless, is_mark, managed, operands, own_name,
};

/// What a command may restart, or cut off for a moment.
#[derive(Debug, PartialEq, Eq)]
pub enum Disruption {
    /// Any service of the host.
    Host,
    /// Every service in a container.
    Containers,
    /// The service of a package, by its name, pattern or file.
    Package(String),
}

/// How much a command's text reveals about its effect on services.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Opacity {
    /// It only reads, or changes files.
    Plain,
    /// Its programs are known, but may have side effects.
    Known,
    /// It runs a script or an unknown program.
    Unknown,
}

const FILE_TOOLS: &str =
    "chgrp chmod chown cp gunzip gzip install ln mkdir mktemp mv rm rmdir sed tar tee touch truncate";

/// The programs whose disruptive forms `disruptions` knows.
const HOST_TOOLS: &str =
    "unattended-upgrade unattended-upgrades ifreload do-release-upgrade needrestart netplan firewall-cmd";

pub fn opacity(reading: &Reading, clients: &[ClientRule]) -> Opacity {
    opacity_of(reading.commands.iter(), clients)
}

/// Whether a text may restart or end something that it does not name to the host's own service manager.
pub fn may_disturb_host(reading: &Reading, clients: &[ClientRule]) -> bool {
    let manages_units = |command: &Simple| {
        let programs = command.words.first().into_iter().flatten();
        let mut words = command.words.iter().flatten();
        // Nothing tells what a signal or a reload does to a unit.
        let is_signal = |word: &str| ["kill", "reload", "force-reload", "isolate"].contains(&word);
        !words.any(|it| selects_other_manager(it) || is_signal(it))
            && !hides_action(command)
            && programs
                .map(|it| own_name(it))
                .any(|it| ["systemctl", "service"].contains(&it))
    };
    opacity_of(reading.commands.iter().filter(|it| !manages_units(it)), clients) != Opacity::Plain
}

/// Whether a command's program, or the order to it, is not written out.
pub(crate) fn hides_action(command: &Simple) -> bool {
    let mut hides = false;
    command.each_way(|words| {
        hides |= words.first().is_some_and(|it| own_name(it).contains(is_mark)) || has_unknown_order(words);
    });
    hides
}

/// Whether an option of `systemctl` turns it to the manager of a user or a container.
pub(super) fn selects_other_manager(word: &str) -> bool {
    word == "--user" || word.starts_with("--machine") || word.starts_with("-M")
}

pub(super) fn opacity_of<'r>(commands: impl Iterator<Item = &'r Simple>, clients: &[ClientRule]) -> Opacity {
    let mut worst = Opacity::Plain;
    for command in commands.filter(|it| !it.words.is_empty()) {
        // What `sudo` or `timeout` runs is a command of its own in the reading.
        // A command in a container is never plain, since the container may hide what it does.
        let is_wrapper = behind(&command.words).iter().any(|it| match it {
            WrappedCommand::Contained(_) | WrappedCommand::InPod(_) => false,
            // Of a script on a shell's standard input, the reading has only a here-document.
            WrappedCommand::Input => !command.input.is_empty(),
            _ => true,
        });
        command.each_way(|words| {
            let (folder, name) = words[0].rsplit_once('/').unwrap_or(("", words[0]));
            worst = worst.max(match client_effect(words, "", clients) {
                Some(ClientEffect::Reads) => Opacity::Plain,
                Some(_) => Opacity::Known,
                None if !["", "/bin", "/sbin", "/usr/bin", "/usr/sbin"].contains(&folder) => Opacity::Unknown,
                None if is_wrapper || is_harmless(words) || FILE_TOOLS.split(' ').any(|it| it == name) => {
                    Opacity::Plain
                }
                None if call_looks(words) => Opacity::Plain,
                None if super::acting::is_known(name) || HOST_TOOLS.split(' ').any(|it| it == name) => {
                    Opacity::Known
                }
                None => Opacity::Unknown,
            });
        });
    }
    worst
}

const NETWORK_UNITS: &str = "network networking NetworkManager systemd-networkd wicked openvswitch openvswitch-switch \
    firewalld nftables iptables ip6tables netfilter-persistent ufw";
const ENGINE_UNITS: &str = "docker containerd crio cri-o podman-restart snap.docker.dockerd";

/// What the commands of a text may disrupt, as far as they run on its own host.
pub fn find_disruptions(reading: &Reading) -> Vec<Disruption> {
    let (mut found, mut is_link_down) = (Vec::new(), false);
    let is_here = |command: &&Simple| command.host.is_none() && !command.manner.is_contained;
    for command in reading.commands.iter().filter(is_here) {
        command.each_way(|words| {
            found.extend(disruptions(words));
            // A link that stays down cannot be waited for; only `losing` can span two commands.
            is_link_down |= sets_link(words, "down");
            found.extend((is_link_down && sets_link(words, "up")).then_some(Disruption::Host));
        });
    }
    found
}

const PACKAGE_MANAGERS: &str = "apt apt-get aptitude yum dnf microdnf tdnf zypper apk snap rpm dpkg";

/// What a package manager may restart; nothing for any other program.
pub(crate) fn upgrades(words: &[&str]) -> Vec<Disruption> {
    let is_manager = words.first().is_some_and(|it| is_package_manager(own_name(it)));
    if is_manager {
        disruptions(words)
    } else {
        Vec::new()
    }
}

/// Whether a command installs or upgrades packages.
pub(crate) fn installs(words: &[&str]) -> bool {
    let is_upgrader = |name: &str| is_package_manager(name) || name.contains("-upgrade");
    words.first().is_some_and(|it| is_upgrader(own_name(it))) && !disruptions(words).is_empty()
}

fn is_package_manager(name: &str) -> bool {
    PACKAGE_MANAGERS.split(' ').any(|it| it == name)
}

fn sets_link(words: &[&str], state: &str) -> bool {
    match words.first().map(|first| own_name(first)) {
        Some("ip" | "ifconfig" | "nmcli" | "networkctl") => {
            words.contains(&state) && !words.contains(&"show")
        }
        name => name.and_then(|it| it.strip_prefix("if")) == Some(state),
    }
}

fn disruptions(words: &[&str]) -> Vec<Disruption> {
    let Some((first, rest)) = words.split_first() else {
        return Vec::new();
    };
    let has = |list: &str, words: &[&str]| list.split_whitespace().any(|it| words.contains(&it));
    if let Some(("restart", units)) = managed(words) {
        let kinds = [
            (NETWORK_UNITS, Disruption::Host),
            (ENGINE_UNITS, Disruption::Containers),
        ];
        return kinds
            .into_iter()
            .filter_map(|(list, kind)| has(list, &units).then_some(kind))
            .collect();
    }
    let name = own_name(first);
    let takes_host = match name {
        _ if has("--dry-run --help --download-only --downloadonly", rest) => false,
        "apt" | "apt-get" | "aptitude" | "zypper"
            if super::acting::has(rest, "otc", "-d") || has("--print-uris --no-upgrade", rest) =>
        {
            false
        }
        _ if is_package_manager(name) && changes_something(words, "", &[]) => {
            return packages(name, rest);
        }
        "unattended-upgrade" | "unattended-upgrades" | "ifreload" => true,
        "do-release-upgrade" => !has("-c --check-dist-upgrade-only", rest),
        "needrestart" => !has("-b -p", rest) && has("a -ra", rest),
        "netplan" => has("apply try", rest),
        "firewall-cmd" => has("--complete-reload", rest),
        _ => false,
    };
    takes_host.then_some(Disruption::Host).into_iter().collect()
}

fn packages(manager: &str, arguments: &[&str]) -> Vec<Disruption> {
    // Their values are no packages to install.
    let valued = [
        "--exclude",
        "--enablerepo",
        "--disablerepo",
        "--repo",
        "--setopt",
        "--advisory",
        "--cve",
    ];
    let kept = (0..arguments.len()).filter(|at| *at == 0 || !valued.contains(&arguments[at - 1]));
    let arguments: Vec<&str> = kept.map(|at| arguments[at]).collect();
    let names: Vec<&str> = match manager {
        "rpm" | "dpkg"
            if ["-e", "--erase", "-r", "--remove", "-P", "--purge"]
                .iter()
                .any(|it| arguments.contains(it)) =>
        {
            Vec::new()
        }
        "rpm" | "dpkg" => operands(&arguments, "").collect(),
        _ => {
            let mut words = operands(&arguments, "otcxder");
            let (order, names) = (words.next().unwrap_or_default(), words.collect::<Vec<_>>());
            let is_apt = manager.starts_with("apt");
            let upgrades = match order {
                "update" => !is_apt && manager != "apk",
                "refresh" => manager == "snap",
                _ => order.ends_with("upgrade") || ["up", "dup", "distro-sync", "patch"].contains(&order),
            };
            // `apt upgrade NAME` upgrades everything else, too.
            if upgrades && (is_apt || names.is_empty()) {
                return vec![Disruption::Host];
            }
            let installs =
                ["install", "in", "reinstall", "localinstall", "downgrade", "add"].contains(&order);
            names.into_iter().filter(|_| upgrades || installs).collect()
        }
    };
    let of = |name: &str| match package_name(name) {
        "docker" | "docker-ce" | "docker.io" | "containerd" | "containerd.io" | "cri-o" => {
            Disruption::Containers
        }
        name => Disruption::Package(name.to_owned()),
    };
    names.into_iter().map(of).collect()
}

/// `kv` of `kv=1.2`, `kv/backports`, `/tmp/kv_1.2_amd64.deb` and `kv-1.2.rpm`.
fn package_name(word: &str) -> &str {
    let file = word.strip_suffix(".deb").or(word.strip_suffix(".rpm"));
    let name = file
        .map_or(word, own_name)
        .split(['=', '/', '_', ':'])
        .next()
        .unwrap_or_default();
    let mut dashes = name.match_indices('-').map(|(at, _)| at);
    &name[..dashes
        .find(|at| name[at + 1..].starts_with(|it: char| it.is_ascii_digit()))
        .unwrap_or(name.len())]
}
