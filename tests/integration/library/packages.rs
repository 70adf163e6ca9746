//! The module `packages`, with stand-ins for the package managers and on simulated clusters.
//!
//! In `tests/data/packages/outputs.txt`, `== TITLE` begins a case. After `$ STATUS PROGRAM WORDS` comes the output of that
//! program if its arguments contain these words; the first section that fits counts, and other calls fail.
//! `? EXPRESSION => TEXT` gives a part of what quorate prints: `is VALUE.`, or the reason why the value is unknown.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use tempfile::TempDir;

use crate::support::{Finish, data, is_sampled, program};

const HELD: &str = r#"let held-by-systems = ["q-hel* q-upgrade" "q-rival other-upgrade" "tz* zone-upgrade"]"#;

/// A folder with the module, in which other systems hold some packages.
struct Folder(TempDir);

impl Folder {
    fn new() -> Folder {
        let folder = Folder(tempfile::tempdir().expect("a folder can be made"));
        let module = quorate::library::stdlib("packages").expect("it is shipped");
        let lines = module
            .lines()
            .map(|line| match line.starts_with("let held-by-systems") {
                true => HELD,
                false => line,
            });
        folder.write("packages.runbook", &lines.collect::<Vec<_>>().join("\n"));
        // Each cluster has a maintenance lock of its own.
        let own = folder.0.path().file_name().expect("it has a name").display();
        let inventory = format!("name = \"here{own}\"\n[nodes.n1]\nconnection = \"local\"\n");
        folder.write("cluster.toml", &inventory);
        folder
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.0.path().join(name);
        fs::create_dir_all(path.parent().expect("it has a folder")).expect("the folder is writable");
        fs::write(&path, text).expect("the folder is writable");
        fs::set_permissions(&path, Permissions::from_mode(0o755)).expect("it is ours");
    }

    /// Writes the programs of these sections, and others that hide this machine's own packages and kernel.
    fn stand_in<'s>(&self, sections: impl Iterator<Item = &'s str>) {
        let mut programs = BTreeMap::from([
            ("dpkg-query", String::new()),
            ("id", "*) echo 0; exit ;;\n".to_owned()),
            ("uname", "*) echo 1-none; exit ;;\n".to_owned()),
        ]);
        for (number, section) in sections.enumerate() {
            let (head, output) = section.split_once('\n').unwrap_or((section, ""));
            let [status, name, words] = head.splitn(3, ' ').collect::<Vec<_>>()[..] else {
                panic!("`{head}` lacks a status, a program or words");
            };
            self.write(&format!("bin/{number}"), &format!("{output}\n"));
            let _ = writeln!(
                programs.entry(name).or_default(),
                "*'{words}'*) cat \"${{0%/*}}/{number}\"; exit {status} ;;"
            );
        }
        for (name, cases) in programs {
            let script = format!("#!/bin/sh\ncase \"$*\" in\n{cases}esac\nexit 1\n");
            self.write(&format!("bin/{name}"), &script);
        }
    }

    /// Whether quorate ends well with these statements, and what it prints, with single blanks.
    fn quorate(&self, command: &str, statements: &str, options: &[&str]) -> (bool, String) {
        self.write("it.runbook", &format!("use \"packages.runbook\"\n{statements}\n"));
        let (folder, path) = (self.0.path(), crate::support::path_without_ports());
        let output = program()
            .args([command, "it.runbook"])
            .args(options)
            .current_dir(folder)
            .env("PATH", format!("{}/bin:{path}", folder.display()))
            .env("QUORATE_JOURNAL", folder.join("journal"))
            .finish();
        let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        let words: Vec<_> = printed.split_whitespace().collect();
        (output.status.success(), words.join(" "))
    }
}

