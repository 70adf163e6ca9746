//! Filters of numbers and booleans.

use super::Filter::{self, OfParts, OfValue};
use super::Lookup;
use crate::lazy_regex::LazyRegex;
use crate::library::jinja::arguments::Arguments;
use crate::library::jinja::data::{Data, Number};
use crate::library::jinja::fault::{Fault, Outcome, refuse};
use crate::library::jinja::methods::is_space;

pub(super) const FILTERS: &[(&str, Filter)] = &[
    ("abs", OfValue(abs)),
    ("bool", OfValue(bool)),
    ("float", OfValue(float)),
    ("int", OfValue(int)),
    ("round", OfValue(round)),
    ("ternary", OfParts(ternary)),
];

fn too_large() -> Fault {
    Fault::refusal("the number is too large")
}

fn abs(value: &Data, _: &mut Arguments) -> Outcome<Data> {
    match value.as_number()? {
        Number::Int(number) => number.checked_abs().map(Data::Int).ok_or_else(too_large),
        Number::Float(number) => Ok(Data::Float(number.abs())),
    }
}

fn bool(value: &Data, _: &mut Arguments) -> Outcome<Data> {
    Ok(Data::Bool(match value {
        Data::Text(text, _) => ["yes", "on", "true", "1"].contains(&text.to_lowercase().as_str()),
        other => other.number().is_some_and(|number| number.as_float() == 1.0),
    }))
}

/// A text without the blanks around it, and without the `_` that Python allows between digits.
fn digits_of(text: &str) -> Outcome<Option<String>> {
    static MISPLACED: LazyRegex = LazyRegex::new(r"(\A|[^0-9a-fA-F])_|_(\z|[^0-9a-fA-F])");
    if text.contains(|letter: char| letter.is_numeric() && !letter.is_ascii()) {
        return refuse("only the digits of ASCII are supported");
    }
    let text = text.trim_matches(is_space);
    Ok((!MISPLACED.is_match(text)).then(|| text.replace('_', "")))
}

fn read_float(value: &Data) -> Outcome<Option<f64>> {
    match value {
        Data::Text(text, _) => Ok(digits_of(text)?.and_then(|digits| digits.parse().ok())),
        other => Ok(other.number().map(Number::as_float)),
    }
}

fn float(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let default = arguments.take("default").unwrap_or(Data::Float(0.0));
    match read_float(value)? {
        Some(number) if !number.is_finite() => Err(too_large()),
        number => Ok(number.map_or(default, Data::Float)),
    }
}

fn int(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let default = arguments.take("default").unwrap_or(Data::Int(0));
    let (base, prefix) = match arguments.int("base", 10)? {
        2 => (2, "0b"),
        8 => (8, "0o"),
        10 => (10, ""),
        16 => (16, "0x"),
        _ => return refuse("the base is 2, 8, 10 or 16"),
    };
    let whole = match value {
        Data::Text(text, _) => digits_of(text)?.and_then(|digits| {
            let digits = digits.to_lowercase();
            let (sign, rest) = digits.split_at(usize::from(digits.starts_with(['+', '-'])));
            let rest = rest.strip_prefix(prefix).unwrap_or(rest);
            i128::from_str_radix(&[sign, rest].concat(), base).ok()
        }),
        other => other.as_int().ok(),
    };
    match (whole, read_float(value)?) {
        (Some(number), _) => Ok(Data::Int(number)),
        (None, Some(number)) if number.abs() < 1e38 => Ok(Data::Int(number as i128)),
        (None, Some(_)) => Err(too_large()),
        (None, None) => Ok(default),
    }
}

fn round(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let places = match arguments.int("precision", 0)? {
        places @ 0..=15 => places as usize,
        _ => return refuse("the precision is 0 to 15"),
    };
    let number = value.as_number()?;
    let scale = 10f64.powi(places as i32);
    // Adding zero makes 0.0 of -0.0, as Python's way through a whole number does.
    match (&*arguments.text("method", "common")?, number) {
        ("common", Number::Int(number)) => Ok(Data::Int(number)),
        ("common", Number::Float(number)) => Ok(Data::Float(
            format!("{number:.places$}").parse().unwrap_or(number),
        )),
        ("ceil", _) => Ok(Data::Float((number.as_float() * scale).ceil() / scale + 0.0)),
        ("floor", _) => Ok(Data::Float((number.as_float() * scale).floor() / scale + 0.0)),
        _ => refuse("the method is common, ceil or floor"),
    }
}

fn ternary(_: &dyn Lookup, value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let yes = arguments.required("true_val")?;
    let no = arguments.required("false_val")?;
    match (value, arguments.optional("none_val")) {
        (Data::None, Some(chosen)) => Ok(chosen),
        _ => Ok(if value.is_true()? { yes } else { no }),
    }
}
