//! The files and packages that a host's block has changed, or has found unfinished.
//!
//! The host has a note for each, which the module `files` writes and removes. This is what the run adds: what `changed`
//! answers, and whether the host's services have read the change.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};
use std::rc::Rc;

use super::HostChange;
use crate::check::Origin;
use crate::inventory::NodeName;
use crate::run::cleanup::Cleanup;
use crate::run::execution_context::ExecutionContext;
use crate::run::executor::Executor;
use crate::transport::{StepPath, read_names};
use crate::value::{Value, quote};

/// The variable of `copy` that holds its target, as the host has resolved it.
const RESOLVED: &str = "_path";
/// How its step names the backup, and the answer for a new file.
const BACKUP: &str = "backup: ";
const NO_BACKUP: &str = "none";

#[derive(Debug, Clone)]
pub(super) struct PendingChange {
    /// The branch of the verb that has the step and its `undo`.
    place: StepPath,
    node: NodeName,
    /// `None` for packages.
    pub file: Option<ChangedFile>,
    /// Whether an earlier run has left a change of it unfinished.
    pub has_earlier: bool,
    pub is_restored: bool,
    pub effect: Effect,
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
    backup: Option<String>,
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
    pub fn ending(&self) -> &'static str {
        match (self.is_restored, self.effect) {
            (false, Effect::Reread) => "committed all",
            (false, _) => "committed job",
            (true, Effect::Reread) => "restored all",
            (true, Effect::Undo) => "restored job",
            (true, Effect::None) => "restored own",
        }
    }
}

impl ChangedFile {
    fn of(context: &ExecutionContext) -> Option<ChangedFile> {
        let resolved = variable(context, RESOLVED)?;
        let source = variable(context, "file")?;
        let mut target = variable(context, "target")?;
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
            is_folder: cell(context, "_own", "kind").as_deref() == Some("folder"),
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
    fn restore_by_hand(&self) -> Option<String> {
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

pub(super) fn variable(context: &ExecutionContext, name: &str) -> Option<String> {
    context.frame.scope.get(name).map(Value::to_string)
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

/// The fact `changed`, also inside `locally`. An empty path stands for any file or package.
pub(in crate::run) fn has_changed(run: &Executor<'_>, context: &ExecutionContext, path: &str) -> bool {
    let state = run.state.borrow();
    let Some(log) = state.changes.get(&context.body()) else {
        return false;
    };
    let mut changes = log.pending.iter().filter(|change| change.counts());
    if path.is_empty() {
        return log.has_changed_packages || changes.next().is_some();
    }
    let path = plain(Path::new(path));
    changes.any(|change| {
        let file = change.file.as_ref();
        file.is_some_and(|file| file.is_at_or_below(&path, change.has_earlier))
    })
}

impl HostChange<'_, '_> {
    /// Whether an earlier step has changed the target of this `copy`, and answers for what other runs have left.
    pub(super) fn has_changed_target(&self) -> bool {
        let target = variable(self.context, RESOLVED);
        let state = self.run.state.borrow();
        let logs = self.context.bodies.iter();
        let mut changes = logs
            .filter_map(|body| state.changes.get(body))
            .flat_map(|log| &log.pending);
        changes.any(|change| {
            let resolved = change.file.as_ref().map(|file| &file.resolved);
            change.node == *self.node && !change.is_restored && resolved == target.as_ref()
        })
    }

    /// The change whose `undo` this is.
    pub(super) fn pending(&self) -> Option<PendingChange> {
        let log = self.log();
        let mut changes = log.pending.iter().rev();
        changes.find(|change| change.is_at(self.context)).cloned()
    }

    /// What a person types on the host in place of this `undo` of a `copy`.
    pub fn restore_by_hand(&self) -> Option<String> {
        self.pending()?.file?.restore_by_hand()
    }

    /// A `copy` prints where its backup is.
    pub fn note_backup(&self, output: &str) {
        if self.run.plan.program.origin(self.context.span) != Origin::FILES || self.context.undo.is_some() {
            return;
        }
        let mut log = self.log();
        let last = log.pending.last_mut().filter(|change| change.is_at(self.context));
        if let Some(file) = last.and_then(|change| change.file.as_mut()) {
            file.backup.get_or_insert(output.to_owned());
        }
    }

    /// A dry run cannot render this template, so it assumes a change. `inner` has the arguments.
    pub fn note_unrendered(&self, inner: &ExecutionContext) {
        let target = Value::text(variable(inner, "target").unwrap_or_default());
        let change = PendingChange::of(&inner.with(RESOLVED, target).further(RESOLVED));
        self.log().pending.extend(change);
    }

    /// After a failure, the host may forget a change only when its rollback is complete.
    pub fn put_off(&self, forgetting: &Cleanup) {
        self.log().put_off.push(forgetting.clone());
    }

    /// Lets the host forget the changes that were restored inside the current step.
    pub(super) async fn forget_restored(&self) {
        let is_inside = |cleanup: &mut Cleanup| cleanup.context.path.is_in(&self.context.path);
        let due: Vec<Cleanup> = self.log().put_off.extract_if(.., is_inside).collect();
        for cleanup in due {
            let change = HostChange::of(self.run, &cleanup.context).and_then(|change| change.pending());
            if change.is_none_or(|change| !change.is_restored) {
                continue;
            }
            let mut there = cleanup.context.catching();
            there.is_cleanup = true;
            there.deadline = None;
            let forgotten = self.run.scoped(there.clone(), &cleanup.steps).await;
            self.warn(&there, forgotten.map(drop));
        }
    }
}
