//! One run of a schedule, from its beginning to its end, and the resume after it.

use std::cell::RefCell;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use foldhash::HashMap;

use super::baseline_run::BaselineRun;
use super::ending::{broken_promise, judge_done, judge_ending, judge_habits, would_recover};
use super::fault_injector::{Act, Cut, Done, FaultInjector, Known};
use super::fault_plan::{Point, Schedule};
use super::invariant::{Broken, Cause};
use super::promise::Promise;
use super::scene::{Scene, Start};
use super::seen::{Listener, Seen};
use crate::check::conventions::{Hook, HookSet};
use crate::journal::{Entry, Event, JournalStore, MemoryPages, Resumption};
use crate::run::{Ending, JournalOptions, RunEnvironment, RunOutcome, StepCache, run_journaled_in};
use crate::simulator::{Inspection, PassedOver};
use crate::transport::{Clock, Io, StepPath};

/// How long it takes until somebody resumes a run.
const PAUSE: Duration = Duration::from_secs(3600);
/// How often a run is taken up again before that is called endless.
const MOST_RESUMES: usize = 4;

impl Scene<'_> {
    /// What the attempts of a worker begin with, and what they share of the baseline run.
    pub(super) fn start_with_baseline(self) -> Start {
        let mut start = self.start();
        start.evaluation_cache = Some(Rc::default());
        start.baseline = run_baseline(self, &start);
        start
    }
}

/// Runs the runbook without a fault; none if that does not finish.
fn run_baseline(scene: Scene<'_>, start: &Start) -> Option<BaselineRun> {
    let listener = Listener::default();
    let schedule = Schedule::default();
    let (pages, noted) = (RefCell::<MemoryPages>::default(), RefCell::default());
    let mut injector = FaultInjector::new(
        start.cluster.fork(),
        &schedule,
        &start.promised,
        Known::default(),
        &listener.0,
    );
    injector.noted = Some((&pages, &noted));
    let step_cache = Rc::new(StepCache::default());
    let AttemptEnd::Ended(_) = walk((scene, start), None, &injector, &pages, listener.clone()) else {
        return None;
    };
    let checkpoints = noted.take();
    injector.noted = None;
    let course = injector.course();
    // A replay of the whole journal fills the step cache.
    let whole = RefCell::new(pages.borrow().checkpoint_at(&StepPath::default()));
    walk((scene, start), Some(&step_cache), &injector, &whole, listener);
    Some(BaselineRun::new(checkpoints, course, step_cache))
}

/// What came of one run.
#[derive(Debug)]
pub(super) struct Attempt {
    pub schedule: Schedule,
    pub points: Vec<Arc<Point>>,
    /// How many commands, probes and questions, with those of its resumes.
    pub steps: usize,
    pub events: Vec<Arc<Event>>,
    pub broken: Option<Broken>,
    /// The exit code of the run, unless it was cut.
    pub exit_code: Option<u8>,
    /// Whether it came to where all that can come is known.
    pub is_joined: bool,
    pub passed_over: PassedOver,
    /// Promises of the runbook that have not held at any time.
    pub never_held: Vec<String>,
    pub done: Vec<Done>,
    /// The cluster at the end of a run without faults.
    pub cluster: Option<Inspection>,
    /// Whether it waited in vain for a cluster that is well an hour later.
    pub recovers_later: bool,
}

/// How the baseline run ended, which a resume of one that was killed has to come to as well.
#[derive(Debug, Clone)]
pub(super) struct BaselineResult {
    pub exit_code: u8,
    pub done: Vec<Done>,
}

impl BaselineResult {
    pub fn of(baseline: &Attempt) -> BaselineResult {
        BaselineResult {
            exit_code: baseline.exit_code.unwrap_or_default(),
            done: baseline.done.clone(),
        }
    }

    /// An act that was done more often than in the baseline run before its point `joined_at`.
    fn find_repeated<'d>(&self, done: &'d [Done], joined_at: usize) -> Option<&'d Act> {
        let mut allowed: HashMap<_, isize> = HashMap::default();
        for (act, point) in &self.done {
            // A `retry` asks for its repetitions. A start is only sent to a service that is down at that moment.
            let is_start = act.service.as_ref().is_some_and(|(_, action)| action == "start");
            if *point < joined_at || !(act.path.is_retried() || is_start) {
                *allowed.entry(act.identity()).or_default() += isize::from(*point < joined_at);
            }
        }
        let acts = done.iter().map(|(act, _)| &**act);
        acts.filter(|act| !act.is_repeatable && !crate::transport::StepPath::is_repair(act.path.as_str()))
            .find(|act| {
                let left = allowed.entry(act.identity()).or_insert(1);
                *left -= 1;
                *left < 0
            })
    }
}

