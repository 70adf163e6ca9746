//! How a step or a node ended, and what went wrong.

use serde::{Deserialize, Serialize};

use crate::diagnostic::Span;
use crate::inventory::{NodeName, PAUSED};

/// How a step or a node ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(
    into = "WrittenResult<S>",
    from = "WrittenResult<S>",
    bound(
        serialize = "S: Clone + Serialize",
        deserialize = "S: Default + Deserialize<'de>"
    )
)]
pub enum StepResult<S = Span> {
    /// Well.
    Done,
    /// Passed over by `skip`, and why.
    Skipped(String),
    /// It failed, was refused, could not be reached, or is unknown.
    RunFailure(RunFailure<S>),
    /// It was never begun.
    NotReached,
}

/// Something went wrong.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunFailure<S = Span> {
    /// What kind, which decides the exit code.
    pub kind: RunFailureKind,
    /// What is wrong, in the operator's words.
    pub message: String,
    /// What to do, if it can be said.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub help: Option<String>,
    /// Where it is written.
    #[serde(flatten)]
    pub at: S,
    /// On which node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeName>,
}

/// The kinds of trouble, the worst last.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunFailureKind {
    /// Paused between two hosts, at a manual step or at a question of a resume.
    #[serde(rename = "parked")]
    Paused,
    /// The person said no.
    Declined,
    /// A guard refused.
    Refused,
    /// A step failed.
    Failed,
    /// Somebody else holds the maintenance lock.
    Locked,
    /// Ctrl-C.
    Interrupted,
    /// A node could not be reached.
    Unreachable,
    /// It may or may not have happened; also a word that a later version has written.
    #[serde(other)]
    Unknown,
}

impl<S> RunFailure<S> {
    /// Adds a line to its help.
    pub(crate) fn add_help(&mut self, line: String) {
        let lines: Vec<String> = self.help.take().into_iter().chain([line]).collect();
        self.help = Some(lines.join("\n"));
    }
}

impl RunFailureKind {
    const ALL: [RunFailureKind; 8] = [
        RunFailureKind::Paused,
        RunFailureKind::Declined,
        RunFailureKind::Refused,
        RunFailureKind::Failed,
        RunFailureKind::Locked,
        RunFailureKind::Interrupted,
        RunFailureKind::Unreachable,
        RunFailureKind::Unknown,
    ];

    /// The kind of failure that a run with this exit code ended with.
    pub fn of_exit_code(code: u8) -> RunFailureKind {
        let known = RunFailureKind::ALL
            .into_iter()
            .find(|kind| kind.exit_code() == code);
        known.unwrap_or(RunFailureKind::Failed)
    }

    /// Whether it is about a step or its host, and leaves the run free to go on elsewhere.
    pub fn is_of_host(self) -> bool {
        matches!(
            self,
            Self::Failed | Self::Refused | Self::Unreachable | Self::Unknown
        )
    }

    /// Whether the run has stopped although nothing went wrong.
    pub fn is_pause(self) -> bool {
        matches!(self, RunFailureKind::Paused | RunFailureKind::Interrupted)
    }

    /// The kind in one word, as it is stored and as programs read it.
    pub fn key(self) -> &'static str {
        match self {
            RunFailureKind::Paused => PAUSED,
            kind => kind.word(),
        }
    }

    /// The kind in one word, as reports show it.
    pub fn word(self) -> &'static str {
        match self {
            RunFailureKind::Paused => "paused",
            RunFailureKind::Declined => "declined",
            RunFailureKind::Refused => "refused",
            RunFailureKind::Failed => "failed",
            RunFailureKind::Locked => "locked",
            RunFailureKind::Interrupted => "interrupted",
            RunFailureKind::Unreachable => "unreachable",
            RunFailureKind::Unknown => "unknown",
        }
    }

    /// The exit code.
    ///
    /// # Source
    ///
    /// The language reference, "Exit codes": worst first 6, 5, 130, 7, 1, 4, 8, 9.
    pub fn exit_code(self) -> u8 {
        match self {
            RunFailureKind::Paused => 9,
            RunFailureKind::Declined => 8,
            RunFailureKind::Refused => 4,
            RunFailureKind::Failed => 1,
            RunFailureKind::Locked => 7,
            RunFailureKind::Interrupted => 130,
            RunFailureKind::Unreachable => 5,
            RunFailureKind::Unknown => 6,
        }
    }
}

/// The written form of a [`StepResult`].
#[derive(Serialize, Deserialize)]
struct WrittenResult<S> {
    result: ResultWord,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    why: Option<String>,
    #[serde(default = "nothing", skip_serializing_if = "Option::is_none")]
    #[serde(rename = "trouble")]
    failure: Option<RunFailure<S>>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum ResultWord {
    Done,
    Skipped,
    NotReached,
    #[serde(untagged)]
    Failed(RunFailureKind),
}

// A bare `default` would ask for more of `S` than it needs.
fn nothing<T>() -> Option<T> {
    None
}

impl<S> From<StepResult<S>> for WrittenResult<S> {
    fn from(result: StepResult<S>) -> Self {
        let (result, why, failure) = match result {
            StepResult::Done => (ResultWord::Done, None, None),
            StepResult::NotReached => (ResultWord::NotReached, None, None),
            StepResult::Skipped(why) => (ResultWord::Skipped, Some(why), None),
            StepResult::RunFailure(failure) => (ResultWord::Failed(failure.kind), None, Some(failure)),
        };
        WrittenResult { result, why, failure }
    }
}

impl<S: Default> From<WrittenResult<S>> for StepResult<S> {
    fn from(written: WrittenResult<S>) -> Self {
        let of_kind = |kind| RunFailure {
            kind,
            message: String::new(),
            help: None,
            at: S::default(),
            node: None,
        };
        match written.result {
            ResultWord::Done => StepResult::Done,
            ResultWord::NotReached => StepResult::NotReached,
            ResultWord::Skipped => StepResult::Skipped(written.why.unwrap_or_default()),
            ResultWord::Failed(kind) => {
                StepResult::RunFailure(written.failure.unwrap_or_else(|| of_kind(kind)))
            }
        }
    }
}
