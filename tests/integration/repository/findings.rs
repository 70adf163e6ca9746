//! `docs/findings.md` lists the ways in which a run ends.

use std::collections::BTreeSet;

use quorate::journal::RunFailureKind;

use crate::support::root;

fn page() -> String {
    std::fs::read_to_string(root().join("docs/findings.md")).expect("the page exists")
}

#[test]
fn page_lists_every_ending_with_its_exit_code() {
    let page = page();
    for kind in BTreeSet::from_iter((1..=u8::MAX).map(RunFailureKind::of_exit_code)) {
        let row = format!("| `run::{}` | {} |", kind.key(), kind.exit_code());
        assert!(page.contains(&row), "missing: {row}");
    }
}
