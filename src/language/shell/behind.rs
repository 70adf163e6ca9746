//! What a command carries out that stands behind another one: `sudo`, `timeout 5`, `sh -c '…'`.

use super::Word;

/// A command that another one carries out.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum WrappedCommand {
    /// Its words.
    Words(Vec<Word>),
    /// A text for a shell, as each of several that it may be.
    Text(Vec<String>),
    /// A text for the shell of another host.
    Elsewhere(String, String),
    /// The words of a command in a container of this host.
    Contained(Vec<Word>),
    /// The words of a command in a pod, on whichever host.
    InPod(Vec<Word>),
    /// What comes in on the standard input is for a shell.
    Input,
}

/// A command that carries out the words behind its own options and operands.
struct Carrier {
    names: &'static [&'static str],
    /// Letters of the short options that take a value.
    valued: &'static str,
    /// Long options that take a value as the next word.
    long: &'static [&'static str],
    /// Operands before the command: the seconds of `timeout`.
    operands: usize,
    /// Whether the rest is joined to one text, and read by a shell.
    is_text: bool,
}

const fn carrier(names: &'static [&'static str], valued: &'static str, operands: usize) -> Carrier {
    Carrier {
        names,
        valued,
        long: &[],
        operands,
        is_text: false,
    }
}

/// The options of `ssh` that take a value.
pub const SSH_VALUED: &str = "BbcDEeFIiJLlmOoPpQRSWw";

const SUDO_VALUED: &str = "ugpCcrtThUDR";

/// As their manual pages have it: sudo(8), util-linux, coreutils, findutils, openssh, pdsh and clush.
const CARRIERS: [Carrier; 23] = [
    Carrier {
        long: &[
            "--user",
            "--group",
            "--host",
            "--prompt",
            "--chdir",
            "--chroot",
            "--close-from",
        ],
        ..carrier(&["sudo", "doas"], SUDO_VALUED, 0)
    },
    Carrier {
        long: &["--unset", "--chdir"],
        ..carrier(&["env"], "uC", 0)
    },
    carrier(
        &[
            "nohup", "setsid", "builtin", "busybox", "command", "time", "noglob",
        ],
        "fo",
        0,
    ),
    carrier(&["exec"], "a", 0),
    Carrier {
        long: &["--signal", "--kill-after"],
        ..carrier(&["timeout"], "sk", 1)
    },
    carrier(&["nice"], "n", 0),
    carrier(&["ionice"], "cnpPu", 0),
    carrier(&["chrt"], "TPD", 1),
    carrier(&["taskset", "setarch"], "", 1),
    carrier(&["stdbuf"], "ioe", 0),
    carrier(&["xargs"], "IEeLnPsdal", 0),
    carrier(&["flock"], "wE", 1),
    carrier(&["chroot"], "", 1),
    carrier(&["unshare"], "SGR", 0),
    carrier(&["nsenter"], "tSG", 0),
    carrier(&["strace", "ltrace"], "abeEIoOpPsuSUX", 0),
    carrier(&["systemd-run"], "HMptuE", 0),
    carrier(&["systemd-inhibit", "dbus-run-session"], "", 0),
    carrier(&["runuser"], "ugGsw", 0),
    carrier(&["cgexec"], "g", 0),
    Carrier {
        is_text: true,
        ..carrier(&["eval", "watch"], "n", 0)
    },
    Carrier {
        is_text: true,
        ..carrier(&["ssh"], SSH_VALUED, 1)
    },
    Carrier {
        is_text: true,
        ..carrier(&["clush", "pdsh"], "wxgXfltuNoS", 0)
    },
];

/// Commands that read a text of the shell's language after `-c`.
const SHELLS: [&str; 7] = ["sh", "dash", "ash", "bash", "ksh", "zsh", "mksh"];

/// The name of a command without its folder.
pub fn own_name(command: &str) -> &str {
    command.rsplit('/').next().unwrap_or(command)
}

