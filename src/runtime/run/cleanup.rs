use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;

use super::change::{HostChange, has_failed};
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome, Undoing};
use super::executor::Executor;
use crate::check::conventions::{Hook, HookSet};
use crate::diagnostic::text::replace_internal_names;
use crate::journal::{
    BLOCK_ENDED, CaughtBy, Debt, DebtKind, EventKind, OwedCommand, RunFailure, RunFailureKind, StepPlace,
};
use crate::plan::{Plan, Step, StepKind, describe_step, describe_undo};
use crate::transport::{Answer, Decision, Question, QuestionKind, StepPath};
use crate::value::Value;

/// The undos and finallys of a body, oldest first.
pub(super) type Cleanups = RefCell<Vec<Cleanup>>;

/// What a run of `take-out` or `put-back` remembers.
#[derive(Default)]
pub(super) struct AbsenceState {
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

/// When a cleanup has its turn at the end of a host's block, if no step has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// A `finally`, and whatever the verb of a module owes.
    Tidy,
    /// The modules' checks of a changed host.
    Check,
    /// What must hold under traffic: a `watch`, and an `else` of the runbook that only checks.
    Watch,
    /// The undos of the runbook and of `copy`, and what discards their backups.
    Commit,
}

/// Which cleanups of a body that has succeeded wait for the check of its host.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Lasting {
    /// Those of `copy`.
    Restores,
    /// Also the runbook's undos, unless their `else` changes something.
    Undos,
    /// Also those, unless an older `finally` must follow their `else`.
    UndosWithElse,
}

/// One `undo` or `finally` that was reached.
#[derive(Debug, Clone)]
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
    /// How many changes its host's block had sent by then.
    since: usize,
}

impl Cleanup {
    /// An `else` that only checks the finished work leaves nothing half done.
    pub fn only_checks(&self) -> bool {
        self.due == Due::AfterSuccess && !self.steps.iter().any(Step::acts)
    }

    /// The hooks around it, inside its host's block.
    pub fn hooks_in_block(&self) -> HookSet {
        self.context.hooks_in_block
    }

    /// Whether it belongs to a `copy` or an `install`: the restore, or the step after which the host forgets the change.
    pub fn is_of_pending(&self) -> bool {
        self.steps.iter().any(Step::is_path_step)
    }

    pub fn stage(&self, plan: &Plan) -> Stage {
        if self.hooks_in_block().contains(Hook::ChangingBlock) {
            return match self.steps.first().map(|it| &it.kind) {
                Some(StepKind::Verb { verb, .. }) if verb.hook == Some(Hook::FirstReturn) => Stage::Watch,
                _ => Stage::Check,
            };
        }
        if self.due == Due::Always || !plan.program.is_users_text(self.place.span) {
            return Stage::Tidy;
        }
        match self.only_checks() && !self.steps.iter().all(Step::is_note) {
            true => Stage::Watch,
            false => Stage::Commit,
        }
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
        // Nobody completes a check of quorate's own by hand.
        let is_check = !steps.iter().any(Step::acts) && context.hooks.contains(Hook::ChangingBlock);
        // Nor is a pending change forgotten by hand: the next run of the job does that.
        let is_forgetting = due == Due::AfterSuccess && steps.iter().any(Step::is_path_step);
        match (self.is_dry_run() || is_check || is_forgetting, due) {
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
                debt.commands = self.owed_commands(context, steps);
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
            since: HostChange::of(self, context).map_or(0, |it| it.count_sent()),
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
        outer: (&'a ExecutionContext, &'a Cleanups),
        mut inner: ExecutionContext,
        steps: &'a [Step],
    ) -> LocalBoxFuture<'a, StepOutcome> {
        async move {
            let cleanups = Cleanups::default();
            inner.is_last = false;
            let outcome = self.sequence(inner, steps, &cleanups).await;
            self.end_inner_block(outcome, cleanups.into_inner(), outer, Lasting::Restores)
                .await
        }
        .boxed_local()
    }

