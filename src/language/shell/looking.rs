//! Which command texts are certain only to look, so that the prompt may send them without asking.
//!
//! `acting` finds what is certain to change something. What lies between the two is unknown, and is asked for. So
//! everything here is an allow-list: of the shell's syntax in `line`, of programs and their arguments in `table`, and
//! of awk, sed and SQL in `scripts`.

mod line;
mod scripts;
mod table;

use regex::Regex;

use super::acting::is_known;
use super::clients::names_client;
use super::{CommandText, UNKNOWN, find_change, is_mark, own_name, read_command};
use crate::lazy_regex::LazyRegex;

/// Like `UNKNOWN`, but stands for a text that is not empty and does not begin with a dash.
const NO_OPTION: char = '\u{FFFFC}';

/// A word of a command, with marks for what the shell puts in.
#[derive(Debug, Clone)]
struct Argument {
    text: String,
    /// Whether the program gets exactly one word for it. If not, all of them begin as the text does.
    is_single: bool,
}

impl Argument {
    /// Any number of any words.
    fn anything() -> Argument {
        Argument {
            text: UNKNOWN.into(),
            is_single: false,
        }
    }

    fn known(&self) -> Option<&str> {
        (self.is_single && !self.text.contains(is_mark)).then_some(&self.text)
    }
}

/// Whether every command of a text is known to change nothing.
pub fn only_looks(text: &str) -> bool {
    let reading = read_command(&CommandText::given(text, 0));
    // The checker would refuse a probe in which it finds a change.
    !reading.commands.is_empty()
        && line_looks(text)
        && find_change(&reading, &[]).is_none()
        && super::find_unseen_statements(&reading, "", &[]).is_none()
}

/// Whether a program is known to change nothing if it gets these words.
pub(super) fn call_looks(words: &[&str]) -> bool {
    let arguments: Vec<Argument> = words
        .iter()
        .map(|word| Argument {
            text: (*word).to_owned(),
            is_single: true,
        })
        .collect();
    table::looks(&arguments)
}

/// Whether a word names a program of which anything is known.
pub fn is_known_program(word: &str) -> bool {
    let name = own_name(word);
    table::has_program(name)
        || lists("break continue exit read", name)
        || is_known(name)
        || names_client(&read_command(&CommandText::given(word, 0)), &[])
}

/// Whether a shell can read a text as it stands.
pub fn is_complete(text: &str) -> bool {
    read_command(&CommandText::given(text, 0)).unreadable.is_none() && !text.ends_with('\\')
}

fn lists(list: &str, word: &str) -> bool {
    list.split_ascii_whitespace().any(|listed| listed == word)
}

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("it is tested")
}

/// Variables of the environment that choose no program, library, option or output file.
const SETTINGS: &str = "COLUMNS ETCDCTL_API LANG LANGUAGE LC_ALL LC_COLLATE LC_CTYPE LC_MESSAGES LC_NUMERIC LC_TIME \
    NO_COLOR PGDATABASE PGHOST PGPORT PGUSER SYSTEMD_COLORS TZ";

/// Whether a variable may be set: `PATH` or `TAR_OPTIONS` would change what a program does.
pub(super) fn may_set(name: &str) -> bool {
    static OWN: LazyRegex = LazyRegex::new("^(?:[a-z][a-z0-9_]*|[A-Z])$");
    lists(SETTINGS, name) || (OWN.is_match(name) && name != "path")
}

/// Whether all programs of a line only look. One of them may be a shell with a line of its own.
fn line_looks(text: &str) -> bool {
    line::looks(text)
}

#[cfg(test)]
mod tests {
    use super::{line, only_looks};

    /// A line must be refused by the allow-lists alone, whatever `acting` knows about it.
    #[test]
    fn only_certain_looks_pass() {
        let lines = include_str!("../../../tests/data/looking_commands.txt").lines();
        let wrong = lines.filter(|line| match line.split_once(' ') {
            Some(("looks", text)) => !only_looks(text),
            Some(("asks", text)) => only_looks(text) || line::looks(text),
            _ => !line.is_empty() && !line.starts_with('#'),
        });
        assert_eq!(wrong.collect::<Vec<_>>(), [""; 0]);
    }
}
