//! What Jinja2 calls tests: `x is odd`.

use std::cmp::Ordering;

use minijinja::machinery::ast::BinOpKind;

use super::arguments::Arguments;
use super::data::Data;
use super::fault::{Outcome, refuse};
use super::methods::{is_lower, is_upper};
use super::operators::{calculate, compare, contains, equals, rank};
use super::pattern::{Flags, Pattern};
use super::print::to_text;
use crate::lazy_regex::LazyRegex;

type KindTest = fn(&Data) -> bool;
type ValueTest = fn(&Data, &mut Arguments) -> Outcome<bool>;

/// These look at no part of a value, so its parts may stay lazy.
pub(super) const KIND_TESTS: [(&str, KindTest); 11] = [
    ("boolean", |value| matches!(value, Data::Bool(_))),
    ("false", |value| matches!(value, Data::Bool(false))),
    ("float", |value| matches!(value, Data::Float(_))),
    ("integer", |value| matches!(value, Data::Int(_))),
    ("iterable", has_items),
    ("mapping", is_mapping),
    ("none", |value| matches!(value, Data::None)),
    ("number", |value| value.number().is_some()),
    ("sequence", has_items),
    ("string", |value| matches!(value, Data::Text(..))),
    ("true", |value| matches!(value, Data::Bool(true))),
];

/// Each under all its names.
pub(super) const VALUE_TESTS: [(&[&str], ValueTest); 20] = [
    (&["contains"], |value, arguments| {
        contains(value, &arguments.required("value")?)
    }),
    (&["divisibleby"], |value, arguments| {
        leaves(value, &arguments.required("num")?, 0)
    }),
    (&["eq", "==", "equalto"], |value, arguments| {
        equals(value, &arguments.required("other")?)
    }),
    (&["even"], |value, _| leaves(value, &Data::Int(2), 0)),
    (&["falsy"], |value, _| Ok(!value.is_true()?)),
    (&["ge", ">="], |value, arguments| {
        Ok(rank_with(value, arguments)?.is_ge())
    }),
    (&["gt", ">", "greaterthan"], |value, arguments| {
        Ok(rank_with(value, arguments)?.is_gt())
    }),
    (&["in"], |value, arguments| {
        contains(&arguments.required("seq")?, value)
    }),
    (&["le", "<="], |value, arguments| {
        Ok(rank_with(value, arguments)?.is_le())
    }),
    (&["lower"], |value, _| Ok(is_lower(&to_text(value)?))),
    (&["lt", "<", "lessthan"], |value, arguments| {
        Ok(rank_with(value, arguments)?.is_lt())
    }),
    (&["match"], |value, arguments| {
        finds(&read_pattern(arguments)?.anchored(""), value)
    }),
    (&["ne", "!="], |value, arguments| {
        Ok(!equals(value, &arguments.required("other")?)?)
    }),
    (&["odd"], |value, _| leaves(value, &Data::Int(2), 1)),
    (&["regex"], regex),
    (&["sameas"], same_as),
    (&["search"], |value, arguments| {
        finds(&read_pattern(arguments)?, value)
    }),
    (&["truthy"], |value, _| value.is_true()),
    (&["upper"], |value, _| Ok(is_upper(&to_text(value)?))),
    (&["version", "version_compare"], version),
];

fn is_mapping(value: &Data) -> bool {
    matches!(value, Data::Table(_) | Data::Facts(_) | Data::Host(_))
}

fn has_items(value: &Data) -> bool {
    is_mapping(value) || matches!(value, Data::Text(..) | Data::List(_))
}

fn leaves(value: &Data, divisor: &Data, rest: i128) -> Outcome<bool> {
    value.as_number()?;
    equals(&calculate(BinOpKind::Rem, value, divisor)?, &Data::Int(rest))
}

fn rank_with(value: &Data, arguments: &mut Arguments) -> Outcome<Ordering> {
    rank(value, &arguments.required("other")?)
}

fn same_as(value: &Data, arguments: &mut Arguments) -> Outcome<bool> {
    match arguments.required("other")? {
        Data::None => Ok(matches!(value, Data::None)),
        Data::Bool(wanted) => Ok(matches!(value, Data::Bool(holds) if *holds == wanted)),
        other => Err(other.unfit("after `sameas`, a boolean or none")),
    }
}

fn read_pattern(arguments: &mut Arguments) -> Outcome<Pattern> {
    let pattern = arguments.text("pattern", "")?;
    let flags = Flags {
        ignores_case: arguments.flag("ignorecase")?,
        is_multiline: arguments.flag("multiline")?,
    };
    Pattern::read(&pattern, flags)
}

fn finds(pattern: &Pattern, value: &Data) -> Outcome<bool> {
    Ok(pattern.search(&to_text(value)?)?.is_some())
}

fn regex(value: &Data, arguments: &mut Arguments) -> Outcome<bool> {
    let pattern = read_pattern(arguments)?;
    match &*arguments.text("match_type", "search")? {
        "search" => finds(&pattern, value),
        "match" => finds(&pattern.anchored(""), value),
        "fullmatch" => finds(&pattern.anchored(r"\z"), value),
        _ => refuse("`match_type` is search, match or fullmatch"),
    }
}

fn version(value: &Data, arguments: &mut Arguments) -> Outcome<bool> {
    let other = arguments.required("version")?;
    let order = compare(&read_version(value)?, &read_version(&other)?)?;
    match &*arguments.text("operator", "eq")? {
        "==" | "=" | "eq" => Ok(order.is_eq()),
        "!=" | "<>" | "ne" => Ok(order.is_ne()),
        "<" | "lt" => Ok(order.is_lt()),
        "<=" | "le" => Ok(order.is_le()),
        ">" | "gt" => Ok(order.is_gt()),
        ">=" | "ge" => Ok(order.is_ge()),
        _ => refuse("`version` has no such operator"),
    }
}

/// The numbers and words of Python's `LooseVersion`.
fn read_version(value: &Data) -> Outcome<Data> {
    static PART: LazyRegex = LazyRegex::new(r"[0-9]+|[a-z]+|[^0-9a-z.]+");
    if !value.is_true()? {
        return refuse("a version cannot be empty");
    }
    let text = to_text(value)?;
    let parts = PART.find_iter(&text).map(|part| part.as_str());
    Ok(parts
        .map(|part| part.parse().map_or_else(|_| Data::text(part), Data::Int))
        .collect())
}
