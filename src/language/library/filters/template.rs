//! The templates of the filter `match`.

use std::cell::{OnceCell, RefCell};
use std::collections::HashMap;
use std::fmt::Display;
use std::rc::Rc;
use std::sync::Arc;

use regex::{Captures, Regex};

use super::boundaries::{
    begins_inside_word, begins_next_record, begins_spaced_number, ends_inside_word, ends_path,
    ends_spaced_number, follows_dotted_word, follows_larger_unit, goes_on_after, goes_on_after_sign,
    goes_on_before, goes_on_before_sign, goes_on_with_thousands, has_prefix, is_below_line, is_exponent,
    is_grouped, is_in_thousands, is_joined, is_next_key, is_numbered, is_port, is_prerelease,
    precedes_smaller_unit,
};
use super::error::{accept_none, keep_lines_first, show_line};
use super::record::{TextField, find_text_fields};
use super::template_pattern::{
    Field, Part, field_pattern, foreign_pattern, push_text, respell_amounts, without_minutes,
};
use super::{
    Apply, Filter, FilterArguments, FilterError, FilterParameter, ParameterKind, as_text, refuse, refuse_type,
};
use crate::diagnostic::nearest;
use crate::messages;
use crate::value::{Column, Row, Table, Type, Value};

const NAME: &str = "match";

