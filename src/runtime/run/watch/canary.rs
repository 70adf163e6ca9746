//! The first host is watched before the others follow. They then wait less.

use std::time::Duration;

use super::Watch;
use super::passes::Trial;
use super::watched::Watched;
use crate::check::VerbDefinition;
use crate::check::conventions::Hook;
use crate::inventory::{NodeName, NodeSet};
use crate::plan::{OnStep, ServiceTarget, StepId};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::syntax::CommandCall;

/// The run ends so long after the restart on a later host.
const FOLLOWER_PROBATION: Duration = Duration::from_secs(5);

impl Watch<'_> {
    /// Whether a host with the same services has stayed up after the block of this `on`.
    pub(super) fn has_canary(&self, on: StepId, node: &NodeName) -> bool {
        let services_of = |node: &NodeName| -> Vec<String> {
            self.run.roles_of(node).iter().map(ServiceTarget::key).collect()
        };
        // The roles of a host are part of the state that holds the records.
        let passes = self.records().passes.clone();
        passes.by_any(&Trial::StayingUp(on), |other| {
            services_of(other) == services_of(node)
        })
    }

    /// Whether one of these hosts has run the watched commands.
    pub fn has_tried(&self, hosts: &NodeSet) -> bool {
        self.records()
            .passes
            .by_any(&Trial::Commands, |other| hosts.contains(other))
    }

    /// Whether a host that has finished its block shows that these commands are safe.
    pub fn is_proof(&self, node: &NodeName, commands: &[&CommandCall]) -> bool {
        let has_tried = commands.is_empty() || self.records().passes.by(&Trial::Commands, node);
        has_tried && !self.recall(node, |record| record.was_failing) && !self.run.is_left_out(node)
    }

    pub fn are_unchanged(&self, nodes: &NodeSet) -> bool {
        nodes
            .iter()
            .all(|node| self.recall(node, |record| record.is_unchanged))
    }

    fn has_passed_watch(&self, context: &ExecutionContext, verb: &VerbDefinition) -> bool {
        let passes = &self.records().passes;
        let own = Trial::OwnWatch(verb.module.clone());
        passes.by_any(&Trial::Watch(verb.module.clone()), |_| true)
            || context.node().is_some_and(|node| passes.by(&own, node))
    }

    /// Whether a verb that checks a block is not for this host.
    pub fn skips(&self, context: &ExecutionContext, verb: &VerbDefinition) -> bool {
        let program = &self.plan.program;
        // A pool can spare one host, and a runbook may drain it with a file that makes it fail its checks.
        if program.is_check_verb(verb, Hook::ChangingBlock) {
            let is_spared =
                context.turn.is_only_host && !context.turn.activates && !program.is_declared(&verb.module);
            return is_spared || context.turn.is_unchanged;
        }
        if !program.is_check_verb(verb, Hook::FirstReturn) {
            return false;
        }
        // A declared service has not read a file that was only copied.
        let is_unaffected = !context.turn.activates
            && program.is_declared(&verb.module)
            && context.hooks.contains(Hook::ChangingBlock);
        is_unaffected || context.undo.is_some() || self.has_passed_watch(context, verb)
    }

    pub fn note_passed(&self, context: &ExecutionContext, verb: &VerbDefinition, node: &NodeName) {
        let program = &self.plan.program;
        // A host that this run has drained fails the checks of its balancers on purpose.
        if program.is_check_verb(verb, Hook::FailingHost) && context.taken_out.is_empty() {
            self.record(node).was_failing = true;
        }
        if program.is_check_verb(verb, Hook::FirstReturn) && !self.has_passed_watch(context, verb) {
            let module = verb.module.clone();
            let trial = if self.run.was_interrupted(context) {
                Trial::OwnWatch(module)
            } else {
                Trial::Watch(module)
            };
            self.records().passes.add(trial, node);
        }
    }

    /// Watches what the block has restarted. Hosts that have begun together wait until one of them has had its time.
    pub(super) async fn watch_canary(
        &self,
        context: &ExecutionContext,
        on: &OnStep,
        can_roll_back: bool,
    ) -> Result<(), Interrupt> {
        let Some(node) = context.node() else {
            return Ok(());
        };
        let is_own = |watched: &Watched| watched.place.path.is_in(&context.path);
        let has_restarted = self.recall(node, |record| record.units.values().any(is_own));
        // The run would wait as long right after this block, when the backups are gone.
        let is_last_chance = can_roll_back && self.circumstances.is_runbook && on.is_last_change(self.plan);
        // In these cases each unit has its whole time at the end of the run.
        if !has_restarted
            || (context.turn.is_only_host && !is_last_chance)
            || context.outage.is_some()
            || on.takes_host_down(self.plan)
        {
            return Ok(());
        }
        if !self.run.is_history(context) {
            let is_due = |host: &NodeName, watched: &Watched| {
                host == node && is_own(watched) && !self.is_watched_by_service(node, watched)
            };
            self.wait_out(context, is_due, || self.has_canary(context.step, node))
                .await?;
        }
        self.records().passes.add(Trial::StayingUp(context.step), node);
        for watched in self
            .record(node)
            .units
            .values_mut()
            .filter(|watched| is_own(watched))
        {
            watched.probation = FOLLOWER_PROBATION;
        }
        Ok(())
    }
}
