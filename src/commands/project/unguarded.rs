//! Systems that the inventory's group names suggest.

use super::error::{MisplacedSystem, UnguardedSystem};
use super::standard::StandardModule;
use crate::check::Module;
use crate::diagnostic::{Problems, Spanned};
use crate::inventory::{Inventory, NodeSet, misplaced_systems};
use crate::library::{stdlib, stdlib_names};
use crate::syntax::{Declaration, ServiceClause, Statement, find_all, parse_script};

/// The standard modules for which the inventory has a group, each with that group and its nodes.
pub(crate) fn suggested_systems(
    inventory: &Inventory,
) -> impl Iterator<Item = (&'static str, String, &NodeSet)> {
    stdlib_names().filter_map(|module| {
        let groups = groups_of(module);
        let is_complete = has_all(inventory, &groups);
        groups.into_iter().flatten().find_map(|group| {
            let nodes = inventory.group(&group).filter(|it| !it.is_empty())?;
            // A table on `pool_nodes` explains that group, so it is no sign of HAProxy.
            let is_of_table = inventory
                .installation
                .services
                .iter()
                .any(|table| table.group == group);
            (is_complete || !is_of_table).then_some((module, group, nodes))
        })
    })
}

/// The suggested systems that a run can try to measure: the inventory has all their groups, and a host in them.
pub(super) fn measurable_systems(inventory: &Inventory) -> impl Iterator<Item = &'static str> {
    suggested_systems(inventory)
        .map(|(module, ..)| module)
        .filter(|module| !inventory.is_simulated && has_all(inventory, &groups_of(module)))
}

fn has_all(inventory: &Inventory, groups: &[Vec<String>]) -> bool {
    groups
        .iter()
        .all(|names| names.iter().any(|name| inventory.group(name).is_some()))
}

/// The names of each group of a standard module. Every start needs them, so only these lines are parsed.
fn groups_of(module: &str) -> Vec<Vec<String>> {
    let lines = stdlib(module).unwrap_or_default().split_inclusive('\n');
    let text: String = lines.filter(|line| line.starts_with("group ")).collect();
    let statements = parse_script(&text, 0, &mut Problems::new()).statements;
    let groups = statements
        .into_iter()
        .filter_map(|statement| match statement.node {
            Statement::Declaration(declaration) => match *declaration {
                Declaration::Group { name, also, .. } => Some([name.node].into_iter().chain(also).collect()),
                _ => None,
            },
            _ => None,
        });
    groups.collect()
}

/// Warns at a script's first `reboot`, which takes down whatever runs on a host.
pub(super) fn warn_of_unguarded_systems(
    modules: &[Module],
    script: &Module,
    inventory: &Inventory,
    problems: &mut Problems,
) {
    let statements = find_all::<Spanned<Statement>>(&script.script.statements);
    let Some(reboot) = statements
        .iter()
        .find(|it| matches!(it.node, Statement::Reboot(_)))
    else {
        return;
    };
    for (system, group, nodes) in suggested_systems(inventory).filter(|(system, ..)| has_budget(system)) {
        if modules.iter().chain([script]).all(|it| it.name != system) {
            problems.push(UnguardedSystem {
                system,
                group,
                nodes: nodes.to_string(),
                at: reboot.span,
            });
        }
    }
}

/// Warns of each system that is named where that has no effect, unless its module is loaded anyway.
pub(super) fn warn_of_misplaced_systems(modules: &[Module], inventory: &Inventory, problems: &mut Problems) {
    let variable = std::env::var("QUORATE_SYSTEM").unwrap_or_default();
    let mut found = misplaced_systems(inventory, |it| stdlib(it).is_some());
    if !variable.is_empty() {
        found.insert(("$QUORATE_SYSTEM", &variable));
    }
    for (key, system) in found {
        let is_named = inventory.system.as_deref() == Some(system)
            || inventory.installation.systems.contains_key(system);
        // A group's name loads a module too, but that only guesses.
        let is_used =
            !inventory.installation.has_suggested_systems && modules.iter().any(|it| it.name == system);
        if !is_named && !is_used {
            problems.push(MisplacedSystem {
                key: key.to_owned(),
                system: inventory.secrets().masked(system.to_owned()),
            });
        }
    }
}

fn has_budget(module: &str) -> bool {
    StandardModule::find(module).is_some_and(|module| {
        find_all::<ServiceClause>(&module.script().statements)
            .iter()
            .any(|it| matches!(it, ServiceClause::MayLose { .. }))
    })
}
