//! Python's regular expressions, as far as they can be written for our library with the same meaning.

use std::cell::RefCell;
use std::collections::HashMap;
use std::iter::Peekable;
use std::rc::Rc;
use std::str::Chars;

use fancy_regex::{Captures, Regex};

use super::data::check_text_length;
use super::fault::{Fault, Outcome, refuse};
use crate::lazy_regex::LazyRegex;

/// The most patterns that a thread keeps compiled.
const MOST_KEPT: usize = 256;

#[derive(Clone, Copy, Default)]
pub(super) struct Flags {
    pub ignores_case: bool,
    pub is_multiline: bool,
}

/// In the library's syntax.
pub(super) struct Pattern(String);

fn unsupported(what: impl std::fmt::Display) -> Fault {
    Fault::refusal(format!("the regular expression is not supported: {what}"))
}

fn compile(pattern: &str) -> Outcome<Rc<Regex>> {
    thread_local! {
        static KEPT: RefCell<HashMap<String, Rc<Regex>>> = RefCell::default();
    }
    KEPT.with_borrow_mut(|kept| {
        if let Some(regex) = kept.get(pattern) {
            return Ok(regex.clone());
        }
        if kept.len() == MOST_KEPT {
            kept.clear();
        }
        let regex = Rc::new(Regex::new(pattern).map_err(unsupported)?);
        kept.insert(pattern.to_owned(), regex.clone());
        Ok(regex)
    })
}

impl Pattern {
    pub fn read(written: &str, mut flags: Flags) -> Outcome<Pattern> {
        static INLINE: LazyRegex = LazyRegex::new(r"\A\(\?([ims]+)\)");
        let inline = INLINE.captures(written);
        let letters = inline.as_ref().map_or("", |found| &found[1]);
        flags.ignores_case |= letters.contains('i');
        flags.is_multiline |= letters.contains('m');
        let rest = &written[inline.as_ref().map_or(0, |found| found[0].len())..];
        let chosen = [
            (flags.ignores_case, "(?i)"),
            (flags.is_multiline, "(?m)"),
            (letters.contains('s'), "(?s)"),
        ];
        let prefix: String = chosen
            .iter()
            .filter(|(is_on, _)| *is_on)
            .map(|(_, flag)| *flag)
            .collect();
        let body = translate(rest, flags.is_multiline)?;
        // A group around it must not mend its parentheses.
        compile(&body)?;
        Ok(Pattern(format!("{prefix}(?:{body})")))
    }

    pub fn anchored(&self, end: &str) -> Pattern {
        Pattern(format!(r"\A{}{end}", self.0))
    }

    pub fn search<'t>(&self, text: &'t str) -> Outcome<Option<Captures<'t, str>>> {
        compile(&self.0)?.captures(text).map_err(unsupported)
    }

    /// What a group has matched, by its number or name.
    pub fn group<'t>(&self, found: &Captures<'t, str>, group: &str) -> Outcome<Option<&'t str>> {
        Ok(found.get(self.number_of(group)?).map(|part| part.as_str()))
    }

    fn number_of(&self, group: &str) -> Outcome<usize> {
        let regex = compile(&self.0)?;
        let named = || regex.capture_names().position(|name| name == Some(group));
        let number = group.parse().ok().or_else(named);
        let number = number.filter(|number| *number < regex.captures_len());
        number.ok_or_else(|| Fault::refusal("the regular expression has no such group"))
    }

    /// `re.sub`, for at most `count` matches.
    pub fn replace(&self, text: &str, replacement: &str, count: usize) -> Outcome<String> {
        let pieces = self.read_replacement(replacement)?;
        let mut result = String::new();
        let mut end = 0;
        let mut was_empty = false;
        for _ in 0..count {
            // After an empty match, Python looks for a longer one at the same place.
            let pattern = if was_empty {
                &format!(r"{}(?!\G)", self.0)
            } else {
                &self.0
            };
            let found = compile(pattern)?
                .captures_from_pos(text, end)
                .map_err(unsupported)?;
            let Some((whole, found)) = found.and_then(|found| Some((found.get(0)?, found))) else {
                break;
            };
            result.push_str(&text[end..whole.start()]);
            for piece in &pieces {
                match piece {
                    Piece::Letter(letter) => result.push(*letter),
                    Piece::Group(number) => result.extend(found.get(*number).map(|part| part.as_str())),
                }
            }
            check_text_length(result.len())?;
            end = whole.end();
            was_empty = whole.start() == end;
        }
        Ok(result + &text[end..])
    }

    fn read_replacement(&self, replacement: &str) -> Outcome<Vec<Piece>> {
        static PIECE: LazyRegex =
            LazyRegex::new(r"(?s)\\g<(?<name>\w+)>|\\(?<number>[0-9]+)|\\(?<escaped>.?)|.");
        let mut pieces = Vec::new();
        for found in PIECE.captures_iter(replacement) {
            if let Some(group) = found.name("name").or(found.name("number")) {
                if found[0].starts_with(r"\0") || (found.name("number").is_some() && group.len() > 2) {
                    return refuse("an octal escape in a replacement is not supported");
                }
                pieces.push(Piece::Group(self.number_of(group.as_str())?));
                continue;
            }
            let letters = match found.name("escaped").map(|escaped| escaped.as_str()) {
                Some("n") => "\n",
                Some("r") => "\r",
                Some("t") => "\t",
                Some("\\") => "\\",
                Some(other) if other.chars().all(|letter| letter.is_ascii_alphabetic()) => {
                    return refuse("the replacement has an unknown escape");
                }
                _ => &found[0],
            };
            pieces.extend(letters.chars().map(Piece::Letter));
        }
        Ok(pieces)
    }
}

