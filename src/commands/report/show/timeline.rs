use std::collections::HashMap;
use std::time::Duration;

use super::abreast::Abreast;
use super::document::{Cell, Table, Tone};
use super::heading_link::link_heading;
use super::human::{describe_begun_anew, describe_marked, describe_settled};
use super::moment::{Moment, Replay, ReplayEvent};
use crate::inventory::{NodeName, NodeSet, forget_node, name_node};
use crate::journal::{DebtKind, EventKind, RunFailure, RunFailureKind, StepPlace, StepResult};
use crate::plan::StepId;
use crate::report::screen::write_length;
use crate::report::wording::{describe_event, describe_verdict, is_decision, with_reason, write_step};

/// Something told in a line of a table.
pub(super) struct TimelineEntry {
    /// On which node.
    pub node: Option<NodeName>,
    /// Of which step.
    pub step: Option<StepId>,
    /// What.
    pub what: String,
    /// What came of it.
    pub result: String,
    /// How that is meant.
    pub tone: Tone,
    /// How long it took.
    pub took: Option<Duration>,
    /// The heading of a page that it is.
    pub link: Option<String>,
}

impl TimelineEntry {
    fn of(
        place: Option<&StepPlace>,
        what: impl Into<String>,
        result: impl Into<String>,
        tone: Tone,
    ) -> TimelineEntry {
        TimelineEntry {
            node: place.and_then(|place| place.node.clone()),
            step: place.map(|place| place.step),
            what: what.into(),
            result: result.into(),
            tone,
            took: None,
            link: None,
        }
    }

    fn taking(self, took: Duration) -> TimelineEntry {
        TimelineEntry {
            took: Some(took),
            ..self
        }
    }
}

/// Lines of a table, in which nodes that say the same are one.
#[derive(Default)]
struct Lines {
    lines: Vec<OneLine>,
    known: HashMap<Key, usize>,
}

/// What makes lines of several nodes one: their set, the step, what and the result.
type Key = (usize, Option<StepId>, String, String);

struct OneLine {
    /// When the first of its nodes began.
    since: Duration,
    /// When the last one ended.
    at: Duration,
    wall: String,
    nodes: NodeSet,
    said: TimelineEntry,
}

impl Lines {
    fn add(&mut self, moment: &Moment, mut said: TimelineEntry, set: Option<usize>) {
        let node = said.node.clone();
        let since = moment.at.saturating_sub(said.took.unwrap_or_default());
        if let (Some(node), Some(set)) = (&node, set) {
            said.what = forget_node(&said.what, node);
            said.result = forget_node(&said.result, node);
            let key = (set, said.step, said.what.clone(), said.result.clone());
            let known = self.known.get(&key).map(|index| &mut self.lines[*index]);
            match known {
                // A node that says the same again, as in a loop, has a line of its own.
                Some(line) if !line.nodes.contains(node) => {
                    line.nodes.insert(node.clone());
                    line.since = line.since.min(since);
                    line.at = moment.at;
                    line.wall.clone_from(&moment.wall);
                    line.said.took = said.took.map(|_| line.at.saturating_sub(line.since));
                    return;
                }
                _ => {
                    self.known.insert(key, self.lines.len());
                }
            }
        }
        self.lines.push(OneLine {
            since,
            at: moment.at,
            wall: moment.wall.clone(),
            nodes: node.into_iter().collect(),
            said,
        });
    }

    fn rows(mut self, has_length: bool) -> Vec<Vec<Cell>> {
        self.lines.sort_by_key(|line| line.at);
        let rows = self.lines.into_iter().map(|line| {
            let nodes = line.nodes.to_string();
            let mut row = vec![
                Cell::plain(line.wall),
                Cell::plain(write_length(line.at)),
                Cell::plain(nodes.clone()),
                Cell::plain(name_node(&line.said.what, &nodes)),
                Cell {
                    link: line.said.link,
                    ..Cell::toned(name_node(&line.said.result, &nodes), line.said.tone)
                },
            ];
            if has_length {
                row.push(Cell::plain(line.said.took.map(write_length).unwrap_or_default()));
            }
            row
        });
        rows.collect()
    }
}

