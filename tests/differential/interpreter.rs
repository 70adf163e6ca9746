//! Carries a runbook out by the interpreter, and keeps what the comparison wants to know.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;

use quorate::journal::{Event, EventKind, Recorder};
use quorate::plan::{Plan, Step, StepId, StepKind};
use quorate::project::{InventoryChoice, Project};
use quorate::run::{Override, RunOptions, run_plan};
use quorate::syntax::Mode;
use quorate::transport::simulated::{Shape, SimulatedCluster};
use quorate::transport::{Answer, Io, Purpose, Question};

use crate::door::{Carried, Door, PlannedFault};
use crate::person::{Said, Witness};

/// A runbook laid out for a simulated cluster.
pub struct Prepared {
    /// The shape of the cluster.
    pub shape: Shape,
    /// What will be done.
    pub plan: Plan,
    /// The script and its cluster.
    pub project: Project,
}

impl Prepared {
    /// Checks a runbook and lays it out.
    ///
    /// # Errors
    ///
    /// What is wrong with the shape, the runbook or its parameters.
    pub fn new(shape: &str, name: &str, text: &str, given: &[(&str, &str)]) -> Result<Prepared, String> {
        Prepared::overriding(shape, name, text, given, &[])
    }

    /// The same, with findings of the checker overridden.
    pub fn overriding(
        shape: &str,
        name: &str,
        text: &str,
        given: &[(&str, &str)],
        overrides: &[Override],
    ) -> Result<Prepared, String> {
        let file = tempfile::Builder::new().suffix(".toml").tempfile();
        let file = file.map_err(|why| why.to_string())?;
        std::fs::write(file.path(), shape).map_err(|why| why.to_string())?;
        let choice = InventoryChoice::Simulated(Some(file.path().to_owned()));
        let mut project = Project::new(&choice).map_err(|why| why.to_string())?;
        let mut problems = project.check_text(name, text);
        problems.retain(|problem| !overrides.iter().any(|known| known.name == problem.code()));
        if problems.has_errors() || project.program().is_none() {
            return Err(project.render_plain(&problems));
        }
        let given = given
            .iter()
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        let plan = project.plan(&given.collect()).map_err(|why| why.to_string())?;
        let shape = Shape::read("shape.toml", shape).map_err(|why| why.to_string())?;
        Ok(Prepared { shape, plan, project })
    }

    /// A cluster of this shape, as new.
    pub fn cluster(&self) -> SimulatedCluster {
        let cluster = SimulatedCluster::new(self.shape.clone());
        cluster.learn(&self.plan.program, &self.plan.inventory);
        cluster
    }
}

/// What the interpreter did.
pub struct InterpreterRun {
    /// The exit code.
    pub exit_code: i32,
    /// What went wrong worst.
    pub message: Option<String>,
    /// The commands in the order in which they began.
    pub carried: Vec<Carried>,
    /// What was asked, and what was answered.
    pub asked: Vec<(Question, Answer)>,
    /// All that happened.
    pub events: Vec<Event>,
}

/// Carries a plan out on a cluster, with the probes of its script.
///
/// A real run shares readings and overlaps waits. It must make the same changes and end alike, unless something happens
/// to the cluster at a set time or at a set probe.
pub fn run_interpreter(
    prepared: &Prepared,
    overrides: &[Override],
    faults: &[PlannedFault],
    said: &Said,
    cluster: &SimulatedCluster,
) -> InterpreterRun {
    let is_steady = faults.is_empty() && prepared.shape.event.is_empty();
    let usual = is_steady.then(|| carry_out(prepared, (overrides, false), faults, said, &cluster.fork()));
    let run = carry_out(prepared, (overrides, true), faults, said, cluster);
    if let Some(usual) = usual {
        assert_eq!(
            outcome(&usual),
            outcome(&run),
            "shared readings have changed the run"
        );
    }
    run
}

/// The exit code, and the changes without their numbers: some have the time in them.
fn outcome(run: &InterpreterRun) -> (i32, Vec<String>) {
    let acts = run.carried.iter().filter(|it| it.purpose == Purpose::Act);
    let mut acts =
        Vec::from_iter(acts.map(|it| format!("{} {}", it.node, it.command.replace(char::is_numeric, ""))));
    acts.sort();
    (run.exit_code, acts)
}

fn carry_out(
    prepared: &Prepared,
    (overrides, is_like_a_script): (&[Override], bool),
    faults: &[PlannedFault],
    said: &Said,
    cluster: &SimulatedCluster,
) -> InterpreterRun {
    let door = Door::new(cluster, faults);
    let (clock, person) = (cluster.clock(), Witness::new(cluster, said));
    let io = Io {
        transport: &door,
        clock: &clock,
        person: &person,
    };
    let options = RunOptions {
        overrides: overrides.to_vec(),
        ..RunOptions::default()
    };
    if is_like_a_script {
        options.stop_requested.probe_like_a_script();
    }
    let mut listener = Listener::new(&door);
    let ending = cluster.block_on(run_plan(&prepared.plan, io, &options, &mut listener));
    InterpreterRun {
        exit_code: i32::from(ending.exit_code),
        message: ending.failure.map(|failure| failure.message),
        carried: door.carried(),
        asked: person.asked(),
        events: listener.events,
    }
}

/// Keeps the events, and tells the door which step begins.
pub struct Listener {
    /// All events so far.
    pub events: Vec<Event>,
    step: Rc<Cell<Option<StepId>>>,
}

impl Listener {
    /// A listener that tells `door`.
    pub fn new(door: &Door) -> Self {
        Listener {
            events: Vec::new(),
            step: Rc::clone(&door.step),
        }
    }
}

impl Recorder for Listener {
    fn record(&mut self, event: &Event) {
        if let EventKind::StepStarted { place, .. } = &event.what {
            self.step.set(Some(place.step));
        }
        self.events.push(event.clone());
    }
}

/// How the nodes of an `on` follow one another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Order {
    /// One by one.
    Serial,
    /// Group after group.
    Phases,
    /// As it comes.
    Free,
}

/// The `on` blocks round each step of a plan, the outermost first.
pub fn surrounding_blocks(plan: &Plan) -> BTreeMap<StepId, Vec<(StepId, Order)>> {
    let mut found = BTreeMap::new();
    collect_blocks(&plan.steps, &[], &mut found);
    found
}

fn collect_blocks(
    steps: &[Step],
    outer: &[(StepId, Order)],
    found: &mut BTreeMap<StepId, Vec<(StepId, Order)>>,
) {
    for step in steps {
        found.insert(step.id, outer.to_vec());
        let mut inner = outer.to_vec();
        if let StepKind::On(on) = &step.kind {
            let order = match on.mode {
                _ if on.any => Order::Serial,
                Mode::Serially => Order::Serial,
                Mode::InBatches(_) | Mode::By(_) => Order::Phases,
                Mode::InParallel => Order::Free,
            };
            inner.push((step.id, order));
        }
        for body in step.kind.bodies() {
            collect_blocks(body, &inner, found);
        }
    }
}
