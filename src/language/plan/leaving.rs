//! Puts the modules' steps for a leaving host around a statement that takes it away.
//!
//! They become ordinary steps of the plan, so a run, a plan and a rehearsal need no rules of their own.

use std::sync::Arc;

use super::PlanError;
use super::build::Builder;
use super::service_target::service_key;
use super::step::{Step, StepKind};
use super::take_out::{HostVerb, MARK, TakenOut};
use crate::check::conventions::{
    ON_HAND_OVER, ON_KEEP, ON_KEEP_POOLS, ON_LEAVE, ON_LEAVE_ALERTS, ON_LEAVE_HOST, ON_LEAVE_POOLS,
};
use crate::check::{Effect, ServiceDefinition, VerbDefinition};
use crate::diagnostic::{Span, Spanned};
use crate::evaluate::{describe, describe_nodes};
use crate::inventory::NodeSet;
use crate::syntax::{
    Arguments, CommandCall, CompareOperator, Expression, ServiceAction, Statement, Variable, VerbCall,
};

/// A statement that takes a host, or some of its services, away for a while.
#[derive(Default)]
struct Leaving {
    /// `restart`, `stop`, `reboot`, `losing` or `run`, for verbs that want to know.
    action: &'static str,
    services: Vec<Arc<ServiceDefinition>>,
    /// Those that the statement reaches under another name. Only the take-out asks their budgets.
    unnamed: Vec<Arc<ServiceDefinition>>,
    is_whole_host: bool,
    /// Whether the script asks for it, so that even services that it has stopped take part.
    is_requested: bool,
    /// Verbs that `risk … before=` asks for, by module and name.
    verbs: Vec<(String, String)>,
}

