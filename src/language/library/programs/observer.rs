//! Detects on a host which services a command has restarted, in the same round trip.

use std::sync::LazyLock;

use crate::value::quote;

/// Starts each line that the observer adds to a command's standard error.
pub const OBSERVER_MARK: &str = "quorate-observed: ";

static OBSERVER_PROGRAM: LazyLock<String> = LazyLock::new(|| {
    let lines = include_str!("shell/observe.sh").lines().map(str::trim);
    Vec::from_iter(lines.filter(|line| !line.starts_with('#'))).join(" ")
});

/// Quotes each letter by itself. Otherwise a `pkill -f etcd` in the observed command would match the observer.
pub(crate) fn observer_word(text: &str) -> String {
    let letters = text.chars().map(|letter| match letter {
        '"' | '\\' | '`' => format!("\"\\{letter}\""),
        _ => format!("\"{letter}\""),
    });
    letters.chain(["\"\"".to_owned()]).collect()
}

/// Such a command must not find its own words in the arguments of what wraps it.
pub fn searches_processes(command: &str) -> bool {
    ["pkill", "pgrep", "ps "].iter().any(|it| command.contains(it))
}

/// Wraps a command. `services` are the observer's further arguments, as shell words.
pub fn observe(command: &str, services: &str) -> String {
    format!("set -- {} {services}; {}", quote(command), *OBSERVER_PROGRAM)
}

/// What a command did to services, by their keys. A restarted service is in both lists.
#[derive(Debug, Default)]
pub struct Observation {
    pub ended: Vec<String>,
    pub launched: Vec<String>,
    /// The plain units that it has stopped or restarted on a simulated host.
    pub interrupted: Vec<String>,
}

impl Observation {
    /// Removes the observer's lines from a command's standard error.
    pub fn take_from(errors: &mut String) -> Observation {
        let mut found = Observation::default();
        while let Some(start) = errors.rfind(OBSERVER_MARK) {
            let end = errors[start..]
                .find('\n')
                .map_or(errors.len(), |length| start + length + 1);
            match errors[start + OBSERVER_MARK.len()..end].trim().split_once(' ') {
                Some(("ended", key)) => found.ended.push(key.to_owned()),
                Some(("launched", key)) => found.launched.push(key.to_owned()),
                Some(("interrupted", unit)) => found.interrupted.push(unit.to_owned()),
                _ => {}
            }
            errors.replace_range(start..end, "");
        }
        found
    }
}
