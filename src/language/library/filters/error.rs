use std::fmt::Display;

use miette::Diagnostic;
use thiserror::Error;

/// Why a filter gives nothing.
#[derive(Debug, Clone, Error, Diagnostic, PartialEq, Eq)]
pub enum FilterError {
    /// The input is of a type that the filter does not take.
    #[error("`{filter}` takes {takes}, but got {found}")]
    #[diagnostic(code(library::takes_other))]
    TakesOther {
        /// The filter.
        filter: &'static str,
        /// What it takes: `text`, `a table or a list`.
        takes: &'static str,
        /// The type of what it was given.
        found: String,
    },

    /// What was searched for is not there.
    #[error("{}", finds(filter, what))]
    #[diagnostic(
        code(library::nothing_found),
        help("{shown}; add `or none` if an empty result is acceptable")
    )]
    NothingFound {
        /// The filter.
        filter: &'static str,
        /// `no line that matches /MDSID/`.
        what: String,
        /// The first lines of what was searched.
        shown: String,
    },

    /// `or none` was said, and the text is not blank: it may be one that nobody here can read.
    #[error("{found}. The input begins with `{shown}`; `or none` applies only when the input \
        is empty", found = finds(filter, what))]
    #[diagnostic(code(library::not_blank), help("{instead}"))]
    NotBlank {
        /// The filter.
        filter: &'static str,
        /// `no line that matches /MDSID/`.
        what: String,
        /// The first line that is not blank.
        shown: String,
        /// What to write where the text may hold other things.
        instead: String,
    },

    /// Exactly one was wanted.
    #[error("the lookup needs exactly one result, but there {found}", found = count_of(*.count))]
    #[diagnostic(code(library::not_one), help("{shown}"))]
    NotOne {
        /// How many there are.
        count: usize,
        /// The first of them.
        shown: String,
    },

    /// One of none was wanted.
    #[error("`{filter}` got no rows or values")]
    #[diagnostic(code(library::empty), help("its input has no rows"))]
    Empty {
        /// The filter.
        filter: &'static str,
    },

    /// Values that ought to be the same are not.
    #[error("the values differ: {who}")]
    #[diagnostic(code(library::differ))]
    Differ {
        /// Each value and who has it.
        who: String,
    },

    /// A column that is not there.
    #[error("`{filter}` finds no column `{column}`")]
    #[diagnostic(code(library::no_column), help("{help}"))]
    NoColumn {
        /// The filter.
        filter: &'static str,
        /// As written.
        column: String,
        /// What was meant, or what there is.
        help: String,
    },

    /// An argument that cannot be used.
    #[error("`{filter}` {why}")]
    #[diagnostic(code(library::bad_argument))]
    BadArgument {
        /// The filter.
        filter: &'static str,
        /// What is wrong with it.
        why: String,
    },

    /// A sum that no number can hold.
    #[error("the sum is too large")]
    #[diagnostic(code(library::too_great))]
    TooGreat,

    /// Text that is not JSON.
    #[error("this is not JSON: {why}")]
    #[diagnostic(code(library::not_json), help("{shown}"))]
    NotJson {
        /// What the reader says.
        why: String,
        /// The first lines of the text.
        shown: String,
    },
}

fn count_of(count: usize) -> String {
    match count {
        0 => "is none".to_owned(),
        count => format!("are {count}"),
    }
}

/// Judges a search that found nothing: `or none` accepts that of a blank text.
///
/// What cannot be read must not pass for "there is nothing".
pub(super) fn accept_none(
    filter: &'static str,
    what: String,
    text: &str,
    or_none: bool,
    instead: impl FnOnce() -> String,
) -> Result<(), FilterError> {
    if !or_none {
        let shown = show_lines(text);
        return Err(FilterError::NothingFound { filter, what, shown });
    }
    match text.lines().map(str::trim).find(|line| !line.is_empty()) {
        None => Ok(()),
        Some(line) => Err(FilterError::NotBlank {
            filter,
            what,
            shown: show_line(line),
            instead: instead(),
        }),
    }
}

/// Whether a text without rows is a message, such as `Error: connection refused`, and not a header.
pub(super) fn is_message(text: &str) -> bool {
    text.contains(": ") || text.contains(":\t")
}

/// How to search among the lines that are about something, where others stand beside them.
pub(super) fn keep_lines_first(filter: &str) -> String {
    format!(
        "to ignore lines that do not fit, filter them out first: `lines | where it matches /…/ | join \"\\n\" | {filter} … or none`"
    )
}

/// Most lines, rows or values that an error shows.
pub(super) const MOST_SHOWN: usize = 5;

/// Most letters of a line that an error shows.
const MOST_LETTERS: usize = 100;

/// The first lines of a text, fit to be shown: an output is not to be trusted with a terminal.
pub(super) fn show_lines(text: &str) -> String {
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    if lines.is_empty() {
        return "the text is empty".to_owned();
    }
    let shown: Vec<String> = lines
        .iter()
        .take(MOST_SHOWN)
        .map(|line| show_line(line))
        .collect();
    let more = if lines.len() > MOST_SHOWN { "\n..." } else { "" };
    format!("the text begins with\n{}{more}\n", shown.join("\n"))
}

/// One line of an output, cut short and without control characters.
pub fn show_line(line: &str) -> String {
    let clean = |letter: char| {
        if letter == '\t' {
            ' '
        } else if letter.is_control() {
            '?'
        } else {
            letter
        }
    };
    let shown: String = line.chars().take(MOST_LETTERS).map(clean).collect();
    if line.chars().nth(MOST_LETTERS).is_some() {
        return shown + "...";
    }
    shown
}

fn finds(filter: &dyn Display, what: &dyn Display) -> String {
    format!("the `{filter}` parser found {what}")
}
