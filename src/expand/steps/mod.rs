//! Writes the steps of a plan as `sh`.

mod command;
mod control;
pub(super) mod guarded;
pub(super) mod lines;
pub(super) mod lock;
pub(super) mod losing;
pub(super) mod node_block;
pub(super) mod observed;
pub(super) mod own;
pub(super) mod service;
mod service_commands;
pub(super) mod step;
pub(super) mod verb;
pub(super) mod word;
