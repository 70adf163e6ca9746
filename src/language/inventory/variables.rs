//! The variables of nodes. Each is stored once, in the layer of the group or host that sets it.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::atomic::{AtomicBool, Ordering};

use indexmap::IndexMap;

use super::{Node, NodeName, Typed};

static FILLS_NODES: AtomicBool = AtomicBool::new(true);

/// Makes the readers of this process leave [`Node::variables`] and [`Node::withheld`] empty.
///
/// Those public fields need a copy of each group variable for each host. quorate itself never reads them, so its
/// command line does without; other programs get them.
pub fn keep_variables_shared() {
    FILLS_NODES.store(false, Ordering::Relaxed);
}

/// Ends the name that gives a variable as its file writes it. No runbook can write such a name.
const AS_WRITTEN: &str = " as written";

/// The name that gives `0640` for a variable that is 416 to Ansible.
pub(crate) fn written_name(name: &str) -> String {
    format!("{name}{AS_WRITTEN}")
}

/// Reverses [`written_name`].
pub(crate) fn plain_name(name: &str) -> &str {
    name.strip_suffix(AS_WRITTEN).unwrap_or(name)
}

/// The value of one name in a layer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Assigned {
    Text(String),
    /// Only another tool can read it; the text says what it is.
    Withheld(String),
    /// A secret that this command does without; the text says what it is.
    Unknown(String),
    /// A null, which hides the value of a lower layer.
    Nothing,
}

/// The variables that one group or host sets.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct Layer {
    pub owner: String,
    pub values: BTreeMap<String, Assigned>,
    /// Values that no runbook can read, such as `ansible_password`. A host may still print them.
    pub unreadable: Vec<(String, String)>,
    /// Its `quorate_system`, which is no variable.
    pub system: Option<String>,
    /// Numbers that the file writes in other digits, by their [`written_name`].
    pub spellings: BTreeMap<String, String>,
    /// For templates: each value that is no plain text, and those that begin with `ansible_`.
    pub typed: BTreeMap<String, Typed>,
}

impl Layer {
    pub fn of_texts(owner: &str, texts: BTreeMap<String, String>) -> Layer {
        let values = texts.into_iter().map(|(name, text)| (name, Assigned::Text(text)));
        Layer {
            owner: owner.to_owned(),
            values: values.collect(),
            ..Layer::default()
        }
    }
}

/// All layers, and which of them apply to each node.
#[derive(Debug, Clone, Default)]
pub(super) struct Layers {
    pub layers: Vec<Layer>,
    /// The layers of each node; the last one wins.
    stacks: HashMap<NodeName, Vec<usize>>,
    /// The names that have a text on some node, and those that are withheld on some node.
    readable: BTreeSet<String>,
    withheld: BTreeSet<String>,
    /// For the [`written_name`] of each number that some node has in other digits: a spelling and its value.
    pub respelled: BTreeMap<String, (String, String)>,
    /// The constants that are no plain text.
    pub typed_constants: BTreeMap<String, Typed>,
    /// The constants to which a `[variables.GROUP]` gives another value.
    pub overridden: BTreeSet<String>,
    /// The hosts of each group of an Ansible inventory, in its order.
    pub listed: IndexMap<String, Vec<NodeName>>,
    /// Its hosts, in the order in which it first names them.
    pub first_named: Vec<NodeName>,
    /// A vault that this command does without.
    pub locked_file: Option<String>,
    /// Whether the nodes have their own copies.
    is_copied: bool,
}

/// Inventories with the same merged variables are equal, however they were layered.
impl PartialEq for Layers {
    fn eq(&self, other: &Layers) -> bool {
        (self.is_copied && other.is_copied) || (self.layers == other.layers && self.stacks == other.stacks)
    }
}

impl Eq for Layers {}

impl Layers {
    /// The layers of nodes that bring their own variables.
    pub fn of_nodes(nodes: &[Node]) -> Layers {
        let mut layers = Layers::default();
        for node in nodes {
            let mut layer = Layer::of_texts(node.name.as_str(), node.variables.clone());
            for (name, what) in &node.withheld {
                let withheld = Assigned::Withheld(what.clone());
                layer.values.entry(name.clone()).or_insert(withheld);
            }
            if let Some(layer) = layers.add(layer) {
                layers.apply(layer, &node.name);
            }
        }
        layers.index_names();
        layers.is_copied = true;
        layers
    }

    /// Returns the number of the layer, unless it is empty.
    pub fn add(&mut self, layer: Layer) -> Option<usize> {
        if layer.values.is_empty()
            && layer.unreadable.is_empty()
            && layer.typed.is_empty()
            && layer.system.is_none()
        {
            return None;
        }
        self.layers.push(layer);
        Some(self.layers.len() - 1)
    }

