//! The search: every fault at every point, then several of them together.

use std::collections::{HashMap, HashSet};
use std::hash::BuildHasher;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, RwLock};
use std::thread;
use std::time::Duration;

use foldhash::quality::FixedState;

use super::attempt::{Attempt, BaselineResult, attempt};
use super::coverage::Coverage;
use super::elsewhere::is_same_at_next;
use super::fault_injector::Known;
use super::fault_plan::{FaultKind, Planned, Point, Schedule};
use super::focus::Focus;
use super::scene::{Scene, Start};
use crate::transport::{Clock, SystemClock};

/// The stack of a worker: scripts nest, and a walk recurses into them.
const STACK: usize = 256 << 20;
/// How many faults a random schedule has at most.
const MOST_RANDOM_FAULTS: usize = 4;
/// How many schedules a worker takes from the queue at most.
const LARGEST_BATCH: usize = 256;

/// How much is tried.
#[derive(Debug, Clone)]
pub struct Effort {
    /// How many faults together are tried without a gap.
    pub faults: usize,
    /// Where the random schedules begin.
    pub seed: u64,
    /// How long random schedules are tried after that.
    pub time: Option<Duration>,
    /// How many workers.
    pub workers: usize,
}

/// Hears how far a rehearsal is.
pub type Progressing<'p> = dyn Fn(usize, usize) -> ControlFlow<()> + Sync + 'p;

/// How far all searches of a rehearsal are.
pub(super) struct Tally<'t> {
    pub effort: &'t Effort,
    progress: &'t Progressing<'t>,
    done: AtomicUsize,
    /// How many runs are done or queued.
    known: AtomicUsize,
    is_stopped: AtomicBool,
}

impl<'t> Tally<'t> {
    /// The run without faults is done.
    pub fn new(effort: &'t Effort, progress: &'t Progressing<'t>) -> Tally<'t> {
        Tally {
            effort,
            progress,
            done: AtomicUsize::new(1),
            known: AtomicUsize::new(1),
            is_stopped: AtomicBool::new(false),
        }
    }

    fn count_run(&self) {
        let done = self.done.fetch_add(1, Ordering::Relaxed) + 1;
        if (self.progress)(done, done.max(self.known.load(Ordering::Relaxed))).is_break() {
            self.is_stopped.store(true, Ordering::Relaxed);
        }
    }

    pub fn is_stopped(&self) -> bool {
        self.is_stopped.load(Ordering::Relaxed)
    }
}

/// What the workers share.
pub(super) struct Search<'s> {
    pub scene: Scene<'s>,
    pub baseline: Attempt,
    focus: Option<&'s Focus>,
    tally: &'s Tally<'s>,
    baseline_result: BaselineResult,
    joins: HashMap<u64, usize>,
    good: RwLock<HashSet<u64>>,
    queue: Mutex<Vec<Schedule>>,
    /// How many schedules are queued or running.
    open: AtomicUsize,
    tried: Mutex<HashSet<(u64, FaultKind, usize)>>,
}

/// What one worker has found.
#[derive(Default)]
struct Found {
    attempts: Vec<Attempt>,
    coverage: Coverage,
    states: HashSet<u64>,
}

