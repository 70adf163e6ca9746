use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use foldhash::HashSet;

use super::attempt::Attempt;
use super::fault_plan::FaultKind;
use crate::diagnostic::{SourceMap, Span};
use crate::inventory::NodeSet;
use crate::journal::{EventKind, RunFailure, StepPlace, StepResult};
use crate::plan::{Plan, Step, StepId, StepKind, identify_step, steps_within};
use crate::simulator::PassedOver;
use crate::syntax::{Expression, SimpleWord};
use crate::transport::StepPath;

/// What a rehearsal has tried.
#[derive(Debug, Clone, Default)]
pub struct Coverage {
    /// How many runs.
    pub runs: usize,
    /// How many commands, probes and questions in all of them and in their resumes.
    pub steps: usize,
    /// How many different states of the cluster and of the run before an act.
    pub states: usize,
    /// How many runs came to a state from which all was known, and were ended there.
    pub joined: usize,
    /// How often each thing went wrong.
    pub faults: BTreeMap<FaultKind, usize>,
    /// How many points the baseline run has.
    pub points: usize,
    /// How many steps the runbook has.
    pub plan_steps: usize,
    /// Steps that no run came to.
    pub unreached: Vec<Span>,
    /// Commands that the simulated cluster does not know, and took for done.
    pub passed_over: PassedOver,
    /// Promises of the runbook that did not hold once in the baseline run, and so were not judged in it.
    pub never_held: Vec<String>,
    /// Whether no budget and no promise covers what the runbook takes away.
    pub is_unpromised: bool,
    /// Whether one of the unreached steps changes something.
    pub(crate) misses_changes: bool,
    /// The hosts that got faults, if others of their kinds got none.
    pub(crate) faulted_hosts: Option<NodeSet>,
    reached: BTreeSet<Span>,
    /// The `on`s in which a node was skipped.
    skipped_in: BTreeSet<StepId>,
    paths: HashSet<StepPath>,
}

impl Coverage {
    /// Takes in what a run has tried.
    pub(super) fn take(&mut self, attempt: &Attempt) {
        self.runs += 1;
        self.steps += attempt.steps;
        self.joined += usize::from(attempt.is_joined);
        for planned in &attempt.schedule.0 {
            *self.faults.entry(planned.fault).or_default() += 1;
        }
        self.passed_over.add(attempt.passed_over.clone());
        // Only events of the baseline run have other owners, and they were counted with it.
        for event in attempt
            .events
            .iter()
            .filter(|event| Arc::strong_count(event) == 1)
        {
            if let EventKind::NodeEnded {
                step,
                result: StepResult::Skipped(_),
                ..
            } = &event.what
            {
                self.skipped_in.insert(*step);
            }
            // Of a `fail` nothing is told but that it did.
            self.reached
                .extend(failure_of(&event.what).map(|failure| failure.at));
            if let Some(place) = place_of(&event.what) {
                self.reached.insert(place.span);
                if !self.paths.contains(&place.path) {
                    self.paths.insert(place.path.clone());
                }
            }
        }
    }

    /// The same with what another worker has tried.
    pub(super) fn add(&mut self, other: Coverage) {
        self.runs += other.runs;
        self.steps += other.steps;
        self.joined += other.joined;
        for (fault, count) in other.faults {
            *self.faults.entry(fault).or_default() += count;
        }
        self.passed_over.add(other.passed_over);
        self.reached.extend(other.reached);
        self.paths.extend(other.paths);
        self.skipped_in.extend(other.skipped_in);
    }

    /// Says which steps of a plan no run came to.
    pub(super) fn compare(&mut self, plan: &Plan, sources: &SourceMap) {
        let mut steps: Vec<&Step> = steps_within(&plan.steps).collect();
        // Nothing is told of a `skip` itself.
        let mut skips = Vec::new();
        collect_skips(&plan.steps, None, &mut skips);
        let skipped = skips
            .iter()
            .filter(|(_, around)| self.skipped_in.contains(around));
        self.reached
            .extend(skipped.map(|(skip, _)| *skip).collect::<Vec<Span>>());
        self.is_unpromised = is_unpromised(plan, &steps);
        // What a verb of a module might do besides is no matter of this runbook.
        let file_of = |span: Span| sources.place(span).map(|place| place.file);
        let own = plan.steps.first().and_then(|step| file_of(step.span));
        steps.retain(|step| file_of(step.span) == own);
        let parts: HashSet<&str> = self.paths.iter().flat_map(StepPath::parts).collect();
        let mut reached = BTreeSet::new();
        self.collect_reached(&plan.steps, &parts, &mut reached);
        // The steps that a take-out adds have the place of their statement, and may be meant for other hosts.
        self.plan_steps = BTreeSet::from_iter(steps.iter().map(|it| it.span)).len();
        steps.retain(|step| !reached.contains(&step.span));
        self.misses_changes = steps.iter().any(|step| step.acts());
        self.unreached = Vec::from_iter(BTreeSet::from_iter(steps.iter().map(|it| it.span)));
    }

