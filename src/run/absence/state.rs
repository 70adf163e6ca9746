//! What a run remembers about hosts that are out, beside their records.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;

use crate::inventory::{NodeName, NodeSet};
use crate::plan::ServiceTarget;
use crate::run::gate::Baseline;

#[derive(Default)]
pub(in crate::run) struct OutState {
    pub(super) hosts: RefCell<BTreeMap<NodeName, HostWork>>,
    pub(super) job: OnceCell<String>,
    /// The hosts that the journal has left in the middle of a take-out.
    pub(super) replayed: RefCell<NodeSet>,
    pub(super) has_warned: Cell<bool>,
    /// Of the hosts that other runs have left out: those whose blocks have begun and not ended well, those whose
    /// blocks have, and those whose override is recorded.
    pub(super) at_work: RefCell<NodeSet>,
    pub(super) finished: RefCell<NodeSet>,
    pub(super) overridden: RefCell<NodeSet>,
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
    /// The units and services that must be seen working again.
    pub(super) units: Vec<String>,
    pub(super) members: Vec<ServiceTarget>,
}
