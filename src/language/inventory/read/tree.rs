use std::collections::BTreeMap;

use super::source::SourceRange;
use crate::inventory::{MERGED, Typed, Unread, has_jinja};
use crate::lazy_regex::LazyRegex;

const ENCRYPTED: &str = "encrypted by ansible-vault";

/// A value of a YAML or JSON file, with its place.
#[derive(Debug, Clone)]
pub(super) struct Tree {
    pub kind: Kind,
    pub place: SourceRange,
}

/// What a value is.
#[derive(Debug, Clone)]
pub(super) enum Kind {
    Null,
    Truth(bool),
    /// In decimal digits, and as the file writes it.
    Number(String, String),
    Text(String),
    /// Text marked as holding no template.
    PlainText(String),
    /// A day, or a day and a time, without quotes.
    Timestamp(String),
    /// Text that ansible-vault has encrypted.
    Encrypted(String),
    /// The same, if it cannot be decrypted.
    Unread(Unread),
    /// A table that Ansible would merge with another.
    Merged,
    List(Vec<Tree>),
    Table(Vec<(Key, Tree)>),
}

/// A key of a table.
#[derive(Debug, Clone)]
pub(super) struct Key {
    pub text: String,
    /// Whether it is text, and not a number, say, that was written like this.
    pub is_text: bool,
    pub place: SourceRange,
}

impl Key {
    fn to_typed(&self) -> Typed {
        match resolve_plain(&self.text) {
            Kind::Number(digits, _) if !self.is_text => Typed::Number(digits),
            Kind::Truth(holds) if !self.is_text => Typed::Bool(holds),
            _ if !self.is_text => Typed::Null,
            _ => Typed::Text(self.text.clone()),
        }
    }
}

impl Tree {
    /// Whether a secret is in it that this command does without.
    pub fn is_unknown(&self) -> bool {
        match &self.kind {
            Kind::List(values) => values.iter().any(Tree::is_unknown),
            Kind::Table(entries) => entries.iter().any(|(_, value)| value.is_unknown()),
            other => matches!(other, Kind::Unread(Unread::Unknown(_))),
        }
    }

    /// What it is, for an error.
    pub fn describe(&self) -> &'static str {
        match self.kind {
            Kind::Null => "nothing",
            Kind::Truth(_) => "a boolean",
            Kind::Number(..) => "a number",
            Kind::Text(_) | Kind::PlainText(_) | Kind::Timestamp(_) => "text",
            Kind::Encrypted(_) | Kind::Unread(_) => "encrypted",
            Kind::List(_) => "a list",
            Kind::Table(_) | Kind::Merged => "a table",
        }
    }

    /// The value under a key of a table.
    pub fn get(&self, key: &str) -> Option<&Tree> {
        let Kind::Table(entries) = &self.kind else {
            return None;
        };
        entries
            .iter()
            .find(|(known, _)| known.text == key)
            .map(|(_, value)| value)
    }

    /// What it is, if a runbook cannot read it.
    pub fn unreadable(&self) -> Option<&str> {
        match &self.kind {
            Kind::Text(text) if has_jinja(text) => Some("an Ansible template"),
            Kind::Encrypted(_) => Some(ENCRYPTED),
            Kind::Unread(unread) => Some(unread.what()),
            Kind::Merged => Some(MERGED),
            Kind::List(values) => values.iter().find_map(Tree::unreadable),
            Kind::Table(entries) => entries.iter().find_map(|(_, value)| value.unreadable()),
            _ => None,
        }
    }

    /// As the text of a variable: lists and tables as JSON; none for nothing.
    pub fn to_text(&self) -> Option<String> {
        match &self.kind {
            Kind::Null | Kind::Encrypted(_) | Kind::Unread(_) | Kind::Merged => None,
            Kind::Truth(yes) => Some(if *yes { "yes" } else { "no" }.to_owned()),
            Kind::Number(text, _) | Kind::Text(text) | Kind::PlainText(text) | Kind::Timestamp(text) => {
                Some(text.clone())
            }
            Kind::List(_) | Kind::Table(_) => Some(self.to_json()),
        }
    }

    /// As a template sees it.
    pub fn to_typed(&self) -> Typed {
        let typed = match &self.kind {
            Kind::Null => Typed::Null,
            Kind::Truth(holds) => Typed::Bool(*holds),
            Kind::Number(digits, _) => Typed::Number(digits.clone()),
            Kind::Text(text) if has_jinja(text) => Typed::Template(text.clone()),
            Kind::Text(text) | Kind::PlainText(text) => Typed::Text(text.clone()),
            Kind::Timestamp(text) if text.contains(':') => {
                Typed::Refused("a time without quotes, which Ansible rewrites".to_owned())
            }
            Kind::Timestamp(text) => Typed::Date(text.clone()),
            Kind::Encrypted(_) => Typed::Refused(ENCRYPTED.to_owned()),
            Kind::Unread(unread) => unread.into(),
            Kind::Merged => Typed::Refused(MERGED.to_owned()),
            Kind::List(values) => Typed::List(values.iter().map(Tree::to_typed).collect()),
            Kind::Table(entries) => Typed::Table(
                entries
                    .iter()
                    .map(|(key, value)| (key.to_typed(), value.to_typed()))
                    .collect(),
            ),
        };
        if self.place.is_in_vault() {
            Typed::Secret(Box::new(typed))
        } else {
            typed
        }
    }

    /// How the file writes a number, where Ansible makes other digits of it: 416 of `0640`.
    pub fn spelling(&self) -> Option<&str> {
        match &self.kind {
            // `1_000` and `+5` mean what they seem to.
            Kind::Number(digits, written)
                if *digits != written.replace(['_', '+', ' '], "") && digits != written =>
            {
                Some(written)
            }
            _ => None,
        }
    }

    /// The same for the first such number at any depth.
    pub fn first_spelling(&self) -> Option<&str> {
        match &self.kind {
            Kind::List(values) => values.iter().find_map(Tree::first_spelling),
            Kind::Table(entries) => entries.iter().find_map(|(_, value)| value.first_spelling()),
            _ => self.spelling(),
        }
    }

    /// Written by hand, because the library would make `1.1` of `1.10`.
    fn to_json(&self) -> String {
        let string = |text: &str| serde_json::Value::from(text).to_string();
        match &self.kind {
            Kind::Null | Kind::Encrypted(_) | Kind::Unread(_) | Kind::Merged => "null".to_owned(),
            Kind::Truth(yes) => yes.to_string(),
            Kind::Number(text, _) if serde_json::from_str::<serde_json::Number>(text).is_ok() => text.clone(),
            Kind::Number(text, _) | Kind::Text(text) | Kind::PlainText(text) | Kind::Timestamp(text) => {
                string(text)
            }
            Kind::List(values) => format!("[{}]", Vec::from_iter(values.iter().map(Tree::to_json)).join(",")),
            Kind::Table(entries) => {
                let entries = entries.iter().map(|(key, value)| (&key.text, value.to_json()));
                let entries = BTreeMap::from_iter(entries).into_iter();
                let entries = entries.map(|(key, value)| format!("{}:{value}", string(key)));
                format!("{{{}}}", Vec::from_iter(entries).join(","))
            }
        }
    }
}

