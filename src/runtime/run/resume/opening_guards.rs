//! Checks the guards that open a runbook, or the block of an unfinished host, again before a resume changes anything,
//! unless the run itself has made them false.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use futures_util::stream::{self, StreamExt};

use super::opening_values::{Definition, OpeningValue, find_definitions, measure_again};
use super::resumed::Difference;
use super::state_comparison::{OWN_WORK, OpeningGuard};
use crate::check::ServiceDefinition;
use crate::check::conventions::HEALTHY;
use crate::diagnostic::Spanned;
use crate::guard::Verdict;
use crate::inventory::NodeName;
use crate::journal::{EventKind, RunFailureKind};
use crate::library::UnitState;
use crate::plan::{ServiceTarget, StepKind, describe_test, steps_within};
use crate::run::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use crate::run::executor::Executor;
use crate::run::gate::overrides::name_of;
use crate::run::require::refusal;
use crate::syntax::Test;
use crate::transport::StepPath;
use crate::value::Value;

/// The path of the note that a guard was already false when the run stopped. It is a part of the journal's format.
const FALSE_AT_THE_END: &str = "false when the run stopped";
/// The same for a guard that was false only with the new values of its `let` statements.
const VALUES_CHANGED_AT_THE_END: &str = "other values when the run stopped";

/// A guard as it was measured.
struct Measurement {
    verdict: Verdict,
    /// Whether it needed a probe. Without one, only the run can have changed it.
    has_probed: bool,
    /// The facts that it has read, as `module.name`.
    facts: Vec<String>,
}

/// Remembers the guards that the work relies on, and measures them again.
#[derive(Clone, Copy)]
pub(in crate::run) struct OpeningGuards<'r, 'w> {
    pub run: &'r Executor<'w>,
}

impl<'w> Executor<'w> {
    pub(in crate::run) fn opening_guards(&self) -> OpeningGuards<'_, 'w> {
        OpeningGuards { run: self }
    }
}

impl OpeningGuards<'_, '_> {
    /// Whether the walk has yet to pass the first change of this host's block, or else of the run.
    fn is_opening(&self, context: &ExecutionContext) -> bool {
        if self.run.resume.past.is_none() || context.is_caught || context.is_hook || context.is_cleanup {
            return false;
        }
        let state = self.run.state.borrow();
        let Some(body) = &context.turn.changing_body else {
            return !state.has_changed;
        };
        // The verbs of a standard module guard their own steps.
        !state.changed_bodies.contains(body) && !self.run.plan.program.origin(context.span).is_standard()
    }

    /// Whether a resume stands between the last finished change of a block and its own first one.
    fn opens_the_rest(&self, context: &ExecutionContext) -> bool {
        let (Some(past), Some(replay)) = (self.run.resume.past(), self.run.resume.replay()) else {
            return false;
        };
        if context.is_caught || context.is_hook || context.is_cleanup {
            return false;
        }
        !self.run.plan.program.origin(context.span).is_standard()
            && past.is_resumed()
            && !self.run.resume.comparison.has_changed.get()
            && !replay.has_changes_left(&context.turn.changing_body.clone().unwrap_or_default())
    }

    pub(in crate::run) fn pass_change(&self, context: &ExecutionContext) {
        let mut state = self.run.state.borrow_mut();
        state.has_changed = true;
        if self.run.resume.past.is_some() {
            state.changed_bodies.extend(context.path.bodies());
        }
    }

    /// Drops the guards of a host's block that a resume will not continue.
    pub(in crate::run) fn end_opening(&self, body: &StepPath, has_ended_well: bool) {
        let Some(past) = self.run.resume.past() else {
            return;
        };
        let mut state = self.run.state.borrow_mut();
        state.changed_bodies.remove(body);
        let is_its = |guard: &OpeningGuard| guard.body() == Some(body);
        if (has_ended_well || past.is_over(body)) && state.opening_guards.iter().any(is_its) {
            Rc::make_mut(&mut state.opening_guards).retain(|guard| !is_its(guard));
        }
    }

