//! The host has a note of each pending change, which the module `files` writes and removes. The run tells the module whose
//! change it is, and whether the host's services have read it.

use std::future::ready;
use std::time::Duration;

use futures_util::FutureExt;

use super::HostChange;
use super::pending::{PendingChange, RESOLVED};
use crate::check::Origin;
use crate::journal::fingerprint;
use crate::plan::{describe_step, steps_within};
use crate::run::cleanup::Cleanup;
use crate::run::execution_context::ExecutionContext;
use crate::run::executor::Executor;
use crate::transport::{Outcome, Purpose, Request};
use crate::value::{CommandLine, Value};

/// `put-back` ends a change that another run has made: exactly that one, whatever its job.
const ENDED_ELSEWHERE: &str = "committed all again -";

/// The same for two runs with the same steps and arguments.
fn fingerprint_job(run: &Executor<'_>) -> String {
    let steps = steps_within(&run.plan.steps).map(|step| describe_step(&step.kind));
    let arguments = run
        .plan
        .arguments
        .iter()
        .map(|(name, value)| format!("{name}={value}"));
    let lines: Vec<String> = steps.chain(arguments).collect();
    fingerprint(&run.masked(lines.join("\n")))
}

impl HostChange<'_, '_> {
    /// The answer to a probe by which the module asks the run itself. The journal keeps it, since an edit changes the job.
    pub async fn answer(&self, probe: &CommandLine) -> Option<Value> {
        let answer = match probe.as_str() {
            _ if self.run.plan.program.origin(self.context.span) != Origin::FILES => return None,
            "quorate-change" => self.name_change(),
            "quorate-ending" => self
                .pending()
                .map_or(ENDED_ELSEWHERE.to_owned(), |change| change.ending()),
            _ => return None,
        };
        let mut outcome = Outcome::of(0, answer, String::new());
        if let Some(journal) = self.run.resume.journal() {
            let request = Request {
                path: self.context.path.clone(),
                is_kept: self.context.is_kept,
                ..Request::plain(
                    Some(self.node.clone()),
                    probe.clone(),
                    Duration::ZERO,
                    Purpose::Probe,
                )
            };
            let known = journal
                .remember(&request, ready(outcome.clone()).boxed_local())
                .await;
            outcome = known.unwrap_or(outcome);
        }
        Some(Value::text(outcome.output))
    }

    /// A dry run has none, only words in its place.
    pub(super) fn run_id(&self) -> Option<&str> {
        let author = self.run.environment.author.get()?;
        Some(author.run.as_str()).filter(|run| !run.contains(' '))
    }

    fn name_change(&self) -> String {
        let run = self.run_id().unwrap_or("-");
        let turn = if self.has_changed_target() {
            "again"
        } else {
            "first"
        };
        format!(
            "{} {run} {turn}",
            self.run.fingerprint.get_or_init(|| fingerprint_job(self.run))
        )
    }

    /// Whether an earlier step has changed the target of this `copy`, and answers for what other runs have left.
    fn has_changed_target(&self) -> bool {
        let target = self.context.text_of(RESOLVED);
        let state = self.run.state.borrow();
        let logs = self.context.bodies.iter();
        let mut changes = logs
            .filter_map(|body| state.changes.get(body))
            .flat_map(|log| &log.pending);
        changes.any(|change| {
            let resolved = change.file.as_ref().map(|file| &file.resolved);
            change.node == *self.node && !change.is_restored && resolved == target.as_ref()
        })
    }

    /// The change whose `undo` this is.
    pub(super) fn pending(&self) -> Option<PendingChange> {
        let log = self.log();
        let mut changes = log.pending.iter().rev();
        changes.find(|change| change.is_at(self.context)).cloned()
    }

    /// What a person types on the host in place of this `undo` of a `copy`.
    pub fn restore_by_hand(&self) -> Option<String> {
        self.pending()?.file?.restore_by_hand()
    }

    /// A `copy` prints where its backup is.
    pub fn note_backup(&self, output: &str) {
        let mut log = self.log();
        let last = log
            .pending
            .last_mut()
            .filter(|change| change.is_first_step(self.context));
        if let Some(file) = last.and_then(|change| change.file.as_mut()) {
            file.backup = Some(output.to_owned());
        }
    }

    /// A dry run cannot render this template, so it assumes a change. `inner` has the arguments.
    pub fn note_unrendered(&self, inner: &ExecutionContext) {
        let target = Value::text(inner.text_of("target").unwrap_or_default());
        let change = PendingChange::of(&inner.with(RESOLVED, target).further(RESOLVED));
        self.log().pending.extend(change);
    }

    /// After a failure, the host may forget a change only when its rollback is complete.
    pub fn put_off(&self, forgetting: &Cleanup) {
        self.log().put_off.push(forgetting.clone());
    }

    /// Lets the host forget the changes that were restored inside the current step.
    pub(super) async fn forget_restored(&self) {
        let is_inside = |cleanup: &mut Cleanup| cleanup.context.path.is_in(&self.context.path);
        let due: Vec<Cleanup> = self.log().put_off.extract_if(.., is_inside).collect();
        for cleanup in due {
            let change = HostChange::of(self.run, &cleanup.context).and_then(|change| change.pending());
            if change.is_none_or(|change| !change.is_restored) {
                continue;
            }
            let mut there = cleanup.context.catching();
            there.is_cleanup = true;
            there.deadline = None;
            let forgotten = self.run.scoped(there.clone(), &cleanup.steps).await;
            self.warn(&there, forgotten.map(drop));
        }
    }
}
