//! A changed host must keep serving, however long the run takes. The count of a budget shows one that does not, and its own
//! test then decides: somebody may have drained it on purpose.

use std::time::Duration;

use super::Watch;
use super::look::{Sighting, place_of_look};
use super::record::HostRecord;
use super::watched::{Subject, Watched};
use crate::diagnostic::Spanned;
use crate::inventory::NodeName;
use crate::library::Health;
use crate::plan::ServiceTarget;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::syntax::Test;

impl Watch<'_> {
    fn test_of(&self, member: &ServiceTarget, node: &NodeName) -> Option<Spanned<Test>> {
        let program = &self.plan.program;
        program
            .works_test(&member.service)
            .or_else(|| program.pool_test(&member.service, node))
    }

    /// A member has passed its test after a change.
    pub fn add_member(&self, context: &ExecutionContext, member: &ServiceTarget) {
        let is_rollout = self.sees_units() && self.circumstances.is_runbook && !self.run.is_absence_command();
        let Some(node) = context
            .node()
            .filter(|node| is_rollout && self.test_of(member, node).is_some())
        else {
            return;
        };
        let subject = Subject::Service(member.clone());
        let mut watched = Watched::new(context, member.name(), subject, self.run.now());
        watched.is_paused = true;
        self.record(node).members.insert(member.key(), watched);
    }

    /// Refuses if a changed host no longer serves in one of these services.
    pub(super) async fn check_members(
        &self,
        context: &ExecutionContext,
        services: &[ServiceTarget],
    ) -> Result<(), Interrupt> {
        // A member may need what the run has stopped.
        let is_exempt = context.is_cleanup || context.outage.is_some() || self.run.has_stopped_anything();
        if is_exempt || self.plan.inventory.is_simulated || self.run.is_history(context) {
            return Ok(());
        }
        let mut outcome = Ok(());
        for service in services {
            for seen in Box::pin(self.find_failing(context, service)).await {
                let refused = self.refuse(context, &seen);
                if refused.is_ok() {
                    self.record(&seen.node).members.remove(&seen.key);
                }
                // The summary must name every such host.
                outcome = outcome.and(refused);
            }
        }
        outcome
    }

    async fn find_failing(&self, context: &ExecutionContext, service: &ServiceTarget) -> Vec<Sighting> {
        let key = service.key();
        let watched_in = |record: &HostRecord| {
            record
                .members
                .get(&key)
                .filter(|watched| !watched.is_paused)
                .cloned()
        };
        if !self
            .records()
            .iter()
            .any(|(_, record)| watched_in(record).is_some())
        {
            return Vec::new();
        }
        let mut there = context.catching();
        there.path = context.path.watching();
        there.is_kept = false;
        let mut failing = Vec::new();
        for node in &self.run.find_down(&there, service).await {
            // A host at work counts as down without a probe, even if it has finished since.
            if self.recall(node, watched_in).is_some()
                && !context.turn.at_work.contains(node)
                && !self.run.is_left_out(node)
                && let Some(test) = self.test_of(service, node)
                && self.keeps_failing(&place_of_look(context, node), service, &test).await
                // Its host may have taken it down meanwhile.
                && let Some(watched) = self.recall(node, watched_in)
            {
                failing.push(Sighting {
                    node: node.clone(),
                    key: key.clone(),
                    watched,
                    health: Health::Failing,
                    time_left: Duration::ZERO,
                });
            }
        }
        failing
    }
}
