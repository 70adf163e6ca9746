//! Reads `cluster.toml`.

mod environment;
mod fields;
mod groups;
mod lock;
mod services;
mod systems;
mod variables;

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;
use std::sync::Arc;

use miette::{NamedSource, SourceSpan};
use serde::Deserialize;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::Surroundings;
use crate::diagnostic::nearest;
use crate::inventory::{ALL_NODES, Inventory, InventoryError, MEMBER_NAME, Node, NodeName, NodeSet};
use crate::messages;
use fields::{Section, Text, Texts};
use variables::SetLayer;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[expect(dead_code, reason = "a section is named here so that its key is known")]
struct Top {
    name: Option<Text>,
    system: Option<Text>,
    variables: Option<Section>,
    environment: Option<Section>,
    groups: Option<Section>,
    nodes: Option<Section>,
    lock: Option<Section>,
    notify: Option<Section>,
    hosts: Option<Text>,
    r#become: Option<Spanned<systems::Become>>,
    systems: Option<Section>,
    services: Option<Section>,
    secrets: Option<Texts>,
    ignore_units: Option<Texts>,
    reboot_limit: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NotifyTable {
    command: Option<Text>,
}

/// Keys of a node with a meaning of their own; every other one is a variable.
const NODE_KEYS: [&str; 2] = ["address", "aliases"];

type Value<'a> = Spanned<DeValue<'a>>;

/// Reads a `cluster.toml`; `name` is the file's. `import` reads the inventory that `hosts` names.
pub(super) fn read_native(
    name: &str,
    text: &str,
    surroundings: &dyn Surroundings,
    import: &dyn Fn(&str) -> Result<Inventory, InventoryError>,
) -> Result<Inventory, InventoryError> {
    let file = File {
        text,
        source: Arc::new(NamedSource::new(name, text.to_owned())),
    };
    let whole = DeTable::parse(text).map_err(|error| InventoryError::Unreadable {
        why: error.message().to_owned(),
        file: file.source.clone(),
        at: span(error.span().unwrap_or(0..0)),
    })?;
    let top = whole.get_ref();
    let mut fields: Top = file.read_fields(top, "an inventory")?;
    let Some(cluster) = fields.name.take() else {
        return Err(InventoryError::NoName {
            file: file.source.clone(),
            at: (0, text.find('\n').unwrap_or(text.len())).into(),
        });
    };
    let hosts_file = fields.hosts.as_ref().map(|path| file.beside(&path.text));
    let mut imported = hosts_file.as_deref().map(import).transpose()?.unwrap_or_default();
    let (mut nodes, of_nodes) = file.read_nodes(top)?;
    if let Some(names) = fields.secrets.take() {
        imported.secret_marks.0.extend(names.into_strings());
    }
    let imported_hosts: NodeSet = imported.nodes.iter().map(|node| node.name.clone()).collect();
    for mut node in imported.nodes {
        if let Some(own) = nodes.remove(&node.name) {
            node.address = own.address.or(node.address);
            node.login.is_local |= own.login.is_local;
            node.aliases.extend(own.aliases);
            node.environment.extend(own.environment);
        }
        nodes.insert(node.name.clone(), node);
    }
    imported.groups.remove(ALL_NODES);
    let mut groups = file.read_groups(top, &nodes, imported.groups)?;
    file.refuse_groups_as_nodes(top, &groups, &imported_hosts)?;
    for host in groups.values().flatten() {
        nodes
            .entry(host.clone())
            .or_insert_with(|| Node::new(host.clone()));
    }
    let mut written = variables::VariableTables {
        file: &file,
        groups: &groups,
        surroundings,
        marks: &mut imported.secret_marks,
    };
    let variables = written.add_layers(top, of_nodes, &mut imported.layers)?;
    if let Some(table) = file.table(top, "environment")? {
        let of_all = file.read_environment(table)?;
        for node in nodes.values_mut() {
            let own = std::mem::replace(&mut node.environment, of_all.clone());
            node.environment.extend(own);
        }
    }
    let mut installation = imported.installation;
    let all = nodes.keys().cloned().collect();
    services::read_services(&file, top, (&all, &mut groups), &mut installation.services)?;
    let hosts = systems::Hosts { all, groups: &groups };
    file.read_installation(top, &fields, &hosts, &mut installation)?;
    for given in installation
        .systems
        .values()
        .filter_map(|settings| settings.get(MEMBER_NAME))
    {
        for node in nodes.values_mut() {
            let alias = given.on(Some(&node.name)).map(ToString::to_string);
            node.aliases
                .extend(alias.filter(|alias| alias != node.name.as_str() && !node.aliases.contains(alias)));
        }
    }
    let system = fields.system.map(|system| system.text).or(imported.system);
    let nodes = nodes.into_values().collect();
    let lock = file.read_lock(top)?;
    let notify = file.read_notify(top)?;
    let built = Inventory::build(&cluster.text, system.as_deref(), nodes, groups, variables);
    let mut inventory = built.map_err(|error| file.point_out(error))?;
    inventory.installation = installation;
    inventory.imported = hosts_file;
    inventory.default_source = imported.default_source;
    imported.layers.index_names();
    (inventory.layers, inventory.secret_marks) = (imported.layers, imported.secret_marks);
    inventory.lock = lock;
    inventory.notify = notify;
    Ok(inventory)
}

fn span(at: Range<usize>) -> SourceSpan {
    (at.start, at.len()).into()
}

/// The text at hand, for errors that point into it.
struct File<'a> {
    text: &'a str,
    source: Arc<NamedSource<String>>,
}

