//! The command as people type it: its output, its errors and its exit codes.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use quorate::journal::Journal;
use quorate::library::{RUNBOOKS, stdlib, stdlib_names};

use tempfile::TempDir;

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
        let mut command = Command::new(env!("CARGO_BIN_EXE_quorate"));
        command
            .args(words)
            .current_dir(self.folder.path())
            .env("XDG_STATE_HOME", self.folder.path().join("state"))
            .stdin(Stdio::null());
        for name in ["QUORATE_INVENTORY", "NO_COLOR", "CLICOLOR_FORCE"] {
            command.env_remove(name);
        }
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

#[test]
fn files_that_are_no_scripts_are_told_apart() {
    let place = Place::new();
    place.write("latin.runbook", b"note \"a\"\n# caf\xe9\n");
    place.write("good.runbook", "note \"hello\"\n");
    std::fs::create_dir(place.folder.path().join("folder")).expect("a folder");
    let cases = [
        // the file, the text of it
        (
            "latin.runbook",
            "`latin.runbook` is not UTF-8 text: line 2 holds the byte 0xe9",
        ),
        ("folder", "`folder` is a folder"),
        ("god.runbook", "there is no file `god.runbook`"),
        ("god.runbook", "did you mean `good.runbook`?"),
        ("nowhere/a.runbook", "there is no folder `nowhere`, either"),
    ];
    for (file, text) in cases {
        place.run(&["check", file]).ends(2).complains(text);
        place.run(&["run", file, "--sim"]).ends(2).complains(text);
        place.run(&["fmt", file]).ends(2).complains(text);
    }
}

#[test]
fn an_empty_script_is_an_error() {
    let place = Place::new();
    for text in ["", "\n\n", "# only a comment\n"] {
        place.write("empty.runbook", text);
        place
            .run(&["check", "--sim", "empty.runbook"])
            .ends(3)
            .complains("the script is empty");
        place
            .run(&["run", "empty.runbook", "--sim"])
            .ends(3)
            .complains("the script is empty");
    }
}

#[test]
fn a_script_may_come_from_standard_input() {
    let place = Place::new();
    place
        .run_with_input(&["check", "--sim", "-"], b"note \"hello\"\n")
        .ends(0);
    place
        .run_with_input(&["check", "--sim", "-"], b"note \"hello\n")
        .ends(3)
        .complains("standard input");
    place
        .run_with_input(
            &["run", "-", "--sim"],
            b"#!/usr/bin/env -S quorate run\nnote \"hello\"\n",
        )
        .ends(0)
        .prints("hello");
    let text = b"note \"hello\"\n";
    let told = place.run_with_input(&["fmt", "-"], text);
    assert_eq!(told.ends(0).out.as_bytes(), text);
}

#[test]
fn too_much_is_refused_quickly() {
    let place = Place::new();
    place.write("large.runbook", "# a comment\n".repeat((50 << 20) / 12));
    place
        .run(&["check", "large.runbook"])
        .ends(2)
        .complains("`large.runbook` is too large");
    let deep = format!(
        "{}note \"a\"{}\n",
        "locally < ".repeat(10_000),
        " >".repeat(10_000)
    );
    place.write("deep.runbook", deep);
    place.run(&["check", "--sim", "deep.runbook"]).ends(3);
    place.run(&["fmt", "deep.runbook"]).ends(3);
    let broken = "stop }\n".repeat(5_000);
    place.write("broken.runbook", broken);
    place
        .run(&["check", "--sim", "broken.runbook"])
        .ends(3)
        .complains("more findings");
}

#[test]
fn each_shipped_runbook_is_checked_on_a_cluster_of_its_system() {
    let place = Place::new();
    for runbook in RUNBOOKS {
        place
            .run(&["check", runbook.name, "--sim"])
            .ends(0)
            .prints("nothing wrong");
    }
}

#[test]
fn modules_are_followed() {
    let place = Place::new();
    place.write("a.runbook", "use \"b.runbook\"\nnote \"a\"\n");
    place.write("b.runbook", "module b\nuse \"c.runbook\"\n");
    place.write("c.runbook", "module c\nuse \"a.runbook\"\n");
    place
        .run(&["check", "--sim", "a.runbook"])
        .ends(3)
        .complains("`a.runbook` uses itself, by way of `b.runbook` and `c.runbook`");
    place.write("self.runbook", "use \"self.runbook\"\n");
    place
        .run(&["check", "--sim", "self.runbook"])
        .ends(3)
        .complains("`self.runbook` uses itself");
    place.write("d.runbook", "use pstorge\nnote \"a\"\n");
    place
        .run(&["check", "--sim", "d.runbook"])
        .ends(3)
        .complains("did you mean `pstorage`?");
    place.write("e.runbook", "use \"nowhere.runbook\"\nnote \"a\"\n");
    place
        .run(&["check", "--sim", "e.runbook"])
        .ends(3)
        .complains("`nowhere.runbook` cannot be read: there is no such file");
    place.run(&["run", "e.runbook", "--sim"]).ends(3);
}

/// Its values are known in all of it, and its own inventory names it as the system.
#[test]
fn a_module_is_checked_by_itself() {
    let place = Place::new();
    place.write(
        "own.runbook",
        "module own\nlet most = 3\nguard few < check (all_nodes | count) at most $most >\n",
    );
    place.write(
        "cluster.toml",
        "name = \"own1\"\nsystem = \"own\"\n[groups]\nweb = \"w[1-3]\"\n",
    );
    place
        .run(&["check", "own.runbook"])
        .ends(0)
        .prints("nothing wrong");
    for name in stdlib_names() {
        let text = stdlib(name).expect("it is there");
        place.write("standard.runbook", text);
        let told = place.run(&["check", "standard.runbook", "--sim"]);
        told.ends(0).prints("nothing wrong");
    }
}

#[test]
fn inventories_are_found_in_order() {
    let place = Place::new();
    place.write("a.runbook", "note \"a\"\n");
    place
        .run(&["check", "a.runbook"])
        .ends(0)
        .complains("no inventory found: checked against the simulated cluster");
    place
        .run(&["run", "a.runbook"])
        .ends(2)
        .complains("there is no inventory")
        .complains("--sim");
    place.write("cluster.toml", INVENTORY);
    let told = place.run(&["check", "a.runbook"]);
    assert_eq!(told.ends(0).err, "");
    place
        .run(&["inventory", "show"])
        .ends(0)
        .prints("cluster pcs1")
        .prints("node[1-3]");
    place.write("other.toml", INVENTORY.replace("pcs1", "pcs2"));
    let mut command = place.command(&["inventory", "show"]);
    let output = command
        .env("QUORATE_INVENTORY", "other.toml")
        .output()
        .expect("the command starts");
    Told::of(&["QUORATE_INVENTORY"], output)
        .ends(0)
        .prints("cluster pcs2");
    place
        .run(&["inventory", "show", "-i", "missing.toml"])
        .ends(2)
        .complains("there is no file `missing.toml`");
    place
        .run(&["run", "a.runbook", "--sim=lag", "-i", "cluster.toml"])
        .ends(2)
        .complains("each describe a cluster");
}

