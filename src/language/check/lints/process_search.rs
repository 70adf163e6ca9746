//! A search in the command lines of all processes also sees the shell that runs it.

use crate::shell::{Reading, is_mark, own_name};

/// Where a `pgrep -f` or `pkill -f` seeks plain words, which its own command line has too.
pub(in crate::check) fn finds_itself(reading: &Reading) -> Option<std::ops::Range<usize>> {
    let search = reading.commands.iter().find(|command| {
        let words = Vec::from_iter(command.words.iter().map(|word| word[0].as_str()));
        let has = |short: char, long: &str| {
            words
                .iter()
                .any(|it| *it == long || (it.starts_with('-') && !it.starts_with("--") && it.contains(short)))
        };
        let is_plain = |pattern: &&str| {
            pattern
                .chars()
                .all(|it| it.is_alphanumeric() || " -_./:=".contains(it) || is_mark(it))
        };
        words
            .first()
            .is_some_and(|name| ["pgrep", "pkill"].contains(&own_name(name)))
            && has('f', "--full")
            && !has('x', "--exact")
            && !has('u', "--euid")
            && words.last().is_some_and(is_plain)
    });
    search.map(|command| command.at.clone())
}
