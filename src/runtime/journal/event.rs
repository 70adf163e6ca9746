use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::written::{counted, folded, milliseconds};
use super::{CaughtBy, Debt, FanOut, RunFailure, ShownTable, StepResult};
use crate::diagnostic::Span;
use crate::inventory::{NodeName, NodeSet};
use crate::plan::StepId;
use crate::transport::StepPath;

/// How long a service of the inventory may refuse connections after a change before that is worth a line.
pub const QUIET_WAIT: Duration = Duration::from_secs(10);

/// Something that happened, and when.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Event {
    /// Time since the run began.
    pub at: Duration,
    /// What.
    pub what: EventKind,
}

impl Event {
    /// The same without what hosts printed, for those who keep many.
    pub fn without_output(&self) -> Event {
        let mut event = self.clone();
        if let EventKind::StepEnded { output, errors, .. } = &mut event.what {
            output.clear();
            errors.clear();
        }
        event
    }
}

/// Which step, where it is written, and on which node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepPlace<S = Span> {
    /// The step's number.
    #[serde(default = "no_step", skip_serializing_if = "is_no_step")]
    pub step: StepId,
    /// Where it is written.
    #[serde(flatten)]
    pub span: S,
    /// The node in hand; `None` outside `on`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeName>,
    /// Which statement of the run it is.
    #[serde(default, skip_serializing_if = "StepPath::is_empty")]
    pub path: StepPath,
}

impl<S> EventKind<S> {
    /// The step of an event that comes of the runbook's text alone, without a command or an answer.
    pub(super) fn told_by(&self) -> Option<&StepPlace<S>> {
        match self {
            EventKind::Note { place, .. }
            | EventKind::Shown { place, .. }
            | EventKind::Outage { place, .. }
            | EventKind::LeftStopped { place, .. } => Some(place),
            _ => None,
        }
    }
}

impl StepPlace {
    /// The place of what belongs to a node, and to no step.
    pub fn of_node(node: NodeName) -> StepPlace {
        StepPlace {
            step: NO_STEP,
            span: Span::default(),
            node: Some(node),
            path: StepPath::default(),
        }
    }
}

/// The answer that journals have for a question that nobody answered; its words are frozen.
pub const NOBODY: &str = "nobody was there";

/// What a dry run calls its table of the hosts that go as budgets allow.
pub const ORDER_OF_HOSTS: &str = "order of hosts";

/// The number of what belongs to no step.
pub const NO_STEP: StepId = StepId(u32::MAX);

fn no_step() -> StepId {
    NO_STEP
}

// `serde` passes a reference.
fn is_no_step(step: &StepId) -> bool {
    *step == NO_STEP
}

