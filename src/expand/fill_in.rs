use crate::messages::{self, Message, Part};

/// Puts the messages into a shell library, where they are named in a text between double quotes: `"@took_longer($words)"`.
///
/// Between single quotes a message may stand whose text needs no escape.
pub(super) fn fill_in_shell(source: &str) -> String {
    fill_in(source, |script, message, arguments| {
        for part in message.parts() {
            match part {
                Part::Text(text) => script.push_str(&escape_in_shell(text)),
                Part::Parameter(place) => script.push_str(&arguments[place]),
            }
        }
    })
}

/// Puts the messages into an awk library, where they are named as if they were functions: `"!f" @out_of_range(text)`.
///
/// An argument becomes a part of a concatenation, so a sum or a choice needs brackets of its own.
pub(super) fn fill_in_awk(source: &str) -> String {
    let filled = fill_in(source, |script, message, arguments| {
        for part in message.parts() {
            match part {
                Part::Text(text) => concatenate(script, &super::awk_string(text)),
                Part::Parameter(place) => concatenate(script, &arguments[place]),
            }
        }
        script.push(END);
    });
    // A text behind a message is joined to it.
    filled.replace(&format!("\"{END} \""), "").replace(END, "")
}

/// Stands behind a message until all are filled in; no library has this letter.
const END: char = '\u{1}';

/// Puts a piece behind others, into the text in which they end if it is one itself.
fn concatenate(script: &mut String, piece: &str) {
    let is_text = piece.starts_with('"');
    if is_text && (script.ends_with('"') || script.ends_with("\" ")) {
        script.truncate(script.trim_end().len() - 1);
        script.push_str(&piece[1..]);
        return;
    }
    if !script.is_empty() && !script.ends_with([' ', '(']) {
        script.push(' ');
    }
    script.push_str(piece);
}

fn escape_in_shell(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    let mut letters = text.chars().peekable();
    while let Some(letter) = letters.next() {
        match letter {
            '\n' if letters.peek().is_some_and(char::is_ascii_alphanumeric) => escaped.push_str("${newline}"),
            '\n' => escaped.push_str("$newline"),
            '"' | '$' | '`' | '\\' => escaped.extend(['\\', letter]),
            _ => escaped.push(letter),
        }
    }
    escaped
}

/// Has each message that a source names written by `put`. What names no message stays as it is.
fn fill_in(source: &str, put: impl Fn(&mut String, &Message, &[String]) + Copy) -> String {
    let mut filled = String::with_capacity(source.len() + source.len() / 4);
    let mut rest = source;
    while let Some((before, after)) = rest.split_once('@') {
        filled.push_str(before);
        match read_call(after) {
            Some((message, arguments, behind)) => {
                let arguments: Vec<String> = arguments.iter().map(|it| fill_in(it, put)).collect();
                put(&mut filled, message, &arguments);
                rest = behind;
            }
            None => {
                filled.push('@');
                rest = after;
            }
        }
    }
    filled + rest
}

/// Reads `NAME(ARGUMENT, …)`: the message, its arguments and what stands behind it.
fn read_call(text: &str) -> Option<(&'static Message, Vec<&str>, &str)> {
    let (name, inner) = text.split_once('(')?;
    let message = messages::find(name)?;
    let mut arguments = Vec::new();
    let (mut start, mut depth, mut is_quoted, mut is_escaped) = (0, 0, false, false);
    for (at, letter) in inner.char_indices() {
        if is_escaped || letter == '\\' {
            is_escaped = !is_escaped;
            continue;
        }
        match letter {
            '"' => is_quoted = !is_quoted,
            _ if is_quoted => {}
            '(' => depth += 1,
            ')' | ',' if depth == 0 => {
                let argument = inner[start..at].trim();
                if !argument.is_empty() {
                    arguments.push(argument);
                }
                start = at + 1;
                if letter == ')' {
                    let is_complete = arguments.len() == message.parameters.len();
                    return is_complete.then_some((message, arguments, &inner[start..]));
                }
            }
            ')' => depth -= 1,
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shell_texts_hold_their_messages() {
        let cases = [
            (
                r#"why="@took_longer($words)""#,
                r#"why="it took longer than $words""#,
            ),
            (
                r#"halt failed "@ended_with($(cat "$file"), 1)$said""#,
                r#"halt failed "\`$(cat "$file")\` ended with status 1$said""#,
            ),
            (
                r#""@cannot_hold(@took_longer(10s))""#,
                r#""it cannot hold a lock: it took longer than 10s""#,
            ),
            (
                r#""@continue_own_run($place, ${run%% *})""#,
                r#""; if it is your own run, continue it$place:$newline  quorate resume ${run%% *}${newline}or""#,
            ),
            (r#"for one in "$@"; do (a)"#, r#"for one in "$@"; do (a)"#),
        ];
        for (source, filled) in cases {
            assert_eq!(fill_in_shell(source), filled);
        }
    }

    #[test]
    fn awk_texts_are_joined() {
        let cases = [
            (
                r#"return "!f" @out_of_range(text)"#,
                r#"return "!f" text " is out of range""#,
            ),
            (
                r#""!f" @too_long_name("255")"#,
                r#""!fa name has more than 255 characters""#,
            ),
            (
                r#""!f" @not_measured(@whether_among(it), "a(" why)"#,
                r#""!fwhether " it " belongs to the set cannot be determined: a(" why"#,
            ),
            (
                r#"(a ? @yes_or_no() " b" : "")"#,
                r#"(a ? "`yes` or `no` b" : "")"#,
            ),
        ];
        for (source, filled) in cases {
            assert_eq!(fill_in_awk(source), filled);
        }
    }

    #[test]
    fn the_libraries_name_messages_that_exist() {
        use crate::expand::runtime::{ShellFeatures, shell_library};
        let library = shell_library(ShellFeatures::ALL).concat() + &crate::expand::whole_library();
        let is_name = |letter: char| letter.is_ascii_lowercase() || letter == '_';
        let named = library.split('@').skip(1).filter(|after| {
            let behind = after.trim_start_matches(is_name);
            behind.len() < after.len() && behind.starts_with('(')
        });
        let named: Vec<&str> = named.filter_map(|after| after.lines().next()).collect();
        assert!(
            named.is_empty(),
            "no message has this name and takes so many arguments: {named:#?}"
        );
    }

    #[test]
    fn an_unknown_message_stays() {
        for source in ["@no_such_message(1)", "@took_longer()", "@took_longer(1, 2)"] {
            assert_eq!(fill_in_shell(source), source);
        }
    }
}