/// What happened, in its order.
pub(super) fn tell_timeline(replay: &Replay) -> Table {
    let unfinished = replay.unfinished();
    let mut lines = Lines::default();
    let mut abreast = Abreast::default();
    let mut commands = HashMap::new();
    for (index, moment) in replay.moments.iter().enumerate() {
        if let ReplayEvent::Event(event) = &moment.what {
            abreast.hear(&event.what);
            if let EventKind::StepStarted { place, command, .. } = &event.what {
                commands.insert((place.node.clone(), place.step), command.clone());
            }
        }
        let is_unfinished = unfinished.binary_search(&index).is_ok();
        let Some(mut said) = describe_moment(moment, is_unfinished) else {
            continue;
        };
        if let ReplayEvent::Event(event) = &moment.what
            && let EventKind::StepEnded { place, what, .. } = &event.what
        {
            let command = commands.remove(&(place.node.clone(), place.step)).flatten();
            said.what = write_step(place, what, command);
        }
        if let ReplayEvent::Event(event) = &moment.what
            && let EventKind::Note { place, .. } = &event.what
        {
            said.link = link_heading(&replay.sources, place.span);
        }
        let set = said.node.as_ref().and_then(|node| abreast.set_of(node));
        lines.add(moment, said, set);
    }
    Table {
        caption: "What happened, in order",
        head: &["Time (UTC)", "Elapsed", "Nodes", "What", "Result", "Took"],
        rows: lines.rows(true),
    }
}

/// Guards and waits, with what was measured.
pub(super) fn tell_guards(replay: &Replay) -> Table {
    let mut lines = Lines::default();
    let mut abreast = Abreast::default();
    let mut waited: HashMap<(Option<NodeName>, StepId), Option<String>> = HashMap::new();
    for moment in &replay.moments {
        let ReplayEvent::Event(event) = &moment.what else {
            continue;
        };
        abreast.hear(&event.what);
        if let EventKind::Waiting {
            place,
            reason,
            is_holding,
            ..
        } = &event.what
        {
            // How long something holds already changes all the time, and is no news.
            let news = (!is_holding).then(|| reason.clone());
            let told = waited.insert((place.node.clone(), place.step), news.clone());
            if told == Some(news) {
                continue;
            }
        }
        if let Some(said) = describe_guard(&event.what) {
            let set = said.node.as_ref().and_then(|node| abreast.set_of(node));
            lines.add(moment, said, set);
        }
    }
    Table {
        caption: "Guards and waits, with what was measured",
        head: &["Time (UTC)", "Elapsed", "Nodes", "Guard", "Answer"],
        rows: lines.rows(false),
    }
}

/// Questions, outages, overrides and what else people decided.
pub(super) fn tell_decisions(replay: &Replay) -> Table {
    let mut lines = Lines::default();
    let mut abreast = Abreast::default();
    for moment in &replay.moments {
        let said = match &moment.what {
            ReplayEvent::Event(event) => {
                abreast.hear(&event.what);
                describe_remark(&event.what).filter(|_| is_decision(&event.what))
            }
            ReplayEvent::BrokenOff => None,
            ReplayEvent::Resumed(_)
            | ReplayEvent::Settled(_)
            | ReplayEvent::Marked(_)
            | ReplayEvent::BegunAnew(_) => describe_moment(moment, false),
        };
        if let Some(said) = said {
            let set = said.node.as_ref().and_then(|node| abreast.set_of(node));
            lines.add(moment, said, set);
        }
    }
    Table {
        caption: "What people decided, and why",
        head: &["Time (UTC)", "Elapsed", "Nodes", "What", "Answer or reason"],
        rows: lines.rows(false),
    }
}

