//! The report by hosts and phases. It replaces the lines of what goes well, and leaves the others as they are.

use std::collections::{BTreeMap, HashMap};
use std::io::Write;
use std::time::Duration;

use super::LiveReport;
use crate::diagnostic::SourceMap;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{
    Event, EventKind, HOST_STATE, NO_STEP, ORDER_OF_HOSTS, QUIET_WAIT, STAYS_OUT, StepPlace, StepResult,
    WHAT_NOW,
};
use crate::plan::StepId;
use crate::report::gather::{Mark, ReportLine};
use crate::report::host_table::HostTable;
use crate::report::phase::{Phase, Phases};
use crate::report::screen::write_length;
use crate::transport::StepPath;

/// A wait that takes longer says what it has measured.
const LONG_WAIT: Duration = Duration::from_secs(120);
/// More guards than these are only counted.
const MOST_NAMES: usize = 3;

pub(super) struct Brief<'a> {
    phases: Phases<'a>,
    hosts: BTreeMap<NodeName, Host>,
    /// The services of each host that count as down.
    down: HashMap<NodeName, Vec<String>>,
    /// Whether something has failed that nothing has caught. The clean-up is then shown in full.
    has_failed: bool,
    /// In a dry run: the table of hosts that was shown last and is not printed yet, with its line.
    held_table: Option<(ReportLine, HostTable)>,
    /// Whether that table stands for the block that is being previewed.
    is_tabled: bool,
    /// The hosts that the block would reboot, and whether that is certain.
    reboots: HashMap<NodeName, bool>,
}

/// One host's turn.
#[derive(Default)]
struct Host {
    began: Duration,
    phase: Option<Phase>,
    /// The phase that has the latest line.
    told: Option<Phase>,
    /// The guards that have held; `None` once they have their line.
    guards: Option<Vec<String>>,
    has_left: bool,
    has_returned: bool,
    /// The services that one statement has handled so far: its step, verb, names and time.
    services: Option<(StepId, String, Vec<String>, Duration)>,
}

impl<'a> Brief<'a> {
    pub fn new(sources: &'a SourceMap) -> Brief<'a> {
        Brief {
            phases: Phases::new(sources),
            hosts: BTreeMap::new(),
            down: HashMap::new(),
            has_failed: false,
            held_table: None,
            is_tabled: false,
            reboots: HashMap::new(),
        }
    }

    /// What the hosts at work are doing.
    pub fn phases(&self) -> impl Iterator<Item = (&NodeName, &Phase)> {
        let hosts = self.hosts.iter();
        hosts.filter_map(|(name, host)| Some((name, host.phase.as_ref()?)))
    }

    pub fn phase_finder(&self) -> &Phases<'a> {
        &self.phases
    }

    fn is_own(&self, path: &StepPath) -> bool {
        self.phases.of(path).is_none()
    }
}

fn has_failed(what: &EventKind) -> bool {
    match what {
        EventKind::StepEnded { result, .. } | EventKind::NodeEnded { result, .. } => {
            matches!(result, StepResult::RunFailure(_))
        }
        EventKind::Asked {
            holds, shown_only, ..
        } => *holds != Some(true) && !shown_only,
        EventKind::Waited { came, .. } => !came,
        _ => false,
    }
}

/// The step of an event that has a line only for those who want every step.
fn routine_place(what: &EventKind) -> Option<&StepPlace> {
    match what {
        EventKind::NodesChosen { place, .. }
        | EventKind::StepStarted { place, .. }
        | EventKind::StepEnded { place, .. }
        | EventKind::HeldBack { place, .. }
        | EventKind::PassedOver { place, .. }
        | EventKind::Asked { place, .. }
        | EventKind::Waiting { place, .. }
        | EventKind::Waited { place, .. }
        | EventKind::Named { place, .. }
        | EventKind::CleaningUp { place, .. }
        | EventKind::Branch { place, .. } => Some(place),
        _ => None,
    }
}

