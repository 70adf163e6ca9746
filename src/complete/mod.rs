//! The names that mean something at a place, for the prompt and the language server.

mod secrets;
mod vocabulary;
pub(crate) mod word;

pub(crate) use secrets::holds_secret;
pub(crate) use vocabulary::{Meaning, MeaningKind, Vocabulary};
pub(crate) use word::complete_word;
