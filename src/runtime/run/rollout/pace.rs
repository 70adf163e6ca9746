//! What `--stop-after` and `--until` count.

use std::cell::Cell;
use std::time::Duration;

/// How the hosts of this run have gone so far.
#[derive(Default)]
pub(in crate::run) struct Pace {
    /// The hosts that this process has started.
    pub started: Cell<usize>,
    /// The longest time that one host took, also before a resume.
    pub longest: Cell<Duration>,
    /// The time until `--until` when this process began; a simulated clock runs faster than the real one.
    pub allowed: Option<Duration>,
}

impl Pace {
    pub fn new(allowed: Option<Duration>) -> Pace {
        Pace {
            allowed,
            ..Pace::default()
        }
    }
}
