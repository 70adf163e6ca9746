//! The live output of a run.

mod brief;
mod captions;
mod draw;
mod guards;
mod selection;
mod steps;
#[cfg(test)]
mod tests;

use std::collections::{HashMap, HashSet};
use std::io::Write;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use self::brief::Brief;
use self::captions::Captions;
use self::selection::is_routine;
use super::LiveView;
use super::difference::{show_differences, take_alike};
use super::gather::{Gather, Gathered, Mark, ReportLine};
use super::ledger::Ledger;
use super::screen::{Paint, neutralise_text};
use super::summary::draw_ledger;
use super::wording::{describe_end, describe_fan_out, describe_remark};
use crate::diagnostic::SourceMap;
use crate::diagnostic::text::write_count;
use crate::inventory::{NodeName, NodeSet, forget_node};
use crate::journal::{Event, EventKind, FanOut, Recorder, StepResult};
use crate::plan::StepId;
use crate::transport::{LongOutput, StepPath};

/// How the report is drawn.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReportStyle {
    /// With colours.
    pub coloured: bool,
    /// How much is told.
    pub detail: Detail,
    /// Whether output in which nodes differ is told as its differences.
    pub with_differences: bool,
    /// Whether it stands by itself, with a first line, the steps' numbers, and the ledger.
    pub is_framed: bool,
}

/// How much is told.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Detail {
    /// What goes wrong, what the script says or shows itself, and the ledger.
    Quiet,
    /// Every step, and the beginning of what it prints.
    Usual,
    /// Every step, and all that it prints.
    Verbose,
}

/// Prints what happens as it happens, for a person, and the ledger at the end.
pub struct LiveReport<'a, W: Write> {
    out: W,
    sources: &'a SourceMap,
    captions: Captions<'a>,
    /// Set if the report is by hosts and phases.
    brief: Option<Brief<'a>>,
    style: ReportStyle,
    view: Option<Rc<LiveView>>,
    is_closed: bool,
    /// Whether it is read while the run goes on, and not from a journal.
    is_at_run: bool,
    /// Whether what happens was told before the run was interrupted.
    is_recalling: bool,
    /// What waits for the end of a question on the same terminal.
    held: String,
    steps: u32,
    sets: Vec<OpenSet>,
    gather: Gather,
    /// The nodes of the `on` that ended last, when they worked side by side: what is asked at
    /// the end of an `outage` is asked of all of them.
    afterwards: NodeSet,
    is_dry: bool,
    /// Whether a dry run has skipped a change so far.
    has_skipped_change: bool,
    /// The commands of the steps in flight.
    in_flight: HashMap<(Option<NodeName>, StepId), Option<String>>,
    long_output: Option<Arc<LongOutput>>,
    /// Those of them whose lines are shown as they come.
    followed: HashSet<StepPath>,
    /// What each wait said last, and when.
    told_waits: HashMap<(StepId, Option<NodeName>), (String, Duration)>,
    /// Troubles that were shown.
    told: HashSet<(String, Option<NodeName>)>,
    /// The time of the run, and when the last line was printed.
    now: Duration,
    printed_at: Duration,
    /// Everything but output, for the ledger.
    events: Vec<Event>,
}

/// An `on` that has not ended.
struct OpenSet {
    step: StepId,
    nodes: NodeSet,
    alive: NodeSet,
    is_serial: bool,
    /// Whether its nodes come in batches or by domain: what one batch says is not mixed with the next.
    is_batched: bool,
    /// Whether one node is enough: the others are not asked then.
    needs_one: bool,
    /// How many nodes are in hand.
    in_hand: usize,
}

impl<'a, W: Write> LiveReport<'a, W> {
    /// Prints to `out`, above the view if there is one; places are looked up in `sources`.
    pub fn new(out: W, sources: &'a SourceMap, style: ReportStyle, view: Option<Rc<LiveView>>) -> Self {
        LiveReport {
            out,
            sources,
            captions: Captions::new(sources),
            brief: None,
            style,
            view,
            is_closed: false,
            is_at_run: false,
            is_recalling: false,
            held: String::new(),
            steps: 0,
            sets: Vec::new(),
            gather: Gather::default(),
            afterwards: NodeSet::default(),
            is_dry: false,
            has_skipped_change: false,
            in_flight: HashMap::new(),
            long_output: None,
            followed: HashSet::new(),
            told_waits: HashMap::new(),
            told: HashSet::new(),
            now: Duration::ZERO,
            printed_at: Duration::ZERO,
            events: Vec::new(),
        }
    }

