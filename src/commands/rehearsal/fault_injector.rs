//! Intercepts each command, probe and question of a rehearsed run, and injects the planned faults.

mod checkpoint;
mod io;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeSet, HashMap, HashSet};
use std::hash::{BuildHasher, Hash, Hasher};
use std::pin::Pin;
use std::rc::Rc;
use std::sync::{Arc, RwLock};
use std::time::Duration;

use foldhash::quality::FixedState;
use futures_util::FutureExt;
use futures_util::future::{Future, Shared, join_all};

pub(super) use checkpoint::{Checkpoint, Course};

use super::elsewhere::{find_idle, foresee, strike};
use super::fault_plan::{Crossing, FaultKind, Foreseen, Point, Schedule};
use super::invariant::{Cause, Judge, NOTICE, Progress};
use super::promised::Promised;
use super::seen::Seen;
use crate::inventory::NodeName;
use crate::journal::MemoryPages;
use crate::simulator::{Fault, SimulatedCluster};
use crate::transport::{Clock, Outcome, Purpose, Question, Request, StepPath, TransportError};

/// How long a node is away that comes back.
const AWAY: Duration = Duration::from_secs(300);
/// How long a service runs that blinks.
const BLINK: Duration = Duration::from_secs(60);
/// More points than this, and a run goes on for ever.
const MOST_POINTS: usize = 100_000;

/// Why a run was ended from outside.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cut {
    /// Its process was killed.
    Killed,
    /// It came to a state of the baseline run, from which all is known.
    MetBaseline,
    /// Another run has come to a good end from this state.
    AlreadyExplored,
    /// It goes on for ever.
    Endless,
}

/// An act: where in the runbook, on which node, and what.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Act {
    pub path: StepPath,
    pub node: Option<NodeName>,
    pub command: String,
    /// The service that it manages, and what it does with it.
    pub service: Option<(String, String)>,
    /// Whether it is a cleanup of the module `files`, which a resume may send again without asking.
    pub is_repeatable: bool,
}

impl Act {
    /// What two acts share if one repeats the other. A step is the same an hour later, even if its command has the time
    /// in it; but `start a b` is one step with an act for each service.
    pub fn identity(&self) -> (&StepPath, Option<&NodeName>, Option<&str>) {
        let of_service = self.service.is_some().then_some(self.command.as_str());
        (&self.path, self.node.as_ref(), of_service)
    }
}

/// An act that succeeded, and at which point.
pub(super) type Done = (Arc<Act>, usize);

/// What a search knows while one of its runs goes on.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Known<'s> {
    /// States from which the baseline run went on, and at which point.
    pub joins: Option<&'s HashMap<u64, usize>>,
    /// Whether more is to go wrong after what does, so that its points are to be told apart.
    pub is_extended: bool,
    /// States from which runs have come to a good end.
    pub good: Option<&'s RwLock<HashSet<u64>>>,
}

/// A point that a run has come to.
struct Arrival {
    /// Its number; 0 in a run that was taken up again.
    number: usize,
    faults: Vec<FaultKind>,
}

type Going = Shared<Pin<Box<dyn Future<Output = Result<Outcome, TransportError>>>>>;

