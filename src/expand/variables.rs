//! The inventory's variables in a script. It contains only those that it reads, and asks for the secret ones.

use std::collections::{BTreeSet, HashMap};

use super::ExpandError;
use super::expander::Expander;
use super::guards::encode::awk_string;
use super::inputs::Parameters;
use super::names::plain_name;
use super::steps::lines::{comment, single};
use crate::diagnostic::Span;
use crate::inventory::NodeName;
use crate::value::quote;

impl Expander<'_> {
    /// Awk code for the text of a variable.
    pub fn variable_code(&mut self, name: &str, text: &str, node: Option<&NodeName>) -> String {
        match self.plan.inventory.secrets().is_secret(name, text) {
            true => format!("inventory_secret({})", self.variables.input(name, text, node)),
            false => awk_string(text),
        }
    }

    /// Shell code that stands before each command on a node and sets its environment.
    pub fn environment_word(&mut self, node: &crate::inventory::Node) -> String {
        let (mut word, mut plain) = (String::new(), "export".to_owned());
        for (name, text) in &node.environment {
            plain.push_str(&format!(" {name}="));
            if self.plan.inventory.secrets().is_secret(name, text) {
                let number = self.variables.input(name, text, Some(&node.name));
                word.push_str(&single(&std::mem::take(&mut plain)));
                word.push_str(&format!("$(quote \"$inventory_secret_{number}\")"));
            } else {
                plain.push_str(&quote(text));
            }
        }
        word + &single(&(plain + "; "))
    }

    /// An argument of `ssh` as a word of the script.
    pub fn ssh_argument(&mut self, node: &NodeName, argument: &str) -> String {
        if self.plan.inventory.secrets().parts_of("", argument).is_empty() {
            return quote(argument).into_owned();
        }
        let number = self.variables.input("ssh_option", argument, Some(node));
        format!("\"$inventory_secret_{number}\"")
    }

    /// Makes the script take a file for each secret that it needs, as it does for a secret parameter.
    pub(super) fn add_secret_inputs(&mut self, parameters: &mut Parameters) {
        let mut counts: HashMap<&str, usize> = HashMap::new();
        for input in &self.variables.inputs {
            *counts.entry(&input.name).or_default() += 1;
        }
        let mut taken: BTreeSet<String> = parameters.named.iter().map(|(name, _)| name.clone()).collect();
        let mut read = Vec::new();
        for (number, input) in (1..).zip(&self.variables.inputs) {
            let (name, about) = match input.node.as_ref().filter(|_| counts[&*input.name] > 1) {
                Some(node) => (format!("{}_{node}", input.name), format!(", as on {node}")),
                None => (input.name.clone(), String::new()),
            };
            let name = plain_name(&name);
            let mut argument = format!("{name}_file");
            while !taken.insert(argument.clone()) {
                argument.push_str("_file");
            }
            let file = format!("inventory_file_{number}");
            parameters.top.extend([
                comment(&format!(
                    "{}{about}: a secret of the inventory; read from this file, or else from the terminal",
                    input.name
                )),
                format!("{file}=''"),
            ]);
            let end = if input.ends_with_newline { "$newline" } else { "" };
            read.extend([
                format!("read_secret {name}= \"${file}\" {argument} bare"),
                format!("inventory_secret_{number}=$secret{end}"),
                format!("keep_inventory_secret {number} \"$inventory_secret_{number}\" {name}="),
            ]);
            parameters.named.push((argument, file));
        }
        // The default of a parameter may be one of them.
        parameters.read.splice(0..0, read);
    }

    /// Refuses a script that has a password of `[systems]` in it. Settings become part of commands before a plan is made.
    pub(super) fn check_settings(&self, script: &str) -> Result<(), ExpandError> {
        let inventory = &self.plan.inventory;
        for (system, name, text) in inventory.setting_texts() {
            for secret in inventory.secrets().parts_of("", text) {
                // Quoting can change the secret from its first sign on, and its start alone may be a common word.
                let before = text.find(&secret).map_or("", |at| &text[..at]);
                let is_plain = |letter: char| letter.is_alphanumeric() || "-_.:/=".contains(letter);
                let before = before.rsplit(|it| !is_plain(it)).next().unwrap_or_default();
                let start = secret.split(|it| !is_plain(it)).next().unwrap_or_default();
                if script.contains(&format!("{before}{start}")) {
                    return Err(ExpandError::CannotBeSaid {
                        what: format!("the password in the setting `{name}` of [systems.{system}]"),
                        help: "move it to a secret setting, such as password = { file = \"…\" }".to_owned(),
                        at: Span::default(),
                    });
                }
            }
        }
        Ok(())
    }
}
