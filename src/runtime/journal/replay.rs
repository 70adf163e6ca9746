use std::cell::{Cell, OnceCell, RefCell};
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use foldhash::HashMap;

use super::masking::LostOutput;
use super::pending_answers::PendingAnswers;
use super::row::{OperationKey, Row, WHAT_NOW, What};
use super::run_history::{DebtName, RunHistory, TellerName};
use super::{EventKind, StepResult};
use crate::inventory::{NodeName, NodeSet};
use crate::transport::{Answer, Decision, Outcome, StepPath, TransportError};

/// Where a change stands in relation to the journal of its run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Progress {
    /// The journal has it, so it is not sent.
    Replaying,
    /// It is new, and the journal has later changes: the runbook was edited, or a `finally` has reverted it.
    Behind,
    /// It is new.
    Live,
}

/// How far a resumed run is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    /// It gets the answers of the journal, in the order in which they came.
    Replaying,
    /// What nobody knows yet is found out.
    Settling,
    /// It works on the cluster.
    Live,
}

/// Gives a walk what its run has seen before, in the same order, so that it comes to stand where
/// the run was interrupted.
///
/// The walk depends on nothing but the answers that it gets, and their order.
/// One answer is given at a time, and the next one only when the walk waits for answers
/// everywhere; what is not known is held back until nothing known is left.
pub struct Replay {
    pub(super) phase: Cell<Phase>,
    /// Time since the run began.
    pub(super) now: Cell<Duration>,
    /// Whether the walk is in a step that the journal lacks although it has later ones. Such a step runs live, and the
    /// replay continues after it.
    is_inserting: Cell<bool>,
    /// How long such steps have taken.
    inserted: Cell<Duration>,
    /// The place in the journal behind all that was given, and when the last of that came.
    given: Cell<(usize, Duration)>,
    left: RefCell<PendingAnswers>,
    waiting: RefCell<Vec<Waiting>>,
    held: RefCell<Vec<Held>>,
    /// Probes that nothing is known of and that are being asked all the same.
    asked: Cell<usize>,
    /// How often the walk has told of each debt.
    retold: RefCell<HashMap<DebtName, usize>>,
    /// How many notes and the like the walk has shown of each step.
    shown: RefCell<HashMap<TellerName, usize>>,
    /// The row of the last change in each turn of a host, once that was needed.
    last_changes: OnceCell<HashMap<StepPath, usize>>,
    past: Rc<RunHistory>,
}

/// A command that the journal does not know, which waits until the run is live.
struct Held {
    path: StepPath,
    changes: bool,
    slot: Rc<Slot>,
}

/// Something that waits for its turn.
struct Waiting {
    at: Duration,
    /// The index of its row; a pause has none.
    row: Option<usize>,
    slot: Rc<Slot>,
}

/// Where one future waits until it is woken.
#[derive(Default)]
pub(super) struct Slot {
    is_ready: Cell<bool>,
    waker: RefCell<Option<Waker>>,
}

impl Slot {
    /// Lets the future go on.
    pub fn wake(&self) {
        self.is_ready.set(true);
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }
}

/// A future that waits at a slot.
pub(super) struct Turn(pub Rc<Slot>);

impl Future for Turn {
    type Output = ();

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        if self.0.is_ready.get() {
            return Poll::Ready(());
        }
        *self.0.waker.borrow_mut() = Some(context.waker().clone());
        Poll::Pending
    }
}

impl Replay {
    /// Begins to replay; without a past the run is live at once.
    pub fn new(past: Rc<RunHistory>) -> Replay {
        let phase = match past.is_empty() {
            true => Phase::Live,
            false => Phase::Replaying,
        };
        Replay {
            phase: Cell::new(phase),
            now: Cell::new(Duration::ZERO),
            is_inserting: Cell::new(false),
            inserted: Cell::default(),
            given: Cell::default(),
            left: RefCell::new(PendingAnswers::new(Rc::clone(&past))),
            waiting: RefCell::default(),
            held: RefCell::default(),
            asked: Cell::new(0),
            retold: RefCell::default(),
            shown: RefCell::default(),
            last_changes: OnceCell::new(),
            past,
        }
    }

