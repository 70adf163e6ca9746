use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use super::fold::fold_names;
use super::written::{Names, ReadSet};
use super::{InventoryError, NodeName};

/// A set of nodes, in the order people count; printed folded: `node[1-3]`.
///
/// A clone shares the nodes; they are copied only when one of the clones is changed.
#[derive(Debug, Clone, PartialEq, Eq, Default, Hash)]
pub struct NodeSet(Arc<BTreeSet<NodeName>>);

impl NodeSet {
    /// Reads a folded set without groups: `node[01-03,7],other`.
    ///
    /// # Errors
    ///
    /// [`InventoryError::NodeSet`] when the brackets, ranges or names are not well formed.
    pub fn expand(text: &str) -> Result<NodeSet, InventoryError> {
        NodeSet::expand_with(text, &|_| None)
    }

    /// Reads a folded set in which `@name` stands for a group, and any other name for itself.
    ///
    /// # Errors
    ///
    /// As [`ReadSet::read`], which says how it is written.
    pub(crate) fn expand_with(
        text: &str,
        groups: &dyn Fn(&str) -> Option<NodeSet>,
    ) -> Result<NodeSet, InventoryError> {
        let nodes = |name: &str, found: &mut Vec<NodeName>| {
            found.push(NodeName::from(name));
            true
        };
        let read = ReadSet::read(
            text,
            &Names {
                groups,
                nodes: &nodes,
            },
        )?;
        Ok(read.nodes)
    }

    /// The nodes in order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &NodeName> + ExactSizeIterator + Clone {
        self.0.iter()
    }

    /// The first node, in the order people count.
    pub fn first(&self) -> Option<&NodeName> {
        self.0.first()
    }

    /// Adds a node.
    pub fn insert(&mut self, node: NodeName) {
        if !self.0.contains(&node) {
            Arc::make_mut(&mut self.0).insert(node);
        }
    }

    /// Adds all nodes of another set. Unlike [`NodeSet::union`] it does not copy this set, so it suits loops.
    pub fn insert_all(&mut self, other: &NodeSet) {
        match other.len() < self.len() {
            true => other.iter().for_each(|node| self.insert(node.clone())),
            false => *self = self.union(other),
        }
    }

    /// The same by value, for folds.
    #[must_use]
    pub fn with_all(mut self, other: &NodeSet) -> NodeSet {
        self.insert_all(other);
        self
    }

    /// Takes a node out.
    pub fn remove(&mut self, node: &NodeName) {
        if self.0.contains(node) {
            Arc::make_mut(&mut self.0).remove(node);
        }
    }

    /// Whether `node` is in it.
    pub fn contains(&self, node: &NodeName) -> bool {
        self.0.contains(node)
    }

    /// Whether each of its nodes is in `other`.
    pub fn is_within(&self, other: &NodeSet) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || self.0.is_subset(&other.0)
    }

    /// How many nodes.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether it has no node.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// All of both.
    pub fn union(&self, other: &NodeSet) -> NodeSet {
        if other.is_empty() || Arc::ptr_eq(&self.0, &other.0) {
            return self.clone();
        }
        if self.is_empty() {
            return other.clone();
        }
        self.0.union(&other.0).cloned().collect()
    }

    /// Those of this set that are not in the other.
    pub fn difference(&self, other: &NodeSet) -> NodeSet {
        if other.is_empty() {
            return self.clone();
        }
        self.0.difference(&other.0).cloned().collect()
    }

    /// Those in both.
    pub fn intersection(&self, other: &NodeSet) -> NodeSet {
        if Arc::ptr_eq(&self.0, &other.0) {
            return self.clone();
        }
        self.0.intersection(&other.0).cloned().collect()
    }

    /// Those in exactly one of the two.
    pub fn symmetric_difference(&self, other: &NodeSet) -> NodeSet {
        self.0.symmetric_difference(&other.0).cloned().collect()
    }
}

impl FromIterator<NodeName> for NodeSet {
    fn from_iter<T: IntoIterator<Item = NodeName>>(nodes: T) -> Self {
        NodeSet(Arc::new(nodes.into_iter().collect()))
    }
}

impl<'a> IntoIterator for &'a NodeSet {
    type Item = &'a NodeName;
    type IntoIter = std::collections::btree_set::Iter<'a, NodeName>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl fmt::Display for NodeSet {
    /// Folded, so that [`NodeSet::expand`] reads back the same set.
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(&fold_names(&self.0))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn set(text: &str) -> NodeSet {
        NodeSet::expand(text).expect(text)
    }