    /// Runs the cleanups of a block inside a host's block. Those that last go to the block around it.
    pub(super) async fn end_inner_block(
        &self,
        outcome: StepOutcome,
        mut own: Vec<Cleanup>,
        (context, outer): (&ExecutionContext, &Cleanups),
        lasting: Lasting,
    ) -> StepOutcome {
        // `put-back` finds the cleanups of `take-out` by their order, so none may be added.
        let may_last = !has_failed(&outcome) && !std::ptr::eq(outer, &raw const self.absence.cleanups);
        let lasting = if may_last {
            take_lasting(self.plan, &mut own, lasting)
        } else {
            Vec::new()
        };
        let outcome = self.clean_up(outcome, RefCell::new(own)).await;
        if has_failed(&outcome) {
            return self.clean_up(outcome, RefCell::new(lasting)).await;
        }
        for mut cleanup in lasting {
            // What the inner block had taken down is back by then.
            let inner = &mut cleanup.context;
            inner.is_kept = false;
            (inner.is_caught, inner.losing) = (context.is_caught, context.losing.clone());
            (inner.taken_out, inner.hosts_out) = (context.taken_out.clone(), context.hosts_out.clone());
            outer.borrow_mut().push(cleanup);
        }
        outcome
    }

    /// Whether every cleanup stays owed. A paused run is to be resumed, and nothing is reverted beside a command that may
    /// still run, unless a person has asked for that.
    pub(super) fn must_wait(&self, outcome: &StepOutcome) -> bool {
        let Err(Interrupt::RunFailure(failure)) = outcome else {
            return false;
        };
        failure.kind == RunFailureKind::Paused
            || (failure.kind == RunFailureKind::Unknown && self.decided.get() != Some(Decision::Undo))
    }

    /// Runs what a body owes now that it has ended, newest first.
    ///
    /// One that fails is told, and the older ones still run; what brought them about decides, see [`after_cleanup`].
    pub(super) async fn clean_up(&self, outcome: StepOutcome, cleanups: Cleanups) -> StepOutcome {
        let mut outcome = outcome;
        for cleanup in cleanups.into_inner().into_iter().rev() {
            if let Err(left_out) = self.leave_out(&cleanup.context) {
                // A block that has not passed its check is not done.
                if cleanup.only_checks() && outcome.is_ok() {
                    outcome = Err(left_out);
                }
                continue;
            }
            if self.must_wait(&outcome) {
                continue;
            }
            let (why, is_refusal) = match (&outcome, cleanup.due) {
                (Err(Interrupt::RunFailure(failure)), Due::AfterFailure | Due::Always) => {
                    (failure.message.clone(), failure.kind == RunFailureKind::Refused)
                }
                (Err(Interrupt::GivenUp(why)), Due::AfterFailure | Due::Always) => (why.clone(), false),
                (Ok(_) | Err(Interrupt::Skipped(_)), Due::AfterSuccess | Due::Always) => {
                    (BLOCK_ENDED.to_owned(), false)
                }
                _ => {
                    self.settle_cleanup(&cleanup);
                    if cleanup.due == Due::AfterSuccess && cleanup.is_of_pending() {
                        HostChange::of(self, &cleanup.context).inspect(|change| change.put_off(&cleanup));
                    }
                    continue;
                }
            };
            if cleanup.due == Due::AfterFailure && !self.may_undo(&cleanup, &why).await {
                self.leave_undone(&cleanup);
                continue;
            }
            let Err(Interrupt::RunFailure(failure)) =
                Box::pin(self.perform(&cleanup, &why, is_refusal)).await
            else {
                continue;
            };
            if !cleanup.only_checks() {
                self.leave_undone(&cleanup);
                outcome = self.fail_cleanup(outcome, (&cleanup.place, cleanup.debt.kind), *failure);
                continue;
            }
            // A check leaves nothing to finish by hand, but the record of a take-out must keep its return.
            match cleanup.stage(self.plan) {
                Stage::Tidy => self.leave_undone(&cleanup),
                _ => self.settle_cleanup(&cleanup),
            }
            outcome = Err(Interrupt::RunFailure(failure));
        }
        outcome
    }

