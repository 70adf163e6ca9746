//! Finds, loads, checks and plans a runbook with its modules and inventory. `driver` runs it.

mod ansible_config;
mod default_cluster;
mod documenting;
mod editing;
mod error;
mod facade;
mod given;
mod implied_verbs;
mod left_stopped;
mod limit;
pub(crate) mod load;
mod one_run;
pub(crate) mod options;
mod other_names;
mod overrides;
mod parameters;
pub(crate) mod read;
mod secret_access;
mod skipped;
pub(crate) mod standard;
mod surroundings;
mod systems;
mod templates;
#[cfg(test)]
mod tests;
pub(crate) mod unguarded;

pub(crate) use editing::write_module;
pub use error::ProjectError;
pub use facade::Project;
pub(crate) use facade::with_local_files;
pub(crate) use given::ValueFiles;
pub use limit::read_limit;
pub(crate) use limit::{limit_of_remaining, limit_without, read_without};
pub use options::InventoryChoice;
pub(crate) use other_names::complete_cluster;
pub(crate) use overrides::check_overrides;
pub use overrides::{drop_overridden, read_overrides};
pub(crate) use parameters::{ask_for_value, missing_parameters};
pub(crate) use read::read_text;
pub(crate) use secret_access::SecretAccess;
