//! Runs on this machine: signals, time limits, and what commands inherit.
//!
//! The nodes are this machine itself; a command and the test wait for each other by way of
//! named pipes, so nothing hangs on how long it takes.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use crate::support::program;

/// What a runbook here begins with.
const HEAD: &str = "runbook here\nparam folder: path\n";

/// A run that is still at work.
struct Started {
    child: Child,
    errors: BufReader<std::process::ChildStderr>,
}

/// How a run ended.
#[derive(Debug)]
struct Ended {
    code: Option<i32>,
    output: String,
    errors: String,
}

/// Runs a runbook whose nodes are this machine, in a process group of its own.
fn start(folder: &Path, runbook: &str) -> Started {
    // Each cluster has a maintenance lock of its own.
    let own = folder.file_name().expect("it has a name").to_string_lossy();
    let inventory = format!("name = \"here{own}\"\n[nodes.\"a,b,c\"]\nconnection = \"local\"\n");
    fs::write(folder.join("cluster.toml"), inventory).expect("the folder is writable");
    fs::write(folder.join("here.runbook"), format!("{HEAD}{runbook}")).expect("the folder is writable");
    let mut child = program()
        .args(["run", "here.runbook", "--set"])
        .arg(format!("folder={}", folder.display()))
        .current_dir(folder)
        .env("QUORATE_JOURNAL", folder.join("journal"))
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .process_group(0)
        .spawn()
        .expect("it starts");
    let errors = BufReader::new(child.stderr.take().expect("it has a pipe"));
    Started { child, errors }
}

impl Started {
    /// Sends a signal to all of its processes, as a terminal would.
    fn signal(&self, name: &str) {
        let group = format!("-{}", self.child.id());
        let sent = Command::new("kill").args(["-s", name, "--", &group]).status();
        assert!(sent.is_ok_and(|status| status.success()), "{name} cannot be sent");
    }

    /// Waits until it says something with these words.
    fn hear(&mut self, words: &str) {
        let mut line = String::new();
        while !line.contains(words) {
            line.clear();
            let length = self.errors.read_line(&mut line).expect("it says text");
            assert!(length > 0, "it never said `{words}`");
        }
    }

    /// Waits for the end of all its processes.
    fn end(mut self) -> Ended {
        let (mut output, mut errors) = (String::new(), String::new());
        let mut pipe = self.child.stdout.take().expect("it has a pipe");
        pipe.read_to_string(&mut output).expect("it prints text");
        self.errors.read_to_string(&mut errors).expect("it prints text");
        let status = self.child.wait().expect("it is ours");
        Ended {
            code: status.code(),
            output,
            errors,
        }
    }
}

/// Runs a runbook to its end, in a fresh folder.
fn run(runbook: &str) -> Ended {
    let folder = tempfile::tempdir().expect("a folder can be made");
    start(folder.path(), runbook).end()
}

/// A named pipe.
fn pipe(folder: &Path, name: &str) {
    let made = Command::new("mkfifo").arg(folder.join(name)).status();
    assert!(made.is_ok_and(|status| status.success()), "{name} cannot be made");
}

/// Waits until both nodes say that they have begun.
fn both_begin(folder: &Path) {
    for name in ["begun-a", "begun-b"] {
        fs::read(folder.join(name)).expect("the other end writes");
    }
}

fn let_go(folder: &Path) {
    for name in ["go-a", "go-b"] {
        let mut pipe = fs::OpenOptions::new()
            .write(true)
            .open(folder.join(name))
            .expect("it is read");
        pipe.write_all(b"go\n").expect("it is read");
    }
}

const TWO_IN_HAND: &str = "finally < locally < run \"touch $folder/tidied\" > >\n\
    on a + b in parallel <\n  run \"echo $node > $folder/begun-$node && read -r word < $folder/go-$node && touch $folder/ended-$node\"\n  \
    run \"touch $folder/whole-$node\"\n>\n\
    on c < run \"touch $folder/never\" >\n";

fn make_pipes(folder: &Path) {
    for name in ["begun-a", "begun-b", "go-a", "go-b"] {
        pipe(folder, name);
    }
}

#[test]
fn a_signal_lets_the_nodes_in_hand_be_finished() {
    for signal in ["INT", "TERM", "HUP"] {
        let folder = tempfile::tempdir().expect("a folder can be made");
        let folder = folder.path();
        make_pipes(folder);
        let mut started = start(folder, TWO_IN_HAND);
        both_begin(folder);
        started.signal(signal);
        started.hear("stopping after the current step");
        let_go(folder);
        let ended = started.end();
        assert_eq!(ended.code, Some(130), "{signal}: {ended:?}");
        for name in ["ended-a", "ended-b", "whole-a", "whole-b", "tidied"] {
            assert!(folder.join(name).exists(), "{signal}: no {name}: {ended:?}");
        }
        assert!(!folder.join("never").exists(), "{signal}: {ended:?}");
    }
}

#[test]
fn ctrl_c_ends_a_wait_without_its_else() {
    let runbook = r#"on a < undo < run "touch $folder/undone" >
        wait up to 30s until ((probe "sh $folder/look $folder") is "up") else < run "touch $folder/forced" > >"#;
    let folder = tempfile::tempdir().expect("a folder can be made");
    let folder = folder.path();
    pipe(folder, "looking");
    let look = "cd \"$1\"; [ -e seen ] || { : >seen; : >looking; }; echo down";
    fs::write(folder.join("look"), look).expect("the folder is writable");
    let started = start(folder, runbook);
    fs::read(folder.join("looking")).expect("the other end writes");
    started.signal("INT");
    assert_eq!(started.end().code, Some(130));
    assert!(folder.join("undone").exists() && !folder.join("forced").exists());
}

#[test]
fn a_second_signal_breaks_off() {
    let folder = tempfile::tempdir().expect("a folder can be made");
    let folder = folder.path();
    make_pipes(folder);
    let mut started = start(folder, TWO_IN_HAND);
    both_begin(folder);
    started.signal("TERM");
    started.hear("stopping after the current step");
    started.signal("TERM");
    let ended = started.end();
    // Commands that are still waiting come to their end.
    for name in ["go-a", "go-b"] {
        let pipe = fs::OpenOptions::new()
            .read(true)
            .write(true)
            .open(folder.join(name));
        drop(pipe.expect("it is a pipe"));
    }
    assert_eq!(ended.code, Some(6), "{ended:?}");
    for name in ["whole-a", "whole-b", "tidied", "never"] {
        assert!(!folder.join(name).exists(), "{name} was begun: {ended:?}");
    }
}

#[test]
fn a_status_of_timeout_is_a_status() {
    let ended = run("on a < run \"exit 124\" limit=1h >\n");
    assert_eq!(ended.code, Some(1), "{ended:?}");
    assert!(ended.errors.contains("status 124"), "{ended:?}");
}

#[test]
fn what_does_not_heed_its_limit_holds_up_no_run() {
    let ended = run("on a < run \"trap '' TERM && while test -d $folder; do sleep 1; done\" limit=1s >\n");
    assert_eq!(ended.code, Some(6), "{ended:?}");
}

#[test]
fn commands_have_the_mask_of_whoever_starts_the_run() {
    let usual = Command::new("sh").args(["-c", "umask"]).output();
    let usual = String::from_utf8(usual.expect("there is a shell").stdout).expect("it is text");
    let ended = run("on a < let mask = run \"umask\"; note \"mask $mask.\" >\n");
    assert!(
        ended.output.contains(&format!("mask {}.", usual.trim())),
        "{ended:?}"
    );
}
