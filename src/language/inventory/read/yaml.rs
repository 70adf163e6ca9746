//! Reads YAML and JSON into a tree. The parser is a port of libyaml, with which Ansible reads its files.

use std::cell::Cell;
use std::collections::HashMap;

use indexmap::IndexMap;
use libyaml_safer::{Event, EventData, Parser, ScalarStyle};

use super::source::{Source, SourceRange};
use super::tree::{Key, Kind, Tree, resolve_plain};
use crate::inventory::InventoryError;

/// The most values of one file. Also the most values, and MiB of text, that aliases may repeat.
const MOST_VALUES: usize = 1_000_000;
const MOST_MIB: usize = 32;

/// How deep values may lie in values.
const DEEPEST: usize = 64;

/// The size of a value with its aliases written out.
#[derive(Clone, Copy, Default)]
struct Extent {
    values: usize,
    bytes: usize,
    depth: usize,
    has_anchor: bool,
}

impl Extent {
    fn add(&mut self, inner: Extent) {
        self.values += inner.values;
        self.bytes += inner.bytes;
        self.depth = self.depth.max(inner.depth + 1);
        self.has_anchor |= inner.has_anchor;
    }
}

/// What the aliases of some files have repeated so far. A small file can name gigabytes.
#[derive(Default)]
pub(super) struct Repeats(Cell<Extent>);

impl Repeats {
    /// Counts one more copy of a value, before it is made.
    fn count(&self, value: Extent, place: &SourceRange) -> Result<(), InventoryError> {
        let mut all = self.0.get();
        all.add(value);
        self.0.set(all);
        let help = "the limit applies to the whole inventory; use group variables for shared values";
        if all.values > MOST_VALUES {
            return Err(place.refuse(
                format!("YAML aliases expand to more than {MOST_VALUES} values"),
                help,
            ));
        }
        if all.bytes > MOST_MIB << 20 {
            return Err(place.refuse(
                format!("YAML aliases expand to more than {MOST_MIB} MiB of text"),
                help,
            ));
        }
        Ok(())
    }
}

/// Reads YAML as Ansible and ClusterShell do, by the rules of YAML 1.1; none for an empty text.
///
/// # Errors
///
/// [`InventoryError::Refused`] when it is no YAML, has a key twice, holds several documents, or is too deep or too large.
pub(super) fn read_yaml(source: &Source, repeats: &Repeats) -> Result<Option<Tree>, InventoryError> {
    Reader::new(source, repeats).read_document()
}

/// The same for a role or a playbook, where the last of two equal keys wins.
pub(super) fn read_project_yaml(source: &Source, repeats: &Repeats) -> Result<Option<Tree>, InventoryError> {
    let mut reader = Reader::new(source, repeats);
    reader.allows_repeated_keys = true;
    reader.read_document()
}

/// Reads JSON.
///
/// # Errors
///
/// [`InventoryError::Refused`] when it is no JSON, or has a key twice.
pub(super) fn read_json(written: &Source) -> Result<Tree, InventoryError> {
    let text = written.text();
    let source = written.with_text(&escape_breaks(&join_surrogates(text)));
    if let Err(error) = serde_json::from_str::<serde::de::IgnoredAny>(text) {
        let line = source
            .text()
            .lines()
            .nth(error.line().saturating_sub(1))
            .unwrap_or_default();
        let why = error.to_string();
        let why = why.split(" at line").next().unwrap_or(&why);
        return Err(source.place_of(line).refuse(
            format!("this is not JSON: {why}, in column {}", error.column()),
            "",
        ));
    }
    // What is JSON is YAML, and the reader of YAML knows where everything stands.
    let tree = read_yaml(&source, &Repeats::default())?;
    tree.ok_or_else(|| source.beginning().refuse("there is no JSON here", ""))
}

/// Writes the two halves of a letter beyond U+FFFF as the one letter that YAML knows.
fn join_surrogates(text: &str) -> String {
    let mut joined = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find('\\') {
        joined.push_str(&rest[..at]);
        rest = &rest[at..];
        let half = |text: &str| {
            let digits = text.strip_prefix("\\u")?.get(..4)?;
            u32::from_str_radix(digits, 16).ok()
        };
        if let Some(high @ 0xd800..=0xdbff) = half(rest)
            && let Some(low @ 0xdc00..=0xdfff) = half(&rest[6..])
        {
            let letter = 0x10000 + ((high - 0xd800) << 10) + (low - 0xdc00);
            joined.push_str(&format!("\\U{letter:08x}"));
            rest = &rest[12..];
        } else {
            let next = rest[1..].chars().next().map_or(0, char::len_utf8);
            joined.push_str(&rest[..1 + next]);
            rest = &rest[1 + next..];
        }
    }
    joined + rest
}

