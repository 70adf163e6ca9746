//! Probes inside values. A failed probe stops a run even if nothing uses its output.

use super::limits::{Reasons, compare_commands, option};
use super::line::head_of;
use crate::syntax::{CommandCall, Expression, FilterCall, Statement, find_all};

pub(super) const PROBE_REMOVED: &str = "A probe was removed, so its failure no longer stops the run.";
pub(super) const PROBE_CHANGED: &str = "The probe changed, and may succeed where it failed before.";

fn probes(head: &Statement) -> Vec<&CommandCall> {
    Vec::from_iter(find_all::<CommandCall>(head).into_iter().filter(|it| !it.acts))
}

/// Whether a statement has a probe outside its own blocks.
pub(super) fn has_probe(statement: &Statement) -> bool {
    !probes(&head_of(statement)).is_empty()
}

fn is_as_strict(old: &CommandCall, new: &CommandCall) -> bool {
    let mut reasons = Reasons::default();
    compare_commands(old, new, &mut reasons);
    let same_input = ["input", "input-file"]
        .iter()
        .all(|it| option(old, it) == option(new, it));
    reasons.0.is_empty() && old.command == new.command && same_input
}

/// Why the probes of a changed statement may check less. The filters that read their output can fail too.
pub(super) fn compare_probes(old: &Statement, new: &Statement) -> Option<&'static str> {
    let (old, new) = (head_of(old), head_of(new));
    let (before, now) = (probes(&old), probes(&new));
    if before.is_empty() {
        return None;
    }
    if now.len() < before.len() {
        return Some(PROBE_REMOVED);
    }
    let is_kept = before
        .iter()
        .all(|old| now.iter().any(|new| is_as_strict(old, new)));
    // `and` and `or` decide whether a probe is sent at all.
    let [choices, new_choices] = [&old, &new].map(|head| {
        let mut all = find_all::<Expression>(head);
        all.retain(|it| matches!(it, Expression::And(..) | Expression::Or(..)));
        all
    });
    let has_filters = find_all::<FilterCall>(&new).starts_with(&find_all::<FilterCall>(&old));
    (!is_kept || !has_filters || choices != new_choices).then_some(PROBE_CHANGED)
}
