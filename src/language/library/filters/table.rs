use std::sync::Arc;

use super::{
    Apply, Filter, FilterArguments, FilterError, FilterParameter, ParameterKind, refuse, refuse_type,
};
use crate::diagnostic::nearest;
use crate::messages;
use crate::syntax::ABSENT;
use crate::value::{Column, Row, Table, Type, Value, is_ambiguous};

const TABLE_OR_ROW: &str = "a table or a row";

pub(super) static WHERE: Filter = Filter {
    name: "where",
    says: "Keeps the rows that meet a condition; if the condition could not be evaluated for some rows, the result is marked as possibly incomplete (`or more`).",
    parameters: &[FilterParameter {
        name: "condition",
        kind: ParameterKind::Condition,
        required: true,
        positional: true,
    }],
    gives: |given, _| match given {
        Type::Table(_) | Type::List(_) | Type::Nodes => Ok(given.clone()),
        other => refuse_type(messages::table_list_or_nodes(), other),
    },
    examples: &[(
        r#""ID HOST\n1 n1\n2 n2" | columns | where id is "2" | get host"#,
        "n2",
    )],
    apply: Apply::ByEvaluator,
};

pub(super) static EACH: Filter = Filter {
    name: "each",
    says: "Builds a string for each value; write `$it` in the string to insert the value.",
    parameters: &[FilterParameter {
        name: "text",
        kind: ParameterKind::Each,
        required: true,
        positional: true,
    }],
    // What it writes may be anything, even rows, and is known to the checker alone.
    gives: |given, _| match given {
        Type::Table(_) | Type::List(_) | Type::Nodes => Ok(Type::Any),
        other => refuse_type(messages::table_list_or_nodes(), other),
    },
    examples: &[(r#"["a" "b"] | each "$it:80" | join ",""#, "a:80,b:80")],
    apply: Apply::ByEvaluator,
};

pub(super) static GET: Filter = Filter {
    name: "get",
    says: "Returns a table's column as a list, or a row's cell; `or` sets a default for missing cells.",
    parameters: &[
        FilterParameter {
            name: "column",
            kind: ParameterKind::Column,
            required: true,
            positional: true,
        },
        FilterParameter {
            name: ABSENT,
            kind: ParameterKind::Value(Type::Any),
            required: false,
            positional: false,
        },
    ],
    gives: |given, arguments| match given {
        Type::Table(columns) => match arguments.text(0) {
            Some(name) => Ok(Type::List(Box::new(column_type(columns, name)?))),
            None => Ok(Type::List(Box::new(Type::Any))),
        },
        Type::Row(columns) => match arguments.text(0) {
            Some(name) => column_type(columns, name),
            None => Ok(Type::Any),
        },
        other => refuse_type(TABLE_OR_ROW, other),
    },
    examples: &[
        (r#""ID HOST\n1 n1\n2 n2" | columns | get host"#, "n1 n2"),
        (r#""ID HOST\n1 n1" | columns | only | get host"#, "n1"),
    ],
    apply: Apply::Pure(get_column),
};

fn get_column(value: Value, arguments: &FilterArguments) -> Result<Value, FilterError> {
    if let Some(unknown) = arguments.unknown() {
        return Ok(unknown);
    }
    let name = arguments.text(0).unwrap_or_default();
    if let Some(absent) = arguments.named(ABSENT) {
        return get_or(value, name, absent);
    }
    match value {
        Value::Table(table) if is_bare(&table) => Ok(Value::list(Vec::new())),
        Value::Table(table) => {
            let place = column_place("get", &table.columns, name)?;
            if let Some(why) = &table.or_more {
                return Ok(Value::Unknown(why.clone()));
            }
            Ok(Value::list(column_cells(&table, place)))
        }
        Value::Row(row) => {
            let place = column_place("get", &row.columns, name)?;
            Ok(cell_at(&row, place))
        }
        other => refuse("get", TABLE_OR_ROW, other),
    }
}

/// The same, with `absent` for each row that has no such key. A cell that is there stays as it is, known or not.
fn get_or(value: Value, name: &str, absent: &Value) -> Result<Value, FilterError> {
    let cell_of = |row: &Row| {
        let place = Column::place(&row.columns, name);
        match place.filter(|place| !row.columns[*place].is_absent) {
            Some(place) => cell_at(row, place),
            None => absent.clone(),
        }
    };
    let columns = match &value {
        Value::Table(table) => &table.columns[..],
        Value::Row(row) => &row.columns[..],
        _ => &[],
    };
    // A key that is there in several spellings is not absent.
    if Column::spellings(columns, name).len() > 1 {
        column_place("get", columns, name)?;
    }
    let outer = name
        .split_once('.')
        .and_then(|(outer, _)| Column::place(columns, outer));
    if outer.is_some() && Column::place(columns, name).is_none() {
        return Ok(Value::unknown(format!(
            "`{name}` is not one key; write a `get` for each level"
        )));
    }
    match value {
        Value::Table(table) => Ok(match &table.or_more {
            Some(why) => Value::Unknown(why.clone()),
            None => Value::list(table.rows.iter().map(cell_of).collect()),
        }),
        Value::Row(row) => Ok(cell_of(&row)),
        other => refuse("get", TABLE_OR_ROW, other),
    }
}

/// A value with two readings stays, so that whatever reads it stops. Its row may well be a good one.
fn is_unmeasured(value: &Value) -> bool {
    matches!(value, Value::Unknown(why) if !is_ambiguous(why))
}

pub(super) static KNOWN: Filter = Filter {
    name: "known",
    says: "After a `where`, drops the rows for which the condition could not be evaluated; anywhere else, drops the rows that contain an unknown value.",
    parameters: &[],
    gives: |given, _| match given {
        Type::Table(_) | Type::List(_) => Ok(given.clone()),
        other => refuse_type(messages::table_or_list(), other),
    },
    examples: &[(r#""A B C\n1 2 3\n1" | columns | known | count"#, "1")],
    apply: Apply::Pure(|value, _| match value {
        Value::Table(table) => {
            // Those that a `where` could not judge are not among its rows, whatever else these lack.
            let is_known = |row: &&Row| table.is_chosen || !row.cells.iter().any(is_unmeasured);
            Ok(Value::Table(Arc::new(Table {
                columns: table.columns.clone(),
                rows: table.rows.iter().filter(is_known).cloned().collect(),
                or_more: table.or_more.clone().filter(|why| is_ambiguous(why)),
                is_chosen: table.is_chosen,
            })))
        }
        Value::List(values) => {
            let known = values.iter().filter(|value| !is_unmeasured(value));
            Ok(Value::list(known.cloned().collect()))
        }
        other => refuse("known", messages::table_or_list(), other),
    }),
};

/// Whether it has no rows and no columns, as `columns or none` gives it for an empty text;
/// then no column can be missing.
pub(super) fn is_bare(table: &Table) -> bool {
    table.columns.is_empty() && table.rows.is_empty() && table.or_more.is_none()
}

/// The cells of the column at `place`.
pub(super) fn column_cells(table: &Table, place: usize) -> Vec<Value> {
    table.rows.iter().map(|row| cell_at(row, place)).collect()
}

fn cell_at(row: &Row, place: usize) -> Value {
    row.cells
        .get(place)
        .cloned()
        .unwrap_or_else(|| Value::unknown(messages::no_such_cell()))
}

/// Where the column called `name` stands.
pub(super) fn column_place(
    filter: &'static str,
    columns: &[Column],
    name: &str,
) -> Result<usize, FilterError> {
    Column::place(columns, name).ok_or_else(|| FilterError::NoColumn {
        filter,
        column: name.to_owned(),
        help: suggest_column(columns, name),
    })
}

/// The one column that is not the node's, when there is just one: what each node gave.
pub(super) fn sole_column(columns: &[Column]) -> Option<&Column> {
    let mut others = columns
        .iter()
        .filter(|column| column.kind != Type::Node && column.name != "node");
    let first = others.next()?;
    others.next().is_none().then_some(first)
}

/// The type of the column called `name`.
pub(super) fn column_type(columns: &[Column], name: &str) -> Result<Type, String> {
    match Column::find(columns, name) {
        Some(column) => Ok(column.kind.clone()),
        None => Err(format!(
            "finds no column `{name}`; {}",
            suggest_column(columns, name)
        )),
    }
}

fn suggest_column(columns: &[Column], name: &str) -> String {
    let names = columns.iter().map(|column| column.name.as_str());
    match nearest(name, names.clone()) {
        Some(near) => messages::did_you_mean(&near),
        None => format!("there are {}", names.collect::<Vec<_>>().join(", ")),
    }
}
