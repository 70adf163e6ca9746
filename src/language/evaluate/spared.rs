//! Doubts that an item of a loop differs from the one that the loop spares.

use crate::library::show_line;
use crate::value::Value;

/// The text that a loop spares, or unknown if the item is only one of its lines.
pub(super) fn unless_among_lines(spared: Value, item: &Value) -> Value {
    let (Value::Text(text), item) = (&spared, item.to_string()) else {
        return spared;
    };
    if !item.is_empty() && text.contains('\n') && text.split('\n').any(|it| it == item) {
        return Value::unknown(format!(
            "`{item}` is one of several lines of the text beside it; to spare each of them, write `not in \
             ($name | lines)`",
            item = show_line(&item)
        ));
    }
    spared
}
