use std::future::Future;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::join_all;

use super::change::HostChange;
use super::cleanup::Cleanups;
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use super::overlap::{NextWait, WaitKey};
use super::progress::SAY_EVERY;
use super::require::reason_or_values;
use crate::check::conventions::Hook;
use crate::check::conventions::is_pause;
use crate::guard::Budget;
use crate::guard::{Holding, Look};
use crate::journal::{EventKind, QUIET_WAIT, RunFailureKind};
use crate::plan::{Step, StepKind, describe_test};
use crate::preview::condition_comment;
use crate::syntax::{Test, Written};
use crate::value::{Truth, Value};

/// How often a wait looks, unless told: during its first minute, and from its fifth on or while its condition holds.
const SHORT_INTERVAL: Duration = Duration::from_secs(1);
const LONG_INTERVAL: Duration = Duration::from_secs(5);
/// A `holding` time is cut into at least this many parts, so that a short outage within it is seen.
const HOLDING_PARTS: u64 = 4;
/// Most services are up so soon after their start, and until then a host is asked so often.
const QUICK_START: Duration = Duration::from_secs(2);
const QUICK_INTERVAL: Duration = Duration::from_millis(100);
/// How long a restarted service must work on a later host.
const FOLLOWER_HOLDING: Duration = Duration::from_secs(1);
/// How long a wait puts up with a guard that cannot be measured at all.
const UNMEASURED_LIMIT: Duration = Duration::from_secs(15 * 60);

