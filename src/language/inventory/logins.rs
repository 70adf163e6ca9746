//! What an Ansible project says about logins, beside the variables of a connection.

use super::{Inventory, NodeName, TypedView};

pub(super) const BECOME_PASSWORD: [&str; 4] = [
    "ansible_become_password",
    "ansible_become_pass",
    "ansible_sudo_password",
    "ansible_sudo_pass",
];
const LOGIN_PASSWORD: [&str; 3] = ["ansible_password", "ansible_ssh_pass", "ansible_ssh_password"];

pub fn become_password<'a>(inventory: &'a Inventory, node: &NodeName) -> Option<&'a str> {
    inventory.layers.unreadable(node, &BECOME_PASSWORD)
}

/// What Ansible would use to log in to a node and to become root there, and quorate does not.
pub fn ignored_for_login(inventory: &Inventory, node: &NodeName) -> Vec<String> {
    let mut names = LOGIN_PASSWORD.to_vec();
    if become_password(inventory, node).is_none() {
        names.extend(BECOME_PASSWORD);
    }
    names.retain(|name| TypedView(inventory).variable(node, name).is_some());
    let settings = inventory
        .ansible
        .ignored
        .iter()
        .filter(|_| inventory.is_from_ansible());
    settings
        .cloned()
        .chain(names.into_iter().map(|name| format!("`{name}`")))
        .collect()
}
