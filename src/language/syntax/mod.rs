//! The parser, the syntax tree and the formatter.
//!
//! Reading never fails as a whole: what cannot be read is reported and left out, and its
//! neighbours are kept. The tree says what was written, not what it means.

mod ast;
mod error;
mod foreign;
mod format;
mod keywords;
mod literal;
mod page;
mod parse;
mod scan;
mod trivia;
mod visit;

pub use ast::*;
pub(crate) use error::SyntaxError;
pub use format::format_script;
pub use keywords::{KEYWORDS, is_word};
pub(crate) use literal::{compared_with, is_written_text, listed_numbers, without_spellings};
pub use page::{format_page, is_page, page_code, parse_page, report_unread_blocks};
pub use parse::{KnownStatements, parse_script, parse_script_again};
pub use visit::{Tree, find_all};