    pub(in crate::run) fn remember_value(&self, context: &mut ExecutionContext, name: &str, value: &Value) {
        let link = |context: &ExecutionContext, is_after_changes, previous| {
            Some(Rc::new(OpeningValue {
                name: name.to_owned(),
                value: value.clone(),
                step: context.step,
                frame: context.frame.clone(),
                body: context.turn.changing_body.clone(),
                is_replayed: self.run.is_replaying(),
                is_after_changes,
                previous,
            }))
        };
        if self.run.options.asks_on_failure {
            context.recent_value = link(context, true, context.recent_value.clone());
        }
        let is_after_changes = !self.is_opening(context);
        if (!is_after_changes || self.opens_the_rest(context))
            && self.run.resume.past().is_some_and(|past| past.is_stored)
        {
            context.opening_value = link(context, is_after_changes, context.opening_value.clone());
        }
    }

    /// The `let` statements that are measured again for a guard. Those of the whole run say how things were before the
    /// first host, so a later host's guard keeps their values.
    fn definitions_of<'a>(&'a self, guard: &'a OpeningGuard) -> Vec<Definition<'a>> {
        if self.is_noted(guard, VALUES_CHANGED_AT_THE_END) && !self.run.options.asks_on_failure {
            return Vec::new();
        }
        let counts = |value: &OpeningValue| {
            value.is_after_changes == guard.is_after_changes
                && (guard.is_before_all_changes || value.body.as_ref() == guard.body())
        };
        find_definitions(
            self.run.plan,
            guard.context.opening_value.as_deref(),
            &guard.test,
            counts,
        )
    }

    pub(in crate::run) fn remember_guard(&self, context: &ExecutionContext, test: &Spanned<Test>) {
        if self.run.options.asks_on_failure {
            self.run.resume.recent_guards.add(context, test);
        }
        let is_after_changes = !self.is_opening(context);
        if is_after_changes && !self.opens_the_rest(context) {
            return;
        }
        let mut guard = OpeningGuard {
            context: context.clone(),
            test: test.clone(),
            is_replayed: self.run.is_replaying() && !is_after_changes,
            is_after_changes,
            is_before_all_changes: !self.run.state.borrow().has_changed,
        };
        guard.is_replayed |= self.definitions_of(&guard).iter().any(Definition::is_replayed);
        // Its own probes have just been asked again.
        if is_after_changes && !guard.is_replayed {
            return;
        }
        Rc::make_mut(&mut self.run.state.borrow_mut().opening_guards).push(guard);
    }

    pub(super) async fn compare_opening_guards(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        let is_first = !self.run.resume.comparison.has_measured_guards.replace(true);
        let postponed = &self.run.resume.comparison.postponed_guards;
        if !is_first && (postponed.borrow().is_empty() || !self.has_moved_on(context)) {
            return Ok(());
        }
        let (again, mut doubtful) = (postponed.take(), Vec::new());
        let is_wanted =
            |guard: &OpeningGuard| guard.is_replayed && (is_first || again.contains(&guard.context.path));
        for (guard, there, measured) in self.measure_guards(is_wanted).await {
            let (what, verdict) = (describe_test(&guard.test.node), &measured.verdict);
            if verdict.holds() {
                let (place, holds, reason) = (there.place(), Some(true), verdict.reason.clone());
                self.run.record(EventKind::Asked {
                    place,
                    what,
                    holds,
                    reason,
                    shown_only: false,
                });
                continue;
            }
            // Its own service may hide that another member has failed, so the guard must hold before the next host.
            let down = self
                .explain_by_own_service(&guard, &measured)
                .filter(|_| is_first);
            postponed
                .borrow_mut()
                .extend(down.as_ref().map(|_| guard.context.path.clone()));
            // Whatever has failed the step may have broken the host's guard, too. Only a person can tell.
            let asks = guard.body().is_some() && self.run.options.asks_on_failure;
            let is_noted = is_first && !asks && self.is_noted(&guard, FALSE_AT_THE_END);
            let noted = || is_noted.then(|| "the guard was already false when the run stopped".to_owned());
            if let Some(why) = down
                .or_else(noted)
                .or_else(|| self.explain_by_progress(context, &measured))
            {
                self.run.record(EventKind::PassedOver {
                    place: there.place(),
                    what: excused(&what),
                    why,
                });
                continue;
            }
            let when = match guard.body() {
                _ if guard.is_after_changes => "the unfinished step",
                Some(_) => "the host's block",
                None => "the run",
            };
            let found = format!(
                "this guard held when {when} started, but now {}",
                refusal(&what, verdict)
            );
            let (place, holds, reason) = (there.place(), verdict.truth.known(), verdict.reason.clone());
            self.run.record(EventKind::Asked {
                place,
                what,
                holds,
                reason,
                shown_only: false,
            });
            doubtful.push((guard, there, found));
        }
        for (guard, there, found) in doubtful {
            let difference = Difference {
                found,
                finding: &name_of(&guard.test.node),
                name: OWN_WORK,
                question: "Continuing is safe only if this run's own changes are the sole cause. Continue?",
                effect: "if this run's own changes are the sole cause",
            };
            self.run.reconciler().ask_about(&there, difference).await?;
        }
        Ok(())
    }

