//! A declared service or a pool member that works must still work after each block that changes its host.

use std::sync::Arc;

use super::build::Builder;
use super::step::{OnStep, Step, StepKind};
use super::watched::host_steps;
use super::{Plan, leaving_verbs, steps_within};
use crate::check::conventions::{Hook, ON_LEAVE_POOLS};
use crate::check::{Effect, Program, ServiceDefinition, VerbDefinition};
use crate::evaluate::describe;
use crate::inventory::NodeSet;
use crate::syntax::{Arguments, CommandCall, NodeExpression, ServiceAction};

impl Builder<'_> {
    /// The verbs that begin the block of this `on`.
    pub(super) fn block_checks(&self, on: &OnStep) -> Vec<&Arc<VerbDefinition>> {
        let program = self.program;
        let mut verbs = program.all_verbs();
        verbs.retain(|verb| program.is_check_verb(verb, Hook::ChangingBlock));
        if self.taken_out.is_off {
            return Vec::new();
        }
        let changes = |step: &Step| match &step.kind {
            StepKind::Command(call) => {
                is_users_change(program, call) && !program.impact_of(call, self.arguments).takes_host_down
            }
            StepKind::Service(call) => {
                call.action.node == ServiceAction::Restart && program.is_users_text(step.span)
            }
            StepKind::Path(step) => step.acts(),
            _ => false,
        };
        let hosts = match &on.nodes.node {
            NodeExpression::Name(name) => self.inventory.group(name),
            _ => None,
        };
        verbs.retain(|verb| {
            let services = services_of(program, verb);
            // The return to a pool checks all that came before it.
            let returns = |step: &Step| {
                let is_drain =
                    |it: &&Arc<VerbDefinition>| it.module == verb.module && it.name == ON_LEAVE_POOLS;
                matches!(&step.kind, StepKind::Losing(_, body) if leaving_verbs(body).iter().any(is_drain))
            };
            let unchecked = on.body.rsplit(returns).next().unwrap_or_default();
            if !host_steps(unchecked).into_iter().any(changes) {
                return false;
            }
            let effects = host_steps(&on.body).into_iter();
            let effects =
                Vec::from_iter(effects.filter_map(|it| self.effect_on(&verb.module, &services, it)));
            let mut groups = services.iter().filter_map(|it| self.inventory.group(&it.group));
            // A start has its own wait, and the members of a quorum may only be able to start together.
            groups.any(|group| hosts.is_none_or(|it| !it.intersection(group).is_empty()))
                && effects.first() != Some(&Effect::Start)
                && effects.last() != Some(&Effect::Stop)
        });
        verbs
    }

    fn effect_on(&self, module: &str, services: &[&Arc<ServiceDefinition>], step: &Step) -> Option<Effect> {
        let names_it = |it: &Arguments| {
            it.positional
                .iter()
                .any(|word| services.iter().any(|it| describe(&word.node) == it.name))
        };
        match &step.kind {
            StepKind::Command(call) => self.program.impact_of(call, self.arguments).effect_in(module),
            StepKind::Leave(services, _) if names_it(services) => Some(Effect::Stop),
            StepKind::Service(call) if names_it(&call.arguments) => match call.action.node {
                ServiceAction::Stop => Some(Effect::Stop),
                ServiceAction::Start => Some(Effect::Start),
                ServiceAction::Restart => Some(Effect::Restart),
                _ => None,
            },
            _ => None,
        }
    }
}

