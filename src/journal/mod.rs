//! The journal: the events of a run, their storage on disk, and their replay.
//!
//! An event has one definition for memory and disk. What hosts printed is kept as it came and made harmless where
//! it is shown.

mod account;
mod aftermath;
mod attempts;
mod away;
pub(crate) use away::AwayMembers;
mod archive;
mod debt;
mod entry;
mod entry_forms;
mod error;
mod event;
mod exchange;
mod failure;
mod gaps;
mod guard_values;
mod hash;
mod heading;
mod journal_store;
mod journaling_recorder;
mod kept_file;
mod later;
mod local_files;
mod lost_output;
mod manner;
mod masking;
mod noting_waker;
mod open_acts;
mod overridden;
mod parking;
pub(crate) use parking::Parking;
mod pending_answers;
mod record;
mod recorder;
mod remote_folder;
mod replay;
mod replaying_io;
mod row;
mod run_history;
mod shape;
mod store;
mod taken_back;
mod turns;
mod used_secrets;
mod verify;
mod written;

pub use account::{Account, RunState};
pub(crate) use aftermath::WHOLE_HOST;
pub(crate) use archive::archive_folder;
pub use debt::{Debt, DebtKind, OwedCommand, WrittenDebt};
pub(crate) use entry::BECOME_FLAG;
pub use entry::{
    Answered, BegunAnew, Entry, HandedOver, Marked, Opening, Replied, Reply, Resumption, Sent, Settled,
};
pub use error::JournalError;
pub(crate) use event::ORDER_OF_HOSTS;
pub use event::{Event, EventKind, NO_STEP, NOBODY, StepPlace};
pub use failure::{RunFailure, RunFailureKind, StepResult};
pub(crate) use guard_values::{read_guard_value, write_guard_values};
pub(crate) use hash::fingerprint;
pub(crate) use heading::RunHeading;
pub use journal_store::{JournalStore, MemoryPages};
pub use journaling_recorder::JournalingRecorder;
pub(crate) use kept_file::before_cut;
pub use kept_file::output_folder_of;
pub(crate) use local_files::{LocalFile, WorkingFolder, revision_entry, stamp_of};
pub use manner::{CaughtBy, FanOut};
pub(crate) use masking::ask_for_old_value;
pub use open_acts::OpenAct;
pub use overridden::{OverriddenFinding, WithOverridden};
pub use record::Record;
pub use recorder::Recorder;
pub(crate) use replay::{Progress, Replay};
pub(crate) use replaying_io::SharedReplies;
pub use replaying_io::{ReplayOutcome, ReplayingIo, Retraced, StillUnknown, Watch};
pub(crate) use row::{BEFORE_THE_WORK, BLOCK_ENDED, RETRY, SKIP, WHAT_NOW};
pub use run_history::RunHistory;
pub use store::{Journal, RunJournal, is_shared, share_file};
pub use taken_back::TakenBack;
pub(crate) use turns::HostTurn;
pub(crate) use used_secrets::UsedSecrets;
pub use verify::{SealState, Verification, verify_folder};
pub use written::WrittenSpan;
