//! An inventory in parts, so that an expanded script can name the part that has changed.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::{Value, json};

use super::describe::{Audience, describe_node_variables};
use super::{Inventory, Node};

/// Everything in an inventory that decides what a run does. Secrets are masked: they may be rotated, and a checksum
/// of a weak one would reveal it.
pub fn describe_parts(inventory: &Inventory) -> [(&'static str, String); 5] {
    let hosts = Vec::from_iter(inventory.nodes().map(|node| describe_host(inventory, node)));
    let groups = BTreeMap::from_iter(inventory.groups().map(|(name, nodes)| (name, nodes.to_string())));
    let of_nodes = describe_node_variables(inventory, Audience::Person);
    let services = Vec::from_iter(inventory.installation.services.iter().map(ToString::to_string));
    let parts = [
        ("hosts", json!(hosts)),
        ("groups", json!(groups)),
        (
            "variables",
            json!([shown(inventory, &inventory.variables), of_nodes]),
        ),
        ("services", json!(services)),
        ("settings", describe_settings(inventory)),
    ];
    parts.map(|(name, part)| (name, inventory.secrets().masked(part.to_string())))
}

fn describe_host(inventory: &Inventory, node: &Node) -> Value {
    let login = &node.login;
    json!([
        node.name,
        node.address,
        node.aliases,
        shown(inventory, &node.environment),
        login.port,
        login.user,
        login.identity.as_deref().map(file_name),
        login.arguments,
        login.is_local,
    ])
}

fn describe_settings(inventory: &Inventory) -> Value {
    let (ssh, lock) = (&inventory.ssh, &inventory.lock);
    let mut installation = inventory.installation.clone();
    installation.services.clear();
    json!([
        inventory.name,
        inventory.system,
        inventory.notify,
        installation.describe(),
        installation.root_for_modules.to_string(),
        installation.ignored,
        installation.reboot_limit,
        ssh.is_openssh_forced,
        ssh.config.as_deref().map(file_name),
        ssh.connect_limit,
        ssh.alive_interval,
        lock.etcd,
        lock.prefix,
        lock.lease,
    ])
}

fn shown(inventory: &Inventory, values: &BTreeMap<String, String>) -> Value {
    let secrets = inventory.secrets();
    Value::from_iter(
        values
            .iter()
            .map(|(name, text)| (name, secrets.shown(name, text))),
    )
}

/// A path is relative to the inventory or to a home folder, so it differs from one operator to the next.
fn file_name(path: &str) -> Option<&str> {
    Path::new(path).file_name()?.to_str()
}
