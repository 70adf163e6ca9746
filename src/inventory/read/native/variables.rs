//! `[variables]`, and `[variables.GROUP]`. A host's value wins over its group's, and that over a constant.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use toml::de::{DeTable, DeValue};

use super::{File, Value};
use crate::inventory::variables::{Layer, Layers};
use crate::inventory::{InventoryError, NodeSet};

/// Variables, and the nodes that have them.
pub(super) type SetLayer = (NodeSet, Layer);

pub(super) fn read_constants<'a>(
    file: &File<'a>,
    top: &DeTable<'a>,
) -> Result<BTreeMap<String, String>, InventoryError> {
    let mut constants = BTreeMap::new();
    for (key, value) in file.table(top, "variables")?.into_iter().flatten() {
        if !value.get_ref().is_table() {
            let what = format!("the constant `{}`", key.get_ref());
            constants.insert(key.get_ref().to_string(), file.scalar_of(value, &what)?);
        }
    }
    Ok(constants)
}

/// Puts the variables of groups and nodes on those that the file has imported.
pub(super) fn add_layers<'a>(
    file: &File<'a>,
    top: &DeTable<'a>,
    (groups, of_nodes): (&BTreeMap<String, NodeSet>, Vec<SetLayer>),
    layers: &mut Layers,
) -> Result<(), InventoryError> {
    let (mut of_groups, table) = (Vec::new(), file.table(top, "variables")?);
    for (key, value) in table.into_iter().flatten() {
        let (group, Some(entries)) = (key.get_ref().as_ref(), value.get_ref().as_table()) else {
            continue;
        };
        let Some(nodes) = groups.get(group) else {
            let known = Vec::from_iter(groups.keys().map(String::as_str));
            return Err(file.unknown_key(key, "`variables`, where a table is named after a group", &known));
        };
        let mut texts = BTreeMap::new();
        for (name, value) in entries {
            let name = name.get_ref().to_string();
            texts.insert(
                name.clone(),
                file.scalar_of(value, &format!("`{name}` of `{group}`"))?,
            );
            if table.is_some_and(|it| it.contains_key(name.as_str())) {
                layers.overridden.insert(name);
            }
        }
        of_groups.push((nodes.clone(), make_layer(file, group, texts, value)));
    }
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
    layers.typed_constants = table.map(|it| read_typed(file, it)).unwrap_or_default();
    Ok(())
}

pub(super) fn make_layer<'a>(
    file: &File<'a>,
    owner: &str,
    texts: BTreeMap<String, String>,
    table: &Value<'a>,
) -> Layer {
    let typed = table.get_ref().as_table().map(|it| read_typed(file, it));
    Layer {
        typed: typed.unwrap_or_default(),
        ..Layer::of_texts(owner, texts)
    }
}

/// The booleans and numbers of a table, as JSON. `1.10` stays a text, since it is no longer that as a number.
fn read_typed<'a>(file: &File<'a>, table: &DeTable<'a>) -> BTreeMap<String, String> {
    let entries = table.iter().filter_map(|(key, value)| {
        let text = file.text[value.span()].replace('_', "");
        let is_exact = || {
            let written = text.parse::<serde_json::Value>().map(|it| it.to_string());
            written.is_ok_and(|it| it == text)
        };
        let is_scalar = matches!(
            value.get_ref(),
            DeValue::Boolean(_) | DeValue::Integer(_) | DeValue::Float(_)
        );
        (is_scalar && is_exact()).then(|| (key.get_ref().to_string(), text.clone()))
    });
    entries.collect()
}
