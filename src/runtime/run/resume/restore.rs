//! Finds the services that are not as the run has left them, and restores them if a person agrees.

use std::rc::Rc;

use futures_util::stream::{self, StreamExt};

use super::resumed::Reconciler;
use super::resumed::{Consent, Difference};
use super::state_comparison::{OUT_OF_ORDER, START_AGAIN, STATE_DIFFERS, STOP_AGAIN};
use crate::inventory::NodeName;
use crate::journal::{EventKind, Progress};
use crate::library::UnitState;
use crate::plan::ServiceTarget;
use crate::run::act::CompletionCheck;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::stopped::StoppedService;
use crate::syntax::ServiceAction;
use crate::transport::StepPath;

impl Reconciler<'_, '_> {
    /// Measures the services that the run has started, except the one that the next step starts anyway.
    pub(super) async fn compare_running(
        &self,
        context: &ExecutionContext,
        starts: Option<&ServiceTarget>,
    ) -> Result<(), Interrupt> {
        // Before an inserted step, the walk has yet to learn what later steps have stopped.
        if self.run.resume.replay.is_some_and(|it| it.is_inserting())
            || self.run.resume.comparison.has_measured_running.replace(true)
        {
            return Ok(());
        }
        self.run.count_left_out(context).await;
        for (there, node, target) in self.run.unmatched_stops(context).await {
            self.count_unlisted_as_down(&there, &node, &target);
        }
        let relied_on = Rc::clone(&self.run.state.borrow().relied_on);
        let wanted = relied_on.iter().filter(|((node, _), (target, _))| {
            let is_next =
                context.node() == Some(node) && starts.is_some_and(|it| it.full_key() == target.full_key());
            !is_next && !self.run.goes_on_without(node) && self.run.group_of(&target.service).contains(node)
        });
        let measured = stream::iter(wanted).map(async |((node, _), (target, as_root))| {
            let there = context.comparing(node, *as_root);
            (
                self.run.services().unit_state(&there, node, target).await.ok(),
                there,
                node,
                target,
            )
        });
        let mut stopped = Vec::new();
        for (state, there, node, target) in measured.buffered(self.run.fan_out()).collect::<Vec<_>>().await {
            let text = match state {
                Some(UnitState::Stopped) => format!(
                    "{} is stopped on {node}, although this run started it",
                    target.name()
                ),
                Some(state) if state.serves() => continue,
                _ => format!(
                    "cannot confirm that {} is running on {node}, although this run started it",
                    target.name()
                ),
            };
            self.run.record(EventKind::Note {
                place: there.place(),
                text: text.clone(),
            });
            match state {
                Some(UnitState::Stopped) => stopped.push((there, node, target, text)),
                _ => self.count_unlisted_as_down(&there, node, target),
            }
        }
        for (there, node, target, found) in stopped {
            self.restore_start(&there, node, target, found).await?;
        }
        Ok(())
    }

    async fn restore_start(
        &self,
        there: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
        found: String,
    ) -> Result<(), Interrupt> {
        // The run has not seen it come up, as after a bad configuration: the start is its own unfinished work.
        let step = there.path.parent();
        let is_awaited = there.is_hook && step.node() == Some(node.as_str());
        let has_held = self
            .run
            .resume
            .past
            .as_ref()
            .is_some_and(|past| past.aftermath.held.contains(&step));
        let is_unfinished = self.has_left_down(target, node) || (is_awaited && !has_held);
        if !is_unfinished {
            let difference = Difference {
                found,
                finding: STATE_DIFFERS,
                name: START_AGAIN,
                question: "Start it again and continue?",
                effect: "to start it",
            };
            if self.ask_about(there, difference).await? == Consent::Overridden {
                self.count_unlisted_as_down(there, node, target);
                return Ok(());
            }
        }
        self.run.services().ask_needs(there, node, target).await?;
        // Or the run would take it for a service that it has found stopped, and may leave so.
        self.run.services().record_state(target, node, true);
        self.run
            .services()
            .send_service_command(there, target, ServiceAction::Start)
            .await?;
        // A run that holds the token is about to check `after start` itself.
        match is_awaited || self.run.gate().tokens_of(target).contains(node) || there.outage.is_some() {
            true => Ok(()),
            false => self.run.gate().confirm_back(there, target).await,
        }
    }

    /// A budget without `members` sees only what this run counts as down.
    pub(super) fn count_unlisted_as_down(
        &self,
        there: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) {
        if target.service.members.is_none() && !self.run.gate().tokens_of(target).contains(node) {
            self.run.gate().count_as_down(there, node, target);
            self.run.resume.comparison.has_added_tokens.set(true);
        }
    }

    /// The budgets for the next change were checked before the comparison.
    pub(super) async fn count_added_tokens(
        &self,
        context: &ExecutionContext,
        effect: Option<&CompletionCheck>,
    ) -> Result<(), Interrupt> {
        let is_start = matches!(effect, Some(CompletionCheck::Service(_, true)));
        let applies =
            self.run.resume.comparison.has_added_tokens.get() && context.outage.is_none() && !is_start;
        let Some(node) = context.node().filter(|_| applies) else {
            return Ok(());
        };
        for role in self.run.roles_of(node) {
            let is_down =
                self.run.state.borrow().stopped.has_any_of(&role, node) || self.has_left_down(&role, node);
            if self.run.gate().tokens_of(&role).contains(node) && !is_down {
                let refused = self
                    .run
                    .gate()
                    .ask_budget(&context.comparing(node, context.as_root), node, &role)
                    .await;
                refused.inspect_err(|_| self.run.gate().withdraw(node, &role))?;
            }
        }
        Ok(())
    }