impl<'a> File<'a> {
    /// A path that is relative to this file.
    fn beside(&self, path: &str) -> String {
        match self.source.name().rsplit_once('/') {
            Some((folder, _)) if !path.starts_with('/') => format!("{folder}/{path}"),
            _ => path.to_owned(),
        }
    }

    fn unreadable(&self, why: String, at: Range<usize>) -> InventoryError {
        let source = super::source::Source::new(self.source.name(), self.text);
        source.place(at.start, at.len()).refuse(why, "")
    }

    fn refuse(&self, at: Range<usize>, why: &str) -> InventoryError {
        InventoryError::Refused {
            why: why.to_owned(),
            help: None,
            file: self.source.clone(),
            at: span(at),
        }
    }

    /// The table under a key at the top, if it is there.
    fn table<'t>(&self, top: &'t DeTable<'a>, key: &str) -> Result<Option<&'t DeTable<'a>>, InventoryError> {
        let Some(value) = top.get(key) else {
            return Ok(None);
        };
        match value.get_ref().as_table() {
            Some(table) => Ok(Some(table)),
            None => Err(self.wrong_value(value, &format!("`{key}`"), &format!("a table: [{key}]"))),
        }
    }

    /// Reads which command hears how runs go.
    fn read_notify(&self, top: &DeTable<'a>) -> Result<Option<String>, InventoryError> {
        let Some(table) = self.table(top, "notify")? else {
            return Ok(None);
        };
        let notify: NotifyTable = self.read_fields(table, "`notify`")?;
        Ok(notify.command.map(|command| command.text))
    }

    /// Reads the nodes, and the variables of each entry.
    fn read_nodes(
        &self,
        top: &DeTable<'a>,
    ) -> Result<(BTreeMap<NodeName, Node>, Vec<SetLayer>), InventoryError> {
        let mut layers = Vec::new();
        let mut nodes: BTreeMap<NodeName, Node> = BTreeMap::new();
        let mut entries = Vec::new();
        for (key, value) in self.table(top, "nodes")?.into_iter().flatten() {
            entries.push((self.expand(key.get_ref(), key.span(), &|_| None)?, key, value));
        }
        // A host's own entry adds to that of its range. Otherwise, the later of two entries is the second.
        entries.sort_by_key(|(set, key, _)| (set.len() == 1, key.span().start));
        let mut written: HashMap<(NodeName, bool), Range<usize>> = HashMap::new();
        for (set, key, value) in entries {
            let mut template = self.read_node(key.get_ref(), value, &set)?;
            let variables = std::mem::take(&mut template.variables);
            let has_own_way = template.address.is_some() || variables.contains_key("connection");
            layers.push((
                set.clone(),
                variables::make_layer(self, key.get_ref(), variables, value),
            ));
            for name in &set {
                if let Some(first) = written.insert((name.clone(), set.len() == 1), key.span()) {
                    return Err(InventoryError::DuplicateHost {
                        host: name.to_string(),
                        file: self.source.clone(),
                        first: span(first),
                        second: span(key.span()),
                    });
                }
                let mut node = Node {
                    name: name.clone(),
                    ..template.clone()
                };
                if let Some(of_range) = nodes.remove(name) {
                    node.login.is_local |= of_range.login.is_local && !has_own_way;
                    node.environment = of_range.environment.into_iter().chain(node.environment).collect();
                }
                nodes.insert(name.clone(), node);
            }
        }
        Ok((nodes, layers))
    }

    /// `[nodes.web]` would add a host of that name, and say nothing about those of the group.
    fn refuse_groups_as_nodes(
        &self,
        top: &DeTable<'a>,
        groups: &BTreeMap<String, NodeSet>,
        imported_hosts: &NodeSet,
    ) -> Result<(), InventoryError> {
        for key in self.table(top, "nodes")?.into_iter().flat_map(DeTable::keys) {
            let name = key.get_ref().as_ref();
            let host = NodeName::from(name);
            if let Some(members) = groups.get(name)
                && !members.contains(&host)
                && !imported_hosts.contains(&host)
            {
                let why = format!(
                    "`{name}` is a group; write [variables.{name}] for its variables, or [nodes.\"{members}\"]"
                );
                return Err(self.refuse(key.span(), &why));
            }
        }
        Ok(())
    }

    /// Reads what is said of each node of `set`; the name is put in by the caller.
    fn read_node(&self, key: &str, value: &Value<'a>, set: &NodeSet) -> Result<Node, InventoryError> {
        let Some(entries) = value.get_ref().as_table() else {
            let what = format!("the entry of `{key}`");
            return Err(self.wrong_value(value, &what, "a table, such as { rack = \"r1\" }"));
        };
        let mut node = Node::new(NodeName::from(key));
        for (entry, value) in entries {
            let name = entry.get_ref().as_ref();
            let what = format!("`{name}` of `{key}`");
            if NODE_KEYS.contains(&name) && set.len() > 1 {
                return Err(InventoryError::SharedByEntry {
                    what: if name == "address" {
                        "one address"
                    } else {
                        "aliases"
                    }
                    .to_owned(),
                    count: set.len(),
                    example: set.first().map(ToString::to_string).unwrap_or_default(),
                    file: self.source.clone(),
                    at: span(entry.span()),
                });
            }
            match name {
                "address" => node.address = Some(self.text_of(value, &what)?.to_owned()),
                "aliases" => node.aliases = self.read_texts(value, &what)?.into_strings().collect(),
                // With a text it is a variable like any other.
                "environment" if value.get_ref().is_table() => {
                    let table = value.get_ref().as_table();
                    node.environment =
                        table.map_or(Ok(BTreeMap::new()), |table| self.read_environment(table))?;
                }
                // Not taken for a variable: the node would then not be found by it.
                "alias" | "addr" | "ip" => {
                    return Err(self.unknown_key(entry, "a node", &NODE_KEYS));
                }
                _ if nearest(name, NODE_KEYS).is_some() => {
                    return Err(self.unknown_key(entry, "a node", &NODE_KEYS));
                }
                _ => {
                    node.variables
                        .insert(name.to_owned(), self.scalar_of(value, &what)?);
                }
            }
        }
        // Beside an address it is a variable like any other.
        let connection = node
            .variables
            .get("connection")
            .filter(|_| node.address.is_none());
        let connection = connection
            .map(|way| way.trim().to_lowercase())
            .unwrap_or_default();
        node.login.is_local = connection == "local";
        if !node.login.is_local && (connection == "localhost" || nearest(&connection, ["local"]).is_some()) {
            let why = format!(
                "`connection` of {key} is `{connection}`; write `local` for this machine, or give the node an `address`"
            );
            return Err(self.unreadable(why, value.span()));
        }
        Ok(node)
    }

    /// Expands a set written in the string at `at`.
    fn expand(
        &self,
        text: &str,
        at: Range<usize>,
        groups: &dyn Fn(&str) -> Option<NodeSet>,
    ) -> Result<NodeSet, InventoryError> {
        NodeSet::expand_with(text, groups).map_err(|error| match error {
            InventoryError::NodeSet { text, why, at: inner } => {
                // Escapes in the string move what follows them; then all of it is shown.
                let written = self.text.get(at.clone()).unwrap_or_default();
                let at = match written.find(&text) {
                    Some(start) if !text.is_empty() => {
                        (at.start + start + inner.offset(), inner.len()).into()
                    }
                    _ => span(at),
                };
                InventoryError::WrittenSet {
                    text,
                    why,
                    file: self.source.clone(),
                    at,
                }
            }
            other => other,
        })
    }

    fn text_of<'v>(&self, value: &'v Value<'a>, what: &str) -> Result<&'v str, InventoryError> {
        let text = value.get_ref().as_str();
        text.ok_or_else(|| self.wrong_value(value, what, "text in quotes"))
    }

    /// A text, number or yes-or-no, as text.
    fn scalar_of(&self, value: &Value<'a>, what: &str) -> Result<String, InventoryError> {
        match value.get_ref() {
            DeValue::String(text) => Ok(text.to_string()),
            DeValue::Boolean(yes) => Ok(if *yes { "yes" } else { "no" }.to_owned()),
            DeValue::Integer(_) | DeValue::Float(_) => Ok(self.text[value.span()].replace('_', "")),
            _ => Err(self.wrong_value(value, what, "text, a number, true or false")),
        }
    }

    fn wrong_value(&self, value: &Value<'a>, what: &str, wanted: &str) -> InventoryError {
        let found = match value.get_ref() {
            DeValue::String(_) => "text",
            DeValue::Boolean(_) => "a boolean",
            DeValue::Integer(_) | DeValue::Float(_) => "a number",
            DeValue::Datetime(_) => "a date",
            DeValue::Array(_) => "a list",
            DeValue::Table(_) => "a table",
        };
        InventoryError::WrongValue {
            what: what.to_owned(),
            wanted: wanted.to_owned(),
            file: self.source.clone(),
            at: span(value.span()),
            found: found.to_owned(),
        }
    }

    /// Adds the place to an error about the inventory as a whole: the last one where the
    /// name that it speaks of stands by itself.
    fn point_out(&self, mut error: InventoryError) -> InventoryError {
        if let InventoryError::SharedName { name, file, at, .. }
        | InventoryError::UnknownHost {
            host: name, file, at, ..
        }
        | InventoryError::BadName { name, file, at, .. } = &mut error
        {
            let is_part = |byte: Option<&u8>| {
                byte.is_some_and(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(byte))
            };
            let bytes = self.text.as_bytes();
            let place = self
                .text
                .rmatch_indices(name.as_str())
                .map(|(start, _)| start)
                .find(|start| {
                    let before = start.checked_sub(1).and_then(|index| bytes.get(index));
                    !is_part(before) && !is_part(bytes.get(start + name.len()))
                });
            *at = place.map(|start| (start, name.len()).into());
            *file = Some(self.source.clone());
        }
        error
    }

    fn unknown_key(
        &self,
        key: &Spanned<std::borrow::Cow<'a, str>>,
        place: &str,
        known: &[&str],
    ) -> InventoryError {
        let help = match nearest(key.get_ref(), known.iter().copied()) {
            Some(known) => messages::did_you_mean(&known),
            None => format!("there are {}", known.join(", ")),
        };
        InventoryError::UnknownKey {
            key: key.get_ref().to_string(),
            place: place.to_owned(),
            help,
            file: self.source.clone(),
            at: span(key.span()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::{describe_inventory, read_inventory};

    const EXAMPLE: &str = r#"
name = "pcs1"
system = "pstorage"
[variables]
stor = "/pstorage"
level = 3
[groups]
mds_nodes = "node[1-5]"
cs_nodes = ["node[1-6]", "@spare"]
spare = "@mds_nodes!node[2-5]"
empty = ""
[nodes."node[1-2]"]
rack = "r1"
[nodes.node3]
address = "10.0.0.3"
aliases = ["n3.example"]
"#;

    #[test]
    fn an_inventory_is_read() {
        let inventory = read_inventory("cluster.toml", EXAMPLE).expect("a good inventory");
        assert_eq!(
            describe_inventory(&inventory),
            "cluster pcs1\nsystem pstorage\nconstants\n  level = 3\n  stor = /pstorage\ngroups\n  all_nodes    6  \
             node[1-6]\n  cs_nodes     6  node[1-6]\n  empty        0\n  mds_nodes    5  node[1-5]\n  spare        \
             1  node1\nrack of a node\n  r1    2  node[1-2]\n"
        );
        assert_eq!(inventory.find("10.0.0.3:22"), Some(NodeName::from("node3")));
    }

    #[test]
    fn what_is_wrong_is_told_with_its_place() {
        let cases = [
            // text, message, what the label points at
            ("name = ", "the inventory cannot be read", ""),
            (
                "system = 'x'",
                "the inventory does not name its cluster",
                "system = 'x'",
            ),
            (
                "name = 'a'\nnods = 1",
                "unknown key `nods` in an inventory",
                "nods",
            ),
            ("name = 1", "`name` must be text in quotes", "1"),
            (
                "name = 'a'\ngroups = 1",
                "`groups` must be a table: [groups]",
                "1",
            ),
            (
                "name = 'a'\n[groups]\nx = ['n1', 'n[1-']",
                "`n[1-` is not a set of nodes: `[` is never closed",
                "[",
            ),
            (
                "name = 'a'\n[groups]\nx = '@y'",
                "`@y` is not a set of nodes: there is no group `y`",
                "@y",
            ),
            (
                "name = 'a'\n[groups]\nx = 'n1'\ny = 'n2,x'",
                "`n2,x` is not a set of nodes: `x` is a group; to include it in another group, write `@x`",
                "'n2,x'",
            ),
            (
                "name = 'a'\n[variables]\nnode = 'q'",
                "a constant cannot be called `node`: `$node` is the current node",
                "node",
            ),
            (
                "name = 'a'\n[groups]\nx = '@y'\ny = '@x'",
                "group `x` contains itself, through x, y",
                "'@x'",
            ),
            (
                "name = 'a'\n[nodes.'n[1-3]']\nrack = 'r'\n[nodes.'n[2-4]']\nrack = 's'",
                "`n2` is defined twice",
                "'n[1-3]'",
            ),
            (
                "name = 'a'\n[nodes.'n[1-3]']\naddress = 'r'",
                "3 nodes cannot share one address",
                "address",
            ),
            (
                "name = 'a'\n[nodes.n1]\nadress = 'r'",
                "unknown key `adress` in a node",
                "adress",
            ),
            (
                "name = 'a'\n[nodes]\nn1 = 3",
                "the entry of `n1` must be a table",
                "3",
            ),
            (
                "name = 'a'\n[notify]\ncomand = 'x'",
                "unknown key `comand` in `notify`",
                "comand",
            ),
            (
                "name = 'a'\n[lock]\nectd = 'x'",
                "unknown key `ectd` in `lock`",
                "ectd",
            ),
            (
                "name = 'a'\n[lock]\netcd = ['http://a:1', 'b:2']",
                "write an etcd address as",
                "'b:2'",
            ),
            ("name = 'a'\n[lock]\netcd = []", "`etcd` names no address", "[]"),
            (
                "name = 'a'\n[lock]\nlease = '1s'",
                "`lease` must be a duration from",
                "'1s'",
            ),
            ("name = 'a'\n[lock]\nlease = 5", "`lease` must be text", "5"),
            (
                "name = 'a'\n[lock]\nkey = 'x'",
                "`certificate` and `key` must be set together",
                "'x'",
            ),
            (
                "name = 'a'\n[environment]\nA-B = 'x'",
                "an environment variable cannot be called `A-B`",
                "A-B",
            ),
            (
                "name = 'a'\n[nodes.n1]\nrack = []",
                "`rack` of `n1` must be text",
                "[]",
            ),
        ];
        for (text, message, label) in cases {
            let error = read_inventory("cluster.toml", text).unwrap_err();
            assert!(error.to_string().starts_with(message), "{text}: {error}");
            let diagnostic: &dyn miette::Diagnostic = &error;
            let at = diagnostic
                .labels()
                .and_then(|mut labels| labels.next())
                .expect(message);
            assert_eq!(&text[at.offset()..at.offset() + at.len()], label, "{text}");
        }
    }
}
