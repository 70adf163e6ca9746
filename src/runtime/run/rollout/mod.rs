//! Takes the hosts of an `on` in turn: their order, how many work at once, and where a run pauses.

pub(super) mod admission;
mod canary;
mod fan_out;
mod node_body;
pub(super) mod node_order;
pub(super) mod pace;
mod pausing;
mod scheduler;
mod unchanged;

use std::cell::RefCell;
use std::rc::Rc;

use crate::diagnostic::Spanned;
use crate::inventory::NodeSet;
use crate::transport::StepPath;

/// Where a host's block stands in its rollout.
#[derive(Debug, Clone, Default)]
pub(super) struct Turn {
    /// Hosts that count as silent without a probe. They are at work, and a probe would often wait out its time limit.
    pub at_work: NodeSet,
    /// Whether `as budgets allow` has counted this host as away already, and nothing else takes hosts down meanwhile.
    pub is_admitted: bool,
    /// Whether the run may pause before the hosts of the current `on`.
    is_rollout: bool,
    /// Whether the current `on` has no other host.
    pub is_only_host: bool,
    /// Whether a host with the same services has stayed up after this block.
    pub is_follower: bool,
    /// Whether a dry run has shown that the block changes nothing on this host.
    pub is_unchanged: bool,
    /// Whether its block does more than change files. It is set only where a verb may ask for it.
    pub activates: bool,
    /// The innermost block in which the runbook changes something on a host.
    pub changing_body: Option<StepPath>,
    /// Where the commands stand during which the current block watches its host.
    pub watched: Rc<[crate::diagnostic::Span]>,
    /// The facts of `last`, if the journal has chosen this host and they were not measured since.
    pub stale_order: Option<Rc<RefCell<Vec<Spanned<String>>>>>,
}