    /// Describes the guards of a failed step, and the opening guards, that no longer hold.
    pub(in crate::run) async fn find_lapsed_guards(&self, context: &ExecutionContext) -> Vec<String> {
        if context.is_hook || context.is_cleanup {
            return Vec::new();
        }
        let mut guards = self.run.resume.recent_guards.before(context);
        let opening = Rc::clone(&self.run.state.borrow().opening_guards);
        for guard in opening.iter().filter(|it| it.covers(&context.path)) {
            if !guards.iter().any(|it| it.context.path == guard.context.path) {
                guards.push(guard.clone());
            }
        }
        let mut lapsed = Vec::new();
        for (guard, _, measured) in self.measure_each(guards.iter()).await {
            let is_excused = self.explain_by_own_service(&guard, &measured).is_some()
                || (!guard.is_after_changes && self.explain_by_progress(context, &measured).is_some());
            if !measured.verdict.holds() && !is_excused {
                let node = guard.context.node().map(|it| format!(" on {it}"));
                lapsed.push(format!(
                    "`{}`{}",
                    describe_test(&guard.test.node),
                    node.unwrap_or_default()
                ));
            }
        }
        lapsed
    }

    /// Records which opening guards the run leaves false, so that a resume does not blame somebody else.
    ///
    /// After a failure with every service up, whatever broke the step may have broken a guard of the cluster, too. But
    /// a host's guard, or a `let`, usually describes the state that the work is meant to end.
    pub(in crate::run) async fn note_false_guards(&self, outcome: &StepOutcome) {
        let Err(Interrupt::RunFailure(failure)) = outcome else {
            return;
        };
        let is_own = match failure.kind {
            RunFailureKind::Paused | RunFailureKind::Interrupted | RunFailureKind::Declined => true,
            RunFailureKind::Locked => return,
            _ => !self.run.state.borrow().stopped.in_order().is_empty(),
        };
        let comparison = &self.run.resume.comparison;
        let is_stored = self.run.resume.past.as_ref().is_some_and(|past| past.is_stored);
        if !(is_stored && comparison.has_changed.get())
            || comparison.difference.borrow().is_some()
            || self.run.is_dry_run()
        {
            return;
        }
        // A silent host would only hold up the end of the run.
        let is_silent = matches!(
            failure.kind,
            RunFailureKind::Unreachable | RunFailureKind::Unknown
        );
        let is_of_the_work = |it: &OpeningGuard| it.body().is_some() || !self.definitions_of(it).is_empty();
        let is_wanted = |guard: &OpeningGuard| {
            !guard.is_after_changes
                // Anything may have happened while the question about the failure waited.
                && (self.run.decided.get().is_none() || !is_of_the_work(guard))
                && (!guard.is_replayed || comparison.has_measured_guards.get())
                && (is_own || (!is_silent && is_of_the_work(guard)))
        };
        for (guard, there, measured) in self.measure_guards(is_wanted).await {
            if measured.verdict.holds() {
                continue;
            }
            let note = if is_own || guard.body().is_some() {
                FALSE_AT_THE_END
            } else if self.measure_guard(&there, &guard.test, &[]).await.verdict.holds() {
                VALUES_CHANGED_AT_THE_END
            } else {
                continue;
            };
            let what = describe_test(&guard.test.node);
            self.run.record(EventKind::Note {
                place: guard.context.further(note).place(),
                text: format!(
                    "`{what}` no longer holds; a resume may assume that this run's own changes are the cause"
                ),
            });
        }
    }