    /// Whether the run is live.
    pub fn is_live(&self) -> bool {
        self.phase.get() == Phase::Live
    }

    /// The place in the journal that the walk has come to; none where time has gone by since, and
    /// once the run is live.
    pub fn position(&self) -> Option<usize> {
        let (position, at) = self.given.get();
        (self.phase.get() == Phase::Replaying && self.now.get() == at).then_some(position)
    }

    /// Goes on behind a place in the journal, to which the run had come at this time.
    pub fn follow_to(&self, position: usize, at: Duration) {
        self.given.set((position, at));
        self.now.set(at);
        self.left.borrow_mut().skip_to(position);
    }

    /// The hosts that were taken out when the run got the next answer of its journal; `None` if there is no further one.
    pub fn taken_out(&self) -> Option<NodeSet> {
        let next = self.next_answer()?;
        let attempts = &self.past.aftermath.taken_out;
        let attempt = attempts.iter().rfind(|(order, _)| *order < next);
        Some(attempt.map(|(_, hosts)| hosts.clone()).unwrap_or_default())
    }

    /// The hosts that `--without` did not yet leave out at that time.
    pub fn without_later(&self) -> NodeSet {
        let Some(next) = self.next_answer() else {
            return NodeSet::default();
        };
        let later = self
            .past
            .aftermath
            .without
            .iter()
            .filter(|(order, _)| *order > next);
        later.map(|(_, node)| node.clone()).collect()
    }

    /// Whether the walk has left this place of the journal behind.
    pub fn has_passed(&self, order: usize) -> bool {
        self.next_answer().is_none_or(|next| next > order)
    }

    /// The place of the next answer in the journal.
    fn next_answer(&self) -> Option<usize> {
        if self.is_live() {
            return None;
        }
        let rows = self.past.rows();
        let later = &rows[rows.partition_point(|row| row.order < self.given.get().0)..];
        later.iter().find(|row| row.is_answer()).map(|row| row.order)
    }

    /// Whether all known answers were given.
    pub fn is_exhausted(&self) -> bool {
        self.left.borrow().iter().next().is_none()
    }

    /// The row and the reply of a command, when its turn has come; `None` once the run is live for it.
    pub(super) async fn command(
        &self,
        key: &OperationKey,
        changes: bool,
    ) -> Option<(usize, Result<Outcome, TransportError>)> {
        self.wait_for_row(Row::reply, key, changes).await
    }

    pub(super) fn has_answer(&self, key: &OperationKey) -> bool {
        self.left.borrow_mut().has(key)
    }

    /// Whether the journal has a further reply to this probe.
    pub fn has_reply(&self, path: &StepPath, node: &NodeName, command: &str) -> bool {
        self.left
            .borrow_mut()
            .has_reply(&OperationKey::of(path, Some(node), command), false)
    }

    pub(super) fn lost_output(&self, row: usize) -> Option<(&Row, &LostOutput)> {
        let row = &*self.past.rows()[row];
        Some((row, self.past.lost_output(row)?))
    }

    /// A finished change that the walk has not reached, and that this one may repeat with other secrets.
    pub fn similar_change(&self, path: &StepPath, node: Option<&NodeName>, words: &str) -> Option<String> {
        let (key, left) = (OperationKey::of(path, node, words), self.left.borrow());
        let row = left.iter().find(|row| self.past.may_be_repeated_by(row, &key))?;
        Some(row.words().to_owned())
    }

    /// The command that this `run` step has finished, if the walk has not been given it.
    pub fn finished_command(&self, path: &StepPath) -> Option<String> {
        let left = self.left.borrow();
        let is_finished = |row: &Row| matches!(&row.what, What::Command(it) if it.is_success());
        let row = left
            .iter()
            .find(|row| row.path == *path && row.is_weighty() && is_finished(row))?;
        (path.keyword() == "run").then(|| row.words().to_owned())
    }

    /// What is known of an answer, when its turn has come; `None` once the run is live for it.
    pub(super) async fn answer(&self, key: &OperationKey) -> Option<Answer> {
        self.wait_for(Row::answer, key, true).await
    }

