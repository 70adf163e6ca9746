//! Silences and drains a host that is recorded as out, apart from the steps of the run. The record gets the way back.

use super::returns::{Returns, blocks_in};
use crate::check::conventions::Hook;
use crate::inventory::{Absence, NodeName};
use crate::plan::{ServiceTarget, Step, StepKind};
use crate::run::cleanup::Cleanups;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;

/// A step that fails is named and left out: the host may be dead.
pub(super) async fn drain(run: &Executor<'_>, node: &NodeName) {
    let record = || run.environment.absences.borrow().of(node).cloned();
    let has_lock = run.environment.author.get().is_some_and(|author| author.has_lock);
    let Some(first) = record().filter(|record| has_lock && !record.is_deliberate()) else {
        return;
    };
    let calls = find_calls(run, node).await;
    if calls.is_empty() {
        return;
    }
    let save = |returns: &Returns| {
        if let Some(record) = record() {
            let data = returns.to_json();
            run.environment.absences.put(Absence { data, ..record });
        }
    };
    let mut returns = Returns::of(&first);
    returns.is_aside = true;
    // A kill may come between a drain and the record of its block.
    save(&Returns {
        lacks_blocks: true,
        ..returns.clone()
    });
    run.records().await_majority(node).await;
    let cleanups = Cleanups::default();
    let leave = async |visitor: &Executor<'_>, context: &ExecutionContext| {
        for call in &calls {
            let outcome = visitor
                .sequence(context.catching(), std::slice::from_ref(call), &cleanups)
                .await;
            if let Err(Interrupt::RunFailure(failure)) = outcome {
                let why = failure.message.lines().next().unwrap_or_default();
                run.left_hosts()
                    .tell(&format!("warning: {node} may still get clients or alerts: {why}"));
            }
        }
    };
    run.left_hosts().visit(node, leave).await;
    let unstored = run
        .records()
        .include_blocks(&mut returns, &blocks_in(&calls), &cleanups);
    returns.unstored = unstored.or(returns.unstored);
    save(&returns);
}

/// A pool keeps its last host, however badly that serves.
async fn find_calls(run: &Executor<'_>, node: &NodeName) -> Vec<Step> {
    let mut pools = run.roles_of(node);
    pools.retain(|role| run.plan.program.is_pool_membership(&role.service));
    if !others_serve(run, node, &pools).await {
        run.left_hosts().tell(&format!(
            "note: {node} stays in its pools, because no other host serves there"
        ));
        pools.clear();
    }
    let mut drains = run.plan.calls_of(|verb| verb.hook == Some(Hook::LeavePools));
    drains.retain(|call| {
        matches!(&call.kind, StepKind::Verb { verb, .. } if pools.iter().any(|pool| pool.service.module == verb.module))
    });
    let mut calls = run.plan.calls_of(|verb| verb.hook == Some(Hook::LeaveAlerts));
    calls.extend(drains);
    calls
}

async fn others_serve(run: &Executor<'_>, node: &NodeName, pools: &[ServiceTarget]) -> bool {
    let out = run.environment.absences.borrow().hosts();
    let count = async |visitor: &Executor<'_>, context: &ExecutionContext| {
        for pool in pools {
            let Ok(counted) = visitor.gate().count_members(context, pool).await else {
                return false;
            };
            if counted.members.is_within(&counted.down.union(&out)) {
                return false;
            }
        }
        true
    };
    run.left_hosts().visit(node, count).await
}
