//! The one interpreter, and its journal.
//!
//! A run reaches hosts, time and people only through `Io`, and spawns no task. So it can be replayed and simulated.

pub mod journal;
pub mod run;

use quorate_hosts::{lock, simulator, transport};
use quorate_language::{
    check, diagnostic, evaluate, guard, inventory, lazy_regex, library, messages, plan, preview, shell,
    syntax, value,
};