    async fn wait_for<T>(&self, what: fn(&Row) -> Option<T>, key: &OperationKey, changes: bool) -> Option<T> {
        Some(self.wait_for_row(what, key, changes).await?.1)
    }

    async fn wait_for_row<T>(
        &self,
        what: fn(&Row) -> Option<T>,
        key: &OperationKey,
        changes: bool,
    ) -> Option<(usize, T)> {
        let known = self.left.borrow_mut().claim(key, changes, what);
        let rows = self.past.rows();
        if self.is_live() {
            // Past something that is new, as in an edited runbook, guards are measured anew.
            let (row, what) = known?;
            self.left.borrow_mut().mark_given(row);
            return (rows[row].is_kept() || self.is_overtaken(row)).then_some((row, what));
        }
        let slot = Rc::new(Slot::default());
        match known {
            Some((row, what)) => {
                self.waiting.borrow_mut().push(Waiting {
                    at: rows[row].time(),
                    row: Some(row),
                    slot: slot.clone(),
                });
                Turn(slot).await;
                Some((row, what))
            }
            None => {
                self.held.borrow_mut().push(Held {
                    path: key.path.clone(),
                    changes,
                    slot: slot.clone(),
                });
                Turn(slot).await;
                None
            }
        }
    }

    /// Whether the run has moved past this reading on its host. A new probe would look for a state that the run has
    /// already ended, such as a drain.
    fn is_overtaken(&self, row: usize) -> bool {
        let rows = self.past.rows();
        let turn = |row: &Row| row.path.bodies().next();
        let last_changes = self.last_changes.get_or_init(|| {
            let changes = rows.iter().enumerate().filter(|(_, it)| it.is_weighty());
            changes
                .filter_map(|(index, it)| Some((turn(it)?, index)))
                .collect()
        });
        turn(&rows[row]).is_some_and(|turn| {
            let last = last_changes.get(&turn);
            last.is_some_and(|last| *last > row || self.past.has_ended_well(&turn))
        })
    }

    /// Waits until the run is live, unless the journal has this change. `words` are the command, or a question's name.
    pub async fn begin_change(&self, path: &StepPath, node: Option<&NodeName>, words: &str) -> Progress {
        let key = OperationKey::of(path, node, words);
        if self.left.borrow_mut().has(&key) || self.is_finished(path, key.node.as_deref()) {
            return Progress::Replaying;
        }
        self.go_live(path).await;
        match self.is_inserting() || self.has_changes_left(&path.body()) {
            true => Progress::Behind,
            false => Progress::Live,
        }
    }

    /// Waits until the run is live.
    pub async fn go_live(&self, path: &StepPath) {
        self.wait_for(|_| None::<()>, &OperationKey::of(path, None, ""), true)
            .await;
    }

    /// Whether the walk has yet to reach a change that the journal has of a step or a body.
    pub fn has_changes_left(&self, path: &StepPath) -> bool {
        self.has_change_left(|it| it.is_in(path))
    }

    /// Whether the walk has yet to get an answer that the journal has of a step.
    pub fn has_answers_left(&self, path: &StepPath) -> bool {
        self.left.borrow().iter().any(|row| row.path.is_in(path))
    }

    pub fn has_change_left(&self, counts: impl Fn(&StepPath) -> bool) -> bool {
        let left = self.left.borrow();
        left.iter().any(|row| row.is_weighty() && counts(&row.path))
    }

    /// Whether the journal has a `stop` on this node that the walk has not reached.
    pub fn has_stop_left(&self, node: &NodeName) -> bool {
        let is_stop = |row: &Row| row.is_weighty() && row.path.keyword() == "stop";
        self.left
            .borrow()
            .iter()
            .any(|row| is_stop(row) && row.node().is_some_and(|it| it == node.as_str()))
    }

    /// The recorded decision about a failure that the walk has just replayed.
    pub async fn decision(&self, path: &StepPath, node: Option<&NodeName>) -> Option<Decision> {
        let key = OperationKey::of(path, node, WHAT_NOW);
        if !self.left.borrow_mut().has(&key) {
            return None;
        }
        self.wait_for(Row::decision, &key, true).await
    }

