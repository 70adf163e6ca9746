//! What the checks before a run need to know of its steps.

use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;
use std::sync::Arc;

use super::describe_step;
use super::resolve::{Command, Part, Resolver, Scope, When, for_each_part};
use super::unit_owners::bypass_by_unit;
use super::unlisted::{UnlistedService, find_unlisted};
use super::watched::{POOLS, watched_groups};
use super::{NodeLimit, OnStep, Plan, ServiceTarget, Step, StepId, StepKind, service_key, steps_within};
use crate::check::Origin;
use crate::check::ServiceDefinition;
use crate::check::conventions::ON_LEAVE_POOLS;
use crate::diagnostic::Span;
use crate::evaluate::Groups;
use crate::inventory::{NodeName, NodeSet};
use crate::shell::find_power_command;
use crate::syntax::{Mode, ServiceAction};
use crate::value::CommandLine;

/// What is known about a run before anything is measured.
#[derive(Default)]
pub struct Forecast {
    /// The first necessary step for which the limit leaves no node, and the nodes that could run it.
    pub skipped: Option<(Span, NodeSet)>,
    /// The service commands and reboots, as far as their nodes are known.
    pub changes: Vec<PlannedChange>,
    /// The other changes that the inventory's `become` runs as root.
    pub root_commands: Vec<(NodeName, CommandLine)>,
    /// The modules whose services are managed or taken down; `None` stands for one that only the run can name.
    pub modules: BTreeSet<Option<String>>,
    pub shutdowns: Vec<Shutdown>,
    /// The nodes that may get a change.
    pub changed: NodeSet,
    /// The restarts that would be passed over on hosts whose paths may change.
    pub unlisted: Vec<UnlistedService>,
}

/// A step that certainly takes a machine down.
pub struct Shutdown {
    pub step: (StepId, Span),
    pub node: NodeName,
    pub command: String,
}

/// A step that manages a service or reboots a node.
pub struct PlannedChange {
    pub node: NodeName,
    /// `None` for a reboot. The action is `Status` if the service goes down by other means.
    pub service: Option<(ServiceTarget, ServiceAction)>,
    /// Whether it is in a block `as root`.
    pub as_root: bool,
    /// Why it is refused, if it takes a guarded service down as a plain unit.
    pub bypass: Option<String>,
}

impl Plan {
    /// The groups on whose hosts commands are watched.
    pub fn watched_groups(&self) -> Vec<&NodeSet> {
        watched_groups(&self.program, &self.inventory)
    }

    /// Whether a host that leaves this pool gets no traffic. A declared service without `leave` only counts it as down.
    pub fn can_drain(&self, pool: &ServiceDefinition) -> bool {
        let verb = self.program.leaving_verb(&pool.module, ON_LEAVE_POOLS);
        let mut calls = steps_within(self.drain());
        calls.any(|step| step.acts() && matches!((&step.kind, verb), (StepKind::Verb { verb: called, .. }, Some(verb)) if called.span == verb.span))
    }

    /// The steps that take a host out of its pools for an unknown command, or for a rollback.
    pub fn drain(&self) -> &[Step] {
        self.hooks.get(POOLS).map_or(&[], |it| &it.before_stop)
    }

    /// The services whose members must match the inventory. A system that merely shares the hosts does not hold up a
    /// run that leaves it alone.
    pub fn compared_services(&self) -> Vec<&Arc<ServiceDefinition>> {
        let mut services = self.program.all_services();
        if !self.program.bystanders.is_empty() {
            let mut touched = forecast(self, None).modules;
            for step in self.all_steps() {
                if let StepKind::Command(call) = &step.kind {
                    let observed = self.program.observed_during(call, &self.arguments);
                    touched.extend(
                        observed
                            .iter()
                            .filter_map(|it| self.program.suggested.get(&it.module).cloned())
                            .map(Some),
                    );
                }
            }
            services.retain(|it| {
                !self.program.bystanders.contains(&it.module)
                    || touched.contains(&None)
                    || touched.contains(&Some(it.module.clone()))
            });
        }
        services
    }

    /// Whether a jump host works alone in this `on`: its reboot would cut off the steps on other hosts.
    pub fn isolates_jump_hosts(&self, on: &OnStep) -> bool {
        let may_reboot = |step: &Step| match &step.kind {
            StepKind::Reboot(_) | StepKind::Losing(..) => true,
            StepKind::Command(call) => {
                call.may_disconnect || self.program.impact_of(call, &self.arguments).reboots
            }
            _ => false,
        };
        on.mode.follows_budgets() || (on.mode != Mode::Serially && steps_within(&on.body).any(may_reboot))
    }

