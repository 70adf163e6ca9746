use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use crate::diagnostic::{SourceMap, Span};

/// What stays as it is in the path of a link.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'/')
    .remove(b'.')
    .remove(b'-')
    .remove(b'_')
    .remove(b'~');

/// Where a stage of a run is described, if its runbook is a page and `at` a heading of it: `page.md#prepare`.
///
/// # Source
///
/// GitHub Docs, "Section links": letters in lower case, spaces as hyphens, without punctuation.
pub(super) fn link_heading(sources: &SourceMap, at: Span) -> Option<String> {
    let title = sources.text(at).strip_prefix('#')?.trim_matches(['#', ' ']);
    let anchor: String = title
        .to_lowercase()
        .chars()
        .filter_map(|letter| match letter {
            ' ' => Some('-'),
            letter => (letter.is_alphanumeric() || "-_".contains(letter)).then_some(letter),
        })
        .collect();
    let file = sources.place(at)?.file;
    let encode = |text: &str| utf8_percent_encode(text, ESCAPED).to_string();
    Some(format!("{}#{}", encode(&file), encode(&anchor)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_headings_have_a_link() {
        let text = "# Top\n\n## Move the *store*, twice\nnote \"x\"\n";
        let mut sources = SourceMap::default();
        let base = sources.add("my page.md", text);
        let at = |part: &str| {
            let start = base + u32::try_from(text.find(part).expect("it is there")).expect("a short text");
            Span::new(start, start + part.len() as u32)
        };
        let link = link_heading(&sources, at("## Move the *store*, twice"));
        assert_eq!(link.as_deref(), Some("my%20page.md#move-the-store-twice"));
        assert_eq!(link_heading(&sources, at("note \"x\"")), None);
    }
}
