//! Measures facts and guards outside a run: for `status`, `init` and the checks before a run.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;

use super::RunEnvironment;
use super::RunOptions;
use super::cluster_status::{Needs, value_of, verdict_of};
use super::execution_context::ExecutionContext;
use super::executor::Executor;
use super::gate::count::Counted;
use super::gate::forecast::{Departure, Forecast};
use super::session_state::SessionState;
use crate::check::ServiceDefinition;
use crate::check::conventions::{HEALTHY, ON_HAND_OVER, ON_LEAVE_HOST};
use crate::diagnostic::{Span, Spanned};
use crate::evaluate::{Context, ExecutionTarget, Frame, Reply, Stop};
use crate::guard::Verdict;
use crate::inventory::{Absences, NodeName, NodeSet};
use crate::journal::Event;
use crate::messages;
use crate::plan::{Plan, ServiceTarget, Step};
use crate::syntax::{Arguments, Expression, GuardCall, ServiceAction};
use crate::transport::{Answers, Clock, Io, Transport};
use crate::value::{CommandLine, Truth, Value};

/// Asks questions about a cluster; nothing is recorded.
pub struct Inspector<'w>(Executor<'w>);

/// The state of one system.
#[derive(Debug, Default, Serialize)]
pub struct SystemStatus {
    pub name: String,
    /// `None` if it cannot be measured.
    pub healthy: Option<bool>,
    /// Why it is not healthy.
    pub reason: Option<String>,
    pub leader: Option<NodeName>,
    /// For each of its hosts, why it cannot be taken down now.
    #[serde(skip)]
    pub obstacles: BTreeMap<NodeName, Option<String>>,
    /// Whether the leader could go once a run has handed its role over.
    #[serde(skip)]
    pub can_hand_over: bool,
    /// The nodes on which each service is not surely up.
    #[serde(skip)]
    pub down: Vec<(Arc<ServiceDefinition>, NodeSet)>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub logs: Vec<MemberLog>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub next_steps: Vec<String>,
}

/// The last log lines of a member that is down.
#[derive(Debug, Serialize)]
pub struct MemberLog {
    pub service: String,
    pub node: NodeName,
    pub lines: Vec<String>,
}

fn context_on(module: &str, node: &NodeName, as_root: bool) -> ExecutionContext {
    ExecutionContext {
        frame: Frame::fresh(module, ExecutionTarget::Node(node.clone())),
        as_root,
        ..ExecutionContext::default()
    }
}

