use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use crate::journal::{EventKind, RETRY, RunFailure, RunFailureKind, SKIP, WHAT_NOW};
use crate::transport::{Decision, Failure};

/// How a sequence goes on after a step that failed.
pub(super) enum Next {
    /// With the same step.
    Again,
    /// With the step after it.
    Further,
}

impl Executor<'_> {
    /// Has somebody decide what becomes of a step that failed.
    ///
    /// The question is asked at the step that failed; the blocks around it see only the decision.
    pub(super) async fn decide(
        &self,
        context: &ExecutionContext,
        has_own_failure: bool,
        interrupt: Interrupt,
    ) -> Result<Next, Interrupt> {
        match has_own_failure {
            true => {
                self.ask_what_now(context, interrupt, "", self.options.asks_on_failure)
                    .await
            }
            false => Err(interrupt),
        }
    }

    /// `details` are shown below the failure. Without `may_ask`, only a decision in the journal counts.
    pub(super) async fn ask_what_now(
        &self,
        context: &ExecutionContext,
        interrupt: Interrupt,
        details: &str,
        may_ask: bool,
    ) -> Result<Next, Interrupt> {
        let Interrupt::RunFailure(failure) = &interrupt else {
            return Err(interrupt);
        };
        let recorded = match self.resume.replay().filter(|_| self.is_replaying()) {
            Some(replay) => replay.decision(&context.path, context.node()).await,
            None => None,
        };
        let asked = Failure {
            message: self.masked(format!("{}{details}", failure.message)),
            node: context.node().cloned(),
            is_unknown: failure.kind == RunFailureKind::Unknown,
        };
        let decision = match recorded {
            None if may_ask && self.is_for_a_person(context, failure) => {
                Box::pin(self.ask_person(context, &asked)).await
            }
            recorded => recorded,
        };
        let Some(decision) = decision else {
            return Err(interrupt);
        };
        // A person may have started or stopped anything meanwhile.
        self.end_reading(context);
        self.state.borrow_mut().epoch += 1;
        if self.is_runbook && recorded.is_none() {
            self.resume.compare_again();
        }
        let answer = match decision {
            Decision::Retry => RETRY,
            Decision::Skip => SKIP,
            Decision::Undo => "undo",
            Decision::Stop => "stop",
        };
        self.record(EventKind::Answered {
            place: context.place(),
            name: WHAT_NOW.to_owned(),
            text: asked.message,
            answer: answer.to_owned(),
            given: None,
        });
        match decision {
            Decision::Retry => Ok(Next::Again),
            Decision::Skip => {
                // Outside any node there is none to be passed over, but the step.
                let Some(node) = context.node() else {
                    return Ok(Next::Further);
                };
                self.stop_waiting_for(node);
                Err(Interrupt::GivenUp(failure.message.clone()))
            }
            Decision::Undo | Decision::Stop => {
                self.decided.set(Some(decision));
                Err(interrupt)
            }
        }
    }

    /// Asks what to do. If a guard no longer holds at a `retry`, tells the person and asks again.
    async fn ask_person(&self, context: &ExecutionContext, failure: &Failure) -> Option<Decision> {
        let (mut asked, mut reported) = (failure.clone(), Vec::new());
        loop {
            let decision = self.io.person.decide(&asked).await?;
            if decision != Decision::Retry {
                return Some(decision);
            }
            self.end_reading(context);
            self.state.borrow_mut().epoch += 1;
            let lapsed = self.opening_guards().find_lapsed_guards(context).await;
            if lapsed.iter().all(|it| reported.contains(it)) {
                return Some(decision);
            }
            asked.message = self.masked(format!(
                "the step was not repeated, because a guard before it no longer holds: {}. A second `retry` ignores that",
                lapsed.join(", ")
            ));
            reported = lapsed;
        }
    }

    /// Whether a failure is one that nothing else takes care of.
    fn is_for_a_person(&self, context: &ExecutionContext, failure: &RunFailure) -> bool {
        !self.options.dry_run
            && !self.is_replaying()
            && !context.is_caught
            && !self.is_stopping(context)
            && self.decided.get().is_none()
            && self.patience_with_skipped(context).is_none()
            && failure.kind.is_of_host()
    }
}
