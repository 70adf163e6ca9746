//! Fits text to the width of the terminal, which would otherwise break it inside words.

use std::io::IsTerminal;
use std::sync::atomic::{AtomicBool, Ordering};

use console::{Term, measure_text_width, strip_ansi_codes};

use super::render::{KEPT_BLANK, keep_commands};

/// In a narrower terminal, wrapped lines are harder to read than broken ones.
const NARROWEST: usize = 40;

/// A program that uses the library may show its text anywhere.
static IS_COMMAND_LINE: AtomicBool = AtomicBool::new(false);

pub(crate) fn fit_output_to_terminal() {
    IS_COMMAND_LINE.store(true, Ordering::Relaxed);
}

/// The columns of the terminal, unless output goes anywhere else.
pub(crate) fn screen_width() -> Option<usize> {
    let is_shown = IS_COMMAND_LINE.load(Ordering::Relaxed)
        && std::io::stdout().is_terminal()
        && std::io::stderr().is_terminal();
    let (_, columns) = is_shown.then(|| Term::stdout().size_checked())??;
    Some(usize::from(columns)).filter(|it| *it >= NARROWEST)
}

pub(crate) fn fit_to_screen(text: &str) -> String {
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
