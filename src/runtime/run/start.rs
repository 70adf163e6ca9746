//! The ways to start a run, and what every run does first and last.

use futures_util::future::LocalBoxFuture;

use super::RunEnvironment;
use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use super::way_back::WayBack;
use super::{Ending, RunOptions, SessionState};
use crate::journal::{EventKind, Recorder};
use crate::plan::Plan;
use crate::transport::{Io, StepPath};

/// Carries a plan out.
///
/// An event is recorded before and after each act, so nothing in flight is ever forgotten.
pub async fn run_plan(plan: &Plan, io: Io<'_>, options: &RunOptions, recorder: &mut dyn Recorder) -> Ending {
    run_in(plan, io, (options, &RunEnvironment::default()), None, recorder).await
}

/// Carries out a runbook, or a line of a session.
pub async fn run_in(
    plan: &Plan,
    io: Io<'_>,
    (options, environment): (&RunOptions, &RunEnvironment),
    session: Option<&SessionState>,
    recorder: &mut dyn Recorder,
) -> Ending {
    let plan = &*plan.under_limit(options.limit.as_ref());
    let fresh = SessionState::default();
    let mut executor = Executor::new(
        plan,
        io,
        (options, environment),
        session.unwrap_or(&fresh),
        recorder,
    );
    executor.is_runbook = session.is_none();
    run_executor(executor, session.unwrap_or(&fresh)).await
}

/// Carries out a plan from its beginning to its end.
///
/// The future is boxed, so that a crate which awaits it does not compile the interpreter again.
pub(super) fn run_executor<'a>(
    executor: Executor<'a>,
    session: &'a SessionState,
) -> LocalBoxFuture<'a, Ending> {
    Box::pin(async move {
        session.begin();
        let plan = executor.plan;
        let options = executor.options;
        executor.record(EventKind::RunStarted {
            cluster: plan.inventory.name.clone(),
            simulated: plan.inventory.is_simulated,
            dry_run: options.dry_run,
            runbook: plan.program.title.clone().unwrap_or_default(),
            steps: plan.step_count,
        });
        let ended = executor.whole(session).await;
        // The end is news even if the journal has answered every step.
        if let Some(replay) = executor.resume.replay().filter(|replay| !replay.is_live()) {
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
        Box::pin(executor.records().conclude(failure.as_mut())).await;
        if let Some(failure) = &mut failure {
            Box::pin(WayBack(&executor).advise(failure)).await;
        }
        let exit_code = failure.as_ref().map_or(0, |failure| failure.kind.exit_code());
        executor.record(EventKind::RunEnded {
            failure: failure.clone(),
            exit_code,
        });
        if let Some(failure) = &mut failure {
            failure.mask(plan.inventory.secrets());
        }
        Ending { exit_code, failure }
    })
}
