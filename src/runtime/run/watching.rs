//! The interpreter, as the watch and its waits see it.

use std::cell::RefMut;
use std::time::Duration;

use async_trait::async_trait;

use super::act::Act;
use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use super::progress::Waiter;
use super::watch::{Baseline, Circumstances, Records, Run, Stop, Watch};
use crate::diagnostic::Spanned;
use crate::evaluate::{Ask, Reply};
use crate::inventory::{NodeName, NodeSet};
use crate::journal::EventKind;
use crate::library::{HostState, UnitState};
use crate::plan::ServiceTarget;
use crate::syntax::{ServiceAction, Test};
use crate::value::CommandLine;

impl Executor<'_> {
    pub(super) fn watch(&self) -> Watch<'_> {
        let circumstances = Circumstances {
            is_runbook: self.is_runbook,
            doubts_probes: self.environment.doubts_probe,
            fan_out: self.fan_out(),
            timeout: self.options.timeout.unwrap_or_default(),
        };
        Watch {
            plan: self.plan,
            circumstances,
            run: self,
        }
    }
}

#[async_trait(?Send)]
impl Waiter for Executor<'_> {
    fn now(&self) -> Duration {
        self.now()
    }

    fn resumed_at(&self) -> Duration {
        self.io.clock.resumed_at()
    }

    fn limit_wait(&self, context: &ExecutionContext, limit: Duration) -> Duration {
        self.limit_wait(context, limit, Duration::ZERO)
    }

    fn tell(&self, event: EventKind) {
        self.record(event);
    }

    async fn pause(&self, context: &ExecutionContext, length: Duration) {
        self.pause(context, length).await;
    }

    async fn wait_for(
        &self,
        context: &ExecutionContext,
        what: &str,
        length: Duration,
    ) -> Result<(), Interrupt> {
        let pause = self.pause(context, length);
        self.wait_unless_interrupted(context, what, pause).await
    }
}

