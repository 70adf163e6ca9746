//! A changing `on any` outside the blocks of hosts runs once for all of them, as a migration does. A run that only catches a
//! host up must not repeat it unasked.

use crate::inventory::{Absence, FinishedOnce, MissedRun};
use crate::journal::{EventKind, REPEAT_ONCE, RunFailureKind, fingerprint};
use crate::plan::{OnStep, Step, StepKind, describe_step, steps_within};
use crate::run::EarlierRun;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::transport::{Answer, Question, QuestionKind};

/// Such a block, at its place in a run.
pub(in crate::run) struct OnceBlock<'r, 'w> {
    run: &'r Executor<'w>,
    context: &'r ExecutionContext,
    on: &'r OnStep,
}

/// A run that has finished the block.
struct Precedent {
    run: String,
    has_same_parameters: bool,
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

    /// The steps after its last change. They give the block its value, also if it is skipped.
    pub fn looking_part(&self) -> OnStep {
        let after_changes = self
            .on
            .body
            .iter()
            .rposition(Step::acts)
            .map_or(0, |last| last + 1);
        OnStep {
            body: self.on.body[after_changes..].to_vec(),
            ..self.on.clone()
        }
    }

    /// Asks if another run has finished the block.
    pub async fn is_skipped(&self) -> Result<bool, Interrupt> {
        let run = self.run;
        let path = self.context.path.child(REPEAT_ONCE);
        let past = run.resume.past();
        let was_asked = past.is_some_and(|past| past.has_reached(&path));
        let has_begun =
            run.is_history(self.context) || past.is_some_and(|past| past.has_reached(&self.context.path));
        let earlier = self.find_earlier_run();
        if !was_asked && (has_begun || earlier.is_none()) {
            return Ok(false);
        }
        let has_same_parameters = earlier.as_ref().is_none_or(|earlier| earlier.has_same_parameters);
        let earlier = match earlier {
            Some(Precedent { run, .. }) if has_same_parameters => format!("run {run}"),
            Some(Precedent { run, .. }) => format!("run {run}, with other parameters,"),
            None => "an earlier run".to_owned(),
        };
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
                if has_same_parameters {
                    self.note_finished();
                }
                Ok(true)
            }
            _ => {
                let help = format!(
                    "pass --answer {REPEAT_ONCE}=no to skip it, or --answer {REPEAT_ONCE}=yes to repeat it"
                );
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
        let text = self.written_steps().join("\n");
        fingerprint(&format!("{}\n{text}", self.context.path.as_str()))
    }

    /// An edit of one of these makes it another block.
    fn written_steps(&self) -> Vec<String> {
        let program = &self.run.plan.program;
        let written = steps_within(&self.on.body).filter(|step| !program.origin(step.span).is_of_quorate());
        let leaves = written.filter(|step| match &step.kind {
            StepKind::Verb { verb, .. } => verb.hook.is_none(),
            kind => kind.bodies().is_empty(),
        });
        leaves
            .map(|step| self.run.masked(describe_step(&step.kind)))
            .collect()
    }

    fn is_finished_by(&self, earlier: &EarlierRun) -> bool {
        let written = self.written_steps();
        earlier.finished_once.iter().any(|block| {
            block.path == self.context.path && block.changes.iter().all(|change| written.contains(change))
        })
    }

    fn describe(&self) -> String {
        let is_users_change = |step: &&Step| {
            step.acts() && !matches!(&step.kind, StepKind::Verb { verb, .. } if verb.hook.is_some())
        };
        let changes = self.on.body.iter().filter(is_users_change);
        let words: Vec<String> = changes.map(|step| describe_step(&step.kind)).collect();
        words.join("; ")
    }

    fn find_earlier_run(&self) -> Option<Precedent> {
        let run = self.run;
        if let Some(earlier) = &run.environment.earlier_run
            && self.is_finished_by(earlier)
        {
            return Some(Precedent {
                run: earlier.run.clone(),
                has_same_parameters: true,
            });
        }
        let records: Vec<Absence> = run.environment.absences.borrow().out().cloned().collect();
        let mut done_here = records.iter().filter(|record| {
            let host = record.node();
            run.limit.includes(&host) && !run.plan.inventory.without.contains(&host)
        });
        done_here.find_map(|record| {
            let missed = record
                .missed
                .iter()
                .rfind(|missed| self.is_done_by(missed, record))?;
            let finished = missed.finished.as_ref();
            Some(Precedent {
                run: missed.run.clone(),
                has_same_parameters: finished
                    .is_none_or(|finished| finished.parameters == name_parameters(run)),
            })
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
            && (finished.parameters == name_parameters(run)
                || run.left_hosts().is_singled_out(&record.node()))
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
