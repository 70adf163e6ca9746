use std::sync::Arc;
use std::time::Duration;

use super::Event;

/// Takes in events as they happen.
pub trait Recorder {
    /// Takes in one event.
    fn record(&mut self, event: &Event);

    /// Hears that time has gone by, up to `at` since the run began, while nothing happened.
    fn pass(&mut self, _at: Duration) {}

    /// Takes in one event that happened before the run was interrupted, and was told of then.
    fn recall(&mut self, _event: &Event) {}

    /// The same for the events of a cached step, which a recorder can keep without copying them.
    fn recall_cached(&mut self, events: &[Arc<Event>]) {
        events.iter().for_each(|event| self.recall(event));
    }
}

impl Recorder for Vec<Event> {
    fn record(&mut self, event: &Event) {
        self.push(event.clone());
    }

    fn recall(&mut self, event: &Event) {
        self.push(event.clone());
    }
}

impl<R: Recorder + ?Sized> Recorder for &mut R {
    fn record(&mut self, event: &Event) {
        (**self).record(event);
    }

    fn pass(&mut self, at: Duration) {
        (**self).pass(at);
    }

    fn recall(&mut self, event: &Event) {
        (**self).recall(event);
    }

    fn recall_cached(&mut self, events: &[Arc<Event>]) {
        (**self).recall_cached(events);
    }
}

impl<R: Recorder + ?Sized> Recorder for Box<R> {
    fn record(&mut self, event: &Event) {
        (**self).record(event);
    }

    fn pass(&mut self, at: Duration) {
        (**self).pass(at);
    }

    fn recall(&mut self, event: &Event) {
        (**self).recall(event);
    }

    fn recall_cached(&mut self, events: &[Arc<Event>]) {
        (**self).recall_cached(events);
    }
}

impl<R: Recorder> Recorder for Option<R> {
    fn record(&mut self, event: &Event) {
        if let Some(recorder) = self {
            recorder.record(event);
        }
    }

    fn pass(&mut self, at: Duration) {
        if let Some(recorder) = self {
            recorder.pass(at);
        }
    }

    fn recall(&mut self, event: &Event) {
        if let Some(recorder) = self {
            recorder.recall(event);
        }
    }
}

/// Two recorders, each of which takes in every event; the first one first.
impl<A: Recorder, B: Recorder> Recorder for (A, B) {
    fn record(&mut self, event: &Event) {
        self.0.record(event);
        self.1.record(event);
    }

    fn pass(&mut self, at: Duration) {
        self.0.pass(at);
        self.1.pass(at);
    }

    fn recall(&mut self, event: &Event) {
        self.0.recall(event);
        self.1.recall(event);
    }
}
