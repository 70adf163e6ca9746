//! Reads a host before its block and after it. The difference says what has restarted, and what is missing.
//!
//! If a block with unknown commands has restarted or ended something, they count as a restart from then on: each further
//! host leaves its pools for its block. `rollout/canary.rs` sets the pace.
//!
//! After any other change, the comparison finds a port that a `restart` has not brought back, or a setting that refuses
//! new logins while the run's own connection stays open. The host must still count as up in its systems; see `members.rs`.

use std::cell::RefMut;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::{join, join_all};

use super::Baseline;
use super::comparison::Comparison;
use super::host_reading::{login_command, may_read_as_root, probe, read, read_host, why_no_login};
use super::members::members_up;
use super::state::{Disturbance, WatchedHosts};
use crate::check::VerbDefinition;
use crate::check::conventions::{ON_CHANGING_BLOCK, ON_FAILING_HOST, ON_FIRST_RETURN};
use crate::evaluate::{ExecutionTarget, describe};
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{EventKind, RunFailureKind, StepResult};
use crate::library::HostState;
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
        self.drop_reading(node);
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

    pub fn note_interrupted(&self, context: &ExecutionContext, units: &[String]) {
        if let Some(node) = context.node().filter(|_| !units.is_empty()) {
            self.state()
                .interrupted
                .entry(node.clone())
                .or_default()
                .extend(units.iter().cloned());
        }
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

    /// Reads at once the hosts that will wait for a canary. The transport keeps the answers for their blocks.
    pub async fn read_ahead(&self, context: &ExecutionContext, on: &OnStep, nodes: &NodeSet) {
        let (run, mut command) = (self.0, HostState::command(None));
        if run.is_history(context) || context.node().is_some() {
            return;
        }
        command.kind = CommandKind::ReadingAhead;
        let readings = nodes.iter().take(run.fan_out()).map(async |node| {
            let mut there = context.clone();
            // A resume replays none of this.
            (there.path, there.frame.place) = (context.path.comparing(), ExecutionTarget::Node(node.clone()));
            if self.may_compare(&there, on) && !run.is_left_out_host(node) {
                probe(run, &there, command.clone(), may_read_as_root(run, &there)).await;
            }
        });
        join_all(readings).await;
    }

    /// `None` if the host cannot be read. A simulated host and a replay without this reading have no state.
    async fn read_first(&self, there: &ExecutionContext) -> Option<Baseline> {
        let (run, mut command) = (self.0, HostState::command(None));
        command.kind = CommandKind::BeforeNewLogin;
        self.state().interrupted.remove(there.node()?);
        if run.plan.inventory.is_simulated || !run.may_probe(there, there.node()?, &command) {
            return Some(Baseline::default());
        }
        let (reply, as_root) = read_host(run, there, command).await;
        Some(Baseline {
            state: Some(Rc::new(read(&reply).ok()?)),
            as_root,
            ..Baseline::default()
        })
    }

    /// Reads the host, and asks which of its members are up.
    pub async fn read_before_block(&self, context: &ExecutionContext, on: &OnStep, node: &NodeName) {
        let (run, there) = (self.0, context.further("before its block"));
        // The work may be the repair of a dead host.
        let Some(first) = self.read_first(&there).await else {
            return;
        };
        let baseline = Baseline {
            members: members_up(run, &there, on, node).await,
            spares_modules: true,
            is_follower: context.turn.is_follower,
            ..first
        };
        if baseline.state.is_some() || !baseline.members.is_empty() {
            self.keep(context, baseline, false);
        }
    }

    fn keep(&self, context: &ExecutionContext, baseline: Baseline, is_for_one_command: bool) {
        let pending = Disturbance {
            baseline,
            commands: Vec::new(),
            is_for_one_command,
            place: context.place(),
            is_left: false,
        };
        let node = context.node().cloned();
        self.state().pending.extend(node.map(|it| (it, pending)));
    }

    /// Forgets the reading of a host, unless a watched command may have disturbed it.
    fn drop_reading(&self, node: &NodeName) {
        let pending = &mut self.state().pending;
        if pending.get(node).is_some_and(|it| it.commands.is_empty()) {
            pending.remove(node);
        }
    }

    /// Ends the watch of a block that has failed.
    pub fn give_up(&self, node: &NodeName, on: &OnStep, outcome: &StepOutcome) {
        self.drop_reading(node);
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
        self.read_after(context, node).await;
        if is_skipped {
            self.drop_reading(node);
        }
        let pending = self.state().pending.get(node).cloned();
        if let Some(pending) = pending.filter(|it| context.turn.is_only_host && !it.commands.is_empty())
            && let Some(comparison) = Comparison::of(run, context)
            && let Some(ended) = comparison.find_ended(&pending.baseline).await
        {
            run.record(EventKind::Note {
                place: context.place(),
                text: messages::compared_later(&ended),
            });
            Rc::make_mut(&mut self.state().stops).extend(pending.commands);
            if let Some(left) = self.state().pending.get_mut(node) {
                (left.is_left, left.baseline.unused) = (true, None);
            }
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
        let look = async |name| match self.0.plan.inventory.is_simulated {
            true => None,
            false => read(
                &read_host(self.0, &context.further(name), HostState::brief_command())
                    .await
                    .0,
            )
            .ok(),
        };
        let before = look("before the command").await;
        let outcome = self.0.send_command(context, call, act).await;
        let mut names = self
            .state()
            .interrupted
            .remove(self.0.current_node(context)?)
            .unwrap_or_default();
        if let Some(before) = before.filter(|_| act.has_reply.get())
            && let Some(now) = look("what it has changed").await
        {
            names = now.disturbed_since(&before);
        }
        names.retain(|it| !self.0.plan.inventory.installation.ignores(it));
        self.after_probe(context, Vec::from_iter(names), &working)
            .await
            .and(outcome)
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
        mut names: Vec<String>,
        working: &[ServiceTarget],
    ) -> Result<(), Interrupt> {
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
        let (run, node) = (self.0, self.0.current_node(context)?);
        run.left_hosts().refuse_others(context, node).await?;
        let command = describe(&call.command.node);
        let is_due = |other: &NodeName, it: &Disturbance| {
            it.is_left && other != node && it.commands.contains(&command)
        };
        self.compare_others(context, is_due).await?;
        if self.any_restarts(&[call]) {
            run.gate().watch().check(context).await?;
        }
        let is_read = self.state().pending.contains_key(node);
        if !is_read && let Some(first) = self.read_first(&context.further("before the command")).await {
            self.keep(context, first, true);
        }
        Ok(())
    }

    pub async fn after_command(&self, context: &ExecutionContext, call: &CommandCall) {
        let Some(node) = context.node() else { return };
        let mut is_for_one_command = false;
        if let Some(pending) = self.state().pending.get_mut(node) {
            pending.commands.push(describe(&call.command.node));
            is_for_one_command = std::mem::take(&mut pending.is_for_one_command);
        }
        if is_for_one_command {
            self.learn(context, node).await;
            self.drop_reading(node);
        }
    }

    /// Takes the second reading of a block, and tries a new login meanwhile.
    async fn read_after(&self, context: &ExecutionContext, node: &NodeName) {
        let (run, there) = (self.0, context.further("after its block"));
        let as_root = match self.state().pending.get(node) {
            Some(it) if it.baseline.state.is_some() => Some(it.baseline.as_root),
            _ => None,
        };
        let log_in = async {
            // A replay must ask where the run has asked: here, or in the comparison.
            let as_root = as_root.filter(|_| run.may_probe(&there, node, &login_command()))?;
            Some(why_no_login(run, &there, as_root).await.is_none())
        };
        let (has_new_login, ()) = join(log_in, self.learn(context, node)).await;
        if let Some(pending) = self.state().pending.get_mut(node) {
            pending.baseline.has_new_login = has_new_login == Some(true);
        }
    }

    /// Reads the host again, and learns whether its watched commands restart anything.
    async fn learn(&self, context: &ExecutionContext, node: &NodeName) {
        let run = self.0;
        let Some(mut pending) = self.state().pending.remove(node) else {
            return;
        };
        let names = self.find_disturbed(context, &mut pending.baseline).await;
        if let Some(mut names) = names.filter(|_| !pending.commands.is_empty()) {
            if !self.is_repeated(context) {
                Rc::make_mut(&mut self.state().tried).insert(node.clone());
            }
            let is_news = pending
                .commands
                .iter()
                .any(|it| !self.state().restarts.contains(it));
            if !names.is_empty() {
                Rc::make_mut(&mut self.state().restarts).extend(pending.commands.clone());
            }
            // A service that a module knows has its own note, its own waits, and may stay stopped.
            let state = run.state.borrow();
            let is_of_module = state
                .disruptive
                .iter()
                .any(|(text, _)| pending.commands.contains(text));
            let is_stopped = is_of_module && state.stopped.in_order().iter().any(|it| it.node == *node);
            let is_compared = state.gate.baselines.contains_key(node);
            drop(state);
            if !names.is_empty() && (is_stopped || is_compared) {
                return;
            }
            if !is_of_module {
                names.retain(|it| !run.gate().watch().has_started(node, it));
            }
            if names.is_empty() {
                pending.commands.clear();
            } else if is_news && !is_of_module {
                run.record(EventKind::Note {
                    place: context.place(),
                    text: messages::disturbed_by_block(&Vec::from_iter(names).join(", ")),
                });
            }
            pending.baseline.spares_modules &= pending.commands.is_empty();
        }
        self.state().pending.insert(node.clone(), pending);
    }

    /// Somebody may have repaired such a host by hand, or an earlier attempt has ended what the command would end.
    fn is_repeated(&self, context: &ExecutionContext) -> bool {
        let resume = &self.0.resume;
        let mut repeated = resume.past().into_iter().flat_map(|it| &it.aftermath.begun_anew);
        repeated.any(|it| context.path.is_in(it) || it.is_in(&context.path))
            || resume.failures_in(&context.path).next().is_some()
    }

    /// What has restarted or ended since the first reading, if the host tells. The baseline keeps the new reading.
    async fn find_disturbed(
        &self,
        context: &ExecutionContext,
        first: &mut Baseline,
    ) -> Option<BTreeSet<String>> {
        let (run, there) = (self.0, context.further("what it has changed"));
        let mut names = if run.plan.inventory.is_simulated {
            self.state().interrupted.remove(there.node()?).unwrap_or_default()
        } else {
            let command = HostState::command(first.state.as_deref());
            let before = first.state.clone()?;
            if !run.may_probe(&there, there.node()?, &command) {
                return None;
            }
            let now = read(&probe(run, &there, command, first.as_root).await).ok()?;
            first.unused.insert(Rc::new(now)).disturbed_since(&before)
        };
        names.retain(|it| !run.plan.inventory.installation.ignores(it));
        Some(names)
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
