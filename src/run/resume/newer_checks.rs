//! Checks that the journal of an earlier release lacks. A replay skips them, and they apply to the steps that have yet to act.

use crate::inventory::{NodeName, Revision};
use crate::run::execution_context::ExecutionContext;
use crate::run::executor::Executor;
use crate::value::CommandLine;

impl Executor<'_> {
    /// The place for checks that journals of earlier versions lack; `None` where they do not apply.
    pub(in crate::run) fn added_checks(
        &self,
        context: &ExecutionContext,
        name: &str,
    ) -> Option<ExecutionContext> {
        self.unless_replayed(context, name)
            .filter(|_| context.outage.is_none())
    }

    /// The same for checks that an outage does not lift.
    pub(in crate::run) fn unless_replayed(
        &self,
        context: &ExecutionContext,
        name: &str,
    ) -> Option<ExecutionContext> {
        let checks = context.further(name);
        let past = self.resume.past();
        (!past.is_some_and(|past| past.acted_without(&context.path, &checks.path))).then_some(checks)
    }

    /// Whether the walk replays a step that the run has moved past, so that it must decide as it did then.
    pub(in crate::run) fn is_history(&self, context: &ExecutionContext) -> bool {
        let Some((replay, past)) = self.resume.replay().zip(self.resume.past()) else {
            return false;
        };
        let turn = context.path.bodies().next().unwrap_or_default();
        !replay.is_live() && (past.is_over(&turn) || replay.has_changes_left(&turn))
    }

    /// The same for a run of 0.4 or earlier.
    pub(in crate::run) fn follows_older_run(&self, context: &ExecutionContext) -> bool {
        self.plan.inventory.installation.predates(Revision::OneWayBack) && self.is_history(context)
    }

    /// Whether a probe may be asked that the run may have left out. In history, only the journal can answer.
    pub(in crate::run) fn may_probe(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        command: &CommandLine,
    ) -> bool {
        !self.is_history(context)
            || self
                .resume
                .replay()
                .is_some_and(|it| it.has_reply(&context.path, node, command.as_str()))
    }
}
