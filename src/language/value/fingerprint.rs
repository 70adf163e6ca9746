//! Hashes of values, for caches.

use std::hash::{Hash, Hasher};

use super::{Row, Value};

impl Value {
    /// Hashes everything that a script can observe. This is stricter than `==`: the versions 6.0 and 6.0.0 are equal,
    /// but print differently.
    pub fn fingerprint(&self, hasher: &mut impl Hasher) {
        std::mem::discriminant(self).hash(hasher);
        match self {
            Value::Unknown(text)
            | Value::Text(text)
            | Value::Path(text)
            | Value::Service(text)
            | Value::Number(text)
            | Value::Regex(text) => text.hash(hasher),
            Value::Spelled(spelled) => {
                spelled.value.fingerprint(hasher);
                (&spelled.text, spelled.is_untyped).hash(hasher);
            }
            Value::Int(number) | Value::Percent(number) => number.hash(hasher),
            Value::AtLeast(number, why) => (number, why).hash(hasher),
            Value::Bool(yes) => yes.hash(hasher),
            Value::Duration(length) => length.hash(hasher),
            Value::Size(bytes) => bytes.hash(hasher),
            Value::Ratio(left, right) => (left, right).hash(hasher),
            Value::Version(version) => version.0.hash(hasher),
            Value::Node(node) => node.hash(hasher),
            Value::Nodes(nodes) => nodes.hash(hasher),
            Value::Command(command) => command.hash(hasher),
            Value::Secret(secret) => secret.hash(hasher),
            Value::Truth(truth) => truth.hash(hasher),
            Value::List(values) => hash_values(values, hasher),
            Value::Row(row) => hash_row(row, hasher),
            Value::Table(table) => {
                (&table.columns, &table.or_more, table.is_chosen, table.rows.len()).hash(hasher);
                table.rows.iter().for_each(|row| hash_row(row, hasher));
            }
        }
    }
}

fn hash_row(row: &Row, hasher: &mut impl Hasher) {
    row.columns.hash(hasher);
    hash_values(&row.cells, hasher);
}

fn hash_values(values: &[Value], hasher: &mut impl Hasher) {
    values.len().hash(hasher);
    values.iter().for_each(|value| value.fingerprint(hasher));
}
