//! The host has a note of each pending change. The run says whose change it is, and whether the host's services have read it.

use std::future::ready;
use std::time::Duration;

use futures_util::FutureExt;

use super::HostChange;
use super::pending::{ChangedFile, PendingChange};
use crate::journal::fingerprint;
use crate::library::{ChangeName, Ending, EndingScope, Kept, PathRequest};
use crate::plan::{describe_step, steps_within};
use crate::run::cleanup::Cleanup;
use crate::run::execution_context::ExecutionContext;
use crate::run::executor::Executor;
use crate::transport::{Outcome, Purpose, Request};
use crate::value::CommandLine;

/// What the journal has in place of a command.
const NAMING: &str = ": name the change\n";

/// The same for two runs with the same steps and arguments, also with another release: quorate's own steps do not count.
/// The letter tells it from the names that releases up to 0.7.0 gave.
fn name_job(run: &Executor<'_>) -> String {
    let program = &run.plan.program;
    let written = steps_within(&run.plan.steps).filter(|step| !program.origin(step.span).is_of_quorate());
    let steps = written.map(|step| describe_step(&step.kind));
    let arguments = run
        .plan
        .arguments
        .iter()
        .map(|(name, value)| format!("{name}={value}"));
    let lines: Vec<String> = steps.chain(arguments).collect();
    format!("j{}", fingerprint(&run.masked(lines.join("\n"))))
}

fn nameless() -> ChangeName {
    ChangeName {
        job: "-".to_owned(),
        run: "-".to_owned(),
        is_first: false,
    }
}

impl HostChange<'_, '_> {
    /// `path` is as the host has resolved it. The journal keeps the name, since an edit of the runbook changes the job.
    pub(super) async fn name_change(&self, there: &ExecutionContext, path: Option<&str>) -> ChangeName {
        let name = ChangeName {
            job: self.run.fingerprint.get_or_init(|| name_job(self.run)).clone(),
            run: self.run_id().unwrap_or("-").to_owned(),
            is_first: path.is_none_or(|path| !self.has_changed_path(path)),
        };
        let Some(journal) = self.run.resume.journal() else {
            return name;
        };
        let command = CommandLine::from_quoted(NAMING);
        let request = Request {
            path: there.path.clone(),
            is_kept: there.is_kept,
            ..Request::plain(Some(self.node.clone()), command, Duration::ZERO, Purpose::Probe)
        };
        let text = serde_json::to_string(&name).unwrap_or_default();
        let answer = ready(Outcome::of(0, text, String::new()));
        let known = journal.remember(&request, answer.boxed_local()).await;
        let known = known
            .ok()
            .and_then(|outcome| serde_json::from_str(&outcome.output).ok());
        known.unwrap_or(name)
    }

    /// How the change has ended whose finish this is.
    pub(super) fn ending(&self) -> Ending {
        match self.pending() {
            Some(change) => change.ending(),
            // `put-back` ends a change that another run has made: exactly that one, whatever its job.
            None => Ending {
                is_committed: true,
                scope: EndingScope::All,
                name: nameless(),
            },
        }
    }

    /// A dry run has none, only words in its place.
    pub(super) fn run_id(&self) -> Option<&str> {
        let author = self.run.environment.author.get()?;
        Some(author.run.as_str()).filter(|run| !run.contains(' '))
    }

    /// Whether an earlier step has changed the path, and answers for what other runs have left.
    fn has_changed_path(&self, path: &str) -> bool {
        let state = self.run.state.borrow();
        let logs = self.context.bodies.iter();
        let mut changes = logs
            .filter_map(|body| state.changes.get(body))
            .flat_map(|log| &log.pending);
        changes.any(|change| {
            let is_there = change.file.as_ref().is_some_and(|file| file.resolved == path);
            change.node == *self.node && !change.is_restored && is_there
        })
    }

    /// Notes the change that a request begins, once.
    pub fn note_pending(&self, request: &PathRequest) {
        if self.pending().is_none() {
            self.log()
                .pending
                .extend(PendingChange::of(self.context, request));
        }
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

    /// A change prints where its backup is.
    pub(super) fn note_kept(&self, output: &str) {
        let mut log = self.log();
        let own = log.pending.iter_mut().rfind(|change| change.is_at(self.context));
        if let Some(file) = own.and_then(|change| change.file.as_mut()) {
            file.kept = Kept::read(output);
        }
    }

    /// For a dry run that cannot look at the path. `inner` has the verb's arguments.
    pub fn assume_change(&self, inner: &ExecutionContext) {
        let target = inner.text_of("target").unwrap_or_default();
        let file = ChangedFile::at(&target, &inner.text_of("file").unwrap_or_default());
        let change = PendingChange::new(&inner.further("assumed"), Some(file), &nameless());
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
