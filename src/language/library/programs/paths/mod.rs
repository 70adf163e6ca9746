//! What a host is asked for the verbs that change paths, and what it answers.
//!
//! The programs are in `stdlib/files/`. Only `words` writes their arguments, and only `reply` reads what they print.

mod reply;
mod words;

use serde::{Deserialize, Serialize};

pub use reply::{Kept, PathReply, PathState};

use crate::library::Source;

/// What the steps that send them add to a path in the journal. The first words are those of the statements that send commands.
pub const PATH_LOOK: &str = "probe the path";
pub const PATH_PUT: &str = "run the change";
pub const PATH_RESTORE: &str = "run the restore";
pub const PATH_FINISH: &str = "run the finish";

/// One task of those programs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PathRequest {
    /// Describes the local file or folder of a `copy`. A template's text is the request's input.
    ReadSource {
        file: String,
        has_mode: bool,
        is_rendered: bool,
    },
    Look {
        target: String,
        wanted: Wanted,
    },
    /// Shows in a dry run what would change.
    Compare(PathChange),
    Put(PathChange),
    IsPut(PathChange),
    Restore(PathChange),
    IsRestored(PathChange),
    /// Ends a pending change, after its commit or its rollback.
    Finish {
        backup: Backup,
        keep: bool,
        ending: Ending,
    },
    /// Prints those of the packages whose installation is pending.
    LookForPackages {
        names: String,
    },
    NotePackages {
        names: String,
        missing: String,
        name: ChangeName,
    },
    ForgetPackages {
        names: String,
        ending: Ending,
    },
    /// The same four for `quorate roll-back`.
    CompareBack(Rollback),
    TakeBack(Rollback),
    GiveBack(Rollback),
    CloseBack {
        rollback: Rollback,
        ending: Ending,
    },
}

/// What a verb wants at its path. An empty owner or mode asks for none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Wanted {
    Copy {
        file: String,
        source: Source,
        owner: String,
        mode: String,
    },
    Line {
        line: String,
        pattern: String,
    },
    Link {
        source: String,
    },
    Folder {
        owner: String,
        mode: String,
    },
    Removal,
}

/// A path that differs from what is wanted, or whose earlier change is unfinished.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PathChange {
    /// As the runbook writes it.
    pub target: String,
    pub wanted: Wanted,
    pub found: PathReply,
    pub name: ChangeName,
    pub shows_private: bool,
}

/// Where a host has the old version of a path while its change is pending.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backup {
    /// As the host has resolved it.
    pub path: String,
    pub slot: String,
}

/// Whose change it is, for the note on the host.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeName {
    pub job: String,
    pub run: String,
    /// The block's first change of a path also answers for those that other runs have left.
    pub is_first: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ending {
    pub is_committed: bool,
    pub scope: EndingScope,
    pub name: ChangeName,
}

/// Whose pending changes a block has put into effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EndingScope {
    All,
    Job,
    Own,
}

/// The paths of a run that are taken back.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rollback {
    pub of: String,
    /// `first`, or `last` for the new folders.
    pub part: String,
    pub is_whole: bool,
    pub name: ChangeName,
}

impl Wanted {
    /// Whether it sends a folder.
    pub fn is_tree(&self) -> bool {
        matches!(
            self,
            Wanted::Copy {
                source: Source::Folder { .. },
                ..
            }
        )
    }
}

impl PathChange {
    pub fn backup(&self) -> Backup {
        Backup {
            path: self.found.path.clone(),
            slot: self.found.slot.clone(),
        }
    }
}

impl PathRequest {
    pub fn acts(&self) -> bool {
        match self {
            Self::Put(_)
            | Self::Restore(_)
            | Self::Finish { .. }
            | Self::NotePackages { .. }
            | Self::ForgetPackages { .. }
            | Self::TakeBack(_)
            | Self::GiveBack(_)
            | Self::CloseBack { .. } => true,
            Self::ReadSource { .. }
            | Self::Look { .. }
            | Self::Compare(_)
            | Self::IsPut(_)
            | Self::IsRestored(_)
            | Self::LookForPackages { .. }
            | Self::CompareBack(_) => false,
        }
    }

    /// Set for the requests after which a host forgets a change.
    pub fn ending(&self) -> Option<&Ending> {
        match self {
            Self::Finish { ending, .. }
            | Self::ForgetPackages { ending, .. }
            | Self::CloseBack { ending, .. } => Some(ending),
            _ => None,
        }
    }

    /// What a dry run sends in its place.
    pub fn preview(&self) -> Option<PathRequest> {
        match self {
            Self::Put(change) if matches!(change.wanted, Wanted::Copy { .. } | Wanted::Line { .. }) => {
                Some(Self::Compare(change.clone()))
            }
            Self::TakeBack(rollback) => Some(Self::CompareBack(rollback.clone())),
            _ => None,
        }
    }

    /// What ends with 0 if it was done, and with 1 if not. A request without one is safe to repeat.
    pub fn completion_check(&self) -> Option<PathRequest> {
        match self {
            Self::Put(change) => Some(Self::IsPut(change.clone())),
            Self::Restore(change) => Some(Self::IsRestored(change.clone())),
            _ => None,
        }
    }

    pub fn undo(&self) -> Option<PathRequest> {
        match self {
            Self::Put(change) => Some(Self::Restore(change.clone())),
            Self::TakeBack(rollback) => Some(Self::GiveBack(rollback.clone())),
            _ => None,
        }
    }
}
