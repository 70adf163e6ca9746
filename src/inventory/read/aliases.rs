//! Limits what the aliases of YAML repeat. A small file can name gigabytes, so this is counted before anything is built.

use std::cell::Cell;
use std::collections::HashMap;

use saphyr_parser::{Event, Parser};

use super::source::{Found, Source, Surroundings};
use crate::inventory::InventoryError;

/// Most values, and most MiB of text, that aliases may repeat in all files of an inventory together.
const MOST_VALUES: usize = 1_000_000;
const MOST_MIB: usize = 32;

/// How deep values may lie in values.
pub(super) const DEEPEST: usize = 64;

/// A value with its aliases written out.
#[derive(Clone, Copy, Default)]
struct Extent {
    values: usize,
    bytes: usize,
    depth: usize,
    has_anchor: bool,
}

/// The files of one inventory, which share the limits.
pub(super) struct WithAliasLimit<'a> {
    inner: &'a dyn Surroundings,
    /// The values and bytes that were repeated so far.
    repeated: Cell<(usize, usize)>,
}

impl<'a> WithAliasLimit<'a> {
    pub fn new(inner: &'a dyn Surroundings) -> Self {
        let repeated = Cell::default();
        WithAliasLimit { inner, repeated }
    }

    /// Counts one more copy of a value; the limit that this exceeds.
    fn repeat(&self, value: Extent) -> Option<String> {
        let (values, bytes) = self.repeated.get();
        let (values, bytes) = (values + value.values, bytes + value.bytes);
        self.repeated.set((values, bytes));
        match (values > MOST_VALUES, bytes > MOST_MIB << 20) {
            (true, _) => Some(format!("YAML aliases expand to more than {MOST_VALUES} values")),
            (_, true) => Some(format!("YAML aliases expand to more than {MOST_MIB} MiB of text")),
            _ => None,
        }
    }

    /// What is no YAML is left to its own reader.
    fn check(&self, source: &Source) -> Result<(), InventoryError> {
        let mut anchors: HashMap<usize, Extent> = HashMap::new();
        let mut open: Vec<(usize, Extent)> = Vec::new();
        let one = Extent {
            values: 1,
            ..Extent::default()
        };
        for (event, span) in Parser::new_from_str(source.text()).map_while(Result::ok) {
            let is_alias = matches!(event, Event::Alias(_));
            let (anchor, value) = match event {
                Event::SequenceStart(anchor, _) | Event::MappingStart(anchor, _) => {
                    open.push((anchor, one));
                    continue;
                }
                Event::SequenceEnd | Event::MappingEnd => open.pop().unwrap_or_default(),
                Event::Scalar(text, _, anchor, _) => (
                    anchor,
                    Extent {
                        bytes: text.len(),
                        ..one
                    },
                ),
                Event::Alias(anchor) => (0, anchors.get(&anchor).copied().unwrap_or(one)),
                _ => continue,
            };
            // The reader keeps a copy for each anchor, so one around another repeats it, too.
            let is_copy = is_alias || (anchor > 0 && value.has_anchor);
            let why = match is_alias && open.len() + value.depth > DEEPEST {
                true => Some(format!(
                    "with this alias, values are nested more than {DEEPEST} levels deep"
                )),
                false => is_copy.then(|| self.repeat(value)).flatten(),
            };
            if let Some(why) = why {
                let at = source.text().char_indices().nth(span.start.index());
                let help = "the limit applies to the whole inventory; use group variables for shared values";
                return Err(source.place(at.map_or(0, |(at, _)| at), 0).refuse(why, help));
            }
            if anchor > 0 {
                anchors.insert(
                    anchor,
                    Extent {
                        has_anchor: false,
                        ..value
                    },
                );
            }
            if let Some((_, outer)) = open.last_mut() {
                outer.values += value.values;
                outer.bytes += value.bytes;
                outer.depth = outer.depth.max(value.depth + 1);
                outer.has_anchor |= value.has_anchor || anchor > 0;
            }
        }
        Ok(())
    }
}

impl Surroundings for WithAliasLimit<'_> {
    fn look(&self, path: &str) -> Result<Found, InventoryError> {
        self.inner.look(path)
    }

    fn text(&self, path: &str) -> Result<String, InventoryError> {
        let text = self.inner.text(path)?;
        if text.contains('&') {
            self.check(&Source::new(path, text.as_str()))?;
        }
        Ok(text)
    }

    fn run(&self, path: &str, arguments: &[&str]) -> Result<String, InventoryError> {
        self.inner.run(path, arguments)
    }
}