/// Passes the commands of one attempt to the simulated cluster, and lets the planned faults happen.
pub(super) struct FaultInjector<'s> {
    pub cluster: SimulatedCluster,
    schedule: &'s Schedule,
    promised: &'s [Promised],
    known: Known<'s>,
    seen: Rc<RefCell<Seen>>,
    pub points: RefCell<Vec<Arc<Point>>>,
    pub judge: RefCell<Judge>,
    pub cut: Cell<Option<Cut>>,
    /// The acts that succeeded, in order.
    pub done: RefCell<Vec<Done>>,
    /// The point of the baseline run that this one has come to.
    pub joined_at: Cell<Option<usize>>,
    /// The states that it came through after its last fault.
    pub passed: RefCell<Vec<u64>>,
    /// How many commands, probes and questions it has come to, with those of its resumes.
    pub steps: Cell<usize>,
    /// How often it was taken up again.
    pub resumes: Cell<usize>,
    /// How much was written down that a resume goes by.
    written: Cell<usize>,
    /// Nodes that something went wrong with.
    pub hit: RefCell<BTreeSet<String>>,
    /// What is under way, the latest last; of an act with the time at which it was sent.
    going: RefCell<Vec<(Going, Option<Duration>)>>,
    by_hand: RefCell<BTreeSet<(StepPath, String)>>,
    /// When services crash that the run has started.
    crashes: RefCell<Vec<Duration>>,
    /// When the last of them has crashed.
    pub crashed_at: Cell<Option<Duration>>,
    /// Whether a person did not want what was to come.
    pub was_refused: Cell<bool>,
    is_resumed: Cell<bool>,
    was_outage: Cell<bool>,
    /// By how much sleeps are lengthened while nothing is due in the simulated cluster.
    sleep_factor: Cell<u32>,
    /// The statements that have looked at the cluster since the last change. A new one begins with short sleeps.
    looking: RefCell<BTreeSet<StepPath>>,
    /// When the last command or question was answered.
    answered_at: Cell<Option<Duration>>,
    /// The journal, and where it is noted how the run stood in between.
    pub noted: Option<(&'s RefCell<MemoryPages>, &'s RefCell<Vec<Checkpoint>>)>,
}

