use std::sync::Arc;

use crate::check::{Program, ServiceDefinition};
use crate::inventory::{Inventory, NodeName};
use crate::syntax::ServiceAction;

/// On how many nodes a parallel `on` runs at once, unless `--fanout` or `at most` says otherwise.
pub const DEFAULT_FAN_OUT: usize = 32;

/// Puts the services of one statement in order: by `needs`, then by `starts after` and
/// `stops after`, else as written.
///
/// What needs another is stopped before it and started after it.
pub fn order_services(
    program: &Program,
    action: ServiceAction,
    services: Vec<Arc<ServiceDefinition>>,
) -> Vec<Arc<ServiceDefinition>> {
    let is = |service: &ServiceDefinition, module: &str, name: &str| {
        program
            .service(module, name)
            .is_some_and(|known| known.name == service.name && known.module == service.module)
    };
    // Whether `one` has to come before `other`.
    let before = |one: &ServiceDefinition, other: &ServiceDefinition| {
        let needs = |who: &ServiceDefinition, what: &ServiceDefinition| {
            who.needs.iter().any(|need| is(what, &who.module, &need.service))
        };
        let after = |who: &ServiceDefinition, what: &ServiceDefinition, list: &[String]| {
            list.iter().any(|name| is(what, &who.module, name))
        };
        match action {
            ServiceAction::Stop => needs(one, other) || after(other, one, &other.stops_after),
            _ => needs(other, one) || after(other, one, &other.starts_after),
        }
    };
    let mut left = services;
    let mut ordered = Vec::new();
    while !left.is_empty() {
        let free = |candidate: &Arc<ServiceDefinition>| {
            !left
                .iter()
                .any(|other| !Arc::ptr_eq(other, candidate) && before(other, candidate))
        };
        // The checker refuses rings; should one slip through, the order is as written.
        let index = left.iter().position(free).unwrap_or(0);
        ordered.push(left.remove(index));
    }
    ordered
}

/// The groups in which a budget may lose members together, for messages: failure domains.
pub fn domain_of(inventory: &Inventory, node: &NodeName, variable: &str) -> String {
    inventory
        .variable(node, variable)
        .unwrap_or(node.as_str())
        .to_owned()
}
