//! Reads a host before its block and after it.
//!
//! The comparison then finds a port that a `restart` has not brought back, or a setting that refuses new logins while the
//! run's own connection stays open. The host must still count as up in its systems; see `systems`.

use std::rc::Rc;

use futures_util::future::{join, join_all};

use super::reading::{FirstReading, first_command, login_command, read};
use super::record::{Baseline, Disturbance};
use super::{Trial, Watch};
use crate::evaluate::ExecutionTarget;
use crate::inventory::{NodeName, NodeSet};
use crate::library::HostState;
use crate::plan::OnStep;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::value::CommandKind;

impl Watch<'_> {
    pub fn is_watched(&self, node: &NodeName) -> bool {
        self.plan
            .watched_groups()
            .iter()
            .any(|group| group.contains(node))
    }

    /// Whether the host may be compared after this block, whatever that is seen to do.
    pub(super) fn may_compare(&self, context: &ExecutionContext, on: &OnStep) -> bool {
        let Some(node) = self.comparison(context).map(|comparison| comparison.node) else {
            return false;
        };
        let is_read = self.recall(node, |record| {
            record.due.after_take_out.is_some() || record.due.after_block.is_some()
        });
        !is_read && !self.run.is_dry_run() && self.is_watched(node) && on.compares_each_host(self.plan)
    }

    /// Reads at once the hosts that will wait for a canary. The transport keeps the answers for their blocks.
    pub async fn read_ahead(&self, context: &ExecutionContext, on: &OnStep, nodes: &NodeSet) {
        if self.run.is_history(context) || context.node().is_some() {
            return;
        }
        let mut command = HostState::glance_command();
        command.kind = CommandKind::ReadingAhead;
        let readings = nodes.iter().take(self.circumstances.fan_out).map(async |node| {
            let mut there = context.clone();
            // A resume replays none of this.
            there.path = context.path.comparing();
            there.frame.place = ExecutionTarget::Node(node.clone());
            if self.may_compare(&there, on) && !self.run.is_left_out(node) {
                self.probe(&there, command.clone(), self.may_read_as_root(&there))
                    .await;
            }
        });
        join_all(readings).await;
    }

    /// `None` if the host cannot be read. A simulated host and a replay without this reading have no state.
    pub(super) async fn read_first(&self, there: &ExecutionContext, node: &NodeName) -> Option<Baseline> {
        let command = first_command(HostState::glance_command());
        self.update(node, |record| record.interrupted.clear());
        if self.plan.inventory.is_simulated || !self.run.may_probe(there, node, &command) {
            return Some(Baseline::default());
        }
        let FirstReading { reply, as_root } = self.read_host(there, command).await;
        Some(Baseline {
            state: Some(Rc::new(read(&reply).ok()?)),
            as_root,
            ..Baseline::default()
        })
    }

    /// Reads the host, and asks which of its members are up.
    pub(super) async fn read_before_block(&self, context: &ExecutionContext, on: &OnStep, node: &NodeName) {
        let there = context.further("before its block");
        // The work may be the repair of a dead host.
        let Some(first) = self.read_first(&there, node).await else {
            return;
        };
        let baseline = Baseline {
            members: self.members_up(&there, on, node).await,
            spares_modules: true,
            is_follower: context.turn.is_follower,
            ..first
        };
        if baseline.state.is_some() || !baseline.members.is_empty() {
            self.record(node).due.after_block = Some(Disturbance::new(baseline, context.place()));
        }
    }

    /// Returns whether the host was unwell, and has been repaired.
    pub(super) async fn after_steps(
        &self,
        context: &ExecutionContext,
        on: &OnStep,
        is_skipped: bool,
    ) -> Result<bool, Interrupt> {
        if let Some(node) = context.node() {
            self.compare_after_block(context, node, is_skipped).await?;
        }
        let Some(comparison) = self.comparison(context).filter(|_| !is_skipped) else {
            return Ok(false);
        };
        // A `try` may have caught a difference, and repaired it.
        let was_unwell = self.is_unwell(context);
        if was_unwell {
            Box::pin(comparison.end()).await?;
        }
        if on.is_last_change(self.plan) {
            Box::pin(comparison.judge_flaws()).await?;
        }
        Ok(was_unwell)
    }

    /// Makes every comparison that is open.
    pub(super) async fn after_repair(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        if let Some(node) = context.node() {
            self.compare_disturbed(context, node).await?;
        }
        if let Some(comparison) = self.comparison(context) {
            Box::pin(comparison.end()).await?;
            Box::pin(comparison.judge_flaws()).await?;
        }
        Ok(())
    }

    /// Compares a host after the steps of its block, unless a later statement may start what they have ended.
    async fn compare_after_block(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        is_skipped: bool,
    ) -> Result<(), Interrupt> {
        let pending = || self.recall(node, |record| record.due.after_block.clone());
        let is_own = pending().is_some_and(|block| block.place.path.is_in(&context.path));
        if context.turn.watched.is_empty() && !is_own {
            return Ok(());
        }
        self.read_after_block(context, node).await;
        if is_skipped {
            self.update(node, |record| record.due.drop_undisturbed());
        }
        if let Some(block) = pending().filter(|block| context.turn.is_only_host && !block.commands.is_empty())
            && let Some(comparison) = self.comparison(context)
            && let Some(ended) = comparison.find_ended(&block.baseline).await
        {
            comparison.note(format!(
                "{ended}; that must change before the run ends, or before another host runs the same command"
            ));
            Rc::make_mut(&mut self.records().stops).extend(block.commands);
            if let Some(block) = &mut self.record(node).due.after_block {
                block.is_left = true;
                block.baseline.unused = None;
            }
            return Ok(());
        }
        self.compare_disturbed(context, node).await
    }

    /// Takes the second reading of a block. The first host of each group tries a new login meanwhile. A later one leaves
    /// that to its comparison, and only if something has changed on which a login depends.
    async fn read_after_block(&self, context: &ExecutionContext, node: &NodeName) {
        let there = context.further("after its block");
        let as_root = self.recall(node, |record| {
            let baseline = &record.due.after_block.as_ref()?.baseline;
            baseline.state.is_some().then_some(baseline.as_root)
        });
        let trial = Trial::Login(context.step);
        let is_first = self.plan.inventory.groups().any(|(_, group)| {
            group.contains(node)
                && !self
                    .records()
                    .passes
                    .by_any(&trial, |other| group.contains(other))
        });
        let log_in = async {
            // A replay must ask where the run has asked: here, or in the comparison.
            let is_due = (is_first || self.run.is_history(&there))
                && self.run.may_probe(&there, node, &login_command());
            match as_root.filter(|_| is_due) {
                Some(as_root) => self.try_login(&there, as_root).await.is_none(),
                None => false,
            }
        };
        let (has_new_login, ()) = join(log_in, self.learn(context, node)).await;
        if has_new_login {
            self.records().passes.add(trial, node);
        }
        if let Some(Disturbance { baseline, .. }) = &mut self.record(node).due.after_block {
            let mut readings = baseline.unused.iter().zip(&baseline.state);
            baseline.has_new_login =
                has_new_login || (!is_first && readings.any(|(now, before)| now.lets_in_as(before)));
        }
    }

    /// A later line at the prompt may still start something.
    pub(super) async fn compare_last(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        self.compare_others(context, |_, _| self.circumstances.is_runbook)
            .await?;
        let flawed: Vec<NodeName> = self
            .records()
            .iter()
            .filter(|(_, record)| record.due.after_last_change.is_some())
            .map(|(node, _)| node.clone())
            .collect();
        for node in flawed {
            if let Some(comparison) = self.comparison(&place_of_left(context, &node)) {
                comparison.judge_flaws().await?;
            }
        }
        Ok(())
    }

    pub(super) async fn compare_others(
        &self,
        context: &ExecutionContext,
        is_due: impl Fn(&NodeName, &Disturbance) -> bool,
    ) -> Result<(), Interrupt> {
        let mut due = Vec::new();
        for (node, record) in self.records().iter() {
            if let Some(block) = record
                .due
                .after_block
                .as_ref()
                .filter(|block| is_due(node, block))
            {
                let mut there = place_of_left(context, node);
                there.step = block.place.step;
                there.span = block.place.span;
                due.push((node.clone(), there));
            }
        }
        for (node, there) in due {
            self.compare_disturbed(&there, &node).await?;
        }
        Ok(())
    }

    async fn compare_disturbed(&self, context: &ExecutionContext, node: &NodeName) -> Result<(), Interrupt> {
        let Some(block) = self.record(node).due.after_block.take() else {
            return Ok(());
        };
        let mut there = context.further("after its commands");
        there.span = block.place.span;
        let Some(comparison) = self.comparison(&there) else {
            return Ok(());
        };
        if comparison.baseline().is_none() {
            comparison.open_unstored(&block.baseline);
        }
        Box::pin(comparison.end()).await
    }
}

fn place_of_left(context: &ExecutionContext, node: &NodeName) -> ExecutionContext {
    let mut there = context.further(&format!("what was left on {node}"));
    there.frame.place = ExecutionTarget::Node(node.clone());
    there
}
