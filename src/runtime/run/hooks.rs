use super::execution_context::{ExecutionContext, Interrupt};
use super::service::Services;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{CaughtBy, EventKind, RunFailureKind};
use crate::plan::{Hooks, ServiceTarget, Step};
impl Services<'_, '_> {
    /// Walks a hook: a fresh frame with `$node` and the instance.
    pub(super) async fn hook(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        action: &str,
        steps: &[Step],
    ) -> Result<(), Interrupt> {
        self.hook_beside(context, target, (action, &NodeSet::default()), steps)
            .await
    }

    /// The same, where guards must also do without the members in `away`.
    pub(super) async fn hook_beside(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        (action, away): (&str, &NodeSet),
        steps: &[Step],
    ) -> Result<(), Interrupt> {
        if steps.is_empty() {
            return Ok(());
        }
        let mut inner = context.clone();
        inner.is_hook = true;
        inner.next_waits.retain(|_| action == "start");
        inner.frame = target.frame(&context.frame.place, action).losing_also(away);
        inner.path = context
            .path
            .child(&format!("hooks of {action} {}", target.name()));
        self.run.scoped(inner, steps).await.map(|_| ())
    }

    /// A service was stopped: its `after stop` lets the cluster notice, before anything relies on what
    /// the cluster says.
    pub(super) async fn after_stop(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<(), Interrupt> {
        // There the member may go again at any time, so its token stays until the end.
        if context.is_losing(target, node) {
            return self.let_notice(context, target).await;
        }
        self.run.state.borrow_mut().gave_up_waiting.remove(node);
        if let Some(hooks) = self.hooks(target) {
            self.hook(&context.awaiting_stop(), target, "stop", &hooks.after_stop)
                .await?;
        }
        let has_held = !self.run.state.borrow_mut().gave_up_waiting.remove(node);
        self.run.gate().note_noticed(node, target, has_held);
        Ok(())
    }

    /// The same for all that goes down with a node that reboots.
    pub(super) async fn after_going_down(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
    ) -> Result<(), Interrupt> {
        if context.outage.is_some() {
            return Ok(());
        }
        for service in self.run.plan.program.all_services() {
            let target = ServiceTarget::whole(service.clone());
            let was_stopped = self.run.state.borrow().known_to_run(&target.full_key(), node) == Some(false);
            let acts = |hooks: &Hooks| hooks.after_stop.iter().any(Step::acts);
            if context.is_losing(&target, node) && !was_stopped && !self.hooks(&target).is_some_and(acts) {
                self.let_notice(context, &target).await?;
            }
        }
        Ok(())
    }

    /// Waits for `after stop` of services that a `losing` has taken the node out of. It is no failure if the
    /// cluster never notices: the node may be back too soon, or the member may have left for good. By then
    /// the cluster has had the whole wait to update its status.
    pub(super) async fn let_notice(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
    ) -> Result<(), Interrupt> {
        let Some(hooks) = self.hooks(target) else {
            return Ok(());
        };
        match self
            .hook(
                &context.awaiting_stop().catching(),
                target,
                "stop",
                &hooks.after_stop,
            )
            .await
        {
            Err(Interrupt::RunFailure(failure))
                if matches!(
                    failure.kind,
                    RunFailureKind::Failed | RunFailureKind::Refused | RunFailureKind::Unreachable
                ) =>
            {
                let (place, by) = (context.place(), CaughtBy::losing());
                self.run.record(EventKind::Caught {
                    place,
                    by,
                    failure: *failure,
                });
                Ok(())
            }
            outcome => outcome,
        }
    }

    /// What runs again is not missed at the end of the outage.
    pub(super) fn forget_stopped(&self, context: &ExecutionContext, node: &NodeName, target: &ServiceTarget) {
        let Some(outage) = &context.outage else { return };
        let all = target.one_by_one();
        let is_it = |stopped: &ServiceTarget| {
            stopped.is_same_service(target)
                && (target.names_all() || all.iter().any(|one| one.full_key() == stopped.full_key()))
        };
        outage
            .stopped
            .borrow_mut()
            .retain(|(stopped, where_)| where_ != node || !is_it(stopped));
    }
}