pub(super) static MATCH: Filter = Filter {
    name: NAME,
    says: "Finds a template such as `{up: int} of {all: int}` in the input and returns a row for each match. \
           `{word}` matches one word; `{text: string}` matches up to the next part of the template or the end of the line. \
           With `strict=yes`, every line produces a row; the values in that row are unknown \
           if the start of the line does not match the template.",
    parameters: &[
        FilterParameter {
            name: "template",
            kind: ParameterKind::Value(Type::String),
            required: true,
            positional: true,
        },
        FilterParameter {
            name: "strict",
            kind: ParameterKind::Value(Type::Bool),
            required: false,
            positional: false,
        },
    ],
    gives: |given, arguments| match (given, arguments.text(0)) {
        (Type::String, Some(template)) => {
            let template = read_template(template)?;
            if !arguments.named("strict").is_some_and(Value::is_unknown) {
                is_strict(arguments)?;
            }
            Ok(Type::Table(template.columns.to_vec()))
        }
        (Type::String, None) => Ok(Type::Any),
        (other, _) => refuse_type("text", other),
    },
    examples: &[
        (
            r#""MDS nodes: 3 of 5, epoch" | match "nodes: {up: int} of {all: int}," | get all"#,
            "5",
        ),
        (
            r#""n1 leader true" | match "{host: string} {state} {votes: bool}" | get votes"#,
            "yes",
        ),
        (
            r#""323 (100%) healthy,  0 (0%) void" | match "{n: int} ({share: percent}) {state}" | get state"#,
            "healthy void",
        ),
        (r#""" | match "{n: int}" or none | count"#, "0"),
        (
            r#""a 1\n\n b 2 more\nno c 3" | match "{name} {n: int}" strict=yes | count"#,
            "3",
        ),
        (
            r#""a 1\n\n b 2 more\nno c 3" | match "{name} {n: int}" strict=yes | known | get name"#,
            "a b",
        ),
    ],
    apply: Apply::Pure(find_matches),
};

/// A template, ready to be searched for.
struct Template {
    pattern: String,
    /// Compiled when first matched: a checked script has many templates and matches few.
    compiled: OnceCell<Regex>,
    columns: Arc<Vec<Column>>,
    /// Whether the first and last thing in it is a number, which must then not be the end or
    /// beginning of a longer one: the 13 of `13.5`.
    has_open_start: bool,
    has_open_end: bool,
    is_lone_size: bool,
    has_line_break: bool,
    text_fields: Vec<TextField>,
    /// Whether a space follows the first field.
    has_word_after_start: bool,
    /// The `,` or `:` that alone stands between the first field, and the last one, and its neighbour. More of the
    /// same may follow: `{a: int},{b: int}` reads a list, not a number.
    separators: [Option<char>; 2],
}

/// A pattern so short stays within what the compiler takes, whatever fields are in it.
const SURELY_COMPILES: usize = 1_000;

impl Template {
    fn regex(&self) -> Result<&Regex, String> {
        if let Some(regex) = self.compiled.get() {
            return Ok(regex);
        }
        let regex = Regex::new(&self.pattern).map_err(|_| "has a template that is too long".to_owned())?;
        Ok(self.compiled.get_or_init(|| regex))
    }
}

/// Most templates that are kept ready; with more than these, all are let go at once.
const MOST_KEPT: usize = 64;

thread_local! {
    static READY: RefCell<HashMap<String, Rc<Template>>> = RefCell::default();
}

fn find_matches(value: Value, arguments: &FilterArguments) -> Result<Value, FilterError> {
    let value = as_text(value);
    let Value::Text(text) = value else {
        return refuse(NAME, "text", value);
    };
    if let Some(unknown) = arguments.unknown() {
        return Ok(unknown);
    }
    let written = arguments.text(0).unwrap_or_default();
    let bad = |why| FilterError::BadArgument { filter: NAME, why };
    let template = read_template(written).map_err(bad)?;
    let regex = template.regex().map_err(bad)?;
    let rows: Vec<Row> = if is_strict(arguments).map_err(bad)? {
        // Without a word of its own, a template fits almost any rest of a line.
        let mut texts = written
            .split('{')
            .map(|it| it.rsplit('}').next().unwrap_or_default());
        let has_word = texts.any(|it| {
            it == "="
                || it
                    .as_bytes()
                    .windows(3)
                    .any(|it| it.iter().all(|it| it.is_ascii_lowercase() || *it == b'='))
        });
        let has_second_record = |rest: &str| {
            let next = rest.trim_start_matches([' ', '\t', ',', ';', '|']);
            has_word && next != rest && regex.find(next).is_some_and(|it| it.start() == 0)
        };
        let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
        lines
            .map(|line| match regex.captures(line) {
                Some(found)
                    if found
                        .get(0)
                        .is_some_and(|all| all.start() == 0 && !has_second_record(&line[all.end()..])) =>
                {
                    read_match(&template, &found, line)
                }
                _ => unknown_row(&template, unexpected_line(&show_line(line))),
            })
            .collect()
    } else {
        search(&template, regex, written, &text)
    };
    if rows.is_empty() {
        let what = format!(
            "no text that fits the pattern `{template}`",
            template = show_line(written)
        );
        accept_none(NAME, what, &text, arguments.or_none, || keep_lines_first(NAME))?;
    }
    Ok(Value::Table(Arc::new(Table {
        columns: template.columns.clone(),
        rows,
        ..Table::default()
    })))
}

/// One row for each match. Where the text has both `port=` and `jmx.port=`, or both `sda` and `sda1`, the second may be
/// something else.
fn search(template: &Template, regex: &Regex, written: &str, text: &str) -> Vec<Row> {
    let key = written.split('{').next().unwrap_or_default();
    let begins_with_key =
        key.starts_with(|it: char| it.is_ascii_alphabetic()) && key.trim_end().ends_with(['=', ':']);
    let tail = written.rsplit('}').next().unwrap_or_default();
    let (mut rows, mut dotted, mut numbered, mut has_whole_key) = (Vec::new(), Vec::new(), Vec::new(), false);
    let (mut searched, mut matches) = (0, 0);
    for found in regex.captures_iter(text) {
        let all = found.get_match();
        rows.extend(missed_rows(
            template,
            regex,
            &text[searched..all.start()],
            searched > 0,
        ));
        searched = all.end();
        matches += 1;
        let before = &text[..all.start()];
        if begins_with_key && follows_dotted_word(before) {
            dotted.push((rows.len(), all.as_str()));
        }
        if is_numbered(tail, &text[all.end()..]) {
            numbered.push((rows.len(), all.as_str()));
        }
        has_whole_key |= before.is_empty() || before.ends_with([' ', '\t', '\n']);
        rows.push(read_match(template, &found, text));
    }
    if searched > 0 {
        rows.extend(missed_rows(
            template,
            regex,
            &format!("{}\n", &text[searched..]),
            true,
        ));
    }
    if numbered.len() < matches {
        for (index, matched) in numbered {
            rows[index] = unknown_row(template, inside_word(&show_line(matched)));
        }
    }
    if has_whole_key {
        for (index, matched) in dotted {
            let why = format!(
                "`{text}` ends a longer key, and the text also has this key by itself; choose the lines \
                 first, with `| lines | where it matches /^…/`",
                text = show_line(matched)
            );
            rows[index] = unknown_row(template, messages::ambiguous(&why));
        }
    }
    rows
}

/// A longer line is a document.
const LONGEST_RECORD: usize = 4096;

/// An unknown row for each line between two matches that would fit, if its amount were spelled in another way.
fn missed_rows(template: &Template, regex: &Regex, gap: &str, follows_match: bool) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut lines = Vec::from_iter(gap.split('\n'));
    // What a match leaves of its line is no record, unless the template asks for every size.
    if !template.is_lone_size {
        lines.pop();
    }
    let lines = lines
        .into_iter()
        .skip(usize::from(follows_match && !template.is_lone_size));
    for line in lines.filter(|it| it.len() <= LONGEST_RECORD) {
        // Without a key, `5m` is more likely a duration.
        let given = if template.is_lone_size {
            without_minutes(line)
        } else {
            line.into()
        };
        let mut respelled = crate::value::visible_line(&given).into_owned();
        for kind in [Type::Duration, Type::Size] {
            if template.columns.iter().any(|it| it.kind == kind) {
                respelled = respell_amounts(&respelled, &kind).into_owned();
            }
        }
        if respelled != given && regex.is_match(&respelled) {
            rows.push(unknown_row(template, unexpected_line(&show_line(line))));
        }
    }
    rows
}

