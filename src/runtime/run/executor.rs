use std::cell::{Cell, OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use tokio::sync::Mutex;

use super::absence::OutState;
use super::change::HostChange;
use super::cleanup::{AbsenceState, Cleanups, Due};
use super::command_effects::CommandEffects;
use super::decide::Next;
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::reading::Reading;
use super::resume::Resume;
use super::rollout::pace::Pace;
use super::session_state::SessionState;
use super::state::{RecoveryState, State};
use super::step_cache::CacheCursor;
use super::{RunEnvironment, RunOptions};
use crate::check::Origin;
use crate::diagnostic::Span;
use crate::evaluate::{ExecutionTarget, Frame, Memo};
use crate::inventory::NodeName;
use crate::journal::{Event, EventKind, Recorder, RunFailureKind};
use crate::library::Facts;
use crate::plan::{DEFAULT_FAN_OUT, NodeLimit, Plan, Step, StepKind, describe_step};
use crate::syntax::{SimpleWord, Written};
use crate::transport::{Decision, Io, StepPath};
use crate::value::Value;

/// Carries out the steps of one plan.
pub(super) struct Executor<'w> {
    pub plan: &'w Plan,
    pub io: Io<'w>,
    /// The same without the journal, for what a resume must not replay.
    pub direct_io: Io<'w>,
    pub options: &'w RunOptions,
    pub environment: &'w RunEnvironment,
    pub limit: NodeLimit,
    pub state: &'w RefCell<State>,
    pub recorder: RefCell<&'w mut dyn Recorder>,
    /// Held from the first guard until the stop command has returned, so that two nodes
    /// cannot both pass a guard that only one may pass.
    ///
    /// Both locks are fair: nodes get them in the order of their names, in a resume as in the run. They are awaited
    /// with `unconstrained`, because tokio's task budget could change that order.
    pub section: Mutex<()>,
    /// Held while dependent services are checked, so that other nodes reuse the answers.
    pub dependents_lock: Mutex<()>,
    /// What a person has decided about a step that failed, once nothing more is begun.
    pub decided: Cell<Option<Decision>>,
    pub command_effects: CommandEffects,
    pub resume: Resume<'w>,
    /// Services of suggested systems that turned out not to be measurable, by their keys.
    pub unguarded: RefCell<Vec<String>>,
    pub began: Duration,
    pub pace: Pace,
    /// The probe warnings already shown, by step and topic, so that none is repeated.
    pub noted: RefCell<BTreeSet<(Span, String)>>,
    pub to_recover: RecoveryState,
    /// What facts have come to before.
    pub memo: Rc<Memo>,
    pub reading: Reading,
    /// What a wait has seen hold, and then fail.
    pub flapping: RefCell<BTreeSet<String>>,
    /// When the budget of each service has last let a host go, by its key.
    pub counted: RefCell<BTreeMap<String, Duration>>,
    pub absence: AbsenceState,
    pub out: OutState,
    /// What was read for the templates before the first change.
    pub facts: RefCell<Facts>,
    /// Of the steps and arguments, for the notes on hosts.
    pub(super) fingerprint: OnceCell<String>,
    /// Steps that need not be gone over.
    pub cursor: Option<CacheCursor<'w>>,
    /// Whether this is a whole runbook and not a line of a session: what it has stopped must run at its end.
    pub is_runbook: bool,
    /// Whether the runbook has a step that changes a host only if it differs.
    pub counts_changes: bool,
    /// In a simulation: the last step in which an expression had no value.
    pub unevaluated: Cell<Option<StepPath>>,
}

impl<'w> Executor<'w> {
    /// Begins to carry a plan out.
    pub fn new(
        plan: &'w Plan,
        io: Io<'w>,
        (options, environment): (&'w RunOptions, &'w RunEnvironment),
        session: &'w SessionState,
        recorder: &'w mut dyn Recorder,
    ) -> Executor<'w> {
        Executor {
            plan,
            io,
            direct_io: io,
            options,
            environment,
            limit: NodeLimit::new(plan, options.limit.as_ref()),
            state: &session.state,
            recorder: RefCell::new(recorder),
            section: Mutex::new(()),
            dependents_lock: Mutex::new(()),
            decided: Cell::new(None),
            command_effects: CommandEffects::default(),
            resume: Resume::default(),
            unguarded: RefCell::default(),
            began: io.clock.now(),
            pace: Pace::new(environment.pausing.borrow().time_left()),
            noted: RefCell::default(),
            to_recover: RecoveryState::default(),
            memo: options.memo.clone().unwrap_or_default(),
            reading: Reading::default(),
            flapping: RefCell::default(),
            counted: RefCell::default(),
            absence: AbsenceState::default(),
            out: OutState::default(),
            facts: RefCell::default(),
            fingerprint: OnceCell::new(),
            cursor: None,
            is_runbook: false,
            counts_changes: plan
                .all_steps()
                .any(|it| matches!(&it.kind, StepKind::Verb { verb, .. } if plan.program.sets_changed(verb))),
            unevaluated: Cell::new(None),
        }
    }
}

