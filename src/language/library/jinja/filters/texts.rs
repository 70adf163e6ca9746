//! Filters of texts. Most take any value, as Python prints it.

use data_encoding::BASE64;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::Filter::{self, OfValue};
use crate::library::jinja::arguments::Arguments;
use crate::library::jinja::data::{Data, ListKind, TextKind, check_text_length};
use crate::library::jinja::fault::{Fault, Outcome, refuse};
use crate::library::jinja::format::format_percent;
use crate::library::jinja::methods::{self, capitalize, is_space, split_lines, strip, with_kind};
use crate::library::jinja::pattern::{Flags, Pattern};
use crate::library::jinja::print::to_text;

pub(super) const FILTERS: &[(&str, Filter)] = &[
    (
        "b64encode",
        OfValue(|value, _| Ok(Data::text(BASE64.encode(to_text(value)?.as_bytes())))),
    ),
    (
        "basename",
        OfValue(|value, _| Ok(Data::text(split_path(value.as_text()?).1))),
    ),
    (
        "capitalize",
        OfValue(|value, _| Ok(value.derive(capitalize(&to_text(value)?)?))),
    ),
    ("comment", OfValue(comment)),
    (
        "dirname",
        OfValue(|value, _| Ok(Data::text(split_path(value.as_text()?).0))),
    ),
    ("e", OfValue(escape)),
    ("escape", OfValue(escape)),
    ("format", OfValue(format)),
    ("indent", OfValue(indent)),
    (
        "lower",
        OfValue(|value, _| Ok(value.derive(to_text(value)?.to_lowercase()))),
    ),
    ("quote", OfValue(quote)),
    ("regex_replace", OfValue(regex_replace)),
    ("regex_search", OfValue(regex_search)),
    ("replace", OfValue(replace)),
    (
        "safe",
        OfValue(|value, _| Ok(Data::Text(to_text(value)?.into(), TextKind::Markup))),
    ),
    ("split", OfValue(split)),
    ("string", OfValue(string)),
    ("title", OfValue(title)),
    (
        "trim",
        OfValue(|value, arguments| Ok(value.derive(strip(&to_text(value)?, arguments)?))),
    ),
    (
        "upper",
        OfValue(|value, _| Ok(value.derive(to_text(value)?.to_uppercase()))),
    ),
    ("urlencode", OfValue(urlencode)),
];

fn split_path(path: &str) -> (&str, &str) {
    let (folder, name) = path.split_at(path.rfind('/').map_or(0, |slash| slash + 1));
    match folder.trim_end_matches('/') {
        "" => (folder, name),
        folder => (folder, name),
    }
}

fn comment(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let [beginning, decoration, end] = match &*arguments.text("style", "plain")? {
        "plain" => ["", "# ", ""],
        "c" => ["", "// ", ""],
        "erlang" => ["", "% ", ""],
        "cblock" => ["/*\n", " * ", "\n */"],
        "xml" => ["<!--\n", " - ", "\n-->"],
        _ => return refuse("the style is plain, c, erlang, cblock or xml"),
    };
    let mut option = |name: &str, default: &str| match arguments.take_named(name) {
        Some(value) => value.as_text().map(str::to_owned),
        None => Ok(default.to_owned()),
    };
    let decoration = option("decoration", decoration)?;
    let bare = decoration.trim_end_matches(is_space);
    let mut prefix = option("prefix", bare)?;
    let postfix = option("postfix", bare)?;
    if !prefix.is_empty() && prefix != "\n" {
        prefix.push('\n');
    }
    let lines = value.as_text()?.replace('\n', &format!("\n{decoration}"));
    let lines = format!("{decoration}{lines}").replace(&format!("{decoration}\n"), &format!("{bare}\n"));
    Ok(Data::text(format!("{beginning}{prefix}{lines}\n{postfix}{end}")))
}

fn escape(value: &Data, _: &mut Arguments) -> Outcome<Data> {
    const ENTITIES: [(char, &str); 5] = [
        ('&', "&amp;"),
        ('<', "&lt;"),
        ('>', "&gt;"),
        ('\'', "&#39;"),
        ('"', "&#34;"),
    ];
    let mut text = to_text(value)?.into_owned();
    if !matches!(value, Data::Text(_, TextKind::Markup)) {
        for (sign, entity) in ENTITIES {
            text = text.replace(sign, entity);
        }
    }
    Ok(Data::Text(text.into(), TextKind::Markup))
}

fn format(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let values = if arguments.named.is_empty() {
        Data::list(arguments.rest(), ListKind::Tuple)
    } else {
        Data::table(arguments.rest_named())
    };
    match value {
        Data::Text(format, TextKind::Plain | TextKind::Measured) => {
            Ok(Data::text(format_percent(format, &values)?))
        }
        other => Err(other.unfit("a text")),
    }
}

