//! What an ending must be: told as it is, and clean.

use std::cell::LazyCell;
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use super::control_cluster::ControlCluster;
use super::fault_injector::{Act, Done, FaultInjector};
use super::invariant::{AFTERMATH, Broken, NOTICE, Progress};
use super::promise::Promise;
use super::promised::Promised;
use super::scene::Start;
use crate::journal::{DebtKind, Event, EventKind, RunFailureKind, StepResult};
use crate::report::Ledger;
use crate::run::Ending;
use crate::simulator::SimulatedCluster;
use crate::simulator::pstorage::harm::count_missing;
use crate::transport::Clock;
use crate::value::name_command;

/// After so long a cluster is well again that recovers by itself.
const RECOVERY: Duration = Duration::from_secs(3600);

/// What is wrong with how a run ended that nobody has taken up again.
pub(super) fn judge_ending(
    ending: &Ending,
    events: &[Arc<Event>],
    start: &Start,
    injector: &FaultInjector<'_>,
) -> Option<Broken> {
    // It reads all events, and most endings can be judged without it.
    let ledger = LazyCell::new(|| Ledger::of(events));
    if let Some(why) = untold(ending, events, &ledger, start, injector) {
        return Some(broken_promise(injector, Promise::Report, why));
    }
    match ending.exit_code {
        0 => judge_done(ending, events, start, injector),
        _ => judge_giving_up(events, &ledger, start, injector)
            .or_else(|| stopped_by_undo(events, start, injector)),
    }
}

/// What is wrong with a run that says that it is done.
pub(super) fn judge_done(
    ending: &Ending,
    events: &[Arc<Event>],
    start: &Start,
    injector: &FaultInjector<'_>,
) -> Option<Broken> {
    if ending.exit_code != 0 {
        return None;
    }
    if let Some(why) = weakened(start, injector) {
        let why = format!("the run reports success, but {why}");
        return Some(broken_promise(injector, Promise::Ending, why));
    }
    let why = format!("the run reports success, but {}", worse(start, injector, true)?);
    // The run itself reports services that it leaves stopped on purpose.
    let is_unreported = Ledger::of(events).left_stopped.is_empty();
    is_unreported.then(|| broken_promise(injector, Promise::Ending, why))
}

/// What the cluster can bear less of than before the run, for good.
fn weakened(start: &Start, injector: &FaultInjector<'_>) -> Option<String> {
    let (before, now) = (start.cluster.spare(), injector.cluster.spare());
    if now.replicas < before.replicas {
        return Some(format!(
            "new data gets {} replicas instead of {}; restore the replication setting",
            now.replicas, before.replicas
        ));
    }
    (now.metadata_servers == 0 && before.metadata_servers > 0)
        .then(|| "too few metadata servers are left to survive another failure".to_owned())
}

/// What held before a run with no fault, and does not hold long after it: a setting that was not taken back.
pub(super) fn judge_habits(
    ending: &Ending,
    events: &[Arc<Event>],
    usual: &[Promised],
    injector: &FaultInjector<'_>,
) -> Option<Broken> {
    if ending.exit_code != 0 || !injector.is_faultless() || !Ledger::of(events).left_stopped.is_empty() {
        return None;
    }
    let why = usual
        .iter()
        .find_map(|usual| usual.ask(&injector.cluster, RECOVERY))?;
    let why =
        format!("the run reports success, but a condition that held before the run no longer holds: {why}");
    Some(broken_promise(injector, Promise::Ending, why))
}

/// Whether a run waited in vain at last for a storage that is well some time later.
pub(super) fn would_recover(events: &[Arc<Event>], injector: &FaultInjector<'_>) -> bool {
    let waited = events.iter().rev().find_map(|event| match &event.what {
        EventKind::Waited { came, .. } => Some(*came),
        _ => None,
    });
    let is_well = |cluster: &SimulatedCluster| {
        count_missing(&cluster.inspect())
            .iter()
            .all(|(count, _)| *count == 0)
    };
    waited == Some(false)
        && !is_well(&injector.cluster)
        && is_well(&ControlCluster::new(&injector.cluster).at(injector.now() + RECOVERY))
}

/// What is worse in the cluster than it would be without the run: its servers, and if told so its chunks.
fn worse(start: &Start, injector: &FaultInjector<'_>, with_chunks: bool) -> Option<String> {
    let now = count_missing(&injector.cluster.inspect());
    if now.iter().all(|(count, _)| *count == 0) || is_too_soon(injector) {
        return None;
    }
    let (judge, until) = (injector.judge.borrow(), injector.now());
    let mut without = vec![count_missing(&start.control.at(until).inspect())];
    // That what it has started crashes is for the run to see before it says that all is done.
    if !injector.only_blinks() {
        let faults = judge.left_alone().iter();
        without.extend(faults.map(|alone| count_missing(&alone.at(until).inspect())));
    }
    let mut all = now.into_iter().enumerate().take(if with_chunks { 4 } else { 3 });
    let worse = all.find(|(index, (count, _))| without.iter().all(|alone| alone[*index].0 < *count));
    worse.map(|(_, (count, what))| format!("{count} {what}"))
}

