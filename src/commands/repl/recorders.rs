//! What the prompt collects from the events of a statement, and which of them it keeps off the screen.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use crate::inventory::{NodeSet, name_node};
use crate::journal::{Event, EventKind, Recorder, RunFailure, StepPlace, StepResult};
use crate::plan::StepId;
use crate::report::neutralise_text;
use crate::run::SessionState;

/// The nodes that failed, by what was said of them.
pub(super) type FailedNodes = Rc<RefCell<BTreeMap<String, NodeSet>>>;

/// Remembers which nodes have failed alike.
pub(super) struct WithFailed<R> {
    pub inner: R,
    pub failed: FailedNodes,
}

impl<R: Recorder> Recorder for WithFailed<R> {
    fn record(&mut self, event: &Event) {
        if let EventKind::NodeEnded {
            node,
            result: StepResult::RunFailure(failure),
            ..
        } = &event.what
        {
            let mut failed = self.failed.borrow_mut();
            failed
                .entry(failure.message.clone())
                .or_default()
                .insert(node.clone());
        }
        self.inner.record(event);
    }

    fn pass(&mut self, at: Duration) {
        self.inner.pass(at);
    }
}

/// The failure that ends a statement, with all nodes on which the same went wrong.
pub(super) fn name_all_failed(failure: &RunFailure, failed: &FailedNodes) -> RunFailure {
    match failed.borrow().get(&failure.message) {
        Some(nodes) if nodes.len() > 1 && failure.node.is_some() => RunFailure {
            message: format!("{nodes}: {}", failure.message),
            node: None,
            ..failure.clone()
        },
        _ => failure.clone(),
    }
}

/// Passes on all but the value of a line, which is shown by itself.
pub(super) struct WithoutLast<R>(pub R);

impl<R: Recorder> Recorder for WithoutLast<R> {
    fn record(&mut self, event: &Event) {
        let is_last = matches!(&event.what, EventKind::Named { name, .. } if name == SessionState::LAST);
        if !is_last {
            self.0.record(event);
        }
    }

    fn pass(&mut self, at: Duration) {
        self.0.pass(at);
    }
}

/// Remembers which guards hold, on which nodes, and which nodes are acted on.
pub(super) struct WithHeld<R> {
    pub inner: R,
    /// The guards as the runbook writes them, with `$node` for the current node.
    pub held: BTreeMap<String, NodeSet>,
    pub acted_on: NodeSet,
    /// What these do on a balancer does not make it a node of the statement.
    pub take_out_steps: BTreeSet<StepId>,
    pub acts: bool,
    /// The `note` steps. After a change that was held back, a note would report what has not happened.
    pub notes: Vec<StepId>,
    /// The nodes that the limit leaves out.
    pub left_out: NodeSet,
    /// The steps that would be passed over on a node, each with the reason.
    pub passed_over: Vec<String>,
}

/// Describes a guard that holds. For a single node, its name replaces `$node`.
pub(super) fn describe_held(what: &str, nodes: &NodeSet) -> String {
    let name = nodes.to_string();
    let text = match nodes.len() {
        0 => format!("`{what}`"),
        1 => format!("`{}`", name_node(what, &name)),
        _ => format!("`{what}` on {name}"),
    };
    neutralise_text(&text)
}

impl<R: Recorder> Recorder for WithHeld<R> {
    fn record(&mut self, event: &Event) {
        match &event.what {
            EventKind::Asked {
                place,
                what,
                holds: Some(true),
                shown_only: false,
                ..
            } => {
                let nodes = self.held.entry(what.clone()).or_default();
                place.node.iter().for_each(|node| nodes.insert(node.clone()));
            }
            EventKind::Note { place, .. } if self.acts && self.notes.contains(&place.step) => return,
            EventKind::NodesChosen { left_out, .. } => self.left_out.insert_all(left_out),
            EventKind::PassedOver {
                place: StepPlace { node: Some(node), .. },
                what,
                why,
            } => self
                .passed_over
                .push(format!("{node}: {what} would be skipped: {why}")),
            EventKind::HeldBack { place, .. } => {
                self.acts = true;
                if let Some(node) = &place.node
                    && !self.take_out_steps.contains(&place.step)
                {
                    self.acted_on.insert(node.clone());
                }
            }
            _ => {}
        }
        self.inner.record(event);
    }

    fn pass(&mut self, at: Duration) {
        self.inner.pass(at);
    }
}
