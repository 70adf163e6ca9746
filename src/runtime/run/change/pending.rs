//! The files and packages that a host's block has changed, or has found unfinished.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};
use std::rc::Rc;

use crate::inventory::NodeName;
use crate::run::execution_context::ExecutionContext;
use crate::transport::{StepPath, read_names};
use crate::value::{Value, quote};

/// The variable of `copy` that holds its target, as the host has resolved it.
pub(super) const RESOLVED: &str = "_path";
/// How its step names the backup, and the answer for a new file.
const BACKUP: &str = "backup: ";
const NO_BACKUP: &str = "none";
/// The other verbs print the words of a command instead, with the escapes of a record.
const RESTORE: &str = "restore: ";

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
    /// The turn and the job, as the module has learnt them.
    name: String,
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
    pub backup: Option<String>,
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
    /// For a step of the module `files`.
    pub fn of(context: &ExecutionContext) -> Option<PendingChange> {
        Some(PendingChange {
            place: context.path.parent(),
            node: context.node()?.clone(),
            file: ChangedFile::of(context),
            has_earlier: cell(context, "_there", "pending").is_some_and(|count| count != "0"),
            is_restored: false,
            effect: Effect::None,
            is_of_undo: context.undo.is_some(),
            name: ["turn", "job"]
                .map(|column| cell(context, "_change", column).unwrap_or_default())
                .join(" "),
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

    /// Whose notes may go, in the words of the module.
    pub fn ending(&self) -> String {
        let ending = match (self.is_restored, self.effect) {
            (false, Effect::Reread) => "committed all",
            (false, _) => "committed job",
            (true, Effect::Reread) => "restored all",
            (true, Effect::Undo) => "restored job",
            (true, Effect::None) => "restored own",
        };
        format!("{ending} {}", self.name)
    }
}

impl ChangedFile {
    fn of(context: &ExecutionContext) -> Option<ChangedFile> {
        let resolved = context.text_of(RESOLVED)?;
        let source = context.text_of("file").unwrap_or_default();
        let mut target = context.text_of("target").unwrap_or_else(|| resolved.clone());
        let name = source.rsplit('/').next().unwrap_or_default();
        if (target.ends_with('/') || target == "~") && !["", ".", ".."].contains(&name) {
            target = format!("{target}/{name}");
        }
        let names = cell(context, "_there", "names").and_then(|names| read_names(&names));
        let entries = names.map(|names| {
            let paths = names.iter().map(|name| plain(Path::new(OsStr::from_bytes(name))));
            paths.collect()
        });
        Some(ChangedFile {
            resolved,
            target: plain(Path::new(&target)),
            entries,
            is_folder: cell(context, "_own", "kind").as_deref() == Some("folder")
                || context.text_of("kind").as_deref() == Some("removal"),
            backup: None,
        })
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
        if let Some(words) = self.backup.as_ref()?.strip_prefix(RESTORE) {
            let decode = |word: &str| word.replace("%20", " ").replace("%0A", "\n").replace("%25", "%");
            let words: Vec<String> = words
                .split(' ')
                .map(|word| quote(&decode(word)).into_owned())
                .collect();
            return Some(words.join(" "));
        }
        let kept = self.backup.as_ref()?.strip_prefix(BACKUP)?.strip_suffix('\n')?;
        let target = quote(&self.resolved);
        Some(match kept {
            NO_BACKUP => format!("rm {target}"),
            _ if self.is_folder => {
                let kept = quote(kept);
                format!(
                    "above=$(cd {target}/.. && pwd) && cd {kept}/made && find . ! -type d -exec rm -r \"$above/{{}}\" \\; && \
                     cd ../old && find . ! -type d -exec mv -f -T {{}} \"$above/{{}}\" \\;"
                )
            }
            _ => format!("mv -f {} {target}", quote(kept)),
        })
    }
}

/// Whether this is the step after which the host forgets a change.
pub(super) fn is_forgetting(context: &ExecutionContext) -> bool {
    context.frame.scope.get("_ending").is_some()
}

fn cell(context: &ExecutionContext, name: &str, column: &str) -> Option<String> {
    match context.frame.scope.get(name)? {
        Value::Row(row) => row.get(column).map(Value::to_string),
        _ => None,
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
