//! Which services of a host a step could take down.

use super::Gate;
use crate::inventory::NodeName;
use crate::plan::ServiceTarget;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::service::Presence;

impl Gate<'_, '_> {
    /// Those of the services that a command could still take down on a node.
    pub(in crate::run) async fn at_risk(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        services: Vec<ServiceTarget>,
    ) -> Result<Vec<ServiceTarget>, Interrupt> {
        // Always probe the status: a resume sees from that probe that this command was guarded.
        self.run.state.borrow_mut().epoch += 1;
        let mut running = Vec::new();
        for one in services {
            let is_here = match one.service.budget {
                Some(_) => self.run.group_of(&one.service).contains(node),
                None => matches!(
                    self.run.services().presence(context, node, &one, "stop").await?,
                    Presence::Present
                ),
            };
            if is_here && self.run.services().may_run(context, node, &one).await? {
                running.push(one);
            }
        }
        Ok(running)
    }

    /// A service without a budget counts only where it runs: nothing says that every host of its group runs it.
    pub(in crate::run) async fn without_idle_guards(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        mut roles: Vec<ServiceTarget>,
    ) -> Result<Vec<ServiceTarget>, Interrupt> {
        let unbudgeted = Vec::from_iter(roles.iter().filter(|it| it.service.budget.is_none()).cloned());
        let checks = unbudgeted
            .first()
            .and_then(|_| self.run.place_of_checks(context, "guards without a budget"));
        let running = match checks {
            Some(checks) => Box::pin(self.at_risk(&checks, node, unbudgeted)).await?,
            None => Vec::new(),
        };
        roles.retain(|one| one.service.budget.is_some() || running.iter().any(|it| it.is_same_service(one)));
        Ok(roles)
    }
}
