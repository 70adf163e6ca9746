//! A member of a module's system must still be up after a change that has not restarted it, such as a new certificate.

use std::time::Duration;

use super::Baseline;
use crate::inventory::NodeName;
use crate::plan::{OnStep, ServiceTarget, StepKind, steps_within};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::run::progress::Progress;
use crate::shell::changes_through_client;

/// Longer than an election.
const PATIENCE: Duration = Duration::from_secs(30);
const LOOK_EVERY: Duration = Duration::from_secs(2);

/// The services whose systems show a host as up before its block. A module's own verbs may mean to change that, and a
/// start has its own wait.
pub(super) async fn members_up(
    run: &Executor<'_>,
    there: &ExecutionContext,
    on: &OnStep,
    node: &NodeName,
) -> Vec<ServiceTarget> {
    let mut up = Vec::new();
    for role in run.roles_of(node) {
        let service = &role.service;
        let has_own_steps = steps_within(&on.body).any(|step| {
            step.acts() && matches!(&step.kind, StepKind::Verb { verb, .. } if verb.module == service.module)
        }) || on.ends_with_start_of(run.plan, service);
        if service.members.is_some()
            && service.is_observable()
            && !run.plan.program.watches_hosts_of(service)
            && !has_own_steps
            && run.gate().is_member_up(there, &role, node).await
        {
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
        let lost = format!("{} no longer counts as up", member.name());
        let mut progress = Progress::new(run, there, "the member is up", PATIENCE);
        loop {
            run.state.borrow_mut().epoch += 1;
            if gate.is_member_up(there, member, node).await {
                break;
            }
            if progress.is_over() {
                progress.end(false);
                return Ok(Some(lost));
            }
            progress.pause(LOOK_EVERY, lost.clone()).await?;
        }
        progress.end(true);
    }
    Ok(None)
}
