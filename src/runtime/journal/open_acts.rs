//! The changes of a run whose outcome nobody knows.

use std::time::Duration;

use super::row::{Fate, What, may_run};
use super::run_history::RunHistory;
use crate::transport::StepPath;

/// An act of which nobody knows whether it was done.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OpenAct {
    /// Which statement it belongs to.
    pub path: StepPath,
    /// Where.
    pub node: Option<String>,
    /// What.
    pub command: String,
    /// Whether what it printed is given a name.
    pub is_kept: bool,
    /// How long it may still be running.
    pub may_run: Duration,
}

impl RunHistory {
    /// The acts of which nobody knows whether they were done.
    pub fn open_acts(&self) -> Vec<OpenAct> {
        let open = self.rows().iter().filter_map(|row| match &row.what {
            What::Command(command) if command.fate == Fate::Unsettled && command.acts => Some(OpenAct {
                is_kept: command.is_kept,
                may_run: may_run(command),
                path: row.path.clone(),
                node: command.node.clone(),
                command: command.command.clone(),
            }),
            _ => None,
        });
        open.collect()
    }
}
