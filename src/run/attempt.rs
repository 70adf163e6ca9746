use std::time::Duration;

use super::cleanup::Cleanups;
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use crate::journal::{CaughtBy, EventKind, RunFailureKind};
use crate::plan::Step;
use crate::syntax::Written;

impl Executor<'_> {
    /// `try < … > else < … >`
    pub(super) async fn try_else(
        &self,
        context: &ExecutionContext,
        body: &[Step],
        otherwise: &[Step],
        cleanups: &Cleanups,
    ) -> StepOutcome {
        match self.scoped(context.catching(), body).await {
            Err(Interrupt::RunFailure(failure)) if is_caught(failure.kind) => {
                let (place, by) = (context.place(), CaughtBy::Statement("try".to_owned()));
                self.record(EventKind::Caught {
                    place,
                    by,
                    failure: *failure,
                });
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
    ) -> StepOutcome {
        let times = match self.count(context, times).await {
            Err(_) if self.has_held_back() => 1,
            times => times?.max(1),
        };
        let pause = match every {
            Some(every) => self.duration(context, every).await?,
            None => Duration::ZERO,
        };
        let mut attempt = 1;
        loop {
            let context = &context.further(&format!("attempt {attempt}"));
            // The last attempt is one that nothing catches any more.
            let inner = if attempt < times {
                context.catching()
            } else {
                context.clone()
            };
            match self.scoped(inner, body).await {
                Err(Interrupt::RunFailure(failure))
                    if is_caught(failure.kind)
                        && attempt < times
                        && context
                            .deadline
                            .is_none_or(|deadline| self.now() + pause < deadline) =>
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

/// `try` and `retry` catch what failed; not what is unknown, declined, parked or interrupted.
fn is_caught(kind: RunFailureKind) -> bool {
    matches!(
        kind,
        RunFailureKind::Failed | RunFailureKind::Refused | RunFailureKind::Unreachable
    )
}
