//! `become`, `ignore-units`, `reboot-limit` and `[systems.NAME]`.

use std::collections::BTreeMap;

use serde::Deserialize;
use toml::de::{DeTable, DeValue};

use super::{File, Top, Value, span};
use crate::inventory::node::is_environment_name;
use crate::inventory::{
    GivenSetting, Installation, InventoryError, NodeName, NodeSet, SecretSource, SettingValue,
};

pub(super) const SECRET_SOURCES: [&str; 4] = ["command", "env", "file", "node-file"];
/// In a value, this stands for the name of each node.
const NODE: &str = "{node}";

/// In seconds.
const REBOOT_LIMITS: std::ops::RangeInclusive<u64> = 10..=24 * 3600;

#[derive(Deserialize)]
#[serde(untagged, expecting = "true, false or a set of nodes")]
pub(super) enum Become {
    Everywhere(bool),
    On(String),
}

/// The nodes and groups that settings can refer to.
pub(super) struct Hosts<'h> {
    pub all: NodeSet,
    pub groups: &'h BTreeMap<String, NodeSet>,
}

impl<'a> File<'a> {
    /// Adds what the file says to `installation`.
    pub(super) fn read_installation(
        &self,
        top: &DeTable<'a>,
        fields: &Top,
        hosts: &Hosts<'_>,
        installation: &mut Installation,
    ) -> Result<(), InventoryError> {
        if let Some(written) = &fields.r#become {
            installation.root_for_modules = NodeSet::default();
            installation.root = match written.get_ref() {
                Become::Everywhere(true) => hosts.all.clone(),
                Become::Everywhere(false) => NodeSet::default(),
                Become::On(set) => self.known_nodes(set, written.span(), hosts)?,
            };
        }
        if let Some(patterns) = &fields.ignore_units {
            installation.ignored = patterns
                .items
                .iter()
                .map(|pattern| pattern.text.clone())
                .collect();
        }
        if let Some(written) = &fields.reboot_limit {
            let Some(limit) = written.duration(REBOOT_LIMITS) else {
                let why = "`reboot-limit` must be a duration from \"10s\" to \"24h\"";
                return Err(self.refuse(written.at.clone(), why));
            };
            installation.reboot_limit = Some(limit);
        }
        for (name, value) in self.table(top, "systems")?.into_iter().flatten() {
            let settings = self.read_system(self.settings_table(value)?, hosts)?;
            installation.systems.insert(name.get_ref().to_string(), settings);
        }
        Ok(())
    }

    fn read_system(
        &self,
        table: &DeTable<'a>,
        hosts: &Hosts<'_>,
    ) -> Result<BTreeMap<String, GivenSetting>, InventoryError> {
        let mut settings: BTreeMap<String, GivenSetting> = BTreeMap::new();
        for (key, written) in table {
            let name = key.get_ref().as_ref();
            if matches!(name, "nodes" | "groups") {
                continue;
            }
            let (mut given, value) = (self.new_setting(written), self.read_setting(name, written)?);
            match &value {
                SettingValue::Text(text) if text.contains(NODE) => {
                    given.by_node = hosts
                        .all
                        .iter()
                        .map(|node| (node.clone(), for_node(&value, node)))
                        .collect();
                }
                _ => given.common = Some(value),
            }
            settings.insert(name.to_owned(), given);
        }
        // A node's own value outranks those of its groups, and so settles a conflict between them.
        let mut origins: BTreeMap<(&str, NodeName), &str> = BTreeMap::new();
        for (level, prefix) in [("nodes", ""), ("groups", "@")] {
            for (set, values) in self.table(table, level)?.into_iter().flatten() {
                let nodes = self.known_nodes(&format!("{prefix}{}", set.get_ref()), set.span(), hosts)?;
                for (key, written) in self.settings_table(values)? {
                    let name = key.get_ref().as_ref();
                    let value = self.read_setting(name, written)?;
                    let given = settings
                        .entry(name.to_owned())
                        .or_insert_with(|| self.new_setting(written));
                    for node in &nodes {
                        let value = for_node(&value, node);
                        match origins.get(&(name, node.clone())) {
                            None => {
                                origins.insert((name, node.clone()), level);
                                given.by_node.insert(node.clone(), value);
                            }
                            Some(origin) if *origin == level && given.by_node[node] != value => {
                                let why = format!(
                                    "`{name}` is set to two different values for {node}; set it only once for that node"
                                );
                                return Err(self.unreadable(why, written.span()));
                            }
                            Some(_) => {}
                        }
                    }
                }
            }
        }
        Ok(settings)
    }

    fn settings_table<'t>(&self, value: &'t Value<'a>) -> Result<&'t DeTable<'a>, InventoryError> {
        let table = value.get_ref().as_table();
        table.ok_or_else(|| {
            self.wrong_value(value, "this entry", "a table of settings, such as [systems.etcd]")
        })
    }

    fn new_setting(&self, value: &Value<'a>) -> GivenSetting {
        let line = self.text[..value.span().start].matches('\n').count() + 1;
        GivenSetting {
            place: format!("{}:{line}", self.source.name()),
            ..GivenSetting::default()
        }
    }

    fn known_nodes(
        &self,
        set: &str,
        at: std::ops::Range<usize>,
        hosts: &Hosts<'_>,
    ) -> Result<NodeSet, InventoryError> {
        let nodes = self.expand(set, at.clone(), &|group| hosts.groups.get(group).cloned())?;
        match nodes.difference(&hosts.all).first() {
            Some(node) => Err(InventoryError::WrittenSet {
                text: set.to_owned(),
                why: format!(
                    "the inventory has no node `{node}`; to refer to a group, put `@` before its name"
                ),
                file: self.source.clone(),
                at: span(at),
            }),
            None => Ok(nodes),
        }
    }

    fn read_setting(&self, name: &str, value: &Value<'a>) -> Result<SettingValue, InventoryError> {
        let what = format!("`{name}`");
        Ok(match value.get_ref() {
            DeValue::Array(items) => {
                let items = items.iter().map(|item| self.scalar_of(item, &what));
                SettingValue::List(items.collect::<Result<_, _>>()?)
            }
            DeValue::Table(table) => SettingValue::Secret(self.read_secret_source(&what, table, value)?),
            _ => SettingValue::Text(self.scalar_of(value, &what)?),
        })
    }

    pub(super) fn read_secret_source(
        &self,
        what: &str,
        table: &DeTable<'a>,
        value: &Value<'a>,
    ) -> Result<SecretSource, InventoryError> {
        let (Some((key, source)), 1) = (table.iter().next(), table.len()) else {
            let why = format!(
                "the secret {what} needs exactly one of: {}",
                SECRET_SOURCES.join(", ")
            );
            return Err(self.unreadable(why, value.span()));
        };
        let text = self.text_of(source, what)?.to_owned();
        Ok(match key.get_ref().as_ref() {
            "command" => SecretSource::Command(text),
            "env" if is_environment_name(&text) => SecretSource::Environment(text),
            "env" => return Err(self.wrong_value(source, "`env`", "the name of a variable, without `$`")),
            "file" if text.starts_with("~/") => SecretSource::File(text),
            "file" => SecretSource::File(self.beside(&text)),
            "node-file" => SecretSource::NodeFile(text),
            _ => return Err(self.unknown_key(key, "a secret", &SECRET_SOURCES)),
        })
    }
}

fn for_node(value: &SettingValue, node: &NodeName) -> SettingValue {
    match value {
        SettingValue::Text(text) => SettingValue::Text(text.replace(NODE, node.as_str())),
        other => other.clone(),
    }
}