impl<'s> FaultInjector<'s> {
    pub fn new(
        cluster: SimulatedCluster,
        schedule: &'s Schedule,
        promised: &'s [Promised],
        known: Known<'s>,
        seen: &Rc<RefCell<Seen>>,
    ) -> FaultInjector<'s> {
        FaultInjector {
            cluster,
            schedule,
            promised,
            known,
            seen: Rc::clone(seen),
            points: RefCell::default(),
            judge: RefCell::new(Judge::new(promised)),
            cut: Cell::new(None),
            done: RefCell::default(),
            joined_at: Cell::new(None),
            passed: RefCell::default(),
            steps: Cell::new(0),
            resumes: Cell::new(0),
            written: Cell::new(0),
            hit: RefCell::default(),
            going: RefCell::default(),
            by_hand: RefCell::default(),
            crashes: RefCell::default(),
            crashed_at: Cell::new(None),
            was_refused: Cell::new(false),
            is_resumed: Cell::new(false),
            was_outage: Cell::new(false),
            sleep_factor: Cell::new(1),
            looking: RefCell::default(),
            answered_at: Cell::new(None),
            noted: None,
        }
    }

    /// Whether nothing goes wrong.
    pub fn is_faultless(&self) -> bool {
        self.schedule.0.is_empty()
    }

    /// Whether nothing goes wrong but that the process of the run is killed.
    pub fn is_only_killed(&self) -> bool {
        self.schedule.0.iter().all(|planned| planned.fault.is_kill())
    }

    /// Whether all that goes wrong is that services crash which the run has started.
    pub fn only_blinks(&self) -> bool {
        let mut all = self.schedule.0.iter();
        !self.is_faultless() && all.all(|planned| planned.fault == FaultKind::Blinks)
    }

    /// Whether all that goes wrong is one command, which does no harm by it.
    pub fn only_fails(&self) -> bool {
        let fails = [FaultKind::Fails, FaultKind::LostUndone, FaultKind::Hangs];
        matches!(&self.schedule.0[..], [planned] if fails.contains(&planned.fault))
    }

    /// What was sent goes on without the process that sent it.
    pub fn let_finish(&self) {
        let going = self.going.take().into_iter().map(|(going, _)| going);
        self.cluster.block_on(join_all(going));
    }

    /// All is repaired that can be, some time passes, and nothing goes wrong from now on.
    pub fn heal(&self, pause: Duration) {
        self.cut.set(None);
        for node in self.hit.borrow().iter() {
            let node = node.clone();
            if !self.cluster.is_on(&node) {
                self.cluster.inject(&Fault::Power {
                    node: node.clone(),
                    on: true,
                });
            }
            self.cluster.inject(&Fault::Network { node, up: true });
        }
        if !self.hit.borrow().is_empty() {
            // That it comes back is no act of the runbook either.
            self.judge.borrow_mut().note_fault(&self.cluster);
        }
        let clock = self.cluster.clock();
        self.cluster.block_on(clock.sleep(pause));
        self.look(Cause::Time);
        self.judge.borrow_mut().begin_anew(&self.cluster);
        self.is_resumed.set(true);
    }

    pub fn look(&self, cause: Cause) {
        let is_outage = self.seen.borrow().is_outage();
        let mut judge = self.judge.borrow_mut();
        let crashed = self.note_crashes();
        let acting = self.going.borrow().iter().rev().find_map(|(_, sent)| *sent);
        let cause = match (crashed, cause, acting) {
            (Some(at), _, _) => {
                judge.note_time_of_fault(at);
                Cause::Fault
            }
            // What is under way shows itself before it has ended.
            (None, Cause::Time, Some(sent)) => Cause::Act(sent),
            (None, cause, _) => cause,
        };
        if self.was_outage.replace(is_outage) && !is_outage {
            judge.leave_outage();
        }
        judge.look(&self.cluster, cause, is_outage, self.progress());
    }

    /// When the last service has crashed since this was asked last.
    fn note_crashes(&self) -> Option<Duration> {
        let now = self.now();
        let mut crashes = self.crashes.borrow_mut();
        let last = crashes.iter().copied().filter(|at| *at <= now).max()?;
        crashes.retain(|at| *at > now);
        self.crashed_at.set(Some(last));
        Some(last)
    }

    /// How far the run has come.
    pub fn progress(&self) -> Progress {
        Progress {
            point: match self.is_resumed.get() {
                true => 0,
                false => self.points.borrow().len(),
            },
            told: self.seen.borrow().events.len(),
        }
    }

    /// Looks at what an act has done, which was sent at this time; the end of a run is one.
    pub fn look_after(&self, sent: Duration) {
        self.look(Cause::Act(sent));
        if self.promised.is_empty() || self.seen.borrow().is_outage() {
            return;
        }
        let mut judge = self.judge.borrow_mut();
        judge.ask_promises(self.promised, &self.cluster, sent, self.progress());
    }

    /// Comes to a point: what is to go wrong here.
    async fn come_to(
        &self,
        crossing: Crossing,
        path: &StepPath,
        node: Option<&NodeName>,
        words: &str,
    ) -> Arrival {
        self.confirm_checkpoint(path);
        self.steps.set(self.steps.get() + 1);
        self.look(Cause::Time);
        if crossing == Crossing::Act {
            self.written.set(self.written.get() + 1);
        }
        let number = match self.is_resumed.get() {
            true => 0,
            false => self.points.borrow().len() + 1,
        };
        if number > MOST_POINTS {
            return self.leave(Cut::Endless).await;
        }
        // Up to its last fault a run is like another one, whose points are known.
        let is_new = number == 0 || number > self.schedule.last();
        let is_told_apart = is_new && number > 0 && self.known.is_extended;
        let exact = match is_told_apart || (is_new && self.known.joins.is_some()) {
            true => self.position(crossing, path, node, words),
            false => 0,
        };
        let joins = self.known.joins.filter(|_| exact != 0);
        if let Some(at) = joins.and_then(|joins| joins.get(&exact)) {
            self.joined_at.set(Some(*at));
            return self.leave(Cut::MetBaseline).await;
        }
        if is_new && exact != 0 && self.is_known(exact) {
            return self.leave(Cut::AlreadyExplored).await;
        }
        let mut arrival = Arrival {
            number,
            faults: Vec::new(),
        };
        if number == 0 {
            return arrival;
        }
        let coarse = match is_told_apart {
            true => self.cluster.fingerprint(true),
            false => 0,
        };
        let point = Point {
            number,
            told: self.seen.borrow().events.len(),
            at: self.cluster.clock().now(),
            crossing,
            path: path.clone(),
            node: node.cloned(),
            words: self.cluster.masked(words.to_owned()),
            starts: (crossing == Crossing::Act)
                .then(|| self.started_service(words))
                .flatten(),
            coarse,
            exact,
            killed: match is_told_apart {
                true => self.hash_what_is_kept(coarse),
                false => 0,
            },
            idle: match is_told_apart || self.schedule.at(number).next().is_some() {
                true => find_idle(&self.cluster, node.map(NodeName::as_str).unwrap_or_default()),
                false => Vec::new(),
            },
            foreseen: Vec::new(),
        };
        let faults = self.schedule.at(number);
        arrival.faults = faults.filter(|fault| fault.fits(&point)).collect();
        self.points.borrow_mut().push(Arc::new(point));
        for fault in &arrival.faults {
            self.let_happen(*fault, node);
        }
        if arrival.faults.contains(&FaultKind::KilledBefore) {
            return self.leave(Cut::Killed).await;
        }
        arrival
    }

    /// Whether another run has come through this state to a good end; if not, this one does from now on.
    ///
    /// One that is only killed is held against the baseline run, and goes on.
    fn is_known(&self, exact: u64) -> bool {
        // What its report says of a failure is judged by more than what is remembered; and what else is
        // under way goes on by itself.
        let is_open = !self.is_resumed.get() && self.seen.borrow().has_failed();
        let is_alone = self.going.borrow().is_empty();
        let Some(good) = self
            .known
            .good
            .filter(|_| is_alone && !is_open && !self.is_only_killed())
        else {
            return false;
        };
        let mut hasher = FixedState::default().build_hasher();
        (exact, self.resumes.get(), &*self.by_hand.borrow()).hash(&mut hasher);
        (self.known.is_extended, self.only_blinks(), self.was_refused.get()).hash(&mut hasher);
        let since_crash = self.crashed_at.get().map(|at| self.now().saturating_sub(at));
        since_crash.map(|since| since.min(NOTICE)).hash(&mut hasher);
        if !self.is_resumed.get() {
            // What went wrong where is asked for when a run ends.
            self.hit.borrow().hash(&mut hasher);
        }
        self.judge.borrow_mut().write_state(&mut hasher, self.now());
        let state = hasher.finish();
        if good.read().expect("no worker fails").contains(&state) {
            return true;
        }
        self.passed.borrow_mut().push(state);
        false
    }

    /// All that a resume would find if the process were killed now, as a number.
    fn hash_what_is_kept(&self, coarse: u64) -> u64 {
        let mut hasher = FixedState::default().build_hasher();
        (coarse, self.written.get(), self.going.borrow().len()).hash(&mut hasher);
        self.seen.borrow().memory.hash(&mut hasher);
        hasher.finish()
    }

    /// What a probe would say if something went wrong elsewhere right before it.
    fn foresee(&self, arrival: &Arrival, request: &Request) -> Vec<Foreseen> {
        let is_told_apart = self.known.is_extended && arrival.number > self.schedule.last();
        match is_told_apart && request.purpose == Purpose::Probe {
            true => foresee(&self.cluster, request),
            false => Vec::new(),
        }
    }

    /// Ends the attempt: nobody hears of this point any more.
    async fn leave<T>(&self, cut: Cut) -> T {
        self.cut.set(Some(cut));
        std::future::pending().await
    }

    /// What is here and what the run remembers, as a number; only where no wait is under way.
    fn position(&self, crossing: Crossing, path: &StepPath, node: Option<&NodeName>, words: &str) -> u64 {
        if !is_steady(crossing, path) {
            return 0;
        }
        let mut hasher = FixedState::default().build_hasher();
        (path.as_str(), node, words, self.going.borrow().len()).hash(&mut hasher);
        self.cluster.fingerprint(false).hash(&mut hasher);
        self.seen.borrow().memory.hash(&mut hasher);
        hasher.finish()
    }

    /// Lets happen to the cluster what is no matter of the command.
    fn let_happen(&self, fault: FaultKind, node: Option<&NodeName>) {
        if !fault.is_elsewhere() {
            return;
        }
        let struck = strike(
            &self.cluster,
            fault,
            node.map(NodeName::as_str).unwrap_or_default(),
        );
        if fault != FaultKind::MasterMoves {
            self.hit.borrow_mut().extend(struck);
        }
        self.judge.borrow_mut().note_fault(&self.cluster);
        self.look(Cause::Fault);
    }

    async fn carry_out_with_faults(
        &self,
        request: &Request,
        arrival: &Arrival,
    ) -> Result<Outcome, TransportError> {
        let faults = &arrival.faults;
        let command_fault = faults.iter().find_map(|fault| fault.command_fault());
        let power = faults.iter().find(|fault| fault.is_of_power());
        let going = {
            let (cluster, request) = (self.cluster.clone(), request.clone());
            async move { cluster.carry_out(&request, command_fault).await }
                .boxed_local()
                .shared()
        };
        let sent = self.cluster.clock().now();
        if power.is_some() {
            // What other nodes do meanwhile comes after the fault, not before it.
            self.judge.borrow_mut().note_time_of_fault(sent);
        }
        let is_act = request.purpose == Purpose::Act;
        self.going
            .borrow_mut()
            .push((going.clone(), is_act.then_some(sent)));
        if is_act {
            self.looking.take();
        }
        if self.looking.borrow_mut().insert(request.path.clone()) {
            self.sleep_factor.set(1);
        }
        let replied = going.clone().await;
        self.going
            .borrow_mut()
            .retain(|(other, _)| !Shared::ptr_eq(other, &going));
        self.answered_at.set(Some(self.now()));
        if is_act {
            self.written.set(self.written.get() + 1);
            self.note_act(request, &replied, command_fault.is_some(), arrival.number);
        }
        if let (Some(fault), Some(node)) = (power, &request.node) {
            let node = node.to_string();
            self.hit.borrow_mut().insert(node.clone());
            if fault.comes_back() {
                let at = self.cluster.clock().now() + AWAY;
                self.cluster.inject_at(at, Fault::Power { node, on: true });
            }
        }
        if faults.contains(&FaultKind::Blinks)
            && let (Some(node), Some(service)) =
                (&request.node, self.started_service(request.command.as_str()))
        {
            let node = node.to_string();
            self.hit.borrow_mut().insert(node.clone());
            let at = self.cluster.clock().now() + BLINK;
            self.crashes.borrow_mut().push(at);
            self.cluster.inject_at(
                at,
                Fault::ServiceStops {
                    node,
                    service,
                    path: None,
                },
            );
        }
        if command_fault.is_some() || faults.contains(&FaultKind::Blinks) {
            self.judge.borrow_mut().note_fault(&self.cluster);
        }
        match (request.purpose, power) {
            (_, Some(_)) => self.look(Cause::Fault),
            (Purpose::Act, None) => self.look_after(sent),
            (Purpose::Probe, None) => {}
        }
        replied
    }

    /// The service that a command starts.
    fn started_service(&self, command: &str) -> Option<String> {
        let (service, action) = self.cluster.find_managed(command)?;
        matches!(action.as_str(), "start" | "restart").then_some(service)
    }

    fn note_act(
        &self,
        request: &Request,
        replied: &Result<Outcome, TransportError>,
        is_faulty: bool,
        point: usize,
    ) {
        let went_well = match replied {
            Ok(outcome) => outcome.status == 0,
            // It cut its own connection.
            Err(TransportError::Unknown { is_late, .. }) if !is_faulty => request.may_disconnect && !is_late,
            Err(_) => false,
        };
        if went_well {
            self.done
                .borrow_mut()
                .push((Arc::new(self.act_of(request)), point));
        }
    }

    fn act_of(&self, request: &Request) -> Act {
        let command = request.command.to_string();
        Act {
            path: request.path.clone(),
            node: request.node.clone(),
            service: self.cluster.find_managed(&command),
            is_repeatable: request.path.is_cleanup() && request.command.ends_soon && !request.command.is_own,
            // Questions and findings have it in this form.
            command: self.cluster.masked(command),
        }
    }

    /// Whether an act of which nobody knows was done; a person who looked there tells it.
    fn was_done(&self, question: &Question) -> bool {
        self.done.borrow().iter().any(|(act, _)| {
            question.path.is_in(&act.path)
                && act.node == question.node
                && question.text.contains(&format!("`{}`", act.command))
        })
    }
}

/// Whether all that the run is about to do hangs on what is remembered, and not on how long
/// something has been under way.
fn is_steady(crossing: Crossing, path: &StepPath) -> bool {
    let is_timed = |part: &str| {
        ["within ", "retry ", "wait "]
            .iter()
            .any(|word| part.starts_with(word))
    };
    crossing == Crossing::Act && !path.parts().any(is_timed)
}
