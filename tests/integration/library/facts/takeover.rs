//! Members that run but cannot take over, in recordings of real servers.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;

use quorate::inventory::{Node, NodeName};
use quorate::{InventoryChoice, Project};

use super::{Asked, asked_of};
use crate::support::{Finish, data, program};

pub(super) fn cluster(module: &'static str, group: &str, numbers: &[u8]) -> Asked {
    let names = numbers.iter().map(|number| NodeName::from(format!("n{number}")));
    let groups = BTreeMap::from([(group.to_owned(), names.clone().collect())]);
    asked_of(module, names.map(Node::new).collect(), groups)
}

fn sample(name: &str) -> String {
    std::fs::read_to_string(data(format!("samples/{name}.txt"))).expect("the sample is there")
}

/// A `$` line of a recording has words of a command, and its output follows. n1 leads; queries for a replica went to n2.
fn replay(recording: &str) -> impl Fn(&str) -> String {
    move |command| {
        let mut sections = recording
            .split("$ ")
            .filter_map(|section| section.split_once('\n'));
        let found = sections.find(|(words, _)| command.contains(words));
        found.map_or("", |(_, printed)| printed).to_owned()
    }
}

#[test]
fn patroni_counts_only_replicas_that_can_take_over() {
    let asked = cluster("patroni", "pg_nodes", &[1, 2, 3]);
    let guards = ["healthy", "led losing=n3", "reached-leader n2"];
    for (name, successors, verdicts) in [
        ("3.0.2/streaming", "n2 n3", ["holds", "holds", "holds"]),
        (
            "3.0.2/disconnected",
            "",
            ["does not hold", "does not hold", "does not hold"],
        ),
        ("4.1.5/streaming", "n2 n3", ["holds", "holds", "holds"]),
        (
            "4.1.5/disconnected",
            "",
            ["does not hold", "does not hold", "does not hold"],
        ),
        ("4.1.5/stalled", "n2 n3", ["holds", "holds", "does not hold"]),
        (
            "4.1.5/nofailover",
            "n3",
            ["holds", "does not hold", "does not hold"],
        ),
        (
            "4.1.5/priority_zero",
            "n3",
            ["holds", "does not hold", "does not hold"],
        ),
        ("4.1.5/preferred", "n3 n2", ["holds", "holds", "holds"]),
        (
            "4.1.5/synchronous",
            "n3",
            ["holds", "does not hold", "does not hold"],
        ),
    ] {
        let recording = sample(&format!("patroni/{name}"));
        let answer = replay(&recording);
        assert_eq!(asked.fact("successor-names", &answer), successors, "{name}");
        for (guard, verdict) in guards.iter().zip(verdicts) {
            let found = asked.guard(guard, &answer);
            assert!(found.starts_with(verdict), "{name}: {guard} {found}");
        }
    }
}

