//! Which of the waiting hosts may be away together with those at work.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashSet};
use std::hash::BuildHasher;
use std::rc::Rc;
use std::sync::Arc;

use foldhash::quality::FixedState;

use super::canary::room_in;
use crate::check::VerbDefinition;
use crate::check::conventions::{Hook, ON_HAND_OVER};
use crate::evaluate::{Context, Mask, Stop};
use crate::inventory::{NodeName, NodeSet};
use crate::plan::{ServiceTarget, Step, StepKind, steps_within};
use crate::run::cluster_status::{Needs, value_of};
use crate::run::executor::Executor;
use crate::run::gate::count::Counted;
use crate::run::gate::forecast::{Departure, Forecast, Obstacle};
use crate::run::gate::overrides::{Overrides, TAKEN_OUT};
use crate::value::Value;

/// The name for `--override` that lets a host go although one of its own services is down.
pub const MEMBER_DOWN: &str = "member-down";
/// The same for a leader whose members cannot all go before it.
pub const LEADER_FIRST: &str = "leader-first";

/// After so many refusals beside busy hosts of the same kind, the others of that kind wait for the next look. Otherwise
/// each look would evaluate a full pool's guard for every waiting host.
const REFUSALS_PER_KIND: usize = 6;

/// The services with a budget that a host runs, by their places in [`Fleet::roles`].
pub(super) type Kind = Rc<[usize]>;

/// The candidates whose services' guards have passed in one look, each with the hosts away at that time. A look takes
/// several rounds of probes, and each guard of a pool reads all its servers.
pub(super) type Cleared = RefCell<HashSet<u64>>;

/// The hosts of an `on`, and what they run.
pub(super) struct Fleet {
    pub roles: Vec<(ServiceTarget, NodeSet)>,
    pub kinds: BTreeMap<NodeName, Kind>,
    /// The roles that are no part of a kind: they have no budget, or one that knows nothing of what the hosts serve.
    general: Vec<usize>,
    /// The roles whose leader hands over in the block.
    handed_over: Vec<usize>,
    /// The `on-leave-host` verbs that the block calls.
    host_verbs: Vec<Arc<VerbDefinition>>,
    /// The hosts that may run something with guards and no budget. Two of them would pass those guards together.
    one_at_a_time: NodeSet,
    /// The groups of the inventory that no budget covers. Each may be an application, so half of it stays up.
    halved: Vec<NodeSet>,
    /// The hosts through which ssh reaches other hosts. Each works alone.
    jump_hosts: NodeSet,
}

/// What the choice depends on besides the cluster.
#[derive(Clone, Default, Hash)]
pub(super) struct Queue {
    /// The hosts that may be chosen, the most urgent first.
    pub candidates: Vec<NodeName>,
    /// All that have not begun.
    pub waiting: NodeSet,
    pub busy: NodeSet,
    /// Hosts that an earlier attempt has begun, or another run has left out. Their own services may be down.
    pub resumed: NodeSet,
    /// The kinds of which a host has finished well. Kept by kind, since each look asks this for every waiting host.
    pub proven: Vec<Kind>,
    /// How many more may start.
    pub room: usize,
}

#[derive(Clone, Default)]
pub(super) struct Choice {
    pub chosen: Vec<NodeName>,
    pub refused: Vec<(NodeName, Obstacle)>,
    /// The leader of each role, where it is known.
    pub leaders: Vec<Option<NodeName>>,
}

impl Fleet {
    fn roles_of<'f>(&'f self, node: &'f NodeName) -> impl Iterator<Item = usize> + 'f {
        let general = self.general.iter().filter(|at| self.roles[**at].1.contains(node));
        self.kinds[node].iter().chain(general).copied()
    }

    pub fn shares_a_service(&self, one: &NodeName, other: &NodeName) -> bool {
        self.kinds[one]
            .iter()
            .any(|role| self.kinds[other].contains(role))
    }

    /// Why a real run would start this host when it does.
    pub fn explain_turn(&self, queue: &Queue, node: &NodeName, leaders: &[Option<NodeName>]) -> String {
        let kind = &self.kinds[node];
        let name = |at: &usize| self.roles[*at].0.service.name.as_str();
        let leads = |at: &&usize| leaders.get(**at).is_some_and(|it| it.as_ref() == Some(node));
        let mut led = Vec::from_iter(
            kind.iter()
                .filter(leads)
                .map(|at| &*self.roles[*at].0.service.module),
        );
        led.dedup();
        let budgets = kind.iter().filter_map(|at| {
            let (role, group) = &self.roles[*at];
            Some((
                role.service.budget.as_ref()?.node.of(group.len()).max(1),
                name(at),
            ))
        });
        match budgets.min() {
            _ if queue.proven.is_empty() => "first, and alone".to_owned(),
            _ if self.jump_hosts.contains(node) => "alone: it is a jump host".to_owned(),
            _ if !led.is_empty() => format!("late: it leads {}", led.join(", ")),
            None => "one at a time: no budget covers it".to_owned(),
            Some((_, service)) if !queue.proven.contains(kind) => format!("first with {service}"),
            Some((1, service)) => format!("{service}: one at a time"),
            Some((most, service)) => format!("{service}: up to {most}, as guards allow"),
        }
    }

