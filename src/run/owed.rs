//! What an `undo` or `finally` would send, as far as that can be told before it runs and without asking a node.

use super::execution_context::ExecutionContext;
use super::executor::Executor;
use crate::evaluate::{Context, ExecutionTarget, Frame, Measured, Stop};
use crate::inventory::{NodeName, NodeSet};
use crate::journal::OwedCommand;
use crate::plan::ServiceTarget;
use crate::plan::{Step, StepKind, describe_step};
use crate::syntax::{Arguments, OnOption, ServiceAction, Written};
use crate::value::{Truth, Value, as_root_text};

/// Commands as they are found.
#[derive(Default)]
struct Found {
    commands: Vec<OwedCommand>,
    /// Nodes of which any one will do, where the walk stands in an `on any`.
    any_of: Option<NodeSet>,
}

/// What is the same on several nodes; a command without nodes is each node's own.
struct Alike {
    nodes: NodeSet,
    commands: Vec<(Option<NodeSet>, bool, String)>,
}

impl Found {
    fn add(&mut self, place: &ExecutionTarget, command: String) {
        let nodes = match (place, &self.any_of) {
            (ExecutionTarget::Node(_), Some(nodes)) => nodes.clone(),
            (ExecutionTarget::Node(node), None) => std::iter::once(node.clone()).collect(),
            (ExecutionTarget::Local | ExecutionTarget::Nowhere, _) => NodeSet::default(),
        };
        let is_any = self.any_of.is_some() && !nodes.is_empty();
        self.commands.push(OwedCommand {
            nodes,
            is_any,
            command,
        });
    }

    /// Takes in what was found of one node after another.
    fn add_alike(&mut self, all: Vec<Alike>) {
        for Alike { nodes, commands } in all {
            let commands = commands
                .into_iter()
                .map(|(elsewhere, is_any, command)| OwedCommand {
                    nodes: elsewhere.unwrap_or_else(|| nodes.clone()),
                    is_any,
                    command,
                });
            self.commands.extend(commands);
        }
    }
}

/// Joins what was found of a node to that of the node before it, where it is the same.
fn join_alike(all: &mut Vec<Alike>, node: &NodeName, found: Found) {
    let commands = found.commands.into_iter().map(|command| {
        let is_own = command.nodes.len() == 1 && command.nodes.contains(node);
        (
            (!is_own).then_some(command.nodes),
            command.is_any,
            command.command,
        )
    });
    let commands: Vec<_> = commands.collect();
    match all.last_mut() {
        Some(last) if last.commands == commands => last.nodes.insert(node.clone()),
        _ => all.push(Alike {
            nodes: std::iter::once(node.clone()).collect(),
            commands,
        }),
    }
}

