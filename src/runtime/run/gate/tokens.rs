//! The members that this run has taken down. They count against their budgets, whatever the cluster shows of them.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::Gate;
use crate::evaluate::Mask;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::EventKind;
use crate::plan::ServiceTarget;
use crate::run::execution_context::{BodyId, ExecutionContext};

/// Services are named `module.name`.
#[derive(Debug, Clone, Default)]
pub(in crate::run) struct Tokens {
    held: Vec<Token>,
    /// Members that `until` has released and that are still away: the cluster no longer misses them.
    replaced: BTreeSet<(String, NodeName)>,
}

/// A member that this run has taken down, or let join and not seen up yet.
#[derive(Debug, Clone)]
struct Token {
    service: String,
    node: NodeName,
    /// The body that holds it; everybody else sees the member masked.
    holder: BodyId,
    /// The fact whose rows speak of it, as `module.fact`.
    fact: Option<Rc<str>>,
    /// Whether its `after stop` has held since it was stopped last, so that `until` may release it.
    is_noticed: bool,
}

impl Tokens {
    pub fn all(&self) -> impl Iterator<Item = (&str, &NodeName)> {
        self.held.iter().map(|it| (it.service.as_str(), &it.node))
    }

    /// As the bodies of a context, these see every member as the cluster shows it.
    pub fn holders(&self) -> Rc<Vec<BodyId>> {
        Rc::new(self.held.iter().map(|it| it.holder).collect())
    }

    /// The members that somebody inside `bodies` must not believe the cluster about.
    pub fn masks(&self, bodies: &[BodyId]) -> Vec<Mask> {
        let others = self.held.iter().filter(|it| !bodies.contains(&it.holder));
        others.filter_map(Token::mask).collect()
    }

    /// The same for the members that are surely stopped.
    pub fn masks_of(&self, is_stopped: impl Fn(&str, &NodeName) -> bool) -> Vec<Mask> {
        let stopped = self.held.iter().filter(|it| is_stopped(&it.service, &it.node));
        stopped.filter_map(Token::mask).collect()
    }

    pub(super) fn set_noticed(&mut self, service: &str, node: &NodeName, is_noticed: bool) {
        if let Some(token) = self.find(service, node) {
            token.is_noticed = is_noticed;
        }
    }

    /// The token follows the body that brings the member back, so that this body sees its own member.
    pub(super) fn hand_over(&mut self, service: &str, node: &NodeName, holder: BodyId) {
        self.replaced.remove(&(service.to_owned(), node.clone()));
        if let Some(token) = self.find(service, node) {
            token.holder = holder;
        }
    }

    pub(super) fn noticed(&self, service: &str) -> Vec<NodeName> {
        let noticed = self
            .held
            .iter()
            .filter(|it| it.service == service && it.is_noticed);
        noticed.map(|it| it.node.clone()).collect()
    }

    pub(super) fn replaced(&self, service: &str) -> NodeSet {
        let own = self.replaced.iter().filter(|(it, _)| it == service);
        own.map(|(_, node)| node.clone()).collect()
    }

    pub(super) fn mark_replaced(&mut self, service: &str, node: NodeName) {
        self.replaced.insert((service.to_owned(), node));
    }

    fn find(&mut self, service: &str, node: &NodeName) -> Option<&mut Token> {
        self.held
            .iter_mut()
            .find(|it| it.service == service && it.node == *node)
    }

    /// Returns whether the token is new.
    fn take(&mut self, token: Token) -> bool {
        if let Some(known) = self.find(&token.service, &token.node) {
            *known = token;
            return false;
        }
        self.replaced.remove(&(token.service.clone(), token.node.clone()));
        self.held.push(token);
        true
    }

    /// Returns whether there was a token.
    fn give_back(&mut self, service: &str, node: &NodeName) -> bool {
        self.replaced.remove(&(service.to_owned(), node.clone()));
        let before = self.held.len();
        self.held.retain(|it| it.service != service || it.node != *node);
        self.held.len() < before
    }
}

impl Token {
    fn mask(&self) -> Option<Mask> {
        let (fact, node) = (self.fact.clone()?, self.node.clone());
        Some(Mask { fact, node })
    }
}

impl Gate<'_, '_> {
    /// The members whose tokens this run holds.
    pub(in crate::run) fn tokens_of(&self, target: &ServiceTarget) -> NodeSet {
        let (key, state) = (target.key(), self.run.state.borrow());
        let own = state.gate.tokens.all().filter(|(service, _)| *service == key);
        own.map(|(_, node)| node.clone()).collect()
    }

    pub(super) fn take_token(&self, context: &ExecutionContext, node: &NodeName, target: &ServiceTarget) {
        let is_counted = target.service.budget.is_some() || target.service.is_guarded();
        if !is_counted || self.run.is_dry_run() {
            return;
        }
        let token = Token {
            service: target.key(),
            node: node.clone(),
            holder: context.body(),
            fact: self.members_fact(target).map(Rc::from),
            is_noticed: false,
        };
        // The record of `take-out` outlasts the run, so its summary must not list the host as left behind.
        if self.run.state.borrow_mut().gate.tokens.take(token)
            && self.run.environment.absence_command.get().is_none()
        {
            let (away, members) = (
                self.tokens_of(target).len(),
                self.run.group_of(&target.service).len(),
            );
            self.run.record(EventKind::TokenTaken {
                service: target.service.name.clone(),
                node: node.clone(),
                sum: format!("{away} of {members} members down"),
            });
        }
    }

    pub(super) fn return_token(&self, node: &NodeName, target: &ServiceTarget) {
        if self
            .run
            .state
            .borrow_mut()
            .gate
            .tokens
            .give_back(&target.key(), node)
        {
            let (service, node) = (target.service.name.clone(), node.clone());
            self.run.record(EventKind::TokenReturned { service, node });
        }
    }

    /// Notes whether the cluster has seen a stop, so that `until` may release the member.
    pub(in crate::run) fn note_noticed(&self, node: &NodeName, target: &ServiceTarget, is_noticed: bool) {
        self.run
            .state
            .borrow_mut()
            .gate
            .tokens
            .set_noticed(&target.key(), node, is_noticed);
    }

    /// The fact that lists the members of a service, as `module.name`.
    pub(in crate::run) fn members_fact(&self, target: &ServiceTarget) -> Option<String> {
        let members = target.service.members.as_ref()?;
        let known = self.run.plan.program.fact(&target.service.module, &members.fact);
        Some(known.map_or_else(String::new, |fact| fact.qualified_name()))
    }
}
