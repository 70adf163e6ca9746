use std::sync::Arc;
use std::time::Duration;

use super::event::NO_STEP;
use super::{Event, EventKind, Recorder, StepPlace};
use crate::diagnostic::Span;
use crate::transport::StepPath;

/// A finding about a script that is run all the same, and why.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OverriddenFinding {
    /// The finding's code.
    pub code: String,
    /// What it says.
    pub finding: String,
    /// The typed reason.
    pub why: String,
    /// Where in the script.
    pub at: Span,
}

/// Passes events on, and records with them what the script is run in spite of.
///
/// No step meets such a finding, so it stands at the start.
pub struct WithOverridden<'a> {
    inner: Box<dyn Recorder + 'a>,
    findings: Vec<OverriddenFinding>,
}

impl OverriddenFinding {
    /// What is recorded of it, where no step meets it.
    pub fn happening(&self) -> EventKind {
        EventKind::Overridden {
            place: StepPlace {
                step: NO_STEP,
                span: self.at,
                node: None,
                path: StepPath::default(),
            },
            what: self.code.clone(),
            reason: self.finding.clone(),
            why: self.why.clone(),
        }
    }
}

impl<'a> WithOverridden<'a> {
    /// Stands before a recorder.
    pub fn new(inner: Box<dyn Recorder + 'a>, findings: Vec<OverriddenFinding>) -> Self {
        WithOverridden { inner, findings }
    }

    fn record_findings(&mut self, start: &Event) {
        for finding in &self.findings {
            let what = finding.happening();
            self.inner.record(&Event { at: start.at, what });
        }
    }
}

impl Recorder for WithOverridden<'_> {
    fn record(&mut self, event: &Event) {
        self.inner.record(event);
        if matches!(event.what, EventKind::RunStarted { .. }) {
            self.record_findings(event);
        }
    }

    fn pass(&mut self, at: Duration) {
        self.inner.pass(at);
    }

    fn recall(&mut self, event: &Event) {
        self.inner.recall(event);
    }

    fn recall_cached(&mut self, events: &[Arc<Event>]) {
        self.inner.recall_cached(events);
    }
}
