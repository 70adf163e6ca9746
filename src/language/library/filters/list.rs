use std::cmp::Ordering;
use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use super::error::{MOST_SHOWN, show_line};
use super::table::{column_cells, column_place, column_type, is_bare, sole_column};
use super::{
    Apply, Filter, FilterArguments, FilterError, FilterParameter, ParameterKind, refuse, refuse_type,
};
use crate::inventory::NodeSet;
use crate::messages;
use crate::value::{Reading, Row, Table, Type, Unordered, Value, sort_readings, two_readings};

const UNNAMED_SORT_COLUMN: &str = "needs a column: write `sort by COLUMN`";

const UNNAMED_COLUMN: &str = "needs a column: write the column name after it";

const LIST_OR_COLUMN: &str = "a list, or a table and a column name";

const LIST_OR_NODES: &str = "a list or nodes";

/// The same type for a table or a list.
fn keep_type(given: &Type, _: &FilterArguments) -> Result<Type, String> {
    match given {
        Type::Table(_) | Type::List(_) => Ok(given.clone()),
        other => refuse_type(messages::table_or_list(), other),
    }
}

/// A set of nodes as the list of them, in their order; anything else as it is.
fn spread_nodes(value: Value) -> Value {
    match value {
        Value::Nodes(nodes) => Value::list(nodes.iter().cloned().map(Value::Node).collect()),
        other => other,
    }
}

/// A row of a table, or an item of a list.
fn one_type(given: &Type, _: &FilterArguments) -> Result<Type, String> {
    match given {
        Type::Nodes => Ok(Type::Node),
        Type::Table(columns) => Ok(Type::Row(columns.clone())),
        Type::List(inner) => Ok((**inner).clone()),
        other => refuse_type(messages::table_or_list(), other),
    }
}

pub(super) static SORT: Filter = Filter {
    name: "sort",
    says: "Sorts rows by one or more columns; `down` sorts in descending order.",
    parameters: &[FilterParameter {
        name: "by",
        kind: ParameterKind::SortKeys,
        required: false,
        positional: false,
    }],
    gives: |given, arguments| match given {
        Type::Table(_) if arguments.keys.is_empty() => Err(UNNAMED_SORT_COLUMN.to_owned()),
        Type::Table(columns) => {
            for (name, _) in &arguments.keys {
                column_type(columns, name)?;
            }
            Ok(given.clone())
        }
        other => keep_type(other, arguments),
    },
    examples: &[
        ("[3 1 2] | sort", "1 2 3"),
        ("[3 1 2] | sort by it down", "3 2 1"),
        (
            r#""A B\nx 1\ny 2\nx 3" | columns | sort by a, b down | get b"#,
            "3 1 2",
        ),
    ],
    apply: Apply::Pure(sort),
};

/// Tells `sort` how many keys decide the one item that will be used. A runbook cannot write it.
pub(crate) const PICKING_KEYS: &str = "picking keys";

fn sort(value: Value, arguments: &FilterArguments) -> Result<Value, FilterError> {
    let picking_keys = match arguments.named(PICKING_KEYS) {
        Some(Value::Int(count)) => *count as usize,
        _ => 0,
    };
    match value {
        Value::List(values) => {
            let keyed = values.iter().map(|value| (vec![value.clone()], value.clone()));
            let is_down = arguments.keys.first().is_some_and(|(_, is_down)| *is_down);
            let sorted = sort_by_keys(keyed.collect(), &[is_down], picking_keys)?;
            Ok(sorted.map_or_else(|unknown| unknown, Value::list))
        }
        Value::Table(table) if is_bare(&table) => Ok(Value::Table(table)),
        Value::Table(table) => {
            let mut places = Vec::new();
            for (name, _) in &arguments.keys {
                places.push(column_place("sort", &table.columns, name)?);
            }
            if places.is_empty() {
                return Err(FilterError::BadArgument {
                    filter: "sort",
                    why: UNNAMED_SORT_COLUMN.to_owned(),
                });
            }
            let downs: Vec<bool> = arguments.keys.iter().map(|(_, down)| *down).collect();
            let keyed = table.rows.iter().map(|row| {
                let keys = places.iter().filter_map(|place| row.cells.get(*place).cloned());
                (keys.collect(), row.clone())
            });
            let sorted = sort_by_keys(keyed.collect(), &downs, picking_keys)?;
            Ok(sorted.map_or_else(
                |unknown| unknown,
                |rows| with_rows(&table, rows, table.or_more.clone()),
            ))
        }
        other => refuse("sort", messages::table_or_list(), other),
    }
}

