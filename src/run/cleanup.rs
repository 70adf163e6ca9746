use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;

use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use crate::check::conventions::ON_LEAVE_POOLS;
use crate::diagnostic::text::replace_internal_names;
use crate::journal::{
    BLOCK_ENDED, CaughtBy, Debt, DebtKind, EventKind, OwedCommand, RunFailure, RunFailureKind, StepPlace,
};
use crate::messages;
use crate::plan::{Step, describe_step, describe_undo};
use crate::transport::{Answer, Decision, Question, QuestionKind, StepPath};
use crate::value::Value;

/// The undos and finallys of a body, oldest first.
pub(super) type Cleanups = RefCell<Vec<Cleanup>>;

/// What a run of `take-out` or `put-back` remembers.
#[derive(Default)]
pub(super) struct ErrandState {
    /// The `undo` and `finally` blocks of the modules' verbs.
    pub cleanups: Cleanups,
    /// Whether the host is dead or out already, so that its alerts say nothing new.
    pub is_down: Cell<bool>,
    /// A later `losing` is one in a module.
    pub has_begun: Cell<bool>,
}

/// When something is done that a block owes at its end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Due {
    /// `undo`
    AfterFailure,
    /// What stands behind the `else` of an `undo`.
    AfterSuccess,
    /// `finally`
    Always,
}

/// One `undo` or `finally` that was reached.
pub(super) struct Cleanup {
    /// Where the walk stood.
    pub context: ExecutionContext,
    /// What it does.
    pub steps: Arc<Vec<Step>>,
    /// Where it is written.
    pub place: StepPlace,
    /// When it is done.
    pub due: Due,
    /// The same as it is told.
    pub debt: Debt,
}

impl Cleanup {
    /// An `else` that only checks the finished work leaves nothing half done.
    fn only_checks(&self) -> bool {
        self.due == Due::AfterSuccess && !self.steps.iter().any(Step::acts)
    }

    pub fn returns_to_pools(&self) -> bool {
        self.context
            .path
            .parts()
            .any(|part| part.starts_with(ON_LEAVE_POOLS))
    }
}

/// An `undo` or `finally` that a session remembers.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Owed {
    pub place: StepPlace,
    pub debt: Debt,
}

impl Owed {
    /// Where, and what it would send.
    pub fn describe(&self) -> String {
        let commands: Vec<String> = self.debt.commands.iter().map(OwedCommand::describe).collect();
        match commands.is_empty() {
            true => self.debt.what.clone(),
            false => commands.join("; "),
        }
    }
}

