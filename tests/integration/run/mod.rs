//! The interpreter: cleanups, probes, and how a host leaves and returns.

mod axes;
mod change;
mod cleanups;
mod gate;
mod golden;
mod kept;
mod own_machine;
mod reading;
mod real_shells;
mod roll_back;
mod watch;
mod way_back;
mod way_out;
