use std::sync::Arc;

use super::{Column, Row, Secret, Value};
use crate::inventory::{InventorySecrets, MASK};

/// Measured facts for display, without the inventory's secrets.
pub fn masked_facts(mut facts: Vec<(String, Value)>, secrets: &InventorySecrets) -> Vec<(String, Value)> {
    if !secrets.is_empty() {
        for (_, value) in &mut facts {
            rewrite_texts(value, &|text| secrets.masked(text.to_owned()));
        }
    }
    facts
}

/// The value as it would be with this secret in place of each `***`. It must never be shown or sent.
pub(crate) fn unmasked_value(value: &Value, secret: &Secret) -> Value {
    let mut value = value.clone();
    rewrite_texts(&mut value, &|text| text.replace(MASK, secret.reveal()));
    value
}

fn rewrite_texts(value: &mut Value, rewrite: &dyn Fn(&str) -> String) {
    let rename = |columns: &mut Arc<Vec<Column>>| {
        if columns.iter().any(|it| rewrite(&it.name) != it.name) {
            Arc::make_mut(columns)
                .iter_mut()
                .for_each(|it| it.name = rewrite(&it.name));
        }
    };
    let rewrite_row = |row: &mut Row| {
        rename(&mut row.columns);
        row.cells.iter_mut().for_each(|it| rewrite_texts(it, rewrite));
    };
    match value {
        Value::List(values) => Arc::make_mut(values)
            .iter_mut()
            .for_each(|it| rewrite_texts(it, rewrite)),
        Value::Row(row) => rewrite_row(Arc::make_mut(row)),
        Value::Table(table) => {
            let table = Arc::make_mut(table);
            rename(&mut table.columns);
            table.rows.iter_mut().for_each(rewrite_row);
        }
        Value::Text(text) | Value::Path(text) | Value::Unknown(text) => *text = rewrite(text).into(),
        _ => {}
    }
}
