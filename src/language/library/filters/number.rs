use std::cmp::Ordering;

use super::list::{item_type, items_of, refuse_order};
use super::{
    Apply, Filter, FilterArguments, FilterError, FilterParameter, ParameterKind, refuse, refuse_type,
};
use crate::messages;
use crate::value::{Reading, Type, Value, sort_readings, two_readings};

pub(super) static COUNT: Filter = Filter {
    name: "count",
    says: "Counts rows, values or nodes.",
    parameters: &[],
    gives: |given, _| match given {
        Type::Table(_) | Type::List(_) | Type::Nodes => Ok(Type::Int),
        other => refuse_type(messages::table_list_or_nodes(), other),
    },
    examples: &[("[4 5] | count", "2")],
    apply: Apply::Pure(|value, _| {
        let number = |count: usize| i64::try_from(count).unwrap_or(i64::MAX);
        match value {
            Value::Table(table) => Ok(match &table.or_more {
                Some(why) => Value::AtLeast(number(table.rows.len()), why.clone()),
                None => Value::Int(number(table.rows.len())),
            }),
            Value::List(values) => Ok(Value::Int(number(values.len()))),
            Value::Nodes(nodes) => Ok(Value::Int(number(nodes.len()))),
            other => refuse("count", messages::table_list_or_nodes(), other),
        }
    }),
};

/// The column to reckon with, for a table.
const COLUMN: &[FilterParameter] = &[FilterParameter {
    name: "column",
    kind: ParameterKind::Column,
    required: false,
    positional: true,
}];

pub(super) static SUM: Filter = Filter {
    name: "sum",
    says: "Adds up numbers, durations, sizes or percentages; an empty list gives 0.",
    parameters: COLUMN,
    gives: |given, arguments| match item_type(given, arguments)? {
        kind @ (Type::Int | Type::Number | Type::Duration | Type::Size | Type::Percent | Type::Any) => {
            Ok(kind)
        }
        other => Err(format!(
            "takes numbers, durations, sizes or percentages, not {other}"
        )),
    },
    examples: &[
        ("[1 2 3] | sum", "6"),
        ("[1GB 512MB] | sum", "1.5GB"),
        (r#""" | lines | sum"#, "0"),
    ],
    apply: Apply::Pure(add_up),
};

fn add_up(value: Value, arguments: &FilterArguments) -> Result<Value, FilterError> {
    let items = match items_of("sum", value, arguments)? {
        Ok(items) => items,
        Err(unknown) => return Ok(unknown),
    };
    let mut values = items.iter();
    let Some(first) = values.next() else {
        return Ok(Value::Int(0));
    };
    // One value alone must be a number, too.
    let mut sum = add(zero_like(first).as_ref().unwrap_or(first), first)?;
    for value in values {
        sum = add(&sum, value)?;
    }
    Ok(sum)
}

fn zero_like(value: &Value) -> Option<Value> {
    Some(match value.plain() {
        Value::Int(_) | Value::Number(_) => Value::Int(0),
        Value::Duration(_) => Value::Duration(std::time::Duration::ZERO),
        Value::Size(_) => Value::Size(0),
        Value::Percent(_) => Value::Percent(0),
        _ => return None,
    })
}

fn add(one: &Value, two: &Value) -> Result<Value, FilterError> {
    let exact = || one.decimal()?.checked_add(&two.decimal()?);
    let sum = match (one.plain(), two.plain()) {
        (Value::Int(one), Value::Int(two)) => one.checked_add(*two).map(Value::Int),
        (Value::Duration(one), Value::Duration(two)) => one.checked_add(*two).map(Value::Duration),
        (Value::Size(_), Value::Size(_)) => one
            .millibytes()
            .zip(two.millibytes())
            .and_then(|(one, two)| Value::size(one + two)),
        (Value::Int(_) | Value::Number(_), Value::Int(_) | Value::Number(_)) => {
            exact().as_ref().map(Value::number)
        }
        (Value::Percent(_), Value::Percent(_)) => exact().as_ref().and_then(Value::percent),
        _ => {
            return Err(FilterError::TakesOther {
                filter: "sum",
                takes: "numbers, durations, sizes or percentages, all of one type",
                found: two.kind().to_string(),
            });
        }
    };
    sum.ok_or(FilterError::TooGreat)
}

pub(super) static MIN: Filter = Filter {
    name: "min",
    says: "Returns the smallest value.",
    parameters: COLUMN,
    gives: item_type,
    examples: &[("[3 1 2] | min", "1"), ("[1h 20m] | min", "20m")],
    apply: Apply::Pure(|value, arguments| choose("min", Ordering::Less, value, arguments)),
};

pub(super) static MAX: Filter = Filter {
    name: "max",
    says: "Returns the largest value.",
    parameters: COLUMN,
    gives: item_type,
    examples: &[("[3 1 2] | max", "3"), ("[6.0.7 6.0.10] | max", "6.0.10")],
    apply: Apply::Pure(|value, arguments| choose("max", Ordering::Greater, value, arguments)),
};

fn choose(
    filter: &'static str,
    wanted: Ordering,
    value: Value,
    arguments: &FilterArguments,
) -> Result<Value, FilterError> {
    let items = match items_of(filter, value, arguments)? {
        Ok(items) => items,
        Err(unknown) => return Ok(unknown),
    };
    if items.len() < 2 {
        return items.into_iter().next().ok_or(FilterError::Empty { filter });
    }
    let readings = match sort_readings(&Vec::from_iter(&items), true) {
        Ok(readings) => readings,
        Err(why) => return refuse_order(filter, why),
    };
    let best_by = |reading: &Reading| {
        (1..items.len()).fold(0, |best, at| {
            if reading.order(at, best) == wanted {
                at
            } else {
                best
            }
        })
    };
    let best = best_by(&readings[0]);
    Ok(
        match readings[1..].iter().map(best_by).find(|other| *other != best) {
            Some(other) => Value::unknown(two_readings(readings[0].scale, &items[best], &items[other])),
            None => items[best].clone(),
        },
    )
}
