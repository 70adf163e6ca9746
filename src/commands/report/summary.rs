use std::collections::BTreeMap;

use super::ledger::{Ledger, NodeState, SetLedger};
use super::screen::{Paint, write_length};
use super::wording::{describe_fan_out, describe_override};
use super::{OwedLedger, StoppedLedger, neutralise_text};
use crate::check::conventions::POOL_MEMBER;
use crate::diagnostic::text::write_count;
use crate::diagnostic::{SourceMap, Span};
use crate::inventory::NodeSet;
use crate::journal::{FanOut, RunFailure, RunFailureKind};

/// Width of the column that says what a line is about.
const WIDTH: usize = 12;

/// Draws a ledger for the record: what became of each node, and what is left to do.
pub fn describe_ledger(ledger: &Ledger, sources: &SourceMap, coloured: bool) -> String {
    draw(ledger, ledger.sets.iter(), sources, Paint { coloured }, false)
}

/// Draws it for whoever has read the report: what needs no attention is left out. What went wrong worst may be told
/// in full after it, with its place and node.
pub(super) fn draw_ledger(ledger: &Ledger, sources: &SourceMap, paint: Paint, is_explained: bool) -> String {
    let sets = ledger.sets.iter().filter(|set| needs_attention(set));
    draw(ledger, sets, sources, paint, is_explained)
}

/// Whether anything came of the nodes of an `on` but what was wanted.
fn needs_attention(set: &SetLedger) -> bool {
    let is_wanted = |state: NodeState| {
        state == NodeState::Done || state == NodeState::NotReached && set.mode == FanOut::Any
    };
    !set.left_out.is_empty() || set.by_state().iter().any(|(state, _)| !is_wanted(*state))
}

fn draw<'l>(
    ledger: &Ledger,
    sets: impl Iterator<Item = &'l SetLedger>,
    sources: &SourceMap,
    paint: Paint,
    is_explained: bool,
) -> String {
    let mut lines = vec![headline(ledger, paint)];
    for set in sets {
        describe_set(set, ledger, sources, paint, &mut lines);
    }
    describe_failures(ledger, sources, paint, is_explained, &mut lines);
    describe_cluster(ledger, paint, &mut lines);
    let edit = ledger.inventory_edit();
    if !edit.is_empty() {
        lines.push(paint.notable("group membership has changed; update [groups] in the inventory:"));
        lines.extend(edit.into_iter().map(|line| format!("  {line}")));
    }
    lines.join("\n") + "\n"
}

/// The first line: which cluster, and how the run ended.
fn headline(ledger: &Ledger, paint: Paint) -> String {
    let name = neutralise_text(&ledger.cluster);
    let cluster = match ledger.simulated {
        true => format!("{name} {}", paint.notable("(SIMULATED)")),
        false => name,
    };
    let clients = client_hosts(ledger);
    let ending = match (ledger.exit_code, &ledger.failure) {
        (None, _) => paint.bad("ended abruptly"),
        (Some(0), _) if ledger.dry_run => paint.notable("dry run finished"),
        (Some(0), _) => match ledger.done_on().difference(&clients) {
            nodes if nodes.is_empty() && ledger.is_all_left_out() => {
                paint.notable("did nothing (--limit excludes every node)")
            }
            nodes if nodes.is_empty() => paint.good("done"),
            nodes => format!("{} on {nodes}", paint.good("done")),
        },
        (Some(code), Some(failure)) => {
            let word = match failure.kind {
                RunFailureKind::Declined if ledger.is_unanswered => "a question was not answered",
                kind => kind_word(kind),
            };
            paint.bad(&format!("{word} (exit code {code})"))
        }
        (Some(code), None) => paint.bad(&format!("failed (exit code {code})")),
    };
    let title = if ledger.runbook.is_empty() {
        String::new()
    } else {
        format!(", {}", ledger.runbook)
    };
    let aside = match ledger.exit_code {
        Some(0) if ledger.dry_run => {
            let held_back = write_count(ledger.held_back, "change");
            format!("; nothing was changed ({held_back} skipped)")
        }
        Some(0) if !clients.is_empty() => {
            format!("; cluster-wide commands ran on {clients}")
        }
        _ => String::new(),
    };
    let changed = ledger.changed.values().filter(|it| **it).count();
    let counts = match (ledger.changed.len() - changed, ledger.dry_run) {
        _ if ledger.changed.is_empty() || ledger.exit_code != Some(0) => String::new(),
        (unchanged, true) => format!("; {changed} would change, {unchanged} would not"),
        (unchanged, false) => format!("; {changed} changed, {unchanged} unchanged"),
    };
    format!(
        "{}{title}: {ending} after {}{counts}{aside}",
        paint.strong(&cluster),
        write_length(ledger.took)
    )
}

