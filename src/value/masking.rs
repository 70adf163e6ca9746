use std::sync::Arc;

use super::{Row, Value};
use crate::inventory::InventorySecrets;

/// Measured facts for display, without the inventory's secrets.
pub(crate) fn masked_facts(
    mut facts: Vec<(String, Value)>,
    secrets: &InventorySecrets,
) -> Vec<(String, Value)> {
    if !secrets.is_empty() {
        facts.iter_mut().for_each(|(_, value)| mask_value(value, secrets));
    }
    facts
}

fn mask_value(value: &mut Value, secrets: &InventorySecrets) {
    let mask_row = |row: &mut Row| row.cells.iter_mut().for_each(|it| mask_value(it, secrets));
    match value {
        Value::List(values) => Arc::make_mut(values)
            .iter_mut()
            .for_each(|it| mask_value(it, secrets)),
        Value::Row(row) => mask_row(Arc::make_mut(row)),
        Value::Table(table) => Arc::make_mut(table).rows.iter_mut().for_each(mask_row),
        Value::Text(text) | Value::Path(text) | Value::Unknown(text) => {
            *text = secrets.masked(text.to_string()).into();
        }
        _ => {}
    }
}
