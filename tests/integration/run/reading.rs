//! Which probes a run shares and sends together, and which waits overlap.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use quorate::journal::Event;
use quorate::run::run_plan;
use quorate::simulator::SimulatedCluster;
use quorate::transport::{Answers, Clock, Io, Outcome, Purpose, Request, Transport, TransportError};
use quorate::{InventoryChoice, Project, RunOptions};

use crate::support::root;

struct Sent {
    at: Duration,
    node: String,
    command: String,
    acts: bool,
}

/// `uname NAME` prints `up`, except in the seconds of `down`.
struct Spy<'c> {
    cluster: &'c SimulatedCluster,
    down: &'c [(&'c str, std::ops::Range<u64>)],
    sent: RefCell<Vec<Sent>>,
}

#[async_trait::async_trait(?Send)]
impl Transport for Spy<'_> {
    async fn carry_out(&self, request: &Request) -> Result<Outcome, TransportError> {
        let (at, command) = (self.cluster.clock().now(), request.command.as_str());
        self.sent.borrow_mut().push(Sent {
            at,
            node: request.node.as_ref().map(ToString::to_string).unwrap_or_default(),
            command: command.to_owned(),
            acts: request.purpose == Purpose::Act,
        });
        let mut outcome = self.cluster.transport().carry_out(request).await?;
        if let Some(name) = command.strip_prefix("uname ") {
            let is_down = self
                .down
                .iter()
                .any(|it| it.0 == name && it.1.contains(&at.as_secs()));
            (outcome.status, outcome.output) = (0, if is_down { "down" } else { "up" }.to_owned());
        }
        Ok(outcome)
    }
}

/// What a run that succeeds has sent, and how many seconds it took.
fn run(system: &str, text: &str, down: &[(&str, std::ops::Range<u64>)]) -> (Vec<Sent>, u64) {
    let shape = root().join(format!("stdlib/clusters/{system}.toml"));
    let mut project = Project::new(&InventoryChoice::Simulated(Some(shape))).expect("it is shipped");
    let problems = project.check_text("test.runbook", text);
    assert!(project.program().is_some(), "{}", project.render_plain(&problems));
    let plan = project
        .plan(&BTreeMap::new())
        .expect("its parameters have defaults");
    let cluster = &SimulatedCluster::new(project.shape().expect("it is simulated").clone());
    cluster.learn(&plan.program, &plan.inventory);
    let sent = RefCell::default();
    let spy = Spy { cluster, down, sent };
    let person = Answers {
        yes: true,
        ..Answers::default()
    };
    let io = Io {
        transport: &spy,
        clock: &cluster.clock(),
        person: &person,
    };
    let ending = cluster.block_on(run_plan(
        &plan,
        io,
        &RunOptions::default(),
        &mut Vec::<Event>::new(),
    ));
    assert_eq!(ending.failure, None, "{text}");
    (spy.sent.take(), cluster.clock().now().as_secs())
}

const GUARD: &str = r#"
use base
fact state(name: string): string < on any n1 < probe "uname $name" > >
guard up(name: string) < check state($name) is "up" >
"#;

#[test]
fn guards_share_a_reading_until_something_may_have_changed() {
    let cases = [
        ("note \"nothing happens\"", 1),
        ("on n2 < run \"touch /tmp/a\" >", 2),
        ("on n2 < probe \"true\" >", 2),
        ("on n2 < let a = probe \"true\"; note $a >", 2),
        ("pause 1s \"why not\"", 2),
        ("confirm \"Go on?\"", 2),
        ("for turn in [1 2] < note $turn; require up a >", 3),
        ("on n2 < wait up to 9s until (succeeds \"true\") >", 2),
        ("try < fail \"no\" >", 2),
        ("show state(\"a\"); show state(\"a\")", 4),
    ];
    for (between, count) in cases {
        let (sent, _) = run(
            "systemd",
            &format!("{GUARD}require up a\n{between}\nrequire up a\n"),
            &[],
        );
        assert_eq!(
            sent.iter().filter(|it| it.command == "uname a").count(),
            count,
            "{between}"
        );
    }
}

#[test]
fn the_probes_of_an_each_go_out_together() {
    let text = format!("{GUARD}show [a b c a] | each (state($it))\n");
    let (sent, _) = run("systemd", &text, &[]);
    assert_eq!(sent.len(), 3);
    assert!(sent.iter().all(|it| it.at == sent[0].at));
}

#[test]
fn a_patroni_replica_stops_after_one_reading() {
    let (sent, _) = run(
        "patroni",
        include_str!("../../../scripts/patroni-rolling-restart.runbook"),
        &[],
    );
    let before = Vec::from_iter(sent.iter().take_while(|it| !it.acts));
    let distinct = BTreeSet::from_iter(before.iter().map(|it| (&it.node, &it.command)));
    assert_eq!(distinct.len(), before.len());
    // One round is the survey of all hosts.
    assert_eq!(BTreeSet::from_iter(before.iter().map(|it| it.at)).len(), 4);
}

#[test]
fn a_restart_of_a_unit_asks_each_other_host_once() {
    let (sent, _) = run(
        "systemd",
        "on n1 < restart-unit nginx \"curl -f localhost\" >\n",
        &[],
    );
    for node in ["n2", "n3"] {
        // The first compares the inventory with the cluster, once for the whole run.
        assert_eq!(
            sent.iter().filter(|it| it.node == node).skip(1).count(),
            1,
            "{node}"
        );
    }
}

#[test]
fn settle_counts_while_after_start_holds() {
    let held = "wait up to 5m until up a holding 20s every 1s";
    // The hook, what follows the restart, what is down when, and when the run may end. The restart takes 3 to 5s.
    let cases = [
        (held, "", vec![], 33..37),
        (held, "", vec![("a", 0..15)], 45..48),
        (held, "", vec![("b", 14..16)], 46..49),
        (held, "", vec![("a", 14..16)], 46..49),
        (held, "run \"touch /tmp/a\";", vec![], 53..58),
        ("pause 20s \"its view lags\"", "", vec![], 53..58),
        (
            "wait up to 5m until up a holding 20s every 10s",
            "",
            vec![],
            53..58,
        ),
    ];
    for (hook, between, down, end) in cases {
        let text = format!(
            "{GUARD}service a <\n on systemd_nodes\n command \"systemctl $action a\"\n after start < {hook} >\n>\n\
             on n1 < restart a; {between} wait up to 5m until up b holding 30s every 1s >\n"
        );
        let (_, took) = run("systemd", &text, &down);
        assert!(end.contains(&took), "{hook}; {between} {down:?}: {took}s");
    }
}

#[test]
fn the_services_of_a_host_are_waited_for_together() {
    let service = |name| {
        format!(
            "service {name} <\n on systemd_nodes\n command \"systemctl $action {name}\"\n may lose 1 node\n \
             after start < wait up to 5m until up {name} holding 20s every 1s >\n>\n"
        )
    };
    let text = format!(
        "{GUARD}{}on n1 < losing a b c < note \"work\" > >\n",
        ["a", "b", "c"].map(service).concat()
    );
    for (down, end) in [
        (vec![], 20..23),
        (vec![("c", 10..12)], 32..35),
        (vec![("a", 0..10)], 30..33),
    ] {
        let (_, took) = run("systemd", &text, &down);
        assert!(end.contains(&took), "{down:?}: {took}s");
    }
}

#[test]
fn a_wait_notices_success_within_a_second() {
    let (_, took) = run(
        "systemd",
        &format!("{GUARD}wait up to 5m until up a\n"),
        &[("a", 0..11)],
    );
    assert!(took <= 12, "{took}s");
}
