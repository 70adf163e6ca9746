//! Texts of plain words, which most are: they need no parser.

use super::is_mark;

/// Words with which a shell begins a block, or ends one.
const RESERVED: [&str; 19] = [
    "if", "then", "else", "elif", "fi", "do", "done", "case", "esac", "while", "until", "for", "select",
    "function", "coproc", "time", "in", "!", "[[",
];

/// The words of a text in which a shell would find nothing but words, some of them in quotes.
pub(super) fn plain_words(text: &str) -> Option<Vec<String>> {
    let mut words: Vec<String> = Vec::new();
    let mut is_within = false;
    let mut rest = text;
    while let Some(letter) = rest.chars().next() {
        rest = &rest[letter.len_utf8()..];
        if matches!(letter, ' ' | '\t') {
            is_within = false;
            continue;
        }
        if !std::mem::replace(&mut is_within, true) {
            words.push(String::new());
        }
        let word = words.last_mut()?;
        match letter {
            '\'' | '"' => {
                let (quoted, after) = rest.split_once(letter)?;
                if letter == '"' && quoted.contains(['$', '`', '\\']) {
                    return None;
                }
                word.push_str(quoted);
                rest = after;
            }
            _ if letter.is_ascii_alphanumeric() || "-_./:,+@%^=*?".contains(letter) || is_mark(letter) => {
                word.push(letter);
            }
            _ => return None,
        }
    }
    let first = words.first()?;
    (!RESERVED.contains(&first.as_str()) && !first.contains('=')).then_some(words)
}

#[cfg(test)]
mod tests {
    use super::plain_words;

    #[test]
    fn only_words_are_plain() {
        let cases = [
            ("yum -y update", "yum|-y|update"),
            (" service x  stop ", "service|x|stop"),
            ("ls /a/*.log", "ls|/a/*.log"),
            ("grep -q 'a; b' /x\"y z\" ''", "grep|-q|a; b|/xy z|"),
        ];
        for (text, words) in cases {
            let found = plain_words(text).map(|words| words.join("|"));
            assert_eq!(found.as_deref(), Some(words), "{text}");
        }
        let others = [
            "a; b",
            "a\nb",
            "a 'b",
            "a \"$b\"",
            "A=1 b",
            "if a",
            "a \u{a0}b",
            "~/x",
            "a $b",
            "! a",
            "a\\b",
            "a>b",
            "",
        ];
        for text in others {
            assert_eq!(plain_words(text), None, "{text}");
        }
    }
}
