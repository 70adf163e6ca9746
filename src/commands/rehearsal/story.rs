//! A finding as a short story.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use serde_json::json;

use super::attempt::Attempt;
use super::cause::explain;
use super::coverage::Coverage;
use super::error::RehearsalError;
use super::fault_plan::{Crossing, FaultKind, Point, Schedule};
use super::finding::{Finding, StoryLine};
use super::place::{find_failed_step, find_failure, find_place, find_promise};
use super::promise::Promise;
use super::scene::Scene;
use crate::diagnostic::{SourceMap, keep_on_one_row};
use crate::journal::{Event, EventKind, RunFailureKind, StepResult};
use crate::simulator::pstorage::harm::describe_storage;
use crate::simulator::{Inspection, PassedOver};
use crate::transport::StepPath;
use crate::value::{name_command, write_duration};

/// How many lines of a story are told.
const MOST_LINES: usize = 12;
/// How many commands of a kind are told that the simulated cluster does not know.
const MOST_COMMANDS: usize = 20;

/// Tells what a run has broken.
pub(super) fn tell_attempt(scene: Scene<'_>, attempt: &Attempt, others: usize) -> Finding {
    let broken = attempt.broken.as_ref();
    let promise = broken.map_or(Promise::Unbroken, |broken| broken.promise.clone());
    let told = broken.map_or(usize::MAX, |broken| broken.progress.told);
    let reached = broken.and_then(|broken| attempt.points.get(..broken.progress.point));
    // A rollback ends by asking how the host is. That is not what has made a report wrong.
    let is_cause = |path: &StepPath| promise != Promise::Report || !StepPath::is_repair(path.as_str());
    let point = reached
        .and_then(|it| it.iter().rfind(|it| is_cause(&it.path)))
        .map(Arc::as_ref);
    // After a failure the run may have continued with an `undo`, which is not the place to show.
    let failed = find_failure(attempt, &promise).and_then(|failure| find_failed_step(attempt, failure));
    let cluster = broken.map(|broken| &broken.cluster).or(attempt.cluster.as_ref());
    Finding {
        at: find_place(
            scene,
            attempt,
            &promise,
            failed.or(point.map(|point| &point.path)),
        ),
        promised_at: find_promise(scene, &promise),
        schedule: attempt.schedule.clone(),
        node: match find_failure(attempt, &promise) {
            Some(failure) => failure.node.as_ref().map(ToString::to_string),
            None => point.and_then(node_in_hand),
        },
        why: broken.map_or_else(String::new, |broken| match broken.why.is_empty() {
            true => explain(
                &promise,
                &broken.cluster,
                &attempt.events[..told.min(attempt.events.len())],
            ),
            false => broken.why.clone(),
        }),
        story: tell_lines(attempt, told),
        cluster: cluster.map(describe_cluster).unwrap_or_default(),
        others,
        promise,
    }
}

/// On which node the runbook stood, which may have asked another one.
fn node_in_hand(point: &Point) -> Option<String> {
    match (point.crossing, &point.node) {
        (Crossing::Act, Some(node)) => Some(node.to_string()),
        _ => point.path.node().map(ToOwned::to_owned),
    }
}

fn tell_lines(attempt: &Attempt, told: usize) -> Vec<StoryLine> {
    let planned = attempt.schedule.0.iter();
    let mut faults = planned
        .filter_map(|planned| Some((&**attempt.points.get(planned.point - 1)?, planned.fault)))
        .peekable();
    let mut lines = Vec::new();
    for (index, event) in attempt.events.iter().enumerate().take(told) {
        while let Some((point, fault)) = faults.next_if(|(point, _)| point.told <= index) {
            lines.push(tell_fault(point, fault));
        }
        lines.extend(tell_event(event));
    }
    lines.extend(faults.map(|(point, fault)| tell_fault(point, fault)));
    let surplus = lines.len().saturating_sub(MOST_LINES);
    let mut index = 0;
    lines.retain(|line| {
        index += 1;
        index > surplus || line.is_fault
    });
    lines
}

fn tell_fault(point: &Point, fault: FaultKind) -> StoryLine {
    StoryLine {
        at_ms: milliseconds(point.at),
        node: point.node.as_ref().map(ToString::to_string),
        what: format!("`{}`: {}", name_command(&point.words), fault.clause()),
        is_fault: true,
    }
}

