//! Hosts that are out: somebody has taken them out with `quorate take-out`, or a run has not put them back.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{Inventory, Node, NodeName, NodeSet};

/// The states of a record. They are stored on nodes.
pub const LEAVING: &str = "leaving";
pub const OUT: &str = "out";
pub const BACK: &str = "back";
/// A run has paused in the middle of the host, and the work on it goes on by hand. Records, notices and JSON store this word.
pub const PAUSED: &str = "parked";
/// A run was told to do without the host, and has not touched it.
pub const WITHOUT: &str = "without";
/// The state of a record that cannot be read.
pub const UNKNOWN: &str = "unknown";
/// The address of a node that shares this machine with others. Their names mean something only in the current folder,
/// so a record adds that.
pub const STAND_IN: &str = "local:";

/// By what an inventory with other names can recognise the node.
pub fn recorded_address<'n>(inventory: &Inventory, node: &'n Node) -> Option<&'n str> {
    if node.login.is_local && inventory.nodes().filter(|it| it.login.is_local).nth(1).is_some() {
        return Some(STAND_IN);
    }
    // Hosts behind one address differ only in their ports.
    node.address.as_deref().filter(|_| node.login.port.is_none())
}

/// A run that has changed other hosts while this one was out. Every account can read it, so it has no parameters.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct MissedRun {
    pub run: String,
    pub runbook: String,
    /// `None` if the record does not say, so that it may have finished any.
    #[serde(skip)]
    pub finished: Option<FinishedOnce>,
}

/// The blocks that a run has finished, of those that run once for all hosts. All texts are fingerprints.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FinishedOnce {
    pub parameters: String,
    pub blocks: Vec<String>,
}

/// What the current run has to do with a record that a run has written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Standing {
    /// Nobody has compared the two, as in `status`.
    #[default]
    Unclaimed,
    /// The current run has the host out, and counts it by its tokens.
    Own,
    /// The current run returns the host once it has done it.
    Returnable,
    /// The host stays out, whatever the current run does there.
    Held,
}

/// The record of one host.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Absence {
    /// Its name in this inventory.
    #[serde(skip)]
    pub host: String,
    /// Where its writer reaches it, for inventories that have another name for it.
    #[serde(skip)]
    pub address: String,
    /// How the names of its copies begin; the whole name of a file that cannot be read.
    #[serde(skip)]
    pub files: String,
    /// Of two copies, the one with the higher number is newer. No two clocks are compared.
    #[serde(skip)]
    pub serial: String,
    pub state: String,
    pub owner: String,
    pub reason: String,
    pub since: String,
    pub until: String,
    /// Why the last `put-back` has failed, or why the record is unknown.
    pub cause: String,
    /// The run that has written it; empty after `take-out`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub run: String,
    /// The name of that run's job.
    #[serde(skip)]
    pub job: String,
    /// The oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub missed: Vec<MissedRun>,
    #[serde(skip)]
    pub standing: Standing,
    /// What `put-back` needs, as JSON.
    #[serde(skip)]
    pub data: String,
}

impl Absence {
    pub fn serial(&self) -> u64 {
        self.serial.parse().unwrap_or_default()
    }

    pub fn node(&self) -> NodeName {
        NodeName::from(self.host.as_str())
    }

    pub fn is_of_run(&self) -> bool {
        !self.run.is_empty()
    }

    pub fn is_own(&self) -> bool {
        self.standing == Standing::Own
    }

    /// Whether a person has it out, or may have.
    pub fn is_deliberate(&self) -> bool {
        !self.is_of_run() || (self.state == PAUSED && !self.is_own())
    }

    /// The ids of the runs that it has missed.
    pub fn list_missed(&self) -> String {
        let runs: Vec<&str> = self.missed.iter().map(|missed| missed.run.as_str()).collect();
        runs.join(", ")
    }

    /// Continues a sentence that begins with the host.
    pub fn describe(&self) -> String {
        let Absence {
            owner, until, run, ..
        } = self;
        if self.state == UNKNOWN {
            return format!("may be out: {}", self.cause);
        }
        if self.state == PAUSED {
            return format!("is out while run {run} of {owner} is paused");
        }
        let is_leaving = self.state == LEAVING;
        let parts = [
            (
                !self.is_of_run(),
                format!("was taken out by {owner} until {until}"),
            ),
            (
                self.is_of_run() && is_leaving,
                format!("was taken out by run {run} of {owner}, and is not back"),
            ),
            (
                self.is_of_run() && !is_leaving,
                format!("was left out by run {run} of {owner}"),
            ),
            (!self.reason.is_empty(), format!(": {}", self.reason)),
            (
                is_leaving && !self.is_of_run(),
                "; `take-out` has not finished".to_owned(),
            ),
            (
                !self.missed.is_empty(),
                format!("; it has missed {}", self.list_missed()),
            ),
            (
                !self.cause.is_empty(),
                format!("; `put-back` failed: {}", self.cause),
            ),
        ];
        parts.into_iter().filter(|it| it.0).map(|it| it.1).collect()
    }
}

/// What a run of `take-out` or `put-back` does with the `losing $node` of its runbook.
#[derive(Debug, Clone)]
pub enum AbsenceCommand {
    /// Only its start. This is the record to write.
    TakeOut(Box<Absence>),
    /// Only its end.
    PutBack(NodeName),
}

impl AbsenceCommand {
    pub fn host(&self) -> NodeName {
        match self {
            AbsenceCommand::TakeOut(record) => record.node(),
            AbsenceCommand::PutBack(host) => host.clone(),
        }
    }
}

/// One reading of the records, and what the run has written since.
#[derive(Debug, Clone, Default)]
pub struct Absences {
    /// The newest copy of each record, also of those that say `back`. Unknown ones come last.
    pub records: Vec<Absence>,
    /// The nodes that store the records, and have listed them.
    pub answered: NodeSet,
    /// The serial number of each record on each node.
    pub copies: BTreeMap<NodeName, BTreeMap<String, u64>>,
    pub is_read: bool,
}

impl Absences {
    /// A host can have several records, under different names.
    pub fn out(&self) -> impl Iterator<Item = &Absence> {
        self.records.iter().filter(|it| it.state != BACK)
    }

    pub fn hosts(&self) -> NodeSet {
        self.out().map(Absence::node).collect()
    }

    pub fn of(&self, host: &NodeName) -> Option<&Absence> {
        self.out().find(|it| it.host == host.as_str())
    }

    /// Those that the current run does not return.
    pub fn held(&self) -> impl Iterator<Item = &Absence> {
        self.out()
            .filter(|record| record.is_deliberate() || record.standing == Standing::Held)
    }

    /// Those that other runs have left out.
    pub fn left_out(&self) -> impl Iterator<Item = &Absence> {
        self.out()
            .filter(|record| !record.is_deliberate() && !record.is_own())
    }
}
