use serde::{Deserialize, Serialize};

use super::written::folded;
use crate::inventory::NodeSet;

/// Something that a run has to put right before it ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Debt {
    /// What kind.
    pub kind: DebtKind,
    /// The service and which instances, or what an `undo` or `finally` does, in words.
    pub what: String,
    /// What puts it right by hand, in order.
    pub commands: Vec<OwedCommand>,
}

/// The kinds of [`Debt`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DebtKind {
    /// A service that the run has stopped.
    Stopped,
    /// A service that may be stopped: a stop or restart went wrong, or its node has booted since it was stopped.
    MaybeStopped,
    /// A node that the run has rebooted, and that was not seen up since.
    Rebooting,
    /// An `undo`.
    Undo,
    /// A `finally`.
    Finally,
}

/// A command that somebody else can carry out in place of the run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwedCommand {
    /// Where; none: the machine that runs the script.
    #[serde(default, with = "folded", skip_serializing_if = "NodeSet::is_empty")]
    pub nodes: NodeSet,
    /// Whether any one of these nodes will do.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_any: bool,
    /// The command as a shell there takes it. Where nobody can know it yet, the statement in words.
    pub command: String,
}

impl DebtKind {
    /// The word of the language for it, or a plain one.
    pub fn word(self) -> &'static str {
        match self {
            DebtKind::Stopped | DebtKind::MaybeStopped => "stopped",
            DebtKind::Rebooting => "reboot",
            DebtKind::Undo => "undo",
            DebtKind::Finally => "finally",
        }
    }
}

impl OwedCommand {
    /// `on node1: service vz start`
    pub fn describe(&self) -> String {
        let place = match (self.nodes.len(), self.is_any) {
            (0, _) => "on the machine that runs the script".to_owned(),
            (1, _) | (_, false) => format!("on {}", self.nodes),
            (_, true) => format!("on one of {}", self.nodes),
        };
        format!("{place}: {}", self.command)
    }
}

/// The written form of a [`Debt`], and whether it is put right.
///
/// Older versions do not know it: they read the row that holds it as a branch of the script.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrittenDebt {
    /// What kind.
    pub kind: DebtKind,
    /// What it is, in words.
    pub what: String,
    /// Whether it is put right.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_settled: bool,
    /// What puts it right by hand.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub commands: Vec<OwedCommand>,
}

impl WrittenDebt {
    /// The written form of a debt.
    pub fn of(debt: Debt, is_settled: bool) -> WrittenDebt {
        WrittenDebt {
            kind: debt.kind,
            what: debt.what,
            is_settled,
            commands: debt.commands,
        }
    }

    /// The debt that was written.
    pub fn read(&self) -> Debt {
        Debt {
            kind: self.kind,
            what: self.what.clone(),
            commands: self.commands.clone(),
        }
    }

    /// What an older version shows of it.
    pub fn words(&self) -> String {
        let what = match self.kind {
            DebtKind::Stopped | DebtKind::MaybeStopped => format!("{} is stopped", self.what),
            DebtKind::Rebooting => "the node is rebooting".to_owned(),
            DebtKind::Undo | DebtKind::Finally => format!("{}: {}", self.kind.word(), self.what),
        };
        match self.is_settled {
            true => format!("no longer pending: {what}"),
            false => what,
        }
    }
}