impl<'a, W: Write> LiveReport<'a, W> {
    /// Reports an event in brief; `false` if it needs its usual line.
    pub(super) fn summarise(&mut self, brief: &mut Brief<'a>, event: &Event) -> bool {
        let (at, what) = (event.at, &event.what);
        if self.is_dry {
            return self.summarise_preview(brief, event);
        }
        if has_failed(what) {
            brief.has_failed = true;
            for host in Vec::from_iter(brief.hosts.keys().cloned()) {
                self.show_services(brief, at, &host);
            }
        }
        match what {
            EventKind::Caught { .. } => brief.has_failed = false,
            // The summary has it.
            EventKind::Note { place, .. }
                if matches!(place.path.parts().next_back(), Some(HOST_STATE | STAYS_OUT)) =>
            {
                return true;
            }
            // The person has just read the failure, and typed the answer.
            EventKind::Answered { name, .. } if name == WHAT_NOW => return true,
            EventKind::TokenTaken { service, node, .. } => {
                brief.down.entry(node.clone()).or_default().push(service.clone());
                return true;
            }
            EventKind::TokenReturned { service, node } => return self.count_back(brief, at, node, service),
            EventKind::NodeStarted { node, path, .. } if brief.is_own(path) && path.bodies().count() == 1 => {
                let host = Host {
                    began: at,
                    guards: Some(Vec::new()),
                    ..Host::default()
                };
                brief.hosts.insert(node.clone(), host);
                self.enter(brief, node, Phase::Checking);
            }
            EventKind::NodeEnded { .. } => return self.end_turn(brief, event),
            EventKind::Shown {
                place, what, value, ..
            } => {
                if let Some((line, table)) = self.read_table(event, value).filter(|_| what != ORDER_OF_HOSTS)
                {
                    let output = table.folded().to_string();
                    self.show(at, place.node.as_ref(), ReportLine { output, ..line }, None);
                    return true;
                }
            }
            _ => {}
        }
        let Some(place) = routine_place(what).filter(|_| !has_failed(what)) else {
            return false;
        };
        if brief.has_failed && (place.path.is_cleanup() || StepPath::is_repair(place.path.as_str())) {
            return matches!(what, EventKind::NodesChosen { .. }) && !brief.is_own(&place.path);
        }
        let (phase, host) = match brief.phases.of(&place.path) {
            Some((phase, host)) => (Some(phase), host.or(place.node.clone())),
            None => (None, place.node.clone()),
        };
        match (what, phase, host) {
            (EventKind::Asked { what, .. }, phase, Some(host)) => {
                let is_own = phase.is_none() && place.path.keyword() == "require";
                match brief.hosts.get_mut(&host) {
                    Some(Host {
                        guards: Some(guards), ..
                    }) if !guards.contains(what) => guards.push(what.clone()),
                    None if is_own => return false,
                    _ => {}
                }
                true
            }
            (EventKind::StepStarted { .. }, Some(phase), host) => {
                if place.path.keyword() != "probe" {
                    self.begin_phase(brief, at, place, host, phase);
                }
                false
            }
            (
                EventKind::Waiting {
                    waited, is_holding, ..
                },
                Some(phase),
                host,
            ) => {
                self.begin_phase(brief, at, place, host, phase);
                let is_overdue =
                    !is_holding && self.sources.is_generated(place.span) && *waited >= QUIET_WAIT;
                *waited < LONG_WAIT && !is_overdue
            }
            (_, Some(_), _) => {
                self.in_flight.remove(&(place.node.clone(), place.step));
                true
            }
            // A local step belongs to the host of its block.
            (EventKind::StepStarted { .. }, None, host) => {
                if let Some(host) = host.or(place.path.node().map(NodeName::from)) {
                    self.begin_own_step(brief, at, place, &host);
                }
                false
            }
            (
                EventKind::StepEnded {
                    what,
                    result: StepResult::Done,
                    took,
                    ..
                },
                None,
                Some(host),
            ) => {
                let (verb, service) = what.split_once(' ').unwrap_or_default();
                let is_change = ["start", "stop", "restart"].contains(&verb) && !place.path.is_command();
                let Some(turn) = brief.hosts.get_mut(&host).filter(|_| is_change) else {
                    return false;
                };
                let first = || (place.step, verb.to_owned(), Vec::new(), Duration::ZERO);
                let (_, _, services, sum) = turn.services.get_or_insert_with(first);
                services.push(service.to_owned());
                *sum += *took;
                self.in_flight.remove(&(place.node.clone(), place.step));
                true
            }
            (EventKind::Waiting { waited, .. }, None, host) => {
                if let Some(host) = host {
                    self.begin_own_step(brief, at, place, &host);
                }
                *waited < LONG_WAIT && self.told_waits.contains_key(&(place.step, place.node.clone()))
            }
            // quorate's own waits, such as for a cluster to recover, have had a line if they took long.
            (EventKind::Waited { .. }, None, _) if place.path.keyword() != "wait" => {
                self.told_waits.remove(&(place.step, place.node.clone()));
                true
            }
            (EventKind::PassedOver { .. } | EventKind::Named { .. }, None, _) => false,
            (_, None, host) => {
                host.inspect(|host| self.show_services(brief, at, host));
                false
            }
        }
    }

