//! Keeps a statement that has acted on nothing from being called done.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use super::session::Done;
use crate::inventory::NodeSet;
use crate::journal::{Event, EventKind, Recorder, StepResult};

/// Reports a node as skipped if all its steps were passed over.
pub(super) struct WithIdle<R> {
    inner: R,
    passed_over: NodeSet,
    busy: NodeSet,
    has_worked: bool,
    /// Whether nodes or steps were passed over, and nothing else has happened.
    is_idle: Rc<Cell<bool>>,
}

impl<R> WithIdle<R> {
    pub fn new(inner: R, is_idle: Rc<Cell<bool>>) -> WithIdle<R> {
        WithIdle {
            inner,
            passed_over: NodeSet::default(),
            busy: NodeSet::default(),
            has_worked: false,
            is_idle,
        }
    }
}

impl<R: Recorder> Recorder for WithIdle<R> {
    fn record(&mut self, event: &Event) {
        match &event.what {
            EventKind::PassedOver { place, .. } => {
                place
                    .node
                    .iter()
                    .for_each(|node| self.passed_over.insert(node.clone()));
                self.is_idle.set(!self.has_worked);
            }
            EventKind::NodesChosen { nodes, .. } if nodes.is_empty() => self.is_idle.set(!self.has_worked),
            EventKind::StepStarted { place, .. }
            | EventKind::Answered { place, .. }
            | EventKind::LeftStopped { place, .. } => {
                place.node.iter().for_each(|node| self.busy.insert(node.clone()));
                self.has_worked = true;
                self.is_idle.set(false);
            }
            EventKind::NodeEnded {
                node,
                result: StepResult::Done,
                ..
            } if self.passed_over.contains(node) && !self.busy.contains(node) => {
                let mut event = event.clone();
                if let EventKind::NodeEnded { result, .. } = &mut event.what {
                    *result = StepResult::Skipped(Done::NOTHING_TO_DO.to_owned());
                }
                return self.inner.record(&event);
            }
            _ => {}
        }
        self.inner.record(event);
    }

    fn pass(&mut self, at: Duration) {
        self.inner.pass(at);
    }
}
