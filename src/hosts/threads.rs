//! Starts threads, and never detaches one: glibc may crash if a thread ends while it is being detached.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;

static STARTED: Mutex<Vec<JoinHandle<()>>> = Mutex::new(Vec::new());

/// Locks what threads share, even if one of them has panicked.
pub fn lock<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Starts work that nobody waits for, and joins the threads that have ended.
pub fn spawn(work: impl FnOnce() + Send + 'static) {
    let mut started = lock(&STARTED);
    for ended in started.extract_if(.., |it| it.is_finished()) {
        // A panic has printed its message.
        let _ = ended.join();
    }
    started.push(std::thread::spawn(work));
}
