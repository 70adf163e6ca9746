//! Steps that the journal lacks although it has later ones: an edit has added them, or a `finally` has reverted them.

use crate::inventory::NodeName;
use crate::journal::EventKind;
use crate::plan::{ServiceTarget, Step, StepKind, describe_step};
use crate::run::cleanup::Cleanups;
use crate::run::execution_context::{ExecutionContext, StepOutcome};
use crate::run::executor::Executor;
use crate::syntax::ServiceAction;
use crate::transport::StepPath;
use crate::value::Value;

impl Executor<'_> {
    /// Skips a step that was added to the runbook after its host had finished; returns whether it did.
    pub(in crate::run) fn skip_on_finished_host(&self, context: &ExecutionContext, step: &Step) -> bool {
        // Later steps may need the value of a `let`.
        let is_skipped = self.resume.past.as_ref().is_some_and(|past| {
            past.step_names.is_added(step)
                && !matches!(step.kind, StepKind::Let { .. })
                && past.is_on_finished_host(&context.path)
        });
        if is_skipped {
            self.record(EventKind::PassedOver {
                place: context.place(),
                what: describe_step(&step.kind),
                why: "this host had finished before the runbook was edited".to_owned(),
            });
        }
        is_skipped
    }

    /// The services that the run has stopped by a step which an edit has removed, or which the walk has yet to reach.
    pub(super) async fn unmatched_stops(
        &self,
        context: &ExecutionContext,
    ) -> Vec<(ExecutionContext, NodeName, ServiceTarget)> {
        let mut found = Vec::new();
        for (name, node) in self.resume.past.iter().flat_map(|past| &past.aftermath.stopped) {
            if !self.resume.replay.is_some_and(|it| it.has_stop_left(node)) {
                continue;
            }
            let there = context.comparing(node, context.as_root);
            for service in self
                .plan
                .program
                .all_services()
                .into_iter()
                .filter(|it| it.name == *name)
            {
                let target = ServiceTarget::whole(service.clone());
                if !self
                    .services()
                    .measure_unit(&there, node, &target)
                    .await
                    .is_ok_and(|it| it.serves())
                {
                    found.push((there.clone(), node.clone(), target));
                }
            }
        }
        found
    }

    /// They are still the run's to start, so its summary lists them, and it does not end well.
    pub(in crate::run) async fn adopt_unmatched_stops(&self, context: &ExecutionContext) {
        for (there, node, target) in self.unmatched_stops(context).await {
            self.services()
                .owe_start(&target, &node, (&there, ServiceAction::Stop), true);
        }
    }

    /// Runs an inserted step without ending the replay. Finished hosts would otherwise meet their guards and waits again.
    pub(in crate::run) async fn execute_or_insert(
        &self,
        context: &mut ExecutionContext,
        step: &Step,
        cleanups: &Cleanups,
    ) -> StepOutcome {
        let inserted = self
            .resume
            .replay
            .zip(self.resume.past.as_ref())
            .filter(|(replay, past)| {
                (past.step_names.is_added(step) || past.aftermath.begun_anew.contains(&context.path))
                    && !replay.is_live()
                    && !replay.is_inserting()
                    && context.is_alone()
                    && replay.has_changes_left(&StepPath::default())
            });
        let Some((replay, past)) = inserted else {
            return self.cached_or_execute(context, step, cleanups).await;
        };
        let open = past.open_acts();
        if !open.is_empty() {
            // This walk only settles unknown outcomes, and must reach them.
            let is_needed = matches!(step.kind, StepKind::Let { .. })
                || open.iter().any(|it| it.path.is_in(&context.path));
            return match is_needed {
                true => self.step(context, step, cleanups).await,
                false => Ok(Value::text("")),
            };
        }
        replay.begin_insertion();
        let value = self.step(context, step, cleanups).await?;
        replay.end_insertion(self.now());
        Ok(value)
    }
}