    /// Tells it to whoever runs it: which option gave an answer, and in the ledger nothing that is told in full
    /// after the report. No journal has either.
    pub fn at_run(self) -> Self {
        LiveReport {
            is_at_run: true,
            ..self
        }
    }

    /// Reports hosts and phases instead of every step, unless the style asks for more or less.
    pub(crate) fn by_phases(self) -> Self {
        let is_usual = self.style.detail == Detail::Usual && self.style.is_framed;
        LiveReport {
            brief: is_usual.then(|| Brief::new(self.sources)),
            ..self
        }
    }

    fn paint(&self) -> Paint {
        Paint {
            coloured: self.style.coloured,
        }
    }

    /// Writes lines above what is going on.
    fn print(&mut self, text: &str) {
        self.print_as_is(&crate::diagnostic::screen::fit_to_screen(text));
    }

    fn print_as_is(&mut self, text: &str) {
        if self.is_closed || self.is_recalling {
            return;
        }
        self.printed_at = self.now;
        let written = match &self.view {
            // Nothing is written into a question.
            Some(view) if view.is_aside() => {
                self.held.push_str(text);
                return;
            }
            Some(view) => {
                let text = std::mem::take(&mut self.held) + text;
                view.write_above(&mut self.out, &text)
            }
            None => self
                .out
                .write_all(text.as_bytes())
                .and_then(|()| self.out.flush()),
        };
        // A reader that went away must not stop a run between two acts.
        self.is_closed = written.is_err();
    }

    /// Prints a line of its own, after all that nodes have said so far.
    pub(super) fn interject(&mut self, text: &str) {
        let rest = self.gather.take_all();
        self.print_gathered(rest);
        self.print(text);
    }

    /// `[ 3/12] `, or blanks of the same width for what is not written in the script itself.
    fn number(&self, step: StepId) -> String {
        let width = self.steps.to_string().len();
        if self.steps == 0 {
            return "  ".to_owned();
        }
        if step.0 < self.steps {
            format!("[{:>width$}/{}] ", step.0 + 1, self.steps)
        } else {
            " ".repeat(2 * width + 4)
        }
    }

    /// Shows a line of a node, or gathers it where nodes work side by side.
    fn show(&mut self, at: Duration, node: Option<&NodeName>, line: ReportLine, took: Option<Duration>) {
        if self.style.detail == Detail::Quiet && !line.is_loud {
            return;
        }
        match node.and_then(|node| Some((node, self.side_by_side(node)?))) {
            Some((node, alive)) => {
                let is_urgent = matches!(line.mark, Mark::Bad | Mark::Unknown);
                let line = ReportLine {
                    words: forget_node(&line.words, node),
                    command: line.command.map(|command| forget_node(&command, node)),
                    said: match line.latest.is_empty() {
                        true => line.said,
                        // Progress is told again and again: a line of each node would flood the report.
                        false => forget_node(&line.said, node),
                    },
                    ..line
                };
                self.gather.add(at, node, line, took);
                let ready = match is_urgent {
                    true => self.gather.take_all(),
                    false => self.gather.take_ready(at, &alive),
                };
                self.print_gathered(ready);
            }
            None => {
                let rest = self.gather.take_all();
                self.print_gathered(rest);
                let drawn = self.draw(node.map(ToString::to_string), &line, took);
                self.print_as_is(&drawn);
            }
        }
    }

    /// The nodes that work side by side with `node`; `None` when it works alone.
    fn side_by_side(&self, node: &NodeName) -> Option<NodeSet> {
        match self.sets.iter().rev().find(|set| set.nodes.contains(node)) {
            Some(set) => (!set.is_serial && !set.needs_one).then(|| set.alive.clone()),
            None => self.afterwards.contains(node).then(|| self.afterwards.clone()),
        }
    }

