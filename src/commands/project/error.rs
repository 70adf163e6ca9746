use miette::Diagnostic;
use thiserror::Error;

use crate::inventory::InventoryError;
use crate::journal::JournalError;
use crate::simulator::ShapeError;

/// Why a project cannot be put together.
#[derive(Debug, Error, Diagnostic)]
pub enum ProjectError {
    /// There is no such file.
    #[error("there is no file `{path}`")]
    #[diagnostic(code(project::no_file))]
    NoFile {
        /// As given.
        path: String,
        /// What was meant.
        #[help]
        help: Option<String>,
    },

    /// A folder stands where a file must be.
    #[error("`{path}` is a folder")]
    #[diagnostic(code(project::is_folder), help("give the path of a file in that folder"))]
    IsFolder {
        /// As given.
        path: String,
    },

    /// The system does not let it be read.
    #[error("`{path}` cannot be read: {why}")]
    #[diagnostic(code(project::not_read))]
    NotRead {
        /// As given.
        path: String,
        /// What the system said.
        why: String,
    },

    /// The system does not let it be written.
    #[error("`{path}` cannot be written: {why}")]
    #[diagnostic(code(project::not_written))]
    NotWritten {
        /// As given.
        path: String,
        /// What the system said.
        why: String,
    },

    /// What happens could not be kept, so nothing was begun.
    #[error("the run cannot be recorded in `{path}`: {why}")]
    #[diagnostic(
        code(project::not_kept),
        help("nothing was started; free some space, or use another folder: QUORATE_JOURNAL=/some/folder")
    )]
    NotKept {
        /// The folder.
        path: String,
        /// What the system said.
        why: String,
    },

    /// It is no UTF-8.
    #[error("`{path}` is not UTF-8 text: line {line} has a NUL, or bytes of another encoding")]
    #[diagnostic(
        code(project::not_utf8),
        help(
            "quorate reads UTF-8, and UTF-16 with a byte order mark; convert another file, such as one in Windows-1252, with: iconv -f cp1252 -t utf-8 FILE"
        )
    )]
    NotUtf8 {
        /// As given.
        path: String,
        /// From 1.
        line: usize,
    },

    /// It is larger than any script.
    #[error("`{path}` is too large: more than {most_mib} MiB")]
    #[diagnostic(
        code(project::too_large),
        help("this is too large for a runbook; check that this is the right file")
    )]
    TooLarge {
        /// As given.
        path: String,
        /// The most that is read, in MiB.
        most_mib: u64,
    },

    /// No inventory was given or found.
    #[error(
        "there is no inventory: -i was not given, $QUORATE_INVENTORY is not set, and neither ./cluster.toml nor {last} exists"
    )]
    #[diagnostic(
        code(project::no_inventory),
        help(
            "`quorate init HOSTS` writes one; or pass yours with -i FILE, or try the simulated cluster with --sim"
        )
    )]
    NoInventory {
        /// Where it was looked for last.
        last: String,
    },

    /// The inventory's `system` has no module.
    #[error("inventory {inventory} names the system `{system}`, but there is no such module")]
    #[diagnostic(code(project::unknown_system))]
    UnknownSystem {
        /// The inventory's file.
        inventory: String,
        /// As written.
        system: String,
        /// What there is.
        #[help]
        help: Option<String>,
    },

    /// Something is wrong with the inventory.
    #[error(transparent)]
    #[diagnostic(transparent)]
    Inventory(#[from] InventoryError),

    /// Something is wrong with the shape of the simulated cluster.
    #[error(transparent)]
    #[diagnostic(transparent)]
    Shape(#[from] ShapeError),

    /// Something is wrong with the journal.
    #[error(transparent)]
    #[diagnostic(transparent)]
    Journal(#[from] JournalError),

    /// A run cannot be taken up while somebody carries it out.
    #[error("run {run} is still running, as process {pid}")]
    #[diagnostic(
        code(project::still_alive),
        help(
            "wait for the run to finish, or end that process; only one process at a time can continue a run"
        )
    )]
    StillAlive {
        /// The run.
        run: String,
        /// The process.
        pid: String,
    },

    /// A run cannot be taken up again.
    #[error("run {run} cannot be resumed: {why}")]
    #[diagnostic(code(project::not_resumed))]
    NotResumed {
        /// The run.
        run: String,
        /// Why.
        why: String,
        /// What to do instead.
        #[help]
        help: String,
    },

    /// Something that was given by hand means nothing.
    #[error("{0}")]
    #[diagnostic(code(project::given))]
    Given(String),
    /// The runtime for a real run cannot be set up.
    #[error("the run cannot start: {why}")]
    #[diagnostic(code(project::no_runtime))]
    NoRuntime {
        /// What the system said.
        why: String,
    },
}

/// A system that a reboot could take down without a check.
#[derive(Debug, Error, Diagnostic)]
#[error("{system} is not guarded, but the group name `{group}` suggests that {system} runs on {nodes}")]
#[diagnostic(
    code(check::unguarded_system),
    severity(Warning),
    help("add the line `use {system}` to the runbook, or `[systems.{system}]` to cluster.toml")
)]
pub(super) struct UnguardedSystem {
    pub system: &'static str,
    pub group: String,
    pub nodes: String,
    #[label("no guard checks {system} here")]
    pub at: crate::diagnostic::Span,
}

#[derive(Debug, Error, Diagnostic)]
#[error("`{key}` names the system {system}, but has no effect at its place or in this spelling")]
#[diagnostic(
    code(check::misplaced_system),
    severity(Warning),
    help(
        "add `[systems.{system}]` to cluster.toml, or `quorate_system={system}` to the group `all` of an Ansible inventory"
    )
)]
pub(super) struct MisplacedSystem {
    pub key: String,
    pub system: String,
}

/// A template that a run would refuse.
#[derive(Debug, Error, Diagnostic)]
#[error("{why}")]
#[diagnostic(code(check::faulty_template))]
pub(super) struct FaultyTemplate {
    pub why: String,
    #[help]
    pub help: Option<&'static str>,
    #[label("rendered here")]
    pub at: crate::diagnostic::Span,
}
