use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::future::{Future, poll_fn};
use std::path::Path;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use async_trait::async_trait;
use futures_util::future::LocalBoxFuture;

use super::entry::{Answered, Replied, Sent, Settled};
use super::entry_forms::{reply_of, without_paths};
use super::local_files::SentFiles;
use super::lost_output::OutputRecovery;
use super::noting_waker::Noting;
use super::replay::{Phase, Replay, Slot, Turn};
use super::row::{OperationKey, seconds_now};
use super::run_history::RunHistory;
use super::written::milliseconds;
use super::{Entry, Event, EventKind, JournalError, JournalStore, Record};
use crate::diagnostic::SourceMap;
use crate::transport::{
    Answer, Clock, Decision, Failure, Io, Outcome, Person, Purpose, Question, QuestionKind, Request,
    Settlement, StepPath, StopRequest, Transport, TransportError,
};

/// How long a command that ends soon may go on without its connection: it may hash a large file.
const AFTER_INPUT: Duration = Duration::from_secs(60);

/// Writes down each command and answer of a run: an act before it is sent, everything else soon after it came.
///
/// When a run is resumed, it answers from the journal first; see [`RunHistory`].
pub struct ReplayingIo<'d> {
    io: Io<'d>,
    sources: &'d SourceMap,
    journal: &'d RefCell<dyn JournalStore>,
    pub replay: Replay,
    pub(crate) recovery: OutputRecovery,
    /// The step at which a run from a checkpoint goes live.
    checkpoint: Option<StepPath>,
    /// The time of the clock at which the run went live.
    opened_at: Cell<Duration>,
    /// Acts that wait until they are on disk.
    unwritten: RefCell<Vec<Rc<Slot>>>,
    /// Shared replies that wait for their turn.
    repeated: RefCell<VecDeque<Rc<Slot>>>,
    /// How many acts are under way.
    acting: Cell<usize>,
    /// Whether what came of an act is written, and may not be on disk yet.
    owes_sync: Cell<bool>,
    /// Why the journal takes nothing down.
    failed: RefCell<Option<String>>,
    /// Set when nothing more is to be begun.
    stop_requested: Rc<StopRequest>,
    /// How many acts nobody knows of, and what was found out about how many of them.
    unsettled: Cell<usize>,
    settled: Cell<usize>,
    unknown: RefCell<Vec<StillUnknown>>,
    sent_files: RefCell<SentFiles>,
    watch: Option<Watch<'d>>,
    /// Time that had gone by when this walk began, in a session of several.
    since: Duration,
    /// Whether the values that are named, and the words of the line, are left out.
    hides_values: bool,
}

/// Hears that entries were written, and whether they were synced.
pub type Watch<'d> = &'d dyn Fn(bool);

/// A journal that a walk goes over.
pub trait Retraced {
    /// The place in it that the walk has come to; none where time has gone by since, and once
    /// anything is new.
    fn position(&self) -> Option<usize>;

    /// Goes on behind a place, to which the run had come at this time.
    fn follow_to(&self, position: usize, at: Duration);
}

impl Retraced for ReplayingIo<'_> {
    fn position(&self) -> Option<usize> {
        self.replay.position()
    }

    fn follow_to(&self, position: usize, at: Duration) {
        self.replay.follow_to(position, at);
    }
}

/// The journal's part in a reply that several steps share. It has the reply once for each, so a replay need not know
/// which were shared.
#[async_trait(?Send)]
pub(crate) trait SharedReplies {
    /// Whether the reply may come from the journal and not from the host.
    fn may_answer(&self, request: &Request) -> bool;

    /// Records the reply. As in a replay, it comes when the walk waits everywhere, so hosts keep their order.
    async fn repeat(&self, request: &Request, outcome: &Outcome);

    /// Records the state of a local file that a step has used, so that a resume notices an edit.
    fn note_file(&self, step: &StepPath, path: &Path, stamp: &str);

    /// Records the states of those files again, after a step that may have written them.
    fn renew_files(&self);

    /// The journal's reply to a probe that the run answers itself, or else `answer`, which is then recorded.
    async fn remember(
        &self,
        request: &Request,
        answer: LocalBoxFuture<'_, Outcome>,
    ) -> Result<Outcome, TransportError>;
}

