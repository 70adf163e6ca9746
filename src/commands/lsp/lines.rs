use lsp_types::{Position, Range};

/// Where the lines of a text begin, to go between its bytes and the positions of editors.
///
/// # Source
///
/// Language Server Protocol 3.17, "Text Documents" and "Position": lines end with `\n`, `\r\n` or `\r`, and
/// columns count UTF-16 code units.
#[derive(Debug, Clone, Default)]
pub(super) struct Lines {
    starts: Vec<usize>,
}

impl Lines {
    pub fn new(text: &str) -> Lines {
        let bytes = text.as_bytes();
        let mut starts = vec![0];
        for (at, byte) in bytes.iter().enumerate() {
            if *byte == b'\n' || *byte == b'\r' && bytes.get(at + 1) != Some(&b'\n') {
                starts.push(at + 1);
            }
        }
        Lines { starts }
    }

    /// The position of a byte.
    pub fn position(&self, text: &str, offset: usize) -> Position {
        let offset = text.floor_char_boundary(offset);
        let line = self.starts.partition_point(|start| *start <= offset) - 1;
        let before = &text[self.starts[line]..offset];
        Position::new(line as u32, before.encode_utf16().count() as u32)
    }

    /// The range of some bytes.
    pub fn range(&self, text: &str, start: usize, end: usize) -> Range {
        Range::new(self.position(text, start), self.position(text, end))
    }

    /// The byte at a position; one behind the end of a line means its end.
    pub fn offset(&self, text: &str, position: Position) -> usize {
        let Some(start) = self.starts.get(position.line as usize) else {
            return text.len();
        };
        let (line, mut column) = (self.line(text, *start), position.character as usize);
        for (at, letter) in line.char_indices() {
            if column < letter.len_utf16() {
                return start + at;
            }
            column -= letter.len_utf16();
        }
        start + line.len()
    }

    /// The line that holds a byte, and where it begins.
    pub fn line_at<'t>(&self, text: &'t str, offset: usize) -> (usize, &'t str) {
        let start = self.starts[self.starts.partition_point(|start| *start <= offset) - 1];
        (start, self.line(text, start))
    }

    fn line<'t>(&self, text: &'t str, start: usize) -> &'t str {
        text[start..].split(['\n', '\r']).next().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn positions_count_utf16() {
        let text = "a\u{fc}\u{1f600}b\r\nx\rlast \u{1f600}\n";
        let lines = Lines::new(text);
        let cases = [
            // byte, line, column
            (0, 0, 0),
            (1, 0, 1),
            (3, 0, 2),
            (7, 0, 4),
            (8, 0, 5),
            (10, 1, 0),
            (12, 2, 0),
            (17, 2, 5),
            (21, 2, 7),
            (22, 3, 0),
        ];
        for (offset, line, column) in cases {
            let position = Position::new(line, column);
            assert_eq!(lines.position(text, offset), position, "byte {offset}");
            assert_eq!(lines.offset(text, position), offset, "{position:?}");
        }
        let beyond = [
            // a position that is not there, the byte that is meant
            ((0, 99), 8),
            ((0, 3), 3),
            ((2, 99), 21),
            ((9, 0), 22),
        ];
        for ((line, column), offset) in beyond {
            assert_eq!(lines.offset(text, Position::new(line, column)), offset);
        }
    }
}
