//! quorate's own regular expressions, compiled at their first use.

use std::ops::Deref;
use std::sync::OnceLock;

use regex::{Captures, Match, Regex, bytes};

/// Compiling the Unicode classes of these would take most of a short run. So a text in ASCII, with or without the
/// private-use characters that stand for values, is first tried without those classes.
pub struct LazyRegex {
    source: &'static str,
    ascii: OnceLock<Option<bytes::Regex>>,
    unicode: OnceLock<Regex>,
}

impl LazyRegex {
    pub const fn new(source: &'static str) -> LazyRegex {
        LazyRegex {
            source,
            ascii: OnceLock::new(),
            unicode: OnceLock::new(),
        }
    }

    pub fn is_match(&self, text: &str) -> bool {
        self.matches_as_ascii(text)
            .unwrap_or_else(|| self.deref().is_match(text))
    }

    pub fn find<'t>(&self, text: &'t str) -> Option<Match<'t>> {
        self.candidate(text)?.find(text)
    }

    pub fn captures<'t>(&self, text: &'t str) -> Option<Captures<'t>> {
        self.candidate(text)?.captures(text)
    }

    pub fn captures_iter<'t>(&self, text: &'t str) -> impl Iterator<Item = Captures<'t>> {
        let regex = self.candidate(text);
        regex.into_iter().flat_map(|it| it.captures_iter(text))
    }

    fn candidate(&self, text: &str) -> Option<&Regex> {
        (self.matches_as_ascii(text) != Some(false)).then(|| self.deref())
    }

    fn matches_as_ascii(&self, text: &str) -> Option<bool> {
        // An anchored search does not read all of a long text, but the copy would.
        if self.unicode.get().is_some() || text.len() > 1000 {
            return None;
        }
        let as_byte = |letter| match letter {
            '\0'..='\x7f' => Some(letter as u8),
            '\u{e000}'..='\u{f8ff}' | '\u{f0000}'..='\u{ffffd}' => Some(0x80),
            _ => None,
        };
        let text: Vec<u8> = text.chars().map(as_byte).collect::<Option<_>>()?;
        let regex = self.ascii.get_or_init(|| {
            if !self.source.is_ascii() || self.source.contains(r"\x") || self.source.contains(r"\u") {
                return None;
            }
            let source = self.source.replace(r"\p{Co}", r"\x80");
            bytes::RegexBuilder::new(&source).unicode(false).build().ok()
        });
        Some(regex.as_ref()?.is_match(&text))
    }
}

impl Deref for LazyRegex {
    type Target = Regex;

    fn deref(&self) -> &Regex {
        self.unicode
            .get_or_init(|| Regex::new(self.source).expect("it is tested"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ascii_form_agrees_with_unicode() {
        let letters = Vec::from_iter("ak_1 \n\x0b\x1c-é٣\u{a0}\u{212a}\u{e000}\u{f0001}".chars());
        for source in [
            r"^\w\W$",
            r"\d\s",
            r"^\S.$",
            r"(?i)k\b",
            r"[\w\p{Co}]\B",
            r"^[^\p{Co}a]{2}$",
            r"\P{Co}a",
            r"\p{L}1",
            "é",
            r"\u{e000}",
            r"\x{a0}",
        ] {
            let judge = Regex::new(source).expect("it is a pattern");
            let pattern = LazyRegex::new(source);
            for first in &letters {
                for second in &letters {
                    let text = format!("{first}{second}");
                    let wrong = Some(!judge.is_match(&text));
                    assert_ne!(pattern.matches_as_ascii(&text), wrong, "{source} {text:?}");
                }
            }
        }
        assert_eq!(
            LazyRegex::new(r"\w\p{Co}").matches_as_ascii("a\u{e000}"),
            Some(true)
        );
    }
}
