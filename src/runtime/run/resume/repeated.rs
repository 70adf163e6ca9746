//! A resume measures again, and may then take what the failed attempt has changed for the state before it.

use std::path::Path;

use super::resumed::Difference;
use super::state_comparison::{MEASURED_AGAIN, STATE_DIFFERS};
use crate::check::Module;
use crate::evaluate::describe;
use crate::lazy_regex::LazyRegex;
use crate::library::{RUNBOOKS, show_line};
use crate::plan::{Step, StepKind, StepNames, steps_within};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::syntax::{CommandCall, Expression, SimpleWord, Variable, Written, find_all};
use crate::transport::StepPath;

/// What differs each time that it is measured.
static VOLATILE: LazyRegex =
    LazyRegex::new(r"^\W*now\b|\b(date|mktemp|uuidgen|rand|df|free|uptime|loadavg)\b");

pub(in crate::run) struct RepeatedBlock<'e, 'w>(pub &'e Executor<'w>);

impl<'e> RepeatedBlock<'e, '_> {
    /// The value that this `let` had in the earlier attempt, unless it differs each time anyway.
    pub fn first_value(&self, context: &ExecutionContext, name: &str, written: &Written) -> Option<&'e str> {
        let first = self
            .0
            .resume
            .past()?
            .aftermath
            .attempts
            .first_values
            .get(&context.path)?;
        // A cleanup that names the value has removed what it stood for, such as a snapshot, so a new one is expected.
        let steps = self.0.plan.all_steps();
        let cleanups = steps.filter(|it| matches!(it.kind, StepKind::Undo(..) | StepKind::Finally(_)));
        let is_used_up = cleanups.flat_map(|it| steps_within(std::slice::from_ref(it))).any(|step| {
            matches!(&step.kind, StepKind::Command(call) if !describe(&call.command.node).contains("echo ") && find_all::<Variable>(call).iter().any(|it| it.name.node == name))
        });
        (measures_state(written) && !(has_run(written) && is_used_up)).then_some(first)
    }

    /// Asks before a `let` that an edit has put above finished changes measures their result.
    pub async fn compare_added_value(
        &self,
        context: &ExecutionContext,
        name: &str,
        written: &Written,
    ) -> Result<(), Interrupt> {
        let (Some(past), Some(replay)) = (self.0.resume.past(), self.0.resume.replay()) else {
            return Ok(());
        };
        if !context
            .path
            .parts()
            .next_back()
            .is_some_and(StepNames::is_added_name)
            || !measures_state(written)
            || has_run(written)
            || past.has_reached(&context.path)
            || past.is_on_finished_host(&context.path)
            || !replay.has_changes_left(&context.path.body())
        {
            return Ok(());
        }
        let found = format!("`${name}` would be measured now, although changes below it have already run");
        Box::pin(self.ask(context, found, "Measure it anyway?")).await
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

    /// Asks if what this step has measured has changed since a step inside it failed.
    pub async fn compare_replies(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        let counts = |(path, probe): &(StepPath, String)| *path == context.path && !VOLATILE.is_match(probe);
        if !self.0.resume.comparison.changed.borrow().iter().any(counts) {
            return Ok(());
        }
        let found = format!(
            "`{}` now measures a different value, perhaps because of the step that failed",
            context.path
        );
        Box::pin(self.ask_about_attempt(context, found, "Continue with the new value?")).await
    }

    /// Asks before a probe replaces the file that it saved before the changes of the earlier attempt.
    pub async fn protect_saved_file(&self, context: &ExecutionContext, file: &Path) -> Result<(), Interrupt> {
        let past = self.0.resume.past();
        if !past.is_some_and(|it| it.aftermath.attempts.read_before_change.contains(&context.path))
            || !file.exists()
            || self.has_gone_on(context, |_| false)
        {
            return Ok(());
        }
        let found = format!(
            "the resume would replace `{}`, which was saved before this block's changes; to keep it, move it away",
            file.display()
        );
        self.ask(context, found, "Replace it?").await
    }

    /// Asks if an `if` is about to leave out the branch in which an earlier attempt has failed.
    pub async fn compare_branch(
        &self,
        context: &ExecutionContext,
        taken: &[Step],
        other: &[Step],
    ) -> Result<(), Interrupt> {
        let resume = &self.0.resume;
        let (Some(past), Some(_)) = (resume.past(), resume.failures_in(&context.path).next()) else {
            return Ok(());
        };
        if fails(other) && resume.chooses_again(&context.path) {
            return Ok(());
        }
        let has = |steps: &[Step], failed: &StepPath| self.has(context, steps, failed);
        // Equal steps have equal paths, which then do not tell the branch.
        if resume
            .failures_in(&context.path)
            .any(|it| has(taken, it) && has(other, it))
        {
            return self.compare_replies(context).await;
        }
        // After an edit, the failed step may be in neither branch.
        let is_edited = taken.iter().any(|step| past.step_names.is_added(step));
        let may_have_had_it = !is_edited && other.iter().any(Step::acts);
        let is_left_out = |failed: &StepPath| !has(taken, failed) && (has(other, failed) || may_have_had_it);
        self.ask_if_left_out(context, &context.path, is_left_out, "branch")
            .await
    }

    /// The same for a `for`; `turns` are the paths of its turns.
    pub async fn compare_turns(
        &self,
        context: &ExecutionContext,
        turns: &[StepPath],
    ) -> Result<(), Interrupt> {
        let is_left_out = |failed: &StepPath| !turns.iter().any(|turn| failed.is_in(turn));
        self.ask_if_left_out(context, &context.path, is_left_out, "turn")
            .await
    }

    /// The same for a `skip` that comes before the failed step.
    pub async fn compare_skip(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        let is_left_out = |failed: &StepPath| !self.has_come_near(context, failed);
        self.ask_if_left_out(context, &context.path.body(), is_left_out, "block")
            .await
    }

    /// The same for a body that the walk has not gone through: of a `try` that now fails earlier, or the `else` of a
    /// `wait` that now holds.
    pub async fn compare_unfinished(
        &self,
        context: &ExecutionContext,
        body: &[Step],
    ) -> Result<(), Interrupt> {
        // A rollback before a `fail` has reverted finished steps, unless these have run again.
        if fails(body) && self.0.resume.chooses_again(&context.path) {
            return Ok(());
        }
        let is_left_out =
            |failed: &StepPath| self.has(context, body, failed) && !self.has_come_near(context, failed);
        self.ask_if_left_out(context, &context.path, is_left_out, "block")
            .await
    }

    /// The same after a step whose body may not have run.
    pub async fn compare_ended(&self, context: &ExecutionContext, step: &Step) -> Result<(), Interrupt> {
        match &step.kind {
            StepKind::Wait { .. } => {
                for body in step.kind.bodies() {
                    self.compare_unfinished(context, body).await?;
                }
                Ok(())
            }
            StepKind::Try(_, otherwise) => self.compare_unfinished(context, otherwise).await,
            StepKind::On(on) if !on.any && self.0.resume.chooses_again(&context.path) => {
                let is_left_out = |failed: &StepPath| !self.has_come_near(context, failed);
                self.ask_if_left_out(context, &context.path, is_left_out, "block")
                    .await
            }
            _ => Ok(()),
        }
    }

    /// Whether `failed` lies in one of `steps`, a body of the current step.
    fn has(&self, context: &ExecutionContext, steps: &[Step], failed: &StepPath) -> bool {
        let names = self.0.resume.names_of(steps);
        names.iter().any(|name| failed.is_in(&context.path.child(name)))
    }

    /// Whether the walk has entered a step around `failed`, other than the current one and those around it. That step
    /// has then asked for itself.
    fn has_come_near(&self, context: &ExecutionContext, failed: &StepPath) -> bool {
        let entered = self.0.resume.comparison.entered.borrow();
        let around = std::iter::successors(Some(failed.clone()), |it| Some(it.parent()));
        let mut around = around.take_while(|it| !context.path.is_in(it));
        around.any(|it| entered.contains(&it))
    }

    async fn ask_if_left_out(
        &self,
        context: &ExecutionContext,
        within: &StepPath,
        is_left_out: impl Fn(&StepPath) -> bool,
        part: &str,
    ) -> Result<(), Interrupt> {
        let mut failures = self.0.resume.failures_in(within);
        let Some(failed) = failures.find(|it| **it != context.path && is_left_out(it)) else {
            return Ok(());
        };
        let found = if failed.is_cleanup() {
            format!(
                "the resume would leave out a {part} of `{within}`, although its work was undone after the failure"
            )
        } else {
            format!(
                "`{failed}` did not finish or was undone, and may have changed what is measured here: the resume would leave out that step and the rest of its {part}"
            )
        };
        // After an edit, the journal may have changes of the very part that is left out.
        if self.is_standard(context)
            || self.has_gone_on(context, |it| it.is_in(&context.path) && is_left_out(it))
        {
            return Ok(());
        }
        Box::pin(self.ask(context, found, "Is all of that work done?")).await
    }

    async fn ask_about_attempt(
        &self,
        context: &ExecutionContext,
        found: String,
        question: &str,
    ) -> Result<(), Interrupt> {
        if self.is_standard(context) || self.has_gone_on(context, |_| false) {
            return Ok(());
        }
        self.ask(context, found, question).await
    }

    /// A standard module measures in order to find out what is left to do, and so do the shipped runbooks that use
    /// `packages`.
    fn is_standard(&self, context: &ExecutionContext) -> bool {
        let program = &self.0.plan.program;
        let is_shipped = |it: &Module| RUNBOOKS.iter().any(|shipped| shipped.text == &*it.text);
        program.origin(context.span).is_standard()
            || (program.loads_standard("packages") && program.written.last().is_some_and(is_shipped))
    }

    /// Whether the run has been past this step before, so that its question has had an answer.
    fn has_gone_on(&self, context: &ExecutionContext, is_ignored: impl Fn(&StepPath) -> bool) -> bool {
        let (body, resume) = (context.path.body(), &self.0.resume);
        let counts = |it: &StepPath| it.is_in(&body) && !is_ignored(it);
        resume.replay().is_some_and(|it| it.has_change_left(counts))
            || resume.past().is_some_and(|it| it.has_ended_well(&body))
    }

    async fn ask(&self, context: &ExecutionContext, found: String, question: &str) -> Result<(), Interrupt> {
        let Some(replay) = self.0.resume.replay() else {
            return Ok(());
        };
        if context.is_cleanup || self.0.has_held_back() {
            return Ok(());
        }
        replay.go_live(&context.path).await;
        let difference = Difference {
            found: self.0.masked(found),
            finding: STATE_DIFFERS,
            name: MEASURED_AGAIN,
            question,
            effect: "once you have checked or finished the work by hand",
        };
        let mut there = context.catching();
        (there.path, there.deadline) = (context.path.comparing(), None);
        let asked = Box::pin(self.0.reconciler().ask_about(&there, difference)).await;
        self.0.reconciler().pause_at_difference(asked.map(drop))
    }
}

fn has_run(written: &Written) -> bool {
    find_all::<CommandCall>(written).iter().any(|it| it.acts)
}

/// Whether a value reads what a change can alter.
fn measures_state(written: &Written) -> bool {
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
    measures && !VOLATILE.is_match(&describe(&written.node))
}

/// Whether a body has a `fail` of its own, so that a good run does not take it.
pub(in crate::run) fn fails(body: &[Step]) -> bool {
    let mut kinds = body.iter().map(|step| &step.kind);
    kinds.any(|kind| matches!(kind, StepKind::Simple(SimpleWord::Fail, _)))
}
