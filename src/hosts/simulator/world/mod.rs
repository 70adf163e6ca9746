//! The state of a simulated cluster, and how commands and time change it.

mod declared;
mod faults;
mod fingerprint;
mod host;
mod inspection;
mod known_services;
mod service;
mod state;

pub(super) use host::{Host, Process, lies_under};
pub use inspection::Inspection;
pub(crate) use inspection::MetadataInspection;
pub(super) use known_services::{is_modelled, process_of};
pub use state::PassedOver;
pub(super) use state::{Due, PRIOR_UPTIME, World};
