//! What a simulated run assumes where only a real host could answer. The result lists each assumption.

use std::sync::Arc;
use std::time::Duration;

use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use crate::check::VerbDefinition;
use crate::diagnostic::Spanned;
use crate::evaluate::{Context, Measured, describe, describe_nodes};
use crate::inventory::{NodeName, NodeSet};
use crate::journal::RunFailureKind;
use crate::plan::{Step, StepKind, describe_step};
use crate::syntax::{Arguments, ArithmeticOperator, NodeExpression, Tree, Variable, Written, find_all};
use crate::value::{Column, Row, Table, Type, Value, Version};

pub(super) struct Assumptions<'a, 'w>(&'a Executor<'w>);

impl<'w> Executor<'w> {
    pub(super) fn assumptions(&self) -> Assumptions<'_, 'w> {
        Assumptions(self)
    }
}

impl Assumptions<'_, '_> {
    /// The smallest group of a host, which probably has the others of its system.
    fn peers_of(&self, host: Option<&NodeName>) -> Option<&NodeSet> {
        let groups = self.0.plan.inventory.groups().map(|(_, group)| group);
        let own = groups.filter(|group| host.is_none_or(|it| group.contains(it)));
        own.min_by_key(|it| (it.len() < 2, it.len()))
    }

    /// The host that stands for a leader, or any other that a measurement was to name. All its peers name the same one.
    fn assumed_host(&self, watching: &ExecutionContext) -> Option<NodeName> {
        let asked = watching
            .replies
            .as_ref()
            .and_then(|it| it.assumed_on.borrow().clone());
        self.peers_of(asked.as_ref())
            .and_then(NodeSet::first)
            .cloned()
            .or(asked)
    }

    /// If every host took an assumed `skip`, nothing after it would be tried. One host keeps within every budget.
    pub(super) fn goes_on_despite_skip(&self, context: &ExecutionContext, condition: &Written) -> bool {
        let compares_host = find_all::<Variable>(condition)
            .iter()
            .any(|it| it.name.node == "node");
        let is_last = |host: &NodeName| {
            self.peers_of(Some(host))
                .is_none_or(|it| it.iter().last() == Some(host))
        };
        !compares_host && (context.turn.is_only_host || context.node().is_none_or(is_last))
    }

    /// Replaces a value that assumed output has left empty or unreadable by an example of its type.
    pub(super) fn value_or_assume(
        &self,
        watching: &ExecutionContext,
        written: &Written,
        found: Result<Value, Interrupt>,
    ) -> Result<Value, Interrupt> {
        if !watching.is_assumed() || !(has_failed(&found) || found.as_ref().is_ok_and(is_nothing)) {
            return found;
        }
        let kind = self.0.plan.program.value_types.get(&written.span);
        let (Some(kind), Some(host)) = (kind, self.assumed_host(watching)) else {
            return found;
        };
        let value = example(kind, &host);
        if found.is_err() || matches!(value, Value::Node(_) | Value::Nodes(_) | Value::Table(_)) {
            self.note_assumption(&describe(&written.node), &value);
        }
        Ok(value)
    }

    /// The same for the arguments of a verb.
    pub(super) fn arguments_or_assume(
        &self,
        watching: &ExecutionContext,
        (verb, arguments): (&VerbDefinition, &Arguments),
        bound: Result<Vec<(String, Value)>, Interrupt>,
    ) -> Result<Vec<(String, Value)>, Interrupt> {
        let is_missing = has_failed(&bound) || bound.iter().flatten().any(|it| it.1.is_unknown());
        let Some(host) = (is_missing && watching.is_assumed())
            .then(|| self.assumed_host(watching))
            .flatten()
        else {
            return bound;
        };
        let values = verb.parameters.iter().enumerate().map(|(at, parameter)| {
            let written = arguments
                .of_parameter(&parameter.name, at)
                .or(parameter.default.as_ref());
            let known =
                self.without_probes(|it| it.evaluate_as(&watching.frame, written?, &parameter.kind).ok());
            let value = known.filter(|it| !it.is_unknown()).unwrap_or_else(|| {
                let value = example(&parameter.kind, &host);
                self.note_assumption(&format!("{} of {}", parameter.name, verb.name), &value);
                value
            });
            (parameter.name.clone(), value)
        });
        Ok(values.collect())
    }

