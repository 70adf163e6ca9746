//! Which command texts are certain only to look, so that the prompt may send them without asking.
//!
//! `acting` finds what is certain to change something. What lies between the two is unknown, and is asked for.

use std::sync::LazyLock;

use regex::Regex;

use super::acting::{has, is_known, surely_looks};
use super::clients::{client_only_reads, names_client};
use super::{CommandText, WrappedCommand, behind, find_change, is_mark, operands, own_name, read_command};

/// Programs that only look, whatever they are given.
const LOOKING: &str = "[ : apt-cache arch base32 base64 basename blkid break bzcat cal cat cd cksum cmp column \
    comm continue cut df diff dig dirname dmidecode dpkg-query du echo egrep exit expand expr false fgrep file \
    findmnt fmt fold free getconf getenforce getent getfacl getfattr grep groups head hexdump host hostid id \
    iostat join jq last lastb locale ls lsattr lsb_release lsblk lscpu lslocks lsmem lsmod lsns lsof lspci lsscsi \
    lsusb lvdisplay lvs md5sum modinfo mpstat namei netstat nl nproc nslookup numfmt od paste pgrep pidof pidstat \
    ping ping6 pmap printenv printf ps pstree pvdisplay pvs pwd pwdx read readlink realpath rev sestatus seq \
    sha1sum sha256sum sha512sum sleep stat strings systemd-cgls systemd-detect-virt tac tail test tr tracepath \
    traceroute true type uname uptime users vgdisplay vgs vmstat w wc whereis which who whoami xzcat xzgrep zcat \
    zegrep zgrep zstdcat";

/// Programs of which the rules of `acting` know every way to change something.
const FULLY_RULED: &str = "bzip2 crontab docker fdisk find fuser gunzip gzip hostnamectl ifconfig localectl mount \
    nerdctl podman sort sysctl tar tee tune2fs xz zstd";

/// Programs that carry out another command, which is judged by itself.
const CARRIERS: &str = "bash command doas env ionice nice sh stdbuf sudo timeout xargs";

/// Programs, the letters of their options that take a value, and the first operands with which they only look.
const SUBCOMMANDS: &[(&str, &str, &str)] = &[
    ("apt", "oct", "list policy search show"),
    ("chronyc", "hp", "activity sources sourcestats tracking"),
    (
        "dnf yum",
        "cx",
        "check-update info list provides repolist repoquery search",
    ),
    ("git", "Cc", "blame describe diff log rev-parse show status"),
    ("nft", "", "list"),
    ("timedatectl", "HM", "show status timesync-status"),
    ("zfs zpool", "", "get iostat list status"),
];

/// Whether every command of a text is known to change nothing.
pub(crate) fn only_looks(text: &str) -> bool {
    let reading = read_command(&CommandText::given(text, 0));
    let is_discarded = |file: &String| ["/dev/null", "/dev/stdout", "/dev/stderr"].contains(&file.as_str());
    reading.unreadable.is_none()
        && !reading.commands.is_empty()
        && !may_hide_commands(text)
        && find_change(&reading, &[]).is_none()
        && reading.commands.iter().all(|command| {
            let mut all = command.writes.iter().flatten().all(is_discarded);
            command.each_way(|words| all &= looks(words));
            all
        })
}

/// Whether a word names a program of which anything is known.
pub(crate) fn is_known_program(word: &str) -> bool {
    let name = own_name(word);
    lists(LOOKING, name)
        || lists(CARRIERS, name)
        || is_known(name)
        || looks(&[name])
        || names_client(&read_command(&CommandText::given(word, 0)), &[])
}

/// Whether a shell can read a text as it stands.
pub(crate) fn is_complete(text: &str) -> bool {
    read_command(&CommandText::given(text, 0)).unreadable.is_none() && !text.ends_with('\\')
}

/// The reader does not follow a substitution into arithmetic, tests, arrays, patterns or `${…}`.
fn may_hide_commands(text: &str) -> bool {
    static SUBSTITUTION: LazyLock<Regex> = LazyLock::new(|| pattern(r"`|[$<>]\([^(]"));
    static UNREAD: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"\$\{\w*[^\w}]|\(\(|\[\[ |=\(|\$\[|\b(case|select) "));
    SUBSTITUTION.is_match(text) && UNREAD.is_match(text)
}

