//! What an Ansible project says about logins, beside the variables of a connection.

use std::collections::HashSet;

use super::variables::UNREAD_VAULT;
use super::{Inventory, Login, NodeName, TypedView};

const BECOME_PASSWORD: [&str; 4] = [
    "ansible_become_password",
    "ansible_become_pass",
    "ansible_sudo_password",
    "ansible_sudo_pass",
];
const LOGIN_PASSWORD: [&str; 3] = ["ansible_password", "ansible_ssh_pass", "ansible_ssh_password"];

/// `ignored` names the other settings of the file that has these defaults.
pub(crate) fn use_ansible_defaults(inventory: &mut Inventory, defaults: &Login, ignored: Vec<String>) {
    let hosts: HashSet<&NodeName> = inventory.layers.listed.values().flatten().collect();
    for node in inventory.nodes.iter_mut().filter(|it| hosts.contains(&it.name)) {
        let login = &mut node.login;
        login.port = login.port.or(defaults.port);
        login.user = login.user.take().or(defaults.user.clone());
        login.identity = login.identity.take().or(defaults.identity.clone());
    }
    inventory.ignored_settings = ignored;
}

pub(crate) fn become_password<'a>(inventory: &'a Inventory, node: &NodeName) -> Option<&'a str> {
    inventory.layers.unreadable(node, &BECOME_PASSWORD)
}

/// What Ansible would use to log in to a node and to become root there, and quorate does not.
pub(crate) fn ignored_for_login(inventory: &Inventory, node: &NodeName) -> Vec<String> {
    let mut names = LOGIN_PASSWORD.to_vec();
    if become_password(inventory, node).is_none() {
        names.extend(BECOME_PASSWORD);
    }
    names.retain(|it| TypedView(inventory).variable(node, it).is_some());
    let vault = inventory
        .layers
        .unreadable(node, &[UNREAD_VAULT])
        .map(|it| format!("the encrypted {it}"));
    let names = names.into_iter().map(|it| format!("`{it}`"));
    inventory
        .ignored_settings
        .iter()
        .cloned()
        .chain(names)
        .chain(vault)
        .collect()
}