#[test]
fn a_wrong_inventory_is_shown_with_its_line() {
    let place = Place::new();
    place.write("a.runbook", "note \"a\"\n");
    place.write("cluster.toml", format!("{INVENTORY}\n[nodes.\"node[3-4]\"]\n"));
    place
        .run(&["run", "a.runbook"])
        .ends(2)
        .complains("`node3` is described twice")
        .complains("cluster.toml:");
    place.write("cluster.toml", INVENTORY.replace("\"pstorage\"", "\"pstorge\""));
    place
        .run(&["check", "a.runbook"])
        .ends(2)
        .complains("no such module")
        .complains("did you mean `pstorage`?");
    place.write("shape.toml", "[cluster]\nnonsense = 1\n");
    place
        .run(&["run", "--sim", "shape.toml", "a.runbook"])
        .ends(2)
        .complains("nonsense");
}

#[test]
fn parameters_are_asked_for_all_at_once() {
    let place = Place::new();
    place.write(
        "a.runbook",
        "param cs: int \"id of the chunk server\"\nparam mount: path \"where it is\"\n\
         param settle: duration = 5m\nnote \"$cs $mount $settle\"\n",
    );
    let run = |words: &[&str]| place.run(&[&["run", "a.runbook", "--sim"], words].concat());
    run(&[])
        .ends(2)
        .complains("--set cs=")
        .complains("id of the chunk server")
        .complains("--set mount=");
    run(&["--set", "cs=1", "--set", "mount=/a", "--set", "sc=1"])
        .ends(2)
        .complains("no parameter `sc`")
        .complains("did you mean `cs`?");
    run(&["--set", "cs=one", "--set", "mount=/a"])
        .ends(2)
        .complains("`cs`");
    run(&["--set", "cs"]).ends(2).complains("NAME=VALUE");
    run(&["--set", "cs=1", "--set", "mount=/a"])
        .ends(0)
        .prints("1 /a 5m");
}

#[test]
fn flags_are_checked_before_anything_runs() {
    let place = Place::new();
    place.write("a.runbook", "note \"a\"\n");
    let run = |words: &[&str]| place.run(&[&["run", "a.runbook", "--sim"], words].concat());
    run(&["--limit", "nod1"])
        .ends(2)
        .complains("no node `nod1`")
        .complains("did you mean `node1`?");
    run(&["--limit", "node[1-"]).ends(2);
    run(&["--limit", "node[1-2]"]).ends(0);
    run(&["--limit", "mds_nodes"]).ends(0);
    run(&["--answer", "drop=maybe"])
        .ends(2)
        .complains("NAME=yes or NAME=no");
    place.write("b.runbook", "param c: command = \"true\"\non node1 < run $c >\n");
    let set = ["run", "b.runbook", "--sim", "--set", "c=make; rm -rf /x"];
    place.run(&set).ends(3).complains("check::hidden_status");
    place
        .run(&[&set[..], &["--override", "hidden_status=drill"]].concat())
        .ends(0);
    run(&["--override", "quorum"]).ends(2).complains("NAME=\"why\"");
    run(&["--override", "quorum= "])
        .ends(2)
        .complains("give a reason");
    run(&["--override", "qorum=drill"])
        .ends(2)
        .complains("did you mean `quorum`?");
    run(&["--override", "quorum@node99=drill"])
        .ends(2)
        .complains("no node `node99`");
    run(&["--fanout", "0"]).ends(2);
    run(&["--nonsense"]).ends(2);
    place.run(&[]).ends(2);
    place.run(&["--version"]).ends(0).prints("quorate ");
    place
        .run(&["run", "--help"])
        .ends(0)
        .prints("Example: quorate run");
}

#[test]
fn what_begins_with_a_dash_may_follow_two() {
    let place = Place::new();
    place.write("-a.runbook", "note \"a\"\n");
    place.run(&["check", "--sim", "--", "-a.runbook"]).ends(0);
}

#[test]
fn findings_are_told_to_programs() {
    let place = Place::new();
    place.write("a.runbook", "note \"a\n");
    let told = place.run(&["check", "--sim", "--format", "json", "a.runbook"]);
    let rows: serde_json::Value = serde_json::from_str(&told.ends(3).out).expect("JSON");
    assert_eq!(rows[0]["labels"][0]["file"], "a.runbook", "{rows}");
    assert_eq!(rows[0]["severity"], "error", "{rows}");
    place.write("b.runbook", "note \"b\"\n");
    let told = place.run(&["run", "b.runbook", "--sim", "--format", "json"]);
    let events: Vec<serde_json::Value> = told
        .ends(0)
        .out
        .lines()
        .map(|line| serde_json::from_str(line).expect("JSON"))
        .collect();
    assert_eq!(events[0]["event"], "run_started");
    assert_eq!(events[0]["simulated"], true);
    assert_eq!(events[1]["event"], "note");
    assert_eq!(
        (&events[1]["file"], &events[1]["line"]),
        (&"b.runbook".into(), &1.into())
    );
    assert_eq!(events.last().expect("an end")["exit_code"], 0);
}

#[test]
fn sets_of_nodes_are_told() {
    let place = Place::new();
    place.write("cluster.toml", INVENTORY);
    let cases = [
        // what is typed, what is printed
        (vec!["nodes", "expand", "n[8-10]!n9"], "n8 n10\n"),
        (vec!["nodes", "fold", "n1", "n3", "n2"], "n[1-3]\n"),
        (vec!["nodes", "count", "n[01-16]"], "16\n"),
        (vec!["nodes", "fold", "@mds_nodes!node2"], "node[1,3]\n"),
    ];
    for (words, text) in cases {
        assert_eq!(place.run(&words).ends(0).out, text, "{words:?}");
    }
    place
        .run(&["nodes", "fold", "@nonsense"])
        .ends(2)
        .complains("nonsense");
    place.run(&["nodes", "fold", "n[1"]).ends(2);
}

#[test]
fn files_are_formatted_in_place() {
    let place = Place::new();
    let path = place.write("a.runbook", "note    \"a\"\n");
    let told = place.run(&["fmt", "--check", "a.runbook"]);
    assert_eq!(told.ends(1).out, "a.runbook\n");
    place.run(&["fmt", "a.runbook"]).ends(0);
    assert_eq!(std::fs::read_to_string(&path).expect("the file"), "note \"a\"\n");
    place.run(&["fmt", "--check", "a.runbook"]).ends(0);
    place.write("broken.runbook", "note \"a\n");
    place.run(&["fmt", "broken.runbook"]).ends(3);
    assert_eq!(
        std::fs::read_to_string(place.folder.path().join("broken.runbook")).expect("the file"),
        "note \"a\n"
    );
}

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