    fn read_table(&self, event: &Event, value: &str) -> Option<(ReportLine, HostTable)> {
        // Only a footnote begins with a sign.
        let table = HostTable::read(value, |name| name.starts_with(char::is_alphanumeric))?;
        let (_, line) = crate::report::wording::describe_remark(&event.what, self.is_at_run)?;
        Some((line, table))
    }

    fn enter(&self, brief: &mut Brief<'a>, host: &NodeName, phase: Phase) {
        if let Some(turn) = brief
            .hosts
            .get_mut(host)
            .filter(|it| it.phase.as_ref() != Some(&phase))
        {
            self.view
                .iter()
                .for_each(|view| view.set_phase(host, &phase.to_string(), self.now));
            turn.phase = Some(phase);
        }
    }

    fn begin_phase(
        &mut self,
        brief: &mut Brief<'a>,
        at: Duration,
        place: &StepPlace,
        host: Option<NodeName>,
        phase: Phase,
    ) {
        // A verb outside `on` may work on this machine.
        let name = host.clone().unwrap_or_else(|| NodeName::from(""));
        let turn = brief.hosts.entry(name.clone()).or_default();
        let phase = match (phase, &turn.told) {
            (Phase::Upkeep, _) => return,
            (Phase::Verb(_), _) if place.path.is_cleanup() => return,
            (Phase::WaitingFor(one), Some(Phase::WaitingFor(all))) if all.contains(&one[0]) => return,
            // A reboot has started them all, but a `start` gets to the next service after this wait.
            (Phase::WaitingFor(one), _) if !starts_services(&place.path) => {
                let all = brief.down.get(&name).filter(|all| all.contains(&one[0]));
                Phase::WaitingFor(all.cloned().unwrap_or(one))
            }
            (phase, _) => phase,
        };
        let is_leaving = matches!(phase, Phase::TakingOut | Phase::HandingOver(_));
        turn.has_left |= is_leaving;
        let is_news =
            !matches!(phase, Phase::TakingOut | Phase::PuttingBack) && turn.told.as_ref() != Some(&phase);
        if is_news {
            turn.told = Some(phase.clone());
            if !is_leaving {
                self.show_guards(brief, at, &name, &place.path);
            }
            self.show_services(brief, at, &name);
            let line = ReportLine::of(NO_STEP, Mark::Said, String::new()).saying(phase.to_string());
            self.show(at, host.as_ref(), line, None);
        }
        self.enter(brief, &name, phase);
    }

