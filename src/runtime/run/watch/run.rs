//! What the watch needs of the run around it.

use std::cell::RefMut;
use std::time::Duration;

use async_trait::async_trait;

use super::record::{Baseline, Records};
use crate::diagnostic::Spanned;
use crate::evaluate::{Ask, Reply};
use crate::inventory::{NodeName, NodeSet};
use crate::library::{HostState, UnitState};
use crate::plan::ServiceTarget;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::progress::Waiter;
use crate::syntax::{ServiceAction, Test};
use crate::value::CommandLine;

/// What stays the same during a run.
#[derive(Clone, Copy)]
pub(in crate::run) struct Circumstances {
    /// `false` for a line at the prompt, after which there is always another.
    pub is_runbook: bool,
    /// Whether the probes of the user's own text are suspected of changing something.
    pub doubts_probes: bool,
    pub fan_out: usize,
    /// `--timeout`, or zero.
    pub timeout: Duration,
}

/// A service that the run has stopped on a host.
pub(in crate::run) struct Stop {
    pub service: ServiceTarget,
    /// Whether somebody has said that it may stay so.
    pub is_meant: bool,
}

#[async_trait(?Send)]
pub(in crate::run) trait Run: Waiter {
    fn host_records(&self) -> RefMut<'_, Records>;

    // What kind of run this is.

    fn is_dry_run(&self) -> bool;
    fn is_simulation(&self) -> bool;
    fn is_replaying(&self) -> bool;
    /// Whether the journal shows that an earlier attempt has gone on from here.
    fn is_history(&self, context: &ExecutionContext) -> bool;
    /// Whether the run has stopped in the middle of this host's block, and has been resumed since.
    fn was_interrupted(&self, context: &ExecutionContext) -> bool;
    /// Whether an earlier attempt has failed in this block, or had to start it over.
    fn is_repeated(&self, context: &ExecutionContext) -> bool;
    /// Whether the command is `take-out` or `put-back`.
    fn is_absence_command(&self) -> bool;
    /// Whether a host is being taken out or put back.
    fn has_absence_begun(&self) -> bool;

    // Hosts.

    /// `false` in a replay whose journal lacks this probe.
    fn may_probe(&self, context: &ExecutionContext, node: &NodeName, command: &CommandLine) -> bool;
    async fn probe(&self, context: &ExecutionContext, ask: &Ask) -> Reply;
    async fn probe_status(&self, context: &ExecutionContext, node: &NodeName, command: CommandLine) -> Reply;
    async fn holds(&self, context: &ExecutionContext, test: &Spanned<Test>) -> bool;
    /// Forgets what services were last seen doing.
    fn forget_sightings(&self);
    /// Sends a change, whatever its exit status will be.
    async fn attempt(
        &self,
        context: &ExecutionContext,
        what: String,
        command: CommandLine,
    ) -> Result<(), Interrupt>;
    fn is_left_out(&self, node: &NodeName) -> bool;

    // Services.

    fn roles_of(&self, node: &NodeName) -> Vec<ServiceTarget>;
    /// Whether the host is a member that the run has not taken down.
    fn should_serve(&self, member: &ServiceTarget, node: &NodeName) -> bool;
    async fn is_member_up(&self, context: &ExecutionContext, member: &ServiceTarget, node: &NodeName)
    -> bool;
    /// The members that are down, and that no token explains. It is empty if they cannot be counted.
    async fn find_down(&self, context: &ExecutionContext, service: &ServiceTarget) -> NodeSet;
    async fn command_of(
        &self,
        context: &ExecutionContext,
        service: &ServiceTarget,
        action: ServiceAction,
    ) -> Option<CommandLine>;
    async fn state_of(
        &self,
        context: &ExecutionContext,
        service: &ServiceTarget,
        node: &NodeName,
    ) -> Option<UnitState>;
    /// Whether a service may be a job, since its `status` has not shown it running.
    fn may_be_job(&self, service: &ServiceTarget, node: &NodeName) -> bool;
    fn stops_on(&self, node: &NodeName) -> Vec<Stop>;
    fn has_stopped_anything(&self) -> bool;
    /// Whether the observer has seen one of these commands take a module's service down.
    fn has_taken_service_down(&self, commands: &[String]) -> bool;

    // Refusals.

    /// Returns `Ok` if `--override` lifts the check of this name.
    fn refuse(
        &self,
        context: &ExecutionContext,
        name: &str,
        message: String,
        help: String,
    ) -> Result<(), Interrupt>;
    /// Returns `Ok` if a person wants another try. `is_last_chance`: one who is there is asked even with `--yes`.
    async fn ask_to_retry(
        &self,
        context: &ExecutionContext,
        failure: Interrupt,
        details: &str,
        is_last_chance: bool,
    ) -> Result<(), Interrupt>;
    /// Refuses if the same job has left another host broken.
    async fn refuse_beside_broken(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
    ) -> Result<(), Interrupt>;
    fn note_disturbing_probe(&self);

    // What outlasts the run.

    /// The host as it was before an earlier run has left it out.
    fn stored_state(&self, node: &NodeName) -> Option<HostState>;
    async fn store_baseline(&self, node: &NodeName, baseline: &Baseline);
    fn note_compared(&self, node: &NodeName, baseline: Baseline);
    fn note_failed_return(&self, context: &ExecutionContext, service: &ServiceTarget);
    fn note_crash(&self, node: &NodeName, fault: String, units: Vec<String>, member: Option<&ServiceTarget>);
}
