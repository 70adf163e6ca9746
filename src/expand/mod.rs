//! The shell expander: `Plan` → one POSIX `sh` script that does the same without quorate.
//!
//! What is done to which node stands in the script as plain `ssh NODE 'command'` lines, in the
//! order of execution. What computes a value (facts, guards, conditions, filters) is an awk
//! program that the script carries along: functions written for this runbook, and the library
//! in `runtime/awk/` and beside each filter. What keeps the order of things is in `runtime/shell/`. A single
//! script takes along only what it uses; `files.rs` writes the whole library as a file of its own. Messages
//! that a run prints as well are in `messages`, and these libraries name them.
//!
//! What is known before the run is computed here by the evaluator itself; the rest is put as a
//! named question to the awk program.

mod awk;
mod checked;
mod codegen_context;
mod error;
mod expander;
mod files;
mod fill_in;
mod guards;
mod header;
mod inputs;
mod installation;
mod names;
mod options;
mod outlines;
mod parameters;
mod runtime;
mod script;
mod steps;
mod variables;

pub use awk::{library_for, whole_library};
pub use error::ExpandError;
#[doc(hidden)]
pub use files::{ScriptFile, expand_plan_to_files};
pub use guards::encode::{awk_string, encode_columns, encode_type, encode_value, export_value};
pub use guards::inventory::inventory_tables;
pub(crate) use header::SIGNATURE;
pub use options::Expansion;
pub use script::expand_plan;
