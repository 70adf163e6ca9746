use std::sync::Arc;

use super::error::{accept_none, keep_lines_first, show_line};
use super::pattern::read_regex;
use super::{
    Apply, Filter, FilterArguments, FilterError, FilterParameter, ParameterKind, as_text, refuse, refuse_type,
};
use crate::messages;
use crate::value::{Column, Row, Table, Type, Value};

const EMPTY_SEPARATOR: &str = "needs a non-empty separator, such as split \",\"";

pub(super) static LINES: Filter = Filter {
    name: "lines",
    says: "Splits a string into a list of lines.",
    parameters: &[],
    gives: |given, _| match given {
        Type::String => Ok(Type::List(Box::new(Type::String))),
        other => refuse_type("text", other),
    },
    examples: &[
        (r#""a\nb\n" | lines | join ",""#, "a,b"),
        (r#""" | lines | count"#, "0"),
    ],
    apply: Apply::Pure(|value, _| match as_text(value) {
        Value::Text(text) => {
            // A probe has lost its final newline, but not the carriage return before it.
            let text = text.strip_suffix('\r').unwrap_or(&text);
            let lines = text.trim_start_matches('\u{feff}').lines();
            Ok(Value::list(lines.map(Value::text).collect()))
        }
        other => refuse("lines", "text", other),
    }),
};

pub(super) static SPLIT: Filter = Filter {
    name: "split",
    says: "Splits a string into a list at each separator; empty items are kept.",
    parameters: &[FilterParameter {
        name: "separator",
        kind: ParameterKind::Value(Type::String),
        required: true,
        positional: true,
    }],
    gives: |given, arguments| match given {
        _ if arguments.text(0) == Some("") => Err(EMPTY_SEPARATOR.to_owned()),
        Type::String => Ok(Type::List(Box::new(Type::String))),
        other => refuse_type("text", other),
    },
    examples: &[
        (r#""10.0.0.1" | split "." | last"#, "1"),
        (r#""a, b, , c, " | split ", " | join "/""#, "a/b//c/"),
        (r#""" | split "," | count"#, "0"),
    ],
    apply: Apply::Pure(split),
};

fn split(value: Value, arguments: &FilterArguments) -> Result<Value, FilterError> {
    let value = as_text(value);
    let Value::Text(text) = value else {
        return refuse("split", "text", value);
    };
    if let Some(unknown) = arguments.unknown() {
        return Ok(unknown);
    }
    match arguments.text(0).unwrap_or_default() {
        "" => Err(FilterError::BadArgument {
            filter: "split",
            why: EMPTY_SEPARATOR.to_owned(),
        }),
        _ if text.is_empty() => Ok(Value::list(Vec::new())),
        separator => Ok(Value::list(text.split(separator).map(Value::text).collect())),
    }
}

pub(super) static TRIM: Filter = Filter {
    name: "trim",
    says: "Removes spaces around each line, and leading and trailing blank lines.",
    parameters: &[],
    gives: |given, _| match given {
        Type::String => Ok(Type::String),
        Type::List(inner) if **inner == Type::String => Ok(given.clone()),
        other => refuse_type(messages::text_or_texts(), other),
    },
    examples: &[(r#""  avail  \n" | trim"#, "avail"), (r#""" | trim"#, "")],
    apply: Apply::Pure(|value, _| trim(value)),
};

fn trim(value: Value) -> Result<Value, FilterError> {
    match as_text(value) {
        Value::Text(text) => {
            let lines: Vec<&str> = text.trim().lines().map(str::trim).collect();
            Ok(Value::text(lines.join("\n")))
        }
        Value::List(values) => {
            let trimmed = values.iter().map(|value| trim(value.clone()));
            Ok(Value::list(trimmed.collect::<Result<_, _>>()?))
        }
        other => refuse("trim", messages::text_or_texts(), other),
    }
}

pub(super) static SECTION: Filter = Filter {
    name: "section",
    says: "Returns the lines from the first matching line up to the next blank line, or up to the line that matches `until`.",
    parameters: &[
        FilterParameter {
            name: "from",
            kind: ParameterKind::Value(Type::Regex),
            required: true,
            positional: true,
        },
        FilterParameter {
            name: "until",
            kind: ParameterKind::Value(Type::Regex),
            required: false,
            positional: false,
        },
    ],
    gives: |given, _| match given {
        Type::String => Ok(Type::String),
        other => refuse_type("text", other),
    },
    examples: &[
        (
            r#""x\nID A\n1 b\n\ny" | section /^ID/ | lines | join ",""#,
            "ID A,1 b",
        ),
        (
            r#""ID A\n1 b\nOTHER\n2 c" | section /^ID/ until=/OTHER/ | lines | join ",""#,
            "ID A,1 b",
        ),
        (r#""" | section /^ID/ or none"#, ""),
    ],
    apply: Apply::Pure(take_section),
};

fn take_section(value: Value, arguments: &FilterArguments) -> Result<Value, FilterError> {
    let value = as_text(value);
    let Value::Text(text) = value else {
        return refuse("section", "text", value);
    };
    if let Some(unknown) = arguments.unknown() {
        return Ok(unknown);
    }
    let compile = |pattern: &str| {
        read_regex(pattern).map_err(|why| FilterError::BadArgument {
            filter: "section",
            why: format!("cannot read /{pattern}/: {why}"),
        })
    };
    let pattern = arguments.text(0).unwrap_or_default();
    let from = compile(pattern)?;
    let until = arguments.named_text("until").map(compile).transpose()?;
    let mut start = None;
    let mut at = 0;
    for line in text.split_inclusive('\n') {
        let bare = line.trim_end_matches(['\n', '\r']);
        match start {
            None if from.is_match(bare) => start = Some(at),
            None => {}
            Some(_) if until.as_ref().is_some_and(|it| it.is_match(bare)) => break,
            Some(_) if bare.trim().is_empty() => {
                let mut rest = text[at..].lines().filter(|it| !it.trim().is_empty());
                if let Some(until) = &until
                    && rest.next().is_some_and(|it| !until.is_match(it))
                    && rest.any(|it| until.is_match(it))
                {
                    let until = arguments.named_text("until").unwrap_or_default();
                    return Ok(Value::unknown(format!(
                        "a blank line comes before /{until}/, so the section has two ends; to end at the blank line, remove `until=`; to read on, first remove the blank lines with `lines | where it matches /\\S/ | join \"\\n\"`"
                    )));
                }
                break;
            }
            Some(_) => {}
        }
        at += line.len();
    }
    match start {
        Some(start) => Ok(Value::text(&text[start..at])),
        None => {
            let what = format!("no line that matches /{pattern}/");
            accept_none("section", what, &text, arguments.or_none, || {
                format!("test for such a line first: `if $text matches /{pattern}/ < … > else < \"\" >`")
            })?;
            Ok(Value::text(""))
        }
    }
}

pub(super) static PAIRS: Filter = Filter {
    name: "pairs",
    says: "Splits each line at the first separator into a table of `key` and `value`.",
    parameters: &[FilterParameter {
        name: "separator",
        kind: ParameterKind::Value(Type::String),
        required: true,
        positional: true,
    }],
    gives: |given, _| match given {
        Type::String => Ok(Type::Table(pair_columns())),
        other => refuse_type("text", other),
    },
    examples: &[(
        r#""State: up\nAddress: 10.0.0.1:22" | pairs ":" | get value | join ",""#,
        "up,10.0.0.1:22",
    )],
    apply: Apply::Pure(cut_pairs),
};

fn pair_columns() -> Vec<Column> {
    vec![
        Column::new("key", Type::String),
        Column::new("value", Type::String),
    ]
}

fn cut_pairs(value: Value, arguments: &FilterArguments) -> Result<Value, FilterError> {
    let value = as_text(value);
    let Value::Text(text) = value else {
        return refuse("pairs", "text", value);
    };
    if let Some(unknown) = arguments.unknown() {
        return Ok(unknown);
    }
    let separator = arguments.text(0).unwrap_or_default();
    if separator.is_empty() {
        return Err(FilterError::BadArgument {
            filter: "pairs",
            why: "needs a separator, such as pairs \":\"".to_owned(),
        });
    }
    let columns = Arc::new(pair_columns());
    let rows: Vec<Row> = text
        .lines()
        .filter_map(|line| match separator {
            " " => line.trim_start_matches([' ', '\t']).split_once([' ', '\t']),
            _ => line.split_once(separator),
        })
        .map(|(key, value)| Row {
            columns: columns.clone(),
            cells: vec![Value::text(key.trim()), Value::text(value.trim())],
        })
        .collect();
    if rows.is_empty() {
        let what = format!(
            "no line that contains `{separator}`",
            separator = show_line(separator)
        );
        accept_none("pairs", what, &text, arguments.or_none, || {
            keep_lines_first("pairs")
        })?;
    }
    Ok(Value::Table(Arc::new(Table {
        columns,
        rows,
        ..Table::default()
    })))
}
