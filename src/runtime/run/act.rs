use std::cell::Cell;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use super::change::HostChange;
use super::change::log::note_acting;
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use super::measure::CUT;
use super::watch::{Change, Went};
use crate::check::Origin;
use crate::diagnostic::Spanned;
use crate::evaluate::{ExecutionTarget, error_summary};
use crate::inventory::NodeName;
use crate::journal::{CaughtBy, EventKind, RunFailureKind, StepResult, before_cut};
use crate::library::{Observation, PathRequest};
use crate::messages;
use crate::plan::{ServiceTarget, Step, describe_step};
use crate::shell::{OPEN_OUTPUT_MARK, OrderKind, starts_units, take_warnings};
use crate::syntax::{CommandCall, Expression, TemplatePart, Test};
use crate::transport::{
    Input, Outcome, Purpose, Question, QuestionKind, Request, TransportError, identify_command,
};
use crate::value::{CommandLine, Transfer, Type, Value};

/// How long `run` and service commands may take unless told.
pub(super) const ACT_LIMIT: Duration = Duration::from_secs(300);
/// How long a probe may take unless told.
pub(super) const PROBE_LIMIT: Duration = Duration::from_secs(30);

/// The pauses between the tries of `leave` and `back` double, as each try prints its error.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);
/// The statuses of a shell that cannot start a program.
const NOT_EXECUTABLE: i32 = 126;
const NOT_FOUND: i32 = 127;

/// Longer standard error may have been cut before the lines of the observer.
const WHOLE_ERRORS: usize = 1_000_000;

/// What tells whether an act was done, when the run was broken off before that was known.
#[derive(Debug, Clone)]
pub(super) enum CompletionCheck {
    /// The state of the service: whether it ought to run now.
    Service(ServiceTarget, bool),
    /// `done when GUARD`
    Guard(Spanned<Test>),
    /// This request about a path.
    Path(Arc<PathRequest>),
    /// The node has another boot id than this.
    NewBoot(String),
    /// Nothing, but it is safe to repeat, because its guards are checked again: a restart.
    Repetition(ServiceTarget),
    /// Nothing, but a second try does no harm: a note on a host.
    Needless,
    /// Nothing but a person.
    Nobody,
}

/// A command about to be carried out.
pub(super) struct Act {
    /// The step in words.
    pub what: String,
    /// The command.
    pub command: CommandLine,
    /// What it reads.
    pub input: Option<Input>,
    /// The file of this machine that takes its output.
    pub output_file: Option<Arc<Path>>,
    /// How long it may take, if it says.
    pub limit: Option<Duration>,
    /// Whether it changes something.
    pub purpose: Purpose,
    /// Which statuses are success.
    pub ok: Vec<i64>,
    /// What its output must match.
    pub expect: Option<regex::Regex>,
    /// Whether it may cut its own connection.
    pub may_disconnect: bool,
    /// What tells whether it was done, when nobody knows.
    pub settles: CompletionCheck,
    /// What shows in a dry run what it would change.
    pub preview: Option<CommandLine>,
    /// What the host has observed, once a complete reply has come.
    pub observation: Cell<Option<Observation>>,
    /// Whether any reply has come.
    pub has_reply: Cell<bool>,
    /// The exit status of the last one.
    status: Cell<Option<i32>>,
    /// What the command asks, if it is one of those that change paths.
    pub path_request: Option<Arc<PathRequest>>,
}

impl Act {
    /// An act with the usual limit, of which status 0 is success.
    pub fn new(what: String, command: CommandLine) -> Act {
        Act {
            what,
            command,
            input: None,
            output_file: None,
            limit: None,
            purpose: Purpose::Act,
            ok: vec![0],
            expect: None,
            may_disconnect: false,
            settles: CompletionCheck::Nobody,
            preview: None,
            observation: Cell::default(),
            has_reply: Cell::default(),
            status: Cell::default(),
            path_request: None,
        }
    }

