//! `[groups]`, which may contain each other.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;

use toml::de::DeTable;

use super::fields::Text;
use super::{File, span};
use crate::inventory::{InventoryError, Node, NodeName, NodeSet};

/// How deep groups may lie in groups.
const DEEPEST_GROUP: usize = 64;

impl<'a> File<'a> {
    /// The file's groups, added to those that it has `imported` with its hosts.
    pub(super) fn read_groups(
        &self,
        top: &DeTable<'a>,
        nodes: &BTreeMap<NodeName, Node>,
        mut imported: BTreeMap<String, NodeSet>,
    ) -> Result<BTreeMap<String, NodeSet>, InventoryError> {
        let Some(table) = self.table(top, "groups")? else {
            return Ok(imported);
        };
        imported.retain(|name, _| !table.contains_key(name.as_str()));
        let groups = Groups {
            file: self,
            table,
            nodes,
            known: RefCell::new(imported),
        };
        for key in table.keys() {
            groups.resolve(key.get_ref(), key.span(), &[])?;
        }
        Ok(groups.known.into_inner())
    }
}

/// The groups while they are put in each other.
struct Groups<'f, 'a> {
    file: &'f File<'a>,
    table: &'f DeTable<'a>,
    nodes: &'f BTreeMap<NodeName, Node>,
    known: RefCell<BTreeMap<String, NodeSet>>,
}

impl Groups<'_, '_> {
    /// Whether a node of this name has an entry of its own.
    fn is_described(&self, name: &str) -> bool {
        self.nodes.contains_key(&NodeName::from(name))
    }

    /// The nodes of a group used at `at`; `chain` are the groups that are being resolved.
    fn resolve(&self, name: &str, at: Range<usize>, chain: &[&str]) -> Result<NodeSet, InventoryError> {
        if let Some(set) = self.known.borrow().get(name) {
            return Ok(set.clone());
        }
        if chain.contains(&name) || chain.len() > DEEPEST_GROUP {
            return Err(InventoryError::CyclicGroup {
                group: name.to_owned(),
                chain: chain.join(", "),
                file: self.file.source.clone(),
                at: span(at),
            });
        }
        let mut chain = chain.to_vec();
        chain.push(name);
        let mut whole = NodeSet::default();
        let what = format!("group `{name}`");
        let value = &self.table[name];
        for Text { text, at } in self.file.read_texts(value, &what)?.items {
            // What goes wrong in an inner group is told in place of "there is no such group".
            let failed = RefCell::new(None);
            let look_up = |inner: &str| {
                let inner_at = at.clone();
                if !self.table.contains_key(inner) {
                    return self.known.borrow().get(inner).cloned();
                }
                self.resolve(inner, inner_at, &chain)
                    .map_err(|error| failed.replace(Some(error)))
                    .ok()
            };
            let set = self.file.expand(&text, at.clone(), &look_up);
            if let Some(error) = failed.take() {
                return Err(error);
            }
            let set = set?;
            let is_group = |host: &&NodeName| {
                (self.table.contains_key(host.as_str()) || self.known.borrow().contains_key(host.as_str()))
                    && !self.is_described(host.as_str())
            };
            if let Some(group) = set.iter().find(is_group) {
                return Err(InventoryError::WrittenSet {
                    text,
                    why: format!("`{group}` is a group; to include it in another group, write `@{group}`"),
                    file: self.file.source.clone(),
                    at: span(at),
                });
            }
            whole.insert_all(&set);
        }
        self.known.borrow_mut().insert(name.to_owned(), whole.clone());
        Ok(whole)
    }
}