/// What a text without quotes stands for.
///
/// # Source
///
/// YAML 1.1, "Language-Independent Types", as PyYAML's resolver has them: `yes` and `off` are
/// truth values, `010` is octal, `1:30` counts in sixties.
pub(super) fn resolve_plain(text: &str) -> Kind {
    static TIMESTAMP: LazyRegex =
        LazyRegex::new(r"^\d{4}-(\d\d-\d\d$|\d\d?-\d\d?([Tt]|[ \t]+)\d\d?:\d\d:\d\d)");
    match text {
        "" | "~" | "null" | "Null" | "NULL" => return Kind::Null,
        "yes" | "Yes" | "YES" | "true" | "True" | "TRUE" | "on" | "On" | "ON" => return Kind::Truth(true),
        "no" | "No" | "NO" | "false" | "False" | "FALSE" | "off" | "Off" | "OFF" => {
            return Kind::Truth(false);
        }
        _ => {}
    }
    match read_integer(text).or_else(|| read_float(text)) {
        Some(number) => Kind::Number(number, text.to_owned()),
        None if text.as_bytes().get(4) == Some(&b'-') && TIMESTAMP.is_match(text) => {
            Kind::Timestamp(text.to_owned())
        }
        None => Kind::Text(text.to_owned()),
    }
}

fn read_integer(text: &str) -> Option<String> {
    let (sign, digits) = match text.as_bytes().first()? {
        b'-' => ("-", &text[1..]),
        b'+' => ("", &text[1..]),
        _ => ("", text),
    };
    if !digits.starts_with(|letter: char| letter.is_ascii_digit()) {
        return None;
    }
    let bare: String = digits.chars().filter(|letter| *letter != '_').collect();
    let based = |digits: &str, base: u32| {
        let number = u128::from_str_radix(digits, base).ok()?;
        Some(format!("{}{number}", if number == 0 { "" } else { sign }))
    };
    if let Some(digits) = bare.strip_prefix("0x") {
        return based(digits, 16);
    }
    if let Some(digits) = bare.strip_prefix("0b") {
        return based(digits, 2);
    }
    if bare.len() > 1 && bare.starts_with('0') {
        return based(&bare[1..], 8);
    }
    if bare.bytes().all(|byte| byte.is_ascii_digit()) {
        return Some(format!("{sign}{bare}"));
    }
    let mut parts = bare.split(':');
    let mut number: u128 = parts.next()?.parse().ok()?;
    for part in parts {
        let is_sixtieth = (1..=2).contains(&part.len()) && part.bytes().all(|byte| byte.is_ascii_digit());
        let part: u128 = part.parse().ok().filter(|part| is_sixtieth && *part < 60)?;
        number = number.checked_mul(60)?.checked_add(part)?;
    }
    Some(format!("{sign}{number}"))
}

/// A number with a point, as it is written; one in sixties in decimal.
fn read_float(text: &str) -> Option<String> {
    let digits = text.strip_prefix(['-', '+']).unwrap_or(text);
    if let Some((whole, fraction)) = text.split_once('.')
        && whole.contains(':')
        && fraction.bytes().all(|byte| byte.is_ascii_digit() || byte == b'_')
    {
        return Some(format!("{}.{}", read_integer(whole)?, fraction.replace('_', "")));
    }
    if matches!(digits.to_ascii_lowercase().as_str(), ".inf" | ".nan") {
        return Some(text.to_owned());
    }
    let (whole, rest) = digits.split_once('.')?;
    let (fraction, exponent) = match rest.find(['e', 'E']) {
        Some(at) => (&rest[..at], Some(&rest[at + 1..])),
        None => (rest, None),
    };
    let is_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'_');
    let has_digit = |text: &str| text.starts_with(|letter: char| letter.is_ascii_digit());
    let is_exponent = |text: &str| {
        let digits = text.strip_prefix(['-', '+']).unwrap_or_default();
        has_digit(digits) && is_digits(digits)
    };
    let is_float = is_digits(whole)
        && is_digits(fraction)
        && (has_digit(whole) || (whole.is_empty() && has_digit(fraction)))
        && exponent.is_none_or(is_exponent);
    is_float.then(|| text.replace('_', ""))
}