fn is_strict(arguments: &FilterArguments) -> Result<bool, String> {
    // A bare word among a filter's arguments arrives as text.
    match arguments.named("strict").map(Value::to_string).as_deref() {
        None | Some("no") => Ok(false),
        Some("yes") => Ok(true),
        Some(_) => Err("takes strict=yes or strict=no".to_owned()),
    }
}

fn unknown_row(template: &Template, why: String) -> Row {
    let cell = Value::unknown(why);
    Row {
        columns: template.columns.clone(),
        cells: template.columns.iter().map(|_| cell.clone()).collect(),
    }
}

fn read_match(template: &Template, found: &Captures<'_>, text: &str) -> Row {
    let last = template.columns.len();
    if is_in_word(template, found, text) {
        return unknown_row(template, inside_word(&show_line(found.get_match().as_str())));
    }
    let overrun = template.text_fields.iter().find_map(|field| {
        let cell = found.get(field.group)?;
        field
            .is_overrun(cell.as_str(), &text[cell.end()..])
            .then_some((field, cell))
    });
    let cells = template.columns.iter().zip(1..).map(|(column, index)| {
        let Some(part) = found.get(index) else {
            return Value::unknown(format!("there is no `{}` in the match", column.name));
        };
        if let Some((field, cell)) = overrun.filter(|(it, _)| it.group <= index) {
            if field.is_empty_at_end(&text[cell.start()..]) {
                return Value::text("");
            }
            let why = format!("the field `{text}` does not end where its column does; name every column of \
                the line, or use `csv`, `pairs` or `json` if one may \
                be empty", text = show_line(cell.as_str()));
            return Value::unknown(messages::ambiguous(&why));
        }
        let (before, after) = (&text[..part.start()], &text[part.end()..]);
        let all = found.get(0).map_or(part.range(), |it| it.range());
        if text[part.end()..all.end].trim().is_empty()
            && is_next_key(&before[all.start..], &text[part.start()..])
        {
            return Value::unknown(format!("`{name}` has no value on its line, and the next line begins with \
                another key; read such lines with `pairs \":\"`", name = column.name));
        }
        if !template.has_line_break && !before[all.start..].trim().is_empty() && begins_next_record(before) {
            return Value::unknown(messages::ambiguous(&format!("`{name}` has no value on its line; read each line alone with `strict=yes`, or write `\\n` for the line break", name = column.name)));
        }
        let is_number = !matches!(column.kind, Type::Bool | Type::Choice(_));
        let [at_start, at_end] = template.separators;
        let is_cut_before = goes_on_before(before)
            || (column.kind == Type::Duration && follows_larger_unit(before))
            || (is_number && is_exponent(before))
            || (is_number
                && (is_grouped(before.chars().rev(), at_start) || has_prefix(before, part.as_str())));
        // In `2/5 up`, the word belongs to both numbers.
        let is_denominator = is_number && template.has_word_after_start && is_below_line(before);
        let is_cut_after = goes_on_after(after)
            || (column.kind == Type::Version
                && (is_prerelease(after) || is_port(before, part.as_str(), after)))
            || (column.kind == Type::Duration && precedes_smaller_unit(part.as_str(), after))
            || (!is_number && is_joined(after.chars()))
            || (is_number && is_grouped(after.chars(), at_end));
        // The first comma in `0,52,` may be a decimal comma, even if the template ends with a comma.
        let has_decimal_comma = all.end == part.end() + 1
            && column.kind == Type::Number
            && !part.as_str().contains('.')
            && after.starts_with(',')
            && is_grouped(after.chars(), None);
        // So may that in `used 1,234,` be a part of the number. Only `{n: int},` alone reads a list.
        let has_thousands = all.end == part.end() + 1
            && all.start < part.start()
            && is_number
            && part.len() <= 3
            && goes_on_with_thousands(after);
        // The space may be a part of the path.
        let is_path_cut = index == last
            && column.kind == Type::Path
            && all.end == part.end()
            && !after
                .split('\n')
                .next()
                .unwrap_or_default()
                .trim_matches([' ', '\t', '\r'])
                .is_empty();
        // A template without text beside its word finds the next item by itself.
        let is_first_item = all.end == part.end()
            && all.start < part.start()
            && !before.ends_with([',', ';'])
            && goes_on_after_sign(part.as_str(), after);
        let is_last_item = all.start == part.start()
            && template.has_word_after_start
            && goes_on_before_sign(before, part.as_str());
        if column.kind == Type::String && (is_first_item || is_last_item) {
            let why = format!("a comma, a semicolon or a bracket joins more to `{text}`; for all of it, \
                give the field the type `string`, go on to the text that follows it, and add \
                `strict=yes`", text = show_line(part.as_str()));
            return Value::unknown(messages::ambiguous(&why));
        }
        let is_cut = is_path_cut
            || (column.kind == Type::Path && all.start == part.start() && ends_path(before, part.as_str()))
            || has_decimal_comma
            || has_thousands
            || (index == 1 && template.has_open_start && (is_cut_before || is_denominator))
            || (index == last && template.has_open_end && is_cut_after);
        let value = Value::read_spelled(part.as_str().trim(), &column.kind, &|_| None);
        let is_in_group = ((is_cut || value.is_err()) && is_in_thousands(before, part.as_str(), after))
            || (all.end == part.end() && begins_spaced_number(before, part.as_str(), after))
            || (all.start == part.start() && ends_spaced_number(before, part.as_str(), after));
        // `known` must not drop the largest number.
        if is_in_group && matches!(column.kind, Type::Int | Type::Number) {
            let why = part_of_longer(&show_line(part.as_str()));
            return Value::unknown(messages::ambiguous(&why));
        }
        if is_cut {
            let shown = show_line(part.as_str());
            return Value::unknown(part_of_longer(&shown));
        }
        value.unwrap_or_else(|error| Value::unknown(format!("in column `{}`, {error}", column.name)))
    });
    Row {
        columns: template.columns.clone(),
        cells: cells.collect(),
    }
}

