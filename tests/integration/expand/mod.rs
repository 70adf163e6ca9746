//! Expanded scripts.

mod forms;
mod real_shells;
mod shell_values;
mod shellcheck;