#[async_trait(?Send)]
impl Run for Executor<'_> {
    fn host_records(&self) -> RefMut<'_, Records> {
        RefMut::map(self.state.borrow_mut(), |state| &mut state.watch)
    }

    fn is_dry_run(&self) -> bool {
        self.is_dry_run()
    }

    fn is_simulation(&self) -> bool {
        self.is_simulation()
    }

    fn is_replaying(&self) -> bool {
        self.is_replaying()
    }

    fn is_history(&self, context: &ExecutionContext) -> bool {
        self.is_history(context)
    }

    fn was_interrupted(&self, context: &ExecutionContext) -> bool {
        self.was_interrupted(context)
    }

    fn is_repeated(&self, context: &ExecutionContext) -> bool {
        let past = self.resume.past();
        let mut begun_anew = past.into_iter().flat_map(|past| &past.aftermath.begun_anew);
        begun_anew.any(|path| context.path.is_in(path) || path.is_in(&context.path))
            || self.resume.failures_in(&context.path).next().is_some()
    }

    fn is_absence_command(&self) -> bool {
        self.environment.absence_command.get().is_some()
    }

    fn has_absence_begun(&self) -> bool {
        self.absence.has_begun.get()
    }

    fn may_probe(&self, context: &ExecutionContext, node: &NodeName, command: &CommandLine) -> bool {
        self.may_probe(context, node, command)
    }

    async fn probe(&self, context: &ExecutionContext, ask: &Ask) -> Reply {
        self.ask(context, ask).await
    }

    async fn probe_status(&self, context: &ExecutionContext, node: &NodeName, command: CommandLine) -> Reply {
        self.probe_status(context, node, command).await
    }

    async fn holds(&self, context: &ExecutionContext, test: &Spanned<Test>) -> bool {
        self.judge(context, test)
            .await
            .is_ok_and(|verdict| verdict.holds())
    }

    fn forget_sightings(&self) {
        self.state.borrow_mut().epoch += 1;
    }

    async fn attempt(
        &self,
        context: &ExecutionContext,
        what: String,
        command: CommandLine,
    ) -> Result<(), Interrupt> {
        let mut act = Act::new(what, command);
        act.ok = (0..256).collect();
        self.carry_out(context, &act).await.map(drop)
    }

    fn is_left_out(&self, node: &NodeName) -> bool {
        self.goes_on_without(node)
    }

    fn roles_of(&self, node: &NodeName) -> Vec<ServiceTarget> {
        self.roles_of(node)
    }

    fn should_serve(&self, member: &ServiceTarget, node: &NodeName) -> bool {
        !self.gate().tokens_of(member).contains(node) && self.group_of(&member.service).contains(node)
    }

    async fn is_member_up(
        &self,
        context: &ExecutionContext,
        member: &ServiceTarget,
        node: &NodeName,
    ) -> bool {
        self.gate().is_member_up(context, member, node).await
    }

    async fn find_down(&self, context: &ExecutionContext, service: &ServiceTarget) -> NodeSet {
        match self.gate().count_members(context, service).await {
            Ok(counted) if counted.blind.is_none() => counted
                .down
                .difference(&self.gate().absent().with_tokens(service)),
            _ => NodeSet::default(),
        }
    }

    async fn command_of(
        &self,
        context: &ExecutionContext,
        service: &ServiceTarget,
        action: ServiceAction,
    ) -> Option<CommandLine> {
        self.services()
            .action_command(context, service, action)
            .await
            .ok()
    }

    async fn state_of(
        &self,
        context: &ExecutionContext,
        service: &ServiceTarget,
        node: &NodeName,
    ) -> Option<UnitState> {
        self.services().unit_state(context, node, service).await.ok()
    }

    fn may_be_job(&self, service: &ServiceTarget, node: &NodeName) -> bool {
        let state = self.state.borrow();
        state.last_seen(&service.full_key(), node) == Some(false)
            || (state.stopped.was_found(service, node) && !self.plan.declares_unit(&service.service))
    }

    fn stops_on(&self, node: &NodeName) -> Vec<Stop> {
        let stopped = self.state.borrow().stopped.in_order();
        let own = stopped.into_iter().filter(|stopped| stopped.node == *node);
        own.map(|stopped| Stop {
            service: stopped.target,
            is_meant: stopped.is_meant,
        })
        .collect()
    }

    fn has_stopped_anything(&self) -> bool {
        !self.state.borrow().stopped.in_order().is_empty()
    }

    fn has_taken_service_down(&self, commands: &[String]) -> bool {
        let disruptive = &self.state.borrow().disruptive;
        disruptive.iter().any(|(command, _)| commands.contains(command))
    }

    fn refuse(
        &self,
        context: &ExecutionContext,
        name: &str,
        message: String,
        help: String,
    ) -> Result<(), Interrupt> {
        self.refuse(context, name, message, Some(help))
    }

    async fn ask_to_retry(
        &self,
        context: &ExecutionContext,
        failure: Interrupt,
        details: &str,
        is_last_chance: bool,
    ) -> Result<(), Interrupt> {
        let may_ask = self.options.asks_on_failure || (is_last_chance && self.environment.is_attended());
        self.ask_what_now(context, failure, details, may_ask)
            .await
            .map(drop)
    }

    async fn refuse_beside_broken(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
    ) -> Result<(), Interrupt> {
        self.left_hosts().refuse_others(context, node).await
    }

    fn note_disturbing_probe(&self) {
        self.command_effects.has_disturbed.set(true);
    }

    fn stored_state(&self, node: &NodeName) -> Option<HostState> {
        self.left_hosts().state_before(node)
    }

    async fn store_baseline(&self, node: &NodeName, baseline: &Baseline) {
        self.records().note_baseline(node, baseline).await;
    }

    fn note_compared(&self, node: &NodeName, baseline: Baseline) {
        self.records().note_compared(node, baseline);
    }

    fn note_failed_return(&self, context: &ExecutionContext, service: &ServiceTarget) {
        self.records().note_failed_return(context, service);
    }

    fn note_crash(&self, node: &NodeName, fault: String, units: Vec<String>, member: Option<&ServiceTarget>) {
        self.records().note_crash(node, fault, units, member);
    }
}