#[async_trait(?Send)]
impl SharedReplies for ReplayingIo<'_> {
    fn may_answer(&self, request: &Request) -> bool {
        !self.replay.is_live() || self.replay.has_answer(&key_of(request))
    }

    async fn repeat(&self, request: &Request, outcome: &Outcome) {
        let slot = Rc::new(Slot::default());
        self.repeated.borrow_mut().push_back(slot.clone());
        Turn(slot).await;
        self.write_reply(key_of(request), request, &Ok(outcome.clone()));
    }

    fn note_file(&self, step: &StepPath, path: &Path, stamp: &str) {
        if self.replay.is_live() {
            let entry = self
                .sent_files
                .borrow_mut()
                .note(step, path, stamp, self.now_ms());
            self.push(entry);
        }
    }

    fn renew_files(&self) {
        let renewed = self.sent_files.borrow_mut().renew(self.now_ms());
        renewed.into_iter().for_each(|entry| self.push(entry));
    }

    async fn remember(
        &self,
        request: &Request,
        answer: LocalBoxFuture<'_, Outcome>,
    ) -> Result<Outcome, TransportError> {
        if let Some((_, known)) = self.replay.command(&key_of(request), false).await {
            return known;
        }
        let outcome = answer.await;
        self.replay.note_answered(&request.path);
        if self.replay.is_live() {
            self.repeat(request, &outcome).await;
        }
        Ok(outcome)
    }
}

fn key_of(request: &Request) -> OperationKey {
    OperationKey::of(&request.path, request.node.as_ref(), &request.identity())
}

/// An act of which still nobody knows whether it was done.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StillUnknown {
    /// Which act.
    pub request: String,
    /// Where.
    pub node: Option<String>,
    /// The path of its step.
    pub path: crate::transport::StepPath,
    /// What was found out.
    pub why: String,
    /// Whether it was done, and only what it printed is lost.
    pub is_output_lost: bool,
}

/// How a run ended that was replayed from its journal.
#[derive(Debug)]
pub enum ReplayOutcome<T> {
    /// It came to its end.
    Ended(T),
    /// It came to where acts were under way of which nobody knew whether they were done, and what
    /// could be found out is in the journal: it is to be walked anew.
    Settled(Vec<StillUnknown>),
    /// It did not come to these acts and answers, which are in the journal.
    Diverged(Vec<String>),
}

