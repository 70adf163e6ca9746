//! Before the first host of an `on`: whatever would stop the rollout halfway refuses it now.

use std::path::Path;

use futures_util::{StreamExt, stream};

use super::admit::certain_steps;
use crate::check::conventions::Hook;
use crate::diagnostic::Spanned;
use crate::evaluate::ExecutionTarget;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::RunFailureKind;
use crate::plan::resolve::Scope;
use crate::plan::{INSTALLATION, OnStep, ServiceTarget, Step, StepKind, steps_within};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::syntax::{Expression, ServiceAction, SimpleWord, Variable, find_all};
use crate::value::{Value, quote};

/// `all` are the hosts that the `on` names, and `nodes` those of them that the limit selects. `may_fail`: the `on`
/// continues after a host has failed.
pub(in crate::run) async fn survey(
    run: &Executor<'_>,
    context: &ExecutionContext,
    on: &OnStep,
    (all, nodes, may_fail): (&NodeSet, &NodeSet, bool),
) -> Result<(), Interrupt> {
    let is_outermost = context.node().is_none() && !context.is_cleanup && !context.is_hook;
    let has_begun =
        run.is_history(context) || run.resume.past().is_some_and(|it| it.has_reached(&context.path));
    if !is_outermost
        || has_begun
        || run.environment.absence_command.get().is_some()
        || !on.body.iter().any(Step::acts)
    {
        return Ok(());
    }
    let survey = Survey { run, context, on };
    let steps = survey.steps();
    survey.find_services(&steps, all)?;
    if may_fail || context.is_caught || context.outage.is_some() || nodes.len() < 2 {
        return Ok(());
    }
    // A host that is out and goes first must answer.
    let out = run
        .gate()
        .absent()
        .counted()
        .difference(&run.left_hosts().first_of(nodes));
    let mut due = nodes.difference(&out);
    due = due
        .iter()
        .filter(|node| !run.goes_on_without(node))
        .cloned()
        .collect();
    survey.find_inputs(&steps, &due)?;
    // The scheduler passes a silent host over, and reports it at the end.
    if !on.mode.follows_budgets() && steps.iter().any(|it| survey.needs_host(it)) {
        survey.reach(&due).await?;
    }
    Ok(())
}

struct Survey<'s, 'w> {
    run: &'s Executor<'w>,
    context: &'s ExecutionContext,
    on: &'s OnStep,
}

