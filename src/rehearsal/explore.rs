//! The search: every fault at every point, then several of them together.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::hash::BuildHasher;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, RwLock};
use std::thread;
use std::time::Duration;

use foldhash::quality::FixedState;

use super::attempt::{Attempt, BaselineResult, Scene, Start, attempt};
use super::coverage::Coverage;
use super::elsewhere::is_same_at_next;
use super::fault_injector::Known;
use super::fault_plan::{Crossing, FaultKind, Planned, Point, Schedule};
use super::finding::Finding;
use super::invariant::{Broken, Progress};
use super::promise::Promise;
use super::shrink::shrink;
use super::story::tell_attempt;
use crate::diagnostic::Span;
use crate::transport::{Clock, SystemClock};

/// The stack of a worker: scripts nest, and a walk recurses into them.
const STACK: usize = 256 << 20;
/// How many faults a random schedule has at most.
const MOST_RANDOM_FAULTS: usize = 4;
/// How many schedules a worker takes from the queue at most.
const LARGEST_BATCH: usize = 256;
/// How many findings are looked into more closely.
const MOST_SHRUNK: usize = 200;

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

/// What a rehearsal has found.
#[derive(Debug, Clone)]
pub struct Rehearsal {
    /// Promises that the runbook breaks, in the order of the runbook.
    pub findings: Vec<Finding>,
    /// What was tried.
    pub coverage: Coverage,
}

/// What the workers share.
struct Search<'s> {
    scene: Scene<'s>,
    effort: &'s Effort,
    baseline_result: BaselineResult,
    baseline: Vec<Arc<Point>>,
    joins: HashMap<u64, usize>,
    good: RwLock<HashSet<u64>>,
    queue: Mutex<Vec<Schedule>>,
    /// How many schedules are in the queue or in hand.
    open: AtomicUsize,
    done: AtomicUsize,
    tried: Mutex<HashSet<(u64, FaultKind, usize)>>,
    progress: &'s Progressing<'s>,
    is_stopped: AtomicBool,
    clock: SystemClock,
}

/// Hears how far a rehearsal is.
pub type Progressing<'p> = dyn Fn(usize, usize) -> ControlFlow<()> + Sync + 'p;

/// What one worker has found.
#[derive(Default)]
struct Found {
    attempts: Vec<Attempt>,
    coverage: Coverage,
    states: HashSet<u64>,
}

/// Rehearses a plan: the baseline run, then each fault at each point, then as many together as told.
///
/// `progress` hears after each run how many are done, and how many are known to be to come. It may end the
/// rehearsal, which then tells what was found so far.
pub fn rehearse_plan(scene: Scene<'_>, effort: &Effort, progress: &Progressing<'_>) -> Rehearsal {
    let clock = SystemClock::new();
    let extended = Known {
        is_extended: true,
        ..Known::default()
    };
    let baseline = on_large_stack(|| attempt(scene, &scene.start(), &Schedule::default(), None, extended));
    let baseline = with_its_end(baseline);
    let mut coverage = Coverage::default();
    coverage.take(&baseline);
    coverage.points = baseline.points.len();
    coverage.never_held.clone_from(&baseline.never_held);
    if is_all(&baseline) {
        coverage.compare(scene.plan, scene.sources);
        let findings = tell_baseline(scene, baseline);
        return Rehearsal { findings, coverage };
    }
    let keys = baseline
        .points
        .iter()
        .map(|point| (point.exact, point.number))
        .filter(|(key, _)| *key != 0);
    let search = Search {
        scene,
        effort,
        baseline_result: BaselineResult {
            exit_code: baseline.exit_code.unwrap_or_default(),
            done: baseline.done.clone(),
        },
        joins: keys.collect(),
        good: RwLock::default(),
        queue: Mutex::default(),
        open: AtomicUsize::new(0),
        done: AtomicUsize::new(1),
        tried: Mutex::default(),
        progress,
        is_stopped: AtomicBool::new(false),
        clock,
        baseline: baseline.points.clone(),
    };
    search.extend(&baseline);
    let found = search.search();
    let mut states: HashSet<u64> = search.joins.keys().copied().collect();
    let mut attempts: Vec<Attempt> = Vec::new();
    attempts.extend(Some(baseline).filter(|baseline| baseline.broken.is_some()));
    for worker in found {
        coverage.add(worker.coverage);
        states.extend(worker.states);
        attempts.extend(worker.attempts);
    }
    coverage.states = states.len();
    coverage.compare(scene.plan, scene.sources);
    let findings = on_large_stack(|| search.sum_up(attempts));
    Rehearsal { findings, coverage }
}

