//! Finds a here-document that takes the rest of its command.

use super::read::parse_strictly;
use super::tree::{all_statements, here_documents};

/// Whether no line ends a here-document, as when its end word is indented. The shell takes that for the end of input.
pub(crate) fn has_open_document(text: &str) -> bool {
    if !text.contains("<<") {
        return false;
    }
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    let statements = all_statements(&body);
    let mut documents = statements.iter().flat_map(|(it, _)| here_documents(it));
    documents.any(|document| {
        let delimiter = &document.delimiter;
        let rest = text.get(delimiter.span.end.offset()..).unwrap_or_default();
        let tabs: &[char] = if delimiter.strip_tabs { &['\t'] } else { &[] };
        let mut lines = rest.trim_end().split('\n').skip(1);
        !lines.any(|it| it.trim_start_matches(tabs) == delimiter.cooked)
    })
}
