//! The façade: a script, its modules, its inventory and its options, loaded together.
//!
//! Whoever offers quorate to people (the command line, a prompt, an editor) holds a
//! [`Project`] and sees its plain results. Files are read here and nowhere above.

mod connection_options;
mod default_cluster;
mod discovery;
mod documenting;
mod editing;
mod elsewhere;
mod error;
mod facade;
mod file_verbs;
mod interrupted;
mod journal_folder;
mod journaled_run;
mod limit;
mod load;
mod locking;
mod options;
mod other_names;
mod overrides;
mod own_machine;
mod parameters;
mod preflight;
mod read;
mod real_run;
mod rehearsing;
mod session;
mod setting;
mod signals;
mod simulated_run;
mod standard;
mod status;
mod surroundings;
mod systems;
#[cfg(test)]
mod tests;
mod watching;

pub use crate::syntax::{KEYWORDS, is_word};
pub use connection_options::ConnectionOptions;
pub use editing::write_module;
pub use error::ProjectError;
pub use facade::{Project, ask_person};
pub use interrupted::{Changes, Interrupted, StepMark};
pub use journal_folder::{
    LivenessLock, describe_self, export_run, history_file, import_run, journal_folder, load_account,
    load_accounts, output_folder, verify_journal, write_export, write_now,
};
pub use journaled_run::{JournaledRun, RunArguments};
pub use limit::read_limit;
pub use locking::LockOptions;
pub use options::InventoryChoice;
pub use overrides::{check_overrides, drop_overridden, read_overrides};
pub use parameters::{ask_for_value, missing_parameters};
pub use read::read_text;
pub use rehearsing::{NOT_SEEN, RehearsalOptions};
pub use session::{
    Background, CheckedLine, Declared, Done, DoneKind, JournaledLine, Meaning, MeaningKind, Saved, Session,
    SessionEvent, SessionOptions, Shells, Vocabulary, is_unfinished,
};
pub use setting::Setting;
pub use signals::catch_interrupt;
pub(crate) use status::{LockStatus, Status};
pub use watching::{Life, WatchedRun};
