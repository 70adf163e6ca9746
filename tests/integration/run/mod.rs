//! The interpreter: cleanups, probes, and how a host leaves and returns.

mod cleanups;
mod golden;
mod own_machine;
mod reading;
mod way_back;
mod way_out;
