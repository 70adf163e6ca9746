use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use crate::diagnostic::Span;

/// The first of the private characters that stand for values while a text is read.
const FIRST_MARK: u32 = 0xF_0000;

/// The marks from here on stand for what the shell has made of a value.
const FIRST_DERIVED: u32 = 0xF_8000;

/// Stands for what nothing is known of: what the shell itself puts in, or a value of the run.
pub(crate) const UNKNOWN: char = '\u{FFFFD}';

/// Stands for a name of the node that runs the command.
pub(crate) const NODE: char = '\u{FFFFB}';

/// A command text as a shell gets it, with a mark in place of each value of the language.
#[derive(Debug, Clone, Default)]
pub(crate) struct CommandText {
    text: String,
    pieces: Vec<Piece>,
    values: Vec<Option<Arc<Vec<String>>>>,
}

/// A stretch of a text, and where it is written.
#[derive(Debug, Clone)]
struct Piece {
    start: usize,
    length: usize,
    at: Span,
}

impl CommandText {
    /// A text that is given from outside; it stands at `base` of the sources.
    pub(crate) fn given(text: &str, base: u32) -> Self {
        let mut given = CommandText::default();
        given.add_text(text, Span::new(base, base + text.len() as u32));
        given
    }

    /// Adds what is written out.
    pub(crate) fn add_text(&mut self, text: &str, at: Span) {
        self.add_piece(text.len(), at);
        self.text.push_str(text);
    }

    /// Adds a value: one word, which is one of `known`, or which nothing is known of.
    pub(crate) fn add_value(&mut self, known: Option<Arc<Vec<String>>>, at: Span) {
        let index = FIRST_MARK + self.values.len() as u32;
        let mark = char::from_u32(index).filter(|_| index < FIRST_DERIVED);
        let mark = mark.unwrap_or(UNKNOWN);
        self.add_piece(mark.len_utf8(), at);
        self.text.push(mark);
        self.values.push(known.filter(|words| !words.is_empty()));
    }

    /// Says what the value that is written at `at` is.
    pub(crate) fn set_value(&mut self, at: Span, words: Vec<String>) {
        let piece = self.pieces.iter().find(|piece| piece.at == at);
        let mark = piece.and_then(|piece| self.text[piece.start..].chars().next());
        let index = mark.and_then(|mark| u32::from(mark).checked_sub(FIRST_MARK));
        if let Some(value) = index.and_then(|index| self.values.get_mut(index as usize)) {
            *value = Some(Arc::new(words)).filter(|words| !words.is_empty());
        }
    }

    fn add_piece(&mut self, length: usize, at: Span) {
        let start = self.text.len();
        self.pieces.push(Piece { start, length, at });
    }

    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// Each value's mark, with its offset in the text and where it is written.
    pub(crate) fn marks(&self) -> Vec<(char, usize, Span)> {
        let marks = self.pieces.iter().filter_map(|piece| {
            let mark = self.text[piece.start..].chars().next()?;
            (is_mark(mark) && piece.length == mark.len_utf8()).then_some((mark, piece.start, piece.at))
        });
        marks.collect()
    }

    /// The same text with nothing known of its values, so that a reading keeps their marks.
    pub(crate) fn without_values(&self) -> CommandText {
        CommandText {
            values: Vec::new(),
            ..self.clone()
        }
    }

    /// The text with the first word that each value is known to be.
    pub(crate) fn with_known_values(&self) -> String {
        let spell = |letter| match self.value(letter) {
            Some([word, ..]) => crate::value::quote(word).to_string(),
            _ => String::from(letter),
        };
        self.text.chars().map(spell).collect()
    }

    /// The same text, as if all of it were written at one place.
    pub(crate) fn moved_to(&self, at: Span) -> CommandText {
        let mut moved = self.clone();
        moved.pieces.iter_mut().for_each(|piece| piece.at = at);
        moved
    }

    /// What the value behind a mark may be.
    pub(super) fn value(&self, mark: char) -> Option<&[String]> {
        let index = u32::from(mark).checked_sub(FIRST_MARK)?;
        self.values.get(index as usize)?.as_deref().map(Vec::as_slice)
    }

    /// Where a stretch of the text is written; of a part in which escapes moved the letters, all of it.
    pub(crate) fn place(&self, range: &Range<usize>) -> Span {
        let place = |offset: usize, is_end: bool| {
            let holds = |piece: &&Piece| {
                let end = piece.start + piece.length;
                offset < end || (is_end && offset == end)
            };
            let piece = self.pieces.iter().find(holds).or(self.pieces.last())?;
            let written = (piece.at.end - piece.at.start) as usize;
            let is_plain = written == piece.length;
            Some(match (is_plain, is_end) {
                (true, _) => piece.at.start + (offset - piece.start).min(written) as u32,
                (false, true) => piece.at.end,
                (false, false) => piece.at.start,
            })
        };
        let start = place(range.start, false).unwrap_or_default();
        let end = place(range.end, true).unwrap_or_default();
        Span::new(start, end.max(start))
    }
}

/// Whether a letter stands for a part of a word that is not written out.
pub(crate) fn is_mark(letter: char) -> bool {
    (FIRST_MARK..=u32::from(UNKNOWN)).contains(&u32::from(letter))
}

/// Whether a word is nothing but a value, which has its quotes.
pub(super) fn is_quoted_value(word: &str) -> bool {
    word.parse::<char>()
        .is_ok_and(|it| (FIRST_MARK..FIRST_DERIVED).contains(&u32::from(it)))
}

/// The mark for what the shell makes of a value, by `read` or `${name%.log}`. That may have lost its special characters.
pub(super) fn derived_mark(mark: char) -> char {
    let code = u32::from(mark);
    let shifted = char::from_u32(code + (FIRST_DERIVED - FIRST_MARK)).filter(|it| *it < NODE);
    shifted
        .filter(|_| (FIRST_MARK..FIRST_DERIVED).contains(&code))
        .unwrap_or(mark)
}

/// The values of a text as derived ones, with one letter for all its other text. `None` if it has no value.
pub(super) fn derived(text: &str) -> Option<String> {
    let is_value = |it: &char| is_mark(*it) && *it < NODE;
    let marks = BTreeSet::from_iter(text.chars().filter(is_value).map(derived_mark));
    let other = text.chars().any(|it| !is_value(&it)).then_some(UNKNOWN);
    (!marks.is_empty()).then(|| marks.into_iter().chain(other).collect())
}

#[cfg(test)]
mod tests {
    use super::CommandText;
    use crate::diagnostic::Span;

    #[test]
    fn places_are_those_of_the_parts() {
        let mut text = CommandText::default();
        text.add_text("rm ", Span::new(10, 13));
        text.add_value(None, Span::new(13, 18));
        // Written with an escape, so that its letters moved.
        text.add_text(" \t x", Span::new(18, 23));
        assert_eq!(text.place(&(0..2)), Span::new(10, 12));
        assert_eq!(text.place(&(3..7)), Span::new(13, 18));
        assert_eq!(text.place(&(8..11)), Span::new(18, 23));
        assert_eq!(text.place(&(0..11)), Span::new(10, 23));
    }
}
