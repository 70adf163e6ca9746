use lsp_types::{CompletionItem, CompletionItemKind, CompletionTextEdit, Documentation, Range, TextEdit};

use super::document::{Checked, Document};
use super::names::write_meaning;
use crate::complete::{MeaningKind, Vocabulary, complete_word};

/// What the word before a byte of the text may become: the same as at the prompt.
pub(super) fn complete(document: &Document, checked: &Checked, offset: usize) -> Vec<CompletionItem> {
    let (start, line) = document.lines.line_at(&document.text, offset);
    let before = &line[..offset - start];
    let is_text = match inside_of(before) {
        Inside::Comment | Inside::Verbatim => return Vec::new(),
        Inside::Text => true,
        Inside::Code => false,
    };
    let vocabulary = checked.vocabulary(offset);
    let (mut word, mut found) = complete_word(before, before.len(), &vocabulary);
    if is_text {
        // In a text only values mean something.
        let Some(dollar) = before.rfind('$') else {
            return Vec::new();
        };
        (word, found) = complete_word(&before[dollar..], before.len() - dollar, &vocabulary);
        word += dollar;
        found.retain(|(_, written)| written.starts_with('$'));
    }
    let position = |at: usize| document.lines.position(&document.text, at);
    let range = Range::new(position(start + word), position(offset));
    let items = found.into_iter().map(|(shown, written)| {
        let name = written.trim_end_matches('=');
        let meaning = vocabulary.explain(name).into_iter().next();
        CompletionItem {
            label: shown,
            kind: Some(kind_of(
                meaning.as_ref().map(|meaning| meaning.kind),
                name,
                &vocabulary,
            )),
            documentation: meaning.map(|meaning| Documentation::MarkupContent(write_meaning(&[meaning]))),
            filter_text: Some(written.clone()),
            text_edit: Some(CompletionTextEdit::Edit(TextEdit::new(range, written))),
            ..CompletionItem::default()
        }
    });
    items.collect()
}

fn kind_of(kind: Option<MeaningKind>, name: &str, vocabulary: &Vocabulary) -> CompletionItemKind {
    match kind {
        Some(MeaningKind::Verb | MeaningKind::Filter) => CompletionItemKind::FUNCTION,
        Some(MeaningKind::Guard) => CompletionItemKind::EVENT,
        Some(MeaningKind::Fact) => CompletionItemKind::PROPERTY,
        Some(MeaningKind::Service) => CompletionItemKind::MODULE,
        Some(MeaningKind::Keyword) => CompletionItemKind::KEYWORD,
        Some(MeaningKind::Value) => CompletionItemKind::VARIABLE,
        Some(MeaningKind::Nodes) if vocabulary.inventory().group(name).is_some() => CompletionItemKind::CLASS,
        Some(MeaningKind::Nodes) => CompletionItemKind::CONSTANT,
        None => CompletionItemKind::FIELD,
    }
}

/// What the end of a line stands in.
#[derive(Debug, PartialEq, Eq)]
enum Inside {
    Code,
    Comment,
    /// A text in double quotes, which values may stand in.
    Text,
    /// A text in single quotes.
    Verbatim,
}

fn inside_of(line: &str) -> Inside {
    let mut inside = Inside::Code;
    let mut last = ' ';
    let mut is_escaped = false;
    for letter in line.chars() {
        inside = match (inside, letter) {
            (Inside::Code, '#') if last.is_whitespace() => return Inside::Comment,
            (Inside::Code, '"') => Inside::Text,
            (Inside::Code, '\'') => Inside::Verbatim,
            (Inside::Text, '"') if !is_escaped => Inside::Code,
            (Inside::Verbatim, '\'') => Inside::Code,
            (same, _) => same,
        };
        is_escaped = letter == '\\' && !is_escaped;
        last = letter;
    }
    inside
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_and_comments_are_told_from_code() {
        let cases = [
            ("run \"df $no", Inside::Text),
            ("run \"a \\\" b", Inside::Text),
            ("run \"df\" # it's", Inside::Comment),
            ("run 'a \"", Inside::Verbatim),
            ("run \"it's\" ", Inside::Code),
            ("note a#b", Inside::Code),
        ];
        for (line, inside) in cases {
            assert_eq!(inside_of(line), inside, "{line}");
        }
    }
}
