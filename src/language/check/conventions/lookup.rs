//! Finds the definitions that have such a name.

use std::sync::Arc;

use super::{
    BY_HAND, CHANGED, Hook, ON_LEAVE_ALERTS, ON_LEAVE_HOST, ON_LEAVE_POOLS, PASSES_CHECKS, READY_TO_LEAVE,
    WATCH, WORKS,
};
use crate::check::origin::Origin;
use crate::check::program::{FactDefinition, GuardDefinition, Program, ServiceDefinition, VerbDefinition};
use crate::diagnostic::{Span, Spanned};
use crate::guard::Budget;
use crate::inventory::NodeName;
use crate::syntax::{Arguments, Expression, GuardCall, Test, Variable, find_all};
use crate::value::Type;

impl Program {
    /// Whether a plan shows a module's steps in one line: they call an API, and nobody would type them.
    pub(crate) fn is_summarised(&self, at: Span) -> bool {
        let Origin::Standard(module) = self.origin(at) else {
            return false;
        };
        [ON_LEAVE_ALERTS, ON_LEAVE_POOLS]
            .iter()
            .any(|it| self.leaving_verb(module, it).is_some())
    }

    /// A verb of this very module. One whose system only a group's name suggests may not work on these hosts.
    pub fn leaving_verb(&self, module: &str, name: &str) -> Option<&Arc<VerbDefinition>> {
        self.verb(module, name)
            .filter(|it| it.module == module && !self.suggested.contains(module))
    }

    /// The verb that a plain listing shows in place of this one.
    pub(crate) fn verb_by_hand(&self, verb: &VerbDefinition) -> Option<&Arc<VerbDefinition>> {
        self.verb(&verb.module, &[BY_HAND, &verb.name].concat())
            .filter(|it| it.module == verb.module && self.origin(it.span) != Origin::Runbook)
    }

    /// The same for a fact.
    pub(crate) fn fact_by_hand(&self, fact: &FactDefinition) -> Option<&Arc<FactDefinition>> {
        self.fact(&fact.module, &[BY_HAND, &fact.name].concat())
            .filter(|it| it.module == fact.module && self.origin(it.span) != Origin::Runbook)
    }

    /// The same for a guard.
    pub(crate) fn guard_by_hand(&self, guard: &GuardDefinition) -> Option<&Arc<GuardDefinition>> {
        self.guard(&guard.module, &[BY_HAND, &guard.name].concat())
            .filter(|it| it.module == guard.module && self.origin(it.span) != Origin::Runbook)
    }

    /// The verb of a service whose name begins with `prefix`.
    pub fn service_verb(&self, service: &ServiceDefinition, prefix: &str) -> Option<&Arc<VerbDefinition>> {
        self.leaving_verb(&service.module, &[prefix, &service.name].concat())
    }

    /// Whether a command belongs to `responds` or `listens`. Like the user's own, a simulation cannot know its answer.
    pub(crate) fn asks_about_application(&self, at: Span) -> bool {
        let holds_it = |name| {
            self.guard("base", name)
                .is_some_and(|it| it.body.iter().any(|it| it.span.holds(at)))
        };
        self.origin(at) == Origin::BASE && (holds_it("responds") || holds_it("listens"))
    }

    /// Whether this verb changes a path, or is `install`. They change a host only if it differs.
    pub fn sets_changed(&self, verb: &VerbDefinition) -> bool {
        let installs = self.origin(verb.span) == Origin::PACKAGES && verb.name == "install";
        self.changes_path(verb) || installs
    }

    /// Whether `changed` is the fact of `files` in this module.
    pub(crate) fn has_changed_fact(&self, module: &str) -> bool {
        let fact = self.fact(module, CHANGED);
        fact.is_some_and(|fact| self.origin(fact.span) == Origin::FILES)
    }

    /// Whether a condition consists of that fact, so that it cannot hold on a host without a change.
    pub fn asks_changed(&self, module: &str, condition: &Spanned<Expression>) -> bool {
        match &condition.node {
            Expression::Group(inner) => self.asks_changed(module, inner),
            Expression::And(left, right) | Expression::Or(left, right) => {
                self.asks_changed(module, left) && self.asks_changed(module, right)
            }
            Expression::Name(name) => name == CHANGED && self.has_changed_fact(module),
            Expression::Call { name, .. } => name.node == CHANGED && self.has_changed_fact(module),
            _ => false,
        }
    }

    /// The `ready-to-leave` guards of all modules.
    pub fn leaving_guards(&self) -> Vec<&Arc<GuardDefinition>> {
        let mut guards = self.all_guards();
        guards.retain(|it| it.name == READY_TO_LEAVE && !self.suggested.contains(&it.module));
        guards
    }

    /// The modules that can refuse a host, some more than once.
    pub fn guarding_modules(&self) -> impl Iterator<Item = &str> {
        let verbs = self.all_verbs().into_iter().filter(|it| it.name == ON_LEAVE_HOST);
        let modules = self
            .guarded_services()
            .map(|it| &it.module)
            .chain(verbs.map(|it| &it.module));
        modules
            .chain(self.leaving_guards().into_iter().map(|it| &it.module))
            .map(String::as_str)
    }

