//! The parser and the formatter.

mod golden;
mod reader;
