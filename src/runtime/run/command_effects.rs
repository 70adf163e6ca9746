//! What a run has learned about commands whose text does not reveal their effect.

use std::cell::RefCell;
use std::collections::{HashMap, HashSet};

use tokio::sync::{Mutex, RwLock};

use crate::inventory::NodeName;

/// Services are named by their keys.
#[derive(Default)]
pub(super) struct CommandEffects {
    /// Held while a canary or a disruptive command runs, until its services are back.
    pub turn: Mutex<()>,
    /// Shared by stopped members while they run such a command: they may only be able to start together. A running
    /// member waits for them, or its restart would overlap their absence unnoticed.
    pub starting: RwLock<()>,
    /// Statements, by their paths without nodes, that have left a running service alone.
    pub harmless: RefCell<HashSet<(String, String)>>,
    /// Whether a probe has restarted or ended something.
    pub has_disturbed: std::cell::Cell<bool>,
    /// Statements that have failed on their canary.
    pub failed: RefCell<HashMap<String, NodeName>>,
}
