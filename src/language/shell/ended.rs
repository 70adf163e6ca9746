//! What a sequence of commands has ended on its host, on purpose.

use super::disruption::{Opacity, opacity_of, selects_other_manager};
use super::services::Killed;
use super::{CommandText, OrderKind, killed, managed, operands, own_name, read_command, read_orders};

const UNIT_TYPES: &str = ".service .socket .timer .path .target .mount .automount .swap .slice .scope";
const INTERPRETERS: &str = "java node perl php python ruby";

/// Units, containers, processes, mounts, links, addresses and routes. A later start takes a name off again.
#[derive(Debug, Default)]
pub struct Ended {
    names: Vec<String>,
    processes: Vec<Killed>,
    started: Vec<String>,
    /// The units that systemd was told to start or restart. A later command may have ended them, under a condition.
    pub launched: Vec<String>,
    /// The units that were told to read their files again. That may end them, too.
    pub reloaded: Vec<String>,
    /// The units that it was told to stop or restart, also as patterns.
    pub interrupted: Vec<String>,
    /// The units that were disabled or masked. That stops none.
    disabled: Vec<String>,
    /// The names that are of mounts or of the network.
    no_units: Vec<String>,
    /// Whether a link, an address or a route is among them.
    pub has_network_parts: bool,
    /// Whether a package was removed. Nothing tells which units that had.
    pub has_removals: bool,
    /// Whether a container or a process is among them. No unit tells which ports those had.
    pub has_unknown_ports: bool,
}

