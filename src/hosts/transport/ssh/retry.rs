//! Repeats a probe whose host has lost its connection, within the limit of that probe.

use std::cell::RefCell;
use std::collections::HashSet;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout_at};

use super::client::Target;
use super::failure::Lost;
use crate::transport::{Outcome, Request};

const PAUSE: Duration = Duration::from_secs(1);

/// The hosts whose connection has broken since their last answer. Nobody waits for a host that was never reached.
pub(super) struct CutHosts {
    hosts: RefCell<HashSet<Target>>,
    /// How long a host may stay out of reach, however long the probe may take.
    patience: Duration,
}

impl CutHosts {
    pub fn new(patience: Duration) -> CutHosts {
        let hosts = RefCell::default();
        CutHosts { hosts, patience }
    }

    pub fn note(&self, target: &Target) {
        self.hosts.borrow_mut().insert(target.clone());
    }

    pub async fn outlast(
        &self,
        target: &Target,
        request: &Request,
        may_repeat: bool,
        send: impl AsyncFn(&Request) -> Result<Outcome, Lost>,
    ) -> Result<Outcome, Lost> {
        let deadline = Instant::now() + request.limit;
        let mut ended = send(request).await;
        if matches!(ended, Err(Lost::Unknown(_))) && !request.may_disconnect {
            self.note(target);
        }
        if ended.is_err() && !(may_repeat && self.hosts.borrow().contains(target)) {
            return ended;
        }
        let mut lost_at = Instant::now();
        loop {
            match ended {
                Err(Lost::Unknown(_)) => lost_at = Instant::now(),
                Err(Lost::NotRun(_) | Lost::Stale(_)) if lost_at.elapsed() < self.patience => {}
                _ => break,
            }
            let again = async {
                sleep(PAUSE).await;
                send(request).await
            };
            match timeout_at(deadline, again).await {
                Ok(again) => ended = again,
                Err(_) => break,
            }
        }
        // If the host has not come back, it is down, and the next probe need not wait as well.
        self.hosts.borrow_mut().remove(target);
        ended
    }
}
