//! Texts as they come from files, and as they may go to a terminal.

use std::fmt::Write as _;

/// Why bytes are no text.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum NotText {
    /// The first byte that is not UTF-8, and its line, from 1.
    Utf8 { line: usize, byte: u8 },
    /// They begin as this encoding, and break off or go on as something else.
    Broken(&'static str),
}

/// Decodes UTF-8, and UTF-16 or UTF-32 of either byte order. Windows PowerShell writes UTF-16 for `>`.
pub(crate) fn decode_text(bytes: Vec<u8>) -> Result<String, NotText> {
    // Without a byte order mark, the zeros of the first letters show the encoding.
    let (width, is_little) = match bytes[..] {
        [0xff, 0xfe, 0, 0, ..] => (4, true),
        [0, 0, 0xfe, 0xff, ..] => (4, false),
        [0xff, 0xfe, ..] | [1..128, 0, 1..128, 0, ..] => (2, true),
        [0xfe, 0xff, ..] | [0, 1..128, 0, 1..128, ..] => (2, false),
        _ => return decode_utf8(bytes),
    };
    let units = bytes.chunks_exact(width).map(|unit| {
        let add = |number: u32, byte: &u8| number << 8 | u32::from(*byte);
        match is_little {
            true => unit.iter().rev().fold(0, add),
            false => unit.iter().fold(0, add),
        }
    });
    let (name, text): (_, Option<String>) = match width {
        2 => (
            "UTF-16",
            char::decode_utf16(units.map(|unit| unit as u16))
                .map(Result::ok)
                .collect(),
        ),
        _ => ("UTF-32", units.map(char::from_u32).collect()),
    };
    let text = text
        .filter(|_| bytes.len().is_multiple_of(width))
        .ok_or(NotText::Broken(name))?;
    Ok(text.strip_prefix('\u{feff}').unwrap_or(&text).to_owned())
}

fn decode_utf8(bytes: Vec<u8>) -> Result<String, NotText> {
    String::from_utf8(bytes).map_err(|error| {
        let (before, rest) = error.as_bytes().split_at(error.utf8_error().valid_up_to());
        let line = before.iter().filter(|byte| **byte == b'\n').count() + 1;
        NotText::Utf8 { line, byte: rest[0] }
    })
}

/// Makes a line feed of each carriage return that stands alone; every other byte keeps its place.
pub(crate) fn end_lines_with_feeds(text: &str) -> String {
    let lines: Vec<String> = text.split("\r\n").map(|part| part.replace('\r', "\n")).collect();
    lines.join("\r\n")
}

/// Whether a character can move the cursor, hide a line or turn the direction of writing.
pub(crate) fn is_harmful(letter: char) -> bool {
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
pub(crate) fn write_count(count: usize, noun: &str) -> String {
    match count {
        1 => format!("1 {noun}"),
        _ => format!("{count} {noun}s"),
    }
}

/// Replaces each `$_name` in the words of a step. Such variables are internal to a module or runbook, so they mean
/// nothing to the reader. `replace` gets the name with its underscore.
pub(crate) fn replace_internal_names(words: &str, replace: impl Fn(&str) -> Option<String>) -> String {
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
        for marked in [text.to_owned(), format!("\u{feff}{text}")] {
            for order in [u16::to_le_bytes, u16::to_be_bytes] {
                let bytes: Vec<u8> = marked.encode_utf16().flat_map(order).collect();
                assert_eq!(decode_text(bytes.clone()).as_deref(), Ok(text));
                assert_eq!(
                    decode_text(bytes[..bytes.len() - 1].to_vec()),
                    Err(NotText::Broken("UTF-16"))
                );
            }
        }
        for order in [u32::to_le_bytes, u32::to_be_bytes] {
            let bytes = format!("\u{feff}{text}")
                .chars()
                .map(u32::from)
                .flat_map(order)
                .collect();
            assert_eq!(decode_text(bytes).as_deref(), Ok(text));
        }
        assert_eq!(
            decode_text(b"a\nb\xe9".to_vec()),
            Err(NotText::Utf8 { line: 2, byte: 0xe9 })
        );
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
