//! The six runbooks for a storage cluster: on real hosts they come to the same as on the simulated
//! cluster alone.

use std::time::Duration;

use libtest_mimic::{Failed, Trial};
use quorate::project::{InventoryChoice, Project};
use quorate::report::Ledger;
use quorate::simulator::{Inspection, Shape};

use crate::storage::{Done, run_on_hosts, run_simulated};
use crate::support::corpus::CommandLine;
use crate::support::root;

/// A command line of `tests/data/golden/run` for each runbook, and what is given beside: each look at a
/// host is a real command, and a service that is watched for 5m is looked at often.
const CASES: [(&str, &str); 6] = [
    ("update_nodes", "settle=1m"),
    ("take_node_down_long", ""),
    ("replace_cs_disk_readable", ""),
    ("replace_ssd_journal", ""),
    ("redeploy_cluster", ""),
    ("network_maintenance", ""),
];

/// A test for each runbook.
pub fn trials() -> Vec<Trial> {
    let trial = |(case, more): (&'static str, &'static str)| {
        Trial::test(format!("storage::{case}"), move || compare(case, more))
    };
    CASES.into_iter().map(trial).collect()
}

fn compare(case: &str, more: &str) -> Result<(), Failed> {
    let mut run = CommandLine::read(&root().join(format!("tests/data/golden/run/{case}.case")));
    let more = more.split_once('=');
    run.given
        .extend(more.map(|(name, value)| (name.to_owned(), value.to_owned())));
    let choice = InventoryChoice::Simulated(run.shape.clone());
    let (project, problems) = Project::open(&root().join(&run.runbook), &choice)?;
    assert!(!problems.has_errors(), "{}", project.render_plain(&problems));
    let plan = project.plan(&run.given)?;
    let shape = match &run.shape {
        Some(file) => Shape::read("shape.toml", &std::fs::read_to_string(file)?)?,
        None => Shape::default(),
    };
    let expected = run_simulated(&plan, shape.clone());
    let found = run_on_hosts(&plan, shape)?;
    println!("{} commands on the hosts", found.command_count);
    assert!(found.command_count > 0, "no command went to a host");
    assert_eq!(
        found.ending.exit_code, expected.ending.exit_code,
        "{:?}",
        found.ending
    );
    assert_eq!(ledger(&found), ledger(&expected));
    assert_eq!(state(&found.cluster), state(&expected.cluster));
    Ok(())
}

/// The ledger but for times: a real host does not take those of a simulated one.
fn ledger(done: &Done) -> Ledger {
    let mut ledger = Ledger::of(&done.events);
    ledger.took = Duration::ZERO;
    for outage in &mut ledger.outages {
        outage.since = Duration::ZERO;
        outage.lasted = outage.lasted.map(|_| Duration::ZERO);
    }
    ledger
}

/// What each node is like in the end.
fn state(cluster: &Inspection) -> Vec<String> {
    let nodes = cluster.nodes.iter();
    let lines = nodes.map(|(name, node)| {
        let (services, boots, installed) = (&node.services, node.boots, &node.installed);
        format!("{name}: {services:?} boots {boots} software {installed}")
    });
    lines.collect()
}
