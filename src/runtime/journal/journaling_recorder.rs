use std::sync::Arc;
use std::time::Duration;

use super::{Event, Recorder, ReplayingIo};

/// Writes events down on their way to whoever is told of them; those of a replay are there already.
pub struct JournalingRecorder<'k, 'd, R> {
    keeper: &'k ReplayingIo<'d>,
    inner: R,
}

impl<'k, 'd, R: Recorder> JournalingRecorder<'k, 'd, R> {
    /// Stands before a recorder.
    pub fn new(keeper: &'k ReplayingIo<'d>, inner: R) -> Self {
        JournalingRecorder { keeper, inner }
    }
}

impl<R: Recorder> Recorder for JournalingRecorder<'_, '_, R> {
    fn record(&mut self, event: &Event) {
        if self.keeper.replay.is_live() || self.keeper.replay.is_unseen(&event.what) {
            self.keeper.journal_event(event);
            self.inner.record(event);
        } else {
            if self.keeper.replay.is_news(&event.what) {
                self.keeper.journal_event(event);
            }
            self.inner.recall(event);
        }
    }

    fn pass(&mut self, at: Duration) {
        self.inner.pass(at);
    }

    fn recall(&mut self, event: &Event) {
        self.inner.recall(event);
    }

    fn recall_cached(&mut self, events: &[Arc<Event>]) {
        for event in events {
            if self.keeper.replay.is_unseen(&event.what) || self.keeper.replay.is_news(&event.what) {
                self.keeper.journal_event(event);
            }
        }
        self.inner.recall_cached(events);
    }
}