fn tell_event(event: &Event) -> Option<StoryLine> {
    let (node, what) = match &event.what {
        EventKind::StepStarted { place, what, .. } => (place.node.as_ref(), what.clone()),
        EventKind::StepEnded {
            place,
            what,
            result: StepResult::RunFailure(failure),
            ..
        } => (place.node.as_ref(), format!("{what}: {}", failure.message)),
        EventKind::Asked {
            place,
            what,
            holds: Some(false),
            reason,
            ..
        } => (place.node.as_ref(), format!("`{what}` does not hold: {reason}")),
        EventKind::Waited {
            place, what, came, ..
        } => {
            let word = if *came { "held after a wait" } else { "timed out" };
            (place.node.as_ref(), format!("`{what}` {word}"))
        }
        EventKind::Answered {
            place, name, answer, ..
        } => (place.node.as_ref(), format!("question {name}: {answer}")),
        EventKind::CleaningUp { place, what, why } => (place.node.as_ref(), format!("{what}: {why}")),
        EventKind::Outage { place, why, opens } => {
            let word = if *opens { "begins" } else { "ends" };
            (place.node.as_ref(), format!("the outage {word}: {why}"))
        }
        EventKind::RunEnded { exit_code, .. } => (None, format!("the run ends with exit code {exit_code}")),
        _ => return None,
    };
    Some(StoryLine {
        at_ms: milliseconds(event.at),
        node: node.map(ToString::to_string),
        what,
        is_fault: false,
    })
}

fn milliseconds(at: Duration) -> u64 {
    u64::try_from(at.as_millis()).unwrap_or(u64::MAX)
}

/// What of a cluster is not as it should be.
fn describe_cluster(cluster: &Inspection) -> Vec<String> {
    let mut lines = Vec::new();
    if !cluster.metadata_servers.is_empty() {
        lines.extend(describe_storage(cluster));
    }
    for (name, node) in &cluster.nodes {
        let stopped: Vec<&str> = node
            .services
            .iter()
            .filter(|(_, runs)| !**runs)
            .map(|(service, _)| service.as_str())
            .collect();
        if !node.is_on {
            lines.push(format!("{name}: has no power"));
        } else if !stopped.is_empty() {
            lines.push(format!("{name}: stopped: {}", stopped.join(", ")));
        }
        if node.machines_hung_since.is_some() {
            lines.push(format!("{name}: its virtual environments hang"));
        }
    }
    if lines.is_empty() {
        lines.push("every node is up, and every service is running".to_owned());
    }
    lines
}

/// How a run ended, in words.
pub(super) fn describe_ending(events: &[Arc<Event>]) -> String {
    let ended = events.iter().rev().find_map(|event| match &event.what {
        EventKind::RunEnded { failure, exit_code } => Some((failure, exit_code)),
        _ => None,
    });
    match ended {
        Some((Some(failure), code)) if failure.kind == RunFailureKind::Refused => {
            format!("refused ({code}): {}", failure.message)
        }
        Some((Some(failure), code)) => format!("it ends with exit code {code}: {}", failure.message),
        Some((None, code)) => format!("it ends with exit code {code}"),
        None => "it does not finish".to_owned(),
    }
}

/// A finding as it is drawn; `again` is the command line that replays it.
pub fn tell_finding(finding: &Finding, again: &str) -> RehearsalError {
    let mut lines = Vec::new();
    if !finding.why.is_empty() {
        lines.push(finding.why.clone());
    }
    lines.push("what happened (time since the run began):".to_owned());
    for line in &finding.story {
        let (mark, word) = if line.is_fault {
            ("!", "fault at ")
        } else {
            (" ", "")
        };
        let node = line
            .node
            .as_ref()
            .map_or_else(String::new, |node| format!("{node}: "));
        lines.push(format!(
            "{mark} {:>6}  {node}{word}{}",
            write_clock(line.at_ms),
            line.what
        ));
    }
    lines.push("the cluster at that time:".to_owned());
    lines.extend(finding.cluster.iter().map(|line| format!("  {line}")));
    if finding.others > 0 {
        lines.push(format!(
            "other fault scenarios that break the same promise at this step: {}",
            finding.others
        ));
    }
    lines.push(format!("to reproduce: {}", keep_on_one_row(again)));
    let label = match &finding.node {
        Some(node) => format!("here, on {node}"),
        None => "here".to_owned(),
    };
    RehearsalError {
        message: finding.promise.broken().to_owned(),
        at: finding.at,
        promised_at: finding.promised_at,
        label,
        help: Some(lines.join("\n")),
    }
}

fn write_clock(at_ms: u64) -> String {
    write_duration(Duration::from_secs(at_ms / 1000))
}

