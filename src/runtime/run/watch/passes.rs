//! The trials that hosts have passed. Each kind of canary asks whether a similar host has passed, and defines "similar".

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::inventory::NodeName;
use crate::plan::StepId;
use crate::transport::StepPath;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::run) enum Trial {
    /// It has finished the block of the `on` with this path.
    Block(StepPath),
    /// It has also shown that the commands of that block are safe.
    SafeBlock(StepPath),
    /// What the block of this `on` has restarted has stayed up.
    StayingUp(StepId),
    /// It has taken a new login after the block of this `on`.
    Login(StepId),
    /// It has run a watched command since the outermost `on` began, and was read afterwards.
    Commands,
    /// Since then, too: the `watch` of the declared service with this module.
    Watch(String),
    /// The same after a resume in the middle of its block. Somebody may have rolled the host back by hand meanwhile, so this
    /// proves nothing about the others.
    OwnWatch(String),
}

impl Trial {
    pub fn is_watch(&self) -> bool {
        matches!(self, Trial::Watch(_) | Trial::OwnWatch(_))
    }
}

/// Kept by trial, so that a question does not walk through the hosts that have passed nothing.
#[derive(Debug, Clone, Default)]
pub(in crate::run) struct Passes(Rc<BTreeMap<Trial, BTreeSet<NodeName>>>);

impl Passes {
    pub fn add(&mut self, trial: Trial, node: &NodeName) {
        Rc::make_mut(&mut self.0)
            .entry(trial)
            .or_default()
            .insert(node.clone());
    }

    /// Has a host like this one passed that?
    pub fn by_any(&self, trial: &Trial, is_alike: impl FnMut(&NodeName) -> bool) -> bool {
        self.0.get(trial).is_some_and(|hosts| hosts.iter().any(is_alike))
    }

    pub fn by(&self, trial: &Trial, node: &NodeName) -> bool {
        self.0.get(trial).is_some_and(|hosts| hosts.contains(node))
    }

    pub fn forget(&mut self, is_void: impl Fn(&Trial) -> bool) {
        if self.0.keys().any(&is_void) {
            Rc::make_mut(&mut self.0).retain(|trial, _| !is_void(trial));
        }
    }

    /// A host that has passed a `watch` has not passed it for a later change.
    pub fn forget_watches_of(&mut self, node: &NodeName) {
        let is_own = |trial: &Trial, hosts: &BTreeSet<NodeName>| trial.is_watch() && hosts.contains(node);
        if self.0.iter().any(|(trial, hosts)| is_own(trial, hosts)) {
            Rc::make_mut(&mut self.0).retain(|trial, hosts| !is_own(trial, hosts));
        }
    }
}
