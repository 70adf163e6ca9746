use std::any::Any;
use std::hash::Hash;
use std::rc::Rc;
use std::time::Duration;

use futures_util::stream::{self, StreamExt};

use super::act::PROBE_LIMIT;
use super::evaluation_cache::EvaluationCache;
use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use crate::diagnostic::Spanned;
use crate::evaluate::{
    Ask, AskKind, Context, EvaluateError, Frame, Groups, Mask, Measured, Reply, Stop, describe, error_summary,
};
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{EventKind, RunFailure, RunFailureKind, RunHistory};
use crate::messages;
use crate::plan::SHORTEST_SECRET;
use crate::shell::take_warnings;
use crate::syntax::{Expression, Tree};
use crate::transport::{Outcome, Purpose, Request, TransportError};
use crate::value::{CommandLine, Secret, Type, Value, masked_facts};

/// Why a value is unknown of which only the beginning was kept: half a table is not the cluster's state.
pub(super) const CUT: &str = "it printed more than 1 MB, the limit for a value";

/// One attempt to evaluate. Other nodes may change groups and masks while probes are answered for the next one.
struct Round {
    groups: Rc<Groups>,
    masks: Vec<Mask>,
    /// The replies to the probes that the round before needed.
    replies: Vec<(Ask, Reply)>,
}

