use std::collections::HashMap;

use crate::syntax::{Block, Tree};

/// Statements that were read before, by their text: while somebody types, most lines stay as they are.
///
/// A statement reads the same wherever it stands, and only what was read without a finding is kept.
#[derive(Debug, Clone, Default)]
pub struct KnownStatements {
    /// Those of the text before.
    former: HashMap<String, Known>,
    /// Those of the current text.
    current: HashMap<String, Known>,
}

#[derive(Debug, Clone)]
struct Known {
    /// The text laid flat, which what stands before it may change.
    flat: String,
    /// The byte at which it began.
    at: u32,
    statements: Block,
}

impl KnownStatements {
    /// What a text says that now begins at the byte `at`, if that is known.
    pub(super) fn find(&mut self, text: &str, flat: &str, at: u32) -> Option<Block> {
        if let Some((text, known)) = self.former.remove_entry(text) {
            self.current.insert(text, known);
        }
        let known = self.current.get(text).filter(|known| known.flat == flat)?;
        let mut statements = known.statements.clone();
        if at != known.at {
            statements.shift(at.wrapping_sub(known.at));
        }
        Some(statements)
    }

    /// Remembers what a text says.
    pub(super) fn keep(&mut self, text: &str, flat: &str, at: u32, statements: &Block) {
        let known = Known {
            flat: flat.to_owned(),
            at,
            statements: statements.clone(),
        };
        self.current.insert(text.to_owned(), known);
    }

    /// Forgets what the current text no longer has.
    pub(super) fn end_text(&mut self) {
        self.former = std::mem::take(&mut self.current);
    }
}
