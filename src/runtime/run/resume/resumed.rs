//! The journal says what was done, and the cluster says what is true: a resume compares the two before it changes anything.

use std::rc::Rc;

use tokio::task::unconstrained;

use crate::inventory::NodeName;
use crate::journal::{Progress, RunFailureKind};
use crate::plan::ServiceTarget;
use crate::run::act::CompletionCheck;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::transport::{Question, QuestionKind, StepPath, resume_names};
use crate::value::CommandLine;

/// A difference between the journal and the cluster, about which a person must decide.
pub(in crate::run) struct Difference<'d> {
    pub found: String,
    /// The name for `--override`.
    pub finding: &'d str,
    /// The name for `--answer`.
    pub name: &'d str,
    pub question: &'d str,
    /// What a yes does.
    pub effect: &'d str,
}

/// What a person has allowed.
#[derive(PartialEq, Eq)]
pub(in crate::run) enum Consent {
    Answered,
    Overridden,
}

/// Brings the journal and the cluster into agreement.
#[derive(Clone, Copy)]
pub(in crate::run) struct Reconciler<'r, 'w> {
    pub run: &'r Executor<'w>,
}

impl<'w> Executor<'w> {
    pub(in crate::run) fn reconciler(&self) -> Reconciler<'_, 'w> {
        Reconciler { run: self }
    }
}

impl Reconciler<'_, '_> {
    /// Notes that a command of the runbook may have started a service, so that it is no surprise if it runs.
    pub(in crate::run) fn expect_running(&self, target: &ServiceTarget, node: &NodeName) {
        let stopped = self.run.state.borrow().stopped.in_order().into_iter();
        let started = stopped.filter(|it| it.node == *node && it.target.is_same_service(target));
        let mut settled = self.run.resume.comparison.settled.borrow_mut();
        settled.extend(started.map(|it| (it.node, it.target.full_key())));
    }

    /// Notes that the remaining steps may rely on a service that this run has started.
    pub(in crate::run) fn rely_on(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        node: &NodeName,
    ) {
        if self.run.resume.past.is_some() {
            let mut state = self.run.state.borrow_mut();
            Rc::make_mut(&mut state.relied_on).insert(
                (node.clone(), target.full_key()),
                (target.clone(), context.as_root),
            );
        }
    }

    /// Notes that the runbook takes a service down, or with `None` that it may take down the whole node.
    pub(in crate::run) fn stop_relying(&self, target: Option<&ServiceTarget>, node: &NodeName) {
        let mut state = self.run.state.borrow_mut();
        let here = state
            .relied_on
            .range((node.clone(), String::new())..)
            .take_while(|((at, _), _)| at == node);
        let here = here.filter(|(_, (known, _))| target.is_none_or(|it| it.is_same_service(known)));
        for key in Vec::from_iter(here.map(|(key, _)| key.clone())) {
            Rc::make_mut(&mut state.relied_on).remove(&key);
        }
    }

    /// Compares before a change that the journal lacks. `words` are the command, or the name of a manual step;
    /// `effect` is `None` for a step whose effect is unknown.
    pub(in crate::run) async fn compare_before_change(
        &self,
        context: &ExecutionContext,
        words: &str,
        effect: Option<&CompletionCheck>,
    ) -> Result<(), Interrupt> {
        let comparison = &self.run.resume.comparison;
        let Some(replay) = self
            .run
            .resume
            .replay
            .filter(|_| !StepPath::is_repair(context.path.as_str()))
        else {
            return Ok(());
        };
        let progress = match comparison.is_due.get() {
            true => replay.begin_change(&context.path, context.node(), words).await,
            false => Progress::Live,
        };
        if progress == Progress::Replaying {
            return Ok(());
        }
        if comparison.is_due.get() {
            let is_on_finished_host = self
                .run
                .resume
                .past()
                .is_some_and(|it| it.is_on_finished_host(&context.path));
            let shown = |text: &str| CommandLine::from_quoted(text).to_string();
            let found = if let Some(done) = replay.similar_change(&context.path, context.node(), words) {
                Some(format!(
                    "`{}` may repeat the finished step `{}`; the two commands cannot be compared because the journal masks secrets",
                    shown(words),
                    shown(&done)
                ))
            } else if let Some(done) = replay.finished_command(&context.path) {
                Some(format!(
                    "this step has run as `{}`, and would run again as `{}`, without the finished steps around it",
                    shown(&done),
                    shown(words)
                ))
            } else if is_on_finished_host && context.path.keyword() == "run" && !context.is_cleanup {
                Some(format!(
                    "`{}` would run on a host that has finished this block",
                    shown(words)
                ))
            } else {
                None
            };
            if let Some(found) = found {
                let asked = Box::pin(self.ask_about_repeating(context, self.run.masked(found))).await;
                self.pause_at_difference(asked)?;
            }
            let compared = Box::pin(self.compare(context, effect, progress)).await;
            self.pause_at_difference(compared)?;
        }
        comparison.has_changed.set(true);
        Ok(())
    }

