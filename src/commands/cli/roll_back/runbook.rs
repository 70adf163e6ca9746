//! Turns the records of the hosts into a runbook. Its restarts are written out, so that they get their budgets and drains as in any other.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::check::FactDefinition;
use crate::cli::exit::Stop;
use crate::driver::{Actor, KeptChanges};
use crate::inventory::{NodeName, NodeSet};
use crate::library::{RollbackBlock, RollbackRestart, RollbackRunbook};
use crate::project::Project;
use crate::run::{COMMANDS_STAY, ROLL_BACK_TITLE};
use crate::shell::NamedOrder;

pub(super) struct Rollback<'r> {
    pub kept: &'r BTreeMap<NodeName, KeptChanges>,
    /// The hosts that miss the rollback.
    pub without: NodeSet,
    pub has_commands: bool,
}

impl Rollback<'_> {
    pub fn write(&self, mut project: Project) -> Result<String, Stop> {
        project.load_systems()?;
        let has_become = project.inventory().installation.uses_root();
        let actors: BTreeSet<Actor> = self.kept.values().flat_map(actors_of).collect();
        let leaders = self.find_leaders(&project);
        let orders = self.kept.values().flat_map(|kept| &kept.orders);
        let statements = orders.filter(|order| order.manager == NamedOrder::STATEMENT);
        let names = statements.flat_map(|order| order.units.first()).chain(&leaders);
        let modules = names.filter_map(|name| Some(name.split_once('.')?.0.to_owned()));
        let runbook = RollbackRunbook {
            title: ROLL_BACK_TITLE,
            question: self.has_commands.then_some(COMMANDS_STAY),
            without: self.without.clone(),
            modules: modules.collect(),
            leaders,
            blocks: actors.iter().map(|actor| self.block(actor, has_become)).collect(),
        };
        Ok(runbook.write())
    }

    fn hosts(&self, is_meant: impl Fn(&KeptChanges) -> bool) -> NodeSet {
        let meant = self.kept.iter().filter(|(_, kept)| is_meant(kept));
        meant.map(|(host, _)| host.clone()).collect()
    }

    fn block(&self, actor: &Actor, has_become: bool) -> RollbackBlock {
        let is_last = |kept: &KeptChanges| actors_of(kept).last() == Some(actor);
        let mut orders: Vec<(&NamedOrder, NodeSet)> = Vec::new();
        for (host, kept) in self.kept.iter().filter(|(_, kept)| is_last(kept)) {
            for order in repeated_orders(kept) {
                if let Some((_, hosts)) = orders.iter_mut().find(|(known, _)| *known == order) {
                    hosts.insert(host.clone());
                    continue;
                }
                let hosts = [host.clone()].into_iter().collect();
                // systemd must have read its files before any restart.
                let place = if order.units.is_empty() { 0 } else { orders.len() };
                orders.insert(place, (order, hosts));
            }
        }
        let lacks_root =
            *actor == Actor::Login && !has_become && !self.kept.values().all(|kept| kept.logs_in_as_root);
        let write_restart = |(order, hosts): (&NamedOrder, NodeSet)| RollbackRestart {
            statement: write_statement(order, actor, order.as_root && lacks_root),
            words: order
                .command()
                .unwrap_or_else(|| write_statement(order, actor, false)),
            hosts,
        };
        RollbackBlock {
            account: match actor {
                Actor::Login => None,
                Actor::User(name) => Some(name.clone()),
                Actor::Root => Some("root".to_owned()),
            },
            hosts: self.hosts(|kept| actors_of(kept).contains(actor)),
            with_paths: self.hosts(|kept| kept.actors.contains(actor)),
            with_packages: self.hosts(|kept| kept.has_packages && is_last(kept)),
            restarts: orders.into_iter().map(write_restart).collect(),
        }
    }

    /// The facts that name the leaders of the systems on these hosts.
    fn find_leaders(&self, project: &Project) -> BTreeSet<String> {
        let Some(program) = project.program() else {
            return BTreeSet::new();
        };
        let restarted = self.hosts(|kept| !kept.orders.is_empty());
        let is_shared = |group: &NodeSet| group.intersection(&restarted).len() > 1;
        let services = program.guarded_services();
        let services =
            services.filter(|service| project.inventory().group(&service.group).is_some_and(is_shared));
        let known = services.filter(|service| !program.suggested.contains(&service.module));
        let facts = known.filter_map(|service| program.leader_fact(&service.module));
        let name = |fact: &Arc<FactDefinition>| {
            if program.is_declared(&fact.module) {
                fact.name.clone()
            } else {
                fact.qualified_name()
            }
        };
        facts.map(name).collect()
    }
}

/// Packages alone are root's work.
fn actors_of(kept: &KeptChanges) -> Vec<Actor> {
    match (kept.actors.is_empty(), kept.logs_in_as_root) {
        (false, _) => kept.actors.clone(),
        (true, true) => vec![Actor::Login],
        (true, false) => vec![Actor::Root],
    }
}

/// A restart makes a reload of the same units needless.
fn repeated_orders(kept: &KeptChanges) -> impl Iterator<Item = &NamedOrder> {
    let is_covered = |reload: &NamedOrder| {
        let mut restarts = kept.orders.iter().filter(|order| !order.is_reload);
        reload.is_reload && restarts.any(|restart| restart.units == reload.units)
    };
    kept.orders.iter().filter(move |order| !is_covered(order))
}

fn write_statement(order: &NamedOrder, actor: &Actor, needs_sudo: bool) -> String {
    let units = order.units.join(" ");
    let Some(command) = order.command() else {
        return format!("restart {units}");
    };
    let sudo = if needs_sudo { "sudo " } else { "" };
    let as_root = if matches!(actor, Actor::User(_)) {
        " as-root=yes"
    } else {
        ""
    };
    let run = |command: &str| format!("run \"{sudo}{command}\"{as_root}");
    if !order.is_reload || order.manager != "systemctl" || units.is_empty() {
        return run(&command);
    }
    // The change may have ended the unit, and systemd reloads none that has ended.
    format!(
        "if succeeds \"systemctl is-active --quiet {units}\" no=[3 4] < {} > else < {} >",
        run(&command),
        run(&format!("systemctl restart {units}"))
    )
}
