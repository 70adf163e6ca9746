//! The ways to reach hosts, the clock and the person: ssh, the maintenance lock, and the simulator.
//!
//! It carries out commands, and never decides which step of a runbook comes next.

pub mod lock;
pub mod simulator;
pub mod threads;
pub mod transport;

use quorate_language::{check, diagnostic, evaluate, inventory, library, messages, shell, syntax, value};
