//! When a run pauses between two hosts.

use std::path::PathBuf;
use std::time::{Duration, SystemTime};

#[derive(Debug, Clone, Default)]
pub struct Pausing {
    /// `--stop-after`
    pub after_hosts: Option<usize>,
    /// `--until`, and how the operator reads that time.
    pub until: Option<(SystemTime, String)>,
    /// `quorate pause` writes its reason into this file.
    pub pause_file: Option<PathBuf>,
}

impl Pausing {
    /// The name and the reason that `quorate pause` has recorded.
    pub fn pause(&self) -> Option<String> {
        std::fs::read_to_string(self.pause_file.as_ref()?).ok()
    }

    pub fn time_left(&self) -> Option<Duration> {
        let (until, _) = self.until.as_ref()?;
        Some(until.duration_since(SystemTime::now()).unwrap_or_default())
    }
}