impl Executor<'_> {
    /// The limit of a wait whose condition must hold for so long.
    pub(super) fn limit_wait(
        &self,
        context: &ExecutionContext,
        limit: Duration,
        holding: Duration,
    ) -> Duration {
        let patience = self.patience_with_skipped(context).or(self.environment.patience);
        patience.map_or(limit, |patience| limit.min(patience + holding))
    }

    /// `wait up to 2h until GUARD holding 5m every 30s as long as GUARD else < … >`
    pub(super) async fn wait(
        &self,
        context: &ExecutionContext,
        step: &Step,
        cleanups: &Cleanups,
    ) -> StepOutcome {
        let StepKind::Wait {
            limit,
            test,
            holding,
            every,
            as_long_as,
            otherwise,
        } = &step.kind
        else {
            return Ok(Value::text(""));
        };
        let limit = self.duration(context, limit).await?;
        let mut needed = match holding {
            Some(holding) => self.duration(context, holding).await?,
            None => Duration::ZERO,
        };
        // A host that is being skipped must still hold for its time, but gets no second chance.
        let ends_at_bad_look = self.patience_with_skipped(context) == Some(Duration::ZERO);
        let limit = if ends_at_bad_look {
            limit
        } else {
            self.limit_wait(context, limit, needed)
        };
        let every = self.interval(context, every.as_ref()).await?;
        let written = describe_test(&test.node);
        let unit = awaited_unit(&written);
        let what = unit.map_or(written.clone(), |it| format!("{it} is active"));
        if let Some((unit, node)) = unit.zip(context.node())
            && let Some(cap) = self.watch().cap_of_unit(node, unit)
        {
            needed = needed.min(cap);
        }
        let is_watch = context.hooks.contains(Hook::FirstReturn);
        let is_added = (unit.is_some() || self.plan.program.declared_at(context.span).is_some()) && !is_watch;
        let change = HostChange::of(self, context).filter(|_| is_added && !needed.is_zero());
        if change.as_ref().is_some_and(|it| it.has_held(&what)) {
            needed = Duration::ZERO;
        } else if is_added && context.turn.is_follower && context.undo.is_none() {
            needed = needed.min(self.holding_of_follower(context, &what));
        }
        self.reconciler().compare_before_check(context).await?;
        if self.reconciler().awaits_stop_in_vain(context) {
            return Ok(Value::text(""));
        }
        // A runbook's own check may take seconds, and the next step must not rely on what was measured before it.
        let program = &self.plan.program;
        let written = match &test.node {
            Test::Guard(call) => program
                .guard(&context.frame.module, &call.name.node)
                .map(|it| it.span),
            Test::Condition(_) => Some(test.span),
        };
        if !context.is_hook && written.is_some_and(|at| !program.origin(at).is_of_quorate()) {
            self.reading.end();
        }
        let mut began = self.now();
        let mut window = self
            .state
            .borrow_mut()
            .windows
            .take(context.body(), WaitKey::of(step, &context.frame));
        let mut ahead = match context.is_hook && !context.next_waits.is_empty() && !is_pause(&test.node) {
            true => Box::pin(self.waits_ahead(context, every)).await,
            false => Vec::new(),
        };
        let mut while_holding = every.unwrap_or(LONG_INTERVAL);
        if !is_pause(&test.node) {
            while_holding = while_holding.min(longest_gap(needed));
        }
        for (next, _) in &ahead {
            if let Ok(needed) = Box::pin(self.duration(&context_of(context, next), &next.holding)).await {
                while_holding = while_holding.min(longest_gap(needed));
            }
        }
        let mut was_replaying = self.is_replaying() && self.resume.must_compare();
        let (mut last_said, mut said_at) = (None, began);
        let mut blind_since = None;
        let mut has_held = false;
        loop {
            self.reconciler().compare_before_check(context).await?;
            let verdict = self
                .wait_unless_interrupted(context, &what, self.judge_or_assume(context, test))
                .await??;
            let now = self.now();
            // A wait of an interrupted run begins anew when the run is resumed.
            began = began.max(self.io.clock.resumed_at());
            // Nobody has looked during the interruption. The limit starts again with the window, or a pause cannot end.
            if was_replaying && !self.is_replaying() {
                (window, was_replaying, began) = (Holding::default(), false, now);
                ahead.iter_mut().for_each(|it| it.1 = Holding::default());
            }
            let end = context
                .deadline
                .map_or(began + limit, |deadline| deadline.min(began + limit));
            let waited = now.saturating_sub(began);
            // A dry run looks once and waits for nothing.
            if self.is_dry_run() {
                let (holds, reason) = (verdict.truth.known(), verdict.reason);
                self.record(EventKind::Asked {
                    place: context.place(),
                    what,
                    holds,
                    reason,
                    shown_only: true,
                });
                return Ok(Value::text(""));
            }
            let mut look = window.look(&verdict, now, needed);
            if matches!(look, Look::HoldsFor(_))
                && !is_pause(&test.node)
                && self.has_looked_again(context) == Some(false)
            {
                look = Look::Enough;
            }
            if has_held && look == Look::NotYet {
                self.flapping.borrow_mut().insert(what.clone());
            }
            has_held |= matches!(look, Look::HoldsFor(_));
            if look == Look::Enough {
                change.inspect(|it| it.note_held(&what));
                for (next, window) in ahead {
                    let windows = &mut self.state.borrow_mut().windows;
                    windows.keep(context.body(), next.key, window);
                }
                let (place, reason) = (context.place(), reason_or_values(context, &test.node, &verdict));
                self.record(EventKind::Waited {
                    place,
                    what,
                    came: true,
                    reason,
                    waited,
                });
                return Ok(Value::text(""));
            }
            self.records().note_doubt(context);
            if !ahead.is_empty() {
                let looks = Box::pin(self.look_ahead(context, look, &mut ahead));
                self.wait_unless_interrupted(context, &what, looks).await?;
            }
            match verdict.truth {
                Truth::Unknown(_) => {
                    blind_since.get_or_insert(now);
                }
                _ => blind_since = None,
            }
            let is_blind = blind_since.is_some_and(|since| now.saturating_sub(since) >= UNMEASURED_LIMIT);
            let mut reason = describe_look(look, &verdict.reason, needed);
            // What cannot be measured is no reason to give up, but that time does not count as held.
            let broken = match as_long_as {
                Some(test) => {
                    let verdict = self
                        .wait_unless_interrupted(context, &what, self.judge_or_assume(context, test))
                        .await??;
                    if let Truth::Unknown(_) = verdict.truth {
                        reason = format!(
                            "{reason}; its `as long as` condition cannot be checked ({why})",
                            why = verdict.reason
                        );
                        window = Holding::default();
                    }
                    let why = || match unit {
                        Some(_) => "the unit has failed".to_owned(),
                        None => format!(
                            "its `as long as` condition, `{guard}`, is false ({why})",
                            guard = describe_test(&test.node),
                            why = verdict.reason
                        ),
                    };
                    matches!(verdict.truth, Truth::No).then(why)
                }
                None => None,
            };
            let is_late = now >= end && self.has_looked_again(context) != Some(true);
            let is_out_of_time = is_late || (ends_at_bad_look && look == Look::NotYet);
            if is_out_of_time || is_blind || broken.is_some() {
                let in_vain = InVain {
                    comment: condition_comment(&self.plan.program, step),
                    what,
                    waited,
                    reason,
                    broken,
                    is_blind,
                };
                return self
                    .give_up(context, in_vain, otherwise.as_deref(), cleanups)
                    .await;
            }
            let kind = std::mem::discriminant(&verdict.truth);
            let is_overdue = waited >= QUIET_WAIT && said_at.saturating_sub(began) < QUIET_WAIT;
            if last_said != Some((kind, verdict.reason.clone()))
                || now.saturating_sub(said_at) >= SAY_EVERY
                || (is_overdue && look == Look::NotYet && program.declared_at(context.span).is_some())
            {
                last_said = Some((kind, verdict.reason.clone()));
                said_at = now;
                let place = context.place();
                self.record(EventKind::Waiting {
                    place,
                    what: what.clone(),
                    reason,
                    is_holding: matches!(look, Look::HoldsFor(_)),
                    waited,
                    limit,
                });
            }
            let pause = match (look, every) {
                (Look::HoldsFor(held), _) => while_holding.min(needed.saturating_sub(held)),
                _ if is_added && waited < QUICK_START && !self.is_simulation() => QUICK_INTERVAL,
                (_, Some(every)) => every,
                (_, None) => Duration::from_secs(waited.as_secs() / 60).clamp(SHORT_INTERVAL, LONG_INTERVAL),
            };
            self.check_interrupt(context)?;
            let pause = pause.min(end.saturating_sub(now));
            let pause = async {
                match context.node() {
                    Some(_) => self.pause(context, pause).await,
                    None => self.passing_time(self.pause(context, pause)).await,
                }
            };
            self.wait_unless_interrupted(context, &what, pause).await?;
        }
    }

    /// A service of the inventory needs no hold on a later host, unless it has flapped on an earlier one, or a failure right
    /// after its first answer would cost requests or a quorum.
    fn holding_of_follower(&self, context: &ExecutionContext, what: &str) -> Duration {
        let program = &self.plan.program;
        let Some(module) = program.declared_at(context.span) else {
            return FOLLOWER_HOLDING;
        };
        let is_delicate = program
            .all_services()
            .into_iter()
            .filter(|service| service.module == module)
            .any(|service| {
                let is_quorum = service
                    .budget
                    .as_ref()
                    .is_some_and(|budget| budget.node == Budget::Minority);
                is_quorum || program.is_pool_membership(service)
            });
        if is_delicate || self.flapping.borrow().contains(what) {
            FOLLOWER_HOLDING
        } else {
            Duration::ZERO
        }
    }

    async fn interval(
        &self,
        context: &ExecutionContext,
        every: Option<&Written>,
    ) -> Result<Option<Duration>, Interrupt> {
        let Some(every) = every else { return Ok(None) };
        let every = self.duration(context, every).await?;
        Ok(Some(every.max(Duration::from_millis(100))))
    }

    /// The next waits for which this one looks often enough, each with its window so far.
    async fn waits_ahead(&self, context: &ExecutionContext, every: Option<Duration>) -> Vec<Ahead> {
        let mut ahead = Vec::new();
        for next in &context.next_waits {
            let own = self
                .interval(&context_of(context, next), next.every.as_ref())
                .await;
            if own.is_ok_and(|own| own.unwrap_or(LONG_INTERVAL) >= every.unwrap_or(LONG_INTERVAL)) {
                let window = self.state.borrow_mut().windows.take(context.body(), next.key);
                ahead.push((next.clone(), window));
            }
        }
        ahead
    }

    /// Their time counts only while this wait's condition holds, too.
    async fn look_ahead(&self, context: &ExecutionContext, look: Look, ahead: &mut [Ahead]) {
        let looks = ahead.iter_mut().map(async |(next, window)| {
            let verdict = match look {
                Look::NotYet => None,
                _ => self
                    .judge_or_assume(&context_of(context, next), &next.test)
                    .await
                    .ok(),
            };
            match verdict {
                Some(verdict) => _ = window.look(&verdict, self.now(), Duration::MAX),
                None => *window = Holding::default(),
            }
        });
        join_all(looks).await;
    }

    /// What follows a wait that was in vain: its `else`, or the end of the step.
    async fn give_up(
        &self,
        context: &ExecutionContext,
        in_vain: InVain,
        otherwise: Option<&[Step]>,
        cleanups: &Cleanups,
    ) -> StepOutcome {
        let InVain {
            comment,
            what,
            waited,
            reason,
            broken,
            is_blind,
        } = in_vain;
        let is_declared = self.plan.program.declared_at(context.span).is_some();
        self.record(EventKind::Waited {
            place: context.place(),
            what: what.clone(),
            came: false,
            reason: broken
                .clone()
                .filter(|_| !is_declared)
                .unwrap_or_else(|| reason.clone()),
            waited,
        });
        if let Some(body) = otherwise {
            if let Some(node) = context.node() {
                self.state.borrow_mut().gave_up_waiting.insert(node.clone());
            }
            return self.sequence(context.clone(), body, cleanups).await;
        }
        let length = crate::value::write_duration(Duration::from_secs(waited.as_secs()));
        let what = comment.unwrap_or(what);
        let message = match broken {
            _ if is_declared => {
                let (service, node) = (what.trim_end_matches("-works"), self.current_node(context)?);
                format!("{service} does not work on {node} after {length}: {reason}")
            }
            Some(why) => format!("stopped waiting for `{what}` after {length}: {why}"),
            None if is_blind => format!("waited {length} for `{what}`, which cannot be checked: {reason}"),
            None => format!("timed out after {length} waiting for `{what}`: {reason}"),
        };
        Err(
            match context.deadline.is_some_and(|deadline| self.now() >= deadline) {
                true => self.recovery().out_of_time(context, message),
                false => context.fail(RunFailureKind::Failed, message),
            },
        )
    }

    /// Waits for something that changes nothing, unless a person ends all waits first.
    ///
    /// What a block owes at its end is done to its end, and so is a stop that the cluster has yet to notice.
    pub(super) async fn wait_unless_interrupted<T>(
        &self,
        context: &ExecutionContext,
        what: &str,
        waiting: impl Future<Output = T>,
    ) -> Result<T, Interrupt> {
        if context.is_cleanup || context.awaits_stop {
            return Ok(waiting.await);
        }
        let stop = &self.options.stop_requested;
        let done = stop.unless_ended(context.is_leaving(), waiting).await;
        done.ok_or_else(|| {
            context.fail(
                RunFailureKind::Interrupted,
                format!("interrupted while waiting for `{what}`"),
            )
        })
    }
}