    /// The first host of all goes alone, and the first of each kind goes without the others of its kind.
    pub fn waits_for_canary(&self, queue: &Queue, node: &NodeName, away: &NodeSet) -> bool {
        let kind = &self.kinds[node];
        let is_serial = kind.is_empty() || !queue.proven.contains(kind);
        (queue.proven.is_empty() && !away.is_empty())
            || (is_serial && away.iter().any(|it| self.kinds[it] == *kind))
    }
}

impl Executor<'_> {
    pub(super) fn fleet_of(&self, nodes: &NodeSet, body: &[Step]) -> Fleet {
        let roles: Vec<_> = self
            .plan
            .program
            .guarded_services()
            .map(|it| (ServiceTarget::whole(it.clone()), self.group_of(it)))
            .collect();
        // `quorate init` gives every systemd host such a budget. It must not let two unknown databases go at once.
        let is_general = |at: &usize| {
            let (service, program) = (&roles[*at].0.service, &self.plan.program);
            service.budget.is_none()
                || (program.origin(service.span).is_standard()
                    && program.bystanders.contains(&service.module)
                    && service.before_stop.is_empty())
        };
        let (general, specific): (Vec<usize>, Vec<usize>) = (0..roles.len()).partition(is_general);
        let kind_of = |node: &NodeName| {
            specific
                .iter()
                .copied()
                .filter(|at| roles[*at].1.contains(node))
                .collect()
        };
        let is_handed_over = |at: &usize| {
            let own = self
                .plan
                .program
                .service_verb(&roles[*at].0.service, ON_HAND_OVER);
            steps_within(body).any(|it| matches!((&it.kind, own), (StepKind::Verb { verb, .. }, Some(own)) if verb.span == own.span))
        };
        let handed_over = (0..roles.len()).filter(is_handed_over).collect();
        let kinds: BTreeMap<NodeName, Kind> =
            nodes.iter().map(|node| (node.clone(), kind_of(node))).collect();
        let guarding_hosts = steps_within(body).filter_map(|step| match &step.kind {
            StepKind::Verb { verb, .. } if verb.hook == Some(Hook::LeaveHost) => Some(verb.clone()),
            _ => None,
        });
        let host_verbs = Vec::from_iter(guarding_hosts);
        let modules = Vec::from_iter(host_verbs.iter().map(|it| &it.module));
        let is_member = |kind: &Kind| {
            kind.iter()
                .any(|at| modules.contains(&&roles[*at].0.service.module))
        };
        let one_at_a_time = kinds
            .iter()
            .filter(|(_, kind)| !modules.is_empty() && (kind.is_empty() || is_member(kind)))
            .map(|(node, _)| node.clone())
            .collect();
        let unbudgeted = roles.iter().filter(|(role, _)| role.service.budget.is_none());
        let one_at_a_time = unbudgeted.fold(one_at_a_time, |all: NodeSet, (_, group)| all.with_all(group));
        let budgeted = roles
            .iter()
            .filter(|(role, _)| self.plan.program.has_specific_budget(&role.service));
        let budgeted = Vec::from_iter(budgeted.map(|(_, group)| group));
        let everyone = self.plan.inventory.nodes().count();
        let groups = self.plan.inventory.groups().map(|(_, group)| group);
        let halved = groups.filter(|group| {
            let is_general = roles.iter().any(|(_, own)| own == *group) || group.len() == everyone;
            !is_general
                && !group
                    .iter()
                    .all(|node| budgeted.iter().any(|it| it.contains(node)))
        });
        Fleet {
            halved: halved.cloned().collect(),
            host_verbs,
            roles,
            kinds,
            general,
            handed_over,
            one_at_a_time,
            jump_hosts: self.environment.jump_hosts.borrow().clone(),
        }
    }

    /// Takes one candidate after another, and counts each that it chooses as away for the rest.
    pub(super) fn choose(
        &self,
        evaluator: &Context<'_>,
        fleet: &Fleet,
        (queue, cleared): (&Queue, &Cleared),
    ) -> Result<Choice, Stop> {
        let mut needs = Needs::default();
        let leaders = self.find_leaders(evaluator, fleet, queue, &mut needs);
        let leads = |node: &NodeName| leaders.iter().filter(|it| it.as_ref() == Some(node)).count();
        let mut candidates: Vec<&NodeName> = queue.candidates.iter().collect();
        candidates.sort_by_cached_key(|node| (!queue.resumed.contains(node), leads(node)));
        let (mut choice, mut away) = (Choice::default(), queue.busy.clone());
        let mut refusals: BTreeMap<&Kind, usize> = BTreeMap::new();
        let (mut view, counted) = (None, Rc::default());
        for node in candidates {
            let kind = &fleet.kinds[node];
            let has_busy_peers = away.iter().any(|other| fleet.shares_a_service(node, other));
            let waits_for_resumed =
                !queue.resumed.contains(node) && away.iter().any(|it| queue.resumed.contains(it));
            if choice.chosen.len() >= queue.room
                || waits_for_resumed
                || fleet.waits_for_canary(queue, node, &away)
                || (has_busy_peers && refusals.get(kind).is_some_and(|it| *it >= REFUSALS_PER_KIND))
                || !self.fits_budgets(fleet, node, &away)
            {
                continue;
            }
            let (masks, measured) = &*view.get_or_insert_with(|| {
                let masks = [evaluator.masks, &self.masks_of(fleet, &away)].concat();
                (masks, evaluator.measured.apart())
            });
            let evaluator = Context {
                masks,
                measured,
                ..*evaluator
            };
            let mut gate = Forecast::new(self, &evaluator);
            // Hosts that finish meanwhile change the masks, and a leader may only be known in a later round.
            let situation = FixedState::default().hash_one((node, &away, evaluator.masks, &leaders));
            (gate.away, gate.counted) = (away.clone(), Rc::clone(&counted));
            gate.is_cleared = cleared.borrow().contains(&situation);
            // An override lets a host go past a refusal, but never beside one of its peers.
            if !has_busy_peers {
                gate.overrides = Overrides(&self.options.overrides);
            }
            let candidate = Candidate {
                executor: self,
                gate,
                fleet,
                queue,
                leaders: &leaders,
                node,
            };
            let obstacle = match candidate.find_obstacle() {
                Err(Stop::Fail(error)) => Some(Obstacle {
                    why: error.to_string(),
                    ..Obstacle::default()
                }),
                // Until its probes are answered it counts as chosen, so that few hosts are probed in vain.
                found => needs.take(found).flatten(),
            };
            if candidate.gate.passed.get() {
                cleared.borrow_mut().insert(situation);
            }
            match obstacle {
                Some(obstacle) => {
                    *refusals.entry(kind).or_default() += 1;
                    choice.refused.push((node.clone(), obstacle));
                }
                None => {
                    choice.chosen.push(node.clone());
                    away.insert(node.clone());
                    view = None;
                }
            }
        }
        needs.end(Choice { leaders, ..choice })
    }

    /// The leader of each role's system, where that matters and is known.
    fn find_leaders(
        &self,
        evaluator: &Context<'_>,
        fleet: &Fleet,
        queue: &Queue,
        needs: &mut Needs,
    ) -> Vec<Option<NodeName>> {
        let leaders = fleet.roles.iter().map(|(role, group)| {
            let fact = self.plan.program.leader_fact(&role.service.module);
            let fact = fact.filter(|_| queue.waiting.iter().any(|node| group.contains(node)))?;
            match needs.take(value_of(evaluator, &fact.qualified_name()))? {
                Value::Node(node) if group.contains(&node) => Some(node),
                _ => None,
            }
        });
        leaders.collect()
    }

    /// Whether the hosts at work leave room for this one. That needs no probe.
    pub(super) fn fits_budgets(&self, fleet: &Fleet, node: &NodeName, away: &NodeSet) -> bool {
        let (serial, alone) = (&fleet.one_at_a_time, &fleet.jump_hosts);
        let excludes = |other: &NodeName| {
            alone.contains(node) || alone.contains(other) || (serial.contains(node) && serial.contains(other))
        };
        let out = self.gate().absent().counted();
        let is_at_half =
            |group: &NodeSet| group.contains(node) && away.intersection(group).len() >= room_in(group, &out);
        if away.iter().any(excludes) || fleet.halved.iter().any(is_at_half) {
            return false;
        }
        fleet.roles_of(node).all(|at| {
            let (role, group) = &fleet.roles[at];
            let counted = Counted {
                members: group.clone(),
                down: away.clone(),
                ..Counted::default()
            };
            let mut budget = role.service.budget.iter();
            !away.iter().any(|it| group.contains(it))
                || budget.all(|it| {
                    self.gate()
                        .loss(&it.node, role, &counted, Some(node))
                        .is_allowed()
                })
        })
    }

    /// A host at work may go down at any moment, whatever the cluster shows of it now.
    fn masks_of(&self, fleet: &Fleet, away: &NodeSet) -> Vec<Mask> {
        let mut masks = Vec::new();
        for (role, group) in &fleet.roles {
            let Some(fact) = self.gate().members_fact(role).map(Rc::<str>::from) else {
                continue;
            };
            let members = away.iter().filter(|node| group.contains(node));
            masks.extend(members.map(|node| Mask {
                fact: fact.clone(),
                node: node.clone(),
            }));
        }
        masks
    }
}

