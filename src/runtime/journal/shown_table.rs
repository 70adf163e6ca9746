//! The table of a `show`, for programs.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::inventory::InventorySecrets;
use crate::value::{Row, Value};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownTable {
    pub columns: Vec<String>,
    /// Each cell by its column, as it prints. An unknown one has no text.
    pub rows: Vec<BTreeMap<String, Option<String>>>,
}

impl ShownTable {
    pub fn of(value: &Value) -> Option<ShownTable> {
        let (columns, rows) = match value {
            Value::Table(table) => (&table.columns, &table.rows[..]),
            Value::Row(row) => (&row.columns, std::slice::from_ref(&**row)),
            _ => return None,
        };
        let columns: Vec<String> = columns.iter().map(|column| column.name.clone()).collect();
        let cells = |row: &Row| {
            let texts = row
                .cells
                .iter()
                .map(|cell| (!cell.is_unknown()).then(|| cell.to_string()));
            columns.iter().cloned().zip(texts).collect()
        };
        let rows = rows.iter().map(cells).collect();
        Some(ShownTable { columns, rows })
    }

    pub(super) fn mask(&mut self, secrets: &InventorySecrets) {
        for column in &mut self.columns {
            secrets.mask(column);
        }
        for row in &mut self.rows {
            let cells = std::mem::take(row).into_iter();
            *row = cells
                .map(|(column, text)| (secrets.masked(column), text.map(|text| secrets.masked(text))))
                .collect();
        }
    }
}
