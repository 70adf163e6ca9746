//! Users' shell commands: their statuses, their values, and what they remove.

mod arithmetic;
mod command_checks;
mod commands_as_data;
mod failure_handlers;
mod joined_commands;
mod removed_paths;
mod retry_loops;
