//! `[variables]`, and `[variables.GROUP]`. A host's value wins over its group's, and that over a constant.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use toml::de::{DeTable, DeValue};

use super::systems::SECRET_SOURCES;
use super::{File, Value};
use crate::inventory::secrets::Marks;
use crate::inventory::variables::{Assigned, Layer, Layers};
use crate::inventory::{InventoryError, MASK, NodeSet, SecretSource, Surroundings, Typed, Unread};

/// Variables, and the nodes that have them.
pub(super) type SetLayer = (NodeSet, Layer);

pub(super) struct VariableTables<'f, 'a> {
    pub file: &'f File<'a>,
    pub groups: &'f BTreeMap<String, NodeSet>,
    pub surroundings: &'f dyn Surroundings,
    /// Gets the names of the secrets.
    pub marks: &'f mut Marks,
}

impl<'a> VariableTables<'_, 'a> {
    /// Puts the variables of groups and nodes on those that the file has imported, and returns the constants.
    pub fn add_layers(
        &mut self,
        top: &DeTable<'a>,
        of_nodes: Vec<SetLayer>,
        layers: &mut Layers,
    ) -> Result<BTreeMap<String, String>, InventoryError> {
        let file = self.file;
        let mut constants = Layer::default();
        let mut of_groups = Vec::new();
        for (key, value) in file.table(top, "variables")?.into_iter().flatten() {
            let name = key.get_ref().as_ref();
            match (value.get_ref().as_table(), self.groups.get(name)) {
                (Some(entries), Some(nodes)) => {
                    let mut layer = Layer::of_texts(name, BTreeMap::new());
                    for (key, value) in entries {
                        self.assign(&mut layer, key.get_ref(), value)?;
                    }
                    of_groups.push((nodes.clone(), layer));
                }
                (Some(entries), None) if !is_secret_source(entries) => {
                    let known: Vec<&str> = self.groups.keys().map(String::as_str).collect();
                    return Err(file.unknown_key(
                        key,
                        "`variables`, where a table is named after a group",
                        &known,
                    ));
                }
                _ => self.assign(&mut constants, name, value)?,
            }
        }
        let of_some = of_groups.iter().flat_map(|(_, layer)| layer.values.keys());
        layers.overridden.extend(
            of_some
                .filter(|name| constants.values.contains_key(*name))
                .cloned(),
        );
        // Of two groups, the smaller one says more about a host.
        of_groups.sort_by_key(|(nodes, layer)| (Reverse(nodes.len()), layer.owner.clone()));
        for (nodes, layer) in of_groups {
            if let Some(layer) = layers.add(layer) {
                nodes.iter().for_each(|node| layers.apply_below_host(layer, node));
            }
        }
        for (nodes, layer) in of_nodes {
            if let Some(layer) = layers.add(layer) {
                nodes.iter().for_each(|node| layers.apply(layer, node));
            }
        }
        layers.typed_constants = constants.typed;
        let text = |value| match value {
            Assigned::Text(text) => text,
            _ => MASK.to_owned(),
        };
        Ok(constants
            .values
            .into_iter()
            .map(|(name, value)| (name, text(value)))
            .collect())
    }

    fn assign(&mut self, layer: &mut Layer, name: &str, value: &Value<'a>) -> Result<(), InventoryError> {
        let what = match &*layer.owner {
            "" => format!("the constant `{name}`"),
            group => format!("`{name}` of `{group}`"),
        };
        let (assigned, typed) = match value.get_ref().as_table() {
            None => (
                Assigned::Text(self.file.scalar_of(value, &what)?),
                read_typed(self.file, value),
            ),
            Some(table) => match self.read_secret(name, table, value)? {
                Ok(text) => (
                    Assigned::Text(text.clone()),
                    Some(Typed::Secret(Box::new(Typed::Text(text)))),
                ),
                Err(Unread::Unknown(what)) => (Assigned::Unknown(what.clone()), Some(Typed::Unknown(what))),
                Err(Unread::Failed(what)) => (Assigned::Withheld(what.clone()), Some(Typed::Refused(what))),
            },
        };
        layer.values.insert(name.to_owned(), assigned);
        layer.typed.extend(typed.map(|typed| (name.to_owned(), typed)));
        Ok(())
    }

    fn read_secret(
        &mut self,
        name: &str,
        table: &DeTable<'a>,
        value: &Value<'a>,
    ) -> Result<Result<String, Unread>, InventoryError> {
        match self.file.read_secret_source(&format!("`{name}`"), table, value)? {
            SecretSource::NodeFile(_) => {
                let why = format!("`{name}` is needed on this machine, so it takes command, env or file");
                Err(self.file.unreadable(why, value.span()))
            }
            source => {
                self.marks.0.insert(name.to_owned());
                Ok(self.surroundings.secret(&source))
            }
        }
    }
}

fn is_secret_source(table: &DeTable<'_>) -> bool {
    table.len() == 1
        && table
            .keys()
            .all(|key| SECRET_SOURCES.contains(&key.get_ref().as_ref()))
}

pub(super) fn make_layer<'a>(
    file: &File<'a>,
    owner: &str,
    texts: BTreeMap<String, String>,
    table: &Value<'a>,
) -> Layer {
    let entries = table.get_ref().as_table().into_iter().flatten();
    let typed =
        entries.filter_map(|(key, value)| Some((key.get_ref().to_string(), read_typed(file, value)?)));
    Layer {
        typed: typed.collect(),
        ..Layer::of_texts(owner, texts)
    }
}

/// A boolean or a number. `1.10` stays a text, since it is no longer that as a number.
fn read_typed<'a>(file: &File<'a>, value: &Value<'a>) -> Option<Typed> {
    let text = file.text[value.span()].replace('_', "");
    match value.get_ref() {
        DeValue::Boolean(holds) => Some(Typed::Bool(*holds)),
        DeValue::Integer(_) | DeValue::Float(_) => {
            let number = text.parse::<serde_json::Number>().ok()?;
            (number.to_string() == text).then_some(Typed::Number(text))
        }
        _ => None,
    }
}
