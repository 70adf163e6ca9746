//! A wait that the run makes by itself, such as for a reboot. It reports like a `wait` of the runbook.

use std::time::Duration;

use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use crate::journal::EventKind;

/// How often a wait that sees no change says that it goes on.
pub(super) const SAY_EVERY: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_secs(2);

/// What one look has shown.
pub(super) enum Look {
    Clear,
    /// A fault that may pass.
    Pending(String),
    /// One that will not.
    Final(String),
}

pub(super) struct Progress<'p, 'w> {
    run: &'p Executor<'w>,
    context: &'p ExecutionContext,
    what: String,
    began: Duration,
    limit: Duration,
    /// When it last said that it goes on, and why.
    said: Option<(Duration, String)>,
}

impl<'p, 'w> Progress<'p, 'w> {
    pub fn new(run: &'p Executor<'w>, context: &'p ExecutionContext, what: &str, limit: Duration) -> Self {
        Progress {
            run,
            context,
            what: what.to_owned(),
            began: run.now(),
            limit: run.environment.limit_wait(limit, Duration::ZERO),
            said: None,
        }
    }

    /// A resume starts an interrupted wait over.
    pub fn waited(&self) -> Duration {
        let began = self.began.max(self.run.io.clock.resumed_at());
        self.run.now().saturating_sub(began)
    }

    pub fn is_over(&self) -> bool {
        self.waited() >= self.limit
    }

    /// Says why it still waits, once a minute. A short wait says nothing.
    pub fn report(&mut self, reason: String) {
        let waited = self.waited();
        let last = self.said.as_ref().map_or(Duration::ZERO, |it| it.0);
        if waited.saturating_sub(last) >= SAY_EVERY - Duration::from_secs(10) {
            self.said = Some((waited, reason.clone()));
            self.run.record(EventKind::Waiting {
                place: self.context.place(),
                what: self.what.clone(),
                reason,
                is_holding: false,
                waited,
                limit: self.limit,
            });
        }
    }

    /// Looks until nothing is wrong, and returns the fault that has remained. `look` gets the time that has passed.
    pub async fn until_clear(
        mut self,
        mut look: impl AsyncFnMut(Duration) -> Result<Look, Interrupt>,
    ) -> Result<Option<String>, Interrupt> {
        let fault = loop {
            match look(self.waited()).await? {
                Look::Clear => break None,
                Look::Pending(fault) if !self.is_over() => self.report(fault),
                Look::Pending(fault) | Look::Final(fault) => break Some(fault),
            }
            let pause = self.run.pause(self.context, LOOK_EVERY);
            self.run
                .wait_unless_interrupted(self.context, &self.what, pause)
                .await?;
        };
        self.end(fault.is_none());
        Ok(fault)
    }

    pub fn end(self, came: bool) {
        let waited = self.waited();
        if let Some((_, reason)) = self.said {
            self.run.record(EventKind::Waited {
                place: self.context.place(),
                what: self.what,
                came,
                reason: if came { String::new() } else { reason },
                waited,
            });
        }
    }
}
