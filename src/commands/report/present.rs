//! The progress display: what each host is doing now.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use console::{measure_text_width, truncate_str};

use super::phase::Phases;
use super::screen::{neutralise_text, write_length};
use super::wording::join_command;
use crate::inventory::{NodeName, NodeSet, forget_node, name_node};
use crate::journal::{Event, EventKind, NO_STEP, RunFailureKind, StepPlace, StepResult};
use crate::plan::StepId;
use crate::transport::StepPath;
use crate::value::write_duration;

/// Most rows of what is in hand.
const MOST_ROWS: usize = 8;
const BAR_WIDTH: usize = 20;

/// What is going on at this moment of a run: told by its events, drawn as a few rows.
#[derive(Debug, Default)]
pub(super) struct Present {
    /// The `on` blocks that have not ended, the outermost first.
    sets: Vec<Progress>,
    in_hand: BTreeMap<(StepId, Option<NodeName>), Doing>,
    /// The phase of each host, for when none of the runbook's own steps is running there.
    phases: BTreeMap<NodeName, Doing>,
    heard: BTreeMap<Option<NodeName>, Heard>,
    heard_count: u64,
}

/// How far an `on` has come.
#[derive(Debug)]
struct Progress {
    step: StepId,
    nodes: NodeSet,
    /// When each host at work began.
    began: BTreeMap<NodeName, Duration>,
    /// How long the finished hosts have taken, together.
    worked: Duration,
    done: usize,
    skipped: usize,
    failed: usize,
    unknown: usize,
}

/// Something that has begun and not ended.
#[derive(Debug, PartialEq, Eq)]
struct Doing {
    words: String,
    since: Duration,
    wait: Option<Wait>,
}

/// What is waited for.
#[derive(Debug, PartialEq, Eq)]
struct Wait {
    limit: Duration,
    measured: String,
}

/// The last line that a command has printed so far.
#[derive(Debug)]
struct Heard {
    line: String,
    number: u64,
}

impl Present {
    /// Takes in what happened. With `phases`, the work of modules appears only as the phase of its host.
    pub fn take(&mut self, event: &Event, phases: Option<&Phases<'_>>) {
        let phase_of = |path: &StepPath| phases.and_then(|it| it.of(path));
        match &event.what {
            EventKind::NodesChosen { place, .. } | EventKind::StepStarted { place, .. }
                if phase_of(&place.path).is_some() => {}
            EventKind::NodeEnded { path, .. } if phase_of(path).is_some() => {}
            EventKind::NodesChosen {
                place,
                nodes,
                left_out,
                ..
            } => {
                self.sets.push(Progress {
                    step: place.step,
                    nodes: nodes.difference(left_out),
                    began: BTreeMap::new(),
                    worked: Duration::ZERO,
                    done: 0,
                    skipped: 0,
                    failed: 0,
                    unknown: 0,
                });
            }
            EventKind::NodeStarted { step, node, .. } => {
                if let Some(set) = self.sets.iter_mut().rev().find(|set| set.step == *step) {
                    set.began.insert(node.clone(), event.at);
                }
            }
            EventKind::NodeEnded {
                step, node, result, ..
            } => self.end_node(event.at, *step, node, result),
            EventKind::StepStarted { place, what, command } => {
                let (words, _) = join_command(place, what, command.clone());
                self.begin(event.at, place, &words, None);
            }
            EventKind::StepEnded { place, .. } | EventKind::Waited { place, .. } => {
                let host = phase_of(&place.path).and_then(|it| it.1);
                if let Some(phase) = host.and_then(|it| self.phases.get_mut(&it)) {
                    phase.wait = None;
                }
                self.end(place);
            }
            EventKind::Waiting {
                place,
                what,
                reason,
                waited,
                limit,
                ..
            } => {
                let wait = Wait {
                    limit: *limit,
                    measured: one_line(reason),
                };
                let since = event.at.saturating_sub(*waited);
                let host = phase_of(&place.path).and_then(|it| it.1);
                match host.and_then(|it| self.phases.get_mut(&it)) {
                    Some(phase) => phase.wait = Some(wait),
                    None => self.begin(since, place, &format!("waiting for `{what}`"), Some(wait)),
                }
            }
            EventKind::RunEnded { .. } => *self = Present::default(),
            _ => {}
        }
    }

