use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use super::gate::overrides::name_of;
use crate::diagnostic::Spanned;
use crate::evaluate::describe;
use crate::guard::Verdict;
use crate::journal::{EventKind, write_guard_values};
use crate::plan::{Step, describe_test};
use crate::preview::condition_comment;
use crate::syntax::{Expression, Test, Written};
use crate::value::{Truth, Value};

impl Executor<'_> {
    /// `require GUARD`: measures, judges, and refuses what does not surely hold.
    pub(super) async fn require(
        &self,
        context: &ExecutionContext,
        step: &Step,
        test: &Spanned<Test>,
        otherwise: Option<&Written>,
    ) -> StepOutcome {
        self.reconciler().compare_before_check(context).await?;
        let verdict = self.judge_or_assume(context, test).await?;
        let shown_only = self.is_dry_run() && self.has_held_back();
        let what = describe_test(&test.node);
        self.record(EventKind::Asked {
            place: context.place(),
            what: what.clone(),
            holds: verdict.truth.known(),
            reason: reason_or_values(context, &test.node, &verdict),
            shown_only,
        });
        if verdict.holds() {
            self.opening_guards().remember_guard(context, test);
        }
        if verdict.holds()
            || shown_only
            || (!context.is_hook && Box::pin(self.opening_guards().excuse_guard(context, test)).await)
        {
            return Ok(Value::Bool(verdict.holds()));
        }
        let name = name_of(&test.node);
        let comment = condition_comment(&self.plan.program, step);
        let message = match (otherwise, &test.node) {
            (None, _) => refusal(comment.as_ref().unwrap_or(&what), &verdict),
            (Some(why), Test::Guard(_)) => {
                format!(
                    "{}; {}",
                    refusal(&what, &verdict),
                    self.shown(context, why).await?
                )
            }
            // Whoever comments on a condition does not expect the operator to read it.
            (Some(why), Test::Condition(_)) if comment.is_some() && verdict.truth == Truth::No => {
                self.shown(context, why).await?
            }
            (Some(why), Test::Condition(_)) => {
                format!("{} ({})", self.shown(context, why).await?, verdict.reason)
            }
        };
        self.refuse(context, &name, message, None)
            .map(|()| Value::Bool(false))
    }

    /// Judges the condition of a `require` or a `wait`. In a simulation, one that needs a real host passes.
    pub(super) async fn judge_or_assume(
        &self,
        context: &ExecutionContext,
        test: &Spanned<Test>,
    ) -> Result<Verdict, Interrupt> {
        let inner = self.watching(context, test);
        let verdict = self.judge(&inner, test).await;
        if !inner.is_assumed() || verdict.as_ref().is_ok_and(Verdict::holds) {
            return verdict;
        }
        self.note_not_judged(describe_test(&test.node));
        Ok(Verdict {
            reason: "assumed, because the simulation cannot measure it".to_owned(),
            ..Verdict::yes()
        })
    }

    /// Judges a guard or condition; past an act that a dry run held back, one that is given a value
    /// which is not known yet cannot be judged at all.
    pub(super) async fn judge(
        &self,
        context: &ExecutionContext,
        test: &Spanned<Test>,
    ) -> Result<Verdict, Interrupt> {
        if let (true, Test::Guard(call)) = (self.has_held_back(), &test.node) {
            let given = call
                .arguments
                .positional
                .iter()
                .chain(call.arguments.named.iter().map(|(_, value)| value));
            for written in given {
                if self.value(context, written).await?.unsure().is_some() {
                    return Ok(Verdict::unknown(
                        "it depends on a value that is unknown in a dry run",
                    ));
                }
            }
        }
        self.measured_with_cache(&context.deciding(), test.span, |evaluator, frame| {
            evaluator.judge(frame, test)
        })
        .await
    }
}

/// What was measured. A guard that holds gives no reason, so the values of its variables say what it was asked about.
pub(super) fn reason_or_values(context: &ExecutionContext, test: &Test, verdict: &Verdict) -> String {
    let (Test::Guard(call), true) = (test, verdict.holds() && verdict.reason.is_empty()) else {
        return verdict.reason.clone();
    };
    let named = call.arguments.named.iter().map(|(_, value)| value);
    let values = call
        .arguments
        .positional
        .iter()
        .chain(named)
        .filter_map(|written| {
            let Expression::Variable(variable) = &written.node else {
                return None;
            };
            // Only the frame is asked: a constant could run a probe.
            let whole = context
                .frame
                .scope
                .get(&variable.name.node)
                .filter(|_| variable.name.node != "node")?;
            let value = variable
                .fields
                .iter()
                .try_fold(whole, |value, field| match value {
                    Value::Row(row) => row.get(&field.node),
                    _ => None,
                })?;
            match value {
                Value::Table(_) | Value::Row(_) | Value::Secret(_) => None,
                other => Some((describe(&written.node), other.to_string())),
            }
        });
    write_guard_values(values)
}

/// A refusal in words: the guard and what was measured.
pub(super) fn refusal(what: &str, verdict: &Verdict) -> String {
    match &verdict.truth {
        Truth::Unknown(_) => format!(
            "`{what}` cannot be checked, so it counts as failed: {why}",
            why = verdict.reason
        ),
        _ => format!("`{what}` does not hold: {why}", why = verdict.reason),
    }
}
