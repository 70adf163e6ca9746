//! The pace of a concurrent `on` whose effect only the run can tell; see `watch/commands.rs`.
//!
//! One host of each group goes before the others of that group. If the block restarts something, at most half of each
//! group works at once, and one host of each pool.
//!
//! Hosts whose members are stopped go before all others. The command may start them, and a canary beside them could cost
//! the quorum.

use futures_util::stream::{self, StreamExt};

use crate::inventory::{NodeName, NodeSet};
use crate::journal::EventKind;
use crate::plan::OnStep;
use crate::run::execution_context::ExecutionContext;
use crate::run::executor::Executor;
use crate::run::watch::{Trial, Watch};
use crate::syntax::CommandCall;

struct Group {
    hosts: NodeSet,
    /// How many of them may run a restart at once.
    room: usize,
    /// Whether the block is known beforehand to take them down.
    is_paced: bool,
}

pub(super) struct Canaries<'a> {
    watch: Watch<'a>,
    /// Passed by a host that has finished its block, and changed something.
    block: Trial,
    /// Passed by one that has also tried the commands.
    safe_block: Trial,
    commands: Vec<&'a CommandCall>,
    groups: Vec<Group>,
    cold: NodeSet,
}

impl<'a> Canaries<'a> {
    /// `None` if these hosts need none. `all` are the hosts of the `on`, of which some are `done`.
    pub async fn of(
        run: &'a Executor<'_>,
        context: &ExecutionContext,
        (on, width): (&'a OnStep, usize),
        (all, batch, done): (&NodeSet, &NodeSet, &NodeSet),
    ) -> Option<Canaries<'a>> {
        if context.outage.is_some() || context.is_hook {
            return None;
        }
        let mut canaries = Canaries {
            watch: run.watch(),
            block: Trial::Block(context.path.clone()),
            safe_block: Trial::SafeBlock(context.path.clone()),
            commands: Vec::new(),
            groups: Vec::new(),
            cold: NodeSet::default(),
        };
        canaries.add_watched_groups(run, context, on, (all, batch)).await;
        let paced = on.paced_hosts(run.plan, context.span).intersection(batch);
        let out = run.gate().absent().counted();
        let mut excess = Vec::new();
        for (name, group) in run.plan.inventory.groups() {
            let hosts = group.intersection(&paced);
            let room = room_in(group, &out);
            if hosts.len().min(width) > room {
                excess.push((room, name));
                canaries.groups.push(Group {
                    hosts: group.intersection(all),
                    room,
                    is_paced: true,
                });
            }
        }
        if let Some((room, name)) = excess.into_iter().min().filter(|_| done.len() < 2) {
            run.record(EventKind::Note {
                place: context.place(),
                text: format!(
                    "this would take more than half of `{name}` down at once, so one host goes \
                    first, and then at most {room} at a time"
                ),
            });
        }
        canaries.groups.retain(|it| it.hosts.len() > 1);
        if canaries.groups.is_empty() && canaries.cold.is_empty() {
            return None;
        }
        // A retry of the `on` has new canaries.
        let is_own = |trial: &Trial| [&canaries.block, &canaries.safe_block].contains(&trial);
        run.watch().records().passes.forget(is_own);
        done.iter().for_each(|node| canaries.note_done(node));
        Some(canaries)
    }

    async fn add_watched_groups(
        &mut self,
        run: &'a Executor<'_>,
        context: &ExecutionContext,
        on: &'a OnStep,
        (all, batch): (&NodeSet, &NodeSet),
    ) {
        let among = |groups: Vec<&NodeSet>| {
            groups
                .into_iter()
                .fold(NodeSet::default(), NodeSet::with_all)
                .intersection(all)
        };
        let mut watched = among(run.plan.watched_groups());
        if let Some(first) = batch.iter().find(|it| watched.contains(it)) {
            self.commands = self.watch.commands(context, on, first);
        }
        if self.commands.is_empty() {
            watched = among(on.checked_groups(run.plan));
        }
        let due = batch.intersection(&watched);
        if run.is_dry_run() || due.is_empty() {
            return;
        }
        self.cold = find_cold(run, context, &due).await;
        self.watch.read_ahead(context, on, &due).await;
        watched = watched.difference(&self.cold);
        let mut add = |hosts: &NodeSet, room: usize| {
            self.groups.push(Group {
                hosts: hosts.intersection(&watched),
                room,
                is_paced: false,
            });
        };
        let out = run.gate().absent().counted();
        add(all, room_in(all, &out));
        for (_, hosts) in run.plan.inventory.groups() {
            add(hosts, room_in(hosts, &out));
        }
        for service in run.plan.program.guarded_services() {
            if run.plan.program.is_pool_membership(service) {
                add(&run.group_of(service), 1);
            }
        }
    }

    pub fn goes_first(&self, node: &NodeName) -> bool {
        self.cold.contains(node)
    }

    pub fn admits(&self, node: &NodeName, busy: &NodeSet) -> bool {
        if !self.cold.contains(node) && busy.iter().any(|it| self.cold.contains(it)) {
            return false;
        }
        let restarts = self.watch.any_restarts(&self.commands);
        self.groups
            .iter()
            .filter(|it| it.hosts.contains(node))
            .all(|group| {
                let trial = if group.is_paced {
                    &self.block
                } else {
                    &self.safe_block
                };
                let is_proven = self
                    .watch
                    .records()
                    .passes
                    .by_any(trial, |other| group.hosts.contains(other));
                if is_proven && !restarts && !group.is_paced {
                    return true;
                }
                let room = if is_proven { group.room } else { 1 };
                busy.iter().filter(|it| group.hosts.contains(it)).count() < room
            })
    }

    pub fn note_done(&self, node: &NodeName) {
        if self.watch.recall(node, |record| record.is_unchanged) {
            return;
        }
        self.watch.records().passes.add(self.block.clone(), node);
        if self.watch.is_proof(node, &self.commands) {
            self.watch.records().passes.add(self.safe_block.clone(), node);
        }
    }
}

/// How many hosts of a group may go at once: half of it, less those that are out, but at least one.
pub(super) fn room_in(group: &NodeSet, out: &NodeSet) -> usize {
    (group.len() / 2)
        .saturating_sub(out.intersection(group).len())
        .max(1)
}

async fn find_cold(run: &Executor<'_>, context: &ExecutionContext, hosts: &NodeSet) -> NodeSet {
    let answers = stream::iter(hosts).map(async |it| is_cold(run, context, it).await.then(|| it.clone()));
    let cold: Vec<_> = answers.buffered(run.fan_out()).collect().await;
    cold.into_iter().flatten().collect()
}

/// Whether the services that modules know on this host are all stopped. They may only be able to start together.
async fn is_cold(run: &Executor<'_>, context: &ExecutionContext, node: &NodeName) -> bool {
    let mut services = run.roles_of(node);
    services
        .retain(|it| it.service.is_observable() && !run.plan.program.suggested.contains(&it.service.module));
    if services.is_empty() {
        return false;
    }
    let mut there = context.catching().further(&format!("the services of {node}"));
    there.frame.place = crate::evaluate::ExecutionTarget::Node(node.clone());
    run.gate()
        .at_risk(&there, node, services)
        .await
        .is_ok_and(|it| it.is_empty())
}
