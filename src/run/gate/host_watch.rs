//! Watches the units, programs and listening sockets of a host during commands whose effect is unknown.
//!
//! If such a command restarts or ends something, the host is compared at the end of its block, since a later step may start
//! what this one has stopped. From then on the command counts as a restart: each further host leaves its pools for its block.
//! `rollout/canary.rs` sets the pace.
//!
//! Each host of an `on` is also compared after any other change. That finds what no watch shows: a port that a `restart` has
//! not brought back, or a setting that refuses new logins while the run's own connection stays open. The host must
//! still count as up in its systems; see `members.rs`.

use std::cell::RefMut;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use super::Baseline;
use super::comparison::Comparison;
use super::host_reading::{read, read_host};
use super::members::members_up;
use super::state::{Disturbance, WatchedHosts};
use crate::check::VerbDefinition;
use crate::check::conventions::{ON_CHANGING_BLOCK, ON_FAILING_HOST, ON_FIRST_RETURN};
use crate::evaluate::{ExecutionTarget, describe};
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{EventKind, RunFailureKind, StepResult};
use crate::library::{HostChanges, HostState};
use crate::messages;
use crate::plan::{OnStep, ServiceTarget};
use crate::run::act::Act;
use crate::run::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use crate::run::executor::Executor;
use crate::syntax::{CommandCall, OnOption};
use crate::value::CommandKind;

#[derive(Clone, Copy)]
pub(in crate::run) struct HostWatch<'r, 'w>(pub &'r Executor<'w>);

