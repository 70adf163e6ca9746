//! The inventory as a template sees it: values with their types, and groups in the order of the file.

use std::collections::BTreeSet;

use super::variables::{Assigned, UNREAD_VAULT};
use super::{ALL_NODES, Inventory, NodeName};

pub(crate) enum Typed<'a> {
    Text(&'a str),
    /// Its texts may be templates themselves.
    Json(&'a str),
    /// What it is, if it cannot be read.
    Withheld(&'a str),
}

#[derive(Clone, Copy)]
pub(crate) struct TypedView<'a>(pub &'a Inventory);

impl<'a> TypedView<'a> {
    /// A variable of a node, or else of `[variables]`.
    pub(crate) fn variable(self, node: &NodeName, name: &str) -> Option<Typed<'a>> {
        let found = self.find(node, name);
        let may_be_encrypted = match found {
            Some(Typed::Text(text)) => self.0.secrets().shown(name, text) != text,
            Some(_) => false,
            None => name.starts_with("vault_"),
        };
        if may_be_encrypted && self.0.layers.unreadable(node, &[UNREAD_VAULT]).is_some() {
            return Some(Typed::Withheld(
                "perhaps set in a file that is encrypted by ansible-vault",
            ));
        }
        found
    }

    fn find(self, node: &NodeName, name: &str) -> Option<Typed<'a>> {
        for layer in self.0.layers.stack(node).iter().rev() {
            let layer = &self.0.layers.layers[*layer];
            match (layer.typed.get(name), layer.values.get(name)) {
                (Some(json), _) => return Some(Typed::Json(json)),
                (None, Some(Assigned::Text(text))) => return Some(Typed::Text(text)),
                (None, Some(Assigned::Withheld(what))) => return Some(Typed::Withheld(what)),
                (None, _) => {}
            }
        }
        match self.0.layers.typed_constants.get(name) {
            Some(json) => Some(Typed::Json(json)),
            None => self.0.variables.get(name).map(|text| Typed::Text(text)),
        }
    }

    pub(crate) fn names(self, node: &NodeName) -> BTreeSet<&'a str> {
        let layers = self
            .0
            .layers
            .stack(node)
            .iter()
            .map(|it| &self.0.layers.layers[*it]);
        let names = layers.flat_map(|it| it.typed.keys().chain(it.values.keys()));
        names.chain(self.0.variables.keys()).map(String::as_str).collect()
    }

    /// The hosts of a group in Ansible's order, from which templates often number their servers.
    pub(crate) fn as_listed(self, group: &str) -> Vec<&'a str> {
        let Some(nodes) = self.0.group(if group == "all" { ALL_NODES } else { group }) else {
            return Vec::new();
        };
        let listed = self.0.layers.listed.get(group).into_iter().flatten();
        let (all, mut seen) = (
            listed.filter(|it| nodes.contains(it)).chain(nodes),
            BTreeSet::new(),
        );
        all.map(NodeName::as_str).filter(|it| seen.insert(*it)).collect()
    }
}
