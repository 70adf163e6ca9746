//! Commands whose effect is unknown: the host reports which services they restart, and the run learns from that.

use std::rc::Rc;

use tokio::task::unconstrained;

use super::act::Act;
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use crate::evaluate::describe;
use crate::inventory::forget_node;
use crate::journal::{EventKind, RunFailureKind};
use crate::library::Observation;
use crate::messages;
use crate::plan::ServiceTarget;
use crate::syntax::{CommandCall, ServiceAction};

/// A service that counts as down after a command.
struct Affected<'t> {
    service: &'t ServiceTarget,
    /// No guard was asked before it went down.
    is_surprise: bool,
    is_launched: bool,
}

impl Executor<'_> {
    pub(super) fn observed_services(
        &self,
        context: &ExecutionContext,
        call: &CommandCall,
    ) -> Vec<ServiceTarget> {
        // A hook may run a command while this run holds the turn.
        let applies = context.outage.is_none() && !self.is_dry_run() && !context.is_hook;
        let applies = applies && (self.is_simulation() || !self.plan.inventory.is_simulated);
        let Some(node) = context.node().filter(|_| applies) else {
            return Vec::new();
        };
        let services = self.plan.program.observed_during(call, &self.plan.arguments);
        let here = services.into_iter().filter(|it| self.group_of(it).contains(node));
        here.map(ServiceTarget::whole).collect()
    }

    pub(super) async fn observed_command(
        &self,
        context: &ExecutionContext,
        call: &CommandCall,
        act: &mut Act,
        services: Vec<ServiceTarget>,
    ) -> StepOutcome {
        let (node, effects) = (self.current_node(context)?, &self.command_effects);
        let statement = context.path.without_nodes();
        let has_canary = context.is_concurrent && call.wants_canary();
        let text = describe(&call.command.node);
        let sent = forget_node(act.command.as_str(), node);
        let is_disruptive = |one: &ServiceTarget| {
            let (state, key) = (self.state.borrow(), (text.clone(), one.key()));
            state.disruptive.contains(&key) || state.unanswered.contains_key(&key)
        };
        let needs_turn = |one: &ServiceTarget| {
            is_disruptive(one)
                || (has_canary
                    && !effects
                        .harmless
                        .borrow()
                        .contains(&(statement.clone(), one.key())))
        };
        let (mut turn, mut starting, mut running, mut guarded) = (None, None, Vec::new(), Vec::new());
        if services.iter().any(needs_turn)
            && let Some(checks) = self.place_of_checks(context, "before the command")
        {
            let own_turn = unconstrained(effects.turn.lock()).await;
            self.may_take_turn(context, &statement)?;
            running = self
                .gate()
                .at_risk(
                    &checks,
                    node,
                    services.iter().filter(|it| needs_turn(it)).cloned().collect(),
                )
                .await?;
            if running.is_empty() {
                starting = Some(unconstrained(effects.starting.read()).await);
            } else {
                drop(unconstrained(effects.starting.write()).await);
                turn = Some(own_turn);
            }
            for one in running.iter().filter(|it| is_disruptive(it)) {
                if !Box::pin(self.has_proved_harmless(&checks, (&text, &sent), one)).await? {
                    guarded.push(one.clone());
                }
            }
            if !guarded.is_empty() {
                self.gate().guard_before_command(&checks, node, &guarded).await?;
            }
        }
        let arguments = services
            .iter()
            .map(|it| self.plan.program.observer_arguments(&it.service));
        act.command.observed = Some(arguments.collect::<Vec<_>>().join(" ").into());
        let (outcome, observation) = self.send_observed(context, call, act, &services).await;
        let mut changed = Vec::new();
        for one in &services {
            let (key, is_it) = (one.key(), |other: &ServiceTarget| other.is_same_service(one));
            let has_ended = observation.as_ref().is_some_and(|it| it.ended.contains(&key));
            let command = (text.clone(), key.clone());
            let is_launched = observation.as_ref().is_some_and(|it| it.launched.contains(&key));
            // A command whose effect nobody saw may have done anything.
            if observation.is_none() && !act.has_reply.get() {
                let mut state = self.state.borrow_mut();
                let hosts = Rc::make_mut(&mut state.unanswered).entry(command).or_default();
                hosts.insert(node.clone());
            } else if has_ended || observation.is_none() {
                Rc::make_mut(&mut self.state.borrow_mut().disruptive).insert(command);
            } else if outcome.is_ok() {
                if !is_launched {
                    Rc::make_mut(&mut self.state.borrow_mut().left_alone).insert((sent.clone(), key.clone()));
                }
                if running.iter().any(is_it) {
                    effects
                        .harmless
                        .borrow_mut()
                        .insert((statement.clone(), key.clone()));
                }
            }
            if is_launched {
                self.reconciler().expect_running(one, node);
            }
            if context.is_losing(one, node) {
                continue;
            }
            let is_surprise = has_ended && !self.gate().tokens_of(one).contains(node);
            if is_surprise {
                self.record(EventKind::Note {
                    place: context.place(),
                    text: format!(
                        "this command restarted or stopped {service}, so the guards for that \
                        service apply from now on",
                        service = one.name()
                    ),
                });
                self.gate().count_as_down(context, node, one);
            }
            if is_launched && starting.is_some() {
                self.gate().count_as_down(context, node, one);
            }
            if has_ended && !is_launched {
                self.services()
                    .owe_start(one, node, (context, ServiceAction::Stop), false);
            }
            if self.gate().tokens_of(one).contains(node)
                && (has_ended || is_launched || guarded.iter().any(is_it))
            {
                changed.push(Affected {
                    service: one,
                    is_surprise,
                    is_launched,
                });
            }
        }
        if has_canary && turn.is_some() && outcome.is_err() && !context.is_caught {
            effects.failed.borrow_mut().insert(statement, node.clone());
        }
        let value = outcome?;
        for affected in changed {
            let service = affected.service;
            self.gate()
                .await_return(
                    &context.further("after the command"),
                    service,
                    call.may_disconnect,
                    affected.is_surprise,
                )
                .await?;
            // After the last host no guard would notice that the start has failed.
            if affected.is_launched && self.gate().tokens_of(service).contains(node) {
                self.services()
                    .owe_start(service, node, (context, ServiceAction::Stop), false);
            }
        }
        drop((turn, starting));
        Ok(value)
    }

    /// Whether a command is only suspected because a reply was lost, has left the service alone on another host, and
    /// has cost no member. Its guards would refuse a leader, which an unbroken run would have reached.
    async fn has_proved_harmless(
        &self,
        context: &ExecutionContext,
        (written, sent): (&str, &str),
        service: &ServiceTarget,
    ) -> Result<bool, Interrupt> {
        let hosts = {
            let (state, key) = (self.state.borrow(), (written.to_owned(), service.key()));
            if state.disruptive.contains(&key)
                || !state.left_alone.contains(&(sent.to_owned(), service.key()))
            {
                return Ok(false);
            }
            state.unanswered.get(&key).cloned().unwrap_or_default()
        };
        for host in hosts.iter() {
            if self.services().status(context, host, service).await? != Some(true) {
                return Ok(false);
            }
        }
        let counted = self.gate().count_members(context, service).await?;
        Ok(counted.down.is_empty() && counted.blind.is_none())
    }

    /// A node that has waited for its turn has not started, so Ctrl-C or a failed canary ends its block.
    fn may_take_turn(&self, context: &ExecutionContext, statement: &str) -> Result<(), Interrupt> {
        if context.is_concurrent && self.is_stopping(context) {
            return Err(context.fail(RunFailureKind::Interrupted, messages::no_others_started()));
        }
        let mut failed = self.command_effects.failed.borrow_mut();
        match failed.get(statement) {
            Some(canary) if Some(canary) != context.node() => Err(context.fail(
                RunFailureKind::Failed,
                format!("not run here: the command was tried on {canary} first and failed there"),
            )),
            // A person has chosen to retry.
            _ => {
                failed.remove(statement);
                Ok(())
            }
        }
    }

    /// A command that cuts the connection cannot report anything, so the boot id is read around it.
    async fn send_observed(
        &self,
        context: &ExecutionContext,
        call: &CommandCall,
        act: &Act,
        services: &[ServiceTarget],
    ) -> (StepOutcome, Option<Observation>) {
        let checks = call
            .may_disconnect
            .then(|| self.place_of_checks(context, "its boot"))
            .flatten();
        let boot = async || self.boot_id(checks.as_ref()?, context.node()?).await.ok();
        let before = boot().await;
        let outcome = self.send_command(context, act).await;
        if before.is_some() && outcome.is_ok() && boot().await != before {
            let ended: Vec<_> = services.iter().map(ServiceTarget::key).collect();
            return (
                outcome,
                Some(Observation {
                    launched: ended.clone(),
                    ended,
                    ..Observation::default()
                }),
            );
        }
        let has_failed = matches!(&outcome, Err(interrupt) if super::service::surely_did_not_run(interrupt));
        (
            outcome,
            act.observation
                .take()
                .or((call.may_disconnect || has_failed).then(Observation::default)),
        )
    }
}
