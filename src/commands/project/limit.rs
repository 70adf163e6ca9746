use super::ProjectError;
use crate::diagnostic::nearest;
use crate::inventory::{Inventory, NodeName, NodeSet};
use crate::messages;
use crate::run::Without;
use crate::transport::Terminal;

/// Reads a set of nodes that somebody names: nodes and groups, with or without `@`.
///
/// # Errors
///
/// [`ProjectError`] when it is no set, is empty, or names a node that the inventory does not have.
pub fn read_limit(text: &str, inventory: &Inventory) -> Result<NodeSet, ProjectError> {
    let read = inventory.read_set(text, &|group| inventory.named_set(group))?;
    for stranger in &read.strangers {
        if read.nodes.contains(stranger) {
            return Err(unknown_node(stranger, inventory));
        }
        // It may have left the cluster; it may as well be a slip of the hand.
        let why = unknown_node(stranger, inventory);
        Terminal::new(None).tell(&format!("note: `{text}`: {why}, so excluding it has no effect"));
    }
    if read.nodes.is_empty() {
        return Err(ProjectError::Given(format!("`{text}`: this set is empty")));
    }
    Ok(read.nodes)
}

/// Reads each `--without NODES=WHY`. Of two reasons for a node, the first stays.
pub(crate) fn read_without(written: &[String], inventory: &Inventory) -> Result<Vec<Without>, ProjectError> {
    let mut all: Vec<Without> = Vec::new();
    for text in written {
        let (nodes, why) = text.split_once('=').unwrap_or((text, ""));
        if why.trim().is_empty() {
            return Err(ProjectError::Given(format!(
                "--without {nodes}: give a reason, as in --without {nodes}=\"a dead disk\""
            )));
        }
        for node in &read_limit(nodes, inventory)? {
            if all.iter().all(|known| known.node != *node) {
                all.push(Without {
                    node: node.clone(),
                    why: why.trim().to_owned(),
                });
            }
        }
    }
    Ok(all)
}

/// What remains of a limit without these nodes.
pub(crate) fn limit_without(
    limit: Option<NodeSet>,
    without: &NodeSet,
    inventory: &Inventory,
) -> Result<Option<NodeSet>, ProjectError> {
    if without.is_empty() {
        return Ok(limit);
    }
    let all = || inventory.nodes().map(|node| node.name.clone()).collect();
    let remaining = limit.unwrap_or_else(all).difference(without);
    if remaining.is_empty() {
        return Err(ProjectError::Given(format!(
            "--without {without} leaves no host to work on"
        )));
    }
    Ok(Some(remaining))
}

/// The limit of an earlier run without the nodes that have left the inventory since, unless none would remain.
pub(crate) fn limit_of_remaining(text: &str, inventory: &Inventory) -> String {
    let read = inventory.read_set(text, &|group| inventory.named_set(group)).ok();
    let read = read.filter(|it| !it.strangers.is_empty());
    let remaining = read.map(|it| it.nodes.difference(&it.strangers));
    let remaining = remaining.filter(|it| !it.is_empty());
    remaining.map_or_else(|| text.to_owned(), |it| it.to_string())
}

/// Says that a node is not in the inventory, and which was meant.
pub(super) fn unknown_node(name: &NodeName, inventory: &Inventory) -> ProjectError {
    let known = inventory
        .nodes()
        .map(|node| node.name.as_str())
        .chain(inventory.group_names());
    let help = nearest(name.as_str(), known).map(|known| format!("; {}", messages::did_you_mean(&known)));
    let cluster = &inventory.name;
    ProjectError::Given(format!(
        "cluster {cluster} has no node `{name}`{}",
        help.unwrap_or_default()
    ))
}
