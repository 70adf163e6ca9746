//! The usual part of Python's two ways to format: `'%5d' % 3` and `'{:>5}'.format(3)`.

use regex::Captures;

use super::arguments::Arguments;
use super::data::{Data, Key, ListKind, Number};
use super::fault::{Fault, Outcome, refuse};
use super::print::{to_text, with_long_exponent};
use crate::lazy_regex::LazyRegex;

/// How one value is written.
struct Field {
    fill: char,
    /// `<`, `>`, `^`, or `=` for a fill after the sign.
    align: char,
    /// What a positive number begins with.
    sign: &'static str,
    width: usize,
    precision: Option<usize>,
    kind: char,
}

impl Field {
    fn write(&self, value: &Data) -> Outcome<String> {
        let text = self.write_digits(value)?;
        let (sign, digits) = match text.strip_prefix('-') {
            _ if self.kind == 's' => ("", &*text),
            Some(digits) => ("-", digits),
            None => (self.sign, &*text),
        };
        let missing = self.width.saturating_sub(sign.len() + digits.chars().count());
        let fill = |count: usize| self.fill.to_string().repeat(count);
        Ok(match self.align {
            '<' => [sign, digits, &fill(missing)].concat(),
            '^' => [&fill(missing / 2), sign, digits, &fill(missing - missing / 2)].concat(),
            '=' => [sign, &fill(missing), digits].concat(),
            _ => [&fill(missing), sign, digits].concat(),
        })
    }

    fn write_digits(&self, value: &Data) -> Outcome<String> {
        let places = self.precision.unwrap_or(6);
        match self.kind {
            's' => Ok(to_text(value)?
                .chars()
                .take(self.precision.unwrap_or(usize::MAX))
                .collect()),
            'f' => Ok(format!("{:.places$}", value.as_number()?.as_float())),
            'e' => Ok(with_long_exponent(&format!(
                "{:.places$e}",
                value.as_number()?.as_float()
            ))),
            _ if self.precision.is_some() => refuse("a precision for a whole number is not supported"),
            kind => {
                let number = value.as_int()?;
                let sign = if number < 0 { "-" } else { "" };
                let number = number.unsigned_abs();
                Ok(match kind {
                    'x' => format!("{sign}{number:x}"),
                    'X' => format!("{sign}{number:X}"),
                    'o' => format!("{sign}{number:o}"),
                    'b' => format!("{sign}{number:b}"),
                    _ => format!("{sign}{number}"),
                })
            }
        }
    }
}

fn part<'t>(found: &Captures<'t>, name: &str) -> &'t str {
    found.name(name).map_or("", |part| part.as_str())
}

fn sign_of(flags: &str) -> &'static str {
    ["+", " "]
        .into_iter()
        .find(|sign| flags.contains(sign))
        .unwrap_or("")
}

fn replace_fields(
    pattern: &LazyRegex,
    format: &str,
    mut write: impl FnMut(&Captures<'_>) -> Outcome<String>,
) -> Outcome<String> {
    let mut text = String::new();
    let mut end = 0;
    for found in pattern.captures_iter(format) {
        text.push_str(&format[end..found.get_match().start()]);
        text.push_str(&write(&found)?);
        end = found.get_match().end();
    }
    Ok(text + &format[end..])
}

fn unsupported() -> Fault {
    Fault::refusal("this format is not supported")
}

fn too_few() -> Fault {
    Fault::refusal("the format lacks a value")
}

pub(super) fn format_percent(format: &str, values: &Data) -> Outcome<String> {
    static FIELD: LazyRegex = LazyRegex::new(
        r"%%|%(\((?<key>\w+)\))?(?<flags>[-+ 0]*)(?<width>[0-9]{0,4})(\.(?<precision>[0-9]{1,2}))?(?<kind>[sdifexXo])|%",
    );
    let mut left = match values {
        Data::List(list) if list.kind == ListKind::Tuple => values.items()?,
        single => vec![single.clone()],
    };
    left.reverse();
    let text = replace_fields(&FIELD, format, |found| {
        let Some(kind) = part(found, "kind").chars().next() else {
            return if &found[0] == "%%" {
                Ok("%".to_owned())
            } else {
                Err(unsupported())
            };
        };
        let value = match part(found, "key") {
            "" => left.pop(),
            key => {
                left.clear();
                values.as_table()?.get(&Key::from(key)).cloned()
            }
        };
        let value = match value.ok_or_else(too_few)? {
            Data::Float(number) if "di".contains(kind) && number.abs() < 1e30 => Data::Int(number as i128),
            other => other,
        };
        let flags = part(found, "flags");
        let (fill, align) = if flags.contains('-') {
            (' ', '<')
        } else if flags.contains('0') && kind != 's' {
            ('0', '=')
        } else {
            (' ', '>')
        };
        let field = Field {
            fill,
            align,
            sign: sign_of(flags),
            width: part(found, "width").parse().unwrap_or(0),
            precision: part(found, "precision").parse().ok(),
            kind,
        };
        field.write(&value)
    })?;
    if !left.is_empty() {
        return refuse("the format has no place for a value");
    }
    Ok(text)
}

pub(super) fn format_braces(format: &str, arguments: &mut Arguments) -> Outcome<String> {
    static FIELD: LazyRegex = LazyRegex::new(concat!(
        r"\{\{|\}\}|\{(?<key>\w*)(?<spec>:((?<fill>[^{}])?(?<align>[<>^]))?(?<sign>[+ ])?(?<zero>0)?",
        r"(?<width>[0-9]{0,4})(\.(?<precision>[0-9]{1,2}))?(?<kind>[sdfexXob])?)?\}|[{}]",
    ));
    let values = arguments.rest();
    let named = arguments.rest_named();
    let mut unnumbered = values.iter();
    replace_fields(&FIELD, format, |found| {
        let value = match (&found[0], part(found, "key")) {
            ("{{" | "}}", _) => return Ok(found[0][..1].to_owned()),
            ("{" | "}", _) => return Err(unsupported()),
            (_, "") => unnumbered.next(),
            (_, key) => match key.parse::<usize>() {
                Ok(index) => values.get(index),
                Err(_) => named.get(&Key::from(key)),
            },
        };
        let value = value.ok_or_else(too_few)?;
        if part(found, "spec").len() <= 1 {
            return Ok(to_text(value)?.into_owned());
        }
        read_field(found, value)?.write(value)
    })
}

fn read_field(found: &Captures<'_>, value: &Data) -> Outcome<Field> {
    let letter = |name: &str| part(found, name).chars().next();
    let has_zero = letter("zero").is_some();
    let (kind, align) = match (letter("kind"), value.number()) {
        (None | Some('s'), None) if matches!(value, Data::Text(..)) && letter("sign").is_none() => ('s', '<'),
        (None, Some(Number::Int(_))) => ('d', '>'),
        (Some(kind), Some(_)) if kind != 's' => (kind, '>'),
        _ => return Err(unsupported()),
    };
    let align = if has_zero && kind != 's' { '=' } else { align };
    Ok(Field {
        fill: letter("fill").unwrap_or(if has_zero { '0' } else { ' ' }),
        align: letter("align").unwrap_or(align),
        sign: sign_of(part(found, "sign")),
        width: part(found, "width").parse().unwrap_or(0),
        precision: part(found, "precision").parse().ok(),
        kind,
    })
}
