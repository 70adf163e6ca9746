//! Prepares a text for minijinja's parser, so that it is read as Jinja2 reads it.

use std::borrow::Cow;

use minijinja::machinery::ast::Stmt;
use minijinja::machinery::{Span, parse};
use minijinja::syntax::SyntaxConfig;
use typed_arena::Arena;

use super::fault::{Fault, Outcome, refuse};
use crate::lazy_regex::LazyRegex;

/// A first line that sets options.
const HEADER: &str = "#jinja2:";
/// Stands for a backslash while the parser reads, whose escapes are not Python's. Unicode keeps it for such uses.
const BACKSLASH: char = '\u{fdd0}';

#[derive(Clone, Copy)]
pub(super) struct Options {
    trims_blocks: bool,
    strips_blocks: bool,
}

impl Default for Options {
    fn default() -> Options {
        Options {
            trims_blocks: true,
            strips_blocks: false,
        }
    }
}

pub(super) struct Template<'a> {
    /// `None` for the text of a variable.
    pub file: Option<String>,
    pub tree: Stmt<'a>,
    pub options: Options,
    /// How many line ends the text ends in.
    pub last_line_ends: usize,
    text: &'a str,
    has_header: bool,
}

pub(super) fn count_last_line_ends(text: &str) -> usize {
    text.len() - text.trim_end_matches('\n').len()
}

impl<'a> Template<'a> {
    /// An included file has no header, but the `options` of the template.
    pub fn read(
        file: Option<String>,
        text: &str,
        options: Option<Options>,
        texts: &'a Arena<String>,
    ) -> Outcome<Template<'a>> {
        let at = |line: usize, mut fault: Fault| {
            fault.place = file.as_ref().map(|file| format!("{file}:{line}"));
            fault
        };
        let header = text.strip_prefix(HEADER).filter(|_| options.is_none());
        let header = header.map(|rest| rest.split_once('\n').unwrap_or((rest, "")));
        let has_header = header.is_some();
        let (options, text) = match header {
            Some((line, text)) => (read_options(line).map_err(|fault| at(1, fault))?, text),
            None => (options.unwrap_or_default(), text),
        };
        let prepared = texts.alloc(prepare(text).map_err(|fault| at(1, fault))?).as_str();
        let mut syntax = SyntaxConfig::builder();
        syntax.trim_blocks(options.trims_blocks);
        syntax.lstrip_blocks(options.strips_blocks);
        let tree = syntax
            .build()
            .and_then(|syntax| parse(prepared, "", syntax))
            .map_err(|error| {
                let why = error
                    .detail()
                    .map_or_else(|| error.kind().to_string(), str::to_owned);
                at(
                    error.line().unwrap_or(1) + usize::from(has_header),
                    Fault::refusal(why),
                )
            })?;
        Ok(Template {
            file,
            tree,
            options,
            last_line_ends: count_last_line_ends(text),
            text: prepared,
            has_header,
        })
    }

    pub fn statements(&self) -> &[Stmt<'a>] {
        match &self.tree {
            Stmt::Template(template) => &template.children,
            other => std::slice::from_ref(other),
        }
    }

    /// Gives a fault its line, unless it has one from further inside.
    pub fn locate(&self, mut fault: Fault, span: Span) -> Fault {
        if let (None, Some(file)) = (&fault.place, &self.file) {
            let before = self.text.get(..span.start_offset as usize).unwrap_or_default();
            let line = before.matches('\n').count() + 1 + usize::from(self.has_header);
            fault.place = Some(format!("{file}:{line}"));
        }
        fault
    }

    /// Whether the tag of an `include` or `import` says `with context` or `without context`. The parser drops that.
    pub fn passes_context(&self, span: Span) -> Option<bool> {
        static MARKER: LazyRegex = LazyRegex::new(r"\bwith(out)?\s+context\s*[-+]?\z");
        let (tag, _) = self.text.get(span.start_offset as usize..)?.split_once("%}")?;
        MARKER.captures(tag).map(|found| found.get(1).is_none())
    }
}

fn read_options(line: &str) -> Outcome<Options> {
    let mut options = Options::default();
    for option in line.split(',') {
        let (name, value) = option.split_once(':').unwrap_or((option, ""));
        let flag = match name.trim() {
            "trim_blocks" => &mut options.trims_blocks,
            "lstrip_blocks" => &mut options.strips_blocks,
            other => return refuse(format!("the option `{other}` is not supported")),
        };
        *flag = match value.trim() {
            "True" => true,
            "False" => false,
            _ => {
                return refuse(format!(
                    "write `{}` as True or False, without quotes",
                    name.trim()
                ));
            }
        };
    }
    Ok(options)
}

fn prepare(text: &str) -> Outcome<String> {
    static RAW: LazyRegex = LazyRegex::new(r"(\{%[-+]?\s*raw\s*)%\}");
    if text.contains(BACKSLASH) {
        return refuse("the letter U+FDD0 is not supported");
    }
    let mut text = text.replace("\r\n", "\n").replace('\r', "\n");
    // Jinja2 keeps the line end after this tag.
    if text.contains("raw") {
        text = RAW.replace_all(&text, "$1+%}").into_owned();
    }
    let mut prepared = String::with_capacity(text.len());
    let mut is_escaped = false;
    for letter in text.chars() {
        match letter {
            '\\' => prepared.push(BACKSLASH),
            '"' | '\'' if is_escaped => prepared.extend(['\\', letter]),
            _ => prepared.push(letter),
        }
        is_escaped = letter == '\\' && !is_escaped;
    }
    Ok(prepared)
}

/// Text outside of tags, as it was written.
pub(super) fn restore_raw(raw: &str) -> Cow<'_, str> {
    if !raw.contains(BACKSLASH) {
        return Cow::Borrowed(raw);
    }
    Cow::Owned(raw.replace('\\', "").replace(BACKSLASH, "\\"))
}

/// A quoted text. Between the `{{ }}` of a variable, Ansible takes each backslash as it stands.
pub(super) fn read_quoted(quoted: &str, keeps_backslashes: bool) -> Outcome<Cow<'_, str>> {
    if keeps_backslashes || !quoted.contains(BACKSLASH) {
        return Ok(restore_raw(quoted));
    }
    static ESCAPE: LazyRegex = LazyRegex::new(
        r"(?s)\\(?:(?<octal>[0-7]{1,3})|(?<hex>x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8})|.)",
    );
    let written = restore_raw(quoted);
    let mut text = String::new();
    let mut end = 0;
    for found in ESCAPE.captures_iter(&written) {
        text.push_str(&written[end..found.get_match().start()]);
        end = found.get_match().end();
        let octal = found
            .name("octal")
            .map(|digits| u32::from_str_radix(digits.as_str(), 8));
        let hex = found
            .name("hex")
            .map(|digits| u32::from_str_radix(&digits.as_str()[1..], 16));
        if let Some(letter) = octal.or(hex).and_then(|code| char::from_u32(code.ok()?)) {
            text.push(letter);
            continue;
        }
        text.push_str(match &found[0][1..] {
            "\n" => "",
            "a" => "\x07",
            "b" => "\x08",
            "f" => "\x0c",
            "n" => "\n",
            "r" => "\r",
            "t" => "\t",
            "v" => "\x0b",
            same @ ("\\" | "'" | "\"") => same,
            other if other.is_ascii() && !other.starts_with(['x', 'u', 'U', 'N']) => &found[0],
            _ => return refuse("a quoted text has an escape that is not supported"),
        });
    }
    Ok(Cow::Owned(text + &written[end..]))
}
