//! `as budgets allow` and the shipped `patch-nodes` on simulated fleets, judged by the times at which hosts are at work.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::fs;

use serde_json::Value;

use crate::support::{Finish, program};

type Hosts = BTreeSet<String>;

/// What a run has printed as JSON.
struct Night {
    code: i32,
    events: Vec<Value>,
}

impl Night {
    /// Runs a shipped runbook, or the text of one, on the simulated cluster with this description.
    fn of(cluster: &str, runbook: &str, flags: &[&str]) -> Night {
        let folder = tempfile::tempdir().expect("a folder can be made");
        fs::write(folder.path().join("fleet.toml"), cluster).expect("it is writable");
        fs::write(folder.path().join("own.runbook"), runbook).expect("it is writable");
        let name = if runbook.contains('\n') { "own" } else { runbook };
        let output = program()
            .current_dir(folder.path())
            .args(["run", name, "--sim=fleet.toml", "--yes", "--format", "json"])
            .args(flags)
            .finish();
        let printed = String::from_utf8_lossy(&output.stdout);
        let events: Vec<Value> = printed
            .lines()
            .filter_map(|line| serde_json::from_str(line).ok())
            .collect();
        assert!(!events.is_empty(), "{}", String::from_utf8_lossy(&output.stderr));
        Night {
            code: output.status.code().expect("it exits"),
            events,
        }
    }

    /// Each start and end of a host in the block that follows the budgets: the host, whether it starts, and when.
    fn turns(&self) -> Vec<(String, bool, u64)> {
        let block = self.events.iter().find(|it| it["mode"] == "as budgets allow");
        let step = &block.expect("there is such a block")["step"];
        let turns = self
            .events
            .iter()
            .filter(|it| it["step"] == *step && it["result"] != "not_reached");
        let turns = turns.filter(|it| it["event"] == "node_started" || it["event"] == "node_ended");
        let turns = turns.map(|it| {
            let node = it["node"].as_str().expect("it is named").to_owned();
            (
                node,
                it["event"] == "node_started",
                it["at_ms"].as_u64().expect("it has a time"),
            )
        });
        turns.collect()
    }

    fn touched(&self) -> Vec<String> {
        self.turns()
            .into_iter()
            .filter(|it| it.1)
            .map(|it| it.0)
            .collect()
    }

    /// The hosts at work after each start.
    fn overlaps(&self) -> Vec<Hosts> {
        let (mut busy, mut all) = (Hosts::new(), Vec::new());
        for (node, starts, _) in self.turns() {
            if starts {
                busy.insert(node);
                all.push(busy.clone());
            } else {
                busy.remove(&node);
            }
        }
        all
    }

    /// The length of the block, divided by the least that any order of the work can take within these budgets. The work
    /// is timed in a run of one host at a time, in which no host slows another down.
    fn ratio_to_bound(&self, serial: &Night, budgets: &[(Hosts, usize)]) -> f64 {
        let mut took = BTreeMap::<String, f64>::new();
        for (node, starts, at) in serial.turns() {
            *took.entry(node).or_default() += at as f64 * if starts { -1.0 } else { 1.0 };
        }
        let bounds = budgets
            .iter()
            .map(|(hosts, at_once)| hosts.iter().map(|it| took[it]).sum::<f64>() / *at_once as f64);
        let turns = self.turns();
        (turns[turns.len() - 1].2 - turns[0].2) as f64 / bounds.fold(0.0, f64::max)
    }

    fn failure(&self) -> &str {
        let last = self.events.last().expect("it has ended");
        last["trouble"]["message"].as_str().unwrap_or_default()
    }

    /// The changes that were sent for a host, in order.
    fn changes_for(&self, host: &str) -> Vec<&str> {
        let is_for = |it: &&Value| {
            it["path"]
                .as_str()
                .is_some_and(|path| path.lines().any(|part| part.strip_prefix('@') == Some(host)))
        };
        let changes = self
            .events
            .iter()
            .filter(|it| it["event"] == "step_started")
            .filter(is_for);
        changes
            .filter(|it| it["what"].as_str().is_some_and(|what| !what.starts_with("probe")))
            .filter_map(|it| it["command"].as_str())
            .collect()
    }
}

