//! Where `quorate archive` has taken runs out of the chain of a journal.

use std::collections::HashSet;
use std::fs;
use std::path::Path;

/// The file beside a journal that lists the gaps in its chain of runs.
pub(super) const GAPS: &str = "journal.archived";

/// The places where runs were moved to another journal: the hash that a run names as the one before it, and the hash of
/// the run that is before it now.
pub(super) type Gaps = HashSet<(Option<String>, Option<String>)>;

pub(super) fn read_gaps(folder: &Path) -> Gaps {
    let text = fs::read_to_string(folder.join(GAPS)).unwrap_or_default();
    serde_json::from_str(&text).unwrap_or_default()
}
