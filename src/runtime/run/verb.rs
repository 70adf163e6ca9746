use std::path::Path;
use std::sync::Arc;

use tokio::sync::MutexGuard;
use tokio::task::unconstrained;

use super::cleanup::{Cleanups, Lasting};
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use super::resume::repeated::RepeatedBlock;
use super::way_back::WayBack;
use crate::check::conventions::{Hook, PathVerb};
use crate::check::{Membership, VerbDefinition};
use crate::diagnostic::Spanned;
use crate::evaluate::ExecutionTarget;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{EventKind, RunFailureKind};
use crate::plan::{ServiceTarget, Step};
use crate::syntax::{Arguments, Expression};
use crate::transport::{Question, QuestionKind};
use crate::value::{Type, Value};

impl Executor<'_> {
    /// A verb, in a fresh frame with its arguments.
    pub(super) async fn verb(
        &self,
        context: &ExecutionContext,
        verb: &Arc<VerbDefinition>,
        arguments: &Arguments,
        (name, body): (&str, &[Step]),
        cleanups: &Cleanups,
    ) -> StepOutcome {
        // An inner `on` can come back to a host that is out already, and must not return it early.
        let mut outer = context.taken_out.iter().rev().skip(1);
        if outer.any(|(node, verbs)| context.node() == Some(node) && verbs.contains(&verb.span)) {
            return Ok(Value::text(""));
        }
        // The end of such a verb would return a host that stays out.
        let is_absent = |node| self.gate().absent().hosts().contains(node);
        if verb.takes_out() && context.node().is_some_and(is_absent) {
            return Ok(Value::text(""));
        }
        let watch = self.watch();
        if watch.skips(context, verb) {
            return Ok(Value::text(""));
        }
        // Their steps depend on each other's results, which a dry run lacks.
        if self.has_held_back() && verb.takes_out() {
            if verb.hook != Some(Hook::Keep) {
                self.record(EventKind::HeldBack {
                    place: context.place(),
                    what: verb.summary(),
                    command: None,
                });
            }
            return Ok(Value::text(""));
        }
        let watching = self.watching(context, arguments);
        let bound = self
            .measured(&watching, |evaluator, frame| {
                evaluator.bind_in_module(frame, &verb.module, &verb.parameters, arguments, context.span)
            })
            .await;
        let bound = self
            .assumptions()
            .arguments_or_assume(&watching, (verb, arguments), bound)?;
        RepeatedBlock(self).compare_replies(context).await?;
        if verb.irreversible && !context.confirmed.get() {
            let question = Question {
                kind: QuestionKind::Irreversible,
                name: name.to_owned(),
                text: format!("`{}` cannot be undone. Continue?", call_in_words(verb, &bound)),
                node: context.node().cloned(),
                rehearsed_as: None,
                path: context.path.clone(),
            };
            self.question(context, question).await?;
        }
        let mut inner = context.clone();
        inner.frame = context.frame.calling(&verb.module);
        inner.enter_verb(verb.hook);
        for (name, value) in bound {
            let value = WayBack(self).argument(context, verb, &name).unwrap_or(value);
            if let Value::Secret(secret) = &value {
                self.keep_secret(secret);
            }
            inner = inner.with(&name, value);
            if watching.is_assumed() {
                inner = inner.with_assumed(&name, &watching);
            }
        }
        let mut local_files = Vec::new();
        let path_verb = self.plan.program.path_verb(verb);
        if path_verb == Some(PathVerb::Template) {
            let Some(rendered) = Box::pin(self.render_for_copy(context, &inner)).await? else {
                return Ok(Value::text(""));
            };
            local_files.clone_from(&rendered.files);
            inner.rendered = Some(rendered.into());
        }
        let mut hosts = Vec::new();
        for membership in &verb.memberships {
            hosts.push((membership, self.host_of(&inner, membership).await?));
        }
        for (membership, host) in &hosts {
            self.before_membership(&inner, membership, host).await?;
        }
        let outcome = match verb.undoes_with_caller {
            true => self.sequence(inner.clone(), body, cleanups).await,
            // At the end of a host's block, its undos wait for the check like the block's own.
            false if context.is_last => {
                let own = Cleanups::default();
                let mut inner = inner.clone();
                inner.is_last = false;
                let outcome = self.sequence(inner, body, &own).await;
                self.end_inner_block(outcome, own.into_inner(), (context, cleanups), Lasting::Undos)
                    .await
            }
            false => self.scoped_in((context, cleanups), inner.clone(), body).await,
        };
        if path_verb == Some(PathVerb::Copy)
            && let Some(Value::Path(file)) = inner.frame.scope.get("file")
        {
            local_files.push(Path::new(&**file).to_owned());
        }
        for file in &local_files {
            self.note_local_file(context, file);
        }
        if !matches!(outcome, Err(Interrupt::RunFailure(_))) {
            for (membership, host) in &hosts {
                self.after_membership(&inner, membership, host).await?;
            }
            if let Some(node) = context.node() {
                watch.note_passed(context, verb, node);
            }
            if let Some(node) = context.node()
                && verb.hook == Some(Hook::LeaveAlerts)
                && !self.has_cleaned_up(context)
            {
                self.silenced_hosts().await.insert(node.clone());
            }
        }
        outcome
    }

    /// Whether the journal has a cleanup of this verb. A replay does not send that again, so it must not renew a silence.
    fn has_cleaned_up(&self, context: &ExecutionContext) -> bool {
        let mut changes = self.resume.past().into_iter().flat_map(|it| it.changes());
        changes.any(|(path, _)| path.is_in(&context.path) && path.is_cleanup())
    }

    /// The hosts whose silences are renewed. Waits for a renewal that is under way.
    pub(super) async fn silenced_hosts(&self) -> MutexGuard<'_, NodeSet> {
        unconstrained(self.environment.silenced.lock()).await
    }

    async fn host_of(
        &self,
        context: &ExecutionContext,
        membership: &Membership,
    ) -> Result<NodeName, Interrupt> {
        let Some(variable) = &membership.host else {
            return Ok(self.current_node(context)?.clone());
        };
        let written = Spanned::new(Expression::Variable(variable.clone()), membership.span);
        match self.value_as(context, &written, &Type::Node).await? {
            Value::Node(node) => Ok(node),
            other => Err(context.fail(RunFailureKind::Failed, format!("{other} is not a node"))),
        }
    }

    /// The roles that hang on a group.
    fn roles_in(&self, group: &str) -> Vec<ServiceTarget> {
        let services = self.plan.program.all_services().into_iter();
        services
            .filter(|service| service.group == group && service.is_guarded())
            .map(|service| ServiceTarget::whole(service.clone()))
            .collect()
    }

    /// Leaving passes the gate first; one that joins counts at once, and is down until it is seen up.
    async fn before_membership(
        &self,
        context: &ExecutionContext,
        membership: &Membership,
        host: &NodeName,
    ) -> Result<(), Interrupt> {
        let there = on_host(context, host);
        let groups = self.state.borrow().groups.clone();
        let now = groups.of(&self.plan.inventory, &membership.group);
        if now.is_some_and(|nodes| nodes.contains(host)) == membership.joins {
            let message = if membership.joins {
                format!(
                    "{host} cannot join {group}: it is already in that group",
                    group = membership.group
                )
            } else {
                format!(
                    "{host} cannot leave {group}: it is not in that group",
                    group = membership.group
                )
            };
            return Err(context.fail(RunFailureKind::Failed, message));
        }
        if membership.joins {
            self.change_group(&membership.group, host, true);
        }
        let roles = self.roles_in(&membership.group);
        let section = self.gate().enter_section(context, &roles).await;
        if membership.joins {
            for role in roles.iter().filter(|it| it.service.budget.is_some()) {
                self.gate().count_as_down(&there, host, role);
            }
        } else if !roles.is_empty() {
            self.gate().take_away(&there, host, &roles).await?;
        }
        drop(section);
        Ok(())
    }

    async fn after_membership(
        &self,
        context: &ExecutionContext,
        membership: &Membership,
        host: &NodeName,
    ) -> Result<(), Interrupt> {
        let there = on_host(context, host);
        if !membership.joins {
            // The token goes with the member.
            self.change_group(&membership.group, host, false);
        }
        for role in self.roles_in(&membership.group) {
            if membership.joins && !self.is_dry_run() {
                // Starting it inside the verb may have given the token back already.
                if self.gate().tokens_of(&role).contains(host) {
                    self.gate().confirm_back(&there, &role).await?;
                }
            } else {
                self.gate().withdraw(host, &role);
                self.watch().forget_service(host, &role);
            }
        }
        Ok(())
    }
}

/// A call with its values: `rm-cs cs=1026 force=yes`.
fn call_in_words(verb: &VerbDefinition, bound: &[(String, Value)]) -> String {
    let arguments = bound.iter().map(|(name, value)| format!(" {name}={value}"));
    format!("{}{}", verb.name, arguments.collect::<String>())
}

fn on_host(context: &ExecutionContext, host: &NodeName) -> ExecutionContext {
    let mut there = context.clone();
    there.frame.place = ExecutionTarget::Node(host.clone());
    there
}
