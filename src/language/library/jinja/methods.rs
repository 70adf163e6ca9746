//! The methods of Python's texts, lists and tables that templates use.

use super::arguments::Arguments;
use super::data::{Data, ListKind, Loop, TextKind, check_list_length, check_text_length};
use super::fault::{Fault, Outcome, refuse};
use super::format::format_braces;
use super::operators::{look_up, position};

type TextMethod = fn(&str, &mut Arguments) -> Outcome<Data>;

pub(super) const TEXT_METHODS: [(&str, TextMethod); 23] = [
    ("capitalize", |text, _| Ok(Data::text(capitalize(text)?))),
    ("count", |text, arguments| {
        Ok(Data::count(
            text.matches(arguments.required("sub")?.as_text()?).count(),
        ))
    }),
    ("endswith", |text, arguments| {
        has_any(arguments, |end| text.ends_with(end))
    }),
    ("find", |text, arguments| {
        Ok(place_in(text, text.find(arguments.required("sub")?.as_text()?)))
    }),
    ("format", |text, arguments| {
        Ok(Data::text(format_braces(text, arguments)?))
    }),
    ("isalnum", |text, _| consists_of(text, u8::is_ascii_alphanumeric)),
    ("isalpha", |text, _| consists_of(text, u8::is_ascii_alphabetic)),
    ("isdigit", |text, _| consists_of(text, u8::is_ascii_digit)),
    ("islower", |text, _| Ok(Data::Bool(is_lower(text)))),
    ("isspace", |text, _| {
        Ok(Data::Bool(!text.is_empty() && text.chars().all(is_space)))
    }),
    ("isupper", |text, _| Ok(Data::Bool(is_upper(text)))),
    ("join", join),
    ("lower", |text, _| Ok(Data::text(text.to_lowercase()))),
    ("lstrip", |text, arguments| {
        Ok(Data::text(text.trim_start_matches(stripped(arguments)?)))
    }),
    ("replace", |text, arguments| {
        let old = arguments.required("old")?;
        let new = arguments.required("new")?;
        replace(text, old.as_text()?, new.as_text()?, arguments.int("count", -1)?)
    }),
    ("rfind", |text, arguments| {
        Ok(place_in(text, text.rfind(arguments.required("sub")?.as_text()?)))
    }),
    ("rstrip", |text, arguments| {
        Ok(Data::text(text.trim_end_matches(stripped(arguments)?)))
    }),
    ("split", split),
    ("splitlines", |text, _| {
        Ok(split_lines(text).into_iter().map(Data::text).collect())
    }),
    ("startswith", |text, arguments| {
        has_any(arguments, |start| text.starts_with(start))
    }),
    ("strip", |text, arguments| Ok(Data::text(strip(text, arguments)?))),
    ("title", |text, _| {
        let words = text.split_inclusive(|letter: char| !letter.is_lowercase() && !letter.is_uppercase());
        Ok(Data::text(words.map(capitalize).collect::<Outcome<String>>()?))
    }),
    ("upper", |text, _| Ok(Data::text(text.to_uppercase()))),
];

/// Python's attributes win over the keys of a table, and are defined where a template expects nothing.
const TABLE_ATTRIBUTES: &str = "clear copy fromkeys get items keys pop popitem setdefault update values";
const LIST_ATTRIBUTES: &str =
    "append clear copy count extend index insert pop remove reverse sort start step stop";
const NUMBER_ATTRIBUTES: &str = "as_integer_ratio bit_count bit_length conjugate denominator from_bytes fromhex hex imag \
    is_integer numerator real to_bytes";
const TEXT_ATTRIBUTES: &str = "capitalize casefold center count encode endswith expandtabs find format format_map index \
    isalnum isalpha isascii isdecimal isdigit isidentifier islower isnumeric isprintable isspace istitle isupper join ljust \
    lower lstrip maketrans partition removeprefix removesuffix replace rfind rindex rjust rpartition rsplit rstrip split \
    splitlines startswith strip swapcase title translate upper zfill";

