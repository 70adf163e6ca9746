//! The tests that need nothing but the program and the library, in one executable: it is linked once,
//! and what one test waits for, another one uses. They are grouped as the modules of the program are.
//!
//! `cargo test --test integration cli::` runs those of one folder.

mod check;
mod cli;
mod inventory;
mod journal;
mod library;
mod listing;
mod local_host;
mod lsp;
mod preview;
#[path = "../support/pty.rs"]
mod pty;
mod rehearsal;
mod repl;
mod report;
mod repository;
mod run;
mod shell;
mod simulator;
#[path = "../support/mod.rs"]
mod support;
mod syntax;
mod value;

/// That of the program: the library makes and drops small values all the time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