#[test]
fn outputs_of_the_managers_are_read() {
    let text = fs::read_to_string(data("packages/outputs.txt")).expect("it is in the repository");
    let is_due = Path::new("/run/reboot-required").exists() || Path::new("/run/reboot-needed").exists();
    let mut wrong = Vec::new();
    for case in text.split("\n== ").skip(1) {
        let mut parts = case.split("\n? ");
        let mut sections = parts.next().expect("a split has a first part").split("\n$ ");
        let title = sections.next().expect("a split has a first part");
        let folder = Folder::new();
        folder.stand_in(sections);
        for question in parts.filter(|it| !(is_due && it.starts_with("needs-reboot"))) {
            if !is_sampled(format!("{title} {question}")) {
                continue;
            }
            let (asked, expected) = question.trim().split_once(" => ").expect("it has an answer");
            let statement = format!("on n1 <\nlet found = {asked}\nnote \"is $found.\"\n>");
            let (_, printed) = folder.quorate("run", &statement, &["-i", "cluster.toml"]);
            if !printed.contains(expected) {
                wrong.push(format!("{title}: {asked} => {printed}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

const SIMULATED: &str = r#"
on all_nodes serially <
  require ((patch-status(no, []) | get held | same) is "tzdata (zone-upgrade)")
  upgrade-packages yes "linux-*"
  require ((pending-updates(no, []) | join " ") is "curl linux-image-amd64" and needs-reboot is no)
  upgrade-packages
  require ((pending-updates(no, []) | count) is 0 and needs-reboot is yes)
  reboot
  require (needs-reboot is no)
>"#;

#[test]
fn simulated_hosts_are_upgraded_and_rebooted() {
    for cluster in ["--sim=etcd", "--sim"] {
        let (is_good, printed) = Folder::new().quorate("run", SIMULATED, &[cluster, "--yes"]);
        assert!(is_good, "{cluster}: {printed}");
    }
}

#[test]
fn an_upgrade_passes_its_rehearsal() {
    let statement = "on all_nodes serially < upgrade-packages >";
    let (is_good, printed) = Folder::new().quorate("rehearse", statement, &["--sim=etcd", "--strict"]);
    assert!(is_good, "{printed}");
}

/// Each line has the kernels of one family, as their distributions name them, the oldest first.
const KERNEL_FAMILIES: &str = "\
5.14.0-362.el9.x86_64 5.14.0-427.13.1.el9_4.x86_64 5.14.0-503.11.1.0.1.el9_5.x86_64
5.15.0-205.149.5.1.el9uek.x86_64 6.12.0-0.20.20.el9uek.x86_64
5.14.0-427.13.1.el9_4.x86_64+debug 5.14.0-503.el9.x86_64+debug
5.14.0-427.13.1.el9_4.aarch64+64k 5.14.0-503.el9.aarch64+64k
5.14.0-427.13.1.el9_4.aarch64 5.14.0-503.el9.aarch64
4.18.0-513.5.1.rt7.307.el8_9.x86_64 4.18.0-553.rt7.342.el8_10.x86_64
6.1.100-1.el9.elrepo.x86_64 6.9.3-1.el9.elrepo.x86_64
6.1.61-85.141.amzn2023.x86_64 6.12.40-63.114.amzn2023.x86_64
5.14.21-150500.55.7-default 6.4.0-150600.23.25-default
5.14.21-150500.33.3-azure 6.4.0-150600.8.5-azure
6.1.0-9-amd64 6.5.0-0.deb12.4-amd64 6.12.90+deb13.1-amd64
6.1.0-9-cloud-amd64 6.12.90+deb13-cloud-amd64
6.8.0-45-generic 6.11.0-17-generic
6.8.0-45-lowlatency 6.11.0-1011-lowlatency";

/// Calls a function of one of the module's shell files with each argument, and returns a line for each.
fn call_shell_function(file: &str, name: &str, call: &str, arguments: &[&str]) -> Vec<String> {
    let text = fs::read_to_string(Path::new("stdlib/packages").join(file)).expect("it is in the repository");
    let start = text
        .find(&format!("\n{name}() {{"))
        .expect("the file has the function");
    let function = text[start..].split_inclusive("\n}\n").next().unwrap_or_default();
    let output = Command::new("sh")
        .args(["-c", &format!("{function}for it; do {call}; done"), "sh"])
        .args(arguments)
        .finish();
    let lines = Vec::from_iter(String::from_utf8_lossy(&output.stdout).lines().map(str::to_owned));
    assert_eq!(lines.len(), arguments.len());
    lines
}

#[test]
fn kernels_are_compared_only_within_their_family() {
    let lines = KERNEL_FAMILIES.lines().enumerate();
    let (numbers, kernels): (Vec<_>, Vec<_>) = lines
        .flat_map(|(number, line)| line.split(' ').map(move |it| (number, it)))
        .unzip();
    let families = call_shell_function("reboot.sh", "family", "family $it", &kernels);
    for one in 0..kernels.len() {
        for other in 0..one {
            let is_same = families[one] == families[other];
            assert_eq!(
                is_same,
                numbers[one] == numbers[other],
                "{} {}",
                kernels[one],
                kernels[other]
            );
        }
    }
}

#[test]
fn units_are_judged_by_their_whole_names() {
    let judge = |units: &[&str]| {
        call_shell_function("outdated.sh", "judge_name", "judge_name $it; echo $action", units)
    };
    // A unit for each rule in `override_rc` of needrestart 3.11, except those for logins and one-shot jobs.
    let deferred = "dbus gdm greetd kdm nodm sddm wdm xdm lightdm slim lxdm xrdp bird networking NetworkManager ModemManager \
        wpa_supplicant ifup@eth0 openvpn@a openvpn-server@a quagga frr tinc@a strongswan bluetooth usbguard zfs-fuse \
        mythtv-backend xendomains lxc@a lxcfs libvirtd virtlogd virtlockd docker bacula-fd qrtr-ns rmtfs emergency rescue \
        elogind rc-local systemd-logind systemd-nspawn@a";
    let deferred = Vec::from_iter(deferred.split(' '));
    for (unit, action) in deferred.iter().zip(judge(&deferred)) {
        assert_ne!(action, "restart", "{unit}");
    }
    let bare = deferred.iter().filter_map(|it| it.split('@').next());
    let others = Vec::from_iter(bare.flat_map(|it| [format!("{it}-exporter"), format!("watch-{it}")]));
    let others = Vec::from_iter(others.iter().map(String::as_str));
    for (unit, action) in others.iter().zip(judge(&others)) {
        assert_eq!(action, "restart", "{unit}");
    }
}
