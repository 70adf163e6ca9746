//! The simulated programs of a node, by topic.

mod backups;
pub(super) mod copies;
pub(super) mod edits;
pub(super) mod fetch;
mod files;
pub(super) mod filters;
pub(super) mod host;
pub(super) mod network;
pub(super) mod packages;
pub(super) mod paths;
pub(super) mod services;
pub(crate) mod trees;