/// One host that could go next.
struct Candidate<'a, 'w> {
    executor: &'a Executor<'w>,
    gate: Forecast<'a, 'w>,
    fleet: &'a Fleet,
    queue: &'a Queue,
    leaders: &'a [Option<NodeName>],
    node: &'a NodeName,
}

impl Candidate<'_, '_> {
    fn find_obstacle(&self) -> Result<Option<Obstacle>, Stop> {
        let (fleet, node) = (self.fleet, self.node);
        // A dry run has not brought the interrupted hosts back, as the resume will.
        let mut finished = self
            .queue
            .resumed
            .iter()
            .filter(|it| !self.queue.waiting.contains(it));
        if self.executor.is_dry_run() && finished.any(|it| fleet.shares_a_service(it, node)) {
            return Ok(None);
        }
        let role = |at: usize| &fleet.roles[at].0;
        let led = fleet.handed_over.iter().copied();
        let led = led.filter(|at| self.leaders[*at].as_ref() == Some(node));
        let departure = Departure {
            roles: fleet.roles_of(node).map(role).collect(),
            handed_over: led.map(role).collect(),
            host_verbs: fleet.host_verbs.iter().collect(),
            host_guards: self.executor.plan.program.leaving_guards(),
        };
        self.gate.obstacle(node, &departure, || {
            let down = fleet.roles_of(node).map(|at| self.check_own_member(at));
            let order = fleet.roles_of(node).map(|at| Ok(self.check_order(at)));
            let last = [Ok(self.check_last_of_group())];
            down.chain(order)
                .chain(last)
                .find_map(Result::transpose)
                .transpose()
        })
    }

