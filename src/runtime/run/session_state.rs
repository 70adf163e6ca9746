use std::cell::{Cell, RefCell};

use super::execution_context::StepOutcome;
use super::state::State;
use super::stopped::StoppedService;
use crate::evaluate::{Groups, Scope};
use crate::inventory::{NodeName, NodeSet};
use crate::plan::{Step, StepKind};
use crate::value::Value;

/// What a session keeps from one line to the next: tokens, groups, values, and what is
/// known of services.
///
/// It is kept up to date while a line is carried out, so that a line which is broken off loses nothing.
#[derive(Debug, Clone, Default)]
pub struct SessionState {
    pub(super) state: RefCell<State>,
    values: RefCell<Vec<(String, Value)>>,
    has_yielded: Cell<bool>,
}

impl SessionState {
    /// The name of the value that was yielded last.
    pub const LAST: &'static str = "_";

    /// Begins a line: since the last one, anybody may have started or stopped anything.
    pub(super) fn begin(&self) {
        let mut state = self.state.borrow_mut();
        state.epoch += 1;
        state.held_back = false;
        state.failed_cleanups.clear();
        // What a line that was broken off has owed is not done any more.
        let owed = std::mem::take(&mut state.owed);
        state.undos_left.extend(owed);
    }

    /// Keeps what the steps of a line have named, and what the last of them has yielded.
    pub(super) fn keep(&self, steps: &[Step], scope: &Scope, outcome: &StepOutcome) {
        let mut last = None;
        for step in steps {
            last = None;
            if let StepKind::Let { name, .. } = &step.kind {
                if let Some(value) = scope.get(name) {
                    self.set_value(name, value.clone());
                }
            } else if !step.acts() && !matches!(step.kind, StepKind::For(..) | StepKind::If(..)) {
                last = outcome.as_ref().ok();
            }
        }
        if let Some(value) = last.filter(|value| **value != Value::text("") || ends_with_value(steps)) {
            self.set_value(Self::LAST, value.clone());
        }
    }

    /// Whether `_` has got a value since the last call.
    pub fn take_yield(&self) -> bool {
        self.has_yielded.take()
    }

    fn set_value(&self, name: &str, value: Value) {
        self.has_yielded.update(|it| it || name == Self::LAST);
        let mut values = self.values.borrow_mut();
        values.retain(|(known, _)| known != name);
        values.push((name.to_owned(), value));
    }

    /// The values by their names, the newest last; `_` is what was yielded last.
    pub fn values(&self) -> Vec<(String, Value)> {
        self.values.borrow().clone()
    }

    /// The value of a name.
    pub fn value(&self, name: &str) -> Option<Value> {
        let values = self.values.borrow();
        values
            .iter()
            .find(|(known, _)| known == name)
            .map(|(_, value)| value.clone())
    }

    /// What was stopped and not started again, in that order.
    pub fn stopped(&self) -> Vec<StoppedService> {
        self.state.borrow().stopped.in_order()
    }

    /// The tokens that are held: the service, by `module.name`, and the member.
    pub fn tokens(&self) -> Vec<(String, NodeName)> {
        let state = self.state.borrow();
        let tokens = state.gate.tokens().all();
        tokens
            .map(|(service, node)| (service.to_owned(), node.clone()))
            .collect()
    }

    /// The facts that were measured when something was refused last.
    pub fn evidence(&self) -> Vec<(String, Value)> {
        self.state.borrow().evidence.clone()
    }

    /// What each `undo` and `finally` that was not done would send, in words.
    pub fn undos_left(&self) -> Vec<String> {
        let state = self.state.borrow();
        let left = state.undos_left.iter().chain(&state.owed);
        left.map(|owed| owed.describe()).collect()
    }

    /// All groups as they are now.
    pub fn all_groups(&self) -> Groups {
        (*self.state.borrow().groups).clone()
    }

    /// The groups that are no longer as the inventory has them, as they are now.
    pub fn groups(&self) -> Vec<(String, NodeSet)> {
        let state = self.state.borrow();
        let changed = state.groups.changed();
        changed
            .map(|(group, nodes)| (group.to_owned(), nodes.clone()))
            .collect()
    }
}

/// Whether an empty result of these steps is an answer. Other steps give one for want of any.
fn ends_with_value(steps: &[Step]) -> bool {
    match steps.last().map(|it| &it.kind) {
        Some(StepKind::Command(_) | StepKind::Value(_)) => true,
        Some(StepKind::Locally(body)) => ends_with_value(body),
        Some(StepKind::On(on)) => ends_with_value(&on.body),
        _ => false,
    }
}
