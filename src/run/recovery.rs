//! Brings a host back when its work has failed or was cut short.
//!
//! After a failure, its files are restored first, then the services that read them are started, and only then does it wait
//! for its pools. After a closed terminal, SIGTERM or `within`, the run starts what it has stopped.

use std::rc::Rc;

use super::act::{Act, CompletionCheck};
use super::cleanup::{Cleanup, Cleanups, Due};
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use super::state::RestartAfterCopy;
use crate::check::Origin;
use crate::evaluate::ExecutionTarget;
use crate::inventory::NodeName;
use crate::journal::{CaughtBy, DebtKind, EventKind, RunFailure, RunFailureKind, StepPlace};
use crate::messages;
use crate::plan::ServiceTarget;
use crate::shell::start_instead_of_restart;
use crate::value::CommandLine;

/// Repairs what a failure or an interruption has left half done.
#[derive(Clone, Copy)]
pub(super) struct Recovery<'r, 'w> {
    pub run: &'r Executor<'w>,
}

impl<'w> Executor<'w> {
    pub(super) fn recovery(&self) -> Recovery<'_, 'w> {
        Recovery { run: self }
    }
}

impl Recovery<'_, '_> {
    /// Runs the `returns` of a take-out. The host counts as down in its `pools` until it serves there again.
    pub(super) async fn return_host(
        &self,
        context: &ExecutionContext,
        outcome: StepOutcome,
        returns: Cleanups,
        (pools, is_unwell): (Vec<ServiceTarget>, bool),
    ) -> StepOutcome {
        let node = self.run.current_node(context)?;
        self.run.records().end_take_out(node);
        let has_failed =
            |outcome: &StepOutcome| matches!(outcome, Err(Interrupt::RunFailure(_) | Interrupt::GivenUp(_)));
        if matches!(&outcome, Err(Interrupt::RunFailure(it)) if it.kind == RunFailureKind::Parked) {
            return outcome;
        }
        if is_unwell {
            // Its health check may pass, but quorate knows better.
            returns.borrow_mut().retain(|it| {
                let stays_out = it.returns_to_pools() && it.due == Due::AfterFailure;
                stays_out.then(|| self.run.settle_cleanup(it)).is_none()
            });
        }
        let is_outside = |place: &StepPlace| returns.borrow().iter().all(|it| it.place != *place);
        if has_failed(&outcome) && !context.is_caught && self.owed_restores(node).iter().any(is_outside) {
            self.run
                .to_recover
                .late_returns
                .borrow_mut()
                .extend(returns.into_inner());
            self.run
                .to_recover
                .late_pools
                .borrow_mut()
                .push((context.clone(), pools));
            return outcome;
        }
        let outcome = self.run.clean_up(outcome, returns).await;
        if !has_failed(&outcome) {
            for pool in pools.iter().filter(|_| !self.run.is_dry_run()) {
                self.run.gate().confirm_back(context, pool).await?;
            }
        } else if !is_unwell {
            self.run.gate().count_as_back(context, &pools).await;
        }
        outcome
    }

    /// The `undo` blocks of `copy` that have yet to run on a host.
    fn owed_restores(&self, node: &NodeName) -> Vec<StepPlace> {
        let state = self.run.state.borrow();
        let restores = state.owed.iter().filter(|it| {
            it.debt.kind == DebtKind::Undo
                && it.place.node.as_ref() == Some(node)
                && self.run.plan.program.origin(it.place.span) == Origin::FILES
        });
        restores.map(|it| it.place.clone()).collect()
    }

    /// Makes the returns that have waited the last cleanups of the block that restores the last file of their host.
    pub(super) fn add_late_returns(&self, cleanups: &mut Vec<Cleanup>) {
        let is_due = |late: &mut Cleanup| {
            let restores = late
                .context
                .node()
                .map(|it| self.owed_restores(it))
                .unwrap_or_default();
            !restores.is_empty()
                && restores
                    .iter()
                    .all(|place| cleanups.iter().any(|it| it.place == *place))
        };
        let due = Vec::from_iter(
            self.run
                .to_recover
                .late_returns
                .borrow_mut()
                .extract_if(.., is_due),
        );
        cleanups.splice(..0, due);
    }

    /// Remembers a restart that may have read a copied file.
    pub(super) fn note_restart(&self, context: &ExecutionContext, act: &Act) {
        let restores = context
            .node()
            .filter(|_| !context.is_cleanup && context.outage.is_none());
        let restores = restores.map(|node| self.owed_restores(node)).unwrap_or_default();
        if restores.is_empty() {
            return;
        }
        let (service, command) = match (&act.settles, start_instead_of_restart(act.command.as_str())) {
            (CompletionCheck::Repetition(service), _) => (Some(service.clone()), act.command.clone()),
            (_, Some(start)) => (
                None,
                CommandLine::from_quoted(start).with_privilege(act.command.privilege),
            ),
            _ => return,
        };
        let restarts = restores.into_iter().map(|restore| RestartAfterCopy {
            restore,
            service: service.clone(),
            command: command.clone(),
            as_root: context.as_root,
        });
        self.run
            .state
            .borrow_mut()
            .restarts_after_copy
            .extend(restarts.map(Rc::new));
    }