#[test]
fn a_reader_that_goes_away_is_no_failure() {
    let place = Place::new();
    let (code, said) = close_early(&place, &["nodes", "expand", "n[1-100000]"], 10);
    assert_eq!((code, said.as_str()), (Some(141), ""));
    // A run is not left half done because nobody watches.
    place.write("a.runbook", "note \"a\"\n".repeat(20_000));
    let (code, said) = close_early(&place, &["run", "a.runbook", "--sim"], 10);
    assert_eq!((code, said.as_str()), (Some(0), ""));
}

#[test]
fn colours_are_for_terminals_and_those_who_ask() {
    let place = Place::new();
    place.write("a.runbook", "note \"a\"\n");
    let words = ["run", "a.runbook", "--sim"];
    let out = |command: &mut Command| {
        let output = command.output().expect("the command starts");
        String::from_utf8(output.stdout).expect("UTF-8").contains('\x1b')
    };
    assert!(!out(&mut place.command(&words)));
    assert!(out(place.command(&words).env("CLICOLOR_FORCE", "1")));
    assert!(!out(place
        .command(&words)
        .env("CLICOLOR_FORCE", "1")
        .env("NO_COLOR", "1")));
    assert!(out(place
        .command(&words)
        .args(["--color", "always"])
        .env("NO_COLOR", "1")));
    assert!(!out(place
        .command(&words)
        .args(["--color", "never"])
        .env("CLICOLOR_FORCE", "1")));
}

/// The scripts that come along are checked in the folder in which people keep them.
#[test]
fn the_scripts_that_come_along_check() {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("scripts");
    let place = Place::new();
    let mut files: Vec<String> = std::fs::read_dir(scripts)
        .expect("the scripts")
        .map(|entry| entry.expect("an entry").path().display().to_string())
        .filter(|path| path.ends_with(".runbook"))
        .collect();
    files.sort();
    // Each is checked on a cluster of its system.
    let mut by_cluster: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for file in &files {
        let text = std::fs::read_to_string(file).expect("it is there");
        let used = text.lines().find_map(|line| line.strip_prefix("use "));
        let cluster = match used {
            None | Some("pstorage") => "--sim".to_owned(),
            Some(module) => format!("--sim={module}"),
        };
        by_cluster.entry(cluster).or_default().push(file);
    }
    assert!(by_cluster.len() > 2, "{by_cluster:?}");
    for (cluster, files) in &by_cluster {
        place.run(&[&["check", cluster], &files[..]].concat()).ends(0);
    }
}

/// An inventory of this machine alone, where a run is real. Tests run side by side, and each cluster has one
/// maintenance lock, so each test names its own.
fn this_machine(cluster: &str) -> String {
    format!("name = \"{cluster}\"\n[groups]\nweb = \"localhost\"\n[nodes.localhost]\n")
}

