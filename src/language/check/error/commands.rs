use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

/// What is wrong with a text, above all with a command text.
#[derive(Debug, Clone, Error, Diagnostic, PartialEq, Eq)]
pub enum CommandError {
    /// `$node.rack` in a text, where the dot is text.
    #[error("inside a string, `${name}.{field}` means `${name}` followed by the literal `.{field}`")]
    #[diagnostic(code(check::field_in_text), help("write `${{{name}.{field}}}`"))]
    FieldInText {
        /// The value.
        name: String,
        /// What follows the dot.
        field: String,
        /// Where.
        #[label("without braces")]
        at: Span,
    },

    /// A word of a command that is the name of a loop's variable.
    #[error("`{name}` is a literal word here, not the loop variable")]
    #[diagnostic(code(check::forgotten_dollar), help("did you mean `${name}`?"))]
    ForgottenDollar {
        /// The name.
        name: String,
        /// The word.
        #[label("the `$` is missing")]
        at: Span,
        /// The loop.
        #[label("the loop sets `${name}`")]
        set: Span,
    },

    /// A character that no command line can hold.
    #[error("a command cannot contain a NUL character (`\\0` in a string)")]
    #[diagnostic(
        code(check::nul_in_command),
        help(
            "to pass `\\033` to the shell, write `\\\\033`; to insert the ESC character itself, write `\\e`"
        )
    )]
    NulInCommand {
        /// Where.
        #[label("in here")]
        at: Span,
    },

    #[error("a host cannot match this pattern: {why}")]
    #[diagnostic(code(check::bad_pattern))]
    UnmatchablePattern {
        why: String,
        #[label("this one")]
        at: Span,
    },

    /// A text that no shell can read.
    #[error("this command is not valid shell: {why}")]
    #[diagnostic(
        code(check::unreadable_command),
        help(
            "close any open quote, bracket or block, and quote special characters that are meant literally"
        )
    )]
    Unreadable {
        /// What is wrong.
        why: String,
        /// Where.
        #[label("syntax error here")]
        at: Span,
    },

    /// A text that no node can begin.
    #[error("this command is {length} bytes long; the limit is 131071")]
    #[diagnostic(
        code(check::command_too_long),
        help("pass the data as `input=`, or copy it to the node as a file first")
    )]
    TooLong {
        /// Its length.
        length: usize,
        /// Where.
        #[label("too long")]
        at: Span,
    },

    /// A letter outside of quotes that looks like another one.
    #[error(
        "this {name} (U+{code:04X}) is not the ASCII character that it resembles; the shell would take it as part of a word"
    )]
    #[diagnostic(
        code(check::look_alike),
        help("write {plain} instead; if you meant the character literally, put it in quotes")
    )]
    LookAlike {
        /// What it is called.
        name: &'static str,
        /// Its number.
        code: u32,
        /// What to write.
        plain: &'static str,
        /// Where.
        #[label("here")]
        at: Span,
    },

    /// What stands behind `stands for`, and is no command.
    #[error("this command pattern {why}")]
    #[diagnostic(
        code(check::bad_pattern),
        help(
            "write the command name, followed by the words to match, in order: `stands for \"pkill mdsd\" \"rm /pstorage/*-mds\"`"
        )
    )]
    BadShape {
        /// What is wrong with it.
        why: &'static str,
        /// Where.
        #[label("not a command pattern")]
        at: Span,
    },

    /// A `;` that hides the status of a command before it.
    #[error("`;` hides a failure of the preceding command")]
    #[diagnostic(
        code(check::hidden_status),
        help("replace `;` with `&&`, or with `|| true;` if it may fail")
    )]
    HiddenStatus {
        /// Where.
        #[label("only the last command's status counts")]
        at: Span,
    },

    /// Something that is no command text where one must be.
    #[error("this value must have the type `command`, but it is {given}")]
    #[diagnostic(code(check::not_a_command), help("{help}"))]
    NotCommand {
        /// With its article.
        given: String,
        /// Where.
        #[label("not a command string")]
        at: Span,
        /// What to write.
        help: String,
    },

    /// A secret that would be seen.
    #[error("secret `${name}` would be visible here")]
    #[diagnostic(
        code(check::secret_shown),
        help(
            "pass it to a command as `input=${name}`, or in an assignment such as `PASSWORD=${name} COMMAND`"
        )
    )]
    SecretShown {
        /// Without the `$`.
        name: String,
        /// Where.
        #[label("the secret would appear on a command line, in a string or in a log")]
        at: Span,
    },
}
