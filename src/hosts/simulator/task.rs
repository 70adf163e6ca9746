//! A simulated program at work, and its results.

use std::time::Duration;

use crate::transport::Outcome;

/// A program in the middle of its work.
#[derive(Debug, Clone)]
pub(super) struct Task {
    pub host: usize,
    /// The program and its arguments.
    pub words: Vec<String>,
    pub input: String,
    /// How often it was asked before.
    pub stage: u32,
    pub began: Duration,
}

/// How far a program has come.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Progress {
    /// It has ended.
    Done(Outcome),
    /// It is to be asked again after a while.
    Wait(Duration),
    /// The simulation does not know what it does.
    Unknown,
}

impl Task {
    /// The arguments.
    pub fn arguments(&self) -> Vec<&str> {
        self.words.iter().skip(1).map(String::as_str).collect()
    }

    /// Whether the program has not yet taken its time.
    pub fn is_first(&self) -> bool {
        self.stage == 0
    }
}

/// An outcome without a word.
pub(super) fn quiet(status: i32) -> Progress {
    Progress::Done(Outcome::of(status, String::new(), String::new()))
}

/// A good outcome that prints.
pub(super) fn print(output: impl Into<String>) -> Progress {
    Progress::Done(Outcome::of(0, output.into(), String::new()))
}

/// A bad outcome that complains.
pub(super) fn complain(status: i32, errors: impl Into<String>) -> Progress {
    let mut errors = errors.into();
    errors.push('\n');
    Progress::Done(Outcome::of(status, String::new(), errors))
}