    #[test]
    fn sets_are_read_and_folded() {
        let cases = [
            ("", "", 0),
            ("node1", "node1", 1),
            ("node[1-3]", "node[1-3]", 3),
            ("node3,node1,node2", "node[1-3]", 3),
            ("n[01-10/2,15]", "n[01,03,05,07,09,15]", 6),
            ("n[08-11]", "n[08-11]", 4),
            ("n[1-2]-ib[0-1]", "n[1-2]-ib[0-1]", 4),
            ("n1-ib0,n2-ib1", "n1-ib0,n2-ib1", 2),
            ("a1,b1,a2", "a[1-2],b1", 3),
            ("n[1-9]!n5", "n[1-4,6-9]", 8),
            ("n[1-5]&n[4-9]", "n[4-5]", 2),
            ("n[1-3]^n[2-4]", "n[1,4]", 2),
            ("n1 n2, n3", "n[1-3]", 3),
            ("n[1-3] ! n2", "n[1,3]", 2),
            ("10.0.0.[1-2]", "10.0.0.[1-2]", 2),
            ("node[1-2].example.com,gate", "gate,node[1-2].example.com", 3),
            ("n12345678901234567890", "n12345678901234567890", 1),
        ];
        for (text, folded, count) in cases {
            assert_eq!(set(text).to_string(), folded, "{text}");
            assert_eq!(set(text).len(), count, "{text}");
        }
    }

    #[test]
    fn odd_sets_are_refused_at_their_place() {
        let cases = [
            ("n[1-3", "`[` is never closed", 1),
            ("n1-3]", "`]` has no matching `[`", 4),
            ("n[1-[2]]", "brackets cannot be nested", 4),
            ("n[5-1]", "`5-1` runs backwards; write 1-5", 2),
            ("n1,,n2", "a name is missing before `,`", 3),
            ("n1,", "a name is missing at the end", 3),
            ("m1,n*", "`n*` needs an inventory", 3),
            ("n+", "`+` cannot appear in a name", 1),
            ("@*", "there is no group `*`", 0),
            (
                "n1,-rf",
                "`-` cannot begin a name; to subtract nodes, write `!`, as in `web!web1`",
                3,
            ),
            ("n1,@mds", "there is no group `mds`", 3),
            ("@", "a group's name is missing after `@`", 1),
            ("n1@mds", "`@` starts a group name; put `,` before the `@`", 2),
            ("n[1-2000000]", "it has more than 1000000 nodes", 0),
            ("n[1-1001][1-1001]", "it has more than 1000000 nodes", 0),
            ("n[0-999999999999999999]", "it has more than 1000000 nodes", 0),
            ("n[1-600000],m[1-600000]", "it has more than 1000000 nodes", 12),
            ("é", "`é` cannot appear in a name", 0),
        ];
        for (text, why, offset) in cases {
            let InventoryError::NodeSet { why: found, at, .. } = NodeSet::expand(text).unwrap_err() else {
                panic!("another error for {text}");
            };
            assert_eq!((found.as_str(), at.offset()), (why, offset), "{text}");
        }
    }

    #[test]
    fn groups_are_put_in() {
        let groups = |name: &str| match name {
            "mds" => Some(set("node[1-3]")),
            "rack1" => Some(set("node[1-2]")),
            "rack2" => Some(set("node[3-4]")),
            "site:north" | "büro" => Some(set("node[1-2]")),
            "*" => Some(set("node[1-10],gate")),
            _ => None,
        };
        let cases = [
            ("@mds", "node[1-3]"),
            ("@mds!node2", "node[1,3]"),
            ("@rack[1-2]&@mds", "node[1-3]"),
            ("@site:north", "node[1-2]"),
            ("@büro,node3", "node[1-3]"),
            ("@*", "gate,node[1-10]"),
            ("node?", "node[1-9]"),
            ("node[1-3]*", "node[1-3,10]"),
            ("*!@mds", "gate,node[4-10]"),
            ("*e*", "gate,node[1-10]"),
        ];
        for (text, folded) in cases {
            let read = NodeSet::expand_with(text, &groups).expect(text);
            assert_eq!(read.to_string(), folded, "{text}");
        }
        for (text, why) in [
            ("node1,x*", "no node matches `x*`"),
            ("@site:south", "there is no group `site:south`"),
        ] {
            let error = NodeSet::expand_with(text, &groups).unwrap_err().to_string();
            assert!(error.ends_with(why), "{error}");
        }
    }

    #[test]
    fn a_changed_clone_leaves_the_other_alone() {
        let whole = set("n[1-3]");
        let mut part = whole.clone();
        part.remove(&NodeName::from("n2"));
        assert_eq!((whole.len(), part.to_string().as_str()), (3, "n[1,3]"));
    }

    #[test]
    fn ten_thousand_nodes_fold_to_one_word() {
        assert_eq!(set("n[00001-10000]").to_string(), "n[00001-10000]");
    }

    proptest! {
        #[test]
        fn what_is_folded_expands_to_the_same(
            names in prop::collection::btree_set("[a-c]{0,2}[0-9]{1,3}(-ib[0-9]{1,2})?(x[0-9])?", 0..40)
        ) {
            let whole: NodeSet = names.iter().map(|name| NodeName::from(name.as_str())).collect();
            prop_assert_eq!(NodeSet::expand(&whole.to_string()), Ok(whole));
        }

        #[test]
        fn no_text_is_too_odd(text in "[-n0-9,!&^@ é/\\[\\]]{0,24}") {
            let _ = NodeSet::expand(&text);
        }
    }
}