/// Whether the run could not know yet of what went wrong, or the cluster is still at it.
fn is_too_soon(injector: &FaultInjector<'_>) -> bool {
    let until = injector.now();
    match (injector.only_blinks(), injector.judge.borrow().last_fault()) {
        (true, _) => injector.crashed_at.get().is_none_or(|at| until < at + NOTICE),
        (false, Some(fault)) => until < fault + AFTERMATH,
        (false, None) => false,
    }
}

/// Whether a service is down with no run at all, or since its node was rebooted for what went wrong.
fn is_down_alone(start: &Start, injector: &FaultInjector<'_>, node: &str, service: &str) -> bool {
    let without = start.control.at(injector.now()).inspect().nodes.remove(node);
    let runs = without.and_then(|node| node.services.get(service).copied());
    let judge = injector.judge.borrow();
    let mut faults = judge.left_alone().iter();
    !runs.unwrap_or_default()
        || start.inspection.has_failed_for_good(node, service)
        || faults.any(|alone| alone.has_rebooted(node, injector.now()))
}

/// What is wrong with a run that gave up, with nothing wrong that it had to leave it for.
fn judge_giving_up(
    events: &[Arc<Event>],
    ledger: &impl Deref<Target = Ledger>,
    start: &Start,
    injector: &FaultInjector<'_>,
) -> Option<Broken> {
    // Who passes over a failure and goes on has not given up for it.
    let was_caught = events
        .iter()
        .any(|event| matches!(event.what, EventKind::Caught { .. }));
    let has_gone_on = injector.only_fails() && (was_caught || has_come_to_its_end(events));
    let has_given_up = injector.is_faultless() || injector.was_refused.get() || has_gone_on;
    if !has_given_up || is_outage_open(ledger) || !ledger.left_stopped.is_empty() {
        return None;
    }
    if let Some(why) = weakened(start, injector).filter(|_| injector.is_faultless()) {
        let why = format!("it gives up, and {why}");
        return Some(broken_promise(injector, Promise::Ending, why));
    }
    left_stopped(events, start, injector).or_else(|| {
        // Chunks that wait are copied by the cluster itself.
        let why = worse(start, injector, false)?;
        Some(broken_promise(
            injector,
            Promise::Ending,
            format!("it gives up, and {why}"),
        ))
    })
}

/// Whether a run went through all its steps, and fails only for what it has left behind.
fn has_come_to_its_end(events: &[Arc<Event>]) -> bool {
    let mut last = events.iter().rev();
    let failure = last.find_map(|event| match &event.what {
        EventKind::RunEnded { failure, .. } => failure.as_ref(),
        _ => None,
    });
    let is_same = |event: &Arc<Event>| match &event.what {
        EventKind::StepEnded {
            result: StepResult::RunFailure(caught),
            ..
        }
        | EventKind::NodeEnded {
            result: StepResult::RunFailure(caught),
            ..
        } => Some(caught) == failure,
        _ => false,
    };
    failure.is_some() && !events.iter().any(is_same)
}

/// What ran before, and an `undo` or `finally` has stopped.
fn stopped_by_undo(events: &[Arc<Event>], start: &Start, injector: &FaultInjector<'_>) -> Option<Broken> {
    let owes_cleanup = |event: &Arc<Event>| matches!(event.what, EventKind::Owes { ref debt, .. } if matches!(debt.kind, DebtKind::Undo | DebtKind::Finally));
    if !events.iter().any(owes_cleanup) {
        return None;
    }
    let broken = left_stopped(events, start, injector)?;
    let point = injector
        .points
        .borrow()
        .get(broken.progress.point.checked_sub(1)?)?
        .clone();
    point.path.is_cleanup().then(|| Broken {
        why: format!(
            "an `undo` or `finally` stops a service that was running before the run began: `{}`",
            name_command(&point.words)
        ),
        ..broken
    })
}

/// What it has stopped and not started again.
fn left_stopped(events: &[Arc<Event>], start: &Start, injector: &FaultInjector<'_>) -> Option<Broken> {
    let (before, now) = (&start.inspection, injector.cluster.inspect());
    let (done, hit) = (injector.done.borrow(), injector.hit.borrow());
    for (name, node) in before.nodes.iter().filter(|(name, _)| !hit.contains(*name)) {
        for (service, ran) in &node.services {
            let runs = now
                .nodes
                .get(name)
                .and_then(|node| node.services.get(service).copied());
            if !ran || runs == Some(true) {
                continue;
            }
            // Who did it, rather than where it ended.
            let stopped_at = last_touch(&done, service, name).filter(|(_, is_stop)| *is_stop);
            let Some((point, _)) = stopped_at else {
                continue;
            };
            if has_left(events, name) || is_down_alone(start, injector, name, service) {
                continue;
            }
            // The report names the service, and the cluster can spare it.
            let is_within_budget = start.promised.iter().any(|it| {
                it.budget_of.as_ref().is_some_and(|of| of.name == *service)
                    && it.ask(&injector.cluster, Duration::ZERO).is_none()
            });
            if is_within_budget && !injector.is_faultless() && was_stopped_last(&done, service, name) {
                continue;
            }
            let why = format!(
                "{service} was stopped on {name} and not started again; start it in an `undo` or `finally` after the stop"
            );
            let progress = Progress {
                point,
                ..injector.progress()
            };
            return Some(Broken {
                progress,
                ..broken_promise(injector, Promise::Ending, why)
            });
        }
    }
    None
}

