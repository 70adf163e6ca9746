//! What a bare name means when a standard module, the runbook and the inventory all have it.

use crate::local_host::{Host, told};
use crate::support::program;

/// Whether a runbook checks, with more lines in an inventory of Redis, etcd and Ceph hosts.
fn checks(inventory: &str, runbook: &str) -> bool {
    let host = Host::new("dash");
    let groups = [
        "redis_nodes",
        "sentinel_nodes",
        "etcd_nodes",
        "ceph_mon",
        "ceph_osd",
    ];
    let groups = String::from_iter(groups.map(|it| format!("groups.{it} = 'n[1-3]'\n")));
    host.write("cluster.toml", &format!("name = 'all'\n{groups}{inventory}\n"));
    host.write("it.runbook", runbook);
    host.write("etcd.runbook", "on n1 < run \"true\" >\n");
    host.write("galera.runbook", "module galera\nguard mine < check 1 is 1 >\n");
    let output = host.finish(program(), &["check", "it.runbook"]);
    assert!(matches!(output.status.code(), Some(0 | 3)), "{}", told(&output));
    output.status.success()
}

#[test]
fn the_runbook_wins_then_a_module_in_use_then_the_system() {
    for (inventory, runbook, is_good) in [
        (
            "",
            "use etcd; guard healthy(n: int) < check $n is 1 >; require healthy 1",
            true,
        ),
        ("", "use etcd; use redis; require healthy", false),
        ("", "use etcd; use redis; require etcd.healthy", true),
        ("system = 'redis'", "use etcd; require healthy", true),
        ("system = 'redis'", "require healthy", true),
        ("", "use etcd; let most-behind = 3; show $most-behind", true),
        (
            "",
            "use redis; service redis-server < on redis_nodes; command \"app $action\" >",
            false,
        ),
    ] {
        assert_eq!(checks(inventory, runbook), is_good, "{inventory}: {runbook}");
    }
}

#[test]
fn a_fact_gives_way_to_a_group_unless_the_module_expects_it() {
    for (inventory, runbook, is_good) in [
        ("", "use redis; on servers < probe \"true\" >", false),
        (
            "groups.servers = 'n1'",
            "use redis; on servers < probe \"true\" >",
            true,
        ),
        (
            "groups.servers = 'n1'",
            "use redis; show (redis.servers | get host)",
            true,
        ),
        (
            "groups.osds = 'n1'",
            "use ceph; on osds < probe \"true\" >",
            false,
        ),
    ] {
        assert_eq!(checks(inventory, runbook), is_good, "{inventory}: {runbook}");
    }
}

#[test]
fn a_file_replaces_a_standard_module_only_if_it_declares_it() {
    assert!(checks("", "use etcd; require quorum"));
    assert!(checks("system = 'etcd'", "require quorum"));
    assert!(checks("", "use galera; require mine"));
    assert!(checks("system = 'galera'", "require mine"));
}
