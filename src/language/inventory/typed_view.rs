//! The inventory as a template sees it: values with their types, and groups in the order of the file.

use std::borrow::Cow;
use std::collections::BTreeSet;

use super::variables::Assigned;
use super::{ALL_NODES, Inventory, NodeName, Typed};

#[derive(Clone, Copy)]
pub(crate) struct TypedView<'a>(pub &'a Inventory);

impl<'a> TypedView<'a> {
    /// A variable of a node, or else of `[variables]`.
    pub(crate) fn variable(self, node: &NodeName, name: &str) -> Option<Cow<'a, Typed>> {
        let layers = &self.0.layers;
        let text = |text: &String| Cow::Owned(Typed::Text(text.clone()));
        for layer in layers
            .stack(node)
            .iter()
            .rev()
            .map(|number| &layers.layers[*number])
        {
            match (layer.typed.get(name), layer.values.get(name)) {
                (Some(typed), _) => return Some(Cow::Borrowed(typed)),
                (None, Some(Assigned::Text(plain))) => return Some(text(plain)),
                (None, Some(Assigned::Withheld(what))) => {
                    return Some(Cow::Owned(Typed::Refused(what.clone())));
                }
                (None, _) => {}
            }
        }
        let typed = layers.typed_constants.get(name).map(Cow::Borrowed);
        typed.or_else(|| self.0.variables.get(name).map(text))
    }

    /// A vault that was not opened, and may set any name.
    pub(crate) fn locked_file(self) -> Option<&'a str> {
        self.0.layers.locked_file.as_deref()
    }

    /// The groups that the inventory writes, in its order. Those that modules add are not among them.
    pub(crate) fn groups(self) -> Vec<&'a str> {
        let listed = self.0.layers.listed.keys().map(String::as_str);
        let own = self
            .0
            .group_names()
            .filter(|name| *name != ALL_NODES && !self.0.added_groups.contains(*name));
        let mut seen = BTreeSet::new();
        ["all"]
            .into_iter()
            .chain(listed)
            .chain(own)
            .filter(|name| seen.insert(*name))
            .collect()
    }

    pub(crate) fn groups_of(self, node: &NodeName) -> Vec<&'a str> {
        let is_written =
            |name: &str| !["all", ALL_NODES].contains(&name) && !self.0.added_groups.contains(name);
        let groups = self
            .0
            .groups()
            .filter(|(name, nodes)| is_written(name) && nodes.contains(node));
        groups.map(|(name, _)| name).collect()
    }

    /// In the order in which the inventory first names them.
    pub(crate) fn hosts(self) -> Vec<&'a NodeName> {
        let all = self
            .0
            .layers
            .first_named
            .iter()
            .chain(self.0.nodes().map(|node| &node.name));
        let mut seen = BTreeSet::new();
        all.filter(|host| seen.insert(*host)).collect()
    }

    /// The hosts of a group in Ansible's order, from which templates often number their servers.
    pub(crate) fn as_listed(self, group: &str) -> Vec<&'a str> {
        let Some(nodes) = self.0.group(if group == "all" { ALL_NODES } else { group }) else {
            return Vec::new();
        };
        let listed = self.0.layers.listed.get(group).into_iter().flatten();
        let all = listed.filter(|host| nodes.contains(host)).chain(nodes);
        let mut seen = BTreeSet::new();
        all.map(NodeName::as_str)
            .filter(|host| seen.insert(*host))
            .collect()
    }
}