#[test]
fn a_run_on_this_machine_is_told_from_the_first_line_to_the_ledger() {
    let place = Place::new();
    place.write("cluster.toml", this_machine("here"));
    place.write(
        "a.runbook",
        "runbook drill\non web <\n  run \"printf 'a\\\\033[2J'\"\n  run \"exit 3\"\n  note \"never\"\n>\n",
    );
    let told = place.run(&["run", "a.runbook"]);
    told.ends(1)
        .prints("cluster here  runbook drill")
        .prints("│ a␛[2J")
        .prints("failed        localhost");
    told.complains("failed here on localhost")
        .complains("a.runbook:4");
    assert!(!told.out.contains("SIMULATED"), "{}", told.out);
    let told = place.run(&["run", "a.runbook", "--dry-run"]);
    told.ends(0)
        .prints("DRY RUN: nothing is changed")
        .prints("2 changes held back, nothing was changed");
    assert!(!told.out.contains("done "), "{}", told.out);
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

#[test]
fn all_that_a_run_does_and_prints_is_kept() {
    let place = Place::new();
    place.write("cluster.toml", this_machine("kept"));
    place.write(
        "a.runbook",
        "runbook drill\non web <\n  run \"head -c 3000000 /dev/zero && echo end && echo bad >&2\"\n>\n",
    );
    let told = place.run(&["run", "a.runbook"]);
    let (name, entries) = kept(&place);
    told.ends(0)
        .complains(&format!("full record: quorate show {name}"));
    let ended = entries.iter().find(|line| line.contains("\"step_ended\""));
    let ended = ended.unwrap_or_else(|| panic!("{entries:?}"));
    let path = journal(&place)
        .join("output")
        .join(name)
        .join("0001-localhost.txt");
    let note = format!(
        "1951428 more bytes are left out: all of it is in {}",
        path.display()
    );
    assert!(
        ended.contains(&note) && ended.contains(r#""errors":"bad\n""#),
        "{}",
        &ended[ended.len() - 900..]
    );
    assert!(entries.last().is_some_and(|line| line.contains("run_ended")));
    let written = std::fs::read_to_string(path).expect("all output is kept");
    assert_eq!((written.len(), written.ends_with("\0end\n")), (3_000_004, true));
}

#[test]
fn what_cannot_be_kept_is_not_begun() {
    let place = Place::new();
    place.write("cluster.toml", this_machine("not-kept"));
    place.write("a.runbook", "on web < run \"touch begun\" >\n");
    place.write("state", "no folder");
    let told = place.run(&["run", "a.runbook"]);
    told.ends(2)
        .complains("cannot be opened")
        .complains("not a directory")
        .complains("QUORATE_JOURNAL");
    assert!(!place.folder.path().join("begun").exists());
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
        if time == 0 {
            err.read_line(&mut said).expect("text");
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

#[test]
fn the_first_signal_waits_and_the_second_breaks_off() {
    for signal in ["-INT", "-TERM", "-HUP"] {
        let place = Place::new();
        place.write("cluster.toml", this_machine("signals"));
        place.write(
            "a.runbook",
            "on web < run \"until test -e go; do sleep 0.05; done\" >\non web < run \"touch more\" >\n",
        );
        let told = interrupt(&place, signal, 1);
        told.ends(130).complains("stopping after the current step");
        assert!(!place.folder.path().join("more").exists(), "{signal}");
    }
    let place = Place::new();
    place.write("cluster.toml", this_machine("refused"));
    place.write("a.runbook", "on web < run \"sleep 600\" >\n");
    interrupt(&place, "-INT", 2)
        .ends(6)
        .complains("the outcome of one step is unknown");
}

#[test]
fn a_refusal_says_what_was_measured_and_exits_with_4() {
    let place = Place::new();
    place.write("a.runbook", "require quorum spare=5\n");
    place
        .run(&["run", "a.runbook", "--sim"])
        .ends(4)
        .complains("refused here")
        .complains("metadata servers");
    place.write("a.runbook", "confirm \"really?\"\n");
    place
        .run(&["run", "a.runbook", "--sim"])
        .ends(8)
        .complains("--answer confirm-1=yes");
    place
        .run(&["run", "a.runbook", "--sim", "--answer", "confirm-1=no"])
        .ends(8);
    place
        .run(&["run", "a.runbook", "--sim", "--answer", "confirm-1=yes"])
        .ends(0);
    place.run(&["run", "a.runbook", "--sim", "--yes"]).ends(0);
}

#[test]
fn values_and_answers_are_checked_before_the_run() {
    let place = Place::new();
    place.write(
        "a.runbook",
        "param l: string... = []\nparam s: service = pstorage-mdsd\nparam n: int = 1\nshow $l\nshow $s\n\
         show $n\nconfirm \"Go on?\" as go\n",
    );
    let run = |words: &[&str]| place.run(&[&["run", "--sim", "a.runbook"], words].concat());
    for (given, shown) in [
        ("l=[/a /b]", "/a /b"),
        ("l=/a,/b", "/a /b"),
        ("l=[/a, /b]", "/a /b"),
    ] {
        let told = run(&["--yes", "--set", given]);
        told.ends(0);
        assert!(told.out.contains(shown), "{given}: {}", told.out);
    }
    let cases: [(&[&str], &str); 6] = [
        (&["--set", "s=nosuch"], "there is no service `nosuch`"),
        (&["--set", "s=pstorage-mds"], "did you mean `pstorage-mdsd`?"),
        (&["--set", "=3"], "--set =3: write NAME=VALUE"),
        (
            &["--answer", "nogo=yes"],
            "the script has no such question; it asks go",
        ),
        (
            &["--answer", "go=yes", "--answer", "go=no"],
            "--answer go is given twice",
        ),
        (&["--set", "m=3"], "the script has no parameter `m`"),
    ];
    for (words, says) in cases {
        let told = run(words);
        told.ends(2);
        assert!(told.err.contains(says), "{words:?}: {}", told.err);
    }
    place.write("b.runbook", "param n: int\nshow $n\n");
    let told = place.run(&["run", "--sim", "b.runbook", "--set", "m=3"]);
    told.ends(2);
    assert!(told.err.contains("no parameter `m`"), "{}", told.err);
}

#[test]
fn a_mistyped_override_is_told_beside_findings() {
    let place = Place::new();
    place.write("a.runbook", "on mds_nodes < stop pstorage-mdsd >\n");
    let told = place.run(&["run", "--sim", "a.runbook", "--override", "stops_to_many=why"]);
    told.ends(2);
    assert!(told.err.contains("check::stops_too_many"), "{}", told.err);
    assert!(
        told.err
            .contains("override stops_to_many: there is no such guard or finding"),
        "{}",
        told.err
    );
}

#[test]
fn secrets_come_from_files() {
    let place = Place::new();
    place.write("key", "abc\n");
    place.write(
        "a.runbook",
        "param key: secret\non any mds_nodes < run \"cat\" input=$key expect=/^abc$/ >\n",
    );
    let told = place.run(&["run", "--sim", "a.runbook", "--set", "key=@key"]);
    assert!(!told.err.contains("warning"), "{}", told.err);
    assert!(told.out.contains("│ abc"), "{}", told.out);
    let told = place.run_with_input(&["run", "--sim", "a.runbook", "--set", "key=@-"], b"abc\n");
    assert!(!told.err.contains("warning"), "{}", told.err);
    let told = place.run(&["run", "--sim", "a.runbook", "--set", "key=abc"]);
    assert!(
        told.err.contains("warning: --set key: other users"),
        "{}",
        told.err
    );
    let told = place.run(&["run", "--sim", "a.runbook", "--set", "key=@nosuch"]);
    told.ends(2);
}

#[cfg(target_os = "linux")]
#[test]
fn a_full_disk_is_told() {
    let place = Place::new();
    place.write("a.runbook", "note \"hello\"\n");
    for words in [
        &["run", "--sim", "a.runbook"][..],
        &["check", "a.runbook"],
        &["nodes", "expand", "n1"],
    ] {
        let full = std::fs::File::options()
            .write(true)
            .open("/dev/full")
            .expect("/dev/full");
        let told = place
            .command(words)
            .stdout(full)
            .output()
            .expect("the command starts");
        let told = Told::of(words, told);
        // A run is judged by what it did to the cluster.
        told.ends(if words[0] == "run" { 0 } else { 2 });
        assert!(
            told.err.contains("cannot be written: no space left on device"),
            "{words:?}: {}",
            told.err
        );
    }
}

/// `ssh` and some build servers leave the output so that a write does not wait for its reader.
#[test]
fn a_slow_reader_gets_everything() {
    let place = Place::new();
    let (reader, writer) = std::os::unix::net::UnixStream::pair().expect("a pair of sockets");
    writer.set_nonblocking(true).expect("it can be set");
    let mut child = place
        .command(&["nodes", "expand", "n[1-200000]"])
        .stdout(std::os::fd::OwnedFd::from(writer))
        .spawn()
        .expect("the command starts");
    let mut text = String::new();
    let mut reader = std::io::BufReader::with_capacity(512, reader);
    std::io::Read::read_to_string(&mut reader, &mut text).expect("it is text");
    assert_eq!(child.wait().expect("it ends").code(), Some(0));
    assert_eq!(text.split_whitespace().count(), 200_000);
}

/// A text over lines reaches the program as it stands, whatever editor wrote it.
#[test]
fn input_keeps_its_lines() {
    let place = Place::new();
    place.write(
        "here.toml",
        "name = \"input\"\n[nodes]\na = { connection = \"local\" }\n",
    );
    let cases = [
        ("\"one\ntwo\n\"", "one\ntwo\n"),
        ("\"one\r\ntwo\r\n\"", "one\ntwo\n"),
        ("\"\n    one\n      two\n  \"", "one\n  two\n"),
        ("\"one\ntwo\"", "one\ntwo"),
        ("\"one\\r\\n\"", "one\r\n"),
    ];
    for (written, expected) in cases {
        place.write(
            "a.runbook",
            format!("on a < run \"cat > seen\" input={written} >\n"),
        );
        place.run(&["run", "a.runbook", "-i", "here.toml"]).ends(0);
        let seen = std::fs::read_to_string(place.folder.path().join("seen")).expect("it was written");
        assert_eq!(seen, expected, "{written}");
    }
}

/// What a value cannot hold whole is unknown: its beginning is sent nowhere.
#[test]
fn half_a_value_goes_nowhere() {
    let place = Place::new();
    let inventory = "name = \"long\"\n[nodes]\na = { connection = \"local\" }\n";
    place.write("here.toml", inventory);
    for (length, code) in [(1_000_000, 0), (2_000_000, 1)] {
        let long = format!("printf '%0{length}d' 0");
        let text =
            format!("on a <\n  let long = probe \"{long}\"\n  run \"cat > seen-{length}\" input=$long\n>\n");
        place.write("a.runbook", &text);
        let told = place.run(&["run", "a.runbook", "-i", "here.toml"]);
        told.ends(code);
        let seen = std::fs::read(place.folder.path().join(format!("seen-{length}")));
        match code {
            0 => assert_eq!(seen.expect("it was written").len(), length),
            _ => assert!(
                seen.is_err() && told.err.contains("more than a megabyte"),
                "{}",
                told.err
            ),
        }
    }
}

/// `nohup` starts a program with the hang-up ignored, and it leaves it so.
#[test]
fn a_run_below_nohup_outlives_its_terminal() {
    let place = Place::new();
    place.write(
        "here.toml",
        "name = \"hang-up\"\n[nodes]\na = { connection = \"local\" }\n",
    );
    place.write(
        "a.runbook",
        "on a < run \"kill -HUP \\$(cat pid)\" >\non a < run \"touch done\" >\n",
    );
    let mut shell = Command::new("sh");
    let quorate = env!("CARGO_BIN_EXE_quorate");
    let script = "trap '' HUP; echo $$ > pid; exec \"$0\" run a.runbook -i here.toml";
    shell
        .args(["-c", script, quorate])
        .current_dir(place.folder.path());
    shell.env("XDG_STATE_HOME", place.folder.path().join("state"));
    let told = shell.output().expect("a shell");
    assert!(told.status.success(), "{}", String::from_utf8_lossy(&told.stderr));
    assert!(place.folder.path().join("done").exists());
}

#[test]
fn an_empty_set_is_an_error() {
    let place = Place::new();
    for set in ["", "n1!n1"] {
        let told = place.run(&["nodes", "expand", set]);
        told.ends(2);
        assert!(told.err.contains("this set is empty"), "{}", told.err);
    }
}

#[test]
fn acts_are_asked_for_and_timed_as_told() {
    let place = Place::new();
    place.write("sleep.runbook", "on node1 < run \"sleep 90\" >\n");
    // Nobody is there to say yes, so nothing is done.
    place
        .run(&["run", "sleep.runbook", "--sim", "--step"])
        .ends(8)
        .complains("there is no terminal to ask on");
    place
        .run(&["run", "sleep.runbook", "--sim", "--step", "--yes"])
        .ends(0)
        .prints("step-2");
    place
        .run(&["run", "sleep.runbook", "--sim", "--timeout", "10s"])
        .ends(6)
        .complains("longer than 10s");
    place
        .run(&["run", "sleep.runbook", "--sim", "--timeout", "soon"])
        .ends(2)
        .complains("duration");
}

#[test]
fn a_runbook_becomes_a_shell_script() {
    let place = Place::new();
    place.write("cluster.toml", INVENTORY);
    place.write(
        "a.runbook",
        "runbook drill\nparam greeting: string \"the text\"\nlocally < run \"echo it-is-$greeting # if locked\" >\n",
    );
    place
        .run(&["expand", "a.runbook"])
        .ends(2)
        .complains("greeting")
        .complains("the text");
    // Its nodes are nowhere, so none of them holds a lock.
    let alone = ["--without-lock", "nobody else is here"];
    let expand = |words: &[&str]| place.run(&[["expand"].as_slice(), words, &alone].concat());
    let told = expand(&["a.runbook", "--set", "greeting=said"]);
    told.ends(0)
        .prints("# IT TAKES NO MAINTENANCE LOCK: nobody else is here\n")
        .prints("#!/bin/sh\n# drill, for the cluster pcs1\n")
        .prints("# How to run it:  sh FILE [greeting=VALUE]")
        .prints("# a.runbook:3  ")
        .prints("greeting='said'\n");
    assert_eq!(told.err, "");
    let script = place.write("a.sh", &told.out);
    let run = |words: &[&str]| {
        let output = Command::new("sh").arg(&script).args(words).output();
        Told::of(words, output.expect("there is a shell"))
    };
    run(&[]).ends(0).prints("it-is-said");
    run(&["greeting=two words"]).ends(0).prints("it-is-two words");
    run(&["wort=x"]).ends(2).complains("wort=x: no such parameter");
    // A parameter may not be what the runbook's type does not allow.
    place.write(
        "b.runbook",
        "runbook b\nparam count: int = 1\nlocally < run \"echo $count\" >\n",
    );
    let told = expand(&["b.runbook"]);
    let script = place.write("b.sh", &told.ends(0).out);
    let output = Command::new("sh").arg(&script).arg("count=many").output();
    Told::of(&["count=many"], output.expect("there is a shell"))
        .ends(2)
        .complains("parameter count:");
}

#[test]
fn a_script_that_could_not_take_the_lock_is_not_written() {
    let place = Place::new();
    let lock = "\n[lock]\netcd = \"http://127.0.0.1:2379\"\n";
    place.write("cluster.toml", format!("{INVENTORY}{lock}"));
    place.write("a.runbook", "on node1 < run \"true\" >\n");
    let told = place.run(&["expand", "a.runbook"]);
    told.ends(3)
        .complains("lives in etcd, where a plain shell script cannot take it")
        .complains("--without-lock");
    assert_eq!(told.out, "");
    place
        .run(&["expand", "a.runbook", "--without-lock", " "])
        .ends(2)
        .complains("give a reason");
    place
        .run(&["expand", "a.runbook", "--without-lock", "etcd is gone"])
        .ends(0)
        .prints("# IT TAKES NO MAINTENANCE LOCK: etcd is gone\n");
    place.write("b.runbook", "on node1 < show probe \"true\" >\n");
    place.run(&["expand", "b.runbook"]).ends(0);
    // Whoever has no lock must not begin; nothing answers there.
    place.write(
        "cluster.toml",
        format!("{INVENTORY}{}", lock.replace("2379", "1")),
    );
    place
        .run(&["run", "a.runbook"])
        .ends(7)
        .complains("cannot be taken: etcd does not answer")
        .complains("etcd: http://127.0.0.1:1");
}

#[test]
fn what_does_not_check_is_not_expanded() {
    let place = Place::new();
    place.write("cluster.toml", INVENTORY);
    place.write("a.runbook", "on mds_nodes < stop pstorage-mdsd >\n");
    let told = place.run(&["expand", "a.runbook"]);
    told.ends(3).complains("a majority of 2 must stay");
    assert_eq!(told.out, "");
    place.run(&["expand", "nowhere.runbook"]).ends(2);
    place
        .run(&["expand", "a.runbook", "--limit", "node9"])
        .ends(2)
        .complains("node9");
}

#[test]
fn an_expanded_script_says_what_it_lacks() {
    let place = Place::new();
    place.write("cluster.toml", INVENTORY);
    place.write(
        "a.runbook",
        "locally < let health = probe \"echo '{}'\" | json; show $health >\n",
    );
    let told = place.run(&["expand", "a.runbook"]);
    let script = place.write("a.sh", &told.ends(0).out);
    let programs = place.folder.path().join("programs");
    std::fs::create_dir(&programs).expect("a folder in it");
    for name in ["awk", "timeout", "ssh"] {
        place.write(&format!("programs/{name}"), "#!/bin/sh\n");
        let path = programs.join(name);
        let may_run = std::os::unix::fs::PermissionsExt::from_mode(0o755);
        std::fs::set_permissions(path, may_run).expect("it is ours");
    }
    let output = Command::new("/bin/sh")
        .arg(&script)
        .env("PATH", &programs)
        .output();
    Told::of(&["a.sh"], output.expect("there is a shell"))
        .ends(2)
        .complains("this script needs jq, which is not installed here");
}

#[test]
fn a_finding_is_replayed_from_the_row_it_prints() {
    let place = Place::new();
    place.write(
        "give up.runbook",
        "param pw: secret\nparam why: string\n\non node2 <\n  stop pstorage-csd\n  run \"cat\" input=$pw\n  \
         run \"false\"\n  start pstorage-csd\n>\nnote \"$why\"\n",
    );
    let why = "why=it is written at such a length that the row is too long to be drawn on one of them";
    let told = place.run(&[
        "rehearse",
        "give up.runbook",
        "--sim",
        "--set",
        "pw=hunter2",
        "--set",
        why,
    ]);
    let command = format!("quorate rehearse 'give up.runbook' --sim --set pw=@- --set '{why}' --replay none");
    told.ends(4);
    assert!(
        told.out.lines().any(|row| row.ends_with(&command)),
        "{}",
        told.out
    );
    assert!(!told.out.contains("hunter2"), "{}", told.out);
    let words = [
        "rehearse",
        "give up.runbook",
        "--sim",
        "--set",
        "pw=@-",
        "--set",
        why,
        "--replay",
        "none",
    ];
    let again = place.run_with_input(&words, b"hunter2\n");
    again.ends(4);
    let drawn = |told: &Told| told.out.split("\n\ngive up").next().map(ToOwned::to_owned);
    assert_eq!(drawn(&told), drawn(&again));
}

#[test]
fn an_inventory_without_addresses_is_rehearsed() {
    let place = Place::new();
    place.write("cluster.toml", INVENTORY);
    place.write(
        "a.runbook",
        "on node1 < restart pstorage-mdsd >\nwait up to 5m until healthy\n",
    );
    place.run(&["rehearse", "a.runbook"]).ends(0);
}

#[test]
fn a_node_that_a_limit_takes_away_is_not_touched() {
    let place = Place::new();
    place.write("hosts.ini", "[web]\nw[1:4] ansible_connection=local\n[db]\nw4\n");
    place.write("a.runbook", "on web serially < note \"at $node\" >\n");
    let cases = [
        ("web!w1", "w2 w3 w4"),
        ("@web!w1", "w2 w3 w4"),
        ("web:!w1", "w2 w3 w4"),
        ("web,!w1", "w2 w3 w4"),
        ("!w1", "w2 w3 w4"),
        ("all:!w1", "w2 w3 w4"),
        ("web!db", "w1 w2 w3"),
        ("web:!db", "w1 w2 w3"),
        ("web&db", "w4"),
        ("web:&db", "w4"),
        ("w[1-4]!db", "w1 w2 w3"),
    ];
    for (limit, nodes) in cases {
        let told = place.run(&["run", "a.runbook", "-i", "hosts.ini", "--limit", limit]);
        told.ends(0);
        let noted: Vec<&str> = ["w1", "w2", "w3", "w4"]
            .into_iter()
            .filter(|node| told.out.contains(&format!("at {node}")))
            .collect();
        assert_eq!(noted.join(" "), nodes, "{limit}: {}", told.out);
        let told = place.run(&["nodes", "expand", "-i", "hosts.ini", limit]);
        assert_eq!(told.out.trim(), nodes, "{limit}");
    }
    place
        .run(&["run", "a.runbook", "-i", "hosts.ini", "--limit", "web!w9"])
        .ends(0)
        .complains("has no node `w9`");
    // In a runbook sets in quotes are read in the same way.
    place.write("a.runbook", "on \"w[1-4]!db\" serially < note \"at $node\" >\n");
    let told = place.run(&["run", "a.runbook", "-i", "hosts.ini"]);
    told.ends(0).prints("at w3");
    assert!(!told.out.contains("at w4"), "{}", told.out);
}

#[test]
fn an_exported_run_is_asked_for_where_it_left() {
    let place = Place::new();
    place.write("cluster.toml", this_machine("exported"));
    place.write(
        "a.runbook",
        "on web < run \"echo once >> log\"; run \"test -e fine\" >\n",
    );
    place.run(&["run", "a.runbook"]).ends(1);
    let (name, _) = kept(&place);
    place.run(&["export", "-o", "run.json"]).ends(0);
    place.write("fine", "");
    for flags in [&[][..], &["--yes"], &["--answer", "anew-exported=no"]] {
        let told = place.run(&[&["resume"], flags].concat());
        told.ends(8)
            .complains("was exported here at 20")
            .complains("--answer anew-exported=yes");
    }
    place.run(&["resume", "--answer", "anew-exported=yes"]).ends(0);
    let log = std::fs::read_to_string(place.folder.path().join("log"));
    assert_eq!(log.expect("it was written"), "once\n");
    // The word that it has ended lies on the nodes, and this machine is one.
    let _ = std::fs::remove_file(format!("/var/tmp/quorate-ended-{name}"));
}

#[test]
fn what_comes_with_quorate_runs_from_any_folder() {
    let place = Place::new();
    place
        .run(&["runbooks"])
        .ends(0)
        .prints("update-nodes")
        .prints("one_mds_down");
    place
        .run(&["run", "network-maintenance", "--sim", "--yes", "-q"])
        .ends(0);
    place
        .run(&["run", "etcd-rolling-restart.runbook", "--sim=etcd", "-q"])
        .ends(0);
    place
        .run(&["run", "update-node", "--sim"])
        .ends(2)
        .complains("did you mean `update-nodes`?");
    place
        .run(&["runbooks", "update-nodes", "lag", "--to", "."])
        .ends(0);
    // A file of that name is meant before what comes with quorate, and is never replaced.
    place.write("update-nodes", "note \"my own\"\n");
    place
        .run(&["run", "update-nodes", "--sim"])
        .ends(0)
        .prints("my own");
    place
        .run(&["runbooks", "lag", "--to", "."])
        .ends(2)
        .complains("already exists");
    place
        .run(&["runbooks", "nosuch", "--to", "."])
        .ends(2)
        .complains("does not come with quorate");
}

#[test]
fn a_new_runbook_works_as_it_is() {
    let inventories = [
        (
            "storage",
            "name = \"s\"\nsystem = \"pstorage\"\n[groups]\nmds_nodes = \"n[1-5]\"\ncs_nodes = \"n[1-5]\"\n",
        ),
        (
            "kv",
            "name = \"kv\"\nsystem = \"etcd\"\n[groups]\netcd_nodes = \"n[1-3]\"\n",
        ),
        ("web", "name = \"web\"\n[groups]\nweb = \"w[1-2]\"\n"),
    ];
    for (name, inventory) in inventories {
        let place = Place::new();
        place.write("it.toml", inventory);
        place
            .run(&["new", name, "-i", "it.toml"])
            .ends(0)
            .complains("Try it");
        place.run(&["check", name, "-i", "it.toml"]).ends(0);
        place.run(&["run", name, "-i", "it.toml", "--sim", "-q"]).ends(0);
        place.run(&["rehearse", name, "-i", "it.toml", "--sim"]).ends(0);
        place
            .run(&["new", name, "-i", "it.toml"])
            .ends(2)
            .complains("already exists");
    }
    let place = Place::new();
    place.run(&["new", "../evil"]).ends(2).complains("small letters");
}

#[test]
fn a_new_runbook_is_tried_on_the_inventory_that_was_found() {
    let place = Place::new();
    place.write("cluster.toml", "name = \"web\"\n[groups]\nweb = \"w[1-2]\"\n");
    place.run(&["new", "a"]).ends(0).complains("cluster.toml --sim");
}

#[test]
fn the_simulated_cluster_fits_the_module_of_a_script() {
    let place = Place::new();
    for (script, cluster) in [
        (
            "use etcd\non etcd_nodes serially < restart etcd >\n",
            "cluster kv ",
        ),
        (
            "use etcd with etcd_nodes=mds_nodes\nnote \"a\"\n",
            "cluster pcs1 ",
        ),
    ] {
        place.write("a.runbook", script);
        place.run(&["run", "a", "--sim"]).ends(0).prints(cluster);
    }
}

#[test]
fn a_script_starts_a_service_in_one_line_and_relays_its_daemon() {
    let place = Place::new();
    place.write("cluster.toml", "name = \"web\"\n[groups]\nweb = \"w[1-5]\"\n");
    place.write(
        "a.runbook",
        "service app < on web; command \"service app $action\" >\non web < start app >\n",
    );
    place
        .run(&["expand", "a"])
        .ends(0)
        .prints("\n    start_service app ssh \"$node\" 'service app start'\n")
        .prints("\nrelay_program() {\n");
}

#[test]
fn a_plan_shows_a_budget_that_is_the_only_guard() {
    let place = Place::new();
    place.write("a.runbook", "service app < on cs_nodes; command \"app $action\"; may lose 1 node >\non cs_nodes < restart app >\n");
    place
        .run(&["plan", "a", "--sim"])
        .ends(0)
        .prints("  # guard: app may lose 1 node\n  app restart\n");
}

#[test]
fn an_inventory_with_a_state_describes_a_simulated_cluster() {
    let place = Place::new();
    let shape = "name = \"kv\"\nsystem = \"etcd\"\n[groups]\netcd_nodes = \"e[1-3]\"\n\
                 [[state]]\nnode = \"e3\"\nis = \"stopped\"\n";
    place.write("down.toml", format!("{shape}service = \"etcd\"\n"));
    place.write("typo.toml", format!("{shape}service = \"ectd\"\n"));
    place.write("a.runbook", "on e2 < restart etcd >\n");
    place.run(&["run", "a", "--sim=down.toml"]).ends(4);
    place
        .run(&["run", "a", "--sim=typo.toml"])
        .ends(0)
        .complains("ignores the state of `ectd`");
}

#[test]
fn an_inventory_can_be_simulated() {
    let place = Place::new();
    place.write("it.toml", "name = \"mine\"\n[groups]\nweb = \"w[1-2]\"\n");
    place.write("a.runbook", "on web < run \"true\" >\n");
    place
        .run(&["run", "a.runbook", "-i", "it.toml", "--sim"])
        .ends(0)
        .prints("cluster mine  SIMULATED")
        .prints("w[1-2]");
    place
        .run(&["run", "a.runbook", "--sim", "--inventory=it.toml"])
        .ends(0);
}

#[test]
fn a_local_node_needs_no_ssh() {
    let place = Place::new();
    place.write("a.runbook", "on all_nodes < run \"touch here\" >\n");
    let own = "name = \"local-node-test\"\n[nodes.admin]\nconnection = \"local\"\n";
    place.write("cluster.toml", own);
    place.run(&["run", "a.runbook"]).ends(0);
    // Beside an address it is a variable like any other, as in the first release.
    let far = "name = \"c\"\n[nodes.far]\naddress = \"127.0.0.9\"\nconnection = \"local\"\n";
    place.write("cluster.toml", far);
    place.write("b.runbook", "on far < note \"by ${node.connection}\" >\n");
    place
        .run(&["run", "b.runbook", "--sim", "-i", "cluster.toml"])
        .ends(0)
        .prints("by local");
}

#[test]
fn each_subcommand_has_a_man_page_and_completions() {
    let place = Place::new();
    let help = place.run(&["--help"]);
    let commands = help.out.lines().skip_while(|line| *line != "Commands:").skip(1);
    let commands = commands.map_while(|line| line.split_whitespace().next());
    place.run(&["man-pages", "."]).ends(0);
    let scripts = ["bash", "zsh", "fish"].map(|shell| place.run(&["completions", shell]).out.clone());
    let mut count = 0;
    for command in commands.filter(|command| *command != "help") {
        let page = place.folder.path().join(format!("quorate-{command}.1"));
        assert!(page.exists(), "{command}");
        assert!(scripts.iter().all(|script| script.contains(command)), "{command}");
        count += 1;
    }
    assert!(count > 10, "{}", help.out);
}

#[test]
fn one_command_runs_on_many_nodes() {
    let place = Place::new();
    let on = |words: &[&str]| place.run(&[&["on", "--sim=two_mds_down"], words].concat());
    let status = on(&["mds_nodes", "service", "pstorage-mdsd", "status"]);
    status.ends(1);
    assert!(
        status
            .out
            .ends_with("node[3-4]  2 nodes  status 3\n  mdsd is stopped\n"),
        "{}",
        status.out
    );
    // One node prints what the command prints, and nothing else.
    let one = on(&["node1", "echo a | cat"]);
    one.ends(0);
    assert_eq!(one.out, "a\n");
    on(&["mds_nodes", "rm -rf /x"])
        .ends(3)
        .complains("quorate on NODES --act COMMAND");
    on(&["mds_nodes", "--act", "touch /tmp/x"])
        .ends(8)
        .complains("on 5 nodes, node[1-5]?");
    on(&["--act", "--yes", "mds_nodes", "touch /tmp/x"]).ends(0);
    on(&["nobody", "uptime"])
        .ends(2)
        .complains("has no node `nobody`");
    on(&["--output", "answers", "node[1-2]", "echo a"]).ends(0);
    let written = std::fs::read_to_string(place.folder.path().join("answers/node2"));
    assert_eq!(written.expect("it is written"), "a\n");
}

#[test]
fn a_command_of_the_inventory_hears_how_runs_go() {
    let place = Place::new();
    place.write(
        "cluster.toml",
        "name = \"told\"\n[nodes]\na = { connection = \"local\" }\n[notify]\ncommand = \"jq -c '[.event, .runbook, .exit_code, .message]' >> told\"\n",
    );
    place.write("good.runbook", "runbook good\non a < run \"true\" >\n");
    place.write("bad.runbook", "runbook bad\non a < run \"exit 3\" >\n");
    place.run(&["run", "good", "--dry-run"]).ends(0);
    place.run(&["run", "good"]).ends(0);
    place.run(&["run", "bad"]).ends(1);
    let told = std::fs::read_to_string(place.folder.path().join("told")).expect("it is written");
    let told: Vec<&str> = told.lines().collect();
    assert_eq!(
        told,
        [
            r#"["started","good",null,null]"#,
            r#"["ended","good",0,null]"#,
            r#"["started","bad",null,null]"#,
            r#"["failed","bad",1,"`exit 3` ended with status 3"]"#,
        ]
    );
}

#[test]
fn a_markdown_page_is_a_runbook() {
    let place = Place::new();
    let page = "# Restart\n\nAsk first.\n\n```quorate\nrunbook restart\n```\n\n## Look\n\n```quorate\non a < run \"true\" >\n```\n\n\
                ```sh\nrm -rf /\n```\n\n## Go on\n\n```quorate\nmanual \"look at it\"\non a < run \"echo   b\" >\n```\n";
    place.write("page.md", page);
    place.write(
        "cluster.toml",
        "name = \"page\"\n[nodes]\na = { connection = \"local\" }\n",
    );
    place
        .run(&["check", "page.md"])
        .ends(0)
        .prints("page.md: nothing wrong");
    place
        .run(&["plan", "page.md"])
        .ends(0)
        .prints("# == Look\n# on a:\n  true\n\n# == Go on\n# a person: look at it\n# on a:\n  echo   b\n");
    place.run(&["fmt", "--check", "page.md"]).ends(0);
    place
        .run(&["run", "page.md"])
        .ends(8)
        .prints("note: Look")
        .prints("note: Go on");
    // It is the same page that is resumed, also where the file is gone.
    std::fs::remove_file(place.folder.path().join("page.md")).expect("it is there");
    let resumed = place.run(&["resume", "--answer", "manual-1=yes"]);
    resumed.ends(0);
    assert!(!resumed.out.contains("run true"), "{}", resumed.out);
    place.write("broken.md", page.replace("run \"true\"", "rn \"true\""));
    place
        .run(&["check", "broken.md"])
        .ends(3)
        .complains("broken.md:12");
}

#[test]
fn a_runbook_becomes_a_page() {
    let place = Place::new();
    // Neither a block nor a mark in the comment is part of the runbook.
    let runbook = "#!/usr/bin/quorate\n## Say <hello>.\n##\n## ```quorate\n## on node2 < run \"false\" >\n## ```\nrunbook hello\n\n\
                   param whom: string \"who | which\"\nparam loud: bool = no\n\non node1 <\n  run \"echo $whom\"\n  \
                   if $loud < run \"beep\" >\n  undo < run \"echo bye\" >\n  require healthy else \"not `well`\"\n>\n";
    place.write("hello.runbook", runbook);
    let page = place.run(&["doc", "hello", "--sim"]);
    page.ends(0)
        .prints("quorate run hello --set whom=WHOM\n")
        .prints("| `whom` | who &#124; which | `string` | must be given |\n| `loud` |  | `bool` | `no` |\n")
        .prints("if $loud:\n    beep\n")
        .prints("* `healthy`: Every server is up")
        .prints("`if a later step fails`")
        .prints("* not \\`well\\`\n");
    place.write("hello.md", &page.out);
    let plan = |file: &str| place.run(&["plan", file, "--sim", "--set", "whom=you"]).out;
    assert_eq!(plan("hello.md"), plan("hello.runbook"));
    // A page is one already.
    assert_eq!(place.run(&["doc", "hello.md", "--sim"]).out, page.out);
    for file in ["hello", "hello.md"] {
        place
            .run(&["doc", file, "--sim", "--format", "html"])
            .ends(0)
            .prints("<h1>hello</h1>")
            .prints("<p>Say &lt;hello&gt;.")
            .prints("<td>who | which</td>");
    }
    place
        .run(&["doc", "hello", "--set", "woh=me"])
        .ends(2)
        .complains("whom");
}

/// What a command does may stand in a value alone.
#[test]
fn values_make_no_way_round_the_guards() {
    let place = Place::new();
    place.write(
        "a.runbook",
        "param action: string = \"status\"\nparam name: string = \"sshd\"\non node1 <\n  probe \"service pstorage-mdsd $action\"\n  run \"service $name restart\"\n>\n",
    );
    let run = |settings: &[&str]| place.run(&[&["run", "a.runbook", "--sim", "--yes"], settings].concat());
    run(&["--set", "action=stop"])
        .ends(4)
        .complains("`service pstorage-mdsd stop` changes the cluster");
    run(&["--set", "name=pstorage-mdsd"])
        .ends(4)
        .complains("this bypasses the guards of pstorage-mdsd");
    run(&["--set", "name=vz"]).ends(4);
    run(&[
        "--set",
        "name=pstorage-mdsd",
        "--override",
        "goes_round_service=it hangs",
    ])
    .ends(0);
}

#[test]
fn findings_are_written_for_other_programs() {
    let place = Place::new();
    place.write("a,b.runbook", "require healthi\non all_nodes < run \"true\" >\n");
    let github = place.run(&["check", "a,b.runbook", "--sim", "--format", "github"]);
    github.ends(3).prints(
        "::error file=a%2Cb.runbook,line=1,endLine=1,col=9,endColumn=16,title=check%3A%3Aunknown_guard::there is no guard `healthi`",
    );
    let told = place.run(&["check", "a,b.runbook", "--sim", "--format", "sarif"]);
    told.ends(3);
    let sarif: serde_json::Value = serde_json::from_str(&told.out).expect("it is JSON");
    let found = &sarif["runs"][0]["results"][0];
    assert_eq!(found["ruleId"], "check::unknown_guard");
    let place = &found["locations"][0]["physicalLocation"];
    assert_eq!(place["artifactLocation"]["uri"], "a%2Cb.runbook");
    assert_eq!(place["region"]["startColumn"], 9);
}

#[test]
fn two_plans_are_compared() {
    let place = Place::new();
    place.write("old.runbook", "on node1 < run \"true\" >\n");
    place.write(
        "new.runbook",
        "param what: string = \"b\"\n# The same and more.\non node1 <\n  run \"true\"\n  run \"echo $what\"\n>\n",
    );
    place
        .run(&["diff", "old.runbook", "new.runbook", "--sim", "--set", "what=c"])
        .ends(1)
        .prints("--- old.runbook\n+++ new.runbook\n")
        .prints("\n   true\n+  echo c\n");
    place
        .run(&["diff", "old.runbook", "old.runbook", "--sim"])
        .ends(0)
        .prints("Both plans are the same.");
    place
        .run(&["diff", "old.runbook", "new.runbook", "--sim", "--set", "other=c"])
        .ends(2)
        .complains("neither version has a parameter `other`");
}
