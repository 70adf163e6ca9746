use std::collections::HashSet;
use std::sync::Arc;

use super::columns::{find_clashes, name_column};
use super::error::show_lines;
use super::{Apply, Filter, FilterArguments, FilterError, as_text, refuse, refuse_type};
use crate::value::{Column, Row, Table, Type, Value};

pub(super) static JSON: Filter = Filter {
    name: "json",
    says: "Reads JSON: an object is a row, a list of objects is a table.",
    parameters: &[],
    gives: |given, _| match given {
        Type::String => Ok(Type::Any),
        other => refuse_type("text", other),
    },
    examples: &[
        (r#""{\"Health\": \"up\"}" | json | get health"#, "up"),
        (r#""[{\"id\": 2}, {\"id\": 3}]" | json | get id | sum"#, "5"),
        (r#""{\"stateStr\": \"up\"}" | json | get stateStr"#, "up"),
        (r#""[1, 2]" | json | max"#, "2"),
    ],
    apply: Apply::Pure(read_json),
};

fn read_json(value: Value, _: &FilterArguments) -> Result<Value, FilterError> {
    let value = as_text(value);
    let Value::Text(text) = value else {
        return refuse("json", "text", value);
    };
    let not_json = |error: serde_json::Error| FilterError::NotJson {
        why: match text.trim().is_empty() {
            true => "empty input".to_owned(),
            false => error.to_string(),
        },
        shown: show_lines(&text),
    };
    let marked = mark_numbers(&text);
    if marked.is_some() {
        // The marks would hide a malformed number, and move the place of any other error.
        serde_json::from_str::<serde::de::IgnoredAny>(&text).map_err(not_json)?;
    }
    // The reader itself refuses what is nested too deep.
    let read = serde_json::from_str(marked.as_deref().unwrap_or(&text)).map_err(not_json)?;
    Ok(convert_json(read))
}

/// Begins a string that stands for a number.
const NUMBER_MARK: &str = "quorate:number:";

/// The text with its fractions and huge numbers as marked strings, which the reader cannot round; `None` if it has none.
fn mark_numbers(text: &str) -> Option<String> {
    let (bytes, mut marked) = (text.as_bytes(), String::new());
    let (mut at, mut copied, mut is_in_string) = (0, 0, false);
    while let Some(byte) = bytes.get(at) {
        let start = at;
        at += 1;
        match byte {
            b'"' => is_in_string = !is_in_string,
            b'\\' => at += 1,
            b'-' | b'0'..=b'9' if !is_in_string => {
                at += bytes[at..]
                    .iter()
                    .take_while(|it| b"0123456789-+.eE".contains(it))
                    .count();
                let number = &text[start..at];
                if number == "-0" || number.parse::<i64>().is_err() {
                    marked.extend([&text[copied..start], "\"", NUMBER_MARK, number, "\""]);
                    copied = at;
                }
            }
            _ => {}
        }
    }
    (copied > 0).then(|| marked + &text[copied..])
}

fn convert_json(value: serde_json::Value) -> Value {
    match value {
        serde_json::Value::Null => Value::unknown("it is null"),
        serde_json::Value::Bool(yes) => Value::Bool(yes),
        serde_json::Value::Number(number) => number
            .as_i64()
            .map_or_else(|| Value::Number(number.to_string().into()), Value::Int),
        serde_json::Value::String(text) => match text.strip_prefix(NUMBER_MARK) {
            Some(number) => Value::Number(number.into()),
            None => Value::text(text),
        },
        serde_json::Value::Array(values) => convert_array(values),
        serde_json::Value::Object(fields) => {
            let clashes = find_clashes(fields.keys().map(String::as_str));
            convert_object(fields, &clashes)
        }
    }
}

fn convert_object(fields: serde_json::Map<String, serde_json::Value>, clashes: &HashSet<String>) -> Value {
    let (columns, cells) = fields
        .into_iter()
        .map(|(key, value)| {
            let cell = convert_json(value);
            (Column::new(name_column(&key, clashes), cell.kind()), cell)
        })
        .unzip();
    Value::Row(Arc::new(Row {
        columns: Arc::new(columns),
        cells,
    }))
}

/// A list; of objects alone, a table with the columns of all of them.
fn convert_array(values: Vec<serde_json::Value>) -> Value {
    if values.is_empty() || !values.iter().all(serde_json::Value::is_object) {
        return Value::list(values.into_iter().map(convert_json).collect());
    }
    // Keys that one object tells apart by their letter case are different columns in all rows.
    let objects = values.iter().filter_map(serde_json::Value::as_object);
    let clashes = objects
        .flat_map(|fields| find_clashes(fields.keys().map(String::as_str)))
        .collect();
    let convert = |value| match value {
        serde_json::Value::Object(fields) => convert_object(fields, &clashes),
        other => convert_json(other),
    };
    let values: Vec<Value> = values.into_iter().map(convert).collect();
    let mut columns: Vec<Column> = Vec::new();
    for value in &values {
        let Value::Row(row) = value else { continue };
        for column in row.columns.iter() {
            match columns.iter_mut().find(|known| known.name == column.name) {
                None => columns.push(column.clone()),
                Some(known) if known.kind != column.kind => known.kind = Type::Any,
                Some(_) => {}
            }
        }
    }
    let columns = Arc::new(columns);
    let spread = |value: &Value| {
        let Value::Row(row) = value else { return None };
        let is_absent = |column: &Column| row.get(&column.name).is_none();
        let own_columns = match columns.iter().any(is_absent) {
            false => columns.clone(),
            true => {
                let mark = |column: &Column| Column {
                    is_absent: is_absent(column),
                    ..column.clone()
                };
                Arc::new(columns.iter().map(mark).collect())
            }
        };
        let cells = columns.iter().map(|column| match row.get(&column.name) {
            Some(cell) => cell.clone(),
            None => Value::unknown(format!("this object has no `{}`", column.name)),
        });
        Some(Row {
            columns: own_columns,
            cells: cells.collect(),
        })
    };
    Value::Table(Arc::new(Table {
        rows: values.iter().filter_map(spread).collect(),
        columns,
        ..Table::default()
    }))
}