    /// Whether a guard that held before a failed stop or restart is false now because that service is down.
    pub(in crate::run) async fn excuse_guard(
        &self,
        context: &ExecutionContext,
        test: &Spanned<Test>,
    ) -> bool {
        let Some(past) = self
            .run
            .resume
            .past
            .as_ref()
            .filter(|it| it.aftermath.held.contains(&context.path))
        else {
            return false;
        };
        // The journal keeps these probes, so that a later resume takes the same way.
        let there = context.further("its own work");
        for target in self.failed_stops(&there).await {
            if past.is_resumed()
                && self.is_about(
                    &there,
                    test,
                    &self.measure_guard(&there, test, &[]).await,
                    &target.service,
                )
            {
                let (what, why) = (
                    excused(&describe_test(&test.node)),
                    format!("this run has left {} down", target.name()),
                );
                self.run.record(EventKind::PassedOver {
                    place: there.place(),
                    what,
                    why,
                });
                return true;
            }
        }
        false
    }

    /// The services that are down after a failed stop or restart which the walk has yet to reach.
    pub(in crate::run) async fn failed_stops(&self, context: &ExecutionContext) -> Vec<ServiceTarget> {
        let mut down = Vec::new();
        for (name, node) in self
            .run
            .resume
            .past
            .iter()
            .flat_map(|past| &past.aftermath.ever_doubted)
        {
            for service in self
                .run
                .plan
                .program
                .all_services()
                .into_iter()
                .filter(|it| it.name == *name)
            {
                let target = ServiceTarget::whole(service.clone());
                let mut there = context.clone();
                there.frame.place = crate::evaluate::ExecutionTarget::Node(node.clone());
                let is_reached = self.run.state.borrow().stopped.has_any_of(&target, node);
                if !is_reached
                    && matches!(
                        self.run.services().measure_unit(&there, node, &target).await,
                        Ok(UnitState::Stopped | UnitState::Changing)
                    )
                {
                    down.push(target);
                }
            }
        }
        down
    }

    async fn measure_guards(
        &self,
        is_wanted: impl Fn(&OpeningGuard) -> bool,
    ) -> Vec<(OpeningGuard, ExecutionContext, Measurement)> {
        let guards = Rc::clone(&self.run.state.borrow().opening_guards);
        self.measure_each(guards.iter().filter(|it| is_wanted(it))).await
    }

    async fn measure_each(
        &self,
        guards: impl Iterator<Item = &OpeningGuard>,
    ) -> Vec<(OpeningGuard, ExecutionContext, Measurement)> {
        let measured = stream::iter(guards).map(async |guard| {
            let mut there = guard.context.clone();
            (there.path, there.is_kept) = (there.path.comparing(), false);
            // The member that the next step takes down has its token already, and must not count as down.
            there.bodies = self.run.state.borrow().gate.tokens().holders();
            let definitions = self.definitions_of(guard);
            let measured = self.measure_guard(&there, &guard.test, &definitions).await;
            (guard.clone(), there, measured)
        });
        let mut measured: Vec<_> = measured.buffered(self.run.fan_out()).collect().await;
        measured.retain(|(.., it)| it.has_probed);
        measured
    }

