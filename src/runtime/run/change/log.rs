//! What a host's block has done so far, and which of its reloads and restarts have read a file that is gone since.

use std::cell::RefMut;

use super::HostChange;
use super::pending::{Effect, PendingChange, any_counts};
use super::pools::Return;
use crate::check::Origin;
use crate::check::conventions::Hook;
use crate::plan::{ServiceTarget, StepId};
use crate::run::act::{Act, CompletionCheck};
use crate::run::cleanup::Cleanup;
use crate::run::execution_context::ExecutionContext;
use crate::run::executor::Executor;
use crate::shell::{Order, OrderKind, others_only_look, read_orders};
use crate::transport::StepPath;
use crate::value::CommandLine;

#[derive(Debug, Clone, Default)]
pub(in crate::run) struct ChangeLog {
    /// Whether anything in the block has acted, also on another machine or by hand.
    pub(super) has_acted: bool,
    /// What the verbs of `files` and `install` have changed, or have found unfinished.
    pub(super) pending: Vec<PendingChange>,
    /// The steps by which the host forgets those, if a failure has come first.
    pub(super) put_off: Vec<Cleanup>,
    /// Whether the module `packages` has acted.
    pub(super) has_changed_packages: bool,
    /// The conditions that have held for their time since the last act.
    held: Vec<String>,
    /// The place of a block whose drain waits for `if changed`.
    pub(super) undrained: Option<ExecutionContext>,
    /// The step of each change that was sent.
    pub(super) sent: Vec<StepId>,
    pub(super) activations: Vec<Activation>,
    /// The units that the block has stopped at any time.
    pub(super) stopped: Vec<String>,
    /// The commands whose effect quorate cannot take back.
    pub(super) commands: Vec<SentCommand>,
    pub(super) has_reverted: bool,
    /// The returns that wait for the check or for the rollback.
    pub(super) waiting: Vec<Return>,
    /// Whether the host has left its pools, and is back in them.
    pub(super) has_returned: bool,
    /// Whether its last return has failed, so that it may be out of a pool although it works.
    pub(super) has_failed_return: bool,
}

#[derive(Debug, Clone)]
pub(super) struct SentCommand {
    pub command: CommandLine,
    pub has_succeeded: bool,
    /// Whether an `undo` of the runbook has run since.
    pub is_followed_by_undo: bool,
}

