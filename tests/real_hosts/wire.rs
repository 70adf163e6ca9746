//! What the programs of a host and the test say to one another: one line of JSON each way.

use serde::{Deserialize, Serialize};

/// The variable that names the socket of the test.
pub const SOCKET: &str = "QUORATE_TEST_SOCKET";

/// A command that a program wants carried out.
#[derive(Debug, Serialize, Deserialize)]
pub struct Call {
    /// Where.
    pub node: String,
    /// What.
    pub command: String,
    /// What it reads.
    pub input: String,
    /// How long it may take.
    pub limit_ms: u64,
}

/// What the test says to it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reply {
    /// The command ended.
    Ran {
        /// Its exit status.
        status: i32,
        /// Its standard output.
        output: String,
        /// Its standard error.
        errors: String,
    },
    /// It surely did not run.
    Unreachable {
        /// Why.
        why: String,
    },
    /// The connection was lost while it ran.
    Lost {
        /// Why.
        why: String,
    },
}
