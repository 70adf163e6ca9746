use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;

use super::RunEnvironment;
use super::RunOptions;
use super::execution_context::ExecutionContext;
use super::executor::Executor;
use super::gate::count::count_members;
use super::gate::forecast::{Departure, Forecast};
use super::session_state::SessionState;
use crate::check::conventions::{GLANCE, HEALTHY};
use crate::check::{Members, ServiceDefinition};
use crate::diagnostic::{Span, Spanned};
use crate::evaluate::{Ask, AskKind, Context, ExecutionTarget, Frame, Reply, Stop};
use crate::guard::Verdict;
use crate::inventory::NodeSet;
use crate::journal::Event;
use crate::plan::{Plan, ServiceTarget};
use crate::simulator::Sight;
use crate::syntax::{Arguments, Expression, GuardCall, Statement, Test};
use crate::transport::Io;
use crate::value::{CommandLine, Value, masked_facts};
/// How long a node may take to answer at all.
const ANSWER_LIMIT: Duration = Duration::from_secs(20);

/// The state of a cluster in a few words, as the prompt shows it.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ClusterStatus {
    /// The roles, each with its members.
    pub roles: Vec<RoleStatus>,
    /// What the module says of it in a few words.
    pub words: Vec<String>,
    /// Each system's `healthy`, the guards before a stop as if nothing were to be lost, and those watched.
    pub guards: Vec<(String, Verdict)>,
    /// What was measured for it: the facts, by their names.
    pub facts: Vec<(String, Value)>,
}

/// A guard that somebody watches.
#[derive(Debug, Clone)]
pub struct WatchedGuard {
    /// `module.name`, or the guard as it was written with what it is given.
    pub name: String,
    /// What is asked.
    pub test: Spanned<Test>,
}

/// The members of a role.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RoleStatus {
    /// What it is called: its service, with the module where that has another name.
    pub name: String,
    /// How many members there are: a node may have several.
    pub members: usize,
    /// How many of them are surely up.
    pub up: usize,
    /// The nodes with one that is not.
    pub down: NodeSet,
    /// Why nothing is known of them.
    pub blind: Option<String>,
    /// Why no further member may be taken away; `None` when one may.
    pub exhausted: Option<String>,
}

pub fn status_in<'a>(
    plan: &'a Plan,
    io: Io<'a>,
    (options, environment): (&'a RunOptions, &'a RunEnvironment),
    session: &'a SessionState,
    watched: &'a [WatchedGuard],
) -> LocalBoxFuture<'a, ClusterStatus> {
    Box::pin(async move {
        let mut nobody: Vec<Event> = Vec::new();
        let executor = Executor::new(plan, io, (options, environment), session, &mut nobody);
        let context = ExecutionContext::default();
        let found = executor
            .measured(&context, |evaluator, _| look(&executor, evaluator, watched))
            .await;
        // What fails is part of what is seen; nothing else ends a look.
        let mut status = found.unwrap_or_default();
        let secrets = plan.inventory.secrets();
        let of_guards = status.guards.iter_mut().map(|(_, verdict)| &mut verdict.reason);
        let of_roles = status
            .roles
            .iter_mut()
            .flat_map(|role| role.blind.iter_mut().chain(&mut role.exhausted));
        for text in of_guards.chain(of_roles).chain(&mut status.words) {
            secrets.mask(text);
        }
        status.facts = masked_facts(status.facts, secrets);
        status
    })
}

/// Looks at a cluster for how a simulated one is to begin: what these facts come to, who is down, and
/// which nodes do not answer. Nothing is changed.
pub fn survey<'a>(
    plan: &'a Plan,
    io: Io<'a>,
    options: &'a RunOptions,
    facts: &'a [&'a str],
) -> LocalBoxFuture<'a, Sight> {
    Box::pin(async move {
        let mut nobody: Vec<Event> = Vec::new();
        let session = SessionState::default();
        let environment = RunEnvironment::default();
        let executor = Executor::new(plan, io, (options, &environment), &session, &mut nobody);
        let found = executor
            .measured(&ExecutionContext::default(), |evaluator, _| see(evaluator, facts))
            .await;
        found.unwrap_or_default()
    })
}

