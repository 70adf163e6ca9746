//! An inventory as text for people and as JSON for programs.

use std::collections::{BTreeMap, HashMap};

use super::variables::Assigned;
use super::{ALL_NODES, Inventory, MASK, NodeSet};

/// A journal leaves out the values of variables with one of these in their names, even if they are no secrets.
/// Stored descriptions depend on this list.
const SUSPECT_WORDS: [&str; 6] = ["pass", "secret", "token", "key", "credential", "private"];

/// A longer set of nodes is written once, and then referred to.
const LONGEST_REPEATED: usize = 400;
/// A value of more nodes than this is that of "the other nodes", if it can be. Listing them takes long.
const MOST_LISTED: usize = 1000;
/// Longer values do not widen their column.
const WIDEST_COLUMN: usize = 200;

const HIDDEN: &str = "  ***";

/// Who reads a description.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Audience {
    Person,
    Journal,
}

impl Audience {
    fn hides(self, name: &str) -> bool {
        self == Audience::Journal
            && SUSPECT_WORDS
                .iter()
                .any(|word| name.to_lowercase().contains(word))
    }
}

/// Draws an inventory as text: its groups with their counts, and the variables by value. Secrets appear as `***`.
pub fn describe_inventory(inventory: &Inventory) -> String {
    describe(inventory, Audience::Person)
}

/// The same for a journal.
pub fn describe_without_secrets(inventory: &Inventory) -> String {
    describe(inventory, Audience::Journal)
}

fn describe(inventory: &Inventory, audience: Audience) -> String {
    let mut lines = vec![format!("cluster {}", inventory.name)];
    if let Some(system) = &inventory.system {
        lines.push(format!("system {system}"));
    }
    if !inventory.variables.is_empty() {
        lines.push("constants".to_owned());
    }
    for (name, text) in &inventory.variables {
        let text = if audience.hides(name) {
            MASK.into()
        } else {
            inventory.secrets().shown(name, text)
        };
        lines.push(format!("  {name} = {text}"));
    }
    lines.push("groups".to_owned());
    let width = inventory.group_names().map(str::len).max().unwrap_or(0);
    for (name, nodes) in &inventory.groups {
        let line = format!("  {name:width$}  {:>3}  {nodes}", nodes.len());
        lines.push(line.trim_end().to_owned());
    }
    lines.extend(describe_node_variables(inventory, audience));
    let installation = inventory.secrets().masked(inventory.installation.describe());
    lines.join("\n") + "\n" + &installation
}

/// The variables of the nodes by value, so that what a group shares appears once.
pub(super) fn describe_node_variables(inventory: &Inventory, audience: Audience) -> Vec<String> {
    let mut lines = Vec::new();
    let mut holders = Holders::of(inventory);
    for name in inventory.variable_names() {
        lines.push(format!("{name} of a node"));
        let values = holders.values(name).into_iter();
        let mut values: Vec<_> = values
            .map(|(text, share)| (inventory.secrets().shown(name, text), share))
            .collect();
        // The order must not tell anything about the secrets, nor change with them.
        values.sort();
        let widths = values.iter().map(|(text, _)| text.len());
        let widths = widths.filter(|width| *width <= WIDEST_COLUMN);
        let width = widths.max().unwrap_or(0);
        let counts: Vec<usize> = values.iter().map(|(_, share)| holders.count(share)).collect();
        let total = inventory.nodes.len();
        let has_rest = counts.len() > 1 && counts.iter().sum::<usize>() == total;
        for (row, (text, share)) in values.into_iter().enumerate() {
            lines.push(match text.split_once(" = ") {
                _ if audience.hides(name) => HIDDEN.to_owned(),
                Some((key, _)) if audience.hides(key) => format!("  {key} = {MASK}"),
                _ => {
                    let padding = " ".repeat(width.saturating_sub(text.chars().count()));
                    match has_rest && counts[row] > MOST_LISTED.max(total / 2) {
                        true => format!("  {text}{padding}  {}  the other nodes", counts[row]),
                        false => format!("  {text}{padding}  {}", holders.write(share, name, row)),
                    }
                }
            });
        }
    }
    lines
}

/// The nodes that have one value: a number in [`Holders::splits`], and the layers that give this value.
type Share = (usize, Vec<usize>);

/// Finds which nodes have which value. Variables that the same layers set share that work.
struct Holders<'i> {
    inventory: &'i Inventory,
    /// The layers that set each name.
    setters: HashMap<&'i str, Vec<usize>>,
    /// The places of the nodes that each layer applies to.
    covered: Vec<Vec<u32>>,
    known_splits: HashMap<Vec<usize>, usize>,
    /// For a list of setters, the nodes on which each of them wins.
    splits: Vec<BTreeMap<usize, Vec<u32>>>,
    written: HashMap<Share, String>,
}