impl<'s> Search<'s> {
    pub fn new(scene: Scene<'s>, focus: Option<&'s Focus>, tally: &'s Tally<'s>) -> Search<'s> {
        let extended = Known {
            is_extended: true,
            ..Known::default()
        };
        let baseline = attempt(scene, &scene.start(), &Schedule::default(), None, extended);
        let keys = baseline.points.iter().map(|point| (point.exact, point.number));
        Search {
            scene,
            focus,
            tally,
            baseline_result: BaselineResult::of(&baseline),
            joins: keys.filter(|(key, _)| *key != 0).collect(),
            baseline,
            good: RwLock::default(),
            queue: Mutex::default(),
            open: AtomicUsize::new(0),
            tried: Mutex::default(),
        }
    }

    pub fn queue_single_faults(&self) {
        self.extend(&self.baseline);
    }

    /// Tries what is in the queue, and then random schedules for a time. Returns the runs that break a promise.
    pub fn run(&self, time: Option<Duration>, coverage: &mut Coverage) -> Vec<Attempt> {
        let mut states: HashSet<u64> = self.joins.keys().copied().collect();
        let mut attempts = Vec::new();
        for worker in self.start_workers(time) {
            coverage.add(worker.coverage);
            states.extend(worker.states);
            attempts.extend(worker.attempts);
        }
        coverage.states += states.len();
        attempts
    }

    fn start_workers(&self, time: Option<Duration>) -> Vec<Found> {
        thread::scope(|scope| {
            let workers: Vec<_> = (0..self.tally.effort.workers.max(1))
                .map(|worker| {
                    thread::Builder::new()
                        .stack_size(STACK)
                        .spawn_scoped(scope, move || self.work(worker, time))
                        .expect("the system starts a thread")
                })
                .collect();
            let found = workers.into_iter().map(|worker| worker.join());
            found
                .map(|found| found.expect("a worker catches what goes wrong in a run"))
                .collect()
        })
    }

    fn work(&self, worker: usize, time: Option<Duration>) -> Found {
        let mut found = Found::default();
        let start = self.scene.start_with_baseline();
        let mut batch = Vec::new();
        while self.open.load(Ordering::Acquire) > 0 && !self.tally.is_stopped() {
            if batch.is_empty() {
                batch = self.next_batch();
            }
            let Some(schedule) = batch.pop() else {
                // Another worker is still busy, and may queue more schedules.
                thread::yield_now();
                continue;
            };
            self.try_schedule(&start, &schedule, &mut found);
            self.open.fetch_sub(1, Ordering::AcqRel);
        }
        if let Some(time) = time {
            let clock = SystemClock::new();
            let end = clock.now() + time;
            let mut random = fastrand::Rng::with_seed(self.tally.effort.seed.wrapping_add(worker as u64));
            while clock.now() < end && !self.tally.is_stopped() {
                let schedule = self.draw(&mut random);
                self.try_schedule(&start, &schedule, &mut found);
            }
        }
        found
    }

    /// The next schedules, the first one last. Neighbours lead to the same states, so one worker with its caches
    /// takes them together. Batches shrink towards the end, so that all workers finish at the same time.
    fn next_batch(&self) -> Vec<Schedule> {
        let mut queue = self.queue.lock().expect("no worker fails");
        let share = queue.len().div_ceil(4 * self.tally.effort.workers.max(1));
        let rest = queue.len() - share.min(LARGEST_BATCH);
        queue.split_off(rest)
    }

    fn try_schedule(&self, start: &Start, schedule: &Schedule, found: &mut Found) {
        let known = Known {
            joins: Some(&self.joins),
            is_extended: schedule.0.len() < self.tally.effort.faults,
            good: Some(&self.good),
        };
        let tried = attempt(self.scene, start, schedule, Some(&self.baseline_result), known);
        found.coverage.take(&tried);
        let keys = tried
            .points
            .iter()
            .skip(schedule.last())
            .map(|point| point.exact)
            .filter(|key| *key != 0);
        found.states.extend(keys);
        if tried.broken.is_some() {
            found.attempts.push(tried);
        } else {
            self.extend(&tried);
        }
        self.tally.count_run();
    }

    /// Puts into the queue what can go wrong after what has.
    fn extend(&self, tried: &Attempt) {
        let left = self.tally.effort.faults.saturating_sub(tried.schedule.0.len());
        if left == 0 {
            return;
        }
        let mut more = Vec::new();
        let mut known = self.tried.lock().expect("no worker fails");
        for (index, point) in tried.points.iter().enumerate() {
            if point.number <= tried.schedule.last() {
                continue;
            }
            let next = tried.points.get(index + 1).map(Arc::as_ref);
            // A further fault may strike anywhere.
            let focus = self.focus.filter(|_| tried.schedule.0.is_empty());
            for fault in point
                .faults()
                .filter(|fault| focus.is_none_or(|it| it.wants(point, *fault)))
            {
                let is_same = fault.is_elsewhere() && is_same_at_next(point, next, fault);
                if !is_same && known.insert((key_of(point, fault), fault, left)) {
                    let point = point.number;
                    more.push(tried.schedule.with(Planned { point, fault }));
                }
            }
        }
        drop(known);
        self.open.fetch_add(more.len(), Ordering::AcqRel);
        self.tally.known.fetch_add(more.len(), Ordering::Relaxed);
        more.reverse();
        self.queue.lock().expect("no worker fails").extend(more);
    }

    /// Some faults by chance, which fit the baseline run.
    fn draw(&self, random: &mut fastrand::Rng) -> Schedule {
        let mut all = Vec::new();
        for _ in 0..random.usize(2..=MOST_RANDOM_FAULTS) {
            let Some(point) = random.choice(&self.baseline.points) else {
                break;
            };
            let fitting: Vec<FaultKind> = point.faults().collect();
            if let Some(fault) = random.choice(fitting) {
                all.push(Planned {
                    point: point.number,
                    fault,
                });
            }
        }
        all.sort();
        all.dedup_by_key(|planned| planned.point);
        Schedule(all)
    }
}

/// What tells apart what comes of a mishap at a point.
fn key_of(point: &Point, fault: FaultKind) -> u64 {
    match (fault, point.exact) {
        (FaultKind::KilledBefore, _) => point.killed,
        (_, 0) => rough_key(point),
        (_, exact) => exact,
    }
}

/// A state at a point where something has been under way for some time.
fn rough_key(point: &Point) -> u64 {
    FixedState::default().hash_one((point.path.as_str(), &point.node, &point.words, point.coarse))
}

pub(super) fn on_large_stack<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    thread::scope(|scope| {
        let worker = thread::Builder::new().stack_size(STACK).spawn_scoped(scope, work);
        let worker = worker.expect("the system starts a thread");
        worker.join().expect("what goes wrong in a run is caught")
    })
}
