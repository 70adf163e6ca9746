//! Whole runs on the simulated cluster. Time is virtual, so they are the same on every machine.
//!
//! Each `NAME.case` of `tests/data/golden/run`, `guards`, `rules` and `screen` holds the words after `quorate`, and
//! comments that say what it shows. `NAME.outcome` beside it holds what comes of it: the changes sent to each host,
//! the guards, waits and questions between them, the codes of findings, and the exit code. Rewording a message changes
//! no outcome, so a difference there is a change of behaviour.
//!
//! These comments ask for more:
//!
//! * `# keep: screen`: `NAME.out` holds all that is printed, as it does for each case of `screen`,
//! * `# keep: times`, `output` or `probes`: the outcome has these too, see [`Extras`],
//! * `# because: TEXT`: the message of the failure contains this. Events name neither a budget that refuses, nor which
//!   check of a guard does. Choose a number, a name or a term, and no sentence.
//!
//! `UPDATE_GOLDEN=1 cargo test --test integration run::golden` writes the `.outcome` and `.out` files again.

mod outcome;

use std::path::Path;

use serde_json::Value;

use crate::support::corpus::{CommandLine, files};
use crate::support::{Finish, compare_golden, program};
use outcome::Extras;

#[test]
fn runs_do_what_they_did() {
    compare("run");
}

/// Each guard of the standard modules refuses at least once.
#[test]
fn guards_refuse_as_they_refused() {
    compare("guards");
}

/// The rules of the language that are easiest to break, each by a script that broke it once.
#[test]
fn rules_hold_as_they_held() {
    compare("rules");
}

/// The report by hosts and phases.
#[test]
fn screens_show_what_they_showed() {
    compare("screen");
}

fn compare(folder: &str) {
    let different: Vec<String> = files(folder).iter().flat_map(|file| compare_case(file)).collect();
    assert!(different.is_empty(), "{}", different.join("\n\n"));
}

/// What the comments of a case ask for.
#[derive(Default)]
struct Wishes {
    screen: bool,
    extras: Extras,
    causes: Vec<String>,
}

impl Wishes {
    fn read(file: &Path) -> Wishes {
        let mut wishes = Wishes {
            screen: file.with_file_name("").ends_with("screen"),
            ..Wishes::default()
        };
        for line in std::fs::read_to_string(file).expect("a case is text").lines() {
            match line.split_once(": ") {
                Some(("# keep", "screen")) => wishes.screen = true,
                Some(("# keep", "times")) => wishes.extras.times = true,
                Some(("# keep", "output")) => wishes.extras.output = true,
                Some(("# keep", "probes")) => wishes.extras.probes = true,
                Some(("# keep", other)) => panic!("{}: `{other}` cannot be kept", file.display()),
                Some(("# because", cause)) => wishes.causes.push(cause.to_owned()),
                _ => {}
            }
        }
        wishes
    }
}

/// All that differs from what is kept of a case.
fn compare_case(file: &Path) -> Vec<String> {
    let (line, wishes) = (CommandLine::read(file), Wishes::read(file));
    let (events, stderr, code) = record(&line);
    let found = outcome::describe(&events, &stderr, &wishes.extras) + &format!("exit {code}\n");
    let mut different = Vec::from_iter(compare_golden(&file.with_extension("outcome"), &found));

    let failure = events.last().and_then(|end| end["trouble"]["message"].as_str());
    let failure = failure.unwrap_or("no failure");
    let missing = wishes.causes.iter().filter(|cause| !failure.contains(*cause));
    different.extend(missing.map(|cause| format!("{}\n`{cause}` is not in: {failure}", file.display())));

    let screen = file.with_extension("out");
    if wishes.screen {
        different.extend(compare_golden(&screen, &line.printed()));
    } else if screen.exists() {
        different.push(format!(
            "{} is compared only with `# keep: screen`",
            screen.display()
        ));
    }
    different
}

/// The events of a case, its standard error and its exit code. Only `run` has events.
fn record(line: &CommandLine) -> (Vec<Value>, String, i32) {
    let is_run = line.command == "run";
    let mut command = program();
    command.args(&line.words);
    if is_run && !line.words.iter().any(|word| word == "--format") {
        command.args(["--format", "json"]);
    }
    let output = command.finish();
    let stdout = String::from_utf8_lossy(&output.stdout);
    let events = stdout.lines().filter(|_| is_run).map(|row| {
        serde_json::from_str(row).unwrap_or_else(|_| panic!("{}: no event: {row}", line.file.display()))
    });
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    let code = output.status.code();
    let code = code.unwrap_or_else(|| panic!("{}: {}\n{stderr}", line.file.display(), output.status));
    (events.collect(), stderr, code)
}

#[test]
fn the_clock_captures_no_group_or_node_variable() {
    let stem = "tests/data/golden/run/clock_inventory";
    let words = format!("run {stem}.runbook --sim -i {stem}.toml");
    let (events, stderr, code) = record(&CommandLine {
        words: words.split(' ').map(str::to_owned).collect(),
        command: "run".to_owned(),
        ..CommandLine::default()
    });
    let found = outcome::describe(&events, &stderr, &Extras::default());
    assert_eq!((&*found, code), ("n1     note n1\n-      show, line 3: n1\n", 0));
}
