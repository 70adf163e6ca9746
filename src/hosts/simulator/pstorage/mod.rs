//! The model of Virtuozzo storage: metadata servers, chunks and their clients, and what counts as harm to them.

mod chunk_list;
pub(super) mod chunks;
pub(super) mod client_tools;
mod clients;
pub(super) mod format;
pub mod harm;
pub(super) mod metadata;
mod replication;
pub(super) mod servers;
pub(super) mod tool;
pub(super) mod vitals;
