//! Where the faults of a long run are tried: on few hosts of each kind, and for each system apart.
//!
//! Each run of a rehearsal goes on to the end, so its cost grows with the square of the hosts. A `--limit` shortens it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::attempt::Attempt;
use super::fault_plan::{Crossing, FaultKind, Point};
use super::invariant::AFTERMATH;
use super::scene::Scene;
use crate::check::conventions::{Hook, HookSet};
use crate::guard::Budget;
use crate::inventory::{NodeName, NodeSet};
use crate::simulator::SimulatedCluster;

/// A run with up to so many points gets every fault on every host.
const SHORT_RUN: usize = 400;
/// So do up to so many hosts of one kind: in a quorum, one fault may only show several hosts later.
const FEW_HOSTS: usize = 4;

/// The statements that change something, for each host that has a turn.
type Turns<'a> = BTreeMap<NodeName, BTreeSet<&'a str>>;

/// A part of a rehearsal.
#[derive(Debug, Clone, Default)]
pub(super) struct Focus {
    /// The hosts that its runs work on.
    pub limit: NodeSet,
    /// The first host of each kind, which gets every fault.
    firsts: NodeSet,
    /// The last one. Its changes get faults, because no further host would notice what they leave.
    lasts: NodeSet,
    /// Whether it only interrupts changes, to see hosts of different systems resume together.
    only_kills: bool,
}

impl Focus {
    pub fn wants(&self, point: &Point, fault: FaultKind) -> bool {
        let is_among = |hosts: &NodeSet| owner_of(point).is_some_and(|it| hosts.contains(&it));
        if self.only_kills {
            return fault == FaultKind::KilledAfter && is_among(&self.firsts);
        }
        owner_of(point).is_none()
            || is_among(&self.firsts)
            || (is_among(&self.lasts) && point.crossing != Crossing::Probe)
    }

    /// The faults of all parts, for runs on all hosts.
    pub fn of_all(parts: &[Focus]) -> Focus {
        let mut all = Focus::default();
        for part in parts {
            all.firsts.insert_all(&part.firsts);
            all.lasts.insert_all(&part.lasts);
        }
        all
    }

    /// The hosts that get faults.
    pub fn hosts(&self) -> NodeSet {
        self.firsts.union(&self.lasts)
    }

    /// Whether the hosts inside the limit get the same steps as without it.
    pub fn keeps_steps(&self, whole: &Attempt, limited: &Attempt) -> bool {
        let (whole, limited) = (find_turns(whole), find_turns(limited));
        self.limit
            .iter()
            .all(|host| match (whole.get(host), limited.get(host)) {
                (Some(whole), Some(limited)) => whole.is_subset(limited) || self.only_kills,
                _ => false,
            })
    }
}

/// The host in whose turn a point lies.
fn owner_of(point: &Point) -> Option<NodeName> {
    Some(point.path.bodies().next()?.node()?.into())
}

fn changes(baseline: &Attempt) -> impl Iterator<Item = &Point> {
    let points = baseline.points.iter().map(AsRef::as_ref);
    points.filter(|it| it.crossing != Crossing::Probe)
}

fn find_turns(baseline: &Attempt) -> Turns<'_> {
    let mut turns = Turns::new();
    // Keeping a host silenced depends on what else is going on.
    for point in changes(baseline).filter(|point| !HookSet::of_path(point.path.parts()).contains(Hook::Keep))
    {
        if let Some(host) = owner_of(point) {
            turns.entry(host).or_default().extend([point.path.statement()]);
        }
    }
    turns
}

/// The hosts with the same groups, failure domains, state and steps, each kind in the order of its turns.
fn find_kinds(scene: Scene<'_>, cluster: &SimulatedCluster, baseline: &Attempt) -> Vec<Vec<NodeName>> {
    let (inventory, state, led) = (&scene.plan.inventory, cluster.inspect(), cluster.led_services());
    let mut turns = find_turns(baseline);
    let mut domains = BTreeSet::from(["rack"]);
    for service in scene.plan.program.guarded_services() {
        if let Some(Budget::Domains(_, variable)) = service.budget.as_ref().map(|it| &it.node) {
            domains.insert(variable);
        }
    }
    let mut kinds: Vec<(_, Vec<NodeName>)> = Vec::new();
    for host in changes(baseline).filter_map(owner_of) {
        let Some(steps) = turns.remove(&host) else {
            continue;
        };
        let groups = Vec::from_iter(inventory.groups().map(|(_, group)| group.contains(&host)));
        let leads =
            led.iter().any(|it| it.0 == host.as_str()) || state.master.as_deref() == Some(host.as_str());
        let kind = (
            groups,
            Vec::from_iter(domains.iter().map(|it| inventory.variable(&host, it))),
            state.nodes.get(host.as_str()),
            leads,
            steps,
        );
        match kinds.iter_mut().find(|it| it.0 == kind) {
            Some((_, hosts)) => hosts.push(host),
            None => kinds.push((kind, vec![host])),
        }
    }
    kinds.into_iter().map(|it| it.1).collect()
}

