//! The secrets of an inventory.
//!
//! They are recognised once, in the values as they were read. A runbook computes with the real values, and nodes get
//! them. Each text that leaves quorate in another way passes [`InventorySecrets::mask`], which finds a secret in
//! whatever command, message or output it has become a part of.

mod collect;
mod learned;
mod moved;
mod quoted_lines;
mod recognise;

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};
use std::fmt;
use std::ops::Range;
use std::sync::{Arc, OnceLock};

use aho_corasick::AhoCorasick;

pub use learned::{LOST_SECRET, is_learned};
pub use moved::old_name;
pub(super) use quoted_lines::without_secrets;
pub(crate) use recognise::Marks;

/// What stands in the place of a secret.
pub const MASK: &str = "***";
/// A shorter secret is not searched for in other texts: that would take much else with it.
const SHORTEST: usize = 4;
/// How often a command is quoted at most: as a word, for sudo, and for ssh.
const QUOTINGS: usize = 3;
/// Messages cut long lines and end them with this.
const ELLIPSIS: &str = "...";
/// How many bytes before an ellipsis, and how many ellipses of a text, are searched for the start of a secret.
const LONGEST_CUT: usize = 200;
const MOST_CUTS: usize = 32;

/// The secrets of one inventory, and a search for them.
#[derive(Default)]
pub struct InventorySecrets {
    marks: Marks,
    /// Each secret under a name that says where it was read, such as `db_password of web`.
    by_origin: HashMap<String, Arc<str>>,
    origins: HashMap<Arc<str>, Vec<String>>,
    /// What is searched for, sorted by text.
    patterns: Vec<Pattern>,
    search: Option<AhoCorasick>,
    /// The names of hosts, groups and logins, which are never masked.
    public: HashSet<String>,
    /// The words that the runbook or the inventory shows anyway. One that a vault has, too, is not masked.
    shown: HashSet<String>,
    /// The next secret that a run has learned.
    later: OnceLock<Box<InventorySecrets>>,
}

struct Pattern {
    text: String,
    secret: Arc<str>,
    /// Its place among the [`forms`] of the secret.
    form: usize,
}

/// A secret in a text.
pub struct Occurrence<'a> {
    pub range: Range<usize>,
    pub secret: &'a str,
    /// All places where the inventory has this value.
    pub origins: &'a [String],
    /// How it is written here; see [`form_of`].
    pub form: usize,
}

impl fmt::Debug for InventorySecrets {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "InventorySecrets({})", self.origins.len())
    }
}

/// The ways in which a secret can appear: whole or line by line, escaped for JSON or a message, and quoted for shells.
///
/// Journals store places in this order, so add only at its end.
fn forms(secret: &str) -> impl Iterator<Item = String> {
    let wholes = [secret, secret.trim(), &secret.trim().replace('\n', " ")].map(str::to_owned);
    let lines = secret.lines().map(|line| line.trim().to_owned());
    wholes.into_iter().chain(lines).flat_map(|text| {
        let unquoted = |quoted: String| quoted[1..quoted.len() - 1].to_owned();
        let json = unquoted(serde_json::Value::from(text.as_str()).to_string());
        let debugged = unquoted(format!("{text:?}"));
        [text, json, debugged].into_iter().flat_map(|text| {
            std::iter::successors(Some(text), |text| Some(text.replace('\'', r"'\''"))).take(1 + QUOTINGS)
        })
    })
}

/// A secret as an [`Occurrence`] had it.
pub fn form_of(secret: &str, form: usize) -> Option<String> {
    forms(secret).nth(form)
}

impl InventorySecrets {
    pub fn is_empty(&self) -> bool {
        self.origins.is_empty() && self.later.get().is_none()
    }

    /// These, and then each that was learned.
    fn links(&self) -> impl Iterator<Item = &InventorySecrets> {
        std::iter::successors(Some(self), |link| link.later.get().map(|later| &**later))
    }

    /// All texts that are masked.
    pub fn patterns(&self) -> impl Iterator<Item = &str> {
        self.links()
            .flat_map(|link| &link.patterns)
            .map(|pattern| pattern.text.as_str())
    }

    /// The secret that was read at a place.
    pub fn at(&self, origin: &str) -> Option<&str> {
        self.links()
            .find_map(|link| link.by_origin.get(origin))
            .map(|secret| &**secret)
    }

    /// In the order of the text. Of two that overlap, the first and longest counts.
    pub fn occurrences<'a>(&'a self, text: &'a str) -> impl Iterator<Item = Occurrence<'a>> {
        let mut all: Vec<Occurrence<'a>> = self.links().flat_map(|link| link.own_occurrences(text)).collect();
        all.sort_by_key(|found| (found.range.start, std::cmp::Reverse(found.range.end)));
        all.dedup_by(|later, first| later.range.start < first.range.end);
        all.into_iter()
    }

