/// A declaration of an earlier line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Declared {
    /// What it is and what it is called: `verb drain`.
    pub title: String,
    /// As it was written, with its doc comment.
    pub text: String,
}

impl Declared {
    /// Whether a text has its name as a word.
    pub(super) fn is_named_in(&self, text: &str) -> bool {
        let name = self.title.rsplit(' ').next().unwrap_or_default();
        let is_part = |letter: char| letter.is_ascii_alphanumeric() || letter == '_' || letter == '-';
        text.split(|letter| !is_part(letter)).any(|word| word == name)
    }
}