/// The kinds whose hosts share a service. Where a runbook has several blocks or a promise, any two may be related.
fn find_systems(scene: Scene<'_>, baseline: &Attempt, kinds: Vec<Vec<NodeName>>) -> Vec<Vec<Vec<NodeName>>> {
    let blocks =
        BTreeSet::from_iter(changes(baseline).map(|it| it.path.bodies().next().map(|it| it.parent())));
    if blocks.len() > 1 || !scene.plan.promises.is_empty() {
        return vec![kinds];
    }
    let plan = scene.plan;
    let services = plan
        .program
        .guarded_services()
        .filter(|it| plan.program.has_specific_budget(it));
    let groups = Vec::from_iter(services.filter_map(|it| plan.inventory.group(&it.group)));
    let is_related = |one: &NodeName, other: &NodeName| {
        let has_none = |host| !groups.iter().any(|it| it.contains(host));
        groups.iter().any(|it| it.contains(one) && it.contains(other)) || (has_none(one) && has_none(other))
    };
    let mut systems: Vec<Vec<Vec<NodeName>>> = Vec::new();
    for kind in kinds {
        let related = systems.extract_if(.., |system| system.iter().any(|it| is_related(&it[0], &kind[0])));
        let mut system = Vec::from_iter(related.flatten());
        system.push(kind);
        systems.push(system);
    }
    systems
}

/// How long the turn of each host takes.
fn measure_turns(baseline: &Attempt) -> BTreeMap<NodeName, Duration> {
    let mut turns = BTreeMap::<_, (Duration, Duration)>::new();
    for point in &baseline.points {
        if let Some(host) = owner_of(point) {
            // A host has a separate turn in each block.
            let block = point.path.bodies().next();
            turns
                .entry((host, block.map(|it| it.as_str().to_owned())))
                .or_insert((point.at, point.at))
                .1 = point.at;
        }
    }
    let mut lengths = BTreeMap::<_, Duration>::new();
    for ((host, _), (start, end)) in turns {
        let longest = lengths.entry(host).or_default();
        *longest = end.saturating_sub(start).max(*longest);
    }
    lengths
}

/// The hosts that keep a run going after the first one. A run that ends soon after a fault is not blamed for it.
fn find_followers(kind: &[NodeName], lengths: &BTreeMap<NodeName, Duration>) -> NodeSet {
    let (mut followers, mut time) = (NodeSet::default(), Duration::ZERO);
    for host in kind.iter().skip(1).rev() {
        if time >= AFTERMATH {
            break;
        }
        followers.insert(host.clone());
        time += lengths.get(host).copied().unwrap_or_default();
    }
    followers
}

/// The parts of a rehearsal; none if it tries everything on all hosts.
pub(super) fn divide(scene: Scene<'_>, cluster: &SimulatedCluster, baseline: &Attempt) -> Vec<Focus> {
    if baseline.points.len() <= SHORT_RUN {
        return Vec::new();
    }
    let kinds = find_kinds(scene, cluster, baseline);
    let has_many = kinds.iter().any(|it| it.len() > FEW_HOSTS);
    let systems = find_systems(scene, baseline, kinds);
    let is_split = systems.len() > 1;
    if !has_many && !is_split {
        return Vec::new();
    }
    let mut together = Focus {
        only_kills: true,
        ..Focus::default()
    };
    let (mut parts, lengths) = (Vec::new(), measure_turns(baseline));
    for system in systems {
        let mut part = Focus::default();
        for kind in &system {
            part.limit.insert_all(&find_followers(kind, &lengths));
            let is_whole = !is_split && kind.len() <= FEW_HOSTS;
            let firsts = kind.iter().take(if is_whole { FEW_HOSTS } else { 1 });
            part.firsts.insert_all(&firsts.cloned().collect());
            part.lasts.insert_all(&kind.last().cloned().into_iter().collect());
            // The first host goes alone, and the next two may overlap.
            together.limit.insert_all(&kind.iter().take(2).cloned().collect());
        }
        part.limit.insert_all(&part.hosts());
        together.limit.insert_all(&part.hosts());
        parts.push(part);
    }
    together.firsts = together.limit.clone();
    parts.push(together);
    parts
}
