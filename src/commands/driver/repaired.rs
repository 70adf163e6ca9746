//! Finds the hosts whose repair may have reverted their finished work, as a downgrade does.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use super::Interrupted;
use super::reverted::{is_own_command, locate};
use crate::check::Origin;
use crate::journal::{Entry, EventKind, RunFailureKind, StepResult};
use crate::plan::{Plan, Step, StepKind, StepNames};
use crate::transport::StepPath;

/// Blocks in which the run has failed after some of their work.
#[derive(Default)]
pub(crate) struct RepairedBlocks {
    /// Their work is the installation of packages. The package manager finds out what is still needed.
    pub of_packages: Vec<StepPath>,
    /// They have commands of the runbook's own, and a check has failed or packages were installed. Only a person knows.
    pub of_commands: Vec<StepPath>,
    /// Whether one of those has installed packages too. A downgrade is then too likely to continue without an answer.
    pub needs_answer: bool,
}

impl Interrupted {
    pub(crate) fn repaired_blocks(&self, plan: &Plan, names: &StepNames) -> RepairedBlocks {
        let mut found = RepairedBlocks::default();
        let failed = self.failed_changes();
        let installs = |step: &Step| match &step.kind {
            StepKind::Command(_) if plan.program.origin(step.span) == Origin::PACKAGES => true,
            StepKind::Command(call) => plan.program.impact_of(call, &plan.arguments).upgrades,
            _ => false,
        };
        for body in self.failed_blocks() {
            let paths = self.past().finished_in(&body).into_iter();
            let located = paths.filter_map(|path| locate(&plan.steps, &Vec::from_iter(path.parts()), names));
            let finished = Vec::from_iter(located.map(|(steps, at)| &steps[at]));
            let has_other_work = finished
                .iter()
                .any(|it| is_own_command(plan, it) && !installs(it));
            let has_failed_change = failed.iter().any(|(path, _)| path.is_in(&body));
            let has_installed = finished.into_iter().any(installs);
            if has_other_work && (has_installed || !has_failed_change) {
                found.of_commands.push(body);
                found.needs_answer |= has_installed;
            } else if has_installed {
                found.of_packages.push(body);
            }
        }
        found
    }

    /// The blocks that have failed with a known outcome. A unit that crashes later fails the last work on its host.
    fn failed_blocks(&self) -> BTreeSet<StepPath> {
        let (mut latest, mut failed) = (BTreeMap::new(), BTreeSet::new());
        let worked = HashSet::<_>::from_iter(self.past().changes().filter_map(|it| it.0.bodies().next()));
        let has_failed = |result: &StepResult<_>| matches!(result, StepResult::RunFailure(it) if matches!(it.kind, RunFailureKind::Failed | RunFailureKind::Refused));
        for (_, entry) in &self.account.entries {
            let Entry::Happened(record) = entry else { continue };
            match &record.what {
                EventKind::NodeStarted { node, path, .. } if worked.contains(path) => {
                    latest.insert(node, path);
                    failed.remove(path);
                }
                EventKind::NodeEnded { path, result, .. } if worked.contains(path) => {
                    failed.remove(path);
                    failed.extend(has_failed(result).then(|| path.clone()));
                }
                EventKind::StepEnded { place, result, .. }
                    if place.path.is_watching() && has_failed(result) =>
                {
                    let block = place.node.as_ref().and_then(|it| latest.get(it));
                    failed.extend(block.map(|it| (*it).clone()));
                }
                _ => {}
            }
        }
        failed
    }
}
