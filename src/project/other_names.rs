use std::sync::Arc;

use crate::check::Module;
use crate::inventory::{Inventory, NodeSet};
use crate::syntax::{Declaration, Statement};

/// Gives the groups that modules need, and that the inventory calls otherwise, the modules' names: those of widespread
/// Ansible playbooks stand behind `also`. A group that a script maps by `with` keeps that meaning alone.
pub(super) fn add_other_names(inventory: &mut Arc<Inventory>, modules: &[Module]) {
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
