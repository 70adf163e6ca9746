//! Tells a future that waits from one that has only let others go first.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Wake, Waker};

/// Passes a wake-up on, and notes it.
pub(super) struct Noting {
    pub other: Waker,
    pub is_woken: AtomicBool,
}

impl Noting {
    pub fn of(other: &Waker) -> Arc<Noting> {
        Arc::new(Noting {
            other: other.clone(),
            is_woken: AtomicBool::new(false),
        })
    }
}

impl Wake for Noting {
    fn wake(self: Arc<Self>) {
        self.is_woken.store(true, Ordering::Relaxed);
        self.other.wake_by_ref();
    }
}
