//! From text to a plan: the syntax, the checker, inventories, values and their evaluation.
//!
//! It touches nothing outside: no file, process, socket, clock or thread. `clippy.toml` holds it to that.

pub mod check;
pub mod complete;
pub mod diagnostic;
pub mod evaluate;
pub mod guard;
pub mod inventory;
pub mod lazy_regex;
pub mod library;
pub mod messages;
pub mod plan;
pub mod preview;
pub mod shell;
pub mod syntax;
pub mod value;