impl<'i> Holders<'i> {
    fn of(inventory: &'i Inventory) -> Holders<'i> {
        let layers = &inventory.layers;
        let mut setters: HashMap<&str, Vec<usize>> = HashMap::new();
        for (number, layer) in layers.layers.iter().enumerate() {
            for name in layer.values.keys() {
                setters.entry(name).or_default().push(number);
            }
        }
        let mut covered = vec![Vec::new(); layers.layers.len()];
        for (place, node) in (0..).zip(inventory.nodes()) {
            for layer in layers.stack(&node.name) {
                covered[*layer].push(place);
            }
        }
        Holders {
            inventory,
            setters,
            covered,
            known_splits: HashMap::new(),
            splits: Vec::new(),
            written: HashMap::new(),
        }
    }

    fn values(&mut self, name: &str) -> BTreeMap<&'i str, Share> {
        let (layers, nodes) = (&self.inventory.layers, &self.inventory.nodes);
        let setters = self.setters.remove(name).unwrap_or_default();
        let split = *self.known_splits.entry(setters).or_insert_with_key(|setters| {
            let won_by = |layer: &usize| {
                let stack = |place: &u32| layers.stack(&nodes[*place as usize].name);
                let won = self.covered[*layer].iter().copied();
                let won = won.filter(|place| layers.winner(stack(place), name) == Some(*layer));
                Some((*layer, won.collect::<Vec<u32>>())).filter(|(_, won)| !won.is_empty())
            };
            self.splits.push(setters.iter().filter_map(won_by).collect());
            self.splits.len() - 1
        });
        let mut values: BTreeMap<&str, Share> = BTreeMap::new();
        for layer in self.splits[split].keys() {
            if let Some(Assigned::Text(text)) = layers.layers[*layer].values.get(name) {
                values.entry(text).or_insert((split, Vec::new())).1.push(*layer);
            }
        }
        values
    }

    fn count(&self, (split, layers): &Share) -> usize {
        layers.iter().map(|layer| self.splits[*split][layer].len()).sum()
    }

    /// The count and the names of the nodes in one row of a variable.
    fn write(&mut self, share: Share, name: &str, row: usize) -> String {
        if let Some(written) = self.written.get(&share) {
            return written.clone();
        }
        let places = share.1.iter().flat_map(|layer| &self.splits[share.0][layer]);
        let nodes: NodeSet = places
            .map(|at| self.inventory.nodes[*at as usize].name.clone())
            .collect();
        let written = format!("{:>3}  {nodes}", nodes.len());
        let again = match written.len() > LONGEST_REPEATED {
            true => format!("{:>3}  as in row {} of {name}", nodes.len(), row + 1),
            false => written.clone(),
        };
        self.written.insert(share, again);
        written
    }
}

/// Writes an inventory as JSON for other programs: `{"groups": {GROUP: [NODE]}, "hosts": {NODE: {"address",
/// "port", "user", "key", "connection"}}}`.
///
/// `all` has every node and `ungrouped` those in no group, unless the inventory says otherwise.
/// `address` is the node's name when no other is known; `port`, a number, `user` and `key` are null
/// when the configuration of `ssh` decides.
pub fn write_inventory(inventory: &Inventory) -> String {
    let mut whole = inventory_as_json(inventory);
    for node in inventory.nodes() {
        let host = &mut whole["hosts"][node.name.as_str()];
        host["key"] = node.login.identity.clone().into();
        host["connection"] = if node.login.is_local { "local" } else { "ssh" }.into();
    }
    format!("{whole:#}\n")
}

/// Writes an inventory as journals keep it, to see whether it has changed; so this never changes.
pub fn write_kept_inventory(inventory: &Inventory) -> String {
    format!("{:#}\n", inventory_as_json(inventory))
}

fn inventory_as_json(inventory: &Inventory) -> serde_json::Value {
    let names = |set: &NodeSet| -> Vec<String> { set.iter().map(ToString::to_string).collect() };
    let all = inventory.groups.get(ALL_NODES).cloned().unwrap_or_default();
    let own = inventory.groups.iter().filter(|(name, _)| *name != ALL_NODES);
    let mut groups: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    let mut rest = all.clone();
    for (name, set) in own {
        groups.insert(name, names(set));
        if name != "all" {
            rest = rest.difference(set);
        }
    }
    groups.entry("all").or_insert_with(|| names(&all));
    groups.entry("ungrouped").or_insert_with(|| names(&rest));
    let hosts = inventory.nodes.iter().map(|node| {
        let host = serde_json::json!({
            "address": node.address.as_deref().unwrap_or(node.name.as_str()),
            "port": node.login.port,
            "user": node.login.user,
        });
        (node.name.to_string(), host)
    });
    let hosts: serde_json::Map<String, serde_json::Value> = hosts.collect();
    serde_json::json!({"groups": groups, "hosts": hosts})
}
