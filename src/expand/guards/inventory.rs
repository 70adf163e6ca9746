use super::encode::write_names;
use crate::expand::awk_string;
use crate::inventory::{Inventory, NodeName, OUTSIDE_LIMIT};

/// The awk function `load_inventory`, which fills the tables that `find_node`, `group` and
/// their like look into.
///
/// `node_index` has the node for everything that a node is called by, `node_whole` marks its
/// full names and aliases, `node_value` has what is known of a node under a name that
/// `known_variable` has, and `group_nodes` the nodes of each group.
///
/// This has all variables but the secret ones. A script takes only those that it reads.
pub fn inventory_tables(inventory: &Inventory) -> String {
    let names: Vec<&str> = inventory.variable_names().collect();
    tables_with(inventory, &names, |name, text, _| {
        (!inventory.secrets().is_secret(name, text)).then(|| awk_string(text))
    })
}

/// The same with these variables; `code` gives the awk code for a name, its text and its node.
pub(crate) fn tables_with(
    inventory: &Inventory,
    variables: &[&str],
    mut code: impl FnMut(&str, &str, &NodeName) -> Option<String>,
) -> String {
    let mut lines = vec![
        "# Fills the tables of nodes and groups.".to_owned(),
        "function load_inventory() {".to_owned(),
    ];
    let mut set = |table: &str, key: &str, code: String| {
        lines.push(format!("    {table}[{key}] = {code}"));
    };
    for (called, node) in inventory.known_names() {
        set("node_index", &awk_string(called), awk_string(node.name.as_str()));
    }
    for node in inventory.nodes() {
        for called in std::iter::once(node.name.as_str()).chain(node.aliases.iter().map(String::as_str)) {
            set("node_whole", &awk_string(called), awk_string("1"));
        }
        for name in variables {
            let text = inventory.variable(&node.name, name);
            if let Some(code) = text.and_then(|text| code(name, text, &node.name)) {
                let key = format!("{}, {}", awk_string(node.name.as_str()), awk_string(name));
                set("node_value", &key, code);
            }
        }
    }
    for name in variables {
        set("known_variable", &awk_string(name), awk_string("1"));
    }
    for name in inventory
        .group_names()
        .chain(inventory.is_limited().then_some(OUTSIDE_LIMIT))
    {
        let nodes = inventory.group(name).map(write_names).unwrap_or_default();
        set("group_nodes", &awk_string(name), awk_string(&nodes));
    }
    lines.push("}\n".to_owned());
    lines.join("\n")
}