    /// Of a condition or a value, a run tells nothing. It has come there if it has come to the step before.
    fn collect_reached(&self, block: &[Step], parts: &HashSet<&str>, reached: &mut BTreeSet<Span>) {
        let told = Vec::from_iter(block.iter().map(|step| self.is_reached(step, parts)));
        let mut has_come = false;
        for (at, step) in block.iter().enumerate() {
            let is_silent = matches!(
                step.kind,
                StepKind::If(..) | StepKind::For(..) | StepKind::Value(_)
            );
            has_come = told[at] || (is_silent && (has_come || told[at..].contains(&true)));
            if has_come {
                reached.insert(step.span);
                step.kind
                    .bodies()
                    .into_iter()
                    .for_each(|it| self.collect_reached(it, parts, reached));
            }
        }
    }

    /// A block is reached where anything in it is, and a verb where a path leads through it.
    fn is_reached(&self, step: &Step, parts: &HashSet<&str>) -> bool {
        if let StepKind::Verb { .. } = step.kind {
            let own = identify_step(&step.kind);
            // One that stands there several times is numbered.
            let is_it = |rest: &str| rest.is_empty() || rest.starts_with(' ');
            return parts
                .iter()
                .any(|part| part.strip_prefix(&own).is_some_and(is_it));
        }
        let inside = |it: &Span| step.span.start <= it.start && it.end <= step.span.end;
        let mut bodies = step.kind.bodies().into_iter().flatten();
        self.reached.iter().any(inside) || bodies.any(|inner| self.is_reached(inner, parts))
    }
}

/// Each `skip` of a plan, with the `on` around it.
fn collect_skips(steps: &[Step], around: Option<StepId>, all: &mut Vec<(Span, StepId)>) {
    for step in steps {
        let around = match &step.kind {
            StepKind::On(_) => Some(step.id),
            StepKind::Simple(SimpleWord::Skip, _) => {
                all.extend(around.map(|around| (step.span, around)));
                continue;
            }
            _ => around,
        };
        for body in step.kind.bodies() {
            collect_skips(body, around, all);
        }
    }
}

/// Whether a plan takes services away of which nothing says how many may be missed.
fn is_unpromised(plan: &Plan, steps: &[&Step]) -> bool {
    let services = plan.program.all_services();
    let budgeted = |name: &str| {
        let mut services = services.iter();
        services.any(|service| service.budget.is_some() && (name.is_empty() || service.name == name))
    };
    let is_judged = |step: &&Step| match &step.kind {
        StepKind::Service(call) => call.arguments.positional.iter().any(|word| match &word.node {
            Expression::Name(name) | Expression::Word(name) => {
                budgeted(name.rsplit('.').next().unwrap_or(name))
            }
            // Which service a value names, only the run knows.
            _ => budgeted(""),
        }),
        StepKind::Reboot(_) | StepKind::Losing(..) | StepKind::Leave(..) => budgeted(""),
        _ => false,
    };
    let takes_away = plan.acting().is_some_and(|acting| acting.takes_away);
    takes_away && plan.promises.is_empty() && !steps.iter().any(is_judged)
}

/// Where something that was told is written.
pub(super) fn span_of(what: &EventKind) -> Option<Span> {
    place_of(what).map(|place| place.span)
}

fn failure_of(what: &EventKind) -> Option<&RunFailure> {
    match what {
        EventKind::RunEnded { failure, .. } => failure.as_ref(),
        EventKind::Caught { failure, .. } => Some(failure),
        EventKind::NodeEnded {
            result: StepResult::RunFailure(failure),
            ..
        } => Some(failure),
        _ => None,
    }
}

/// The statement that something was told of.
pub(super) fn place_of(what: &EventKind) -> Option<&StepPlace> {
    match what {
        EventKind::NodesChosen { place, .. }
        | EventKind::StepStarted { place, .. }
        | EventKind::StepEnded { place, .. }
        | EventKind::PassedOver { place, .. }
        | EventKind::Asked { place, .. }
        | EventKind::Waiting { place, .. }
        | EventKind::Waited { place, .. }
        | EventKind::Answered { place, .. }
        | EventKind::Outage { place, .. }
        | EventKind::LeftStopped { place, .. }
        | EventKind::Note { place, .. }
        | EventKind::Shown { place, .. }
        | EventKind::Named { place, .. }
        | EventKind::CleaningUp { place, .. }
        | EventKind::Caught { place, .. }
        | EventKind::Branch { place, .. } => Some(place),
        _ => None,
    }
}
