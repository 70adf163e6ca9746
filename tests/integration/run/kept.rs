//! What a host keeps of a change is a stored format: later releases finish and take back the changes of this one.

use std::process::{Command, Stdio};

use crate::support::{Finish, NAMESPACES, PROGRAM, assert_golden, data, require_user_namespaces};

#[test]
#[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
fn notes_backups_and_records_keep_their_form() {
    require_user_namespaces();
    let folder = tempfile::tempdir().expect("there is a temporary folder");
    let output = Command::new("unshare")
        .args(NAMESPACES.split(' '))
        .arg(data("change/kept"))
        .arg(PROGRAM)
        .current_dir(folder.path())
        .stdin(Stdio::null())
        .finish();
    let listing = String::from_utf8_lossy(&output.stdout);
    assert!(
        output.status.success(),
        "{listing}{}",
        String::from_utf8_lossy(&output.stderr)
    );
    assert_golden(&data("golden/kept_on_hosts.txt"), &listing);
}
