//! `let`, `if`, `for`, `try` and `retry`.

use std::time::Duration;

use super::change::HostChange;
use super::cleanup::Cleanups;
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use super::resume::repeated::{RepeatedBlock, fails};
use crate::check::conventions::Hook;
use crate::diagnostic::Spanned;
use crate::evaluate::describe;
use crate::journal::{CaughtBy, EventKind, RunFailureKind};
use crate::messages;
use crate::plan::{PathParts, Step, StepKind};
use crate::syntax::{Expression, SimpleWord, Test, Written, find_all};
use crate::value::{Truth, Value};

const OTHER_STATUSES: &str =
    "`succeeds` takes only status 1 as a no; list others after the command, such as `no=[1 3]`";

/// The guard that holds as long as a condition has this answer.
fn as_guard(condition: &Written, answer: &Truth) -> Spanned<Test> {
    let mut held = condition.clone();
    if *answer == Truth::No {
        if matches!(
            held.node,
            Expression::And(..) | Expression::Or(..) | Expression::Compare { .. }
        ) {
            held.node = Expression::Group(held.clone());
        }
        held.node = Expression::Not(held.clone());
    }
    Spanned::new(Test::Condition(held), condition.span)
}

impl Executor<'_> {
    pub(super) async fn name_value(
        &self,
        context: &mut ExecutionContext,
        name: &str,
        value: &Written,
        source: Option<&[Step]>,
        cleanups: &Cleanups,
    ) -> StepOutcome {
        RepeatedBlock(self)
            .compare_added_value(context, name, value)
            .await?;
        // After a question about this value, the next resume must see what a person has repaired.
        let first = RepeatedBlock(self).first_value(context, name, value);
        let mut inner = if first.is_some() {
            self.watching(context, value)
        } else {
            self.watching(&context.keeping_replies(), value)
        };
        let secrets = self.plan.inventory.secrets();
        let is_secret = !self.is_simulation()
            && !self.plan.program.origin(context.span).is_standard()
            && secrets.is_secret_name(name);
        if is_secret {
            inner.secret_name = Some(name.into());
        }
        let found = match source {
            Some(source) => {
                let flowing = self.scoped_in((context, cleanups), inner.clone(), source).await;
                self.filter_named(&inner, value, flowing).await
            }
            None if self.depends_on_skipped(context, value) => Ok(Value::unknown(
                "it depends on a change that is not made in a dry run",
            )),
            None => self.value(&inner, value).await,
        };
        let found = self.assumptions().value_or_assume(&inner, value, found)?;
        if inner.is_assumed() {
            *context = context.with_assumed(name, &inner);
        }
        if is_secret && matches!(found, Value::Text(_) | Value::List(_)) {
            found
                .flat_texts()
                .iter()
                .for_each(|text| secrets.learn_parts(name, text));
        }
        let shown = found.to_string();
        if let Some(first) = first {
            Box::pin(RepeatedBlock(self).compare_value(context, name, [first, &shown])).await?;
        }
        self.record(EventKind::Named {
            place: context.place(),
            name: name.to_owned(),
            value: shown,
        });
        self.opening_guards().remember_value(context, name, &found);
        *context = context.with(name, found);
        Ok(Value::text(""))
    }

    /// The condition of an `if`. One that guards a `fail` is a check like any other.
    async fn truth_or_assume(
        &self,
        context: &ExecutionContext,
        condition: &Written,
        (body, otherwise): (&[Step], &[Step]),
    ) -> Result<Truth, Interrupt> {
        let inner = self.watching(context, condition);
        let truth = self.measured_with_cache(&inner, (condition.span, context.step), |evaluator, frame| {
            evaluator.truth(frame, condition)
        });
        let truth = truth.await;
        if !inner.is_assumed() {
            return truth;
        }
        let measured = truth.ok().and_then(|truth| truth.known());
        let mut taken = !fails(body) && (fails(otherwise) || measured.unwrap_or(true));
        let (branch, other) = if taken {
            (body, otherwise)
        } else {
            (otherwise, body)
        };
        if branch.iter().any(is_skip) && !other.iter().any(is_skip) && !fails(other) {
            taken ^= self.assumptions().goes_on_despite_skip(&inner, condition);
        }
        if measured != Some(taken) {
            self.note_not_judged(describe(&condition.node));
        }
        Ok(Truth::from(taken))
    }

    /// Whether a value may depend on a change that a dry run has skipped. The checks of a host are measured as it is.
    fn depends_on_skipped(&self, context: &ExecutionContext, written: &Written) -> bool {
        self.has_held_back()
            && !context.hooks.contains(Hook::ChangingBlock)
            && !self.is_known_in_dry_run(context, written)
    }

    fn is_known_in_dry_run(&self, context: &ExecutionContext, written: &Written) -> bool {
        match &written.node {
            Expression::Group(inner) | Expression::Not(inner) => self.is_known_in_dry_run(context, inner),
            Expression::And(left, right) | Expression::Or(left, right) => {
                self.is_known_in_dry_run(context, left) && self.is_known_in_dry_run(context, right)
            }
            _ => is_constant(written) || self.plan.program.asks_changed(&context.frame.module, written),
        }
    }

    /// Applies the filters of a `let` to the value of its steps.
    async fn filter_named(
        &self,
        context: &ExecutionContext,
        value: &Written,
        flowing: StepOutcome,
    ) -> StepOutcome {
        let flowing = flowing?;
        match &value.node {
            Expression::Pipeline { filters, .. } => {
                self.measured(context, |evaluator, frame| {
                    evaluator.pipe(frame, flowing.clone(), filters)
                })
                .await
            }
            _ => Ok(flowing),
        }
    }

    pub(super) async fn branch(
        &self,
        context: &ExecutionContext,
        condition: &Written,
        body: &[Step],
        otherwise: &[Step],
        cleanups: &Cleanups,
    ) -> StepOutcome {
        let truth = if self.depends_on_skipped(context, condition) {
            Truth::Unknown("unknown in a dry run".into())
        } else {
            self.truth_or_assume(context, condition, (body, otherwise))
                .await?
        };
        // A host that does not answer does not work, and the operator's own next step will say why.
        let is_declared = self.plan.program.declared_at(context.span).is_some();
        let truth = match truth {
            Truth::Unknown(_) if is_declared && !self.depends_on_skipped(context, condition) => Truth::No,
            truth => truth,
        };
        match truth {
            Truth::Yes | Truth::No => {
                let (taken, other) = match truth {
                    Truth::Yes => (body, otherwise),
                    _ => (otherwise, body),
                };
                RepeatedBlock(self).compare_branch(context, taken, other).await?;
                // A resume checks `if … < fail … >` again, as it does a `require`.
                let is_own = !self.plan.program.origin(context.span).is_standard();
                if is_own && fails(other) && !fails(taken) {
                    self.opening_guards()
                        .remember_guard(context, &as_guard(condition, &truth));
                } else if is_own
                    && self.options.asks_on_failure
                    && (taken.iter().any(Step::acts) || other.iter().any(is_skip))
                {
                    self.resume
                        .recent_guards
                        .add(context, &as_guard(condition, &truth));
                }
                self.sequence(context.clone(), taken, cleanups).await
            }
            Truth::Unknown(_) if self.is_dry_run() => {
                // Either may be taken when it is run for real, so both are shown.
                self.record(EventKind::Branch {
                    place: context.place(),
                    what: format!(
                        "a dry run cannot evaluate `if {}`, so both branches are shown",
                        describe(&condition.node)
                    ),
                });
                let mut inner = context.clone();
                inner.is_shown = true;
                let taken = self.sequence(inner.clone(), body, cleanups).await;
                if !otherwise.is_empty() {
                    self.record(EventKind::Branch {
                        place: context.place(),
                        what: "else".to_owned(),
                    });
                }
                let other = self.sequence(inner, otherwise, cleanups).await;
                taken.and(other)
            }
            Truth::Unknown(why) => {
                let what = describe(&condition.node);
                let message = messages::not_measured(&format!("`if {what}`"), &why);
                let failure = context.fail(RunFailureKind::Failed, message);
                let mut parts = find_all::<Expression>(condition).into_iter();
                Err(match parts.any(|it| matches!(it, Expression::Succeeds(_))) {
                    true => failure.with_help(OTHER_STATUSES),
                    false => failure,
                })
            }
        }
    }

    /// The context in which a step measures its turns or nodes. After a question about them, the next resume must see
    /// what a person has repaired.
    pub(super) fn choosing(&self, context: &ExecutionContext) -> ExecutionContext {
        match self.resume.chooses_again(&context.path) {
            true => context.clone(),
            false => context.keeping_replies(),
        }
    }

    pub(super) async fn end_failed_step(
        &self,
        context: &ExecutionContext,
        step: &Step,
    ) -> Result<(), Interrupt> {
        RepeatedBlock(self).compare_ended(context, step).await
    }

    pub(super) async fn skip(&self, context: &ExecutionContext, why: String) -> StepOutcome {
        RepeatedBlock(self).compare_skip(context).await?;
        Err(Interrupt::Skipped(why))
    }

    async fn measure_turns(
        &self,
        context: &ExecutionContext,
        list: &Written,
    ) -> Result<Vec<Value>, Interrupt> {
        let found = if self.has_held_back() && !is_constant(list) {
            Value::unknown("only a real run can determine it")
        } else {
            let found = self.value(&self.choosing(context), list).await;
            self.assumptions().value_or_assume(context, list, found)?
        };
        match found {
            // The body is shown once.
            unknown @ Value::Unknown(_) if self.is_dry_run() => Ok(vec![unknown]),
            found => {
                self.measured(context, |evaluator, _| evaluator.items(found.clone(), list.span))
                    .await
            }
        }
    }

    pub(super) async fn each_turn(
        &self,
        context: &ExecutionContext,
        name: &str,
        list: &Written,
        body: &[Step],
        cleanups: &Cleanups,
    ) -> StepOutcome {
        let watching = self.watching(context, list);
        let turns = self.measure_turns(&watching, list).await?;
        let (mut last, mut parts) = (Value::text(""), PathParts::default());
        let describe_turn = |item: &Value| format!("{name} = {item}");
        let names = turns.iter().map(|it| self.turn_name(context, describe_turn(it)));
        let paths = Vec::from_iter(names.map(|it| context.path.child(&parts.name(it))));
        RepeatedBlock(self).compare_turns(context, &paths).await?;
        for (item, path) in turns.into_iter().zip(paths) {
            // A runbook may repeat a guard in order to take several samples.
            if !self.plan.program.origin(context.span).is_standard() {
                self.reading.end();
            }
            self.record(EventKind::Branch {
                place: context.place(),
                what: describe_turn(&item),
            });
            let mut inner = ExecutionContext {
                path,
                ..context.clone()
            };
            if watching.is_assumed() {
                inner = inner.with_assumed(name, &watching);
            }
            last = self
                .scoped_in((context, cleanups), inner.with(name, item), body)
                .await?;
        }
        Ok(last)
    }

    /// `try < … > else < … >`
    pub(super) async fn try_else(
        &self,
        context: &ExecutionContext,
        body: &[Step],
        otherwise: &[Step],
        cleanups: &Cleanups,
    ) -> StepOutcome {
        match try_once(self, (context, cleanups), context.catching(), body).await {
            Err(Interrupt::RunFailure(failure))
                if is_caught(failure.kind) && self.may_catch(context, "try") =>
            {
                let (place, by) = (context.place(), CaughtBy::Statement("try".to_owned()));
                self.record(EventKind::Caught {
                    place,
                    by,
                    failure: *failure,
                });
                RepeatedBlock(self).compare_unfinished(context, body).await?;
                self.sequence(context.clone(), otherwise, cleanups).await
            }
            outcome => outcome,
        }
    }

    /// `retry N times every T < … >`
    pub(super) async fn retry(
        &self,
        context: &ExecutionContext,
        times: &Written,
        every: Option<&Written>,
        body: &[Step],
        cleanups: &Cleanups,
    ) -> StepOutcome {
        let times = match self.count(context, times).await {
            Err(_) if self.has_held_back() => 1,
            times => times?.max(1),
        };
        let pause = match every {
            Some(every) => self.duration(context, every).await?,
            None => Duration::ZERO,
        };
        let (mut attempt, whole) = (1, context);
        loop {
            let context = &context.further(&format!("attempt {attempt}"));
            // The last attempt is one that nothing catches any more.
            let inner = if attempt < times {
                context.catching()
            } else {
                context.clone()
            };
            match try_once(self, (context, cleanups), inner, body).await {
                Err(Interrupt::RunFailure(failure))
                    if is_caught(failure.kind)
                        && attempt < times
                        && context
                            .deadline
                            .is_none_or(|deadline| self.now() + pause < deadline)
                        && self.may_catch(whole, "retry") =>
                {
                    let (place, by) = (context.place(), CaughtBy::retry(attempt, times));
                    self.record(EventKind::Caught {
                        place,
                        by,
                        failure: *failure,
                    });
                    attempt += 1;
                    let what = format!("attempt {attempt} of {times}");
                    self.wait_unless_interrupted(context, &what, self.pause(context, pause))
                        .await?;
                    self.check_interrupt(context)?;
                }
                outcome => return outcome,
            }
        }
    }
}

