//! A resume uses the folder and the files that its run began with, or says what has changed.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::journal_folder::{change_folder, describe_self};
use crate::inventory::NodeSet;
use crate::journal::{Entry, LocalFile, RunHistory, WorkingFolder};
use crate::transport::{StepPath, stamp_of};

/// `None` if the folder has been removed.
pub(super) fn current_folder() -> Option<WorkingFolder> {
    Some(WorkingFolder {
        machine: describe_self().1,
        path: std::env::current_dir().ok()?,
    })
}

/// A local file that finished steps have used.
#[derive(Default)]
struct SentFile<'e> {
    /// The latest one, because a runbook may rewrite the file for each host.
    stamp: &'e str,
    is_from_here: bool,
    steps: Vec<StepPath>,
}

/// What a journal says about the local side of a run.
pub(crate) struct LocalFiles<'r> {
    pub entries: &'r [(u64, Entry)],
    pub past: &'r RunHistory,
    /// Whether the run began with another journal. Its folder is then not ours, even on a machine of our name.
    pub is_imported: bool,
}

impl LocalFiles<'_> {
    /// Changes to the folder in which the run began. Returns it, unless it is the current one, and whether that worked.
    pub(crate) fn return_to_folder(&self) -> Option<(PathBuf, bool)> {
        let folder = self.entries.iter().find_map(|(_, it)| WorkingFolder::of(it))?;
        if self.is_imported
            || folder.machine != describe_self().1
            || current_folder().as_ref() == Some(&folder)
        {
            return None;
        }
        let has_changed = change_folder(&folder.path).is_ok();
        Some((folder.path, has_changed))
    }

    /// The files that finished steps have used and that were edited since, each with these steps and its new stamp.
    fn edited_files(&self) -> Vec<(&Path, Vec<StepPath>, String)> {
        let files = self.sent_files().into_iter().filter(|(_, it)| it.is_from_here);
        let edited = files.filter_map(|(path, file)| {
            let stamp = stamp_of(path).filter(|now| now != file.stamp)?;
            Some((path, file.steps, stamp))
        });
        edited.collect()
    }

    pub(super) fn describe_edits(&self) -> String {
        let mut told = String::new();
        for (path, steps, _) in self.edited_files() {
            let mut hosts = NodeSet::default();
            for node in steps.iter().filter_map(StepPath::node) {
                hosts.insert(node.into());
            }
            let place = match hosts.is_empty() {
                true => String::new(),
                false => format!(" on {hosts}"),
            };
            told.push_str(&format!(
                "{} has changed since the run used it{place}; the resume does not repeat finished steps\n",
                path.display()
            ));
        }
        told
    }

    /// The entries after which only further edits count.
    pub(super) fn accept_edits(&self, at_ms: u64) -> Vec<Entry> {
        let entries = self.edited_files().into_iter().map(|(path, steps, stamp)| {
            let (step, stamp) = (steps[0].clone(), &stamp);
            LocalFile { step, path, stamp }.entry(at_ms)
        });
        entries.collect()
    }

    /// The files that finished steps have taken from another machine, where nothing can compare them.
    pub(crate) fn files_from_elsewhere(&self) -> Vec<String> {
        let files = self.sent_files().into_iter().filter(|(_, it)| !it.is_from_here);
        files.map(|(path, _)| path.display().to_string()).collect()
    }

    fn sent_files(&self) -> BTreeMap<&Path, SentFile<'_>> {
        let (mut files, machine) = (BTreeMap::<_, SentFile<'_>>::new(), describe_self().1);
        let mut is_here = true;
        for (_, entry) in self.entries {
            match entry {
                Entry::Resumed(resumption) => is_here = resumption.host == machine,
                Entry::Opened(opening) => is_here = opening.host == machine,
                Entry::BegunAnew(restart) => {
                    let block = StepPath::read(&restart.path);
                    for file in files.values_mut() {
                        file.steps.retain(|step| !step.is_in(&block));
                    }
                }
                Entry::HandedOver(_) if self.is_imported => {
                    files.values_mut().for_each(|it| it.is_from_here = false)
                }
                _ => {}
            }
            if let Some(used) = LocalFile::of(entry) {
                let file = files.entry(used.path).or_default();
                (file.stamp, file.is_from_here) = (used.stamp, is_here);
                file.steps.push(used.step);
            }
        }
        let (past, reverted) = (self.past, self.past.taken_back().bodies);
        let is_finished = |step: &StepPath| {
            !reverted.iter().any(|body| step.is_in(body))
                && (past.has_ended_well(&step.body()) || past.changes().any(|(it, _)| it.is_in(step)))
        };
        files.retain(|_, file| {
            file.steps.retain(is_finished);
            !file.steps.is_empty()
        });
        files
    }
}
