//! Replays output that contained a secret which has changed since.
//!
//! Neither `***` nor the new secret is what the host printed, so the runbook must get neither.

use std::cell::{Cell, RefCell};

use super::masking::{LostOutput, ask_for_old_value};
use super::row::{Row, What};
use super::{RunFailure, RunFailureKind};
use crate::diagnostic::Span;
use crate::inventory::{LOST_SECRET, MASK, is_learned};
use crate::transport::{Outcome, Request, Transport, TransportError};

#[derive(Default)]
pub(crate) struct OutputRecovery {
    /// How many probes are sent again right now. The replay stands still meanwhile.
    measuring: Cell<usize>,
    /// Why the resume cannot continue.
    pub refusal: RefCell<Option<RunFailure>>,
}

impl OutputRecovery {
    pub(super) fn is_measuring(&self) -> bool {
        self.measuring.get() > 0
    }

    /// The reply of a row. Never returns if the runbook needs the output and that cannot be had.
    pub(super) async fn reply(
        &self,
        (row, lost): (&Row, &LostOutput),
        recorded: Outcome,
        request: &Request,
        transport: &dyn Transport,
    ) -> Result<Outcome, TransportError> {
        let why = match &row.what {
            What::Command(command) if command.acts && !command.is_kept => {
                // Only `expect=` reads this output, and the journal has its verdict.
                return match command.is_well {
                    Some(true) => Err(TransportError::Settled),
                    _ => Ok(recorded),
                };
            }
            What::Command(command) if !command.acts && request.output_file.is_none() => {
                self.measuring.set(self.measuring.get() + 1);
                let again = transport.carry_out(request).await;
                self.measuring.set(self.measuring.get() - 1);
                match again.map(|it| it.without(&request.secrets)) {
                    // Finished steps have relied on the old output, so no other will do.
                    Ok(it) if it.status == recorded.status && lost.is(&it.output, &it.errors) => {
                        return Ok(it);
                    }
                    Ok(_) => "the command now gives a different result".to_owned(),
                    Err(error) => format!("the probe now fails: {error}"),
                }
            }
            _ => "it is not safe to run the command again".to_owned(),
        };
        // The steps that the run has taken with this secret are replayed all the same. A new one is refused.
        if is_learned(&lost.origin) && request.command.prints_secret.is_some() {
            let output = recorded.output.replace(MASK, LOST_SECRET);
            return Ok(Outcome { output, ..recorded });
        }
        let command = &request.command;
        let origin = &lost.origin;
        self.refusal.borrow_mut().get_or_insert(RunFailure {
            kind: RunFailureKind::Unknown,
            message: format!(
                "the run needs the output of `{command}`, which contained the old value of the secret {origin}; {why}"
            ),
            help: Some(ask_for_old_value(origin)),
            at: Span::default(),
            node: request.node.clone(),
        });
        std::future::pending().await
    }
}
