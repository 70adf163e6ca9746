//! What a run shares with the command that has started it.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::io::IsTerminal;
use std::time::Duration;

use tokio::sync::Mutex;

use super::absence::AbsenceStore;
use super::callers::Callers;
use super::change::RecordedHost;
use super::job::Author;
use crate::inventory::{AbsenceCommand, NodeName, NodeSet};
use crate::journal::Pausing;
use crate::transport::{Simulation, StepPath, Terminal};

/// Writes the command that repeats a run on one host, if this machine has its journal.
pub(crate) type CatchUp = Box<dyn Fn(&str, &NodeName) -> Option<String>>;

/// A run of this machine's journal with the same runbook and parameters.
pub struct EarlierRun {
    pub run: String,
    pub finished_once: Vec<FinishedBlock>,
}

/// A block that runs once for all hosts, as a journal has it.
pub struct FinishedBlock {
    pub path: StepPath,
    /// The runbook's own commands that it has sent, as they are written.
    pub changes: Vec<String>,
}

#[derive(Default)]
pub struct RunEnvironment {
    /// The runbook's name, or else that of its file.
    pub runbook: OnceCell<String>,
    /// Set for `put-back`.
    pub catch_up: Option<CatchUp>,
    /// Set if the command line says whether to repeat the blocks that run once.
    pub earlier_run: Option<EarlierRun>,
    /// Whether this attempt has recorded the hosts of `--without`.
    pub has_left_without: Cell<bool>,
    /// The hosts without which a run that has failed could go on.
    pub dispensable: RefCell<NodeSet>,
    pub pausing: RefCell<Pausing>,
    /// Whether the run has paused between two hosts.
    pub has_paused: Cell<bool>,
    /// Which lines of the runbook have led to the failures of the run.
    pub callers: RefCell<Callers>,
    /// The hosts that the run has silenced.
    pub silenced: Mutex<NodeSet>,
    /// The hosts through which ssh reaches other hosts.
    pub jump_hosts: RefCell<NodeSet>,
    /// The hosts that are out.
    pub absences: AbsenceStore,
    /// Set for a run on real hosts.
    pub author: OnceCell<Author>,
    /// For each module with a `way-back`, the hosts on which it has worked.
    pub labelled: RefCell<BTreeMap<String, NodeSet>>,
    pub host_records: RefCell<BTreeMap<NodeName, RecordedHost>>,
    /// The options that another command needs for the same cluster, each after a blank.
    pub cluster_options: OnceCell<String>,
    /// The hosts that another run has left out, and that this one has not changed since it looked at them.
    pub looked_at: Mutex<BTreeSet<NodeName>>,
    /// How long any wait may take, where a look must not hold up the repair.
    pub patience: Option<Duration>,
    pub absence_command: OnceCell<AbsenceCommand>,
    /// `--degraded-lock`
    pub is_degraded: Cell<bool>,
    /// The hosts of `quorate on --act`.
    pub together: OnceCell<NodeSet>,
    /// Whether the runbook's own probe is an unknown program that `quorate on` sends without `--act`.
    pub doubts_probe: bool,
    /// Whether nothing at all is known of that program, so that one guarded host tries it before the others.
    pub tries_probe: bool,
    /// Whether the run is only a try, and prints no notes.
    pub is_silent: bool,
    pub terminal: OnceCell<Terminal>,
    /// The cluster of a simulated run or a rehearsal.
    pub simulation: RefCell<Option<Box<dyn Simulation>>>,
}

impl RunEnvironment {
    /// Whether a host has kept a change of its paths, which `quorate roll-back` could take back.
    pub fn has_committed_paths(&self) -> bool {
        self.host_records
            .borrow()
            .values()
            .any(|record| record.has_commit)
    }

    pub(super) fn has_changed_paths(&self, node: &NodeName) -> bool {
        let records = self.host_records.borrow();
        records.get(node).is_some_and(RecordedHost::has_paths)
    }

    /// Whether the terminal was closed or SIGTERM has come, so that nobody reads what the run leaves stopped.
    pub fn is_unattended(&self) -> bool {
        self.terminal.get().is_some_and(Terminal::has_gone)
    }

    /// Whether somebody at a terminal could answer a question.
    pub fn is_attended(&self) -> bool {
        self.terminal.get().is_some() && std::io::stdin().is_terminal() && std::io::stderr().is_terminal()
    }
}
