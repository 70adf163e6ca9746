//! What Ceph's runbooks leave as they have found it.

use crate::support::{Finish, program, root};

#[test]
fn upgrade_unsets_only_its_own_noout() {
    let shipped = std::fs::read_to_string(root().join("scripts/ceph-upgrade.runbook")).expect("it is there");
    for (before, unsets) in [("", true), ("on n1 < run \"ceph osd set noout\" >\n", false)] {
        let folder = tempfile::tempdir().expect("a folder can be made");
        let text = shipped.replacen("require healthy\n", &format!("{before}require healthy\n"), 1);
        std::fs::write(folder.path().join("a.runbook"), text).expect("the folder is writable");
        let output = program()
            .args(["run", "a.runbook", "--sim=ceph", "--yes"])
            .current_dir(&folder)
            .finish();
        let report = String::from_utf8_lossy(&output.stdout);
        assert_eq!(
            (output.status.code(), report.contains("osd unset noout")),
            (Some(0), unsets),
            "{output:?}"
        );
    }
}