fn hosts(prefix: &str, numbers: impl IntoIterator<Item = usize>) -> Hosts {
    numbers.into_iter().map(|it| format!("{prefix}{it}")).collect()
}

fn joined(hosts: &Hosts) -> String {
    Vec::from_iter(hosts.iter().map(String::as_str)).join(",")
}

/// A service whose members are measured, on the group of the same name.
fn service(name: &str, budget: &str) -> String {
    format!(
        "fact {name}-states: table(node: node, value: string) <\n  on {name}_nodes in parallel < probe \"systemctl is-active {name}\" ok=[0 3] | trim >\n>\n\
         service {name} <\n  on {name}_nodes\n  members are ({name}-states | get node)\n  up when value is \"active\"\n  \
         command \"systemctl $action {name}\"\n  may lose {budget}\n>\n"
    )
}

const SHOP: &str = include_str!("../../../stdlib/clusters/shop.toml");

#[test]
fn no_budget_is_ever_exceeded() {
    for seed in (0..60).filter(|it| crate::support::is_sampled(it)) {
        let mut random = fastrand::Rng::with_seed(seed);
        let all = hosts("h", 1..=random.usize(4..30));
        let racks: BTreeMap<&String, usize> = all.iter().map(|it| (it, random.usize(0..4))).collect();
        let mut cluster = "name = \"fleet\"\n".to_owned();
        for (host, rack) in &racks {
            let seconds = random.usize(1..300);
            let _ = writeln!(
                cluster,
                "[nodes.{host}]\nrack = \"r{rack}\"\nvariables = {{ work = \"{seconds}\" }}"
            );
        }
        let (mut groups, mut runbook, mut services) =
            ("[groups]\n".to_owned(), "use base\n".to_owned(), Vec::new());
        for name in &["alpha", "beta", "gamma", "delta"][..random.usize(1..=4)] {
            let mut members: Hosts = all.iter().filter(|_| random.bool()).cloned().collect();
            members.extend(hosts("h", 1..=3));
            let down: Hosts = members
                .iter()
                .filter(|_| random.usize(0..12) == 0)
                .cloned()
                .collect();
            let (budget, most) = match random.usize(0..5) {
                0 => ("a minority", (members.len() - 1) / 2),
                1 => ("1 node", 1),
                2 => ("3 nodes", 3),
                3 => ("40%", (members.len() * 40 / 100).max(1)),
                _ => ("1 rack", 1),
            };
            let _ = writeln!(groups, "{name}_nodes = \"{}\"", joined(&members));
            for host in &down {
                let _ = writeln!(
                    cluster,
                    "[[state]]\nnode = \"{host}\"\nservice = \"{name}\"\nis = \"stopped\""
                );
            }
            runbook.push_str(&service(name, budget));
            services.push((members, down, budget, most));
        }
        runbook.push_str("on all_nodes as budgets allow <\n  run \"sleep ${node.work}\"\n  reboot\n>\n");
        let night = Night::of(&(cluster + &groups), &runbook, &[]);
        let fits = |busy: &Hosts| {
            services.iter().all(|(members, down, budget, most)| {
                let away = members
                    .iter()
                    .filter(|it| busy.contains(*it) || down.contains(*it));
                let units = away.map(|it| {
                    if *budget == "1 rack" {
                        racks[it].to_string()
                    } else {
                        it.clone()
                    }
                });
                busy.is_disjoint(members) || units.collect::<Hosts>().len() <= *most
            })
        };
        let overlaps = night.overlaps();
        for busy in &overlaps {
            assert!(
                fits(busy),
                "seed {seed}: {busy:?} exceed a budget of {services:?}"
            );
            let unbudgeted = busy
                .iter()
                .filter(|host| services.iter().all(|it| !it.0.contains(*host)));
            assert!(unbudgeted.count() <= 1, "seed {seed}: {busy:?}");
        }
        assert!(
            overlaps.iter().take(2).all(|it| it.len() == 1),
            "seed {seed}: no canary"
        );
        let is_safe = |host: &&String| {
            fits(&Hosts::from([(*host).clone()])) && services.iter().all(|it| !it.1.contains(*host))
        };
        let safe: Hosts = all.iter().filter(is_safe).cloned().collect();
        assert_eq!(
            Hosts::from_iter(night.touched()),
            safe,
            "seed {seed}: {}",
            night.failure()
        );
        assert_eq!(
            night.code,
            if safe == all { 0 } else { 4 },
            "seed {seed}: {}",
            night.failure()
        );
    }
}