    pub fn set_phase(&mut self, host: &NodeName, words: &str, since: Duration) {
        let (words, wait) = (one_line(words), None);
        if self.sets.iter().any(|set| set.began.contains_key(host)) {
            self.phases.insert(host.clone(), Doing { words, since, wait });
        }
    }

    /// Takes in the last line that a command on a node has printed so far.
    pub fn hear(&mut self, node: Option<&NodeName>, line: &str) {
        self.heard_count += 1;
        let heard = Heard {
            line: one_line(line),
            number: self.heard_count,
        };
        self.heard.insert(node.cloned(), heard);
    }

    /// Draws it in so many columns. `now` is the time since the run began; `clock` writes a time that lies so far ahead.
    pub fn draw(&self, now: Duration, columns: usize, clock: impl Fn(Duration) -> String) -> Vec<String> {
        let mut rows = self.draw_head(now, columns, clock);
        let groups = self.gather();
        for group in groups.iter().take(MOST_ROWS) {
            self.draw_group(group, now, columns, &mut rows);
        }
        if groups.len() > MOST_ROWS {
            rows.push(format!("  … and {} more", groups.len() - MOST_ROWS));
        }
        rows.iter()
            .map(|row| truncate_str(row, columns, "…").into_owned())
            .collect()
    }

    fn begin(&mut self, since: Duration, place: &StepPlace, what: &str, wait: Option<Wait>) {
        if wait.is_none() {
            self.heard.remove(&place.node);
        }
        let words = one_line(what);
        let words = match &place.node {
            Some(node) => forget_node(&words, node),
            None => words,
        };
        let doing = Doing { words, since, wait };
        self.in_hand.insert((place.step, place.node.clone()), doing);
    }

    fn end(&mut self, place: &StepPlace) {
        self.in_hand.remove(&(place.step, place.node.clone()));
        self.heard.remove(&place.node);
    }

    fn end_node(&mut self, at: Duration, step: StepId, node: &NodeName, result: &StepResult) {
        self.in_hand.retain(|(_, known), _| known.as_ref() != Some(node));
        let Some(index) = self
            .sets
            .iter()
            .rposition(|set| set.step == step && set.nodes.contains(node))
        else {
            return;
        };
        let set = &mut self.sets[index];
        let count = match result {
            StepResult::Done => &mut set.done,
            StepResult::Skipped(_) | StepResult::NotReached => &mut set.skipped,
            StepResult::RunFailure(failure) if failure.kind == RunFailureKind::Unknown => &mut set.unknown,
            StepResult::RunFailure(_) => &mut set.failed,
        };
        *count += 1;
        let began = set.began.remove(node).filter(|_| *result == StepResult::Done);
        set.worked += at.saturating_sub(began.unwrap_or(at));
        if set.ended() >= set.nodes.len() {
            self.sets.remove(index);
        }
        if index == 0 {
            self.phases.remove(node);
        }
    }

    /// `[====>   ] 2/5 hosts  2m05s  about 3m left, until 03:42`, on as many rows as it takes.
    fn draw_head(&self, now: Duration, columns: usize, clock: impl Fn(Duration) -> String) -> Vec<String> {
        let set = self.sets.first().filter(|set| set.nodes.len() > 1);
        let mut parts = set.map(Progress::describe).unwrap_or_default();
        parts.push(write_length(now));
        parts.extend(set.and_then(|set| set.time_left(now)).map(|left| {
            let minutes = Duration::from_secs(left.as_secs().div_ceil(60).max(1) * 60);
            format!("about {} left, until {}", write_duration(minutes), clock(left))
        }));
        let mut rows = vec![String::new()];
        for part in parts {
            let row = rows.last_mut().expect("there is always a row");
            if row.is_empty() {
                *row = part;
            } else if measure_text_width(row) + 2 + measure_text_width(&part) <= columns {
                row.push_str(&format!("  {part}"));
            } else {
                rows.push(part);
            }
        }
        rows
    }