/// What came of one schedule.
#[derive(Debug)]
pub struct Replay {
    /// What it breaks.
    pub findings: Vec<Finding>,
    /// What was gone through.
    pub coverage: Coverage,
    /// What cannot go wrong at the point where it is to, and what is done at that point.
    pub misfit: Option<(Planned, String)>,
}

/// Carries out one schedule and tells what it breaks, if anything.
pub fn replay_schedule(scene: Scene<'_>, schedule: &Schedule) -> Replay {
    on_large_stack(|| {
        let start = scene.start();
        let known = Known::default();
        let baseline = with_its_end(attempt(scene, &start, &Schedule::default(), None, known));
        let mut coverage = Coverage::default();
        coverage.never_held.clone_from(&baseline.never_held);
        let baseline_result = BaselineResult {
            exit_code: baseline.exit_code.unwrap_or_default(),
            done: baseline.done.clone(),
        };
        let tried = match schedule.0.is_empty() {
            true => baseline,
            false => attempt(scene, &start, schedule, Some(&baseline_result), known),
        };
        coverage.take(&tried);
        coverage.points = tried.points.len();
        coverage.compare(scene.plan, scene.sources);
        let misfit = schedule.find_misfit(&tried.points);
        Replay {
            findings: match (&tried.broken, schedule.0.is_empty()) {
                (None, _) => Vec::new(),
                (Some(_), true) => tell_baseline(scene, tried),
                (Some(_), false) => vec![tell_attempt(scene, &tried, 0)],
            },
            coverage,
            misfit,
        }
    })
}

/// An baseline run that does not end well is a finding of its own.
fn with_its_end(mut baseline: Attempt) -> Attempt {
    if baseline.broken.is_none() && baseline.exit_code != Some(0) {
        baseline.broken = Some(fails_unbroken(&baseline));
    }
    baseline
}

/// Whether the search ends with the baseline run, because that breaks a promise on its way, or fails.
///
/// That all is not well after its end does not keep anything else from being tried.
fn is_all(baseline: &Attempt) -> bool {
    let is_done = baseline.exit_code == Some(0);
    let mut broken = baseline.broken.iter();
    broken.any(|broken| !is_done || broken.promise != Promise::Ending)
}

/// What the baseline run breaks; what it leaves is one thing, and that it fails another.
fn tell_baseline(scene: Scene<'_>, mut baseline: Attempt) -> Vec<Finding> {
    let mut findings = vec![tell_attempt(scene, &baseline, 0)];
    if findings[0].promise == Promise::Ending && baseline.exit_code != Some(0) {
        baseline.broken = Some(fails_unbroken(&baseline));
        findings.push(tell_attempt(scene, &baseline, 0));
    }
    findings
}

fn fails_unbroken(baseline: &Attempt) -> Broken {
    let mut points = baseline.points.iter();
    Broken {
        promise: match points.any(|point| matches!(point.crossing, Crossing::Act | Crossing::Work)) {
            true => Promise::Unbroken,
            false => Promise::Refused,
        },
        progress: Progress {
            point: baseline.points.len(),
            told: baseline.events.len(),
        },
        why: match baseline.recovers_later {
            true => format!(
                "{}; the cluster recovers within an hour, so the wait's time limit is too short",
                super::story::describe_ending(&baseline.events)
            ),
            false => super::story::describe_ending(&baseline.events),
        },
        cluster: baseline.cluster.clone().expect("this run has no faults"),
    }
}

