//! A member of a module's system must still be up after a change that has not restarted it, such as a new certificate.

use std::time::Duration;

use super::Baseline;
use crate::inventory::NodeName;
use crate::messages;
use crate::plan::{OnStep, ServiceTarget};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::run::progress::{Look, Progress};
use crate::shell::changes_through_client;

/// Longer than an election.
const PATIENCE: Duration = Duration::from_secs(30);

/// The services whose systems show a host as up before its block.
pub(super) async fn members_up(
    run: &Executor<'_>,
    there: &ExecutionContext,
    on: &OnStep,
    node: &NodeName,
) -> Vec<ServiceTarget> {
    let mut up = Vec::new();
    for role in run.roles_of(node) {
        if on.checks_member(run.plan, &role.service) && run.gate().is_member_up(there, &role, node).await {
            up.push(role);
        }
    }
    up
}

/// Waits for those services, and describes the first that stays down. A command of a system's client may mean that.
pub(super) async fn find_lost_member(
    run: &Executor<'_>,
    there: &ExecutionContext,
    baseline: &Baseline,
) -> Result<Option<String>, Interrupt> {
    let (node, gate) = (run.current_node(there)?, run.gate());
    let clients = &run.plan.program.settings.programs;
    for member in &baseline.members {
        let mut commands = baseline.commands.iter();
        if commands.any(|it| changes_through_client(it.as_str(), &member.service.module, clients)) {
            continue;
        }
        // A member that the run has taken down has its own wait.
        if gate.tokens_of(member).contains(node) || !run.group_of(&member.service).contains(node) {
            continue;
        }
        let look = async |_| {
            run.state.borrow_mut().epoch += 1;
            if gate.is_member_up(there, member, node).await {
                return Ok(Look::Clear);
            }
            Ok(Look::Pending(messages::member_lost(&member.name())))
        };
        let progress = Progress::new(run, there, "the member is up", PATIENCE);
        if let Some(lost) = progress.until_clear(look).await? {
            return Ok(Some(lost));
        }
    }
    Ok(None)
}