    /// What a statement such as `restart` tells its service.
    pub fn service_order(&self) -> Option<(&ServiceTarget, OrderKind)> {
        match &self.settles {
            CompletionCheck::Repetition(service) => Some((service, OrderKind::Restart)),
            CompletionCheck::Service(service, true) => Some((service, OrderKind::Start)),
            CompletionCheck::Service(service, false) => Some((service, OrderKind::Stop)),
            _ => None,
        }
    }
}

impl Executor<'_> {
    /// Sends the command of a `run` or `probe`, once the gate has let it pass.
    pub(super) async fn command(
        &self,
        context: &ExecutionContext,
        step: &Step,
        call: &CommandCall,
    ) -> StepOutcome {
        let mut act = match self.prepare(context, step, call).await {
            Err(interrupt) if self.is_dry_run() && self.has_held_back() => {
                // A value in it is not known yet: shown as such.
                let command = match &call.command.node {
                    Expression::Text(template) => self
                        .measured(context, |evaluator, frame| {
                            evaluator.text_with_gaps(frame, template)
                        })
                        .await
                        .ok(),
                    _ => None,
                };
                if command.is_none() {
                    return Err(interrupt);
                }
                self.record(EventKind::HeldBack {
                    place: context.place(),
                    what: describe_step(&step.kind),
                    command: command.map(|text| CommandLine::from_quoted(text).to_string()),
                });
                return Ok(Value::unknown("the dry run skipped the command"));
            }
            prepared => prepared?,
        };
        let observed = self.observed_services(context, call);
        let watch = self.watch();
        let is_doubted = watch.doubts(context, call);
        let mut changed = None;
        if is_doubted {
            changed = Some(watch.before_change(context, Change::Probe).await?);
        } else if context.node().is_some() && context.turn.watched.contains(&call.command.span) {
            changed = Some(watch.before_change(context, Change::Command(call)).await?);
        }
        let outcome = if is_doubted || observed.is_empty() {
            self.send_command(context, &act).await
        } else {
            Box::pin(self.observed_command(context, call, &mut act, observed)).await
        };
        if let Some(changed) = changed {
            let went = match &outcome {
                _ if !act.has_reply.get() => Went::Unanswered,
                Ok(_) => Went::Well,
                Err(_) => Went::Badly,
            };
            watch.after_change(context, changed, went).await?;
        }
        outcome
    }

    pub(super) async fn send_command(&self, context: &ExecutionContext, act: &Act) -> StepOutcome {
        let carried_out = self.carry_out(context, act).await;
        // Nobody knows what a raw command has started or stopped.
        self.state.borrow_mut().epoch += 1;
        match carried_out {
            Ok(Some(outcome)) if outcome.is_cut => Ok(Value::unknown(CUT)),
            Ok(Some(outcome)) if outcome.errors.contains(OPEN_OUTPUT_MARK) => {
                Ok(Value::unknown(messages::output_left_open()))
            }
            Ok(Some(outcome)) => Ok(Value::text(
                outcome.output.strip_suffix('\n').unwrap_or(&outcome.output),
            )),
            Ok(None) => Ok(Value::unknown("the dry run skipped the command")),
            Err(Interrupt::RunFailure(failure)) if failure.kind == RunFailureKind::Unknown => {
                if !Box::pin(self.is_done_all_the_same(context, act)).await? {
                    return Err(Interrupt::RunFailure(failure));
                }
                self.record(EventKind::Caught {
                    place: context.place(),
                    by: CaughtBy::DoneWhen,
                    failure: *failure,
                });
                Ok(Value::text(""))
            }
            Err(interrupt) => Err(interrupt),
        }
    }

    /// One look after a command whose outcome is unknown.
    async fn is_done_all_the_same(&self, context: &ExecutionContext, act: &Act) -> Result<bool, Interrupt> {
        match (&act.settles, HostChange::of(self, context)) {
            (CompletionCheck::Guard(test), _) => {
                let verdict = self.measured(context, |evaluator, frame| evaluator.judge(frame, test));
                Ok(verdict.await?.holds())
            }
            (CompletionCheck::Path(check), Some(change)) => {
                let (is_done, _) = change.ask_whether_done(check).await;
                Ok(is_done == Some(true))
            }
            _ => Ok(false),
        }
    }

    /// Refuses a command whose values make something of it that the checker could not see.
    fn judge_values(
        &self,
        context: &ExecutionContext,
        call: &CommandCall,
        text: &str,
    ) -> Result<(), Interrupt> {
        let program = &self.plan.program;
        let Expression::Text(template) = &call.command.node else {
            // A parameter of type `command` was checked when it was given.
            return Ok(());
        };
        let has_values = template
            .parts
            .iter()
            .any(|part| matches!(part.node, TemplatePart::Variable(_)));
        // A module's own definitions are how its services are acted on.
        let is_own = program.origin(call.command.span) == Origin::Runbook;
        // The checker judged a module's use of its client. The inventory may add options that no rule knows.
        let uses_client = template.parts.iter().any(|part| {
            matches!(&part.node, TemplatePart::Variable(it) if program.settings.own(&context.frame.module, &it.name.node).is_some_and(|it| it.about.is_none()))
        });
        // The values of `fetch` are only names of files.
        let is_transfer = program.is_in_fetch(call.command.span);
        if !has_values || uses_client || is_transfer || (call.acts && !is_own) {
            return Ok(());
        }
        let is_guarded = |name: &str| {
            let is_lost = |(key, node): &(String, NodeName)| key == name && Some(node) == context.node();
            program.impact_of(call, &self.plan.arguments).affects(name) || context.losing.iter().any(is_lost)
        };
        match program.judge_values_given(text, call.acts, &self.plan.inventory, is_guarded) {
            None => Ok(()),
            Some(found) => self.refuse(context, &found.code, found.message, found.help),
        }
    }

    pub(super) async fn prepare(
        &self,
        context: &ExecutionContext,
        step: &Step,
        call: &CommandCall,
    ) -> Result<Act, Interrupt> {
        let command = self
            .measured(context, |evaluator, frame| {
                evaluator.apply_as_root(frame, evaluator.command(frame, &call.command)?, &call.named)
            })
            .await?;
        self.judge_values(context, call, command.as_str())?;
        let mut act = Act::new(describe_step(&step.kind), command);
        act.may_disconnect = call.may_disconnect;
        if let Some(test) = &call.done_when {
            act.settles = CompletionCheck::Guard(test.clone());
        }
        if !call.acts {
            self.keep_dry(context, &act.command)?;
            act.purpose = Purpose::Probe;
            act.limit = Some(PROBE_LIMIT);
        }
        let named = |name: &'static str, kind: Type| async move {
            self.measured(context, |evaluator, frame| {
                evaluator.named(frame, &call.named, name, &kind)
            })
            .await
        };
        if let Some(Value::Duration(limit)) = named("limit", Type::Duration).await? {
            act.limit = Some(limit);
        }
        if let Some(Value::Secret(secret)) = named("input", Type::Secret).await? {
            let input = call.named.iter().find(|(name, _)| name.node == "input");
            let variables = input.map_or(Vec::new(), |(_, it)| {
                crate::syntax::find_all::<crate::syntax::Variable>(it)
            });
            if let Some(first) = variables.first().filter(|_| act.command.is_own)
                && secret.reveal().contains(char::REPLACEMENT_CHARACTER)
            {
                return Err(context.fail(RunFailureKind::Failed, messages::not_unicode(&first.name.node)));
            }
            act.input = Some(secret.into());
        }
        if call.has_local_file() {
            Box::pin(self.attach_files(context, call, &mut act)).await?;
        }
        if let Some(Value::Regex(text)) = named("expect", Type::Regex).await? {
            let wrong = |error: regex::Error| context.fail(RunFailureKind::Failed, error.to_string());
            act.expect = Some(regex::Regex::new(&text).map_err(wrong)?);
        }
        if let Some((_, preview)) = call.named.iter().find(|(name, _)| name.node == "preview") {
            let preview = self.measured(context, |evaluator, frame| {
                evaluator.apply_as_root(frame, evaluator.command(frame, preview)?, &call.named)
            });
            self.keep_dry(context, act.preview.insert(preview.await?))?;
        }
        act.ok = self
            .measured(context, |evaluator, frame| evaluator.accepted(frame, &call.named))
            .await?;
        if act.output_file.is_some() && act.ok != [0] {
            let accepted = Transfer::Accepted(act.ok.clone());
            act.command.transfer.get_or_insert(accepted.into());
        }
        Ok(act)
    }

    /// Carries a command out on the node in hand; `None` when a dry run held it back.
    pub(super) async fn carry_out(
        &self,
        context: &ExecutionContext,
        act: &Act,
    ) -> Result<Option<Outcome>, Interrupt> {
        let outcome = self.send_once(context, act).await;
        if !is_failed(&outcome) {
            return outcome;
        }
        if let Some(service) = self.plan.declared_service_at(context.span)
            && act.purpose == Purpose::Act
            && matches!(act.settles, CompletionCheck::Nobody)
            && context
                .node()
                .is_none_or(|node| !self.plan.inventory.without.contains(node))
        {
            return Box::pin(self.ask_balancer_again(context, act, service.start_limit(), outcome)).await;
        }
        let change = HostChange::of(self, context)
            .filter(|_| context.undo.is_some() || self.left_hosts().is_rollback());
        let Some(change) = change else {
            return outcome;
        };
        if !Box::pin(change.clear_start_limit(act)).await {
            return outcome;
        }
        Box::pin(self.send_once(context, act)).await
    }

    /// `leave` and `back` may run twice, and their balancer may be rebooting. Only the pauses count towards the limit, so
    /// that a replay makes as many tries.
    async fn ask_balancer_again(
        &self,
        context: &ExecutionContext,
        act: &Act,
        limit: Duration,
        mut outcome: Result<Option<Outcome>, Interrupt>,
    ) -> Result<Option<Outcome>, Interrupt> {
        if self.patience_with_skipped(context).is_some() {
            return outcome;
        }
        let mut left = self.limit_wait(context, limit, Duration::ZERO);
        let mut pause = FIRST_PAUSE;
        let cannot_run = || matches!(act.status.get(), Some(NOT_EXECUTABLE | NOT_FOUND));
        while is_failed(&outcome) && !cannot_run() && !left.is_zero() {
            pause = pause.min(left);
            self.wait_unless_interrupted(context, &act.what, self.pause(context, pause))
                .await?;
            left -= pause;
            pause = LONGEST_PAUSE.min(pause * 2);
            outcome = self.send_once(context, act).await;
        }
        outcome
    }

    async fn send_once(&self, context: &ExecutionContext, act: &Act) -> Result<Option<Outcome>, Interrupt> {
        let place = context.place();
        if context.frame.place == ExecutionTarget::Nowhere {
            let message = messages::needs_node(&format!("`{}`", act.what));
            return Err(context.fail(RunFailureKind::Failed, message));
        }
        let command = Some(act.command.to_string());
        if act.purpose == Purpose::Act || (self.is_dry_run() && act.output_file.is_some()) {
            if context.turn.is_unchanged && !self.is_dry_run() {
                // Nothing would watch this change.
                let message = "a file has changed on this host since the run looked at it a moment ago";
                return Err(context
                    .fail(RunFailureKind::Refused, message)
                    .with_help("start the run again"));
            }
            self.leave_out(context)?;
            self.check_deadline(context)?;
            let identity = identify_command(&act.command, act.path_request.as_deref());
            let effect = act.command.kind.is_of_service().then_some(&act.settles);
            self.reconciler()
                .compare_before_change(context, &identity, effect)
                .await?;
            self.opening_guards().pass_change(context);
            if act.purpose == Purpose::Act {
                note_acting(self, context);
            }
            if let Some((request, change)) = act.path_request.as_ref().zip(HostChange::of(self, context)) {
                change.note_pending(request);
            }
            if self.is_dry_run() {
                self.state.borrow_mut().held_back = true;
                self.record(EventKind::HeldBack {
                    place,
                    what: act.what.clone(),
                    command,
                });
                if let Some(preview) = &act.preview {
                    self.preview(context, act, preview).await;
                }
                return Ok(None);
            }
            if self.options.step {
                self.ask_first(context, act).await?;
            }
            if let Some(change) = HostChange::of(self, context) {
                Box::pin(change.record_ahead(act)).await;
            }
        }
        self.record(EventKind::StepStarted {
            place: place.clone(),
            what: act.what.clone(),
            command,
        });
        let began = self.now();
        let request = self.request_of(context, act);
        self.end_reading(context);
        let mut replied = match self.local_source(&request) {
            Some(source) => Box::pin(source.read(&request)).await,
            None => self.io.transport.carry_out(&request).await,
        };
        self.end_reading(context);
        // `copy` notes its file itself, because it sends none to a host that is up to date.
        if let Some(file) = act.input.as_ref().and_then(|input| input.file.as_ref())
            && act.path_request.is_none()
        {
            self.note_local_file(context, file);
        }
        if let Err(TransportError::Unsettled { may_run, .. }) = replied {
            let settlement = self.settler().settle(context, act, may_run).await;
            replied = self.io.transport.settle(&request, &settlement).await;
        }
        act.has_reply.set(replied.is_ok());
        act.status
            .set(replied.as_ref().ok().map(|outcome| outcome.status));
        let is_assumed = replied.as_mut().is_ok_and(Outcome::take_assumed) && self.is_simulation();
        if is_assumed {
            context.note_assumed(context.node());
        }
        if let Ok(outcome) = &mut replied
            && (act.command.observed.is_some() || self.is_simulation())
        {
            let observation = Observation::take_from(&mut outcome.errors);
            if let Some(node) = context.node().filter(|_| !observation.interrupted.is_empty()) {
                self.watch()
                    .record(node)
                    .note_interrupted(&observation.interrupted);
            }
            act.observation
                .set((outcome.errors.len() < WHOLE_ERRORS).then_some(observation));
        }
        let mut replied = replied.map(|outcome| outcome.without(&request.secrets));
        let warnings = replied
            .as_mut()
            .map_or(Vec::new(), |it| take_warnings(&mut it.errors));
        let took = self.now().saturating_sub(began);
        let (status, output, errors) = match &replied {
            Ok(outcome) => (
                Some(outcome.status),
                outcome.output.clone(),
                outcome.errors.clone(),
            ),
            Err(_) => Default::default(),
        };
        let keeps_nothing = match &act.output_file {
            Some(file) => file.metadata().is_ok_and(|it| it.is_file() && it.len() == 0),
            None => context.is_kept && output.is_empty(),
        };
        if keeps_nothing
            && !is_assumed
            && status.is_some_and(|it| act.ok.contains(&it.into()))
            && act.command.is_own
        {
            self.note_unread_errors(context, &errors);
        }
        let has_left = matches!(
            replied,
            Ok(_) | Err(TransportError::Unknown { .. } | TransportError::Settled)
        );
        let is_marked = replied == Err(TransportError::Settled) && !self.is_replaying();
        let judged = self.judge_reply(context, act, replied, is_assumed);
        let result = match &judged {
            Ok(_) if is_marked => StepResult::Skipped(
                "the command was not sent, because the step was marked as done or skipped".to_owned(),
            ),
            Ok(_) | Err(Interrupt::Skipped(_) | Interrupt::GivenUp(_)) => StepResult::Done,
            Err(Interrupt::RunFailure(failure)) => StepResult::RunFailure((**failure).clone()),
        };
        // systemd restarts a unit with its old definition after an edit, and only says so on standard error.
        let warning = (judged.is_ok() && !errors.trim().is_empty() && starts_units(act.command.as_str()))
            .then(|| error_summary(&errors, "").trim_start_matches(": ").to_owned());
        self.record(EventKind::StepEnded {
            place: place.clone(),
            what: act.what.clone(),
            result,
            status,
            output,
            errors,
            took,
        });
        for message in warnings {
            if let Interrupt::RunFailure(failure) = context.fail(RunFailureKind::Failed, message) {
                let (place, by, failure) = (place.clone(), CaughtBy::shell(), *failure);
                self.record(EventKind::Caught { place, by, failure });
            }
        }
        if let Some(text) = warning {
            self.record(EventKind::Note { place, text });
        }
        if has_left {
            self.services().note_effect(context, act, judged.is_ok());
        }
        judged.map(Some)
    }

    pub(super) fn request_of(&self, context: &ExecutionContext, act: &Act) -> Request {
        let node = context.node().cloned();
        Request {
            as_root: act.command.runs_as_root(context.as_root && node.is_some()),
            node,
            command: context.sending(&act.command),
            path_request: act.path_request.clone(),
            input: act.input.clone(),
            output_file: act.output_file.clone(),
            limit: act.limit.or(self.options.timeout).unwrap_or(ACT_LIMIT),
            purpose: act.purpose,
            may_disconnect: act.may_disconnect,
            path: context.path.clone(),
            // A saved file may be the backup of what a later step has damaged.
            is_kept: context.is_kept || (act.purpose == Purpose::Probe && act.output_file.is_some()),
            secrets: self.secrets(),
        }
    }

    /// Shows what an act would change, where that can be shown.
    async fn preview(&self, context: &ExecutionContext, act: &Act, preview: &CommandLine) {
        if context
            .rendered
            .as_ref()
            .is_some_and(|rendered| rendered.is_secret)
        {
            return self.record(EventKind::Note {
                place: context.place(),
                text: "the difference is not shown, since the template reads a secret".to_owned(),
            });
        }
        let mut preview = preview.clone();
        preview.transfer.clone_from(&act.command.transfer);
        if act
            .input
            .as_ref()
            .is_some_and(|input| !input.is_small_for(&preview))
        {
            return;
        }
        let shown = Act {
            input: act.input.clone(),
            path_request: act
                .path_request
                .as_ref()
                .and_then(|put| put.preview())
                .map(Arc::new),
            purpose: Purpose::Probe,
            limit: Some(PROBE_LIMIT),
            // `diff` ends with 1, and a host may lack it.
            ok: (0..256).collect(),
            ..Act::new(format!("probe {preview}"), preview)
        };
        // The act itself is held back, so that nothing hangs on this.
        let _ = Box::pin(self.carry_out(context, &shown)).await;
    }

    /// `--step`: asks before each act.
    async fn ask_first(&self, context: &ExecutionContext, act: &Act) -> Result<(), Interrupt> {
        let question = Question {
            kind: QuestionKind::Confirm,
            name: format!("step-{}", context.step.0 + 1),
            text: format!("{}: `{}`?", act.what, act.command),
            node: context.node().cloned(),
            rehearsed_as: None,
            path: context.path.clone(),
        };
        self.question(context, question).await
    }

    fn judge_reply(
        &self,
        context: &ExecutionContext,
        act: &Act,
        replied: Result<Outcome, TransportError>,
        is_assumed: bool,
    ) -> Result<Outcome, Interrupt> {
        match replied {
            Ok(outcome) if !act.ok.contains(&i64::from(outcome.status)) => {
                let said = error_summary(&outcome.errors, &outcome.output);
                let message = format!("`{}` ended with status {}{said}", act.command, outcome.status);
                Err(context.fail(RunFailureKind::Failed, message))
            }
            Ok(outcome) => match &act.expect {
                Some(expected) if is_assumed && !is_expected(expected, &outcome.output) => {
                    self.note_not_judged(format!("{} expect=/{expected}/", act.what));
                    Ok(outcome)
                }
                Some(expected) if is_beyond_cut(expected, &outcome) => {
                    let message = messages::not_measured(&format!("expect=/{expected}/"), &CUT);
                    Err(context.fail(RunFailureKind::Failed, message))
                }
                Some(expected) if !is_expected(expected, &outcome.output) => {
                    let message = format!(
                        "the output of `{command}` does not match /{expected}/",
                        command = act.command
                    ) + &error_summary(&outcome.errors, &outcome.output);
                    Err(context.fail(RunFailureKind::Failed, message))
                }
                _ => Ok(outcome),
            },
            Err(TransportError::HeldBack | TransportError::Settled) => Ok(Outcome::nothing()),
            Err(TransportError::Unknown { is_late: false, .. }) if act.may_disconnect => {
                Ok(Outcome::nothing())
            }
            // A probe changes nothing, so one without an answer has failed and no more.
            Err(TransportError::Unknown { node, why, .. }) if act.purpose == Purpose::Probe => {
                let message = messages::no_answer_to(&node, &act.command, &why);
                Err(context.fail(RunFailureKind::Failed, message))
            }
            Err(TransportError::Unknown { why, .. })
                if context.is_leaving() && self.environment.is_unattended() =>
            {
                Err(context.fail(
                    RunFailureKind::Interrupted,
                    format!("`{}` was given up: {why}", act.command),
                ))
            }
            Err(TransportError::Locked { why, help }) => {
                let interrupt = context.fail(RunFailureKind::Locked, why);
                Err(match help {
                    Some(help) => interrupt.with_help(help),
                    None => interrupt,
                })
            }
            Err(TransportError::Refused { why, help }) => {
                Err(context.fail(RunFailureKind::Refused, why).with_help(help))
            }
            Err(error @ TransportError::Unreachable { .. }) => {
                let message = format!("`{command}` was not started: {error}", command = act.command);
                Err(context.fail(RunFailureKind::Unreachable, message))
            }
            Err(TransportError::NotWritten { why }) => {
                let message = format!(
                    "`{}` was not started: the journal cannot be written: {why}",
                    act.command
                );
                let help = "free some space for the journal or make it writable, then resume the run";
                Err(context.fail(RunFailureKind::Failed, message).with_help(help))
            }
            Err(error @ TransportError::Unsettled { .. }) => {
                Err(context.fail(RunFailureKind::Unknown, error.to_string()))
            }
            Err(TransportError::Unknown { node, why, .. }) => {
                let message = format!(
                    "the result of `{command}` on {node} is unknown: {why}",
                    command = act.command
                );
                let help = format!("check the state of {node} before you do anything else");
                Err(context.fail(RunFailureKind::Unknown, message).with_help(help))
            }
        }
    }

    /// `within` is asked before each act; it never kills one in flight.
    pub(super) fn check_deadline(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        match context.deadline {
            Some(deadline) if self.now() >= deadline => Err(self.recovery().out_of_time(
                context,
                "the `within` block ran out of time, so its remaining steps are skipped",
            )),
            _ => Ok(()),
        }
    }
}

/// Whether a command has run to its end, and failed.
fn is_failed<T>(outcome: &Result<T, Interrupt>) -> bool {
    matches!(outcome, Err(Interrupt::RunFailure(failure)) if failure.kind == RunFailureKind::Failed)
}

/// Whether the answer depends on output that was too long to keep.
fn is_beyond_cut(expected: &regex::Regex, outcome: &Outcome) -> bool {
    let Some(kept) = before_cut(&outcome.output).filter(|_| outcome.is_cut) else {
        return false;
    };
    expected.shortest_match(kept).is_none_or(|end| end == kept.len())
}

/// `$` also fits before the final newline, which the value of a command lacks.
fn is_expected(expected: &regex::Regex, output: &str) -> bool {
    expected.is_match(output) || output.strip_suffix('\n').is_some_and(|it| expected.is_match(it))
}
