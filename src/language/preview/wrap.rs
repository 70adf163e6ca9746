//! Breaks the long lines of a plan, so that a shell still reads the same.

/// For a file, or a terminal that is wider still.
pub(super) const LONGEST_LINE: usize = 160;

/// Wraps a comment at its blanks, and a command with backslashes.
pub(super) fn wrap(text: &str, width: usize) -> String {
    match text.trim_start().starts_with('#') {
        true => Vec::from_iter(text.lines().map(|it| wrap_comment(it, width))).join("\n"),
        false => wrap_command(text, width),
    }
}

fn wrap_comment(line: &str, width: usize) -> String {
    let margin = line.len() - line.trim_start_matches([' ', '#']).len();
    let margin = format!("{}  ", &line[..margin.min(width / 2)]);
    let (mut wrapped, mut rest) = (String::new(), line.to_owned());
    while let Some((limit, letter)) = rest.char_indices().nth(width) {
        let blank = rest[..limit + letter.len_utf8()].rfind(' ');
        let end = blank.filter(|at| *at > margin.len()).unwrap_or(limit);
        wrapped.extend([rest[..end].trim_end(), "\n"]);
        rest = format!("{margin}{}", rest[end..].trim_start());
    }
    wrapped + &rest
}

fn wrap_command(command: &str, width: usize) -> String {
    let mut wrapped = String::new();
    // The open quote, and whether a backslash applies to the next letter.
    let (mut quote, mut is_escaped) = (None, false);
    for line in command.split_inclusive('\n') {
        let (mut column, mut left) = (0, line.trim_end().chars().count());
        for (at, letter) in line.char_indices() {
            let next_word = line[at..].split(' ').next().map_or(0, |it| it.chars().count());
            let is_full = column + 4 > width || (line[..at].ends_with(' ') && column + next_word + 4 > width);
            if is_full && column > 1 && column + left > width && !is_escaped {
                // A backslash means nothing between single quotes.
                let is_single = quote == Some('\'');
                wrapped.push_str(if is_single { "'\\\n'" } else { "\\\n" });
                column = usize::from(is_single);
            }
            (quote, is_escaped) = match (quote, letter) {
                _ if is_escaped => (quote, false),
                (None | Some('"'), '\\') => (quote, true),
                (None, '"' | '\'') => (Some(letter), false),
                _ => (quote.filter(|it| *it != letter), false),
            };
            wrapped.push(letter);
            (column, left) = (column + 1, left.saturating_sub(1));
        }
    }
    wrapped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrapped_commands_have_the_same_words() {
        for piece in ["word ", "'a b' ", "\"a\\\"b\" ", "x", "'it'\\''s ü'", "\\ "] {
            for around in ["", "'", "\""] {
                let command = format!("echo {around}{}{around} end", piece.repeat(150));
                let (wrapped, Some(words)) = (wrap(&command, LONGEST_LINE), shlex::split(&command)) else {
                    continue;
                };
                assert!(
                    wrapped.lines().all(|it| it.chars().count() <= LONGEST_LINE),
                    "{wrapped}"
                );
                assert_eq!(
                    shlex::split(&wrapped.replace("\\\n", "")),
                    Some(words),
                    "{wrapped}"
                );
            }
        }
    }

    #[test]
    fn wrapped_comments_stay_comments() {
        for text in ["ü word ".repeat(90), "x".repeat(500)] {
            let wrapped = wrap(&format!("  # {text}"), LONGEST_LINE);
            assert!(
                wrapped
                    .lines()
                    .all(|it| it.starts_with("  #") && it.chars().count() <= LONGEST_LINE)
            );
            assert_eq!(wrapped.replace([' ', '#', '\n'], ""), text.replace(' ', ""));
        }
    }
}