impl OnStep {
    /// The groups of the services that it checks after each host's block.
    pub fn checked_groups<'p>(&self, plan: &'p Plan) -> Vec<&'p NodeSet> {
        let program = &plan.program;
        let services = self.body.iter().flat_map(|step| match &step.kind {
            StepKind::Verb { verb, .. } if program.is_check_verb(verb, Hook::ChangingBlock) => {
                services_of(program, verb)
            }
            _ => Vec::new(),
        });
        services
            .filter_map(|it| plan.inventory.group(&it.group))
            .collect()
    }

    /// Whether its block may put a change into effect, as a reload or a script does. Copying a file does not.
    pub fn activates(&self, plan: &Plan) -> bool {
        let program = &plan.program;
        host_steps(&self.body).into_iter().any(|step| match &step.kind {
            StepKind::Command(call) => {
                is_users_change(program, call) && program.is_opaque(call, &plan.arguments)
            }
            StepKind::Locally(body) => body.iter().any(Step::acts) && program.is_users_text(step.span),
            StepKind::Service(call) => call.action.node == ServiceAction::Restart,
            _ => false,
        })
    }

    pub fn takes_down(&self) -> bool {
        steps_within(&self.body).any(|step| match &step.kind {
            StepKind::Service(call) => {
                matches!(call.action.node, ServiceAction::Stop | ServiceAction::Restart)
            }
            StepKind::Reboot(_) | StepKind::Losing(..) => true,
            _ => false,
        })
    }

    /// Whether its block reboots or upgrades a host, or holds all of it out.
    pub fn takes_host_down(&self, plan: &Plan) -> bool {
        steps_within(&self.body).any(|step| match &step.kind {
            StepKind::Command(call) => {
                let impact = plan.program.impact_of(call, &plan.arguments);
                impact.takes_host_down || impact.upgrades
            }
            StepKind::Losing(services, _) => {
                services.names_whole_host() && !is_in_install(&plan.program, step)
            }
            kind => matches!(kind, StepKind::Reboot(_)),
        })
    }

    /// Whether the runbook changes nothing after this statement.
    pub fn is_last_change(&self, plan: &Plan) -> bool {
        let mut changes = plan.steps.iter().filter(|it| it.acts());
        let last = changes.next_back().map(|it| &it.kind);
        matches!(last, Some(StepKind::On(on)) if std::ptr::eq(&**on, self))
            && !changes.any(|it| matches!(it.kind, StepKind::Finally(_)))
    }

    /// Whether a member that is up before the block is checked after it. A module's own verbs may mean to take it down, and
    /// a start has its own wait.
    pub fn checks_member(&self, plan: &Plan, service: &ServiceDefinition) -> bool {
        let is_own_verb = |step: &Step| {
            step.acts() && matches!(&step.kind, StepKind::Verb { verb, .. } if verb.module == service.module)
        };
        service.members.is_some()
            && service.is_observable()
            && !plan.program.watches_hosts_of(service)
            && !steps_within(&self.body).any(is_own_verb)
            && !self.ends_with_start_of(plan, service)
    }

    /// Whether the last change of its block starts or restarts this service.
    fn ends_with_start_of(&self, plan: &Plan, service: &ServiceDefinition) -> bool {
        let mut steps = host_steps(&self.body).into_iter().rev();
        let last =
            steps.find(|it| it.acts() && it.kind.bodies().is_empty() && plan.program.is_users_text(it.span));
        matches!(last.map(|it| &it.kind), Some(StepKind::Service(call))
            if matches!(call.action.node, ServiceAction::Start | ServiceAction::Restart)
                && call.arguments.positional.iter().any(|it| describe(&it.node) == service.name))
    }

    /// Whether the user's own steps change a host, and nothing says that it may differ afterwards. A reboot and
    /// `losing $node` compare every host themselves.
    pub fn compares_each_host(&self, plan: &Plan) -> bool {
        let program = &plan.program;
        let is_exempt = |step: &Step| match &step.kind {
            StepKind::Command(call) => {
                (!call.wants_canary() && program.is_users_text(step.span))
                    || call.may_disconnect
                    || program.impact_of(call, &plan.arguments).takes_host_down
            }
            StepKind::Service(call) => !call.arguments.wants_canary(),
            StepKind::Losing(services, _) => services.names_whole_host() && !is_in_install(program, step),
            StepKind::Reboot(_) | StepKind::Leave(..) | StepKind::Manual { .. } | StepKind::Outage { .. } => {
                true
            }
            _ => false,
        };
        let changes = |step: &Step| {
            matches!(
                step.kind,
                StepKind::Command(_) | StepKind::Service(_) | StepKind::Path(_)
            ) && step.acts()
                && program.is_users_text(step.span)
        };
        let count = |action| {
            let has_it =
                |step: &&Step| matches!(&step.kind, StepKind::Service(it) if it.action.node == action);
            steps_within(&self.body).filter(has_it).count()
        };
        let leaves_stopped = count(ServiceAction::Stop) > count(ServiceAction::Start);
        !leaves_stopped
            && !steps_within(&self.body).any(is_exempt)
            && host_steps(&self.body).into_iter().any(changes)
    }
}

fn services_of<'p>(program: &'p Program, verb: &VerbDefinition) -> Vec<&'p Arc<ServiceDefinition>> {
    let mut services = program.all_services();
    services.retain(|it| it.module == verb.module);
    services
}

fn is_users_change(program: &Program, call: &CommandCall) -> bool {
    call.acts && call.wants_canary() && !call.may_disconnect && program.is_users_text(call.command.span)
}

/// `install` takes a host out only if a package is missing.
fn is_in_install(program: &Program, step: &Step) -> bool {
    let install = program.verb("packages", "install");
    install.is_some_and(|it| program.sets_changed(it) && it.body.iter().any(|it| it.span.holds(step.span)))
}