/// The commands that a command carries out.
pub(crate) fn behind(words: &[Word]) -> Vec<WrappedCommand> {
    let Some(name) = words.first().and_then(|word| word.first()) else {
        return Vec::new();
    };
    let name = own_name(name);
    if SHELLS.contains(&name) {
        return behind_shell(name, &words[1..]).into_iter().collect();
    }
    if let Some(inner) = behind_container(name, &words[1..]) {
        return inner;
    }
    match name {
        "su" | "runuser" | "script" => {
            // After `runuser -u USER --`, a `-c` belongs to the command, as in `psql -c`.
            let is_direct = matches!(words, [_, option, _, end, ..] if option[0] == "-u" && end[0] == "--");
            if !is_direct
                && let Some(text) = after_option(&words[1..], "-c", &["--command", "--session-command"])
            {
                return vec![WrappedCommand::Text(text)];
            }
            if name != "runuser" {
                return Vec::new();
            }
        }
        // `sg GROUP [-c] TEXT`
        "sg" => {
            let text = words[1..].iter().filter(|word| !word[0].starts_with('-')).nth(1);
            return Vec::from_iter(text.map(|text| WrappedCommand::Text(text.clone())));
        }
        // `env -S` splits its text, and expands variables in it.
        "env" if words.get(1).is_some_and(|word| word[0].starts_with('-')) => {
            let options = &words[1..words.len().min(3)];
            if let Some(text) = after_option(options, "-S", &["--split-string"]) {
                return vec![WrappedCommand::Text(text)];
            }
        }
        // What is done when the shell ends, or a signal comes.
        "trap" => {
            let text = words[1..].iter().find(|word| !word[0].starts_with('-'));
            return text
                .map(|text| WrappedCommand::Text(text.clone()))
                .into_iter()
                .collect();
        }
        "find" => return behind_find(words),
        // For each file in an archive.
        "tar" => {
            let given = |word: &Word| -> Word {
                let text = word.iter().filter_map(|word| word.strip_prefix("--to-command="));
                text.map(str::to_owned).collect()
            };
            let texts = words.iter().map(given).filter(|text| !text.is_empty());
            return texts.map(WrappedCommand::Text).collect();
        }
        "at" | "batch" => return vec![WrappedCommand::Input],
        // `command -v reboot` only looks where it is.
        "command"
            if words
                .get(1)
                .is_some_and(|word| matches!(word[0].as_str(), "-v" | "-V")) =>
        {
            return Vec::new();
        }
        _ => {}
    }
    let Some(carrier) = CARRIERS.iter().find(|carrier| carrier.names.contains(&name)) else {
        return Vec::new();
    };
    let operands = skip_options(&words[1..], carrier);
    let rest = operands.get(carrier.operands..).unwrap_or_default();
    let Some(first) = rest.first() else {
        return Vec::new();
    };
    if name == "ssh" {
        let host = operands[0][0].rsplit('@').next().unwrap_or_default();
        return vec![WrappedCommand::Elsewhere(host.to_owned(), joined(rest))];
    }
    if carrier.is_text {
        return vec![WrappedCommand::Text(vec![joined(rest)])];
    }
    // `flock FILE -c TEXT`
    if name == "flock" && first[0] == "-c" {
        let text = rest.get(1).cloned();
        return text.map(WrappedCommand::Text).into_iter().collect();
    }
    vec![WrappedCommand::Words(rest.to_vec())]
}

/// Whether a command starts a shell of another host or user, which reads its program from standard input.
pub(super) fn logs_in(words: &[Word], behind: &[WrappedCommand]) -> bool {
    match (words.first().map(|name| own_name(&name[0])), behind) {
        (Some("chroot" | "newgrp" | "nsenter" | "sg" | "ssh" | "su" | "unshare"), []) => true,
        (Some("doas" | "sudo"), []) => words.iter().any(asks_for_shell),
        // Without `-u`, the word after its options is a user.
        (Some("runuser"), [WrappedCommand::Words(_)]) => !words
            .iter()
            .any(|it| it[0].starts_with("-u") || it[0].starts_with("--user")),
        (_, [WrappedCommand::Elsewhere(_, text)]) => {
            let mut words = text.split(' ').rev().skip_while(|it| it.starts_with('-'));
            words.next().is_some_and(|it| SHELLS.contains(&own_name(it)))
        }
        _ => false,
    }
}

