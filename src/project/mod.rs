//! Finds, loads, checks and plans a runbook with its modules and inventory. `driver` runs it.

mod default_cluster;
mod documenting;
mod editing;
mod error;
mod facade;
mod given;
mod implied_verbs;
mod limit;
pub(crate) mod load;
mod one_run;
pub(crate) mod options;
mod other_names;
mod overrides;
mod parameters;
pub(crate) mod read;
mod skipped;
pub(crate) mod standard;
mod surroundings;
mod systems;
#[cfg(test)]
mod tests;
pub(crate) mod unguarded;

pub use crate::syntax::{KEYWORDS, is_word};
pub use editing::write_module;
pub use error::ProjectError;
pub use facade::Project;
pub(crate) use given::ValueFiles;
pub(crate) use limit::limit_of_remaining;
pub use limit::read_limit;
pub use options::InventoryChoice;
pub(crate) use other_names::complete_cluster;
pub use overrides::{check_overrides, drop_overridden, read_overrides};
pub use parameters::{ask_for_value, missing_parameters};
pub use read::read_text;
pub(crate) use read::report_script_files;

// Released paths of items that have moved.
#[doc(hidden)]
pub use crate::complete::{Meaning, MeaningKind, Vocabulary};
#[doc(hidden)]
pub use crate::driver::{
    Changes, ConnectionOptions, Interrupted, JournaledRun, Life, LivenessLock, LockOptions, NOT_SEEN,
    RehearsalOptions, RunArguments, Setting, StepMark, WatchedRun, ask_person, catch_interrupt,
    describe_self, export_run, history_file, import_run, journal_folder, load_account, load_accounts,
    output_folder, verify_journal, write_export, write_now,
};
#[doc(hidden)]
pub use crate::repl::session::{
    Background, CheckedLine, Declared, Done, DoneKind, JournaledLine, Saved, Session, SessionEvent,
    SessionOptions, Shells, is_unfinished,
};
