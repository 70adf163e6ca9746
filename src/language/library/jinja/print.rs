//! Values as Python writes them: `str`, `repr` and `json.dumps`.

use std::borrow::Cow;
use std::fmt::Write;

use super::data::{Data, Key, ListKind, TextKind, check_text_length};
use super::fault::{Outcome, refuse};

/// Python's `str`.
pub(super) fn to_text(value: &Data) -> Outcome<Cow<'_, str>> {
    match value {
        Data::Text(text, _) | Data::Date(text) => Ok(Cow::Borrowed(text)),
        Data::Blank => Ok(Cow::Borrowed("")),
        other => {
            let mut text = String::new();
            write_repr(&mut text, other, false)?;
            Ok(Cow::Owned(text))
        }
    }
}

/// What `{{ }}` writes. Ansible makes a list of each tuple first.
pub(super) fn to_output(value: &Data) -> Outcome<Cow<'_, str>> {
    if !matches!(value, Data::List(_) | Data::Table(_)) {
        return to_text(value);
    }
    let mut text = String::new();
    write_repr(&mut text, value, true)?;
    Ok(Cow::Owned(text))
}

fn write_repr(out: &mut String, value: &Data, takes_tuples: bool) -> Outcome<()> {
    check_text_length(out.len())?;
    match value {
        Data::None => out.push_str("None"),
        Data::Bool(true) => out.push_str("True"),
        Data::Bool(false) => out.push_str("False"),
        Data::Int(number) => out.push_str(&number.to_string()),
        Data::Float(number) => out.push_str(&write_float(*number)),
        Data::Text(text, TextKind::Plain | TextKind::Measured) => write_quoted(out, text)?,
        Data::List(list) if list.is_list() || (list.kind == ListKind::Tuple && takes_tuples) => {
            out.push('[');
            for (index, item) in list.items.borrow().iter().enumerate() {
                out.push_str(if index == 0 { "" } else { ", " });
                write_repr(out, item, takes_tuples)?;
            }
            out.push(']');
        }
        Data::Table(table) => {
            out.push('{');
            for (index, (key, item)) in table.iter().enumerate() {
                out.push_str(if index == 0 { "" } else { ", " });
                write_repr(out, &key.into(), takes_tuples)?;
                out.push_str(": ");
                write_repr(out, item, takes_tuples)?;
            }
            out.push('}');
        }
        other => return Err(other.unfit("a value that can be printed")),
    }
    Ok(())
}

fn write_quoted(out: &mut String, text: &str) -> Outcome<()> {
    let quote = if text.contains('\'') && !text.contains('"') {
        '"'
    } else {
        '\''
    };
    out.push(quote);
    for letter in text.chars() {
        match letter {
            '\\' => out.push_str(r"\\"),
            '\n' => out.push_str(r"\n"),
            '\r' => out.push_str(r"\r"),
            '\t' => out.push_str(r"\t"),
            _ if letter == quote => out.extend(['\\', quote]),
            _ if letter.is_ascii_control() => _ = write!(out, r"\x{:02x}", letter as u32),
            _ if letter.is_ascii() || letter.escape_debug().len() == 1 => out.push(letter),
            // Whether Python escapes it depends on its version of Unicode.
            _ => return refuse("a text in a list or table has an invisible letter"),
        }
    }
    out.push(quote);
    Ok(())
}

pub(super) fn write_float(number: f64) -> String {
    if !number.is_finite() {
        return number.to_string().to_lowercase();
    }
    let scientific = format!("{number:e}");
    let exponent = scientific
        .split_once('e')
        .and_then(|(_, exponent)| exponent.parse().ok());
    match exponent {
        Some(-4..16) if number.fract() == 0.0 => format!("{number:.1}"),
        Some(-4..16) => number.to_string(),
        _ => with_long_exponent(&scientific),
    }
}

/// Makes `1e+05` of `1e5`.
pub(super) fn with_long_exponent(scientific: &str) -> String {
    match scientific.split_once('e') {
        Some((digits, exponent)) => format!("{digits}e{:+03}", exponent.parse().unwrap_or(0)),
        None => scientific.to_owned(),
    }
}

/// The options of `json.dumps`.
pub(super) struct Json {
    pub indent: Option<usize>,
    pub sorts_keys: bool,
    pub is_ascii: bool,
}

impl Json {
    pub fn of(&self, value: &Data) -> Outcome<String> {
        let mut text = String::new();
        self.write(&mut text, value, 0)?;
        Ok(text)
    }

    fn write(&self, out: &mut String, value: &Data, depth: usize) -> Outcome<()> {
        check_text_length(out.len())?;
        match value {
            Data::None => out.push_str("null"),
            Data::Bool(holds) => out.push_str(&holds.to_string()),
            Data::Int(number) => out.push_str(&number.to_string()),
            Data::Float(number) if number.is_finite() => out.push_str(&write_float(*number)),
            Data::Text(text, _) => self.write_text(out, text),
            Data::List(list) if list.is_list() || list.kind == ListKind::Tuple => {
                let items = list.items.borrow();
                let entries = items.iter().map(|item| (None, item)).collect();
                self.write_entries(out, ['[', ']'], entries, depth)?;
            }
            Data::Table(table) => {
                let mut entries = Vec::new();
                for (key, item) in table.iter() {
                    match key {
                        Key::Text(text) => entries.push((Some(text.to_string()), item)),
                        Key::Int(_) if self.sorts_keys => {
                            return refuse("sorted JSON needs keys that are texts");
                        }
                        Key::Int(number) => entries.push((Some(number.to_string()), item)),
                    }
                }
                if self.sorts_keys {
                    entries.sort_by(|(one, _), (other, _)| one.cmp(other));
                }
                self.write_entries(out, ['{', '}'], entries, depth)?;
            }
            other => return Err(other.unfit("a value of JSON")),
        }
        Ok(())
    }

    fn write_entries(
        &self,
        out: &mut String,
        [open, close]: [char; 2],
        entries: Vec<(Option<String>, &Data)>,
        depth: usize,
    ) -> Outcome<()> {
        let new_line = |depth: usize| {
            self.indent
                .map(|width| format!("\n{}", " ".repeat(width * depth)))
        };
        out.push(open);
        for (index, (key, item)) in entries.iter().enumerate() {
            out.push_str(if index == 0 { "" } else { "," });
            let space = if index == 0 { "" } else { " " };
            out.push_str(new_line(depth + 1).as_deref().unwrap_or(space));
            if let Some(key) = key {
                self.write_text(out, key);
                out.push_str(": ");
            }
            self.write(out, item, depth + 1)?;
        }
        if !entries.is_empty() {
            out.extend(new_line(depth));
        }
        out.push(close);
        Ok(())
    }

    fn write_text(&self, out: &mut String, text: &str) {
        for letter in serde_json::Value::from(text).to_string().chars() {
            if self.is_ascii && letter > '~' {
                for unit in letter.encode_utf16(&mut [0; 2]) {
                    let _ = write!(out, r"\u{unit:04x}");
                }
            } else {
                out.push(letter);
            }
        }
    }
}
