use std::sync::LazyLock;

use jiff::civil::DateTime;
use regex::Regex;

use super::error::show_line;
use super::{Apply, Filter, refuse, refuse_type};
use crate::lazy_regex::LazyRegex;
use crate::value::{Type, Value};

const TEXT_OR_NUMBER: &str = "text or a whole number";

pub(super) static TIMESTAMP: Filter = Filter {
    name: "timestamp",
    says: "Converts a timestamp with a time zone to seconds since 1970; any other text gives an unknown value.",
    parameters: &[],
    gives: |given, _| match given {
        Type::String | Type::Int | Type::Number => Ok(Type::Int),
        other => refuse_type(TEXT_OR_NUMBER, other),
    },
    examples: &[
        (r#""2024-02-29T12:00:00Z" | timestamp"#, "1709208000"),
        (r#""2024-02-29 13:30:00.25+01:30" | timestamp"#, "1709208000"),
        (r#""1709208000" | timestamp"#, "1709208000"),
    ],
    apply: Apply::Pure(|value, _| match value.plain() {
        Value::Text(_) | Value::Int(_) | Value::Number(_) => {
            let text = value.to_string();
            let text = text.trim_ascii();
            let unknown = || {
                Value::unknown(format!(
                    "`{text}` is neither a timestamp with a time zone, such as 2024-05-01T12:00:00Z, nor a \
                     number of seconds since 1970",
                    text = show_line(text)
                ))
            };
            Ok(read_timestamp(text).map_or_else(unknown, Value::Int))
        }
        _ => refuse("timestamp", TEXT_OR_NUMBER, value),
    }),
};

/// At most 11 digits: milliseconds must not pass for a time in the far future, whose age is 0s.
static SECONDS: LazyRegex = LazyRegex::new(r"^([0-9]{1,11})(?:\.[0-9]+)?$");

/// `261228`, `20261228`, `2026122803` and `2612280300` are dates, not times in 1970, 2034 or 2052.
static COMPACT_DATE: LazyRegex =
    LazyRegex::new(r"^(.{6}|.{8}|20..(0[1-9]|1[0-2])[0-3].[0-2].|[23].(0[1-9]|1[0-2])[0-3].[0-2].[0-5].)$");

/// Narrower than what jiff parses: only a whole date and time with its zone is unambiguous.
static DATE_AND_TIME: LazyLock<Regex> = LazyLock::new(|| {
    let date = "([0-9]{4})-([0-9]{2})-([0-9]{2})";
    let time = "([0-9]{2}):([0-9]{2})(?::([0-5][0-9]|60)(?:[.,][0-9]+)?)?";
    let zone = "(?:[Zz]|UTC|([+-])([01][0-9]|2[0-3])(?::?([0-5][0-9]))?)";
    Regex::new(&format!("^{date}[Tt ]{time} ?{zone}$")).expect("it is a regular expression")
});

fn read_timestamp(text: &str) -> Option<i64> {
    if let Some(found) = SECONDS.captures(text) {
        if COMPACT_DATE.is_match(&found[1]) {
            return None;
        }
        return found[1].parse().ok();
    }
    let found = DATE_AND_TIME.captures(text)?;
    let part = |at: usize| found.get(at).map(|part| part.as_str());
    let number = |at: usize| part(at).and_then(|digits| digits.parse::<i8>().ok()).unwrap_or(0);
    let year = found[1].parse().ok()?;
    let minute = DateTime::new(year, number(2), number(3), number(4), number(5), 0, 0).ok()?;
    let since = minute.duration_since(DateTime::new(1970, 1, 1, 0, 0, 0, 0).ok()?);
    let offset = i64::from(number(8)) * 3_600 + i64::from(number(9)) * 60;
    let offset = if part(7) == Some("-") { -offset } else { offset };
    Some(since.as_secs() + i64::from(number(6)) - offset)
}
