//! The promises that a runbook states itself.

use std::time::Duration;

use super::seen::Listener;
use crate::diagnostic::Spanned;
use crate::plan::{Plan, Step, StepId, StepKind, describe_step};
use crate::run::{RunOptions, run_plan};
use crate::simulator::SimulatedCluster;
use crate::syntax::{Arguments, GuardCall, Test};
use crate::transport::{Answers, Clock, Io};

/// The names of the guards by which a module tells that nothing is wrong, and nothing is set for the time of some
/// work alone.
const USUAL: [&str; 2] = ["healthy", "as-usual"];

/// A promise of a runbook, as a plan that asks nothing but its guard.
#[derive(Debug)]
pub(super) struct Promised {
    plan: Plan,
    /// The guard, as it is written.
    pub guard: String,
    /// Whether it holds before the run.
    pub holds_at_first: bool,
}

impl Promised {
    /// The promises of a plan, on the cluster that it begins with.
    pub fn all_of(plan: &Plan, cluster: &SimulatedCluster) -> Vec<Promised> {
        let promises = plan.promises.iter().map(|step| {
            let mut promised = Promised {
                guard: describe_promise(step),
                plan: Plan {
                    steps: vec![step.clone()],
                    ..plan.clone()
                },
                holds_at_first: false,
            };
            promised.holds_at_first = promised.ask(cluster, Duration::ZERO).is_none();
            promised
        });
        promises.collect()
    }

    /// The guards of the modules that tell whether all is as usual: what held before a run is to hold after it.
    pub fn usual_of(plan: &Plan, cluster: &SimulatedCluster) -> Vec<Promised> {
        let guards = plan.program.all_guards().into_iter().filter(|guard| {
            let needs_nothing = guard
                .parameters
                .iter()
                .all(|parameter| parameter.default.is_some());
            USUAL.contains(&guard.name.as_str()) && needs_nothing && !guard.uses_node
        });
        let usual = guards.map(|guard| {
            let name = format!("{}.{}", guard.module, guard.name);
            let call = GuardCall {
                name: Spanned::new(name.clone(), guard.span),
                arguments: Arguments::default(),
            };
            let step = Step {
                id: StepId::default(),
                span: guard.span,
                kind: StepKind::Require(Spanned::new(Test::Guard(call), guard.span), None),
            };
            Promised {
                guard: name,
                plan: Plan {
                    steps: vec![step],
                    ..plan.clone()
                },
                holds_at_first: false,
            }
        });
        usual
            .filter(|usual| usual.ask(cluster, Duration::ZERO).is_none())
            .collect()
    }

    /// Why it does not hold on a cluster that is left alone for so long; none where it holds.
    pub fn ask(&self, cluster: &SimulatedCluster, after: Duration) -> Option<String> {
        let other = cluster.fork();
        let (transport, clock, person) = (other.transport(), other.clock(), Answers::default());
        let io = Io {
            transport: &transport,
            clock: &clock,
            person: &person,
        };
        let options = RunOptions::default();
        let mut listener = Listener::default();
        let ending = other.block_on(async {
            clock.sleep(after).await;
            run_plan(&self.plan, io, &options, &mut listener).await
        });
        cluster.note_passed_over(&other);
        ending.failure.map(|failure| failure.message)
    }
}

/// The guard of a promise, as it is written.
pub(super) fn describe_promise(step: &Step) -> String {
    describe_step(&step.kind).replacen("require ", "", 1)
}
