use std::time::Duration;

use crate::diagnostic::Spanned;
use crate::inventory::NodeName;
use crate::plan::{REBOOT_EVERY, ServiceTarget, describe_test};
use crate::run::act::{Act, CompletionCheck};
use crate::run::change::HostChange;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::run::progress::Progress;
use crate::syntax::Test;
use crate::transport::{Answer, Question, QuestionKind, Settlement};
use crate::value::{Truth, write_duration};

/// The pause between two looks whether an act that may still be running is done.
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// What such looks wait for, in a report.
const OUTCOME: &str = "the outcome of the command";

/// Finds out whether an interrupted command was done.
#[derive(Clone, Copy)]
pub(in crate::run) struct Settler<'r, 'w> {
    pub run: &'r Executor<'w>,
}

impl<'w> Executor<'w> {
    pub(in crate::run) fn settler(&self) -> Settler<'_, 'w> {
        Settler { run: self }
    }
}

impl Settler<'_, '_> {
    /// Finds out whether an act was done: by its own probe, or from a person.
    pub(in crate::run) async fn settle(
        &self,
        context: &ExecutionContext,
        act: &Act,
        may_run: Duration,
    ) -> Settlement {
        let mut there = context.clone();
        there.path = context.path.settling();
        self.run.io.transport.begin_settling(&there.path).await;
        // A dry run looks once.
        let end = self.run.now()
            + if self.run.options.dry_run {
                Duration::ZERO
            } else {
                may_run
            };
        let (is_done, by) = match &act.settles {
            CompletionCheck::Service(target, should_run) => match there.node() {
                Some(node) => {
                    let look = async || self.ask_service(&there, node, (target, *should_run)).await;
                    self.settle_by_looking(&there, end, look).await
                }
                None => (None, String::new()),
            },
            CompletionCheck::Guard(test) => {
                let look = async || self.ask_guard(&there, test).await;
                self.settle_by_looking(&there, end, look).await
            }
            CompletionCheck::Path(check) => match HostChange::of(self.run, &there) {
                Some(change) => {
                    let look = async || change.ask_whether_done(check).await;
                    self.settle_by_looking(&there, end, look).await
                }
                None => (None, String::new()),
            },
            CompletionCheck::Needless => (Some(false), "it is safe to repeat".to_owned()),
            CompletionCheck::NewBoot(before) => self.settle_by_boot(&there, before, end).await,
            CompletionCheck::Repetition(_) | CompletionCheck::Nobody => (None, String::new()),
        };
        if is_done.is_some() {
            return without_output(
                context,
                Settlement {
                    is_done,
                    is_output_lost: false,
                    by,
                },
            );
        }
        if self.run.options.dry_run {
            let by = "a dry run assumes that it was not done".to_owned();
            return Settlement {
                is_done: Some(false),
                is_output_lost: false,
                by,
            };
        }
        let settlement = self.settle_by_person(&there, act, (&by, end)).await;
        without_output(context, settlement)
    }

    /// The command may still be running, so "not done" is final only after its time limit. A host that gives no answer
    /// gets as long as for a reboot.
    async fn settle_by_looking(
        &self,
        context: &ExecutionContext,
        end: Duration,
        look: impl AsyncFn() -> (Option<bool>, String),
    ) -> (Option<bool>, String) {
        let patience = self.run.plan.inventory.installation.reboot_limit();
        let mut silent_since = None;
        let mut progress = Progress::new(self.run, context, OUTCOME, end.saturating_sub(self.run.now()));
        loop {
            let (is_done, why) = look().await;
            let now = self.run.now();
            silent_since = is_done.is_none().then(|| silent_since.unwrap_or(now));
            if is_done == Some(true) || now >= end || silent_since.is_some_and(|it| now >= it + patience) {
                progress.end(is_done == Some(true));
                return (is_done, why);
            }
            if self.run.options.stop_requested.is_made() {
                progress.end(false);
                return (None, "it may still be running".to_owned());
            }
            progress.report(why);
            self.run
                .pause(context, LOOK_EVERY.min(end.saturating_sub(now)))
                .await;
        }
    }

    async fn ask_service(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        (target, should_run): (&ServiceTarget, bool),
    ) -> (Option<bool>, String) {
        let name = target.name();
        match self.run.services().status(context, node, target).await {
            Ok(Some(true)) => (Some(should_run), format!("{name} is running on {node}")),
            Ok(Some(false)) => (Some(!should_run), format!("{name} is stopped on {node}")),
            Ok(None) => (
                None,
                format!("the status of {name} on {node} does not show whether it is running"),
            ),
            Err(interrupt) => (None, describe_halt(&interrupt)),
        }
    }

