//! The standard modules and the shipped runbooks.

mod declared;
mod facts;
mod failing_commands;
mod failing_programs;
mod limit;
mod own_services;
mod packages;
mod patch_night;
mod paths;
mod plain_units;
mod private_names;
mod storage_layout;
mod transfers;
