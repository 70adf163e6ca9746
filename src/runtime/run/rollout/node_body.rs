//! Walks the block of an `on` on one node.

use std::rc::Rc;

use crate::check::conventions::HookSet;
use crate::evaluate::ExecutionTarget;
use crate::inventory::NodeName;
use crate::journal::{EventKind, StepResult};
use crate::plan::{OnStep, Step};
use crate::run::change::HostChange;
use crate::run::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use crate::run::executor::Executor;
use crate::run::resume::left_out::LEFT_OUT;
use crate::value::Value;

impl Executor<'_> {
    pub(super) async fn on_node(
        &self,
        context: &ExecutionContext,
        on: &OnStep,
        node: NodeName,
    ) -> (StepResult, StepOutcome) {
        let mut inner = context.clone();
        inner.path = context.path.on(node.as_str());
        inner.hooks_in_block = HookSet::default();
        let there = inner.clone();
        self.resume.note_progress(&inner.path);
        if let Some(value) = self.take_cached(&mut inner) {
            return (StepResult::Done, Ok(value));
        }
        let open = self.open_step(&inner);
        let path = inner.path.clone();
        self.record(EventKind::NodeStarted {
            step: context.step,
            node: node.clone(),
            path: path.clone(),
        });
        let mut bodies = (*context.bodies).clone();
        {
            let mut state = self.state.borrow_mut();
            state.next_body += 1;
            bodies.push(state.next_body);
        }
        inner.bodies = Rc::new(bodies);
        inner.next_waits.clear();
        inner.frame.place = ExecutionTarget::Node(node.clone());
        if let Some(name) = &on.each {
            inner = inner.with(name, Value::Node(node.clone()));
        }
        if on.body.iter().any(Step::acts) {
            inner.turn.changing_body = Some(path.clone());
        }
        let is_outermost = context.node().is_none() && !on.any;
        let is_left_out = is_outermost
            && self
                .resume
                .past()
                .is_some_and(|past| past.aftermath.leaves_out(&node, &path));
        let (began, skipped) = (self.now(), inner.clone());
        inner.left_out = is_left_out.then(|| path.clone()).or(inner.left_out);
        let is_own_choice = is_outermost || (context.node().is_none() && !self.is_left_out_host(&node));
        let was_skipped = is_own_choice && !is_left_out && self.resume.skipped.borrow().contains(&node);
        let mut included = if was_skipped && on.body.iter().any(Step::acts) {
            Box::pin(self.include_skipped(&inner, &node)).await
        } else {
            Ok(())
        };
        let changes_host = context.node().is_none() && on.body.iter().any(Step::acts);
        if changes_host && !is_left_out && included.is_ok() {
            included = self.left_hosts().begin_block(&inner, on, &node).await;
        }
        if !self.plan.inventory.installation.services.is_empty() || !on.checked_groups(self.plan).is_empty() {
            inner.turn.activates = on.activates(self.plan);
        }
        let watch = self.watch();
        let is_changed = changes_host && !is_left_out && included.is_ok();
        watch.begin_block(&mut inner, on, is_changed).await;
        let (mut outcome, has_acted) = match (included, HostChange::of(self, &inner)) {
            (Ok(()), Some(change)) => change.carry_out(on, context.node() == Some(&node)).await,
            (included, _) => (included.map(|()| Value::text("")), false),
        };
        let has_failed = matches!(outcome, Err(Interrupt::RunFailure(_) | Interrupt::GivenUp(_)));
        if changes_host && !has_failed && is_outermost && !context.is_cleanup {
            self.missed().note_done(&node, has_acted);
            self.left_hosts().end_block(on, &node).await;
        }
        match &outcome {
            Ok(_) | Err(Interrupt::Skipped(_)) => watch.update(&node, |record| record.keep_block(&path)),
            Err(Interrupt::RunFailure(_)) if !on.is_tolerating() => {}
            Err(_) => watch.update(&node, |record| record.forget_block(&path)),
        }
        if is_left_out && outcome.is_err() {
            outcome = Err(Interrupt::GivenUp(LEFT_OUT.to_owned()));
        }
        match &outcome {
            Ok(_) => self.count_end(
                context,
                &node,
                Some(self.now().saturating_sub(began.max(self.io.clock.resumed_at()))),
            ),
            Err(Interrupt::Skipped(_)) => self.count_end(context, &node, None),
            Err(Interrupt::RunFailure(failure)) if self.recovery().is_cut_short(failure) => {}
            Err(Interrupt::RunFailure(_)) => self.recovery().give_up(&node),
            Err(Interrupt::GivenUp(_)) => self.go_on_without(&skipped, &node).await,
        }
        let (result, outcome) = match outcome {
            Ok(value) => (StepResult::Done, Ok(value)),
            Err(Interrupt::Skipped(why) | Interrupt::GivenUp(why)) => {
                (StepResult::Skipped(why), Ok(Value::unknown("skipped")))
            }
            Err(Interrupt::RunFailure(mut failure)) => {
                failure.node.get_or_insert_with(|| node.clone());
                (
                    StepResult::RunFailure((*failure).clone()),
                    Err(Interrupt::RunFailure(failure)),
                )
            }
        };
        self.opening_guards().end_opening(&path, outcome.is_ok());
        self.record(EventKind::NodeEnded {
            step: context.step,
            node,
            path,
            changed: (changes_host && self.counts_changes).then_some(has_acted),
            result: result.clone(),
        });
        if let (StepResult::Done, Ok(value), Some(open)) = (&result, &outcome, open) {
            self.close_step(open, &there, value);
        }
        (result, outcome)
    }
}
