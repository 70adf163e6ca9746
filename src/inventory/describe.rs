//! An inventory as text for people and as JSON for programs.

use std::collections::BTreeMap;

use super::{ALL_NODES, Inventory, NodeName, NodeSet};

/// The words in the name of a variable that is a secret.
const SECRET_WORDS: [&str; 6] = ["pass", "secret", "token", "key", "credential", "private"];

fn is_secret(name: &str) -> bool {
    let name = name.to_lowercase();
    SECRET_WORDS.iter().any(|word| name.contains(word))
}

/// Draws an inventory as text: its groups with their counts, and the variables by value.
pub fn describe_inventory(inventory: &Inventory) -> String {
    describe(inventory, |_| false)
}

/// The same for a journal, without the values of variables whose names suggest a secret.
pub(crate) fn describe_without_secrets(inventory: &Inventory) -> String {
    describe(inventory, is_secret)
}

/// Whether a journal's description is still true. Earlier versions also stored the further lines of a long secret.
pub(crate) fn matches_stored(inventory: &Inventory, described: &str, stored: &str) -> bool {
    let of_nodes = inventory.nodes().flat_map(|node| &node.variables);
    let mut variables = of_nodes.chain(&inventory.variables);
    let (mut lines, mut old_lines) = (described.lines(), stored.lines());
    described == stored
        || (variables.any(|(name, value)| value.contains('\n') && is_secret(name))
            && lines.all(|line| line == HIDDEN || old_lines.any(|old| old == line)))
}

const HIDDEN: &str = "  ***";

fn describe(inventory: &Inventory, hides: fn(&str) -> bool) -> String {
    let mut lines = vec![format!("cluster {}", inventory.name)];
    if let Some(system) = &inventory.system {
        lines.push(format!("system {system}"));
    }
    if !inventory.variables.is_empty() {
        lines.push("constants".to_owned());
        let constants = inventory.variables.iter();
        lines.extend(
            constants.map(|(name, value)| format!("  {name} = {}", if hides(name) { "***" } else { value })),
        );
    }
    lines.push("groups".to_owned());
    let width = inventory.group_names().map(str::len).max().unwrap_or(0);
    for (name, nodes) in &inventory.groups {
        let line = format!("  {name:width$}  {:>3}  {nodes}", nodes.len());
        lines.push(line.trim_end().to_owned());
    }
    for name in inventory.variable_names() {
        lines.push(format!("{name} of a node"));
        let mut values: BTreeMap<&str, Vec<NodeName>> = BTreeMap::new();
        for node in inventory.nodes() {
            if let Some(value) = node.variables.get(name) {
                values.entry(value).or_default().push(node.name.clone());
            }
        }
        let width = values.keys().map(|value| value.len()).max().unwrap_or(0);
        // Formatting panics on a greater width.
        let width = width.min(u16::MAX.into());
        for (value, nodes) in values {
            let nodes: NodeSet = nodes.into_iter().collect();
            lines.push(match value.split_once(" = ") {
                _ if hides(name) => HIDDEN.to_owned(),
                Some((key, _)) if hides(key) => format!("  {key} = ***"),
                _ => format!("  {value:width$}  {:>3}  {nodes}", nodes.len()),
            });
        }
    }
    lines.join("\n") + "\n" + &inventory.installation.describe()
}

/// Writes an inventory as JSON for other programs: `{"groups": {GROUP: [NODE]}, "hosts": {NODE: {"address",
/// "port", "user", "key", "connection"}}}`.
///
/// `all` has every node and `ungrouped` those in no group, unless the inventory says otherwise.
/// `address` is the node's name when no other is known; `port`, a number, `user` and `key` are null
/// when the configuration of `ssh` decides.
pub fn write_inventory(inventory: &Inventory) -> String {
    let mut whole = inventory_as_json(inventory);
    for node in inventory.nodes() {
        let host = &mut whole["hosts"][node.name.as_str()];
        host["key"] = node.login.identity.clone().into();
        host["connection"] = if node.login.is_local { "local" } else { "ssh" }.into();
    }
    format!("{whole:#}\n")
}

/// Writes an inventory as journals keep it, to see whether it has changed; so this never changes.
pub fn write_kept_inventory(inventory: &Inventory) -> String {
    format!("{:#}\n", inventory_as_json(inventory))
}

fn inventory_as_json(inventory: &Inventory) -> serde_json::Value {
    let names = |set: &NodeSet| -> Vec<String> { set.iter().map(ToString::to_string).collect() };
    let all = inventory.groups.get(ALL_NODES).cloned().unwrap_or_default();
    let own = inventory.groups.iter().filter(|(name, _)| *name != ALL_NODES);
    let mut groups: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    let mut rest = all.clone();
    for (name, set) in own {
        groups.insert(name, names(set));
        if name != "all" {
            rest = rest.difference(set);
        }
    }
    groups.entry("all").or_insert_with(|| names(&all));
    groups.entry("ungrouped").or_insert_with(|| names(&rest));
    let hosts = inventory.nodes.iter().map(|node| {
        let host = serde_json::json!({
            "address": node.address.as_deref().unwrap_or(node.name.as_str()),
            "port": node.login.port,
            "user": node.login.user,
        });
        (node.name.to_string(), host)
    });
    let hosts: serde_json::Map<String, serde_json::Value> = hosts.collect();
    serde_json::json!({"groups": groups, "hosts": hosts})
}
