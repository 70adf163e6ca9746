//! The top of a script: what a reviewer reads first.

use super::expander::Expander;
use super::inputs::Parameters;
use super::options::takes_lock;
use super::steps::lines::comment;
use crate::plan::StepKind;

/// Begins a comment line near the top of each file that `quorate expand` writes.
pub(crate) const SIGNATURE: &str = "# Written by quorate ";

impl Expander<'_> {
    /// The comment at the top of a script that is started as `file` and needs these programs.
    pub(super) fn header(&self, parameters: &Parameters, file: &str, programs: &[&str]) -> Vec<String> {
        let (inventory, options) = (&self.plan.inventory, self.options);
        let title = self.plan.program.title.as_ref().unwrap_or(&options.file);
        let mut lines = vec![format!("{title}, for the cluster {}", inventory.name)];
        if inventory.is_simulated {
            lines.push("SIMULATED: the nodes are those of quorate's simulated cluster.".to_owned());
        }
        lines.extend(self.waivers());
        if !options.about.is_empty() {
            lines.push(String::new());
            lines.extend(options.about.iter().cloned());
        }
        let named = parameters.named.iter();
        let arguments: String = named.map(|(name, _)| format!(" [{name}=VALUE]")).collect();
        lines.extend([
            String::new(),
            format!(
                "{}{} from {} and {}.",
                &SIGNATURE[2..],
                env!("CARGO_PKG_VERSION"),
                options.file,
                options.inventory
            ),
            format!(
                "It needs a POSIX shell and its utilities, with {}.",
                programs.join(", ")
            ),
        ]);
        lines.extend(self.protections());
        lines.push(format!("How to run it:  sh {file}{arguments}"));
        lines.extend(self.environment_help().map(str::to_owned));
        lines.extend([
            "Exit codes: 0 done, 1 a step failed, 2 usage error, 4 a guard refused, 5 a node was unreachable,"
                .to_owned(),
            "  6 outcome unknown, 7 locked, 8 declined, 9 paused at a manual step, 130 interrupted."
                .to_owned(),
        ]);
        let mut header = vec!["#!/bin/sh".to_owned()];
        header.extend(lines.iter().map(|line| comment(line)));
        // The script's own variables may have the names of exported ones.
        header.push("outer_variables=$(export -p)".to_owned());
        header.push("outer_locale=${LC_ALL-} && export LC_ALL=C".to_owned());
        header
    }

    /// What the command line has turned off or left out.
    fn waivers(&self) -> Vec<String> {
        let options = self.options;
        let mut lines = Vec::new();
        lines.extend(
            options
                .without_lock
                .iter()
                .map(|why| format!("IT TAKES NO MAINTENANCE LOCK: {why}")),
        );
        lines.extend(options.overrides.iter().map(|(name, node, why)| match node {
            Some(node) => format!("IT OVERRIDES {name} on {node}: {why}"),
            None => format!("IT OVERRIDES {name}: {why}"),
        }));
        lines.extend(
            options
                .limit
                .iter()
                .map(|limit| format!("It is limited to {limit}.")),
        );
        lines
    }

    /// Which protections of a run the script has, and which it lacks.
    fn protections(&self) -> Vec<String> {
        let lock = match takes_lock(self.plan, self.options) {
            true => " It takes the maintenance lock.",
            false => "",
        };
        let mut lines = vec![
            format!("Like `quorate run`, it checks guards and budgets, waits, and runs undo and finally.{lock}"),
            "Only `quorate run` keeps a journal, resumes without repeating steps, warns of other unfinished runs,".to_owned(),
            "  and sends notifications. If this script stops halfway, check the nodes before you start it again.".to_owned(),
        ];
        if self
            .plan
            .all_steps()
            .any(|step| self.plan.compares_host(&step.kind))
        {
            lines.push("  After a reboot or upgrade, this script compares a host's units, TCP ports, programs and network. Only a run compares".to_owned());
            lines.push(
                "  all its mounts and timers, and starts units that are behind a socket or not enabled."
                    .to_owned(),
            );
        }
        let follows_budgets = |kind: &StepKind| matches!(kind, StepKind::On(on) if on.mode.follows_budgets());
        if self.plan.all_steps().any(|step| follows_budgets(&step.kind)) {
            lines.push("  Only a run orders the hosts of `as budgets allow`; this script takes them one by one, by name.".to_owned());
        }
        lines
    }

    fn environment_help(&self) -> impl Iterator<Item = &'static str> {
        let (is_simulated, has_lock) = (
            self.plan.inventory.is_simulated,
            takes_lock(self.plan, self.options),
        );
        let asks = |kind: &StepKind| match kind {
            StepKind::Verb { verb, .. } => verb.irreversible,
            kind => matches!(
                kind,
                StepKind::Confirm { .. }
                    | StepKind::Manual { .. }
                    | StepKind::Outage { .. }
                    | StepKind::Undo(..)
            ),
        };
        let asks = self.plan.all_steps().any(|step| asks(&step.kind));
        let settings = [
            (
                asks,
                "  QUORATE_YES=1                    answers each `confirm` with yes",
            ),
            (
                asks,
                "  QUORATE_ANSWERS='NAME=yes ...'   answers questions by name",
            ),
            (
                asks,
                "  QUORATE_ASK=PROGRAM              calls PROGRAM KIND NAME NODE TEXT, which prints yes, no or later",
            ),
            (
                is_simulated,
                "  QUORATE_SIMULATED=1              confirms that `ssh` is a stand-in and reaches no real host",
            ),
            (
                has_lock,
                "  QUORATE_REASON=WHY               records the reason for the work in the lock",
            ),
            (
                has_lock,
                "  QUORATE_TAKE_OVER=WHY            takes the lock from its holder",
            ),
            (
                has_lock,
                "  QUORATE_DEGRADED_LOCK=WHY        takes the lock although no majority of the nodes answers",
            ),
        ];
        settings
            .into_iter()
            .filter_map(|(applies, line)| applies.then_some(line))
    }

    /// The parameters, and the nodes that the steps name.
    pub(super) fn settings_at_top(&self, parameters: &Parameters) -> Vec<String> {
        let mut lines = parameters.top.clone();
        if !self.node_lists.is_empty() {
            lines.push(
                "# The nodes to work on. To change them, expand the runbook again: the guards know them too."
                    .to_owned(),
            );
        }
        let lists = self.node_lists.iter();
        lines.extend(lists.map(|(_, nodes, variable)| format!("{variable}={nodes}")));
        lines
    }
}
