//! Drives real, simulated and resumed runs: connections, the lock, signals and the journal's folder.

mod absence;
mod advice;
mod calendar;
mod catch_up;
mod colleagues;
pub(crate) mod connection_options;
mod discovery;
mod edits;
mod elsewhere;
mod host_units;
mod interrupted;
mod journal_folder;
mod journaled_run;
mod kept_changes;
mod local_files;
pub(crate) mod locking;
mod marks;
mod other_revision;
mod own_machine;
mod preflight;
pub(crate) mod real_run;
mod record_summary;
mod rehearsing;
mod repaired;
mod reverted;
mod run;
mod run_list;
mod setting;
pub(crate) mod signals;
pub(crate) mod simulated_run;
mod status;
mod status_text;
mod watching;

pub(crate) use absence::{PARENT_CLUSTER, find_obstacle, is_interrupted_within, is_nested, read_absences};
pub(crate) use calendar::{read_until, write_ago, write_in};
pub(crate) use catch_up::{find_earlier_run, write_catch_up};
pub use connection_options::ConnectionOptions;
pub(crate) use interrupted::{Continuation, Interrupted, TAKE_OUT_TEXT, is_absence_command};
pub(crate) use journal_folder::{
    LivenessLock, describe_self, export_run, history_file, import_run, journal_folder, output_folder,
    pause_file, verify_journal, write_export, write_now,
};
pub(crate) use journaled_run::{JournaledRun, RunArguments, absolute_ssh_config};
pub(crate) use kept_changes::{Actor, KeptChanges, Survey, find_changed_hosts, find_lasting_commands};
pub(crate) use locking::LockOptions;
pub(crate) use marks::StepMark;
pub(crate) use rehearsing::NOT_SEEN;
pub use rehearsing::RehearsalOptions;
pub(crate) use run::{ask_person, put_question};
pub(crate) use run_list::RunList;
pub use setting::Setting;
pub(crate) use signals::catch_interrupt;
pub(crate) use status::{Status, measure_hosts, measure_simulated};
pub(crate) use status_text::describe_status;
pub(crate) use watching::{Life, WatchedRun};
