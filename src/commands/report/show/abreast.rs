use std::collections::HashMap;

use crate::inventory::NodeName;
use crate::journal::{EventKind, FanOut};

/// Which nodes work side by side, so that what they say alike is one line.
#[derive(Default)]
pub(super) struct Abreast {
    sets: HashMap<NodeName, usize>,
    /// For each set how many of its nodes have begun and have not ended.
    at_work: Vec<usize>,
    /// For each set whether it is taken in batches, which are told one by one.
    in_batches: Vec<bool>,
}

impl Abreast {
    /// Hears of an event.
    pub fn hear(&mut self, what: &EventKind) {
        match what {
            EventKind::NodesChosen {
                nodes,
                mode,
                left_out,
                ..
            } => {
                let alive = nodes.difference(left_out);
                let is_serial = *mode == FanOut::Serially || alive.len() <= 1;
                for node in alive.iter() {
                    if is_serial {
                        self.sets.remove(node);
                    } else {
                        self.sets.insert(node.clone(), self.at_work.len());
                    }
                }
                self.at_work.push(0);
                self.in_batches.push(*mode != FanOut::InParallel);
            }
            EventKind::NodeStarted { node, .. } => {
                if let Some(set) = self.set_of(node) {
                    self.at_work[set] += 1;
                }
            }
            EventKind::NodeEnded { node, .. } => {
                let Some(set) = self.set_of(node) else { return };
                self.at_work[set] = self.at_work[set].saturating_sub(1);
                if self.at_work[set] == 0 && self.in_batches[set] {
                    // What begins now is another batch, with lines and times of its own.
                    self.start_batch(set, node);
                }
            }
            _ => {}
        }
    }

    fn start_batch(&mut self, set: usize, last: &NodeName) {
        let next = self.at_work.len();
        self.at_work.push(0);
        self.in_batches.push(true);
        for (node, of) in &mut self.sets {
            if *of == set && node != last {
                *of = next;
            }
        }
    }

    /// The number of the set of nodes that a node works in; `None` when it works alone.
    pub fn set_of(&self, node: &NodeName) -> Option<usize> {
        self.sets.get(node).copied()
    }
}
