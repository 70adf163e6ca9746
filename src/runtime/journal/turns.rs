//! In which order a run has worked on the hosts of an `on` that chooses them as it goes.

use foldhash::{HashMap, HashSet};

use super::RunHistory;
use super::row::What;
use crate::inventory::NodeName;
use crate::transport::StepPath;

/// The work on one host, by its places in the journal.
#[derive(Debug, Clone)]
pub(crate) struct HostTurn {
    pub node: NodeName,
    pub began: usize,
    /// `None` unless it has ended for good.
    pub ended: Option<usize>,
}

impl RunHistory {
    /// Whether a body has ended for good. A rehearsal's checkpoint knows that only of those that have ended well.
    pub fn has_ended(&self, body: &StepPath) -> bool {
        self.is_over(body) || self.has_ended_well(body)
    }

    /// The hosts of a step that are finished or were changed, in the order in which they began.
    pub(crate) fn turns(&self, step: &StepPath) -> Vec<HostTurn> {
        let (mut began, mut ended, mut changed) = (Vec::new(), HashMap::default(), HashSet::default());
        for row in self.rows().iter().filter(|row| row.path.is_in(step)) {
            let Some(body) = row.bodies.iter().find(|body| body.parent() == *step) else {
                continue;
            };
            match &row.what {
                What::BodyBegan if row.path == *body => began.push((body, row.order)),
                What::BodyEnded(_) if row.path == *body && self.has_ended(body) => {
                    _ = ended.insert(body, row.order)
                }
                what if what.is_change() => _ = changed.insert(body),
                _ => {}
            }
        }
        // A host that a resume has chosen again, because nothing had happened there, begins twice.
        let latest: HashMap<_, _> = began.iter().copied().collect();
        let turns = began.iter().filter(|(body, order)| {
            latest[body] == *order
                && (ended.contains_key(body) || changed.contains(body) || !self.is_pruned())
        });
        let turns = turns.filter_map(|(body, order)| {
            Some(HostTurn {
                node: NodeName::from(body.node()?),
                began: *order,
                ended: ended.get(body).copied(),
            })
        });
        turns.collect()
    }
}
