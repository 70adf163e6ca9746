//! The names that mean something at a place, for the prompt and the language server.

mod secrets;
mod vocabulary;
pub mod word;

pub use secrets::holds_secret;
pub use vocabulary::{Meaning, MeaningKind, Vocabulary};
pub use word::complete_word;
