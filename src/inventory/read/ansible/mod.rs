//! Ansible's ways of writing inventories, and its rules of which variable wins.
//!
//! The files of an inventory are laid into one [`Draft`], in order; [`finish`] then works out
//! what each host has, from these files and from `group_vars` and `host_vars` beside them.

mod connection;
mod draft;
mod etc_hosts;
mod hosts;
mod ini;
mod list;
mod literal;
mod variables;
mod yaml;

use std::collections::BTreeMap;

use super::source::{Source, SourceRange, Surroundings};
use super::tree::{Kind, Tree};
use crate::inventory::node::is_environment_name;
use crate::inventory::secrets::Marks;
use crate::inventory::variables::{Assigned, Layer, Layers, written_name};
use crate::inventory::{Inventory, InventoryError, Node, NodeName, NodeSet};
use draft::{ALL, Variables};
use variables::VariableFolder;

pub(super) use draft::Draft;
pub(super) use etc_hosts::is_hosts_line;
pub(super) use hosts::is_ipv6;
pub(super) use variables::{ending_of, join_path, read_tree};
pub(super) use yaml::SECTIONS;

/// Variables of `all` that speak of the cluster as a whole.
const CLUSTER: &str = "quorate_cluster";
const SYSTEM: &str = "quorate_system";

/// A variable of hosts: what commands find in their environment there.
const ENVIRONMENT: &str = "quorate_environment";

/// A variable of any group or host: further names whose values are secret, wherever they stand.
const SECRETS: &str = "quorate_secrets";

const BECOME: [&str; 3] = ["ansible_become", "ansible_become_user", "ansible_become_method"];

/// Reads an INI file into `draft`.
pub(super) fn read_ini(draft: &mut Draft, source: &Source) -> Result<(), InventoryError> {
    ini::read_ini(draft, source)
}

/// Reads a list of hosts into `draft`.
pub(super) fn read_plain(draft: &mut Draft, source: &Source) -> Result<(), InventoryError> {
    ini::read_plain(draft, source)
}

/// Reads a YAML file into `draft`.
pub(super) fn read_yaml(draft: &mut Draft, tree: &Tree) -> Result<(), InventoryError> {
    yaml::read_groups(draft, tree)
}

/// Reads what a program prints for `--list` into `draft`; without the program, a copy of it.
pub(super) fn read_list(
    draft: &mut Draft,
    tree: &Tree,
    program: Option<(&str, &dyn Surroundings)>,
) -> Result<(), InventoryError> {
    list::read_list(draft, tree, program)
}

