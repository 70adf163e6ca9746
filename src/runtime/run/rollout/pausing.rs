//! Pauses a run between two hosts: `quorate pause`, `--stop-after` and `--until`.

use std::time::Duration;

use crate::diagnostic::Span;
use crate::inventory::NodeName;
use crate::journal::{RunFailure, RunFailureKind};
use crate::plan::{OnStep, Step, StepKind, steps_within};
use crate::run::execution_context::ExecutionContext;
use crate::run::executor::Executor;
use crate::syntax::{Mode, NodeExpression};
use crate::transport::StepPath;
use crate::value::write_duration;

impl Executor<'_> {
    /// Whether a run may pause before the hosts of this block. Set-up and clean-up around a rollout are not split.
    pub(super) fn is_rollout(&self, context: &ExecutionContext, on: &OnStep) -> bool {
        let is_outermost = context.node().is_none() && context.outage.is_none() && !context.is_cleanup;
        // An inserted step does not know yet which services the later ones have stopped.
        let is_inserted = self.resume.replay().is_some_and(|it| it.is_inserting());
        if !self.is_runbook || is_inserted || !is_outermost || on.any || !on.body.iter().any(Step::acts) {
            return false;
        }
        let mut blocks = steps_within(&self.plan.steps).filter_map(|step| match &step.kind {
            StepKind::On(other) => Some(other),
            _ => None,
        });
        self.rolls(on) || !blocks.any(|other| self.rolls(other))
    }

    fn rolls(&self, on: &OnStep) -> bool {
        let is_one_node =
            matches!(&on.nodes.node, NodeExpression::Name(name) if self.plan.inventory.node(name).is_some());
        !on.any
            && on.body.iter().any(Step::acts)
            && (on.takes_down() || !(is_one_node || matches!(on.mode, Mode::InParallel)))
    }

    /// Whether the journal shows a body as finished, or its host is left out.
    fn needs_no_work(&self, node: &NodeName, body: &StepPath) -> bool {
        self.is_left_out_host(node) || self.resume.past().is_some_and(|past| past.is_over(body))
    }

    /// Why the next host must not start.
    pub(super) fn reason_to_pause(&self, context: &ExecutionContext, node: &NodeName) -> Option<String> {
        let body = context.path.on(node.as_str());
        if !context.turn.is_rollout || self.needs_no_work(node, &body) {
            return None;
        }
        let pausing = self.environment.pausing.borrow();
        let hosts = pausing
            .after_hosts
            .filter(|most| self.pace.started.get() >= *most);
        let reason = pausing
            .pause()
            .or_else(|| Some(format!("--stop-after {} was reached", hosts?)))
            .or_else(|| {
                let spent = match self.is_replaying() {
                    true => Duration::ZERO,
                    false => self
                        .now()
                        .saturating_sub(self.began.max(self.io.clock.resumed_at())),
                };
                let left = pausing.time_left()?.min(self.pace.allowed?.saturating_sub(spent));
                let (until, longest) = (&pausing.until.as_ref()?.1, self.pace.longest.get());
                let took = write_duration(Duration::from_secs(longest.as_secs() + 1));
                match left.is_zero() {
                    true => Some(format!("--until {until} was reached")),
                    false => (longest > left).then(|| {
                        format!(
                            "the slowest host so far took {took}, so the next one might not finish by {until}"
                        )
                    }),
                }
            })?;
        // A host that was interrupted is finished first.
        let mut down = self
            .resume
            .past()
            .into_iter()
            .flat_map(|past| past.aftermath.down());
        let is_begun = down.any(|(_, at)| at == node)
            || self.resume.replay().is_some_and(|it| it.has_changes_left(&body));
        (!is_begun).then_some(reason)
    }

    /// Whether everything runs that the runbook has stopped and would start again.
    pub(super) fn may_pause(&self) -> bool {
        let stopped = self.state.borrow().stopped.in_order();
        stopped
            .iter()
            .all(|it| it.is_meant || self.recovery().has_given_up(&it.node))
    }

    pub(super) async fn pause_before(
        &self,
        context: &ExecutionContext,
        next: &NodeName,
        reason: &str,
    ) -> RunFailure {
        if let Some(replay) = self.resume.replay() {
            replay.go_live(&context.path).await;
        }
        self.environment.has_paused.set(true);
        RunFailure {
            kind: RunFailureKind::Paused,
            message: format!("paused before {next}: {reason}"),
            help: None,
            at: Span::default(),
            node: None,
        }
    }

    pub(super) fn count_start(&self, context: &ExecutionContext, node: &NodeName) {
        let is_new = context.turn.is_rollout && !self.needs_no_work(node, &context.path.on(node.as_str()));
        self.pace
            .started
            .set(self.pace.started.get() + usize::from(is_new));
    }

    /// `took` is `None` for a host that the runbook has skipped: it does not count.
    pub(super) fn count_end(&self, context: &ExecutionContext, node: &NodeName, took: Option<Duration>) {
        match took {
            _ if !context.turn.is_rollout => {}
            Some(took) => self.pace.longest.set(self.pace.longest.get().max(took)),
            None if self.needs_no_work(node, &context.path.on(node.as_str())) => {}
            None => self.pace.started.set(self.pace.started.get().saturating_sub(1)),
        }
    }
}
