//! The commonest of the filters and tests that Ansible adds to Jinja2.

use minijinja::value::{Kwargs, Rest, ValueKind};
use minijinja::{Environment, Error, ErrorKind, Value as Data};
use regex::Regex;

pub(super) fn add_to(environment: &mut Environment<'static>) {
    environment.add_filter("bool", |value: Data| {
        ["yes", "on", "true", "1"].contains(&value.to_string().to_lowercase().as_str())
    });
    environment.add_filter("ternary", |value: Data, yes: Data, no: Data| {
        defined(value).map(|it| if it.is_true() { yes } else { no })
    });
    environment.add_filter("mandatory", defined);
    environment.add_filter("extract", |key: Data, from: Data, more: Option<Data>| {
        let more = match more {
            Some(keys) if keys.kind() == ValueKind::Seq => keys.try_iter()?.collect(),
            more => Vec::from_iter(more),
        };
        more.iter()
            .try_fold(from.get_item(&key)?, |found, key| found.get_item(key))
    });
    environment.add_filter("dict2items", |table: Data| {
        let entry = |key: Data| {
            Ok(Data::from_pairs([
                ("key", key.clone()),
                ("value", table.get_item(&key)?),
            ]))
        };
        table.try_iter()?.map(entry).collect::<Result<Vec<_>, Error>>()
    });
    environment.add_filter("basename", |path: &str| {
        path.rsplit('/').next().map(str::to_owned)
    });
    environment.add_filter("dirname", |path: &str| match path.rsplit_once('/') {
        Some(("", _)) => "/".to_owned(),
        found => found.unwrap_or_default().0.to_owned(),
    });
    environment.add_filter("quote", |text: String| crate::value::quote(&text).into_owned());
    environment.add_filter("comment", comment);
    environment.add_filter("to_json", |value: Data, options: Kwargs| {
        options.assert_all_used().and_then(|()| to_json(&value, false))
    });
    // The engine's own leaves out the spaces, and does not sort.
    environment.add_filter("tojson", |value: Data, options: Kwargs| {
        options.assert_all_used()?;
        let escape = |text: String, sign: char| text.replace(sign, &format!("\\u{:04x}", sign as u32));
        Ok::<_, Error>("<>&'".chars().fold(to_json(&value, true)?, escape))
    });
    environment.add_filter(
        "regex_replace",
        |text: String, pattern: &str, by: Option<&str>| {
            let by = by.unwrap_or_default().replace('$', "$$");
            let by = read_regex(r"\\(?:(\d+)|g<(\w+)>)")?
                .replace_all(&by, "$${$1$2}")
                .into_owned();
            Ok::<_, Error>(read_regex(pattern)?.replace_all(&text, by).into_owned())
        },
    );
    environment.add_test("search", |text: String, pattern: &str| {
        read_regex(pattern).map(|it| it.is_match(&text))
    });
    environment.add_test("match", |text: String, pattern: &str| {
        read_regex(&format!(r"\A(?:{pattern})")).map(|it| it.is_match(&text))
    });
}

fn defined(value: Data) -> Result<Data, Error> {
    match value.is_undefined() {
        true => Err(Error::from(ErrorKind::UndefinedError)),
        false => Ok(value),
    }
}

fn read_regex(pattern: &str) -> Result<Regex, Error> {
    Regex::new(pattern).map_err(|error| Error::new(ErrorKind::InvalidOperation, error.to_string()))
}

fn comment(text: &str, style: Rest<String>, options: Kwargs) -> Result<String, Error> {
    let decoration: Option<&str> = options.get("decoration")?;
    options.assert_all_used()?;
    let (first, usual, last) = match style.first().map_or("plain", String::as_str) {
        "plain" => ("", "# ", ""),
        "c" => ("", "// ", ""),
        "erlang" => ("", "% ", ""),
        "cblock" => ("/*\n", " * ", "\n */"),
        "xml" => ("<!--\n", " - ", "\n-->"),
        other => {
            return Err(Error::new(
                ErrorKind::InvalidOperation,
                format!("unknown style `{other}`"),
            ));
        }
    };
    let mark = decoration.unwrap_or(usual);
    let bare = mark.trim_end();
    let lines = format!("{mark}{}", text.replace('\n', &format!("\n{mark}")));
    let lines = lines.replace(&format!("{mark}\n"), &format!("{bare}\n"));
    Ok(format!("{first}{bare}\n{lines}\n{bare}{last}"))
}

/// As Python's `json.dumps`, which puts a space after `,` and `:`, and writes only ASCII.
fn to_json(value: &Data, sorts: bool) -> Result<String, Error> {
    let inner = |it: &Data| to_json(it, sorts);
    match value.kind() {
        ValueKind::Map => {
            let mut keys = Vec::from_iter(value.try_iter()?);
            if sorts {
                keys.sort();
            }
            let entry = |key: &Data| {
                Ok(format!(
                    "{}: {}",
                    inner(&key.to_string().into())?,
                    inner(&value.get_item(key)?)?
                ))
            };
            let entries: Result<Vec<_>, Error> = keys.iter().map(entry).collect();
            Ok(format!("{{{}}}", entries?.join(", ")))
        }
        ValueKind::Seq | ValueKind::Iterable => {
            let items: Result<Vec<_>, Error> = value.try_iter()?.map(|it| inner(&it)).collect();
            Ok(format!("[{}]", items?.join(", ")))
        }
        ValueKind::Invalid => Err(Error::new(ErrorKind::InvalidOperation, value.to_string())),
        _ => {
            let text = serde_json::json!(defined(value.clone())?).to_string();
            let escape = |unit: u16| match u8::try_from(unit) {
                Ok(byte) if byte.is_ascii() => char::from(byte).to_string(),
                _ => format!("\\u{unit:04x}"),
            };
            Ok(text.encode_utf16().map(escape).collect())
        }
    }
}
