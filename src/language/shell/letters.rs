//! Letters that look like others, as word processors and web pages leave them in a command.

/// One that a shell takes for a part of a word, where a blank, a dash or a quote was meant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LookAlike {
    /// The letter.
    pub(crate) letter: char,
    /// What it is called.
    pub(crate) name: &'static str,
    /// What to write.
    pub(crate) plain: &'static str,
    /// Where it stands in the text.
    pub(crate) at: usize,
}

/// Finds the first such letter in `text`, which begins at `at`.
pub(super) fn find_look_alike(text: &str, at: usize) -> Option<LookAlike> {
    if text.is_ascii() {
        return None;
    }
    text.char_indices().find_map(|(offset, letter)| {
        let (name, plain) = describe(letter)?;
        Some(LookAlike {
            letter,
            name,
            plain,
            at: at + offset,
        })
    })
}

/// By their names in Unicode.
fn describe(letter: char) -> Option<(&'static str, &'static str)> {
    const BLANK: &str = "an ordinary space";
    const DASH: &str = "`-`";
    const SINGLE: &str = "`'`";
    const DOUBLE: &str = "`\"`";
    const NOTHING: &str = "nothing";
    Some(match letter {
        '\u{a0}' => ("no-break space", BLANK),
        '\u{202f}' => ("narrow no-break space", BLANK),
        '\u{2007}' => ("figure space", BLANK),
        '\u{3000}' => ("ideographic space", BLANK),
        '\u{1680}' | '\u{2000}'..='\u{200a}' | '\u{205f}' => ("non-standard space", BLANK),
        '\u{2010}' => ("hyphen", DASH),
        '\u{2011}' => ("non-breaking hyphen", DASH),
        '\u{2012}' => ("figure dash", DASH),
        '\u{2013}' => ("en dash", DASH),
        '\u{2014}' => ("em dash", "`-` or `--`"),
        '\u{2015}' => ("horizontal bar", DASH),
        '\u{2212}' => ("minus sign", DASH),
        '\u{2018}' | '\u{2019}' | '\u{201a}' | '\u{201b}' => ("curly quote", SINGLE),
        '\u{201c}' | '\u{201d}' | '\u{201e}' | '\u{201f}' => ("curly quote", DOUBLE),
        '\u{ad}' => ("soft hyphen", NOTHING),
        '\u{200b}' => ("zero-width space", NOTHING),
        '\u{200c}' => ("zero-width non-joiner", NOTHING),
        '\u{200d}' => ("zero-width joiner", NOTHING),
        '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => {
            ("text direction mark", NOTHING)
        }
        '\u{2060}' => ("word joiner", NOTHING),
        '\u{feff}' => ("zero-width no-break space", NOTHING),
        _ => return None,
    })
}
