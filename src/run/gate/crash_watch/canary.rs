//! After a restart, the first host with a set of services is watched before the others follow. They then wait less.

use std::rc::Rc;
use std::time::Duration;

use super::CrashWatch;
use super::watched::Watched;
use crate::inventory::NodeName;
use crate::plan::{OnStep, ServiceTarget, StepId};
use crate::run::execution_context::{ExecutionContext, Interrupt};

/// The run ends so long after the restart on a later host.
const FOLLOWER_PROBATION: Duration = Duration::from_secs(5);

impl CrashWatch<'_, '_> {
    fn kind_of(&self, on: StepId, node: &NodeName) -> (StepId, Vec<String>) {
        (on, self.0.roles_of(node).iter().map(ServiceTarget::key).collect())
    }

    /// Whether a host with the same services has stayed up after the block of this `on`.
    pub fn has_canary(&self, on: StepId, node: &NodeName) -> bool {
        let proven = self.state().proven.clone();
        !proven.is_empty() && proven.contains(&self.kind_of(on, node))
    }

    /// Ends the block of a host. Hosts that have begun together wait until one of them has had its time.
    pub async fn after_block(
        &self,
        context: &ExecutionContext,
        on: &OnStep,
        can_roll_back: bool,
    ) -> Result<(), Interrupt> {
        let (run, node) = (self.0, self.0.current_node(context)?);
        let is_own = |at: &NodeName, it: &Watched| at == node && it.place.path.is_in(&context.path);
        let mut has_restarted = false;
        self.retain(node, |it| {
            has_restarted |= is_own(node, it);
            true
        });
        // The run would wait as long right after this block, when the backups are gone.
        let is_last_chance = can_roll_back && run.is_runbook && on.is_last_change(run.plan);
        // In these cases each unit has its whole time at the end of the run.
        if !has_restarted
            || (context.turn.is_only_host && !is_last_chance)
            || context.outage.is_some()
            || on.takes_host_down(run.plan)
        {
            return Ok(());
        }
        let declared = &run.plan.inventory.installation.services;
        let is_here = |group: &str| {
            run.plan
                .inventory
                .group(group)
                .is_some_and(|it| it.contains(node))
        };
        let has_own_watch = declared.iter().any(|it| it.watch.is_some() && is_here(&it.group));
        if !has_own_watch && !run.is_history(context) {
            self.wait_out(context, is_own, || self.has_canary(context.step, node))
                .await?;
        }
        let kind = self.kind_of(context.step, node);
        Rc::make_mut(&mut self.state().proven).insert(kind);
        self.retain(node, |it| {
            if is_own(node, it) {
                it.probation = FOLLOWER_PROBATION;
            }
            true
        });
        Ok(())
    }
}