/// Makes the inventory of all that was read; `base` is the folder of `group_vars` and
/// `host_vars`, and `name` what the cluster is called when no variable says it.
///
/// # Errors
///
/// [`InventoryError`] for files of variables that cannot be read, for connection variables that
/// cannot be taken, and for hosts that cannot be told apart.
///
/// # Source
///
/// Ansible, "Using variables", "Understanding variable precedence", rows 3 to 10: the files' `all`, their groups,
/// `group_vars/all`, `group_vars/*`, the files' hosts, `host_vars/*`. The working folder stands for the playbook's, and
/// wins over `base` in each row. Of groups the deeper one wins, then the one with the higher `ansible_group_priority`,
/// then the later one by name.
pub(super) fn finish(
    mut draft: Draft,
    base: &str,
    name: &str,
    surroundings: &dyn Surroundings,
) -> Result<Inventory, InventoryError> {
    draft.settle();
    let of_groups = VariableFolder::open(base, "group_vars", surroundings)?;
    let of_hosts = VariableFolder::open(base, "host_vars", surroundings)?;
    let of_hosts_here = VariableFolder::open_here(base, "host_vars", surroundings)?;
    let read_groups = |folder: VariableFolder<'_>| -> Result<Vec<Variables>, InventoryError> {
        draft
            .groups
            .iter()
            .map(|group| folder.read(&group.name))
            .collect()
    };
    let mut from_files = read_groups(of_groups)?;
    let mut from_here = read_groups(VariableFolder::open_here(base, "group_vars", surroundings)?)?;
    from_files[ALL].append(&mut from_here[ALL]);
    let mut ranks = vec![0; draft.groups.len()];
    for (rank, group) in draft.order().into_iter().enumerate() {
        ranks[group] = rank;
    }
    let (mut layers, mut marks) = (Layers::default(), Marks::default());
    let mut add = |layers: &mut Layers, owner: &str, variables: &Variables| {
        read_marks(variables, &mut marks).map(|()| layers.add(make_layer(owner, variables)))
    };
    let (mut inline_layers, mut file_layers, mut layers_here) = (Vec::new(), Vec::new(), Vec::new());
    for (at, group) in draft.groups.iter().enumerate() {
        inline_layers.push(add(&mut layers, &group.name, &group.variables)?);
        file_layers.push(add(&mut layers, &group.name, &from_files[at])?);
        layers_here.push(add(&mut layers, &group.name, &from_here[at])?);
    }

    let mut nodes = Vec::with_capacity(draft.hosts.len());
    let mut root_for_modules = NodeSet::default();
    let mut members: Vec<Vec<NodeName>> = vec![Vec::new(); draft.groups.len()];
    for host in &draft.hosts {
        let mut within = draft.ancestors(host.groups.iter().copied());
        within.insert(ALL);
        let mut within = Vec::from_iter(within);
        within.sort_by_key(|group| ranks[*group]);
        let node = NodeName::from(host.name.as_str());
        let mut own = of_hosts.read(&host.name)?;
        own.extend(of_hosts_here.read(&host.name)?);
        let inline = within
            .iter()
            .map(|at| (&draft.groups[*at].variables, inline_layers[*at]));
        let mut stack: Vec<(&Variables, Option<usize>)> = inline.collect();
        stack.extend(within.iter().map(|at| (&from_files[*at], file_layers[*at])));
        stack.extend(within.iter().map(|at| (&from_here[*at], layers_here[*at])));
        for variables in [&host.variables, &own] {
            stack.push((variables, add(&mut layers, &host.name, variables)?));
        }
        for layer in stack.iter().filter_map(|(_, layer)| *layer) {
            layers.apply(layer, &node);
        }
        let names = connection::CONNECTION
            .into_iter()
            .chain(BECOME)
            .chain([ENVIRONMENT]);
        let find = |name| Some((name, stack.iter().rev().find_map(|(it, _)| it.get(name))?));
        let known: BTreeMap<&str, &Tree> = names.filter_map(find).collect();
        nodes.push(Node {
            aliases: host.aliases.clone(),
            ..make_node(&node, &known)?
        });
        if becomes_root(&known) {
            root_for_modules.insert(node.clone());
        }
        for group in within {
            members[group].push(node.clone());
        }
    }
    check_addresses(&draft, &nodes)?;
    let groups: BTreeMap<String, NodeSet> = draft
        .groups
        .iter()
        .zip(members)
        .map(|(group, members)| (group.name.clone(), members.into_iter().collect()))
        .collect();

    let of_all = |name: &str| {
        from_files[ALL]
            .get(name)
            .or(draft.groups[ALL].variables.get(name))
    };
    let cluster = of_all(CLUSTER).map(|value| text_of(value, CLUSTER)).transpose()?;
    let system = of_all(SYSTEM).map(|value| text_of(value, SYSTEM)).transpose()?;
    let built = Inventory::build(
        cluster.as_deref().unwrap_or(name),
        system.as_deref(),
        nodes,
        groups,
        BTreeMap::new(),
    );
    let mut inventory = built.map_err(|error| locate(&draft, &of_all, error))?;
    inventory.installation.root_for_modules = root_for_modules;
    layers.index_names();
    layers.listed = draft.list_hosts();
    (inventory.layers, inventory.secret_marks) = (layers, marks);
    Ok(inventory)
}

/// Whether Ansible becomes root on a host in a way that quorate can, too.
fn becomes_root(known: &BTreeMap<&str, &Tree>) -> bool {
    let is = |name: &str, words: &[&str]| {
        let text = known.get(name)?.to_text().unwrap_or_default();
        Some(words.contains(&text.to_lowercase().as_str()))
    };
    is("ansible_become", &["yes", "y", "true", "t", "on", "1"]) == Some(true)
        && is("ansible_become_user", &["root"]) != Some(false)
        && is(
            "ansible_become_method",
            &["sudo", "ansible.builtin.sudo", "doas", "community.general.doas"],
        ) != Some(false)
}

/// Adds the place to an error about the inventory as a whole.
fn locate<'t>(
    draft: &'t Draft,
    of_all: &dyn Fn(&str) -> Option<&'t Tree>,
    error: InventoryError,
) -> InventoryError {
    let host = |name: &str| {
        draft
            .hosts
            .iter()
            .find(|host| host.name == name)
            .map(|host| &host.place)
    };
    let place: Option<&SourceRange> = match &error {
        InventoryError::SharedName { second, .. } => host(second),
        InventoryError::BadName { what, .. } if what == "the cluster" => of_all(CLUSTER).map(|it| &it.place),
        InventoryError::BadName { .. } => draft.hosts.first().map(|host| &host.place),
        _ => None,
    };
    match place {
        Some(place) => place.locate(error),
        None => error,
    }
}

/// Refuses two nodes that are one machine: the same address, and the same port.
fn check_addresses(draft: &Draft, nodes: &[Node]) -> Result<(), InventoryError> {
    let mut known: BTreeMap<(&str, u16), &Node> = BTreeMap::new();
    for (node, host) in nodes.iter().zip(&draft.hosts) {
        let Some(address) = node.address.as_deref().filter(|_| !node.login.is_local) else {
            continue;
        };
        if let Some(first) = known.insert((address, node.login.port.unwrap_or(22)), node) {
            return Err(host.place.refuse(
                format!("`{}` and `{}` are both at {address}", first.name, node.name),
                "safety checks would count the same machine twice; give each host its own address or port",
            ));
        }
    }
    Ok(())
}

