//! `quorate plan` shows the commands that a run sends, in their order.
//!
//! `tests/data/golden/plan/` holds the plans of the shipped runbooks; `UPDATE_GOLDEN=1 cargo test --test integration plan`
//! writes them anew.

use std::collections::BTreeMap;

use quorate::library;

use super::planned::{Sent, compare};
use crate::support::{Finish, assert_golden, program, root};

/// Each shipped runbook, with what it needs.
pub const RUNBOOKS: [&str; 13] = [
    "network-maintenance --sim",
    "update-nodes --sim=updates_wait",
    "take-node-down --sim --set target=node2 --set away=1h --set reason=fans",
    "take-node-down --sim --set target=node2 --set away=3h --set reason=fans --set spare=node6",
    "replace-cs-disk --sim --set cs=1027 --set mount=/pstorage/pcs1-cs1 --set disk=readable",
    "replace-cs-disk --sim=dead_disk --set cs=1032 --set mount=/pstorage/pcs1-cs2 --set disk=dead",
    "replace-ssd --sim=with_cache --set target=node2 --set ssd=/pstorage/pcs1-ssd --set device=/dev/sdd --set holds=cache",
    "redeploy-cluster --sim --set helper=node6 --set password=secret",
    "etcd-rolling-restart --sim=etcd",
    "ceph-restart-osds --sim=ceph",
    "ceph-restart-mons --sim=ceph",
    "galera-rolling-restart --sim=galera",
    "systemd-rolling-restart --sim=systemd --set unit=nginx --set health=true",
];

/// Shipped runbooks that choose nodes by what they measure: which ones only the run knows.
pub const MEASURED: [&str; 18] = [
    "ceph-reboot-host --sim=ceph --set target=n1",
    "elasticsearch-rolling-restart --sim=elasticsearch",
    "galera-cold-start --sim=galera_down",
    "kubernetes-reboot-nodes --sim=kubernetes",
    "patroni-rolling-restart --sim=patroni",
    "patroni-switchover --sim=patroni",
    "redis-rolling-restart --sim=redis",
    "rabbitmq-rolling-restart --sim=rabbitmq",
    "zookeeper-rolling-restart --sim=zookeeper",
    "ceph-replace-osd --sim=ceph --set osd=1 --set device=/dev/sdd",
    "kafka-rolling-restart --sim=kafka",
    "patroni-switchover --sim=patroni --set to=n2",
    "ceph-upgrade --sim=ceph",
    "elasticsearch-upgrade --sim=elasticsearch",
    "patroni-upgrade --sim=patroni",
    "patch-nodes --sim=packages",
    "reboot-nodes --sim=packages",
    "roll-back-nodes --sim=packages --set of=night",
];

/// Runbooks of these tests.
const OWN: [&str; 1] = ["tests/data/samples/plan/nested.runbook --sim"];

/// Runbooks with the inventory of a widespread playbook, whose groups have other names, and the line for its nodes.
const PLAYBOOKS: [(&str, &str, &str); 8] = [
    ("ceph-restart-mons", "ceph-ansible", "on mon[1-3]"),
    ("ceph-restart-osds", "ceph-ansible", "on osd[1-4]"),
    ("etcd-rolling-restart", "kubespray", "on node[1-3]"),
    ("kubernetes-reboot-nodes", "kubespray", "on node[1-5]"),
    ("patroni-rolling-restart", "patroni", "on 10.128.64.[140,142-143]"),
    ("galera-rolling-restart", "kolla", "on control[01-03]"),
    ("rabbitmq-rolling-restart", "kolla", "on control[01-03]"),
    ("redis-rolling-restart", "kolla", "on control[01-03]"),
];

#[test]
fn inventories_of_playbooks_work_as_they_are() {
    for (runbook, inventory, line) in PLAYBOOKS {
        let said = quorate(&format!(
            "plan {runbook} -i tests/data/samples/playbooks/{inventory}.ini --sim"
        ));
        assert!(said.contains(line), "{runbook} with {inventory}:\n{said}");
    }
}

fn quorate(words: &str) -> String {
    let output = program().args(words.split_whitespace()).finish();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{words}: {errors}");
    String::from_utf8(output.stdout).expect("it prints text")
}

/// The commands of the steps, as a run sends them to each node.
fn sent(words: &str) -> BTreeMap<String, Vec<Sent>> {
    let mut all: BTreeMap<String, Vec<Sent>> = BTreeMap::new();
    for line in quorate(&format!("run {words} --yes --format json")).lines() {
        let event: serde_json::Value = serde_json::from_str(line).expect("an event");
        let text = |key: &str| event[key].as_str().unwrap_or_default().to_owned();
        if event["event"] == "step_started" {
            let (command, what) = (text("command"), text("what"));
            let is_look = ["probe ", "status "].iter().any(|look| what.starts_with(look));
            all.entry(text("node"))
                .or_default()
                .push(Sent { command, is_look });
        }
    }
    all
}

