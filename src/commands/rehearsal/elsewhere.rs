//! What goes wrong elsewhere, and whether a probe would have told of it.

use std::time::Duration;

use super::fault_plan::{FaultKind, Foreseen, Point};
use crate::inventory::NodeName;
use crate::simulator::{Fault, SimulatedCluster};
use crate::transport::{Clock, Outcome, Request, TransportError};

/// How long the network of a rack is cut.
const CUT: Duration = Duration::from_secs(120);
/// How soon after one another two points come that nothing lies between but a probe.
const SOON: Duration = Duration::from_secs(1);

/// Lets it go wrong; the nodes that it strikes.
pub(super) fn strike(cluster: &SimulatedCluster, fault: FaultKind, here: &str) -> Vec<String> {
    let struck = struck_by(cluster, fault, here);
    let now = cluster.clock().now();
    for node in struck.iter().cloned() {
        match fault {
            FaultKind::MasterMoves => cluster.inject(&Fault::Master { node }),
            FaultKind::DiskFails => {
                if let Some((node, repository)) = cluster.disk_elsewhere(here) {
                    cluster.inject(&Fault::DiskFails { node, repository });
                }
            }
            FaultKind::HostFails => cluster.inject(&Fault::Power { node, on: false }),
            FaultKind::RackCut => {
                cluster.inject(&Fault::Network {
                    node: node.clone(),
                    up: false,
                });
                cluster.inject_at(now + CUT, Fault::Network { node, up: true });
            }
            _ => {}
        }
    }
    struck
}

/// What would strike nobody if it went wrong elsewhere now.
pub(super) fn find_idle(cluster: &SimulatedCluster, here: &str) -> Vec<FaultKind> {
    let all = FaultKind::ALL.into_iter().filter(|fault| fault.is_elsewhere());
    all.filter(|fault| struck_by(cluster, *fault, here).is_empty())
        .collect()
}

fn struck_by(cluster: &SimulatedCluster, fault: FaultKind, here: &str) -> Vec<String> {
    match fault {
        FaultKind::MasterMoves => cluster.other_master().into_iter().collect(),
        FaultKind::DiskFails => cluster
            .disk_elsewhere(here)
            .map(|(node, _)| node)
            .into_iter()
            .collect(),
        FaultKind::HostFails => cluster.host_elsewhere(here).into_iter().collect(),
        FaultKind::RackCut => cluster.rack_elsewhere(here),
        _ => Vec::new(),
    }
}

/// What a probe would say after each thing that can go wrong elsewhere.
pub(super) fn foresee(cluster: &SimulatedCluster, request: &Request) -> Vec<Foreseen> {
    let here = request.node.as_ref().map(NodeName::as_str).unwrap_or_default();
    let all = FaultKind::ALL.into_iter().filter(|fault| fault.is_elsewhere());
    all.map(|fault| {
        let other = cluster.fork();
        let struck = strike(&other, fault, here);
        let said = describe(&other.block_on(other.carry_out(request, None)));
        Foreseen { fault, struck, said }
    })
    .collect()
}

/// Whether a probe that said this would have said something else.
pub(super) fn is_felt(foreseen: &Foreseen, said: &Result<Outcome, TransportError>) -> bool {
    foreseen.said != describe(said)
}

fn describe(said: &Result<Outcome, TransportError>) -> String {
    match said {
        Ok(outcome) => format!("{} {:?} {:?}", outcome.status, outcome.output, outcome.errors),
        Err(why) => why.to_string(),
    }
}

/// Whether what goes wrong elsewhere at a point is the same as if it did so at the next one: they
/// come right after one another, it strikes the same nodes, and the probe between them says the same.
pub(super) fn is_same_at_next(point: &Point, next: Option<&Point>, fault: FaultKind) -> bool {
    let struck_at = |point: &Point| {
        let mut foreseen = point.foreseen.iter();
        let one = foreseen.find(|one| one.fault == fault);
        one.map(|one| one.struck.clone())
    };
    let (Some(next), Some(struck)) = (next, struck_at(point)) else {
        return false;
    };
    next.at.saturating_sub(point.at) <= SOON && struck_at(next) == Some(struck)
}
