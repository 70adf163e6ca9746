use std::collections::BTreeMap;

use super::ini::split_words;
use crate::inventory::read::tree::{Kind, Tree};
use crate::inventory::{InventoryError, Node};

/// Ways of connecting that are ssh.
const SSH: [&str; 5] = ["ssh", "smart", "ansible.builtin.ssh", "paramiko", "paramiko_ssh"];

/// The variables that say how a host is reached.
pub(super) const CONNECTION: [&str; 12] = [
    "ansible_connection",
    "ansible_host",
    "ansible_ssh_host",
    "ansible_port",
    "ansible_ssh_port",
    "ansible_user",
    "ansible_ssh_user",
    "ansible_private_key_file",
    "ansible_ssh_private_key_file",
    "ansible_ssh_args",
    "ansible_ssh_common_args",
    "ansible_ssh_extra_args",
];

/// Reads from a host's variables how it is reached.
///
/// # Errors
///
/// [`InventoryError::Refused`] for a variable that is not of its kind. One that has no value, or another way
/// than ssh or this machine itself, is the host's [`refusal`](crate::inventory::Login::refusal).
///
/// # Source
///
/// The options of Ansible's connection plugin `ssh`: of two names for one thing the later one
/// in its documentation wins.
pub(super) fn read_connection(node: &mut Node, known: &BTreeMap<&str, &Tree>) -> Result<(), InventoryError> {
    let host = node.name.to_string();
    // A host that no runbook uses costs nobody the others.
    let unreadable = CONNECTION.iter().find_map(|name| {
        let value = known.get(name)?;
        Some(format!("its `{name}` is {}", value.unreadable()?))
    });
    if unreadable.is_some() {
        node.login.refusal = unreadable;
        return Ok(());
    }
    // The last that is there.
    let find = |names: &[&'static str]| {
        let found = names
            .iter()
            .rev()
            .find_map(|name| Some((*name, *known.get(name)?)));
        found.filter(|(_, value)| !matches!(value.kind, Kind::Null))
    };
    let read = |names: &[&'static str]| -> Result<Option<(String, &Tree)>, InventoryError> {
        let Some((name, value)) = find(names) else {
            return Ok(None);
        };
        let text = read_text(name, &host, value)?;
        // Ansible takes an empty value for none.
        Ok((!text.is_empty()).then_some((text, value)))
    };
    if let Some((text, _)) = read(&["ansible_connection"])? {
        match text.as_str() {
            "local" | "ansible.builtin.local" => node.login.is_local = true,
            known if SSH.contains(&known) => {}
            other => {
                let why = format!(
                    "its connection type is `{other}`; quorate supports only `ssh` and `local` connections"
                );
                node.login.refusal = Some(why);
                return Ok(());
            }
        }
    }
    if let Some((text, value)) = read(&["ansible_host", "ansible_ssh_host"])? {
        let is_odd = |letter: char| letter.is_whitespace() || letter.is_control();
        if text.starts_with('-') || text.contains(is_odd) {
            let why = format!("`{text}` is not a valid address for `{host}`");
            return Err(value.place.refuse(why, "write the name or address of a host"));
        }
        node.address = (text != host).then_some(text);
    }
    if let Some((text, value)) = read(&["ansible_port", "ansible_ssh_port"])? {
        let port = text.parse().ok().filter(|port| *port > 0);
        let Some(port) = port else {
            let why = format!("`{text}` is not a valid port for `{host}`");
            return Err(value.place.refuse(why, "a port is a number from 1 to 65535"));
        };
        node.login.port = Some(port);
    }
    if let Some((text, value)) = read(&["ansible_user", "ansible_ssh_user"])? {
        if text.starts_with('-') || text.contains(char::is_whitespace) {
            let why = format!("`{text}` is not a valid user name for `{host}`");
            return Err(value.place.refuse(why, "write the name of a user"));
        }
        node.login.user = Some(text);
    }
    let identity = read(&["ansible_private_key_file", "ansible_ssh_private_key_file"])?;
    node.login.identity = identity.map(|(text, _)| text);
    for name in [
        "ansible_ssh_args",
        "ansible_ssh_common_args",
        "ansible_ssh_extra_args",
    ] {
        let Some((text, value)) = read(&[name])? else {
            continue;
        };
        // A `#` begins no comment here, so that it is put in quotes' place.
        let words = split_words(&text.replace('#', "\\#")).map_err(|why| {
            let why = format!("`{name}` of `{host}` cannot be parsed: {why}");
            value
                .place
                .refuse(why, "write it as you would on the ssh command line")
        })?;
        let words = words.into_iter().map(|(word, _)| word);
        node.login.arguments.extend(words);
    }
    Ok(())
}

fn read_text(name: &str, host: &str, value: &Tree) -> Result<String, InventoryError> {
    match &value.kind {
        Kind::Text(text) | Kind::PlainText(text) | Kind::Number(text, _) => Ok(text.clone()),
        _ => {
            let why = format!(
                "`{name}` of `{host}` must be text, but this is {}",
                value.describe()
            );
            Err(value.place.refuse(why, "put it in quotes"))
        }
    }
}