    async fn ask_about_repeating(&self, context: &ExecutionContext, found: String) -> Result<(), Interrupt> {
        let mut there = context.catching();
        there.path = context.path.comparing();
        let question = Question {
            kind: QuestionKind::Irreversible,
            name: resume_names::RESEND_STEP.to_owned(),
            text: format!("{found}. Send it anyway?"),
            node: there.node().cloned(),
            rehearsed_as: None,
            path: there.path.clone(),
        };
        let help = "start a new run, or resume with the previous inventory and runbook; to run the step anyway, pass --answer resend-step=yes";
        let refuse = |_| {
            there
                .fail(RunFailureKind::Paused, found)
                .with_help(help.to_owned())
        };
        self.run.question(&there, question).await.map_err(refuse)
    }

    /// A guard or a wait that expects a service in another state would only fail, or run out of time.
    pub(in crate::run) async fn compare_before_check(
        &self,
        context: &ExecutionContext,
    ) -> Result<(), Interrupt> {
        let is_due = self.run.resume.comparison.is_due.get() && !StepPath::is_repair(context.path.as_str());
        let Some(replay) = self
            .run
            .resume
            .replay
            .filter(|it| is_due && !it.is_inserting() && (it.is_live() || it.is_exhausted()))
            .filter(|_| !self.run.is_history(context))
        else {
            return Ok(());
        };
        replay.go_live(&context.path).await;
        let compared = Box::pin(async {
            {
                let _turn = unconstrained(self.run.resume.comparison.measuring.lock()).await;
                self.compare_running(context, None).await?;
            }
            // Only `after stop` is sure not to hold the critical section.
            let may_stop = !context.is_hook || context.awaits_stop;
            let is_sure = !self.run.state.borrow().is_after_manual;
            match may_stop && is_sure {
                true => self.compare_stopped(context, Progress::Live).await,
                false => Ok(()),
            }
        });
        self.pause_at_difference(compared.await)
    }

    /// Nothing catches a paused run, and no `undo` of it works on a cluster that has changed.
    pub(in crate::run) fn pause_at_difference(
        &self,
        compared: Result<(), Interrupt>,
    ) -> Result<(), Interrupt> {
        let mut difference = self.run.resume.comparison.difference.borrow_mut();
        if let Err(Interrupt::RunFailure(mut failure)) = compared {
            failure.kind = RunFailureKind::Paused;
            difference.get_or_insert(*failure);
        }
        difference
            .clone()
            .map_or(Ok(()), |it| Err(Interrupt::RunFailure(Box::new(it))))
    }

    async fn compare(
        &self,
        context: &ExecutionContext,
        effect: Option<&CompletionCheck>,
        progress: Progress,
    ) -> Result<(), Interrupt> {
        let starts = match effect {
            Some(CompletionCheck::Service(target, true) | CompletionCheck::Repetition(target)) => {
                Some(target)
            }
            _ => None,
        };
        {
            let _turn = unconstrained(self.run.resume.comparison.measuring.lock()).await;
            self.pause_at_difference(Ok(()))?;
            self.compare_running(context, starts).await?;
            // No guard of the runbook may keep the run from bringing back what it has taken down.
            let is_repair = starts
                .zip(context.node())
                .is_some_and(|(target, node)| self.has_left_down(target, node));
            if !is_repair && !context.is_cleanup {
                self.run.opening_guards().compare_opening_guards(context).await?;
            }
            if progress == Progress::Behind {
                self.compare_inserted_step(context).await?;
            }
        }
        // Starts and stops look at the state themselves.
        if context.is_hook
            || matches!(
                effect,
                Some(CompletionCheck::Service(..) | CompletionCheck::Repetition(_))
            )
        {
            return self.count_added_tokens(context, effect).await;
        }
        self.compare_stopped(context, progress).await?;
        self.count_added_tokens(context, effect).await
    }

    async fn compare_stopped(&self, context: &ExecutionContext, progress: Progress) -> Result<(), Interrupt> {
        let _turn = unconstrained(self.run.resume.comparison.stopping.lock()).await;
        self.pause_at_difference(Ok(()))?;
        while let Some(one) = self.next_stopped() {
            self.restore_stop(context, &one, progress).await?;
            self.run
                .resume
                .comparison
                .settled
                .borrow_mut()
                .insert((one.node, one.target.full_key()));
        }
        Ok(())
    }

    /// Whether the run had left a service down when it was interrupted.
    pub(super) fn has_left_down(&self, target: &ServiceTarget, node: &NodeName) -> bool {
        let mut down = self.run.resume.past.iter().flat_map(|past| past.aftermath.down());
        down.any(|(service, at)| *service == target.service.name && at == node)
    }

    /// Shows a difference and fails, unless a person allows the run to continue.
    pub(in crate::run) async fn ask_about(
        &self,
        there: &ExecutionContext,
        difference: Difference<'_>,
    ) -> Result<Consent, Interrupt> {
        let Difference {
            found,
            finding,
            name,
            question,
            effect,
        } = difference;
        let Err(refused) = self.run.refuse(there, finding, found.clone(), None) else {
            return Ok(Consent::Overridden);
        };
        let question = Question {
            kind: QuestionKind::Irreversible,
            name: name.to_owned(),
            text: format!("{found}. {question}"),
            node: there.node().cloned(),
            rehearsed_as: None,
            path: there.path.clone(),
        };
        match self.run.question(there, question).await {
            Ok(()) => Ok(Consent::Answered),
            Err(_) => Err(refused.with_help(format!(
                "resume with --answer {name}=yes {effect}; to continue from the current state, pass --override {finding}=\"why\""
            ))),
        }
    }
}