pub(super) fn has_attribute(value: &Data, name: &str) -> bool {
    let names = match value {
        Data::Table(_) | Data::Facts(_) | Data::Host(_) => TABLE_ATTRIBUTES,
        Data::List(_) => LIST_ATTRIBUTES,
        Data::Text(..) => TEXT_ATTRIBUTES,
        Data::Bool(_) | Data::Int(_) | Data::Float(_) => NUMBER_ATTRIBUTES,
        _ => "",
    };
    names.split_whitespace().any(|known| known == name)
}

/// The items of a table may still be lazy.
pub(super) fn call_method(value: &Data, name: &str, arguments: &mut Arguments) -> Outcome<Data> {
    let unknown = || {
        Fault::refusal(format!(
            "the method `{name}` is not supported for {}",
            value.kind()
        ))
    };
    match (value, name) {
        (Data::Undefined(_), _) => Err(value.unfit("a value")),
        (Data::Text(text, kind @ (TextKind::Plain | TextKind::Measured)), _) => {
            let (_, method) = TEXT_METHODS
                .iter()
                .find(|(known, _)| *known == name)
                .ok_or_else(unknown)?;
            Ok(with_kind(method(text, arguments)?, *kind))
        }
        (Data::Table(table), "keys") => Ok(table.keys().map(Data::from).collect()),
        (Data::Table(table), "values") => Ok(table.values().cloned().collect()),
        (Data::Table(_), "items") => pairs(value),
        (Data::Table(table), "get") => {
            let found = look_up(table, &arguments.required("key")?)?.cloned();
            let default = arguments.take("default");
            Ok(found.or(default).unwrap_or(Data::None))
        }
        (Data::List(list), "append") if list.kind == ListKind::Own && !list.is_in_output.get() => {
            check_list_length(list.items.borrow().len() + 1)?;
            list.items.borrow_mut().push(arguments.required("item")?);
            Ok(Data::None)
        }
        (Data::List(_), "append") => Err(Fault::refusal(
            "`append` changes only a list that this template has made",
        )
        .with_help("copy the list first: {% set hosts = hosts + [] %}")),
        (Data::List(list), "index") => match position(&list.items.borrow(), &arguments.required("item")?)? {
            Some(index) => Ok(Data::count(index)),
            None => refuse("`index` does not find this in the list"),
        },
        (Data::Loop(turn), "cycle") => {
            let values = arguments.rest();
            let index = turn.index.checked_rem(values.len());
            index.map(|index| values[index].clone()).ok_or_else(unknown)
        }
        _ => Err(unknown()),
    }
}

/// The parts of a measured text are measured, too.
pub(super) fn with_kind(value: Data, kind: TextKind) -> Data {
    match value {
        Data::Text(text, _) => Data::Text(text, kind),
        Data::List(list) => list
            .items
            .take()
            .into_iter()
            .map(|item| with_kind(item, kind))
            .collect(),
        other => other,
    }
}

pub(super) fn pairs(table: &Data) -> Outcome<Data> {
    let entries = table.as_table()?.iter();
    Ok(entries
        .map(|(key, value)| Data::pair(key.into(), value.clone()))
        .collect())
}

pub(super) fn loop_attribute(turn: &Loop, name: &str) -> Outcome<Data> {
    let length = turn.items.len();
    let neighbour = |index: Option<usize>| {
        let item = index.and_then(|index| turn.items.get(index)).cloned();
        item.unwrap_or_else(|| Data::Undefined(format!("`loop.{name}`").into()))
    };
    Ok(match name {
        "index" => Data::count(turn.index + 1),
        "index0" => Data::count(turn.index),
        "revindex" => Data::count(length - turn.index),
        "revindex0" => Data::count(length - turn.index - 1),
        "first" => Data::Bool(turn.index == 0),
        "last" => Data::Bool(turn.index + 1 == length),
        "length" => Data::count(length),
        "depth" => Data::count(turn.depth + 1),
        "depth0" => Data::count(turn.depth),
        "previtem" => neighbour(turn.index.checked_sub(1)),
        "nextitem" => neighbour(Some(turn.index + 1)),
        _ => return refuse(format!("`loop.{name}` is not supported")),
    })
}

pub(super) fn is_space(letter: char) -> bool {
    letter.is_whitespace() || ('\x1c'..='\x1f').contains(&letter)
}

pub(super) fn is_lower(text: &str) -> bool {
    text.contains(char::is_lowercase) && !text.contains(char::is_uppercase)
}

