//! A wait that the run makes by itself, such as for a reboot. It reports like a `wait` of the runbook.

use std::fmt::Display;
use std::time::Duration;

use async_trait::async_trait;

use super::execution_context::{ExecutionContext, Interrupt};
use crate::journal::EventKind;

/// How often a wait that sees no change says that it goes on.
pub(super) const SAY_EVERY: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_secs(2);

/// What a wait needs of the run.
#[async_trait(?Send)]
pub(super) trait Waiter {
    fn now(&self) -> Duration;
    /// Zero unless the run was resumed.
    fn resumed_at(&self) -> Duration;
    /// A limit, as far as the run has the patience.
    fn limit_wait(&self, context: &ExecutionContext, limit: Duration) -> Duration;
    fn tell(&self, event: EventKind);
    async fn pause(&self, context: &ExecutionContext, length: Duration);
    /// A pause that Ctrl-C may end.
    async fn wait_for(
        &self,
        context: &ExecutionContext,
        what: &str,
        length: Duration,
    ) -> Result<(), Interrupt>;
}

/// What one look has shown.
pub(super) enum Look<Fault> {
    Clear,
    /// A fault that may pass.
    Pending(Fault),
    /// One that will not.
    Final(Fault),
}

pub(super) struct Progress<'p> {
    run: &'p dyn Waiter,
    context: &'p ExecutionContext,
    what: String,
    began: Duration,
    limit: Duration,
    /// When it last said that it goes on, and why.
    said: Option<(Duration, String)>,
}

impl<'p> Progress<'p> {
    pub fn new(run: &'p dyn Waiter, context: &'p ExecutionContext, what: &str, limit: Duration) -> Self {
        Progress {
            run,
            context,
            what: what.to_owned(),
            began: run.now(),
            limit: run.limit_wait(context, limit),
            said: None,
        }
    }

    /// A resume starts an interrupted wait over.
    pub fn waited(&self) -> Duration {
        let began = self.began.max(self.run.resumed_at());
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
            self.run.tell(EventKind::Waiting {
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
    pub async fn until_clear<Fault: Display>(
        mut self,
        mut look: impl AsyncFnMut(Duration) -> Result<Look<Fault>, Interrupt>,
    ) -> Result<Option<Fault>, Interrupt> {
        let fault = loop {
            match look(self.waited()).await? {
                Look::Clear => break None,
                Look::Pending(fault) if !self.is_over() => self.report(fault.to_string()),
                Look::Pending(fault) | Look::Final(fault) => break Some(fault),
            }
            self.run.wait_for(self.context, &self.what, LOOK_EVERY).await?;
        };
        self.end(fault.is_none());
        Ok(fault)
    }

    pub fn end(self, came: bool) {
        let waited = self.waited();
        if let Some((_, reason)) = self.said {
            self.run.tell(EventKind::Waited {
                place: self.context.place(),
                what: self.what,
                came,
                reason: if came { String::new() } else { reason },
                waited,
            });
        }
    }
}
