//! What the gate remembers. Others may read the tokens, but only the gate changes them.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::crash_watch::watched::WatchedUnits;
use super::tokens::Tokens;
use crate::inventory::NodeName;
use crate::library::HostState;
use crate::value::CommandLine;

#[derive(Debug, Clone, Default)]
pub(in crate::run) struct GateState {
    pub(super) tokens: Tokens,
    pub(super) watched: WatchedUnits,
    /// The hosts that have yet to pass their comparison.
    pub(super) baselines: BTreeMap<NodeName, Baseline>,
    /// The commands that have disabled or enabled units. What a runbook has disabled must stay down after a later reboot.
    pub(super) enablings: Rc<BTreeMap<NodeName, Vec<CommandLine>>>,
}

/// A host before the work on it, and what has happened there since.
#[derive(Debug, Clone, Default)]
pub(in crate::run) struct Baseline {
    /// `None` if the host did not answer.
    pub state: Option<Rc<HostState>>,
    pub as_root: bool,
    /// The runbook's changes, which may have ended services on purpose.
    pub commands: Vec<CommandLine>,
    /// Whether the run has logged in since the last change, as it does after a reboot.
    pub has_new_login: bool,
    pub is_unwell: bool,
}

impl GateState {
    pub fn tokens(&self) -> &Tokens {
        &self.tokens
    }

    /// Remembers a change for the comparison. `is_upgrade`: it is one of `packages`, which ends nothing on purpose.
    pub fn note_change(&mut self, node: &NodeName, command: &CommandLine, is_upgrade: bool) {
        let mut words = command.as_str().split_whitespace();
        if !is_upgrade && words.any(|it| ["disable", "enable", "mask"].contains(&it)) {
            Rc::make_mut(&mut self.enablings)
                .entry(node.clone())
                .or_default()
                .push(command.clone());
        }
        if let Some(baseline) = self.baselines.get_mut(node) {
            baseline.has_new_login = false;
            if !is_upgrade && command.as_str() != "reboot" {
                baseline.commands.push(command.clone());
            }
        }
    }
}