    /// An inserted step was written for the time before the later steps stopped a service on its host.
    pub(super) async fn compare_inserted_step(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        let (Some(past), Some(node)) = (&self.run.resume.past, context.node()) else {
            return Ok(());
        };
        let is_repeated = past.aftermath.begun_anew.iter().any(|it| context.path.is_in(it));
        let takes_down = |path: &StepPath| ["stop", "restart", "leave"].contains(&path.keyword());
        let was_down = past
            .changes()
            .any(|(path, at)| at.is_some_and(|it| it == node.as_str()) && takes_down(path))
            || past.aftermath.down().any(|(_, at)| at == node);
        if is_repeated || !was_down || self.run.resume.comparison.out_of_order.borrow().contains(node) {
            return Ok(());
        }
        let there = context.comparing(node, context.as_root);
        let mut stopped = Vec::new();
        for service in self.run.plan.program.all_services() {
            let target = ServiceTarget::whole(service.clone());
            let is_named = past.aftermath.down().any(|(name, _)| *name == service.name)
                || past.changes().any(|(path, _)| {
                    takes_down(path)
                        && path
                            .last_words()
                            .any(|it| it.rsplit('.').next() == Some(&service.name))
                });
            let is_expected = self
                .run
                .state
                .borrow()
                .stopped
                .in_order()
                .iter()
                .any(|it| it.node == *node && it.target.is_same_service(&target));
            if is_named
                && !is_expected
                && self.run.group_of(service).contains(node)
                && !self
                    .run
                    .services()
                    .measure_unit(&there, node, &target)
                    .await
                    .is_ok_and(|it| it.serves())
            {
                stopped.push(service.name.as_str());
            }
        }
        if stopped.is_empty() {
            return Ok(());
        }
        let service = stopped.join(", ");
        let difference = Difference {
            found: format!(
                "the edited runbook runs this step before stopping {service}, but this run has already stopped {service} on {node}"
            ),
            finding: STATE_DIFFERS,
            name: OUT_OF_ORDER,
            question: "Run the step anyway?",
            effect: "if the step does not need the service",
        };
        self.ask_about(&context.comparing(node, context.as_root), difference)
            .await?;
        self.run
            .resume
            .comparison
            .out_of_order
            .borrow_mut()
            .insert(node.clone());
        Ok(())
    }

    /// Whether this is the `after stop` of a service that runs by an override, so that the cluster will never notice a stop.
    pub(in crate::run) fn awaits_stop_in_vain(&self, context: &ExecutionContext) -> bool {
        let Some((replay, past)) = self
            .run
            .resume
            .replay
            .zip(self.run.resume.past.as_ref())
            .filter(|_| context.awaits_stop)
        else {
            return false;
        };
        match replay.is_live() {
            true => context
                .node()
                .is_some_and(|node| self.run.resume.comparison.left_running.borrow().contains(node)),
            false => {
                past.aftermath
                    .overridden
                    .iter()
                    .any(|it| it.parent() == context.path.parent())
                    && replay.has_changes_left(&context.path.body())
            }
        }
    }

    pub(super) fn next_stopped(&self) -> Option<StoppedService> {
        let settled = self.run.resume.comparison.settled.borrow();
        let mut stopped = self.run.state.borrow().stopped.in_order().into_iter();
        stopped.find(|it| {
            it.is_sure
                && !self.run.goes_on_without(&it.node)
                && !settled.contains(&(it.node.clone(), it.target.full_key()))
        })
    }

    pub(super) async fn restore_stop(
        &self,
        context: &ExecutionContext,
        one: &StoppedService,
        progress: Progress,
    ) -> Result<(), Interrupt> {
        let (name, node) = (&one.name, &one.node);
        let there = context.comparing(node, one.as_root);
        // A host may be switched off for the work.
        let state = self.run.services().measure_unit(&there, node, &one.target).await;
        if !matches!(
            state,
            Ok(UnitState::Running | UnitState::Crashed | UnitState::Changing)
        ) {
            return Ok(());
        }
        let found = format!("{name} is running on {node}, although this run stopped it");
        if progress == Progress::Behind {
            let help = format!(
                "the edited runbook has a new step ahead of steps that this node has already completed; restore the previous runbook, or start a new run; to continue without stopping the service, pass --override {STATE_DIFFERS}=\"why\""
            );
            return self.run.refuse(&there, STATE_DIFFERS, found, Some(help));
        }
        let difference = Difference {
            found,
            finding: STATE_DIFFERS,
            name: STOP_AGAIN,
            question: "While running, the service may have changed files that this run had worked on. Stop the service again and continue?",
            effect: "to stop the service again, as the next step requires (the service's guards still apply)",
        };
        self.run.services().record_state(&one.target, node, true);
        let consent = self.ask_about(&there, difference).await;
        if consent.is_err() {
            // The summary must not list others as stopped that run, too.
            let others = self.run.state.borrow().stopped.in_order();
            for other in others {
                let there = context.comparing(&other.node, other.as_root);
                let _ = self
                    .run
                    .services()
                    .status(&there, &other.node, &other.target)
                    .await;
            }
        }
        if consent? == Consent::Overridden {
            self.run
                .resume
                .comparison
                .left_running
                .borrow_mut()
                .insert(node.clone());
            return Ok(());
        }
        self.run
            .services()
            .stop(&there, node, vec![one.target.clone()])
            .await?;
        if one.is_meant {
            self.run.services().note_left(&one.target, node);
        }
        Ok(())
    }
}