impl Search<'_> {
    fn search(&self) -> Vec<Found> {
        thread::scope(|scope| {
            let workers: Vec<_> = (0..self.effort.workers.max(1))
                .map(|worker| {
                    thread::Builder::new()
                        .stack_size(STACK)
                        .spawn_scoped(scope, move || self.work(worker))
                        .expect("the system starts a thread")
                })
                .collect();
            let found = workers.into_iter().map(|worker| worker.join());
            found
                .map(|found| found.expect("a worker catches what goes wrong in a run"))
                .collect()
        })
    }

    fn work(&self, worker: usize) -> Found {
        let mut found = Found::default();
        let start = self.scene.start_with_baseline();
        let mut batch = Vec::new();
        while self.open.load(Ordering::Acquire) > 0 && !self.is_stopped() {
            if batch.is_empty() {
                batch = self.next_batch();
            }
            let Some(schedule) = batch.pop() else {
                // Another worker has some in hand, and may find more to do.
                thread::yield_now();
                continue;
            };
            self.try_schedule(&start, &schedule, &mut found);
            self.open.fetch_sub(1, Ordering::AcqRel);
        }
        if let Some(time) = self.effort.time {
            let end = self.clock.now() + time;
            let mut random = fastrand::Rng::with_seed(self.effort.seed.wrapping_add(worker as u64));
            while self.clock.now() < end && !self.is_stopped() {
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
        let share = queue.len().div_ceil(4 * self.effort.workers.max(1));
        let rest = queue.len() - share.min(LARGEST_BATCH);
        queue.split_off(rest)
    }

    fn try_schedule(&self, start: &Start, schedule: &Schedule, found: &mut Found) {
        let known = Known {
            joins: Some(&self.joins),
            is_extended: schedule.0.len() < self.effort.faults,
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
        let done = self.done.fetch_add(1, Ordering::Relaxed) + 1;
        if (self.progress)(done, done + self.open.load(Ordering::Relaxed)).is_break() {
            self.is_stopped.store(true, Ordering::Relaxed);
        }
    }

    fn is_stopped(&self) -> bool {
        self.is_stopped.load(Ordering::Relaxed)
    }

    /// Puts into the queue what can go wrong after what has.
    fn extend(&self, tried: &Attempt) {
        let left = self.effort.faults.saturating_sub(tried.schedule.0.len());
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
            for fault in point.faults() {
                let is_same = fault.is_elsewhere() && is_same_at_next(point, next, fault);
                if !is_same && known.insert((key_of(point, fault), fault, left)) {
                    let point = point.number;
                    more.push(tried.schedule.with(Planned { point, fault }));
                }
            }
        }
        drop(known);
        self.open.fetch_add(more.len(), Ordering::AcqRel);
        more.reverse();
        self.queue.lock().expect("no worker fails").extend(more);
    }

    /// Some faults by chance, which fit the baseline run.
    fn draw(&self, random: &mut fastrand::Rng) -> Schedule {
        let mut all = Vec::new();
        for _ in 0..random.usize(2..=MOST_RANDOM_FAULTS) {
            let Some(point) = random.choice(&self.baseline) else {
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

    /// One finding for each promise at each place, with its shortest schedule.
    fn sum_up(&self, mut attempts: Vec<Attempt>) -> Vec<Finding> {
        attempts.sort_by(|left, right| {
            (left.schedule.0.len(), &left.schedule).cmp(&(right.schedule.0.len(), &right.schedule))
        });
        let mut grouped: BTreeMap<(Span, Promise), (Attempt, usize)> = BTreeMap::new();
        let start = self.scene.start();
        for (index, attempt) in attempts.into_iter().enumerate() {
            let attempt = match index < MOST_SHRUNK {
                true => shrink(self.scene, &start, &self.baseline_result, attempt),
                false => attempt,
            };
            let finding = tell_attempt(self.scene, &attempt, 0);
            grouped
                .entry((finding.at, finding.promise))
                .and_modify(|(_, others)| *others += 1)
                .or_insert((attempt, 0));
        }
        let found = grouped.into_values();
        found
            .map(|(attempt, others)| tell_attempt(self.scene, &attempt, others))
            .collect()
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

fn on_large_stack<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    thread::scope(|scope| {
        let worker = thread::Builder::new().stack_size(STACK).spawn_scoped(scope, work);
        let worker = worker.expect("the system starts a thread");
        worker.join().expect("what goes wrong in a run is caught")
    })
}
