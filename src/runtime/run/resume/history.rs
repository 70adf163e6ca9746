//! Tells the steps that a resume replays from those that it takes.

use crate::inventory::NodeName;
use crate::run::execution_context::ExecutionContext;
use crate::run::executor::Executor;
use crate::value::CommandLine;

impl Executor<'_> {
    /// The place for the checks around a step; `None` in an outage, and where [`Self::unless_replayed`] skips them.
    pub(in crate::run) fn place_of_checks(
        &self,
        context: &ExecutionContext,
        name: &str,
    ) -> Option<ExecutionContext> {
        self.unless_replayed(context, name)
            .filter(|_| context.outage.is_none())
    }

    /// The same for checks that an outage does not lift. A resume forgets the last probes of a run, so it may replay a
    /// change without its checks. These would judge the host of today by a step of the past.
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

    /// For a wait that the run has ended well and moved past: whether it has looked again. The journal has the time of each
    /// reply, but the run has read its clock a moment later. So the time alone may end a replayed wait at another look.
    pub(in crate::run) fn has_looked_again(&self, context: &ExecutionContext) -> Option<bool> {
        let (replay, past) = self.resume.replay().zip(self.resume.past())?;
        let is_behind = past.aftermath.held.contains(&context.path) && self.is_history(context);
        is_behind.then(|| replay.has_answers_left(&context.path))
    }

    /// Whether the run has stopped in the middle of the current host's block, and has been resumed since. A replay gets the
    /// answer that the run got at the same place, however often it was resumed later.
    pub(in crate::run) fn was_interrupted(&self, context: &ExecutionContext) -> bool {
        let Some((replay, past)) = self.resume.replay().zip(self.resume.past()) else {
            return false;
        };
        let turn = context.path.bodies().next();
        let interruption = turn.and_then(|turn| past.interruption_of(&turn));
        interruption.is_some_and(|order| replay.has_passed(order))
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
