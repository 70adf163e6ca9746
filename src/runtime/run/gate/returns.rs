//! The way back: when a member that this run has taken down counts as up again.

use std::sync::Arc;

use super::Gate;
use crate::inventory::NodeName;
use crate::journal::RunFailureKind;
use crate::plan::{ServiceTarget, order_services};
use crate::run::execution_context::{ExecutionContext, Interrupt, Started};
use crate::run::overlap::NextWait;
use crate::run::watch::{Changed, Went};
use crate::shell::Ended;
use crate::syntax::ServiceAction;

impl Gate<'_, '_> {
    /// A service was started: its `after start` is asked, now or at the end of the `on`.
    pub(in crate::run) async fn finish_start(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<(), Interrupt> {
        self.run.services().forget_stopped(context, node, target);
        self.run.reconciler().rely_on(context, target, node);
        if context.is_losing(target, node) {
            return Ok(());
        }
        self.run
            .state
            .borrow_mut()
            .gate
            .tokens
            .hand_over(&target.key(), node, context.body());
        if let Some(starts) = &context.starts {
            starts.borrow_mut().push(Started {
                context: context.clone(),
                target: target.clone(),
            });
            return Ok(());
        }
        self.confirm_back(context, target).await
    }

    /// The context for an `after start` that those of `later` follow.
    fn before_starts_of<'t>(
        &self,
        context: &ExecutionContext,
        later: impl Iterator<Item = &'t ServiceTarget>,
    ) -> ExecutionContext {
        let waits = later.filter_map(|one| {
            let frame = one.frame(&context.frame.place, "start");
            NextWait::of(
                self.run.services().hooks(one)?.after_start.first()?,
                &frame,
                context.as_root,
            )
        });
        let mut inner = context.clone();
        inner.next_waits.splice(..0, waits);
        inner
    }

    /// The way back for a service that was started: `after start` holds, the token goes back, and the watch begins.
    pub(in crate::run) async fn confirm_back(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
    ) -> Result<(), Interrupt> {
        let (node, services, began) = (
            self.run.current_node(context)?,
            self.run.services(),
            self.run.now(),
        );
        if let Some(hooks) = services.hooks(target)
            && let Err(interrupt) = services.hook(context, target, "start", &hooks.after_start).await
        {
            self.run
                .watch()
                .after_change(context, Changed::Service(target, began), Went::Badly)
                .await?;
            return Err(interrupt);
        }
        self.return_token(node, target);
        self.run
            .watch()
            .after_change(context, Changed::Service(target, began), Went::Well)
            .await?;
        if context.is_concurrent {
            // Another host's reading may still show this member as down.
            self.run.reading.end();
        }
        Ok(())
    }

    /// At the end each service whose group the node is still in runs, and its `after start` holds.
    pub(in crate::run) async fn leave_losing(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: Vec<ServiceTarget>,
    ) -> Result<(), Interrupt> {
        self.leave_all_but(context, node, target, &[]).await
    }

    /// The same, but the node still counts as down in `later`.
    pub(in crate::run) async fn leave_all_but(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        mut target: Vec<ServiceTarget>,
        later: &[ServiceTarget],
    ) -> Result<(), Interrupt> {
        if self.run.is_dry_run() {
            return Ok(());
        }
        target.retain(|one| !context.is_losing(one, node));
        let target = self.in_start_order(target);
        let is_due = |one: &&ServiceTarget| !later.iter().any(|it| it.is_same_service(one));
        for (index, one) in target.iter().enumerate() {
            if !self.run.group_of(&one.service).contains(node) {
                self.return_token(node, one);
                continue;
            }
            self.demand_running(context, node, one).await?;
            self.run.reconciler().rely_on(context, one, node);
            if is_due(&one) {
                let context = self.before_starts_of(context, target[index + 1..].iter().filter(is_due));
                self.confirm_back(&context, one).await?;
            }
        }
        Ok(())
    }

    /// What is needed comes up, and is asked, first.
    pub(in crate::run) fn in_start_order(&self, target: Vec<ServiceTarget>) -> Vec<ServiceTarget> {
        let services = target.iter().map(|one| one.service.clone()).collect();
        let ordered = order_services(&self.run.plan.program, ServiceAction::Start, services).into_iter();
        let find = |service| {
            target
                .iter()
                .find(|one| Arc::ptr_eq(&one.service, &service))
                .cloned()
        };
        ordered.filter_map(find).collect()
    }

    pub(in crate::run) async fn demand_running(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<(), Interrupt> {
        if self.run.services().comes_up(context, node, target).await? {
            return Ok(());
        }
        let started = Changed::Service(target, self.run.now());
        self.run
            .watch()
            .after_change(context, started, Went::Badly)
            .await?;
        let message = format!(
            "{service} is not running on {node} at the end of the `losing` block",
            service = target.name()
        );
        let help = match self.run.state.borrow().stopped.has_any_of(target, node) {
            _ if self.run.absence.has_begun.get() => format!("start {} on {node}", target.name()),
            true => format!(
                "start it inside the block: start {service}",
                service = target.name()
            ),
            false => format!(
                "find out in the log of {node} why {service} is down, start it, then resume the run",
                service = target.name()
            ),
        };
        let log = Box::pin(self.read_log(context, target)).await;
        Err(context
            .fail(RunFailureKind::Failed, message)
            .with_help(help + &log))
    }

    /// What the units of a service have logged last; nothing if it has none.
    async fn read_log(&self, context: &ExecutionContext, target: &ServiceTarget) -> String {
        if self.run.plan.inventory.is_simulated || self.run.is_history(context) {
            return String::new();
        }
        let services = self.run.services();
        let Ok(stop) = services
            .action_command(context, target, ServiceAction::Stop)
            .await
        else {
            return String::new();
        };
        let names = Ended::by([stop.as_str()]).interrupted;
        // The journal knows a unit only by its full name.
        let units = Vec::from_iter(
            names
                .iter()
                .map(|it| format!("{}.service", it.trim_end_matches(".service"))),
        );
        let units = Vec::from_iter(units.iter().map(String::as_str));
        let there = context.further("log");
        self.run
            .watch()
            .read_logs(&there, &units, self.run.watch().may_read_as_root(context))
            .await
    }

    /// Waits for a service that a command has restarted. One that stays stopped keeps counting as lost: a later step may start it.
    pub(in crate::run) async fn await_return(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        may_be_silent: bool,
        is_surprise: bool,
    ) -> Result<(), Interrupt> {
        let node: &NodeName = self.run.current_node(context)?;
        let is_up = may_be_silent || self.run.services().comes_up(context, node, target).await?;
        // The token must belong to this body, or `after start` would see the member masked.
        self.take_token(context, node, target);
        if is_up {
            self.confirm_back(context, target).await?;
        }
        if !is_surprise {
            return Ok(());
        }
        let budget = self.ask_budget(context, node, target).await;
        budget.map_err(|it| {
            it.with_help(format!(
                "the command has already taken down more {service} members \
            than the budget allows; check the cluster, and put the command inside `losing \
            {service}`",
                service = target.name()
            ))
        })
    }

    /// After a failure, the balancers tell whether the host has returned all the same.
    pub(in crate::run) async fn count_as_back(&self, context: &ExecutionContext, pools: &[ServiceTarget]) {
        let Some(node) = context.node() else {
            return;
        };
        for pool in pools {
            if self
                .is_member_up(&context.further("back in its pools"), pool, node)
                .await
            {
                self.return_token(node, pool);
            }
        }
    }
}
