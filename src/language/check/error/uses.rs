use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

/// What is wrong with the modules that a script uses.
#[derive(Debug, Clone, Error, Diagnostic, PartialEq, Eq)]
pub enum UseError {
    /// A module that uses itself.
    #[error("`{name}` uses itself{chain}")]
    #[diagnostic(code(check::cyclic_use), help("remove one of the `use` lines"))]
    CyclicUse {
        /// The module or file.
        name: String,
        /// `` , by way of `other` `` or nothing.
        chain: String,
        /// The line that closes the ring.
        #[label("completes the cycle")]
        at: Span,
    },

    /// A module that is not there.
    #[error("there is no module `{name}`")]
    #[diagnostic(code(check::unknown_module))]
    UnknownModule {
        /// As written.
        name: String,
        /// Where.
        #[label("not in the standard library")]
        at: Span,
        /// What was meant.
        #[help]
        help: Option<String>,
    },

    /// A file that cannot be read.
    #[error("`{path}` cannot be read: {why}")]
    #[diagnostic(
        code(check::file_not_read),
        help("the path is relative to the file that contains the `use` line")
    )]
    FileNotRead {
        /// As written.
        path: String,
        /// What the system said.
        why: String,
        /// Where.
        #[label("used here")]
        at: Span,
    },

    /// A `with` that stands for nothing.
    #[error("module `{module}` has no group named `{group}`")]
    #[diagnostic(code(check::unknown_group))]
    UnknownModuleGroup {
        /// The module.
        module: String,
        /// As written.
        group: String,
        /// Where.
        #[label("not a group of this module")]
        at: Span,
        /// What there is.
        #[help]
        help: Option<String>,
    },

    /// A module that is used with two groups for one of its own.
    #[error("group `{group}` of module `{module}` is set to both {first} and {second}")]
    #[diagnostic(
        code(check::given_twice),
        help("a module is loaded only once; name the same group in both `use` lines")
    )]
    TwoGroups {
        /// The module.
        module: String,
        /// Its group.
        group: String,
        /// What another line says.
        first: String,
        /// What this line says.
        second: String,
        /// Where.
        #[label("another `use` line sets it to {first}")]
        at: Span,
    },

    /// A version of the language that this program does not speak.
    #[error("the script needs language version {wanted}, but this quorate supports version 1")]
    #[diagnostic(code(check::language), help("use a newer quorate, or write `language 1`"))]
    Language {
        /// As written.
        wanted: i64,
        /// Where.
        #[label("unsupported version")]
        at: Span,
    },

    /// A file without a single statement: the wrong file, or one that was cut off.
    #[error("the script is empty")]
    #[diagnostic(
        code(check::empty_script),
        help(
            "check that this is the right file; of a Markdown page, quorate reads only the blocks that begin with ```quorate"
        )
    )]
    EmptyScript {
        /// Its first byte.
        #[label("nothing here")]
        at: Span,
    },

    /// What only a file can say.
    #[error("`{what}` cannot be used at the prompt")]
    #[diagnostic(code(check::not_in_session))]
    NotInSession {
        /// The word.
        what: &'static str,
        /// Where.
        #[label("only valid in a file")]
        at: Span,
        /// What to write instead.
        #[help]
        help: String,
    },
}
