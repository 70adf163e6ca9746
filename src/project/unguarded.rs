//! Systems that the inventory's group names suggest, and whose guards are not loaded.

use super::error::UnguardedSystem;
use super::load::Loaded;
use super::standard::StandardModule;
use crate::diagnostic::{Problems, Spanned};
use crate::inventory::{Inventory, NodeSet};
use crate::library::stdlib_names;
use crate::syntax::{Declaration, ServiceClause, Statement, find_all};

/// The standard modules for which the inventory has a group, each with that group and its nodes.
pub(crate) fn suggested_systems(
    inventory: &Inventory,
) -> impl Iterator<Item = (&'static str, String, &NodeSet)> {
    stdlib_names().filter_map(|module| {
        let script = StandardModule::find(module)?.script();
        let groups = script
            .statements
            .iter()
            .filter_map(|statement| match &statement.node {
                Statement::Declaration(declaration) => match &**declaration {
                    Declaration::Group { name, also, .. } => Some([&name.node].into_iter().chain(also)),
                    _ => None,
                },
                _ => None,
            });
        groups.flatten().find_map(|group| {
            Some((
                module,
                group.clone(),
                inventory.group(group).filter(|it| !it.is_empty())?,
            ))
        })
    })
}

/// Warns at a script's first `reboot`, which takes down whatever runs on a host.
pub(super) fn warn_of_unguarded_systems(loaded: &Loaded, inventory: &Inventory, problems: &mut Problems) {
    let statements = find_all::<Spanned<Statement>>(&loaded.script.script.statements);
    let Some(reboot) = statements
        .iter()
        .find(|it| matches!(it.node, Statement::Reboot(_)))
    else {
        return;
    };
    for (system, group, nodes) in suggested_systems(inventory).filter(|(system, ..)| has_budget(system)) {
        if loaded
            .modules
            .iter()
            .chain([&loaded.script])
            .all(|it| it.name != system)
        {
            problems.push(UnguardedSystem {
                system,
                group,
                nodes: nodes.to_string(),
                at: reboot.span,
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
