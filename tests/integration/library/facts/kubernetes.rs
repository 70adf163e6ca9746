//! Kubernetes with workers, which have no etcd member.

use crate::support::{Finish, program};

/// The exit code of a run on three control plane hosts and three workers, in the groups of kubespray.
fn exit_code(runbook: &str, control: &str, more: &[&str]) -> Option<i32> {
    let folder = tempfile::tempdir().expect("a folder can be made");
    let inventory = format!(
        "name = 'apps'\nsystem = 'kubernetes'\n[groups]\nkube_control_plane = '{control}'\nkube_node = 'w[1-3]'"
    );
    for (name, text) in [
        ("cluster.toml", inventory.as_str()),
        ("drain.runbook", "on kube_node in parallel < drain $node >"),
    ] {
        std::fs::write(folder.path().join(name), text).expect("the folder is writable");
    }
    let arguments = ["run", runbook, "-i", "cluster.toml", "--sim", "--yes"];
    let output = program().args(arguments).args(more).current_dir(&folder).finish();
    output.status.code()
}

#[test]
fn workers_reboot() {
    assert_eq!(exit_code("kubernetes-reboot-nodes", "c[1-3]", &[]), Some(0));
}

#[test]
fn second_worker_is_not_drained() {
    assert_eq!(exit_code("drain.runbook", "c[1-3]", &[]), Some(4));
}

#[test]
fn single_control_host_reboots_only_if_accepted() {
    let run = |more: &[&str]| exit_code("kubernetes-reboot-nodes", "c1", more);
    assert_eq!(run(&[]), Some(4));
    assert_eq!(run(&["--limit", "kube_node"]), Some(0));
    assert_eq!(run(&["--override", "control-plane-stays=accepted"]), Some(0));
}