    fn refuse(&self, name: &str, why: String) -> Option<Obstacle> {
        self.gate.refuse(self.node, name.to_owned(), why.clone(), why)
    }

    /// Somebody may have stopped a service on purpose, and a reboot or a package would start it.
    fn check_own_member(&self, at: usize) -> Result<Option<Obstacle>, Stop> {
        let (role, program) = (&self.fleet.roles[at].0, &self.executor.plan.program);
        let is_down = !self.queue.resumed.contains(self.node)
            && !self.fleet.general.contains(&at)
            && (!program.is_pool_membership(&role.service) || program.is_declared(&role.service.module))
            && self.gate.members(role)?.down.contains(self.node);
        let why = format!("its own {} is down", role.service.name);
        Ok(self.refuse(MEMBER_DOWN, why).filter(|_| is_down))
    }

    /// Half of a group may go at once, and the hosts that are out may be that half.
    fn check_last_of_group(&self) -> Option<Obstacle> {
        let out = self.executor.gate().absent().counted();
        let mut groups = self
            .fleet
            .halved
            .iter()
            .filter(|group| group.len() > 1 && group.contains(self.node));
        let group = groups.find(|group| group.difference(&out).iter().eq([self.node]))?;
        self.refuse(TAKEN_OUT, format!("it is the last of {group} that is not out"))
    }

    /// Where a system cares about the order of versions, its leader waits for the other members.
    fn check_order(&self, at: usize) -> Option<Obstacle> {
        let is_strict = |at: usize| {
            self.executor
                .plan
                .cares_about_order(&self.fleet.roles[at].0.service.module)
        };
        let leads = |at: usize, node: &NodeName| self.leaders[at].as_ref() == Some(node) && is_strict(at);
        if !leads(at, self.node) || self.queue.resumed.contains(self.node) {
            return None;
        }
        let (role, group) = &self.fleet.roles[at];
        // Two leaders must not wait for each other.
        let waiting = self.queue.waiting.iter();
        let others = waiting.filter(|other| !(0..self.leaders.len()).any(|at| leads(at, other)));
        let others: NodeSet = others
            .chain(self.gate.away.iter())
            .filter(|it| group.contains(it))
            .cloned()
            .collect();
        let why = format!(
            "it is the leader of {}, so it is handled after {others}",
            role.service.module
        );
        self.refuse(LEADER_FIRST, why).filter(|_| !others.is_empty())
    }
}
