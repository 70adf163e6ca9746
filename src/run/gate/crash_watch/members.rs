//! A changed host must keep serving, however long the run takes. The count of a budget shows one that does not, and its own
//! test then decides: somebody may have drained it on purpose.

use std::time::Duration;

use super::look::{Sighting, place_of_look};
use super::watched::{Subject, Watched};
use super::{CrashWatch, retain_on};
use crate::diagnostic::Spanned;
use crate::inventory::NodeName;
use crate::library::Health;
use crate::plan::ServiceTarget;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::syntax::Test;

impl CrashWatch<'_, '_> {
    fn test_of(&self, member: &ServiceTarget, node: &NodeName) -> Option<Spanned<Test>> {
        let program = &self.0.plan.program;
        program
            .works_test(&member.service)
            .or_else(|| program.pool_test(&member.service, node))
    }

    /// A member has passed its test after a change.
    pub fn add_member(&self, context: &ExecutionContext, member: &ServiceTarget) {
        let run = self.0;
        let is_rollout = self.applies() && run.is_runbook && run.environment.absence_command.get().is_none();
        let Some(node) = context
            .node()
            .filter(|node| is_rollout && self.test_of(member, node).is_some())
        else {
            return;
        };
        let watched = Watched {
            is_paused: true,
            ..Watched::new(
                context,
                member.name(),
                Subject::Service(member.clone()),
                run.now(),
            )
        };
        self.state().members.insert((node.clone(), member.key()), watched);
    }

    /// A later block on the host may mean to take it out of service.
    pub fn forget_members(&self, node: &NodeName) {
        retain_on(&mut self.state().members, node, |_| false);
    }

    pub async fn check_all_members(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        let services = self.0.plan.program.guarded_services();
        let all: Vec<_> = services.cloned().map(ServiceTarget::whole).collect();
        self.check_members(context, &all).await
    }

    /// Refuses if a changed host no longer serves in one of these services.
    pub async fn check_members(
        &self,
        context: &ExecutionContext,
        services: &[ServiceTarget],
    ) -> Result<(), Interrupt> {
        let run = self.0;
        // A member may need what the run has stopped.
        let is_exempt = context.is_cleanup
            || context.outage.is_some()
            || !run.state.borrow().stopped.in_order().is_empty();
        if is_exempt || self.state().members.is_empty() || run.is_history(context) {
            return Ok(());
        }
        let mut outcome = Ok(());
        for service in services {
            let failing = Box::pin(self.find_failing(context, service)).await;
            for seen in failing {
                let refused = self.refuse(context, &seen);
                if refused.is_ok() {
                    self.state().members.remove(&seen.key);
                }
                // The summary must name every such host.
                outcome = outcome.and(refused);
            }
        }
        outcome
    }

    async fn find_failing(&self, context: &ExecutionContext, service: &ServiceTarget) -> Vec<Sighting> {
        let run = self.0;
        let key = service.key();
        let is_watched = |(_, of): &(NodeName, String), watched: &Watched| *of == key && !watched.is_paused;
        if !self
            .state()
            .members
            .iter()
            .any(|(key, watched)| is_watched(key, watched))
        {
            return Vec::new();
        }
        let mut there = context.catching();
        there.path = context.path.watching();
        there.is_kept = false;
        let counted = run.gate().count_members(&there, service).await;
        let Some(counted) = counted.ok().filter(|counted| counted.blind.is_none()) else {
            return Vec::new();
        };
        let mut failing = Vec::new();
        for node in &counted.down.difference(&run.gate().absent().with_tokens(service)) {
            let key = (node.clone(), key.clone());
            let watched = || {
                self.state()
                    .members
                    .get(&key)
                    .filter(|watched| !watched.is_paused)
                    .cloned()
            };
            // A host at work counts as down without a probe, even if it has finished since.
            if watched().is_some()
                && !context.turn.at_work.contains(node)
                && !run.is_left_out_host(node)
                && let Some(test) = self.test_of(service, node)
                && self.keeps_failing(&place_of_look(context, node), service, &test).await
                // Its host may have taken it down meanwhile.
                && let Some(watched) = watched()
            {
                failing.push(Sighting {
                    key,
                    watched,
                    health: Health::Failing,
                    time_left: Duration::ZERO,
                });
            }
        }
        failing
    }
}
