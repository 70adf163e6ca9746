//! The report of `quorate copy` and `quorate fetch`: files and hosts, with equal hosts together.

use std::collections::BTreeMap;
use std::io::Write;
use std::rc::Rc;
use std::time::Duration;

use super::screen::{Paint, neutralise_text, write_length};
use super::summary::kind_word;
use super::wording::{describe_event, is_decision};
use super::{Detail, LiveView, ReportStyle};
use crate::inventory::{NodeName, NodeSet, forget_node, name_node};
use crate::journal::{
    CaughtBy, Event, EventKind, Recorder, RunFailure, RunFailureKind, STAYS_OUT, StepPlace, StepResult,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Direction {
    ToNodes,
    FromNodes,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
enum HostState {
    Changed,
    Unchanged,
    Failed,
    Unknown,
    #[default]
    NotReached,
}

/// What happened on one host.
#[derive(Default)]
struct Host {
    state: HostState,
    has_changed: bool,
    /// Finished files and their differences.
    lines: Vec<String>,
    /// The change that is under way.
    pending: Vec<String>,
    failures: Vec<String>,
    /// After a failure, these name the files that were restored.
    cleanups: Vec<String>,
    /// The title of the command that runs.
    title: String,
}

/// Collects the events of the module `files`, and prints when the run ends.
pub(crate) struct TransferReport<W> {
    out: W,
    direction: Direction,
    style: ReportStyle,
    view: Option<Rc<LiveView>>,
    cluster: String,
    is_dry: bool,
    hosts: BTreeMap<NodeName, Host>,
}

impl<W: Write> TransferReport<W> {
    pub fn new(out: W, direction: Direction, style: ReportStyle, view: Option<Rc<LiveView>>) -> Self {
        TransferReport {
            out,
            direction,
            style,
            view,
            cluster: String::new(),
            is_dry: false,
            hosts: BTreeMap::new(),
        }
    }

    fn host(&mut self, place: &StepPlace) -> Option<&mut Host> {
        self.hosts.get_mut(place.node.as_ref()?)
    }

    fn end_step(&mut self, place: &StepPlace, result: &StepResult, output: &str) {
        let (direction, is_dry) = (self.direction, self.is_dry);
        let Some(host) = self.host(place) else { return };
        match result {
            StepResult::RunFailure(failure) => host.fail(failure),
            _ if place.path.is_cleanup() => host.cleanups.push(host.title.clone()),
            _ if place.path.is_bookkeeping() => {}
            _ if is_dry => host.lines.extend(output.lines().map(|line| format!("│ {line}"))),
            _ if direction == Direction::FromNodes => {
                host.has_changed = true;
                host.lines.push(host.title.clone());
            }
            _ => {
                host.has_changed = true;
                host.lines.append(&mut host.pending);
            }
        }
    }

    fn draw_hosts(&self, paint: Paint) -> String {
        let mut groups: BTreeMap<(HostState, Vec<String>, Vec<String>), NodeSet> = BTreeMap::new();
        for (node, host) in &self.hosts {
            // The name of a host may also be a word in a file, so only the paths of a fetch lose it.
            let forget = |lines: &[String]| match self.direction {
                Direction::FromNodes => lines.iter().map(|line| forget_node(line, node)).collect(),
                Direction::ToNodes => lines.to_vec(),
            };
            let is_shown = self.style.detail != Detail::Quiet || !host.failures.is_empty();
            if is_shown && host.lines.len() + host.failures.len() > 0 {
                let key = (host.state, forget(&host.lines), forget(&host.failures));
                groups.entry(key).or_default().insert(node.clone());
            }
        }
        let mut text = String::new();
        for ((_, lines, failures), nodes) in groups {
            let nodes = nodes.to_string();
            let draw = |line: &String| match self.direction {
                Direction::FromNodes => neutralise_text(&name_node(line, &nodes)),
                Direction::ToNodes => neutralise_text(line),
            };
            text.push_str(&format!("{}\n", paint.strong(&nodes)));
            text.extend(lines.iter().map(|line| format!("  {}\n", draw(line))));
            text.extend(
                failures
                    .iter()
                    .map(|line| format!("  {} {}\n", paint.bad("✗"), draw(line))),
            );
        }
        text
    }

    fn draw_summary(
        &self,
        failure: Option<&RunFailure>,
        exit_code: u8,
        took: Duration,
        paint: Paint,
    ) -> String {
        let mut states: BTreeMap<HostState, NodeSet> = BTreeMap::new();
        for (node, host) in &self.hosts {
            states.entry(host.state).or_default().insert(node.clone());
        }
        let describe = |(state, nodes): (HostState, NodeSet)| match (state, self.direction) {
            (HostState::Changed, _) if self.is_dry => format!("{} {nodes}", paint.notable("would change")),
            (HostState::Changed, Direction::ToNodes) => format!("{} to {nodes}", paint.good("copied")),
            (HostState::Changed, Direction::FromNodes) => format!("{} from {nodes}", paint.good("fetched")),
            (HostState::Unchanged, _) => format!("unchanged on {nodes}"),
            (HostState::Failed, _) => format!("{} on {nodes}", paint.bad("failed")),
            (HostState::Unknown, _) => format!("{} on {nodes}", paint.bad("outcome unknown")),
            (HostState::NotReached, _) => format!("not started on {nodes}"),
        };
        let mut parts: Vec<String> = states.into_iter().map(describe).collect();
        let mut text = String::new();
        if let Some(failure) = failure {
            if !self
                .hosts
                .values()
                .any(|host| host.failures.contains(&failure.message))
            {
                text.push_str(&format!(
                    "{} {}\n",
                    paint.bad("✗"),
                    neutralise_text(&failure.message)
                ));
                parts.insert(0, paint.bad(kind_word(failure.kind)));
            }
            text.extend(
                failure
                    .help
                    .iter()
                    .map(|help| format!("help: {}\n", neutralise_text(help))),
            );
        }
        if self.is_dry {
            parts.insert(0, paint.notable("dry run, nothing was changed"));
        }
        let code = match exit_code {
            0 => String::new(),
            code => format!(", exit code {code}"),
        };
        let (cluster, took) = (paint.strong(&self.cluster), write_length(took));
        format!("{text}{cluster}: {} ({took}{code})\n", parts.join("; "))
    }

    fn print(&mut self, text: &str) {
        // A reader that went away must not stop a run.
        let _ = match &self.view {
            Some(view) => view.write_above(&mut self.out, text),
            None => self
                .out
                .write_all(text.as_bytes())
                .and_then(|()| self.out.flush()),
        };
    }
}

impl Host {
    fn fail(&mut self, failure: &RunFailure) {
        self.pending.clear();
        if !self.failures.contains(&failure.message) {
            self.failures.push(failure.message.clone());
        }
    }

    fn end(&mut self, result: &StepResult) {
        let state = match result {
            StepResult::RunFailure(failure) => {
                self.fail(failure);
                self.lines.append(&mut self.cleanups);
                match failure.kind {
                    RunFailureKind::Unknown => HostState::Unknown,
                    _ => HostState::Failed,
                }
            }
            StepResult::NotReached => HostState::NotReached,
            _ if !self.failures.is_empty() => HostState::Failed,
            _ if self.has_changed => HostState::Changed,
            _ => HostState::Unchanged,
        };
        self.lines.append(&mut self.pending);
        self.state = state;
    }
}

impl<W: Write> Recorder for TransferReport<W> {
    fn pass(&mut self, at: Duration) {
        if let Some(view) = &self.view {
            view.pass(at);
        }
    }

    fn record(&mut self, event: &Event) {
        if let Some(view) = &self.view {
            view.take(event, None);
        }
        match &event.what {
            EventKind::RunStarted {
                cluster,
                simulated,
                dry_run,
                ..
            } => {
                self.cluster = neutralise_text(cluster) + if *simulated { " (SIMULATED)" } else { "" };
                self.is_dry = *dry_run;
            }
            EventKind::NodesChosen { nodes, .. } => {
                for node in nodes {
                    self.hosts.entry(node.clone()).or_default();
                }
            }
            EventKind::NodeStarted { node, .. } => {
                self.hosts.entry(node.clone()).or_default().state = HostState::Unknown;
            }
            EventKind::NodeEnded { node, result, .. } => {
                self.hosts.entry(node.clone()).or_default().end(result)
            }
            EventKind::Note { place, text } if place.path.as_str() == STAYS_OUT => {
                self.print(&neutralise_text(&format!("{text}\n")));
            }
            EventKind::Note { place, text } => {
                if let Some(host) = self.host(place) {
                    host.lines.append(&mut host.pending);
                    host.pending = text.lines().map(str::to_owned).collect();
                }
            }
            EventKind::Caught { place, by, failure } if *by == CaughtBy::shell() => {
                if let Some(host) = self.host(place) {
                    host.lines.push(format!("warning: {}", failure.message));
                }
            }
            EventKind::HeldBack { place, .. } => {
                if let Some(host) = self.host(place) {
                    host.has_changed = true;
                    host.lines.append(&mut host.pending);
                }
            }
            EventKind::StepStarted { place, command, .. } => {
                if let Some(host) = self.host(place) {
                    host.title = command.clone().unwrap_or_default();
                }
            }
            EventKind::StepEnded {
                place,
                result,
                output,
                ..
            } => self.end_step(place, result, output),
            EventKind::RunEnded { failure, exit_code } => {
                let paint = Paint {
                    coloured: self.style.coloured,
                };
                let summary = self.draw_summary(failure.as_ref(), *exit_code, event.at, paint);
                self.print(&(self.draw_hosts(paint) + &summary));
            }
            EventKind::Answered { .. } => {}
            what => {
                if let Some(it) = describe_event(what, true).filter(|_| is_decision(what)) {
                    self.print(&neutralise_text(&format!("{}, {}\n", it.subject, it.result)));
                }
            }
        }
    }
}
