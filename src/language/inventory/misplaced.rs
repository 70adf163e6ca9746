//! Finds the name of a system at a place, or under a key, where it has no effect.

use std::collections::BTreeSet;

use super::Inventory;
use super::variables::Assigned;
use crate::diagnostic::nearest;

const KEY: &str = "quorate_system";

/// Each such key with its value. A key `system` may mean something else, so it counts only if its value `is_module`.
pub fn misplaced_systems(inventory: &Inventory, is_module: impl Fn(&str) -> bool) -> BTreeSet<(&str, &str)> {
    let mut given = Vec::new();
    for layer in &inventory.layers.layers {
        given.extend(layer.system.as_deref().map(|it| (KEY, it)));
        for (key, value) in &layer.values {
            if let Assigned::Text(text) = value {
                given.push((key.as_str(), text.as_str()));
            }
        }
    }
    let environment = inventory.nodes.iter().take(1).flat_map(|it| &it.environment);
    for (key, value) in inventory.variables.iter().chain(environment) {
        given.push((key, value));
    }
    // Below `[groups]`, `system = "etcd"` makes a group with one host.
    for (group, nodes) in inventory.groups.iter().filter(|(_, nodes)| nodes.len() == 1) {
        given.extend(nodes.first().map(|it| (group.as_str(), it.as_str())));
    }
    given.retain(|(key, value)| {
        let key = key.to_lowercase().replace('-', "_");
        if key.starts_with("quo") {
            return key != super::LOCK_GROUP
                && (nearest(&key, [KEY]).is_some() || key == KEY || is_module(value));
        }
        ["system", "systems"].contains(&key.as_str()) && is_module(value)
    });
    given.into_iter().collect()
}