    pub fn needs_jump_hosts(&self) -> bool {
        self.all_steps()
            .any(|step| matches!(&step.kind, StepKind::On(on) if self.isolates_jump_hosts(on)))
    }

    /// Whether the runbook itself names a service with guards, so that the operator knows of them.
    pub fn names_guarded_service(&self) -> bool {
        let is_guarded = |word: &str| self.program.guarded_services().any(|it| it.name == word);
        let mut steps =
            steps_within(&self.steps).filter(|it| self.program.origin(it.span) == Origin::Runbook);
        steps.any(|step| {
            matches!(step.kind, StepKind::Service(_) | StepKind::Command(_))
                && step.acts()
                && describe_step(&step.kind)
                    .split([' ', '"'])
                    .skip(1)
                    .any(is_guarded)
        })
    }

    /// The line that tells the operator which services have guards.
    pub fn describe_guarded(&self) -> String {
        let services = self.program.all_services().into_iter();
        let guarded = services.filter(|it| it.is_guarded()).filter_map(|it| {
            let nodes = self
                .inventory
                .group(&it.group)
                .filter(|nodes| !nodes.is_empty())?;
            let condition = if self.program.suggested.contains(&it.module) {
                " (if it can be measured)"
            } else {
                ""
            };
            Some(format!("{} on {nodes}{condition}", it.name))
        });
        match guarded.collect::<Vec<_>>().join("; ") {
            list if list.is_empty() => {
                "services protected by guards: none; run `quorate init` to detect the systems on these hosts"
                    .to_owned()
            }
            list => format!("services protected by guards: {list}"),
        }
    }
}

pub fn forecast(plan: &Plan, limit: Option<&NodeSet>) -> Forecast {
    let plan = &*plan.under_limit(limit);
    let limit = NodeLimit::new(plan, limit);
    let resolver = Resolver::new(plan, &limit, Rc::default());
    let steps = resolver.runbook(&[], Groups::default());
    let mut found = Forecast {
        unlisted: find_unlisted(&resolver, &steps),
        ..Forecast::default()
    };
    // Most nodes get the same commands, so each is parsed once.
    let mut power_commands = HashMap::new();
    for_each_part(&steps, &mut |resolved, part| {
        let (step, scope) = (resolved.step, &resolved.scope);
        if let (Part::Command(Command { acts: true, .. }), Some(node)) = (part, scope.node()) {
            found.changed.insert(node.clone());
        }
        match (part, scope.node()) {
            (Part::Refused(nodes), _) => _ = found.skipped.get_or_insert((step.span, nodes.clone())),
            (Part::MeasuredServices, _) => _ = found.modules.insert(None),
            (Part::TakeDown(target), _) => {
                let service = Some((target.clone(), ServiceAction::Status));
                found.add(scope, service, bypass(plan, scope, target));
            }
            (
                Part::Command(Command {
                    service: service @ Some(_),
                    ..
                }),
                _,
            ) => found.add(scope, service.clone(), None),
            (Part::Command(command), Some(node)) if command.acts && command.is_complete => {
                if matches!(step.kind, StepKind::Reboot(_)) {
                    found.add(scope, None, None);
                } else if command.line.needs_root() {
                    found.root_commands.push((node.clone(), command.line.clone()));
                }
                let power = power_commands
                    .entry(command.line.as_str())
                    .or_insert_with_key(|text| find_power_command(text));
                if let Some(command) = power.clone().filter(|_| scope.when == When::Always) {
                    found.shutdowns.push(Shutdown {
                        step: (step.id, step.span),
                        node: node.clone(),
                        command,
                    });
                }
            }
            _ => {}
        }
    });
    found
}

fn bypass(plan: &Plan, scope: &Scope, target: &ServiceTarget) -> Option<String> {
    let node = scope.node().filter(|_| !scope.in_outage)?;
    bypass_by_unit(&plan.program, target, |owner| {
        let members = scope.groups.of(&plan.inventory, &owner.group);
        members.is_some_and(|it| it.contains(node))
            && !scope.losing.contains(&(service_key(owner), Some(node.clone())))
    })
}

impl Forecast {
    fn add(
        &mut self,
        scope: &Scope,
        service: Option<(ServiceTarget, ServiceAction)>,
        bypass: Option<String>,
    ) {
        self.modules
            .extend(service.iter().map(|(it, _)| Some(it.service.module.clone())));
        self.changes.extend(scope.node().map(|node| PlannedChange {
            node: node.clone(),
            service,
            as_root: scope.as_root,
            bypass,
        }));
    }
}
