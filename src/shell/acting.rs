//! Which commands surely change something: only what is known to act is reported, as `probe` must
//! not refuse a command that looks.
//!
//! All of it is as the manual pages of the programs have it.

mod rules;

use std::ops::Range;

use super::{Reading, is_mark, own_name};
use rules::{Acts, SERVICE_ACTS, rule_of};

/// Options with which any of them only says what it would do.
const PRETENDING: &str =
    "--assumeno --dry-run --simulate --just-print --no-act --no-perform --check-only --help --version";

/// The first command of a text that changes something, in its first words, and where it stands.
pub(crate) fn find_change(reading: &Reading) -> Option<(String, Range<usize>)> {
    reading.commands.iter().find_map(|command| {
        let mut found = None;
        command.each_way(|words| {
            if found.is_none() && changes_something(words) {
                found = Some(show(words));
            }
        });
        let written = command
            .writes
            .iter()
            .flatten()
            .find(|target| !is_harmless(target));
        let found = found.or_else(|| {
            let target = written?;
            let words = command.words.iter().take(2).map(|word| word[0].as_str());
            Some(words.chain([">", target]).collect::<Vec<&str>>().join(" "))
        });
        Some((found?.replace(is_mark, "…"), command.at.clone()))
    })
}

/// A short command as it is, of a long one the first words.
fn show(words: &[&str]) -> String {
    let all = words.join(" ");
    if all.chars().count() <= 60 {
        return all;
    }
    format!("{} …", words[..words.len().min(3)].join(" "))
}

/// What programs with many orders are asked to do that only looks.
const LOOKS: &str = "api-resources api-versions branch check cluster-info config-test configtest describe diff df \
     dominfo domstate endpoint events explain get health history images info inspect list log logs ls nodeinfo port \
     ps query remote search show snapshot-list stat state stats status summary table tag-list test top validate \
     verify version";

/// Whether the words of a command are known to change nothing: a rule speaks of the program, and of all it is told.
pub(super) fn surely_looks(words: &[&str]) -> bool {
    let Some((first, rest)) = words.split_first() else {
        return false;
    };
    let command = own_name(first);
    let Some((_, valued, acts)) = rule_of(command).filter(|_| !changes_something(words)) else {
        return false;
    };
    match acts {
        Acts::Told(_) | Acts::ToldWithin(..) => {
            let mut told = operands(rest, valued).take(2).peekable();
            told.peek().is_none() || told.any(|word| lists(LOOKS, word))
        }
        // What is sent along may be an order.
        _ if command == "curl" => {
            let method = value_of(rest, valued, "-X").or(value_of(rest, valued, "--request"));
            let sends = [
                "-d",
                "-F",
                "--data",
                "--data-raw",
                "--data-binary",
                "--json",
                "--form",
            ];
            method.is_none_or(|method| ["GET", "HEAD"].contains(&method))
                && !sends.iter().any(|option| has(rest, valued, option))
        }
        _ => true,
    }
}

/// Whether the words of a command are known to change something.
pub(super) fn changes_something(words: &[&str]) -> bool {
    let Some((first, rest)) = words.split_first() else {
        return false;
    };
    if rest.iter().any(|word| lists(PRETENDING, word)) {
        return false;
    }
    if first.starts_with("/etc/init.d/") || first.starts_with("/etc/rc.d/") {
        return rest.first().is_some_and(|word| lists(SERVICE_ACTS, word));
    }
    let command = own_name(first);
    if command == "mkfs" || command.starts_with("mkfs.") || command.starts_with("fsck") {
        return !["-n", "-N", "-V"].iter().any(|look| rest.contains(look));
    }
    let Some((_, valued, acts)) = rule_of(command) else {
        return false;
    };
    let any = |options: &str| {
        options
            .split_ascii_whitespace()
            .any(|option| has(rest, valued, option))
    };
    match acts {
        Acts::Always => true,
        Acts::OnOperands => operands(rest, valued).next().is_some(),
        Acts::With(options) => any(options),
        Acts::Without(options) => !any(options),
        Acts::Told(orders) => operands(rest, valued)
            .next()
            .is_some_and(|first| lists(orders, first)),
        Acts::ToldWithin(groups, orders) => {
            let mut told = operands(rest, valued).skip_while(|word| lists(groups, word));
            told.next().is_some_and(|word| lists(orders, word))
        }
        Acts::Writing(options) => options.split_ascii_whitespace().any(|option| {
            value_of(rest, valued, option).is_some_and(|target| target != "-" && !is_harmless(target))
        }),
        Acts::By(rule) => rule(rest),
    }
}

/// Whether a word is in a list of words with blanks between them.
fn lists(list: &str, word: &str) -> bool {
    list.split_ascii_whitespace().any(|listed| listed == word)
}

