//! The script of `plan --commands` and the listing of `expand --plain` leave the files that a run leaves.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::support::PROGRAM;

/// The node `far` is reached by an `ssh` that joins its arguments for a shell, as the real one does.
const PREPARE: &str = r#"
mkdir bin d d/old 'd/old one' src src/sub d/have d/real
printf '#!/bin/sh\nshift; exec sh -c "$*"\n' >bin/ssh
printf '#!/bin/sh\n[ "$1" != -n ] || shift; exec "$@"\n' >bin/sudo
printf '#!/bin/sh\ncat value\n' >bin/measure
chmod +x bin/*
echo key >key; echo tool >src/tool; echo inner >src/sub/file; echo kept >d/conf
chmod 600 key; chmod 755 src/tool; chmod 640 d/conf; chmod 700 d/have
ln -s ../real d/have/sub
"#;
const SURVEY: &str = "find d -printf '%p %y %m\\n' | sort; find d -type f | sort | xargs -d '\\n' cat";
const RUN: &str = "quorate run a --yes";
const SCRIPT: &str = "quorate plan a --commands >steps && sh steps";
/// The second line of a listing ends a shell that is not interactive.
const LISTING: &str = "quorate expand --plain a | sed 2d >steps && bash steps <value";

fn shell(folder: &Path, text: &str) -> (bool, String) {
    let bin = Path::new(PROGRAM).parent().expect("it is in a folder");
    let output = Command::new("sh")
        .args(["-c", text])
        .current_dir(folder)
        .env(
            "PATH",
            format!("{}/bin:{}:/usr/bin:/bin", folder.display(), bin.display()),
        )
        .env("XDG_STATE_HOME", folder.join("state"))
        .stdin(Stdio::null())
        .output()
        .expect("the shell starts");
    let said = [output.stdout, output.stderr].concat();
    (
        output.status.success(),
        String::from_utf8_lossy(&said).into_owned(),
    )
}

/// Whether a way of running the steps succeeds, and the files after it. The file `value` has the given text.
fn outcome(way: &str, steps: &str, value: &str) -> (bool, String) {
    let folder = tempfile::tempdir().expect("a folder");
    let name = folder
        .path()
        .file_name()
        .expect("it has a name")
        .to_string_lossy();
    // A run would take its lock there.
    let far = if way == LISTING { "[nodes.far]" } else { "" };
    let name = name.replace('.', "-");
    let inventory = format!("name = \"typed{name}\"\n[nodes.near]\nconnection = \"local\"\n{far}");
    for (file, text) in [
        ("cluster.toml", &*inventory),
        ("a.runbook", steps),
        ("value", &format!("{value}\n")),
    ] {
        fs::write(folder.path().join(file), text).expect("it is written");
    }
    assert_eq!(shell(folder.path(), PREPARE), (true, String::new()));
    let (has_succeeded, said) = shell(folder.path(), way);
    println!("{way}: {steps}\n{said}");
    (has_succeeded, shell(folder.path(), SURVEY).1)
}

#[test]
fn copies_leave_the_modes_and_links_of_a_run() {
    // The listing has a person check that the target of a folder is new.
    for (step, ways) in [
        (r#"copy "key" to "d/""#, &[SCRIPT, LISTING][..]),
        (r#"copy "src/tool" to "d/old one/""#, &[SCRIPT, LISTING]),
        (r#"copy "key" to "d/conf""#, &[SCRIPT, LISTING]),
        (r#"copy "key" to "d/new" mode=0440"#, &[SCRIPT, LISTING]),
        (r#"copy "key" to "d/new" mode='g+r'"#, &[SCRIPT, LISTING]),
        (r#"copy "d/conf" to "d/conf""#, &[SCRIPT, LISTING]),
        (r#"copy "src" to "d/""#, &[SCRIPT, LISTING]),
        (r#"copy "src/" to "d/have""#, &[SCRIPT]),
    ] {
        let steps = format!("on near < {step} >");
        let wanted = outcome(RUN, &steps, "");
        assert!(wanted.0, "{step}");
        for way in ways {
            assert_eq!(outcome(way, &steps, ""), wanted, "{way}: {step}");
        }
    }
}

#[test]
fn a_listing_sends_a_measured_value_as_one_word() {
    let sources = [
        r#"PLACE < let v = probe "measure"; STEP >"#,
        r#"let v = on any near < probe "measure" >; PLACE < STEP >"#,
    ];
    for value in [
        "old one",
        "it's",
        "$(touch d/made); `touch d/made`",
        "*",
        r#"a\"b"#,
    ] {
        let wanted = outcome(
            "mkdir -p \"d/$(cat value)\"; touch \"d/$(cat value)/x\"",
            "",
            value,
        );
        for place in ["locally", "on near", "on far", "on far, as root"] {
            for (source, step) in sources.iter().zip([
                r#"run "mkdir -p d/$v"; run "touch d/$v/x""#,
                r#"run "mkdir -p d/$v && [[ -d d/$v ]] && touch d/$v/x""#,
            ]) {
                let steps = source.replace("PLACE", place).replace("STEP", step);
                assert_eq!(outcome(LISTING, &steps, value), wanted, "{steps}: {value}");
            }
        }
    }
}

#[test]
fn a_listing_removes_no_folder_for_an_empty_name() {
    let steps = r#"on far < let v = probe "measure"; run "rm -r d/$v" >"#;
    assert_eq!(outcome(LISTING, steps, ""), outcome("false", steps, ""));
    assert_eq!(outcome(LISTING, steps, "old"), outcome("rm -r d/old", steps, ""));
}

#[test]
fn a_local_step_of_a_listing_has_a_shell_of_its_own() {
    let steps = r#"locally < run "cd d && umask 077 && touch first"; run "touch d/second" >"#;
    assert_eq!(outcome(LISTING, steps, ""), outcome(RUN, steps, ""));
}