#[test]
fn plans_have_no_pipeline_and_explain_each_variable() {
    let pattern = |text: &str| regex::Regex::new(text).expect("a pattern");
    let pipeline = pattern(r"\| (where|get|only|first|count|known|each|sort by|match|lines|join)\b|\(holds ");
    let variable = pattern(r"\$\{?([a-z_]\w*(-[a-z]\w*)*)");
    let definition = pattern(r"^[# ]*(?:\$([\w-]+) is (.*)|for each \$([\w-]+) in |for (it) in )");
    for shipped in library::RUNBOOKS {
        let mut all = RUNBOOKS.iter().chain(&MEASURED);
        assert!(
            all.any(|it| it.split(' ').next() == Some(shipped.name)),
            "{}",
            shipped.name
        );
    }
    for words in RUNBOOKS
        .iter()
        .chain(&MEASURED)
        .chain(&["patch-nodes --sim=shop"])
    {
        let plan = quorate(&format!("plan {words}"));
        let mut explained = Vec::new();
        for line in plan.lines() {
            assert!(!pipeline.is_match(line), "{words}: {line}");
            if let Some(found) = definition.captures(line) {
                let name = [1, 3, 4]
                    .iter()
                    .find_map(|at| found.get(*at))
                    .expect("a name")
                    .as_str();
                assert_ne!(
                    found.get(2).map(|it| it.as_str()),
                    Some(&*format!("${name}")),
                    "{words}"
                );
                explained.push(name);
            }
            for used in variable.captures_iter(line) {
                assert!(explained.contains(&&used[1]), "{words}: ${} in {line}", &used[1]);
            }
        }
    }
}

fn plan_of(runbook: &str) -> String {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let file = folder.path().join("a.runbook");
    std::fs::write(&file, runbook).expect("it can be written");
    let plan = quorate(&format!("plan {} --sim", file.display()));
    plan.split_once('\n').expect("a heading").1.to_owned()
}

#[test]
fn cleanups_follow_the_steps_in_the_order_of_a_run() {
    let plan = plan_of(
        "on node1 < finally < run \"f\" >; run \"a\"; undo < run \"ua\" >; run \"b\"; undo < run \"ub\" >; run \"c\" >",
    );
    let lines: Vec<&str> = plan
        .lines()
        .map(str::trim)
        .filter(|it| !it.contains("watches"))
        .collect();
    let expected = [
        "# on node1:",
        "a",
        "# from here on, a failure starts rollback 1",
        "b",
        "# from here on, a failure starts rollback 2",
        "c",
        "# rollback 2, only after a failure above:",
        "#   ub",
        "# rollback 1, only after a failure above:",
        "#   ua",
        "# finally, also after a failure:",
        "f",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn own_guards_and_values_are_described_in_whole_sentences() {
    let plan = plan_of(
        "## The member is primary, or a secondary that has caught up.\nguard fine < check succeeds \"true\" >\n\
         ## The users, one a line.\nfact users: string... < probe \"who\" | lines >\n\
         on node1 < require fine; let all = users | count; note \"$all\"\n\
         let one = users | where it is not \"root\" | first; run \"echo $one\" >",
    );
    assert!(
        plan.contains("the member is primary, or a secondary that has caught up  [fine"),
        "{plan}"
    );
    let value =
        "# $one is the first entry of `users` where it is not \"root\" (`users`: the users, one a line)\n";
    assert!(plan.contains(value) && !plan.contains("$all"), "{plan}");
}

#[test]
fn a_plan_has_what_a_run_sends_in_its_order() {
    let nodes: Vec<String> = (1..=6).map(|number| format!("node{number}")).collect();
    for words in RUNBOOKS.iter().chain(&OWN) {
        let plan =
            serde_json::from_str(&quorate(&format!("plan {words} --format json"))).expect("it is JSON");
        let compared = compare(&plan, &nodes, &sent(words));
        assert_eq!(compared, Ok(()), "{words}");
    }
}

#[test]
fn plans_of_the_shipped_runbooks_are_short() {
    let folder = root().join("tests/data/golden/plan");
    let wrapping = regex::Regex::new(r"\\\n|\n *#   ").expect("it is a pattern");
    for (number, words) in RUNBOOKS.iter().chain(&MEASURED).enumerate() {
        let name = words.split(' ').next().unwrap_or_default();
        let (plan, file) = (
            quorate(&format!("plan {words}")),
            folder.join(format!("{number}-{name}.txt")),
        );
        let runbook = root().join(format!("scripts/{name}.runbook"));
        let most = 2 * std::fs::read_to_string(runbook)
            .expect("it is shipped")
            .lines()
            .count();
        let is_legend = |line: &&str| line.trim_start_matches([' ', '#']).starts_with('$');
        let unwrapped = wrapping.replace_all(&plan, " ");
        let length = unwrapped.lines().filter(|line| !is_legend(line)).count();
        assert!(length <= most, "{words}: {length}");
        assert_golden(&file, &plan);
    }
}

#[test]
fn the_page_of_a_runbook_has_the_same_plan() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    for shipped in library::RUNBOOKS {
        let mut wanted = RUNBOOKS
            .iter()
            .chain(&MEASURED)
            .chain(&["kafka-rolling-restart --sim=kafka"]);
        let words = wanted.find(|words| words.split(' ').next() == Some(shipped.name));
        let values = words
            .expect("each has values here")
            .split_once(' ')
            .expect("a cluster")
            .1;
        if !crate::support::is_sampled(shipped.name) {
            continue;
        }
        let page = folder.path().join(format!("{}.md", shipped.name));
        std::fs::write(&page, quorate(&format!("doc {} --sim", shipped.name))).expect("it can be written");
        let (page, runbook) = (
            quorate(&format!("plan {} {values}", page.display())),
            quorate(&format!("plan {} {values}", shipped.name)),
        );
        assert_eq!(page, runbook, "{}", shipped.name);
    }
}
