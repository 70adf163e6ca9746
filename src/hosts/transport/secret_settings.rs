//! Delivers the inventory's secrets through standard input, so that they are in no process list or log of sudo.

use std::cell::RefCell;
use std::collections::HashMap;
use std::path::Path;

use super::in_home;
use crate::diagnostic::text::decode_text;
use crate::inventory::{Installation, NodeName, NodeSecret, SecretSource};
use crate::value::{Secret, quote};

/// A shorter secret is not removed from output: that would take much else with it.
const SHORTEST_HIDDEN: usize = 4;

/// Reads each secret once, when a command first needs it.
#[derive(Default)]
pub(super) struct SecretSettings {
    known: RefCell<HashMap<SecretSource, Result<Secret, String>>>,
}

impl SecretSettings {
    /// For the secrets that a command refers to: the code that receives them, and the input that this code reads.
    pub fn deliver(
        &self,
        installation: &Installation,
        node: &NodeName,
        command: &str,
    ) -> Result<(String, String), String> {
        let (mut code, mut input) = (String::new(), String::new());
        for secret in installation.secrets(node) {
            // Any command may print a secret, so read now those that need no password manager. An error counts only
            // for a command that uses the secret.
            if !matches!(secret.source, SecretSource::Command(_)) {
                let _ = self.read(&secret);
            }
            if command.contains(&format!("\"${}\"", secret.variable())) {
                code.push_str(&receive_secret(&secret));
                if let Some(value) = self.read(&secret)? {
                    input.extend([value.reveal(), "\n"]);
                }
            }
        }
        Ok((code, input))
    }

    /// The value of a secret, unless it stays on its node.
    pub fn read(&self, secret: &NodeSecret<'_>) -> Result<Option<Secret>, String> {
        if let Some(known) = self.known.borrow().get(secret.source) {
            return known.clone().map(Some);
        }
        if let SecretSource::NodeFile(_) = secret.source {
            return Ok(None);
        }
        let value = read_secret(secret.source).map(Secret::new);
        let value = value.map_err(|why| {
            format!(
                "the setting `{}` of [systems.{}] cannot be read: {why}",
                secret.setting, secret.system
            )
        });
        self.known
            .borrow_mut()
            .insert(secret.source.clone(), value.clone());
        value.map(Some)
    }

    /// The secrets that must be removed from output.
    pub fn hidden(&self) -> Vec<Secret> {
        let known = self.known.borrow();
        known
            .values()
            .flatten()
            .filter(|secret| secret.reveal().len() >= SHORTEST_HIDDEN)
            .cloned()
            .collect()
    }
}

/// The first line of a secret of this machine.
pub fn read_secret(source: &SecretSource) -> Result<String, String> {
    let text = match source {
        SecretSource::NodeFile(file) => return Err(format!("{file} is on the nodes")),
        SecretSource::Environment(name) => std::env::var(name).map_err(|_| format!("${name} is not set"))?,
        SecretSource::File(file) => {
            let bytes =
                std::fs::read(in_home(Path::new(file))).map_err(|error| format!("{file}: {error}"))?;
            decode_text(&bytes).map_err(|_| format!("{file} is not a text file"))?
        }
        SecretSource::Command(command) => super::process::read_from_command(command)?,
    };
    match text.lines().next() {
        None | Some("") => Err("it is empty".to_owned()),
        Some(line) => Ok(line.to_owned()),
    }
}

/// The shell code that sets the variable of a secret on its node.
fn receive_secret(secret: &NodeSecret<'_>) -> String {
    let variable = secret.variable();
    // A probe may accept 1 as an answer.
    match secret.source {
        SecretSource::NodeFile(file) => {
            let file = quote(file);
            // A shell drops zero bytes, so a wide encoding would become a wrong password without `tr`.
            format!(
                "{variable}=$($with_root head -n 1 {file} | tr '\\000' '\\001'); \
                 {variable}=${{{variable}%\"$(printf '\\r')\"}}; {variable}=${{{variable}#\"$(printf '\\357\\273\\277')\"}}; \
                 case ${variable} in '' | *\"$(printf '\\001')\"*) echo {file} is empty, unreadable or not UTF-8 >&2; exit 125 ;; esac; "
            )
        }
        _ => format!("IFS= read -r {variable} || exit 125; "),
    }
}
