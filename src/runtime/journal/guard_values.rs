//! The format of `reason` for a guard that holds: the values of its variables, as in `$cs is 1027, $silent is empty`.
//!
//! People can read it as it is, and the report reads it back to put the values into the guard's description.

/// Longer values would bury the line, and a `let` has shown them.
const LONGEST_VALUE: usize = 60;
const SEPARATOR: &str = ", $";
const EMPTY: &str = "empty";

/// Writes variables, each with its `$`, and their values. A value that could not be read back is left out.
pub(crate) fn write_guard_values(values: impl Iterator<Item = (String, String)>) -> String {
    let written = values.filter_map(|(name, value)| match value.len() {
        0 => Some(format!("{name} is {EMPTY}")),
        1..=LONGEST_VALUE if !value.contains('\n') && !value.contains(SEPARATOR) && value != EMPTY => {
            Some(format!("{name} is {value}"))
        }
        _ => None,
    });
    written.collect::<Vec<_>>().join(", ")
}

/// The value of a variable, named with its `$`.
pub fn read_guard_value<'r>(reason: &'r str, variable: &str) -> Option<&'r str> {
    let name = variable.strip_prefix('$')?;
    let mut entries = reason.strip_prefix('$')?.split(SEPARATOR);
    let value = entries.find_map(|entry| entry.strip_prefix(name)?.strip_prefix(" is "))?;
    Some(if value == EMPTY { "" } else { value })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_read_back_or_left_out() {
        let cases = [
            ("$cs-list", "1, 2", true),
            ("$cs", "a is b", true),
            ("$none", "", true),
            ("$word", "empty", false),
            ("$forged", "x, $other is y", false),
        ];
        let reason = write_guard_values(cases.iter().map(|it| (it.0.to_owned(), it.1.to_owned())));
        for (name, value, is_kept) in cases {
            assert_eq!(
                read_guard_value(&reason, name),
                is_kept.then_some(value),
                "{name}"
            );
        }
        assert_eq!(read_guard_value(&reason, "$other"), None);
    }
}
