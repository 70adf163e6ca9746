use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

/// What can be wrong with a text before its meaning is asked for.
#[derive(Debug, Error, Diagnostic)]
pub enum SyntaxError {
    /// A file nobody wrote by hand.
    #[error("the script is {bytes} bytes long; the limit is {limit}")]
    #[diagnostic(code(syntax::too_large), help("split it into modules and `use` them"))]
    TooLarge {
        /// Its size.
        bytes: usize,
        /// What is allowed.
        limit: usize,
        /// Its first byte.
        #[label("begins here")]
        at: Span,
    },
    /// Brackets in brackets in brackets.
    #[error("blocks and brackets are nested more than {limit} deep")]
    #[diagnostic(
        code(syntax::too_deep),
        help("move the inner part into a `verb` or a `guard`")
    )]
    TooDeep {
        /// What is allowed.
        limit: usize,
        /// Where the limit is passed.
        #[label("one too many")]
        at: Span,
    },
    /// A text that is broken through and through.
    #[error("too many syntax errors to parse the rest of the file")]
    #[diagnostic(
        code(syntax::too_much_broken),
        help("fix the problems above, then check again")
    )]
    TooMuchBroken {
        /// Where it was given up.
        #[label("not checked")]
        at: Span,
    },
    /// One endless expression.
    #[error("this expression has more than {limit} operators")]
    #[diagnostic(
        code(syntax::too_long),
        help("split the expression into parts with `let`, or compare against a list: `status in [a b c]`")
    )]
    TooManyOperators {
        /// What is allowed.
        limit: usize,
        /// The expression.
        #[label("this one")]
        at: Span,
    },
    /// A byte that no editor shows.
    #[error("the file contains a control character ({name})")]
    #[diagnostic(
        code(syntax::control_character),
        help("remove it; if you need it in a string, write `{escape}`")
    )]
    ControlCharacter {
        /// How it is called.
        name: String,
        /// How it is written in a string.
        escape: String,
        /// Where.
        #[label("here")]
        at: Span,
    },
    /// A character between the words that no editor shows.
    #[error("the file contains {name} (U+{code:04X}), which most editors do not show")]
    #[diagnostic(
        code(syntax::hidden_character),
        help("remove it; if you need it in a string, write `\\u{{{code:x}}}`")
    )]
    HiddenCharacter {
        /// How it is called.
        name: &'static str,
        /// Its code point.
        code: u32,
        /// Where.
        #[label("here")]
        at: Span,
    },
    /// A string that never ends.
    #[error("this string is never closed")]
    #[diagnostic(
        code(syntax::unclosed_quote),
        help("close it with `{quote}`; a literal `{quote}` {escape}")
    )]
    UnclosedQuote {
        /// `"` or `'`.
        quote: char,
        /// How to write the quote itself.
        escape: &'static str,
        /// The opening quote.
        #[label("opened here")]
        at: Span,
    },
    /// A regular expression that does not end on its line.
    #[error("this regular expression is never closed")]
    #[diagnostic(
        code(syntax::unclosed_regex),
        help("close it with `/` on the same line; write `\\/` for a literal slash")
    )]
    UnclosedRegex {
        /// The opening slash.
        #[label("opened here")]
        at: Span,
    },
    /// A block or bracket that never ends.
    #[error("{what} is never closed")]
    #[diagnostic(code(syntax::unclosed_block), help("close it with `{close}`"))]
    Unclosed {
        /// `the block`, `the parenthesis`, `the list`.
        what: &'static str,
        /// What closes it.
        close: char,
        /// Where it opens.
        #[label("opened here")]
        at: Span,
        /// A hint at the culprit, when the layout gives one away.
        #[label("the indentation suggests that this bracket was meant to close an outer block")]
        suspect: Option<Span>,
    },
    /// A closing bracket without its opening one.
    #[error("unmatched `{close}`")]
    #[diagnostic(code(syntax::stray_close), help("{help}"))]
    StrayClose {
        /// The bracket.
        close: char,
        /// What to do.
        help: &'static str,
        /// Where.
        #[label("nothing to close")]
        at: Span,
    },
    /// `( … >`
    #[error("`{open}` is not closed before `{close}`")]
    #[diagnostic(
        code(syntax::mismatched),
        help("add the missing `{wanted}` first, or remove the `{open}`")
    )]
    Mismatched {
        /// The bracket that is open.
        open: char,
        /// What closes it.
        wanted: char,
        /// What came instead.
        close: char,
        /// Where it opens.
        #[label("opened here")]
        opened: Span,
        /// Where it is closed wrongly.
        #[label("`{wanted}` is expected before this")]
        at: Span,
    },
    /// What people bring along from other shells.
    #[error("{says}")]
    #[diagnostic(code(syntax::other_shell), help("{instead}"))]
    OtherShell {
        /// What is not so in this language.
        says: String,
        /// What to write.
        instead: String,
        /// Where.
        #[label("not quorate syntax")]
        at: Span,
    },
    /// Something else was expected.
    #[error("{says}")]
    #[diagnostic(code(syntax::unexpected))]
    Unexpected {
        /// What was found, and what should stand there.
        says: String,
        /// What should be there.
        expected: String,
        /// What to write instead.
        #[help]
        help: Option<String>,
        /// Where.
        #[label("expected {expected}")]
        at: Span,
    },
    /// `require quorum and healthy`
    #[error("without parentheses, this condition is read as a guard name followed by its arguments")]
    #[diagnostic(
        code(syntax::bare_condition),
        help("put the condition in parentheses: `{condition}`")
    )]
    BareCondition {
        /// What to write.
        condition: String,
        /// Where.
        #[label("needs parentheses")]
        at: Span,
    },
    /// `\q`
    #[error("`{written}` is not a valid escape")]
    #[diagnostic(
        code(syntax::unknown_escape),
        help(
            "write `\\{written}` for a literal backslash; the valid escapes are \\n \\t \\r \\e \\0 \\\\ \\\" \\' \\$ and \\u{{1f4a9}}; single-quoted text has no escapes"
        )
    )]
    UnknownEscape {
        /// The backslash and what follows it.
        written: String,
        /// Where.
        #[label("here")]
        at: Span,
    },
    /// A `$` in a text without a name after it.
    #[error("`$` in a string must be followed by a variable name")]
    #[diagnostic(code(syntax::lone_dollar), help("{help}"))]
    LoneDollar {
        /// What to write.
        help: &'static str,
        /// Where.
        #[label("here")]
        at: Span,
    },
    /// A number that is none.
    #[error("`{written}` is not a valid number or quantity")]
    #[diagnostic(
        code(syntax::bad_literal),
        help(
            "use a form such as 42, 30s, 10m, 2h, 10GB, 80%, 3:2 or 6.0.7; if this is text, put it in quotes"
        )
    )]
    BadLiteral {
        /// As written.
        written: String,
        /// Where.
        #[label("cannot be read")]
        at: Span,
    },
    /// `[a, b]`
    #[error("this word ends with a comma")]
    #[diagnostic(
        code(syntax::comma),
        help(
            "words are separated by spaces, not commas: `[a b c]`; if the comma is part of the word, quote the word"
        )
    )]
    Comma {
        /// Where.
        #[label("this comma")]
        at: Span,
    },
    /// `on locally < … >`
    #[error("`locally` is not a node, so it cannot follow `on`")]
    #[diagnostic(code(syntax::on_locally), help("write `locally < ... >`, without `on`"))]
    OnLocally {
        /// Where.
        #[label("not a node")]
        at: Span,
    },
}

/// A block of a Markdown page that looks like part of the runbook.
#[derive(Debug, Error, Diagnostic)]
pub(super) enum PageError {
    #[error("this looks like a `quorate` block, but it is not recognized as one")]
    #[diagnostic(code(check::unread_block), help("{help}"))]
    Unread {
        help: &'static str,
        #[label("the guards and steps in this block would be ignored")]
        at: Span,
    },

    #[error("this `quorate` block is inside a comment or another code block, so it does not run")]
    #[diagnostic(code(check::quoted_block), severity(Warning))]
    Quoted {
        #[label("skipped")]
        at: Span,
    },
}
