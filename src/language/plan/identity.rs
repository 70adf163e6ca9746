//! Matches the steps of an edited runbook with those of the text that a journal was written for.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::mem::discriminant;

use similar::{Algorithm, DiffOp, capture_diff_slices};

use super::outline::{PathParts, describe_step, identify_step};
use super::step::{Plan, Step, StepId, StepKind, steps_within};
use crate::evaluate::describe;
use crate::inventory::NodeSet;

/// The names under which a journal knows the steps of a plan. A step keeps the name that it had before an edit.
#[derive(Debug, Clone, Default)]
pub struct StepNames {
    /// Empty for a runbook that was never edited.
    names: HashMap<StepId, String>,
    /// The steps that were not in the runbook when the run began.
    added: HashSet<StepId>,
    /// The steps that the latest edit has added, and those that it has removed, each with the names around it.
    pub latest: HashSet<StepId>,
    pub removed: Vec<Vec<String>>,
    /// The commands to which it has given a different input or file. A name has neither, so they keep their results.
    pub redirected: Vec<Vec<String>>,
}

/// One edit of a runbook.
pub struct Edit<'e> {
    /// Counts the edits of the run.
    pub number: usize,
    /// Whether the run had stopped in the step with these names.
    pub is_unfinished: &'e dyn Fn(&[String]) -> bool,
}

impl StepNames {
    /// The part that each step of a block adds to its path.
    pub fn of_block(&self, steps: &[Step]) -> Vec<String> {
        let mut parts = PathParts::default();
        let names = steps.iter().map(|step| {
            let plain = parts.name(identify_step(&step.kind));
            self.names.get(&step.id).cloned().unwrap_or(plain)
        });
        names.collect()
    }

    /// Whether a part of a path names a step that an edit has added.
    pub fn is_added_name(part: &str) -> bool {
        let number = part
            .rsplit_once(" (edit ")
            .and_then(|(_, rest)| rest.strip_suffix(')'));
        number.is_some_and(|it| it.parse::<usize>().is_ok())
    }

    pub fn is_added(&self, step: &Step) -> bool {
        self.added.contains(&step.id)
    }

    /// A take-out is named after the hosts that need it, and a changed inventory has others. It keeps the name that
    /// `journaled` finds around its verb.
    pub fn keep_take_outs(&mut self, plan: &Plan, journaled: impl Fn(&str) -> Option<String>) {
        let mut take_outs: BTreeMap<String, Vec<(StepId, String)>> = BTreeMap::new();
        for step in plan.all_steps() {
            // Only a condition that the planner has added stands at the same place as its body.
            if let StepKind::If(_, body, _) = &step.kind
                && let [call] = &body[..]
                && call.span == step.span
            {
                let steps = take_outs.entry(identify_step(&call.kind)).or_default();
                steps.push((step.id, identify_step(&step.kind)));
            }
        }
        let hosts = |name: &str| NodeSet::expand(name.strip_prefix("if $node in ")?).ok();
        for (verb, steps) in take_outs {
            let Some(name) = journaled(&verb) else { continue };
            let plain = name.split(" (").next().unwrap_or_default();
            let Some(former) = hosts(plain) else { continue };
            // Several modules may have a verb of this name, each for its own hosts.
            let is_unchanged = steps.iter().any(|it| it.1 == plain);
            for (id, own) in steps {
                if !is_unchanged && hosts(&own).is_some_and(|it| !it.intersection(&former).is_empty()) {
                    self.names.insert(id, name.clone());
                }
            }
        }
    }

    /// The names for `new`, if these are the names of `old`.
    pub fn after_edit(&self, old: &Plan, new: &Plan, edit: &Edit<'_>) -> StepNames {
        let mut next = StepNames::default();
        self.carry_over((&old.steps, &new.steps), &[], edit, &mut next);
        next
    }

    fn carry_over(
        &self,
        (old, new): (&[Step], &[Step]),
        around: &[String],
        edit: &Edit<'_>,
        next: &mut StepNames,
    ) {
        let (old_names, plain) = (self.of_block(old), StepNames::default().of_block(new));
        let names_of = |former: usize| [around, &old_names[former..=former]].concat();
        let matches = match_steps(old, new, &|former| (edit.is_unfinished)(&names_of(former)));
        next.removed.extend(
            (0..old.len())
                .filter(|it| !matches.contains(&Some(*it)))
                .map(names_of),
        );
        // Two calls of a verb share their inner steps, so a finished block with an edited `copy` still looks the same.
        if !around.is_empty() && !(edit.is_unfinished)(around) {
            let is_replaced = |former: &usize| {
                let mut added = new.iter().zip(&matches).filter(|(_, it)| it.is_none());
                !matches.contains(&Some(*former)) && added.any(|(it, _)| is_same_verb(&old[*former], it))
            };
            next.redirected
                .extend((0..old.len()).filter(is_replaced).map(names_of));
        }
        for ((step, former), plain) in new.iter().zip(matches).zip(plain) {
            let Some(former) = former else {
                // A name of its own keeps it from taking the results of a step that was deleted.
                next.names
                    .insert(step.id, format!("{plain} (edit {})", edit.number));
                next.added.insert(step.id);
                next.latest.insert(step.id);
                continue;
            };
            next.names.insert(step.id, old_names[former].clone());
            if describe_data(&old[former]) != describe_data(step) {
                next.redirected.push(names_of(former));
            }
            next.added.extend(self.is_added(&old[former]).then_some(step.id));
            for bodies in old[former].kind.bodies().into_iter().zip(step.kind.bodies()) {
                self.carry_over(bodies, &names_of(former), edit, next);
            }
        }
    }
}

