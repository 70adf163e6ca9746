//! What a run has left behind, as its events show it. A replay does not reach this for steps that it will try again.

use std::collections::BTreeSet;
use std::sync::Arc;

use foldhash::{HashMap, HashSet};

use super::GOES_FIRST;
use super::attempts::Attempts;
use super::away::{AwayMembers, Member};
use super::row::Row;
use super::{DebtKind, EventKind, Record};
use crate::inventory::{NodeName, NodeSet};
use crate::transport::StepPath;

/// The path of a mark that leaves a whole host out. It is a part of the journal's format.
pub const WHOLE_HOST: &str = "every step";

#[derive(Debug, Clone, Default)]
pub struct Aftermath {
    /// What the run has stopped, or may have stopped, and has not seen running since.
    pub stopped: BTreeSet<Member>,
    pub away: AwayMembers,
    /// What a failed stop or restart may have left stopped, at any time.
    pub ever_doubted: BTreeSet<Member>,
    /// The guards that have held at any time.
    pub held: HashSet<StepPath>,
    /// The steps before which a person has overridden a comparison.
    pub overridden: Vec<StepPath>,
    /// The `on` statements, and their bodies on nodes, whose start is recorded.
    pub begun: HashSet<StepPath>,
    /// Steps that start again because an `undo` or `finally` has reverted them.
    pub begun_anew: HashSet<StepPath>,
    pub attempts: Attempts,
    /// The hosts of `resume --skip`, each with the bodies that had ended by then.
    pub left_out: HashMap<NodeName, HashSet<StepPath>>,
    /// The hosts that were taken out during each attempt, after its first place in the journal.
    pub taken_out: Vec<(usize, NodeSet)>,
    /// The hosts that were out and went first, each with the path of its note.
    pub first_hosts: Vec<(StepPath, NodeName)>,
    /// The hosts that resumes have added to `--without`, each with the place of its resume.
    pub without: Vec<(usize, NodeName)>,
}

impl Aftermath {
    pub(super) fn take(&mut self, order: usize, record: &Record) {
        self.attempts.take(order, &record.what);
        self.away.take(&record.what);
        if let EventKind::Note { place, .. } = &record.what
            && place.path.parts().next_back() == Some(GOES_FIRST)
            && let Some(node) = &place.node
        {
            let first = (place.path.clone(), node.clone());
            if !self.first_hosts.contains(&first) {
                self.first_hosts.push(first);
            }
        }
        match (&record.what, &record.debt) {
            (EventKind::Branch { place, .. }, Some(debt))
                if matches!(debt.kind, DebtKind::Stopped | DebtKind::MaybeStopped) =>
            {
                let Some(node) = &place.node else { return };
                let service = debt.what.split(' ').next().unwrap_or_default();
                let member = (service.to_owned(), node.clone());
                if debt.is_settled {
                    self.stopped.remove(&member);
                    return;
                }
                if debt.kind == DebtKind::MaybeStopped {
                    self.ever_doubted.insert(member.clone());
                }
                self.stopped.insert(member);
            }
            (
                EventKind::Asked {
                    place,
                    holds: Some(true),
                    ..
                }
                | EventKind::Waited {
                    place, came: true, ..
                },
                _,
            ) => _ = self.held.insert(place.path.clone()),
            (EventKind::Overridden { place, .. }, _) if StepPath::is_repair(place.path.as_str()) => {
                self.overridden.push(place.path.parent())
            }
            (EventKind::NodesChosen { place, .. }, _) => _ = self.begun.insert(place.path.clone()),
            (EventKind::NodeStarted { path, .. }, _) => _ = self.begun.insert(path.clone()),
            _ => {}
        }
    }

    pub(super) fn begin_anew(&mut self, path: &StepPath, rows: &[Arc<Row>]) {
        self.attempts.begin_again(path, rows);
        self.begun_anew.insert(path.clone());
    }

    /// The services that the run has taken down and not brought back.
    pub fn down(&self) -> impl Iterator<Item = &Member> {
        self.stopped.union(self.away.members())
    }

    /// Whether `resume --skip` applies to the body of an `on`.
    pub fn leaves_out(&self, node: &NodeName, body: &StepPath) -> bool {
        self.left_out.get(node).is_some_and(|ended| !ended.contains(body))
    }
}
