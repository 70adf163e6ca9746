//! What a run may ask a simulated cluster, beyond sending it commands.

use super::Outcome;
use crate::inventory::NodeSet;

/// Ends the standard error of a user's command whose answer the simulator cannot know. As part of the outcome, it
/// also reaches a rehearsal's journal.
const ASSUMED_MARK: &str = "quorate-assumed\n";

pub trait Simulation {
    /// Lists a condition that the run takes as met.
    fn note_not_judged(&self, condition: String);

    /// Where a service really does not serve.
    fn missing_members(&self, service: &str) -> NodeSet;
}

impl Outcome {
    pub(crate) fn mark_assumed(&mut self) {
        self.errors.push_str(ASSUMED_MARK);
    }

    /// Removes the mark, and says whether it was there.
    pub fn take_assumed(&mut self) -> bool {
        let length = self.errors.strip_suffix(ASSUMED_MARK).map(str::len);
        length.inspect(|length| self.errors.truncate(*length)).is_some()
    }
}