/// Whether a node has left a role; who has, has no service of it any more.
fn has_left(events: &[Arc<Event>], node: &str) -> bool {
    events.iter().any(|event| {
        matches!(&event.what, EventKind::GroupChanged { node: left, joined: false, .. } if left.as_str() == node)
    })
}

/// The last point at which the run did something with a service on a node, and whether it stopped it.
fn last_touch(done: &[Done], service: &str, node: &str) -> Option<(usize, bool)> {
    last_act(done, |act| is_touch(act, service, node))
}

/// The last point at which the run did such an act, and whether it was a stop.
fn last_act(done: &[Done], is_meant: impl Fn(&Act) -> bool) -> Option<(usize, bool)> {
    let touching = done.iter().filter(|(act, _)| is_meant(act));
    let last = touching.map(|(act, point)| {
        let is_stop = match &act.service {
            Some((_, action)) => action == "stop",
            None => act.command.split_whitespace().any(|word| word == "stop"),
        };
        (*point, is_stop)
    });
    last.max()
}

fn is_touch(act: &Act, service: &str, node: &str) -> bool {
    let manages = act
        .service
        .as_ref()
        .is_some_and(|(managed, _)| managed == service);
    act.node.as_ref().is_some_and(|it| it.as_str() == node)
        && (manages || act.command.split_whitespace().any(|word| word == service))
}

fn is_outage_open(ledger: &Ledger) -> bool {
    ledger.outages.iter().any(|outage| outage.lasted.is_none())
}

/// What the report does not say: a service that the run stopped, and that does not run.
fn untold(
    ending: &Ending,
    events: &[Arc<Event>],
    ledger: &impl Deref<Target = Ledger>,
    start: &Start,
    injector: &FaultInjector<'_>,
) -> Option<String> {
    let is_unknown = ending.failure.as_ref().is_some_and(|failure| {
        matches!(
            failure.kind,
            RunFailureKind::Unknown | RunFailureKind::Unreachable
        )
    });
    if is_unknown {
        return None;
    }
    let (before, now) = (&start.inspection, injector.cluster.inspect());
    let hit = injector.hit.borrow();
    for (name, node) in &before.nodes {
        let Some(after) = now.nodes.get(name).filter(|_| !hit.contains(name)) else {
            continue;
        };
        // A fault has made its watchdog reboot it.
        if !after.is_on && !injector.is_faultless() {
            continue;
        }
        for (service, ran) in &node.services {
            let runs = after.services.get(service).copied().unwrap_or_default();
            if !ran
                || runs
                || has_left(events, name)
                || was_stopped_last(&injector.done.borrow(), service, name)
            {
                continue;
            }
            if is_outage_open(ledger) {
                return None;
            }
            let is_away = ledger.still_away.get(service);
            let is_told = is_away.is_some_and(|away| away.iter().any(|node| node.as_str() == name))
                || tells_of(ledger, service, name);
            // What went wrong by itself is told by nobody.
            let is_own =
                || injector.is_faultless() || last_touch(&injector.done.borrow(), service, name).is_some();
            if !is_told && is_own() && !is_down_alone(start, injector, name, service) {
                return Some(format!(
                    "{service} is not running on {name}, and the report does not mention it"
                ));
            }
        }
    }
    None
}

/// Whether the report says that something went wrong on that node, or that the service is left stopped.
fn tells_of(ledger: &Ledger, service: &str, node: &str) -> bool {
    let is_left = ledger
        .left_stopped
        .iter()
        .any(|(left, nodes, _)| left == service && nodes.iter().any(|it| it.as_str() == node));
    let has_failed = ledger
        .failures
        .iter()
        .any(|(_, nodes)| nodes.iter().any(|it| it.as_str() == node));
    is_left || has_failed
}

/// Whether the last command for a service was a stop, which the report shows. A stop in an `undo` does not count: an
/// `undo` is meant to repair, not to stop more.
fn was_stopped_last(done: &[Done], service: &str, node: &str) -> bool {
    let is_own = |act: &Act| is_touch(act, service, node) && !act.path.is_cleanup();
    last_act(done, is_own).is_some_and(|(_, is_stop)| is_stop)
}

pub(super) fn broken_promise(injector: &FaultInjector<'_>, promise: Promise, why: String) -> Broken {
    Broken {
        promise,
        progress: injector.progress(),
        why,
        cluster: injector.cluster.inspect(),
    }
}