fn see(evaluator: &Context<'_>, facts: &[&str]) -> Result<Sight, Stop> {
    let mut needs = Needs::default();
    let mut sight = Sight::default();
    for node in evaluator.inventory.nodes() {
        let ask = Ask {
            node: Some(node.name.clone()),
            command: CommandLine::from_quoted("true"),
            limit: ANSWER_LIMIT,
            input: None,
            kind: AskKind::Probe,
        };
        let replied = evaluator.measured.reply(&ask);
        let replied = needs.take(replied.ok_or_else(|| Stop::Need(vec![ask])));
        if let Some(Reply::Silent(_)) = replied.as_deref() {
            sight.silent.insert(node.name.clone());
        }
    }
    for fact in facts {
        if evaluator.program.fact(&evaluator.program.module, fact).is_some()
            && let Some(value) = needs.take(value_of(evaluator, fact))
        {
            sight.facts.insert((*fact).to_owned(), value);
        }
    }
    for service in evaluator.program.all_services() {
        let group = evaluator.groups.of(evaluator.inventory, &service.group).cloned();
        if let (Some(members), Some(group)) = (&service.members, group)
            && !group.is_empty()
        {
            let frame = Frame::fresh(&service.module, ExecutionTarget::Nowhere);
            let counted = needs.take(count_members(evaluator, &frame, members, group));
            if let Some(counted) = counted.filter(|counted| counted.blind.is_none()) {
                sight.down.insert(service.name.clone(), counted.down);
            }
        }
    }
    needs.end(sight)
}

/// Evaluates everything, and collects what must be asked for it.
fn look(
    executor: &Executor<'_>,
    evaluator: &Context<'_>,
    watched: &[WatchedGuard],
) -> Result<ClusterStatus, Stop> {
    // The cluster may still show members as up that this session has stopped.
    let lagging = {
        let state = executor.state.borrow();
        state
            .gate
            .tokens()
            .masks_of(|service, node| state.stopped.has_all_of(service, node))
    };
    // Guards do not believe what is shown of a node that has lost one of several members; whoever looks wants to see it.
    let measured = evaluator.measured.apart();
    let shown = &Context {
        masks: &lagging,
        measured: &measured,
        ..*evaluator
    };
    let mut needs = Needs::default();
    let mut status = ClusterStatus::default();
    let mut facts: Vec<String> = Vec::new();
    let mut guards: Vec<String> = Vec::new();
    for service in evaluator.program.all_services() {
        // A module may come along whose services are not there at all.
        let group = evaluator.groups.of(evaluator.inventory, &service.group);
        let group = group.cloned().unwrap_or_default();
        if group.is_empty() {
            continue;
        }
        let health = format!("{}.{HEALTHY}", service.module);
        for name in [health].into_iter().chain(guards_before_stop(evaluator, service)) {
            if !guards.contains(&name) {
                guards.push(name);
            }
        }
        let Some(members) = &service.members else { continue };
        let fact = format!("{}.{}", service.module, members.fact);
        if facts.contains(&fact) {
            continue;
        }
        facts.push(fact);
        let found = look_at_role(executor, (evaluator, shown), service, members, group);
        status.roles.extend(needs.take(found));
    }
    for fact in evaluator.program.all_facts() {
        if fact.name == GLANCE && fact.parameters.is_empty() {
            let value = needs.take(value_of(shown, &fact.qualified_name()));
            status.words.extend(value.map(|value| match value {
                Value::Unknown(_) => "unknown".to_owned(),
                known => known.to_string(),
            }));
        }
    }
    for name in &guards {
        if let Some(verdict) = needs.take(verdict_of(evaluator, name)).flatten() {
            status.guards.push((name.clone(), verdict));
        }
    }
    let frame = Frame::fresh(&evaluator.program.module, ExecutionTarget::Nowhere);
    for guard in watched.iter().filter(|guard| !guards.contains(&guard.name)) {
        if let Some(verdict) = needs.take(evaluator.judge(&frame, &guard.test)) {
            status.guards.push((guard.name.clone(), verdict));
        }
    }
    for fact in facts {
        if let Some(value) = needs.take(value_of(shown, &fact)) {
            status.facts.push((fact, value));
        }
    }
    needs.end(status)
}

