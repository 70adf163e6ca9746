//! The replies that the order, the budgets and the guards before one step share.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use foldhash::HashMap;

use crate::evaluate::Ask;
use crate::transport::Outcome;

/// A reply is asked for again after this long, whatever has taken the time.
const FRESH_FOR: Duration = Duration::from_secs(5);

/// One reading of the cluster. It ends at every change, pause, question and failure, on any host.
#[derive(Default)]
pub(super) struct Reading {
    /// By the probe and whether it ran as root; each with the time at which it came.
    replies: RefCell<HashMap<(Ask, bool), (Outcome, Duration)>>,
    /// How many readings have ended.
    number: Cell<u64>,
}

impl Reading {
    pub fn end(&self) {
        self.number.set(self.number.get() + 1);
        self.replies.take();
    }

    pub fn is_empty(&self) -> bool {
        self.replies.borrow().is_empty()
    }

    pub fn number(&self) -> u64 {
        self.number.get()
    }

    pub fn find(&self, probe: &(Ask, bool), now: Duration) -> Option<Outcome> {
        let replies = self.replies.borrow();
        let (outcome, at) = replies.get(probe)?;
        (now.saturating_sub(*at) < FRESH_FOR).then(|| outcome.clone())
    }

    /// Keeps a reply, unless the reading in which it was asked for has ended meanwhile.
    pub fn keep(&self, number: u64, probe: (Ask, bool), outcome: &Outcome, now: Duration) {
        if number == self.number.get() {
            self.replies.borrow_mut().insert(probe, (outcome.clone(), now));
        }
    }
}