impl<'s> Survey<'s, '_> {
    /// The steps that every host takes.
    fn steps(&self) -> Vec<&'s Step> {
        let may_end = |step: &&Step| {
            let mut inner = steps_within(std::slice::from_ref(*step));
            !matches!(&step.kind, StepKind::Verb { verb, .. } if verb.hook == Some(Hook::ChangingBlock))
                && inner.any(|it| {
                    matches!(
                        it.kind,
                        StepKind::Simple(SimpleWord::Skip, _) | StepKind::Manual { .. }
                    )
                })
        };
        let steps = self.on.body.iter().take_while(|it| !may_end(it));
        steps.flat_map(certain_steps).collect()
    }

    /// An earlier step of the block may switch the host on, or wait for it.
    fn needs_host(&self, step: &Step) -> bool {
        let is_elsewhere = |it: &Step| {
            matches!(
                it.kind,
                StepKind::Locally(_) | StepKind::On(_) | StepKind::Wait { .. }
            )
        };
        let mut earlier = self
            .on
            .body
            .iter()
            .take_while(|it| it.span.start < step.span.start);
        let is_there = matches!(
            step.kind,
            StepKind::Command(_) | StepKind::Service(_) | StepKind::Reboot(_)
        );
        (is_there || step.is_path_verb()) && !earlier.any(is_elsewhere)
    }

    fn scope(&self, node: &NodeName) -> Scope {
        let mut scope = self.run.scope(self.context);
        scope.frame.place = ExecutionTarget::Node(node.clone());
        match &self.on.each {
            Some(name) => scope.with(name, Some(Value::Node(node.clone()))),
            None => scope,
        }
    }

    /// A misspelled group would skip every host.
    fn find_services(&self, steps: &[&Step], nodes: &NodeSet) -> Result<(), Interrupt> {
        let (run, mut missing) = (self.run, None);
        let scope = run.scope(self.context);
        for step in steps {
            let StepKind::Service(call) = &step.kind else {
                continue;
            };
            let values = call
                .arguments
                .positional
                .iter()
                .map(|it| run.resolver().value(&scope, it));
            let values = values.collect::<Option<Vec<_>>>();
            let read = |values| {
                ServiceTarget::read(
                    &run.plan.program,
                    &scope.frame.module,
                    ServiceAction::Start,
                    values,
                )
            };
            let Some(targets) = values.and_then(read) else {
                return Ok(());
            };
            for target in targets {
                if target.service.optional.is_some()
                    || !run.group_of(&target.service).intersection(nodes).is_empty()
                {
                    return Ok(());
                }
                missing.get_or_insert((self.context.at(step), target.service));
            }
        }
        let Some((there, service)) = missing else {
            return Ok(());
        };
        let message = format!(
            "{} runs on none of {nodes}, because none is in the group `{}`",
            service.name, service.group
        );
        let help = "correct the group in the inventory, or the hosts of this block".to_owned();
        run.refuse(&there, INSTALLATION, message, Some(help))
    }

    /// Looks for the variables and the local files of each host.
    fn find_inputs(&self, steps: &[&Step], nodes: &NodeSet) -> Result<(), Interrupt> {
        let resolver = self.run.resolver();
        let is_of_host = |it: &&Variable| {
            it.fields.len() == 1 && (it.name.node == "node" || self.on.each.as_ref() == Some(&it.name.node))
        };
        let makes_files = |step: &Step| match &step.kind {
            StepKind::Command(call) => call.has_local_file(),
            kind => matches!(kind, StepKind::Locally(_)),
        };
        let others = self.on.body.iter().filter(|step| !step.is_path_verb());
        let has_files = !self.run.plan.inventory.is_simulated
            && !self.run.has_held_back()
            && !others
                .filter(
                    |step| !matches!(&step.kind, StepKind::Verb { verb, .. } if verb.hook == Some(Hook::ChangingBlock)),
                )
                .any(|it| steps_within(std::slice::from_ref(it)).any(makes_files));
        for step in steps {
            let (variables, file) = match &step.kind {
                StepKind::Command(call) => (find_all::<Variable>(call), None),
                StepKind::Verb { arguments, .. } => (
                    find_all::<Variable>(arguments),
                    arguments
                        .of_parameter("file", 0)
                        .filter(|_| has_files && self.run.plan.sends_file(step)),
                ),
                _ => continue,
            };
            for variable in variables.into_iter().filter(is_of_host) {
                let written = Spanned::new(Expression::Variable(variable.clone()), step.span);
                self.refuse_lack(step, nodes, |scope| {
                    let found = resolver.evaluate(scope, |it, frame| it.evaluate(frame, &written));
                    found
                        .is_ok_and(|it| it.is_unknown())
                        .then(|| format!("the variable `{}`", variable.fields[0].node))
                })?;
            }
            if let Some(file) = file {
                self.refuse_lack(step, nodes, |scope| {
                    let path = resolver.value(scope, file)?.to_string();
                    let is_there = path.starts_with('~') || Path::new(&path).symlink_metadata().is_ok();
                    (!is_there).then(|| format!("the local file {path}"))
                })?;
            }
        }
        Ok(())
    }

    /// `lack` names what a host lacks. If all do, the first one stops before anything is half done.
    fn refuse_lack(
        &self,
        step: &Step,
        nodes: &NodeSet,
        lack: impl Fn(&Scope) -> Option<String>,
    ) -> Result<(), Interrupt> {
        let lacking = Vec::from_iter(nodes.iter().filter_map(|it| Some((it, lack(&self.scope(it))?))));
        let Some((_, what)) = lacking.first().filter(|_| lacking.len() < nodes.len()) else {
            return Ok(());
        };
        let hosts = NodeSet::from_iter(lacking.iter().map(|it| it.0.clone()));
        let message = format!("this step needs {what}, which is missing for {hosts}");
        let failure = self.context.at(step).fail(RunFailureKind::Refused, message);
        Err(failure.with_help(self.advise(&hosts)))
    }

    async fn reach(&self, nodes: &NodeSet) -> Result<(), Interrupt> {
        let run = self.run;
        // A resume replays none of this.
        let there = &ExecutionContext {
            path: self.context.path.comparing(),
            ..self.context.clone()
        };
        let asked = stream::iter(nodes).map(async |node| Some((node, run.why_silent(there, node).await?)));
        let asked: Vec<_> = asked.buffered(run.fan_out()).collect().await;
        let silent = Vec::from_iter(asked.into_iter().flatten());
        let Some((_, why)) = silent.first() else {
            return Ok(());
        };
        let hosts = NodeSet::from_iter(silent.iter().map(|it| it.0.clone()));
        let message = format!("cannot reach {hosts}, so this block has changed no host: {why}");
        run.without().advise(&hosts);
        Err(self.context.fail(RunFailureKind::Unreachable, message))
    }

    fn advise(&self, hosts: &NodeSet) -> String {
        let hosts = hosts.to_string();
        match self.run.state.borrow().has_changed || self.run.options.limit.is_some() {
            true => format!(
                "to continue without {hosts}, resume with --skip {}",
                quote(&hosts)
            ),
            false => format!(
                "to leave {hosts} out, add --limit {}",
                quote(&format!("!{hosts}"))
            ),
        }
    }
}
