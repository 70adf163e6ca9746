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
mod role;
mod tasks;
mod variables;
mod vault;
mod yaml;

use std::borrow::Cow;
use std::collections::BTreeMap;

use super::source::{Source, SourceRange, Surroundings};
use super::tree::{Kind, Tree};
use crate::inventory::logins::BECOME_PASSWORD;
use crate::inventory::node::is_environment_name;
use crate::inventory::secrets::Marks;
use crate::inventory::variables::{Assigned, Layer, Layers, written_name};
use crate::inventory::{Inventory, InventoryError, Node, NodeName, NodeSet, Unread};
use draft::{ALL, Variables};
use variables::VariableReader;

pub(super) use draft::Draft;
pub(super) use etc_hosts::is_hosts_line;
pub(super) use hosts::is_ipv6;
pub use role::{Role, VariableFile, read_role, read_variable_file};
pub(super) use variables::{ending_of, join_path, read_tree, refuse_vault};
pub use vault::decrypt;
pub(super) use vault::open_source;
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
    let settings = surroundings.ansible()?;
    check_group_names(&draft, settings.renames_groups.as_deref(), base)?;
    let inline = draft.groups.iter_mut().map(|group| &mut group.variables);
    let inline = inline.chain(draft.hosts.iter_mut().map(|host| &mut host.variables));
    for value in inline.flat_map(BTreeMap::values_mut) {
        vault::open_values(value, surroundings);
    }
    let mut reader = VariableReader::of_inventory(surroundings)?;
    reader.repeats = std::mem::take(&mut draft.repeats);
    let of_files = FileVariables::read(&draft, base, &reader)?;
    let mut ranks = vec![0; draft.groups.len()];
    for (rank, group) in draft.order().into_iter().enumerate() {
        ranks[group] = rank;
    }
    let mut layers = Layers::default();
    let mut marks = Marks::default();
    let mut add = |layers: &mut Layers, owner: &str, variables: &Variables| {
        read_marks(variables, &mut marks).map(|()| layers.add(make_layer(owner, variables)))
    };
    // For each of the three places of a group's variables: those of each group, and their layer.
    let mut rows: [Vec<(&Variables, Option<usize>)>; 3] = Default::default();
    for (at, group) in draft.groups.iter().enumerate() {
        let places = [&group.variables, &of_files.groups[at], &of_files.groups_here[at]];
        for (row, variables) in rows.iter_mut().zip(places) {
            row.push((variables, add(&mut layers, &group.name, variables)?));
        }
    }

    let configured = configured_login(&settings.login);
    let mut logins = Vec::with_capacity(draft.hosts.len());
    let mut members: Vec<Vec<NodeName>> = vec![Vec::new(); draft.groups.len()];
    for (host, own) in draft.hosts.iter().zip(&of_files.hosts) {
        let mut within = draft.ancestors(host.groups.iter().copied());
        within.insert(ALL);
        let mut within = Vec::from_iter(within);
        within.sort_by_key(|group| ranks[*group]);
        let node = NodeName::from(host.name.as_str());
        let mut stack: Vec<_> = rows
            .iter()
            .flat_map(|row| within.iter().map(|at| row[*at]))
            .collect();
        for variables in [&host.variables, own] {
            stack.push((variables, add(&mut layers, &host.name, variables)?));
        }
        let merged = if settings.merges_tables {
            find_merged(&stack, &reader)
        } else {
            Variables::new()
        };
        let of_merged = add(&mut layers, &host.name, &merged)?;
        for layer in stack.iter().filter_map(|(_, layer)| *layer).chain(of_merged) {
            layers.apply(layer, &node);
        }
        let find = |name: &'static str| {
            let mut from_top = stack
                .iter()
                .rev()
                .map(|(variables, _)| *variables)
                .chain([&configured]);
            Some((
                name,
                Cow::Borrowed(from_top.find_map(|variables| variables.get(name))?),
            ))
        };
        let names = connection::CONNECTION
            .into_iter()
            .chain(BECOME)
            .chain(BECOME_PASSWORD)
            .chain([ENVIRONMENT]);
        logins.push(names.filter_map(find).collect::<LoginVariables<'_>>());
        for group in within {
            members[group].push(node.clone());
        }
    }
    let names = draft.groups.iter().map(|group| group.name.clone());
    let groups: BTreeMap<String, NodeSet> = names.zip(members.into_iter().map(NodeSet::from_iter)).collect();
    layers.listed = draft.list_hosts();
    layers.first_named = draft.hosts.iter().map(|host| host.name.as_str().into()).collect();
    layers.locked_file = reader.locked.take();

    let of_all = |name: &str| {
        of_files.groups[ALL]
            .get(name)
            .or(draft.groups[ALL].variables.get(name))
    };
    let cluster = of_all(CLUSTER).map(|value| text_of(value, CLUSTER)).transpose()?;
    let system = of_all(SYSTEM).map(|value| text_of(value, SYSTEM)).transpose()?;
    let build = |nodes: Vec<Node>, layers: Layers| {
        let name = cluster.as_deref().unwrap_or(name);
        let built = Inventory::build(name, system.as_deref(), nodes, groups.clone(), BTreeMap::new());
        let mut inventory = built.map_err(|error| locate(&draft, &of_all, error))?;
        inventory.layers = layers;
        Ok::<Inventory, InventoryError>(inventory)
    };
    if logins
        .iter()
        .flatten()
        .any(|(name, value)| is_expanded(name, value))
    {
        let hosts = layers.first_named.clone();
        let without_logins = build(hosts.iter().cloned().map(Node::new).collect(), layers.clone())?;
        for (node, login) in hosts.iter().zip(&mut logins) {
            let expanded = expand_login(login, |name| surroundings.expand(&without_logins, node, name));
            if let Some(layer) = layers.add(make_layer(node.as_str(), &expanded)) {
                layers.apply(layer, node);
            }
        }
    }
    let mut nodes = Vec::with_capacity(draft.hosts.len());
    let mut root_for_modules = NodeSet::default();
    for (host, login) in draft.hosts.iter().zip(&logins) {
        let known = login.iter().map(|(name, value)| (*name, &**value)).collect();
        let node = make_node(&host.name.as_str().into(), &known)?;
        if becomes_root(&known) {
            root_for_modules.insert(node.name.clone());
        }
        nodes.push(Node {
            aliases: host.aliases.clone(),
            ..node
        });
    }
    check_addresses(&draft, &nodes)?;
    layers.index_names();
    let mut inventory = build(nodes, layers)?;
    inventory.installation.root_for_modules = root_for_modules;
    inventory.secret_marks = marks;
    Ok(inventory)
}