/// Carries out one schedule.
pub(super) fn attempt(
    scene: Scene<'_>,
    start: &Start,
    schedule: &Schedule,
    baseline_result: Option<&BaselineResult>,
    known: Known<'_>,
) -> Attempt {
    let listener = Listener::default();
    let seen = Rc::clone(&listener.0);
    let (injector, pages) = set_out(start, schedule, known, &seen);
    let pages = RefCell::new(pages);
    let mut broken = None;
    let step_cache = start.step_cache();
    let first = walk((scene, start), step_cache, &injector, &pages, listener.clone());
    let mut exit_code = None;
    match &first {
        AttemptEnd::Ended(ending) => exit_code = Some(ending.exit_code),
        AttemptEnd::Cut(Cut::MetBaseline | Cut::AlreadyExplored | Cut::Killed) => {}
        other => broken = Some(broken_promise(&injector, Promise::End, other.describe())),
    }
    injector.look(Cause::Time);
    if let AttemptEnd::Ended(_) = first {
        injector.look_after(injector.now());
    }
    let is_joined = matches!(first, AttemptEnd::Cut(Cut::MetBaseline | Cut::AlreadyExplored));
    let judged = injector.judge.borrow().broken.clone();
    broken = broken.or(judged);
    if let (None, AttemptEnd::Ended(ending)) = (&broken, &first) {
        let events = &seen.borrow().events;
        broken = judge_ending(ending, events, start, &injector)
            .or_else(|| judge_habits(ending, events, start.usual(scene.plan), &injector));
    }
    let recovers_later = matches!(first, AttemptEnd::Ended(_))
        && injector.is_faultless()
        && would_recover(&seen.borrow().events, &injector);
    let is_over = is_joined || exit_code == Some(0);
    if let (None, false, Some(baseline_result)) = (&broken, is_over, baseline_result) {
        injector.let_finish();
        broken = resume((scene, start), &injector, &pages, &listener, baseline_result);
    }

    if let (None, Some(good)) = (&broken, known.good) {
        let passed = injector.passed.take();
        good.write().expect("no worker fails").extend(passed);
    }
    let cluster = schedule.0.is_empty().then(|| injector.cluster.inspect());
    let judge = injector.judge.borrow();
    let never_held = judge.never_held(&start.promised);
    let events = std::mem::take(&mut seen.borrow_mut().events);
    let points = injector.points.take();
    Attempt {
        schedule: schedule.as_it_came(&points),
        points,
        steps: injector.steps.get(),
        events,
        broken,
        exit_code,
        is_joined,
        never_held: never_held.map(ToOwned::to_owned).collect(),
        passed_over: injector.cluster.passed_over(),
        done: injector.done.take(),
        cluster,
        recovers_later,
    }
}

/// Starts from the last checkpoint of the baseline run before the first fault, or else from the beginning.
fn set_out<'s>(
    start: &'s Start,
    schedule: &'s Schedule,
    known: Known<'s>,
    seen: &Rc<RefCell<Seen>>,
) -> (FaultInjector<'s>, MemoryPages) {
    let injector = |cluster| FaultInjector::new(cluster, schedule, &start.promised, known, seen);
    let baseline = start.baseline.as_ref();
    match baseline.and_then(|baseline| Some((baseline, baseline.last_before(schedule.first())?))) {
        Some((baseline, checkpoint)) => {
            let injector = injector(checkpoint.cluster());
            injector.begin_at(checkpoint, &baseline.course);
            (injector, checkpoint.journal.clone())
        }
        None => (injector(start.cluster.fork()), MemoryPages::default()),
    }
}

/// How a walk ended.
#[derive(Debug)]
pub(super) enum AttemptEnd {
    Ended(Ending),
    ResumeBlocked(RunOutcome),
    Cut(Cut),
    WaitsForNothing,
    Failed(String),
}

impl AttemptEnd {
    fn describe(&self) -> String {
        match self {
            AttemptEnd::Ended(ending) => format!("it ended with {}", ending.exit_code),
            AttemptEnd::ResumeBlocked(RunOutcome::StillUnknown(acts)) => {
                let acts: Vec<&str> = acts.iter().map(|act| act.request.as_str()).collect();
                format!("it is unknown whether these steps completed: {}", acts.join("; "))
            }
            AttemptEnd::ResumeBlocked(RunOutcome::Diverged(acts)) => {
                format!(
                    "the resumed run takes a different path, which omits steps that were already done: {}",
                    acts.join("; ")
                )
            }
            AttemptEnd::ResumeBlocked(RunOutcome::Ended(_)) => String::new(),
            AttemptEnd::Cut(Cut::Endless) => "it never ends".to_owned(),
            AttemptEnd::Cut(_) => "it was cut short".to_owned(),
            AttemptEnd::WaitsForNothing => "the run waits for something that can never happen".to_owned(),
            AttemptEnd::Failed(why) => format!("quorate itself failed: {why}"),
        }
    }
}