    fn begin_own_step(&mut self, brief: &mut Brief<'a>, at: Duration, place: &StepPlace, host: &NodeName) {
        if place.path.keyword() != "probe" {
            self.show_guards(brief, at, host, &place.path);
        }
        let Some(turn) = brief.hosts.get_mut(host) else {
            return;
        };
        turn.told = None;
        if turn.services.as_ref().is_some_and(|it| it.0 != place.step) {
            self.show_services(brief, at, host);
        }
        self.enter(brief, host, Phase::Checking);
    }

    /// One line for all guards before a host's first change.
    fn show_guards(&mut self, brief: &mut Brief<'a>, at: Duration, host: &NodeName, path: &StepPath) {
        let Some(turn) = brief.hosts.get_mut(host) else {
            return;
        };
        let is_lost = turn.has_left || path.parts().any(|it| it.starts_with("losing "));
        let Some(guards) = turn.guards.take_if(|it| is_lost || !it.is_empty()) else {
            return;
        };
        let mut names = Vec::from_iter(guards.iter().filter_map(|it| it.split(' ').next()));
        names.dedup();
        let held = match names.len() {
            0 => None,
            1 if names[0].starts_with(char::is_alphabetic) => Some(format!("guard holds: {}", names[0])),
            1 => Some("1 guard holds".to_owned()),
            count if count <= MOST_NAMES && names.iter().all(|it| it.starts_with(char::is_alphabetic)) => {
                Some(format!("guards hold: {}", names.join(", ")))
            }
            count => Some(format!("{count} guards hold")),
        };
        let words = is_lost.then(|| "taken out".to_owned()).into_iter().chain(held);
        let line = ReportLine::of(NO_STEP, Mark::Good, Vec::from_iter(words).join("; "));
        self.show(at, Some(host), line, None);
    }

    fn show_services(&mut self, brief: &mut Brief<'a>, at: Duration, host: &NodeName) {
        if let Some((step, verb, names, took)) = brief.hosts.get_mut(host).and_then(|it| it.services.take()) {
            let line = ReportLine::of(step, Mark::Good, format!("{verb} {}", names.join(", ")));
            self.show(at, Some(host), line, Some(took));
        }
    }

    fn count_back(&mut self, brief: &mut Brief<'a>, at: Duration, node: &NodeName, service: &str) -> bool {
        let down = brief.down.entry(node.clone()).or_default();
        down.retain(|it| it != service);
        match brief.hosts.get_mut(node).filter(|_| self.is_at_work(node)) {
            Some(turn) => turn.has_returned = true,
            // In an outage, the waits follow the block.
            None => {
                brief.hosts.remove(node);
                let line = ReportLine::of(NO_STEP, Mark::Good, format!("{service} is back"));
                self.show(at, Some(node), line, None);
            }
        }
        true
    }

    fn is_at_work(&self, node: &NodeName) -> bool {
        self.sets.iter().any(|set| set.alive.contains(node))
    }

    fn end_turn(&mut self, brief: &mut Brief<'a>, event: &Event) -> bool {
        let EventKind::NodeEnded {
            step,
            node,
            path,
            result,
            ..
        } = &event.what
        else {
            return false;
        };
        let at = event.at;
        if !brief.is_own(path) {
            return !has_failed(&event.what);
        }
        self.show_services(brief, at, node);
        let is_done = *result == StepResult::Done;
        if is_done && path.bodies().count() == 1 {
            self.show_guards(brief, at, node, &StepPath::default());
        }
        let turn = (path.bodies().count() == 1)
            .then(|| brief.hosts.remove(node))
            .flatten();
        if !is_done {
            return false;
        }
        let set = self.find_set(*step, node).map(|at| &self.sets[at]);
        let count = set.filter(|set| set.is_serial && set.nodes.len() > 1);
        let count = count.map(|set| {
            format!(
                " ({} of {})",
                set.nodes.len() + 1 - set.alive.len(),
                set.nodes.len()
            )
        });
        if let Some(turn) = turn {
            let is_back = turn.has_returned && brief.down.get(node).is_none_or(Vec::is_empty);
            if is_back || count.is_some() || turn.told.is_some() {
                let words = if is_back { "back" } else { "done" };
                let line = ReportLine::of(
                    NO_STEP,
                    Mark::Good,
                    format!("{words}{}", count.unwrap_or_default()),
                );
                self.show(at, Some(node), line, Some(at.saturating_sub(turn.began)));
            }
        }
        self.leave_set(at, *step, node, result);
        true
    }