/// What happened.
///
/// A run points into the texts that it has at hand, by a [`Span`]. The journal and the JSON output name file,
/// line and column instead, by a [`WrittenSpan`](super::WrittenSpan). Their form is frozen: a new field needs a
/// default, and journals of old runs must load.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(
    tag = "event",
    rename_all = "snake_case",
    bound(
        serialize = "S: Clone + Serialize",
        deserialize = "S: Default + Deserialize<'de>"
    )
)]
pub enum EventKind<S = Span> {
    /// The run begins.
    RunStarted {
        /// The cluster's name.
        cluster: String,
        /// Whether it is the simulated one.
        simulated: bool,
        /// Whether acts are held back.
        dry_run: bool,
        /// The runbook's name.
        runbook: String,
        /// How many steps there are.
        steps: u32,
    },
    /// An `on` begins: these nodes, taken in this way.
    NodesChosen {
        /// The `on`.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// All its nodes.
        #[serde(flatten, with = "counted")]
        nodes: NodeSet,
        /// How they are taken.
        mode: FanOut,
        /// Nodes that `--limit` left out.
        #[serde(with = "folded")]
        left_out: NodeSet,
    },
    /// A node of an `on` is taken in hand.
    NodeStarted {
        /// The `on`.
        step: StepId,
        /// The node.
        node: NodeName,
        /// The body on this node.
        #[serde(default)]
        path: StepPath,
    },
    /// A node of an `on` is through.
    NodeEnded {
        /// The `on`.
        step: StepId,
        /// The node.
        node: NodeName,
        /// The body on this node.
        #[serde(default)]
        path: StepPath,
        /// Whether the block has changed anything. Only a runbook with `copy`, `template` or `install` tells.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        changed: Option<bool>,
        /// How.
        #[serde(flatten)]
        result: StepResult<S>,
    },
    /// An act or probe step begins.
    StepStarted {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// The step in words: `stop pstorage-mdsd`.
        what: String,
        /// The plain command, if it is one.
        command: Option<String>,
    },
    /// It ended.
    StepEnded {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// The step in words.
        what: String,
        /// How.
        #[serde(flatten)]
        result: StepResult<S>,
        /// The exit status of its command, if it has one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        status: Option<i32>,
        /// What it printed.
        output: String,
        /// What it wrote to standard error.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        errors: String,
        /// How long it took.
        #[serde(rename = "took_ms", with = "milliseconds")]
        took: Duration,
    },
    /// An act was held back by a dry run.
    HeldBack {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// The step in words.
        what: String,
        /// The plain command; values it cannot know stand as `<unknown>`.
        command: Option<String>,
    },
    /// A service was passed over on this node, or nothing had to be done.
    PassedOver {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// The service and the action.
        what: String,
        /// Why: not of its group, already stopped, not installed.
        why: String,
    },
    /// A guard or condition was asked.
    Asked {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// The guard in words.
        what: String,
        /// Whether it holds; `None`: it cannot be measured.
        holds: Option<bool>,
        /// The measured reason.
        reason: String,
        /// Whether a dry run only shows it, since acts before it were held back.
        shown_only: bool,
    },
    /// A guard that refused was overridden.
    Overridden {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// The guard, finding or `may-lose:SERVICE`.
        what: String,
        /// What it had said.
        reason: String,
        /// The typed reason.
        why: String,
    },
    /// A wait goes on.
    Waiting {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// What is waited for.
        what: String,
        /// What was measured last.
        reason: String,
        /// Whether it holds, and only has to go on doing so for a while.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_holding: bool,
        /// How long it has waited.
        #[serde(rename = "waited_ms", with = "milliseconds")]
        waited: Duration,
        /// How long it may.
        #[serde(rename = "limit_ms", with = "milliseconds")]
        limit: Duration,
    },
    /// A wait is over.
    Waited {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// What was waited for.
        what: String,
        /// Whether it came.
        came: bool,
        /// What was measured last.
        reason: String,
        /// How long it waited.
        #[serde(rename = "waited_ms", with = "milliseconds")]
        waited: Duration,
    },
    /// A token was taken: the role has one member less.
    TokenTaken {
        /// The service.
        service: String,
        /// The member.
        node: NodeName,
        /// The sum: `2 of 5 members away; 2 may be`.
        sum: String,
    },
    /// A token was given back.
    TokenReturned {
        /// The service.
        service: String,
        /// The member.
        node: NodeName,
    },
    /// A group changed: what to write into the inventory.
    GroupChanged {
        /// The group.
        group: String,
        /// The node.
        node: NodeName,
        /// Whether it joined.
        joined: bool,
        /// The group as it is now.
        #[serde(with = "folded")]
        now: NodeSet,
    },
    /// A person was asked.
    Answered {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// The question's name.
        name: String,
        /// What was asked, or was to be done.
        text: String,
        /// `yes`, `no`, `later`, or [`NOBODY`].
        answer: String,
        /// The option that gave the answer, and what the answer counts as: for the report of the run itself.
        #[serde(skip)]
        given: Option<String>,
    },
    /// An outage begins or ends.
    Outage {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// Why.
        why: String,
        /// Whether it begins.
        opens: bool,
    },
    /// A service is left stopped on purpose.
    LeftStopped {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// The service.
        service: String,
        /// Why.
        why: String,
    },
    /// `note`.
    Note {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// The text.
        text: String,
    },
    /// `show`.
    Shown {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// What, as written.
        what: String,
        /// The value as it prints; a table is several lines.
        value: String,
        /// Its cells, if it is a table.
        #[serde(flatten)]
        table: Option<ShownTable>,
    },
    /// A value was measured and named.
    Named {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// The name.
        name: String,
        /// The value as it prints.
        value: String,
    },
    /// `undo` or `finally` begins, and why.
    CleaningUp {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// `undo` or `finally`.
        what: String,
        /// Why: what failed, or that the block ended.
        why: String,
    },
    /// A failure was caught by `try` or `retry`, or tolerated.
    Caught {
        /// Which step caught it.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// How.
        by: CaughtBy,
        /// What.
        #[serde(rename = "trouble")]
        failure: RunFailure<S>,
    },
    /// A `for` turn, an attempt or a branch begins.
    Branch {
        /// Which.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// In words: `else`, `svc = vz`, `attempt 2 of 3`.
        what: String,
    },
    /// The run has something to put right before it ends, or that is put right. It has no written form of its
    /// own, see [`Record`](super::Record).
    #[serde(skip)]
    Owes {
        /// The `undo` or `finally`; of a service or a reboot only the node is known.
        #[serde(flatten)]
        place: StepPlace<S>,
        /// What.
        debt: Debt,
        /// Whether it is put right, or nobody wants it any more.
        is_settled: bool,
    },
    /// The run is over.
    RunEnded {
        /// What went wrong worst, if anything.
        #[serde(rename = "trouble")]
        failure: Option<RunFailure<S>>,
        /// The exit code.
        exit_code: u8,
    },
}
