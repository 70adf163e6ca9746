//! What a run remembers of the record that it keeps on a host.

use std::collections::BTreeSet;

use crate::shell::NamedOrder;

/// What a run has done on one host.
#[derive(Debug, Default)]
pub struct RecordedHost {
    /// For each account that has changed a path, whether it is root. Root also answers for the user of `as postgres`.
    pub(super) accounts: BTreeSet<bool>,
    /// If a path changes while these are stopped, a rollback must start them.
    pub(super) stopped: BTreeSet<NamedOrder>,
    /// Whether the host has a change that was not restored.
    pub has_commit: bool,
}

impl RecordedHost {
    pub fn has_paths(&self) -> bool {
        !self.accounts.is_empty()
    }
}