    /// Starts what was restarted with the files that these `undo` blocks have restored. One that still runs is left alone.
    pub(super) async fn start_again(&self, undone: Vec<(StepPlace, ExecutionContext)>) {
        let mut started = Vec::new();
        for (place, context) in undone {
            let is_due = |it: &mut Rc<RestartAfterCopy>| it.restore == place;
            let due = Vec::from_iter(
                self.run
                    .state
                    .borrow_mut()
                    .restarts_after_copy
                    .extract_if(.., is_due),
            );
            let Some(node) = context.node() else { continue };
            for restart in due {
                if started.contains(&restart.command) {
                    continue;
                }
                started.push(restart.command.clone());
                let mut there = context
                    .catching()
                    .further(&format!("start again {}", started.len()));
                there.as_root = restart.as_root;
                let outcome = match &restart.service {
                    Some(service) => self.run.services().start(&there, node, service).await.map(drop),
                    None => {
                        let act = Act::new(format!("run {}", restart.command), restart.command.clone());
                        self.run.carry_out(&there, &act).await.map(drop)
                    }
                };
                if let Err(Interrupt::RunFailure(failure)) = outcome {
                    self.run.record(EventKind::Caught {
                        place: there.place(),
                        by: CaughtBy::Statement("the start after `undo`".to_owned()),
                        failure: *failure,
                    });
                }
            }
        }
    }

    /// The last step of a host's block: the pools of the returns that have waited.
    pub(in crate::run) async fn count_late_returns(&self, node: &NodeName) {
        let is_here = |it: &mut (ExecutionContext, Vec<ServiceTarget>)| it.0.node() == Some(node);
        let due = Vec::from_iter(
            self.run
                .to_recover
                .late_pools
                .borrow_mut()
                .extract_if(.., is_here),
        );
        for (context, pools) in due {
            self.run.gate().count_as_back(&context, &pools).await;
        }
    }

    /// Remembers that `within` has caused a failure.
    pub(super) fn out_of_time(&self, context: &ExecutionContext, message: impl Into<String>) -> Interrupt {
        self.run
            .to_recover
            .timed_out
            .borrow_mut()
            .push((context.span, context.node().cloned()));
        context.fail(RunFailureKind::Failed, message)
    }

    /// Whether the run ends although none of its work went wrong. After Ctrl-C, the person decides what to start.
    pub(super) fn is_cut_short(&self, failure: &RunFailure) -> bool {
        match failure.kind {
            RunFailureKind::Interrupted | RunFailureKind::Declined => self.run.environment.is_unattended(),
            RunFailureKind::Failed => {
                let timed_out = self.run.to_recover.timed_out.borrow();
                timed_out
                    .iter()
                    .any(|(at, node)| *at == failure.at && (node.is_none() || *node == failure.node))
            }
            _ => false,
        }
    }

    /// An outage stays as it is: only the runbook knows in which order its services come back.
    pub(super) async fn bring_back(&self, context: &ExecutionContext, outcome: &StepOutcome) {
        let is_cut_short =
            matches!(outcome, Err(Interrupt::RunFailure(failure)) if self.is_cut_short(failure));
        if !is_cut_short || !self.run.is_runbook || self.run.is_dry_run() || self.run.is_replaying() {
            return;
        }
        let mut stopped = self.run.state.borrow().stopped.in_order();
        stopped.retain(|it| it.is_sure && !it.is_meant && !it.is_in_outage && !self.has_given_up(&it.node));
        for one in stopped.iter().rev() {
            let mut there = context.catching();
            there.path = crate::transport::StepPath::default().bringing_back();
            there.frame.place = ExecutionTarget::Node(one.node.clone());
            (there.as_root, there.is_cleanup) = (one.as_root, true);
            if !self.run.group_of(&one.target.service).contains(&one.node)
                || self.run.services().is_let_be(one)
            {
                continue;
            }
            let place = there.place();
            self.run.record(EventKind::Note {
                place: place.clone(),
                text: messages::brought_back(&one.name),
            });
            if let Err(Interrupt::RunFailure(failure)) =
                self.run.services().start(&there, &one.node, &one.target).await
            {
                let by = CaughtBy::Statement("the end of the run".to_owned());
                self.run.record(EventKind::Caught {
                    place,
                    by,
                    failure: *failure,
                });
            }
        }
    }

    pub(super) fn give_up(&self, node: &NodeName) {
        self.run.to_recover.given_up.borrow_mut().insert(node.clone());
    }

    pub(super) fn has_given_up(&self, node: &NodeName) -> bool {
        self.run.to_recover.given_up.borrow().contains(node)
    }
}