/// Whether the text at either end of a template is only a part of a longer word or number.
fn is_in_word(template: &Template, found: &Captures<'_>, text: &str) -> bool {
    let (Some(first), Some(last)) = (found.get(1), found.get(template.columns.len())) else {
        return false;
    };
    let all = found.get_match();
    let follows_text = template.columns.last().is_some_and(|it| it.kind == Type::String);
    begins_inside_word(&text[..all.start()], &text[all.start()..first.start()])
        || ends_inside_word(
            &text[..last.start()],
            &text[last.end()..all.end()],
            &text[all.end()..],
            follows_text,
        )
}

/// Types that a field can have, as they are written.
const KINDS: [(&str, Type); 11] = [
    ("string", Type::String),
    ("int", Type::Int),
    ("number", Type::Number),
    ("bool", Type::Bool),
    ("duration", Type::Duration),
    ("size", Type::Size),
    ("percent", Type::Percent),
    ("ratio", Type::Ratio),
    ("version", Type::Version),
    ("path", Type::Path),
    ("service", Type::Service),
];

fn read_template(written: &str) -> Result<Rc<Template>, String> {
    READY.with_borrow_mut(|ready| {
        if let Some(template) = ready.get(written) {
            return Ok(template.clone());
        }
        let template = Rc::new(compile_template(written)?);
        if ready.len() >= MOST_KEPT {
            ready.clear();
        }
        ready.insert(written.to_owned(), template.clone());
        Ok(template)
    })
}