/// Sorts items by their keys; with a key that could not be measured no order is sure, and
/// then it gives that unknown one.
fn sort_by_keys<T: Clone>(
    keyed: Vec<(Vec<Value>, T)>,
    downs: &[bool],
    picking_keys: usize,
) -> Result<Result<Vec<T>, Value>, FilterError> {
    if let Some(unknown) = unsure_of(keyed.iter().flat_map(|(keys, _)| keys)) {
        return Ok(Err(unknown));
    }
    if keyed.len() < 2 {
        return Ok(Ok(keyed.into_iter().map(|(_, item)| item).collect()));
    }
    let column = |place: usize| Vec::from_iter(keyed.iter().map(|(keys, _)| &keys[place]));
    let columns =
        Vec::from_iter((0..downs.len()).map(|place| sort_readings(&column(place), place < picking_keys)));
    // A later column matters only where the earlier ones are equal.
    let mut needed = 0;
    let mut sorted_by = |pick: fn(&[Reading]) -> Option<&Reading>| {
        let mut places = Vec::from_iter(0..keyed.len());
        places.sort_by(|one, two| {
            for (place, (readings, down)) in columns.iter().zip(downs).enumerate() {
                needed = needed.max(place);
                let Some(reading) = readings.as_deref().ok().and_then(pick) else {
                    break;
                };
                let order = reading.order(*one, *two);
                if order.is_ne() {
                    return if *down { order.reverse() } else { order };
                }
            }
            Ordering::Equal
        });
        places
    };
    let places = sorted_by(<[Reading]>::first);
    let others = match columns.iter().flatten().any(|readings| readings.len() > 1) {
        true => sorted_by(<[Reading]>::last),
        false => Vec::new(),
    };
    if let Some(Err(why)) = columns[..=needed].iter().find(|it| it.is_err()) {
        return refuse_order("sort", why.clone()).map(Err);
    }
    for (one, two) in places.iter().zip(&others).filter(|(one, two)| one != two) {
        for (place, readings) in columns.iter().enumerate() {
            if let Ok([first, last]) = readings.as_deref()
                && first.order(*one, *two) != last.order(*one, *two)
            {
                let why = two_readings(first.scale, &keyed[*one].0[place], &keyed[*two].0[place]);
                return Ok(Err(Value::unknown(why)));
            }
        }
    }
    Ok(Ok(places
        .into_iter()
        .map(|place| keyed[place].1.clone())
        .collect()))
}

/// What a filter gives for values that it cannot put in order.
pub(super) fn refuse_order(filter: &'static str, why: Unordered) -> Result<Value, FilterError> {
    match why {
        Unordered::Unknown(why) => Ok(Value::unknown(why)),
        Unordered::Types(found) => Err(FilterError::TakesOther {
            filter,
            takes: "comparable values of one type",
            found,
        }),
    }
}

fn with_rows(table: &Table, rows: Vec<Row>, or_more: Option<Arc<str>>) -> Value {
    Value::Table(Arc::new(Table {
        columns: table.columns.clone(),
        rows,
        or_more,
        is_chosen: table.is_chosen,
    }))
}

pub(super) static FIRST: Filter = Filter {
    name: "first",
    says: "Returns the first row or value.",
    parameters: &[],
    gives: one_type,
    examples: &[("[3 1 2] | first", "3")],
    apply: Apply::Pure(|value, _| pick("first", value, |values| values.first(), |rows| rows.first())),
};

pub(super) static LAST: Filter = Filter {
    name: "last",
    says: "Returns the last row or value.",
    parameters: &[],
    gives: one_type,
    examples: &[("[3 1 2] | last", "2")],
    apply: Apply::Pure(|value, _| pick("last", value, |values| values.last(), |rows| rows.last())),
};

fn pick(
    filter: &'static str,
    value: Value,
    of_values: fn(&[Value]) -> Option<&Value>,
    of_rows: fn(&[Row]) -> Option<&Row>,
) -> Result<Value, FilterError> {
    match spread_nodes(value) {
        Value::Table(table) => match &table.or_more {
            Some(why) => Ok(Value::Unknown(why.clone())),
            None => of_rows(&table.rows)
                .map(|row| Value::Row(Arc::new(row.clone())))
                .ok_or(FilterError::Empty { filter }),
        },
        Value::List(values) => of_values(&values).cloned().ok_or(FilterError::Empty { filter }),
        other => refuse(filter, messages::table_or_list(), other),
    }
}

