//! What differs between two versions of a runbook, for `quorate diff`.
//!
//! On one inventory, the syntax trees of a runbook and its modules decide what it does. So `compare` reports every
//! difference between these trees, whether or not it understands it. `weakening` only sorts what was found.

mod compare;
mod limits;
mod line;
mod names;
mod pairing;
mod probes;
mod usage;
mod version;
mod weakening;
mod write;

pub(crate) use compare::compare_versions;
pub(crate) use version::Version;
pub(crate) use write::{Secrets, write_changes};
