//! Follows the steps of a run through the edits of its runbook.

use std::collections::{BTreeMap, HashSet};
use std::path::Path;

use super::Interrupted;
use crate::inventory::NodeSet;
use crate::journal::{Entry, EventKind, StepResult};
use crate::plan::{Edit, Plan, StepNames};
use crate::project::{InventoryChoice, Project};
use crate::transport::StepPath;

impl Interrupted {
    /// The names under which the journal knows the steps of `plan`. The journal keeps every text of the run, so each
    /// resume arrives at the same names.
    pub(crate) fn step_names(
        &self,
        project: &Project,
        plan: &Plan,
        given: &BTreeMap<String, String>,
    ) -> StepNames {
        let edits = self.account.entries.iter().filter_map(|(_, entry)| match entry {
            Entry::Resumed(resumption) => resumption.texts.as_ref(),
            _ => None,
        });
        let mut texts: Vec<_> = [&self.opening().texts].into_iter().chain(edits).collect();
        let current = project.texts();
        let contents = |texts: &[(String, String)]| Vec::from_iter(texts.iter().map(|it| it.1.clone()));
        let is_edited_now = texts
            .last()
            .is_some_and(|last| contents(last) != contents(&current));
        if !is_edited_now {
            texts.pop();
        }
        let earlier: Option<Vec<Plan>> = texts.iter().map(|it| self.plan_of(project, it, given)).collect();
        let earlier = earlier.unwrap_or_default();
        let plans: Vec<&Plan> = earlier.iter().chain([plan]).collect();
        let mut names = StepNames::default();
        for (edit, pair) in (1..).zip(plans.windows(2)) {
            let open = self.open_bodies_before(edit);
            let is_unfinished = &|names: &[String]| open.iter().any(|body| lies_in(body, names));
            names = names.after_edit(
                pair[0],
                pair[1],
                &Edit {
                    number: edit,
                    is_unfinished,
                },
            );
        }
        if !is_edited_now {
            (names.latest, names.removed, names.redirected) = Default::default();
        }
        names.keep_take_outs(plan, |verb| {
            let parts = || self.past().path_parts();
            let around = parts().zip(parts().skip(1)).filter(|it| it.1 == verb);
            let around: HashSet<&str> = around.map(|it| it.0).collect();
            (around.len() == 1).then(|| around.into_iter().collect())
        });
        names
    }

    /// The blocks on nodes that had begun and not ended well before an edit.
    fn open_bodies_before(&self, edit: usize) -> HashSet<StepPath> {
        let (mut open, mut edits) = (HashSet::new(), 0);
        for (_, entry) in &self.account.entries {
            match entry {
                Entry::Resumed(resumption) => edits += usize::from(resumption.texts.is_some()),
                Entry::Happened(record) if edits < edit => match &record.what {
                    EventKind::NodeEnded {
                        path,
                        result: StepResult::Done | StepResult::Skipped(_),
                        ..
                    } => _ = open.remove(path),
                    EventKind::NodeStarted { path, .. } | EventKind::NodeEnded { path, .. } => {
                        _ = open.insert(path.clone())
                    }
                    _ => {}
                },
                _ => {}
            }
        }
        open
    }

    /// The changes that were made and have no match in the edited runbook, each with its hosts. A host that has finished
    /// a block which is still there does not count: it runs nothing new.
    pub(crate) fn unmatched_changes(&self, names: &StepNames) -> BTreeMap<String, NodeSet> {
        let mut found: BTreeMap<String, NodeSet> = BTreeMap::new();
        for (path, node) in self.past().changes() {
            let Some(removed) = names.removed.iter().find(|removed| lies_in(path, removed)) else {
                continue;
            };
            if !path
                .bodies()
                .any(|body| self.past().has_ended_well(&body) && !lies_in(&body, removed))
            {
                let before_hooks = path.parts().take_while(|part| !part.starts_with("hooks of "));
                let step = if path.is_path_request() {
                    path.statement()
                } else {
                    before_hooks.last().unwrap_or_default()
                };
                let hosts = found.entry(step.to_owned()).or_default();
                node.into_iter()
                    .for_each(|node| hosts.insert(node.as_str().into()));
            }
        }
        found
    }

    /// A finished command that has a different input or file now. Hosts that have finished the failed block keep theirs.
    pub(crate) fn find_redirected(&self, names: &StepNames, to_repeat: &[StepPath]) -> Option<String> {
        let past = self.past();
        let is_left_as_it_is = |path: &StepPath| {
            path.bodies()
                .any(|body| past.has_ended_well(&body) && past.is_unfinished(&body.parent()))
        };
        let mut kept = past
            .kept_steps()
            .filter(|path| !to_repeat.iter().any(|it| path.is_in(it)));
        kept.find_map(|path| {
            let step = names.redirected.iter().find(|it| lies_in(path, it))?;
            // A replaced step runs, unless its host has finished the block.
            let runs = names.removed.contains(step) && !past.is_on_finished_host(path);
            step.last().filter(|_| !runs && !is_left_as_it_is(path)).cloned()
        })
    }

    /// `None` if a text no longer fits the inventory or the parameters.
    fn plan_of(
        &self,
        now: &Project,
        texts: &[(String, String)],
        given: &BTreeMap<String, String>,
    ) -> Option<Plan> {
        let choice = InventoryChoice::File(now.inventory_file()?.to_owned());
        let project = Project::new(&choice).ok()?;
        let (project, _) = project
            .with_journaled(texts, Path::new(&self.opening().script))
            .ok()?;
        let declared = &project.program()?.parameters;
        let mut given = given.clone();
        given.retain(|name, _| declared.iter().any(|it| it.name == *name));
        project.outline(&given).ok()
    }
}

/// Whether a path lies in the step with these names. It also has the nodes and turns between them.
fn lies_in(path: &StepPath, names: &[String]) -> bool {
    let mut parts = path.parts();
    path.parts()
        .next()
        .zip(names.first())
        .is_some_and(|(part, name)| part == name.replace('\n', " "))
        && names
            .iter()
            .all(|name| parts.any(|part| part == name.replace('\n', " ")))
}
