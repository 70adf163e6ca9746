//! A rehearsal: the run without faults, the searches, and their findings.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::attempt::{Attempt, BaselineResult, attempt};
use super::coverage::Coverage;
use super::fault_injector::Known;
use super::fault_plan::{Crossing, Planned, Point, Schedule};
use super::finding::Finding;
use super::focus::{Focus, divide};
use super::invariant::{Broken, Progress};
use super::promise::Promise;
use super::scene::{Scene, Start};
use super::search::{Effort, Progressing, Search, Tally, on_large_stack};
use super::shrink::shrink;
use super::story::tell_attempt;
use crate::diagnostic::Span;

/// How many findings are looked into more closely.
const MOST_SHRUNK: usize = 200;
/// How many runs with the same finding are repeated on all hosts, until one has it there.
const MOST_REPEATED: usize = 12;

/// What a rehearsal has found.
#[derive(Debug, Clone)]
pub struct Rehearsal {
    /// Promises that the runbook breaks, in the order of the runbook.
    pub findings: Vec<Finding>,
    /// What was tried.
    pub coverage: Coverage,
}

/// Rehearses a plan: the baseline run, then each fault at each point, then as many together as told.
///
/// `progress` hears after each run how many are done, and how many are known to be to come. It may end the
/// rehearsal, which then tells what was found so far.
pub fn rehearse_plan(scene: Scene<'_>, effort: &Effort, progress: &Progressing<'_>) -> Rehearsal {
    on_large_stack(|| {
        let start = scene.start();
        let baseline = with_its_end(attempt(
            scene,
            &start,
            &Schedule::default(),
            None,
            Known::default(),
        ));
        let mut coverage = Coverage::default();
        coverage.take(&baseline);
        coverage.points = baseline.points.len();
        coverage.never_held.clone_from(&baseline.never_held);
        let findings = match is_all(&baseline) {
            true => tell_baseline(scene, baseline),
            false => {
                let parts = divide(scene, &start.cluster, &baseline);
                let tally = Tally::new(effort, progress);
                let attempts = search_all(scene, &baseline, &parts, &tally, &mut coverage);
                sum_up(scene, baseline, attempts)
            }
        };
        coverage.compare(scene.plan, scene.sources);
        Rehearsal { findings, coverage }
    })
}

/// The runs on all hosts that break a promise.
fn search_all(
    scene: Scene<'_>,
    baseline: &Attempt,
    parts: &[Focus],
    tally: &Tally<'_>,
    coverage: &mut Coverage,
) -> Vec<Attempt> {
    let all = Focus::of_all(parts);
    let focus = (!parts.is_empty()).then_some(&all);
    coverage.faulted_hosts = focus.map(Focus::hosts);
    let found = focus.and_then(|_| search_parts(scene, baseline, parts, tally, coverage));
    if found.is_some() && tally.effort.time.is_none() {
        return found.unwrap_or_default();
    }
    let search = Search::new(scene, focus, tally);
    if found.is_none() {
        search.queue_single_faults();
    }
    let mut attempts = search.run(tally.effort.time, coverage);
    attempts.extend(found.into_iter().flatten());
    attempts
}

/// The same, found in runs on fewer hosts; `None` if those do not stand for the whole run.
fn search_parts(
    scene: Scene<'_>,
    baseline: &Attempt,
    parts: &[Focus],
    tally: &Tally<'_>,
    coverage: &mut Coverage,
) -> Option<Vec<Attempt>> {
    let limit_plan = |part: &Focus| {
        let mut plan = scene.plan.clone();
        plan.set_limit(&part.limit, scene.plan.inventory.excluded());
        plan
    };
    let plans = Vec::from_iter(parts.iter().map(limit_plan));
    let mut searches = Vec::new();
    for (part, plan) in parts.iter().zip(&plans) {
        let limit = Some(&part.limit);
        let search = Search::new(Scene { plan, limit, ..scene }, Some(part), tally);
        let limited = &search.baseline;
        if limited.exit_code != Some(0) || limited.broken.is_some() || !part.keeps_steps(baseline, limited) {
            return None;
        }
        searches.push(search);
    }
    searches.iter().for_each(Search::queue_single_faults);
    let mut groups: BTreeMap<(Span, Promise), Vec<Attempt>> = BTreeMap::new();
    for search in &searches {
        for attempt in search.run(None, coverage) {
            let finding = tell_attempt(search.scene, &attempt, 0);
            groups
                .entry((finding.at, finding.promise))
                .or_default()
                .push(attempt);
        }
    }
    // A finding counts only if the whole run has it, too.
    let (start, result) = (scene.start(), BaselineResult::of(baseline));
    let confirm = |mut group: Vec<Attempt>| {
        group.sort_by(|one, other| one.schedule.cmp(&other.schedule));
        let mut some = group.iter().step_by(group.len().div_ceil(MOST_REPEATED));
        some.find_map(|found| repeat_on(scene, (&start, baseline, &result), found))
    };
    let confirmed = groups.into_values().map(confirm);
    match tally.is_stopped() {
        true => Some(confirmed.flatten().collect()),
        false => confirmed.collect(),
    }
}

/// Gives the whole run the faults of a shorter one, at the same steps; the result if it breaks a promise, too.
fn repeat_on(
    scene: Scene<'_>,
    (start, baseline, result): (&Start, &Attempt, &BaselineResult),
    found: &Attempt,
) -> Option<Attempt> {
    let mut last: Option<Attempt> = None;
    for planned in &found.schedule.0 {
        let wanted = &found.points[planned.point - 1];
        let is_same =
            |it: &&Arc<Point>| (&it.path, &it.node, &it.words) == (&wanted.path, &wanted.node, &wanted.words);
        let count = found.points[..planned.point].iter().filter(is_same).count();
        let before = last.as_ref().unwrap_or(baseline);
        let point = before.points.iter().filter(is_same).take(count).last()?.number;
        let schedule = before.schedule.with(Planned { point, ..*planned });
        last = Some(attempt(scene, start, &schedule, Some(result), Known::default()));
    }
    last.filter(|it| it.broken.is_some())
}

/// One finding for each promise at each place, with its shortest schedule.
fn sum_up(scene: Scene<'_>, baseline: Attempt, mut attempts: Vec<Attempt>) -> Vec<Finding> {
    let (start, result) = (scene.start(), BaselineResult::of(&baseline));
    attempts.extend(Some(baseline).filter(|it| it.broken.is_some()));
    attempts.sort_by(|left, right| {
        (left.schedule.0.len(), &left.schedule).cmp(&(right.schedule.0.len(), &right.schedule))
    });
    let mut groups: BTreeMap<(Span, Promise), Vec<Attempt>> = BTreeMap::new();
    for (index, attempt) in attempts.into_iter().enumerate() {
        let attempt = match index < MOST_SHRUNK {
            true => shrink(scene, &start, &result, attempt),
            false => attempt,
        };
        let finding = tell_attempt(scene, &attempt, 0);
        groups
            .entry((finding.at, finding.promise))
            .or_default()
            .push(attempt);
    }
    // The search takes short cuts. A finding must also come of the plain run that `--replay` makes.
    let replay = |it: &Attempt| attempt(scene, &start, &it.schedule, Some(&result), Known::default());
    let found = groups.values().filter_map(|group| {
        let at = group.iter().position(|it| replay(it).broken.is_some())?;
        Some(tell_attempt(scene, &group[at], group.len() - at - 1))
    });
    found.collect()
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
        let baseline_result = BaselineResult::of(&baseline);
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

/// A baseline run that does not end well is a finding of its own.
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