/// Walks a body whose failure may be caught. What follows relies on a host that is as it was.
async fn try_once(
    run: &Executor<'_>,
    (context, cleanups): (&ExecutionContext, &Cleanups),
    inner: ExecutionContext,
    body: &[Step],
) -> StepOutcome {
    let outcome = run.scoped_in((context, cleanups), inner, body).await;
    match HostChange::of(run, context).filter(|_| context.undo.is_none() && !context.is_hook) {
        Some(change) => Box::pin(change.roll_back_attempt(outcome)).await,
        None => outcome,
    }
}

fn is_skip(step: &Step) -> bool {
    matches!(step.kind, StepKind::Simple(SimpleWord::Skip, _))
}

/// `try` and `retry` catch what failed; not what is unknown, declined, paused or interrupted.
fn is_caught(kind: RunFailureKind) -> bool {
    matches!(
        kind,
        RunFailureKind::Failed | RunFailureKind::Refused | RunFailureKind::Unreachable
    )
}

/// Whether a value hangs on nothing that is measured; a variable may still be unknown itself.
fn is_constant(written: &Spanned<Expression>) -> bool {
    match &written.node {
        Expression::Literal(_) | Expression::Text(_) | Expression::Word(_) | Expression::Variable(_) => true,
        Expression::Folded(_) | Expression::Regex(_) => true,
        Expression::List(items) => items.iter().all(is_constant),
        Expression::Group(inner) | Expression::Not(inner) | Expression::Negative(inner) => is_constant(inner),
        Expression::Arithmetic { left, right, .. }
        | Expression::Compare { left, right, .. }
        | Expression::And(left, right)
        | Expression::Or(left, right) => is_constant(left) && is_constant(right),
        Expression::Pipeline { source, .. } => is_constant(source),
        _ => false,
    }
}