    pub fn begin_insertion(&self) {
        self.is_inserting.set(true);
    }

    pub fn is_inserting(&self) -> bool {
        self.is_inserting.get()
    }

    /// Lets the inserted step work on the cluster. The time of the replay stands still, since later rows depend on it.
    pub(super) fn release_insertion(&self) {
        self.phase.set(Phase::Live);
        self.wake_all();
    }

    /// Returns to the replay; `now` is the time of the walk.
    pub fn end_insertion(&self, now: Duration) {
        self.is_inserting.set(false);
        if self.phase.get() == Phase::Live {
            self.inserted
                .set(self.inserted.get() + now.saturating_sub(self.now.get()));
            self.phase.set(Phase::Replaying);
        }
    }

    /// How much later an event happens than the walk believes.
    pub(super) fn delay(&self) -> Duration {
        match self.is_inserting() {
            true => self.past.length().saturating_sub(self.now.get()) + self.inserted.get(),
            false => Duration::ZERO,
        }
    }

    /// Waits until all that is known was given. A condition that needs no answer of any node would otherwise be
    /// judged, and waited for, in the time of the replay, which then stands still.
    pub async fn hold_until_settling(&self, path: &StepPath) {
        if self.phase.get() != Phase::Replaying {
            return;
        }
        let slot = Rc::new(Slot::default());
        self.held.borrow_mut().push(Held {
            path: path.clone(),
            changes: false,
            slot: slot.clone(),
        });
        Turn(slot).await;
    }

    /// Waits until a time since the run began, as far as that lies before the interruption.
    pub async fn pause_until(&self, at: Duration) {
        if self.is_live() {
            return;
        }
        let slot = Rc::new(Slot::default());
        self.waiting.borrow_mut().push(Waiting {
            at,
            row: None,
            slot: slot.clone(),
        });
        Turn(slot).await;
    }

    /// Lets the next one go on that waits; whether there was one. Called when the walk waits everywhere.
    pub fn give_next(&self) -> bool {
        let mut left = self.left.borrow_mut();
        let mut waiting = self.waiting.borrow_mut();
        let has_pauses = waiting.iter().any(|one| one.row.is_none());
        // A host's block may have ended with a pause, after its last answer.
        let until = has_pauses
            .then(|| left.latest().max(self.past.last_good_end()))
            .flatten();
        let next = waiting
            .iter()
            .enumerate()
            // A pause that reaches beyond all that is known goes on in real time.
            .filter(|(_, one)| one.row.is_some() || until.is_some_and(|until| one.at <= until))
            .min_by_key(|(_, one)| (one.at, one.row.is_none(), one.row))
            .map(|(index, _)| index);
        let Some(next) = next else { return false };
        let next = waiting.swap_remove(next);
        let now = self.now.get().max(next.at);
        if let Some(row) = next.row {
            left.mark_given(row);
            let order = self.past.rows()[row].order;
            self.given.set((self.given.get().0.max(order + 1), now));
        }
        self.now.set(now);

        next.slot.wake();
        true
    }

    /// Lets those go on that find out what nobody knows; whether there were any.
    pub fn release_settling(&self) -> bool {
        let mut held = self.held.borrow_mut();
        let (settling, others): (Vec<_>, Vec<_>) = held.drain(..).partition(|one| one.path.is_settling());
        *held = others;
        settling.iter().for_each(|one| one.slot.wake());
        !settling.is_empty()
    }

    /// Lets the probes go on that nothing is known of: one node may wait for the guard of another.
    pub fn release_probes(&self) -> bool {
        let mut held = self.held.borrow_mut();
        let (acts, probes): (Vec<_>, Vec<_>) = held.drain(..).partition(|one| one.changes);
        *held = acts;
        self.asked.set(self.asked.get() + probes.len());
        probes.iter().for_each(|one| one.slot.wake());
        !probes.is_empty()
    }

    /// Whether such a probe is under way.
    pub fn is_asking(&self) -> bool {
        self.asked.get() > 0
    }

    /// Hears that a probe was answered.
    pub fn note_answered(&self, path: &StepPath) {
        if self.phase.get() == Phase::Settling && !path.is_settling() {
            self.asked.set(self.asked.get().saturating_sub(1));
        }
    }

