//! Values as `take-out` stores them on nodes, for a `put-back` by any later release.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{Column, Row, Table, Truth, Value, Version};
use crate::inventory::NodeName;

/// Plain data. Everybody on a node can read and write such a record, so it holds neither a secret nor a command.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StoredValue {
    Unknown(String),
    Text(String),
    Int(i64),
    Bool(bool),
    Duration(Duration),
    Size(u64),
    Percent(i64),
    Ratio(u32, u32),
    Version(Vec<u64>),
    Path(String),
    Node(String),
    Nodes(Vec<String>),
    Service(String),
    List(Vec<StoredValue>),
    Row(Vec<Column>, Vec<StoredValue>),
    Table(Vec<Column>, Vec<Vec<StoredValue>>, Option<String>),
    Number(String),
    /// A value, its spelling, and whether it is an untyped literal.
    Spelled(Box<StoredValue>, String, bool),
}

impl StoredValue {
    /// `None` for what must not be stored.
    pub fn of(value: &Value) -> Option<StoredValue> {
        let all = |values: &[Value]| values.iter().map(StoredValue::of).collect::<Option<Vec<_>>>();
        Some(match value {
            Value::Unknown(why) | Value::AtLeast(_, why) | Value::Truth(Truth::Unknown(why)) => {
                StoredValue::Unknown(why.to_string())
            }
            Value::Text(text) => StoredValue::Text(text.to_string()),
            Value::Int(number) => StoredValue::Int(*number),
            Value::Number(text) => StoredValue::Number(text.to_string()),
            Value::Spelled(it) => StoredValue::Spelled(
                Box::new(StoredValue::of(&it.value)?),
                it.text.to_string(),
                it.is_untyped,
            ),
            Value::Bool(holds) => StoredValue::Bool(*holds),
            Value::Truth(truth) => StoredValue::Bool(*truth == Truth::Yes),
            Value::Duration(length) => StoredValue::Duration(*length),
            Value::Size(bytes) => StoredValue::Size(*bytes),
            Value::Percent(share) => StoredValue::Percent(*share),
            Value::Ratio(first, second) => StoredValue::Ratio(*first, *second),
            Value::Version(version) => StoredValue::Version(version.0.clone()),
            Value::Path(path) => StoredValue::Path(path.to_string()),
            Value::Node(node) => StoredValue::Node(node.to_string()),
            Value::Nodes(nodes) => StoredValue::Nodes(nodes.iter().map(ToString::to_string).collect()),
            Value::Service(name) => StoredValue::Service(name.to_string()),
            Value::List(items) => StoredValue::List(all(items)?),
            Value::Row(row) => StoredValue::Row(row.columns.to_vec(), all(&row.cells)?),
            Value::Table(table) => StoredValue::Table(
                table.columns.to_vec(),
                table
                    .rows
                    .iter()
                    .map(|it| all(&it.cells))
                    .collect::<Option<_>>()?,
                table.or_more.as_ref().map(ToString::to_string),
            ),
            Value::Command(_) | Value::Secret(_) | Value::Regex(_) => return None,
        })
    }

    pub fn value(&self) -> Value {
        let row = |columns: &Arc<Vec<Column>>, cells: &[StoredValue]| {
            let mut cells = Vec::from_iter(cells.iter().map(StoredValue::value));
            cells.resize(columns.len(), Value::unknown("the stored row is incomplete"));
            let columns = columns.clone();
            Row { columns, cells }
        };
        match self {
            StoredValue::Unknown(why) => Value::unknown(why.as_str()),
            StoredValue::Text(text) => Value::text(text.as_str()),
            StoredValue::Int(number) => Value::Int(*number),
            StoredValue::Number(text) => Value::Number(text.as_str().into()),
            StoredValue::Spelled(value, text, is_untyped) => value.value().spelled(text, *is_untyped),
            StoredValue::Bool(holds) => Value::Bool(*holds),
            StoredValue::Duration(length) => Value::Duration(*length),
            StoredValue::Size(bytes) => Value::Size(*bytes),
            StoredValue::Percent(share) => Value::Percent(*share),
            StoredValue::Ratio(first, second) => Value::Ratio(*first, *second),
            StoredValue::Version(numbers) => Value::Version(Version(numbers.clone())),
            StoredValue::Path(path) => Value::Path(path.as_str().into()),
            StoredValue::Node(node) => Value::Node(NodeName::from(node.as_str())),
            StoredValue::Nodes(nodes) => {
                Value::Nodes(nodes.iter().map(|it| NodeName::from(it.as_str())).collect())
            }
            StoredValue::Service(name) => Value::Service(name.as_str().into()),
            StoredValue::List(items) => Value::List(Arc::new(items.iter().map(StoredValue::value).collect())),
            StoredValue::Row(columns, cells) => Value::Row(Arc::new(row(&Arc::new(columns.clone()), cells))),
            StoredValue::Table(columns, rows, or_more) => {
                let columns = Arc::new(columns.clone());
                Value::Table(Arc::new(Table {
                    rows: rows.iter().map(|cells| row(&columns, cells)).collect(),
                    columns,
                    or_more: or_more.as_deref().map(Into::into),
                    is_chosen: false,
                }))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_keep_spellings_and_older_ones_open() {
        let open = |json: &str| serde_json::from_str::<StoredValue>(json).expect(json).value();
        assert_eq!(open(r#"{"version":[22,4]}"#).to_string(), "22.4");
        assert_eq!(open(r#"{"percent":1250}"#).to_string(), "12.5%");
        let values = Value::list(vec![
            Value::Number("1.10".into()),
            Value::Number("2.10".into()).spelled("2.10", true),
            Value::Duration(Duration::from_secs(90)).spelled("90s", false),
        ]);
        let json = serde_json::to_string(&StoredValue::of(&values)).expect("it is plain data");
        assert_eq!(open(&json), values);
    }
}