    /// What is in hand, those nodes together that do the same.
    fn gather(&self) -> Vec<Group<'_>> {
        let mut groups: Vec<Group> = Vec::new();
        let steps = self
            .in_hand
            .iter()
            .map(|((step, node), doing)| (*step, node.as_ref(), doing));
        let busy: BTreeSet<&NodeName> = steps.clone().filter_map(|it| it.1).collect();
        let phases = self.phases.iter().filter(|(host, _)| !busy.contains(host));
        for (step, node, doing) in phases
            .map(|(host, doing)| (NO_STEP, Some(host), doing))
            .chain(steps)
        {
            let known = groups
                .iter_mut()
                .find(|group| group.step == step && group.doing.words == doing.words && node.is_some());
            match (known, node) {
                (Some(group), Some(node)) => {
                    group.nodes.insert(node.clone());
                    // The one that has taken longest is the one to look at.
                    if doing.since < group.doing.since {
                        group.doing = doing;
                    }
                }
                _ => groups.push(Group {
                    step,
                    doing,
                    nodes: node.into_iter().cloned().collect(),
                }),
            }
        }
        groups
    }

    fn draw_group(&self, group: &Group, now: Duration, columns: usize, rows: &mut Vec<String>) {
        let nodes = group.nodes.to_string();
        let column = match nodes.is_empty() {
            true => String::new(),
            false => format!("{nodes}  "),
        };
        let took = write_length(now.saturating_sub(group.doing.since));
        let took = match &group.doing.wait {
            // A phase may have begun before its wait.
            Some(wait) if group.step != NO_STEP => format!("{took} of {}", write_length(wait.limit)),
            _ => took,
        };
        let words = name_node(&group.doing.words, &nodes);
        let whole = format!("  {took:>5}  {column}{words}");
        if measure_text_width(&whole) <= columns {
            rows.push(whole);
        } else {
            // What is done is worth a row of its own where one row is too short for both.
            rows.push(format!("  {took:>5}  {nodes}"));
            rows.push(format!("  {words}"));
        }
        if let Some(wait) = &group.doing.wait
            && !wait.measured.is_empty()
        {
            rows.push(format!("         {}", wait.measured));
        }
        let heard = self.heard.iter().filter(|(node, _)| match node {
            Some(node) => group.nodes.contains(node),
            None => group.nodes.is_empty(),
        });
        // What a module's commands print stays hidden.
        let heard = heard.filter(|_| group.step != NO_STEP);
        if let Some((node, heard)) = heard.max_by_key(|(_, heard)| heard.number) {
            let name = match node {
                Some(node) if group.nodes.len() > 1 => format!("{node}: "),
                _ => String::new(),
            };
            rows.push(format!("         │ {name}{}", heard.line));
        }
    }
}

impl Progress {
    fn ended(&self) -> usize {
        self.done + self.skipped + self.failed + self.unknown
    }

    fn describe(&self) -> Vec<String> {
        let (ended, all) = (self.ended(), self.nodes.len());
        let bar = format!("{}>", "=".repeat(ended * BAR_WIDTH / all));
        let counts = [
            (self.unknown, "unknown"),
            (self.failed, "failed"),
            (self.skipped, "skipped"),
        ];
        let counts = counts.into_iter().filter(|(count, _)| *count > 0);
        let counts = counts.map(|(count, word)| format!("{count} {word}"));
        Vec::from_iter(
            [format!("[{bar:BAR_WIDTH$}]"), format!("{ended}/{all} hosts")]
                .into_iter()
                .chain(counts),
        )
    }

    /// Assumes that the other hosts take as long as the finished ones, and that as many work at once as now.
    fn time_left(&self, now: Duration) -> Option<Duration> {
        let usual = self.worked.checked_div(u32::try_from(self.done).ok()?)?;
        let rests = self
            .began
            .values()
            .map(|began| (*began + usual).saturating_sub(now));
        let pending = self.nodes.len().saturating_sub(self.ended() + self.began.len());
        let work = rests.clone().sum::<Duration>() + usual * u32::try_from(pending).ok()?;
        let shared = work / u32::try_from(self.began.len().max(1)).ok()?;
        Some(rests.fold(shared, Duration::max))
    }
}

/// Nodes that do the same at this moment.
struct Group<'a> {
    step: StepId,
    doing: &'a Doing,
    nodes: NodeSet,
}

/// A text on one line, and harmless there.
fn one_line(text: &str) -> String {
    neutralise_text(text.trim()).replace(['\n', '\t'], " ")
}

#[cfg(test)]
mod tests;