/// Escapes the letters that are plain in JSON, and line breaks or forbidden in YAML.
fn escape_breaks(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in text.chars() {
        match letter {
            '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' => {
                escaped.push_str(&format!("\\u{:04x}", letter as u32))
            }
            _ => escaped.push(letter),
        }
    }
    escaped
}

struct Reader<'a> {
    source: &'a Source,
    allows_repeated_keys: bool,
    events: Parser<&'a [u8]>,
    anchors: HashMap<String, (Tree, Extent)>,
    repeats: &'a Repeats,
    /// How many more values the file may have.
    left: usize,
}

impl<'a> Reader<'a> {
    fn new(source: &'a Source, repeats: &'a Repeats) -> Reader<'a> {
        let mut events = Parser::new();
        events.set_input(source.text().as_bytes());
        Reader {
            source,
            allows_repeated_keys: false,
            events,
            anchors: HashMap::new(),
            repeats,
            left: MOST_VALUES,
        }
    }

    fn read_document(mut self) -> Result<Option<Tree>, InventoryError> {
        let mut whole = None;
        loop {
            let event = self.next()?;
            match event.data {
                EventData::StreamEnd => return Ok(whole),
                EventData::DocumentStart { .. } if whole.is_some() => {
                    return Err(self.place(&event).refuse(
                        "a second document begins here",
                        "a file may contain only one YAML document; remove the extra `---`",
                    ));
                }
                EventData::DocumentStart { .. } => {
                    let first = self.next()?;
                    whole = Some(self.read_value(first, 0, &mut Extent::default())?);
                }
                _ => {}
            }
        }
    }

    fn next(&mut self) -> Result<Event, InventoryError> {
        self.events.parse().map_err(|error| {
            let start = error.problem_mark().map_or(0, |mark| mark.index as usize);
            let start = self.source.text().floor_char_boundary(start);
            self.source
                .place(start, 0)
                .refuse(format!("this is not YAML: {}", error.problem()), "")
        })
    }

    fn place(&self, event: &Event) -> SourceRange {
        let text = self.source.text();
        let start = text.floor_char_boundary(event.start_mark.index as usize);
        let written = text.get(start..event.end_mark.index as usize).unwrap_or_default();
        self.source.place(start, written.trim_end().len())
    }

    /// Adds the size of the value to that of the `outer` one.
    fn read_value(&mut self, event: Event, depth: usize, outer: &mut Extent) -> Result<Tree, InventoryError> {
        let place = self.place(&event);
        let too_many = || place.refuse(format!("there are more than {MOST_VALUES} values"), "");
        self.left = self.left.checked_sub(1).ok_or_else(too_many)?;
        let too_deep = || place.refuse(format!("values are nested more than {DEEPEST} levels deep"), "");
        if depth > DEEPEST {
            return Err(too_deep());
        }
        let mut extent = Extent {
            values: 1,
            ..Extent::default()
        };
        let (kind, anchor) = match event.data {
            EventData::Alias { anchor } => {
                let unknown = || place.refuse("an alias must come after the whole value of its anchor", "");
                let (tree, extent) = self.anchors.get(&anchor).ok_or_else(unknown)?;
                if depth + extent.depth > DEEPEST {
                    return Err(too_deep());
                }
                self.repeats.count(*extent, &place)?;
                outer.add(*extent);
                return Ok(tree.clone());
            }
            EventData::Scalar {
                anchor,
                tag,
                value,
                style,
                ..
            } => {
                extent.bytes = value.len();
                (read_scalar(value, style, tag.as_deref(), &place)?, anchor)
            }
            EventData::SequenceStart { anchor, tag, .. } => (
                tagged(self.read_list(depth, &mut extent)?, tag.as_deref()),
                anchor,
            ),
            EventData::MappingStart { anchor, tag, .. } => (
                tagged(self.read_table(depth, &mut extent)?, tag.as_deref()),
                anchor,
            ),
            _ => return Err(place.refuse("a value is missing here", "")),
        };
        let tree = Tree { kind, place };
        if let Some(anchor) = anchor {
            // Each anchor keeps a copy, so one around another repeats it, too.
            if std::mem::take(&mut extent.has_anchor) {
                self.repeats.count(extent, &tree.place)?;
            }
            self.anchors.insert(anchor, (tree.clone(), extent));
            extent.has_anchor = true;
        }
        outer.add(extent);
        Ok(tree)
    }

    fn read_list(&mut self, depth: usize, extent: &mut Extent) -> Result<Kind, InventoryError> {
        let mut values = Vec::new();
        loop {
            let event = self.next()?;
            if event.data == EventData::SequenceEnd {
                return Ok(Kind::List(values));
            }
            values.push(self.read_value(event, depth + 1, extent)?);
        }
    }

    fn read_table(&mut self, depth: usize, extent: &mut Extent) -> Result<Kind, InventoryError> {
        let mut entries: IndexMap<String, (Key, Tree)> = IndexMap::new();
        let mut merged = Vec::new();
        loop {
            let event = self.next()?;
            let (written, is_merge) = match &event.data {
                EventData::MappingEnd => break,
                EventData::Scalar { value, style, .. } => {
                    (Some(value.clone()), value == "<<" && *style == ScalarStyle::Plain)
                }
                _ => (None, false),
            };
            let Tree { kind, place } = self.read_value(event, depth + 1, extent)?;
            let (text, is_text) = match (kind, written) {
                (Kind::Text(text) | Kind::PlainText(text) | Kind::Timestamp(text), _) => (text, true),
                (Kind::Null | Kind::Truth(_) | Kind::Number(..), Some(text)) => (text, false),
                _ => return Err(place.refuse("a key must be text", "")),
            };
            let event = self.next()?;
            let value = self.read_value(event, depth + 1, extent)?;
            if is_merge {
                merged.push(value);
            } else if entries.contains_key(&text) && !self.allows_repeated_keys {
                return Err(place.refuse(
                    format!("the key `{text}` appears twice"),
                    "merge the two, or remove one",
                ));
            } else {
                entries.insert(text.clone(), (Key { text, is_text, place }, value));
            }
        }
        // PyYAML begins with the merged entries, those of the last table first, and then overwrites them.
        let mut all = IndexMap::new();
        for value in merged {
            let place = value.place.clone();
            let tables = match value.kind {
                Kind::List(values) => values,
                _ => vec![value],
            };
            for table in tables.into_iter().rev() {
                let Kind::Table(others) = table.kind else {
                    return Err(place.refuse("`<<` takes a table, or a list of tables", ""));
                };
                all.extend(
                    others
                        .into_iter()
                        .map(|(key, value)| (key.text.clone(), (key, value))),
                );
            }
        }
        all.extend(entries);
        Ok(Kind::Table(all.into_values().collect()))
    }
}

