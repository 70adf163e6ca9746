//! Reads `tests/data/failing_commands/`.
//!
//! A command without a case needs none: each of its programs prints a line, and counts as a change. A shell program
//! needs cases that lead it through its branches. In a case, text and file tools are the real ones.
//!
//! | line | meaning |
//! |---|---|
//! | `== TITLE -- NAME` | begins a case for the commands whose title fits |
//! | `= NAME`, `use NAME` | begins shared lines, and inserts them |
//! | `value NAME TEXT` | what `$NAME` stands for in the command |
//! | `run COMMAND` | how a program of `src/language/library/programs/shell/` is called; its text is in `$program` |
//! | `ok STATUS…`, `expect REGEX` | which results of such a program its caller accepts |
//! | `absent PROGRAM…` | programs that the host lacks |
//! | `file PATH`, `link PATH TARGET` | a file with the indented lines below, or a folder if the path ends with `/` |
//! | `$ CALL` | a call that only reads; the indented shell code below answers it, and the first that fits counts |
//! | `! CALL` | the same for a call that changes something; the working run must make it |
//! | `? REGEX` | what the working run must give: `status N`, a line end, and its output |
//!
//! In titles and calls, `*` stands for any text. Answers can ask `did 'PROGRAM*'` whether a change was made.

use std::collections::BTreeMap;
use std::fs;

use regex::Regex;

use crate::support::{data, files_below};

/// Whether a text fits a pattern in which `*` stands for anything.
pub fn fits(pattern: &str, text: &str) -> bool {
    let Some((head, rest)) = pattern.split_once('*') else {
        return pattern == text;
    };
    text.strip_prefix(head)
        .is_some_and(|text| rest.is_empty() || text.char_indices().any(|(at, _)| fits(rest, &text[at..])))
}

pub struct Answer {
    pub call: String,
    pub is_change: bool,
    pub code: String,
}

#[derive(Default)]
pub struct Case {
    pub title: String,
    pub name: String,
    pub values: BTreeMap<String, String>,
    pub run: Option<String>,
    pub statuses: Option<Vec<i32>>,
    pub expect: Option<Regex>,
    pub absent: Vec<String>,
    pub files: Vec<(String, String)>,
    pub links: Vec<(String, String)>,
    pub answers: Vec<Answer>,
    result: Option<Regex>,
}

/// A line with the indented ones below it.
type Entry = (String, String);

impl Case {
    /// Whether this stands in for a missing case.
    pub fn is_plain(&self) -> bool {
        self.title.is_empty()
    }

    pub fn describes(&self, result: &str) -> bool {
        self.result.as_ref().is_none_or(|it| it.is_match(result))
    }

    pub fn unused_change(&self, made: &[String]) -> Option<&str> {
        let changes = self.answers.iter().filter(|it| it.is_change);
        changes
            .map(|it| it.call.as_str())
            .find(|call| !made.iter().any(|it| fits(call, it)))
    }

    fn add(&mut self, entries: &[Entry], shared: &BTreeMap<&str, &[Entry]>) {
        for (line, body) in entries {
            let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
            let pair = || {
                let (first, second) = rest.split_once(' ').unwrap_or((rest, body));
                (first.to_owned(), second.to_owned())
            };
            let regex = || Some(Regex::new(rest).expect("it is a regular expression"));
            match word {
                "use" => self.add(
                    shared.get(rest).unwrap_or_else(|| panic!("no `= {rest}`")),
                    shared,
                ),
                "value" => self.values.extend([pair()]),
                "run" => self.run = Some(rest.to_owned()),
                "ok" => {
                    self.statuses = Some(rest.split(' ').map(|it| it.parse().expect("a status")).collect())
                }
                "expect" => self.expect = regex(),
                "?" => self.result = regex(),
                "absent" => self.absent.extend(rest.split(' ').map(str::to_owned)),
                "file" => self.files.push((rest.to_owned(), body.replace("\\0", "\0"))),
                "link" => self.links.push(pair()),
                "$" | "!" => self.answers.push(Answer {
                    call: rest.to_owned(),
                    is_change: word == "!",
                    code: body.clone(),
                }),
                _ => panic!("`{line}` is no line of a case"),
            }
        }
    }
}

pub fn read_all() -> Vec<Case> {
    let mut entries: Vec<Entry> = Vec::new();
    for file in files_below(&data("failing_commands/cases")) {
        for line in fs::read_to_string(file).expect("it is in the repository").lines() {
            match (line.strip_prefix("  "), entries.last_mut()) {
                (Some(line), Some((_, body))) => body.extend([line, "\n"]),
                _ if line.is_empty() || line.starts_with('#') => {}
                _ => entries.push((line.to_owned(), String::new())),
            }
        }
    }
    let sections: Vec<_> = entries.chunk_by(|_, next| !next.0.starts_with('=')).collect();
    let shared = sections
        .iter()
        .filter_map(|it| Some((it[0].0.strip_prefix("= ")?, &it[1..])))
        .collect();
    let cases = sections.iter().filter_map(|section| {
        let head = section[0].0.strip_prefix("== ")?;
        let (title, name) = head.rsplit_once(" -- ").unwrap_or((head, ""));
        let mut case = Case {
            title: title.to_owned(),
            name: name.to_owned(),
            ..Case::default()
        };
        case.add(&section[1..], &shared);
        assert!(
            case.result.is_some(),
            "`{head}` does not say what the working run gives"
        );
        Some(case)
    });
    cases.collect()
}

/// Patterns with the numbers of their lines.
#[derive(Default)]
pub struct Tolerance {
    pub titles: Vec<(usize, String)>,
    pub calls: Vec<(usize, String)>,
}

pub fn read_tolerances() -> Vec<Tolerance> {
    let text = fs::read_to_string(data("failing_commands/tolerated.txt")).expect("it is in the repository");
    let lines: Vec<_> = (1..)
        .zip(text.lines())
        .filter(|(_, line)| !line.starts_with('#'))
        .collect();
    let paragraphs = lines
        .split(|(_, line)| line.is_empty())
        .filter(|it| !it.is_empty());
    let read = |paragraph: &[(usize, &str)]| {
        let marked = |mark: &str| {
            let lines = paragraph.iter();
            Vec::from_iter(lines.filter_map(|(at, line)| Some((*at, line.strip_prefix(mark)?.to_owned()))))
        };
        let (titles, calls) = (marked("== "), marked("$ "));
        let has_reason = titles.len() + calls.len() < paragraph.len();
        assert!(has_reason, "tolerated.txt:{}: it gives no reason", paragraph[0].0);
        Tolerance { titles, calls }
    };
    paragraphs.map(read).collect()
}
