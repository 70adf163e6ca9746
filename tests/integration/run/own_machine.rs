//! What a run may not do to the machine that carries it out.

use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::PermissionsExt;
use std::process::{Command, Stdio};

use tempfile::TempDir;

use crate::support::program;

/// Programs that would take this machine down: in the tests others stand before them.
const POWER_PROGRAMS: [&str; 7] = [
    "reboot",
    "shutdown",
    "poweroff",
    "halt",
    "init",
    "telinit",
    "systemctl",
];

/// Nodes that are this machine.
const NODES: &str = "[web]\nw[1:3] ansible_connection=local\n";

struct Place {
    folder: TempDir,
}

impl Place {
    fn new() -> Place {
        let folder = tempfile::tempdir().expect("a folder");
        let at = folder.path();
        let programs = at.join("programs");
        fs::create_dir(&programs).expect("it can be made");
        for name in POWER_PROGRAMS {
            let program = programs.join(name);
            let text = format!("#!/bin/sh\necho {name} \"$@\" >> {}/down\n", at.display());
            fs::write(&program, text).expect("it can be written");
            fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).expect("it is ours");
        }
        // A cluster of its own has a maintenance lock of its own.
        let own = at.file_name().expect("it has a name").to_string_lossy();
        let inventory = format!(
            "{NODES}[all:vars]\nquorate_cluster=own{}\n",
            own.replace(['.', '_'], "-")
        );
        fs::write(at.join("hosts.ini"), inventory).expect("it can be written");
        Place { folder }
    }

    /// Carries a runbook out; its exit code, what it said, and which program took the machine down.
    fn run(&self, runbook: &str, flags: &[&str]) -> (i32, String, String) {
        fs::write(self.folder.path().join("a.runbook"), format!("{runbook}\n")).expect("it can be written");
        let mut command = program();
        command.args(["run", "a.runbook", "-i", "hosts.ini"]).args(flags);
        self.end(command)
    }

    /// Lets a command find the programs that stand before those of the system.
    fn surround<'c>(&self, command: &'c mut Command) -> &'c mut Command {
        let at = self.folder.path();
        let path = crate::support::path_without_ports();
        command
            .current_dir(at)
            .env("PATH", format!("{}/programs:{path}", at.display()))
            .env("QUORATE_JOURNAL", at.join("journal"))
            .stdin(Stdio::null())
    }

    fn end(&self, mut command: Command) -> (i32, String, String) {
        let at = self.folder.path();
        let _ = fs::remove_file(at.join("down"));
        let output = self
            .surround(&mut command)
            .output()
            .expect("it was built for this test");
        let said = [output.stdout, output.stderr].map(|text| String::from_utf8_lossy(&text).into_owned());
        let down = fs::read_to_string(at.join("down")).unwrap_or_default();
        // The drawing breaks long lines.
        let said: Vec<&str> = said.iter().flat_map(|text| text.split_whitespace()).collect();
        (output.status.code().unwrap_or(-1), said.join(" "), down)
    }
}

#[test]
fn it_is_not_taken_down_unasked() {
    let place = Place::new();
    // Whether anything was begun before it was refused.
    let refused = [
        ("on w1 < run \"touch begun\" >\non w2 < reboot >", false),
        ("on w1 < run \"touch begun\"; run \"shutdown -r now\" >", false),
        (
            "on web serially < run \"touch begun\"; run \"sync && poweroff\" >",
            false,
        ),
        (
            "on each server of web < run \"touch begun\"; on $server < run \"systemctl reboot\" > >",
            false,
        ),
        (
            "let which = locally < probe \"echo w2\" >\non $which < run \"touch begun\"; run \"halt\" >",
            true,
        ),
        (
            "for word in [a] < on w1 < run \"touch begun\"; run \"init 6\" > >",
            false,
        ),
    ];
    for (runbook, is_begun) in refused {
        let (code, said, down) = place.run(runbook, &[]);
        assert_eq!((code, down.as_str()), (4, ""), "{runbook}: {said}");
        assert!(
            said.contains("the machine on which quorate is running"),
            "{runbook}: {said}"
        );
        assert!(said.contains("--override own-machine="), "{runbook}: {said}");
        let begun = place.folder.path().join("begun");
        assert_eq!(begun.exists(), is_begun, "{runbook}: {said}");
        let _ = fs::remove_file(begun);
    }
}

#[test]
fn it_is_taken_down_for_a_reason() {
    let place = Place::new();
    let allowed: [(&str, &[&str], &str); 5] = [
        (
            "on w1 < run \"poweroff\" >",
            &["--override", "own-machine=its kernel is old"],
            "poweroff\n",
        ),
        (
            "on w1 < run \"poweroff\" >",
            &["--override", "own-machine@w1=its kernel is old"],
            "poweroff\n",
        ),
        (
            "on web < run \"poweroff\" >",
            &["--limit", "w2", "--override", "own-machine@w2=its kernel is old"],
            "poweroff\n",
        ),
        // It is said that this machine is meant.
        ("locally < run \"reboot\" >", &[], "reboot\n"),
        ("on w1 < if 1 is 2 < reboot > else < run \"true\" > >", &[], ""),
    ];
    for (runbook, flags, down) in allowed {
        let (code, said, found) = place.run(runbook, flags);
        assert_eq!((code, found.as_str()), (0, down), "{runbook}: {said}");
    }
    let (code, said, _) = place.run(
        "on w1 < run \"poweroff\" >",
        &["--override", "own-machine@w2=another one"],
    );
    assert_eq!(code, 4, "{said}");
}

/// The command has ended well, and nobody knows whether the node comes back.
#[test]
fn a_node_that_reboots_when_the_run_is_broken_off_is_unknown() {
    let place = Place::new();
    fs::write(place.folder.path().join("a.runbook"), "on w1 < reboot >\n").expect("it can be written");
    let mut command = program();
    command.args(["run", "a.runbook", "-i", "hosts.ini", "--format", "json"]);
    command.args(["--override", "own-machine=its kernel is old"]);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = place
        .surround(&mut command)
        .spawn()
        .expect("it was built for this test");
    let mut events = BufReader::new(child.stdout.take().expect("it is piped")).lines();
    let is_rebooting = |line: std::io::Result<String>| line.is_ok_and(|line| line.contains("rebooting"));
    assert!(events.any(is_rebooting), "it never says that the node reboots");
    let mut said = BufReader::new(child.stderr.take().expect("it is piped")).lines();
    let stop = || {
        let id = child.id().to_string();
        let sent = Command::new("kill").args(["-TERM", &id]).status();
        assert!(sent.is_ok_and(|status| status.success()), "it has ended");
    };
    stop();
    let is_heard = |line: std::io::Result<String>| line.is_ok_and(|line| line.contains("stopping after"));
    assert!(said.any(is_heard), "it does not hear the first signal");
    stop();
    let last = events.map_while(Result::ok).last().unwrap_or_default();
    assert_eq!(child.wait().expect("it is ours").code(), Some(6), "{last}");
    assert!(last.contains("unknown: reboot on w1"), "{last}");
}
