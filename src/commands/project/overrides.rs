use super::ProjectError;
use super::limit::unknown_node;
use crate::check::Program;
use crate::diagnostic::{Problems, nearest};
use crate::inventory::{Inventory, NodeName};
use crate::journal::OverriddenFinding;
use crate::messages;
use crate::run::{OWN_MACHINE, Override, budget_name};

/// Findings of a run itself, which no checker can make.
const RUN_FINDINGS: &[&str] = &[
    "inventory-differs",
    OWN_MACHINE,
    crate::run::CRASH_LOOP,
    crate::run::HOST_DIFFERS,
    crate::run::INHIBITED,
    crate::run::TAKEN_OUT,
    crate::run::STATE_DIFFERS,
    crate::run::LEADER_DONE,
    crate::run::LEADER_FIRST,
    crate::run::MEMBER_DOWN,
    crate::plan::INSTALLATION,
    crate::plan::LIMIT_ORDER,
    crate::plan::LIMIT_SKIPS_STEP,
    // Of commands whose values show only in the run what they do.
    "acts_while_looking",
    "goes_round_service",
    "goes_round_roles",
    "goes_round_verb",
    // It also sends commands without their prelude.
    "hidden_status",
];

/// Every other code of a finding that can be overridden has a `_`.
const ONE_WORD_CODES: [&str; 4] = ["misleading", "needed", "pipefail", "unconfirmed"];

/// Reads overrides as they are written: `NAME[@NODE]=WHY`.
///
/// # Errors
///
/// [`ProjectError::Given`] when one is written otherwise, or gives no reason.
pub fn read_overrides(written: &[String], inventory: &Inventory) -> Result<Vec<Override>, ProjectError> {
    written
        .iter()
        .map(|text| read_override(text, inventory))
        .collect()
}

fn read_override(text: &str, inventory: &Inventory) -> Result<Override, ProjectError> {
    let Some((target, why)) = text.split_once('=') else {
        return Err(ProjectError::Given(format!(
            "override {text}: a reason is required; write NAME=\"reason\", or NAME@NODE=\"reason\" for one node only"
        )));
    };
    if why.trim().is_empty() {
        return Err(ProjectError::Given(format!(
            "override {target}: give a reason; it is recorded in the journal"
        )));
    }
    let (name, node) = match target.split_once('@') {
        Some((name, node)) => {
            let found = inventory.find(node);
            (
                name,
                Some(found.ok_or_else(|| unknown_node(&NodeName::from(node), inventory))?),
            )
        }
        None => (target, None),
    };
    Ok(Override {
        name: name.to_owned(),
        node,
        why: why.trim().to_owned(),
    })
}

/// Takes out the findings that are overridden; the journal lists them.
///
/// Only of a script that has a program: what cannot be read or named cannot be run, whatever the reason.
pub fn drop_overridden(problems: &mut Problems, overrides: &[Override]) -> Vec<OverriddenFinding> {
    let mut dropped = Vec::new();
    problems.retain(|problem| {
        let code = problem.code();
        // Overriding `hidden_status` turns the status checks off, so it also silences `lost_status`.
        let covers = |name: &str| {
            is_code(name, &code) || (code == "check::lost_status" && is_code(name, "check::hidden_status"))
        };
        let overriding = overrides
            .iter()
            .find(|known| covers(&known.name) && known.node.is_none());
        let Some(overriding) = overriding else {
            return true;
        };
        dropped.push(OverriddenFinding {
            code,
            finding: problem.finding.to_string(),
            why: overriding.why.clone(),
            at: problem.span().unwrap_or_default(),
        });
        false
    });
    dropped
}

/// Refuses overrides that are for nothing: a slip of the hand must not pass for a decision.
///
/// Findings come and go with the inventory, the parameters and the release. So the code of one that this runbook lacks
/// is only ignored, and this returns a warning for it.
///
/// # Errors
///
/// [`ProjectError::Given`] when neither a guard nor a finding has the name.
pub fn check_overrides(
    overrides: &[Override],
    dropped: &[OverriddenFinding],
    program: &Program,
) -> Result<Vec<String>, ProjectError> {
    let mut warnings = Vec::new();
    let services = program.all_services();
    let guards = program.all_guards();
    let budgets: Vec<String> = services.iter().map(|it| budget_name(it)).collect();
    for known in overrides {
        let is_known = dropped.iter().any(|finding| is_code(&known.name, &finding.code))
            || RUN_FINDINGS.contains(&known.name.trim_start_matches("check::"))
            || known.name == crate::run::LEFT_STOPPED
            || guards.iter().any(|guard| guard.name == known.name)
            || budgets.contains(&known.name);
        if is_known {
            continue;
        }
        let is_code = known.name.starts_with("check::")
            || known.name.contains('_')
            || ONE_WORD_CODES.contains(&known.name.as_str());
        if is_code {
            warnings.push(format!(
                "warning: --override {}: this runbook has no such finding",
                known.name
            ));
            continue;
        }
        let names = guards
            .iter()
            .map(|guard| guard.name.as_str())
            .chain(budgets.iter().map(String::as_str))
            .chain(RUN_FINDINGS.iter().copied());
        let help = nearest(&known.name, names).map(|near| format!("; {}", messages::did_you_mean(&near)));
        return Err(ProjectError::Given(format!(
            "cannot override `{}`: the name is unknown{}. Use the name of a guard, of an error or warning that `quorate check` gives for this runbook, or of a service's `may lose` limit (as `may-lose:SERVICE`)",
            known.name,
            help.unwrap_or_default()
        )));
    }
    Ok(warnings)
}

fn is_code(name: &str, code: &str) -> bool {
    code == name || code.rsplit("::").next() == Some(name)
}