    /// A dry run shows every step, unless the runbook has just shown a table of the hosts that go as budgets allow.
    fn summarise_preview(&mut self, brief: &mut Brief<'a>, event: &Event) -> bool {
        let at = event.at;
        match &event.what {
            EventKind::Shown { what, value, .. } if what == ORDER_OF_HOSTS && brief.is_tabled => {
                if let (Some((_, order)), Some((line, mut table))) =
                    (self.read_table(event, value), brief.held_table.take())
                {
                    table.amend("REBOOT", |host, cell| match brief.reboots.get(host) {
                        Some(true) => "yes".clone_into(cell),
                        Some(false) if cell == "no" => "if needed".clone_into(cell),
                        _ => {}
                    });
                    brief.held_table = Some((line, table.joined(&order)));
                }
                self.show_held_table(brief, at);
                return true;
            }
            EventKind::Shown { place, value, .. } if place.node.is_none() => {
                self.show_held_table(brief, at);
                brief.held_table = self.read_table(event, value);
                return brief.held_table.is_some();
            }
            EventKind::Named { name, .. } if name.starts_with('_') => return true,
            EventKind::NodesChosen {
                nodes,
                mode,
                left_out,
                ..
            } if !brief.is_tabled => {
                let hosts: NodeSet = nodes.difference(left_out);
                let covers = brief.held_table.as_ref().is_some_and(|it| it.1.covers(&hosts));
                brief.is_tabled = mode.follows_budgets() && covers && !hosts.is_empty();
                if brief.is_tabled {
                    return true;
                }
            }
            EventKind::RunEnded { .. } => brief.is_tabled = false,
            _ => {}
        }
        if !brief.is_tabled {
            self.show_held_table(brief, at);
            return false;
        }
        match &event.what {
            what if has_failed(what) => false,
            EventKind::HeldBack { place, .. } if place.path.keyword() == "reboot" => {
                let is_certain = !place.path.parts().any(|it| it.starts_with("if "));
                brief
                    .reboots
                    .extend(place.node.clone().map(|node| (node, is_certain)));
                true
            }
            EventKind::HeldBack { place, command, .. } => !brief.is_own(&place.path) || command.is_none(),
            EventKind::StepStarted { .. } => false,
            EventKind::StepEnded { place, .. } => !brief.is_own(&place.path),
            EventKind::NodeEnded { result, .. } => *result == StepResult::Done,
            what => routine_place(what).is_some(),
        }
    }

    fn show_held_table(&mut self, brief: &mut Brief<'a>, at: Duration) {
        brief.is_tabled = false;
        if let Some((line, table)) = brief.held_table.take() {
            let output = table.folded().to_string();
            self.show(
                at,
                None,
                ReportLine {
                    output,
                    is_whole: true,
                    ..line
                },
                None,
            );
        }
    }

    /// What a log says after a minute of silence.
    pub(super) fn describe_phases(&self) -> Option<String> {
        let mut groups: BTreeMap<String, NodeSet> = BTreeMap::new();
        for (host, phase) in self
            .brief
            .as_ref()?
            .phases()
            .filter(|it| *it.1 != Phase::Checking)
        {
            groups.entry(phase.to_string()).or_default().insert(host.clone());
        }
        let groups = Vec::from_iter(
            groups
                .iter()
                .map(|(phase, hosts)| format!("{hosts} still {phase}")),
        );
        (!groups.is_empty())
            .then(|| format!("{} ({} into the run)", groups.join("; "), write_length(self.now)))
    }
}

/// Whether a path leads through a `start` or `restart`.
fn starts_services(path: &StepPath) -> bool {
    path.parts()
        .any(|it| it.starts_with("start ") || it.starts_with("restart "))
}