/// Each of the four systems alone needs about 25 rounds, and each shares hosts with the next.
#[test]
fn overlapping_systems_of_300_hosts_end_near_their_bound() {
    let budgets = [
        (hosts("h", 1..=50), 2),
        (hosts("h", 31..=130), 4),
        (hosts("h", 101..=225), 5),
        (hosts("h", (201..=300).chain(1..=20)), 5),
    ];
    let (mut cluster, mut runbook) = ("name = \"fleet\"\n[groups]\n".to_owned(), String::new());
    for (name, (members, most)) in ["alpha", "beta", "gamma", "delta"].iter().zip(&budgets) {
        let _ = writeln!(cluster, "{name}_nodes = \"{}\"", joined(members));
        runbook.push_str(&service(name, &format!("{most} nodes")));
    }
    runbook.push_str("on all_nodes as budgets allow < reboot >\n");
    let (night, serial) = (
        Night::of(&cluster, &runbook, &[]),
        Night::of(&cluster, &runbook, &["--fanout", "1"]),
    );
    assert_eq!(
        (night.code, night.touched().len()),
        (0, 300),
        "{}",
        night.failure()
    );
    let ratio = night.ratio_to_bound(&serial, &budgets);
    println!("{ratio:.3} times the bound");
    assert!(ratio <= 1.25, "{ratio}");
}

#[test]
fn a_host_leaves_in_order_and_returns_in_reverse() {
    let cluster = SHOP.replace("pool_nodes = \"web[1-4]\"", "pool_nodes = \"db[1-3],web[1-4]\"");
    let night = Night::of(&cluster, "patch-nodes", &["--limit", "db1"]);
    assert_eq!(night.code, 0, "{}", night.failure());
    let changes = night.changes_for("db1");
    let mut rest = changes.iter();
    let order = [
        "silence the alerts of db1",
        "to drain",
        "to maint",
        "switchover",
        "upgrade",
        "reboot",
        "to ready",
        "remove the Alertmanager silence",
    ];
    for words in order {
        assert!(
            rest.any(|it| it.contains(words)),
            "`{words}` is missing or early: {changes:#?}"
        );
    }
}

#[test]
fn every_host_is_patched_with_leaders_last() {
    let night = Night::of(SHOP, "patch-nodes", &[]);
    let mut touched = night.touched();
    assert_eq!((night.code, touched.len()), (0, 9), "{}", night.failure());
    touched.retain(|it| it.starts_with("db"));
    assert_eq!(touched[2], "db1");
    for busy in night.overlaps() {
        let count = |prefix| busy.iter().filter(|it| it.starts_with(prefix)).count();
        assert!(count("db") <= 1 && count("web") + count("lb") <= 1, "{busy:?}");
    }
}

#[test]
fn peers_of_a_member_that_is_down_are_not_touched() {
    for state in ["service = \"etcd\"\nis = \"stopped\"", "power = \"off\""] {
        let night = Night::of(
            &format!("{SHOP}[[state]]\nnode = \"db3\"\n{state}\n"),
            "patch-nodes",
            &[],
        );
        assert_eq!(
            Hosts::from_iter(night.touched()),
            &hosts("web", 1..=4) | &hosts("lb", 1..=2),
            "{}",
            night.failure()
        );
        assert!(
            night.code == 4
                && night
                    .failure()
                    .contains("db1: taking db1 down would leave 1 of 3 etcd members"),
            "{}",
            night.failure()
        );
    }
}

#[test]
fn a_failure_stops_at_the_canary_and_is_reversed() {
    let runbook = "on pool_nodes as budgets allow <\n  losing $node < run \"false\" >\n>\n";
    let night = Night::of(SHOP, runbook, &[]);
    assert_eq!((night.code, night.touched()), (1, vec!["web1".to_owned()]));
    let changes = night.changes_for("web1");
    assert!(changes.iter().any(|it| it.contains("to ready")), "{changes:#?}");
    assert!(
        changes
            .last()
            .is_some_and(|it| it.contains("remove the Alertmanager silence")),
        "{changes:#?}"
    );
}