    fn print_gathered(&mut self, mut lines: Vec<Gathered>) {
        while !lines.is_empty() {
            let mut alike = take_alike(&mut lines);
            if self.style.with_differences {
                show_differences(&mut alike);
            }
            for Gathered {
                line, nodes, took, ..
            } in alike
            {
                let drawn = self.draw(Some(nodes.to_string()), &line, took);
                self.print_as_is(&drawn);
            }
        }
    }

    fn show_start(&mut self, what: &EventKind) {
        let EventKind::RunStarted {
            cluster,
            simulated,
            dry_run,
            runbook,
            steps,
        } = what
        else {
            return;
        };
        self.is_dry = *dry_run;
        if !self.style.is_framed {
            return;
        }
        let paint = self.paint();
        let mut first = paint.strong(&format!("cluster {}", neutralise_text(cluster)));
        if *simulated {
            first.push_str(&paint.notable("  SIMULATED: no real node is touched"));
        }
        if *dry_run {
            first.push_str(&paint.notable("  DRY RUN: nothing is changed"));
        }
        if !runbook.is_empty() {
            first.push_str(&format!("  runbook {runbook}"));
        }
        if self.brief.is_none() {
            self.steps = *steps;
            first.push_str(&format!("  {}", write_count(*steps as usize, "step")));
        }
        self.print(&format!("{first}\n"));
    }

    fn show_set(&mut self, what: &EventKind) {
        let EventKind::NodesChosen {
            place,
            nodes,
            mode,
            left_out,
        } = what
        else {
            return;
        };
        let rest = self.gather.take_all();
        self.print_gathered(rest);
        let alive = nodes.difference(left_out);
        let left = match left_out.is_empty() {
            true => String::new(),
            false => format!("; {left_out} excluded by --limit"),
        };
        let words = describe_fan_out(&alive, mode) + &left;
        let number = self.paint().faint(&self.number(place.step));
        let words = self.paint().strong(&words);
        // The lines of hosts that work side by side name them all.
        let is_plain = alive.len() == 1 || matches!(mode, FanOut::InParallel | FanOut::Any);
        let is_implied = self.brief.is_some() && is_plain && !alive.is_empty() && left_out.is_empty();
        if self.style.detail != Detail::Quiet && !is_implied {
            self.print(&format!("{number}{words}\n"));
        }
        self.sets.push(OpenSet {
            step: place.step,
            // Hosts that start at different times have no lines in common.
            is_serial: *mode == FanOut::Serially || mode.follows_budgets() || alive.len() <= 1,
            is_batched: matches!(mode, FanOut::InBatches | FanOut::By(_)),
            needs_one: *mode == FanOut::Any,
            in_hand: 0,
            nodes: alive.clone(),
            alive,
        });
    }

    fn end_node(&mut self, at: Duration, step: StepId, node: &NodeName, result: &StepResult) {
        let found = self.find_set(step, node);
        let count = found.map(|index| {
            let set = &self.sets[index];
            (set.alive.len() - 1, set.nodes.len())
        });
        if let Some((mark, word, why)) = describe_end(result, node, &self.told, self.is_dry) {
            let words = match count {
                Some((left, all)) if all > 1 && self.sets[found.unwrap_or(0)].is_serial => {
                    format!("{word} (node {} of {all})", all - left)
                }
                _ => word.to_owned(),
            };
            let line = ReportLine {
                ends_node: true,
                ..ReportLine::of(step, mark, words).saying(why)
            };
            self.show(at, Some(node), line, None);
        }
        self.leave_set(at, step, node, result);
    }

    fn find_set(&self, step: StepId, node: &NodeName) -> Option<usize> {
        let mut sets = self.sets.iter();
        sets.rposition(|set| set.step == step && set.alive.contains(node))
    }

    fn leave_set(&mut self, at: Duration, step: StepId, node: &NodeName, result: &StepResult) {
        self.in_flight
            .retain(|(known, _), _| known.as_ref() != Some(node));
        let Some(index) = self.find_set(step, node) else {
            return;
        };
        self.sets[index].alive.remove(node);
        if !self.sets[index].is_serial {
            // The others may only have waited for this node, so their lines may be complete now.
            let set = &mut self.sets[index];
            set.in_hand = set.in_hand.saturating_sub(1);
            let ready = match set.is_batched && set.in_hand == 0 {
                true => self.gather.take_all(),
                false => self.gather.take_ready(at, &set.alive),
            };
            self.print_gathered(ready);
        }
        let is_enough = self.sets[index].needs_one && matches!(result, StepResult::Done);
        if self.sets[index].alive.is_empty() || is_enough {
            let rest = self.gather.take_all();
            self.print_gathered(rest);
            let set = self.sets.remove(index);
            self.afterwards = if set.is_serial || set.needs_one {
                NodeSet::default()
            } else {
                set.nodes
            };
        }
    }

