//! Matches commands in journals of 0.4.0 and earlier. Those releases normalised values, so `90s` was logged as `1m30s`.

use std::borrow::Cow;
use std::sync::LazyLock;

use regex::{Captures, Regex};

use crate::syntax::Literal;
use crate::value::{read_duration, write_duration};

const DURATION: &str = "(?:[0-9]+(?:ms|[smhd]))+";

static NUMBER: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = format!("{DURATION}|[0-9]+(?:[.:][0-9]+)*(?:%|[KMGTP]?B|[eE][-+]?[0-9]+)?");
    Regex::new(&pattern).expect("it is a regular expression")
});

static SPACED_DURATION: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(&format!("'?({DURATION}(?: {DURATION})+)'?")).expect("it is a regular expression")
});

/// Whether `recorded` is `text`, with some of its values as those releases printed them.
pub(super) fn is_former_print(recorded: &str, text: &str) -> bool {
    // A replay asks this of many long commands, and most differ in their words.
    let is_of_word = |byte: &u8| !byte.is_ascii_digit() && !b".:%' +-eEsmhdKMGTPB".contains(byte);
    if !recorded
        .bytes()
        .filter(is_of_word)
        .eq(text.bytes().filter(is_of_word))
    {
        return false;
    }
    let (recorded, text) = (join_durations(recorded), join_durations(text));
    let mut numbers = NUMBER.find_iter(&recorded).zip(NUMBER.find_iter(&text));
    NUMBER.split(&recorded).eq(NUMBER.split(&text))
        && numbers.all(|(old, new)| {
            old.as_str() == new.as_str() || former_prints(new.as_str()).any(|it| it == old.as_str())
        })
}

/// Whether those releases may have printed a text differently.
pub(super) fn has_former_print(text: &str) -> bool {
    let differs = |number: &str| former_prints(number).any(|former| former != number);
    SPACED_DURATION.is_match(text) || NUMBER.find_iter(text).any(|it| differs(it.as_str()))
}

/// Makes one word of `19d 23h`.
fn join_durations(text: &str) -> Cow<'_, str> {
    SPACED_DURATION.replace_all(text, |found: &Captures<'_>| match read_duration(&found[1]) {
        Ok(length) => write_duration(length),
        Err(_) => found[0].to_owned(),
    })
}

/// What became of a number in a runbook, and in JSON.
fn former_prints(number: &str) -> impl Iterator<Item = String> {
    let literal = Literal::read(number).map(|it| it.plain().value().to_string());
    let json = serde_json::from_str::<serde_json::Number>(number).ok();
    literal.into_iter().chain(json.map(|it| it.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn former_prints_are_recognised() {
        for (recorded, text, expected) in [
            ("sleep 1m30s; chmod 0644 a", "sleep 90s; chmod 0644 a", true),
            (
                "get app-22.4.tar 1GB 0% 7",
                "get app-22.04.tar 1024MB 0.005% 007",
                true,
            ),
            ("echo 19d23h 1.1 1000.0", "echo '19d 23h' 1.10 1e3", true),
            ("sleep 90s", "sleep 1m30s", false),
            ("sleep 1m30s", "sleep 91s", false),
            ("echo 7 a", "echo 007 b", false),
            ("echo 7", "echo 7 7", false),
        ] {
            assert_eq!(is_former_print(recorded, text), expected, "{recorded}: {text}");
        }
    }
}
