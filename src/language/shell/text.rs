use std::ops::Range;
use std::sync::Arc;

use crate::diagnostic::Span;

/// The first of the private characters that stand for values while a text is read.
const FIRST_MARK: u32 = 0xF_0000;

/// Stands for what nothing is known of: what the shell itself puts in, or a value of the run.
pub const UNKNOWN: char = '\u{FFFFD}';

/// Stands for a name of the node that runs the command.
pub(crate) const NODE: char = '\u{FFFFB}';

/// A command text as a shell gets it, with a mark in place of each value of the language.
#[derive(Debug, Clone, Default)]
pub struct CommandText {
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
    pub fn given(text: &str, base: u32) -> Self {
        let mut given = CommandText::default();
        given.add_text(text, Span::new(base, base + text.len() as u32));
        given
    }

    /// Adds what is written out.
    pub(crate) fn add_text(&mut self, text: &str, at: Span) {
        self.add_piece(text.len(), at);
        self.text.push_str(text);
    }

    /// The same for a text whose escapes and indentation are gone. Each line keeps its place in what is `written` at `at`.
    pub fn add_lines(&mut self, text: &str, written: &str, at: Span) {
        if !text.contains('\n') || written.is_empty() {
            return self.add_text(text, at);
        }
        let mut rest = written;
        for line in text.split_inclusive('\n') {
            let mut start = None;
            for letter in line.chars() {
                // An escape such as `\t` stands for a control character.
                let found = rest.find(|it| it == letter || (letter.is_control() && it == '\\'));
                let Some(offset) = found else { continue };
                if !letter.is_whitespace() {
                    start.get_or_insert(written.len() - rest.len() + offset);
                }
                rest = &rest[offset + rest[offset..].chars().next().map_or(0, char::len_utf8)..];
            }
            let end = written[..written.len() - rest.len()].trim_end().len();
            let start = start.unwrap_or(end).min(end);
            let code = line.trim();
            let indentation = line.len() - line.trim_start().len();
            let [start, end] = [start, end].map(|offset| at.start + offset as u32);
            self.add_text(&line[..indentation], Span::new(start, start));
            self.add_text(code, Span::new(start, end));
            self.add_text(&line[indentation + code.len()..], Span::new(end, end));
        }
    }

    /// Adds a value: one word, which is one of `known`, or which nothing is known of.
    pub(crate) fn add_value(&mut self, known: Option<Arc<Vec<String>>>, at: Span) {
        let index = FIRST_MARK + self.values.len() as u32;
        let mark = char::from_u32(index).filter(|mark| *mark < NODE);
        let mark = mark.unwrap_or(UNKNOWN);
        self.add_piece(mark.len_utf8(), at);
        self.text.push(mark);
        self.values.push(known.filter(|words| !words.is_empty()));
    }

    /// Says what the value that is written at `at` is.
    pub fn set_value(&mut self, at: Span, words: Vec<String>) {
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

    pub fn text(&self) -> &str {
        &self.text
    }

    /// Each value's mark, with its offset in the text and where it is written.
    pub fn marks(&self) -> Vec<(char, usize, Span)> {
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

    /// What the value behind a mark may be.
    pub(super) fn value(&self, mark: char) -> Option<&[String]> {
        let index = u32::from(mark).checked_sub(FIRST_MARK)?;
        self.values.get(index as usize)?.as_deref().map(Vec::as_slice)
    }

    /// Where the rest of the line is written that has this offset.
    pub(crate) fn place_line(&self, start: usize) -> Span {
        let line = self.text.get(start..).and_then(|rest| rest.lines().next());
        self.place(&(start..start + line.map_or(0, str::len)))
    }

    /// Where a stretch of the text is written; of a part in which escapes moved the letters, all of it.
    pub fn place(&self, range: &Range<usize>) -> Span {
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