impl Executor<'_> {
    /// Takes in what a block owes at its end.
    pub(super) fn owe(
        &self,
        context: &ExecutionContext,
        steps: &Arc<Vec<Step>>,
        due: Due,
        cleanups: &Cleanups,
    ) {
        let place = context.place();
        let words: Vec<String> = steps.iter().map(|step| describe_step(&step.kind)).collect();
        let kind = match due {
            Due::AfterFailure => DebtKind::Undo,
            Due::AfterSuccess | Due::Always => DebtKind::Finally,
        };
        let mut debt = Debt {
            kind,
            what: words.join("; "),
            commands: Vec::new(),
        };
        match (self.is_dry_run(), due) {
            (true, Due::AfterSuccess | Due::Always) => {}
            // Only a failure brings it about, so that it is shown here or never.
            (true, Due::AfterFailure) => self.record(EventKind::Branch {
                place: place.clone(),
                what: format!(
                    "if a later step failed, `undo` would do this: {}",
                    fill_in_internal(&debt.what, context)
                ),
            }),
            (false, _) => {
                debt.commands = self.commands_of(context, steps);
                let owed = Owed {
                    place: place.clone(),
                    debt: debt.clone(),
                };
                self.state.borrow_mut().owed.push(Rc::new(owed));
                self.tell_cleanup(&place, &debt, false);
            }
        }
        cleanups.borrow_mut().push(Cleanup {
            context: context.clone(),
            steps: steps.clone(),
            place,
            due,
            debt,
        });
    }

    fn tell_cleanup(&self, place: &StepPlace, debt: &Debt, is_settled: bool) {
        self.record(EventKind::Owes {
            place: place.clone(),
            debt: debt.clone(),
            is_settled,
        });
    }

    /// Walks a body that owns its undos, except the restores of `copy`. The author has not written those and cannot see
    /// their scope, so after a success they go to `outer`, the cleanups of the block around `context`.
    pub(super) fn scoped_in<'a>(
        &'a self,
        (context, outer): (&'a ExecutionContext, &'a Cleanups),
        inner: ExecutionContext,
        steps: &'a [Step],
    ) -> LocalBoxFuture<'a, StepOutcome> {
        async move {
            let cleanups = Cleanups::default();
            let outcome = self.sequence(inner, steps, &cleanups).await;
            let restores = self.take_restores(&outcome, &cleanups, outer);
            let outcome = self.clean_up(outcome, cleanups).await;
            if outcome.is_err() {
                return self.clean_up(outcome, RefCell::new(restores)).await;
            }
            hand_over(restores, context, outer);
            outcome
        }
        .boxed_local()
    }

    /// Takes the restores of `copy` out of the cleanups of a body that has succeeded.
    pub(super) fn take_restores(
        &self,
        outcome: &StepOutcome,
        own: &Cleanups,
        outer: &Cleanups,
    ) -> Vec<Cleanup> {
        // `put-back` finds the cleanups of `take-out` by their order, so none may be added.
        if outcome.is_err() || std::ptr::eq(outer, &raw const self.errand.cleanups) {
            return Vec::new();
        }
        let is_restore = |it: &mut Cleanup| self.plan.program.is_lasting_restore(it.place.span);
        own.borrow_mut().extract_if(.., is_restore).collect()
    }

    /// Runs what a body owes now that it has ended, newest first.
    ///
    /// One that fails is told, and the older ones still run; what brought them about decides, see [`after_cleanup`].
    /// A parked run owes everything still: it is to be resumed, not taken back.
    pub(super) async fn clean_up(&self, outcome: StepOutcome, cleanups: Cleanups) -> StepOutcome {
        let mut outcome = outcome;
        let mut cleanups = cleanups.into_inner();
        self.recovery().add_late_returns(&mut cleanups);
        let mut restored = Vec::new();
        for cleanup in cleanups.into_iter().rev() {
            if cleanup.returns_to_pools() {
                Box::pin(self.recovery().start_again(std::mem::take(&mut restored))).await;
            }
            if let Err(left_out) = self.leave_out(&cleanup.context) {
                // A block that has not passed its check is not done.
                if cleanup.only_checks() && outcome.is_ok() {
                    outcome = Err(left_out);
                }
                continue;
            }
            let why = match &outcome {
                Err(Interrupt::RunFailure(failure)) if failure.kind == RunFailureKind::Parked => continue,
                Err(Interrupt::RunFailure(_) | Interrupt::GivenUp(_)) if cleanup.due == Due::AfterSuccess => {
                    self.settle_cleanup(&cleanup);
                    continue;
                }
                Err(Interrupt::RunFailure(failure)) => failure.message.clone(),
                Err(Interrupt::GivenUp(why)) => why.clone(),
                _ if cleanup.due != Due::AfterFailure => BLOCK_ENDED.to_owned(),
                // A block that ends well forgets its undos.
                _ => {
                    self.settle_cleanup(&cleanup);
                    continue;
                }
            };
            if cleanup.due == Due::AfterFailure && !self.may_undo(&cleanup, &why).await {
                self.leave_undone(&cleanup);
                continue;
            }
            let what = cleanup.debt.kind.word();
            let place = cleanup.place.clone();
            if cleanup.due != Due::AfterSuccess {
                self.record(EventKind::CleaningUp {
                    place: place.clone(),
                    what: what.to_owned(),
                    why,
                });
            }
            let mut context = cleanup.context.clone();
            context.is_kept = false;
            // What ran out of time is tidied up all the same; what an outage lifted is lifted no more.
            context.deadline = None;
            context.is_cleanup = true;
            context.outage = context.outage.filter(|outage| !outage.is_over.get());
            let checked = cleanup
                .only_checks()
                .then(|| self.records().begin_check(&cleanup.context));
            let Err(Interrupt::RunFailure(failure)) = self.scoped(context.clone(), &cleanup.steps).await
            else {
                self.records()
                    .pass_check(&cleanup.context, checked.unwrap_or_default());
                self.settle_cleanup(&cleanup);
                self.records().note_done(&cleanup);
                restored.extend((cleanup.due == Due::AfterFailure).then_some((place, context)));
                continue;
            };
            self.leave_undone(&cleanup);
            self.note_failed_cleanup(&cleanup, &failure);
            self.record(EventKind::Caught {
                place,
                by: CaughtBy::failed_cleanup(cleanup.debt.kind),
                failure: (*failure).clone(),
            });
            outcome = match outcome {
                Err(Interrupt::RunFailure(first)) => Err(Interrupt::RunFailure(Box::new(after_cleanup(
                    *first, *failure, what,
                )))),
                _ => Err(Interrupt::RunFailure(failure)),
            };
        }
        if !restored.is_empty() {
            Box::pin(self.recovery().start_again(restored)).await;
        }
        outcome
    }

    fn note_failed_cleanup(&self, cleanup: &Cleanup, failure: &RunFailure) {
        if cleanup.only_checks() {
            return;
        }
        let node = cleanup.place.node.clone();
        let place = node.as_ref().map_or(String::new(), |node| format!(" on {node}"));
        let failure = RunFailure {
            kind: RunFailureKind::Failed,
            message: messages::cleanup_failed(&cleanup.debt.kind.word(), &place, &failure.message),
            help: Some(format!(
                "{}\na resume does not return to a host whose failure was tolerated: repeat it with `quorate run --limit HOST`",
                messages::finish_cleanup()
            )),
            at: failure.at,
            node,
        };
        let failed = &mut self.state.borrow_mut().failed_cleanups;
        failed.push((cleanup.place.path.clone(), failure));
    }

    /// Whether the `statement` at this place may continue after a failure. It relies on the hosts being as they were,
    /// which they are not if a cleanup inside it has failed.
    pub(super) fn may_catch(&self, context: &ExecutionContext, statement: &str) -> bool {
        let is_inside = |(path, _): &(StepPath, RunFailure)| path.is_in(&context.path);
        if !self.state.borrow().failed_cleanups.iter().any(is_inside) {
            return true;
        }
        self.record(EventKind::Note {
            place: context.place(),
            text: messages::not_caught(&statement),
        });
        false
    }

    /// The failure of a run that has reached its end although cleanups have failed.
    pub(super) fn tolerated_cleanups(&self) -> Option<RunFailure> {
        let state = self.state.borrow();
        let (_, first) = state.failed_cleanups.first()?;
        let failures = state.failed_cleanups.iter().map(|(_, failure)| failure);
        let is_one_node = failures.clone().all(|it| it.node == first.node);
        Some(RunFailure {
            message: Vec::from_iter(failures.map(|it| it.message.as_str())).join("\n"),
            node: first.node.clone().filter(|_| is_one_node),
            ..first.clone()
        })
    }

    /// Forgets an `undo` or `finally` that is done, or that nobody wants any more.
    pub(super) fn settle_cleanup(&self, cleanup: &Cleanup) {
        if self.is_dry_run() {
            return;
        }
        self.forget_owed(cleanup);
        self.tell_cleanup(&cleanup.place, &cleanup.debt, true);
    }

    fn forget_owed(&self, cleanup: &Cleanup) {
        let mut state = self.state.borrow_mut();
        if let Some(at) = state.owed.iter().rposition(|owed| owed.place == cleanup.place) {
            state.owed.remove(at);
        }
    }

    /// Remembers what was owed and has not been done.
    fn leave_undone(&self, cleanup: &Cleanup) {
        if self.is_dry_run() {
            return;
        }
        self.forget_owed(cleanup);
        self.state.borrow_mut().undos_left.push(Rc::new(Owed {
            place: cleanup.place.clone(),
            debt: cleanup.debt.clone(),
        }));
    }

    /// With a person present an undo is offered, not fired.
    async fn may_undo(&self, cleanup: &Cleanup, why: &str) -> bool {
        match self.decided.get() {
            _ if self.is_dry_run() => return false,
            Some(Decision::Undo) => return true,
            Some(Decision::Stop) => return false,
            // There is nothing to decide about a note.
            _ if cleanup.steps.iter().all(Step::is_note) => return true,
            _ => {}
        }
        let failure = why.strip_suffix('.').unwrap_or(why);
        let question = Question {
            kind: QuestionKind::Confirm,
            name: format!("undo-{}", cleanup.place.step.0),
            text: self.masked(messages::undo_or_not(&failure, &describe_undo(&cleanup.steps))),
            node: cleanup.place.node.clone(),
            rehearsed_as: None,
            path: cleanup.context.path.child("undo"),
        };
        let answer = self.io.person.ask(&question).await;
        self.end_reading(&cleanup.context);
        matches!(answer, Answer::Yes | Answer::Nobody)
    }
}

