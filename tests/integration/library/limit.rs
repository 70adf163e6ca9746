//! Every shipped runbook under every limit of a single host.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::preview::plan::{MEASURED, RUNBOOKS};
use crate::support::program;

fn quorate(words: &str) -> (i32, String) {
    let mut command = program();
    let output = command.args(words.split(' ')).output().expect("it starts");
    (
        output.status.code().expect("it exits"),
        String::from_utf8_lossy(&output.stdout).into_owned(),
    )
}

/// The exit code of a run, and its changes: for each the host that it is for, if any, and its place in the source.
fn changes(words: &str) -> (i32, BTreeSet<(Option<String>, String)>) {
    let (code, output) = quorate(&format!("run {words} --yes --format json"));
    let events = output
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).expect("JSON"));
    let changes = events.filter_map(|event| {
        if event["event"] != "step_started" || event["what"].as_str()?.starts_with("probe") {
            return None;
        }
        let path: Vec<&str> = event["path"].as_str()?.lines().collect();
        let mut blocks = path.windows(2).filter(|pair| !pair[0].starts_with("on any"));
        let host = blocks.find_map(|pair| pair[1].strip_prefix('@'));
        Some((
            host.map(str::to_owned),
            format!("{}:{}", event["file"], event["line"]),
        ))
    });
    (code, changes.collect())
}

#[test]
fn limit_keeps_all_steps_for_its_host_or_is_refused_at_once() {
    let mut wrong = Vec::new();
    for words in RUNBOOKS
        .iter()
        .chain(&MEASURED)
        .filter(|it| crate::support::is_sampled(it))
    {
        let cluster = words.split(' ').nth(1).expect("--sim");
        let inventory = quorate(&format!("inventory show {cluster} --format json")).1;
        let inventory: Value = serde_json::from_str(&inventory).expect("JSON");
        let all = changes(words).1;
        for host in inventory["hosts"].as_object().expect("hosts").keys() {
            let (code, done) = changes(&format!("{words} --limit {host}"));
            let needed = all
                .iter()
                .filter(|(node, _)| node.as_ref().is_none_or(|node| node == host));
            let missing: Vec<_> = needed.filter(|change| !done.contains(change)).collect();
            if !(code == 0 && missing.is_empty() || code == 4 && done.is_empty()) {
                wrong.push(format!(
                    "{words} --limit {host}: exit code {code}, missing {missing:?}"
                ));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn limit_keeps_the_order_of_upgrades() {
    for (words, code) in [
        ("update-nodes --sim=updates_wait --limit node1", 4),
        ("update-nodes --sim=updates_wait --limit node2", 0),
        ("ceph-upgrade --sim=ceph --limit n2", 4),
        ("elasticsearch-upgrade --sim=elasticsearch --limit n1", 4),
        ("elasticsearch-upgrade --sim=elasticsearch --limit n2", 0),
        ("patroni-upgrade --sim=patroni --limit n1", 4),
        ("patroni-upgrade --sim=patroni --limit n2", 0),
        ("etcd-rolling-restart --sim=etcd --limit n1", 0),
    ] {
        assert_eq!(changes(words).0, code, "{words}");
    }
}
