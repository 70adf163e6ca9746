//! The ways to start a run, and what every run does first and last.

use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use super::step_observer::StepObserver;
use super::{Ending, RunOptions, SessionState};
use crate::journal::{EventKind, Recorder};
use crate::plan::Plan;
use crate::transport::{Io, StepPath};

/// Carries out a runbook, or a line after what a session has left, with an observer. The session does not change.
pub(crate) async fn run_observed(
    plan: &Plan,
    io: Io<'_>,
    options: &RunOptions,
    session: Option<&SessionState>,
    (observer, recorder): (&dyn StepObserver, &mut dyn Recorder),
) -> Ending {
    let (is_runbook, session) = (session.is_none(), session.cloned().unwrap_or_default());
    let plan = &*plan.under_limit(options.limit.as_ref());
    let mut executor = Executor::new(plan, io, options, &session, recorder);
    (executor.is_runbook, executor.observer) = (is_runbook, Some(observer));
    run_executor(executor, &session).await
}

/// Carries a plan out.
///
/// An event is recorded before and after each act, so nothing in flight is ever forgotten.
pub async fn run_plan(plan: &Plan, io: Io<'_>, options: &RunOptions, recorder: &mut dyn Recorder) -> Ending {
    let session = SessionState::default();
    let plan = &*plan.under_limit(options.limit.as_ref());
    let mut executor = Executor::new(plan, io, options, &session, recorder);
    executor.is_runbook = true;
    run_executor(executor, &session).await
}

/// Carries out what a line of a session says, after what earlier lines have left in `session`.
///
/// Unlike [`run_plan`], it may end with services stopped: a later line may start them.
pub async fn run_statement(
    plan: &Plan,
    io: Io<'_>,
    options: &RunOptions,
    session: &SessionState,
    recorder: &mut dyn Recorder,
) -> Ending {
    let plan = &*plan.under_limit(options.limit.as_ref());
    let executor = Executor::new(plan, io, options, session, recorder);
    run_executor(executor, session).await
}

/// Carries out a plan from its beginning to its end.
pub(super) async fn run_executor(executor: Executor<'_>, session: &SessionState) -> Ending {
    session.begin();
    let (plan, options) = (executor.plan, executor.options);
    executor.record(EventKind::RunStarted {
        cluster: plan.inventory.name.clone(),
        simulated: plan.inventory.is_simulated,
        dry_run: options.dry_run,
        runbook: plan.program.title.clone().unwrap_or_default(),
        steps: plan.step_count,
    });
    let ended = executor.whole(session).await;
    // The end is news even if the journal has answered every step.
    if let Some(replay) = executor.resume.replay().filter(|it| !it.is_live()) {
        replay.go_live(&StepPath::default()).await;
    }
    if let Err(Interrupt::Skipped(why)) = &ended {
        let text = format!("the rest of the runbook is skipped: {why}");
        let place = ExecutionContext::default().place();
        executor.record(EventKind::Note { place, text });
    }
    let mut failure = match ended {
        Ok(_) | Err(Interrupt::Skipped(_) | Interrupt::GivenUp(_)) => executor.tolerated_cleanups(),
        Err(Interrupt::RunFailure(failure)) => Some(*failure),
    };
    let exit_code = failure.as_ref().map_or(0, |failure| failure.kind.exit_code());
    executor.record(EventKind::RunEnded {
        failure: failure.clone(),
        exit_code,
    });
    if let Some(failure) = &mut failure {
        failure.mask(plan.inventory.secrets());
    }
    Ending { exit_code, failure }
}