enum Piece {
    Letter(char),
    Group(usize),
}

fn translate(written: &str, is_multiline: bool) -> Outcome<String> {
    static REPEAT: LazyRegex = LazyRegex::new(r"\A([0-9]+|[0-9]*,[0-9]*)\}");
    static OPENING: LazyRegex = LazyRegex::new(r"\A\?(:|=|!|<=|<!|P<\w+>|P=\w+\))");
    let mut out = String::new();
    let mut letters = written.chars().peekable();
    while let Some(letter) = letters.next() {
        let rest = || letters.clone().take(80).collect::<String>();
        match letter {
            '\\' => out.push_str(&translate_escape(&mut letters, false)?),
            '[' => out.push_str(&translate_class(&mut letters)?),
            // It also matches before a last line end.
            '$' if !is_multiline => out.push_str(r"(?=\n?\z)"),
            '{' => match REPEAT.find(&rest()).map(|repeat| repeat.as_str().to_owned()) {
                Some(repeat) => {
                    out.extend([if repeat.starts_with(',') { "{0" } else { "{" }, &repeat]);
                    letters.nth(repeat.len() - 1);
                }
                None => out.push_str(r"\{"),
            },
            '}' | ']' => out.extend(['\\', letter]),
            '(' if rest().starts_with(['?', '*']) && !OPENING.is_match(&rest()) => {
                return Err(unsupported("this kind of group"));
            }
            other => out.push(other),
        }
    }
    Ok(out)
}

fn translate_escape(letters: &mut Peekable<Chars<'_>>, is_in_class: bool) -> Outcome<String> {
    let letter = letters
        .next()
        .ok_or_else(|| unsupported("it ends in a backslash"))?;
    let is_last_digit = letters.peek().is_none_or(|next| !next.is_ascii_digit());
    Ok(match letter {
        'd' | 'D' | 'w' | 'W' | 's' | 'S' | 'n' | 'r' | 't' | 'f' => format!(r"\{letter}"),
        'x' if letters.peek() != Some(&'{') => r"\x".to_owned(),
        'A' | 'b' | 'B' if !is_in_class => format!(r"\{letter}"),
        'Z' if !is_in_class => r"\z".to_owned(),
        '1'..='9' if !is_in_class && is_last_digit => format!(r"\{letter}"),
        _ if letter.is_ascii_alphanumeric() => return Err(unsupported(format!(r"\{letter}"))),
        _ => literal(letter),
    })
}

fn literal(letter: char) -> String {
    format!(r"\x{{{:x}}}", letter as u32)
}

/// In Python, only `^`, `-` and `\` mean something in a class.
fn translate_class(letters: &mut Peekable<Chars<'_>>) -> Outcome<String> {
    let mut out = String::from("[");
    out.extend(letters.next_if_eq(&'^'));
    let start = out.len();
    let mut may_begin_range = false;
    loop {
        match letters.next() {
            None => return Err(unsupported("a `[` is never closed")),
            Some(']') if out.len() > start => return Ok(out + "]"),
            Some('-') if may_begin_range && letters.peek() != Some(&']') => {
                out.push('-');
                may_begin_range = false;
            }
            Some(letter) => {
                may_begin_range = !out.ends_with('-');
                if letter == '\\' {
                    out.push_str(&translate_escape(letters, true)?);
                } else {
                    out.push_str(&literal(letter));
                }
            }
        }
    }
}
