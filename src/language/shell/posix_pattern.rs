//! A regular expression of the language, for the `grep -E` of a host. That reads single lines, as bytes.

use std::collections::BTreeSet;

use regex_syntax::ParserBuilder;
use regex_syntax::hir::{Class, Hir, HirKind, Look};

const SPECIAL: &str = r"\.[()*+?{|^$";
const ONLY_ASCII: &str = "only ASCII letters may stand in brackets";

type IsMember = fn(&u8) -> bool;

/// Larger classes come first.
const NAMED_CLASSES: [(&str, IsMember); 7] = [
    ("[:alnum:]", u8::is_ascii_alphanumeric),
    ("[:alpha:]", u8::is_ascii_alphabetic),
    ("[:digit:]", u8::is_ascii_digit),
    ("[:lower:]", u8::is_ascii_lowercase),
    ("[:upper:]", u8::is_ascii_uppercase),
    ("[:space:]", |byte| b" \t\x0b\x0c\r".contains(byte)),
    ("[:blank:]", |byte| b" \t".contains(byte)),
];

/// The error says what is wrong with the pattern.
pub(crate) fn write_posix_pattern(pattern: &str) -> Result<String, String> {
    let mut parser = ParserBuilder::new().unicode(false).utf8(false).build();
    let tree = parser.parse(pattern).map_err(|error| match error {
        regex_syntax::Error::Parse(error) => error.kind().to_string(),
        regex_syntax::Error::Translate(_) => ONLY_ASCII.to_owned(),
        other => other.to_string(),
    })?;
    write(&tree).map_err(str::to_owned)
}

fn write(tree: &Hir) -> Result<String, &'static str> {
    Ok(match tree.kind() {
        HirKind::Empty => "()".to_owned(),
        HirKind::Literal(literal) => write_literal(&literal.0)?,
        HirKind::Class(Class::Bytes(class)) => write_class(
            class
                .iter()
                .flat_map(|range| range.start()..=range.end())
                .collect(),
        )?,
        // The parser makes such a class of `a|é`.
        HirKind::Class(Class::Unicode(class)) => {
            let letters = class.iter().flat_map(|range| range.start()..=range.end());
            let letters = letters.map(|letter| write_literal(letter.to_string().as_bytes()));
            format!("({})", letters.collect::<Result<Vec<_>, _>>()?.join("|"))
        }
        HirKind::Look(look) => write_look(*look)?.to_owned(),
        HirKind::Repetition(repetition) => {
            let item = write(&repetition.sub)?;
            let is_atom = match repetition.sub.kind() {
                HirKind::Literal(literal) => literal.0.len() == 1,
                kind => matches!(
                    kind,
                    HirKind::Class(_) | HirKind::Capture(_) | HirKind::Alternation(_)
                ),
            };
            let item = if is_atom { item } else { format!("({item})") };
            match (repetition.min, repetition.max) {
                (0, None) => item + "*",
                (1, None) => item + "+",
                (0, Some(1)) => item + "?",
                (least, None) => format!("{item}{{{least},}}"),
                (least, Some(most)) => format!("{item}{{{least},{most}}}"),
            }
        }
        HirKind::Capture(capture) if matches!(capture.sub.kind(), HirKind::Alternation(_)) => {
            write(&capture.sub)?
        }
        HirKind::Capture(capture) => format!("({})", write(&capture.sub)?),
        HirKind::Concat(parts) => parts.iter().map(write).collect::<Result<_, _>>()?,
        HirKind::Alternation(ways) => {
            let ways: Vec<String> = ways.iter().map(write).collect::<Result<_, _>>()?;
            format!("({})", ways.join("|"))
        }
    })
}

fn write_literal(bytes: &[u8]) -> Result<String, &'static str> {
    let text = str::from_utf8(bytes).map_err(|_| "it has a byte that is no letter")?;
    if text.contains(['\n', '\0']) {
        return Err("it is matched against single lines of text");
    }
    let escaped = text.chars().flat_map(|letter| {
        let escape = SPECIAL.contains(letter).then_some('\\');
        escape.into_iter().chain([letter])
    });
    Ok(escaped.collect())
}

fn write_look(look: Look) -> Result<&'static str, &'static str> {
    Ok(match look {
        Look::Start | Look::StartLF | Look::StartCRLF => "^",
        Look::End | Look::EndLF | Look::EndCRLF => "$",
        Look::WordAscii => r"\b",
        Look::WordAsciiNegate => r"\B",
        Look::WordStartAscii => r"\<",
        Look::WordEndAscii => r"\>",
        _ => return Err("grep has no such boundary of a word"),
    })
}

fn write_class(members: BTreeSet<u8>) -> Result<String, &'static str> {
    let is_negated = match members.range(0x80..).count() {
        0 => false,
        0x80 => true,
        _ => return Err(ONLY_ASCII),
    };
    let ascii = (1..0x80).filter(|byte| *byte != b'\n');
    let mut listed: BTreeSet<u8> = ascii
        .clone()
        .filter(|byte| members.contains(byte) != is_negated)
        .collect();
    if listed.is_empty() {
        return if is_negated {
            Ok(".".to_owned())
        } else {
            Err("it has brackets that match nothing in a line")
        };
    }
    let mut text = String::new();
    // In brackets, these are themselves only at certain places.
    if listed.remove(&b']') {
        text.push(']');
    }
    let last: String = "[^-"
        .chars()
        .filter(|letter| listed.remove(&(*letter as u8)))
        .collect();
    for (name, is_member) in NAMED_CLASSES {
        let class: BTreeSet<u8> = ascii.clone().filter(is_member).collect();
        if class.is_subset(&listed) {
            listed.retain(|byte| !class.contains(byte));
            text += name;
        }
    }
    text.extend(listed.into_iter().map(char::from));
    text += &last;
    Ok(match text.as_str() {
        _ if is_negated => format!("[^{text}]"),
        "^" => r"\^".to_owned(),
        "^-" => "[-^]".to_owned(),
        _ => format!("[{text}]"),
    })
}
