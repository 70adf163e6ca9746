use std::rc::Rc;
use std::time::Duration;

use super::evaluation_cache::EvaluationCache;
use super::step_cache::StepCache;
use crate::evaluate::Memo;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::RunFailure;
use crate::transport::StopRequest;

/// How a plan is carried out.
#[derive(Debug, Clone, Default)]
pub struct RunOptions {
    /// Only these nodes are acted on (`--limit`).
    pub limit: Option<NodeSet>,
    /// How many nodes at once at most in parallel (`--fanout`); 0 is 32.
    pub fan_out: usize,
    /// Guards, findings and budgets that are overridden, each with a reason.
    pub overrides: Vec<Override>,
    /// The reasons of `--without`. The plan's inventory has its nodes.
    pub without: Vec<Without>,
    /// Each act is asked for first (`--step`).
    pub step: bool,
    /// How long an act may take that does not say itself (`--timeout`); otherwise 5 minutes.
    pub timeout: Option<Duration>,
    /// Acts are held back.
    pub dry_run: bool,
    /// The person is asked what becomes of a step that failed.
    pub asks_on_failure: bool,
    /// What was measured for a refusal is kept, for somebody who asks why.
    pub keeps_evidence: bool,
    /// What facts have come to before, where several runs of one plan share that.
    pub memo: Option<Rc<Memo>>,
    /// The results of guards and other evaluations, where several runs of one plan share them.
    pub evaluation_cache: Option<Rc<EvaluationCache>>,
    /// Steps that need not be gone over, where several runs of one plan begin alike; only of use
    /// where they are written down.
    pub step_cache: Option<Rc<StepCache>>,
    /// Nodes that are the machine on which quorate itself runs: what takes one down is refused before anything is begun.
    pub own_nodes: NodeSet,
    /// What is asked from outside: to end after the nodes in hand (Ctrl-C).
    pub stop_requested: Rc<StopRequest>,
}

/// `--override NAME[@NODE]="why"`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Override {
    /// A guard, a finding's code, or `may-lose:SERVICE`.
    pub name: String,
    /// On this node only.
    pub node: Option<NodeName>,
    /// The typed reason.
    pub why: String,
}

/// `--without NODE="why"`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Without {
    /// The node that the run does not contact.
    pub node: NodeName,
    /// The typed reason.
    pub why: String,
}

impl Without {
    /// As the journal keeps it.
    pub fn stored(&self) -> (String, String) {
        (self.node.to_string(), self.why.clone())
    }
}

/// How a run ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ending {
    /// The exit code.
    pub exit_code: u8,
    /// What went wrong worst, if anything.
    pub failure: Option<RunFailure>,
}