    fn show_ledger(&mut self) {
        let rest = self.gather.take_all();
        self.print_gathered(rest);
        if !self.style.is_framed {
            return;
        }
        let ledger = Ledger::of(&self.events);
        let drawn = draw_ledger(&ledger, self.sources, self.paint(), self.is_at_run);
        self.print(&format!("\n{drawn}"));
    }
}

impl<W: Write> Recorder for LiveReport<'_, W> {
    fn recall(&mut self, event: &Event) {
        self.is_recalling = !matches!(event.what, EventKind::RunStarted { .. });
        self.record(event);
        self.gather.take_all();
        (self.is_recalling, self.printed_at) = (false, event.at);
    }

    fn pass(&mut self, at: Duration) {
        if let Some(view) = &self.view {
            view.pass(at);
        }
        let alive: Vec<NodeSet> = self
            .sets
            .iter()
            .filter(|set| !set.is_serial)
            .map(|set| set.alive.clone())
            .collect();
        for alive in alive {
            let ready = self.gather.take_ready(at, &alive);
            self.print_gathered(ready);
        }
        self.now = at;
        self.show_new_lines();
        self.show_heartbeat();
    }

    fn record(&mut self, event: &Event) {
        self.now = event.at;
        self.events.push(event.without_output());
        if let Some(view) = &self.view {
            view.take(event, self.brief.as_ref().map(Brief::phase_finder));
        }
        if !self.held.is_empty() {
            self.print("");
        }
        let without_lines = self.end_long_command(event);
        let event = without_lines.as_ref().unwrap_or(event);
        if let Some(mut brief) = self.brief.take() {
            let is_shown = self.summarise(&mut brief, event);
            self.brief = Some(brief);
            if is_shown {
                return;
            }
        }
        let at = event.at;
        match &event.what {
            what if self.style.detail != Detail::Verbose && !self.is_dry && is_routine(what) => {}
            EventKind::RunStarted { .. } => self.show_start(&event.what),
            EventKind::NodesChosen { .. } => self.show_set(&event.what),
            EventKind::NodeStarted { step, node, .. } => {
                let mut sets = self.sets.iter_mut().rev();
                if let Some(set) = sets.find(|set| set.step == *step && set.alive.contains(node)) {
                    set.in_hand += 1;
                }
            }
            EventKind::NodeEnded {
                step, node, result, ..
            } => self.end_node(at, *step, node, result),
            EventKind::StepStarted { place, command, .. } => {
                let key = (place.node.clone(), place.step);
                self.in_flight.insert(key, command.clone());
            }
            EventKind::StepEnded { .. } => self.end_step(at, &event.what),
            EventKind::HeldBack { place, what, command } => {
                self.has_skipped_change = true;
                let (words, command) = self.name_step(place, what, command.clone());
                let words = format!("{words} (skipped: dry run)");
                let line = ReportLine {
                    command,
                    ..ReportLine::of(place.step, Mark::Passed, words)
                };
                self.show(at, place.node.as_ref(), line, None);
            }
            EventKind::Waiting { .. } => self.show_waiting(at, &event.what),
            EventKind::Waited { .. } => self.show_waited(at, &event.what),
            EventKind::Asked { .. } => self.show_asked(at, &event.what),
            EventKind::TokenTaken { .. }
            | EventKind::TokenReturned { .. }
            | EventKind::GroupChanged { .. } => {
                self.show_member(at, &event.what);
            }
            EventKind::RunEnded { .. } => self.show_ledger(),
            what => {
                if let Some((place, line)) = describe_remark(what, self.is_at_run) {
                    self.show(at, place.node.as_ref(), line, None);
                }
            }
        }
    }
}
