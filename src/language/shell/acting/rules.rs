//! When the commands of a system change something, as their manual pages have it.

use std::collections::HashMap;
use std::sync::LazyLock;

use super::{has, is_harmless, lists, operands, signal_of, value_of};

/// What a command does that changes something.
pub(super) enum Acts {
    /// Whatever it is given.
    Always,
    /// If it is given a file, or anything else to act on.
    OnOperands,
    /// With one of these options or words.
    With(&'static str),
    /// Without these options.
    Without(&'static str),
    /// When its first operand is one of these.
    Told(&'static str),
    /// The same, or when the first is of the first list and the second of the other, as in `docker volume rm`.
    ToldWithin(&'static str, &'static str),
    /// When one of these options names a file.
    Writing(&'static str),
    /// By rules of its own.
    By(fn(&[&str]) -> bool),
}

/// Commands, the letters of their short options that take a value, and when they act.
///
/// Lists are words with blanks between them. `-x` is also one of several letters behind a dash, `=-x` stands
/// as it is, and `--x*` is every word that begins so.
type Rule = (&'static str, &'static str, Acts);

/// What is known of a command; `None` when nothing is.
pub(super) fn rule_of(command: &str) -> Option<&'static Rule> {
    static BY_NAME: LazyLock<HashMap<&str, &Rule>> = LazyLock::new(|| {
        let names = |rule: &'static Rule| rule.0.split_ascii_whitespace().map(move |name| (name, rule));
        RULES.iter().flat_map(names).collect()
    });
    BY_NAME.get(command).copied()
}

const RULES: &[Rule] = &[
    // ---- files
    (
        "rm rmdir unlink shred mv ln link mkdir touch truncate fallocate mkfifo mknod chmod chown \
         chgrp chcon chattr setfacl setfattr install ssh-copy-id scp patch",
        "",
        Acts::Always,
    ),
    ("cp", "St", Acts::By(copies)),
    // It makes an empty file, which stays. What looks has no use for it, since it may not fill it.
    ("mktemp", "p", Acts::Without("-u")),
    ("tee", "", Acts::By(writes_operands)),
    ("dd", "", Acts::By(dd_writes)),
    ("sed", "efl", Acts::With("-i --in-place")),
    ("perl ruby", "eEMmIFxCDr", Acts::With("-i")),
    ("awk gawk", "Fvf", Acts::With("inplace")),
    (
        "find",
        "",
        Acts::With("=-delete =-fprint =-fprint0 =-fprintf =-fls"),
    ),
    ("rsync", "eBTM", Acts::By(rsync_writes)),
    ("tar", "", Acts::By(tar_writes)),
    (
        "gzip gunzip bzip2 bunzip2 xz unxz lzma zstd unzstd lz4",
        "ST",
        Acts::By(packs_files),
    ),
    ("zip", "", Acts::OnOperands),
    ("unzip", "Pd", Acts::Without("-l -t -p -v -Z -z")),
    ("sort", "kStTo", Acts::Writing("-o --output")),
    ("openssl", "", Acts::Writing("=-out")),
    ("tcpdump", "BcCDEFGijMQrsTVwyzZ", Acts::Writing("-w")),
    ("wget", "oaeiBtOTwQUPDARIX", Acts::By(wget_writes)),
    ("curl", "AbCcDdeEFHhKmoPQrTtUuwXxYyz", Acts::By(curl_writes)),
    (
        "git",
        "Cc",
        Acts::Told(
            "add am apply checkout cherry-pick clean clone commit fetch gc init merge mv pull push rebase \
         reset restore revert rm switch",
        ),
    ),
    // ---- disks and file systems
    ("mount", "ot", Acts::By(mounts)),
    ("umount swapoff swapon", "tOp", Acts::By(mounts)),
    ("mkswap fstrim blkdiscard fsfreeze", "", Acts::Always),
    ("wipefs", "toOb", Acts::With("-a --all -o --offset")),
    ("fdisk cfdisk", "", Acts::Without("-l --list -s -x")),
    (
        "sfdisk",
        "",
        Acts::Without("-l --list -d --dump -J --json -s -F -V --verify"),
    ),
    (
        "parted",
        "a",
        Acts::With("mklabel mktable mkpart rm resizepart name set toggle rescue"),
    ),
    ("sgdisk", "", Acts::With("-n -d -t -o -Z -z -g -G -R -c")),
    ("tune2fs", "", Acts::Without("-l")),
    ("resize2fs", "", Acts::Without("-P")),
    ("xfs_repair xfs_growfs e2fsck", "", Acts::Without("-n")),
    (
        "pvcreate pvremove pvmove pvresize pvchange vgcreate vgremove vgextend vgreduce vgchange \
         vgrename lvcreate lvremove lvextend lvreduce lvresize lvchange lvconvert lvrename",
        "",
        Acts::Always,
    ),
    (
        "dmsetup",
        "",
        Acts::Told("create remove remove_all reload rename resume suspend wipe_table"),
    ),
    (
        "mdadm",
        "",
        Acts::With(
            "-C --create -A --assemble -a --add --re-add -r --remove -f --fail --set-faulty -S --stop -G \
         --grow --zero-superblock --replace",
        ),
    ),
    ("losetup", "joObO", Acts::By(attaches)),
    ("multipath", "", Acts::With("-f -F -r -a -w -W")),
    ("exportfs", "", Acts::With("-a -r -u -o -f")),
    (
        "drbdadm",
        "",
        Acts::Told(
            "up down primary secondary connect disconnect attach detach adjust create-md invalidate \
         resize verify",
        ),
    ),
    // ---- processes and services
    (
        "reboot poweroff halt shutdown killproc killall5 renice",
        "",
        Acts::Always,
    ),
    // Signal 0 asks whether a process is there.
    ("kill killall pkill skill", "", Acts::By(signals)),
    ("fuser", "n", Acts::With("-k")),
    ("start-stop-daemon", "", Acts::Without("-T --status -t --test")),
    ("service rc-service invoke-rc.d", "", Acts::By(manages_service)),
    ("systemctl", "HMtpsno", Acts::By(manages_units)),
    (
        "initctl supervisorctl sv monit apachectl postfix rndc",
        "cgDlmotUPs",
        Acts::Told(SERVICE_ACTS),
    ),
    ("nginx", "cegp", Acts::With("-s")),
    ("chkconfig", "", Acts::With("on off reset --add --del")),
    ("rc-update", "", Acts::Told("add del delete")),
    ("update-rc.d", "", Acts::Always),
    ("crontab", "u", Acts::Without("-l")),
    ("at batch", "qft", Acts::Without("-l -c -V")),
    (
        "docker podman nerdctl",
        "Hcl",
        Acts::ToldWithin(
            "builder compose container image network system volume",
            "build commit cp create down import kill load pause prune pull push rename restart rm rmi run \
         start stop tag unpause up update",
        ),
    ),
    (
        "virsh vzctl prlctl pct qm",
        "c",
        Acts::Told(
            "create define delete destroy managedsave migrate mount reboot reset restart resume set \
         shutdown start stop suspend umount undefine",
        ),
    ),
    // ---- packages
    (
        "yum dnf microdnf tdnf apt apt-get aptitude zypper",
        "",
        Acts::By(manages_packages),
    ),
    ("rpm", "", Acts::By(installs)),
    (
        "dpkg",
        "",
        Acts::With("-i --install -r --remove -P --purge --configure --unpack -a"),
    ),
    ("apt-mark", "", Acts::Told("hold unhold auto manual")),
    ("pacman", "", Acts::By(syncs)),
    ("apk", "", Acts::Told("add del fix update upgrade")),
    (
        "pip pip3 gem npm snap flatpak",
        "",
        Acts::Told("install uninstall remove refresh revert update upgrade"),
    ),
    (
        "alternatives update-alternatives",
        "",
        Acts::With("--set --install --remove --remove-all --auto --config"),
    ),
    // ---- users, the network, the kernel
    (
        "useradd userdel usermod groupadd groupdel groupmod chpasswd insmod rmmod setenforce \
         setsebool ifup ifdown iptables-restore ip6tables-restore",
        "",
        Acts::Always,
    ),
    ("passwd", "nxwir", Acts::Without("-S --status")),
    (
        "modprobe",
        "dCS",
        Acts::Without("-n -c --showconfig -D --show-depends -R --resolve-alias"),
    ),
    ("sysctl", "r", Acts::By(sets_kernel)),
    (
        "ip tc ipset bridge route",
        "",
        Acts::With("add append change create del delete destroy flush insert replace set"),
    ),
    ("nft", "", Acts::By(changes_ruleset)),
    ("ifconfig", "", Acts::By(configures)),
    (
        "iptables ip6tables ebtables arptables",
        "tpsdiojmgcw",
        Acts::With("-A -D -I -R -F -X -N -P -Z -E"),
    ),
    (
        "firewall-cmd",
        "",
        Acts::With("--add-* --remove-* --set-* --reload --complete-reload --panic-on --panic-off"),
    ),
    (
        "ufw",
        "",
        Acts::Told("allow deny delete disable enable limit reject reload reset"),
    ),
    ("hostnamectl timedatectl localectl", "HM", Acts::With("set-*")),
    ("hostname", "", Acts::OnOperands),
    ("date", "dfrIs", Acts::With("-s --set")),
    ("hwclock", "f", Acts::With("-w -s --systohc --hctosys --set")),
    ("ntpdate", "aekoptU", Acts::Without("-q -d")),
    (
        "journalctl",
        "unpSUtgoMDc",
        Acts::With("--vacuum-* --rotate --flush"),
    ),
    (
        "semanage",
        "tsrlf",
        Acts::With("-a -d -m -D --add --delete --modify"),
    ),
    ("restorecon", "ef", Acts::Without("-n")),
    ("ldconfig", "Cfrn", Acts::Without("-p")),
    ("logrotate", "sml", Acts::Without("-d")),
];

/// What service managers are asked to do that changes a service or a node.
pub(super) const SERVICE_ACTS: &str = "stop start restart condrestart condstop try-restart force-restart full-restart graceful \
         force-reload reload reload-or-restart reload-or-try-restart try-reload-or-restart enable \
         disable reenable mask unmask preset preset-all link revert edit kill isolate reboot poweroff \
         halt kexec soft-reboot suspend hibernate hybrid-sleep rescue emergency default exit \
         set-default set-property set-environment unset-environment daemon-reload daemon-reexec \
         reset-failed promote flush emit reload-configuration quit";

/// What package managers are asked to do that changes a node.
const PACKAGE_ACTS: &str = "install in localinstall groupinstall reinstall update up upgrade dist-upgrade full-upgrade \
         safe-upgrade distro-sync dup downgrade remove rm erase purge autoremove swap clean autoclean \
         makecache refresh source patch";

/// What they are asked to do that only looks.
const PACKAGE_LOOKS: &str = "check-update check list info repolist repoinfo repoquery search provides whatprovides \
         deplist updateinfo grouplist groupinfo version help show policy depends rdepends showpkg \
         changelog se if lr lu list-updates packages patches list-patches";

/// `cp FILE /dev/null` reads a file to see whether that can be done.
fn copies(words: &[&str]) -> bool {
    operands(words, "St")
        .last()
        .is_none_or(|target| !is_harmless(target))
}

fn writes_operands(words: &[&str]) -> bool {
    operands(words, "").any(|target| !is_harmless(target))
}

fn dd_writes(words: &[&str]) -> bool {
    let mut targets = words.iter().filter_map(|word| word.strip_prefix("of="));
    targets.any(|target| !is_harmless(target))
}

/// With one operand it lists what is there.
fn rsync_writes(words: &[&str]) -> bool {
    !has(words, "eBTM", "-n") && !has(words, "", "--list-only") && operands(words, "eBTM").count() > 1
}

fn tar_writes(words: &[&str]) -> bool {
    let first = words.first().copied().unwrap_or_default();
    let is_told = |letter: char, long: &str| {
        let is_old_style = !first.starts_with('-') && first.contains(letter);
        is_old_style || has(words, "fCTX", &format!("-{letter}")) || words.contains(&long)
    };
    if is_told('t', "--list") || is_told('d', "--diff") {
        return false;
    }
    let to_output = words.iter().any(|word| *word == "-" || is_harmless(word));
    let is_passed_on = words.iter().any(|word| word.starts_with("--to-command="));
    is_told('x', "--extract") && !is_told('O', "--to-stdout") && !is_passed_on
        || is_told('c', "--create") && !to_output
        || is_told('r', "--append")
        || is_told('u', "--update")
}

fn packs_files(words: &[&str]) -> bool {
    let looks = ["-c", "--stdout", "--to-stdout", "-l", "--list", "-t", "--test"];
    operands(words, "ST").any(|file| file != "-") && !looks.iter().any(|look| has(words, "ST", look))
}

fn wget_writes(words: &[&str]) -> bool {
    let valued = "oaeiBtOTwQUPDARIX";
    let target = value_of(words, valued, "-O").or(value_of(words, valued, "--output-document"));
    !words.contains(&"--spider") && target.is_none_or(|target| target != "-" && !is_harmless(target))
}

fn curl_writes(words: &[&str]) -> bool {
    let valued = "AbCcDdeEFHhKmoPQrTtUuwXxYyz";
    let value = |short: &str, long: &str| value_of(words, valued, short).or(value_of(words, valued, long));
    let method = value("-X", "--request").unwrap_or_default();
    value("-o", "--output").is_some_and(|target| target != "-" && !is_harmless(target))
        || has(words, valued, "-O")
        || has(words, valued, "--remote-name")
        || value("-T", "--upload-file").is_some()
        || ["PUT", "DELETE", "PATCH"].contains(&method)
}

/// `mount`, `mount -l` and `mount -t TYPE` list what is mounted.
fn mounts(words: &[&str]) -> bool {
    let looks = words.is_empty() || has(words, "otOp", "-V");
    !looks && (has(words, "otOp", "-a") || operands(words, "otOp").next().is_some())
}

/// The first word that is known decides: options may have values of their own.
fn manages_packages(words: &[&str]) -> bool {
    // `apt-get -s` says what it would do.
    if words.contains(&"-s") {
        return false;
    }
    for (index, word) in words.iter().enumerate() {
        if *word == "history" {
            let next = words.get(index + 1);
            return next.is_some_and(|word| ["undo", "redo", "rollback"].contains(word));
        }
        if lists(PACKAGE_LOOKS, word) {
            return false;
        }
        if lists(PACKAGE_ACTS, word) {
            return true;
        }
    }
    false
}

fn is_rpm_act(word: &str) -> bool {
    ["-i", "-U", "-F", "-e"]
        .iter()
        .any(|option| word.starts_with(option))
        || [
            "--install",
            "--upgrade",
            "--freshen",
            "--erase",
            "--import",
            "--rebuilddb",
        ]
        .contains(&word)
}

fn is_rpm_look(word: &str) -> bool {
    ["-q", "-V", "--query", "--verify", "--test", "--checksig", "-K"]
        .iter()
        .any(|option| word.starts_with(option))
}

/// `losetup FILE` and `losetup -f` only look.
fn attaches(words: &[&str]) -> bool {
    let attaches = if has(words, "joO", "-f") { 1 } else { 2 };
    ["-d", "--detach", "-D", "--detach-all"]
        .iter()
        .any(|act| has(words, "joO", act))
        || operands(words, "joO").count() >= attaches
}

fn signals(words: &[&str]) -> bool {
    signal_of(words) != Some("0")
}

fn manages_service(words: &[&str]) -> bool {
    operands(words, "")
        .nth(1)
        .is_some_and(|action| lists(SERVICE_ACTS, action))
}

fn manages_units(words: &[&str]) -> bool {
    operands(words, "HMtpsno")
        .next()
        .is_some_and(|first| lists(SERVICE_ACTS, first))
}

fn installs(words: &[&str]) -> bool {
    words.iter().any(|word| is_rpm_act(word)) && !words.iter().any(|word| is_rpm_look(word))
}

/// `pacman -Ss` searches, `-Si` and `-Sl` show.
fn syncs(words: &[&str]) -> bool {
    ["-S", "-R", "-U"].iter().any(|act| has(words, "", act))
        && !["-s", "-i", "-l"].iter().any(|look| has(words, "", look))
}

fn sets_kernel(words: &[&str]) -> bool {
    ["-w", "-p", "--write", "--load", "--system"]
        .iter()
        .any(|act| has(words, "r", act))
        || operands(words, "r").any(|word| word.contains('='))
}

/// With `-c`, `nft` only checks what it is given.
fn changes_ruleset(words: &[&str]) -> bool {
    let only_checks = has(words, "", "-c") || has(words, "", "--check");
    let is_told = "add create delete destroy flush insert replace -f --file"
        .split(' ')
        .any(|act| has(words, "", act));
    is_told && !only_checks
}

fn configures(words: &[&str]) -> bool {
    operands(words, "").count() > 1
}
