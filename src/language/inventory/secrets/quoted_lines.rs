//! Takes secrets out of the lines that an error quotes.
//!
//! The file could not be read, so its values are not known. This looks at the text alone, and hides too much rather
//! than too little.

use std::ops::Range;
use std::sync::Arc;

use miette::NamedSource;

use super::recognise::{Marks, find_within, is_name_letter, name_before};
use crate::inventory::InventoryError;

/// The names under which an inventory lists its secrets.
const LISTS: [&str; 2] = ["secrets", "quorate_secrets"];

/// The same error without secrets. Places stay valid, since each hidden byte becomes a `*`.
pub(in crate::inventory) fn without_secrets(mut error: InventoryError) -> InventoryError {
    use InventoryError as E;
    let (file, words) = match &mut error {
        E::Unreadable { file, why, .. } | E::Refused { file, why, .. } => (file, vec![why]),
        E::WrittenSet { file, text, why, .. } => (file, vec![text, why]),
        E::UnknownKey { file, .. }
        | E::WrongValue { file, .. }
        | E::NoName { file, .. }
        | E::DuplicateHost { file, .. }
        | E::SharedByEntry { file, .. }
        | E::CyclicGroup { file, .. }
        | E::SharedName { file: Some(file), .. }
        | E::UnknownHost { file: Some(file), .. }
        | E::BadName { file: Some(file), .. } => (file, Vec::new()),
        E::ProgramFailed { why, help, .. } => {
            for text in std::iter::once(why).chain(help) {
                *text = blank(text);
            }
            return error;
        }
        _ => return error,
    };
    let (text, blanked) = (file.inner(), blank(file.inner()));
    for words in words {
        // Messages quote between backticks.
        let is_alone = !words.contains('`');
        let parts = words.split('`').enumerate().map(|(index, part)| {
            let is_quoted = (index % 2 == 1 || is_alone) && !part.is_empty();
            let found = text.find(part).filter(|_| is_quoted && !blanked.contains(part));
            found
                .and_then(|at| blanked.get(at..at + part.len()))
                .unwrap_or(part)
        });
        *words = parts.collect::<Vec<&str>>().join("`");
    }
    *file = Arc::new(NamedSource::new(file.name(), blanked));
    error
}

fn blank(text: &str) -> String {
    let assignments = || {
        let signs = text.match_indices(['=', ':']);
        signs.map(|(at, _)| (name_before(&text[..at]), at + 1))
    };
    let lists = assignments().filter(|(name, _)| LISTS.contains(name));
    let listed = lists.flat_map(|(_, at)| text[value_at(text, at)].split(|it| !is_name_letter(it)));
    let marks = Marks(listed.filter(|it| it.len() > 1).map(str::to_owned).collect());
    let (mut ranges, mut covered) = (Vec::new(), 0);
    for (name, at) in assignments() {
        if at >= covered && marks.is_secret_name(name) {
            let range = value_at(text, at);
            covered = range.end;
            ranges.push(range);
        }
    }
    for part in find_within(text) {
        let start = part.as_ptr() as usize - text.as_ptr() as usize;
        ranges.push(start..start + part.len());
    }
    for (at, _) in text.match_indices("PRIVATE KEY-----") {
        let line = text[..at].rsplit('\n').next().unwrap_or_default();
        if line.rfind("BEGIN") > line.rfind("END") {
            ranges.push(at..text[at..].find("-----END").map_or(text.len(), |end| at + end));
        }
    }
    for (at, mark) in text.match_indices("$ANSIBLE_VAULT") {
        let start = text[at..].find('\n').map_or(at + mark.len(), |end| at + end);
        let is_cipher = |letter: char| letter.is_ascii_hexdigit() || letter.is_whitespace();
        let lines = text[start..].split_inclusive('\n');
        let length: usize = lines
            .take_while(|it| it.chars().all(is_cipher))
            .map(str::len)
            .sum();
        ranges.push(start..start + length);
    }
    let mut bytes = text.as_bytes().to_vec();
    for range in ranges {
        let hidden = bytes[range].iter_mut().filter(|byte| !byte.is_ascii_whitespace());
        hidden.for_each(|byte| *byte = b'*');
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Where the value is that follows a `=` or `:`.
fn value_at(text: &str, after_sign: usize) -> Range<usize> {
    let rest = text[after_sign..].trim_start_matches([' ', '\t']);
    let start = text.len() - rest.len();
    for fence in ["\"\"\"", "'''"] {
        if let Some(inner) = rest.strip_prefix(fence) {
            return start + fence.len()..start + fence.len() + inner.find(fence).unwrap_or(inner.len());
        }
    }
    let line = rest.split('\n').next().unwrap_or_default();
    if let Some(quote) = line.chars().next().filter(|it| "\"'".contains(*it))
        && let Some(length) = line[1..].find(quote)
        && !line[..=length].ends_with('\\')
        && line[length + 2..]
            .chars()
            .next()
            .is_none_or(|it| " \r,}]".contains(it))
    {
        return start + 1..start + 1 + length;
    }
    // It goes on in the lines that are indented further, and in the items of a list.
    let indent = |line: &str| line.len() - line.trim_start_matches([' ', '\t']).len();
    let own = indent(text[..start].rsplit('\n').next().unwrap_or_default());
    let is_item = |next: &str| line.trim().is_empty() && indent(next) == own && next[own..].starts_with("- ");
    let further = rest[line.len()..].split_inclusive('\n');
    let further = further.take_while(|next| next.trim().is_empty() || indent(next) > own || is_item(next));
    start..start + line.len() + further.map(str::len).sum::<usize>()
}
