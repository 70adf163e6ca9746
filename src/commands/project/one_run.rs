//! The parameters `works` and `watch`, which declare a service for one run.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::ProjectError;
use crate::check::Program;
use crate::check::conventions::{WATCH, WORKS};
use crate::inventory::{ALL_NODES, DeclaredService, Inventory, NodeSet, read_declared_command};
use crate::value::{Type, Value};

const NAME: &str = "application";
const GROUP: &str = "application_hosts_of_this_run";

/// Declares that service on the hosts of the `limit` and their peers, or on all. Returns whether the parameters ask for one.
pub(super) fn declare_for_one_run(
    program: &Program,
    inventory: &mut Arc<Inventory>,
    given: &BTreeMap<String, String>,
    limit: Option<&NodeSet>,
) -> Result<bool, ProjectError> {
    let text = |name| given.get(name).filter(|_| program.declares_service(name));
    let works = text(WORKS).map(|it| read_declared_command(WORKS, it));
    let works = works.transpose().map_err(ProjectError::Given)?;
    let watch = match text(WATCH).map(|it| Value::read(it, &Type::Duration, &|_| None)) {
        Some(Ok(Value::Duration(time))) if !time.is_zero() => Some(time),
        _ => None,
    };
    if (works.is_none() && watch.is_none()) || inventory.group(GROUP).is_some() {
        return Ok(false);
    }
    let inventory = Arc::make_mut(inventory);
    let all = || inventory.nodes().map(|it| it.name.clone()).collect();
    let hosts: NodeSet = match limit {
        Some(limit) if works.is_some() => with_peers(limit, inventory),
        Some(limit) => limit.clone(),
        None => all(),
    };
    let may_lose = match works {
        Some(_) => "1 node".to_owned(),
        None => format!("{} nodes", hosts.len()),
    };
    inventory.add_group(GROUP, hosts);
    let mut name = NAME.to_owned();
    while inventory.installation.services.iter().any(|it| it.name == name) {
        name += "-2";
    }
    inventory.installation.services.push(DeclaredService {
        name,
        group: GROUP.to_owned(),
        may_lose,
        works,
        watch,
        ..DeclaredService::default()
    });
    Ok(true)
}

/// The smallest group that holds the `limit`, since a member that is down outside the limit counts, too.
fn with_peers(limit: &NodeSet, inventory: &Inventory) -> NodeSet {
    let groups = inventory.groups().filter(|(name, group)| {
        let is_general = [ALL_NODES, "systemd_nodes"].contains(name);
        !is_general && group.len() > 1 && limit.is_within(group)
    });
    let smallest = groups.map(|(_, group)| group).min_by_key(|it| it.len());
    smallest.unwrap_or(limit).clone()
}