/// The nodes that were only used by `on any`, to send a command to the cluster.
fn client_hosts(ledger: &Ledger) -> NodeSet {
    let sets = ledger.sets.iter().filter(|set| !set.runs_client);
    let states = sets.flat_map(SetLedger::by_state);
    states
        .filter(|(state, _)| *state == NodeState::Done)
        .fold(ledger.done_on(), |rest, (_, nodes)| rest.difference(&nodes))
}

pub(super) fn kind_word(kind: RunFailureKind) -> &'static str {
    match kind {
        RunFailureKind::Refused => "refused by a guard",
        RunFailureKind::Locked => "the cluster is locked",
        RunFailureKind::Unreachable => "a node could not be reached",
        RunFailureKind::Unknown => "the outcome of a step is unknown",
        kind => kind.word(),
    }
}

fn describe_set(
    set: &SetLedger,
    ledger: &Ledger,
    sources: &SourceMap,
    paint: Paint,
    lines: &mut Vec<String>,
) {
    let times = if set.times > 1 {
        format!(", {} times", set.times)
    } else {
        String::new()
    };
    let place = paint.faint(&describe_place(set.span, sources));
    lines.push(format!(
        "{}{times}  {place}",
        describe_fan_out(&set.nodes, &set.mode)
    ));
    let (dry_run, states) = (ledger.dry_run, set.by_state());
    let has_change = |nodes: &NodeSet| nodes.iter().any(|it| ledger.host_states.contains_key(it));
    let is_unfinished = |state: &NodeState| matches!(state, NodeState::Failed | NodeState::Begun);
    let is_split = states
        .iter()
        .any(|(state, nodes)| is_unfinished(state) && has_change(nodes));
    for (state, nodes) in states {
        let word = match state {
            // A dry run does nothing, so nothing is done by it.
            NodeState::Done if dry_run => "previewed",
            // Any one of them was wanted.
            NodeState::NotReached if set.mode == FanOut::Any => "not needed",
            _ => state.word(),
        };
        let padded = format!("{word:WIDTH$}");
        let painted = match state {
            NodeState::Done if !dry_run => paint.good(&padded),
            NodeState::NotReached if set.mode == FanOut::Any => padded,
            NodeState::Done | NodeState::Skipped => padded,
            NodeState::Failed => paint.bad(&padded),
            NodeState::Unknown | NodeState::Begun | NodeState::NotReached => paint.notable(&padded),
        };
        let mut parts = BTreeMap::<Option<&str>, NodeSet>::new();
        for node in &nodes {
            let remark = match state {
                NodeState::Failed | NodeState::Begun => ledger.host_states.get(node).map(String::as_str),
                NodeState::Done => Some("new state"),
                NodeState::NotReached => Some("unchanged"),
                _ => None,
            };
            parts
                .entry(remark.filter(|_| is_split))
                .or_default()
                .insert(node.clone());
        }
        for (remark, nodes) in parts {
            let remark = remark.map_or(String::new(), |it| format!(" ({})", neutralise_text(it)));
            lines.push(format!("  {painted}  {nodes}{remark}"));
        }
    }
    if !set.left_out.is_empty() {
        lines.push(format!("  {:WIDTH$}  {} (--limit)", "excluded", set.left_out));
    }
}

/// What failed, was caught, was tolerated, was overridden, and is owed.
fn describe_failures(
    ledger: &Ledger,
    sources: &SourceMap,
    paint: Paint,
    is_explained: bool,
    lines: &mut Vec<String>,
) {
    let is_told_after = |failure: &RunFailure, nodes: &NodeSet| {
        let worst = ledger.failure.as_ref().filter(|_| is_explained);
        worst.is_some_and(|worst| {
            (&worst.message, worst.at) == (&failure.message, failure.at)
                && worst.node.iter().cloned().collect::<NodeSet>() == *nodes
        })
    };
    let failures = ledger.failures.iter();
    for (failure, nodes) in failures.filter(|(failure, nodes)| !is_told_after(failure, nodes)) {
        let place = describe_place(failure.at, sources);
        lines.push(entry(
            paint.bad("why"),
            3,
            &format!("{nodes}: {}", failure.message),
            &place,
            paint,
        ));
    }
    for (by, failure) in &ledger.caught {
        let on = failure
            .node
            .as_ref()
            .map(|node| format!("{node}: "))
            .unwrap_or_default();
        let by = by.describe();
        // What is told above is not told again.
        let is_told = ledger
            .failures
            .iter()
            .any(|(known, _)| known.message == failure.message);
        let text = match is_told {
            true => format!("{on}{by}"),
            false => format!("{on}{by}: {}", failure.message),
        };
        let place = describe_place(failure.at, sources);
        lines.push(entry(paint.notable("warning"), 7, &text, &place, paint));
    }
    for (what, reason, why, node) in &ledger.overridden {
        let on = node
            .as_ref()
            .map(|node| format!(" on {node}"))
            .unwrap_or_default();
        lines.push(entry(
            paint.notable("overridden"),
            10,
            &format!("`{what}`{on} {}", describe_override(why, reason)),
            "",
            paint,
        ));
    }
    for owed in &ledger.owed {
        let place = if owed.is_return {
            String::new()
        } else {
            describe_place(owed.span, sources)
        };
        lines.push(entry(paint.bad("to do"), 5, &describe_owed(owed), &place, paint));
        let commands = owed.commands.iter();
        lines.extend(commands.map(|command| entry(String::new(), 0, &command.describe(), "", paint)));
    }
}