/// A text that speaks of the cluster.
fn text_of(value: &Tree, name: &str) -> Result<String, InventoryError> {
    if let Some(why) = value.unreadable() {
        return Err(value
            .place
            .refuse(format!("`{name}` is {why}"), "write a literal value"));
    }
    let text = value.to_text();
    text.ok_or_else(|| value.place.refuse(format!("`{name}` must be text"), ""))
}

/// The node of a host; `known` are the variables that say how commands get there.
fn make_node(name: &NodeName, known: &BTreeMap<&str, &Tree>) -> Result<Node, InventoryError> {
    let mut node = Node::new(name.clone());
    connection::read_connection(&mut node, known)?;
    if let Some(value) = known.get(ENVIRONMENT) {
        read_environment(&mut node, value)?;
    }
    Ok(node)
}

/// The variables of one group or host.
///
/// What begins with `ansible_` speaks to Ansible, of how to connect and how to become root, and
/// may be a password: it is no variable of the node.
fn make_layer(owner: &str, variables: &Variables) -> Layer {
    let mut layer = Layer::of_texts(owner, BTreeMap::new());
    for (name, value) in variables {
        if name == SYSTEM && owner != "all" {
            layer.system = value.to_text();
        }
        if [CLUSTER, SYSTEM, ENVIRONMENT, SECRETS].contains(&name.as_str()) {
            continue;
        }
        let (text, why) = (value.to_text(), value.unreadable());
        let is_template = why.is_some() && matches!(value.kind, Kind::Text(_));
        let is_for_ansible = name.starts_with("ansible_");
        if (is_for_ansible || why.is_some()) && !is_template {
            layer
                .unreadable
                .extend(text.clone().map(|text| (name.clone(), text)));
        }
        if is_for_ansible || is_template || !matches!(value.kind, Kind::Text(_) | Kind::PlainText(_)) {
            layer
                .typed
                .extend(value.to_typed().map(|json| (name.clone(), json)));
        }
        let assigned = match (why, text) {
            _ if is_for_ansible => continue,
            (Some(why), _) => Assigned::Withheld(why.to_owned()),
            (None, Some(text)) => Assigned::Text(text),
            (None, None) => Assigned::Nothing,
        };
        layer.values.insert(name.clone(), assigned);
        if let Some(spelling) = value.first_spelling() {
            layer.spellings.insert(written_name(name), spelling.to_owned());
        }
    }
    layer
}

/// Adds the names that a group or host lists as secret.
fn read_marks(variables: &Variables, marks: &mut Marks) -> Result<(), InventoryError> {
    let Some(value) = variables.get(SECRETS) else {
        return Ok(());
    };
    let text = text_of(value, SECRETS)?;
    // In a file of INI a list is its JSON, or names with commas between them.
    let names = match text.starts_with(['[', '{']) {
        true => serde_json::from_str::<Vec<String>>(&text).ok(),
        false => Some(text.split([',', ' ']).map(str::to_owned).collect()),
    };
    let why = format!("`{SECRETS}` must be a list of names");
    let names = names.ok_or_else(|| value.place.refuse(why, "write it as [\"licence\", \"webhook\"]"))?;
    marks.0.extend(names.into_iter().filter(|name| !name.is_empty()));
    Ok(())
}

/// Reads the environment of a host. What only Ansible can read in it refuses this host alone.
fn read_environment(node: &mut Node, value: &Tree) -> Result<(), InventoryError> {
    if let Some(why) = value.unreadable() {
        let why = format!("its `{ENVIRONMENT}` is {why}, which only Ansible can read; write a literal value");
        node.login.refusal.get_or_insert(why);
        return Ok(());
    }
    // In a file of INI a table is its JSON.
    let text = value.to_text().unwrap_or_default();
    let read: Option<BTreeMap<String, serde_json::Value>> = serde_json::from_str(&text).ok();
    let names = read.filter(|read| read.keys().all(|name| is_environment_name(name)));
    let Some(names) = names else {
        let why = format!(
            "`{ENVIRONMENT}` of `{}` must be a table of names and values",
            node.name
        );
        return Err(value
            .place
            .refuse(why, "write it as {\"ETCDCTL_CACERT\": \"/etc/etcd/ca.pem\"}"));
    };
    let values = names
        .into_iter()
        .map(|(name, read)| match (value.get(&name).map(|it| &it.kind), read) {
            (Some(Kind::Number(digits, _)), _) => (
                name.clone(),
                value
                    .get(&name)
                    .and_then(Tree::spelling)
                    .unwrap_or(digits)
                    .to_owned(),
            ),
            (_, serde_json::Value::String(text)) => (name, text),
            (_, other) => (name, other.to_string()),
        });
    node.environment = values.collect();
    Ok(())
}
