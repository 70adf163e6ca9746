//! The blocks in which a run watches whole hosts, and the steps and the pace that such a block gets.

use super::build::Builder;
use super::step::{Hooks, OnStep, Step, StepKind, steps_within};
use super::take_out::HostVerb;
use super::{Plan, PlanError};
use crate::check::conventions::{Hook, ON_LEAVE_POOLS};
use crate::check::{Disruption, Program};
use crate::diagnostic::{Span, Spanned};
use crate::inventory::{Inventory, NodeSet};
use crate::syntax::{CommandCall, Expression, Literal, Mode, OnOption};
use crate::value::Value;

/// The key among a plan's hooks whose `before_stop` takes a host out of its pools. No service has such a key.
pub(super) const POOLS: &str = "pools";

/// The steps of a host's block that are about that host. `losing $node` compares the host itself, and an `outage` wants
/// no watch.
pub(super) fn host_steps(steps: &[Step]) -> Vec<&Step> {
    let mut found = Vec::new();
    for step in steps {
        match &step.kind {
            StepKind::On(_) | StepKind::Outage { .. } => {}
            StepKind::Losing(services, _) if services.names_whole_host() => {}
            other => {
                found.push(step);
                found.extend(other.bodies().into_iter().flat_map(host_steps));
            }
        }
    }
    found
}

fn watched_commands<'s>(
    program: &Program,
    arguments: &[(String, Value)],
    steps: &'s [Step],
) -> Vec<&'s CommandCall> {
    let mut found = Vec::new();
    for step in steps {
        match &step.kind {
            StepKind::Command(call) if program.watches_host_during(call, arguments) => found.push(&**call),
            StepKind::On(_) | StepKind::Locally(_) | StepKind::Outage { .. } => {}
            StepKind::Losing(services, _) if services.names_whole_host() => {}
            other => {
                for body in other.bodies() {
                    found.extend(watched_commands(program, arguments, body));
                }
            }
        }
    }
    found
}

pub(super) fn watched_groups<'i>(program: &Program, inventory: &'i Inventory) -> Vec<&'i NodeSet> {
    let services = program.all_services().into_iter();
    let watched = services.filter(|it| program.watches_hosts_of(it));
    watched.filter_map(|it| inventory.group(&it.group)).collect()
}

impl OnStep {
    pub fn is_tolerating(&self) -> bool {
        let mut options = self.options.iter();
        options.any(|option| matches!(option.node, crate::syntax::OnOption::Tolerating(_)))
    }

    pub fn watched_commands(&self, plan: &Plan) -> Vec<&CommandCall> {
        if plan.watched_groups().is_empty() {
            return Vec::new();
        }
        watched_commands(&plan.program, &plan.arguments, &self.body)
    }

    /// The hosts of which half of each group must stay up, if only the run can count them for this `on`, which stands `at`.
    pub fn paced_hosts(&self, plan: &Plan, at: Span) -> NodeSet {
        let program = &plan.program;
        let is_concurrent = matches!(self.mode, Mode::InParallel | Mode::InBatches(_));
        if !is_concurrent {
            return NodeSet::default();
        }
        let given = host_steps(&self.body)
            .into_iter()
            .filter_map(|step| match &step.kind {
                StepKind::Command(call) => program.given_disruption(call, &plan.arguments),
                _ => None,
            });
        let Some(disruption) = given.max().max(program.paces.open.get(&at.start).copied()) else {
            return NodeSet::default();
        };
        let mut hosts: NodeSet = plan.inventory.nodes().map(|it| it.name.clone()).collect();
        for service in program.guarded_services() {
            let is_counted = program.has_specific_budget(service)
                && (disruption == Disruption::Host || program.is_pool_membership(service));
            if let Some(group) = plan.inventory.group(&service.group).filter(|_| is_counted) {
                hosts = hosts.difference(group);
            }
        }
        hosts
    }
}

impl Builder<'_> {
    /// Adds what the inventory asks of an `on` that starts at `at`.
    pub fn complete_on(&mut self, on: &mut OnStep, at: Span) -> Result<(), PlanError> {
        let program = self.program;
        let verbs = self.block_checks(on);
        if !verbs.is_empty() {
            let calls = Vec::from_iter(verbs.into_iter().map(HostVerb::everywhere));
            let steps = self.without_take_out(|it| it.calls(&calls, at))?;
            on.body.splice(..0, steps);
        }
        let most = program.paces.most.get(&at.start);
        // A block that is checked as a whole brings its own canary.
        let watches_first = |step: &Step| {
            matches!(&step.kind, StepKind::Losing(..))
                && steps_within(std::slice::from_ref(step)).any(
                    |step| matches!(&step.kind, StepKind::Verb { verb, .. } if program.is_check_verb(verb, Hook::FirstReturn)),
                )
        };
        if most.is_none() && !steps_within(&on.body).any(watches_first) {
            return Ok(());
        }
        // A run remembers values by their places, so each of these needs its own.
        let literal =
            |offset, value| Spanned::new(Expression::Literal(value), Span::new(at.start, at.start + offset));
        let first = literal(1, Literal::Int(1));
        match &mut on.mode {
            Mode::InParallel => on.mode = Mode::InBatches(vec![first, literal(2, Literal::Percent(10_000))]),
            Mode::InBatches(sizes) if !sizes.is_empty() => sizes.insert(0, first),
            _ => return Ok(()),
        }
        if let Some(most) = most {
            let most = literal(3, Literal::Int(*most as i64));
            on.options.retain(|it| !matches!(it.node, OnOption::AtMost(_)));
            on.options
                .push(Spanned::new(OnOption::AtMost(Box::new(most)), at));
        }
        Ok(())
    }

    /// See `Plan::drain`; `None` if the script has no use for it.
    pub fn drain_hooks(&mut self, steps: &[Step]) -> Result<Option<(String, Hooks)>, PlanError> {
        let (program, mut calls) = (self.program, Vec::new());
        for pool in program
            .all_services()
            .into_iter()
            .filter(|it| program.is_pool_membership(it))
        {
            if let Some(verb) = program.leaving_verb(&pool.module, ON_LEAVE_POOLS)
                && calls.iter().all(|it: &HostVerb| it.verb.span != verb.span)
            {
                calls.push(HostVerb {
                    nodes: self.inventory.group(&pool.group).cloned(),
                    ..HostVerb::everywhere(verb)
                });
            }
        }
        if calls.is_empty() || !steps.iter().any(Step::acts) {
            return Ok(None);
        }
        let hooks = Hooks {
            before_stop: self.calls(&calls, Span::default())?,
            ..Hooks::default()
        };
        Ok(Some((POOLS.to_owned(), hooks)))
    }
}
