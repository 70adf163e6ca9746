//! Fits text to the width of the terminal, which would otherwise break it inside words.

use std::sync::OnceLock;

use console::{measure_text_width, strip_ansi_codes};

/// A blank at which no row is broken.
pub(super) const KEPT_BLANK: &str = "\u{a0}";
/// In a narrower terminal, wrapped lines are harder to read than broken ones.
const NARROWEST: usize = 40;

/// Only the command line sets it: a program that uses the library may show its text anywhere.
static MEASURE_WIDTH: OnceLock<fn() -> Option<usize>> = OnceLock::new();

pub fn fit_output_to(measure_width: fn() -> Option<usize>) {
    MEASURE_WIDTH.get_or_init(|| measure_width);
}

/// The columns of the terminal, unless output goes anywhere else.
pub(crate) fn screen_width() -> Option<usize> {
    MEASURE_WIDTH.get()?().filter(|it| *it >= NARROWEST)
}

pub fn fit_to_screen(text: &str) -> String {
    match screen_width() {
        Some(width) => Vec::from_iter(text.split('\n').map(|it| wrap_line(it, width))).join("\n"),
        None => text.to_owned(),
    }
}

/// Further rows begin below the last column of a table, or the message after a host's name. A command to copy stays
/// on one row.
fn wrap_line(line: &str, width: usize) -> String {
    let plain = strip_ansi_codes(line);
    let is_source = plain
        .trim_start_matches(|it: char| it == ' ' || it.is_ascii_digit())
        .starts_with("│ ")
        && plain.trim_start().starts_with(|it: char| it.is_ascii_digit());
    if measure_text_width(line) <= width
        || line.contains('\r')
        || is_source
        || plain.trim_start().starts_with('·')
    {
        return line.to_owned();
    }
    let start = String::from_iter(plain.chars().take(width * 2 / 3));
    let indent = start
        .rfind("  ")
        .map_or(2, |at| measure_text_width(&start[..at]) + 2);
    let margin = String::from_iter(
        start
            .chars()
            .take(indent)
            .map(|it| if it == '│' { it } else { ' ' }),
    );
    let (mut wrapped, mut column) = (String::new(), 0);
    for kept in keep_commands(line).split(' ') {
        // A whole sentence in back quotes is no command to copy.
        let is_too_long = indent + measure_text_width(kept) > width && !kept.contains("quorate");
        for word in kept.split(if is_too_long { KEPT_BLANK } else { " " }) {
            let length = measure_text_width(word);
            if column > indent && column + length > width {
                wrapped.truncate(wrapped.trim_end_matches(' ').len());
                wrapped.extend(["\n", &margin]);
                column = indent;
            }
            wrapped.extend([word, " "]);
            column += length + 1;
        }
    }
    wrapped.trim_end_matches(' ').replace(KEPT_BLANK, " ")
}

/// A command line within a text that is drawn: it stays on one row, to be copied from there.
pub fn keep_on_one_row(command: &str) -> String {
    command.replace(' ', KEPT_BLANK)
}

/// A help in which each command stays on one row: what stands between back quotes, and what begins with `quorate`.
pub(super) fn keep_commands(help: &str) -> String {
    let parts: Vec<&str> = help.split('`').collect();
    // A back quote that nothing closes is one of another program.
    let is_paired = parts.len() % 2 == 1;
    let keep = |(index, part): (usize, &&str)| match index % 2 == 1 && is_paired {
        true => keep_on_one_row(part),
        false => keep_own_commands(part),
    };
    let kept: Vec<String> = parts.iter().enumerate().map(keep).collect();
    kept.join("`")
}

fn keep_own_commands(text: &str) -> String {
    let mut kept = String::new();
    let mut rest = text;
    while let Some(at) = rest.find("quorate ") {
        // A command follows a colon, or is a line of its own; anything else is a sentence.
        let is_command = at == 0 || rest[..at].ends_with([':', '\n']) || rest[..at].ends_with(": ");
        let length = rest[at..].find([';', '\n', ')']).unwrap_or(rest.len() - at);
        let (before, command) = (&rest[..at], &rest[at..at + length]);
        kept.push_str(before);
        match is_command {
            true => kept.push_str(&keep_on_one_row(command)),
            false => kept.push_str(command),
        }
        rest = &rest[at + length..];
    }
    kept + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrapping_keeps_every_word_within_the_width() {
        let mut random = fastrand::Rng::with_seed(7);
        for start in ["", "  n2  ✗ ", "    │ db[1-3]  4  ", "  help: `a b` "] {
            for width in NARROWEST..100 {
                let words = std::iter::repeat_with(|| "ü".repeat(random.usize(1..12))).take(30);
                let line = format!("{start}{}", Vec::from_iter(words).join(" "));
                let wrapped = wrap_line(&line, width);
                assert!(
                    wrapped.lines().all(|it| measure_text_width(it) <= width),
                    "{wrapped}"
                );
                let words_of = |text: &str| {
                    text.replace('│', "")
                        .split_whitespace()
                        .map(str::to_owned)
                        .collect::<Vec<_>>()
                };
                assert_eq!(words_of(&wrapped), words_of(&line));
            }
        }
    }

    #[test]
    fn a_command_to_copy_stays_on_one_row() {
        let command = format!("quorate resume --answer {}=yes", "x".repeat(60));
        assert!(wrap_line(&format!("  to continue the run: {command}"), 50).contains(&command));
    }
}
