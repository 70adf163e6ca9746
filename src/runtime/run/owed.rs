//! The commands that a run owes: those of an `undo` or `finally`, and the start of a stopped service.

use super::change::HostChange;
use super::execution_context::ExecutionContext;
use super::executor::Executor;
use crate::evaluate::{ExecutionTarget, describe};
use crate::inventory::{NodeName, NodeSet};
use crate::journal::OwedCommand;
use crate::plan::resolve::{Command, Part, Resolved, Resolver, Role, Scope};
use crate::plan::{OnStep, ServiceTarget, Step, StepKind, describe_step};
use crate::syntax::ServiceAction;
use crate::value::as_root_text;

impl Executor<'_> {
    pub(super) fn resolver(&self) -> Resolver<'_> {
        Resolver::new(self.plan, &self.limit, self.memo.clone())
    }

    pub(super) fn scope(&self, context: &ExecutionContext) -> Scope {
        let losing = context.losing.iter().cloned();
        Scope {
            frame: context.frame.clone(),
            as_root: context.as_root,
            groups: self.state.borrow().groups.clone(),
            losing: losing.map(|(service, node)| (service, Some(node))).collect(),
            ..Scope::default()
        }
    }

    /// What a person would type in place of a cleanup. Those of `copy` send a program that is not for people.
    pub(super) fn owed_commands(&self, context: &ExecutionContext, steps: &[Step]) -> Vec<OwedCommand> {
        if !steps.iter().any(Step::is_path_step) {
            return self.commands_of(context, steps);
        }
        let change = HostChange::of(self, context);
        let command = match change.and_then(|change| change.restore_by_hand()) {
            Some(command) if context.as_root => as_root_text(&command),
            Some(command) => command,
            // The step's answer was lost with its connection.
            None => "# only a resume knows where the backup is".to_owned(),
        };
        vec![owed(context.node(), command)]
    }

    /// The commands of steps that have not run yet, in order.
    pub(super) fn commands_of(&self, context: &ExecutionContext, steps: &[Step]) -> Vec<OwedCommand> {
        let first = steps.first().map(|step| step.id);
        self.cached(
            (
                first,
                steps.len(),
                &context.frame,
                context.as_root,
                &context.losing,
            ),
            || list_steps(&self.resolver().resolve(self.scope(context), steps)),
        )
    }

    pub(super) fn start_commands(
        &self,
        target: &ServiceTarget,
        node: &NodeName,
        as_root: bool,
    ) -> Vec<OwedCommand> {
        self.cached((target, node, as_root), || {
            let mut scope = self.scope(&ExecutionContext::default());
            (scope.frame.place, scope.as_root) = (ExecutionTarget::Node(node.clone()), as_root);
            let commands = self
                .resolver()
                .service_commands(&scope, target, ServiceAction::Start);
            commands
                .iter()
                .map(|it| owed(Some(node), command_text(it)))
                .collect()
        })
    }
}

fn owed(node: Option<&NodeName>, command: String) -> OwedCommand {
    OwedCommand {
        nodes: node.into_iter().cloned().collect(),
        is_any: false,
        command,
    }
}

fn command_text(command: &Command) -> String {
    match command.as_root {
        true => command.line.with_sudo(&command.line.to_string()),
        false => command.line.to_string(),
    }
}

fn list_steps(steps: &[Resolved<'_>]) -> Vec<OwedCommand> {
    let lists = steps.iter().map(|step| match &step.step.kind {
        StepKind::On(on) => list_nodes(step, on),
        kind @ StepKind::Manual { .. } => vec![owed(step.scope.node(), describe_step(kind))],
        _ => step.parts.iter().flat_map(|part| list_part(step, part)).collect(),
    });
    lists.flatten().collect()
}

fn list_part(step: &Resolved<'_>, part: &Part<'_>) -> Vec<OwedCommand> {
    let text = match (part, &step.step.kind) {
        (Part::Command(Command { acts: false, .. }) | Part::Body(Role::AfterFailure, ..), _)
        | (Part::MeasuredServices, StepKind::Losing(..)) => return Vec::new(),
        // Somebody may paste these lines, so one with a gap must not look like a command.
        (
            Part::Command(Command {
                is_complete: false, ..
            })
            | Part::MeasuredServices,
            kind,
        ) => describe_step(kind),
        (Part::Command(command), StepKind::Command(call))
            if call.named.iter().any(|(name, _)| name.node.starts_with("input")) =>
        {
            command_text(command) + "  # the runbook supplies the input"
        }
        (Part::Command(command), _) => command_text(command),
        (Part::Body(Role::Branch(holds), _, body), StepKind::If(condition, ..)) => {
            let (word, mut commands) = (if *holds { "if" } else { "unless" }, list_steps(body));
            for one in &mut commands {
                one.command += &format!("  # {word} {}", describe(&condition.node));
            }
            return commands;
        }
        (Part::Body(_, _, body), _) => return list_steps(body),
        _ => return Vec::new(),
    };
    vec![owed(step.scope.node(), text)]
}

/// The commands of an `on`. Neighbours that each run the same commands by themselves share their lines.
fn list_nodes(step: &Resolved<'_>, on: &OnStep) -> Vec<OwedCommand> {
    let [Part::Nodes(nodes), bodies @ ..] = &step.parts[..] else {
        let words: Vec<String> = on
            .body
            .iter()
            .filter(|it| it.acts())
            .map(|it| describe_step(&it.kind))
            .collect();
        let text = format!("{}: {}", describe_step(&step.step.kind), words.join("; "));
        return words.first().map(|_| owed(None, text)).into_iter().collect();
    };
    let (mut all, mut shared) = (Vec::<OwedCommand>::new(), 0);
    for part in bodies {
        let Part::Body(_, scope, body) = part else {
            continue;
        };
        let (own, mut commands): (NodeSet, _) =
            (scope.node().into_iter().cloned().collect(), list_steps(body));
        let is_alone = commands.iter().all(|it| it.nodes == own && !it.is_any);
        if is_alone
            && all[shared..]
                .iter()
                .map(|it| &it.command)
                .eq(commands.iter().map(|it| &it.command))
        {
            for (one, node) in all[shared..].iter_mut().zip(scope.node().into_iter().cycle()) {
                one.nodes.insert(node.clone());
            }
            continue;
        }
        for one in commands.iter_mut().filter(|it| on.any && it.nodes == own) {
            (one.nodes, one.is_any) = (nodes.clone(), true);
        }
        shared = all.len() + if is_alone { 0 } else { commands.len() };
        all.extend(commands);
    }
    all
}
