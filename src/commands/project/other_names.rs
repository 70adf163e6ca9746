use std::sync::Arc;

use super::load::Implied;
use super::unguarded::warn_of_unguarded_systems;
use crate::check::Module;
use crate::diagnostic::Problems;
use crate::inventory::{Inventory, NodeSet};
use crate::syntax::{Declaration, Statement};

/// Completes an inventory with the groups that the loaded modules add. Runbooks, the prompt and commands such as `on` all
/// come through here, so that they see one cluster.
pub(crate) fn complete_cluster(
    inventory: &mut Arc<Inventory>,
    implied: &[Implied],
    (modules, script): (&[Module], &Module),
    problems: &mut Problems,
) {
    let is_suggested = implied.iter().any(|it| matches!(it, Implied::Suggested(_)));
    if is_suggested && !inventory.installation.has_suggested_systems {
        Arc::make_mut(inventory).installation.has_suggested_systems = true;
    }
    add_other_names(inventory, modules);
    warn_of_unguarded_systems(modules, script, inventory, problems);
}

/// Gives the groups that modules need, and that the inventory calls otherwise, the modules' names: those of widespread
/// Ansible playbooks stand behind `also`. A group that a script maps by `with` keeps that meaning alone.
fn add_other_names(inventory: &mut Arc<Inventory>, modules: &[Module]) {
    for module in modules {
        for statement in &module.script.statements {
            let Statement::Declaration(declaration) = &statement.node else {
                continue;
            };
            let Declaration::Group { name, also, .. } = &**declaration else {
                continue;
            };
            if inventory.group(&name.node).is_some() || module.with.contains_key(&name.node) {
                continue;
            }
            if let Some(nodes) = also.iter().find_map(|other| union_of(inventory, other)) {
                Arc::make_mut(inventory).add_group(&name.node, nodes);
            }
        }
    }
}

/// The nodes of a group, or of several as in `control+workers`, if the inventory has all of them.
fn union_of(inventory: &Inventory, groups: &str) -> Option<NodeSet> {
    groups.split('+').try_fold(NodeSet::default(), |all, group| {
        Some(all.with_all(inventory.group(group)?))
    })
}