    fn own_occurrences<'a>(&'a self, text: &'a str) -> impl Iterator<Item = Occurrence<'a>> {
        let found = self.search.iter().flat_map(move |search| search.find_iter(text));
        found.map(|found| {
            let pattern = &self.patterns[found.pattern()];
            Occurrence {
                range: found.range(),
                secret: &pattern.secret,
                origins: &self.origins[&pattern.secret],
                form: pattern.form,
            }
        })
    }

    pub fn occur_in(&self, text: &str) -> bool {
        self.links()
            .any(|link| link.own_occurrences(text).next().is_some())
    }

    /// The parts of a value that are secret by its own name or form.
    pub fn parts_of(&self, name: &str, text: &str) -> Vec<String> {
        self.marks.find(name, text)
    }

    pub fn is_secret_name(&self, name: &str) -> bool {
        self.marks.is_secret_name(name)
    }

    /// Whether a variable is a secret or contains one.
    pub fn is_secret(&self, name: &str, text: &str) -> bool {
        !self.is_empty() && (self.occur_in(text) || !self.parts_of(name, text).is_empty())
    }

    /// The value of a variable as it may be shown. Even short secrets are masked here.
    pub fn shown<'t>(&self, name: &str, text: &'t str) -> Cow<'t, str> {
        if !self.is_secret(name, text) {
            return Cow::Borrowed(text);
        }
        // JSON has several ways to escape a letter, and the search knows one.
        let mut shown = recognise::read_nested(text).map_or_else(|| text.to_owned(), |it| it.to_string());
        let parts = self.parts_of(name, text);
        let mut written: Vec<String> = parts.iter().flat_map(|part| forms(part)).collect();
        written.retain(|it| !it.is_empty() && (it.len() >= SHORTEST || parts.contains(it)));
        written.sort_by_key(|it| std::cmp::Reverse(it.len()));
        written.dedup();
        for part in written {
            shown = shown.replace(&part, MASK);
        }
        Cow::Owned(self.masked(shown))
    }

    /// Replaces each secret in a text by `***`. Returns whether there was one.
    pub fn mask(&self, text: &mut String) -> bool {
        if self.is_empty() {
            return false;
        }
        let whole = self.occurrences(text).map(|it| it.range);
        let mut ranges: Vec<Range<usize>> = whole
            .chain(self.links().flat_map(|link| link.cut_secrets(text)))
            .collect();
        if ranges.is_empty() {
            return false;
        }
        ranges.sort_by_key(|range| range.start);
        let (mut masked, mut from) = (String::with_capacity(text.len()), 0);
        for range in ranges {
            if range.start >= from {
                masked.extend([&text[from..range.start], MASK]);
            }
            from = from.max(range.end);
        }
        *text = masked + &text[from..];
        true
    }

    pub fn masked(&self, mut text: String) -> String {
        self.mask(&mut text);
        text
    }

    /// Where a shortened line ends in the first part of a secret.
    fn cut_secrets<'a>(&'a self, text: &'a str) -> impl Iterator<Item = Range<usize>> {
        let begins_secret = |part: &str| {
            let next = self.patterns.partition_point(|it| it.text.as_str() < part);
            self.patterns
                .get(next)
                .is_some_and(|it| it.text.starts_with(part))
        };
        let cuts = text.match_indices(ELLIPSIS).take(MOST_CUTS);
        cuts.filter_map(move |(at, _)| {
            let end = text[..at].trim_end_matches(' ').len();
            let mut starts = end.saturating_sub(LONGEST_CUT)..=end.checked_sub(SHORTEST)?;
            let start = starts.find(|start| text.get(*start..end).is_some_and(begins_secret))?;
            Some(start..end)
        })
    }
}

/// The secrets of an inventory, once they were needed. They follow from its other fields.
#[derive(Debug, Clone, Default)]
pub(super) struct KnownSecrets(OnceLock<Arc<InventorySecrets>>);

impl PartialEq for KnownSecrets {
    fn eq(&self, _: &KnownSecrets) -> bool {
        true
    }
}

impl Eq for KnownSecrets {}

#[cfg(test)]
mod tests {
    use crate::inventory::read_inventory;

    #[test]
    fn a_secret_is_masked_however_it_is_written() {
        let text = "name = 'c'\n[variables]\ntoken = \"it's \\\"long\\\"\"\npass = 'abc'\npw = 'node1'\n\
                    tls_key = \"first\\nsecond\\n\"\n[nodes.node1]\n";
        let inventory = read_inventory("cluster.toml", text).expect("it is one");
        let cases = [
            ("say it's \"long\"!", "say ***!"),
            (r#"echo 'it'\''s "long"'"#, "echo '***'"),
            (r#"{"a":"it's \"long\""}"#, r#"{"a":"***"}"#),
            ("first\nsecond\n", "***"),
            ("> second", "> ***"),
            ("it printed it's \"l...", "it printed ***..."),
            ("abc on node1", "abc on node1"),
        ];
        for (text, masked) in cases {
            assert_eq!(inventory.secrets().masked(text.to_owned()), masked);
        }
        assert_eq!(inventory.secrets().shown("pass", "abc"), "***");
        assert_eq!(inventory.secrets().shown("pw", "node1"), "***");
    }
}
