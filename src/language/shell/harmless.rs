//! What is known of commands without carrying them out, for a simulation that does not know them.

use super::acting::{self, surely_looks};
use super::{CommandText, WrappedCommand, behind, own_name, read_command};

/// What a command carries out that stands before another one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CarriedOut {
    /// The words of another command.
    Words(Vec<String>),
    /// A text for a shell.
    Text(String),
    /// A text for the shell of another host.
    Elsewhere {
        /// Its name or address.
        host: String,
        /// What its shell is given.
        text: String,
    },
}

/// They carry a command out several times, later, or with words of their own.
const IN_THEIR_OWN_WAY: [&str; 10] = [
    "xargs", "find", "tar", "trap", "at", "batch", "watch", "clush", "pdsh", "chroot",
];

/// What stands behind `sudo`, `timeout 10` or `env X=1`; none where a command stands for itself.
pub fn find_carried_out(words: &[String]) -> Option<CarriedOut> {
    let name = own_name(words.first()?);
    if IN_THEIR_OWN_WAY.contains(&name) {
        return None;
    }
    let words: Vec<Vec<String>> = words.iter().map(|word| vec![word.clone()]).collect();
    let mut found = behind(&words).into_iter();
    match (found.next()?, found.next()) {
        (WrappedCommand::Words(words), None) => Some(CarriedOut::Words(words.concat())),
        (WrappedCommand::Text(text), None) => Some(CarriedOut::Text(text.concat())),
        (WrappedCommand::Elsewhere(host, text), None) => Some(CarriedOut::Elsewhere { host, text }),
        _ => None,
    }
}

/// Commands that only look, wait or tell somebody something, whatever they are given.
const HARMLESS: &str = "
    [ alias arch arping base32 base64 basename bc blkid break cal cat cd cksum clear cmp column comm \
    continue cut date declare df diff dig dir dirname dmesg dmidecode du echo egrep env exit expand export \
    expr factor false fgrep file findmnt fmt fold free getconf getent getfacl getfattr getopts grep groups \
    hash head hexdump host hostid iconv id iostat iotop jobs join jq last lastlog less local locale logger \
    logname look ls lsattr lsblk lscpu lsmod lsof lspci lsscsi lsusb man md5sum more mpstat mtr namei ncdu \
    netstat nl nproc nslookup numfmt od paste pathchk pgrep pidof pidstat ping ping6 pmap printenv printf ps \
    pstree ptree pwd pwdx read readlink readonly realpath return rev sar seq set sha1sum sha224sum sha256sum \
    sha384sum sha512sum shift shopt slabtop sleep sort ss stat strings sum sync tac tail telnet test time \
    tload top tr tracepath traceroute tree true tty type typeset ulimit umask unalias uname unexpand uniq \
    unset uptime users vmstat w wait wall wc whatis whereis which who whoami write xxd yes yq zcat zdiff \
    zegrep zfgrep zgrep zless zmore :";

/// Whether it is known of a command that it changes nothing that matters to others.
pub fn is_harmless(words: &[&str]) -> bool {
    let Some(first) = words.first() else { return true };
    let name = own_name(first);
    let is_look = HARMLESS.split_ascii_whitespace().any(|known| known == name);
    // `command -v reboot` only looks where it is.
    let is_question = name == "command" && matches!(words.get(1), Some(&("-v" | "-V")));
    is_look || is_question || (surely_looks(words) && carries_out_harmless(words))
}

/// Whether it is known of all commands in a text for a shell.
pub fn is_harmless_text(text: &str) -> bool {
    let reading = read_command(&CommandText::given(text, 0));
    let writes = |target: &String| !acting::is_harmless(target);
    reading.unreadable.is_none()
        && reading.commands.iter().all(|command| {
            let mut all = !command.writes.iter().flatten().any(writes);
            command.each_way(|words| all &= words.is_empty() || is_harmless(words));
            all
        })
}

/// Whether the same is known of what `find` carries out for each file.
fn carries_out_harmless(words: &[&str]) -> bool {
    let words: Vec<Vec<String>> = words.iter().map(|word| vec![(*word).to_owned()]).collect();
    behind(&words).iter().all(|behind| match behind {
        WrappedCommand::Words(words) => {
            let words: Vec<&str> = words.iter().flatten().map(String::as_str).collect();
            is_harmless(&words)
        }
        _ => false,
    })
}

#[cfg(test)]
mod tests {
    use super::{CarriedOut, find_carried_out, is_harmless};

    fn split(text: &str) -> Vec<String> {
        text.split(' ').map(str::to_owned).collect()
    }

    #[test]
    fn only_what_is_known_is_harmless() {
        for text in [
            "ls -l /x",
            "systemctl status x",
            "curl -fsS http://x/",
            "command -v x",
            "/bin/ps aux",
            "docker ps",
            "find /x -exec ls {} ;",
        ] {
            assert!(is_harmless(&text.split(' ').collect::<Vec<_>>()), "{text}");
        }
        for text in [
            "rm -rf /x",
            "frobnicate",
            "etcdctl member remove 1",
            "command x",
            "ifdown bond0",
            "docker exec x rm /x",
            "curl -d x http://x/",
            "find /x -exec rm {} ;",
        ] {
            assert!(!is_harmless(&text.split(' ').collect::<Vec<_>>()), "{text}");
        }
    }

    #[test]
    fn what_stands_behind_is_found_where_it_is_carried_out_once() {
        let words = |text: &str| Some(CarriedOut::Words(split(text)));
        assert_eq!(
            find_carried_out(&split("timeout -k 5 10 ceph status")),
            words("ceph status")
        );
        assert_eq!(
            find_carried_out(&split("env X=1 ceph status")),
            words("ceph status")
        );
        assert_eq!(find_carried_out(&split("xargs rm")), None);
        assert_eq!(find_carried_out(&split("ceph status")), None);
    }
}