/// A finding for machines.
pub fn write_finding_json(finding: &Finding, sources: &SourceMap, again: &str) -> serde_json::Value {
    let place = sources.place(finding.at);
    let promised_at = finding.promised_at.and_then(|span| sources.place(span));
    json!({
        "promise": finding.promise.word(),
        "message": finding.promise.broken(),
        "why": finding.why,
        "schedule": finding.schedule.to_string(),
        "file": place.as_ref().map(|place| place.file.clone()),
        "line": place.as_ref().map(|place| place.line),
        "column": place.as_ref().map(|place| place.column),
        "promised_at": promised_at.map(|place| json!({ "file": place.file, "line": place.line })),
        "node": finding.node,
        "story": finding.story,
        "cluster": finding.cluster,
        "others": finding.others,
        "again": again,
    })
}

/// What was tried, for people.
pub fn describe_coverage(coverage: &Coverage, sources: &SourceMap, schedule: Option<&Schedule>) -> String {
    let mut lines = Vec::new();
    let runs = match schedule {
        Some(schedule) if schedule.0.is_empty() => "one run without faults".to_owned(),
        Some(schedule) => format!("one run, with {schedule}"),
        None => format!(
            "{} run{} (fault points: {}, steps: {}, states: {}); {} ended early after reaching a state that was already tested",
            coverage.runs,
            if coverage.runs == 1 { "" } else { "s" },
            coverage.points,
            coverage.steps,
            coverage.states,
            coverage.joined
        ),
    };
    lines.push(runs);
    if coverage.is_unpromised {
        lines.push(
            "availability was not checked: no service that this runbook stops declares a `may lose` limit, and there is no `promise`"
                .to_owned(),
        );
    }
    let counts = FaultKind::ALL.into_iter().filter_map(|fault| {
        let count = coverage.faults.get(&fault)?;
        Some(format!("{} {count}", fault.word()))
    });
    let faults: Vec<String> = counts.collect();
    if !faults.is_empty() {
        lines.push(format!("faults injected: {}", faults.join(", ")));
    }
    if let Some(hosts) = &coverage.faulted_hosts {
        lines.push(format!(
            "faults were tried on {hosts}; any other host has the roles and steps of one of these"
        ));
    }
    let reached = coverage.plan_steps - coverage.unreached.len();
    lines.push(format!(
        "{reached} of {} steps of the runbook were reached",
        coverage.plan_steps
    ));
    for span in &coverage.unreached {
        let text = sources.text(*span).lines().next().unwrap_or_default().trim();
        let place = sources.place(*span).map(|place| place.to_string());
        lines.push(format!("  not reached: {} ({})", text, place.unwrap_or_default()));
    }
    for promise in &coverage.never_held {
        lines.push(format!("  never true, even without faults: `promise {promise}`"));
    }
    lines.extend(describe_passed_over(&coverage.passed_over));
    lines.join("\n") + "\n"
}

/// What a simulated cluster did not know, and took for done.
pub fn describe_passed_over(passed_over: &PassedOver) -> Vec<String> {
    let list = |what: &str, commands: &BTreeSet<String>| {
        let shown = commands.iter().take(MOST_COMMANDS);
        let mut lines: Vec<String> = shown
            .map(|command| format!("  {what}: `{}`", name_command(command).replace('\n', " ")))
            .collect();
        if let Some(left) = commands.len().checked_sub(MOST_COMMANDS).filter(|left| *left > 0) {
            lines.push(format!("  {what}: and {left} more"));
        }
        lines
    };
    let mut lines = list("not simulated, so not judged", &passed_over.not_judged);
    lines.extend(list("assumed to succeed", &passed_over.looks));
    lines
}

/// What was tried, for machines.
pub fn write_coverage_json(coverage: &Coverage, sources: &SourceMap) -> serde_json::Value {
    let faults = coverage
        .faults
        .iter()
        .map(|(fault, count)| (fault.word(), *count));
    let unreached = coverage.unreached.iter().filter_map(|span| {
        let place = sources.place(*span)?;
        Some(json!({ "file": place.file, "line": place.line, "column": place.column }))
    });
    json!({
        "runs": coverage.runs,
        "points": coverage.points,
        "steps": coverage.steps,
        "states": coverage.states,
        "joined": coverage.joined,
        "faults": faults.collect::<std::collections::BTreeMap<_, _>>(),
        "runbook_steps": coverage.plan_steps,
        "unreached": unreached.collect::<Vec<_>>(),
        "never_held": coverage.never_held,
        "assumed": coverage.passed_over.not_judged.union(&coverage.passed_over.looks).collect::<Vec<_>>(),
        "not_judged": coverage.passed_over.not_judged,
    })
}
