//! Services that still need the one that is about to stop.

use std::sync::Arc;

use futures_util::stream::{self, StreamExt};
use tokio::task::unconstrained;

use super::Gate;
use crate::check::ServiceDefinition;
use crate::evaluate::ExecutionTarget;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::RunFailureKind;
use crate::plan::ServiceTarget;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::service::Presence;

impl Gate<'_, '_> {
    /// Refuses if a running service still needs this one: on the same node always, elsewhere only beyond the
    /// budget.
    ///
    /// What the same statement stops on the same node, `together`, goes first and is not asked.
    pub(super) async fn ask_dependents(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
        together: &[ServiceTarget],
    ) -> Result<(), Interrupt> {
        if self.run.is_dry_run() && self.run.has_held_back() {
            return Ok(());
        }
        // Outside an outage the budget has been asked already, so what needs the role in the
        // cluster still has it; a service without a budget is missed at once.
        let may_be_missed = target.service.budget.is_none() || context.outage.is_some();
        for dependent in self.run.plan.program.all_services() {
            let goes_too = together
                .iter()
                .any(|other| Arc::ptr_eq(&other.service, dependent));
            for need in &dependent.needs {
                let needed = self.run.plan.program.service(&dependent.module, &need.service);
                if !needed.is_some_and(|service| Arc::ptr_eq(service, &target.service))
                    || !(need.on_same_node || may_be_missed)
                {
                    continue;
                }
                let mut nodes = if need.on_same_node {
                    std::iter::once(node.clone()).collect()
                } else {
                    self.run.group_of(dependent)
                };
                if goes_too {
                    nodes.remove(node);
                }
                let running = self.runs_on(context, dependent, &nodes).await?;
                // Check the budget last: in an outage, no server may be left that can report who is up.
                let Some(running) = running else { continue };
                if need.on_same_node || self.is_beyond(context, node, target).await? {
                    let message = format!(
                        "{dependent} is still running on {running} and needs {service}",
                        dependent = dependent.name,
                        service = target.service.name
                    );
                    let help = format!("stop {service} there first", service = dependent.name);
                    self.run.refuse(context, &dependent.name, message, Some(help))?;
                }
            }
        }
        Ok(())
    }

    /// A node on which a service still runs: each is asked, several at once. A node that does not
    /// answer is down. What was asked since the `on` in hand began is not asked again.
    async fn runs_on(
        &self,
        context: &ExecutionContext,
        service: &Arc<ServiceDefinition>,
        nodes: &NodeSet,
    ) -> Result<Option<NodeName>, Interrupt> {
        let _one_at_a_time = unconstrained(self.run.dependents_lock.lock()).await;
        let target = ServiceTarget::whole(service.clone());
        let mut unknown = Vec::new();
        for node in nodes.iter() {
            match self.run.state.borrow().known_to_run(&target.full_key(), node) {
                Some(true) => return Ok(Some(node.clone())),
                Some(false) => {}
                None => unknown.push(node.clone()),
            }
        }
        let mut asked = stream::iter(unknown)
            .map(|node| {
                let target = target.clone();
                async move {
                    let runs = self.runs_there(context, &node, target).await;
                    (node, runs)
                }
            })
            .buffered(self.run.fan_out());
        let mut running = None;
        while let Some((node, runs)) = asked.next().await {
            if runs {
                running.get_or_insert(node);
            }
        }
        Ok(running)
    }

    async fn runs_there(&self, context: &ExecutionContext, node: &NodeName, target: ServiceTarget) -> bool {
        let mut there = context.clone();
        there.frame.place = ExecutionTarget::Node(node.clone());
        let runs = match self
            .run
            .services()
            .presence(&there, node, &target, "status")
            .await
        {
            Ok(Presence::Present) => self.run.services().status(&there, node, &target).await,
            Ok(_) => Ok(Some(false)),
            Err(interrupt) => Err(interrupt),
        };
        let runs = match runs {
            Ok(Some(runs)) => runs,
            // A status that says nothing may be that of a service that runs.
            Ok(None) => true,
            // It does not answer, and counts as down; anything else that went wrong proves nothing.
            Err(interrupt) => {
                !matches!(interrupt, Interrupt::RunFailure(failure) if failure.kind == RunFailureKind::Unreachable)
            }
        };
        self.run.services().record_state(&target, node, runs);
        runs
    }
}
