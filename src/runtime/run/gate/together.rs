//! Asks the gate about all hosts of `quorate on --act` before the first one changes.

use futures_util::stream::{self, StreamExt, TryStreamExt};

use super::forecast::{Departure, Forecast};
use crate::check::Effect;
use crate::check::conventions::ON_HAND_OVER;
use crate::evaluate::ExecutionTarget;
use crate::inventory::{NodeName, NodeSet};
use crate::plan::{ServiceTarget, StepKind, steps_within};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;

const HELP: &str = "to work on as many hosts at once as is safe, pass --rolling instead of --act";

/// Refuses if the hosts that start together may not be down together. What later hosts will find is left to the run.
pub(in crate::run) async fn check_together(
    run: &Executor<'_>,
    context: &ExecutionContext,
) -> Result<(), Interrupt> {
    let Some(nodes) = run.environment.together.get() else {
        return Ok(());
    };
    let (services, context) = (services_at_stake(run), context.further("all hosts together"));
    let Some(acting) = run
        .plan
        .acting()
        .filter(|_| nodes.len() > 1 && !services.is_empty())
    else {
        return Ok(());
    };
    let running = nodes.iter().map(async |node| {
        let mut there = context.at(acting.step);
        there.frame.place = ExecutionTarget::Node(node.clone());
        let roles = services
            .iter()
            .filter(|it| run.group_of(&it.service).contains(node));
        let roles = run.gate().at_risk(&there, node, roles.cloned().collect()).await?;
        Ok::<_, Interrupt>((node, there, roles))
    });
    let hosts: Vec<_> = stream::iter(running)
        .buffered(run.fan_out())
        .try_collect()
        .await?;
    for (number, batch) in hosts.chunks(run.fan_out()).enumerate() {
        let mut away = NodeSet::default();
        for (node, there, roles) in batch {
            let mut found = obstacle(run, there, (node, roles), &away).await?;
            // An earlier batch may repair what keeps this host up now.
            if number > 0
                && found.is_some()
                && obstacle(run, there, (node, roles), &NodeSet::default())
                    .await?
                    .is_some()
            {
                found = None;
            }
            if let Some((name, why)) = found {
                let (message, help) = match away.is_empty() {
                    true => (why, None),
                    false => (
                        format!("{away} would be down at the same time: {why}"),
                        Some(HELP.to_owned()),
                    ),
                };
                run.refuse(there, &name, format!("nothing was changed; {message}"), help)?;
            }
            if !roles.is_empty() {
                away.insert((*node).clone());
            }
        }
    }
    Ok(())
}

async fn obstacle(
    run: &Executor<'_>,
    context: &ExecutionContext,
    (node, roles): (&NodeName, &[ServiceTarget]),
    away: &NodeSet,
) -> Result<Option<(String, String)>, Interrupt> {
    // The guards of a leader hold only after its hand-over.
    let hands_over = |role: &&ServiceTarget| {
        run.plan
            .program
            .service_verb(&role.service, ON_HAND_OVER)
            .is_some()
    };
    let (leading, roles): (Vec<_>, Vec<_>) = roles.iter().partition(hands_over);
    let departure = Departure {
        roles,
        ..Departure::default()
    };
    let found = run.measured(context, |evaluator, _| {
        let mut gate = Forecast::new(run, evaluator);
        (gate.away, gate.overrides) = (away.clone(), super::overrides::Overrides(&run.options.overrides));
        let budgets = || {
            leading
                .iter()
                .find_map(|it| gate.check_budget(node, it).transpose())
        };
        gate.obstacle(node, &departure, || budgets().transpose())
    });
    Ok(found.await?.map(|it| (it.name.unwrap_or_default(), it.why)))
}

/// The guarded services that the command, or the take-out around it, takes down.
fn services_at_stake(run: &Executor<'_>) -> Vec<ServiceTarget> {
    let (plan, mut found) = (run.plan, Vec::new());
    for step in steps_within(&plan.steps) {
        match &step.kind {
            StepKind::Losing(services, _) => {
                found.extend(plan.implied_services(services).unwrap_or_default())
            }
            StepKind::Command(call) if !plan.program.origin(step.span).is_standard() => {
                let impact = plan.program.impact_of(call, &plan.arguments);
                let affected = plan.program.affected_by(&impact).into_iter();
                found.extend(affected.filter(|it| it.1 != Effect::Start).map(|it| it.0));
                found.extend(
                    plan.program
                        .guarded_services()
                        .filter(|_| impact.reboots)
                        .cloned(),
                );
            }
            _ => {}
        }
    }
    found.retain(|it| it.is_guarded());
    found.sort_by_key(|it| it.qualified_name());
    found.dedup_by_key(|it| it.qualified_name());
    found.into_iter().map(ServiceTarget::whole).collect()
}