/// The members of a role as they are shown, and whether a further one may go, as guards see them.
fn look_at_role(
    executor: &Executor<'_>,
    (evaluator, shown): (&Context<'_>, &Context<'_>),
    service: &Arc<ServiceDefinition>,
    members: &Members,
    group: NodeSet,
) -> Result<RoleStatus, Stop> {
    let frame = Frame::fresh(&service.module, ExecutionTarget::Nowhere);
    let (gate, role) = (
        Forecast::new(executor, evaluator),
        ServiceTarget::whole(service.clone()),
    );
    let counted = gate.members(&role)?;
    let departure = Departure {
        roles: vec![&role],
        ..Departure::default()
    };
    // One of two members may be the leader, which its guards keep up.
    let mut exhausted = counted.blind.is_none().then(|| "none is up".to_owned());
    for node in counted.members.difference(&counted.down).iter().take(2) {
        if exhausted.is_some() {
            exhausted = gate.obstacle(node, &departure, || Ok(None))?.map(|it| it.summary);
        }
    }
    let counted = count_members(shown, &frame, members, group)?;
    let without_row = counted.members.difference(&counted.named).len();
    Ok(RoleStatus {
        name: label(service),
        members: counted.rows.0 + without_row,
        up: counted.rows.1,
        down: counted.down,
        blind: counted.blind,
        exhausted,
    })
}

/// What must be asked before everything can be evaluated.
#[derive(Default)]
pub(super) struct Needs {
    asks: Vec<Ask>,
    known: HashSet<Ask>,
}

impl Needs {
    /// The value, unless something must be asked for it, or it cannot be had.
    pub(super) fn take<T>(&mut self, found: Result<T, Stop>) -> Option<T> {
        match found {
            Ok(value) => return Some(value),
            Err(Stop::Need(asks)) => {
                for ask in asks {
                    if self.known.insert(ask.clone()) {
                        self.asks.push(ask);
                    }
                }
            }
            Err(Stop::Fail(_)) => {}
        }
        None
    }

    pub(super) fn end<T>(self, found: T) -> Result<T, Stop> {
        match self.asks.is_empty() {
            true => Ok(found),
            false => Err(Stop::Need(self.asks)),
        }
    }
}

/// The guards that are asked before a service is stopped, by `module.name`.
fn guards_before_stop(evaluator: &Context<'_>, service: &ServiceDefinition) -> Vec<String> {
    let asked = service
        .before_stop
        .iter()
        .filter_map(|statement| match &statement.node {
            Statement::Require { test, .. } => match &test.node {
                Test::Guard(call) => evaluator.program.guard(&service.module, &call.name.node),
                Test::Condition(_) => None,
            },
            _ => None,
        });
    asked.map(|guard| guard.qualified_name()).collect()
}

/// What a guard answers that is given nothing; `None` for one that needs more.
pub(super) fn verdict_of(evaluator: &Context<'_>, name: &str) -> Result<Option<Verdict>, Stop> {
    let frame = Frame::fresh(&evaluator.program.module, ExecutionTarget::Nowhere);
    let Some(guard) = evaluator.program.guard(&frame.module, name) else {
        return Ok(None);
    };
    if guard.uses_node
        || guard
            .parameters
            .iter()
            .any(|parameter| parameter.default.is_none())
    {
        return Ok(None);
    }
    let call = GuardCall {
        name: Spanned::new(name.to_owned(), Span::default()),
        arguments: Arguments::default(),
    };
    evaluator.guard(&frame, &call).map(Some)
}

pub(super) fn value_of(evaluator: &Context<'_>, fact: &str) -> Result<Value, Stop> {
    let frame = Frame::fresh(&evaluator.program.module, ExecutionTarget::Nowhere);
    let call = Expression::Call {
        name: Spanned::new(fact.to_owned(), Span::default()),
        arguments: Vec::new(),
    };
    evaluator.evaluate(&frame, &Spanned::new(call, Span::default()))
}

/// `etcd` and `redis-server`, but `galera mariadb`.
fn label(service: &ServiceDefinition) -> String {
    match service.name.contains(&service.module) {
        true => service.name.clone(),
        false => format!("{} {}", service.module, service.name).trim().to_owned(),
    }
}
