//! Keeps answers that have come before their question: the first reading of a host that waits for its turn, and which units
//! were started at its last reply. The run still asks, so its journal is the same either way.

use std::cell::RefCell;
use std::collections::HashMap;
use std::time::{Duration, Instant};

use crate::inventory::NodeName;
use crate::transport::{Outcome, Purpose, Request};
use crate::value::CommandKind;

/// An older reading may show what has since ended by itself.
const FRESH: Duration = Duration::from_secs(10);

/// About as long as a far host would take to answer.
const MOMENT: Duration = Duration::from_millis(200);

#[derive(Default)]
pub(super) struct ReadAhead {
    readings: RefCell<HashMap<Option<NodeName>, Reading>>,
    started: RefCell<HashMap<Option<NodeName>, Started>>,
}

struct Reading {
    taken: Instant,
    as_root: bool,
    outcome: Outcome,
}

struct Started {
    seen: Instant,
    units: Vec<String>,
}

impl ReadAhead {
    pub fn keep(&self, request: &Request, outcome: &Outcome) {
        if request.purpose == Purpose::Act {
            self.started.borrow_mut().clear();
        }
        if request.command.kind == CommandKind::ReadingAhead {
            let reading = Reading {
                taken: Instant::now(),
                as_root: request.as_root,
                outcome: outcome.clone(),
            };
            self.readings.borrow_mut().insert(request.node.clone(), reading);
        }
    }

    /// The answer to this request, if it is known. A change of the host discards it.
    pub fn take(&self, request: &Request) -> Option<Outcome> {
        // A change may stop a unit on any host, as `pcs` does.
        if request.purpose == Purpose::Act {
            self.started.borrow_mut().clear();
        }
        let is_reading = request.command.kind == CommandKind::BeforeNewLogin;
        if !is_reading && request.purpose != Purpose::Act {
            return None;
        }
        let Reading {
            taken,
            as_root,
            outcome,
        } = self.readings.borrow_mut().remove(&request.node)?;
        (is_reading && as_root == request.as_root && taken.elapsed() < FRESH).then_some(outcome)
    }

    pub fn keep_started(&self, request: &Request, units: &[String]) {
        let started = Started {
            seen: Instant::now(),
            units: units.to_vec(),
        };
        self.started.borrow_mut().insert(request.node.clone(), started);
    }

    pub fn is_started(&self, request: &Request, unit: &str) -> bool {
        let started = self.started.borrow();
        let fresh = started
            .get(&request.node)
            .filter(|started| started.seen.elapsed() < MOMENT);
        fresh.is_some_and(|started| started.units.iter().any(|name| name == unit))
    }
}