    /// Whether a service stands for a host's place in a pool, which the host gives up whatever takes it out.
    pub fn is_pool_membership(&self, service: &ServiceDefinition) -> bool {
        self.leaving_verb(&service.module, ON_LEAVE_POOLS).is_some()
            && self.settings.unit(&service.module, &service.name).is_none()
    }

    /// Whether a service only shares a load among its hosts, so that `--without` takes a host out of its budget.
    pub fn shares_load(&self, service: &ServiceDefinition) -> bool {
        let counts_hosts = matches!(
            service.budget,
            Some(Spanned {
                node: Budget::Nodes(_),
                ..
            })
        );
        counts_hosts && (self.is_declared(&service.module) || self.is_pool_membership(service))
    }

    /// The guard by which a member of a pool passes the health checks of its balancers.
    pub fn pool_test(&self, service: &ServiceDefinition, node: &NodeName) -> Option<Spanned<Test>> {
        self.guard(&service.module, PASSES_CHECKS)
            .filter(|guard| guard.module == service.module && self.is_pool_membership(service))?;
        let host = Spanned::new(Expression::Word(node.to_string()), service.span);
        let call = GuardCall {
            name: Spanned::new(PASSES_CHECKS.to_owned(), service.span),
            arguments: Arguments {
                positional: vec![host],
                ..Arguments::default()
            },
        };
        Some(Spanned::new(Test::Guard(call), service.span))
    }

    /// Whether a module stands for a service that the inventory declares.
    pub fn is_declared(&self, module: &str) -> bool {
        self.written
            .iter()
            .any(|it| it.name == module && it.is_declared())
    }

    /// Whether a place is in the user's own runbook or module, or in `files`, which works on the user's behalf.
    pub fn is_users_text(&self, at: Span) -> bool {
        !self.origin(at).works_for_a_system() && self.declared_at(at).is_none()
    }

    /// The module of a service of the inventory, if this place is in its text.
    pub fn declared_at(&self, at: Span) -> Option<&str> {
        match self.origin(at) {
            Origin::Declared(module) => Some(module),
            _ => None,
        }
    }

    /// Whether a verb is this hook, in a module that checks changing blocks.
    pub fn is_check_verb(&self, verb: &VerbDefinition, hook: Hook) -> bool {
        let checks_blocks = |other: &&Arc<VerbDefinition>| {
            other.module == verb.module && other.hook == Some(Hook::ChangingBlock)
        };
        verb.hook == Some(hook) && self.all_verbs().iter().any(checks_blocks)
    }

    /// Whether a parameter declares a service for one run. A runbook that uses it has its own meaning for it.
    pub fn declares_service(&self, parameter: &str) -> bool {
        let Some(script) = self
            .written
            .last()
            .filter(|_| [WORKS, WATCH].contains(&parameter))
        else {
            return false;
        };
        let variables = find_all::<Variable>(&script.script.statements);
        self.parameters.iter().any(|it| it.name == parameter)
            && variables.iter().all(|it| it.name.node != parameter)
    }

    /// The guard by which a member of a declared service works. The module's second service, its pool, has none.
    pub fn works_test(&self, service: &ServiceDefinition) -> Option<Spanned<Test>> {
        let name = format!("{}-works", service.name);
        self.guard(&service.module, &name)
            .filter(|it| it.module == service.module && self.is_declared(&it.module))?;
        let call = GuardCall {
            name: Spanned::new(name, service.span),
            arguments: Arguments::default(),
        };
        Some(Spanned::new(Test::Guard(call), service.span))
    }

    /// Whether a service's budget says something about what its hosts serve. That of `systemd` does not.
    pub fn has_specific_budget(&self, service: &ServiceDefinition) -> bool {
        service.budget.is_some() && self.origin(service.span) != Origin::SYSTEMD
    }

    /// The fact that names the leader of a module's system.
    pub fn leader_fact(&self, module: &str) -> Option<&Arc<FactDefinition>> {
        self.all_facts().into_iter().find(|fact| {
            fact.module == module
                && fact.kind == Type::Node
                && fact.parameters.is_empty()
                && (fact.name.ends_with("leader") || fact.name.ends_with("master"))
        })
    }
}

impl VerbDefinition {
    /// Whether it is part of taking a host out.
    pub fn takes_out(&self) -> bool {
        self.hook.is_some_and(Hook::takes_out)
    }

    /// Its name, and the first sentence of its comment.
    pub fn summary(&self) -> String {
        let doc = self.doc.as_deref().unwrap_or_default().replace('\n', " ");
        match doc.split(". ").next().map(|it| it.trim_end_matches('.')) {
            Some(about) if !about.is_empty() => format!("{}: {about}", self.name),
            _ => self.name.clone(),
        }
    }
}
