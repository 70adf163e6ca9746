//! Which nodes of an `on` must wait for the others, and whether a limit allows the block at all.

use std::time::Duration;

use crate::diagnostic::Spanned;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{EventKind, RunFailureKind};
use crate::messages;
use crate::plan::{LIMIT_ORDER, LIMIT_SKIPS_STEP, OnStep, ServiceTarget, forecast};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::run::resume::resumed::Difference;
use crate::run::resume::state_comparison::{OUT_OF_ORDER, STATE_DIFFERS};
use crate::syntax::{Expression, NodeExpression, OnOption};
use crate::transport::StepPath;
use crate::value::{Type, Value};

/// How long a fact that orders nodes is asked again before the `on` fails.
const ORDER_LIMIT: Duration = Duration::from_secs(60);
/// The pause between two such askings.
const ORDER_EVERY: Duration = Duration::from_secs(5);

/// The name for `--override` when a finished node becomes the leader during an upgrade.
pub const LEADER_DONE: &str = "leader-done";

/// The `last` options of an `on`.
pub(super) struct NodeOrder<'p> {
    /// Each fact with its latest value. The one that is written last comes first here, and outranks the others.
    facts: Vec<(&'p Spanned<String>, NodeSet)>,
    /// Nodes that the limit leaves out although they must come before the last one.
    skipped: NodeSet,
    on: &'p OnStep,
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
            on,
        }
    }

    /// The facts by which `node` was not to wait for the others.
    pub fn facts_without(&self, node: &NodeName) -> Vec<Spanned<String>> {
        let facts = self.facts.iter().filter(|(_, holders)| !holders.contains(node));
        facts.map(|(fact, _)| Spanned::clone(fact)).collect()
    }
}

impl Executor<'_> {
    /// Refuses, before the first change, a limit that leaves no node for a necessary step.
    pub(in crate::run) fn check_limit(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        let limit = self.options.limit.as_ref();
        match limit.and_then(|_| self.cached("skipped step", || forecast(self.plan, limit).skipped)) {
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
        let message = messages::limit_skips_step(nodes);
        let help = format!("add {nodes} to --limit, or skip the step with --override limit-skips-step=WHY");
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
            let before = std::mem::replace(holders, self.read_last(context, fact).await?);
            let early = holders.intersection(done);
            if !early.is_empty() && !self.is_dry_run() {
                if self.plan.has_strict_order(&context.frame.module, fact, order.on) {
                    let message = format!(
                        "{early} now has the `{fact}` role, which should go last, but this host has \
                             already been processed",
                        fact = fact.node
                    );
                    let help = format!(
                        "move the `{fact}` role to a host that has not been processed yet ({left}), or \
                             continue with --override leader-done=WHY",
                        fact = fact.node
                    );
                    let refused = self.refuse(context, LEADER_DONE, message.clone(), None);
                    refused.map_err(|_| context.fail(RunFailureKind::Failed, message).with_help(help))?;
                } else if before != *holders {
                    let what = format!(
                        "{early} now has the `{fact}` role but has already been processed; the other hosts \
                         will follow in the usual order",
                        fact = fact.node
                    );
                    self.record(EventKind::Branch {
                        place: context.place(),
                        what,
                    });
                }
            }
            let (waiting, skipped) = (holders.intersection(left), order.skipped.difference(holders));
            if !waiting.is_empty() && !skipped.is_empty() {
                let message = format!(
                    "{waiting} has the `{fact}` role and must go last, but --limit excludes {skipped}, \
                     which must go before it",
                    fact = fact.node
                );
                self.refuse(
                    context,
                    LIMIT_ORDER,
                    message,
                    Some(format!(
                        "run the runbook on {skipped} first; if you already have, pass --override \
                        limit-order=WHY"
                    )),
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
    ) -> Result<NodeSet, Interrupt> {
        let written = Spanned::new(Expression::Name(fact.node.clone()), fact.span);
        let end = self.now() + ORDER_LIMIT;
        let needs_node = self
            .plan
            .program
            .must_name_node(&context.frame.module, &fact.node);
        let last = loop {
            // A resume reads it again, unless a change has followed.
            let watching = self.watching(&context.deciding(), &written);
            let mut read = self.value_as(&watching, &written, &Type::Nodes).await;
            if watching.is_assumed() {
                let name = Spanned::new(NodeExpression::Name(fact.node.clone()), fact.span);
                let nodes = read.map(|it| {
                    if let Value::Nodes(nodes) = it {
                        nodes
                    } else {
                        NodeSet::default()
                    }
                });
                read = self
                    .assumptions()
                    .nodes_or_assume(&watching, &name, nodes)
                    .map(Value::Nodes);
            }
            // During an election, a client prints no name.
            if needs_node && matches!(&read, Ok(Value::Nodes(nodes)) if nodes.is_empty()) {
                read = Err(context.fail(RunFailureKind::Failed, messages::empty_as_node(&fact.node)));
            }
            match read {
                Ok(Value::Nodes(nodes)) => break nodes,
                Err(_) | Ok(_) if self.is_dry_run() && self.has_held_back() => break NodeSet::default(),
                Err(Interrupt::RunFailure(mut failure)) if self.now() >= end => {
                    failure.message = format!(
                        "cannot put the nodes in order (`{fact} last`), because {why}",
                        fact = fact.node,
                        why = failure.message
                    );
                    return Err(Interrupt::RunFailure(failure));
                }
                Err(_) => {
                    let pause = self.pause(context, ORDER_EVERY);
                    self.wait_unless_interrupted(context, &fact.node, pause).await?;
                }
                Ok(other) => {
                    let message = format!("`{}` is {other}, not a node", fact.node);
                    return Err(context.fail(RunFailureKind::Failed, message));
                }
            }
        };
        Ok(last)
    }

    /// A host that the journal has chosen may have become the leader during the interruption.
    pub(in crate::run) async fn compare_order(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        services: &[ServiceTarget],
    ) -> Result<(), Interrupt> {
        let Some((replay, facts)) = self.resume.replay().zip(context.turn.stale_order.as_ref()) else {
            return Ok(());
        };
        let is_history = match replay.is_live() {
            true => replay.has_changes_left(&context.path),
            false => replay.has_changes_left(&StepPath::default()),
        };
        if is_history
            || context
                .path
                .bodies()
                .last()
                .is_some_and(|body| body.node() != Some(node.as_str()))
        {
            return Ok(());
        }
        replay.go_live(&context.path).await;
        let mut there = context.comparing(node, context.as_root);
        there.frame.module = self.plan.program.module.as_str().into();
        for fact in facts.take() {
            // A cluster whose member is down may have no leader, and that member is none.
            let written = Spanned::new(Expression::Name(fact.node.clone()), fact.span);
            if !matches!(self.value_as(&there, &written, &Type::Nodes).await, Ok(Value::Nodes(it)) if it.contains(node))
            {
                continue;
            }
            let difference = Difference {
                found: format!(
                    "{node} now has the `{}` role and should go last, but this run has already started work on it",
                    fact.node
                ),
                finding: STATE_DIFFERS,
                name: OUT_OF_ORDER,
                question: &format!(
                    "Take {} down on this host before the other hosts?",
                    services[0].name()
                ),
                effect: "to finish this host first, or move its role to another host before you resume",
            };
            self.reconciler()
                .pause_at_difference(self.reconciler().ask_about(&there, difference).await.map(drop))?;
        }
        Ok(())
    }
}
