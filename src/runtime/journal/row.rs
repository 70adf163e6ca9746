//! One thing that is known of a run.

use std::sync::Arc;
use std::time::Duration;
use std::time::{SystemTime, UNIX_EPOCH};

use super::entry::{Answered, Reply};
use crate::inventory::NodeName;
use crate::transport::{Answer, Decision, Outcome, StepPath, TransportError};

/// The name of the question after a failed step, and two of its answers. They are a part of the journal's format.
pub const WHAT_NOW: &str = "what-now";
/// The question whether to repeat a block that runs once. Its no is as final as a yes.
pub const REPEAT_ONCE: &str = "repeat-once";
pub(crate) const RETRY: &str = "retry";
pub(crate) const SKIP: &str = "skip";

/// The cause of a `finally` that no failure has brought about. It is a part of the journal's format.
pub const BLOCK_ENDED: &str = "the block ended";

/// The last part of the path of the probe that reads a host before work on it. It is a part of the journal's format.
pub(crate) const BEFORE_THE_WORK: &str = "before the work";

/// The last part of the path of the note that says which state a failed host has. It is a part of the journal's format.
pub const HOST_STATE: &str = "its state";

/// The same for the notes that name the hosts which an `on` takes before their turn.
pub(crate) const GOES_FIRST: &str = "goes first";

/// The same for the notes at the end of a run that name the hosts which it has not returned to service.
pub const STAYS_OUT: &str = "stays out";

/// The same for the notes that name the hosts which are taken out when an attempt begins.
pub const TAKEN_OUT_NOTE: &str = "taken out";

/// One thing that is known.
#[derive(Debug, Clone)]
pub(super) struct Row {
    /// Its place in the journal.
    pub order: usize,
    /// When it came, in milliseconds since the run began.
    pub at: u64,
    pub path: StepPath,
    /// The bodies of `on`s on a node that it lies in or is itself, outermost first.
    pub bodies: Arc<[StepPath]>,
    pub what: What,
}

/// What it is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum What {
    Command(Command),
    Answer(Answered),
    /// The body of an `on` on a node begins.
    BodyBegan,
    /// It ended: well or with a tolerated failure, or else not.
    BodyEnded(bool),
    /// What a block owes at its end was begun.
    CleaningUp {
        is_after_failure: bool,
    },
}

/// A command that was sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Command {
    pub node: Option<String>,
    pub command: String,
    pub acts: bool,
    pub is_kept: bool,
    pub fate: Fate,
    /// When it can no longer be running, in seconds since 1970.
    pub may_run_until: u64,
    /// How long it might take.
    pub limit: Duration,
    /// Whether the runbook took it for success; `None`: the run was broken off just before.
    pub is_well: Option<bool>,
    /// Whether a person has left it out.
    pub is_skipped: bool,
}

/// What became of a command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Fate {
    Replied(Reply),
    /// It was sent, and nobody knows what came of it.
    Unsettled,
    /// It was done, as its own probe or a person says; what it printed is not known.
    Settled,
}

impl Command {
    /// Whether it went well.
    pub fn is_success(&self) -> bool {
        let ended_well = matches!(
            self.fate,
            Fate::Settled | Fate::Replied(Reply::Ran { status: 0, .. })
        );
        !self.is_open() && self.is_well.unwrap_or(ended_well)
    }

    /// Whether nobody knows whether it was done.
    pub fn is_open(&self) -> bool {
        self.acts && matches!(self.fate, Fate::Unsettled | Fate::Replied(Reply::Unknown { .. }))
    }
}

/// Which command: where in the runbook, on which node, and its text.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct OperationKey {
    pub path: StepPath,
    pub node: Option<String>,
    pub words: String,
}

impl OperationKey {
    pub fn of(path: &StepPath, node: Option<&NodeName>, words: &str) -> OperationKey {
        OperationKey {
            path: path.clone(),
            node: node.map(ToString::to_string),
            words: words.to_owned(),
        }
    }
}

impl Row {
    /// Whether it is the state with which a host is compared. It survives a block that starts over, since the host may
    /// be broken by then.
    pub fn is_baseline(&self) -> bool {
        matches!(&self.what, What::Command(it) if it.is_kept)
            && self.path.parts().last() == Some(BEFORE_THE_WORK)
    }

    /// Whether the same is known at the same place.
    pub fn is_same(&self, other: &Row) -> bool {
        (self.order, self.at) == (other.order, other.at) && self.path == other.path && self.what == other.what
    }

    /// When it came, since the run began.
    pub fn time(&self) -> Duration {
        Duration::from_millis(self.at)
    }