fn indent(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let indentation = match arguments.take("width") {
        Some(Data::Text(text, TextKind::Plain)) => text.to_string(),
        Some(width) => " ".repeat(width.as_count()?),
        None => " ".repeat(4),
    };
    let indents_first = arguments.flag("first")?;
    let indents_blank = arguments.flag("blank")?;
    let text = format!("{}\n", value.as_text()?);
    let mut result = String::new();
    for (index, line) in split_lines(&text).into_iter().enumerate() {
        let is_indented = if index == 0 {
            indents_first
        } else {
            indents_blank || !line.is_empty()
        };
        result.push_str(if index == 0 { "" } else { "\n" });
        result.push_str(if is_indented { &indentation } else { "" });
        result.push_str(line);
        check_text_length(result.len())?;
    }
    Ok(value.derive(result))
}

/// Python's `shlex.quote`, whose bytes differ from those of our own quoting.
fn quote(value: &Data, _: &mut Arguments) -> Outcome<Data> {
    let text = if matches!(value, Data::None) {
        "".into()
    } else {
        to_text(value)?
    };
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "_@%+=:,./-".contains(letter);
    if !text.is_empty() && text.chars().all(is_plain) {
        return Ok(Data::text(text));
    }
    Ok(Data::text(format!("'{}'", text.replace('\'', r#"'"'"'"#))))
}

fn regex_replace(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let pattern = arguments.text("pattern", "")?;
    let replacement = arguments.text("replacement", "")?;
    let flags = Flags {
        ignores_case: arguments.flag("ignorecase")?,
        is_multiline: arguments.flag("multiline")?,
    };
    let count = match arguments.int("count", 0)? {
        0 => usize::MAX,
        count => usize::try_from(count).unwrap_or(0),
    };
    let pattern = Pattern::read(&pattern, flags)?;
    Ok(measured_as(
        value,
        Data::text(pattern.replace(&to_text(value)?, &replacement, count)?),
    ))
}

fn regex_search(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let pattern = arguments.required("regex")?;
    let flags = Flags {
        ignores_case: arguments.named_flag("ignorecase", false)?,
        is_multiline: arguments.named_flag("multiline", false)?,
    };
    let pattern = Pattern::read(pattern.as_text()?, flags)?;
    let references = arguments.rest();
    let groups: Vec<&str> = references.iter().map(read_reference).collect::<Outcome<_>>()?;
    let text = to_text(value)?;
    let Some(found) = pattern.search(&text)? else {
        return Ok(Data::None);
    };
    let group = |name: &str| Ok(pattern.group(&found, name)?.map_or(Data::None, Data::text));
    let result = if references.is_empty() {
        group("0")
    } else {
        groups.into_iter().map(group).collect()
    };
    Ok(measured_as(value, result?))
}

fn read_reference(reference: &Data) -> Outcome<&str> {
    let written = reference.as_text()?;
    let name = || written.strip_prefix(r"\g<")?.strip_suffix('>');
    let number = written
        .strip_prefix('\\')
        .filter(|number| number.parse::<usize>().is_ok());
    number
        .or_else(name)
        .ok_or_else(|| Fault::refusal(r"a group is written `\1` or `\g<name>`"))
}

/// What is cut out of a measured text is measured, too.
fn measured_as(source: &Data, result: Data) -> Data {
    match source {
        Data::Text(_, TextKind::Measured) => with_kind(result, TextKind::Measured),
        _ => result,
    }
}

fn replace(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let old = arguments.required("old")?;
    let new = arguments.required("new")?;
    let count = arguments
        .optional("count")
        .map_or(Ok(-1), |count| count.as_int())?;
    let result = methods::replace(&to_text(value)?, &to_text(&old)?, &to_text(&new)?, count)?;
    Ok(measured_as(value, result))
}

fn split(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    Ok(measured_as(value, methods::split(value.as_text()?, arguments)?))
}

fn string(value: &Data, _: &mut Arguments) -> Outcome<Data> {
    match value {
        Data::Text(_, TextKind::Markup) => Ok(value.clone()),
        other => Ok(Data::text(to_text(other)?)),
    }
}

fn title(value: &Data, _: &mut Arguments) -> Outcome<Data> {
    let text = to_text(value)?;
    let words = text.split_inclusive(|letter| is_space(letter) || "-({[<".contains(letter));
    Ok(Data::text(words.map(capitalize).collect::<Outcome<String>>()?))
}

fn urlencode(value: &Data, _: &mut Arguments) -> Outcome<Data> {
    const IN_QUERY: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'_')
        .remove(b'.')
        .remove(b'-')
        .remove(b'~');
    const IN_PATH: &AsciiSet = &IN_QUERY.remove(b'/');
    let in_query = |part: &Data| {
        Ok(utf8_percent_encode(&to_text(part)?, IN_QUERY)
            .to_string()
            .replace("%20", "+"))
    };
    match value {
        Data::Table(table) => {
            let mut entries = Vec::new();
            for (key, value) in table.iter() {
                entries.push([in_query(&key.into())?, in_query(value)?].join("="));
            }
            Ok(Data::text(entries.join("&")))
        }
        Data::List(_) => Err(value.unfit("a text or a table")),
        other => Ok(Data::text(
            utf8_percent_encode(&to_text(other)?, IN_PATH).to_string(),
        )),
    }
}