fn looks(words: &[&str]) -> bool {
    let Some((first, rest)) = words.split_first() else {
        return true;
    };
    let name = own_name(first);
    // Anybody's script may be called `test`.
    if !["", "/bin/", "/sbin/", "/usr/bin/", "/usr/sbin/"].contains(&&first[..first.len() - name.len()]) {
        return false;
    }
    let with = |valued: &str, options: &str| options.split(' ').any(|option| has(rest, valued, option));
    let begins = |options: &str| rest.first().is_some_and(|word| lists(options, word));
    match name {
        _ if lists(LOOKING, name) => true,
        _ if lists(FULLY_RULED, name) => surely_looks(words),
        "env" if rest.is_empty() => true,
        "command" if begins("-v -V") => true,
        _ if lists(CARRIERS, name) => carries_known_command(words),
        "awk" | "gawk" | "mawk" => awk_looks(rest),
        "sed" => sed_looks(rest),
        "curl" => surely_looks(words) && !with("AbdeHmoUuwXx", "-c -D -K --data* --form* --config"),
        "date" => operands(rest, "dfr").all(|word| word.starts_with('+')),
        "dmesg" => !with("Fflns", "-C -c -D -E -n --clear --read-clear --console-*"),
        "dpkg" => begins("-l -L -s -S -V --list --listfiles --status --search --verify --get-selections"),
        "hostname" => !with("", "-b -F --boot --file"),
        "ip" => {
            let order = operands(rest, "fn").nth(1);
            !with("", "=-b =-batch") && order.is_none_or(|order| lists("get list ls sh show", order))
        }
        "iptables" | "ip6tables" => with("t", "-L -S --list --list-rules") && !with("t", "--zero"),
        "journalctl" => !with(
            "",
            "--setup-keys --update-catalog --relinquish-var --smart-relinquish-var",
        ),
        "rpm" => rest.first().is_some_and(|word| word.starts_with("-q")),
        "service" => matches!(rest, [_, "status"] | ["--status-all"]),
        "smartctl" => {
            let mut options = rest.iter().filter(|word| word.starts_with('-'));
            options.all(|option| lists("-a -A -c -d -H -i -x --all --health --info --scan", option))
        }
        "ss" => !with("AfFN", "-D -K --diag --kill"),
        "systemctl" => operands(rest, "HMtpPsno").next().is_none_or(|order| {
            lists("cat get-default show status", order)
                || order.starts_with("is-")
                || order.starts_with("list-")
        }),
        "top" => with("dnopuUw", "-b"),
        // A second file is written.
        "uniq" => operands(rest, "fsw").count() <= 1,
        "xxd" => operands(rest, "cglos").count() <= 1,
        _ => match SUBCOMMANDS.iter().find(|(names, ..)| lists(names, name)) {
            Some((_, valued, orders)) => {
                operands(rest, valued)
                    .next()
                    .is_none_or(|order| lists(orders, order))
                    && !with("", "--output*")
            }
            None => client_only_reads(words, "", &[]) == Some(true),
        },
    }
}

/// A shell that reads its commands from a file or a pipe may do anything.
fn carries_known_command(words: &[&str]) -> bool {
    let is_shell = lists("bash sh", own_name(words[0]));
    let words: Vec<Vec<String>> = words.iter().map(|word| vec![(*word).to_owned()]).collect();
    match &behind(&words)[..] {
        [WrappedCommand::Words(_)] => !is_shell,
        [WrappedCommand::Text(texts, _)] => texts
            .iter()
            .all(|text| !text.contains(is_mark) && only_looks(text)),
        _ => false,
    }
}

/// Whether an awk program is written out, and neither writes a file nor starts a command.
fn awk_looks(words: &[&str]) -> bool {
    static STRING: LazyLock<Regex> = LazyLock::new(|| pattern(r#""(?:\\.|[^"\\])*""#));
    static EFFECT: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"\bsystem\b|@|\|&|\|\s*getline|\bprintf?\b[^;}]*[>|]"));
    let mut options = words.iter().filter(|word| word.starts_with('-'));
    if !options.all(|option| option.starts_with("-F") || option.starts_with("-v")) {
        return false;
    }
    operands(words, "Fv").next().is_some_and(|program| {
        let code = STRING.replace_all(program, "_");
        // A quote within a regular expression begins no string, so nothing may be taken for one.
        let is_sure = !code.contains('"') && !program.contains("/\"/");
        !program.contains(is_mark) && !EFFECT.is_match(&code) && (is_sure || !EFFECT.is_match(program))
    })
}

/// Whether sed only selects and substitutes: `w` writes a file, and `e` starts a command.
fn sed_looks(words: &[&str]) -> bool {
    static SCRIPT: LazyLock<Regex> = LazyLock::new(|| {
        let substitutions = ["/", r"\|", "#", ",", ":", "@"].map(|mark| {
            let part = format!(r"(?:\\.|[^{mark}\\])*{mark}");
            format!("s{mark}{part}{part}[gIip0-9]*")
        });
        let address = r"[\d$,~+!\s;{}]|/(?:\\.|[^/\\])*/I?";
        pattern(&format!(
            "^(?:{address}|[dDgGhHnNpPqQx=]|{})*$",
            substitutions.join("|")
        ))
    });
    let (mut scripts, mut others) = (Vec::new(), Vec::new());
    let mut rest = words.iter();
    while let Some(word) = rest.next() {
        match word
            .strip_prefix('-')
            .map(|flags| flags.trim_start_matches(['n', 'E', 'r', 's', 'u', 'z']))
        {
            Some("") => {}
            Some("e") => scripts.extend(rest.next()),
            Some(_) => return false,
            None => others.push(word),
        }
    }
    if scripts.is_empty() {
        scripts.extend(others.first());
    }
    scripts
        .iter()
        .all(|script: &&&str| !script.contains(is_mark) && SCRIPT.is_match(script))
}

fn lists(list: &str, word: &str) -> bool {
    list.split_ascii_whitespace().any(|listed| listed == word)
}

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("it is tested")
}

#[cfg(test)]
mod tests {
    use super::only_looks;

    #[test]
    fn only_certain_looks_pass() {
        let lines = include_str!("../../tests/data/looking_commands.txt").lines();
        let wrong = lines.filter(|line| {
            let (verdict, text) = line.split_once(' ').expect("a verdict and a command");
            only_looks(text) != (verdict == "looks")
        });
        assert_eq!(wrong.collect::<Vec<_>>(), [""; 0]);
    }
}