    /// Puts a layer on top of those that a node has.
    pub fn apply(&mut self, layer: usize, node: &NodeName) {
        self.is_copied = false;
        self.stacks.entry(node.clone()).or_default().push(layer);
    }

    /// The same, but below the layers that are the host's own.
    pub fn apply_below_host(&mut self, layer: usize, node: &NodeName) {
        self.is_copied = false;
        let stack = self.stacks.entry(node.clone()).or_default();
        let own = stack
            .iter()
            .position(|it| self.layers[*it].owner == node.as_str());
        stack.insert(own.unwrap_or(stack.len()), layer);
    }

    /// Finds the names in use. Call it after the last [`Layers::apply`].
    pub fn index_names(&mut self) {
        let mut stacks_with: Vec<Vec<&[usize]>> = vec![Vec::new(); self.layers.len()];
        for stack in self.stacks.values() {
            stack.iter().for_each(|layer| stacks_with[*layer].push(stack));
        }
        let mut respelled = BTreeMap::new();
        let (mut readable, mut withheld) = (BTreeSet::new(), BTreeSet::new());
        for (number, layer) in self.layers.iter().enumerate() {
            for (name, value) in &layer.values {
                let names = match value {
                    Assigned::Text(_) | Assigned::Unknown(_) => &mut readable,
                    Assigned::Withheld(_) => &mut withheld,
                    Assigned::Nothing => continue,
                };
                let wins = |stack: &&[usize]| self.winner(stack, name) == Some(number);
                if !names.contains(name) && stacks_with[number].iter().any(wins) {
                    names.insert(name.clone());
                }
                if !layer.spellings.is_empty()
                    && let (Some(spelling), Assigned::Text(text)) =
                        (layer.spellings.get(&written_name(name)), value)
                    && stacks_with[number].iter().any(wins)
                {
                    respelled.insert(written_name(name), (spelling.clone(), text.clone()));
                }
            }
        }
        (self.readable, self.withheld, self.respelled) = (readable, withheld, respelled);
    }

    /// Fills the public fields of the nodes, unless [`keep_variables_shared`] was called.
    pub fn copy_into(&mut self, nodes: &mut [Node]) {
        if self.is_copied || !FILLS_NODES.load(Ordering::Relaxed) {
            return;
        }
        for node in nodes {
            let layers = self.stack(&node.name).iter().map(|layer| &self.layers[*layer]);
            let mut merged = BTreeMap::new();
            merged.extend(layers.flat_map(|layer| &layer.values));
            for (name, value) in merged {
                match value {
                    Assigned::Text(text) => node.variables.insert(name.clone(), text.clone()),
                    Assigned::Withheld(what) | Assigned::Unknown(what) => {
                        node.withheld.insert(name.clone(), what.clone())
                    }
                    Assigned::Nothing => None,
                };
            }
        }
        self.is_copied = true;
    }

    pub fn stack(&self, node: &NodeName) -> &[usize] {
        self.stacks.get(node).map_or(&[], Vec::as_slice)
    }

    /// The layer of a stack that decides a name.
    pub fn winner(&self, stack: &[usize], name: &str) -> Option<usize> {
        let mut from_top = stack.iter().rev().copied();
        from_top.find(|layer| self.layers[*layer].values.contains_key(name))
    }

    pub fn get(&self, node: &NodeName, name: &str) -> Option<&Assigned> {
        self.layers[self.winner(self.stack(node), name)?].values.get(name)
    }

    /// The text of a variable, or its spelling for a [`written_name`].
    pub fn text(&self, node: &NodeName, name: &str) -> Option<&str> {
        let layer = &self.layers[self.winner(self.stack(node), plain_name(name))?];
        match layer.values.get(plain_name(name))? {
            Assigned::Text(text) => Some(layer.spellings.get(name).unwrap_or(text)),
            _ => None,
        }
    }

    /// The literal value of one of these variables of Ansible's own.
    pub fn unreadable(&self, node: &NodeName, names: &[&str]) -> Option<&str> {
        let mut layers = self.stack(node).iter().rev().map(|it| &self.layers[*it]);
        let layer = layers.find(|it| names.iter().any(|name| it.typed.contains_key(*name)))?;
        let found = layer
            .unreadable
            .iter()
            .find(|(name, _)| names.contains(&name.as_str()));
        found.map(|(_, text)| text.as_str())
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.readable.iter().map(String::as_str)
    }

    pub fn is_withheld(&self, name: &str) -> bool {
        self.withheld.contains(name)
    }
}
