//! Users' shell commands: their statuses, their values, and what they remove.

mod command_checks;
mod commands_as_data;
mod contract;
mod failure_handlers;
mod joined_commands;