pub(super) static ONLY: Filter = Filter {
    name: "only",
    says: "Returns the only row or value, and fails unless there is exactly one.",
    parameters: &[],
    gives: one_type,
    examples: &[(r#""ID\n7" | columns | only"#, "id 7"), ("[7] | only", "7")],
    apply: Apply::Pure(|value, _| match spread_nodes(value) {
        Value::Table(table) => match (&table.or_more, table.rows.as_slice()) {
            (Some(why), _) => Ok(Value::Unknown(why.clone())),
            (None, [row]) => Ok(Value::Row(Arc::new(row.clone()))),
            (None, rows) => {
                let rows = rows.iter().take(MOST_SHOWN + 1);
                let shown = rows.map(|row| Value::Row(Arc::new(row.clone())).to_string());
                Err(not_one(table.rows.len(), shown.collect()))
            }
        },
        Value::List(values) => match values.as_slice() {
            [value] => Ok(value.clone()),
            several => {
                let shown = several.iter().take(MOST_SHOWN + 1).map(Value::to_string);
                Err(not_one(several.len(), shown.collect()))
            }
        },
        other => refuse("only", messages::table_or_list(), other),
    }),
};

fn not_one(count: usize, shown: Vec<String>) -> FilterError {
    let shown = match count {
        0 => "its input has no rows".to_owned(),
        _ => format!("they are\n{}", list_some(&shown)),
    };
    FilterError::NotOne { count, shown }
}

/// Up to five texts, one a line.
fn list_some(texts: &[String]) -> String {
    let mut lines: Vec<String> = texts
        .iter()
        .take(MOST_SHOWN)
        .map(|text| show_line(text))
        .collect();
    if texts.len() > MOST_SHOWN {
        lines.push("...".to_owned());
    }
    lines.join("\n")
}

pub(super) static SAME: Filter = Filter {
    name: "same",
    says: "Returns the value that all rows share; if they differ, fails and lists the values.",
    parameters: &[FilterParameter {
        name: "column",
        kind: ParameterKind::Column,
        required: false,
        positional: true,
    }],
    gives: item_type,
    examples: &[
        ("[7 7] | same", "7"),
        (r#""HOST V\nn1 6.0\nn2 6.0" | columns | same v"#, "6.0"),
    ],
    apply: Apply::Pure(find_common),
};

fn find_common(value: Value, arguments: &FilterArguments) -> Result<Value, FilterError> {
    let nodes = nodes_of_rows(&value);
    let values = match list_or_column("same", value, arguments)? {
        Ok((values, None)) => values,
        Ok((_, Some(why))) => return Ok(Value::Unknown(why)),
        Err(unknown) => return Ok(unknown),
    };
    let mut kinds: Vec<(&Value, Vec<usize>)> = Vec::new();
    let known = values
        .iter()
        .enumerate()
        .filter(|(_, value)| value.unsure().is_none());
    for (index, value) in known {
        match kinds
            .iter_mut()
            .find(|(known, _)| known.normalized() == value.normalized())
        {
            Some((_, places)) => places.push(index),
            None => kinds.push((value, vec![index])),
        }
    }
    // Two known values differ, whatever else could not be measured.
    if kinds.len() > 1 {
        let who = kinds.iter().take(MOST_SHOWN).map(|(value, places)| {
            let value = show_line(&value.to_string());
            match &nodes {
                Some(nodes) => {
                    let set: NodeSet = places.iter().map(|place| nodes[*place].clone()).collect();
                    format!("`{value}` on {set}")
                }
                None => format!("`{value}` {}", times(places.len())),
            }
        });
        let who: Vec<String> = who.collect();
        return Err(FilterError::Differ { who: who.join(", ") });
    }
    if let Some(unknown) = unsure_of(&values) {
        return Ok(unknown);
    }
    let common = kinds.first().map(|(value, _)| (*value).clone());
    common.ok_or(FilterError::Empty { filter: "same" })
}

fn times(count: usize) -> String {
    match count {
        1 => "once".to_owned(),
        2 => "twice".to_owned(),
        count => format!("{count} times"),
    }
}

/// The node of each row, when each row has one.
fn nodes_of_rows(value: &Value) -> Option<Vec<crate::inventory::NodeName>> {
    let Value::Table(table) = value else { return None };
    let node_of = |row: &Row| {
        row.cells.iter().find_map(|cell| match cell {
            Value::Node(node) => Some(node.clone()),
            _ => None,
        })
    };
    table.rows.iter().map(node_of).collect()
}

pub(super) static UNIQUE: Filter = Filter {
    name: "unique",
    says: "Removes duplicate rows or values.",
    parameters: &[],
    gives: keep_type,
    examples: &[("[1 2 1] | unique", "1 2")],
    apply: Apply::Pure(|value, _| match value {
        Value::List(values) => match unsure_of(values.iter()).or_else(|| find_lost_twin(&values)) {
            Some(unknown) => Ok(unknown),
            None => Ok(Value::list(drop_repeated(values.iter(), |value| {
                vec![value.normalized()]
            }))),
        },
        Value::Table(table) => {
            // A row with an unknown cell may be one of the others, or one more.
            let unsure = |row: &Row| row.cells.iter().find_map(Value::unsure);
            let unknown = table.rows.iter().find_map(unsure);
            let known = table.rows.iter().filter(|row| unsure(row).is_none());
            let rows = drop_repeated(known, |row| row.normalized().cells);
            Ok(with_rows(&table, rows, table.or_more.clone().or(unknown)))
        }
        other => refuse("unique", messages::table_or_list(), other),
    }),
};

/// Unknown if two texts look the same only because their bytes were no UTF-8.
fn find_lost_twin(values: &[Value]) -> Option<Value> {
    let mut seen = std::collections::HashSet::new();
    let mut texts = values.iter().filter_map(crate::value::text_of);
    let twin = texts.find(|it| it.contains(char::REPLACEMENT_CHARACTER) && !seen.insert(*it))?;
    Some(Value::unknown(messages::lost_bytes(twin)))
}

/// Keeps the first of the items that have the same `key`.
fn drop_repeated<'a, T: Clone + 'a>(
    items: impl Iterator<Item = &'a T>,
    key: impl Fn(&T) -> Vec<Value>,
) -> Vec<T> {
    let mut kept: Vec<T> = Vec::new();
    let mut seen: HashMap<u64, Vec<Vec<Value>>> = HashMap::new();
    for item in items {
        let key = key(item);
        let alike = seen.entry(hash_values(key.iter())).or_default();
        if !alike.contains(&key) {
            alike.push(key);
            kept.push(item.clone());
        }
    }
    kept
}

fn hash_values<'a>(values: impl Iterator<Item = &'a Value>) -> u64 {
    let mut hasher = DefaultHasher::new();
    for value in values {
        std::mem::discriminant(value).hash(&mut hasher);
        match value {
            Value::Text(text)
            | Value::Path(text)
            | Value::Service(text)
            | Value::Regex(text)
            | Value::Number(text) => {
                text.hash(&mut hasher);
            }
            Value::Node(node) => node.hash(&mut hasher),
            Value::Int(number) | Value::Percent(number) => number.hash(&mut hasher),
            Value::Size(bytes) => bytes.hash(&mut hasher),
            Value::Duration(length) => length.hash(&mut hasher),
            // Seldom many in a list; the same number for all of a kind is right as well.
            _ => {}
        }
    }
    hasher.finish()
}

pub(super) static REVERSE: Filter = Filter {
    name: "reverse",
    says: "Reverses the order.",
    parameters: &[],
    gives: |given, arguments| match given {
        Type::Nodes => Ok(Type::List(Box::new(Type::Node))),
        other => keep_type(other, arguments),
    },
    examples: &[("[3 1 2] | reverse", "2 1 3")],
    apply: Apply::Pure(|value, _| match spread_nodes(value) {
        Value::List(values) => Ok(Value::list(values.iter().rev().cloned().collect())),
        Value::Table(table) => {
            let rows = table.rows.iter().rev().cloned().collect();
            Ok(with_rows(&table, rows, table.or_more.clone()))
        }
        other => refuse("reverse", messages::table_or_list(), other),
    }),
};

pub(super) static JOIN: Filter = Filter {
    name: "join",
    says: "Joins the values into one string, separated by a space or the given text.",
    parameters: &[FilterParameter {
        name: "separator",
        kind: ParameterKind::Value(Type::String),
        required: false,
        positional: true,
    }],
    gives: |given, _| match given {
        Type::List(_) | Type::Nodes => Ok(Type::String),
        other => refuse_type(LIST_OR_NODES, other),
    },
    examples: &[("[a b] | join", "a b"), (r#"[1 2] | join ", ""#, "1, 2")],
    apply: Apply::Pure(|value, arguments| {
        if let Some(unknown) = arguments.unknown() {
            return Ok(unknown);
        }
        let separator = arguments.text(0).unwrap_or(" ");
        let texts: Vec<String> = match value {
            Value::List(values) => match unsure_of(values.iter()) {
                Some(unknown) => return Ok(unknown),
                None if values.iter().any(|it| has_own_parts(it, separator)) => {
                    return Ok(Value::unknown(
                        "an item is itself a list or a row, so `join` would leave spaces in it; join each \
                         first, as in `each (it | join \",\")`, or `get` one field",
                    ));
                }
                None => values.iter().map(Value::to_string).collect(),
            },
            Value::Nodes(nodes) => nodes.iter().map(ToString::to_string).collect(),
            other => return refuse("join", LIST_OR_NODES, other),
        };
        Ok(Value::text(texts.join(separator)))
    }),
};

/// Whether an item prints with spaces of its own, where the separator has none. One with spaces makes a text for people.
fn has_own_parts(item: &Value, separator: &str) -> bool {
    let has_parts = match item {
        Value::List(_) => item.flat_texts().len() > 1,
        other => matches!(other, Value::Row(_) | Value::Table(_)),
    };
    has_parts && !separator.contains([' ', '\t', '\n'])
}

/// The first of some values that is not surely known, as an unknown one: "at least 3" may be 4.
fn unsure_of<'a>(values: impl IntoIterator<Item = &'a Value>) -> Option<Value> {
    values.into_iter().find_map(Value::unsure).map(Value::Unknown)
}

/// Values, and why there may be more.
type Items = (Vec<Value>, Option<Arc<str>>);

/// The items of a list or of the named column of a table; or, inside, the unknown input itself.
fn list_or_column(
    filter: &'static str,
    value: Value,
    arguments: &FilterArguments,
) -> Result<Result<Items, Value>, FilterError> {
    if let Some(unknown) = arguments.unknown() {
        return Ok(Err(unknown));
    }
    match value {
        Value::List(values) => Ok(Ok((values.to_vec(), None))),
        Value::Table(table) => {
            let sole = sole_column(&table.columns).map(|column| column.name.as_str());
            let named = arguments.text(0).or(sole);
            if is_bare(&table) {
                return Ok(Ok((Vec::new(), None)));
            }
            let Some(name) = named else {
                return Err(FilterError::BadArgument {
                    filter,
                    why: UNNAMED_COLUMN.to_owned(),
                });
            };
            let place = column_place(filter, &table.columns, name)?;
            Ok(Ok((column_cells(&table, place), table.or_more.clone())))
        }
        other => refuse(filter, LIST_OR_COLUMN, other).map(Err),
    }
}

/// The values to reckon with, when each of them is known and there are surely no more;
/// else, inside, the unknown result.
pub(super) fn items_of(
    filter: &'static str,
    value: Value,
    arguments: &FilterArguments,
) -> Result<Result<Vec<Value>, Value>, FilterError> {
    Ok(match list_or_column(filter, value, arguments)? {
        Err(unknown) => Err(unknown),
        Ok((_, Some(why))) => Err(Value::Unknown(why)),
        Ok((values, None)) => match unsure_of(&values) {
            Some(unknown) => Err(unknown),
            None => Ok(values),
        },
    })
}

/// The type of the items of a list, or of a column of a table.
pub(super) fn item_type(given: &Type, arguments: &FilterArguments) -> Result<Type, String> {
    match given {
        Type::List(inner) => Ok((**inner).clone()),
        Type::Table(columns) => match arguments.text(0) {
            Some(name) => column_type(columns, name),
            None if arguments.positional.is_empty() => match sole_column(columns) {
                Some(column) => Ok(column.kind.clone()),
                None => Err(UNNAMED_COLUMN.to_owned()),
            },
            None => Ok(Type::Any),
        },
        other => refuse_type(LIST_OR_COLUMN, other),
    }
}
