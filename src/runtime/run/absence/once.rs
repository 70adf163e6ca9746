//! A changing `on any` outside the blocks of hosts runs once for all of them, as a migration does. A run that only catches a
//! host up must not repeat it unasked.

use crate::inventory::{Absence, FinishedOnce, MissedRun};
use crate::journal::{EventKind, RunFailureKind, fingerprint};
use crate::plan::{OnStep, Step, describe_step, StepKind};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::transport::{Answer, Question, QuestionKind};

/// The name of that question.
pub const REPEAT_ONCE: &str = "repeat-once";

/// Such a block, at its place in a run.
pub(in crate::run) struct OnceBlock<'r, 'w> {
    run: &'r Executor<'w>,
    context: &'r ExecutionContext,
    on: &'r OnStep,
}

impl<'r, 'w> OnceBlock<'r, 'w> {
    /// A module's own blocks, and those of cleanups, belong to the work on each host.
    pub fn of(run: &'r Executor<'w>, context: &'r ExecutionContext, on: &'r OnStep) -> Option<Self> {
        let is_once = on.any
            && context.path.bodies().next().is_none()
            && !context.is_cleanup
            && !context.is_hook
            && run.plan.program.is_users_text(context.span)
            && on.body.iter().any(Step::acts);
        is_once.then_some(OnceBlock { run, context, on })
    }

    /// Asks if another run has finished the block.
    pub async fn is_skipped(&self) -> Result<bool, Interrupt> {
        let run = self.run;
        let path = self.context.path.child(REPEAT_ONCE);
        let past = run.resume.past();
        let was_asked = past.is_some_and(|past| past.has_reached(&path));
        let has_begun = run.is_history(self.context) || past.is_some_and(|past| past.has_reached(&self.context.path));
        let earlier = self.find_earlier_run();
        if !was_asked && (has_begun || earlier.is_none()) {
            return Ok(false);
        }
        let earlier = earlier.map_or("an earlier run".to_owned(), |name| format!("run {name}"));
        let found = run.masked(format!("{earlier} has already done `{}`", self.describe()));
        let question = Question {
            kind: QuestionKind::Repeat,
            name: REPEAT_ONCE.to_owned(),
            text: format!("{found}. Repeat it?"),
            node: None,
            rehearsed_as: None,
            path,
        };
        if run.is_dry_run() && run.io.person.option_for(&question).is_none() {
            return run.question(self.context, question).await.map(|()| false);
        }
        match run.put_question(self.context, &question).await {
            Answer::Yes => Ok(false),
            Answer::No => {
                run.record(EventKind::PassedOver {
                    place: self.context.place(),
                    what: self.describe(),
                    why: format!("{earlier} has done it"),
                });
                self.note_finished();
                Ok(true)
            }
            _ => {
                let help = format!("pass --answer {REPEAT_ONCE}=no to skip it, or --answer {REPEAT_ONCE}=yes to repeat it");
                Err(self.context.fail(RunFailureKind::Declined, found).with_help(help))
            }
        }
    }

    pub fn note_finished(&self) {
        self.run.out.finished_once.borrow_mut().insert(self.name());
        self.run.missed().update_others();
    }

    /// Its name in the records of hosts, which every account can read.
    fn name(&self) -> String {
        fingerprint(self.context.path.as_str())
    }

    fn describe(&self) -> String {
        let is_users_change = |step: &&Step| {
            step.acts() && !matches!(&step.kind, StepKind::Verb { verb, .. } if verb.hook.is_some())
        };
        let changes = self.on.body.iter().filter(is_users_change);
        let words: Vec<String> = changes.map(|step| describe_step(&step.kind)).collect();
        words.join("; ")
    }

    /// The id of a run that has finished this block.
    fn find_earlier_run(&self) -> Option<String> {
        let run = self.run;
        if let Some(earlier) = &run.environment.earlier_run
            && earlier.finished_once.contains(&self.context.path)
        {
            return Some(earlier.run.clone());
        }
        let records: Vec<Absence> = run.environment.absences.borrow().out().cloned().collect();
        let mut done_here = records.iter().filter(|record| {
            let host = record.node();
            run.limit.includes(&host) && !run.plan.inventory.without.contains(&host)
        });
        done_here.find_map(|record| {
            let missed = record.missed.iter().rfind(|missed| self.is_done_by(missed, record))?;
            Some(missed.run.clone())
        })
    }

    /// With other parameters, a run that also does hosts in service is new work, such as next week's release.
    fn is_done_by(&self, missed: &MissedRun, record: &Absence) -> bool {
        let run = self.run;
        let author = run.environment.author.get();
        if author.is_none_or(|author| missed.runbook != author.job.name || missed.run == author.run) {
            return false;
        }
        let Some(finished) = &missed.finished else {
            return true;
        };
        finished.blocks.contains(&self.name())
            && (finished.parameters == name_parameters(run) || run.left_hosts().is_singled_out(&record.node()))
    }
}

/// What this run has finished so far.
pub(super) fn finished_once(run: &Executor<'_>) -> FinishedOnce {
    FinishedOnce {
        parameters: name_parameters(run),
        blocks: run.out.finished_once.borrow().iter().cloned().collect(),
    }
}

fn name_parameters(run: &Executor<'_>) -> String {
    let arguments = run.plan.arguments.iter();
    let lines: Vec<String> = arguments.map(|(name, value)| format!("{name}={value}")).collect();
    fingerprint(&run.masked(lines.join("\n")))
}