pub(super) fn is_upper(text: &str) -> bool {
    text.contains(char::is_uppercase) && !text.contains(char::is_lowercase)
}

fn consists_of(text: &str, is_wanted: fn(&u8) -> bool) -> Outcome<Data> {
    if !text.is_ascii() {
        return refuse("this method is supported only for ASCII");
    }
    Ok(Data::Bool(
        !text.is_empty() && text.as_bytes().iter().all(is_wanted),
    ))
}

pub(super) fn capitalize(text: &str) -> Outcome<String> {
    let mut letters = text.chars();
    match letters.next().map(char::to_uppercase) {
        Some(first) if first.len() > 1 => refuse("the first letter has no single capital"),
        Some(first) => Ok(format!("{first}{}", letters.as_str().to_lowercase())),
        None => Ok(String::new()),
    }
}

fn has_any(arguments: &mut Arguments, has: impl Fn(&str) -> bool) -> Outcome<Data> {
    let wanted = match arguments.required("prefix")? {
        Data::List(list) if list.kind == ListKind::Tuple => list.items.borrow().clone(),
        single => vec![single],
    };
    let texts: Vec<&str> = wanted.iter().map(Data::as_text).collect::<Outcome<_>>()?;
    Ok(Data::Bool(texts.into_iter().any(has)))
}

/// Python counts letters, and says -1 for nowhere.
fn place_in(text: &str, byte: Option<usize>) -> Data {
    byte.map_or(Data::Int(-1), |byte| Data::count(text[..byte].chars().count()))
}

fn join(separator: &str, arguments: &mut Arguments) -> Outcome<Data> {
    let items = arguments.required("items")?.items()?;
    let texts: Vec<&str> = items.iter().map(Data::as_text).collect::<Outcome<_>>()?;
    Ok(Data::text(texts.join(separator)))
}

fn stripped(arguments: &mut Arguments) -> Outcome<impl Fn(char) -> bool + use<>> {
    let chosen = arguments.optional("chars");
    let chosen = chosen
        .map(|letters| letters.as_text().map(str::to_owned))
        .transpose()?;
    Ok(move |letter| {
        chosen
            .as_ref()
            .map_or(is_space(letter), |chosen| chosen.contains(letter))
    })
}

pub(super) fn strip<'t>(text: &'t str, arguments: &mut Arguments) -> Outcome<&'t str> {
    Ok(text.trim_matches(stripped(arguments)?))
}

/// A negative count stands for all.
pub(super) fn replace(text: &str, old: &str, new: &str, count: i128) -> Outcome<Data> {
    check_text_length(text.matches(old).count().saturating_mul(new.len()))?;
    Ok(Data::text(text.replacen(
        old,
        new,
        usize::try_from(count).unwrap_or(usize::MAX),
    )))
}

pub(super) fn split(text: &str, arguments: &mut Arguments) -> Outcome<Data> {
    let separator = arguments.optional("sep");
    let most = usize::try_from(arguments.int("maxsplit", -1)?).unwrap_or(usize::MAX);
    match separator.as_ref().map(Data::as_text).transpose()? {
        Some("") => refuse("the separator is empty"),
        Some(separator) => Ok(text
            .splitn(most.saturating_add(1), separator)
            .map(Data::text)
            .collect()),
        None => {
            let mut words = Vec::new();
            let mut rest = text.trim_start_matches(is_space);
            while !rest.is_empty() {
                let end = rest.find(is_space).filter(|_| words.len() < most);
                let (word, after) = rest.split_at(end.unwrap_or(rest.len()));
                words.push(Data::text(word));
                rest = after.trim_start_matches(is_space);
            }
            Ok(words.into_iter().collect())
        }
    }
}

pub(super) fn split_lines(text: &str) -> Vec<&str> {
    const ENDS: [char; 10] = [
        '\n', '\r', '\x0b', '\x0c', '\x1c', '\x1d', '\x1e', '\u{85}', '\u{2028}', '\u{2029}',
    ];
    let mut lines = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        let (line, after) = rest.split_at(rest.find(ENDS).unwrap_or(rest.len()));
        lines.push(line);
        rest = after
            .strip_prefix("\r\n")
            .or(after.strip_prefix(ENDS))
            .unwrap_or("");
    }
    lines
}
