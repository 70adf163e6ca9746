//! Hosts that the operator leaves out with `resume --skip`, or skips after a failure. Budgets still count them.

use super::state_comparison::INCLUDE_SKIPPED;
use crate::evaluate::ExecutionTarget;
use crate::inventory::NodeName;
use crate::journal::{RunFailureKind, RunHistory};
use crate::plan::{Step, StepKind};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::run::watch::HostRecord;
use crate::transport::{Answer, Question, QuestionKind};

pub(in crate::run) const LEFT_OUT: &str = "left out by the resume";

impl Executor<'_> {
    pub(in crate::run) fn is_left_out_host(&self, node: &NodeName) -> bool {
        self.resume
            .past
            .as_ref()
            .is_some_and(|past| past.aftermath.left_out.contains_key(node))
    }

    /// Whether `on any` tries a host last, because it was skipped. A choice that the journal has stays.
    pub(in crate::run) fn avoids(&self, context: &ExecutionContext, node: &NodeName) -> bool {
        let has_begun = |past: &RunHistory| past.has_reached(&context.path.on(node.as_str()));
        (self.is_left_out_host(node) || self.resume.skipped.borrow().contains(node))
            && !self.resume.past().is_some_and(has_begun)
    }

    /// Ends the block of such a host once the journal has no more changes of it.
    ///
    /// It ends as paused, because nothing catches that and no `undo` or `finally` runs after it.
    pub(in crate::run) fn leave_out(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        let Some((body, replay)) = context.left_out.as_ref().zip(self.resume.replay) else {
            return Ok(());
        };
        match replay.has_changes_left(body) {
            true => Ok(()),
            false => Err(context.fail(RunFailureKind::Paused, LEFT_OUT)),
        }
    }

    /// Whether a step is an `undo` or `finally` that the summary must list, because its host had begun.
    pub(in crate::run) fn is_owed_by_begun_host(&self, context: &ExecutionContext, step: &Step) -> bool {
        let has_begun = |body| {
            self.resume
                .past
                .as_ref()
                .is_some_and(|past| past.aftermath.begun.contains(body))
        };
        matches!(step.kind, StepKind::Undo(..) | StepKind::Finally(_))
            && context.left_out.as_ref().is_some_and(has_begun)
    }

    /// Asks before a later block changes a skipped host. It may rely on the skipped work, or may bring the host back.
    pub(in crate::run) async fn include_skipped(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
    ) -> Result<(), Interrupt> {
        let skipped = Interrupt::Skipped("skipped after its earlier failure".to_owned());
        let past = self.resume.past();
        let has_begun = past.is_some_and(|it| it.changes().any(|(path, _)| path.is_in(&context.path)));
        if has_begun || context.is_cleanup {
            return Ok(());
        }
        if past.is_some_and(|it| it.has_ended_well(&context.path)) {
            return Err(skipped);
        }
        if self.is_dry_run() {
            return Ok(());
        }
        let found = format!("{node} was skipped after a failure, and this block would change it");
        let question = Question {
            // `--yes` must not override the operator's decision to skip the host.
            kind: if self.options.asks_on_failure {
                QuestionKind::Confirm
            } else {
                QuestionKind::Irreversible
            },
            name: INCLUDE_SKIPPED.to_owned(),
            text: format!("{found}. Run it on {node} anyway?"),
            node: Some(node.clone()),
            rehearsed_as: None,
            path: context.path.comparing(),
        };
        let answer = self.io.person.ask(&question).await;
        self.state.borrow_mut().epoch += 1;
        self.end_reading(context);
        match answer {
            Answer::Yes => Ok(()),
            Answer::No if !self.is_stopping(context) => Err(skipped),
            _ => Err(context.fail(RunFailureKind::Paused, found).with_help(format!(
                "resume with --answer {INCLUDE_SKIPPED}=yes, or with --skip {node}"
            ))),
        }
    }

    /// Stops counting the services of a skipped host as down if somebody has brought them back.
    pub(in crate::run) async fn release_skipped(&self, context: &ExecutionContext, node: &NodeName) {
        let mut there = context.catching();
        // Outside the body, which is over, so that a resume measures this again until a change relies on it.
        there.path = context.path.parent().child(&format!("skipped {node}"));
        there.frame.place = ExecutionTarget::Node(node.clone());
        self.reconciler().stop_relying(None, node);
        for role in self.roles_of(node) {
            if self.gate().tokens_of(&role).contains(node)
                && matches!(self.services().status(&there, node, &role).await, Ok(Some(true)))
            {
                self.gate().count_as_down(&there, node, &role);
                // If it fails, the member keeps its token.
                let _ = self.gate().confirm_back(&there, &role).await;
            }
        }
        self.watch().update(node, HostRecord::forget_all_units);
    }

    /// Counts the services that do not run on these hosts as down.
    pub(super) async fn count_left_out(&self, context: &ExecutionContext) {
        for node in self
            .resume
            .past
            .iter()
            .flat_map(|past| past.aftermath.left_out.keys())
        {
            let there = context.comparing(node, context.as_root);
            for role in self
                .roles_of(node)
                .iter()
                .filter(|it| it.service.budget.is_some() && it.service.members.is_none())
            {
                if !self
                    .services()
                    .measure_unit(&there, node, role)
                    .await
                    .is_ok_and(|it| it.serves())
                {
                    self.reconciler().count_unlisted_as_down(&there, node, role);
                }
            }
        }
    }
}