    async fn ask_guard(&self, context: &ExecutionContext, test: &Spanned<Test>) -> (Option<bool>, String) {
        match self
            .run
            .measured(context, |evaluator, frame| evaluator.judge(frame, test))
            .await
        {
            Ok(verdict) => {
                let is_done = match verdict.truth {
                    Truth::Yes => Some(true),
                    Truth::No => Some(false),
                    Truth::Unknown(_) => None,
                };
                // A bare condition gives no reason.
                let by = match verdict.reason.is_empty() {
                    true => format!("according to `{}`", describe_test(&test.node)),
                    false => verdict.reason,
                };
                (is_done, by)
            }
            Err(interrupt) => (None, describe_halt(&interrupt)),
        }
    }

    /// A node that does not answer may be on its way down or up, so it is given time; so is one that has
    /// been told to go down and has not yet.
    async fn settle_by_boot(
        &self,
        context: &ExecutionContext,
        before: &str,
        end: Duration,
    ) -> (Option<bool>, String) {
        let Some(node) = context.node().cloned() else {
            return (None, String::new());
        };
        let last_look = if self.run.options.dry_run {
            end
        } else {
            self.run.now() + self.run.plan.inventory.installation.reboot_limit()
        };
        let limit = end.max(last_look).saturating_sub(self.run.now());
        let mut progress = Progress::new(self.run, context, OUTCOME, limit);
        loop {
            progress.report(format!("{node} has not shown a new boot id"));
            match self.run.boot_id(context, &node).await {
                Ok(now) if now != before => return (Some(true), format!("{node} has a new boot id")),
                Ok(_) if self.run.now() >= end => {
                    return (Some(false), format!("{node} still has the same boot id"));
                }
                Err(why) if self.run.now() >= last_look => {
                    return (None, format!("the boot id of {node} cannot be read: {why}"));
                }
                Ok(_) | Err(_) => self.run.pause(context, REBOOT_EVERY).await,
            }
        }
    }

    /// The command may still be running: a person who answers "no" before its time limit is asked again at
    /// the limit.
    async fn settle_by_person(
        &self,
        context: &ExecutionContext,
        act: &Act,
        (why, end): (&str, Duration),
    ) -> Settlement {
        let (is_done, by) = loop {
            let left = end.saturating_sub(self.run.now());
            let question = Question {
                kind: QuestionKind::Unsettled,
                name: format!("done-{}", context.step.0 + 1),
                text: self.run.masked(describe_unsettled(act, why, left)),
                node: context.node().cloned(),
                rehearsed_as: None,
                path: context.path.clone(),
            };
            match self.run.io.person.ask(&question).await {
                Answer::Yes => break (Some(true), "the operator says that it was done"),
                Answer::No if left.is_zero() => {
                    break (Some(false), "the operator says that it was not done");
                }
                Answer::No if self.wait_until(context, end).await => {}
                Answer::Nobody
                    if matches!(act.settles, CompletionCheck::Repetition(_))
                        && self.wait_until(context, end).await =>
                {
                    break (
                        Some(false),
                        "the step will be repeated once its guards have been checked",
                    );
                }
                _ if why.is_empty() => {
                    break (
                        None,
                        "its status is inconclusive, and nobody confirmed the outcome",
                    );
                }
                _ => break (None, why),
            }
        };
        Settlement {
            is_done,
            is_output_lost: false,
            by: by.to_owned(),
        }
    }

    /// Waits for a time of the run; whether it has come before somebody wanted the run to stop.
    async fn wait_until(&self, context: &ExecutionContext, end: Duration) -> bool {
        let mut progress = Progress::new(self.run, context, OUTCOME, end.saturating_sub(self.run.now()));
        while self.run.now() < end && !self.run.options.stop_requested.is_made() {
            progress.report("it may still be running".to_owned());
            let left = end.saturating_sub(self.run.now());
            self.run.pause(context, LOOK_EVERY.min(left)).await;
        }
        self.run.now() >= end
    }
}

/// What a person is asked of an act that may still be running for `left`.
fn describe_unsettled(act: &Act, why: &str, left: Duration) -> String {
    let measured = match why.is_empty() {
        true => String::new(),
        false => format!(" ({why})"),
    };
    let seconds = left.as_secs() + u64::from(left.subsec_nanos() > 0);
    let still = match seconds {
        0 => String::new(),
        seconds => format!(
            "; it may still be running and could take another {}; if you type `not` (not done), quorate waits that long and asks again",
            write_duration(Duration::from_secs(seconds))
        ),
    };
    format!(
        "the run was interrupted during `{}`, and it is unknown whether that step completed{measured}{still}",
        act.command
    )
}

/// If the runbook uses the output of the command, it is not enough to know that the command has run.
fn without_output(context: &ExecutionContext, settlement: Settlement) -> Settlement {
    if !context.is_kept || settlement.is_done != Some(true) {
        return settlement;
    }
    Settlement {
        is_done: None,
        is_output_lost: true,
        by: format!(
            "{}, but the runbook needs the step's output, which was lost; the step must be repeated",
            settlement.by
        ),
    }
}

pub(super) fn describe_halt(interrupt: &Interrupt) -> String {
    match interrupt {
        Interrupt::RunFailure(failure) => failure.message.clone(),
        Interrupt::Skipped(why) | Interrupt::GivenUp(why) => why.clone(),
    }
}