impl<'d> ReplayingIo<'d> {
    /// Wraps the I/O of a run; `past` is what is known of it.
    pub fn new(
        io: Io<'d>,
        sources: &'d SourceMap,
        journal: &'d RefCell<dyn JournalStore>,
        past: impl Into<Rc<RunHistory>>,
        stop_requested: Rc<StopRequest>,
    ) -> ReplayingIo<'d> {
        ReplayingIo {
            io,
            sources,
            journal,
            replay: Replay::new(past.into()),
            recovery: OutputRecovery::default(),
            checkpoint: journal.borrow().checkpoint(),
            opened_at: Cell::new(io.clock.now()),
            unwritten: RefCell::default(),
            repeated: RefCell::default(),
            acting: Cell::new(0),
            owes_sync: Cell::new(false),
            failed: RefCell::default(),
            stop_requested,
            unsettled: Cell::new(0),
            settled: Cell::new(0),
            unknown: RefCell::default(),
            sent_files: RefCell::default(),
            watch: None,
            since: Duration::ZERO,
            hides_values: false,
        }
    }

    /// The same for a line of a session that began `since` ago; `hides_values`: there is a secret in it.
    pub fn of_line(self, since: Duration, hides_values: bool) -> ReplayingIo<'d> {
        ReplayingIo {
            since,
            hides_values,
            ..self
        }
    }

    /// The same with somebody who hears of each writing.
    pub fn watched(self, watch: Watch<'d>) -> ReplayingIo<'d> {
        ReplayingIo {
            watch: Some(watch),
            ..self
        }
    }

    /// Carries out a run that uses this I/O.
    ///
    /// `may_pass_over`: acts in the journal that it does not come to are no obstacle.
    pub async fn drive<T>(&self, walk: impl Future<Output = T>, may_pass_over: bool) -> ReplayOutcome<T> {
        let mut walk = pin!(walk);
        let mut noting = Noting::of(Waker::noop());
        let mut waker = Waker::from(Arc::clone(&noting));
        poll_fn(|context| {
            if !noting.other.will_wake(context.waker()) {
                noting = Noting::of(context.waker());
                waker = Waker::from(Arc::clone(&noting));
            }
            loop {
                noting.is_woken.store(false, Ordering::Relaxed);
                if let Poll::Ready(ended) = walk.as_mut().poll(&mut Context::from_waker(&waker)) {
                    return Poll::Ready(ReplayOutcome::Ended(ended));
                }
                let is_replaying = self.replay.phase.get() == Phase::Replaying;
                if is_replaying && noting.is_woken.load(Ordering::Relaxed) {
                    // It does not wait: some of it has only let the rest go first.
                    continue;
                }
                match self.advance(may_pass_over) {
                    Advance::Again => {}
                    Advance::Wait => return Poll::Pending,
                    Advance::Settled => return Poll::Ready(ReplayOutcome::Settled(self.unknown.take())),
                    Advance::Diverged(acts) => return Poll::Ready(ReplayOutcome::Diverged(acts)),
                }
            }
        })
        .await
    }

    /// Goes on when the walk waits everywhere.
    fn advance(&self, may_pass_over: bool) -> Advance {
        match self.replay.phase.get() {
            _ if self.recovery.refusal.borrow().is_some() && self.acting.get() == 0 => {
                Advance::Diverged(Vec::new())
            }
            Phase::Replaying | Phase::Settling if self.recovery.is_measuring() => Advance::Wait,
            Phase::Replaying if self.replay.give_next() => Advance::Again,
            Phase::Replaying if self.replay.is_inserting() => {
                self.opened_at.set(self.io.clock.now());
                self.replay.release_insertion();
                Advance::Again
            }
            Phase::Replaying if self.unsettled.get() > 0 || !self.replay.open_left().is_empty() => {
                self.opened_at.set(self.io.clock.now());
                self.replay.phase.set(Phase::Settling);
                Advance::Again
            }
            Phase::Replaying => {
                let acts = self.replay.passed_over(may_pass_over);
                if !acts.is_empty() {
                    return Advance::Diverged(acts);
                }
                self.go_live();
                Advance::Again
            }
            Phase::Settling => self.advance_settling(),
            Phase::Live => match self.repeated.borrow_mut().pop_front() {
                Some(slot) => {
                    slot.wake();
                    Advance::Again
                }
                None => self.write_what_waits(),
            },
        }
    }

    fn go_live(&self) {
        self.opened_at.set(self.io.clock.now());
        self.replay.release_all();
    }

    fn advance_settling(&self) -> Advance {
        if self.replay.give_next() || self.replay.release_settling() {
            return Advance::Again;
        }
        if self.settled.get() < self.unsettled.get() || self.replay.is_asking() {
            return Advance::Wait;
        }
        let left = self.replay.open_left();
        if !left.is_empty() && self.replay.release_probes() {
            return Advance::Again;
        }
        for key in left {
            self.unknown.borrow_mut().push(StillUnknown {
                request: key.words,
                node: key.node,
                path: key.path,
                why: "the runbook no longer reaches this step".to_owned(),
                is_output_lost: false,
            });
        }
        // What cannot be written down is found out once more by the next resume.
        let _ = self.write(true);
        Advance::Settled
    }

    fn write_what_waits(&self) -> Advance {
        let unwritten = self.unwritten.take();
        if unwritten.is_empty() {
            // What came of acts is on disk before anything else is waited for; of those under way at
            // once the last one syncs for all, so that a step takes two syncs at most.
            let is_synced = self.owes_sync.get() && self.acting.get() == 0;
            if is_synced || self.journal.borrow().has_pending() {
                // It is tried again, and told of, before the next act.
                let _ = self.write(is_synced);
            }
            return Advance::Wait;
        }
        // All that are about to act share one sync.
        let written = self.write(true);
        *self.failed.borrow_mut() = written.err().map(|error| match error {
            JournalError::NotWritten { why, .. } => why,
            other => other.to_string(),
        });
        unwritten.iter().for_each(|slot| slot.wake());
        Advance::Again
    }

    fn write(&self, is_synced: bool) -> Result<(), JournalError> {
        let written = self.journal.borrow_mut().commit(is_synced);
        if is_synced && written.is_ok() {
            self.owes_sync.set(false);
        }
        if let (Ok(()), Some(watch)) = (&written, self.watch) {
            watch(is_synced);
        }
        written
    }

    fn push(&self, entry: Entry) {
        let mut journal = self.journal.borrow_mut();
        match self.hides_values {
            true => journal.push(without_paths(&entry)),
            false => journal.push(entry),
        }
    }

    fn now_ms(&self) -> u64 {
        let at = self.since + self.now();
        u64::try_from(at.as_millis()).unwrap_or(u64::MAX)
    }

    pub(super) fn journal_event(&self, event: &Event) {
        if !self.journal.borrow().keeps(&event.what) {
            return;
        }
        let mut record = Record::of(event, self.sources);
        record.at_ms = milliseconds::of(event.at + self.since + self.replay.delay());
        if let (true, EventKind::Named { value, .. }) = (self.hides_values, &mut record.what) {
            "***".clone_into(value);
        }
        self.push(Entry::Happened(record));
    }

    /// Writes an act down before it leaves.
    async fn write_intent(&self, key: &OperationKey, request: &Request) -> Result<(), TransportError> {
        let may_run = if request.command.ends_soon {
            request.limit.min(AFTER_INPUT)
        } else {
            request.limit
        };
        self.push(Entry::Sent(Sent {
            at_ms: self.now_ms(),
            path: key.path.as_str().to_owned(),
            node: key.node.clone(),
            command: key.words.clone(),
            is_kept: request.is_kept,
            left_at: seconds_now(),
            limit_ms: u64::try_from(may_run.as_millis()).unwrap_or(u64::MAX),
        }));
        self.sync().await;
        match self.failed.borrow().clone() {
            Some(why) => {
                self.stop_requested.make();
                Err(TransportError::NotWritten { why })
            }
            None => Ok(()),
        }
    }

    /// Waits until what was pushed is on disk, or cannot be.
    async fn sync(&self) {
        let slot = Rc::new(Slot::default());
        self.unwritten.borrow_mut().push(slot.clone());
        Turn(slot).await;
    }

    fn write_reply(&self, key: OperationKey, request: &Request, replied: &Result<Outcome, TransportError>) {
        if self.replay.phase.get() != Phase::Live {
            return;
        }
        let Some(reply) = reply_of(replied, request.may_disconnect) else {
            return;
        };
        self.push(Entry::Replied(Replied {
            at_ms: self.now_ms(),
            path: key.path.as_str().to_owned(),
            node: key.node,
            command: key.words,
            acts: request.purpose == Purpose::Act,
            is_kept: request.is_kept,
            reply,
        }));
    }
}

