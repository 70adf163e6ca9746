//! Tells the steps that a resume replays from those that it takes.

use crate::inventory::NodeName;
use crate::run::execution_context::ExecutionContext;
use crate::run::executor::Executor;
use crate::value::CommandLine;

impl Executor<'_> {
    /// Whether the walk replays a step that the run has moved past, so that it must decide as it did then.
    pub(in crate::run) fn is_history(&self, context: &ExecutionContext) -> bool {
        let Some((replay, past)) = self.resume.replay().zip(self.resume.past()) else {
            return false;
        };
        let turn = context.path.bodies().next().unwrap_or_default();
        !replay.is_live() && (past.is_over(&turn) || replay.has_changes_left(&turn))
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