/// Whether `sudo -i` or `sudo -s` joins the words of a command to a text for a shell, perhaps behind other wrappers.
pub(super) fn passes_through_sudo_shell(words: &[Word]) -> bool {
    let [WrappedCommand::Words(inner)] = &behind(words)[..] else {
        return false;
    };
    let Some(own) = words.len().checked_sub(inner.len()).filter(|it| *it > 0) else {
        return false;
    };
    (own_name(&words[0][0]) == "sudo" && words[1..own].iter().any(asks_for_shell))
        || passes_through_sudo_shell(inner)
}

/// The words of a command after the shell has split a variable such as `SSH='ssh host'` at its start.
pub(super) fn split_program(words: &[Word]) -> Vec<Word> {
    let first = words.iter().take(1).flat_map(|it| it[0].split(' '));
    first
        .map(|it| vec![it.to_owned()])
        .chain(words.iter().skip(1).cloned())
        .collect()
}

fn asks_for_shell(word: &Word) -> bool {
    match word[0].strip_prefix('-') {
        Some(long) if long.starts_with('-') => matches!(long, "-login" | "-shell"),
        Some(short) => {
            let flags = short.split(|letter| SUDO_VALUED.contains(letter)).next();
            flags.is_some_and(|it| it.contains(['i', 's']))
        }
        None => false,
    }
}

/// The options of `exec` and `run` that take no value, as docker(1), podman(1) and crictl(1) have them.
const CONTAINER_FLAGS: &str =
    "--detach --init --interactive --no-deps --no-TTY --privileged --read-only --rm --sync --tty";

/// `docker exec NAME …`, `docker run IMAGE …`, `kubectl exec POD -- …`, `cephadm shell …` and `k3s kubectl …`.
fn behind_container(name: &str, words: &[Word]) -> Option<Vec<WrappedCommand>> {
    let after = |wanted: &[&str]| {
        let at = words.iter().position(|word| wanted.contains(&word[0].as_str()))?;
        Some((words[at][0].as_str(), &words[at + 1..]))
    };
    let inner = |words: &[Word]| WrappedCommand::Contained(words.to_vec());
    match name {
        "k3s" | "k0s" | "microk8s" => {
            let is_client = ["kubectl", "crictl", "ctr", "helm"].contains(&words.first()?[0].as_str());
            is_client.then(|| vec![WrappedCommand::Words(words.to_vec())])
        }
        "docker" | "podman" | "nerdctl" | "crictl" | "docker-compose" | "podman-compose" => {
            let (order, rest) = after(&["exec", "run"])?;
            let (image, command) = skip_container_options(rest).split_first()?;
            let mut found = Vec::from_iter((!command.is_empty()).then(|| inner(command)));
            // An image that is named after a client has that client as its entry point.
            if order == "run" {
                let client = own_name(&image[0]).split([':', '@']).next().unwrap_or_default();
                found.push(inner(&[&[vec![client.to_owned()]], command].concat()));
            }
            Some(found)
        }
        _ => {
            let (order, rest) = after(&["exec", "shell", "rsh"])?;
            let command = match (rest.iter().position(|word| word[0] == "--"), name) {
                (Some(at), _) if order != "rsh" => &rest[at + 1..],
                (_, "kubectl" | "oc") => skip_container_options(skip_container_options(rest).get(1..)?),
                (_, "cephadm") => skip_container_options(rest),
                _ => return None,
            };
            let is_carrier = CARRIERS.iter().any(|it| it.names.contains(&name));
            (!command.is_empty() && !is_carrier).then(|| match name {
                "kubectl" | "oc" => vec![WrappedCommand::InPod(command.to_vec())],
                _ => vec![inner(command)],
            })
        }
    }
}

