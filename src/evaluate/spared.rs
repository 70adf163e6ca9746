//! Doubts that an item of a loop differs from the one that the loop spares. `compare.awk` does the same.

use crate::library::show_line;
use crate::messages;
use crate::value::{Value, text_of};

/// A longer list is a listing, and searching it for each item would take quadratic time.
const MOST_SPARED: usize = 100;

/// What a loop spares, or unknown if the item is only a line of it, or the same file in another spelling.
pub(super) fn unless_nearly_spared(spared: Value, item: &Value) -> Value {
    let item = item.to_string();
    let values = match &spared {
        Value::Text(text)
            if !item.is_empty() && text.contains('\n') && text.split('\n').any(|it| it == item) =>
        {
            return Value::unknown(messages::spared_lines(&show_line(&item)));
        }
        Value::List(values) if values.len() <= MOST_SPARED => &values[..],
        single => std::slice::from_ref(single),
    };
    let mut texts = values.iter().filter_map(text_of);
    if let Some(text) = texts.find(|it| may_be_same_file(it, &item))
        && values.iter().all(|it| it.to_string() != item)
    {
        return Value::unknown(messages::spared_path(&show_line(&item), &show_line(text)));
    }
    spared
}

fn may_be_same_file(spared: &str, item: &str) -> bool {
    let [spared, item] = [spared, item].map(|it| it.trim_end_matches('/'));
    let ends_with = |path: &str, names: &str| path.strip_suffix(names).is_some_and(|it| it.ends_with('/'));
    if spared.is_empty() || item.is_empty() {
        return false;
    }
    // The branch `old/main` is not `main`.
    spared == item || ends_with(spared, item) || (item.starts_with(['/', '.']) && ends_with(item, spared))
}
