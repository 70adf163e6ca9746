//! What a script reads when it starts.

use std::collections::{BTreeSet, HashMap};

use crate::inventory::NodeName;

/// The parameters of a script, in its parts.
pub(super) struct Parameters {
    /// The variables at the top.
    pub top: Vec<String>,
    /// What `NAME=VALUE` on the command line sets: the name, and the variable.
    pub named: Vec<(String, String)>,
    /// What reads them.
    pub read: Vec<String>,
    /// The secrets among them.
    pub secrets: Vec<String>,
    /// The variables that hold them.
    pub bound: Vec<String>,
}

/// What a script needs of the inventory's variables.
#[derive(Default)]
pub(crate) struct UsedVariables {
    /// The names that its awk program looks up on nodes.
    pub names: BTreeSet<String>,
    pub(super) inputs: Vec<SecretInput>,
    /// The number of the input for a name and a value, counted from 1.
    numbers: HashMap<(String, String), usize>,
}

/// A secret that the script reads when it starts.
pub(super) struct SecretInput {
    pub name: String,
    /// The first node that has this value.
    pub node: Option<NodeName>,
    pub ends_with_newline: bool,
}

impl UsedVariables {
    /// The number under which the script keeps a secret: in `$inventory_secret_N`, and for awk.
    pub fn input(&mut self, name: &str, text: &str, node: Option<&NodeName>) -> usize {
        let key = (name.to_owned(), text.to_owned());
        *self.numbers.entry(key).or_insert_with(|| {
            self.inputs.push(SecretInput {
                name: name.to_owned(),
                node: node.cloned(),
                ends_with_newline: text.ends_with('\n'),
            });
            self.inputs.len()
        })
    }
}
