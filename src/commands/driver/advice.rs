//! What `status` adds for a system that is not healthy: the logs of its missing members, and the next step.

use std::sync::Arc;

use futures_util::future::join_all;

use crate::check::ServiceDefinition;
use crate::check::conventions::NEXT_STEPS;
use crate::evaluate::Reply;
use crate::inventory::{NodeName, NodeSet};
use crate::plan::{Plan, ServiceTarget};
use crate::run::{Inspector, MemberLog, SystemStatus};
use crate::value::{CommandLine, Privilege, Value, quote};

const LOG_LINES: usize = 5;
/// More members than these usually have one cause.
const MOST_LOGS: usize = 3;

/// `hosts` are those that answer and are not taken out.
pub(super) async fn advise(
    plan: &Plan,
    inspector: &Inspector<'_>,
    system: &mut SystemStatus,
    hosts: &NodeSet,
) {
    let down = system
        .down
        .iter()
        .map(|(service, nodes)| (service, nodes.intersection(hosts)));
    let down = Vec::from_iter(down.filter(|it| !it.1.is_empty() && !plan.program.is_pool_membership(it.0)));
    let members = down
        .iter()
        .flat_map(|(service, nodes)| nodes.iter().map(move |node| (service, node)));
    let logs = members
        .take(MOST_LOGS)
        .map(|(service, node)| read_log(plan, inspector, service, node));
    system.logs = join_all(logs).await.into_iter().flatten().collect();
    let declared = match hosts.first() {
        Some(node) => inspector.fact(&system.name, NEXT_STEPS, node).await,
        None => None,
    };
    if let Some(Value::List(steps)) = declared {
        system.next_steps = steps
            .iter()
            .filter(|it| !it.is_unknown())
            .map(Value::to_string)
            .collect();
    }
    if system.next_steps.is_empty() {
        for (service, nodes) in &down {
            system
                .next_steps
                .extend(bring_up(inspector, service, nodes).await);
        }
    }
}

/// A `start` would do nothing for a unit that runs, but does not work.
async fn bring_up(
    inspector: &Inspector<'_>,
    service: &Arc<ServiceDefinition>,
    nodes: &NodeSet,
) -> Vec<String> {
    let target = ServiceTarget::whole(service.clone());
    let asked = nodes
        .iter()
        .map(async |node| inspector.runs(node, &target).await.then(|| node.clone()));
    let running: NodeSet = join_all(asked).await.into_iter().flatten().collect();
    let stopped = nodes.difference(&running);
    [("start", stopped), ("restart", running)]
        .into_iter()
        .filter(|(_, nodes)| !nodes.is_empty())
        .map(|(action, nodes)| format!("on {} < {action} {} >", quote(&nodes.to_string()), service.name))
        .collect()
}

async fn read_log(
    plan: &Plan,
    inspector: &Inspector<'_>,
    service: &ServiceDefinition,
    node: &NodeName,
) -> Option<MemberLog> {
    let unit = plan.program.settings.unit(&service.module, &service.name);
    let names = unit
        .into_iter()
        .flat_map(|it| it.given_names.iter().chain(&it.names));
    let mut units = Vec::from_iter(names.chain([&service.name]).map(|it| format!("-u {}", quote(it))));
    units.dedup();
    let command = format!("journalctl -q --no-pager -n {LOG_LINES} {}", units.join(" "));
    let installation = &plan.inventory.installation;
    let privilege = match installation.root.contains(node) || installation.root_for_modules.contains(node) {
        true => Privilege::RootWherePermitted,
        false => Privilege::Login,
    };
    let command = CommandLine::from_quoted(command).with_privilege(privilege);
    let Reply::Ran {
        status: 0, output, ..
    } = inspector.probe(node, command, false).await
    else {
        return None;
    };
    let lines = Vec::from_iter(
        output
            .lines()
            .take(LOG_LINES)
            .map(|it| it.chars().take(300).collect()),
    );
    (!lines.is_empty()).then(|| MemberLog {
        service: service.name.clone(),
        node: node.clone(),
        lines,
    })
}
