use std::cell::{Cell, OnceCell, RefCell};
use std::fmt;
use std::io::IsTerminal;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use tokio::sync::{Mutex, Notify};

use super::callers::Callers;
use super::{Simulation, Terminal};
use crate::inventory::{Absences, Errand, NodeSet};

/// When a run parks between two hosts.
#[derive(Debug, Clone, Default)]
pub(crate) struct Parking {
    /// `--stop-after`
    pub after_hosts: Option<usize>,
    /// `--until`, and how the operator reads that time.
    pub until: Option<(SystemTime, String)>,
    /// `quorate pause` writes its reason into this file.
    pub pause_file: Option<PathBuf>,
}

impl Parking {
    /// Who has asked for a pause, and why.
    pub fn pause(&self) -> Option<String> {
        std::fs::read_to_string(self.pause_file.as_ref()?).ok()
    }

    pub fn time_left(&self) -> Option<Duration> {
        let (until, _) = self.until.as_ref()?;
        Some(until.duration_since(SystemTime::now()).unwrap_or_default())
    }
}

/// What somebody has asked of a run from outside: to begin nothing more, and to end what only waits.
#[derive(Default)]
pub struct StopRequest {
    is_made: Cell<bool>,
    /// How much waits that may be ended.
    waiting: Cell<usize>,
    waits_end: Notify,
    /// Whether a signal has asked the program itself to end.
    is_terminated: Cell<bool>,
    terminated: Notify,
    pub(crate) parking: RefCell<Parking>,
    /// Whether the run has parked between two hosts.
    pub(crate) has_parked: Cell<bool>,
    /// Which lines of the runbook have led to the failures of the run.
    pub(crate) callers: RefCell<Callers>,
    /// The hosts that the run has silenced.
    pub(crate) silenced: Mutex<NodeSet>,
    /// The hosts through which ssh reaches other hosts.
    pub(crate) jump_hosts: RefCell<NodeSet>,
    /// The hosts that `take-out` has taken out.
    pub(crate) absences: RefCell<Absences>,
    pub(crate) errand: OnceCell<Errand>,
    /// `--degraded-lock`
    pub(crate) is_degraded: Cell<bool>,
    /// The hosts of `quorate on --act`.
    pub(crate) together: OnceCell<NodeSet>,
    /// Whether the run is only a try, and prints no notes.
    pub(crate) is_silent: bool,
    /// Whether the run neither shares readings nor overlaps waits.
    pub(crate) is_like_a_script: Cell<bool>,
    pub(crate) terminal: OnceCell<Terminal>,
    /// The cluster of a simulated run or a rehearsal.
    pub(crate) simulation: RefCell<Option<Box<dyn Simulation>>>,
}

impl fmt::Debug for StopRequest {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("StopRequest")
            .field("is_made", &self.is_made)
            .finish_non_exhaustive()
    }
}

impl StopRequest {
    /// Makes the run send the same probes as its expanded script, so that the two can be compared one by one.
    #[doc(hidden)]
    pub fn probe_like_a_script(&self) {
        self.is_like_a_script.set(true);
    }

    /// Whether the terminal was closed or SIGTERM has come, so that nobody reads what the run leaves stopped.
    pub(crate) fn is_unattended(&self) -> bool {
        self.terminal.get().is_some_and(Terminal::has_gone)
    }

    /// Whether somebody at a terminal could answer a question.
    pub(crate) fn is_attended(&self) -> bool {
        self.terminal.get().is_some() && std::io::stdin().is_terminal() && std::io::stderr().is_terminal()
    }

    /// After SIGTERM or SIGHUP, a host that is still leaving is put back: a drain can be blocked for long.
    pub(crate) fn end_leaving(&self) {
        self.is_terminated.set(true);
        self.terminated.notify_waiters();
    }

    pub(crate) async fn leaving_ends(&self) {
        let terminated = self.terminated.notified();
        if !self.is_terminated.get() {
            terminated.await;
        }
    }

    /// Whether the run shall end after the nodes in hand.
    pub fn is_made(&self) -> bool {
        self.is_made.get()
    }

    /// Asks the run to end after the nodes in hand; whether that was asked before.
    pub fn make(&self) -> bool {
        self.is_made.replace(true)
    }

    /// Ends whatever waits now; whether anything does. What begins to wait later goes on: it may be what the nodes in
    /// hand need to be finished.
    pub fn end_waits(&self) -> bool {
        self.waits_end.notify_waiters();
        self.waiting.get() > 0
    }

    /// Comes when somebody wants the waits to end.
    pub async fn waits_end(&self) {
        let end = self.waits_end.notified();
        self.waiting.set(self.waiting.get() + 1);
        let _waiting = Waiting(self);
        end.await;
    }
}

/// Something that waits, as long as this is there.
struct Waiting<'s>(&'s StopRequest);

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.0.waiting.set(self.0.waiting.get() - 1);
    }
}
