//! Guards and conditions in a preview, and what they say of themselves.

use super::PreviewItem;
use super::builder::{PreviewBuilder, remark};
use super::items::commands_alone;
use crate::check::ServiceDefinition;
use crate::diagnostic::Spanned;
use crate::evaluate::{Stop, describe};
use crate::guard::Budget;
use crate::plan::resolve::{Part, Resolved, Scope};
use crate::plan::{ServiceTarget, StepKind, service_key};
use crate::syntax::{Expression, Test, first_sentence};

/// A longer command would hide the guard that it belongs to.
const LONGEST_PROBE: usize = 160;

impl PreviewBuilder<'_> {
    /// What a guard demands, then its name in brackets; the first time also what measures it.
    pub fn guard(&self, scope: &Scope, test: &Spanned<Test>, holding: &str) -> String {
        let english = self.english(scope);
        let call = match &test.node {
            Test::Guard(call) => call,
            Test::Condition(condition) => return format!("{}{holding}", english.condition(condition)),
        };
        let (name, probes) = (english.call(call), self.new_probes(scope, test));
        let program = &self.resolver.plan.program;
        let definition = program.guard(&scope.frame.module, &call.name.node);
        let doc = definition.and_then(|guard| guard.doc.as_deref());
        if let Some(doc) = doc.filter(|_| !call.name.node.starts_with('_')) {
            let mut obstacles = self.obstacles.borrow_mut();
            if !obstacles.guards.iter().any(|(name, _)| *name == call.name.node) {
                obstacles
                    .guards
                    .push((call.name.node.clone(), first_sentence(doc)));
            }
        }
        match english.guard(call) {
            Some(about) if call.name.node.starts_with('_') => format!("{about}{holding}"),
            Some(about) => format!("{about}{holding}  [{name}{probes}]"),
            None => format!("`{name}` holds{holding}  [no description{probes}]"),
        }
    }

    /// What a guard or condition demands, and nothing else.
    pub fn about(&self, scope: &Scope, test: &Spanned<Test>) -> String {
        let english = self.english(scope);
        match &test.node {
            Test::Guard(call) => english.guard(call).unwrap_or_else(|| english.call(call)),
            Test::Condition(condition) => english.condition(condition),
        }
    }

    /// The first commands of a guard, unless the plan has shown them: most guards of a module read the same output.
    fn new_probes(&self, scope: &Scope, test: &Spanned<Test>) -> String {
        let judged = self
            .resolver
            .evaluate(scope, |evaluator, frame| evaluator.judge(frame, test));
        let Err(Stop::Need(asks)) = judged else {
            return String::new();
        };
        let commands = asks.iter().map(|ask| ask.command.as_str().to_owned());
        commands
            .filter(|command| command.len() <= LONGEST_PROBE && !command.contains(['\n', '|']))
            .filter(|command| self.explained.borrow_mut().insert(command.clone()))
            .map(|command| format!("; its first query is `{command}`"))
            .collect()
    }

    pub(super) fn budget(&self, target: &ServiceTarget) -> Option<PreviewItem> {
        let name = &target.service.name;
        let budget = &target.service.budget.as_ref()?.node;
        Some(remark(format!(
            "guard: {name} may lose {budget} at a time, this node included"
        )))
    }

    /// One line for all services whose budgets and guards a step checks a second time.
    pub fn merge_rechecks(&self, resolved: &Resolved<'_>, turns: &mut [Vec<PreviewItem>]) {
        let (mut limits, mut guards) = (Vec::new(), Vec::new());
        for (at, part) in resolved.parts.iter().enumerate() {
            let Part::CheckAgain(one) = part else { continue };
            limits.extend(self.describe_budget(&one.service));
            guards.extend(self.repeated_guards(&one.service));
            if matches!(resolved.parts.get(at + 1), Some(Part::CheckAgain(_))) {
                continue;
            }
            let (limits, guards) = (std::mem::take(&mut limits), std::mem::take(&mut guards));
            let limits = (!limits.is_empty()).then(|| limits.join("; "));
            let guards = (!guards.is_empty()).then(|| {
                format!(
                    "repeats {} from above, as before every step that may stop a service",
                    guards.join(" ")
                )
            });
            let parts: Vec<_> = limits.into_iter().chain(guards).collect();
            turns[at].clear();
            if !parts.is_empty() {
                turns[at].push(remark(format!("guard: {}", parts.join("; "))));
            }
        }
    }

    fn describe_budget(&self, service: &ServiceDefinition) -> Option<String> {
        // The guards of a pool hold its real limit, which is stricter than the budget.
        if self.resolver.plan.program.is_pool_membership(service) {
            return None;
        }
        let name = &service.name;
        let limit = match &service.budget.as_ref()?.node {
            Budget::None => "no node".to_owned(),
            Budget::Minority => "only a minority of its nodes".to_owned(),
            budget => format!("at most {budget}"),
        };
        let source = match service.members {
            Some(_) => "the cluster's status",
            None => "this run's own stops",
        };
        Some(format!(
            "counting this node and going by {source}, {name} is down on {limit} [may-lose:{name}]"
        ))
    }

    fn repeated_guards(&self, service: &ServiceDefinition) -> Vec<String> {
        let hooks = self.resolver.plan.hooks.get(&service_key(service));
        let steps = hooks.into_iter().flat_map(|hooks| hooks.rechecks());
        let guards = steps.filter_map(|step| match &step.kind {
            StepKind::Require(test, _) | StepKind::Wait { test, .. } => match &test.node {
                Test::Guard(call) => Some(format!("[{}]", call.name.node)),
                Test::Condition(_) => None,
            },
            _ => None,
        });
        guards.collect()
    }

    /// Only the commands of a block. Its guards are not shown, so they are explained where they appear next.
    pub fn without_guards(&self, build: impl FnOnce() -> Vec<PreviewItem>) -> Vec<PreviewItem> {
        let explained = self.explained.borrow().clone();
        let items = commands_alone(build());
        self.explained.replace(explained);
        items
    }

    /// Keeps the words with which a runbook ends itself, as they are written.
    pub fn note_reason(&self, written: Option<&Spanned<Expression>>) {
        let Some(written) = written else { return };
        let text = describe(&written.node).trim_matches('"').to_owned();
        let mut obstacles = self.obstacles.borrow_mut();
        if !obstacles.reasons.contains(&text) {
            obstacles.reasons.push(text);
        }
    }
}