impl Builder<'_> {
    pub fn without_take_out<T>(&mut self, build: impl FnOnce(&mut Self) -> T) -> T {
        self.taking_out(TakenOut::never(), build)
    }

    fn taking_out<T>(&mut self, inner: TakenOut, build: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.taken_out, inner);
        let built = build(self);
        self.taken_out = outer;
        built
    }

    pub fn kind_with_take_out(
        &mut self,
        module: &str,
        statement: &Spanned<Statement>,
        id: super::StepId,
    ) -> Result<Option<StepKind>, PlanError> {
        let at = statement.span;
        let plain = |it: &mut Self| it.kind(module, &statement.node, at);
        let mut unnamed = self.declared_behind_unit(module, &statement.node);
        unnamed.retain(|it| !self.is_stopped(it));
        let leaving = match &statement.node {
            _ if self.taken_out.is_off => None,
            Statement::Outage { .. } | Statement::Locally(_) => return self.without_take_out(plain),
            Statement::Losing { services, .. }
                if services.take_out() == Some(false) && unnamed.is_empty() =>
            {
                return self.without_take_out(plain);
            }
            Statement::On(on) => {
                let nodes = describe_nodes(&on.nodes.node);
                let inner = match nodes == "$node" {
                    true => self.taken_out.clone(),
                    false => TakenOut {
                        nodes,
                        ..TakenOut::default()
                    },
                };
                return self.taking_out(inner, plain);
            }
            other => self.leaving(module, other),
        };
        let work = |it: &mut Self| Ok(Vec::from_iter(plain(it)?.map(|kind| Step { id, span: at, kind })));
        let taken_out = match leaving {
            Some(mut leaving) => {
                leaving.services.extend(unnamed.iter().cloned());
                self.around(Leaving { unnamed, ..leaving }, at, work)?
            }
            None if unnamed.is_empty() => None,
            // `take-out=no` spares the steps of the modules, but no budget.
            None => Some(take_out(&unnamed, work(self)?, at)),
        };
        if taken_out.is_some() {
            return Ok(taken_out);
        }
        self.note_stops(module, &statement.node);
        plain(self)
    }

    /// One take-out for the rest of a host's block, if that begins with a stop and brings the same services back.
    pub fn around_stop(
        &mut self,
        module: &str,
        rest: &[Spanned<Statement>],
    ) -> Result<Option<StepKind>, PlanError> {
        let (first, at) = (&rest[0], rest[0].span);
        let mut stopped = match &first.node {
            // The start in a `finally` must come before the host returns, so the take-out begins with it.
            Statement::Finally(body) => {
                let started = self.acted_on_within(module, body, ServiceAction::Start);
                let mut stopped = self.acted_on_within(module, &rest[1..], ServiceAction::Stop);
                stopped.retain(|it| started.contains(it));
                stopped
            }
            Statement::Service(_) => self.acted_on(module, &first.node, ServiceAction::Stop),
            _ => self.acted_on_within(module, &rest[..1], ServiceAction::Stop),
        };
        let pool = |word: &String| {
            self.service_by_key(word)
                .filter(|it| self.program.is_pool_membership(it))
        };
        // A pool's stand-in follows the real service, whichever way that is started again.
        if stopped.iter().any(|it| pool(it).is_none()) && !matches!(first.node, Statement::Service(_)) {
            stopped.retain(|it| pool(it).is_none());
        }
        // A `finally` runs after the end of `losing`, which demands a service with steps of its own back.
        let has_own_steps = |word: &String| {
            let service = self.service_by_key(word);
            service.is_some_and(|it| self.program.service_verb(it, ON_LEAVE).is_some())
        };
        let is_started = |word: &String| {
            let starts = |it: &Spanned<Statement>| {
                let within = self.acted_on_within(module, std::slice::from_ref(it), ServiceAction::Start);
                within.contains(word)
                    || self
                        .acted_on(module, &it.node, ServiceAction::Start)
                        .contains(word)
            };
            rest.iter().any(|it| match &it.node {
                Statement::Finally(body) => body.iter().any(starts) && !has_own_steps(word),
                Statement::Reboot(arguments) => arguments.take_out() != Some(false),
                _ => starts(it),
            })
        };
        // Any command may start a pool's unit again, and the balancers' checks will tell. But a start after the block
        // shows that the unit stays down until then.
        let end = rest[rest.len() - 1].span;
        let may_return = |word: &String| pool(word).is_some_and(|it| !self.program.starts_after(it, end));
        if self.taken_out.is_off
            || stopped.is_empty()
            || !stopped.iter().all(|it| is_started(it) || may_return(it))
        {
            return Ok(None);
        }
        let leaving = Leaving {
            action: "stop",
            services: stopped
                .iter()
                .filter_map(|it| self.service_by_key(it).cloned())
                .collect(),
            ..Leaving::default()
        };
        self.around(leaving, at, |it| it.steps(module, rest))
    }

    /// Inside a take-out, a cleanup runs while its host is still out. Those of standard modules restore a state.
    pub fn may_take_out_in_cleanup(&self, body: &[Spanned<Statement>]) -> bool {
        let is_own = |it: &Spanned<Statement>| !self.program.origin(it.span).is_standard();
        self.taken_out.called.is_empty() && body.first().is_some_and(is_own)
    }

    fn service_by_key(&self, key: &str) -> Option<&Arc<ServiceDefinition>> {
        self.program
            .all_services()
            .into_iter()
            .find(|it| service_key(it) == key)
    }

    /// What a statement stops or starts: services as `module.name`, and instances as they are written.
    fn acted_on(&self, module: &str, statement: &Statement, action: ServiceAction) -> Vec<String> {
        match statement {
            Statement::Service(call) if call.action.node == action => {
                let words = call.arguments.positional.iter().map(|it| describe(&it.node));
                words
                    .map(|word| {
                        self.program
                            .service(module, &word)
                            .map_or(word, |it| service_key(it))
                    })
                    .collect()
            }
            Statement::Command(call) => {
                let impact = self.program.impact_of(call, self.arguments);
                if impact.is_empty() {
                    return Vec::new();
                }
                let is_wanted = |effect: Effect| match action {
                    ServiceAction::Stop => effect == Effect::Stop,
                    _ => effect.starts(),
                };
                let services = self.program.all_services().into_iter();
                services
                    .filter(|it| impact.written_effect(it).is_some_and(is_wanted))
                    .map(|it| service_key(it))
                    .collect()
            }
            _ => Vec::new(),
        }
    }

    /// What the commands of a block stop or start on its host, at any depth.
    fn acted_on_within(
        &self,
        module: &str,
        block: &[Spanned<Statement>],
        action: ServiceAction,
    ) -> Vec<String> {
        let each = block.iter().flat_map(|it| match &it.node {
            Statement::On(_) | Statement::Locally(_) | Statement::Outage { .. } => Vec::new(),
            // `losing` has its own take-out.
            Statement::Losing { .. } if action == ServiceAction::Stop => Vec::new(),
            Statement::Command(call) if action == ServiceAction::Stop && !call.wants_take_out() => Vec::new(),
            Statement::Command(_) => self.acted_on(module, &it.node, action),
            other => {
                let bodies = other.bodies().into_iter();
                bodies
                    .flat_map(|body| self.acted_on_within(module, body, action))
                    .collect()
            }
        });
        each.collect()
    }

    fn note_stops(&mut self, module: &str, statement: &Statement) {
        if !self.taken_out.is_off {
            let here = |action| {
                let words = self.acted_on(module, statement, action).into_iter();
                Vec::from_iter(words.map(|word| (self.taken_out.nodes.clone(), word)))
            };
            let (started, stopped) = (here(ServiceAction::Start), here(ServiceAction::Stop));
            self.stopped.retain(|it| !started.contains(it));
            self.stopped.extend(stopped);
        }
    }

    /// Whether the script has stopped a service on these hosts. Its own steps would wait in vain for it to return.
    fn is_stopped(&self, service: &ServiceDefinition) -> bool {
        let mut stopped = self.stopped.iter();
        stopped.any(|(nodes, word)| *nodes == self.taken_out.nodes && *word == service_key(service))
    }

    /// The take-out around some steps; `None` if no module has anything to add.
    fn around(
        &mut self,
        mut leaving: Leaving,
        at: Span,
        work: impl FnOnce(&mut Self) -> Result<Vec<Step>, PlanError>,
    ) -> Result<Option<StepKind>, PlanError> {
        leaving
            .services
            .retain(|it| leaving.is_requested || !self.is_stopped(it));
        let leaving = &leaving;
        let mut inner = self.taken_out.clone();
        let (mut body, lost) = self.without_take_out(|it| it.leaving_steps(leaving, &mut inner, at))?;
        if body.is_empty() && leaving.unnamed.is_empty() {
            return Ok(None);
        }
        body.extend(self.taking_out(inner, work)?);
        Ok(Some(take_out(&lost, body, at)))
    }

    fn leaving(&self, module: &str, statement: &Statement) -> Option<Leaving> {
        let all = || Vec::from_iter(self.program.all_services().into_iter().cloned());
        let named = |arguments: &Arguments| {
            let words = arguments.positional.iter();
            let services = words.filter_map(|word| match &word.node {
                Expression::Word(name) | Expression::Name(name) => {
                    self.program.service(module, name).cloned()
                }
                _ => None,
            });
            services.collect()
        };
        let (action, services, request) = match statement {
            Statement::Losing { services, .. } if services.names_whole_host() => {
                ("losing", all(), Some(true))
            }
            Statement::Losing { services, .. } => ("losing", named(services), services.take_out()),
            Statement::Reboot(arguments) => ("reboot", all(), arguments.take_out()),
            Statement::Service(call) if call.action.node == ServiceAction::Restart => {
                ("restart", named(&call.arguments), call.arguments.take_out())
            }
            Statement::Command(call) => return self.leaving_by_command(call),
            _ => return None,
        };
        let is_whole_host = match statement {
            Statement::Losing { services, .. } => services.names_whole_host(),
            other => matches!(other, Statement::Reboot(_)),
        };
        (request != Some(false)).then_some(Leaving {
            action,
            services,
            is_whole_host,
            is_requested: request == Some(true),
            ..Leaving::default()
        })
    }

    /// A command gets the take-out of the statement with the same effect.
    fn leaving_by_command(&self, call: &CommandCall) -> Option<Leaving> {
        let impact = self.program.impact_of(call, self.arguments);
        if impact.is_empty() || !call.wants_take_out() {
            return None;
        }
        let is_whole_host = impact.reboots;
        let comes_back = |service: &&Arc<ServiceDefinition>| {
            is_whole_host
                || matches!(
                    impact.written_effect(service),
                    Some(Effect::Interrupt | Effect::Restart)
                )
        };
        let services = Vec::from_iter(
            self.program
                .all_services()
                .into_iter()
                .filter(comes_back)
                .cloned(),
        );
        let restarts = services
            .iter()
            .any(|it| impact.written_effect(it) == Some(Effect::Restart));
        (!services.is_empty() || !impact.verbs.is_empty()).then(|| Leaving {
            action: match (is_whole_host, restarts) {
                (true, _) => "reboot",
                (false, true) => "restart",
                (false, false) => "run",
            },
            services,
            is_whole_host,
            verbs: impact.verbs.clone(),
            ..Leaving::default()
        })
    }

    /// The steps before the statement, and the services whose budgets and guards come before those.
    fn leaving_steps(
        &mut self,
        leaving: &Leaving,
        TakenOut { called, kept, .. }: &mut TakenOut,
        at: Span,
    ) -> Result<(Vec<Step>, Vec<Arc<ServiceDefinition>>), PlanError> {
        let (program, inventory) = (self.program, self.inventory);
        let mut is_due = |module: &str, name: &str| {
            let key = format!("{module}.{name}");
            // A module that a group's name has suggested is a guess, and must not change anything.
            let takes_part = leaving.is_requested || !program.suggested.contains(module);
            let is_due = takes_part && !called.contains(&key);
            called.extend(is_due.then_some(key));
            is_due
        };
        let (mut calls, mut lost) = (Vec::new(), Vec::new());
        let mut call = |verb: &Arc<VerbDefinition>, nodes: Option<&NodeSet>| {
            let (verb, action, nodes) = (verb.clone(), leaving.action, nodes.cloned());
            calls.push(HostVerb { verb, action, nodes });
        };
        for (module, name) in &leaving.verbs {
            let verb = program
                .all_verbs()
                .into_iter()
                .find(|it| (&it.module, &it.name) == (module, name));
            if let Some(verb) = verb.filter(|_| is_due(module, name)) {
                call(verb, None);
            }
        }
        let only_asks = leaving.services.is_empty() && !leaving.verbs.is_empty();
        let whole_host = leaving.is_whole_host.then_some(ON_LEAVE_HOST);
        for name in whole_host
            .into_iter()
            .chain([ON_LEAVE_ALERTS, ON_LEAVE_POOLS])
            .filter(|_| !only_asks)
        {
            for verb in program.all_verbs() {
                if program
                    .leaving_verb(&verb.module, name)
                    .is_some_and(|it| Arc::ptr_eq(it, verb))
                    && is_due(&verb.module, name)
                {
                    let services = program.all_services().into_iter();
                    let pools =
                        services.filter(|it| it.module == verb.module && program.is_pool_membership(it));
                    let pools: Vec<_> = pools.filter(|_| name == ON_LEAVE_POOLS).cloned().collect();
                    let groups = pools.iter().filter_map(|it| inventory.group(&it.group));
                    let members = groups.fold(NodeSet::default(), NodeSet::with_all);
                    // Nothing drains a host outside the group, so it must be out of the pools already.
                    let keeper = program.leaving_verb(&verb.module, ON_KEEP_POOLS);
                    if let Some(keeper) = keeper.filter(|_| !pools.is_empty()) {
                        let hosts = NodeSet::from_iter(inventory.nodes().map(|it| it.name.clone()));
                        call(keeper, Some(&hosts.difference(&members)));
                    }
                    call(verb, (!pools.is_empty()).then_some(&members));
                    lost.extend(pools);
                }
            }
        }
        for prefix in [ON_LEAVE, ON_HAND_OVER] {
            for service in &leaving.services {
                let members = inventory.group(&service.group);
                let Some((verb, members)) = program.service_verb(service, prefix).zip(members) else {
                    continue;
                };
                if is_due(&verb.module, &verb.name) {
                    call(verb, Some(members));
                }
            }
        }
        // Guards refuse before any change where they can. But only `losing` and `reboot` demand a running service, and
        // the guards of a leader hold only after its hand-over.
        let early = leaving.services.iter().filter(|it| {
            it.instance.is_none()
                && program.service_verb(it, ON_HAND_OVER).is_none()
                && (["losing", "reboot"].contains(&leaving.action)
                    || program.service_verb(it, ON_LEAVE).is_some())
        });
        lost.extend(early.chain(&leaving.unnamed).cloned());
        lost.retain(|it| it.budget.is_some() || it.is_guarded());
        lost.sort_by_key(|it| service_key(it));
        lost.dedup_by_key(|it| service_key(it));
        let keeper = |left: &HostVerb| {
            let name = format!("{ON_KEEP}{}", left.verb.name.strip_prefix(ON_LEAVE)?);
            let verb = program.leaving_verb(&left.verb.module, &name)?.clone();
            Some(HostVerb { verb, ..left.clone() })
        };
        kept.extend(calls.iter().filter_map(keeper));
        // Time has passed since all verbs but the last. A `stop` gets its checks as a statement inside the take-out.
        let earlier = calls
            .iter()
            .rev()
            .skip(1)
            .rev()
            .filter(|_| leaving.action != "stop");
        let checks = Vec::from_iter(earlier.filter_map(keeper));
        Ok((self.calls(&[calls, checks].concat(), at)?, lost))
    }

    /// The steps that check that the host is still out, if this statement takes something down inside a take-out.
    pub fn keeping_steps(
        &mut self,
        module: &str,
        statement: &Spanned<Statement>,
    ) -> Result<Vec<Step>, PlanError> {
        let is_disruptive = || {
            self.leaving(module, &statement.node)
                .is_some_and(|it| it.action != "losing")
                || !self
                    .acted_on(module, &statement.node, ServiceAction::Stop)
                    .is_empty()
        };
        if self.taken_out.kept.is_empty() || !is_disruptive() {
            return Ok(Vec::new());
        }
        let kept = self.taken_out.kept.clone();
        self.without_take_out(|it| it.calls(&kept, statement.span))
    }

    pub fn calls(&mut self, calls: &[HostVerb], at: Span) -> Result<Vec<Step>, PlanError> {
        let steps = calls.iter().map(|it| self.call(it, at));
        steps.filter_map(Result::transpose).collect()
    }

    fn call(&mut self, call: &HostVerb, at: Span) -> Result<Option<Step>, PlanError> {
        let (id, verb) = (self.next_id(), &call.verb);
        let step = |kind| Step { id, span: at, kind };
        if let Some(nodes) = &call.nodes {
            let body = self.calls(
                &[HostVerb {
                    nodes: None,
                    ..call.clone()
                }],
                at,
            )?;
            let condition = Box::new(is_one_of(nodes.to_string(), at));
            return Ok((!nodes.is_empty()).then(|| step(StepKind::If(condition, body, Vec::new()))));
        }
        let action = Spanned::new(Expression::Word(call.action.to_owned()), at);
        let call = VerbCall {
            name: Spanned::new(verb.name.clone(), at),
            arguments: Arguments {
                positional: verb.parameters.first().map(|_| action).into_iter().collect(),
                named: Vec::new(),
            },
        };
        Ok(self.verb(&verb.module, &call, at)?.map(step))
    }
}

fn take_out(lost: &[Arc<ServiceDefinition>], body: Vec<Step>, at: Span) -> StepKind {
    let word = |text: String| Spanned::new(Expression::Word(text), at);
    let arguments = Arguments {
        positional: lost.iter().map(|it| word(service_key(it))).collect(),
        named: vec![(Spanned::new(MARK.to_owned(), at), word("later".to_owned()))],
    };
    StepKind::Losing(arguments, body)
}

/// `$node in NODES`. The nodes are written out, so that a dry run and a plan know the answer.
fn is_one_of(nodes: String, at: Span) -> Spanned<Expression> {
    let node = Expression::Variable(Variable {
        name: Spanned::new("node".to_owned(), at),
        fields: Vec::new(),
    });
    let condition = Expression::Compare {
        left: Box::new(Spanned::new(node, at)),
        operator: Spanned::new(CompareOperator::In, at),
        right: Box::new(Spanned::new(Expression::Folded(nodes), at)),
    };
    Spanned::new(condition, at)
}
