//! Follows the parameters of a runbook through `let`, so that a given value is judged where it ends up.

use super::error::lost::ShellWarning;
use super::findings::Findings;
use super::scope::{GivenPart, Provenance, Role, Scope};
use crate::inventory::Inventory;
use crate::syntax::{Expression, TemplatePart, Variable};

pub(super) fn given_parts(written: &Expression, scope: &Scope) -> Vec<GivenPart> {
    let template = match written {
        Expression::Variable(variable) => return parts_given_to(variable, scope),
        Expression::Group(inner) => return given_parts(&inner.node, scope),
        Expression::List(items) => return items.iter().flat_map(|it| given_parts(&it.node, scope)).collect(),
        Expression::Row(cells) => {
            return cells
                .iter()
                .flat_map(|(_, it)| given_parts(&it.node, scope))
                .map(|it| GivenPart { is_cell: true, ..it })
                .collect();
        }
        Expression::Pipeline { source, filters } if filters.iter().all(|it| it.node.name.node == "trim") => {
            return given_parts(&source.node, scope);
        }
        Expression::Text(template) => template,
        _ => return Vec::new(),
    };
    let mut found = Vec::<GivenPart>::new();
    for (index, part) in template.parts.iter().enumerate() {
        let TemplatePart::Variable(variable) = &part.node else {
            continue;
        };
        for mut given in parts_given_to(variable, scope) {
            given.is_first &= index == 0;
            given.is_whole &= template.parts.len() == 1;
            if found.iter().all(|it| it.name != given.name) {
                found.push(given);
            }
        }
    }
    found
}

pub(super) fn parts_given_to(variable: &Variable, scope: &Scope) -> Vec<GivenPart> {
    let Some(binding) = scope.get(&variable.name.node) else {
        return Vec::new();
    };
    if binding.role != Role::Parameter || Provenance::of_bound(scope, variable) != Some(Provenance::Given) {
        return binding.given.clone();
    }
    vec![GivenPart {
        name: binding.name.clone(),
        may_be_empty: binding.default.as_deref() == Some(""),
        is_first: true,
        is_whole: true,
        is_cell: false,
    }]
}

/// Whether a shell would begin this path with a home folder: `~/a`, `~postgres/a` or `$HOME/a`.
pub(super) fn begins_with_home(text: &str) -> bool {
    let Some((first, _)) = text.split_once('/') else {
        return false;
    };
    let is_user = |name: &str| {
        name.chars()
            .all(|it| it.is_ascii_alphanumeric() || "-_".contains(it))
    };
    first.strip_prefix('~').is_some_and(is_user) || ["$HOME", "${HOME}"].contains(&first)
}

/// Whether a text such as `n3,n1` names nodes in another order than the one in which `on` takes them.
pub(super) fn lists_unsorted_nodes(text: &str, inventory: &Inventory) -> bool {
    let names = text.split([',', ' ', '\n']).filter(|it| !it.is_empty());
    let nodes: Option<Vec<_>> = names.map(|it| inventory.find(it)).collect();
    nodes.is_some_and(|it| !it.is_sorted())
}

/// Warns of an environment variable such as `PATH = "/opt/bin:$PATH"`.
pub(super) fn report_environment(inventory: &Inventory, findings: &mut Findings) {
    let is_for_shell = |name: &str, value: &str| {
        let names =
            |other: &str| value.contains(&format!("${other}")) || value.contains(&format!("${{{other}"));
        begins_with_home(value) || [name, "HOME", "PATH", "USER"].into_iter().any(names)
    };
    let mut variables = inventory.nodes().flat_map(|it| &it.environment);
    if let Some((name, _)) = variables.find(|(name, value)| is_for_shell(name, value)) {
        findings.push_overridable(ShellWarning::LiteralEnvironment { name: name.clone() });
    }
}
