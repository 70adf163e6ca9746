//! The simulated programs of a node, by topic.

mod backups;
pub(super) mod copies;
pub(super) mod edits;
mod files;
pub(super) mod filters;
pub(super) mod host;
pub(super) mod network;
pub(super) mod packages;
mod paths;
pub(super) mod services;
pub(super) mod transfers;
pub(crate) mod trees;
