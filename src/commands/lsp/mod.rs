//! The language server: what the checker, the prompt and the formatter know, for editors.
//!
//! It speaks the Language Server Protocol 3.17 over standard input and output. One thread answers and
//! checks in turn; changes that arrive during a check wait, and are then checked together.

mod clusters;
mod completion;
mod document;
mod findings;
mod lenses;
mod lines;
mod location;
mod names;
mod rename;
mod server;

pub(crate) use server::serve;
