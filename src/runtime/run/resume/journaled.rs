use std::cell::RefCell;

use crate::diagnostic::{SourceMap, Span};
use crate::journal::{
    Event, JournalError, JournalStore, JournalingRecorder, OverriddenFinding, Recorder, ReplayOutcome,
    ReplayingIo, RunFailure, RunFailureKind, StillUnknown, Watch, WithOverridden,
};
use crate::plan::Plan;
use crate::run::RunEnvironment;
use crate::run::executor::Executor;
use crate::run::session_state::SessionState;
use crate::run::start::run_executor;
use crate::run::step_cache::CacheCursor;
use crate::run::{Ending, RunOptions};
use crate::transport::Io;
use crate::value::{name_command, quote};

/// Where a run is written down.
#[derive(Clone, Copy)]
pub struct JournalOptions<'k> {
    /// The journal of this run.
    pub journal: &'k RefCell<dyn JournalStore>,
    /// The texts that places are looked up in.
    pub sources: &'k SourceMap,
    /// Whether acts in the journal that the runbook does not come to any more are no obstacle.
    pub may_pass_over: bool,
    /// What is wrong with the script, and overridden.
    pub overridden: &'k [OverriddenFinding],
    /// Hears of each writing.
    pub watch: Option<Watch<'k>>,
}

/// How a run that is written down ended.
#[derive(Debug)]
pub enum RunOutcome {
    /// It came to its end.
    Ended(Ending),
    /// Nothing was begun: of these acts still nobody knows whether they were done.
    StillUnknown(Vec<StillUnknown>),
    /// Nothing was begun: the runbook does not come to these acts, which are in the journal.
    Diverged(Vec<String>),
}

/// Carries a plan out, or takes it up again, and writes everything down.
///
/// The past of the run is read from its journal. Where acts were under way of which nobody knows
/// whether they were done, the plan is walked to that place first, and the question is settled
/// there; then it is walked anew, with all that is known now.
///
/// # Errors
///
/// [`JournalError`] when the past cannot be read.
pub async fn run_journaled(
    plan: &Plan,
    io: Io<'_>,
    options: &RunOptions,
    journal_options: JournalOptions<'_>,
    recorder: &mut dyn Recorder,
) -> Result<RunOutcome, JournalError> {
    run_journaled_in(
        plan,
        io,
        (options, &RunEnvironment::default()),
        journal_options,
        recorder,
    )
    .await
}

pub async fn run_journaled_in(
    plan: &Plan,
    io: Io<'_>,
    (options, environment): (&RunOptions, &RunEnvironment),
    journal_options: JournalOptions<'_>,
    recorder: &mut dyn Recorder,
) -> Result<RunOutcome, JournalError> {
    let plan = &*plan.under_limit(options.limit.as_ref());
    loop {
        let past = journal_options.journal.borrow().past()?;
        let is_settled = past.open_acts().is_empty();
        let step_cache = options.step_cache.as_ref();
        let step_cache = step_cache.map(|step_cache| (step_cache, step_cache.shared_with(&past)));
        let stop = options.stop_requested.clone();
        let replaying = ReplayingIo::new(
            io,
            journal_options.sources,
            journal_options.journal,
            past.clone(),
            stop,
        );
        let replaying = match journal_options.watch {
            Some(watch) => replaying.watched(watch),
            None => replaying,
        };
        let replayed = Io {
            transport: &replaying,
            clock: &replaying,
            person: &replaying,
        };
        let mut nobody: Option<Vec<Event>> = None;
        let told: &mut dyn Recorder = match is_settled {
            true => recorder,
            false => &mut nobody,
        };
        let journaled = JournalingRecorder::new(&replaying, told);
        let mut journaled = WithOverridden::new(Box::new(journaled), journal_options.overridden.to_vec());
        let session = SessionState::default();
        let mut executor = Executor::new(plan, replayed, (options, environment), &session, &mut journaled);
        executor.direct_io = io;
        executor.is_runbook = true;
        executor.resume.comparison.is_due.set(past.is_resumed());
        executor.resume.replay = Some(&replaying.replay);
        executor.resume.journal = Some(&replaying);
        executor.resume.past = Some(past);
        executor.cursor =
            step_cache.map(|(step_cache, shared)| CacheCursor::new(step_cache, shared, &replaying));
        let ended = replaying.drive(run_executor(executor, &session), journal_options.may_pass_over);
        let ended = ended.await;
        if let Some(mut failure) = replaying.recovery.refusal.take() {
            failure.mask(plan.inventory.secrets());
            return Ok(RunOutcome::Ended(Ending {
                exit_code: failure.kind.exit_code(),
                failure: Some(failure),
            }));
        }
        match ended {
            ReplayOutcome::Ended(ending) => return Ok(RunOutcome::Ended(ending)),
            ReplayOutcome::Settled(unknown) if unknown.is_empty() => {}
            ReplayOutcome::Settled(mut unknown) => {
                for text in unknown.iter_mut().flat_map(|it| [&mut it.request, &mut it.why]) {
                    plan.inventory.secrets().mask(text);
                }
                return Ok(RunOutcome::StillUnknown(unknown));
            }
            ReplayOutcome::Diverged(acts) => {
                let acts = acts.into_iter().map(|it| plan.inventory.secrets().masked(it));
                return Ok(RunOutcome::Diverged(acts.collect()));
            }
        }
    }
}

impl RunOutcome {
    /// The end of the run as it is told; what hinders it is trouble, too.
    pub fn ending(self, run: &str) -> Ending {
        let (kind, message, help) = match self {
            RunOutcome::Ended(ending) => return ending,
            RunOutcome::StillUnknown(acts) => {
                let example = acts
                    .first()
                    .map_or_else(String::new, |act| example_mark(run, act));
                let acts: Vec<String> = acts.iter().map(describe_unknown).collect();
                let message = format!(
                    "the outcome of these steps is unknown, so nothing more was started:\n{}",
                    acts.join("\n")
                );
                let help = format!(
                    "check the nodes, then resume from a terminal (you will be asked whether the step was done): quorate resume {run}; or mark the step as done: {example}"
                );
                (RunFailureKind::Unknown, message, help)
            }
            RunOutcome::Diverged(acts) => {
                let message = format!(
                    "some steps that were already done are no longer on the runbook's execution path, so nothing more was started: {}",
                    acts.join("; ")
                );
                let help =
                    "use `--mark` for a step whose outcome is unknown; otherwise resume with the old runbook and inventory, or with --accept-changes if those steps no longer matter"
                        .to_owned();
                (RunFailureKind::Unknown, message, help)
            }
        };
        let failure = RunFailure {
            kind,
            message,
            help: Some(help),
            at: Span::default(),
            node: None,
        };
        Ending {
            exit_code: kind.exit_code(),
            failure: Some(failure),
        }
    }
}

/// A command line by which a person says that an act was done.
fn example_mark(run: &str, act: &StillUnknown) -> String {
    let step = quote(name_command(&act.request));
    let node = act.node.as_deref().unwrap_or("-");
    format!("quorate resume {run} --mark done {step} {node} 'why'")
}

fn describe_unknown(act: &StillUnknown) -> String {
    let node = act.node.as_deref().unwrap_or("the local machine");
    let command = name_command(&act.request);
    format!("  on {node}: `{command}`: {} ({})", act.why, act.path)
}
