//! The services that a run has stopped and not started again.

mod tracking;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::execution_context::ExecutionContext;
use crate::diagnostic::Span;
use crate::inventory::NodeName;
use crate::plan::ServiceTarget;
use crate::syntax::ServiceAction;

/// What lets a run end with services stopped: the code of the finding that a script does so.
pub const LEFT_STOPPED: &str = "check::left_stopped";

/// A service that a run has stopped.
#[derive(Debug, Clone)]
pub struct StoppedService {
    /// Its name, and after it which instances.
    pub name: String,
    /// Where.
    pub node: NodeName,
    /// Whether it is certainly stopped. After a failed stop or restart, or a reboot, it only may be.
    pub is_sure: bool,
    /// Whether that was a restart.
    is_restart: bool,
    pub(super) target: ServiceTarget,
    /// Where in the script.
    at: Span,
    /// Whether that is in a block `as root`.
    pub(super) as_root: bool,
    /// Whether somebody has said that it may stay so.
    pub(super) is_meant: bool,
    pub(super) is_in_outage: bool,
    /// Its place in the order in which they were stopped.
    number: usize,
}

impl PartialEq for StoppedService {
    fn eq(&self, other: &StoppedService) -> bool {
        (&self.name, &self.node, self.number) == (&other.name, &other.node, other.number)
    }
}

impl Eq for StoppedService {}

/// Services that a run has stopped and not started again, by the node and by `module.name` with the instances.
#[derive(Debug, Clone, Default)]
pub(super) struct Stopped {
    all: Rc<BTreeMap<(NodeName, String), StoppedService>>,
    count: usize,
    /// Those that were stopped when this run began with them and that it has started: one that it stops again
    /// is as it was found.
    found: Rc<BTreeSet<(NodeName, String)>>,
}

impl Stopped {
    /// In the order in which they were stopped.
    pub fn in_order(&self) -> Vec<StoppedService> {
        let mut all: Vec<StoppedService> = self.all.values().cloned().collect();
        all.sort_by_key(|one| one.number);
        all
    }

    /// Whether all of a service on a node, by `module.name`, is surely stopped.
    pub fn has_all_of(&self, service: &str, node: &NodeName) -> bool {
        let is_it =
            |one: &StoppedService| one.is_sure && one.target.names_all() && one.target.key() == service;
        self.all.values().any(|one| one.node == *node && is_it(one))
    }

    /// Whether this run has stopped any instance of a service on a node.
    pub fn has_any_of(&self, target: &ServiceTarget, node: &NodeName) -> bool {
        self.all
            .values()
            .any(|one| one.node == *node && !one.is_meant && one.target.is_same_service(target))
    }

    /// The same, but not after a command that has failed, or a reboot.
    pub fn surely_has_any_of(&self, target: &ServiceTarget, node: &NodeName) -> bool {
        let mut here = self.all.values().filter(|one| one.node == *node);
        here.any(|one| one.is_sure && !one.is_meant && one.target.is_same_service(target))
    }

    /// Whether this run has found a service stopped, and has started it.
    pub fn was_found(&self, target: &ServiceTarget, node: &NodeName) -> bool {
        self.found.contains(&(node.clone(), target.full_key()))
    }

    /// Whether this run has stopped exactly this service, or one of these instances.
    pub fn has(&self, target: &ServiceTarget, node: &NodeName) -> bool {
        let mut instances = target.one_by_one().into_iter();
        instances.any(|one| self.all.contains_key(&(node.clone(), one.full_key())))
    }

    /// Adds a stopped service, unless the run had found it stopped. Returns whether it was added.
    fn add(
        &mut self,
        target: &ServiceTarget,
        node: &NodeName,
        (context, by): (&ExecutionContext, ServiceAction),
        is_sure: bool,
    ) -> bool {
        let key = (node.clone(), target.full_key());
        if self.found.contains(&key) {
            return false;
        }
        self.count += 1;
        let one = StoppedService {
            name: target.name(),
            node: node.clone(),
            is_sure,
            is_restart: by == ServiceAction::Restart,
            target: target.clone(),
            at: context.span,
            as_root: context.as_root,
            is_meant: false,
            is_in_outage: context.outage.is_some(),
            number: self.count,
        };
        Rc::make_mut(&mut self.all).insert(key, one);
        true
    }

    /// Remembers a service that this run has started but not stopped: the run found it stopped.
    fn note_found(&mut self, target: &ServiceTarget, node: &NodeName) {
        let key = (node.clone(), target.full_key());
        if !self.all.contains_key(&key) {
            Rc::make_mut(&mut self.found).insert(key);
        }
    }

    /// Marks the stopped services of a node as uncertain. Returns those that must run again.
    fn doubt(&mut self, node: &NodeName) -> Vec<StoppedService> {
        let on_node = Rc::make_mut(&mut self.all).range_mut((node.clone(), String::new())..);
        let on_node = on_node.take_while(|((at, _), _)| at == node);
        let doubted = on_node.filter(|(_, one)| !one.is_meant).map(|(_, one)| {
            one.is_sure = false;
            one.clone()
        });
        let mut doubted: Vec<StoppedService> = doubted.collect();
        doubted.sort_by_key(|one| one.number);
        doubted
    }

    /// Takes out those that are this service, or any of its kind on the node where no instance is named.
    fn take(&mut self, target: &ServiceTarget, node: &NodeName) -> Vec<StoppedService> {
        if self.all.is_empty() {
            return Vec::new();
        }
        let on_node = self
            .all
            .range((node.clone(), String::new())..)
            .take_while(|((at, _), _)| at == node);
        let one_by_one = target.one_by_one();
        let is_it = |key: &str, stopped: &StoppedService| match target.names_all() {
            true => stopped.target.is_same_service(target),
            false => one_by_one.iter().any(|one| one.full_key() == key),
        };
        let found: Vec<(NodeName, String)> = on_node
            .filter(|((_, key), stopped)| is_it(key, stopped))
            .map(|(key, _)| key.clone())
            .collect();
        found
            .iter()
            .filter_map(|key| Rc::make_mut(&mut self.all).remove(key))
            .collect()
    }
}
