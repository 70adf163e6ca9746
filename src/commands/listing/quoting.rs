//! Quotes as a person would choose them, around text in which the operator's shell fills in variables.

use crate::value::quote;

/// Stands before and after something that the operator's shell expands. No command has this letter.
const MARK: char = '\0';
/// Begins a marked expansion whose result may contain quotes.
const QUOTED: char = '\'';
/// What needs a backslash between double quotes.
const SPECIAL: [char; 4] = ['"', '$', '`', '\\'];
/// The function that does for the operator's shell what `quote` does. With a second argument, it always quotes.
pub(super) const SHELL_WORD: (&str, &str) = (
    "shell_word",
    r#"case $* in '' | *[!A-Za-z0-9%+,./:=@_-]*) printf "'%s'" "$(printf %s "$1" | sed "s/'/'\"'\"'/g")" ;; *) printf %s "$1" ;; esac"#,
);

/// What follows a `$` in the operator's shell, for a value that needs no quotes on the node, or does not get there.
pub(super) fn mark(expansion: &str) -> String {
    format!("{MARK}{expansion}{MARK}")
}

/// The same for words that are quoted already.
pub(super) fn mark_words(expansion: &str) -> String {
    mark(&format!("{QUOTED}{expansion}"))
}

/// The same for any text, which the node's shell is to read as one word.
pub(super) fn mark_text(name: &str) -> String {
    mark_words(&format!("({} \"${name}\")", SHELL_WORD.0))
}

/// The same in quotes, even if it needs none as a word.
pub(super) fn mark_quoted(name: &str) -> String {
    mark_words(&format!("({} \"${name}\" always)", SHELL_WORD.0))
}

/// Changes the text between the marks.
pub(super) fn map_text(text: &str, change: impl Fn(&str) -> String) -> String {
    let pieces = text.split(MARK).enumerate();
    String::from_iter(pieces.map(|(at, piece)| if at % 2 == 0 { change(piece) } else { mark(piece) }))
}

/// Writes each mark as an expansion in quotes of its own.
pub(super) fn expand_marks(text: &str) -> String {
    let pieces = text.split(MARK).enumerate().map(|(at, piece)| match at % 2 {
        0 => piece.to_owned(),
        _ => format!("\"${}\"", piece.trim_start_matches(QUOTED)),
    });
    pieces.collect()
}

fn literal_letters(command: &str) -> impl Iterator<Item = char> {
    command.split(MARK).step_by(2).flat_map(str::chars)
}

/// Whether both shells leave a command as it is.
pub(super) fn is_plain(command: &str) -> bool {
    let is_safe = |it: char| it.is_ascii_alphanumeric() || " -_./:=@%+,".contains(it);
    !command.contains("  ") && literal_letters(command).all(is_safe)
}

/// Whether a command cannot simply stand in single quotes inside double ones.
pub(super) fn needs_escapes(command: &str) -> bool {
    command.contains(QUOTED) || literal_letters(command).any(|it| SPECIAL.contains(&it))
}

/// A text as one word. Only double quotes can hold an apostrophe or a variable.
pub(super) fn quote_word(text: &str) -> String {
    if literal_letters(text).any(|it| it == '\'') {
        return in_double_quotes(text);
    }
    if !text.contains(MARK) {
        return quote(text).into_owned();
    }
    if !literal_letters(text).any(|it| SPECIAL.contains(&it)) {
        return in_double_quotes(text);
    }
    let quote_piece = |piece: &str| {
        if piece.is_empty() {
            String::new()
        } else {
            quote(piece).into_owned()
        }
    };
    expand_marks(&map_text(text, quote_piece))
}

fn in_double_quotes(text: &str) -> String {
    let (mut quoted, mut pieces) = (String::from('"'), text.split(MARK).peekable());
    while let Some(literal) = pieces.next() {
        for (at, letter) in literal.char_indices() {
            // An interactive shell reads `!word` as a line of its history, even between double quotes.
            if letter == '!' && !literal[at + 1..].starts_with([' ', '\t', '\n', '=']) {
                quoted += r#""'!'""#;
                continue;
            }
            quoted.extend(SPECIAL.contains(&letter).then_some('\\'));
            quoted.push(letter);
        }
        let Some(expansion) = pieces.next().map(|it| it.trim_start_matches(QUOTED)) else {
            break;
        };
        // zsh reads `[` and `:` after a name as a subscript or a modifier.
        let continues_name = |it: char| it.is_alphanumeric() || "_[:".contains(it);
        let is_name = !expansion.starts_with(['(', '{']);
        if is_name && pieces.peek().is_some_and(|next| next.starts_with(continues_name)) {
            quoted += &format!("${{{expansion}}}");
        } else {
            quoted += &format!("${expansion}");
        }
    }
    quoted + "\""
}
