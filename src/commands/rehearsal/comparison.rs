//! Whether a run that starts along the baseline run comes to the same as one that goes the whole way.

use std::sync::RwLock;

use super::attempt::{Attempt, BaselineResult, attempt};
use super::fault_injector::Known;
use super::fault_plan::{Planned, Schedule};
use super::scene::Scene;

/// How much is shown from where two runs differ.
const SHOWN: usize = 300;

/// Carries out one in so many of the single faults of a runbook, and one more fault after each, once on its
/// own and once with all that runs share. Returns how many could start somewhere along the baseline run.
///
/// For tests: a rehearsal relies on the two being the same.
///
/// # Errors
///
/// The first schedule that comes to something else.
pub fn compare_with_baseline(scene: Scene<'_>, one_in: usize) -> Result<usize, String> {
    let (whole_way, along) = (scene.start(), scene.start_with_baseline());
    let Some(baseline) = &along.baseline else {
        return Err("the run does not finish even without faults".to_owned());
    };
    let whole = attempt(scene, &whole_way, &Schedule::default(), None, Known::default());
    let baseline_result = BaselineResult::of(&whole);
    let good = RwLock::default();
    let sharing = Known {
        good: Some(&good),
        ..Known::default()
    };
    let mut along_count = 0;
    let mut schedules: Vec<Schedule> = next_of(&whole).step_by(one_in).collect();
    while let Some(schedule) = schedules.pop() {
        let carry_out = |start, known| attempt(scene, start, &schedule, Some(&baseline_result), known);
        let alone = carry_out(&whole_way, Known::default());
        let same = carry_out(&along, Known::default());
        let texts = [format!("{alone:?}"), format!("{same:?}")];
        if let Some(at) = find_difference(&texts) {
            let parts = texts.map(|text| text.chars().skip(at).take(SHOWN).collect::<String>());
            return Err(format!("{schedule}: {parts:#?}"));
        }
        let known = carry_out(&along, sharing);
        let promises = [&alone, &known].map(|attempt| attempt.broken.as_ref().map(|broken| &broken.promise));
        if promises[0] != promises[1] {
            return Err(format!("{schedule}: {promises:?}"));
        }
        along_count += usize::from(baseline.last_before(schedule.first()).is_some());
        if schedule.0.len() == 1 {
            let after = next_of(&alone).skip(alone.schedule.first() % 7);
            schedules.extend(after.step_by(one_in));
        }
    }
    Ok(along_count)
}

/// After how many characters two texts differ.
fn find_difference([left, right]: &[String; 2]) -> Option<usize> {
    let count = left
        .chars()
        .zip(right.chars())
        .take_while(|(left, right)| left == right);
    (left != right).then(|| count.count())
}

/// What can go wrong after a run's last fault.
fn next_of(attempt: &Attempt) -> impl Iterator<Item = Schedule> {
    let last = attempt.schedule.last();
    let points = attempt.points.iter().filter(move |point| point.number > last);
    points.flat_map(|point| {
        point.faults().map(|fault| {
            let point = point.number;
            attempt.schedule.with(Planned { point, fault })
        })
    })
}