/// Adds the cleanups of a finished body to those of the block around `context`.
pub(super) fn hand_over(cleanups: Vec<Cleanup>, context: &ExecutionContext, outer: &Cleanups) {
    for mut cleanup in cleanups {
        cleanup.context.is_caught = context.is_caught;
        outer.borrow_mut().push(cleanup);
    }
}

/// The words of a step with the values of its internal variables, where these are short texts.
fn fill_in_internal(words: &str, context: &ExecutionContext) -> String {
    replace_internal_names(words, |name| match context.frame.scope.get(name)? {
        Value::Text(text) if !text.contains('\n') => Some(text.to_string()),
        Value::Node(node) => Some(node.to_string()),
        _ => None,
    })
}

/// Combines a failure with a second one, from the `undo` or `finally` that ran because of it.
///
/// The first failure is reported first and sets the exit code, unless the second is worse than a
/// failed step: a lost lock, an interrupt, an unreachable node or an unknown outcome.
fn after_cleanup(first: RunFailure, second: RunFailure, what: &str) -> RunFailure {
    let (decides, also) = match second.kind > first.kind && second.kind > RunFailureKind::Failed {
        true => (
            second,
            format!(
                "`{what}` was running because of an earlier failure: {}",
                first.message
            ),
        ),
        false => (first, format!("`{what}` also failed: {}", second.message)),
    };
    let help = match &decides.help {
        Some(help) => format!("{help}\n{also}"),
        None => also,
    };
    RunFailure {
        help: Some(help),
        ..decides
    }
}