impl Executor<'_> {
    /// The commands of steps that are not carried out yet, in order.
    pub(super) fn commands_of(&self, context: &ExecutionContext, steps: &[Step]) -> Vec<OwedCommand> {
        let first = steps.first().map(|step| step.id);
        self.cached((first, steps.len(), &context.frame, context.as_root), || {
            let mut found = Found::default();
            self.collect(context.clone(), steps, &mut found);
            found.commands
        })
    }

    /// The commands that a service's action takes on a node.
    pub(super) fn service_commands(
        &self,
        target: &ServiceTarget,
        node: &NodeName,
        action: ServiceAction,
    ) -> Vec<OwedCommand> {
        self.cached((target, node, action.word()), || {
            let mut context = ExecutionContext::default();
            context.frame.place = ExecutionTarget::Node(node.clone());
            let mut found = Found::default();
            self.add_service(&context, target, action, &mut found);
            found.commands
        })
    }

    /// Evaluates something without asking any node; `None` if that is not possible.
    pub(super) fn told<T>(
        &self,
        context: &ExecutionContext,
        evaluate: impl Fn(&Context<'_>, &Frame) -> Result<T, Stop>,
    ) -> Option<T> {
        let groups = self.state.borrow().groups.clone();
        let measured = Measured::with(&self.memo);
        let evaluator = Context {
            program: &self.plan.program,
            inventory: &self.plan.inventory,
            groups: &groups,
            masks: &[],
            measured: &measured,
        };
        evaluate(&evaluator, &context.frame).ok()
    }

    fn collect(&self, mut context: ExecutionContext, steps: &[Step], found: &mut Found) {
        for step in steps {
            match &step.kind {
                StepKind::Command(call) if call.acts => {
                    let command = self.told(&context, |evaluator, frame| {
                        evaluator.command(frame, &call.command)
                    });
                    let mut text = match command {
                        Some(command) if context.as_root || command.needs_root() => {
                            as_root_text(&command.to_string())
                        }
                        Some(command) => command.to_string(),
                        None => describe_step(&step.kind),
                    };
                    if call.named.iter().any(|(name, _)| name.node.starts_with("input")) {
                        text.push_str("  # reads what the runbook gives it as its input");
                    }
                    found.add(&context.frame.place, text);
                }
                StepKind::Service(call) if call.action.node != ServiceAction::Status => {
                    let action = call.action.node;
                    match self.told_services(&context, action, &call.arguments) {
                        Some(services) => services
                            .iter()
                            .for_each(|target| self.add_service(&context, target, action, found)),
                        None => found.add(&context.frame.place, describe_step(&step.kind)),
                    }
                }
                StepKind::Reboot(_) => found.add(&context.frame.place, "reboot".to_owned()),
                StepKind::Manual { .. } => found.add(&context.frame.place, describe_step(&step.kind)),
                StepKind::Let { name, value, .. } => {
                    let value = self.told(&context, |evaluator, frame| evaluator.evaluate(frame, value));
                    context = context.with(
                        name,
                        value.unwrap_or_else(|| Value::unknown("it is not measured yet")),
                    );
                }
                kind => self.collect_inside(&context.at(step), kind, found),
            }
        }
    }

    fn collect_inside(&self, context: &ExecutionContext, kind: &StepKind, found: &mut Found) {
        match kind {
            StepKind::On(on) => {
                let Some(nodes) = self.told(context, |evaluator, frame| evaluator.nodes(frame, &on.nodes))
                else {
                    // The nodes are not known yet, so the steps are described in words.
                    let acts = on.body.iter().filter(|step| step.acts());
                    let words: Vec<String> = acts.map(|step| describe_step(&step.kind)).collect();
                    return found.add(
                        &ExecutionTarget::Nowhere,
                        format!("{}: {}", describe_step(kind), words.join("; ")),
                    );
                };
                let nodes = self.limit.select(context.step, &nodes).unwrap_or(nodes);
                let mut all = Vec::new();
                for node in self
                    .limit
                    .by_preference(&nodes)
                    .take(if on.any { 1 } else { usize::MAX })
                {
                    let mut inner = context.clone();
                    inner.frame.place = ExecutionTarget::Node(node.clone());
                    if let Some(name) = &on.each {
                        inner = inner.with(name, Value::Node(node.clone()));
                    }
                    inner.as_root |= on
                        .options
                        .iter()
                        .any(|option| matches!(option.node, OnOption::AsRoot));
                    let mut own = Found {
                        any_of: on.any.then(|| nodes.clone()),
                        ..Found::default()
                    };
                    self.collect(inner, &on.body, &mut own);
                    join_alike(&mut all, node, own);
                }
                found.add_alike(all);
            }
            StepKind::Locally(body) => {
                let mut inner = context.clone();
                inner.frame.place = ExecutionTarget::Local;
                self.collect(inner, body, found);
            }
            StepKind::If(condition, body, otherwise) => {
                self.collect_choice(context, condition, body, otherwise, found)
            }
            StepKind::For(name, list, body) => {
                let items = self.told(context, |evaluator, frame| {
                    evaluator.items(evaluator.evaluate(frame, list)?, list.span)
                });
                let unknown = || vec![Value::unknown("it is not measured yet")];
                for item in items.unwrap_or_else(unknown) {
                    self.collect(context.with(&name.node, item), body, found);
                }
            }
            StepKind::Verb {
                verb,
                arguments,
                body,
                ..
            } => {
                let bound = self.told(context, |evaluator, frame| {
                    evaluator.bind(frame, &verb.parameters, arguments, verb.span)
                });
                let mut inner = context.fresh(&verb.module);
                for (name, value) in bound.into_iter().flatten() {
                    inner = inner.with(&name, value);
                }
                self.collect(inner, body, found);
            }
            // An `undo` or `else` inside the block runs only after a failure; all other bodies are expected
            // to run.
            StepKind::Undo(..) => {}
            StepKind::Try(body, _) => self.collect(context.clone(), body, found),
            _ => {
                for body in kind.bodies() {
                    self.collect(context.clone(), body, found);
                }
            }
        }
    }

    fn collect_choice(
        &self,
        context: &ExecutionContext,
        condition: &Written,
        body: &[Step],
        otherwise: &[Step],
        found: &mut Found,
    ) {
        match self.told(context, |evaluator, frame| evaluator.truth(frame, condition)) {
            Some(Truth::Yes) => self.collect(context.clone(), body, found),
            Some(Truth::No) => self.collect(context.clone(), otherwise, found),
            Some(Truth::Unknown(_)) | None => {
                let what = crate::evaluate::describe(&condition.node);
                for (word, steps) in [("if", body), ("unless", otherwise)] {
                    let mut inner = Found {
                        any_of: found.any_of.clone(),
                        ..Found::default()
                    };
                    self.collect(context.clone(), steps, &mut inner);
                    found
                        .commands
                        .extend(inner.commands.into_iter().map(|command| OwedCommand {
                            command: format!("{}  # {word} {what}", command.command),
                            ..command
                        }));
                }
            }
        }
    }

    fn add_service(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        action: ServiceAction,
        found: &mut Found,
    ) {
        let is_there = context
            .node()
            .is_some_and(|node| self.group_of(&target.service).contains(node));
        if !is_there {
            return;
        }
        for one in target.one_by_one() {
            let mut inner = context.clone();
            inner.frame = one.frame(&context.frame.place, action.word());
            let command = self.told(&inner, |evaluator, frame| {
                evaluator.command_line(
                    frame,
                    self.plan.program.service_command(&one.service, action.word()),
                )
            });
            let text = match command {
                Some(command) if context.as_root || command.needs_root() => {
                    as_root_text(&command.to_string())
                }
                Some(command) => command.to_string(),
                None => format!("{} {}", action.word(), one.name()),
            };
            found.add(&context.frame.place, text);
        }
    }

    /// The services of a statement, where their names are known.
    fn told_services(
        &self,
        context: &ExecutionContext,
        action: ServiceAction,
        arguments: &Arguments,
    ) -> Option<Vec<ServiceTarget>> {
        let words = arguments.positional.iter();
        let values = words.map(|word| self.told(context, |evaluator, frame| evaluator.evaluate(frame, word)));
        let values: Vec<Value> = values.collect::<Option<_>>()?;
        ServiceTarget::read(&self.plan.program, &context.frame.module, action, values)
    }
}
