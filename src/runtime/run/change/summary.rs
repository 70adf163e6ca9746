//! Says for the summary which state a failed host has, and whether it serves.

use super::HostChange;
use super::log::ChangeLog;
use super::pending::PendingChange;
use super::rollback::kind_of;
use crate::evaluate::abbreviate;
use crate::journal::{EventKind, HOST_STATE, RunFailureKind};
use crate::run::execution_context::StepOutcome;

impl HostChange<'_, '_> {
    /// Whether a block that has failed has left nothing behind.
    pub(super) fn is_as_before(&self, outcome: &StepOutcome) -> bool {
        let log = self.log().clone();
        let is_restored = log.has_reverted
            && log.commands.is_empty()
            && !log.has_changed_packages
            && log
                .pending
                .iter()
                .all(|change| change.is_restored && !change.has_earlier);
        let is_down = self
            .run
            .state
            .borrow()
            .gate
            .tokens()
            .all()
            .any(|(_, node)| node == self.node);
        (is_restored || !log.has_acted)
            && !is_down
            && !log.has_left_stopped()
            && !self.has_undo_left()
            && !self.run.must_wait(outcome)
    }

    pub(super) async fn tell_state(&self, outcome: &StepOutcome) {
        let run = self.run;
        let log = self.log().clone();
        // The prompt lists what a line has left by itself.
        if run.is_history(self.context) || (!log.has_reverted && !run.is_runbook) {
            return;
        }
        let mut text = if log.has_left_stopped() || self.has_undo_left() {
            "not rolled back".to_owned()
        } else if log.has_reverted {
            describe_rollback(&log)
        } else if log.commands.iter().any(|sent| sent.has_succeeded) {
            format!(
                "not rolled back: no `undo` has followed {}",
                name_commands(&log, false)
            )
        } else if log.has_changed_packages {
            "not rolled back".to_owned()
        } else {
            return;
        };
        let there = self.context.comparing(self.node, self.context.as_root);
        let mut roles = run.roles_of(self.node);
        roles.retain(|role| {
            run.plan.program.has_specific_budget(&role.service) && role.service.members.is_some()
        });
        let is_known = matches!(
            kind_of(outcome),
            Some(RunFailureKind::Failed | RunFailureKind::Refused)
        );
        if is_known && !roles.is_empty() {
            let mut serves = true;
            for role in &roles {
                let is_out = run.plan.program.is_pool_membership(&role.service)
                    && run.gate().tokens_of(role).contains(self.node);
                serves = serves && !is_out && run.gate().is_member_up(&there, role, self.node).await;
            }
            if !serves {
                text += "; does not serve";
            } else if !log.has_failed_return {
                text += "; serves";
            }
        }
        let place = self.context.further(HOST_STATE).place();
        run.record(EventKind::Note { place, text });
    }
}

/// Only files have a state that quorate knows, and only if no earlier run has worked on them.
fn describe_rollback(log: &ChangeLog) -> String {
    let mut remarks = Vec::new();
    let left = name_commands(log, false);
    if !left.is_empty() {
        remarks.push(format!(", except {left}, which no `undo` has followed"));
    }
    let followed = name_commands(log, true);
    if !followed.is_empty() {
        remarks.push(format!("; an `undo` has followed {followed}"));
    }
    let new = name_files(log, |change| !change.is_restored);
    if !new.is_empty() {
        remarks.push(format!("; not restored: {new}"));
    }
    let unfinished = name_files(log, |change| change.has_earlier);
    if !unfinished.is_empty() {
        remarks.push(format!("; an earlier run had left {unfinished} unfinished"));
    }
    if log.has_changed_packages || log.pending.iter().any(|change| change.file.is_none()) {
        remarks.push("; its packages stay".to_owned());
    }
    if remarks.is_empty() {
        return "rolled back to the old state".to_owned();
    }
    format!("rolled back{}", remarks.concat())
}

fn name_commands(log: &ChangeLog, is_followed_by_undo: bool) -> String {
    let commands = log.commands.iter();
    let names: Vec<String> = commands
        .filter(|sent| sent.is_followed_by_undo == is_followed_by_undo)
        .map(|sent| format!("`{}`", abbreviate(&sent.command)))
        .collect();
    names.join(", ")
}

fn name_files(log: &ChangeLog, is_meant: impl Fn(&PendingChange) -> bool) -> String {
    let changes = log.pending.iter();
    let files: Vec<&str> = changes
        .filter(|change| !change.is_of_undo && is_meant(change))
        .filter_map(|change| Some(change.file.as_ref()?.resolved.as_str()))
        .collect();
    files.join(", ")
}