/// What is to be done when a walk waits everywhere.
enum Advance {
    Again,
    Wait,
    Settled,
    Diverged(Vec<String>),
}

#[async_trait(?Send)]
impl Transport for ReplayingIo<'_> {
    async fn carry_out(&self, request: &Request) -> Result<Outcome, TransportError> {
        let key = key_of(request);
        let acts = request.purpose == Purpose::Act;
        if let Some((row, known)) = self.replay.command(&key, acts).await {
            if matches!(known, Err(TransportError::Unsettled { .. })) {
                self.unsettled.set(self.unsettled.get() + 1);
            }
            // The journal does not say which stars were a secret of the runbook.
            if known
                .as_ref()
                .is_ok_and(|it| it.output.contains(crate::inventory::MASK))
            {
                let unnamed = crate::value::Secret::new(crate::inventory::MASK);
                for secret in request
                    .secrets
                    .iter()
                    .chain(request.secrets.is_empty().then_some(&unnamed))
                {
                    crate::value::note_masked_output(secret);
                }
            }
            return match (self.replay.lost_output(row), known) {
                (Some(lost), Ok(it)) => {
                    Box::pin(self.recovery.reply(lost, it, request, self.io.transport)).await
                }
                (_, known) => known,
            };
        }
        if acts && self.replay.is_finished(&key.path, key.node.as_deref()) {
            return Err(TransportError::Settled);
        }
        if acts {
            self.write_intent(&key, request).await?;
        }
        self.acting.set(self.acting.get() + usize::from(acts));
        let replied = self.io.transport.carry_out(request).await;
        let replied = replied.map(|outcome| outcome.without(&request.secrets));
        self.acting.set(self.acting.get() - usize::from(acts));
        self.owes_sync.set(self.owes_sync.get() || acts);
        self.replay.note_answered(&key.path);
        self.write_reply(key, request, &replied);
        replied
    }

    fn begin_step(&self, path: &StepPath) {
        if self.replay.is_live() {
            self.io.transport.begin_step(path);
        } else if self.checkpoint.as_ref() == Some(path) && self.replay.is_exhausted() {
            self.go_live();
        }
    }

    async fn begin_settling(&self, path: &StepPath) {
        self.replay.hold_until_settling(path).await;
    }

    async fn settle(&self, request: &Request, settlement: &Settlement) -> Result<Outcome, TransportError> {
        let node = request.node.as_ref().map(ToString::to_string);
        match settlement.is_done {
            Some(is_done) => self.push(Entry::Settled(Settled {
                at_ms: self.now_ms(),
                path: request.path.as_str().to_owned(),
                node,
                command: request.identity().into_owned(),
                is_done,
                by: settlement.by.clone(),
            })),
            None => self.unknown.borrow_mut().push(StillUnknown {
                request: request.identity().into_owned(),
                node,
                path: request.path.clone(),
                why: settlement.by.clone(),
                is_output_lost: settlement.is_output_lost,
            }),
        }
        self.settled.set(self.settled.get() + 1);
        // Never returns: `run_journaled` starts the run again with this result.
        std::future::pending().await
    }
}

