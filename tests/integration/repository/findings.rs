//! `docs/findings.md` lists the codes that the program prints.

use std::collections::BTreeSet;

use quorate::journal::RunFailureKind;
use regex::Regex;

use super::sources::product_code;
use crate::support::root;

fn page() -> String {
    std::fs::read_to_string(root().join("docs/findings.md")).expect("the page exists")
}

/// Each code of `check` in the source, and whether that finding is a warning.
fn declared() -> BTreeSet<(String, bool)> {
    let code =
        Regex::new(r"code\(((?:check|syntax)::\w+)\)(,\s*severity\(Warning\))?").expect("it is a pattern");
    let sources = product_code();
    let found = sources.values().flat_map(|text| code.captures_iter(text));
    found.map(|it| (it[1].to_owned(), it.get(2).is_some())).collect()
}

#[test]
fn page_lists_every_finding_with_its_level() {
    let row = Regex::new(r"(?m)^\| `((check|syntax)::\w+)` \| ([^|]*)").expect("it is a pattern");
    let mut listed = BTreeSet::new();
    for found in row.captures_iter(&page()) {
        let is_syntax = &found[2] == "syntax";
        if is_syntax || found[3].contains("error") {
            listed.insert((found[1].to_owned(), false));
        }
        if !is_syntax && found[3].contains("warning") {
            listed.insert((found[1].to_owned(), true));
        }
    }
    let declared = declared();
    assert!(declared.len() > 100, "{} codes were read", declared.len());
    let differing = Vec::from_iter(listed.symmetric_difference(&declared));
    assert!(
        differing.is_empty(),
        "code, and whether it is a warning: {differing:?}"
    );
}

#[test]
fn page_lists_every_ending_with_its_exit_code() {
    let page = page();
    for kind in BTreeSet::from_iter((1..=u8::MAX).map(RunFailureKind::of_exit_code)) {
        let row = format!("| `run::{}` | {} |", kind.word(), kind.exit_code());
        assert!(page.contains(&row), "missing: {row}");
    }
}