/// Carries the runbook out, or takes it up again.
pub(super) fn walk(
    (scene, start): (Scene<'_>, &Start),
    step_cache: Option<&Rc<StepCache>>,
    injector: &FaultInjector<'_>,
    pages: &RefCell<MemoryPages>,
    mut listener: Listener,
) -> AttemptEnd {
    let io = Io {
        transport: injector,
        clock: injector,
        person: injector,
    };
    let journal_options = JournalOptions {
        journal: pages,
        sources: scene.sources,
        may_pass_over: false,
        overridden: &[],
        watch: None,
    };
    let options = scene.options(start, step_cache);
    let environment = RunEnvironment::default();
    injector.cluster.serve(&environment.simulation);
    let going = async {
        let mut walk = pin!(run_journaled_in(
            scene.plan,
            io,
            (&options, &environment),
            journal_options,
            &mut listener
        ));
        poll_fn(|context| {
            let polled = walk.as_mut().poll(context);
            match (injector.cut.get(), polled) {
                (Some(cut), _) => Poll::Ready(AttemptEnd::Cut(cut)),
                (None, Poll::Pending) => Poll::Pending,
                (None, Poll::Ready(Ok(RunOutcome::Ended(ending)))) => Poll::Ready(AttemptEnd::Ended(ending)),
                (None, Poll::Ready(Ok(went))) => Poll::Ready(AttemptEnd::ResumeBlocked(went)),
                (None, Poll::Ready(Err(error))) => Poll::Ready(AttemptEnd::Failed(error.to_string())),
            }
        })
        .await
    };
    match catch_unwind(AssertUnwindSafe(|| injector.cluster.try_block_on(going))) {
        Ok(Ok(walked)) => walked,
        Ok(Err(_)) => AttemptEnd::WaitsForNothing,
        Err(panic) => {
            let why = panic.downcast_ref::<String>().cloned();
            let why = why.or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string));
            AttemptEnd::Failed(why.unwrap_or_default())
        }
    }
}

/// Takes the run up again once what went wrong is repaired, as far as that goes.
fn resume(
    scene: (Scene<'_>, &Start),
    injector: &FaultInjector<'_>,
    pages: &RefCell<MemoryPages>,
    listener: &Listener,
    baseline_result: &BaselineResult,
) -> Option<Broken> {
    let wrong = |why: String| Some(broken_promise(injector, Promise::Resume, why));
    // `quorate resume` refuses a run that has been rolled back.
    let cleanups = pages.borrow().last_cleanups();
    let is_rolled_back = cleanups.iter().any(|it| it.keyword() != "finally");
    injector.heal(PAUSE);
    let mut walked = None;
    for _ in 0..MOST_RESUMES {
        listener.0.borrow_mut().begin_anew();
        injector.resumes.set(injector.resumes.get() + 1);
        pages.borrow_mut().push(Entry::Resumed(Resumption::default()));
        if !scene.0.plan.inventory.installation.services.is_empty() {
            // A host that `back` has returned must leave again.
            pages
                .borrow_mut()
                .begin_anew(|path| HookSet::of_path(path.parts()).any(Hook::only_silences_or_drains));
        }
        let last = walk(scene, scene.1.step_cache(), injector, pages, listener.clone());
        let is_open = match &last {
            AttemptEnd::ResumeBlocked(RunOutcome::Diverged(_)) if is_rolled_back => return None,
            // The cause of a cleanup is gone, so its block starts over, as in a real resume.
            AttemptEnd::ResumeBlocked(RunOutcome::Diverged(_)) => {
                let mut pages = pages.borrow_mut();
                cleanups.iter().for_each(|it| pages.forget(it));
                pages.begin_anew(|_| true) || !cleanups.is_empty()
            }
            other => matches!(other, AttemptEnd::ResumeBlocked(RunOutcome::StillUnknown(_))),
        };
        walked = Some(last);
        if !is_open {
            break;
        }
    }
    injector.look(Cause::Time);
    if let Some(AttemptEnd::Ended(_)) = walked {
        injector.look_after(injector.now());
    }
    if let Some(broken) = injector.judge.borrow().broken.clone() {
        return Some(broken);
    }
    if let Some(AttemptEnd::Ended(ending)) = &walked
        && let Some(broken) = judge_done(ending, &listener.0.borrow().events, scene.1, injector)
    {
        return Some(broken);
    }
    let done = injector.done.borrow();
    let twice = || {
        let joined_at = injector.joined_at.get().unwrap_or(usize::MAX);
        let act = baseline_result.find_repeated(&done, joined_at)?;
        wrong(format!("`{}` is done twice", act.command))
    };
    match walked? {
        AttemptEnd::Cut(Cut::MetBaseline) if injector.is_only_killed() => twice(),
        AttemptEnd::Cut(Cut::MetBaseline | Cut::AlreadyExplored) => None,
        // What it printed is lost, so that there is no way on but to do it again.
        AttemptEnd::ResumeBlocked(RunOutcome::StillUnknown(acts))
            if acts.iter().all(|act| act.is_output_lost) =>
        {
            None
        }
        AttemptEnd::Ended(ending) => {
            if injector.is_only_killed() {
                if ending.exit_code != baseline_result.exit_code {
                    return wrong(describe_end(&ending, baseline_result.exit_code));
                }
                return twice();
            }
            None
        }
        other => wrong(other.describe()),
    }
}

fn describe_end(ending: &Ending, expected: u8) -> String {
    let why = ending
        .failure
        .as_ref()
        .map_or("", |failure| failure.message.as_str());
    format!(
        "the resumed run ends with exit code {} instead of {expected}: {why}",
        ending.exit_code
    )
}
