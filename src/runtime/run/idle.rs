//! Nothing done is no success: a run fails if it has tolerated the failure of every host, or found none of its services.

use std::rc::Rc;

use super::execution_context::{ExecutionContext, Interrupt};
use crate::diagnostic::Span;
use crate::inventory::NodeSet;
use crate::journal::{RunFailure, RunFailureKind};

/// What has become of the hosts and services of a run so far.
#[derive(Debug, Clone, Default)]
pub(super) struct RunProgress {
    /// Those of the blocks that change something, or of all as long as there is none.
    hosts: Rc<NodeSet>,
    failed: Rc<NodeSet>,
    has_changing_block: bool,
    first_failure: Option<RunFailure>,
    /// The first step that was skipped because its host lacks the service, and that service.
    missing: Option<(Span, String)>,
    pub has_found_service: bool,
}

impl RunProgress {
    /// Notes an outermost `on` that has ended well, with the failures that it has tolerated.
    pub fn note_block(&mut self, acts: bool, (begun, done): (&NodeSet, &NodeSet), failures: &[RunFailure]) {
        if self.has_changing_block && !acts {
            return;
        }
        if acts && !std::mem::replace(&mut self.has_changing_block, true) {
            (self.hosts, self.failed, self.first_failure) = Default::default();
        }
        // A later block may be the second attempt, or only tidy up.
        Rc::make_mut(&mut self.hosts).insert_all(begun);
        self.failed = Rc::new(self.failed.difference(done).union(&begun.difference(done)));
        self.first_failure = self.first_failure.take().or(failures.first().cloned());
    }

    pub fn note_missing(&mut self, context: &ExecutionContext, service: &str) {
        self.missing.get_or_insert((context.caller, service.to_owned()));
    }

    pub fn refuse_idle(&self, has_changed: bool) -> Result<(), Interrupt> {
        let is_idle = !self.has_found_service && !has_changed;
        let (message, at) = match (&self.first_failure, &self.missing) {
            (Some(first), _) if self.hosts == self.failed => {
                (format!("every host has failed: {}", self.failed), first.at)
            }
            (_, Some((at, service))) if is_idle => (
                format!("nothing was done, because no selected host has {service}"),
                *at,
            ),
            _ => return Ok(()),
        };
        Err(Interrupt::RunFailure(Box::new(RunFailure {
            kind: RunFailureKind::Failed,
            message,
            help: Some("fix the cause, and start a new run".to_owned()),
            at,
            node: None,
        })))
    }
}
