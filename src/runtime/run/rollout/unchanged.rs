//! Finds the hosts on which a block of copies would change nothing. They need no reading, no check and no canary, so they
//! all go at once, before the others.
//!
//! A dry run of the block tells. Each host then looks at its files again in its turn, and refuses if one has changed.

use std::rc::Rc;

use futures_util::stream::{self, StreamExt};

use crate::check::conventions::Hook;
use crate::evaluate::ExecutionTarget;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{Event, EventKind};
use crate::plan::{OnStep, Plan, Step, StepKind};
use crate::run::execution_context::ExecutionContext;
use crate::run::executor::Executor;
use crate::run::{RunOptions, SessionState};
use crate::syntax::Mode;
use crate::transport::{Answers, DryTransport, Io};
use crate::value::Value;

pub(super) async fn find_unchanged(
    run: &Executor<'_>,
    context: &ExecutionContext,
    on: &OnStep,
    nodes: &NodeSet,
) -> NodeSet {
    let applies = context.node().is_none()
        && !context.is_cleanup
        && !context.is_hook
        && !run.is_dry_run()
        && !run.plan.inventory.is_simulated
        && !matches!(on.mode, Mode::Serially)
        && nodes.len() > 1
        && only_copies(run.plan, context, on)
        && nodes.iter().any(|node| run.watch().is_watched(node));
    if !applies {
        return NodeSet::default();
    }
    // A replay goes by its journal.
    if let Some(past) = run.resume.past().filter(|past| past.has_reached(&context.path)) {
        let changed: Vec<_> = past
            .changes()
            .map(|(path, _)| path)
            .filter(|path| path.is_in(&context.path))
            .collect();
        let was_unchanged = |node: &&NodeName| {
            let body = context.path.on(node.as_str());
            past.is_over(&body) && !changed.iter().any(|path| path.is_in(&body))
        };
        return nodes.iter().filter(was_unchanged).cloned().collect();
    }
    let in_service = nodes.difference(&run.gate().absent().counted());
    let first: NodeSet = in_service.first().into_iter().cloned().collect();
    // Mostly all hosts differ or none, so one that differs saves the look at the others.
    let unchanged = try_block(run, context, on, &first).await;
    if unchanged.is_empty() {
        return unchanged;
    }
    unchanged.union(&try_block(run, context, on, &in_service.difference(&first)).await)
}

/// Whether nothing in a block happens unless a file differs.
fn only_copies(plan: &Plan, context: &ExecutionContext, on: &OnStep) -> bool {
    let program = &plan.program;
    let is_copy =
        |step: &Step| matches!(&step.kind, StepKind::Verb { verb, .. } if program.changes_path(verb));
    let is_idle = |step: &Step| match &step.kind {
        StepKind::Verb { verb, .. } => verb.hook == Some(Hook::ChangingBlock),
        StepKind::If(condition, _, otherwise) => {
            otherwise.is_empty() && program.asks_changed(&context.frame.module, condition)
        }
        StepKind::Undo(_, otherwise) => otherwise.is_empty(),
        _ => false,
    };
    on.body.iter().any(is_copy) && on.body.iter().all(|step| is_copy(step) || is_idle(step))
}

/// Those of the hosts on which a dry run of the block holds nothing back.
async fn try_block(run: &Executor<'_>, context: &ExecutionContext, on: &OnStep, nodes: &NodeSet) -> NodeSet {
    let options = RunOptions {
        dry_run: true,
        step_cache: None,
        ..run.options.clone()
    };
    let io = Io {
        transport: &DryTransport::new(run.direct_io.transport),
        clock: run.direct_io.clock,
        person: &Answers::default(),
    };
    let session = SessionState::default();
    let mut events: Vec<Event> = Vec::new();
    let mut passed: NodeSet = {
        let trial = Executor::new(run.plan, io, (&options, run.environment), &session, &mut events);
        trial.facts.replace(run.facts.borrow().clone());
        let tries = stream::iter(nodes.iter().zip(1..)).map(async |(node, body)| {
            let mut there = context.catching();
            there.path = context.path.on(node.as_str());
            there.bodies = Rc::new(vec![0, body]);
            there.frame.place = ExecutionTarget::Node(node.clone());
            there.turn.changing_body = Some(there.path.clone());
            there.turn.is_unchanged = true;
            if let Some(name) = &on.each {
                there = there.with(name, Value::Node(node.clone()));
            }
            trial.scoped(there, &on.body).await.ok().map(|_| node.clone())
        });
        let tried: Vec<_> = tries.buffered(run.fan_out()).collect().await;
        tried.into_iter().flatten().collect()
    };
    for event in &events {
        if let EventKind::HeldBack { place, .. } = &event.what
            && let Some(node) = place.path.node()
        {
            passed.remove(&NodeName::from(node));
        }
    }
    passed
}
