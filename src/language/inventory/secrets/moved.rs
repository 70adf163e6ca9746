//! Where a secret may be that is no longer at the place that a journal names.

use std::collections::BTreeSet;

use super::recognise::{Marks, find_within};
use crate::inventory::variables::Assigned;
use crate::inventory::{Inventory, NodeName};

/// A checksum is short. Among more values than this, a wrong one would too often have the right checksum.
const MOST_VALUES: usize = 4;

fn name_of(origin: &str) -> &str {
    origin.split_once(" of ").map_or(origin, |(name, _)| name)
}

/// The variable under which an inventory can keep the former value of a secret for a resume.
pub fn old_name(origin: &str) -> String {
    format!("old_{}", name_of(origin).replace([' ', '-'], "_"))
}

impl Inventory {
    /// The values that a secret may have become, seen from a node: those of its name, and those of its [`old_name`].
    /// It does not matter whether they still count as secrets.
    pub fn successors(&self, origin: &str, node: Option<&str>) -> Vec<String> {
        let (node, mut found) = (node.map(NodeName::from), Vec::new());
        for name in [name_of(origin), &old_name(origin)] {
            let mut texts = self.values_of(name);
            if texts.len() > MOST_VALUES {
                texts = node.iter().filter_map(|node| self.variable(node, name)).collect();
            }
            let marked = Marks([name.to_owned()].into());
            for text in texts {
                let parts = marked.find(name, text).into_iter().chain([text.to_owned()]);
                for part in parts.collect::<BTreeSet<String>>() {
                    found.extend(find_within(&part).into_iter().map(str::to_owned));
                    found.push(part);
                }
            }
        }
        found
    }

    fn values_of(&self, name: &str) -> BTreeSet<&str> {
        let layers = self.layers.layers.iter();
        let assigned = layers.filter_map(|layer| match layer.values.get(name)? {
            Assigned::Text(text) => Some(&**text),
            _ => None,
        });
        let environments = self.nodes().flat_map(|node| &node.environment);
        let others = environments.filter(|it| it.0 == name).map(|it| it.1.as_str());
        assigned
            .chain(others)
            .chain(self.variables.get(name).map(|it| it.as_str()))
            .collect()
    }
}