    async fn measure_guard(
        &self,
        context: &ExecutionContext,
        test: &Spanned<Test>,
        definitions: &[Definition<'_>],
    ) -> Measurement {
        let (rounds, facts) = (Cell::new(0), RefCell::new(Vec::new()));
        let judged = self.run.measured(context, |evaluator, frame| {
            rounds.set(rounds.get() + 1);
            let verdict = evaluator.judge(&measure_again(evaluator, definitions, frame)?, test);
            let keys = evaluator.measured.facts().into_iter();
            facts.replace(
                keys.filter_map(|(key, _)| Some(key.split_once('(')?.0.to_owned()))
                    .collect(),
            );
            verdict
        });
        let verdict = judged
            .await
            .unwrap_or_else(|interrupt| Verdict::unknown(super::settle::describe_halt(&interrupt)));
        Measurement {
            verdict,
            has_probed: rounds.get() > 1,
            facts: facts.take(),
        }
    }

    fn explain_by_own_service(&self, guard: &OpeningGuard, measured: &Measurement) -> Option<String> {
        // The journal has no debt yet for a stop whose outcome this resume has settled.
        let stopped = self.run.state.borrow().stopped.in_order().into_iter();
        let stopped = stopped.map(|it| (it.target.service.name.clone(), it.node));
        let (name, node) = self
            .run
            .resume
            .past
            .as_ref()?
            .aftermath
            .down()
            .cloned()
            .chain(stopped)
            .find(|(name, _)| {
                let mut services = self.run.plan.program.all_services().into_iter();
                services
                    .any(|it| it.name == *name && self.is_about(&guard.context, &guard.test, measured, it))
            })?;
        Some(format!("this run has taken {name} down on {node}"))
    }

    fn is_noted(&self, guard: &OpeningGuard, note: &str) -> bool {
        let teller = (guard.context.path.child(note), guard.context.node().cloned());
        self.run
            .resume
            .past()
            .is_some_and(|past| past.count_told(&teller) > 0)
    }

    /// The guards of the standard modules describe a cluster at rest. `context` is the next change.
    fn explain_by_progress(&self, context: &ExecutionContext, measured: &Measurement) -> Option<String> {
        let is_standard = |name: &String| {
            let (program, fact) = (&self.run.plan.program, self.run.plan.program.fact("", name));
            fact.is_some_and(|it| program.origin(it.span).is_standard())
        };
        let is_about_a_system = !measured.facts.is_empty() && measured.facts.iter().all(is_standard);
        (is_about_a_system && !self.is_between_hosts(context))
            .then(|| "this run's changes are still incomplete".to_owned())
    }

    /// Whether the next change is the first on a host of the run's only block, and the run owes nothing.
    fn is_between_hosts(&self, context: &ExecutionContext) -> bool {
        let (Some(past), Some(body)) = (&self.run.resume.past, context.path.bodies().next()) else {
            return false;
        };
        let block = body.parent();
        let owes = self
            .run
            .state
            .borrow()
            .owed
            .iter()
            .any(|it| !it.place.path.is_in(&body));
        !owes
            && self.has_all_back(&body)
            && past
                .changes()
                .all(|(path, _)| path.is_in(&block) && !path.is_in(&body))
    }

    /// Whether the hosts that the interruption had left down are back, and the same block has come to another host.
    fn has_moved_on(&self, context: &ExecutionContext) -> bool {
        let (Some(past), Some(body)) = (&self.run.resume.past, context.path.bodies().next()) else {
            return false;
        };
        let is_sibling = |node: &NodeName| {
            body.node() != Some(node.as_str())
                && past.aftermath.begun.contains(&body.parent().on(node.as_str()))
        };
        past.aftermath.down().all(|(_, node)| is_sibling(node)) && self.has_all_back(&body)
    }

    /// Whether the run has nothing down, except what this body is about to take down.
    fn has_all_back(&self, body: &StepPath) -> bool {
        let state = self.run.state.borrow();
        let is_own = |node: &NodeName| body.node() == Some(node.as_str());
        let mut down = self.run.resume.past.iter().flat_map(|past| past.aftermath.down());
        state.stopped.in_order().is_empty()
            && state.gate.tokens().all().all(|(_, node)| is_own(node))
            && !down.any(|(_, node)| is_own(node))
    }

    /// Whether a guard judges the health of a service.
    fn is_about(
        &self,
        context: &ExecutionContext,
        test: &Spanned<Test>,
        measured: &Measurement,
        service: &ServiceDefinition,
    ) -> bool {
        let program = &self.run.plan.program;
        let members = service
            .members
            .as_ref()
            .and_then(|it| program.fact(&service.module, &it.fact));
        if members.is_some_and(|fact| measured.facts.contains(&fact.qualified_name())) {
            return true;
        }
        let guard_of = |module: &str, test: &Test| match test {
            Test::Guard(call) => program
                .guard(module, &call.name.node)
                .map(|it| (&it.module, &it.name, it.span)),
            Test::Condition(_) => None,
        };
        let Some(guard @ (module, name, at)) = guard_of(&context.frame.module, &test.node) else {
            return false;
        };
        let hooks = self.run.plan.hooks.get(&crate::plan::service_key(service));
        let is_awaited = hooks.into_iter().flat_map(|it| steps_within(&it.after_start)).any(|step| {
            matches!(&step.kind, StepKind::Require(test, _) | StepKind::Wait { test, .. } if guard_of(&service.module, &test.node) == Some(guard))
        });
        is_awaited || (*module == service.module && (name == HEALTHY || program.origin(at).is_standard()))
    }
}

fn excused(guard: &str) -> String {
    format!("{guard} (which no longer holds)")
}
