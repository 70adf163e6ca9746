use std::cell::Cell;
use std::fmt;
use std::pin::pin;

use futures_util::future::{Either, select};
use tokio::sync::Notify;

/// What somebody has asked of a run from outside: to begin nothing more, and to end what only waits.
#[derive(Default)]
pub struct StopRequest {
    is_made: Cell<bool>,
    /// How much waits that may be ended.
    waiting: Cell<usize>,
    waits_end: Notify,
    /// Whether a signal has asked the program itself to end.
    is_terminated: Cell<bool>,
    terminated: Notify,
}

impl fmt::Debug for StopRequest {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("StopRequest")
            .field("is_made", &self.is_made)
            .finish_non_exhaustive()
    }
}

impl StopRequest {
    /// After SIGTERM or SIGHUP, a host that is still leaving is put back: a drain can be blocked for long.
    pub fn end_leaving(&self) {
        self.is_terminated.set(true);
        self.terminated.notify_waiters();
    }

    pub async fn leaving_ends(&self) {
        let terminated = self.terminated.notified();
        if !self.is_terminated.get() {
            terminated.await;
        }
    }

    /// Whether the run shall end after the nodes in hand.
    pub fn is_made(&self) -> bool {
        self.is_made.get()
    }

    /// Asks the run to end after the nodes in hand; whether that was asked before.
    pub fn make(&self) -> bool {
        self.is_made.replace(true)
    }

    /// Ends whatever waits now; whether anything does. What begins to wait later goes on: it may be what the nodes in
    /// hand need to be finished.
    pub fn end_waits(&self) -> bool {
        self.waits_end.notify_waiters();
        self.waiting.get() > 0
    }

    /// `None` if somebody ends the waits first. `is_leaving`: the wait is for a host's drain.
    pub async fn unless_ended<T>(&self, is_leaving: bool, waiting: impl Future<Output = T>) -> Option<T> {
        let end = async {
            if is_leaving {
                select(pin!(self.waits_end()), pin!(self.leaving_ends())).await;
            } else {
                self.waits_end().await;
            }
        };
        // Nothing keeps the signal for the next wait, so it wins if both are ready.
        match select(pin!(end), pin!(waiting)).await {
            Either::Left(_) => None,
            Either::Right((done, _)) => Some(done),
        }
    }

    /// Comes when somebody wants the waits to end.
    pub(crate) async fn waits_end(&self) {
        let end = self.waits_end.notified();
        self.waiting.set(self.waiting.get() + 1);
        let _waiting = Waiting(self);
        end.await;
    }
}

/// Something that waits, as long as this is there.
struct Waiting<'s>(&'s StopRequest);

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.0.waiting.set(self.0.waiting.get() - 1);
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn signal_wins_over_a_probe_that_ends_in_the_same_poll() {
        let stop = StopRequest::default();
        let reply = Notify::new();
        let mut wait = pin!(stop.unless_ended(false, reply.notified()));
        assert_eq!(wait.as_mut().now_or_never(), None);
        reply.notify_one();
        stop.end_waits();
        assert_eq!(wait.now_or_never(), Some(None));
    }
}