#[test]
fn patroni_asks_its_rest_interface_and_falls_back_to_the_client() {
    let folder = tempfile::tempdir().expect("a folder can be made");
    let file = folder.path().join("cluster.toml");
    let inventory = "name = \"db\"\n[groups]\npg_nodes = \"n[1-3]\"\n[systems.patroni]\nrest-url = \"http://{node}:8008\"\n";
    std::fs::write(&file, inventory).expect("the folder is writable");
    let mut asked = cluster("patroni", "pg_nodes", &[1, 2, 3]);
    (asked.project, _) = {
        let runbook = folder.path().join("a.runbook");
        std::fs::write(&runbook, "note \"checked\"\n").expect("the folder is writable");
        Project::open(&runbook, &InventoryChoice::File(file)).expect("both can be read")
    };
    let paused = sample("patroni/3.0.2/rest_paused");
    assert!(
        asked
            .guard("not-paused", &replay(&paused))
            .starts_with("does not hold")
    );
    let healthy = paused.replace(r#", "pause": true"#, "");
    // What stands for the lag of n3; then whether the cluster is healthy, and whether n2 may go.
    let cases = [
        (r#""lag": 0}]"#, true, true),
        (r#""lag": 16777216}]"#, true, true),
        (r#""lag": 17825792}]"#, false, false),
        (r#""lag": "unknown"}]"#, false, false),
        (r#""lag": 0, "tags": {"nofailover": true}}]"#, true, false),
        (r#""lag": 0, "tags": {"failover_priority": 0}}]"#, true, false),
        (
            r#""lag": 0, "tags": {"failover_priority": 2, "pause": true}}]"#,
            true,
            true,
        ),
        (r#""lag": 0, "replay_lag": 99999999}]"#, false, false),
        (
            r#""lag": 0}], "scheduled_switchover": {"at": "2026-12-28T03:00:00+00:00"}"#,
            false,
            true,
        ),
    ];
    for (lag, is_healthy, may_go) in cases {
        let recording = healthy.replace(r#""lag": 0}]"#, lag);
        let holds = |guard| asked.guard(guard, &replay(&recording)) == "holds";
        assert_eq!(
            (holds("healthy"), holds("led losing=n2")),
            (is_healthy, may_go),
            "{lag}"
        );
    }
    // What the leader says about itself while its store has no quorum. `/cluster` stays as it was.
    for (role, verdict) in [
        (r#""master", "failsafe_mode_is_active": true"#, "does not hold"),
        (r#""master", "cluster_unlocked": true"#, "cannot be checked"),
        (r#""replica""#, "cannot be checked"),
        (r#""standby_leader""#, "cannot be checked"),
    ] {
        let frozen = healthy
            .replace(r#""master""#, role)
            .replace("list -f json", "never asked");
        let found = asked.guard("healthy", &replay(&frozen));
        assert!(found.starts_with(verdict), "{role}: {found}");
    }
    // The leader has not noticed yet, but the client fails.
    let unnoticed = healthy.replace("list -f json", "never asked");
    assert_ne!(asked.guard("led losing=n2", &replay(&unnoticed)), "holds");
    for answer in [
        "",
        "<html>",
        r#"{"members": []}"#,
        r#"{"members": [{"name": "n1""#,
    ] {
        for (name, holds) in [("streaming", true), ("disconnected", false)] {
            let recording = format!(
                "$ /patroni\n{{\"role\": \"primary\"}}\n$ /cluster\n{answer}\n{}",
                sample(&format!("patroni/4.1.5/{name}"))
            );
            assert_eq!(
                asked.guard("healthy", &replay(&recording)) == "holds",
                holds,
                "{answer}"
            );
        }
    }
}

#[test]
fn patroni_does_not_hand_over_without_every_answer() {
    let asked = cluster("patroni", "pg_nodes", &[1, 2, 3]);
    for query in ["$ pg_stat_wal_receiver", "$ pg_current_wal", "$ SELECT"] {
        let recording = sample("patroni/4.1.5/streaming").replace(query, "$ never asked");
        assert_ne!(
            asked.guard("reached-leader n2", &replay(&recording)),
            "holds",
            "{query}"
        );
    }
}

#[test]
fn only_a_standby_leader_may_read_from_an_archive() {
    let asked = cluster("patroni", "pg_nodes", &[1, 2, 3]);
    let standby = sample("patroni/4.1.5/streaming")
        .replace("Leader", "Standby Leader")
        .replace("running", "in archive recovery");
    assert_eq!(asked.guard("healthy", &replay(&standby)), "holds");
    let all = standby.replace("streaming", "in archive recovery");
    assert!(asked.guard("healthy", &replay(&all)).starts_with("does not hold"));
}

#[test]
fn rabbitmq_counts_the_serving_members_of_the_whole_cluster() {
    let minority = "does not hold: 1 of 3 servers would be running; a majority is required";
    let cases: [(&str, &[u8], &str, &str); 7] = [
        ("healthy", &[1, 2, 3], "healthy", "holds"),
        ("healthy", &[1, 2, 3], "quorum losing=n3", "holds"),
        ("healthy", &[1, 2, 3, 4], "healthy", "not in the cluster: n4"),
        ("one_down", &[2, 3], "healthy", "rabbit@n1 is down"),
        ("one_down", &[2, 3], "quorum losing=n3", minority),
        ("one_drained", &[1, 2, 3], "healthy", "rabbit@n2 is drained"),
        ("one_drained", &[1, 2, 3], "quorum losing=n3", minority),
    ];
    for (name, listed, guard, verdict) in cases {
        let printed = sample(&format!("rabbitmq/3.10.8/{name}"));
        let found = cluster("rabbitmq", "rabbit_nodes", listed).guard(guard, &|_| printed.clone());
        assert!(found.ends_with(verdict), "{name}: {guard} {found}");
    }
}

#[test]
fn rabbitmq_keeps_the_only_full_copy_of_a_mirrored_queue() {
    // Version 4 is not asked; 64 is the status of an unknown command.
    for (version, status, exit) in [
        ("3.10.8", 0, 0),
        ("3.10.8", 69, 4),
        ("3.10.8", 64, 4),
        ("4.2.5", 64, 0),
    ] {
        let folder = tempfile::tempdir().expect("a folder can be made");
        let own = folder.path().file_name().expect("it has a name").display();
        let printed = sample("rabbitmq/3.10.8/healthy").replace("3.10.8", version);
        let nodes = "[groups]\nrabbit_nodes = 'n[1-3]'\n[nodes.'n[1-3]']\nconnection = 'local'";
        for (name, text) in [
            (
                "cluster.toml",
                format!("name = 'bus{own}'\nsystem = 'rabbitmq'\n{nodes}"),
            ),
            ("it.runbook", "on n1 < restart rabbitmq-server >".to_owned()),
            ("service", "exit 0".to_owned()),
            ("rabbitmqctl", format!("cat <<'END'\n{printed}END")),
            (
                "rabbitmq-diagnostics",
                format!("case $2 in *mirror*) exit {status} ;; esac"),
            ),
        ] {
            let path = folder.path().join(name);
            std::fs::write(&path, text + "\n").expect("the folder is writable");
            std::fs::set_permissions(&path, PermissionsExt::from_mode(0o755)).expect("it is ours");
        }
        let output = program()
            .args(["run", "it.runbook", "-i", "cluster.toml", "--dry-run"])
            .current_dir(&folder)
            .env("PATH", format!("{}:/usr/bin:/bin", folder.path().display()))
            .env("QUORATE_JOURNAL", folder.path().join("journal"))
            .finish();
        assert_eq!(
            output.status.code(),
            Some(exit),
            "{version}, {status}: {output:?}"
        );
    }
}
