use serde::Serialize;

use super::ledger::Ledger;
use crate::journal::OwedCommand;

/// What a run leaves other than it found it, in JSON; nodes are folded.
///
/// Fields are only ever added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Leaves {
    /// Services that it has stopped and not started again.
    pub stopped: Vec<StoppedService>,
    /// Services that are meant to stay stopped.
    pub left_stopped: Vec<LeftService>,
    /// Services with members that still count as away.
    pub away: Vec<AwayService>,
    /// Nodes that it has rebooted and not seen up since.
    pub rebooting: String,
    /// Each `undo` and `finally` that was not done to its end.
    pub owed: Vec<OwedCleanup>,
    /// Why there are outages that were never closed.
    pub outages: Vec<String>,
    /// Groups that changed, as they are now.
    pub groups: Vec<ChangedGroup>,
}

/// A service that a run has stopped and not started again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct StoppedService {
    /// The service, and which instances.
    pub service: String,
    /// Where.
    pub nodes: String,
    /// Whether it is sure that it is stopped.
    pub is_sure: bool,
    /// What starts it there.
    pub commands: Vec<String>,
}

/// A service that is meant to stay stopped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LeftService {
    /// The service, and which instances.
    pub service: String,
    /// Where.
    pub nodes: String,
    /// Why.
    pub why: String,
}

/// A service with members that still count as away.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct AwayService {
    /// The service.
    pub service: String,
    /// Those members.
    pub nodes: String,
}

/// An `undo` or `finally` that was not done to its end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct OwedCleanup {
    /// `undo` or `finally`.
    pub what: String,
    /// The nodes in hand; empty outside any node.
    pub nodes: String,
    /// Why it was not done.
    pub why: String,
    /// What does it by hand, in order.
    pub commands: Vec<OwedCommand>,
}

/// A group that changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ChangedGroup {
    /// The group.
    pub group: String,
    /// Its nodes now.
    pub nodes: String,
}

impl Leaves {
    /// What the run of a ledger leaves behind.
    pub fn of(ledger: &Ledger) -> Leaves {
        let stopped = ledger.stopped.iter().map(|stopped| StoppedService {
            service: stopped.service.clone(),
            nodes: stopped.nodes.to_string(),
            is_sure: stopped.is_sure,
            commands: stopped.commands.clone(),
        });
        let left = ledger.left_stopped.iter();
        let left = left.map(|(service, nodes, why)| LeftService {
            service: service.clone(),
            nodes: nodes.to_string(),
            why: why.clone(),
        });
        let away = ledger.still_away.iter().map(|(service, nodes)| AwayService {
            service: service.clone(),
            nodes: nodes.to_string(),
        });
        let owed = ledger.owed.iter().map(|owed| OwedCleanup {
            what: owed.what.clone(),
            nodes: owed.nodes.to_string(),
            why: owed.why().to_owned(),
            commands: owed.commands.clone(),
        });
        let groups = ledger.groups.iter().map(|(group, nodes)| ChangedGroup {
            group: group.clone(),
            nodes: nodes.to_string(),
        });
        Leaves {
            stopped: stopped.collect(),
            left_stopped: left.collect(),
            away: away.collect(),
            rebooting: ledger.rebooting.to_string(),
            owed: owed.collect(),
            outages: ledger.open_outages().map(|outage| outage.why.clone()).collect(),
            groups: groups.collect(),
        }
    }
}