#[test]
fn an_override_of_a_budget_takes_one_host_at_a_time() {
    let cluster = "name = \"fleet\"\n[groups]\nalpha_nodes = \"h[1-4]\"\n[[state]]\nnode = \"h4\"\nservice = \"alpha\"\nis = \"stopped\"\n";
    let runbook = service("alpha", "1 node") + "on h[1-3] as budgets allow < reboot >\n";
    let night = Night::of(
        cluster,
        &runbook,
        &["--override", "may-lose:alpha=h4 is gone for good"],
    );
    assert_eq!((night.code, night.touched().len()), (0, 3), "{}", night.failure());
    assert!(night.overlaps().iter().all(|it| it.len() == 1));
}

/// Each line is a host's block, and whether the host is silenced and drained once for it.
#[test]
fn own_runbooks_get_the_take_out_from_the_inventory() {
    let cases = [
        ("restart app", true),
        ("reboot", true),
        ("run \"apt-get -y upgrade\"", true),
        ("stop app; run \"apt-get -y upgrade\"; reboot; start app", true),
        ("losing app < restart app; reboot >", true),
        ("restart app take-out=no", false),
        ("losing $node take-out=no < reboot >", false),
        ("if yes < stop app >; reboot; start app", true),
        ("stop app; finally < start app >", true),
        ("if yes < stop app >; start app", false),
        ("on web2 < stop app >; reboot; on web2 < start app >", true),
        (
            "losing $node < on web1 < reboot >; run \"touch /tmp/seen\" >",
            true,
        ),
        ("run \"touch /tmp/seen\"", false),
    ];
    for (block, is_taken_out) in cases {
        let runbook = format!(
            "service app <\n  on pool_nodes\n  command \"systemctl $action app\"\n>\non web1 < {block} >\n"
        );
        let night = Night::of(SHOP, &runbook, &[]);
        assert_eq!(night.code, 0, "{block}: {}", night.failure());
        let changes = night.changes_for("web1");
        let count = |words| changes.iter().filter(|it| it.contains(words)).count();
        let expected = if is_taken_out { (1, 2) } else { (0, 0) };
        assert_eq!(
            (count("silence the alerts of web1"), count("to maint")),
            expected,
            "{block}: {changes:#?}"
        );
    }
}

#[test]
fn take_out_no_leaves_the_leader_in_place() {
    let cluster = "name = \"db\"\nsystem = \"patroni\"\n[groups]\npg_nodes = \"n[1-3]\"\n";
    for (block, code, switchovers) in [
        ("restart patroni", 0, 1),
        ("restart patroni take-out=no", 4, 0),
        ("run \"patronictl restart db $node --force\"", 0, 1),
        ("run \"systemctl restart patroni\" take-out=no", 4, 0),
    ] {
        let night = Night::of(cluster, &format!("on n1 < {block} >\n"), &[]);
        let found = night
            .changes_for("n1")
            .iter()
            .filter(|it| it.contains("switchover"))
            .count();
        assert_eq!((night.code, found), (code, switchovers), "{block}");
    }
}

#[test]
fn hosts_of_unknown_purpose_go_one_at_a_time() {
    for (system, most) in [("etcd+systemd", 1), ("systemd", 4)] {
        let cluster = format!(
            "name = \"any\"\nsystem = \"{system}\"\n[groups]\netcd_nodes = \"db[1-3]\"\nsystemd_nodes = \"x[1-8]\"\n"
        );
        let night = Night::of(&cluster, "reboot-nodes", &["--limit", "x[1-8]"]);
        assert_eq!((night.code, night.touched().len()), (0, 8), "{}", night.failure());
        assert_eq!(
            night.overlaps().iter().map(Hosts::len).max(),
            Some(most),
            "{system}"
        );
    }
}

#[test]
fn a_leader_that_nothing_hands_over_is_not_begun() {
    let cluster = "name = \"db\"\nsystem = \"patroni\"\n[groups]\npg_nodes = \"n[1-3]\"\n";
    let night = Night::of(
        cluster,
        "on all_nodes as budgets allow < reboot take-out=no >\n",
        &[],
    );
    assert_eq!(
        (night.code, night.touched()),
        (4, vec!["n2".to_owned(), "n3".to_owned()])
    );
}