    /// On which node.
    pub fn node(&self) -> Option<&String> {
        match &self.what {
            What::Command(command) => command.node.as_ref(),
            What::Answer(answered) => answered.node.as_ref(),
            _ => None,
        }
    }

    /// The text of the command, or the name of the question.
    pub fn words(&self) -> &str {
        match &self.what {
            What::Command(command) => &command.command,
            What::Answer(answered) => &answered.name,
            _ => "",
        }
    }

    /// Which command or question it is.
    pub fn key(&self) -> OperationKey {
        OperationKey {
            path: self.path.clone(),
            node: self.node().cloned(),
            words: self.words().to_owned(),
        }
    }

    /// Whether it must not be passed over: an act, or what a person has done. A probe changes nothing.
    pub fn is_weighty(&self) -> bool {
        match &self.what {
            What::Command(command) => command.acts && !command.is_skipped,
            What::Answer(answered) => answered.is_manual_step,
            _ => false,
        }
    }

    /// Whether it is a change that has reached its host, or that a person was asked to make.
    pub fn may_have_changed(&self) -> bool {
        let is_unsent = matches!(&self.what, What::Command(it) if matches!(it.fate, Fate::Replied(Reply::Unreachable(_))));
        self.is_weighty() && !is_unsent
    }

    /// Whether it is the reply to a command or a question.
    pub fn is_answer(&self) -> bool {
        matches!(self.what, What::Command(_) | What::Answer(_))
    }

    /// Whether nobody knows whether it was done.
    pub fn is_unsettled(&self) -> bool {
        matches!(&self.what, What::Command(command) if command.fate == Fate::Unsettled)
    }

    /// Whether it is never measured or asked again, whatever else has changed.
    pub fn is_kept(&self) -> bool {
        match &self.what {
            What::Command(command) => command.acts || command.is_kept,
            _ => true,
        }
    }

    /// What came of a command.
    pub fn reply(&self) -> Option<Result<Outcome, TransportError>> {
        match &self.what {
            What::Command(command) => Some(reply_of(command)),
            _ => None,
        }
    }

    /// What a person has decided about a failed step.
    pub fn decision(&self) -> Option<Decision> {
        match &self.what {
            What::Answer(answered) if answered.answer == SKIP => Some(Decision::Skip),
            What::Answer(_) => Some(Decision::Retry),
            _ => None,
        }
    }

    /// What a person has answered.
    pub fn answer(&self) -> Option<Answer> {
        match &self.what {
            What::Answer(answered) => Some(read_answer(answered)),
            _ => None,
        }
    }
}

impl What {
    /// Whether something is changed by it.
    pub fn is_change(&self) -> bool {
        match self {
            What::Command(command) => command.acts && !command.is_skipped,
            What::Answer(answered) => answered.is_manual_step,
            What::CleaningUp { .. } => true,
            What::BodyBegan | What::BodyEnded(_) => false,
        }
    }
}

fn reply_of(command: &Command) -> Result<Outcome, TransportError> {
    let node = || command.node.as_deref().unwrap_or("the local machine").to_owned();
    match &command.fate {
        Fate::Unsettled => Err(TransportError::Unsettled {
            node: node(),
            may_run: may_run(command),
        }),
        Fate::Settled => Err(TransportError::Settled),
        Fate::Replied(Reply::Ran {
            status,
            output,
            errors,
            is_cut,
        }) => Ok(Outcome {
            is_cut: *is_cut,
            ..Outcome::of(*status, output.clone(), errors.clone())
        }),
        Fate::Replied(Reply::Unreachable(why)) => Err(TransportError::Unreachable {
            node: node(),
            why: why.clone(),
        }),
        Fate::Replied(Reply::Unknown { why, is_late }) => Err(TransportError::Unknown {
            node: node(),
            why: why.clone(),
            is_late: *is_late,
        }),
    }
}

/// How long a command may still be running.
pub(super) fn may_run(command: &Command) -> Duration {
    // A clock that was set back makes it no longer.
    Duration::from_secs(command.may_run_until.saturating_sub(seconds_now())).min(command.limit)
}

fn read_answer(answered: &Answered) -> Answer {
    match answered.answer.as_str() {
        "yes" => Answer::Yes,
        "no" => Answer::No,
        "later" => Answer::Later,
        "could_not" => Answer::CouldNot(answered.why.clone().unwrap_or_default()),
        _ => Answer::Nobody,
    }
}

/// The time now, in seconds since 1970.
pub(super) fn seconds_now() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    since.map_or(0, |since| since.as_secs())
}