/// A guard or wait in words; `None` for everything else.
pub(super) fn describe_guard(what: &EventKind) -> Option<TimelineEntry> {
    Some(match what {
        EventKind::Asked {
            place,
            what,
            holds,
            reason,
            shown_only,
        } => {
            let (_, word) = describe_verdict(*holds);
            let tone = holds.map_or(Tone::Notable, |it| if it { Tone::Good } else { Tone::Bad });
            let (word, tone) = match shown_only {
                true => (
                    format!("not enforced in a dry run; currently it {word}"),
                    Tone::Passed,
                ),
                false => (word.to_owned(), tone),
            };
            TimelineEntry::of(Some(place), what, with_reason(&word, reason), tone)
        }
        EventKind::Overridden { .. } => return describe_remark(what),
        EventKind::Waiting {
            place,
            what,
            reason,
            waited,
            limit,
            ..
        } => {
            let word = format!("waiting ({} of {})", write_length(*waited), write_length(*limit));
            TimelineEntry::of(Some(place), what, with_reason(&word, reason), Tone::Plain)
        }
        EventKind::Waited {
            place,
            what,
            came,
            reason,
            waited,
        } => {
            let (word, tone) = match came {
                true => ("held after", Tone::Good),
                false => ("gave up after", Tone::Bad),
            };
            let word = format!("{word} {}", write_length(*waited));
            TimelineEntry::of(Some(place), what, with_reason(&word, reason), tone).taking(*waited)
        }
        _ => return None,
    })
}

fn describe_moment(moment: &Moment, is_unfinished: bool) -> Option<TimelineEntry> {
    Some(match &moment.what {
        ReplayEvent::Event(event) => match &event.what {
            EventKind::StepStarted { place, what, command } if is_unfinished => {
                let what = write_step(place, what, command.clone());
                TimelineEntry::of(
                    Some(place),
                    what,
                    "started; its outcome is unknown",
                    Tone::Notable,
                )
            }
            what => {
                return describe_run(what)
                    .or_else(|| describe_done(what))
                    .or_else(|| describe_remark(what));
            }
        },
        ReplayEvent::BrokenOff => TimelineEntry::of(None, "the run was interrupted", "broken off", Tone::Bad),
        ReplayEvent::Resumed(resumption) => {
            let accepted = match resumption.accepted {
                Some(_) => "the changes were accepted",
                None => "the same runbook and inventory",
            };
            let what = format!("resumed by {}@{}", resumption.who, resumption.host);
            TimelineEntry::of(None, what, accepted, Tone::Notable)
        }
        ReplayEvent::Settled(settled) => TimelineEntry {
            node: settled.node.as_deref().map(NodeName::from),
            ..TimelineEntry::of(None, describe_settled(settled), "settled", Tone::Notable)
        },
        ReplayEvent::BegunAnew(anew) => {
            TimelineEntry::of(None, describe_begun_anew(anew), "started again", Tone::Notable)
        }
        ReplayEvent::Marked(marked) => TimelineEntry {
            node: marked.node.as_deref().map(NodeName::from),
            ..TimelineEntry::of(None, describe_marked(marked), "marked", Tone::Notable)
        },
    })
}

/// How the run began and ended.
fn describe_run(what: &EventKind) -> Option<TimelineEntry> {
    Some(match what {
        EventKind::RunStarted {
            simulated, dry_run, ..
        } => {
            let mut result = String::new();
            if *simulated {
                result.push_str("SIMULATED: no real node is touched ");
            }
            if *dry_run {
                result.push_str("DRY RUN: nothing is changed");
            }
            TimelineEntry::of(None, "the run begins", result.trim_end(), Tone::Notable)
        }
        EventKind::RunEnded { failure, exit_code } => {
            let (word, tone) = match (failure, exit_code) {
                (None, 0) => ("done".to_owned(), Tone::Good),
                (Some(failure), _) => (failure.kind.word().to_owned(), tone_of(failure)),
                (None, _) => ("failed".to_owned(), Tone::Bad),
            };
            let word = format!("{word} (exit code {exit_code})");
            TimelineEntry::of(None, "the run ends", word, tone)
        }
        _ => return None,
    })
}

