use miette::Diagnostic;
use thiserror::Error;

/// Why the journal cannot be used.
#[derive(Debug, Clone, Error, Diagnostic, PartialEq, Eq)]
pub enum JournalError {
    /// It cannot be opened or made.
    #[error("the journal in `{path}` cannot be opened: {why}")]
    #[diagnostic(
        code(journal::not_opened),
        help(
            "nothing was started; free some space, repair the journal, or use another folder: QUORATE_JOURNAL=/some/folder"
        )
    )]
    NotOpened {
        /// The folder.
        path: String,
        /// What the system said.
        why: String,
        /// Whether what is there is no journal any more.
        is_damaged: bool,
    },

    /// It cannot be written.
    #[error("the journal in `{path}` cannot be written: {why}")]
    #[diagnostic(
        code(journal::not_written),
        help(
            "quorate must record every change before making it; free some space, or make the journal writable"
        )
    )]
    NotWritten {
        /// The folder.
        path: String,
        /// What the system said.
        why: String,
    },

    /// A run that was handed over cannot be taken in.
    #[error("the run cannot be imported: {why}")]
    #[diagnostic(
        code(journal::not_taken_in),
        help("export it again: quorate export RUN -o FILE")
    )]
    NotTakenIn {
        /// What is wrong with it.
        why: String,
    },

    /// What it holds is not what was written.
    #[error("the journal in `{path}` is damaged: {why}")]
    #[diagnostic(
        code(journal::damaged),
        help(
            "run `quorate show --verify` to see what is damaged; to start a new journal, rename or move the folder"
        )
    )]
    Damaged {
        /// The folder.
        path: String,
        /// What is wrong.
        why: String,
    },
}

/// What the system said, in small letters and without its number.
pub(super) fn describe_io(error: &std::io::Error) -> String {
    let text = error.to_string();
    let end = text.find(" (os error").unwrap_or(text.len());
    text[..end].to_lowercase()
}
