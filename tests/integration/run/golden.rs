//! Whole runs on the simulated cluster, as an operator sees them.
//!
//! Each `NAME.case` of `tests/data/golden/run`, `guards`, `rules` and `screen` holds the words after `quorate`, one command line a file
//! (lines that begin with `#` say what it shows); `NAME.out` beside it holds what is printed
//! and the exit code. Time is virtual, so the output is the same on every machine.
//! `UPDATE_GOLDEN=1 cargo test --test integration run::golden` writes the `.out` files anew.

use crate::support::corpus::{CommandLine, files};
use crate::support::{Finish, compare_golden, program};

fn carry_out(words: &[String]) -> String {
    let output = program().args(words).finish();
    let code = output
        .status
        .code()
        .map_or("a signal".to_owned(), |code| code.to_string());
    let said = String::from_utf8_lossy(&output.stderr);
    let said = if said.is_empty() {
        String::new()
    } else {
        format!("--- stderr\n{said}")
    };
    format!(
        "{}{said}--- exit {code}\n",
        String::from_utf8_lossy(&output.stdout)
    )
}

#[test]
fn runs_print_what_they_printed() {
    compare("run");
}

/// Each guard of the standard modules refuses at least once, in these words.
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
    let mut different = Vec::new();
    for file in files(folder)
        .into_iter()
        .filter(|it| crate::support::is_sampled(it.display()))
    {
        let line = CommandLine::read(&file);
        let found = carry_out(&line.words);
        different.extend(compare_golden(&file.with_extension("out"), &found));
    }
    assert!(different.is_empty(), "{}", different.join("\n\n"));
}

#[test]
fn the_clock_captures_no_group_or_node_variable() {
    let stem = "tests/data/golden/run/clock_inventory";
    let line = format!("run {stem}.runbook --sim -i {stem}.toml");
    let printed = carry_out(&line.split(' ').map(str::to_owned).collect::<Vec<_>>());
    for wanted in ["note: n1", "│ n1\n", "--- exit 0"] {
        assert!(printed.contains(wanted), "{printed}");
    }
}
