//! The syntax tree.

mod declaration;
mod expression;
mod statement;

pub use declaration::*;
pub use expression::*;
pub use statement::*;

use crate::diagnostic::{Span, Spanned};

/// A file, read.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Script {
    /// What it says, in order; declarations and acts alike.
    pub statements: Block,
    /// All comments, in order of place; the formatter puts them back.
    pub comments: Vec<Spanned<Comment>>,
}

/// Statements between `<` and `>`, or of a whole file.
pub type Block = Vec<Spanned<Statement>>;

/// A `# comment`, or a `## doc comment` of what follows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Comment {
    /// The text after the `#`s, without its leading blank.
    pub text: String,
    /// Whether it began with `##`.
    pub is_doc: bool,
    /// Whether something stands before it on its line.
    pub is_trailing: bool,
}

impl Script {
    /// The doc comment that stands on the lines right above `span`, its lines joined.
    ///
    /// `text` is the file's text and `base` its first byte on the number line.
    pub fn doc_of(&self, span: Span, text: &str, base: u32) -> Option<String> {
        let mut lines = Vec::new();
        let mut below = span.start;
        let before = self
            .comments
            .partition_point(|comment| comment.span.end <= span.start);
        for comment in self.comments[..before].iter().rev() {
            let between = text.get((comment.span.end - base) as usize..(below - base) as usize)?;
            let newlines = between.bytes().filter(|byte| *byte == b'\n').count();
            if !comment.node.is_doc || comment.node.is_trailing || !between.trim().is_empty() || newlines > 1
            {
                break;
            }
            lines.push(comment.node.text.clone());
            below = comment.span.start;
        }
        lines.reverse();
        (!lines.is_empty()).then(|| lines.join("\n"))
    }
}

/// The first sentence of a comment, on one line. The point of `3.4` ends none.
pub fn first_sentence(doc: &str) -> String {
    let mut sentence = String::new();
    for word in doc.split_whitespace() {
        if !sentence.is_empty() {
            sentence.push(' ');
        }
        sentence.push_str(word);
        if word.ends_with('.') {
            break;
        }
    }
    sentence
}

/// The comment at the head of a text, line by line without its signs, and the text after it.
pub fn split_comment(text: &str) -> (Vec<String>, &str) {
    let (mut comment, mut rest) = (Vec::new(), text);
    while let Some(line) = rest.split_inclusive('\n').next() {
        match line.strip_prefix('#') {
            Some(after) if !(comment.is_empty() && after.starts_with('!')) => {
                let words = after.trim_start_matches('#');
                comment.push(words.strip_prefix(' ').unwrap_or(words).trim_end().to_owned());
            }
            Some(_) => {}
            None => break,
        }
        rest = &rest[line.len()..];
    }
    (comment, rest)
}
