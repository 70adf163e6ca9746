//! Learns from the readings around a command what it does.
//!
//! If a block with unknown commands has restarted or ended something, they count as a restart from then on: each further
//! host leaves its pools for its block. `rollout/canary.rs` sets the pace.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::passes::Trial;
use super::reading::read;
use super::record::{Baseline, Disturbance};
use super::{Watch, Went};
use crate::evaluate::describe;
use crate::inventory::NodeName;
use crate::journal::RunFailureKind;
use crate::library::HostState;
use crate::plan::{OnStep, ServiceTarget};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::syntax::CommandCall;

/// A host before a probe that may be a deploy script.
pub(in crate::run) struct BeforeProbe {
    /// The declared services that work there.
    working: Vec<ServiceTarget>,
    state: Option<HostState>,
}

impl Watch<'_> {
    /// The commands of an `on` that are watched on this host.
    pub fn commands<'o>(
        &self,
        context: &ExecutionContext,
        on: &'o OnStep,
        node: &NodeName,
    ) -> Vec<&'o CommandCall> {
        let applies = context.outage.is_none()
            && !context.is_hook
            && !self.run.is_dry_run()
            && (self.run.is_simulation() || !self.plan.inventory.is_simulated);
        if !applies || !self.is_watched(node) {
            return Vec::new();
        }
        on.watched_commands(self.plan)
    }

    pub fn any_restarts(&self, commands: &[&CommandCall]) -> bool {
        is_among(&self.records().restarts, commands)
    }

    pub fn any_stops(&self, commands: &[&CommandCall]) -> bool {
        is_among(&self.records().stops, commands)
    }

    /// Whether a probe may be a deploy script.
    pub fn doubts(&self, context: &ExecutionContext, call: &CommandCall) -> bool {
        self.circumstances.doubts_probes
            && self.plan.program.is_users_text(call.command.span)
            && context.node().is_some_and(|node| self.is_watched(node))
    }

    pub(super) async fn before_probe(&self, context: &ExecutionContext) -> BeforeProbe {
        let there = context.further("before the command");
        let mut working = Vec::new();
        for role in context
            .node()
            .into_iter()
            .flat_map(|node| self.run.roles_of(node))
        {
            if let Some(test) = self.plan.program.works_test(&role.service)
                && self.run.holds(&there.fresh(&role.service.module), &test).await
            {
                working.push(role);
            }
        }
        let state = self.read_briefly(&there, None).await;
        BeforeProbe { working, state }
    }

    async fn read_briefly(&self, there: &ExecutionContext, earlier: Option<&HostState>) -> Option<HostState> {
        if self.plan.inventory.is_simulated {
            return None;
        }
        read(
            &self
                .read_host(there, HostState::brief_command(earlier))
                .await
                .reply,
        )
        .ok()
    }

    /// Fails if the probe has restarted or ended something.
    pub(super) async fn after_probe(
        &self,
        context: &ExecutionContext,
        before: BeforeProbe,
        went: Went,
    ) -> Result<(), Interrupt> {
        let Some(node) = context.node() else {
            return Ok(());
        };
        let mut names = std::mem::take(&mut self.record(node).interrupted);
        if let Some(state) = before.state.filter(|_| went != Went::Unanswered)
            && let Some(now) = self
                .read_briefly(&context.further("what it has changed"), Some(&state))
                .await
        {
            names = now.disturbed_since(&state);
        }
        names.retain(|name| !self.plan.inventory.installation.ignores(name));
        let there = context.further("after the command");
        for service in &before.working {
            if names.is_empty() && self.fails_its_test(&there, service).await {
                names.insert(service.name());
            }
        }
        if names.is_empty() {
            return Ok(());
        }
        self.run.note_disturbing_probe();
        let message = format!(
            "{} restarted or stopped working during the command, and no guard applied; check it now, and pass --act or \
             --rolling for a command that changes something",
            listed(names)
        );
        let failed = context.fail(RunFailureKind::Failed, message);
        if let Interrupt::RunFailure(failure) = &failed {
            self.tell_failure(context, "watch the host".to_owned(), failure);
        }
        Err(failed)
    }

    /// A command that has left something down on another host must not do the same here. That includes an earlier run's.
    pub(super) async fn before_command(
        &self,
        context: &ExecutionContext,
        call: &CommandCall,
    ) -> Result<(), Interrupt> {
        let Some(node) = context.node() else {
            return Ok(());
        };
        self.run.refuse_beside_broken(context, node).await?;
        let command = describe(&call.command.node);
        let is_due = |other: &NodeName, block: &Disturbance| {
            block.is_left && other != node && block.commands.contains(&command)
        };
        self.compare_others(context, is_due).await?;
        if self.any_restarts(&[call]) {
            self.check_units(context).await?;
        }
        let is_read = self.recall(node, |record| record.due.after_block.is_some());
        if !is_read
            && let Some(first) = self
                .read_first(&context.further("before the command"), node)
                .await
        {
            self.record(node).due.after_block = Some(Disturbance {
                is_for_one_command: true,
                ..Disturbance::new(first, context.place())
            });
        }
        Ok(())
    }

    pub(super) async fn after_command(&self, context: &ExecutionContext, call: &CommandCall) {
        let Some(node) = context.node() else { return };
        let mut is_for_one_command = false;
        if let Some(block) = &mut self.record(node).due.after_block {
            block.commands.push(describe(&call.command.node));
            is_for_one_command = std::mem::take(&mut block.is_for_one_command);
        }
        if is_for_one_command {
            self.learn(context, node).await;
            self.record(node).due.drop_undisturbed();
        }
    }

    /// Reads the host again, and learns whether its watched commands restart anything.
    pub(super) async fn learn(&self, context: &ExecutionContext, node: &NodeName) {
        let Some(mut block) = self.record(node).due.after_block.take() else {
            return;
        };
        let disturbed = self.find_disturbed(context, node, &mut block.baseline).await;
        if let Some(mut names) = disturbed.filter(|_| !block.commands.is_empty()) {
            // Somebody may have repaired such a host by hand, or an earlier attempt has ended what the command would end.
            if !self.run.is_repeated(context) {
                self.records().passes.add(Trial::Commands, node);
            }
            let mut commands = block.commands.iter();
            let is_news = commands.any(|command| !self.records().restarts.contains(command));
            // A service that a module knows has its own note, its own waits, and may stay stopped.
            let is_of_module = self.run.has_taken_service_down(&block.commands);
            if !names.is_empty() {
                Rc::make_mut(&mut self.records().restarts).extend(block.commands.clone());
                let is_stopped = is_of_module && !self.run.stops_on(node).is_empty();
                if is_stopped || self.record(node).due.after_take_out.is_some() {
                    return;
                }
            }
            if !is_of_module {
                names.retain(|name| !self.record(node).has_started(name));
            }
            if names.is_empty() {
                block.commands.clear();
            } else if is_news && !is_of_module {
                let names = listed(names);
                let text =
                    format!("this block restarted or stopped {names}, so it counts as a restart from now on");
                self.note(context, text);
            }
            block.baseline.spares_modules &= block.commands.is_empty();
        }
        self.record(node).due.after_block = Some(block);
    }

    /// What has restarted or ended since the first reading, if the host tells. The baseline keeps the new reading.
    async fn find_disturbed(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        first: &mut Baseline,
    ) -> Option<BTreeSet<String>> {
        let there = context.further("what it has changed");
        let mut names = if self.plan.inventory.is_simulated {
            std::mem::take(&mut self.record(node).interrupted)
        } else {
            let before = first.state.clone()?;
            let command = before.command_again();
            if !self.run.may_probe(&there, node, &command) {
                return None;
            }
            let now = read(&self.probe(&there, command, first.as_root).await).ok()?;
            first.unused.insert(Rc::new(now)).disturbed_since(&before)
        };
        names.retain(|name| !self.plan.inventory.installation.ignores(name));
        Some(names)
    }
}

fn is_among(known: &BTreeSet<String>, commands: &[&CommandCall]) -> bool {
    !known.is_empty()
        && commands
            .iter()
            .any(|call| known.contains(&describe(&call.command.node)))
}

fn listed(names: BTreeSet<String>) -> String {
    let names: Vec<String> = names.into_iter().collect();
    names.join(", ")
}