/// What was done, or not done, by the run.
fn describe_done(what: &EventKind) -> Option<TimelineEntry> {
    Some(match what {
        EventKind::NodesChosen {
            place,
            nodes,
            mode,
            left_out,
        } => {
            let left = match left_out.is_empty() {
                true => String::new(),
                false => format!("{left_out} excluded by --limit"),
            };
            let what = format!("on {}, {mode}", nodes.difference(left_out));
            TimelineEntry::of(Some(place), what, left, Tone::Plain)
        }
        EventKind::NodeEnded {
            step, node, result, ..
        } => {
            let (word, tone) = match result {
                // The step that failed has the reason.
                StepResult::RunFailure(failure) => (failure.kind.word().to_owned(), tone_of(failure)),
                other => describe_result(other),
            };
            TimelineEntry {
                node: Some(node.clone()),
                step: Some(*step),
                ..TimelineEntry::of(None, "end of the block", word, tone)
            }
        }
        EventKind::StepEnded {
            place,
            what,
            result,
            took,
            ..
        } => {
            let (word, tone) = describe_result(result);
            TimelineEntry::of(Some(place), what, word, tone).taking(*took)
        }
        EventKind::HeldBack { place, what, command } => {
            let what = write_step(place, what, command.clone());
            TimelineEntry::of(Some(place), what, "not run (dry run)", Tone::Passed)
        }
        EventKind::GroupChanged {
            group,
            node,
            joined,
            now,
        } => TimelineEntry {
            node: Some(node.clone()),
            ..TimelineEntry::of(
                None,
                format!("{} {group}", if *joined { "joins" } else { "leaves" }),
                format!("{group} is now {now}"),
                Tone::Plain,
            )
        },
        // What holds stands among the guards.
        EventKind::Asked {
            holds: Some(false) | None,
            shown_only: false,
            ..
        }
        | EventKind::Waited { .. } => return describe_guard(what),
        _ => return None,
    })
}

/// What the script said of itself, and what came of it.
fn describe_remark(what: &EventKind) -> Option<TimelineEntry> {
    let it = describe_event(what, false)?;
    let mut entry = TimelineEntry::of(Some(it.place), it.subject, it.result, Tone::Notable);
    match what {
        EventKind::Note { .. } => entry.tone = Tone::Plain,
        EventKind::Answered { answer, .. } if answer == "yes" => entry.tone = Tone::Plain,
        EventKind::PassedOver { .. } => entry.tone = Tone::Passed,
        // In these two, the row of the failed step has the reason.
        EventKind::CleaningUp { what, .. } if what == DebtKind::Undo.word() => {
            entry.result = "after the failure".to_owned()
        }
        EventKind::Caught { failure, .. } => {
            entry.node = entry.node.or_else(|| failure.node.clone());
            entry.result = failure.kind.word().to_owned();
        }
        _ => {}
    }
    Some(entry)
}

/// How a step or a node ended, in words.
pub(super) fn describe_result(result: &StepResult) -> (String, Tone) {
    match result {
        StepResult::Done => ("done".to_owned(), Tone::Good),
        StepResult::Skipped(why) => (format!("skipped, {why}"), Tone::Passed),
        StepResult::NotReached => ("not reached".to_owned(), Tone::Passed),
        StepResult::RunFailure(failure) => {
            let word = failure.kind.word();
            (format!("{word}: {}", failure.message), tone_of(failure))
        }
    }
}

/// How a step or a node ended, in a word.
pub(super) fn name_result(result: &StepResult) -> &'static str {
    match result {
        StepResult::Done => "done",
        StepResult::Skipped(_) => "skipped",
        StepResult::NotReached => "not reached",
        StepResult::RunFailure(failure) => failure.kind.word(),
    }
}

fn tone_of(failure: &RunFailure) -> Tone {
    match failure.kind {
        RunFailureKind::Unknown | RunFailureKind::Paused | RunFailureKind::Declined => Tone::Notable,
        _ => Tone::Bad,
    }
}