/// For each new step of a block, the place of the old step that it is.
fn match_steps(old: &[Step], new: &[Step], is_unfinished: &dyn Fn(usize) -> bool) -> Vec<Option<usize>> {
    let [old_texts, new_texts] = [old, new].map(|steps| Vec::from_iter(steps.iter().map(whole_text)));
    let mut found = vec![None; new.len()];
    // Numbers, because the program would carry the whole algorithm once more for texts.
    let all = old_texts.iter().chain(&new_texts);
    let numbers: HashMap<&String, usize> = all.zip(0..).collect();
    let [old_numbers, new_numbers] =
        [&old_texts, &new_texts].map(|texts| Vec::from_iter(texts.iter().map(|it| numbers[it])));
    for operation in capture_diff_slices(Algorithm::Myers, &old_numbers, &new_numbers) {
        if let DiffOp::Equal { .. } = operation {
            for (former, place) in operation.old_range().zip(operation.new_range()) {
                found[place] = Some(former);
            }
        }
    }
    let is_moved = |former: usize, place: usize| old_texts[former] == new_texts[place];
    let is_edited = |former: usize, place: usize| is_edit_of(&old[former], &new[place]);
    // Whoever rewrites the block that has failed corrects it.
    let is_corrected = |former: usize, place: usize| {
        identify_step(&old[former].kind) == identify_step(&new[place].kind) && is_unfinished(former)
    };
    for is_same in [
        &is_moved as &dyn Fn(usize, usize) -> bool,
        &is_edited,
        &is_corrected,
    ] {
        let taken: HashSet<usize> = found.iter().flatten().copied().collect();
        let deleted: Vec<usize> = (0..old.len()).filter(|it| !taken.contains(it)).collect();
        let added: Vec<usize> = (0..new.len()).filter(|it| found[*it].is_none()).collect();
        for place in &added {
            // A match counts only if neither step has another candidate.
            let mut candidates = deleted.iter().filter(|former| is_same(**former, *place));
            if let (Some(former), None) = (candidates.next(), candidates.next())
                && added.iter().filter(|other| is_same(*former, **other)).count() == 1
            {
                found[*place] = Some(*former);
            }
        }
    }
    found
}

/// What a command reads and writes, apart from its text.
fn describe_data(step: &Step) -> BTreeMap<&str, String> {
    let StepKind::Command(call) = &step.kind else {
        return BTreeMap::new();
    };
    let data = call
        .named
        .iter()
        .filter(|(name, _)| name.node == "input" || name.node.ends_with("-file"));
    data.map(|(name, value)| (name.node.as_str(), describe(&value.node)))
        .collect()
}

fn is_same_verb(old: &Step, new: &Step) -> bool {
    matches!((&old.kind, &new.kind), (StepKind::Verb { name: one, .. }, StepKind::Verb { name: other, .. }) if one == other && new.acts())
}

fn whole_text(step: &Step) -> String {
    let bodies = step.kind.bodies().into_iter();
    let bodies = bodies.map(|body| format!("<{}>", Vec::from_iter(body.iter().map(whole_text)).join("\n")));
    identify_step(&step.kind) + &bodies.collect::<String>()
}

fn is_edit_of(old: &Step, new: &Step) -> bool {
    if discriminant(&old.kind) != discriminant(&new.kind) {
        return false;
    }
    let has_same_words = identify_step(&old.kind) == identify_step(&new.kind);
    let shares_a_change = || !changes_in(old).is_disjoint(&changes_in(new));
    match new.kind {
        StepKind::Manual { .. } | StepKind::Confirm { .. } => true,
        // Another block on the same hosts must not count as finished.
        StepKind::On(_) => has_same_words && (shares_a_change() || !(old.acts() || new.acts())),
        StepKind::Within(..) | StepKind::Outage { .. } | StepKind::Retry { .. } | StepKind::If(..) => {
            has_same_words || shares_a_change()
        }
        _ => has_same_words,
    }
}

fn changes_in(step: &Step) -> HashSet<String> {
    let inner = steps_within(std::slice::from_ref(step));
    let changes = inner.filter(|it| it.acts() && it.kind.bodies().is_empty());
    let name = |step: &Step| match step.kind {
        // Its identity is the same for all verbs.
        StepKind::Path(_) => describe_step(&step.kind),
        _ => identify_step(&step.kind),
    };
    changes.map(name).collect()
}
