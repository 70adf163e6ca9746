use std::collections::BTreeMap;
use std::time::Duration;

use crate::inventory::{NodeName, NodeSet};
use crate::plan::Plan;

/// How a plan is expanded.
#[derive(Debug, Clone, Default)]
pub struct Expansion {
    /// The runbook's file, as it was given.
    pub file: String,
    /// Where the inventory comes from, in words.
    pub inventory: String,
    /// The description of the runbook, in lines.
    pub about: Vec<String>,
    /// Loops instead of a copy for each node.
    pub fold: bool,
    /// Only these nodes are acted on.
    pub limit: Option<NodeSet>,
    /// How many nodes at once at most; 0 is 32.
    pub fan_out: usize,
    /// The time limit of commands that have none of their own.
    pub timeout: Option<Duration>,
    /// Guards, findings and budgets that are overridden: the name, on which node only, and why.
    pub overrides: Vec<(String, Option<NodeName>, String)>,
    /// The parameters as they were given, as text.
    pub given: BTreeMap<String, String>,
    /// The configuration file of `ssh`, instead of the inventory's.
    pub ssh_config: Option<String>,
    /// Why the script takes no maintenance lock.
    pub without_lock: Option<String>,
}

/// Whether a script takes the maintenance lock: on a real cluster, before its first change.
pub(crate) fn takes_lock(plan: &Plan, options: &Expansion) -> bool {
    !plan.inventory.is_simulated && plan.acting().is_some() && options.without_lock.is_none()
}