#[async_trait(?Send)]
impl Person for ReplayingIo<'_> {
    async fn ask(&self, question: &Question) -> Answer {
        let key = OperationKey::of(&question.path, question.node.as_ref(), &question.name);
        if let Some(known) = self.replay.answer(&key).await {
            return known;
        }
        if !question.path.is_settling() && self.replay.is_finished(&key.path, key.node.as_deref()) {
            return Answer::Yes;
        }
        let answer = self.io.person.ask(question).await;
        if self.replay.is_live() {
            let (word, why) = match &answer {
                Answer::Yes => ("yes", None),
                Answer::No => ("no", None),
                Answer::Later => ("later", None),
                Answer::CouldNot(why) => ("could_not", Some(why.clone())),
                Answer::Nobody => ("nobody", None),
            };
            self.push(Entry::Answered(Answered {
                at_ms: self.now_ms(),
                path: key.path.as_str().to_owned(),
                name: question.name.clone(),
                text: question.text.clone(),
                node: key.node,
                is_manual_step: question.kind == QuestionKind::Manual,
                answer: word.to_owned(),
                why,
            }));
            // Nobody is to be asked twice because the power went.
            self.sync().await;
        }
        answer
    }

    fn option_for(&self, question: &Question) -> Option<&'static str> {
        self.io.person.option_for(question)
    }

    async fn decide(&self, failure: &Failure) -> Option<Decision> {
        self.io.person.decide(failure).await
    }
}

#[async_trait(?Send)]
impl Clock for ReplayingIo<'_> {
    fn now(&self) -> Duration {
        match self.replay.phase.get() {
            Phase::Replaying => self.replay.now.get(),
            Phase::Settling | Phase::Live => {
                self.replay.now.get() + self.io.clock.now().saturating_sub(self.opened_at.get())
            }
        }
    }

    fn resumed_at(&self) -> Duration {
        match self.replay.phase.get() {
            Phase::Live => self.replay.now.get(),
            Phase::Replaying | Phase::Settling => Duration::ZERO,
        }
    }

    async fn sleep(&self, length: Duration) {
        // What finds out what nobody knows waits in real time.
        if self.replay.phase.get() != Phase::Replaying {
            return self.io.clock.sleep(length).await;
        }
        let end = self.now() + length;
        self.replay.pause_until(end).await;
        let left = end.saturating_sub(self.now());
        if !left.is_zero() {
            self.io.clock.sleep(left).await;
        }
    }
}