    fn without_probes<T>(&self, evaluate: impl FnOnce(&Context<'_>) -> T) -> T {
        let groups = self.0.state.borrow().groups.clone();
        evaluate(&Context {
            program: &self.0.plan.program,
            inventory: &self.0.plan.inventory,
            groups: &groups,
            masks: &[],
            measured: &Measured::default(),
        })
    }

    fn note_assumption(&self, what: &str, value: &Value) {
        let example = match value {
            Value::Table(_) | Value::Row(_) => "one row".to_owned(),
            other => other.to_string(),
        };
        self.0.note_not_judged(format!("{what}, taken to be {example}"));
    }

    /// The same for the nodes of an `on`, or those that go last.
    pub(super) fn nodes_or_assume(
        &self,
        watching: &ExecutionContext,
        written: &Spanned<NodeExpression>,
        found: Result<NodeSet, Interrupt>,
    ) -> Result<NodeSet, Interrupt> {
        let is_missing = has_failed(&found) || found.as_ref().is_ok_and(NodeSet::is_empty);
        if !is_missing || !watching.is_assumed() {
            return found;
        }
        let Some(host) = self.assumed_host(watching) else {
            return found;
        };
        let nodes = self.assume_nodes(watching, written, &host);
        self.note_assumption(&describe_nodes(&written.node), &Value::Nodes(nodes.clone()));
        Ok(nodes)
    }

    fn assume_nodes(
        &self,
        context: &ExecutionContext,
        written: &Spanned<NodeExpression>,
        host: &NodeName,
    ) -> NodeSet {
        let known = self.without_probes(|it| it.nodes(&context.frame, written).ok());
        if let Some(nodes) = known.filter(|it| !it.is_empty() || !context.uses_assumed(written)) {
            return nodes;
        }
        match &written.node {
            NodeExpression::Combined {
                left,
                operator,
                right,
            } => {
                let [left, right] = [left, right].map(|it| self.assume_nodes(context, it, host));
                match operator {
                    ArithmeticOperator::Subtract => left.difference(&right),
                    ArithmeticOperator::Intersect => left.intersection(&right),
                    _ => left.union(&right),
                }
            }
            // One host keeps within every budget.
            NodeExpression::Where { nodes, .. } => self
                .assume_nodes(context, nodes, host)
                .first()
                .cloned()
                .into_iter()
                .collect(),
            _ => NodeSet::from_iter([host.clone()]),
        }
    }

    /// Whether a step has failed only because an assumed value lacks what a real one has, such as a field of its JSON.
    /// It then counts as done.
    pub(super) fn is_excused(&self, context: &ExecutionContext, step: &Step) -> bool {
        if self.0.unevaluated.take().as_ref() != Some(&context.path) {
            return false;
        }
        let written: &dyn Tree = match &step.kind {
            StepKind::Command(call) => call,
            StepKind::Service(call) => &call.arguments,
            StepKind::Simple(_, text) | StepKind::Manual { text, .. } | StepKind::Confirm { text, .. } => {
                text
            }
            _ => return false,
        };
        let is_excused = context.uses_assumed(written);
        if is_excused {
            self.0.note_not_judged(describe_step(&step.kind));
        }
        is_excused
    }
}

fn has_failed<T>(found: &Result<T, Interrupt>) -> bool {
    matches!(found, Err(Interrupt::RunFailure(it)) if it.kind == RunFailureKind::Failed)
}

fn is_nothing(value: &Value) -> bool {
    value.unsure().is_some()
        || match value {
            Value::Text(text) | Value::Path(text) => text.is_empty(),
            Value::List(items) => items.iter().all(is_nothing),
            Value::Nodes(nodes) => nodes.is_empty(),
            Value::Table(table) => table.rows.is_empty(),
            _ => false,
        }
}

fn example(kind: &Type, host: &NodeName) -> Value {
    let row = |columns: &[Column]| Row {
        columns: Arc::new(columns.to_vec()),
        cells: columns.iter().map(|it| example(&it.kind, host)).collect(),
    };
    match kind {
        Type::Int | Type::Number => Value::Int(1),
        Type::Bool | Type::Truth => Value::Bool(false),
        Type::Duration => Value::Duration(Duration::from_secs(1)),
        Type::Size => Value::Size(1 << 30),
        Type::Percent => Value::Percent(100),
        Type::Ratio => Value::Ratio(1, 1),
        Type::Version => Value::Version(Version(vec![1, 0])),
        Type::Path => Value::Path("/assumed".into()),
        Type::Node => Value::Node(host.clone()),
        Type::Nodes => Value::Nodes(NodeSet::from_iter([host.clone()])),
        Type::Choice(words) if !words.is_empty() => Value::text(words[0].as_str()),
        Type::List(item) => Value::list(vec![example(item, host)]),
        Type::Row(columns) => Value::Row(Arc::new(row(columns))),
        Type::Table(columns) => Value::Table(Arc::new(Table {
            columns: Arc::new(columns.clone()),
            rows: vec![row(columns)],
            ..Table::default()
        })),
        _ => Value::text("assumed"),
    }
}
