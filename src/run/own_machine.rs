use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use crate::check::find_power_command;
use crate::evaluate::{Context, ExecutionTarget, Frame, Groups, Measured};
use crate::inventory::{ALL_NODES, NodeName, NodeSet};
use crate::messages;
use crate::plan::{Plan, Step, StepKind};
use crate::syntax::SimpleWord;
use crate::value::Value;

/// The name by which a person overrides that quorate spares the machine it runs on.
pub const OWN_MACHINE: &str = "own-machine";

/// Why a command is refused that would take down the machine on which quorate runs, and what to do about it.
pub fn describe_own_machine(command: &str, node: &NodeName) -> (String, String) {
    let why = messages::takes_down_own_machine(&command, node, &"quorate");
    let help = format!(
        "leave {node} out, or run it from another machine; if it is intended, pass --override {OWN_MACHINE}=\"why\": quorate ends with the machine, and `quorate resume` continues the run afterwards"
    );
    (why, help)
}

/// The nodes that a plan surely takes down, as far as that is known before anything is measured.
pub fn find_nodes_taken_down(plan: &Plan, limit: Option<&NodeSet>) -> NodeSet {
    let all = plan.inventory.group(ALL_NODES).cloned().unwrap_or_default();
    let found = Search::new(plan, &all, limit).whole();
    let nodes = found.into_iter().map(|shutdown| shutdown.nodes);
    nodes.fold(NodeSet::default(), |all, nodes| all.with_all(&nodes))
}

/// A step that surely takes nodes down: its command, and the nodes.
struct Shutdown<'p> {
    step: &'p Step,
    command: String,
    nodes: NodeSet,
}

impl Executor<'_> {
    /// Refuses a runbook that takes down the machine on which quorate runs, as far as that is known before it begins.
    pub(super) fn spare_own_machine(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        if self.options.own_nodes.is_empty() {
            return Ok(());
        }
        let search = Search::new(self.plan, &self.options.own_nodes, self.options.limit.as_ref());
        for shutdown in search.whole() {
            for node in &shutdown.nodes {
                let (why, help) = describe_own_machine(&shutdown.command, node);
                let mut there = context.at(shutdown.step);
                there.frame.place = ExecutionTarget::Node(node.clone());
                self.refuse(&there, OWN_MACHINE, why, Some(help))?;
            }
        }
        Ok(())
    }
}

/// Looks through a plan for what surely takes one of some nodes down, before anything is measured.
struct Search<'p> {
    plan: &'p Plan,
    wanted: NodeSet,
    groups: Groups,
    measured: Measured,
}

impl<'p> Search<'p> {
    fn new(plan: &'p Plan, wanted: &NodeSet, limit: Option<&NodeSet>) -> Search<'p> {
        Search {
            plan,
            wanted: limit.map_or_else(|| wanted.clone(), |limit| wanted.intersection(limit)),
            groups: Groups::default(),
            measured: Measured::default(),
        }
    }

    fn whole(&self) -> Vec<Shutdown<'p>> {
        let mut frame = Frame::fresh(&self.plan.program.module, ExecutionTarget::Nowhere);
        for (name, value) in &self.plan.arguments {
            frame = frame.with(name, value.clone());
        }
        let mut found = Vec::new();
        self.steps(&self.plan.steps, &frame, &NodeSet::default(), &mut found);
        found
    }

    /// `nodes` are those wanted that are in hand.
    fn steps(&self, steps: &'p [Step], frame: &Frame, nodes: &NodeSet, found: &mut Vec<Shutdown<'p>>) {
        for step in steps {
            let command = match &step.kind {
                // What comes after it is not reached.
                StepKind::Simple(SimpleWord::Skip | SimpleWord::Fail, _) => return,
                StepKind::Reboot(_) => Some("reboot".to_owned()),
                StepKind::Command(call) if call.acts => {
                    let evaluator = self.evaluator();
                    let known = nodes.first().map(|node| ExecutionTarget::Node(node.clone()));
                    let frame = Frame {
                        place: known.unwrap_or_default(),
                        ..frame.clone()
                    };
                    let command = evaluator.command(&frame, &call.command).ok();
                    command.and_then(|command| find_power_command(command.as_str()))
                }
                kind => {
                    self.bodies(kind, frame, nodes, found);
                    None
                }
            };
            if let Some(command) = command.filter(|_| !nodes.is_empty()) {
                found.push(Shutdown {
                    step,
                    command,
                    nodes: nodes.clone(),
                });
            }
        }
    }

    /// The bodies that are surely carried out; whether the others are is known when they are come to.
    fn bodies(&self, kind: &'p StepKind, frame: &Frame, nodes: &NodeSet, found: &mut Vec<Shutdown<'p>>) {
        match kind {
            StepKind::On(on) => {
                let Ok(whole) = self.evaluator().nodes(frame, &on.nodes) else {
                    return;
                };
                if on.any && whole.len() > 1 {
                    return;
                }
                let nodes = whole.intersection(&self.wanted);
                let frame = match (&on.each, nodes.first()) {
                    (Some(name), Some(node)) if nodes.len() == 1 => {
                        frame.with(name, Value::Node(node.clone()))
                    }
                    _ => frame.clone(),
                };
                self.steps(&on.body, &frame, &nodes, found);
            }
            StepKind::Verb { verb, body, .. } => {
                let frame = Frame::fresh(&verb.module, ExecutionTarget::Nowhere);
                self.steps(body, &frame, nodes, found);
            }
            StepKind::Losing(_, body)
            | StepKind::Within(_, body)
            | StepKind::Retry { body, .. }
            | StepKind::Outage { body, .. }
            | StepKind::Try(body, _)
            | StepKind::Let {
                source: Some(body), ..
            } => self.steps(body, frame, nodes, found),
            StepKind::Finally(body) => self.steps(body, frame, nodes, found),
            // Whether these are carried out, and for what, is known only then.
            StepKind::If(..) | StepKind::For(..) | StepKind::Wait { .. } | StepKind::Undo(..) => {}
            // They run on the operator's machine anyway, or have no body.
            StepKind::Locally(_)
            | StepKind::Command(_)
            | StepKind::Service(_)
            | StepKind::Reboot(_)
            | StepKind::Leave(..)
            | StepKind::Manual { .. }
            | StepKind::Confirm { .. }
            | StepKind::Simple(..)
            | StepKind::Let { source: None, .. }
            | StepKind::Require(..)
            | StepKind::Value(_) => {}
        }
    }

    fn evaluator(&self) -> Context<'_> {
        Context {
            program: &self.plan.program,
            inventory: &self.plan.inventory,
            groups: &self.groups,
            masks: &[],
            measured: &self.measured,
        }
    }
}