impl Inspector<'_> {
    pub async fn with<T>(
        plan: &Plan,
        transport: &dyn Transport,
        clock: &dyn Clock,
        inspect: impl AsyncFnOnce(&Inspector<'_>) -> T,
    ) -> T {
        let (person, options, session) = (Answers::default(), RunOptions::default(), SessionState::default());
        let mut events: Vec<Event> = Vec::new();
        let io = Io {
            transport,
            clock,
            person: &person,
        };
        inspect(&Inspector(Executor::new(
            plan,
            io,
            (&options, &RunEnvironment::default()),
            &session,
            &mut events,
        )))
        .await
    }

    pub async fn probe(&self, node: &NodeName, command: CommandLine, as_root: bool) -> Reply {
        self.0
            .probe_status(&context_on("", node, as_root), node, command)
            .await
    }

    /// Counts these hosts as down from now on.
    pub fn count_as_out(&self, absences: Absences) {
        self.0.environment.absences.replace(absences);
    }

    /// Takes steps on a node, and ignores how they end.
    pub async fn attempt(&self, node: &NodeName, steps: &[Step]) {
        let context = context_on(&self.0.plan.program.module, node, false);
        drop(self.0.scoped(context, steps).await);
    }

    /// Whether the unit of a service runs, however well.
    pub async fn runs(&self, node: &NodeName, target: &ServiceTarget) -> bool {
        let context = context_on("", node, false);
        let status = self.0.services().status(&context, node, target).await;
        matches!(status, Ok(Some(true)))
    }

    pub async fn service_command(
        &self,
        node: &NodeName,
        target: &ServiceTarget,
        action: ServiceAction,
    ) -> Option<CommandLine> {
        self.0
            .services()
            .action_command(&context_on("", node, false), target, action)
            .await
            .ok()
    }

    /// A guard without arguments, if the module has it.
    pub async fn guard(&self, module: &str, name: &str, node: &NodeName, as_root: bool) -> Option<Verdict> {
        let name = Spanned::new(format!("{module}.{name}"), Span::default());
        self.0.plan.program.guard(module, &name.node)?;
        let call = GuardCall {
            name,
            arguments: Arguments::default(),
        };
        let context = context_on(module, node, as_root);
        self.0
            .measured(&context, |evaluator, frame| evaluator.guard(frame, &call))
            .await
            .ok()
    }

    /// A fact without arguments, if the module has it.
    pub async fn fact(&self, module: &str, name: &str, node: &NodeName) -> Option<Value> {
        let name = format!("{module}.{name}");
        self.0.plan.program.fact(module, &name)?;
        let written = Spanned::new(Expression::Name(name), Span::default());
        self.0
            .value(&context_on(module, node, false), &written)
            .await
            .ok()
    }

    /// The health of a module's system.
    pub async fn system(&self, module: &str) -> SystemStatus {
        self.inspect(module, false).await
    }

    /// The same, and which hosts it lets go. Each probe is sent once, however many guards need it.
    pub async fn system_with_hosts(&self, module: &str) -> SystemStatus {
        self.inspect(module, true).await
    }

    async fn inspect(&self, module: &str, with_hosts: bool) -> SystemStatus {
        let context = ExecutionContext::default();
        let found = self.0.measured(&context, |evaluator, _| {
            self.measure(evaluator, module, with_hosts)
        });
        SystemStatus {
            name: module.to_owned(),
            ..found.await.unwrap_or_default()
        }
    }

    fn measure(&self, evaluator: &Context<'_>, module: &str, with_hosts: bool) -> Result<SystemStatus, Stop> {
        let (mut needs, mut status) = (
            Needs::default(),
            SystemStatus {
                healthy: Some(true),
                ..SystemStatus::default()
            },
        );
        match verdict_of(evaluator, &format!("{module}.{HEALTHY}")) {
            Ok(Some(verdict)) if !verdict.holds() => {
                status.report((verdict.truth == Truth::No).then_some(false), verdict.reason)
            }
            Err(Stop::Fail(error)) => status.report(None, error.to_string()),
            other => drop(needs.take(other)),
        }
        let leader = evaluator.program.leader_fact(module);
        if let Some(Value::Node(node)) =
            leader.and_then(|fact| needs.take(value_of(evaluator, &format!("{module}.{}", fact.name))))
        {
            status.leader = Some(node);
        }
        let mut gate = Forecast::new(&self.0, evaluator);
        gate.needs_proof = true;
        let services = evaluator
            .program
            .guarded_services()
            .filter(|it| it.module == module);
        let roles: Vec<_> = services.cloned().map(ServiceTarget::whole).collect();
        for role in &roles {
            let counted = gate.members(role)?;
            status.down.push((role.service.clone(), counted.down.clone()));
            let doubt = status.judge_members(&role.service, &counted, &self.0.group_of(&role.service));
            let departure = Departure {
                roles: vec![role],
                ..Departure::default()
            };
            for node in counted.members.iter().filter(|_| with_hosts) {
                let why = doubt
                    .clone()
                    .or_else(|| summarise(&gate, node, &departure, &mut needs));
                let obstacle = status.obstacles.entry(node.clone()).or_default();
                *obstacle = obstacle.take().or(why);
            }
        }
        let mut departure = Departure {
            host_verbs: Vec::from_iter(evaluator.program.leaving_verb(module, ON_LEAVE_HOST)),
            host_guards: evaluator.program.leaving_guards(),
            ..Departure::default()
        };
        departure.host_guards.retain(|it| it.module == module);
        if let Some(leader) = status
            .leader
            .as_ref()
            .filter(|_| with_hosts && status.healthy == Some(true))
        {
            let roles = Vec::from_iter(
                roles
                    .iter()
                    .filter(|it| self.0.group_of(&it.service).contains(leader)),
            );
            let has_verb = |role: &&ServiceTarget| {
                evaluator
                    .program
                    .service_verb(&role.service, ON_HAND_OVER)
                    .is_some()
            };
            let departure = Departure {
                handed_over: roles.iter().copied().filter(has_verb).collect(),
                roles,
                host_verbs: departure.host_verbs.clone(),
                host_guards: departure.host_guards.clone(),
            };
            status.can_hand_over = !departure.handed_over.is_empty()
                && summarise(&gate, leader, &departure, &mut needs).is_none();
        }
        for node in evaluator
            .inventory
            .nodes()
            .map(|it| &it.name)
            .filter(|_| with_hosts)
        {
            if status.obstacles.get(node).is_none_or(Option::is_none)
                && let Some(why) = summarise(&gate, node, &departure, &mut needs)
            {
                status.obstacles.insert(node.clone(), Some(why));
            }
        }
        needs.end(status)
    }
}

/// Why the gate would refuse a host.
fn summarise(
    gate: &Forecast<'_, '_>,
    node: &NodeName,
    departure: &Departure<'_>,
    needs: &mut Needs,
) -> Option<String> {
    match gate.obstacle(node, departure, || Ok(None)) {
        Err(Stop::Fail(error)) => Some(error.to_string()),
        found => needs.take(found).flatten().map(|it| it.summary),
    }
}

impl SystemStatus {
    /// Reports what is wrong with the members of a service. Returns why a run would not even begin.
    fn judge_members(
        &mut self,
        service: &ServiceDefinition,
        counted: &Counted,
        group: &NodeSet,
    ) -> Option<String> {
        let differences = service.members.as_ref().and_then(|_| counted.differences(group));
        match (&counted.blind, &differences) {
            (Some(why), _) => self.report(None, why.clone()),
            (None, Some(parts)) => self.report(
                Some(false),
                messages::group_differs(&service.group, &service.name, &parts),
            ),
            _ if !counted.down.is_empty() => self.report(
                Some(false),
                format!("{} is down on {}", service.name, counted.down),
            ),
            _ => {}
        }
        if counted.blind.is_some() || (counted.down == counted.members && counted.gone.is_empty()) {
            return Some("its members cannot be counted".to_owned());
        }
        differences.map(|_| format!("the group `{}` does not match the actual members", service.group))
    }

    /// Keeps the first reason why the system is not healthy.
    pub fn report(&mut self, healthy: Option<bool>, reason: String) {
        if self.reason.is_none() {
            (self.healthy, self.reason) = (healthy, Some(reason));
        }
    }
}
