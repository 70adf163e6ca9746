//! The files and packages that a host's block has changed, or has found unfinished.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};
use std::rc::Rc;

use crate::inventory::NodeName;
use crate::library::{ChangeName, Ending, EndingScope, Kept, PathChange, PathRequest, Wanted};
use crate::run::execution_context::ExecutionContext;
use crate::transport::{StepPath, read_names};
use crate::value::quote;

#[derive(Debug, Clone)]
pub(super) struct PendingChange {
    /// The branch of the verb that has the step and its `undo`.
    place: StepPath,
    pub node: NodeName,
    /// `None` for packages.
    pub file: Option<ChangedFile>,
    /// Whether an earlier run has left a change of it unfinished.
    pub has_earlier: bool,
    pub is_restored: bool,
    pub effect: Effect,
    /// Whether it is the work of an `undo`, and so no part of the change that has failed.
    pub is_of_undo: bool,
    name: ChangeName,
}

#[derive(Debug, Clone)]
pub(super) struct ChangedFile {
    pub resolved: String,
    /// As the runbook writes it.
    target: PathBuf,
    /// What has changed below it; `None` for a file, and for a folder of which all counts.
    entries: Option<Rc<[PathBuf]>>,
    is_folder: bool,
    /// What the step has printed about its backup.
    pub kept: Option<Kept>,
}

/// What has followed the last write of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Effect {
    None,
    /// A command in an `undo` of the runbook, which may make the service read the restored file.
    Undo,
    /// A restart or reload.
    Reread,
}

impl PendingChange {
    /// `None` unless the request begins a change.
    pub fn of(context: &ExecutionContext, request: &PathRequest) -> Option<PendingChange> {
        match request {
            PathRequest::Put(change) => Some(PendingChange {
                has_earlier: change.found.pending > 0,
                ..PendingChange::new(context, Some(ChangedFile::of(change)), &change.name)?
            }),
            PathRequest::TakeBack(rollback) => {
                let paths = ChangedFile::at(&rollback.subject(), "");
                PendingChange::new(context, Some(paths), &rollback.name)
            }
            PathRequest::NotePackages { name, .. } => PendingChange::new(context, None, name),
            _ => None,
        }
    }

    pub fn new(
        context: &ExecutionContext,
        file: Option<ChangedFile>,
        name: &ChangeName,
    ) -> Option<PendingChange> {
        Some(PendingChange {
            place: context.path.parent(),
            node: context.node()?.clone(),
            file,
            has_earlier: false,
            is_restored: false,
            effect: Effect::None,
            is_of_undo: context.undo.is_some(),
            name: name.clone(),
        })
    }

    /// Whether this step, or its `undo`, has made the change.
    pub fn is_at(&self, context: &ExecutionContext) -> bool {
        context.path.is_in(&self.place)
    }

    pub fn is_first_step(&self, context: &ExecutionContext) -> bool {
        context.path.parent() == self.place
    }

    /// After a restore, the service may still run what an earlier run has left.
    fn counts(&self) -> bool {
        !self.is_restored || (self.has_earlier && self.effect == Effect::None)
    }

    pub fn ending(&self) -> Ending {
        let scope = match self.effect {
            Effect::Reread => EndingScope::All,
            Effect::None if self.is_restored => EndingScope::Own,
            Effect::None | Effect::Undo => EndingScope::Job,
        };
        Ending {
            is_committed: !self.is_restored,
            scope,
            name: self.name.clone(),
        }
    }
}

impl ChangedFile {
    /// By what the runbook writes. `source` is empty without a local file.
    pub fn at(target: &str, source: &str) -> ChangedFile {
        let name = source.rsplit('/').next().unwrap_or_default();
        let mut path = PathBuf::from(target);
        if (target.ends_with('/') || target == "~") && !["", ".", ".."].contains(&name) {
            path.push(name);
        }
        ChangedFile {
            resolved: target.to_owned(),
            target: plain(&path),
            entries: None,
            is_folder: false,
            kept: None,
        }
    }

    fn of(change: &PathChange) -> ChangedFile {
        let source = match &change.wanted {
            Wanted::Copy { file, .. } => file,
            _ => "",
        };
        let names = read_names(&change.found.names).filter(|_| change.wanted.is_tree());
        let entries = names.map(|names| {
            let paths = names.iter().map(|name| plain(Path::new(OsStr::from_bytes(name))));
            paths.collect()
        });
        ChangedFile {
            resolved: change.found.path.clone(),
            entries,
            is_folder: change.wanted.is_tree() || change.wanted == Wanted::Removal,
            ..ChangedFile::at(&change.target, source)
        }
    }

    /// `is_whole`: an earlier run may have changed any entry.
    fn is_at_or_below(&self, path: &Path, is_whole: bool) -> bool {
        let Ok(inner) = path.strip_prefix(&self.target) else {
            return self.target.starts_with(path);
        };
        match self.entries.as_ref().filter(|_| !is_whole) {
            Some(entries) => entries.iter().any(|entry| entry.starts_with(inner)),
            None => self.is_folder || inner.as_os_str().is_empty(),
        }
    }

    /// `None` if the step has not said where its backup is.
    pub fn restore_by_hand(&self) -> Option<String> {
        let target = quote(&self.resolved);
        Some(match self.kept.as_ref()? {
            Kept::RestoredBy(words) => {
                let words: Vec<_> = words.iter().map(|word| quote(word)).collect();
                words.join(" ")
            }
            Kept::Nothing => format!("rm {target}"),
            Kept::At(kept) if self.is_folder => {
                let kept = quote(kept);
                format!(
                    "above=$(cd {target}/.. && pwd) && cd {kept}/made && find . ! -type d -exec rm -r \"$above/{{}}\" \\; && \
                     cd ../old && find . ! -type d -exec mv -f -T {{}} \"$above/{{}}\" \\;"
                )
            }
            Kept::At(kept) => format!("mv -f {} {target}", quote(kept)),
        })
    }
}

fn plain(path: &Path) -> PathBuf {
    let parts = path.components();
    parts.filter(|part| *part != Component::CurDir).collect()
}

/// Whether one of these makes the fact `changed` hold. An empty path stands for any file or package.
pub(super) fn any_counts(changes: &[PendingChange], path: &str) -> bool {
    let mut changes = changes.iter().filter(|change| change.counts());
    if path.is_empty() {
        return changes.next().is_some();
    }
    let path = plain(Path::new(path));
    changes.any(|change| {
        let file = change.file.as_ref();
        file.is_some_and(|file| file.is_at_or_below(&path, change.has_earlier))
    })
}