fn compile_template(written: &str) -> Result<Template, String> {
    let parts = split_template(written)?;
    let mut pattern = String::new();
    let mut columns: Vec<Column> = Vec::new();
    for (index, part) in parts.iter().enumerate() {
        match part {
            Part::Text(text) => push_text(&mut pattern, text),
            Part::Field(field) => {
                if columns.iter().any(|column| column.name == field.name) {
                    return Err(format!(
                        "has two fields called `{field}` in its template",
                        field = field.name
                    ));
                }
                if matches!(parts.get(index + 1), Some(Part::Field(_))) {
                    return Err(format!(
                        "needs some literal text between the field `{field}` and the next field",
                        field = field.name
                    ));
                }
                let is_last = index + 1 == parts.len();
                // A line with a fraction in place of a whole number gives an unknown cell, and is not skipped.
                let takes_fraction = field.kind == Some(Type::Int)
                    && matches!(parts.get(index + 1), Some(Part::Text(next)) if !next.starts_with(['.', ',']));
                let fraction = if takes_fraction {
                    r"(?:[.,][0-9]+)*(?:[eE][-+]?[0-9]+)?"
                } else {
                    ""
                };
                // In `url=a?b=c`, the key ends at the first sign.
                let is_key = matches!(field.kind, None | Some(Type::Path | Type::Service))
                    && matches!(parts.get(index + 1), Some(Part::Text(next)) if next.starts_with('='));
                let lazily = if is_key { "?" } else { "" };
                // After a field of several words, such a word may be a part of that field.
                let follows_words = parts[..index]
                    .iter()
                    .any(|it| matches!(it, Part::Field(it) if it.kind == Some(Type::String)));
                // Without any text, a template would find such a word in every sentence.
                let foreign = if parts.len() > 1 && !follows_words {
                    foreign_pattern(field.kind.as_ref(), index == 0)
                } else {
                    ""
                };
                pattern.push_str(&format!(
                    "({foreign}{}{lazily}{fraction})",
                    field_pattern(field.kind.as_ref(), is_last)
                ));
                let kind = field.kind.clone().unwrap_or(Type::String);
                columns.push(Column::new(field.name.clone(), kind));
            }
        }
    }
    if columns.is_empty() {
        return Err("needs a field in its template, such as {up: int}".to_owned());
    }
    let is_number = |part: Option<&Part<'_>>| match part {
        Some(Part::Field(field)) => !matches!(
            &field.kind,
            None | Some(Type::String | Type::Path | Type::Service)
        ),
        _ => false,
    };
    let separator = |place: Option<usize>| match parts.get(place?)? {
        // `{min: int}:{sec: int}` must not take the start of `02:05:30`, so a colon between fields does not count.
        Part::Text(",") => Some(','),
        Part::Text(":") if parts.len() == 2 => Some(':'),
        _ => None,
    };
    let template = Template {
        separators: [separator(Some(1)), separator(parts.len().checked_sub(2))],
        has_word_after_start: matches!(parts.get(1), Some(Part::Text(it)) if it.starts_with(' ')),
        is_lone_size: parts.len() == 1 && columns[0].kind == Type::Size,
        has_line_break: written.contains('\n'),
        text_fields: find_text_fields(&parts),
        has_open_start: is_number(parts.first()),
        has_open_end: is_number(parts.last()),
        pattern,
        compiled: OnceCell::new(),
        columns: Arc::new(columns),
    };
    if template.pattern.len() > SURELY_COMPILES {
        template.regex()?;
    }
    Ok(template)
}