impl Executor<'_> {
    /// Evaluates, and sends each probe that this needs once.
    pub(super) async fn measured<T>(
        &self,
        context: &ExecutionContext,
        evaluate: impl Fn(&Context<'_>, &Frame) -> Result<T, Stop>,
    ) -> Result<T, Interrupt> {
        let mut measured = Measured::with(&self.memo);
        let mut replies = Vec::new();
        loop {
            let round = self.round(context, replies);
            match self.evaluate_round(context, round, &mut measured, &evaluate) {
                Ok(value) => {
                    self.remember(&measured);
                    return Ok(value);
                }
                Err(Stop::Need(asks)) => {
                    asks.iter()
                        .try_for_each(|it| self.keep_dry(context, &it.command))?;
                    replies = self.ask_all(context, asks).await;
                }
                Err(Stop::Fail(error)) => return Err(self.fail_evaluation(context, *error)),
            }
        }
    }

    /// The same through the evaluation cache, if the run has one. `written` must identify what is evaluated.
    pub(super) async fn measured_with_cache<T: Any + Clone>(
        &self,
        context: &ExecutionContext,
        written: impl Hash,
        evaluate: impl Fn(&Context<'_>, &Frame) -> Result<T, Stop>,
    ) -> Result<T, Interrupt> {
        let Some(cache) = &self.options.evaluation_cache else {
            return self.measured(context, evaluate).await;
        };
        let mut measured = Measured::with(&self.memo);
        let mut key = EvaluationCache::key::<T>((written, &context.frame));
        let (mut replies, mut skipped) = (Vec::new(), Vec::new());
        loop {
            let round = self.round(context, replies);
            key = EvaluationCache::key::<T>((key, round.groups.key(), &round.masks, &round.replies));
            skipped.push(round);
            let found = cache.get_or_insert(key, || {
                // A round needs the facts of earlier rounds, so first evaluate those that came from the cache.
                let rounds = skipped.drain(..);
                let results =
                    rounds.map(|round| self.evaluate_round(context, round, &mut measured, &evaluate));
                results
                    .reduce(|_, later| later)
                    .expect("this round was just added")
            });
            match Result::clone(&found) {
                Ok(value) => return Ok(value),
                Err(Stop::Need(asks)) => {
                    asks.iter()
                        .try_for_each(|it| self.keep_dry(context, &it.command))?;
                    replies = self.ask_all(context, asks).await;
                }
                Err(Stop::Fail(error)) => return Err(self.fail_evaluation(context, *error)),
            }
        }
    }

    fn fail_evaluation(&self, context: &ExecutionContext, error: EvaluateError) -> Interrupt {
        if self.is_simulation() && !matches!(error, EvaluateError::NoAnswer { .. }) {
            self.unevaluated.set(Some(context.path.clone()));
        }
        Interrupt::RunFailure(Box::new(tell(error, context)))
    }

    /// A dry run asks its questions for real, so it refuses one that a passed command turns into a change.
    pub(super) fn keep_dry(
        &self,
        context: &ExecutionContext,
        question: &CommandLine,
    ) -> Result<(), Interrupt> {
        if !self.is_dry_run() || !question.has_given_command || !question.is_own {
            return Ok(());
        }
        match self
            .plan
            .program
            .judge_values(question.as_str(), false, &self.plan.inventory)
        {
            Some(found) => self.refuse(context, &found.code, found.message, found.help),
            None => Ok(()),
        }
    }

    fn round(&self, context: &ExecutionContext, replies: Vec<(Ask, Reply)>) -> Round {
        let absent = self.gate().absent().masks(context);
        let state = self.state.borrow();
        let mut groups = state.groups.clone();
        let without = self.gate().absent().without();
        if without != self.plan.inventory.without {
            Rc::make_mut(&mut groups).set_without(without);
        }
        Round {
            groups,
            masks: [state.gate.tokens().masks(&context.bodies), absent].concat(),
            replies,
        }
    }

    fn evaluate_round<T>(
        &self,
        context: &ExecutionContext,
        round: Round,
        measured: &mut Measured,
        evaluate: &dyn Fn(&Context<'_>, &Frame) -> Result<T, Stop>,
    ) -> Result<T, Stop> {
        for (ask, reply) in round.replies {
            measured.insert(&ask, reply);
        }
        let evaluator = Context {
            program: &self.plan.program,
            inventory: &self.plan.inventory,
            groups: &round.groups,
            masks: &round.masks,
            measured,
        };
        let result = evaluate(&evaluator, &context.frame);
        for (topic, text) in measured.notes.take() {
            self.note_once(context, &topic, self.masked(text));
        }
        result
    }

    /// Remembers what was measured last, in case something is refused for it.
    fn remember(&self, measured: &Measured) {
        if self.options.keeps_evidence {
            let facts = masked_facts(measured.facts(), self.plan.inventory.secrets());
            if !facts.is_empty() {
                self.state.borrow_mut().measured = facts;
            }
        }
    }

    /// The value of an expression.
    pub(super) async fn value(
        &self,
        context: &ExecutionContext,
        written: &Spanned<Expression>,
    ) -> Result<Value, Interrupt> {
        self.measured_with_cache(context, written.span, |evaluator, frame| {
            evaluator.evaluate(frame, written)
        })
        .await
    }

    /// The value of an expression as a certain type; it must be known.
    pub(super) async fn value_as(
        &self,
        context: &ExecutionContext,
        written: &Spanned<Expression>,
        wanted: &Type,
    ) -> Result<Value, Interrupt> {
        self.measured_with_cache(context, (written.span, wanted), |evaluator, frame| {
            evaluator.evaluate_as(frame, written, wanted)
        })
        .await
    }

    /// A length of time; `step` is where trouble is told.
    pub(super) async fn duration(
        &self,
        context: &ExecutionContext,
        written: &Spanned<Expression>,
    ) -> Result<Duration, Interrupt> {
        match self.value_as(context, written, &Type::Duration).await? {
            Value::Duration(length) => Ok(length),
            other => Err(context.fail(RunFailureKind::Failed, format!("{other} is not a duration"))),
        }
    }

    /// A count.
    pub(super) async fn count(
        &self,
        context: &ExecutionContext,
        written: &Spanned<Expression>,
    ) -> Result<usize, Interrupt> {
        match self.value_as(context, written, &Type::Int).await? {
            Value::Int(number) if number >= 0 => Ok(number as usize),
            other => Err(context.fail(
                RunFailureKind::Failed,
                format!("expected a count of 0 or more, but got {other}"),
            )),
        }
    }

    /// Has probes answered, several at a time.
    async fn ask_all(&self, context: &ExecutionContext, mut asks: Vec<Ask>) -> Vec<(Ask, Reply)> {
        // A runbook's own values are measured each time: two of them may be meant to differ.
        let may_share = context.is_deciding || self.plan.program.origin(context.span).is_of_quorate();
        if !may_share {
            self.reading.end();
        }
        if let [ask] = &asks[..] {
            return vec![(ask.clone(), self.answer(context, ask, may_share).await)];
        }
        let mut known = foldhash::HashSet::default();
        asks.retain(|ask| known.insert(ask.clone()));
        let width = self.fan_out();
        stream::iter(asks)
            .map(|ask| async move {
                let reply = self.answer(context, &ask, may_share).await;
                (ask, reply)
            })
            .buffered(width)
            .collect()
            .await
    }

    /// Whatever is decided from now on needs new replies.
    pub(super) fn end_reading(&self, context: &ExecutionContext) {
        self.reading.end();
        self.state.borrow_mut().windows.forget(&context.bodies);
    }

    /// Lets time pass between two looks.
    pub(super) async fn pause(&self, context: &ExecutionContext, length: Duration) {
        self.io.clock.sleep(length).await;
        self.end_reading(context);
    }

    /// Takes the reply from the current reading, or adds it there. Replies from the journal stay out of it: they may be
    /// hours old.
    async fn share(&self, ask: &Ask, request: &Request) -> Result<Outcome, TransportError> {
        let journal = self.resume.journal();
        if journal.is_some_and(|it| it.may_answer(request)) {
            return self.io.transport.carry_out(request).await;
        }
        let (probe, number) = ((ask.clone(), request.as_root), self.reading.number());
        if let Some(outcome) = self.reading.find(&probe, self.now()) {
            if let Some(journal) = journal {
                journal.repeat(request, &outcome).await;
            }
            return Ok(outcome);
        }
        let outcome = self.io.transport.carry_out(request).await?;
        self.reading.keep(number, probe, &outcome, self.now());
        Ok(outcome)
    }

    /// Sends one probe.
    pub(super) async fn ask(&self, context: &ExecutionContext, ask: &Ask) -> Reply {
        self.answer(context, ask, false).await
    }

    async fn answer(&self, context: &ExecutionContext, ask: &Ask, may_share: bool) -> Reply {
        if ask
            .node
            .as_ref()
            .is_some_and(|node| context.turn.at_work.contains(node))
        {
            return Reply::Silent("this run is working on that node".to_owned());
        }
        if ask.command.is_inline_run && self.is_dry_run() {
            return Reply::Silent("a dry run does not send a `run`".to_owned());
        }
        // It may still answer, but nothing must rely on it; and once it is off, each probe would wait in vain.
        if let Some(node) = ask.node.as_ref().filter(|it| context.node() != Some(it))
            && self.gate().absent().is_hidden(node)
        {
            return Reply::Silent(format!("{node} was taken out"));
        }
        if let AskKind::Changed(path) = &ask.kind {
            let state = self.state.borrow();
            let log = state.changes.get(&context.body());
            let has_changed = log.is_some_and(|log| log.has_changed(path));
            return Reply::Ran {
                status: i32::from(!has_changed),
                output: String::new(),
                errors: String::new(),
            };
        }
        let request = Request {
            node: ask.node.clone(),
            command: context.sending(&ask.command),
            path_request: None,
            input: ask.input.clone().map(Into::into),
            output_file: None,
            limit: ask.limit,
            purpose: Purpose::Probe,
            as_root: ask.command.runs_as_root(context.as_root && ask.node.is_some()),
            may_disconnect: false,
            path: context.path.clone(),
            is_kept: context.is_kept,
            secrets: self.secrets(),
        };
        let replied = match may_share {
            true => self.share(ask, &request).await,
            false => self.io.transport.carry_out(&request).await,
        };
        if let (Err(_), Some(replies)) = (&replied, &context.replies) {
            replies.has_silent.set(true);
        }
        match replied {
            Ok(mut outcome) => {
                if outcome.take_assumed() {
                    context.note_assumed(ask.node.as_ref());
                    // They are the simulation's own remarks.
                    if outcome.status == 0 {
                        outcome.errors.clear();
                    }
                }
                let outcome = outcome.without(&request.secrets);
                self.resume.note_changed_reply(&request, &outcome);
                if outcome.is_cut {
                    return Reply::Silent(CUT.to_owned());
                }
                for warning in take_warnings(&mut outcome.errors.clone()) {
                    self.note_once(context, &warning, format!("warning: {warning}"));
                }
                Reply::Ran {
                    status: outcome.status,
                    output: outcome.output,
                    errors: outcome.errors,
                }
            }
            Err(TransportError::Unreachable { why, .. } | TransportError::Unknown { why, .. }) => {
                Reply::Silent(why)
            }
            Err(
                error @ (TransportError::Settled
                | TransportError::Unsettled { .. }
                | TransportError::NotWritten { .. }),
            ) => Reply::Silent(error.to_string()),
            Err(TransportError::Locked { why, .. } | TransportError::Refused { why, .. }) => {
                Reply::Silent(why)
            }
            Err(TransportError::HeldBack) => Reply::Silent("held back".to_owned()),
        }
    }

    /// `nginx -v` and `docker logs` answer on standard error. An operator sees that in a shell, and expects it in the value.
    pub(super) fn note_unread_errors(&self, context: &ExecutionContext, errors: &str) {
        if !errors.trim().is_empty() {
            self.note_once(
                context,
                "",
                messages::only_standard_error(&error_summary(errors, "")),
            );
        }
    }

    /// A `wait` asks the same probe again and again.
    pub(super) fn note_once(&self, context: &ExecutionContext, topic: &str, text: String) {
        if self.noted.borrow_mut().insert((context.span, topic.to_owned())) {
            self.record(EventKind::Note {
                place: context.place(),
                text,
            });
        }
    }

    pub(super) fn is_simulation(&self) -> bool {
        self.environment.simulation.borrow().is_some()
    }

    /// A context in which to measure `written`. In a simulation, it notes output that only a real host can give.
    pub(super) fn watching(&self, context: &ExecutionContext, written: &dyn Tree) -> ExecutionContext {
        let mut inner = context.clone();
        if self.is_simulation() {
            inner.replies = Some(Rc::default());
            match context.find_assumed(written) {
                Some(Value::Node(host)) => inner.note_assumed(Some(host)),
                Some(_) => inner.note_assumed(None),
                None => {}
            }
        }
        inner
    }

    /// Takes it that the user's own list of members would show who is really down.
    pub(super) fn assume_members(&self, service: &str, rows: &Spanned<Expression>) -> NodeSet {
        self.note_not_judged(describe(&rows.node));
        let simulation = self.environment.simulation.borrow();
        let missing = simulation.as_ref().map(|it| it.missing_members(service));
        missing.unwrap_or_default()
    }

    pub(super) fn note_not_judged(&self, condition: String) {
        if let Some(simulation) = &*self.environment.simulation.borrow() {
            simulation.note_not_judged(condition);
        }
    }

    /// A text for a person, without the inventory's secrets.
    pub(super) fn masked(&self, text: String) -> String {
        self.plan.inventory.secrets().masked(text)
    }

    /// The name of a turn of a loop in paths: masked, unless the journal has it from before it was a secret.
    pub(super) fn turn_name(&self, context: &ExecutionContext, turn: String) -> String {
        let masked = self.masked(turn.clone());
        let is_known = |past: &RunHistory| past.has_reached(&context.path.child(&turn));
        match masked != turn && self.resume.past().is_some_and(is_known) {
            true => turn,
            false => masked,
        }
    }

    /// Remembers a secret that a verb was given.
    pub(super) fn keep_secret(&self, secret: &Secret) {
        let mut state = self.state.borrow_mut();
        if secret.reveal().len() >= SHORTEST_SECRET && !state.secrets.contains(secret) {
            state.secrets.push(secret.clone());
        }
    }

    /// The script's secrets, and those that verbs were given.
    pub(super) fn secrets(&self) -> Rc<[Secret]> {
        let state = self.state.borrow();
        self.plan.secrets().chain(&state.secrets).cloned().collect()
    }

    pub(super) async fn probe_status(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        command: CommandLine,
    ) -> Reply {
        self.ask(
            context,
            &Ask {
                node: Some(node.clone()),
                command,
                limit: PROBE_LIMIT,
                input: None,
                kind: AskKind::Probe,
            },
        )
        .await
    }
}

/// An evaluation that failed, as trouble of the run.
fn tell(error: EvaluateError, context: &ExecutionContext) -> RunFailure {
    use miette::Diagnostic;
    let kind = match &error {
        EvaluateError::NoAnswer { .. } => RunFailureKind::Unreachable,
        _ => RunFailureKind::Failed,
    };
    let at = error.labels().and_then(|mut labels| labels.next());
    let at = at.map_or_else(Default::default, |label| {
        let start = label.offset() as u32;
        crate::diagnostic::Span::new(start, start + label.len() as u32)
    });
    let help = error.help().map(|help| help.to_string());
    RunFailure {
        kind,
        message: error.to_string(),
        help,
        at,
        node: context.node().cloned(),
    }
}
