//! Which nodes of an `on` must wait for the others, and whether a limit allows the block at all.

use std::time::Duration;

use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use crate::diagnostic::Spanned;
use crate::inventory::NodeSet;
use crate::journal::RunFailureKind;
use crate::messages;
use crate::plan::{LIMIT_ORDER, LIMIT_SKIPS_STEP, OnStep, forecast};
use crate::syntax::{Expression, OnOption};
use crate::value::{Type, Value};

/// How long a fact that orders nodes is asked again before the `on` fails.
const ORDER_LIMIT: Duration = Duration::from_secs(60);
/// The pause between two such askings.
const ORDER_EVERY: Duration = Duration::from_secs(5);

/// The `last` options of an `on`.
pub(super) struct NodeOrder<'p> {
    /// Each fact with its latest value. The one that is written last comes first here, and outranks the others.
    facts: Vec<(&'p Spanned<String>, NodeSet)>,
    /// Nodes that the limit leaves out although they must come before the last one.
    skipped: NodeSet,
}

impl<'p> NodeOrder<'p> {
    pub fn new(on: &'p OnStep, skipped: NodeSet) -> NodeOrder<'p> {
        let facts = on.options.iter().rev().filter_map(|option| match &option.node {
            OnOption::Last(fact) => Some((fact, NodeSet::default())),
            _ => None,
        });
        NodeOrder {
            facts: facts.collect(),
            skipped,
        }
    }
}

impl Executor<'_> {
    /// Refuses, before the first change, a limit that leaves no node for a necessary step.
    pub(super) fn check_limit(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        let limit = self.options.limit.as_ref();
        match limit.and_then(|_| forecast(self.plan, limit).skipped) {
            Some((span, nodes)) => self.refuse_skipped_step(
                &ExecutionContext {
                    span,
                    ..context.clone()
                },
                &nodes,
            ),
            None => Ok(()),
        }
    }

    pub(super) fn refuse_skipped_step(
        &self,
        context: &ExecutionContext,
        nodes: &NodeSet,
    ) -> Result<(), Interrupt> {
        let (message, help) = (messages::limit_skips_step(nodes), messages::widen_limit(nodes));
        self.refuse(context, LIMIT_SKIPS_STEP, message, Some(help))
    }

    /// Those of the nodes in `left` that must not be next.
    pub(super) async fn deferred_nodes(
        &self,
        context: &ExecutionContext,
        order: &mut NodeOrder<'_>,
        left: &NodeSet,
        done: &NodeSet,
    ) -> Result<NodeSet, Interrupt> {
        let mut deferred = NodeSet::default();
        for (rank, (fact, holders)) in order.facts.iter_mut().enumerate() {
            // Only one leader can be the very last. The others have had their turn, so their roles may move.
            if rank > 0 && holders.iter().any(|node| done.contains(node)) {
                continue;
            }
            *holders = self.read_last(context, fact, left, done).await?;
            let (waiting, skipped) = (holders.intersection(left), order.skipped.difference(holders));
            if !waiting.is_empty() && !skipped.is_empty() {
                let message = messages::limit_breaks_order(&waiting, &fact.node, &skipped);
                self.refuse(
                    context,
                    LIMIT_ORDER,
                    message,
                    Some(messages::finish_others_first(&skipped)),
                )?;
            }
            let more = deferred.union(&waiting);
            if more.len() < left.len() {
                deferred = more;
            }
        }
        Ok(deferred)
    }

    /// Reads the fact that says who is last, again before each node: mastership moves.
    async fn read_last(
        &self,
        context: &ExecutionContext,
        fact: &Spanned<String>,
        left: &NodeSet,
        done: &NodeSet,
    ) -> Result<NodeSet, Interrupt> {
        let written = Spanned::new(Expression::Name(fact.node.clone()), fact.span);
        let end = self.now() + ORDER_LIMIT;
        let last = loop {
            let read = self
                .value_as(&context.keeping_replies(), &written, &Type::Nodes)
                .await;
            match read {
                Ok(Value::Nodes(nodes)) => break nodes,
                Err(_) | Ok(_) if self.options.dry_run && self.has_held_back() => break NodeSet::default(),
                Err(Interrupt::RunFailure(mut failure)) if self.now() >= end => {
                    failure.message = messages::unknown_order(&fact.node, &failure.message);
                    return Err(Interrupt::RunFailure(failure));
                }
                Err(_) => {
                    let pause = self.io.clock.sleep(ORDER_EVERY);
                    self.wait_unless_interrupted(context, &fact.node, pause).await?;
                }
                Ok(other) => {
                    let message = format!("`{}` is {other}, not a node", fact.node);
                    return Err(context.fail(RunFailureKind::Failed, message));
                }
            }
        };
        let early = last.intersection(done);
        if !early.is_empty() && !left.is_empty() && !self.options.dry_run {
            let message = messages::done_too_early(&early, &fact.node);
            let help = messages::change_last(&left, &fact.node);
            return Err(context.fail(RunFailureKind::Failed, message).with_help(help));
        }
        Ok(last)
    }
}