impl Ended {
    pub fn by<'t>(texts: impl IntoIterator<Item = &'t str>) -> Ended {
        let (mut ended, mut containers) = (Ended::default(), Vec::new());
        for text in texts {
            for order in read_orders(text).iter().flatten() {
                if order.kind == OrderKind::Reload {
                    ended
                        .reloaded
                        .extend(order.units.iter().map(|unit| full_name(unit)));
                }
            }
            let reading = read_command(&CommandText::given(text, 0));
            let here = reading
                .commands
                .iter()
                .filter(|it| it.host.is_none() && !it.manner.is_contained);
            let (mut merely_stopped, killed_before) = (Vec::new(), ended.processes.len());
            for command in here {
                // In `systemctl stop app && ./install.sh`, the script is meant to start it again.
                if opacity_of([command].into_iter(), &[]) == Opacity::Unknown {
                    ended.names.retain(|it| !merely_stopped.contains(it));
                    containers.retain(|it| !merely_stopped.contains(it));
                    ended.processes.truncate(killed_before);
                    // A later command starts what an earlier one has killed.
                    let mut words = Vec::from_iter(command.words.iter().flatten().map(|it| own_name(it)));
                    if !words
                        .first()
                        .is_some_and(|it| INTERPRETERS.split(' ').any(|name| it.starts_with(name)))
                    {
                        words.truncate(1);
                    }
                    ended
                        .processes
                        .retain(|it| !words.iter().any(|word| it.names(word)));
                }
                command.each_way(|words| {
                    ended.processes.extend(killed(words, command, &reading));
                    if matches!(words, [program, .., "-a" | "--all"] if own_name(program) == "mount") {
                        ended.names.retain(|it| !it.starts_with('/'));
                    }
                    ended.has_removals |= removes_packages(words);
                    let Some((is_start, names)) = changed_by(words) else {
                        return;
                    };
                    let mut names = Vec::from_iter(names.iter().map(|it| bare(it).to_owned()));
                    // Compose takes all containers of its project.
                    if names.is_empty() {
                        names.push(String::new());
                    }
                    ended.note_units(words);
                    if ["umount", "ip", "ifdown"].contains(&own_name(words[0])) {
                        ended.no_units.extend(names.clone());
                        ended.has_network_parts |= !is_start && own_name(words[0]) != "umount";
                    }
                    merely_stopped.retain(|it| !names.contains(it));
                    let is_for_good = words.iter().any(|it| ["disable", "mask", "rm"].contains(it));
                    if !is_start && !is_for_good {
                        merely_stopped
                            .extend(names.iter().filter(|it| !ended.no_units.contains(it)).cloned());
                    }
                    for list in [&mut ended.names, &mut ended.started, &mut containers] {
                        list.retain(|it| !names.contains(it));
                    }
                    if !is_start
                        && ["docker", "podman", "nerdctl"]
                            .iter()
                            .any(|it| own_name(words[0]).starts_with(it))
                    {
                        containers.extend(names.clone());
                    }
                    if is_start {
                        &mut ended.started
                    } else {
                        &mut ended.names
                    }
                    .extend(names);
                });
            }
        }
        let is_left = |it: &Killed| !ended.started.iter().any(|name| it.names(name));
        ended.has_unknown_ports = !containers.is_empty() || ended.processes.iter().any(is_left);
        ended
    }

    fn note_units(&mut self, words: &[&str]) {
        let is_systemd = ["systemctl", "service"].contains(&own_name(words[0]))
            && !words.iter().any(|it| selects_other_manager(it));
        let Some((action, names)) = managed(words).filter(|_| is_systemd) else {
            let names = changed_by(words).filter(|(is_start, _)| is_systemd && !is_start);
            self.disabled.extend(
                names
                    .into_iter()
                    .flat_map(|it| it.1)
                    .map(|it| bare(it).to_owned()),
            );
            return;
        };
        for name in names {
            let unit = full_name(name);
            if action != "start" {
                self.interrupted.push(unit.clone());
            }
            // The name of a unit that is only known later, or a pattern, has no one answer.
            let is_plain = |it: char| it.is_ascii_alphanumeric() || "-_.@:".contains(it);
            if action != "stop" && !name.is_empty() && name.chars().all(is_plain) {
                self.launched.push(unit);
            }
        }
    }

    /// The names that were ended, as patterns. A regular expression for processes counts if it is a plain word.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        let processes = self.processes.iter().map(|it| match it {
            Killed::Named(name) | Killed::Told(name) => name.as_str(),
            Killed::Fitting(pattern, _) => pattern.as_str(),
        });
        let names = self.names.iter().map(String::as_str).chain(processes);
        names.filter(|name| !name.is_empty() && !self.started.iter().any(|it| it == name))
    }

    /// Those of the names that may mean a unit.
    pub fn unit_names(&self) -> impl Iterator<Item = &str> {
        self.names()
            .filter(|name| !self.no_units.iter().any(|it| it == name))
    }

    /// What was ended without systemd, such as with `pkill` or through a supervisor.
    pub fn besides_units(&self) -> impl Iterator<Item = &str> {
        let units = self.interrupted.iter().chain(&self.disabled);
        self.unit_names()
            .filter(move |name| units.clone().all(|it| bare(it) != *name))
    }

    /// Whether a unit is ended only from the next boot on.
    pub fn only_disables(&self, unit: &str) -> bool {
        self.disabled.iter().any(|it| it == bare(unit))
            && !self.interrupted.iter().any(|it| bare(it) == bare(unit))
    }

    /// `fits` says whether a name, as a command has written it, means the one in question.
    pub fn has(&self, name: &str, fits: impl Fn(&str, &str) -> bool) -> bool {
        let name = bare(name);
        !self.started.iter().any(|it| fits(it, name))
            && (self.names.iter().any(|it| fits(it, name)) || self.processes.iter().any(|it| it.names(name)))
    }
}

/// The name under which systemd and its journal know a unit.
pub fn full_name(unit: &str) -> String {
    if UNIT_TYPES.split(' ').any(|ending| unit.ends_with(ending)) {
        return unit.to_owned();
    }
    format!("{unit}.service")
}

/// Without `.service`, a folder's last slash, or an address's prefix length.
fn bare(name: &str) -> &str {
    match name.split_once('/') {
        Some(("", _)) => name.trim_end_matches('/'),
        Some((address, _))
            if address
                .chars()
                .all(|it| it.is_ascii_hexdigit() || ".:".contains(it)) =>
        {
            address
        }
        _ => name.trim_end_matches(".service"),
    }
}

