use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use futures_util::stream::{self, StreamExt};

use super::act::{Act, CompletionCheck};
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::service::Services;
use crate::check::Origin;
use crate::diagnostic::Span;
use crate::evaluate::ExecutionTarget;
use crate::inventory::NodeName;
use crate::journal::{Debt, DebtKind, EventKind, OwedCommand, RunFailure, RunFailureKind, StepPlace};
use crate::messages;
use crate::plan::ServiceTarget;
use crate::syntax::ServiceAction;
use crate::transport::Purpose;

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

impl Services<'_, '_> {
    /// Remembers what an act that has left does to a service or node; `is_well`: it went well.
    pub(super) fn note_effect(&self, context: &ExecutionContext, act: &Act, is_well: bool) {
        let Some(node) = context.node() else { return };
        if act.purpose == Purpose::Act {
            let is_upgrade = self.run.plan.program.origin(context.span) == Origin::PACKAGES;
            self.run
                .state
                .borrow_mut()
                .gate
                .note_change(node, &act.command, is_upgrade);
            self.run.recovery().note_restart(context, act);
        }
        match &act.settles {
            CompletionCheck::Service(target, false) => {
                self.owe_start(target, node, (context, ServiceAction::Stop), is_well)
            }
            CompletionCheck::Repetition(target) if !is_well => {
                self.owe_start(target, node, (context, ServiceAction::Restart), false)
            }
            CompletionCheck::Service(target, true) if is_well => {
                let mut state = self.run.state.borrow_mut();
                if state.last_seen(&target.full_key(), node) == Some(false) {
                    state.stopped.note_found(target, node);
                }
            }
            CompletionCheck::NewBoot(_) if is_well => self.note_reboot(node, false),
            _ => {}
        }
    }

    pub(super) fn owe_start(
        &self,
        target: &ServiceTarget,
        node: &NodeName,
        by: (&ExecutionContext, ServiceAction),
        is_sure: bool,
    ) {
        self.run.reconciler().stop_relying(Some(target), node);
        self.run.state.borrow_mut().is_after_manual = false;
        self.run.resume.note_stop(node, target.full_key());
        let is_new = self.run.state.borrow_mut().stopped.add(target, node, by, is_sure);
        if !is_new {
            return;
        }
        let kind = match is_sure {
            true => DebtKind::Stopped,
            false => DebtKind::MaybeStopped,
        };
        let commands = self.run.start_commands(target, node, by.0.as_root);
        self.tell_debt(node, kind, target.name(), commands, false);
    }

    /// Remembers that a service runs.
    pub(super) fn note_running(&self, target: &ServiceTarget, node: &NodeName) {
        let found = self.run.state.borrow_mut().stopped.take(target, node);
        for one in found.iter().filter(|one| !one.is_meant) {
            self.tell_debt(node, DebtKind::Stopped, one.name.clone(), Vec::new(), true);
        }
    }

    /// Remembers that a service may stay stopped.
    pub(super) fn note_left(&self, target: &ServiceTarget, node: &NodeName) {
        let found = self.run.state.borrow_mut().stopped.take(target, node);
        for one in found {
            self.tell_debt(node, DebtKind::Stopped, one.name.clone(), Vec::new(), true);
            let key = (one.node.clone(), one.target.full_key());
            let meant = StoppedService {
                is_meant: true,
                ..one
            };
            Rc::make_mut(&mut self.run.state.borrow_mut().stopped.all).insert(key, meant);
        }
    }

    /// Remembers that a node reboots, or is back.
    pub(super) fn note_reboot(&self, node: &NodeName, forget_stopped: bool) {
        self.tell_debt(
            node,
            DebtKind::Rebooting,
            String::new(),
            Vec::new(),
            forget_stopped,
        );
        if !forget_stopped {
            return;
        }
        // A boot may have started what was stopped; nobody has looked yet.
        let stopped = self.run.state.borrow_mut().stopped.doubt(node);
        for one in stopped {
            let commands = self.run.start_commands(&one.target, node, one.as_root);
            self.tell_debt(node, DebtKind::MaybeStopped, one.name, commands, false);
        }
    }

    fn tell_debt(
        &self,
        node: &NodeName,
        kind: DebtKind,
        what: String,
        commands: Vec<OwedCommand>,
        is_settled: bool,
    ) {
        let debt = Debt { kind, what, commands };
        self.run.record(EventKind::Owes {
            place: StepPlace::of_node(node.clone()),
            debt,
            is_settled,
        });
    }

    /// What this run has stopped must run at its end, by its own status, or be left by word.
    ///
    /// A run that has already failed keeps its own error, so the services are not checked then.
    pub(super) async fn ask_left_stopped(
        &self,
        context: &ExecutionContext,
        outcome: StepOutcome,
    ) -> StepOutcome {
        if !self.run.is_runbook || self.run.is_dry_run() {
            return outcome;
        }
        let mut stopped = self.run.state.borrow().stopped.in_order();
        // What a restart has left is told, but nobody knows whether it ran before.
        stopped.retain(|one| !one.is_meant && !one.is_restart);
        if matches!(outcome, Err(Interrupt::RunFailure(_))) {
            stopped.iter().for_each(|one| _ = self.is_let_be(one));
            return outcome;
        }
        let Some(step) = self.run.plan.acting().map(|acting| acting.step) else {
            return outcome;
        };
        let mut asked = stream::iter(stopped)
            .map(|one| async move {
                let mut there = context.further("the end of the runbook").at(step);
                there.frame.place = ExecutionTarget::Node(one.node.clone());
                let has_role = self.run.group_of(&one.target.service).contains(&one.node);
                // Its status clears it where it runs.
                let runs = has_role
                    && self
                        .status(&there, &one.node, &one.target)
                        .await
                        .is_ok_and(|runs| runs == Some(true));
                (one, has_role && !runs)
            })
            .buffered(self.run.fan_out());
        let mut left = Vec::new();
        while let Some((one, is_down)) = asked.next().await {
            match is_down {
                true => left.push(one),
                // It runs, or its node has left the group and no longer has the service.
                false => self.note_running(&one.target, &one.node),
            }
        }
        drop(asked);
        left.retain(|one| !self.is_let_be(one));
        let Some(first) = left.first() else {
            return outcome;
        };
        let (at, node) = (first.at, first.node.clone());
        let is_one = left.iter().all(|one| one.node == node);
        let left: Vec<String> = left
            .iter()
            .map(|one| format!("{} on {}", one.name, one.node))
            .collect();
        let help = "start these services by hand; to have a service restarted when a run fails, add `undo < start SERVICE >` after the step that stops it; to keep it stopped, add `leave SERVICE stopped \"why\"`";
        Err(Interrupt::RunFailure(Box::new(RunFailure {
            kind: RunFailureKind::Failed,
            message: messages::left_stopped(&left.join(", ")),
            help: Some(help.to_owned()),
            at,
            node: is_one.then_some(node),
        })))
    }

    /// Whether an override says that a service may stay stopped.
    pub(super) fn is_let_be(&self, one: &StoppedService) -> bool {
        let allowed = self.run.overrides().find(LEFT_STOPPED, Some(&one.node));
        let Some(allowed) = allowed else { return false };
        self.note_left(&one.target, &one.node);
        self.run.record(EventKind::LeftStopped {
            place: StepPlace::of_node(one.node.clone()),
            service: one.name.clone(),
            why: allowed.why.clone(),
        });
        true
    }
}
