//! The prompt for incidents: the same language, checker, guards and run, a line at a time.
//!
//! A thread waits for the keyboard; everything else is done by the thread that holds the
//! session, so that a cluster is asked one thing at a time.

mod changes;
mod command;
mod command_table;
mod conversation;
mod editor;
mod highlight;
mod idle;
mod keyboard;
mod outside;
mod page;
mod person;
mod prompt;
mod recorders;
mod runbook;
pub(crate) mod session;
mod shell_line;
mod speech;
mod statement;
mod statement_screen;
mod suggest;
#[cfg(test)]
mod tests;
mod translate;
mod words;

pub(crate) use conversation::{PromptOptions, converse};