/// What `group_vars` and `host_vars` have for each group and host of a draft.
#[derive(Default)]
struct FileVariables {
    groups: Vec<Variables>,
    /// Those of the working folder. For `all`, they are among the others.
    groups_here: Vec<Variables>,
    hosts: Vec<Variables>,
}

impl FileVariables {
    fn read(draft: &Draft, base: &str, reader: &VariableReader<'_>) -> Result<FileVariables, InventoryError> {
        let mut found = FileVariables::default();
        let beside = reader.folder(base, "group_vars")?;
        let here = reader.folder_here(base, "group_vars")?;
        for (at, group) in draft.groups.iter().enumerate() {
            let mut of_beside = Variables::new();
            let mut of_here = Variables::new();
            beside.read(&group.name, &mut of_beside)?;
            here.read(&group.name, if at == ALL { &mut of_beside } else { &mut of_here })?;
            found.groups.push(of_beside);
            found.groups_here.push(of_here);
        }
        let folders = [
            reader.folder(base, "host_vars")?,
            reader.folder_here(base, "host_vars")?,
        ];
        for host in &draft.hosts {
            let mut variables = Variables::new();
            folders
                .iter()
                .try_for_each(|folder| folder.read(&host.name, &mut variables))?;
            found.hosts.push(variables);
        }
        Ok(found)
    }
}

/// The variables of a host that Ansible would merge from several tables.
fn find_merged(stack: &[(&Variables, Option<usize>)], reader: &VariableReader<'_>) -> Variables {
    let mut winners: BTreeMap<&String, &Tree> = BTreeMap::new();
    let mut merged = Variables::new();
    for (name, value) in stack.iter().flat_map(|(variables, _)| *variables) {
        match winners
            .insert(name, value)
            .and_then(|lower| reader.merged(lower, value))
        {
            Some(value) => merged.insert(name.clone(), value),
            None => merged.remove(name),
        };
    }
    merged
}

/// The variables that say how commands get to a host.
type LoginVariables<'t> = BTreeMap<&'static str, Cow<'t, Tree>>;

fn configured_login(settings: &[(&'static str, String)]) -> Variables {
    let variable = |(name, text): &(&str, String)| {
        let kind = Kind::PlainText(text.clone());
        let place = Source::new("Ansible's configuration", text.as_str()).beginning();
        ((*name).to_owned(), Tree { kind, place })
    };
    settings.iter().map(variable).collect()
}

fn is_expanded(name: &str, value: &Tree) -> bool {
    name != ENVIRONMENT && matches!(value.kind, Kind::Text(_)) && value.unreadable().is_some()
}

/// Evaluates the Jinja2 in these variables, and returns the passwords among the results.
fn expand_login(
    login: &mut LoginVariables<'_>,
    expand: impl Fn(&str) -> Result<String, String>,
) -> Variables {
    let mut passwords = Variables::new();
    for (name, value) in login.iter_mut().filter(|(name, value)| is_expanded(name, value)) {
        value.to_mut().kind = match expand(name) {
            Ok(text) => Kind::PlainText(text),
            Err(why) => Kind::Unread(Unread::Failed(format!("a template without a value: {why}"))),
        };
        if BECOME_PASSWORD.contains(name) && value.unreadable().is_none() {
            passwords.insert((*name).to_owned(), value.clone().into_owned());
        }
    }
    passwords
}

fn check_group_names(draft: &Draft, renames: Option<&str>, base: &str) -> Result<(), InventoryError> {
    let is_odd =
        |name: &str| name.contains(['-', '.', ':']) || name.starts_with(|first: char| first.is_ascii_digit());
    match renames.zip(draft.groups.iter().find(|group| is_odd(&group.name))) {
        Some((setting, group)) => Err(InventoryError::NotRead {
            path: join_path(base, "."),
            why: format!(
                "{setting} is not supported, and renames the group `{}`",
                group.name
            ),
            help: Some("use only letters, digits and `_` in its name".to_owned()),
        }),
        None => Ok(()),
    }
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
        let is_plain = matches!(value.kind, Kind::Text(_) | Kind::PlainText(_)) && !value.place.is_in_vault();
        if is_for_ansible || is_template || !is_plain {
            layer.typed.insert(name.clone(), value.to_typed());
        }
        let assigned = match (why, text) {
            _ if is_for_ansible => continue,
            (Some(why), _) if value.is_unknown() => Assigned::Unknown(why.to_owned()),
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
