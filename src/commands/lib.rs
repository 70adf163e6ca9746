//! The commands of quorate: they read flags and files, set a run up, and show it.

#[doc(hidden)]
pub mod cli;
mod diff;
#[doc(hidden)]
pub mod driver;
mod listing;
mod lsp;
#[doc(hidden)]
pub mod project;
#[doc(hidden)]
pub mod rehearsal;
mod repl;
#[doc(hidden)]
pub mod report;

use quorate_hosts::{lock, threads};
use quorate_language::{complete, guard, lazy_regex, messages, shell};

#[doc(hidden)]
pub use {
    quorate_hosts::{simulator, transport},
    quorate_language::{check, diagnostic, evaluate, inventory, library, plan, preview, syntax, value},
    quorate_runtime::{journal, run},
};

#[doc(inline)]
pub use {
    diagnostic::Problems,
    driver::Setting,
    journal::{Event, EventKind, Recorder},
    plan::{Plan, PlanError},
    project::{InventoryChoice, Project, ProjectError},
    run::{Ending, RunOptions},
};
