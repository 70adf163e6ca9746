//! Output that waits for a slow reader, such as `less`, while the command ends within its time limit.

use std::io;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use crate::threads::lock;

/// How many bytes may wait. Beyond that, the command has to wait too.
const MOST_WAITING: usize = 32 << 20;

#[derive(Default)]
pub struct Backlog {
    state: Mutex<State>,
    has_changed: Condvar,
}

#[derive(Default)]
struct State {
    waiting: Vec<u8>,
    is_writing: bool,
    failure: Option<String>,
}

impl Backlog {
    /// Starts a thread that passes all bytes to `write`.
    pub fn start(write: fn(&[u8]) -> io::Result<()>) -> Arc<Backlog> {
        let backlog = Arc::new(Backlog::default());
        let own = Arc::clone(&backlog);
        crate::threads::spawn(move || {
            loop {
                let mut state = own.wait_until(|state| !state.waiting.is_empty());
                let bytes = std::mem::take(&mut state.waiting);
                state.is_writing = true;
                let has_failed = state.failure.is_some();
                drop(state);
                own.has_changed.notify_all();
                let failure = (!has_failed).then(|| write(&bytes).err()).flatten();
                let mut state = lock(&own.state);
                state.is_writing = false;
                if let Some(error) = failure {
                    state.failure = Some(error.to_string());
                }
                own.has_changed.notify_all();
            }
        });
        backlog
    }

    pub(super) fn push(&self, bytes: &[u8]) {
        let mut state = self.wait_until(|state| state.waiting.len() < MOST_WAITING);
        state.waiting.extend_from_slice(bytes);
        self.has_changed.notify_all();
    }

    /// Waits until all is written; why that failed, if it did.
    pub fn flush(&self) -> Option<String> {
        let state = self.wait_until(|state| state.waiting.is_empty() && !state.is_writing);
        state.failure.clone()
    }

    fn wait_until(&self, holds: impl Fn(&State) -> bool) -> MutexGuard<'_, State> {
        let waited = self
            .has_changed
            .wait_while(lock(&self.state), |state| !holds(state));
        waited.unwrap_or_else(PoisonError::into_inner)
    }
}
