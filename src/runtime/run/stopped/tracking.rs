//! Notes what each act stops or starts, and checks at the end that nothing is left stopped.

use std::rc::Rc;

use futures_util::stream::{self, StreamExt};

use super::{LEFT_STOPPED, StoppedService};
use crate::check::Origin;
use crate::evaluate::ExecutionTarget;
use crate::inventory::NodeName;
use crate::journal::{Debt, DebtKind, EventKind, OwedCommand, RunFailure, RunFailureKind, StepPlace};
use crate::plan::ServiceTarget;
use crate::run::act::{Act, CompletionCheck};
use crate::run::change::HostChange;
use crate::run::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use crate::run::service::Services;
use crate::syntax::ServiceAction;
use crate::transport::Purpose;

impl Services<'_, '_> {
    /// Remembers what an act that has left does to a service or node; `is_well`: it went well.
    pub(in crate::run) fn note_effect(&self, context: &ExecutionContext, act: &Act, is_well: bool) {
        let Some(node) = context.node() else { return };
        if act.purpose == Purpose::Act {
            let is_upgrade = self.run.plan.program.origin(context.span) == Origin::PACKAGES;
            self.run
                .watch()
                .records()
                .note_change(node, &act.command, is_upgrade);
            HostChange::of(self.run, context).inspect(|it| it.note(act, is_well));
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

    pub(in crate::run) fn owe_start(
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
    pub(in crate::run) fn note_running(&self, target: &ServiceTarget, node: &NodeName) {
        let found = self.run.state.borrow_mut().stopped.take(target, node);
        for one in found.iter().filter(|one| !one.is_meant) {
            self.tell_debt(node, DebtKind::Stopped, one.name.clone(), Vec::new(), true);
        }
    }

    /// Remembers that a service may stay stopped.
    pub(in crate::run) fn note_left(&self, target: &ServiceTarget, node: &NodeName) {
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
    pub(in crate::run) fn note_reboot(&self, node: &NodeName, forget_stopped: bool) {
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
    pub(in crate::run) async fn ask_left_stopped(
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
            message: format!(
                "this run left services stopped: {services}",
                services = left.join(", ")
            ),
            help: Some(help.to_owned()),
            at,
            node: is_one.then_some(node),
        })))
    }

    /// Whether an override says that a service may stay stopped.
    pub(in crate::run) fn is_let_be(&self, one: &StoppedService) -> bool {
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