/// A reload or restart, or a start after a stop.
#[derive(Debug, Clone)]
pub(super) struct Activation {
    pub context: ExecutionContext,
    pub order: Order,
    /// `None` for a command.
    pub service: Option<ServiceTarget>,
    /// Its place among the changes.
    pub number: usize,
    pub as_root: bool,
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
    let mut state = run.state.borrow_mut();
    let Some(log) = state.changes.get_mut(&context.body()) else {
        return;
    };
    if run.plan.program.origin(context.span) == Origin::PACKAGES && !context.is_cleanup {
        log.has_changed_packages = true;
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

    pub fn has_held(&self, condition: &str) -> bool {
        self.log().held.iter().any(|it| it == condition)
    }

    pub fn note_held(&self, condition: &str) {
        self.log().held.push(condition.to_owned());
    }

    /// Notes a change that has reached the host, also if it has failed there.
    pub fn note(&self, act: &Act, has_succeeded: bool) {
        let context = self.context;
        let program = &self.run.plan.program;
        let is_copy = act.path_request.is_some();
        if act
            .path_request
            .as_ref()
            .is_some_and(|request| request.ending().is_some())
        {
            return;
        }
        if is_copy {
            self.log().note_copy(context, has_succeeded);
        }
        if has_succeeded && context.is_cleanup && !is_copy && !context.hooks.any(Hook::takes_out) {
            self.run.allow_start(self.node);
        }
        if !self.is_own_step() {
            return;
        }
        let service = act.service_order().map(|(service, _)| service);
        let orders = match act.service_order() {
            Some((service, kind)) => vec![Some(self.order_to(service, kind))],
            None if is_copy => vec![None],
            None => read_orders(act.command.as_str()),
        };
        if !is_copy {
            self.run.watch().records().passes.forget_watches_of(self.node);
        }
        let mut log = self.log();
        log.sent.push(context.step);
        let rereads = |order: &Order| match order.kind {
            OrderKind::Stop => false,
            OrderKind::Start => order.units.iter().any(|unit| log.stopped.contains(unit)),
            OrderKind::Reload | OrderKind::Restart => !order.units.is_empty(),
        };
        let is_reboot = matches!(act.settles, CompletionCheck::NewBoot(_));
        if has_succeeded && (is_reboot || orders.iter().flatten().any(rereads)) {
            log.note_effect(Effect::Reread);
        }
        for order in orders {
            match (order, context.undo) {
                (Some(order), _) if context.outage.is_none() => log.add(context, act, order, service),
                (Some(_), _) => {}
                (None, Some(undo)) if is_copy => log.revert(undo.since),
                (None, Some(undo)) => log.note_undo(undo.since),
                (None, None) if is_copy => {}
                // `has_changed_packages` stands for the module's own commands.
                (None, None) if context.is_cleanup || program.origin(context.span) == Origin::PACKAGES => {}
                (None, None) if others_only_look(act.command.as_str()) => {}
                (None, None) => log.note_command(&act.command, has_succeeded),
            }
        }
    }

    /// Whether the step is part of the change, and none that quorate has added around it.
    pub(super) fn is_own_step(&self) -> bool {
        let context = self.context;
        let is_added = |hook: Hook| hook.takes_out() || hook == Hook::ChangingBlock;
        !context.is_hook
            && !context.hooks.any(is_added)
            && !StepPath::is_repair(context.path.as_str())
            && !context.undo.is_some_and(|undo| undo.is_repetition)
    }

    fn order_to(&self, target: &ServiceTarget, kind: OrderKind) -> Order {
        let mut units = self.run.plan.program.unit_names(&target.service);
        if target.service.is_plain_unit() {
            units.push(target.instances.to_string());
        } else if units.is_empty() || !target.names_all() {
            units = vec![target.name()];
        }
        Order {
            kind,
            units,
            again: target.full_key(),
            has_sudo: false,
            words: Vec::new(),
        }
    }
}

impl ChangeLog {
    /// The fact `changed`.
    pub(in crate::run) fn has_changed(&self, path: &str) -> bool {
        (path.is_empty() && self.has_changed_packages) || any_counts(&self.pending, path)
    }

    fn add(&mut self, context: &ExecutionContext, act: &Act, order: Order, service: Option<&ServiceTarget>) {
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
            as_root: act.command.runs_as_root(context.as_root),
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

    /// A copy, or its restore.
    fn note_copy(&mut self, context: &ExecutionContext, has_succeeded: bool) {
        let Some(at) = self.pending.iter().rposition(|change| change.is_at(context)) else {
            return;
        };
        let change = &mut self.pending[at];
        if !change.is_first_step(context) {
            change.is_restored = has_succeeded;
            change.effect = Effect::None;
        } else if !has_succeeded {
            // A copy that fails takes back its own work.
            self.pending.remove(at);
        }
    }

    pub(super) fn note_effect(&mut self, effect: Effect) {
        for change in &mut self.pending {
            change.effect = change.effect.max(effect);
        }
    }

    fn note_command(&mut self, command: &CommandLine, has_succeeded: bool) {
        let last = self.commands.pop_if(|last| last.command == *command);
        self.commands.push(SentCommand {
            command: command.clone(),
            has_succeeded: has_succeeded || last.is_some_and(|last| last.has_succeeded),
            is_followed_by_undo: false,
        });
    }

    /// A command in an `undo` of the runbook.
    fn note_undo(&mut self, since: usize) {
        for command in &mut self.commands {
            command.is_followed_by_undo = true;
        }
        self.note_effect(Effect::Undo);
        self.revert(since);
    }

    fn revert(&mut self, since: usize) {
        self.has_reverted = true;
        for activation in &mut self.activations {
            activation.is_stale |= activation.number > since;
        }
    }
}
