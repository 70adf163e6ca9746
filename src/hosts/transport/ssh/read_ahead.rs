//! Keeps the first reading of a host that waits for its turn. The run asks again then, so its journal is the same either way.

use std::cell::RefCell;
use std::collections::HashMap;
use std::time::{Duration, Instant};

use crate::inventory::NodeName;
use crate::transport::{Outcome, Purpose, Request};
use crate::value::CommandKind;

/// An older reading may show what has since ended by itself.
const FRESH: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(super) struct ReadAhead(RefCell<HashMap<Option<NodeName>, (Instant, bool, Outcome)>>);

impl ReadAhead {
    pub fn keep(&self, request: &Request, outcome: &Outcome) {
        if request.command.kind == CommandKind::ReadingAhead {
            let reading = (Instant::now(), request.as_root, outcome.clone());
            self.0.borrow_mut().insert(request.node.clone(), reading);
        }
    }

    /// The answer to this request, if it is known. A change of the host discards it.
    pub fn take(&self, request: &Request) -> Option<Outcome> {
        let is_reading = request.command.kind == CommandKind::BeforeNewLogin;
        if !is_reading && request.purpose != Purpose::Act {
            return None;
        }
        let (taken, as_root, outcome) = self.0.borrow_mut().remove(&request.node)?;
        (is_reading && as_root == request.as_root && taken.elapsed() < FRESH).then_some(outcome)
    }
}
