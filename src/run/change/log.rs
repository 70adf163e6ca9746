//! What a host's block has done so far, and which of its reloads and restarts have read a file that is gone since.

use std::cell::RefMut;

use super::HostChange;
use super::pools::Return;
use crate::check::Origin;
use crate::check::conventions::{ON_CHANGING_BLOCK, is_called_by_name};
use crate::plan::{ServiceTarget, StepId};
use crate::run::act::{Act, CompletionCheck};
use crate::run::execution_context::ExecutionContext;
use crate::run::executor::Executor;
use crate::shell::{Order, OrderKind, read_orders};
use crate::transport::StepPath;
use crate::value::CommandLine;

#[derive(Debug, Clone, Default)]
pub(in crate::run) struct ChangeLog {
    /// Whether anything in the block has acted, also on another machine or by hand.
    pub(super) has_acted: bool,
    /// Whether a `copy`, `template` or `install` has.
    has_changed_files: bool,
    /// The conditions that have held for their time since the last act.
    held: Vec<String>,
    /// The place of a block whose drain waits for `if changed`.
    pub(super) undrained: Option<ExecutionContext>,
    /// The step of each change that was sent.
    pub(super) sent: Vec<StepId>,
    pub(super) activations: Vec<Activation>,
    /// The units that the block has stopped at any time.
    pub(super) stopped: Vec<String>,
    /// The commands that have succeeded and that no `undo` of the runbook has followed.
    pub(super) unreverted: Vec<CommandLine>,
    pub(super) has_reverted: bool,
    /// The returns that wait for the check or for the rollback.
    pub(super) waiting: Vec<Return>,
    /// Whether the host has left its pools, and is back in them.
    pub(super) has_returned: bool,
}

/// A reload or restart, or a start after a stop.
#[derive(Debug, Clone)]
pub(super) struct Activation {
    pub context: ExecutionContext,
    pub order: Order,
    /// `None` for a command.
    pub service: Option<ServiceTarget>,
    /// Its place among the changes.
    number: usize,
    /// Whether an `undo` has changed what it has read.
    pub is_stale: bool,
}

/// Notes in the enclosing blocks that a step acts, or would outside a dry run.
pub(in crate::run) fn note_acting(run: &Executor<'_>, context: &ExecutionContext) {
    for body in context.bodies.iter().skip(1) {
        let mut state = run.state.borrow_mut();
        let log = state.changes.entry(*body).or_default();
        log.has_acted = true;
        log.held.clear();
    }
    let origin = run.plan.program.origin(context.span);
    if [Origin::FILES, Origin::PACKAGES].contains(&origin) && !context.is_cleanup {
        HostChange::of(run, context).inspect(|it| it.note_file_change());
    }
}

impl HostChange<'_, '_> {
    pub(super) fn log(&self) -> RefMut<'_, ChangeLog> {
        RefMut::map(self.run.state.borrow_mut(), |state| {
            state.changes.entry(self.context.body()).or_default()
        })
    }

    pub fn count_sent(&self) -> usize {
        let state = self.run.state.borrow();
        let log = state.changes.get(&self.context.body());
        log.map_or(0, |it| it.sent.len())
    }

    /// The fact `changed`.
    pub fn has_changed_files(&self) -> bool {
        self.log().has_changed_files
    }

    pub fn has_held(&self, condition: &str) -> bool {
        self.log().held.iter().any(|it| it == condition)
    }

    pub fn note_held(&self, condition: &str) {
        self.log().held.push(condition.to_owned());
    }

    pub fn note_file_change(&self) {
        self.log().has_changed_files = true;
    }

    /// Notes a change that has reached the host, also if it has failed there.
    pub fn note(&self, act: &Act, has_succeeded: bool) {
        let (context, program) = (self.context, &self.run.plan.program);
        let is_added = |part: &str| is_called_by_name(part) || part.starts_with(ON_CHANGING_BLOCK);
        if context.is_hook
            || context.path.parts().any(is_added)
            || StepPath::is_repair(context.path.as_str())
            || context.undo.is_some_and(|it| it.is_repetition)
        {
            return;
        }
        let is_copy = program.origin(context.span) == Origin::FILES;
        let (service, kind) = match &act.settles {
            CompletionCheck::Repetition(service) => (Some(service), OrderKind::Restart),
            CompletionCheck::Service(service, true) => (Some(service), OrderKind::Start),
            CompletionCheck::Service(service, false) => (Some(service), OrderKind::Stop),
            _ => (None, OrderKind::Reload),
        };
        let orders = match service {
            Some(service) => vec![Some(self.order_to(service, kind))],
            None if is_copy => vec![None],
            None => read_orders(act.command.as_str()),
        };
        if !is_copy {
            self.run.gate().host_watch().note_change(self.node);
        }
        let mut log = self.log();
        log.sent.push(context.step);
        for order in orders {
            match (order, context.undo) {
                (Some(order), _) if context.outage.is_none() => log.add(context, order, service),
                (Some(_), _) => {}
                (None, Some(undo)) => log.revert(undo.since, is_copy),
                (None, None) if is_copy || context.is_cleanup || !has_succeeded => {}
                (None, None) if log.unreverted.last() == Some(&act.command) => {}
                (None, None) => log.unreverted.push(act.command.clone()),
            }
        }
    }

    fn order_to(&self, target: &ServiceTarget, kind: OrderKind) -> Order {
        let mut units = self.run.plan.program.unit_names(&target.service);
        if target.service.is_plain_unit() {
            units.push(target.instances.to_string());
        } else if units.is_empty() || !target.names_all() {
            units = vec![target.name()];
        }
        let again = target.full_key();
        Order { kind, units, again }
    }
}

impl ChangeLog {
    fn add(&mut self, context: &ExecutionContext, order: Order, service: Option<&ServiceTarget>) {
        let is_covered = |earlier: &Activation| {
            let units = &earlier.order.units;
            units.iter().all(|it| order.units.contains(it)) && units.is_empty() == order.units.is_empty()
        };
        let mut order = order.clone();
        match order.kind {
            OrderKind::Stop => {
                self.activations.retain(|it| !is_covered(it));
                return self.stopped.append(&mut order.units);
            }
            OrderKind::Start if !order.units.iter().any(|it| self.stopped.contains(it)) => return,
            OrderKind::Start => order.kind = OrderKind::Restart,
            OrderKind::Reload | OrderKind::Restart => {}
        }
        // Until `daemon-reload` is repeated, systemd starts a unit by the definition that is gone.
        let is_stale = self
            .activations
            .iter()
            .any(|it| it.is_stale && it.order.units.is_empty() && !is_covered(it));
        self.activations
            .retain(|it| !is_covered(it) || it.order.kind > order.kind);
        self.activations.push(Activation {
            context: context.clone(),
            order,
            service: service.cloned(),
            number: self.sent.len(),
            is_stale,
        });
    }

    /// Whether a rollback repeats every reload and restart of the block.
    pub(super) fn repeats_all(&self) -> bool {
        !self.activations.is_empty() && self.activations.iter().all(|it| it.is_stale)
    }

    pub(super) fn has_left_stopped(&self) -> bool {
        let runs = |unit: &String| self.activations.iter().any(|it| it.order.units.contains(unit));
        !self.stopped.iter().all(runs)
    }

    fn revert(&mut self, since: usize, is_copy: bool) {
        self.has_reverted = true;
        if !is_copy {
            self.unreverted.clear();
        }
        for activation in &mut self.activations {
            activation.is_stale |= activation.number > since;
        }
    }
}
