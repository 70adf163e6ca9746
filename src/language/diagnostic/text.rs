//! Texts as they come from files, and as they may go to a terminal.

use std::fmt::Write as _;

/// The first line, from 1, of bytes that are no text.
#[derive(Debug, PartialEq, Eq)]
pub struct NotText {
    pub line: usize,
}

/// Decodes UTF-8, or UTF-16 if a byte order mark says so, and drops that mark. Windows PowerShell writes UTF-16 for `>`.
pub fn decode_text(bytes: &[u8]) -> Result<String, NotText> {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    // Other wide encodings decode without an error, but full of zeros.
    match text.find(|it| it == '\0' || (is_malformed && it == char::REPLACEMENT_CHARACTER)) {
        Some(at) => Err(NotText {
            line: text[..at].matches('\n').count() + 1,
        }),
        None => Ok(text.into_owned()),
    }
}

/// Makes a line feed of each carriage return that stands alone; every other byte keeps its place.
pub fn end_lines_with_feeds(text: &str) -> String {
    let lines: Vec<String> = text.split("\r\n").map(|part| part.replace('\r', "\n")).collect();
    lines.join("\r\n")
}

/// Whether a character can move the cursor, hide a line or turn the direction of writing.
pub fn is_harmful(letter: char) -> bool {
    (letter.is_control() && !matches!(letter, '\n' | '\t'))
        || matches!(letter, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Makes text from a host harmless for a terminal.
///
/// Line ends and tabs stay; every other control character, and the signs that turn the
/// direction of writing, are shown as visible signs, so that nothing a host prints can move
/// the cursor, hide a line or type for the operator.
pub fn neutralise_text(text: &str) -> String {
    let mut clean = String::with_capacity(text.len());
    let mut letters = text.chars().peekable();
    while let Some(letter) = letters.next() {
        match letter {
            '\r' if letters.peek() == Some(&'\n') => {}
            '\n' | '\t' => clean.push(letter),
            // Unicode has a picture of each: ␛ for the escape.
            '\0'..='\x1f' => clean.push(char::from_u32(0x2400 + letter as u32).unwrap_or('?')),
            '\x7f' => clean.push('␡'),
            '\u{80}'..='\u{9f}'
            | '\u{61c}'
            | '\u{200e}'
            | '\u{200f}'
            | '\u{2028}'
            | '\u{2029}'
            | '\u{202a}'..='\u{202e}'
            | '\u{2066}'..='\u{2069}' => {
                // Writing to a String cannot fail.
                let _ = write!(clean, "\\u{{{:x}}}", letter as u32);
            }
            _ => clean.push(letter),
        }
    }
    clean
}

/// `1 node`, `2 nodes`.
pub fn write_count(count: usize, noun: &str) -> String {
    match count {
        1 => format!("1 {noun}"),
        _ => format!("{count} {noun}s"),
    }
}

/// Replaces each `$_name` in the words of a step. Such variables are internal to a module or runbook, so they mean
/// nothing to the reader. `replace` gets the name with its underscore.
pub fn replace_internal_names(words: &str, replace: impl Fn(&str) -> Option<String>) -> String {
    let mut parts = words.split("$_");
    let mut written = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let end = part.find(|letter: char| !letter.is_ascii_alphanumeric() && !"-_".contains(letter));
        let name = part[..end.unwrap_or(part.len())].trim_end_matches('-');
        // `$_` alone is the last value at the prompt, and `\$_name` belongs to the remote shell.
        let is_variable = !name.is_empty() && !written.ends_with('\\');
        let name = format!("_{name}");
        let new = replace(&name).filter(|_| is_variable);
        written.push_str(&new.unwrap_or_else(|| format!("${name}")));
        written.push_str(&part[name.len() - 1..]);
    }
    written
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wide_encodings_are_decoded() {
        let text = "web1 é 😀\r\n";
        let marked = format!("\u{feff}{text}");
        assert_eq!(decode_text(marked.as_bytes()).as_deref(), Ok(text));
        for order in [u16::to_le_bytes, u16::to_be_bytes] {
            let bytes: Vec<u8> = marked.encode_utf16().flat_map(order).collect();
            assert_eq!(decode_text(&bytes).as_deref(), Ok(text));
            assert_eq!(decode_text(&bytes[..bytes.len() - 1]), Err(NotText { line: 1 }));
            assert_eq!(decode_text(&bytes[2..]), Err(NotText { line: 1 }));
        }
        for order in [u32::to_le_bytes, u32::to_be_bytes] {
            let bytes = Vec::from_iter(marked.chars().map(u32::from).flat_map(order));
            assert_eq!(decode_text(&bytes), Err(NotText { line: 1 }));
        }
        assert_eq!(decode_text(b"a\nb\xe9"), Err(NotText { line: 2 }));
    }

    #[test]
    fn only_internal_names_are_replaced() {
        let cases = [
            ("restore $_path now", "restore <_path> now"),
            ("$_old-id-$_new.kind", "<_old-id>-<_new>.kind"),
            ("$path $_ | count", "$path $_ | count"),
            ("echo \\$_own", "echo \\$_own"),
        ];
        for (words, expected) in cases {
            assert_eq!(
                replace_internal_names(words, |name| Some(format!("<{name}>"))),
                expected
            );
        }
    }
}
