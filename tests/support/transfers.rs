//! Runs the cases in `tests/data/transfers`: shell scripts that use `copy`, `fetch` and `on` as a person does.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::{Command, Stdio};

use super::data;

/// Runs a case with the nodes n1 and n2, which `nodes` describes. `programs` replaces programs of the `PATH` by others.
pub fn run_case(
    case: &Path,
    nodes: &str,
    programs: &[(&str, &str)],
    ssh_config: Option<&Path>,
) -> Result<(), String> {
    let folder = tempfile::tempdir().expect("a folder can be made");
    let (bin, work) = (folder.path().join("bin"), folder.path().join("work"));
    for made in [folder.path(), &bin, &work] {
        fs::create_dir_all(made).expect("it is ours");
        fs::set_permissions(made, Permissions::from_mode(0o755)).expect("it is ours");
    }
    let path = std::env::var("PATH").expect("there is a PATH");
    for (name, program) in programs {
        let mut places = std::env::split_paths(&path).map(|place| place.join(program));
        let found = places.find(|it| it.exists()).expect("tests/prepare installs it");
        symlink(found, bin.join(name)).expect("it is new");
    }
    symlink(env!("CARGO_BIN_EXE_quorate"), bin.join("quorate")).expect("it is new");
    // Each cluster has a maintenance lock of its own.
    let own = folder.path().file_name().expect("it has a name").display();
    fs::write(
        work.join("cluster.toml"),
        format!("name = \"here{own}\"\n{nodes}\n"),
    )
    .expect("it is new");
    let with_config = ssh_config.map_or(String::new(), |file| {
        format!(
            "quorate() ({{ set +x; }} 2>/dev/null; verb=$1; shift; exec quorate $verb --ssh-config {} \"$@\"); ",
            file.display()
        )
    });
    let output = Command::new("dash")
        .args(["-c", &format!("{with_config}. \"$1\"; set -x; . \"$2\""), "case"])
        .args([&data("transfers/prelude"), case])
        .current_dir(&work)
        .env("PATH", format!("{}:{path}", bin.display()))
        .env("QUORATE_JOURNAL", folder.path().join("journal"))
        .env_remove("QUORATE_INVENTORY")
        .stdin(Stdio::null())
        .output()
        .expect("dash starts");
    if output.status.success() {
        return Ok(());
    }
    let trace = String::from_utf8_lossy(&output.stderr);
    let last: Vec<&str> = trace.lines().rev().take(12).collect();
    let last: Vec<&str> = last.into_iter().rev().collect();
    let printed = String::from_utf8_lossy(&output.stdout);
    Err(format!(
        "{} {programs:?}\n{}\n{printed}",
        case.display(),
        last.join("\n")
    ))
}