fn skip_container_options(mut words: &[Word]) -> &[Word] {
    while let Some(option) = words
        .first()
        .map(|word| word[0].as_str())
        .filter(|it| it.starts_with('-'))
    {
        let takes_next = match option.strip_prefix("--") {
            Some(long) => {
                !long.is_empty() && !long.contains('=') && !CONTAINER_FLAGS.split(' ').any(|it| it == option)
            }
            None => {
                option[1..]
                    .trim_start_matches(['d', 'i', 't', 'T', 'P', 's', 'q'])
                    .len()
                    == 1
            }
        };
        words = words.get(1 + usize::from(takes_next)..).unwrap_or_default();
    }
    words
}

fn joined(words: &[Word]) -> String {
    let first: Vec<&str> = words.iter().map(|word| word[0].as_str()).collect();
    first.join(" ")
}

/// The words behind options, their values, and settings such as `LANG=C`.
fn skip_options<'w>(mut words: &'w [Word], carrier: &Carrier) -> &'w [Word] {
    while let Some((word, rest)) = words.split_first() {
        let text = word[0].as_str();
        let takes_next = match text.strip_prefix('-') {
            Some("-") => return rest,
            Some(long) if long.starts_with('-') => carrier.long.contains(&text),
            Some("") => false,
            Some(short) => {
                let valued = short.find(|letter| carrier.valued.contains(letter));
                valued.is_some_and(|at| at + 1 == short.len())
            }
            None if is_setting(text) => false,
            None => return words,
        };
        words = rest.get(usize::from(takes_next)..).unwrap_or_default();
    }
    words
}

/// Whether a word is `NAME=VALUE`.
fn is_setting(word: &str) -> bool {
    word.split_once('=').is_some_and(|(name, _)| {
        let is_letter = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
        !name.is_empty()
            && name.chars().all(is_letter)
            && !name.starts_with(|first: char| first.is_ascii_digit())
    })
}

/// `sh -c TEXT`, `sh FILE WORDS…`, or what comes in.
fn behind_shell(_name: &str, words: &[Word]) -> Option<WrappedCommand> {
    let mut is_text = false;
    // After `-s`, the words are arguments of the program that comes in.
    if words.first().is_some_and(|word| word[0] == "-s") {
        return Some(WrappedCommand::Input);
    }
    let mut rest = words.iter().enumerate();
    while let Some((index, word)) = rest.next() {
        let text = word[0].as_str();
        let Some(option) = text.strip_prefix(['-', '+']).filter(|option| !option.is_empty()) else {
            return Some(match is_text {
                true => WrappedCommand::Text(word.clone()),
                false if ["-", "/dev/stdin"].contains(&text) => WrappedCommand::Input,
                false => WrappedCommand::Words(words[index..].to_vec()),
            });
        };
        if option.starts_with('-') {
            if matches!(text, "--rcfile" | "--init-file") {
                rest.next();
            }
            continue;
        }
        is_text |= text.starts_with('-') && option.contains('c');
        if option.ends_with(['o', 'O']) {
            rest.next();
        }
    }
    (!is_text).then_some(WrappedCommand::Input)
}

/// The word after an option, which may have further letters before it, as in `-lc`.
fn after_option(words: &[Word], short: &str, long: &[&str]) -> Option<Word> {
    let letter = short.trim_start_matches('-');
    for (index, word) in words.iter().enumerate() {
        let text = word[0].as_str();
        if let Some((name, value)) = text.split_once('=')
            && long.contains(&name)
        {
            return Some(vec![value.to_owned()]);
        }
        let is_cluster = text.starts_with('-') && !text.starts_with("--") && text.ends_with(letter);
        if is_cluster || long.contains(&text) {
            return words.get(index + 1).cloned();
        }
    }
    None
}

