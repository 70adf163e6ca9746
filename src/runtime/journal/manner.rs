//! How a run takes nodes and failures. The journal keeps the words, and they are frozen there.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::DebtKind;

use crate::syntax::AS_BUDGETS_ALLOW;

/// How the nodes of an `on` are taken.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum FanOut {
    /// One after another until one of them has done it.
    Any,
    /// One after another.
    Serially,
    /// All at once.
    InParallel,
    /// So many at a time.
    InBatches,
    /// All nodes with one value of a variable, such as a rack, at a time.
    By(String),
}

impl FanOut {
    pub fn follows_budgets(&self) -> bool {
        matches!(self, FanOut::By(words) if words == AS_BUDGETS_ALLOW)
    }
}

impl fmt::Display for FanOut {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FanOut::Any => out.write_str("any"),
            FanOut::Serially => out.write_str("serially"),
            FanOut::InParallel => out.write_str("in parallel"),
            FanOut::InBatches => out.write_str("in batches"),
            FanOut::By(words) if self.follows_budgets() => out.write_str(words),
            FanOut::By(variable) => write!(out, "by {variable}"),
        }
    }
}

impl From<FanOut> for String {
    fn from(mode: FanOut) -> Self {
        mode.to_string()
    }
}

impl From<String> for FanOut {
    fn from(words: String) -> Self {
        match words.as_str() {
            "any" => FanOut::Any,
            "serially" => FanOut::Serially,
            "in parallel" => FanOut::InParallel,
            "in batches" => FanOut::InBatches,
            other => FanOut::By(other.strip_prefix("by ").unwrap_or(other).to_owned()),
        }
    }
}

/// What has caught a failure.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum CaughtBy {
    /// The `done when` of the step, which found that it is done.
    DoneWhen,
    /// An `on` that tolerates failures.
    Tolerated,
    /// A statement around the step, in words: `try`, `retry 2 of 3`.
    Statement(String),
}

const DONE_WHEN: &str = "`done when`: it is done";
const TOLERATED: &str = "tolerated";

const LOSING: &str = "`losing`, which continues";

const SHELL: &str = "the shell, which continues";

const RETRY: &str = "retry ";

impl CaughtBy {
    /// A `retry`, which will try again.
    pub(crate) fn retry(attempt: impl fmt::Display, times: impl fmt::Display) -> CaughtBy {
        CaughtBy::Statement(format!("{RETRY}{attempt} of {times}"))
    }

    /// A `losing` block, which continues although the cluster has not noticed the loss.
    pub(crate) fn losing() -> CaughtBy {
        CaughtBy::Statement(LOSING.to_owned())
    }

    /// A command of several parts, which continues after one of them has failed.
    pub fn shell() -> CaughtBy {
        CaughtBy::Statement(SHELL.to_owned())
    }

    /// An `undo` or `finally` that has failed itself.
    pub(crate) fn failed_cleanup(kind: DebtKind) -> CaughtBy {
        CaughtBy::Statement(format!("{}, which itself failed", kind.word()))
    }

    /// What became of the failure, for people. Journals and JSON keep their stored words.
    pub fn describe(&self) -> String {
        let cleanups = [DebtKind::Undo, DebtKind::Finally];
        if let Some(kind) = cleanups
            .into_iter()
            .find(|it| CaughtBy::failed_cleanup(*it) == *self)
        {
            return format!("the `{}` block failed", kind.word());
        }
        match self {
            CaughtBy::DoneWhen => {
                "a step counts as done, because its `done when` condition holds, although it reported an error".to_owned()
            }
            CaughtBy::Tolerated => "failure tolerated".to_owned(),
            by if *by == CaughtBy::shell() => "the command went on".to_owned(),
            by if *by == CaughtBy::losing() => {
                "continuing although the cluster has not confirmed that the service is down".to_owned()
            }
            CaughtBy::Statement(words) => match words.strip_prefix(RETRY) {
                Some(attempt) => format!("attempt {attempt} failed"),
                None => format!("`{words}` caught a failure"),
            },
        }
    }
}

impl fmt::Display for CaughtBy {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            CaughtBy::DoneWhen => out.write_str(DONE_WHEN),
            CaughtBy::Tolerated => out.write_str(TOLERATED),
            CaughtBy::Statement(words) => out.write_str(words),
        }
    }
}

impl From<CaughtBy> for String {
    fn from(by: CaughtBy) -> Self {
        by.to_string()
    }
}

impl From<String> for CaughtBy {
    fn from(words: String) -> Self {
        match words.as_str() {
            DONE_WHEN => CaughtBy::DoneWhen,
            TOLERATED => CaughtBy::Tolerated,
            _ => CaughtBy::Statement(words),
        }
    }
}
