//! The folder in which a run works, the local files that it has sent, and its revision.
//!
//! All are stored as replies under the path of a comparison, which no version replays. The texts in this file are a
//! part of the journal's format.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::{Entry, Opening, Replied, Reply};
use crate::transport::{StepPath, stamp_of};

const FOLDER: &str = "working folder";
const FILE: &str = "local file";
const REVISION: &str = "revision";

/// Which runs can be replayed. Raise it when the stored runs of the last release no longer resume as they are.
const CURRENT_REVISION: &str = "5";

/// The entry by which a run says that this version can replay it.
pub fn revision_entry() -> Entry {
    write(0, &StepPath::default(), REVISION, [REVISION, CURRENT_REVISION])
}

/// Whether this version takes the same steps as the one that began a run, so that it can replay its journal.
pub(super) fn is_current_revision<'e>(
    opening: &Opening,
    mut entries: impl Iterator<Item = &'e Entry>,
) -> bool {
    match entries.find_map(|it| read(it, REVISION)) {
        Some((_, [_, revision])) => revision == CURRENT_REVISION,
        // A run may be killed before it has written its revision.
        None => opening.version == env!("CARGO_PKG_VERSION"),
    }
}

/// The folder in which a run began.
#[derive(Debug, PartialEq, Eq)]
pub struct WorkingFolder {
    pub machine: String,
    pub path: PathBuf,
}

impl WorkingFolder {
    pub fn entry(&self) -> Entry {
        let path = self.path.display().to_string();
        write(0, &StepPath::default(), FOLDER, [&self.machine, &path])
    }

    pub fn of(entry: &Entry) -> Option<WorkingFolder> {
        let (_, [machine, path]) = read(entry, FOLDER)?;
        Some(WorkingFolder {
            machine: machine.to_owned(),
            path: path.into(),
        })
    }
}

/// A file or folder of this machine, as it was when a step used it.
pub struct LocalFile<'e> {
    pub step: StepPath,
    pub path: &'e Path,
    /// Changes with every edit.
    pub stamp: &'e str,
}

impl<'e> LocalFile<'e> {
    pub fn entry(&self, at_ms: u64) -> Entry {
        let path = self.path.display().to_string();
        write(at_ms, &self.step, FILE, [&path, self.stamp])
    }

    pub fn of(entry: &'e Entry) -> Option<LocalFile<'e>> {
        let (step, [path, stamp]) = read(entry, FILE)?;
        let path = Path::new(path);
        Some(LocalFile { step, path, stamp })
    }
}

/// The files that this process has sent, each with the last such step and its stamp.
#[derive(Default)]
pub(super) struct SentFiles(BTreeMap<PathBuf, (StepPath, String)>);

impl SentFiles {
    pub fn note(&mut self, step: &StepPath, path: &Path, stamp: &str, at_ms: u64) -> Entry {
        let step = step.clone();
        self.0.insert(path.to_owned(), (step.clone(), stamp.to_owned()));
        LocalFile { step, path, stamp }.entry(at_ms)
    }

    /// The entries for the files that a local step has just written. A resume must not take that for an edit.
    pub fn renew(&mut self, at_ms: u64) -> Vec<Entry> {
        let mut entries = Vec::new();
        for (path, (step, stamp)) in &mut self.0 {
            if let Some(new) = stamp_of(path).filter(|new| new != stamp) {
                *stamp = new;
                let step = step.clone();
                entries.push(LocalFile { step, path, stamp }.entry(at_ms));
            }
        }
        entries
    }
}

fn write(at_ms: u64, step: &StepPath, kind: &str, [name, value]: [&str; 2]) -> Entry {
    Entry::Replied(Replied {
        at_ms,
        path: step.comparing().child(kind).as_str().to_owned(),
        node: None,
        command: name.to_owned(),
        acts: false,
        is_kept: false,
        reply: Reply::Ran {
            status: 0,
            output: value.to_owned(),
            errors: String::new(),
            is_cut: false,
        },
    })
}

fn read<'e>(entry: &'e Entry, kind: &str) -> Option<(StepPath, [&'e str; 2])> {
    let Entry::Replied(replied) = entry else {
        return None;
    };
    let Reply::Ran { output, .. } = &replied.reply else {
        return None;
    };
    if !replied.path.ends_with(kind) {
        return None;
    }
    let path = StepPath::read(&replied.path);
    let step = path.parent().parent();
    (step.comparing().child(kind) == path).then_some((step, [&replied.command, output]))
}