    /// Runs one cleanup. It stays owed if it fails.
    pub(super) async fn perform(
        &self,
        cleanup: &Cleanup,
        why: &str,
        follows_refusal: bool,
    ) -> Result<(), Interrupt> {
        if cleanup.due != Due::AfterSuccess {
            self.record(EventKind::CleaningUp {
                place: cleanup.place.clone(),
                what: cleanup.debt.kind.word().to_owned(),
                why: why.to_owned(),
            });
        }
        let change = HostChange::of(self, &cleanup.context);
        let mut context = change.map_or(cleanup.context.clone(), |it| it.while_out(&cleanup.context));
        context.is_kept = false;
        // What ran out of time is tidied up all the same; what an outage lifted is lifted no more.
        context.deadline = None;
        context.is_cleanup = true;
        context.outage = context.outage.filter(|outage| !outage.is_over.get());
        if cleanup.due == Due::AfterFailure {
            context.undo = Some(Undoing {
                since: cleanup.since,
                follows_refusal,
                is_repetition: false,
            });
        }
        let checked = cleanup
            .only_checks()
            .then(|| self.records().begin_check(&cleanup.context));
        if let Err(failure @ Interrupt::RunFailure(_)) = self.scoped(context, &cleanup.steps).await {
            self.records().note_doubt(&cleanup.context);
            return Err(failure);
        }
        self.records()
            .pass_check(&cleanup.context, checked.unwrap_or_default());
        self.settle_cleanup(cleanup);
        self.records().note_done(cleanup);
        Ok(())
    }

    /// Reports a cleanup that has failed, and adds its failure to the outcome of its block.
    pub(super) fn fail_cleanup(
        &self,
        outcome: StepOutcome,
        (place, kind): (&StepPlace, DebtKind),
        failure: RunFailure,
    ) -> StepOutcome {
        let node = place.node.clone();
        let on_node = node.as_ref().map_or(String::new(), |node| format!(" on {node}"));
        let lasting = RunFailure {
            kind: RunFailureKind::Failed,
            message: format!(
                "the `{cleanup}` block{on_node} failed: {why}",
                cleanup = kind.word(),
                why = failure.message
            ),
            help: Some(format!(
                "{}\na resume does not return to a host whose failure was tolerated: repeat it with `quorate run --limit HOST`",
                "finish by hand what that block should have done; if it may fail, put `try < ... >` inside it"
            )),
            at: failure.at,
            node,
        };
        self.state
            .borrow_mut()
            .failed_cleanups
            .push((place.path.clone(), lasting));
        self.record(EventKind::Caught {
            place: place.clone(),
            by: CaughtBy::failed_cleanup(kind),
            failure: failure.clone(),
        });
        let failure = match outcome {
            Err(Interrupt::RunFailure(first)) => after_cleanup(*first, failure, kind.word()),
            // The person has chosen to go on without this host.
            Err(Interrupt::GivenUp(_)) if failure.kind.is_of_host() => return outcome,
            _ => failure,
        };
        Err(Interrupt::RunFailure(Box::new(failure)))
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
            text: format!(
                "`{statement}` does not continue, because an `undo` or `finally` inside it has failed"
            ),
        });
        false
    }

    /// The failure of a run that has reached its end although cleanups have failed.
    pub(super) fn tolerated_cleanups(&self) -> Option<RunFailure> {
        let state = self.state.borrow();
        let failed = state.failed_cleanups.iter();
        let failures = failed.filter(|(path, _)| !self.is_of_skipped_host(path));
        let failures = failures.map(|(_, failure)| failure);
        let first = failures.clone().next()?;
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
            text: self.masked(format!(
                "{failure}. Run the undo step ({undo})?",
                undo = describe_undo(&cleanup.steps)
            )),
            node: cleanup.place.node.clone(),
            rehearsed_as: None,
            path: cleanup.context.path.child("undo"),
        };
        let answer = self.io.person.ask(&question).await;
        self.end_reading(&cleanup.context);
        matches!(answer, Answer::Yes | Answer::Nobody)
    }
}

pub(super) fn take_lasting(plan: &Plan, cleanups: &mut Vec<Cleanup>, lasting: Lasting) -> Vec<Cleanup> {
    let (mut is_followed, mut done_now) = (lasting != Lasting::UndosWithElse, Vec::new());
    for cleanup in cleanups.iter().filter(|it| it.due != Due::AfterFailure) {
        match cleanup.stage(plan) {
            Stage::Tidy => is_followed = true,
            Stage::Commit if is_followed && !cleanup.only_checks() => done_now.push(cleanup.place.clone()),
            _ => {}
        }
    }
    let lasts = |it: &mut Cleanup| {
        it.is_of_pending()
            || (lasting != Lasting::Restores
                && it.stage(plan) != Stage::Tidy
                && !done_now.contains(&it.place))
    };
    cleanups.extract_if(.., lasts).collect()
}

/// The words of a step with the values of its internal variables, where these are short texts.
fn fill_in_internal(words: &str, context: &ExecutionContext) -> String {
    if let Some(restore) = context.path_work.as_ref().and_then(|work| work.restore()) {
        return format!("run \"{}\"", restore.title());
    }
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
