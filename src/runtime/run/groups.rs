//! The groups of the inventory: how they compare with the cluster's members, and how a run changes them.

use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use super::gate::count::Counted;
use crate::check::ServiceDefinition;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::EventKind;
use crate::messages;
use crate::plan::ServiceTarget;

impl Executor<'_> {
    /// The nodes of the service's group, as this run's joins and leaves have changed it.
    pub(super) fn group_of(&self, service: &ServiceDefinition) -> NodeSet {
        if self
            .unguarded
            .borrow()
            .iter()
            .any(|key| *key == crate::plan::service_key(service))
        {
            return NodeSet::default();
        }
        let groups = self.state.borrow().groups.clone();
        groups
            .of(&self.plan.inventory, &service.group)
            .cloned()
            .unwrap_or_default()
    }

    /// Compares each role's group with its members before the first act: the inventory may be old.
    pub(super) async fn compare_inventory(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        let Some(acting) = self.plan.acting() else {
            return Ok(());
        };
        let compared = self.cached("compared services", || {
            Vec::from_iter(self.plan.compared_services().into_iter().cloned())
        });
        for service in &compared {
            if service.members.is_none() || service.budget.is_none() {
                continue;
            }
            let target = ServiceTarget::whole(service.clone());
            let group = self.group_of(service);
            if group.is_empty() {
                continue;
            }
            if self.plan.program.suggested.contains(&service.module) {
                self.try_suggested(&context.at(acting.step), &target).await;
                continue;
            }
            let counted = self.gate().count_members(context, &target).await?;
            let message = match &counted.blind {
                Some(why) if acting.takes_away => format!(
                    "cannot compare the inventory group {group} with the members of the service \
                     {service}: {why}",
                    group = service.group,
                    service = service.name
                ),
                Some(_) => continue,
                None => match counted.differences(&group) {
                    Some(parts) => messages::group_differs(&service.group, &service.name, &parts),
                    None => continue,
                },
            };
            // Some systems do not list a member that a failed restart has left down.
            let failed = self
                .opening_guards()
                .failed_stops(&context.further("its own work"))
                .await;
            if counted.blind.is_none()
                && counted.named.is_within(&group)
                && failed.iter().any(|it| it.is_same_service(&target))
            {
                continue;
            }
            let cure = match (&counted.blind, group.is_within(&counted.named)) {
                (Some(_), _)
                    if self
                        .plan
                        .inventory
                        .installation
                        .systems
                        .contains_key(&service.module) =>
                {
                    "`quorate status` shows which settings to check"
                }
                (Some(_), _) => {
                    "fix the command that lists the members, and check that its output can be parsed (a simulation \
                     takes the output from a `simulate` block)"
                }
                (None, true) => "correct the inventory",
                (None, false) => {
                    "correct the inventory, or start the missing members if they are merely stopped"
                }
            };
            let help = format!("{cure}; or pass --override inventory-differs=\"why\"");
            self.refuse(&context.at(acting.step), "inventory-differs", message, Some(help))?;
        }
        Ok(())
    }

    /// Keeps the guards of a service that only a group suggests, if its members can be counted.
    async fn try_suggested(&self, context: &ExecutionContext, target: &ServiceTarget) {
        let why = match self.gate().count_members(context, target).await {
            Ok(Counted { blind: Some(why), .. }) => why,
            Ok(counted) if counted.named.is_within(&counted.down) => {
                "no member is running on any of these hosts".to_owned()
            }
            Err(Interrupt::RunFailure(failure)) => failure.message,
            _ => return,
        };
        self.unguarded.borrow_mut().push(target.key());
        let text = format!(
            "warning: {service} is not guarded: {why}. If it runs on these hosts, add `[systems.{system}]` \
             with its settings to cluster.toml",
            service = target.name(),
            system = target.service.module
        );
        self.record(EventKind::Note {
            place: context.place(),
            text,
        });
    }

    /// Records that a node has joined or left a group.
    pub(super) fn change_group(&self, group: &str, node: &NodeName, joins: bool) {
        let now = {
            let mut state = self.state.borrow_mut();
            let mut groups = (*state.groups).clone();
            if joins {
                groups.join(&self.plan.inventory, group, node.clone());
            } else {
                groups.leave(&self.plan.inventory, group, node);
            }
            state.groups = std::rc::Rc::new(groups);
            state
                .groups
                .of(&self.plan.inventory, group)
                .cloned()
                .unwrap_or_default()
        };
        if self.is_dry_run() {
            return;
        }
        let (group, node) = (group.to_owned(), node.clone());
        self.record(EventKind::GroupChanged {
            group,
            node,
            joined: joins,
            now,
        });
    }

    /// The guarded services of a node.
    pub(in crate::run) fn roles_of(&self, node: &NodeName) -> Vec<ServiceTarget> {
        let services = self.plan.program.guarded_services();
        let here = services.filter(|it| self.group_of(it).contains(node));
        here.cloned().map(ServiceTarget::whole).collect()
    }
}
