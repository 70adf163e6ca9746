//! The promises that a runbook states itself, and those that the budgets of its services imply.

use std::sync::Arc;
use std::time::Duration;

use super::seen::Listener;
use crate::check::ServiceDefinition;
use crate::check::conventions::{AS_USUAL, HEALTHY};
use crate::diagnostic::Spanned;
use crate::guard::Budget;
use crate::plan::{Plan, Step, StepId, StepKind, describe_step, domain_of};
use crate::run::{RunEnvironment, RunOptions, run_in};
use crate::simulator::SimulatedCluster;
use crate::syntax::{Arguments, GuardCall, Test};
use crate::transport::{Answers, Clock, Io};

/// A promise of a runbook, as a plan that asks nothing but its guard.
#[derive(Debug)]
pub(super) struct Promised {
    plan: Plan,
    /// The service whose budget it is. That is counted on the true state, without a guard.
    pub budget_of: Option<Arc<ServiceDefinition>>,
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
                budget_of: None,
            };
            promised.holds_at_first = promised.ask(cluster, Duration::ZERO).is_none();
            promised
        });
        promises.chain(Promised::budgets_of(plan, cluster)).collect()
    }

    /// A plain count is wrong where members join or leave, where `until` replaces them, and for instances.
    fn budgets_of(plan: &Plan, cluster: &SimulatedCluster) -> Vec<Promised> {
        let has_moves = |group: &str| {
            plan.all_steps().any(|step| matches!(&step.kind, StepKind::Verb { verb, .. } if verb.memberships.iter().any(|it| it.group == group)))
        };
        let services = plan.program.all_services().into_iter();
        let countable = services.filter(|it| {
            it.until.is_none()
                && it.instance.is_none()
                && cluster.is_declared(&it.name)
                && !has_moves(&it.group)
        });
        let budgets = countable.filter_map(|service| {
            Some(Promised {
                guard: format!("{} may lose {}", service.name, service.budget.as_ref()?.node),
                plan: plan.clone(),
                budget_of: Some(service.clone()),
                holds_at_first: true,
            })
        });
        budgets
            .filter(|it| it.ask(cluster, Duration::ZERO).is_none())
            .collect()
    }

    fn count_budget(&self, service: &ServiceDefinition, cluster: &SimulatedCluster) -> Option<String> {
        let (budget, inventory) = (&service.budget.as_ref()?.node, &self.plan.inventory);
        let missing = cluster.missing_members(&service.name);
        let loss = budget.count(
            inventory.group(&service.group)?,
            &missing,
            0,
            &|node| match budget {
                Budget::Domains(_, variable) => domain_of(inventory, node, variable),
                _ => node.to_string(),
            },
        );
        (!loss.is_allowed()).then(|| format!("it is down on {missing}"))
    }

    /// The guards of the modules that tell whether all is as usual: what held before a run is to hold after it.
    pub fn usual_of(plan: &Plan, cluster: &SimulatedCluster) -> Vec<Promised> {
        let guards = plan.program.all_guards().into_iter().filter(|guard| {
            let needs_nothing = guard
                .parameters
                .iter()
                .all(|parameter| parameter.default.is_some());
            [HEALTHY, AS_USUAL].contains(&guard.name.as_str()) && needs_nothing && !guard.uses_node
        });
        let usual = guards.map(|guard| {
            let name = guard.qualified_name();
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
                budget_of: None,
            }
        });
        usual
            .filter(|usual| usual.ask(cluster, Duration::ZERO).is_none())
            .collect()
    }

    /// Why it does not hold on a cluster that is left alone for so long; none where it holds.
    pub fn ask(&self, cluster: &SimulatedCluster, after: Duration) -> Option<String> {
        if let Some(service) = &self.budget_of {
            return self.count_budget(service, cluster);
        }
        let other = cluster.fork();
        let (transport, clock, person) = (other.transport(), other.clock(), Answers::default());
        let io = Io {
            transport: &transport,
            clock: &clock,
            person: &person,
        };
        let options = RunOptions::default();
        let environment = RunEnvironment::default();
        other.serve(&environment.simulation);
        let mut listener = Listener::default();
        let ending = other.block_on(async {
            clock.sleep(after).await;
            run_in(&self.plan, io, (&options, &environment), None, &mut listener).await
        });
        cluster.note_passed_over(&other);
        ending.failure.map(|failure| failure.message)
    }
}

/// The guard of a promise, as it is written.
pub(super) fn describe_promise(step: &Step) -> String {
    describe_step(&step.kind).replacen("require ", "", 1)
}
