//! Inventories, node sets, settings and secrets.

mod formats;
mod installation;
mod node_sets;
mod secrets;
