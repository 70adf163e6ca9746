//! What a run remembers about hosts that are out, beside their records.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};

use crate::inventory::{NodeName, NodeSet};
use crate::plan::ServiceTarget;
use crate::run::watch::Baseline;

#[derive(Default)]
pub(in crate::run) struct OutState {
    pub(super) hosts: RefCell<BTreeMap<NodeName, HostWork>>,
    /// The outermost blocks that change hosts, in their order.
    pub(super) rollouts: RefCell<Vec<Rollout>>,
    /// The fingerprints of the blocks that have run once for all hosts.
    pub(super) finished_once: RefCell<BTreeSet<String>>,
    /// The members that were down at the last count, for each service that shares a load.
    pub(super) down: RefCell<BTreeMap<String, NodeSet>>,
    /// The hosts that have kept the run from going on.
    pub(super) in_the_way: RefCell<NodeSet>,
    /// The hosts that the journal has left in the middle of a take-out.
    pub(super) replayed: RefCell<NodeSet>,
    pub(super) has_warned: Cell<bool>,
    /// Of the hosts that other runs have left out: those whose blocks have begun and not ended well, those whose
    /// blocks have, and those whose override is recorded.
    pub(super) at_work: RefCell<NodeSet>,
    pub(super) finished: RefCell<NodeSet>,
    pub(super) overridden: RefCell<NodeSet>,
}

/// An outermost `on` that changes hosts.
pub(super) struct Rollout {
    /// The hosts that it names, and those of them that the limit selects.
    pub(super) all: NodeSet,
    pub(super) selected: NodeSet,
    /// Whether it takes only the hosts that need it, so that one which cannot be asked is not among `all`.
    pub(super) is_measured: bool,
    pub(super) done: NodeSet,
    /// Whether a host in service has got a change.
    pub(super) has_changed: bool,
}

/// What this attempt has seen of a host.
#[derive(Default, Clone)]
pub(super) struct HostWork {
    /// The host before its last comparison. A unit may still crash after that has passed.
    pub(super) passed: Option<Baseline>,
    /// The verbs whose blocks this run has added to the record of another.
    pub(super) added: Vec<String>,
    /// What has gone wrong there, whatever a later look shows.
    pub(super) fault: Option<String>,
    /// Whether something that serves clients there has failed after its change.
    pub(super) fails_clients: bool,
    /// The units and services that must be seen working again.
    pub(super) units: Vec<String>,
    pub(super) members: Vec<ServiceTarget>,
    /// The keys of those that a block's check is looking at, while no record names them.
    pub(super) checked: Vec<String>,
    /// Whether the host has its record only because of that check.
    pub(super) has_record_of_check: bool,
}