/// What `find` carries out for each file.
fn behind_find(words: &[Word]) -> Vec<WrappedCommand> {
    let mut found = Vec::new();
    let mut rest = words;
    while let Some(at) = rest
        .iter()
        .position(|word| matches!(word[0].as_str(), "-exec" | "-execdir" | "-ok" | "-okdir"))
    {
        rest = &rest[at + 1..];
        let end = rest.iter().position(|word| matches!(word[0].as_str(), ";" | "+"));
        let end = end.unwrap_or(rest.len());
        if end > 0 {
            found.push(WrappedCommand::Words(rest[..end].to_vec()));
        }
        rest = &rest[end..];
    }
    found
}

#[cfg(test)]
mod tests {
    use super::{WrappedCommand, behind};

    #[test]
    fn what_is_carried_out_stands_behind() {
        let cases = [
            ("sudo -n -u root reboot", "reboot"),
            ("sudo --user root LANG=C reboot now", "reboot now"),
            ("env -i PATH=/bin reboot", "reboot"),
            ("timeout -s KILL 5 reboot", "reboot"),
            ("timeout --signal=KILL 5m reboot", "reboot"),
            ("nice -n 10 reboot", "reboot"),
            ("nice -10 reboot", "reboot"),
            ("ionice -c2 -n 7 reboot", "reboot"),
            ("stdbuf -oL reboot", "reboot"),
            ("flock -n /run/x reboot", "reboot"),
            ("flock /run/x -c reboot", "text reboot"),
            ("su - root -c reboot", "text reboot"),
            ("sg adm -c reboot", "text reboot"),
            ("env -S reboot", "text reboot"),
            ("su -lc reboot root", "text reboot"),
            ("runuser -u root -- reboot", "reboot"),
            ("runuser -u postgres -- psql -c x", "psql -c x"),
            ("xargs -r -n 1 kill -9", "kill -9"),
            ("/bin/sh -ec reboot", "text reboot"),
            ("bash -o pipefail -c reboot", "text reboot"),
            ("sh -x /etc/init.d/vz stop", "/etc/init.d/vz stop"),
            ("sh", "input"),
            ("eval service vz stop", "text service vz stop"),
            ("ssh -p 22 node1 service vz stop", "node1: service vz stop"),
            ("trap reboot EXIT", "text reboot"),
            ("find /x -exec rm {} ; -name y -exec touch {} +", "rm {}|touch {}"),
            ("tar -xf x --to-command=reboot", "text reboot"),
            ("command -v reboot", ""),
            ("command reboot", "reboot"),
            ("sudo -l", ""),
            ("docker exec -it -u 0 --env A=1 kv kvctl rm x", "in kvctl rm x"),
            ("docker compose exec -T kv kvctl rm", "in kvctl rm"),
            ("podman run --rm -v /a:/b org/kvctl:2 rm", "in rm|in kvctl rm"),
            ("kubectl -n x exec kv-0 -c kv -- kvctl rm", "pod kvctl rm"),
            ("oc rsh -n x kv-0 kvctl rm", "pod kvctl rm"),
            ("cephadm shell --fsid 1 ceph osd out 1", "in ceph osd out 1"),
            ("lxc exec kv -- kvctl rm", "in kvctl rm"),
            ("sudo lxc exec kv -- kvctl rm", "lxc exec kv -- kvctl rm"),
            ("k3s kubectl drain n1", "kubectl drain n1"),
            ("docker restart kv", ""),
            ("ls sudo reboot", ""),
        ];
        for (text, wanted) in cases {
            let words: Vec<_> = text.split(' ').map(|word| vec![word.to_owned()]).collect();
            let found = behind(&words).into_iter().map(|behind| match behind {
                WrappedCommand::Words(words) => words.concat().join(" "),
                WrappedCommand::Text(text) => format!("text {}", text.concat()),
                WrappedCommand::Elsewhere(host, text) => format!("{host}: {text}"),
                WrappedCommand::Contained(words) => format!("in {}", words.concat().join(" ")),
                WrappedCommand::InPod(words) => format!("pod {}", words.concat().join(" ")),
                WrappedCommand::Input => "input".to_owned(),
            });
            assert_eq!(found.collect::<Vec<_>>().join("|"), wanted, "{text}");
        }
    }
}
