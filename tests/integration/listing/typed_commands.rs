//! The listing of `expand --plain` leaves the files that a run leaves.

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
    let far = if way == RUN { "" } else { "[nodes.far]" };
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
    for step in [
        r#"copy "key" to "d/""#,
        r#"copy "src/tool" to "d/old one/""#,
        r#"copy "key" to "d/conf""#,
        r#"copy "key" to "d/new" mode=0440"#,
        r#"copy "key" to "d/new" mode='g+r'"#,
        r#"copy "d/conf" to "d/conf""#,
        r#"copy "src" to "d/""#,
    ] {
        let steps = format!("on near < {step} >");
        let wanted = outcome(RUN, &steps, "");
        assert!(wanted.0, "{step}");
        assert_eq!(outcome(LISTING, &steps, ""), wanted, "{step}");
    }
}

#[test]
fn quotes_need_no_escaped_apostrophe_and_survive_an_interactive_shell() {
    let typed = r#"quorate expand --plain a >steps && ! grep -F -e "'\''" -e '$(shell_word "$(shell_word' steps &&
        sed 's/^ *v=.*/v="a b"/' steps | HISTFILE= bash --norc -i"#;
    for (command, by_hand) in [
        (
            r#"echo x | awk '{print \$1 \"!y\"}' >d/out"#,
            r#"echo 'x!y' >d/out"#,
        ),
        (r#"echo 'hi!' '`a` ! b' >d/out"#, r#"echo 'hi!' '`a` ! b' >d/out"#),
        (
            r#"[[ -d d ]] && echo \"it's\" $v >d/out"#,
            r#"echo "it's a b" >d/out"#,
        ),
        (
            "mkdir d/$v && touch d/$v/$name",
            r#"mkdir 'd/a b' && touch "d/a b/o'clock""#,
        ),
    ] {
        let wanted = outcome(by_hand, "", "");
        for place in ["locally", "on far", "on far, as root"] {
            let steps = format!(
                r#"param name: string = "o'clock"; {place} < let v = probe "measure"; run "{command}" >"#
            );
            assert_eq!(outcome(typed, &steps, ""), wanted, "{steps}");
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
