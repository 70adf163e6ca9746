//! Doubts that an item of a loop differs from the one that the loop spares.

use crate::library::show_line;
use crate::messages;
use crate::value::{Value, text_of};

/// A longer list is a listing, and searching it for each item would take quadratic time.
const MOST_SPARED: usize = 100;

/// The text that a loop spares, or unknown if the item is only one of its lines.
pub(super) fn unless_among_lines(spared: Value, item: &Value) -> Value {
    let (Value::Text(text), item) = (&spared, item.to_string()) else {
        return spared;
    };
    if !item.is_empty() && text.contains('\n') && text.split('\n').any(|it| it == item) {
        return Value::unknown(messages::spared_lines(&show_line(&item)));
    }
    spared
}

/// The files that a loop spares, or unknown if they are missing, or the item may be one of them in another spelling.
pub(super) fn unless_same_file(spared: Value, item: &Value) -> Value {
    let is_short = matches!(&spared, Value::List(values) if values.len() <= MOST_SPARED);
    if !(is_short || text_of(&spared).is_some()) || spared.unsure().is_some() || item.unsure().is_some() {
        return spared;
    }
    let (paths, item) = (spared.flat_texts(), item.to_string());
    if let [word] = &paths[..]
        && ["null", "None"].contains(&word.as_str())
    {
        return Value::unknown(messages::spared_null(word));
    }
    match paths.iter().find(|it| may_be_same_file(it, &item)) {
        Some(path) if !paths.contains(&item) => {
            Value::unknown(messages::spared_path(&show_line(&item), &show_line(path)))
        }
        _ => spared,
    }
}

/// Whether one path is the end of the other, apart from a leading `./` or `../` and a final `/`.
fn may_be_same_file(one: &str, two: &str) -> bool {
    let [one, two] = [one, two].map(|mut path| {
        while let Some(rest) = path.strip_prefix("./").or(path.strip_prefix("../")) {
            path = rest;
        }
        path.trim_end_matches('/')
    });
    let ends_with = |path: &str, names: &str| format!("/{path}").ends_with(&format!("/{names}"));
    !one.is_empty() && !two.is_empty() && (ends_with(one, two) || ends_with(two, one))
}
