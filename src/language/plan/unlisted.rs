//! Finds the hosts on which a run changes paths, and passes over a restart because the service's table does not name them.
//!
//! Such a host may have joined its group after the table was written. It would keep running the old files.

use std::collections::BTreeMap;

use super::resolve::{Part, Resolved, Resolver};
use super::{Plan, ServiceTarget, StepKind};
use crate::inventory::{NodeName, NodeSet};
use crate::syntax::{ServiceAction, ServiceCall};
use crate::value::{CommandLine, quote};

/// A declared service on a host that its `on` lacks.
#[derive(Clone)]
pub struct UnlistedService {
    pub node: NodeName,
    name: String,
    group: String,
    unit: String,
}

impl UnlistedService {
    /// `None` unless `action` interrupts the unit of a table. The caller knows that `node` is not in its group.
    pub fn of(plan: &Plan, target: &ServiceTarget, action: ServiceAction, node: &NodeName) -> Option<Self> {
        let service = &target.service;
        let interrupts = matches!(action, ServiceAction::Restart | ServiceAction::Stop);
        if !interrupts || !plan.program.is_declared(&service.module) {
            return None;
        }
        let tables = &plan.inventory.installation.services;
        let table = tables.iter().find(|table| table.name == service.name)?;
        // Web hosts and balancers may each have a table for their nginx.
        let belongs_to_other = tables.iter().any(|other| {
            let hosts = plan.inventory.group(&other.group);
            other.unit == table.unit && hosts.is_some_and(|hosts| hosts.contains(node))
        });
        if belongs_to_other {
            return None;
        }
        Some(UnlistedService {
            node: node.clone(),
            name: table.name.clone(),
            group: table.group.clone(),
            unit: table.unit.clone()?,
        })
    }

    /// Ends with 0 if the service runs there all the same.
    pub fn question(&self) -> CommandLine {
        CommandLine::from_quoted(format!("systemctl is-active --quiet {}", quote(&self.unit)))
    }

    pub fn describe(&self) -> String {
        let UnlistedService { name, group, .. } = self;
        format!(
            "{name} runs here, but would not be restarted after the change, because `on` in [services.{name}] \
            lacks this host; add it to `{group}` or to `on`"
        )
    }
}

pub(super) fn find_unlisted(resolver: &Resolver<'_>, steps: &[Resolved<'_>]) -> Vec<UnlistedService> {
    let mut search = Search {
        resolver,
        changed: NodeSet::default(),
        passed_over: BTreeMap::new(),
    };
    if !resolver.plan.inventory.installation.services.is_empty() {
        search.visit(steps);
    }
    let found = search.passed_over.into_values();
    found
        .filter(|unlisted| search.changed.contains(&unlisted.node))
        .collect()
}

struct Search<'s, 'p> {
    resolver: &'s Resolver<'p>,
    /// The hosts that get a step for a path.
    changed: NodeSet,
    /// By the host and the name of the service.
    passed_over: BTreeMap<(NodeName, String), UnlistedService>,
}

impl Search<'_, '_> {
    fn visit(&mut self, steps: &[Resolved<'_>]) {
        let program = &self.resolver.plan.program;
        for resolved in steps {
            match (&resolved.step.kind, resolved.scope.node()) {
                (StepKind::Verb { verb, .. }, Some(node)) if program.changes_path(verb) => {
                    self.changed.insert(node.clone());
                    continue;
                }
                (StepKind::Service(call), Some(node)) => self.visit_call(resolved, call, node),
                _ => {}
            }
            for part in &resolved.parts {
                if let Part::Body(_, _, body) = part {
                    self.visit(body);
                }
            }
        }
    }

    fn visit_call(&mut self, resolved: &Resolved<'_>, call: &ServiceCall, node: &NodeName) {
        let plan = self.resolver.plan;
        let scope = &resolved.scope;
        let action = call.action.node;
        for target in self
            .resolver
            .named_targets(scope, action, &call.arguments)
            .unwrap_or_default()
        {
            let members = scope.groups.of(&plan.inventory, &target.service.group);
            if members.is_some_and(|members| !members.contains(node))
                && let Some(unlisted) = UnlistedService::of(plan, &target, action, node)
            {
                self.passed_over
                    .insert((node.clone(), unlisted.name.clone()), unlisted);
            }
        }
    }
}
