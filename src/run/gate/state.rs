//! What the gate remembers. Others may read the tokens, but only the gate changes them.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::crash_watch::watched::WatchedUnits;
use super::tokens::Tokens;
use crate::inventory::NodeName;
use crate::journal::StepPlace;
use crate::library::HostState;
use crate::plan::ServiceTarget;
use crate::value::CommandLine;

#[derive(Debug, Clone, Default)]
pub(in crate::run) struct GateState {
    pub(super) tokens: Tokens,
    pub(super) watched: WatchedUnits,
    pub(super) hosts: WatchedHosts,
    /// The services whose members a simulation does not know.
    pub(super) assumed: Rc<BTreeSet<String>>,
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
    /// A reading since the last change. The comparison begins with it.
    pub unused: Option<Rc<HostState>>,
    pub is_unwell: bool,
    /// Whether the units of modules are left to their own waits. Their ports may depend on who leads.
    pub spares_modules: bool,
    /// Whether another host has stayed up after the block. Then the watch for crashes follows a new unit, and nothing waits for it.
    pub is_follower: bool,
    /// The services of modules in which the host was up before its block.
    pub members: Vec<ServiceTarget>,
}

/// What `host_watch` has learned.
#[derive(Debug, Clone, Default)]
pub(super) struct WatchedHosts {
    /// The watched commands, as they are written, of the blocks that have restarted or ended something.
    pub restarts: Rc<BTreeSet<String>>,
    /// Those that have left something down for a later statement.
    pub stops: Rc<BTreeSet<String>>,
    /// The units that commands have ended on simulated hosts, which cannot be read.
    pub interrupted: BTreeMap<NodeName, BTreeSet<String>>,
    /// The hosts that have yet to be compared.
    pub pending: BTreeMap<NodeName, Disturbance>,
    /// Those that have got a flaw, each as it was before.
    pub flawed: BTreeMap<NodeName, Baseline>,
    /// Since the outermost `on` began: the hosts that have run a watched command.
    pub tried: Rc<BTreeSet<NodeName>>,
    /// Since then, too: the hosts on which a declared service did not work before their blocks.
    pub failing: Rc<BTreeSet<NodeName>>,
    /// Those whose blocks have changed nothing.
    pub unchanged: Rc<BTreeSet<NodeName>>,
    /// And the host that has passed the `watch` of each declared service.
    pub first_returns: BTreeMap<String, NodeName>,
}

#[derive(Debug, Clone)]
pub(super) struct Disturbance {
    pub baseline: Baseline,
    /// The watched commands since that reading, unless a second one has shown them to be harmless.
    pub commands: Vec<String>,
    /// Whether the reading is for one command, since the rest of its block may leave the host different on purpose.
    pub is_for_one_command: bool,
    pub place: StepPlace,
    /// Whether the block of its host has ended.
    pub is_left: bool,
}

impl GateState {
    pub fn tokens(&self) -> &Tokens {
        &self.tokens
    }

    /// The hosts that have yet to pass a comparison, each as it was before.
    pub fn uncompared(&self) -> BTreeMap<NodeName, Baseline> {
        let disturbed = self
            .hosts
            .pending
            .iter()
            .filter(|(_, it)| !it.commands.is_empty());
        let disturbed = disturbed.map(|(node, it)| (node, &it.baseline));
        let all = disturbed.chain(&self.baselines).chain(&self.hosts.flawed);
        all.map(|(node, it)| (node.clone(), it.clone())).collect()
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
        let disturbed = self.hosts.pending.get_mut(node).map(|it| &mut it.baseline);
        for baseline in self.baselines.get_mut(node).into_iter().chain(disturbed) {
            (baseline.has_new_login, baseline.unused) = (false, None);
            if !is_upgrade && command.as_str() != "reboot" {
                baseline.commands.push(command.clone());
            }
        }
    }
}