/// Whether what is written there changes nothing.
pub(super) fn is_harmless(target: &str) -> bool {
    matches!(
        target,
        "/dev/null" | "/dev/stdout" | "/dev/stderr" | "/dev/tty" | "/dev/full"
    ) || ["/dev/fd/", "/dev/tcp/", "/dev/udp/", "/proc/self/fd/"]
        .iter()
        .any(|folder| target.starts_with(folder))
}

/// The letters of a short option, up to the first that takes a value.
fn letters<'w>(word: &'w str, valued: &str) -> Option<(&'w str, Option<&'w str>)> {
    let letters = word
        .strip_prefix('-')
        .filter(|letters| !letters.starts_with('-'))?;
    match letters.find(|letter| valued.contains(letter)) {
        Some(at) => {
            let end = at + letters[at..].chars().next().map_or(1, char::len_utf8);
            Some((&letters[..end], Some(&letters[end..])))
        }
        None => Some((letters, None)),
    }
}

/// Whether an option is among the words: `-x` also as one of several letters, `--x*` by its beginning, `=-x`
/// only as it stands.
fn has(words: &[&str], valued: &str, option: &str) -> bool {
    if let Some(exact) = option.strip_prefix('=') {
        return words.contains(&exact);
    }
    if let Some(beginning) = option.strip_suffix('*') {
        return words.iter().any(|word| word.starts_with(beginning));
    }
    match option.as_bytes() {
        [b'-', letter] if *letter != b'-' => words
            .iter()
            .filter_map(|word| letters(word, valued))
            .any(|(letters, _)| letters.as_bytes().contains(letter)),
        _ => words.iter().any(|word| {
            word.strip_prefix(option)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('='))
        }),
    }
}

/// What an option is given: `-o FILE`, `-oFILE`, `--output=FILE`.
fn value_of<'w>(words: &[&'w str], valued: &str, option: &str) -> Option<&'w str> {
    for (index, word) in words.iter().enumerate() {
        let next = || words.get(index + 1).copied();
        if *word == option.trim_start_matches('=') {
            return next();
        }
        if let Some(value) = word.strip_prefix(option).and_then(|rest| rest.strip_prefix('='))
            && option.starts_with("--")
        {
            return Some(value);
        }
        if option.len() == 2
            && let Some((letters, Some(value))) = letters(word, valued)
            && letters.ends_with(&option[1..])
        {
            return if value.is_empty() { next() } else { Some(value) };
        }
    }
    None
}

/// The words that are neither options nor their values.
pub(crate) fn operands<'w>(words: &[&'w str], valued: &str) -> impl Iterator<Item = &'w str> {
    let mut found = Vec::new();
    let mut rest = words.iter();
    while let Some(word) = rest.next() {
        if !word.starts_with('-') || *word == "-" {
            found.push(*word);
        } else if matches!(letters(word, valued), Some((_, Some("")))) {
            rest.next();
        }
    }
    found.into_iter()
}

/// The signal that a command sends, without its `SIG`; `0` also where it only lists them.
pub(super) fn signal_of<'w>(words: &[&'w str]) -> Option<&'w str> {
    let lists = ["-l", "-L", "--list", "--table"]
        .iter()
        .any(|list| words.contains(list));
    let named = ["-s", "-n", "--signal"]
        .iter()
        .find_map(|option| value_of(words, "sn", option));
    let short = || {
        let signals = words.iter().filter_map(|word| word.strip_prefix('-'));
        let is_signal = |word: &&str| {
            word.len() > 1
                && word
                    .bytes()
                    .all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
        };
        let is_number = |word: &&str| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit());
        signals
            .into_iter()
            .find(|word| is_signal(word) || is_number(word))
    };
    if lists {
        return Some("0");
    }
    named
        .or_else(short)
        .map(|signal| signal.strip_prefix("SIG").unwrap_or(signal))
}

#[cfg(test)]
mod tests {
    use super::{changes_something, find_change};
    use crate::shell::{CommandText, read_command};

    fn change(text: &str) -> Option<String> {
        let reading = read_command(&CommandText::given(text, 0));
        assert_eq!(reading.unreadable, None, "{text}");
        find_change(&reading).map(|(change, _)| change)
    }

