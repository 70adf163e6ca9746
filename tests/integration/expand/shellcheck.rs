//! shellcheck finds nothing in the scripts of the shipped runbooks.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use crate::preview::plan::{MEASURED, RUNBOOKS};
use crate::support::{Finish, program, root};

/// The runbooks are checked in so many tests, which run side by side.
const SHARES: usize = 3;

fn expand(folder: &Path, words: &str) -> Vec<u8> {
    let output = program()
        .current_dir(folder)
        .arg("expand")
        .args(words.split(' '))
        .finish();
    assert!(
        output.status.success(),
        "{words}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    output.stdout
}

fn assert_clean(folder: &Path, arguments: &[&str], words: &str) {
    let output = Command::new("shellcheck")
        .current_dir(folder)
        .args(arguments)
        .output();
    let output = output.expect("tests/prepare installs shellcheck");
    assert!(
        output.status.success(),
        "{words}: {}",
        String::from_utf8_lossy(&output.stdout)
    );
}

fn check_share(share: usize) {
    let lines = RUNBOOKS.iter().chain(&MEASURED);
    let runbooks: BTreeMap<_, _> = lines.map(|words| (words.split(' ').next(), words)).collect();
    let shipped = std::fs::read_dir(root().join("scripts")).expect("it is a folder");
    assert_eq!(
        runbooks.len(),
        shipped.count(),
        "a shipped runbook is on neither list"
    );
    let folder = tempfile::tempdir().expect("a folder can be made");
    let numbered = regex::Regex::new(
        r"(?m)^ *(\w+ && )?(evaluate|require|wait_until|decide|text_of) \d|\b(turn|undo|nodes|number)_\d+\b",
    )
    .expect("it is a pattern");
    let own = runbooks.values().skip(share).step_by(SHARES).enumerate();
    for (_, words) in own.filter(|(at, words)| *at == 0 || crate::support::is_sampled(words)) {
        let script = String::from_utf8(expand(folder.path(), words)).expect("a script is text");
        assert!(!script.contains("shellcheck"), "{words} has a directive");
        assert_eq!(numbered.find(&script), None, "{words}");
        std::fs::write(folder.path().join("script.sh"), script).expect("the folder is writable");
        assert_clean(folder.path(), &["script.sh"], words);
    }
}

#[test]
fn the_first_share_of_the_runbooks_is_clean() {
    check_share(0);
}

#[test]
fn the_second_share_of_the_runbooks_is_clean() {
    check_share(1);
}

#[test]
fn the_third_share_of_the_runbooks_is_clean() {
    check_share(2);
}

#[test]
fn three_files_for_real_hosts_are_clean_without_their_directives() {
    let folder = tempfile::tempdir().expect("a folder can be made");
    let inventory = "name = \"kv\"\nbecome = true\n[groups]\netcd_nodes = \"n[1-3]\"\n";
    std::fs::write(folder.path().join("cluster.toml"), inventory).expect("the folder is writable");
    let words = "etcd-rolling-restart --dir .";
    expand(folder.path(), words);
    for name in ["guards.sh", "quorate-runtime.sh"] {
        let path = folder.path().join(name);
        let text = std::fs::read_to_string(&path).expect("it was written");
        let (_, rest) = text.split_once('\n').expect("its first line is the directive");
        assert!(!rest.contains("shellcheck"), "{name}");
        std::fs::write(&path, rest).expect("the folder is writable");
    }
    assert_clean(
        folder.path(),
        &["--external-sources", "--check-sourced", "run.sh"],
        words,
    );
}

#[test]
fn the_shell_files_of_packages_are_clean() {
    let folder = root().join("stdlib/packages");
    let files = crate::support::files_below(&folder).into_iter();
    let files = files.filter(|it| it.extension().is_some_and(|ending| ending == "sh"));
    let files = Vec::from_iter(files.map(|it| it.display().to_string()));
    assert_clean(
        &folder,
        &Vec::from_iter(files.iter().map(String::as_str)),
        "packages",
    );
}
