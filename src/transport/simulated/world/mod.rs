//! What is true of a simulated cluster, and how commands and time change it.

mod chunk_list;
mod chunks;
mod clients;
mod declared;
mod fingerprint;
mod host;
mod inspection;
mod metadata;
mod replication;
mod servers;
mod service;
mod state;
mod vitals;

pub use chunks::ChunkState;
pub(super) use chunks::{CHUNK_SIZE, DISK_SIZE};
pub(super) use host::{Host, Process};
pub use inspection::{ChunkServerInspection, Inspection, MetadataInspection, NodeInspection};
pub(super) use metadata::{MetadataServer, read_version};
pub(super) use servers::{Activity, ChunkServer};
pub(super) use service::{is_modelled, process_of};
pub use state::PassedOver;
pub(super) use state::World;
pub use vitals::Vitals;
