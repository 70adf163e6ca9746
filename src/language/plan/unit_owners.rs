//! Which guarded service a plain unit may be. `stop unit NAME` takes any name, but knows nothing of the quorum behind it.

use std::sync::Arc;

use super::ServiceTarget;
use crate::check::{Program, ServiceDefinition};

/// The name of the checks of the installation for `--override`.
pub const INSTALLATION: &str = "installation";

/// The services that a statement on `plain` may take down without their guards.
pub(crate) fn unit_owners<'p>(
    program: &'p Program,
    plain: &ServiceDefinition,
) -> Vec<&'p Arc<ServiceDefinition>> {
    if !plain.is_plain_unit() {
        return Vec::new();
    }
    let mut owners = program.all_services();
    owners.retain(|it| {
        it.is_guarded() && !program.suggested.contains(&it.module) && !program.unit_names(it).is_empty()
    });
    owners
}

/// Whether one of the instances may be the unit of `owner`.
pub(crate) fn names_unit_of(program: &Program, plain: &ServiceTarget, owner: &ServiceDefinition) -> bool {
    let names = plain.instances.to_string();
    names
        .split_whitespace()
        .any(|name| program.is_unit_of(name, owner))
}

/// Where a service is declared: in a table of the inventory, a module, or the runbook.
pub(crate) fn source_of(program: &Program, service: &ServiceDefinition) -> String {
    match service.module.as_str() {
        module if program.is_declared(module) => format!("[services.{}]", service.name),
        module if module == program.module => service.name.clone(),
        module => module.to_owned(),
    }
}

/// Why a plain unit must not go down. `is_exposed` says whether the node has a service and no enclosing block has
/// asked its guards.
pub fn bypass_by_unit(
    program: &Program,
    plain: &ServiceTarget,
    is_exposed: impl Fn(&Arc<ServiceDefinition>) -> bool,
) -> Option<String> {
    let mut owners = unit_owners(program, &plain.service).into_iter();
    let owner = owners.find(|it| names_unit_of(program, plain, it) && is_exposed(it))?;
    Some(format!(
        "`{unit}` would bypass the guards of {source}; write `{service}` instead",
        unit = plain.name(),
        source = source_of(program, owner),
        service = owner.name
    ))
}