/// `!unsafe` on a list or table holds for each text in it.
fn tagged(mut kind: Kind, tag: Option<&str>) -> Kind {
    fn mark(kind: &mut Kind) {
        match kind {
            Kind::Text(text) => *kind = Kind::PlainText(std::mem::take(text)),
            Kind::List(values) => values.iter_mut().for_each(|value| mark(&mut value.kind)),
            Kind::Table(entries) => entries.iter_mut().for_each(|(_, value)| mark(&mut value.kind)),
            _ => {}
        }
    }
    if tag == Some("!unsafe") {
        mark(&mut kind);
    }
    kind
}

fn read_scalar(
    text: String,
    style: ScalarStyle,
    tag: Option<&str>,
    place: &SourceRange,
) -> Result<Kind, InventoryError> {
    Ok(
        match tag.map(|tag| tag.trim_start_matches("tag:yaml.org,2002:")) {
            None if style == ScalarStyle::Plain => resolve_plain(&text),
            None | Some("str") => Kind::Text(text),
            Some("int" | "float" | "bool" | "null") => resolve_plain(&text),
            Some("!vault" | "!vault-encrypted") => Kind::Encrypted(text),
            Some("!unsafe") => Kind::PlainText(text),
            Some(tag) => return Err(place.refuse(format!("the tag `{tag}` is not supported"), "remove it")),
        },
    )
}
