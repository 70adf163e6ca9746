//! A block that starts again measures again, and may then take what it has changed itself for the state before it.

use std::sync::LazyLock;

use regex::Regex;

use super::resumed::Difference;
use super::state_comparison::{MEASURED_AGAIN, STATE_DIFFERS};
use crate::evaluate::describe;
use crate::library::show_line;
use crate::plan::{Step, StepKind};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::syntax::{CommandCall, Expression, SimpleWord, Written, find_all};
use crate::transport::StepPath;

pub(in crate::run) struct RepeatedBlock<'e, 'w>(pub &'e Executor<'w>);

impl<'e> RepeatedBlock<'e, '_> {
    /// The value that this `let` had in the earlier attempt, unless it differs each time anyway.
    pub fn first_value(&self, context: &ExecutionContext, written: &Written) -> Option<&'e str> {
        static VOLATILE: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r"^\W*now\b|\b(date|mktemp|uuidgen|rand|df|free|uptime|loadavg)\b")
                .expect("it is tested")
        });
        let first = self
            .0
            .resume
            .past()?
            .aftermath
            .attempts
            .first_values
            .get(&context.path)?;
        let acts = find_all::<CommandCall>(written).iter().any(|it| it.acts);
        // A value that is only computed differs because another one does.
        let measures = find_all::<Expression>(written).iter().any(|it| {
            matches!(
                it,
                Expression::Command(_)
                    | Expression::Succeeds(_)
                    | Expression::Name(_)
                    | Expression::Call { .. }
                    | Expression::On(_)
                    | Expression::Locally(_)
            )
        });
        (measures && !acts && !VOLATILE.is_match(&describe(&written.node))).then_some(first)
    }

    /// Asks if a `let` has another value now.
    pub async fn compare_value(
        &self,
        context: &ExecutionContext,
        name: &str,
        [first, value]: [&str; 2],
    ) -> Result<(), Interrupt> {
        if first == self.0.masked(value.to_owned()) {
            return Ok(());
        }
        let (first, value) = (show_line(first), show_line(value));
        let found = format!(
            "`${name}` was `{first}` at the first attempt, and is `{value}` now, perhaps because of this block's own changes"
        );
        self.ask_about_attempt(context, found, "Continue with the new value?")
            .await
    }

    /// Asks if an `if` or a `for` has ended without the step at which it failed before.
    pub async fn compare_branch(&self, context: &ExecutionContext, step: &Step) -> Result<(), Interrupt> {
        // A branch with a `fail` is one to be left out.
        let mut inner = step.kind.bodies().into_iter().flatten();
        if inner.any(|it| matches!(it.kind, StepKind::Simple(SimpleWord::Fail, _))) {
            return Ok(());
        }
        let own = &context.path;
        match self.0.resume.failed_at(own) {
            Some(failed) if failed != own && failed.is_in(own) => {
                self.ask_unless_entered(context, failed, |it| it != own && it.is_in(own))
                    .await
            }
            _ => Ok(()),
        }
    }

    /// Asks if a `skip` comes before that step.
    pub async fn compare_skip(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        match self.0.resume.failed_at(&context.path) {
            Some(failed) if failed.is_in(&context.path.body()) => {
                self.ask_unless_entered(context, failed, |it| !context.path.is_in(it) || it == failed)
                    .await
            }
            _ => Ok(()),
        }
    }

    async fn ask_unless_entered(
        &self,
        context: &ExecutionContext,
        failed: &StepPath,
        counts: impl Fn(&StepPath) -> bool,
    ) -> Result<(), Interrupt> {
        if self
            .0
            .resume
            .comparison
            .entered
            .borrow()
            .iter()
            .any(|it| failed.is_in(it) && counts(it))
        {
            return Ok(());
        }
        let found = format!(
            "this block failed at `{failed}`, and now leaves that step out, perhaps because of its own changes"
        );
        self.ask_about_attempt(context, found, "Is its work done?").await
    }

    async fn ask_about_attempt(
        &self,
        context: &ExecutionContext,
        found: String,
        question: &str,
    ) -> Result<(), Interrupt> {
        // A standard module measures in order to find out what is left to do.
        let is_own = !self.0.plan.program.origin(context.span).is_standard();
        let (Some(node), Some(replay)) = (context.node(), self.0.resume.replay()) else {
            return Ok(());
        };
        let body = context.path.body();
        let has_gone_on =
            replay.has_changes_left(&body) || self.0.resume.past().is_some_and(|it| it.has_ended_well(&body));
        if !is_own || has_gone_on || context.is_cleanup || self.0.is_dry_run() {
            return Ok(());
        }
        replay.go_live(&context.path).await;
        let difference = Difference {
            found: self.0.masked(found),
            finding: STATE_DIFFERS,
            name: MEASURED_AGAIN,
            question,
            effect: "if that is right",
        };
        let there = Executor::comparing(context, node, context.as_root);
        let asked = Box::pin(self.0.ask_about(&there, difference)).await;
        self.0.park_at_difference(asked.map(drop))
    }
}
