//! The command as people type it: its output, its errors and its exit codes.

mod absence;
mod ansible;
mod check;
mod diff;
mod diff_mutants;
mod everyday;
mod expand;
mod forms;
mod inventory;
mod new;
mod on;
mod plan;
mod rehearse;
mod resume_changes;
mod run;
mod secrets;
mod streams;
mod texts;
mod values;

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};

use quorate::journal::Journal;
use quorate::library::{RUNBOOKS, stdlib, stdlib_names};

use tempfile::TempDir;

use crate::support::program;

/// A folder of its own, in which the command is run.
struct Place {
    folder: TempDir,
}

impl Place {
    fn new() -> Place {
        Place {
            folder: tempfile::tempdir().expect("a temporary folder"),
        }
    }

    fn write(&self, name: &str, text: impl AsRef<[u8]>) -> PathBuf {
        let path = self.folder.path().join(name);
        std::fs::write(&path, text).expect("a file in it");
        path
    }

    fn command(&self, words: &[&str]) -> Command {
        let mut command = program();
        command
            .args(words)
            .current_dir(self.folder.path())
            .env("XDG_STATE_HOME", self.folder.path().join("state"));
        command.env_remove("NO_COLOR");
        command
    }

    fn run(&self, words: &[&str]) -> Told {
        Told::of(words, self.command(words).output().expect("the command starts"))
    }

    fn run_with_input(&self, words: &[&str], input: &[u8]) -> Told {
        let mut command = self.command(words);
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = command.spawn().expect("the command starts");
        // One that does not read to the end is judged by what it says.
        let _ = child.stdin.take().expect("a pipe").write_all(input);
        Told::of(words, child.wait_with_output().expect("the command ends"))
    }
}

/// What a command said and how it ended.
struct Told {
    words: String,
    code: Option<i32>,
    out: String,
    err: String,
}

impl Told {
    fn of(words: &[&str], output: Output) -> Told {
        let told = Told {
            words: words.join(" "),
            code: output.status.code(),
            out: String::from_utf8(output.stdout).expect("UTF-8"),
            err: String::from_utf8(output.stderr).expect("UTF-8"),
        };
        assert!(!told.err.contains("panicked"), "{}: {}", told.words, told.err);
        told
    }

    #[track_caller]
    fn ends(&self, code: i32) -> &Told {
        assert_eq!(
            self.code,
            Some(code),
            "{}\n{}\n{}",
            self.words,
            self.out,
            self.err
        );
        self
    }

    #[track_caller]
    fn complains(&self, text: &str) -> &Told {
        // The drawing breaks long lines.
        let flat = self.err.replace("\n  │ ", " ");
        assert!(
            flat.contains(text),
            "{}: no `{text}` in\n{}",
            self.words,
            self.err
        );
        self
    }

    #[track_caller]
    fn prints(&self, text: &str) -> &Told {
        assert!(
            self.out.contains(text),
            "{}: no `{text}` in\n{}\n{}",
            self.words,
            self.out,
            self.err
        );
        self
    }
}

const INVENTORY: &str = "\
name = \"pcs1\"
system = \"pstorage\"

[groups]
mds_nodes = \"node[1-3]\"
cs_nodes = \"node[1-3]\"

[nodes.\"node[1-3]\"]
";

/// Starts a command, reads `count` bytes of its output and closes the pipe.
fn close_early(place: &Place, words: &[&str], count: usize) -> (Option<i32>, String) {
    let mut command = place.command(words);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("the command starts");
    let mut out = child.stdout.take().expect("a pipe");
    let mut some = vec![0; count];
    out.read_exact(&mut some).expect("as much as that");
    drop(out);
    let output = child.wait_with_output().expect("the command ends");
    (
        output.status.code(),
        String::from_utf8_lossy(&output.stderr).into_owned(),
    )
}

/// An inventory of this machine alone, where a run is real. Tests run side by side, and each cluster has one
/// maintenance lock, so each test names its own.
fn this_machine(cluster: &str) -> String {
    format!("name = \"{cluster}\"\n[groups]\nweb = \"localhost\"\n[nodes.localhost]\n")
}

/// The folder of the journal of a place.
fn journal(place: &Place) -> PathBuf {
    place.folder.path().join("state/quorate/journal")
}

/// The name of the only run of a place, and its entries, each as JSON.
fn kept(place: &Place) -> (String, Vec<String>) {
    let journal = Journal::open(&journal(place)).expect("it is there");
    let runs = journal.runs().expect("they can be read");
    assert_eq!(runs.len(), 1, "one run was kept");
    let entries = journal.entries(&runs[0]).expect("they can be read");
    let write = |entry| serde_json::to_string(entry).expect("it was JSON");
    (runs[0].clone(), entries.iter().map(write).collect())
}

/// Starts a run, waits until its first act has begun, and sends a signal `times` times, each
/// after the one before was heard. Then the file `go` is there.
fn interrupt(place: &Place, signal: &str, times: usize) -> Told {
    let words = ["run", "a.runbook", "--format", "json"];
    let mut command = place.command(&words);
    let mut child = command
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the command starts");
    let mut out = BufReader::new(child.stdout.take().expect("a pipe"));
    let mut err = BufReader::new(child.stderr.take().expect("a pipe"));
    let (mut printed, mut said) = (String::new(), String::new());
    while !printed.contains("step_started") {
        assert_ne!(
            out.read_line(&mut printed).expect("text"),
            0,
            "it ended early: {printed}"
        );
    }
    for time in 0..times {
        let id = child.id().to_string();
        let sent = Command::new("kill")
            .args([signal, id.as_str()])
            .status()
            .expect("kill is there");
        assert!(sent.success());
        // A note about an earlier run of this test may come first.
        while time == 0 && !said.contains("stopping after") {
            assert_ne!(
                err.read_line(&mut said).expect("text"),
                0,
                "it ended early: {said}"
            );
        }
    }
    place.write("go", "");
    out.read_to_string(&mut printed).expect("text");
    err.read_to_string(&mut said).expect("text");
    let output = Output {
        status: child.wait().expect("the command ends"),
        stdout: printed.into_bytes(),
        stderr: said.into_bytes(),
    };
    Told::of(&words, output)
}