/// Cuts a template at its fields; `{{` and `}}` stand for the braces themselves.
fn split_template(written: &str) -> Result<Vec<Part<'_>>, String> {
    let mut parts = Vec::new();
    let mut rest = written;
    while let Some(at) = rest.find(['{', '}']) {
        let (before, brace) = rest.split_at(at);
        if brace.starts_with("{{") || brace.starts_with("}}") {
            parts.push(Part::Text(&rest[..at + 1]));
            rest = &brace[2..];
            continue;
        }
        if !before.is_empty() {
            parts.push(Part::Text(before));
        }
        let Some(inner) = brace.strip_prefix('{') else {
            return Err("has a `}` without `{` in its template; write }} for a brace".to_owned());
        };
        let Some((field, after)) = inner.split_once('}') else {
            return Err("has a `{` without `}` in its template; write {{ for a brace".to_owned());
        };
        parts.push(Part::Field(read_field(field)?));
        rest = after;
    }
    if !rest.is_empty() {
        parts.push(Part::Text(rest));
    }
    Ok(parts)
}

fn read_field(written: &str) -> Result<Field, String> {
    let (name, kind) = match written.split_once(':') {
        Some((name, kind)) => (name.trim(), Some(kind.trim())),
        None => (written.trim(), None),
    };
    let is_name = |letter: char| letter.is_ascii_alphanumeric() || "-_%".contains(letter);
    if name.is_empty() || !name.chars().all(is_name) {
        return Err(format!("has an invalid name in the field `{{{written}}}`"));
    }
    let kind = kind.map(read_kind).transpose()?;
    Ok(Field {
        name: name.to_lowercase(),
        kind,
    })
}

fn read_kind(written: &str) -> Result<Type, String> {
    if let Some(words) = written.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        let words: Vec<String> = words.split_whitespace().map(str::to_owned).collect();
        if words.is_empty() {
            return Err("has an empty list of choices in its template".to_owned());
        }
        return Ok(Type::Choice(words));
    }
    if let Some((_, kind)) = KINDS.iter().find(|(name, _)| *name == written) {
        return Ok(kind.clone());
    }
    let help = match nearest(written, KINDS.iter().map(|(name, _)| *name)) {
        Some(near) => messages::did_you_mean(&near),
        // A node is looked up when the fact gives its table, which declares the column.
        None => format!("there are {}", KINDS.map(|(name, _)| name).join(", ")),
    };
    Err(format!("has no field type `{written}`; {help}"))
}

fn inside_word(text: &dyn Display) -> String {
    format!(
        "`{text}` matches only part of a longer word; `| known` skips such lines, and a field for the rest \
         of the word accepts them"
    )
}

fn part_of_longer(text: &dyn Display) -> String {
    format!("`{text}` matches only part of a longer word")
}

fn unexpected_line(line: &dyn Display) -> String {
    format!("the line `{line}` does not have the expected form")
}

#[cfg(test)]
mod tests;