type Ahead = (Rc<NextWait>, Holding);

/// The unit, if this is the wait that follows the start of a plain unit. The operator has not written its condition.
fn awaited_unit(what: &str) -> Option<&str> {
    let unit = what.strip_prefix("(succeeds \"systemctl is-active --quiet ")?;
    unit.strip_suffix("\" no=[3 4])")
}

/// The longest pause between two looks within a `holding` time.
fn longest_gap(holding: Duration) -> Duration {
    Duration::from_secs(holding.as_secs() / HOLDING_PARTS).max(SHORT_INTERVAL)
}

fn context_of(context: &ExecutionContext, next: &NextWait) -> ExecutionContext {
    ExecutionContext {
        frame: next.frame.clone(),
        as_root: next.as_root,
        ..context.clone()
    }
}

/// A wait that has ended without what was waited for.
struct InVain {
    /// The comment that stands for its condition.
    comment: Option<String>,
    what: String,
    waited: Duration,
    /// What was measured last.
    reason: String,
    /// The condition of `as long as` that does not hold any more.
    broken: Option<String>,
    /// Whether nothing could be measured for too long.
    is_blind: bool,
}

/// What the last look of a wait has shown.
fn describe_look(look: Look, reason: &str, needed: Duration) -> String {
    let needed = || crate::value::write_duration(needed);
    match look {
        Look::HoldsFor(held) if held.as_secs() == 0 => format!(
            "{} {}",
            "the condition is met now, but must stay met for another",
            needed()
        ),
        Look::HoldsFor(held) => {
            let held = crate::value::write_duration(Duration::from_secs(held.as_secs()));
            format!("it has held for {held} of the required {}", needed())
        }
        _ => reason.to_owned(),
    }
}
