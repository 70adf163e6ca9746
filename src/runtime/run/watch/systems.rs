//! A member of a module's system must still be up after a change that has not restarted it, such as a new certificate.

use super::Watch;
use super::judge::{Concern, Fault};
use super::record::Baseline;
use crate::inventory::NodeName;
use crate::plan::{OnStep, ServiceTarget};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::shell::changes_through_client;

impl Watch<'_> {
    /// The services whose systems show a host as up before its block.
    pub(super) async fn members_up(
        &self,
        there: &ExecutionContext,
        on: &OnStep,
        node: &NodeName,
    ) -> Vec<ServiceTarget> {
        let mut up = Vec::new();
        for role in self.run.roles_of(node) {
            if on.checks_member(self.plan, &role.service) && self.run.is_member_up(there, &role, node).await {
                up.push(role);
            }
        }
        up
    }

    /// Waits for those services, and returns the first that stays down.
    pub(super) async fn find_lost_member(
        &self,
        there: &ExecutionContext,
        node: &NodeName,
        baseline: &Baseline,
    ) -> Result<Option<Fault>, Interrupt> {
        let clients = &self.plan.program.settings.programs;
        for member in &baseline.members {
            let module = &member.service.module;
            let mut commands = baseline.commands.iter();
            let may_be_meant =
                commands.any(|command| changes_through_client(command.as_str(), module, clients));
            // A member that the run has taken down has its own wait.
            if may_be_meant || !self.run.should_serve(member, node) {
                continue;
            }
            let look = async || {
                self.run.forget_sightings();
                let is_up = self.run.is_member_up(there, member, node).await;
                (!is_up).then(|| Fault::LostMember(member.name()))
            };
            if let Some(lost) = self.await_well(there, Concern::Member, look).await? {
                return Ok(Some(lost));
            }
        }
        Ok(None)
    }
}
