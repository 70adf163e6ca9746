//! Commands that take a machine down.

use super::acting::has;
use super::{CommandText, operands, own_name, read_command};

/// What `systemctl` calls the same, and its targets.
const POWER_ACTIONS: [&str; 12] = [
    "reboot",
    "poweroff",
    "halt",
    "kexec",
    "soft-reboot",
    "rescue",
    "emergency",
    "suspend",
    "hibernate",
    "hybrid-sleep",
    "suspend-then-hibernate",
    "exit",
];

/// The command by which a node goes down, if it does.
pub(crate) fn takes_down<'w>(words: &[&'w str]) -> Option<&'w str> {
    let (first, rest) = words.split_first()?;
    let command = own_name(first);
    let has = |options: &[&str]| rest.iter().any(|word| options.contains(word));
    if has(&["--help", "--version"]) {
        return None;
    }
    match command {
        // `-c` calls it off, `-k` only warns, `-w` only writes it down.
        "shutdown" => !has(&["-c", "-k", "--show"]),
        "reboot" | "poweroff" | "halt" => !has(&["-w", "--wtmp-only"]),
        "init" | "telinit" => operands(rest, "t")
            .next()
            .is_some_and(|level| !matches!(level, "q" | "Q" | "u" | "U" | "2" | "3" | "4" | "5")),
        "systemctl" => {
            let mut told = operands(rest, "HMtpsno");
            let action = told.next()?;
            if POWER_ACTIONS.contains(&action) {
                return Some(action);
            }
            let target = told.find_map(|unit| unit.strip_suffix(".target"));
            return target
                .filter(|target| matches!(action, "isolate" | "start") && POWER_ACTIONS.contains(target));
        }
        "ipmitool" => {
            let at = rest.iter().position(|word| *word == "power");
            at.and_then(|at| rest.get(at + 1))
                .is_some_and(|act| matches!(*act, "off" | "cycle" | "reset" | "soft"))
        }
        "kexec" => has(&["-e", "--exec"]),
        _ => false,
    }
    .then_some(command)
}

/// Whether a command that takes a node down brings it back within minutes, with a new boot id.
pub(crate) fn reboots_now(words: &[&str]) -> bool {
    match takes_down(words) {
        Some("reboot" | "kexec") => !words
            .iter()
            .any(|it| ["-p", "--poweroff", "--halt"].contains(it) || it.starts_with("--when")),
        Some("init" | "telinit") => words.contains(&"6"),
        Some("shutdown") => {
            let delay = operands(&words[1..], "t").next().unwrap_or("now");
            let minutes = delay.trim_start_matches('+').parse::<u32>();
            (has(words, "t", "-r") || words.contains(&"--reboot"))
                && (delay == "now" || minutes.is_ok_and(|it| it <= 5))
        }
        _ => false,
    }
}

/// The command of a text that takes down the machine it is carried out on, if one is known to.
pub fn find_power_command(text: &str) -> Option<String> {
    let reading = read_command(&CommandText::given(text, 0));
    reading.commands.iter().find_map(|command| {
        let mut found = None;
        command.each_way(|words| {
            if found.is_none() && takes_down(words).is_some() && !is_elsewhere(words) {
                found = Some(words.join(" "));
            }
        });
        found.filter(|_| command.host.is_none() && !command.manner.is_contained)
    })
}

/// Whether a command is meant for the host that it names.
pub(crate) fn is_elsewhere(words: &[&str]) -> bool {
    words
        .iter()
        .any(|word| word.starts_with("-H") || word.starts_with("--host"))
}

#[cfg(test)]
mod tests {
    use super::find_power_command;

    #[test]
    fn what_takes_a_machine_down_is_known() {
        let cases = [
            ("reboot", Some("reboot")),
            ("/sbin/reboot -f", Some("/sbin/reboot -f")),
            ("sudo -n shutdown -r now", Some("shutdown -r now")),
            ("sync && poweroff", Some("poweroff")),
            ("systemctl --no-block reboot", Some("systemctl --no-block reboot")),
            ("init 6", Some("init 6")),
            ("nohup sh -c 'sleep 2; reboot' >/dev/null 2>&1 &", Some("reboot")),
            ("LANG=C halt -p", Some("halt -p")),
            ("shutdown -c", None),
            ("reboot --help", None),
            ("systemctl restart reboot-notifier", None),
            ("echo reboot", None),
            ("touch /tmp/reboot", None),
            ("grep -c 'reboot' /var/log/messages", None),
            ("ssh n2 reboot", None),
            ("ipmitool -H bmc2 chassis power cycle", None),
        ];
        for (text, found) in cases {
            assert_eq!(find_power_command(text).as_deref(), found, "{text}");
        }
    }
}
