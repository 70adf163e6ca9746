//! Each storage runbook on each example cluster, with each choice of its parameters.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::time::Duration;

use quorate::inventory::NodeName;
use quorate::journal::Event;
use quorate::library::CLUSTERS;
use quorate::run::run_plan;
use quorate::simulator::SimulatedCluster;
use quorate::transport::{Answers, Io, Purpose, Request, Transport};
use quorate::value::CommandLine;
use quorate::{InventoryChoice, Project, RunOptions};

use crate::support::{assert_golden, data, root};

/// The process ids that a command prints. It runs on a copy, so that looking takes none of the cluster's time.
fn processes(cluster: &SimulatedCluster, node: &str, command: &str) -> Vec<String> {
    let (node, command) = (NodeName::from(node), CommandLine::from_quoted(command));
    let request = Request::plain(Some(node), command, Duration::from_secs(10), Purpose::Probe);
    let copy = cluster.fork();
    let outcome = copy.block_on(copy.transport().carry_out(&request));
    let output = outcome.map(|outcome| outcome.output).unwrap_or_default();
    output.split_whitespace().map(str::to_owned).collect()
}

/// What a runbook must preserve: how many metadata servers there are, and each host's chunk servers and journals.
fn layout(cluster: &SimulatedCluster) -> (usize, Vec<String>) {
    let truth = cluster.inspect();
    let servers = truth.chunk_servers.iter();
    let mut parts: Vec<String> = servers
        .map(|server| format!("{} {}", server.node, server.repository))
        .collect();
    for node in truth.nodes.keys() {
        let holders = processes(cluster, node, "fuser -m /pstorage/pcs1-ssd");
        let daemons = processes(cluster, node, "pgrep -x csd");
        let with_journal = daemons.iter().filter(|daemon| holders.contains(daemon));
        parts.extend(with_journal.map(|_| format!("{node} journal")));
    }
    parts.sort();
    (truth.metadata_servers.len(), parts)
}

/// How a line of `storage_choices.txt` ends on a cluster. Only a fault during the run may end it after a change.
fn outcome(choice: &InventoryChoice, line: &str) -> &'static str {
    let mut words = line.split(' ');
    let runbook = root().join(format!("scripts/{}.runbook", words.next().expect("it is named")));
    let settings = words.filter_map(|word| word.split_once('='));
    let given: BTreeMap<String, String> = settings
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .collect();
    let (project, _) = Project::open(&runbook, choice).expect("both are shipped");
    let Ok(plan) = project.plan(&given) else {
        return "refused";
    };
    let cluster = SimulatedCluster::new(project.shape().expect("it is simulated").clone());
    cluster.learn(&plan.program, &plan.inventory);
    let before = layout(&cluster);
    let person = cluster.person(Box::new(Answers {
        yes: true,
        simulated: true,
        ..Answers::default()
    }));
    let io = Io {
        transport: &cluster.transport(),
        clock: &cluster.clock(),
        person: &person,
    };
    let mut events = Vec::<Event>::new();
    let ending = cluster.block_on(run_plan(&plan, io, &RunOptions::default(), &mut events));
    let (truth, after) = (cluster.inspect(), layout(&cluster));
    assert_eq!(truth.lost_chunks, 0, "{line} on {choice:?}");
    match ending.failure {
        // A journal that the line asks for is a wanted difference.
        None if given.contains_key("journal") && !before.1.iter().any(|part| part.ends_with("journal")) => {
            "done"
        }
        None => {
            assert_eq!(after, before, "{line} on {choice:?}");
            "done"
        }
        Some(_) if truth.acts == 0 => "refused",
        Some(failure) => {
            let has_later_fault = project.shape().is_some_and(|shape| !shape.event.is_empty());
            assert!(has_later_fault, "{line} on {choice:?}: {}", failure.message);
            "ended by a later fault"
        }
    }
}

#[test]
fn storage_runbooks_keep_the_layout_or_refuse_first() {
    let storage = CLUSTERS.iter().filter(|it| !it.text.contains("system = "));
    let files = storage.map(|it| {
        let file = root().join(format!("stdlib/clusters/{}.toml", it.name));
        (it.name, InventoryChoice::Simulated(Some(file)))
    });
    let clusters: Vec<_> = [("default", InventoryChoice::Simulated(None))]
        .into_iter()
        .chain(files)
        .collect();
    let mut report = String::new();
    for line in include_str!("../../data/storage_choices.txt").lines() {
        let mut by_outcome: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (name, choice) in &clusters {
            by_outcome.entry(outcome(choice, line)).or_default().push(name);
        }
        writeln!(report, "{line}").expect("a text takes all");
        for (outcome, names) in by_outcome {
            writeln!(report, "  {outcome}: {}", names.join(" ")).expect("a text takes all");
        }
    }
    assert_golden(&data("golden/storage_layout.out"), &report);
}
