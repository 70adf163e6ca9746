//! Checks that the journal of an earlier release lacks. A replay skips them, and they apply to the steps that have yet to act.

use crate::run::execution_context::ExecutionContext;
use crate::run::executor::Executor;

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
}
