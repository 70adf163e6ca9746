//! How the inventory says that a node is reached.

use super::client::Target;
use crate::inventory::{Node, NodeName};

/// The words after `ssh` that reach a node: options, and the host last.
pub fn ssh_words(name: &NodeName, node: Option<&Node>) -> Vec<String> {
    let Target { host, mut options } = aim(name, node);
    options.push(host);
    options
}

/// What `ssh` is told of a node.
pub(super) fn aim(name: &NodeName, node: Option<&Node>) -> Target {
    let address = node.and_then(|node| node.address.clone());
    let mut options = Vec::new();
    if let Some(node) = node {
        let login = &node.login;
        let port = login.port.map(|port| port.to_string());
        for (flag, value) in [("-p", &port), ("-l", &login.user), ("-i", &login.identity)] {
            if let Some(value) = value {
                options.extend([flag.to_owned(), value.clone()]);
            }
        }
        options.extend(login.arguments.iter().cloned());
    }
    Target {
        host: address.unwrap_or_else(|| name.to_string()),
        options,
    }
}