/// An `undo` or `finally` that is owed: where, and why.
pub(super) fn describe_owed(owed: &OwedLedger) -> String {
    if let Some(first) = owed.nodes.first().filter(|_| owed.is_return) {
        let nodes = &owed.nodes;
        return format!("{nodes} may be out of its pools; once it is well: quorate put-back {first}");
    }
    format!(
        "complete the `{}` block{} by hand; {}",
        owed.what,
        on_nodes(&owed.nodes),
        owed.why()
    )
}

/// A service that was stopped and not started again, and what starts it.
pub(super) fn describe_stopped(stopped: &StoppedLedger) -> String {
    let state = match stopped.is_sure {
        true => "this run stopped it and did not start it again",
        false => "this run stopped it and has not confirmed that it is back up",
    };
    let start = match stopped.commands.is_empty() {
        true => String::new(),
        false => format!("; to start it, run `{}`", stopped.commands.join("; ")),
    };
    format!("{}{}: {state}{start}", stopped.service, on_nodes(&stopped.nodes))
}

/// What is not as it was: outages, services left stopped, members that are away.
fn describe_cluster(ledger: &Ledger, paint: Paint, lines: &mut Vec<String>) {
    for text in ledger.stays_out.values() {
        lines.push(entry(paint.notable("out"), 3, text, "", paint));
    }
    for text in &ledger.of_watches {
        lines.push(entry(paint.notable("watch"), 5, text, "", paint));
    }
    for outage in &ledger.outages {
        let text = match outage.lasted {
            Some(length) => format!("\"{}\" (lasted {})", outage.why, write_length(length)),
            None if ledger.open_outages().next().is_none() => {
                format!(
                    "\"{}\" (ended early; all stopped services are running again)",
                    outage.why
                )
            }
            None => format!(
                "\"{}\" (OUTAGE NOT OVER; it began {} into the run)",
                outage.why,
                write_length(outage.since)
            ),
        };
        lines.push(entry(paint.notable("outage"), 6, &text, "", paint));
    }
    for (service, nodes, why) in &ledger.left_stopped {
        let text = format!("{service}{} (reason: {why})", on_nodes(nodes));
        lines.push(entry(paint.notable("left stopped"), 12, &text, "", paint));
    }
    for stopped in &ledger.stopped {
        lines.push(entry(
            paint.bad("stopped"),
            7,
            &describe_stopped(stopped),
            "",
            paint,
        ));
    }
    if !ledger.rebooting.is_empty() {
        let text = format!("{}: not confirmed to be back up", ledger.rebooting);
        lines.push(entry(paint.bad("rebooted"), 8, &text, "", paint));
    }
    for (service, nodes) in &ledger.still_away {
        let is_left =
            |(known, left, _): &(String, NodeSet, String)| known == service && nodes.is_within(left);
        let nodes = &nodes.difference(&ledger.stays_out.keys().cloned().collect());
        if nodes.is_empty() {
            continue;
        }
        if service == POOL_MEMBER || service.ends_with("-pool") {
            let text =
                format!("{nodes}: takes no traffic; once the host is well, `quorate resume` puts it back");
            lines.push(entry(paint.bad("out of pool"), 11, &text, "", paint));
        } else if !ledger.left_stopped.iter().any(is_left) && !ledger.is_listed_as_stopped(service, nodes) {
            lines.push(entry(
                paint.bad("not ready"),
                9,
                &format!(
                    "{service}{}: quorate has not confirmed that this service is back up",
                    on_nodes(nodes)
                ),
                "",
                paint,
            ));
        }
    }
}

/// One line; `length` is what `word` takes without its colours.
fn entry(word: String, length: usize, text: &str, place: &str, paint: Paint) -> String {
    let blanks = " ".repeat(WIDTH.saturating_sub(length));
    let text = neutralise_text(text).replace('\n', "\n                ");
    let place = if place.is_empty() {
        String::new()
    } else {
        format!("  {}", paint.faint(place))
    };
    format!("  {word}{blanks}  {text}{place}")
}

fn on_nodes(nodes: &NodeSet) -> String {
    if nodes.is_empty() {
        String::new()
    } else {
        format!(" on {nodes}")
    }
}

fn describe_place(span: Span, sources: &SourceMap) -> String {
    let place = (span != Span::default()).then(|| sources.place(span)).flatten();
    place.map_or(String::new(), |place| place.to_string())
}