    /// Acts of which nobody knows whether they were done, and that the walk has not come to.
    pub(super) fn open_left(&self) -> Vec<OperationKey> {
        let left = self.left.borrow();
        left.iter()
            .filter(|row| row.is_unsettled())
            .map(Row::key)
            .collect()
    }

    /// Lets everybody work on the cluster.
    pub fn release_all(&self) {
        self.phase.set(Phase::Live);
        self.now
            .set(self.now.get().max(self.past.length()) + self.inserted.get());
        self.wake_all();
    }

    fn wake_all(&self) {
        self.held.take().iter().for_each(|one| one.slot.wake());
        self.waiting.take().iter().for_each(|waiting| waiting.slot.wake());
    }

    /// Acts and answers that are known and that the walk has not come to; `may_pass_over`: only
    /// those acts of which nobody knows whether they were done.
    pub fn passed_over(&self, may_pass_over: bool) -> Vec<String> {
        let (left, held) = (self.left.borrow(), self.held.borrow());
        let is_hindering = |row: &&Row| {
            let waits = || held.iter().any(|held| are_side_by_side(&held.path, &row.path));
            row.is_weighty() && (row.is_unsettled() || !(may_pass_over || waits()))
        };
        let hindering = left.iter().filter(is_hindering);
        hindering.map(|row| describe(&row.key())).collect()
    }

    /// Whether an event comes of what was found out since the run was broken off, so that it is not
    /// written yet: the good end of a body whose last act was settled or marked, and what is owed since. It is
    /// asked once of each event.
    pub fn is_news(&self, what: &EventKind) -> bool {
        match what {
            EventKind::NodeEnded {
                path,
                result: StepResult::Done | StepResult::Skipped(_),
                ..
            } => !self.past.has_ended_well(path),
            // The last step of an `undo` was settled, or the failure lies wholly in the journal.
            EventKind::NodeEnded {
                path,
                result: StepResult::RunFailure(_),
                ..
            } => self.past.end_of(path).is_none() && self.is_exhausted(),
            EventKind::Owes {
                place,
                debt,
                is_settled,
            } => {
                let name = (
                    place.path.clone(),
                    place.node.clone(),
                    debt.what.clone(),
                    *is_settled,
                );
                let known = self.past.count_debt(&name);
                let mut retold = self.retold.borrow_mut();
                let count = retold.entry(name).or_default();
                *count += 1;
                *count > known
            }
            _ => false,
        }
    }

    /// Whether an event is a note or the like that comes after the interruption, so that nobody has seen it
    /// yet. It is asked once of each event.
    pub fn is_unseen(&self, what: &EventKind) -> bool {
        let is_new = |path| {
            !self.past.aftermath.begun.contains(path)
                && !self.past.has_ended_well(path)
                && (self.is_inserting() || self.is_exhausted())
        };
        let place = match (what, what.told_by()) {
            (EventKind::NodesChosen { place, .. }, _) => return is_new(&place.path),
            (EventKind::NodeStarted { path, .. }, _) => return is_new(path),
            (_, Some(place)) => place,
            (_, None) => return false,
        };
        let teller = (place.path.clone(), place.node.clone());
        let known = self.past.count_told(&teller);
        let mut shown = self.shown.borrow_mut();
        let count = shown.entry(teller).or_default();
        *count += 1;
        *count > known
    }

    /// Whether a step was finished as a whole.
    pub fn is_finished(&self, path: &StepPath, node: Option<&str>) -> bool {
        self.past.is_finished(path, node)
    }
}

/// Whether two things belong to different nodes of one `on`, of which one may wait for the other.
fn are_side_by_side(one: &StepPath, other: &StepPath) -> bool {
    let others: Vec<StepPath> = other.bodies().collect();
    one.bodies().any(|body| {
        others
            .iter()
            .any(|other| *other != body && other.parent() == body.parent())
    })
}

fn describe(key: &OperationKey) -> String {
    let node = key
        .node
        .as_ref()
        .map_or_else(String::new, |node| format!(" on {node}"));
    format!("{}{node}", crate::value::name_command(&key.words))
}
