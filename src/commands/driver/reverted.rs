//! Lists what a resume may have to repeat after an `undo` or a `finally`. Nothing tells what a command reverts, so a person
//! decides.

use std::collections::HashSet;
use std::mem::discriminant;

use super::Interrupted;
use crate::plan::{Plan, Step, StepKind, StepNames, describe_step, identify_step, steps_within};
use crate::transport::StepPath;

/// A `finally` that has run after the failure.
pub(crate) struct Reverted {
    pub finally: String,
    /// The steps that it belongs to, with their words.
    pub set_up: Vec<(StepPath, String)>,
}

impl Interrupted {
    pub(crate) fn reverted_steps(&self, plan: &Plan, names: &StepNames) -> Vec<Reverted> {
        let found = self.reverted.iter().filter_map(|path| {
            let (steps, index) = locate(&plan.steps, &Vec::from_iter(path.parts()), names)?;
            let paths: Vec<StepPath> = names
                .of_block(steps)
                .iter()
                .map(|name| path.parent().child(name))
                .collect();
            let is_done = |at: &usize| {
                !self.past().is_unfinished(&paths[*at])
                    && self.past().changes().any(|(it, _)| it.is_in(&paths[*at]))
            };
            let (mut set_up, below) = find_set_up(steps, index);
            if set_up.is_empty() {
                set_up.extend(below);
            }
            set_up.retain(is_done);
            Some(Reverted {
                finally: describe_changes(&steps[index]),
                set_up: Vec::from_iter(
                    set_up
                        .iter()
                        .map(|at| (paths[*at].clone(), describe_changes(&steps[*at]))),
                ),
            })
        });
        found.collect()
    }

    /// The runbook's own commands that have finished in `body`, each once.
    pub(crate) fn finished_commands(&self, body: &StepPath, plan: &Plan, names: &StepNames) -> Vec<String> {
        own_commands(self.past().finished_in(body), plan, names)
    }

    /// The same for those of its `undo` and `finally` blocks.
    pub(crate) fn cleanup_commands(&self, body: &StepPath, plan: &Plan, names: &StepNames) -> Vec<String> {
        let paths = self.past().changes().map(|(path, _)| path);
        own_commands(
            paths.filter(|it| it.is_in(body) && it.is_cleanup()).collect(),
            plan,
            names,
        )
    }
}

fn own_commands(paths: Vec<&StepPath>, plan: &Plan, names: &StepNames) -> Vec<String> {
    let mut found = Vec::new();
    for path in paths {
        if let Some((steps, at)) = locate(&plan.steps, &Vec::from_iter(path.parts()), names)
            && is_own_command(plan, &steps[at])
            && !found.contains(&describe_step(&steps[at].kind))
        {
            found.push(describe_step(&steps[at].kind));
        }
    }
    found
}

/// The block that has the step with this path, and its place there. Parts that name a turn or an attempt are skipped.
pub(super) fn locate<'p>(
    steps: &'p [Step],
    parts: &[&str],
    names: &StepNames,
) -> Option<(&'p [Step], usize)> {
    let (first, rest) = parts.split_first()?;
    match names
        .of_block(steps)
        .iter()
        .position(|name| name.replace('\n', " ") == *first)
    {
        Some(index) if rest.is_empty() => Some((steps, index)),
        Some(index) => steps[index]
            .kind
            .bodies()
            .into_iter()
            .find_map(|body| locate(body, rest, names)),
        None => locate(steps, rest, names),
    }
}

fn is_cleanup(step: &Step) -> bool {
    matches!(step.kind, StepKind::Finally(_) | StepKind::Undo(..))
}

/// Whether a step works on the hosts of a `finally`, in the same mode.
///
/// Steps that take a service down never count: the resume compares services itself.
fn may_be_set_up(step: &Step, finally: &Step) -> bool {
    let targets = |step: &Step| -> HashSet<_> {
        let blocks = steps_within(std::slice::from_ref(step)).filter(|it| it.acts());
        let targets = blocks.filter_map(|it| match &it.kind {
            StepKind::On(on) => Some((identify_step(&it.kind), Some(discriminant(&on.mode)))),
            StepKind::Locally(_) => Some((identify_step(&it.kind), None)),
            _ => None,
        });
        targets.collect()
    };
    let is_plain = |it: &Step| {
        !it.acts()
            || !matches!(
                it.kind,
                StepKind::Service(_)
                    | StepKind::Reboot(_)
                    | StepKind::Losing(..)
                    | StepKind::Leave(..)
                    | StepKind::Outage { .. }
            )
    };
    steps_within(std::slice::from_ref(step)).all(is_plain) && !targets(step).is_disjoint(&targets(finally))
}

/// Such changes directly before a `finally`, and the one after it.
fn find_set_up(steps: &[Step], finally: usize) -> (Vec<usize>, Option<usize>) {
    // Later steps rely on a value, so it is made again only if the `finally` uses it.
    let cleanup = describe_changes(&steps[finally]).replace("${", "$");
    let belongs = |at: &usize| match &steps[*at].kind {
        StepKind::Let { name, .. } if !cleanup.contains(&format!("${name}")) => false,
        _ => may_be_set_up(&steps[*at], &steps[finally]),
    };
    let changes = |at: &usize| steps[*at].acts() && !matches!(steps[*at].kind, StepKind::Confirm { .. });
    let is_cleanup = |at: &usize| is_cleanup(&steps[*at]);
    let mut before: Vec<usize> = (0..finally)
        .rev()
        .filter(changes)
        .take_while(|at| !is_cleanup(at) && belongs(at))
        .collect();
    before.reverse();
    let after = (finally + 1..steps.len())
        .filter(changes)
        .find(|at| !is_cleanup(at));
    (before, after.filter(belongs))
}

pub(super) fn is_own_command(plan: &Plan, step: &Step) -> bool {
    matches!(step.kind, StepKind::Command(_)) && step.acts() && !plan.program.origin(step.span).is_standard()
}

fn describe_changes(step: &Step) -> String {
    let is_change =
        |it: &&Step| it.is_path_verb() || (it.acts() && it.kind.bodies().is_empty() && !it.is_path_step());
    let changes = steps_within(std::slice::from_ref(step)).filter(is_change);
    Vec::from_iter(changes.map(|it| describe_step(&it.kind))).join("; ")
}