impl HostWatch<'_, '_> {
    fn state(&self) -> RefMut<'_, WatchedHosts> {
        RefMut::map(self.0.state.borrow_mut(), |it| &mut it.gate.hosts)
    }

    /// Each outermost `on` has its own first host.
    pub fn begin_rollout(&self) {
        let mut state = self.state();
        (state.tried, state.failing, state.first_returns, state.unchanged) = Default::default();
    }

    /// The commands of an `on` that are watched on this host.
    pub fn commands<'o>(
        &self,
        context: &ExecutionContext,
        on: &'o OnStep,
        node: &NodeName,
    ) -> Vec<&'o CommandCall> {
        let run = self.0;
        let applies = context.outage.is_none()
            && !context.is_hook
            && !run.is_dry_run()
            && (run.is_simulation() || !run.plan.inventory.is_simulated);
        if !applies || !run.plan.watched_groups().iter().any(|it| it.contains(node)) {
            return Vec::new();
        }
        on.watched_commands(run.plan)
    }

    /// Whether a host that has finished its block shows that these commands are safe.
    pub fn is_proof(&self, node: &NodeName, commands: &[&CommandCall]) -> bool {
        let state = self.state();
        (commands.is_empty() || state.tried.contains(node))
            && !state.failing.contains(node)
            && !self.0.is_left_out_host(node)
    }

    pub fn note_unchanged(&self, node: &NodeName) {
        self.take_reading_before_block(node);
        Rc::make_mut(&mut self.state().unchanged).insert(node.clone());
    }

    pub fn is_unchanged(&self, node: &NodeName) -> bool {
        self.state().unchanged.contains(node)
    }

    /// Whether one of these hosts has run the watched commands.
    pub fn has_tried(&self, hosts: &NodeSet) -> bool {
        self.state().tried.iter().any(|it| hosts.contains(it))
    }

    /// A host that has passed a `watch` has not passed it for a later change.
    pub fn note_change(&self, node: &NodeName) {
        self.state().first_returns.retain(|_, it| it != node);
    }

    /// A host that the run continues without must not fail it at the end.
    pub fn forget_flaws(&self, node: &NodeName) {
        self.state().flawed.remove(node);
    }

    pub fn any_restarts(&self, commands: &[&CommandCall]) -> bool {
        is_among(&self.state().restarts, commands)
    }

    pub fn any_stops(&self, commands: &[&CommandCall]) -> bool {
        is_among(&self.state().stops, commands)
    }

    /// Whether a verb that checks a block is not for this host.
    pub fn skips(&self, context: &ExecutionContext, verb: &VerbDefinition) -> bool {
        let program = &self.0.plan.program;
        // A pool can spare one host, and a runbook may drain it with a file that makes it fail its checks.
        if program.is_check_verb(verb, ON_CHANGING_BLOCK) {
            return context.turn.is_only_host
                && !context.turn.activates
                && !program.is_declared(&verb.module);
        }
        if !program.is_check_verb(verb, ON_FIRST_RETURN) {
            return false;
        }
        // A declared service has not read a file that was only copied.
        let is_unaffected = !context.turn.activates
            && program.is_declared(&verb.module)
            && context.path.parts().any(|it| it.starts_with(ON_CHANGING_BLOCK));
        is_unaffected || context.undo.is_some() || self.state().first_returns.contains_key(&verb.module)
    }

    pub fn note_passed(&self, context: &ExecutionContext, verb: &VerbDefinition, node: &NodeName) {
        let program = &self.0.plan.program;
        // A host that this run has drained fails the checks of its balancers on purpose.
        if program.is_check_verb(verb, ON_FAILING_HOST) && context.taken_out.is_empty() {
            Rc::make_mut(&mut self.state().failing).insert(node.clone());
        }
        // Somebody may have rolled a resumed host back by hand.
        if program.is_check_verb(verb, ON_FIRST_RETURN) && !context.turn.is_resumed {
            self.state()
                .first_returns
                .entry(verb.module.clone())
                .or_insert(node.clone());
        }
    }

    /// Whether the host may be compared after this block, whatever that is seen to do.
    pub fn may_compare(&self, context: &ExecutionContext, on: &OnStep) -> bool {
        let (run, Some(comparison)) = (self.0, Comparison::of(self.0, context)) else {
            return false;
        };
        let is_compared =
            comparison.baseline().is_some() || self.state().pending.contains_key(comparison.node);
        let groups = run.plan.watched_groups();
        !is_compared
            && !run.is_dry_run()
            && groups.iter().any(|it| it.contains(comparison.node))
            && on.compares_each_host(run.plan)
    }

    /// Reads the host, and asks which of its members are up.
    pub async fn read_before_block(&self, context: &ExecutionContext, on: &OnStep, node: &NodeName) {
        let (there, mut command) = (context.further("before its block"), HostState::command(None));
        command.kind = CommandKind::BeforeNewLogin;
        let (mut before, mut as_root) = (None, false);
        if self.0.may_probe(&there, node, &command) {
            let reply;
            (reply, as_root) = read_host(self.0, &there, command).await;
            before = read(&reply).ok();
            // The work may be the repair of a dead host.
            if before.is_none() {
                return;
            }
        }
        let members = members_up(self.0, &there, on, node).await;
        if before.is_none() && members.is_empty() {
            return;
        }
        let pending = Disturbance {
            baseline: Baseline {
                members,
                state: before.map(Rc::new),
                as_root,
                spares_modules: true,
                is_follower: context.turn.is_follower,
                ..Baseline::default()
            },
            command: None,
            place: context.place(),
            is_left: false,
        };
        self.state().pending.insert(node.clone(), pending);
    }

    fn take_reading_before_block(&self, node: &NodeName) -> Option<Baseline> {
        let mut state = self.state();
        state.pending.get(node).filter(|it| it.command.is_none())?;
        Some(state.pending.remove(node)?.baseline)
    }

    /// Ends the watch of a block that has failed.
    pub fn give_up(&self, node: &NodeName, on: &OnStep, outcome: &StepOutcome) {
        self.take_reading_before_block(node);
        let mut options = on.options.iter();
        let is_accepted = options.any(|it| matches!(it.node, OnOption::Tolerating(_)));
        let mut state = self.state();
        if is_accepted || !self.0.is_runbook || matches!(outcome, Err(Interrupt::GivenUp(_))) {
            state.pending.remove(node);
        }
        // A `try` may catch the failure.
        state
            .pending
            .entry(node.clone())
            .and_modify(|it| it.is_left = true);
    }

    /// Compares a host after the steps of its block, unless a later statement may start what they have ended.
    pub async fn end_block(&self, context: &ExecutionContext, is_skipped: bool) -> Result<(), Interrupt> {
        let (run, node) = (self.0, self.0.current_node(context)?);
        let is_own = |it: &Disturbance| it.place.path.is_in(&context.path);
        if context.turn.watched.is_empty() && !self.state().pending.get(node).is_some_and(is_own) {
            return Ok(());
        }
        if is_skipped {
            self.take_reading_before_block(node);
        }
        let pending = self.state().pending.get(node).cloned();
        if let (Some(pending), true) = (pending, context.turn.is_only_host)
            && let Some(command) = pending.command
            && let Some(comparison) = Comparison::of(run, context)
            && let Some(ended) = comparison.find_ended(&pending.baseline).await
        {
            run.record(EventKind::Note {
                place: context.place(),
                text: messages::compared_later(&ended),
            });
            Rc::make_mut(&mut self.state().stops).insert(command);
            self.state()
                .pending
                .entry(node.clone())
                .and_modify(|it| it.is_left = true);
            return Ok(());
        }
        self.compare(context, node).await
    }

    pub fn applies(&self, context: &ExecutionContext, call: &CommandCall) -> bool {
        context.node().is_some() && context.turn.watched.contains(&call.command.span)
    }

    /// Whether a probe may be a deploy script.
    pub fn doubts(&self, context: &ExecutionContext, call: &CommandCall) -> bool {
        let (run, Some(node)) = (self.0, context.node()) else {
            return false;
        };
        run.environment.doubts_probe
            && run.plan.program.is_users_text(call.command.span)
            && run.plan.watched_groups().iter().any(|it| it.contains(node))
    }

    pub async fn send_probe(&self, context: &ExecutionContext, call: &CommandCall, act: &Act) -> StepOutcome {
        let working = self.working_services(context).await;
        let outcome = self.0.send_command(context, call, act).await;
        self.after_probe(context, act, &working).await.and(outcome)
    }

    /// The declared services that work on the host.
    async fn working_services(&self, context: &ExecutionContext) -> Vec<ServiceTarget> {
        let (run, mut working) = (self.0, Vec::new());
        for role in context.node().into_iter().flat_map(|it| run.roles_of(it)) {
            let there = context.further("before the command").fresh(&role.service.module);
            if let Some(test) = run.plan.program.works_test(&role.service)
                && run.judge(&there, &test).await.is_ok_and(|it| it.holds())
            {
                working.push(role);
            }
        }
        working
    }

    async fn after_probe(
        &self,
        context: &ExecutionContext,
        act: &Act,
        working: &[ServiceTarget],
    ) -> Result<(), Interrupt> {
        let mut names = match act.host_changes.take().filter(|it| !it.names().is_empty()) {
            Some(changes) => self.reconstruct(context, &changes).await.1,
            None => Vec::new(),
        };
        for service in working {
            let there = context.further("after the command");
            if names.is_empty() && self.0.gate().watch().fails_its_test(&there, service).await {
                names.push(service.name());
            }
        }
        if names.is_empty() {
            return Ok(());
        }
        self.0.command_effects.has_disturbed.set(true);
        let failed = context.fail(
            RunFailureKind::Failed,
            messages::disturbed_by_probe(&names.join(", ")),
        );
        if let Interrupt::RunFailure(failure) = &failed {
            self.0.record(EventKind::StepEnded {
                place: context.place(),
                what: "watch the host".to_owned(),
                result: StepResult::RunFailure((**failure).clone()),
                status: None,
                output: String::new(),
                errors: String::new(),
                took: Duration::ZERO,
            });
        }
        Err(failed)
    }

    /// A command that has left something down on another host must not do the same here. That includes an earlier run's.
    pub async fn before_command(
        &self,
        context: &ExecutionContext,
        call: &CommandCall,
    ) -> Result<(), Interrupt> {
        self.0
            .left_hosts()
            .refuse_others(context, self.0.current_node(context)?)
            .await?;
        if !self.any_restarts(&[call]) {
            return Ok(());
        }
        let command = describe(&call.command.node);
        let is_due = |node: &NodeName, it: &Disturbance| {
            it.is_left && it.command.as_ref() == Some(&command) && context.node() != Some(node)
        };
        self.compare_others(context, is_due).await?;
        self.0.gate().watch().check(context).await
    }

    pub async fn after_command(&self, context: &ExecutionContext, call: &CommandCall, act: &Act) {
        let (run, Some(node), Some(changes)) = (self.0, context.node(), act.host_changes.take()) else {
            return;
        };
        // Somebody may have repaired such a host by hand, or an earlier attempt has ended what the command would end.
        let mut repeated = run
            .resume
            .past()
            .into_iter()
            .flat_map(|it| &it.aftermath.begun_anew);
        let is_repeated = repeated.any(|it| context.path.is_in(it) || it.is_in(&context.path));
        if !is_repeated && run.resume.failures_in(&context.path).next().is_none() {
            Rc::make_mut(&mut self.state().tried).insert(node.clone());
        }
        if changes.names().is_empty() {
            return;
        }
        let (before, names) = self.reconstruct(context, &changes).await;
        if names.is_empty() {
            return;
        }
        let command = describe(&call.command.node);
        let is_news = Rc::make_mut(&mut self.state().restarts).insert(command.clone());
        // A service that a module knows has its own note, its own waits, and may stay stopped.
        let is_of_module = run
            .state
            .borrow()
            .disruptive
            .iter()
            .any(|(text, _)| *text == command);
        if is_news && !is_of_module {
            run.record(EventKind::Note {
                place: context.place(),
                text: messages::disturbed_by_command(&names.join(", ")),
            });
        }
        let is_stopped = is_of_module
            && run
                .state
                .borrow()
                .stopped
                .in_order()
                .iter()
                .any(|it| it.node == *node);
        let is_compared = run.state.borrow().gate.baselines.contains_key(node);
        let before = before.map(|it| Baseline {
            commands: vec![act.command.clone()],
            ..it
        });
        // A whole reading from before the block shows more than the watch.
        let baseline = match (self.take_reading_before_block(node), before) {
            (Some(first), Some(before)) if first.state.is_none() => Some(Baseline {
                members: first.members,
                commands: first.commands,
                ..before
            }),
            (Some(first), _) => Some(Baseline {
                spares_modules: false,
                ..first
            }),
            (None, before) => before,
        };
        if let Some(baseline) = baseline.filter(|_| !is_stopped && !is_compared) {
            self.state().pending.entry(node.clone()).or_insert(Disturbance {
                baseline,
                command: Some(command),
                place: context.place(),
                is_left: false,
            });
        }
    }

    /// The host before the command, unless it cannot be read, and what the command has restarted or ended there.
    async fn reconstruct(
        &self,
        context: &ExecutionContext,
        changes: &HostChanges,
    ) -> (Option<Baseline>, Vec<String>) {
        let (run, mut baseline) = (self.0, None);
        let mut names = changes.names();
        if !run.plan.inventory.is_simulated {
            let command = HostState::command_with(changes.units().map(|(name, _)| name));
            let (reply, as_root) = read_host(run, &context.further("what it has changed"), command).await;
            if let Ok(now) = read(&reply) {
                let before;
                (before, names) = changes.reconstruct(&now);
                baseline = Some(Baseline {
                    state: Some(Rc::new(before)),
                    as_root,
                    ..Baseline::default()
                });
            }
        }
        names.retain(|it| !run.plan.inventory.installation.ignores(it));
        (baseline, names)
    }

    /// A run ends only when each host is as it was. A later line at the prompt may still start something.
    pub async fn compare_last(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        self.compare_others(context, |_, _| self.0.is_runbook).await?;
        let flawed = Vec::from_iter(self.state().flawed.keys().cloned());
        for node in flawed {
            let mut there = context.further(&format!("what was left on {node}"));
            there.frame.place = ExecutionTarget::Node(node);
            if let Some(comparison) = Comparison::of(self.0, &there) {
                comparison.judge_flaws().await?;
            }
        }
        Ok(())
    }

    async fn compare_others(
        &self,
        context: &ExecutionContext,
        is_due: impl Fn(&NodeName, &Disturbance) -> bool,
    ) -> Result<(), Interrupt> {
        let pending = self.state().pending.clone();
        for (node, it) in pending.iter().filter(|(node, it)| is_due(node, it)) {
            let mut there = context.further(&format!("what was left on {node}"));
            (there.step, there.span) = (it.place.step, it.place.span);
            there.frame.place = ExecutionTarget::Node(node.clone());
            self.compare(&there, node).await?;
        }
        Ok(())
    }

    pub async fn compare(&self, context: &ExecutionContext, node: &NodeName) -> Result<(), Interrupt> {
        let Some(pending) = self.state().pending.remove(node) else {
            return Ok(());
        };
        let mut there = context.further("after its commands");
        there.span = pending.place.span;
        let Some(comparison) = Comparison::of(self.0, &there) else {
            return Ok(());
        };
        if comparison.baseline().is_none() {
            comparison.set_baseline(pending.baseline.clone());
            // If the run is killed while it waits, the next one must not take a broken host for the normal state.
            Box::pin(self.0.records().note_baseline(node, &pending.baseline)).await;
        }
        comparison.end().await
    }
}

fn is_among(known: &BTreeSet<String>, commands: &[&CommandCall]) -> bool {
    !known.is_empty()
        && commands
            .iter()
            .any(|it| known.contains(&describe(&it.command.node)))
}