/// Whether a command starts or ends things, and their names.
fn changed_by<'w>(words: &[&'w str]) -> Option<(bool, Vec<&'w str>)> {
    if let Some((action, names)) = managed(words) {
        return Some((action != "stop", names));
    }
    let told = Vec::from_iter(operands(words.get(1..)?, ""));
    match (own_name(words[0]), &told[..]) {
        // That shows after the next reboot.
        ("systemctl", ["disable" | "mask", names @ ..]) | ("umount", names) => Some((false, names.to_vec())),
        ("systemctl", ["enable", names @ ..]) | ("mount", names) => Some((true, names.to_vec())),
        ("rm", files) if files.iter().any(|it| it.contains("/systemd/")) => Some((
            false,
            files.iter().filter_map(|it| it.rsplit('/').next()).collect(),
        )),
        ("ip", ["link" | "l", "set", "dev", link, .., "down"] | ["link" | "l", "set", link, .., "down"])
        | ("ifdown", [link]) => Some((false, vec![link])),
        ("ip", ["link" | "l", "set", "dev", link, .., "up"] | ["link" | "l", "set", link, .., "up"])
        | ("ifup", [link]) => Some((true, vec![link])),
        ("ip", ["rule" | "ru", "del" | "delete", selectors @ ..]) => Some((false, selectors.to_vec())),
        (
            "ip",
            [_, "del" | "delete", "dev" | "blackhole" | "unreachable", name, ..]
            | [_, "del" | "delete", name, ..]
            | ["route" | "ro" | "r", "replace" | "change", name, ..],
        ) => Some((false, vec![name])),
        // A server's own way: `nginx -s quit`.
        (program, [.., "stop" | "quit" | "shutdown"]) => Some((false, vec![program])),
        (program, ["start"]) => Some((true, vec![program])),
        _ => None,
    }
}

fn removes_packages(words: &[&str]) -> bool {
    let [program, rest @ ..] = words else { return false };
    let removals: &[&str] = match own_name(program) {
        "apt" | "apt-get" | "aptitude" | "dnf" | "yum" | "zypper" | "snap" => &[
            "remove",
            "purge",
            "erase",
            "autoremove",
            "autopurge",
            "rm",
            "swap",
        ],
        "dpkg" | "rpm" => &["-r", "-P", "-e", "--remove", "--purge", "--erase"],
        _ => &[],
    };
    rest.iter().any(|it| removals.contains(it))
}

/// Whether a command tells systemd to start, restart or reload a unit.
pub fn starts_units(text: &str) -> bool {
    let mut starts = false;
    for command in &read_command(&CommandText::given(text, 0)).commands {
        command.each_way(|words| {
            let is_start = |word: &&str| word.ends_with("start") || *word == "reload";
            starts |= matches!(words, [program, rest @ ..]
                if ["systemctl", "service"].contains(&own_name(program)) && rest.iter().any(is_start));
        });
    }
    starts
}

#[cfg(test)]
mod tests {
    use super::Ended;

    #[test]
    fn last_command_about_a_name_counts() {
        let cases = [
            ("sudo systemctl stop app", "app.service", true),
            ("systemctl disable app.service", "app.service", true),
            ("pkill app", "app.service", true),
            ("umount /data/", "/data", true),
            ("nginx -s quit", "nginx.service", true),
            ("umount /data\nmount -a", "/data", false),
            ("ip addr del 10.0.0.9/24 dev eth0", "10.0.0.9", true),
            ("ip route del 10.8.0.0/24 via 10.0.0.1", "10.8.0.0/24", true),
            ("ip rule del from 10.0.0.7 lookup 3", "10.0.0.7", true),
            ("ip link del dev st0", "st0", true),
            ("ip link set st0 down", "st0", true),
            ("ip link set dev st0 down\nip link set st0 up", "st0", false),
            ("rm /etc/systemd/system/app.service", "app.service", true),
            ("rm /var/log/app", "app.service", false),
            ("systemctl stop app\nsystemctl start app", "app.service", false),
            ("pkill app\nservice app start", "app.service", false),
            ("umount /data\nmount /data", "/data", false),
            ("systemctl restart app", "app.service", false),
            ("systemctl stop app && ./install.sh", "app.service", false),
            ("pkill app; nohup /opt/app &", "app.service", false),
            ("pkill app\nnohup /opt/app &", "app.service", false),
            ("pkill app\n./backup.sh /var/lib/app", "app.service", true),
            ("systemctl stop app && rm -r /var/lib/app", "app.service", true),
            ("./backup.sh && systemctl stop app", "app.service", true),
            ("systemctl stop app\n./backup.sh", "app.service", true),
            (
                "systemctl disable --now app && ./clean-up.sh",
                "app.service",
                true,
            ),
            ("ssh other systemctl stop app", "app.service", false),
        ];
        for (texts, name, is_ended) in cases {
            assert_eq!(
                Ended::by(texts.lines()).has(name, |one, other| one == other),
                is_ended,
                "{texts}"
            );
        }
    }
}
