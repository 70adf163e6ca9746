//! The shell programs that quorate itself sends to hosts, and the readers of what they print.

mod daemon;
mod host;
mod lock;
mod observer;
mod paths;
mod unit;

pub use daemon::{RELAY_PROGRAM, may_leave_daemon};
pub use host::{
    AUTOMATIC_UPDATES_PROGRAM, BEFORE_REBOOT_PROGRAM, Difference, Differences, Excuse, Health, HostState,
    READS_HOST, RestartedUnit,
};
pub use lock::{LIST_ABSENCES, LOCK_MARK, LOCK_PROGRAM, QUICK_CLAIM, absence_prefix, file_name, lock_file};
pub(crate) use observer::observer_word;
pub use observer::{OBSERVER_MARK, Observation, observe, searches_processes};
pub use paths::{
    Backup, ChangeName, Ending, EndingScope, Kept, PATH_FINISH, PATH_LOOK, PATH_PUT, PATH_RESTORE,
    PathChange, PathReply, PathRequest, PathState, Rollback, Wanted,
};
pub use unit::{
    SERVER_UNIT_PROGRAM, SURVEY_PROGRAM, UNIT_PROGRAM, UnitState, find_roughly_asked, write_start_test,
};

/// Reads and extends a host's record of a run.
pub const RECORD_PROGRAM: &str = include_str!("shell/record.sh");

fn without_comments(program: &str) -> String {
    let lines = program.lines().map(str::trim);
    let code = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
    code.flat_map(|line| [line, "\n"]).collect()
}