impl Executor<'_> {
    pub(super) async fn whole(&self, session: &SessionState) -> StepOutcome {
        let mut frame = Frame::fresh(&self.plan.program.module, ExecutionTarget::Nowhere);
        for (name, value) in &self.plan.arguments {
            frame = frame.with(name, value.clone());
        }
        let mut context = ExecutionContext {
            frame,
            bodies: Rc::new(vec![0]),
            ..ExecutionContext::default()
        };
        self.spare_own_machine(&context)?;
        self.check_limit(&context)?;
        Box::pin(self.check_templates(&context)).await?;
        self.gate().check_before_start(&context).await?;
        let cleanups = Cleanups::default();
        let outcome = self.steps(&mut context, &self.plan.steps, &cleanups).await;
        session.keep(&self.plan.steps, &context.frame.scope, &outcome);
        let outcome = self.clean_up(outcome, cleanups).await;
        Box::pin(self.adopt_unmatched_stops(&context)).await;
        Box::pin(self.recovery().bring_back(&context, &outcome)).await;
        Box::pin(self.opening_guards().note_false_guards(&outcome)).await;
        let outcome = self.services().ask_left_stopped(&context, outcome).await;
        if !matches!(outcome, Err(Interrupt::RunFailure(_))) {
            context.path = StepPath::default();
            Box::pin(self.watch().end_run(&context)).await?;
            Box::pin(self.left_hosts().check_last(&context)).await?;
            if self.is_runbook {
                let state = self.state.borrow();
                state.progress.refuse_idle(state.has_changed)?;
            }
        }
        outcome
    }

    pub(super) fn record(&self, mut what: EventKind) {
        what.mask(self.plan.inventory.secrets());
        let at = self.io.clock.now().saturating_sub(self.began);
        let event = Event { at, what };
        if let Some(cursor) = &self.cursor {
            cursor.hear(&event);
        }
        self.recorder.borrow_mut().record(&event);
    }

    /// Tells whoever is told of the run that time has gone by.
    pub(super) fn pass_time(&self) {
        let at = self.io.clock.now().saturating_sub(self.began);
        self.recorder.borrow_mut().pass(at);
    }

    pub(super) fn now(&self) -> Duration {
        self.io.clock.now()
    }

    pub(super) fn fan_out(&self) -> usize {
        if self.options.fan_out == 0 {
            DEFAULT_FAN_OUT
        } else {
            self.options.fan_out
        }
    }

    /// Whether a dry run has skipped a change: measured values may then differ from those of a real run.
    pub(super) fn has_held_back(&self) -> bool {
        self.is_dry_run() && self.state.borrow().held_back
    }

    /// A resume replays its journal as it happened, also in a dry run.
    pub(super) fn is_dry_run(&self) -> bool {
        self.options.dry_run && !self.is_replaying()
    }

    pub(super) fn is_replaying(&self) -> bool {
        self.resume.replay().is_some_and(|replay| !replay.is_live())
    }

    /// Whether Ctrl-C lets nothing more be begun here.
    pub(super) fn is_stopping(&self, context: &ExecutionContext) -> bool {
        self.options.stop_requested.is_made() && !context.is_cleanup
    }

    /// Ctrl-C ends a run between two steps, but never in the middle of a node.
    pub(super) fn check_interrupt(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        if context.node().is_none() && self.is_stopping(context) {
            return Err(context.fail(
                RunFailureKind::Interrupted,
                "interrupted: no further step was started",
            ));
        }
        Ok(())
    }

    /// The current node; fails if there is none.
    pub(super) fn current_node<'h>(&self, context: &'h ExecutionContext) -> Result<&'h NodeName, Interrupt> {
        let nowhere = || {
            context.fail(
                RunFailureKind::Failed,
                "this step needs a node, so it must be inside an `on` block",
            )
        };
        context.node().ok_or_else(nowhere)
    }

    /// Walks a body that owns its undos: of a hook, a cleanup or a `let`.
    pub(super) fn scoped<'a>(
        &'a self,
        mut context: ExecutionContext,
        steps: &'a [Step],
    ) -> LocalBoxFuture<'a, StepOutcome> {
        async move {
            let cleanups = Cleanups::default();
            context.is_last = false;
            let outcome = self.sequence(context, steps, &cleanups).await;
            self.clean_up(outcome, cleanups).await
        }
        .boxed_local()
    }

    /// Walks steps in order; their undos and finallys go to `cleanups`.
    pub(super) fn sequence<'a>(
        &'a self,
        mut context: ExecutionContext,
        steps: &'a [Step],
        cleanups: &'a Cleanups,
    ) -> LocalBoxFuture<'a, StepOutcome> {
        async move { self.steps(&mut context, steps, cleanups).await }.boxed_local()
    }

    /// Runs steps in order and repeats a failed one while the person chooses to retry. Afterwards `context` has the
    /// variables that they set.
    async fn steps(
        &self,
        context: &mut ExecutionContext,
        steps: &[Step],
        cleanups: &Cleanups,
    ) -> StepOutcome {
        let mut last = Value::text("");
        let enclosing = context.path.clone();
        let first = steps.first().map(|step| step.id);
        let paths: Rc<[StepPath]> = self.cached((&enclosing, first, steps.len()), || {
            let names = self.resume.names_of(steps);
            names.iter().map(|name| enclosing.child(name)).collect()
        });
        let (after_block, ends_block) = (std::mem::take(&mut context.next_waits), context.is_last);
        for (index, (step, path)) in steps.iter().zip(paths.iter()).enumerate() {
            context.expect(steps.get(index + 1), &after_block);
            (context.step, context.span) = (step.id, step.span);
            // The wait that follows `restart` of a plain unit is a part of that statement.
            context.is_last = ends_block
                && steps[index + 1..]
                    .iter()
                    .all(|it| step.span.holds(it.span) && !it.acts());
            if self.plan.program.origin(step.span) == Origin::Runbook {
                context.caller = step.span;
            }
            self.check_interrupt(context)?;
            context.path = path.clone();
            self.resume.note_progress(path);
            if self.skip_on_finished_host(context, step) {
                continue;
            }
            if HostChange::of(self, context).is_some_and(|it| it.is_not_owed(step)) {
                continue;
            }
            if !self.is_owed_by_begun_host(context, step) {
                self.leave_out(context)?;
            }
            if let Some(replay) = self
                .resume
                .replay()
                .filter(|it| self.options.dry_run && it.is_exhausted())
            {
                replay.go_live(path).await;
            }
            // A rehearsal starts runs here, and they would lack the reading.
            if context.is_alone() && self.reading.is_empty() {
                self.io.transport.begin_step(path);
            }
            last = loop {
                let outcome = self.execute_or_insert(context, step, cleanups).await;
                if self.plan.may_write_files(step, &context.frame.place) {
                    self.forget_local_files();
                }
                match outcome {
                    Err(Interrupt::RunFailure(_)) if self.assumptions().is_excused(context, step) => {
                        break Value::text("");
                    }
                    Err(interrupt) => {
                        self.end_reading(context);
                        if let Interrupt::RunFailure(failure) = &interrupt {
                            let mut callers = self.environment.callers.borrow_mut();
                            callers.record(failure.at, failure.node.as_ref(), path, context.caller);
                        }
                        let has_own_failure = step.kind.bodies().is_empty();
                        match self.decide(context, has_own_failure, interrupt).await? {
                            // The person may have repaired the file.
                            Next::Again if step.is_path_step() => {
                                self.plan.files.forget();
                            }
                            Next::Again => {}
                            Next::Further => break Value::text(""),
                        }
                    }
                    outcome => break outcome?,
                }
            };
            if self.options.asks_on_failure {
                self.resume
                    .recent_guards
                    .pass(context, step, self.plan.program.origin(step.span));
            }
            if self.resume.failures_in(path).next().is_some() {
                Box::pin(self.end_failed_step(context, step)).await?;
            }
        }
        context.path = enclosing;
        Ok(last)
    }

    pub(super) async fn step(
        &self,
        context: &mut ExecutionContext,
        step: &Step,
        cleanups: &Cleanups,
    ) -> StepOutcome {
        match &step.kind {
            StepKind::On(on) => self.on(context, on).await,
            StepKind::Locally(body) => {
                let mut inner = context.clone();
                inner.frame.place = ExecutionTarget::Local;
                let work = Box::pin(self.sequence(inner, body, cleanups));
                match context.node() {
                    Some(_) => work.await,
                    None => self.passing_time(work).await,
                }
            }
            StepKind::Command(call) => self.gated_command(context, step, call).await,
            StepKind::Service(call) => self.services().service(context, call).await,
            StepKind::Reboot(arguments) => self.reboot(context, arguments).await,
            StepKind::Losing(services, body) => self.losing(context, services, body, cleanups).await,
            StepKind::Leave(services, why) => self.services().leave(context, services, why).await,
            StepKind::Manual {
                name,
                text,
                rehearsed_as,
            } => self.manual(context, name, text, rehearsed_as.as_ref()).await,
            StepKind::Confirm {
                name,
                text,
                before_irreversible,
            } => {
                self.confirm(context, name, text, *before_irreversible).await?;
                if *before_irreversible {
                    context.confirmed.set(true);
                }
                Ok(Value::text(""))
            }
            StepKind::Simple(word, value) => self.simple(context, step, *word, value).await,
            StepKind::Let { name, value, source } => {
                self.name_value(context, name, value, source.as_deref(), cleanups)
                    .await
            }
            StepKind::Undo(body, otherwise) => {
                if !otherwise.is_empty() {
                    self.owe(context, otherwise, Due::AfterSuccess, cleanups);
                }
                if !body.is_empty() {
                    self.owe(context, body, Due::AfterFailure, cleanups);
                }
                self.store_owed(context, cleanups).await
            }
            StepKind::Finally(body) => {
                self.owe(context, body, Due::Always, cleanups);
                self.store_owed(context, cleanups).await
            }
            StepKind::Retry { times, every, body } => {
                self.retry(context, times, every.as_ref(), body, cleanups).await
            }
            StepKind::Within(limit, body) => {
                let deadline = self.now() + self.duration(context, limit).await?;
                let mut inner = context.clone();
                inner.deadline = Some(context.deadline.map_or(deadline, |outer| outer.min(deadline)));
                self.sequence(inner, body, cleanups).await
            }
            StepKind::Try(body, otherwise) => self.try_else(context, body, otherwise, cleanups).await,
            StepKind::If(condition, body, otherwise) => {
                if self.plan.program.asks_changed(&context.frame.module, condition)
                    && let Some(change) = HostChange::of(self, context)
                {
                    *context = Box::pin(change.drain_after_change(condition)).await?;
                }
                self.branch(context, condition, body, otherwise, cleanups).await
            }
            StepKind::For(name, list, body) => {
                self.each_turn(context, &name.node, list, body, cleanups).await
            }
            StepKind::Require(test, otherwise) => self.require(context, step, test, otherwise.as_ref()).await,
            StepKind::Wait { .. } => self.wait(context, step, cleanups).await,
            StepKind::Outage { name, why, body } => self.outage(context, name, why, body, cleanups).await,
            StepKind::Verb {
                verb,
                arguments,
                name,
                body,
            } => self.verb(context, verb, arguments, (name, body), cleanups).await,
            StepKind::Path(step) => Box::pin(self.path_step(context, step, cleanups)).await,
            StepKind::Value(value) => {
                let inner = self.watching(context, value);
                let found = self.value(&inner, value).await;
                if inner.is_assumed() {
                    context.note_assumed(context.node());
                    return found.or_else(|_| Ok(Value::text("")));
                }
                found
            }
        }
    }

    async fn simple(
        &self,
        context: &ExecutionContext,
        step: &Step,
        word: SimpleWord,
        value: &Written,
    ) -> StepOutcome {
        let place = context.place();
        let said = self.measured(context, |evaluator, frame| evaluator.said(frame, value));
        let said = said.await?;
        let shown = said.to_string();
        match word {
            SimpleWord::Note => self.record(EventKind::Note { place, text: shown }),
            SimpleWord::Show => self.record(EventKind::Shown {
                place,
                what: crate::evaluate::describe(&value.node),
                value: shown,
                table: crate::journal::ShownTable::of(&said),
            }),
            SimpleWord::Fail | SimpleWord::Skip if context.is_shown => {
                return Ok(self.hold_back(context, step));
            }
            SimpleWord::Fail => return Err(context.fail(RunFailureKind::Failed, shown)),
            SimpleWord::Skip => return Box::pin(self.skip(context, shown)).await,
        }
        Ok(Value::text(""))
    }

    /// Shows a step that a dry run does not take.
    fn hold_back(&self, context: &ExecutionContext, step: &Step) -> Value {
        let (place, what) = (context.place(), describe_step(&step.kind));
        self.record(EventKind::HeldBack {
            place,
            what,
            command: None,
        });
        Value::text("")
    }

    /// A value as it is shown to a person: a text, or whatever it prints as.
    pub(super) async fn shown(
        &self,
        context: &ExecutionContext,
        written: &Written,
    ) -> Result<String, Interrupt> {
        self.measured(context, |evaluator, frame| evaluator.message(frame, written))
            .await
    }
}