    #[test]
    fn only_what_acts_is_reported() {
        let acts = "
            yum -y update|yum history undo 5|dnf install x|apt-get update|systemctl --no-block restart sshd
            systemctl daemon-reload|systemctl disable --now x|service vz stop|/etc/init.d/vz restart|rpm -Uvh vz.rpm
            mount /dev/sdb /mnt|umount /mnt|pkill -f x|/sbin/reboot|rm -rf /x|mkfs.ext4 /dev/sdb|touch /x|cp a b
            mkdir -p /x|chmod 600 /x|chown a:b /x|ln -s a b|tee /etc/x|tee -a /x|truncate -s 0 /x|dd if=/a of=/b
            sed -i s/a/b/ /x|sed -ni.bak p /x|sed --in-place=.b s/a/b/ /x|perl -pi -e s/a/b/ /x|find /x -delete
            mktemp|mktemp -d|sort -o /x /x|curl -O http://x/y|curl -o /tmp/x http://x/y|curl -X DELETE http://x/y
            wget http://x/y|tar xzf x.tgz|tar -C /x -xf x.tar|gzip /x|git -C /x pull|crontab -|crontab -r
            sysctl -w a=1|sysctl a=1|ip addr add 10.0.0.1/24 dev eth0|ip link set eth0 down|iptables -F
            docker rm -f x|docker volume rm x|kubectl -n a delete pod x|kubectl rollout restart x|hostname new
            useradd x|chkconfig x on|modprobe x|swapoff -a|date -s 12:00|mdadm /dev/md0 --remove /dev/sdb
            etcdctl member remove 1|losetup -f x.img|kill 17|kill -9 17|kill -HUP 17|rsync -a /a /b|nginx -s reload";
        let looks = "
            yum -q check-update|yum list updates|yum -d 0 -e 0 info installed|yum repolist|yum history
            yum update --assumeno|apt list --installed|apt-get -s dist-upgrade|systemctl status start
            systemctl -q is-active sshd|systemctl is-enabled sshd|systemctl show -p ActiveState sshd|systemctl list-units
            service vz status|service --status-all|/etc/init.d/vz status|rpm -qi vz|rpm -q --changelog vz|rpm -Va
            mount|mount -t fuse.pstorage|mount -l|kill -0 17|kill -s 0 17|kill -l|pkill -0 x|mkfs.ext4 -n /dev/sdb
            mvn --version|sed -n 1,5p /x|sed -ne s/i/j/p /x|sed -e s/a/b/ /x|find /x -name i -mtime +1 -ls|tee /dev/null
            tee /dev/stderr|dd if=/dev/sda of=/dev/null bs=1M count=1|dd if=/x bs=1|cp /x /dev/null|mktemp -u
            sort -k2 /x|curl -fsS http://x/y|curl -so /dev/null -w %{http_code} http://x/y|curl -X POST http://x/_search
            wget -qO- http://x/y|wget --spider http://x|tar tzf x.tgz|tar czf - /x|tar cf /dev/null /x|gzip -dc x|gzip -t x
            git -C /x log rm|git status|crontab -l|sysctl -n a|sysctl -a|ip addr show eth0|ip -s link|iptables -t nat -nvL
            nft list set inet filter x|docker ps|docker volume ls|kubectl get pods -o json|kubectl rollout status x
            hostname -f|passwd -S root|chkconfig --list x|modprobe -n x|swapon -s|date -d yesterday +%s|date +%s
            mdadm --detail /dev/md0|etcdctl member list|losetup -a|losetup -f|fdisk -l|parted -s /dev/sda print
            command -v reboot|which rm|type rm|man reboot|ps aux|pgrep -x csd|test -e /x|rsync host::|nginx -t|smartctl -H /x";
        for (list, wanted) in [(acts, true), (looks, false)] {
            for text in list
                .split(['|', '\n'])
                .map(str::trim)
                .filter(|text| !text.is_empty())
            {
                let words: Vec<&str> = text.split(' ').collect();
                assert_eq!(changes_something(&words), wanted, "{text}");
            }
        }
    }

    #[test]
    fn every_part_of_a_text_is_judged() {
        let cases = [
            ("sudo -n rm -rf /tmp/x", Some("rm -rf /tmp/x")),
            ("cd /tmp && rm -rf x", Some("rm -rf x")),
            ("if test -e /x; then rm /x; fi", Some("rm /x")),
            ("for f in a b; do touch $f; done", Some("touch a")),
            ("ls | xargs -r rm", Some("rm")),
            ("timeout 5 sh -c 'cat /x; rm /x'", Some("rm /x")),
            ("echo $(touch /x)", Some("touch /x")),
            ("find /x -exec chmod 600 {} \\;", Some("chmod 600 {}")),
            ("tar -xf - --to-command='rm /x'", Some("rm /x")),
            ("tar -xf - --to-command='diff /x -'", None),
            ("case x in x) mv a b;; esac", Some("mv a b")),
            (
                "echo 3 > /proc/sys/vm/drop_caches",
                Some("echo 3 > /proc/sys/vm/drop_caches"),
            ),
            ("{ date; uptime; } >> /x", Some("> /x")),
            ("cat /x 2>/dev/null", None),
            ("cat /x > /dev/null 2>&1", None),
            ("echo x >&2", None),
            ("echo x > /dev/stderr", None),
            ("grep 'rm; reboot > x' /x", None),
            ("awk '{ if ($1 > 5) print }' /x", None),
            ("test -e /x || exit 1", None),
            ("[ \"$(cat /x)\" -gt 5 ]", None),
        ];
        for (text, found) in cases {
            assert_eq!(change(text).as_deref(), found, "{text}");
        }
    }
}
