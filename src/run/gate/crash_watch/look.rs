//! Looks at the watched units: after the first host, before another one goes down, and at the end of the run.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::stream::{self, StreamExt};

use crate::diagnostic::Spanned;
use crate::evaluate::ExecutionTarget;
use crate::inventory::NodeName;
use crate::journal::{EventKind, RunFailureKind, StepResult};
use crate::library::{Health, HostState, UnitState};
use crate::messages;
use crate::plan::ServiceTarget;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::gate::host_reading::{self, with_user};
use crate::syntax::{ServiceAction, Test};
use crate::value::write_duration;

use super::watched::{Subject, Watched};
use super::{CrashWatch, is_pattern};

/// The name for `--override`.
pub(crate) const CRASH_LOOP: &str = "crash-loop";

/// A run waits so long for a unit that is still starting.
const PATIENCE: Duration = Duration::from_secs(5 * 60);
/// While the run goes on, a unit is looked at for so long, and once more after that.
const WATCH: Duration = Duration::from_secs(60);
/// Hosts that start together share a look. The last looks are as far apart.
const FRESH: Duration = Duration::from_secs(3);

/// What a look has shown of one unit.
pub(super) struct Sighting {
    pub key: (NodeName, String),
    pub watched: Watched,
    pub health: Health,
    /// For how much longer it must run.
    pub time_left: Duration,
}

impl CrashWatch<'_, '_> {
    /// Refuses if a unit has not stayed up on another host.
    pub async fn check(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        // In history the journal says which looks there were.
        let now = if self.0.is_history(context) {
            Duration::MAX
        } else {
            self.0.now()
        };
        let is_due = |node: &NodeName, it: &Watched| {
            // The comparison deals with a host that is still being worked on.
            let is_at_work =
                context.node() == Some(node) || self.0.state.borrow().gate.baselines.contains_key(node);
            !is_at_work && !it.is_paused && it.fresh_until <= now
        };
        if context.outage.is_none() {
            Box::pin(self.look(context, is_due, false)).await?;
        }
        Ok(())
    }

    /// The look at the end of a run. It waits until each unit has had its time; the prompt looks again at its next line.
    pub async fn look_last(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        match self.0.is_runbook && !self.0.is_dry_run() {
            true => self.wait_out(context, |_, _| true, || false).await,
            false => self.look(context, |_, _| true, true).await.map(drop),
        }
    }

    /// Looks at these units until each has had its time, or until that `is_needless`.
    pub(super) async fn wait_out(
        &self,
        context: &ExecutionContext,
        is_due: impl Fn(&NodeName, &Watched) -> bool,
        is_needless: impl Fn() -> bool,
    ) -> Result<(), Interrupt> {
        let (run, mut has_told) = (self.0, false);
        while !is_needless() {
            let seen = self.look(context, &is_due, true).await?;
            let Some(last) = seen.iter().max_by_key(|it| it.time_left) else {
                break;
            };
            if last.time_left.is_zero() {
                let mut unproven = seen.iter().filter(|it| it.health != Health::Running);
                return unproven.try_for_each(|it| self.refuse(context, it));
            }
            if !std::mem::replace(&mut has_told, true) {
                let left = write_duration(Duration::from_secs(last.time_left.as_secs().max(1)));
                run.record(EventKind::Note {
                    place: context.place(),
                    text: messages::still_watching(&last.watched.name, &last.key.0, &left),
                });
            }
            let pause = run.pause(context, FRESH.min(last.time_left));
            run.wait_unless_interrupted(context, "the restarted units stay up", pause)
                .await?;
        }
        Ok(())
    }

    /// Refuses for a unit that has crashed or ended, and returns the others.
    async fn look(
        &self,
        context: &ExecutionContext,
        is_due: impl Fn(&NodeName, &Watched) -> bool,
        is_last: bool,
    ) -> Result<Vec<Sighting>, Interrupt> {
        let run = self.0;
        let mut hosts = BTreeMap::<NodeName, Vec<(String, Watched)>>::new();
        for ((node, key), it) in &run.state.borrow().gate.watched.all {
            if is_due(node, it) && !run.is_left_out_host(node) {
                hosts
                    .entry(node.clone())
                    .or_default()
                    .push((key.clone(), it.clone()));
            }
        }
        let looks = stream::iter(hosts).map(|(node, due)| self.look_at_host(context, node, due, is_last));
        let looks: Vec<_> = looks.buffered(run.fan_out()).collect().await;
        let (mut others, mut outcome) = (Vec::new(), Ok(()));
        for seen in looks.into_iter().flatten() {
            // Its host may have taken it down meanwhile.
            let is_current = |it: &Watched| it.since == seen.watched.since && is_due(&seen.key.0, it);
            let now = run.state.borrow().gate.watched.all.get(&seen.key).cloned();
            if !now.is_some_and(|it| {
                is_current(&Watched {
                    fresh_until: Duration::ZERO,
                    ..it
                })
            }) {
                continue;
            }
            if matches!(seen.health, Health::Crashed | Health::Ended | Health::Failing) {
                // A runbook that tolerates the refusal must meet it again at the next host. The prompt reports it once.
                let refused = self.refuse(context, &seen);
                if refused.is_ok() || (is_last && !run.is_runbook) {
                    self.state().all.remove(&seen.key);
                }
                // The summary must name every host with a crash.
                outcome = outcome.and(refused);
                continue;
            }
            let is_over = seen.health == Health::Running && run.now() >= seen.watched.since + WATCH;
            if is_over || seen.health == Health::Settled {
                self.state().all.remove(&seen.key);
                continue;
            }
            if let Some(watched) = self
                .state()
                .all
                .get_mut(&seen.key)
                .filter(|_| !run.is_replaying())
            {
                (watched.subject, watched.fresh_until) = (seen.watched.subject.clone(), run.now() + FRESH);
            }
            others.push(seen);
        }
        outcome.map(|()| others)
    }

    async fn look_at_host(
        &self,
        context: &ExecutionContext,
        node: NodeName,
        due: Vec<(String, Watched)>,
        is_last: bool,
    ) -> Vec<Sighting> {
        let (run, there) = (self.0, place_of_look(context, &node));
        // Of a service, the last look needs the age, and any look whether it has gone down with another unit.
        let is_stopped = |unit: &str| self.state().stopped.contains(&(node.clone(), unit.to_owned()));
        let has_stops = self.state().stopped.iter().any(|(at, _)| *at == node);
        let read = due
            .iter()
            .map(|(_, it)| it)
            .filter(|it| is_last || has_stops || matches!(it.subject, Subject::Unit(_)));
        let read = Vec::from_iter(read);
        let names = read.iter().flat_map(|it| &it.units).map(String::as_str);
        let names = Vec::from_iter(names.filter(|it| !is_pattern(it)));
        let command = with_user(HostState::command_for(&names), read.iter().any(|it| it.as_root));
        let (is_read, mut host) = (
            !read.is_empty() && (is_last || run.may_probe(&there, &node, &command)),
            None,
        );
        if is_read {
            host = host_reading::read(&run.probe_status(&there, &node, command).await).ok();
        }
        let mut seen = Vec::new();
        for (key, mut watched) in due {
            let health = match (&mut watched.subject, &host) {
                (Subject::Service(target), _) => {
                    let there = ExecutionContext {
                        as_root: watched.as_root,
                        ..there.clone()
                    };
                    let mut needed = host
                        .iter()
                        .flat_map(|host| watched.units.iter().flat_map(|it| host.needed_by(it)));
                    match self
                        .look_at_service(&there, target, watched.is_cold, is_last)
                        .await
                    {
                        Some(Health::Ended) if needed.any(is_stopped) => Some(Health::Settled),
                        Some(Health::Running) if self.fails_its_test(&there, target).await => {
                            Some(Health::Failing)
                        }
                        health => health,
                    }
                }
                (Subject::Unit(unit), Some(host)) => Some(unit.look(&watched.name, host, is_stopped)),
                (Subject::Unit(_), None) => is_read.then_some(Health::Unknown),
            };
            let Some(health) = health else { continue };
            let mut age = run
                .now()
                .saturating_sub(watched.since.max(run.io.clock.resumed_at()));
            let is_reloaded = matches!(&watched.subject, Subject::Unit(unit) if unit.is_reloaded());
            if let Some(host) = host.as_ref().filter(|_| !is_reloaded) {
                let ages = watched.units.iter().map(|it| host.age_of(it).unwrap_or_default());
                age = age.max(Duration::from_secs(ages.min().unwrap_or_default()));
            }
            let time_left = match health {
                Health::Unknown if watched.may_be_off => continue,
                Health::Starting => PATIENCE
                    .max(run.options.timeout.unwrap_or_default())
                    .saturating_sub(age),
                // Without systemd, nothing starts a service again, and its own waits must do.
                _ if host.as_ref().is_some_and(|it| !it.has_systemd()) => Duration::ZERO,
                _ => watched.probation.saturating_sub(age),
            };
            seen.push(Sighting {
                key: (node.clone(), key),
                watched,
                health,
                time_left,
            });
        }
        seen
    }

    /// `None` if a replay has no such look.
    async fn look_at_service(
        &self,
        there: &ExecutionContext,
        target: &ServiceTarget,
        is_cold: bool,
        is_last: bool,
    ) -> Option<Health> {
        let (run, services, node) = (self.0, self.0.services(), there.node()?);
        let command = services
            .action_command(there, target, ServiceAction::Status)
            .await
            .ok()?;
        if !is_last && !run.may_probe(there, node, &command) {
            return None;
        }
        Some(match services.unit_state(there, node, target).await {
            Ok(UnitState::Crashed) if is_cold => Health::Running,
            Ok(UnitState::Crashed | UnitState::Changing) => Health::Crashed,
            Ok(UnitState::Running | UnitState::OnDemand | UnitState::Degraded) => Health::Running,
            Ok(UnitState::Stopped | UnitState::Unknown) => Health::Ended,
            Ok(UnitState::Missing) => Health::Settled,
            Err(_) => Health::Unknown,
        })
    }

    /// Whether a declared service fails its `works` command. One lost answer is no failure.
    pub(in crate::run::gate) async fn fails_its_test(
        &self,
        there: &ExecutionContext,
        target: &ServiceTarget,
    ) -> bool {
        match self.0.plan.program.works_test(&target.service) {
            Some(test) => self.keeps_failing(there, target, &test).await,
            None => false,
        }
    }

    pub(super) async fn keeps_failing(
        &self,
        there: &ExecutionContext,
        target: &ServiceTarget,
        test: &Spanned<Test>,
    ) -> bool {
        let run = self.0;
        // The journal shows that the run has gone on.
        if run.is_history(there) {
            return false;
        }
        let there = there.fresh(&target.service.module);
        for attempt in 0..3 {
            if attempt > 0 {
                run.pause(&there, Duration::from_secs(1)).await;
            }
            run.reading.end();
            if run.judge(&there, test).await.is_ok_and(|it| it.holds()) {
                return false;
            }
        }
        true
    }

    /// The failure belongs to the host of the unit, and to the step that has started it there.
    pub(super) fn refuse(&self, context: &ExecutionContext, seen: &Sighting) -> Result<(), Interrupt> {
        let (node, Watched { name, place, .. }) = (&seen.key.0, &seen.watched);
        let there = ExecutionContext {
            step: place.step,
            span: place.span,
            ..place_of_look(context, node)
        };
        let message = match seen.health {
            Health::Unknown => messages::unit_unseen(name, node),
            Health::Starting => messages::still_starting(name, node),
            Health::Failing => messages::no_longer_works(name, node),
            Health::Ended => messages::unit_ended(name, node),
            _ => messages::crashes(name, node),
        };
        let mut refused = self.0.refuse(
            &there,
            CRASH_LOOP,
            message.clone(),
            Some(messages::read_its_log(node)),
        );
        if let Err(Interrupt::RunFailure(failure)) = &mut refused {
            if seen.health == Health::Unknown {
                failure.kind = RunFailureKind::Unreachable;
            } else {
                let service = match &seen.watched.subject {
                    Subject::Service(it) if it.service.is_guarded() => Some(it),
                    _ => None,
                };
                let units = seen
                    .watched
                    .units
                    .iter()
                    .filter(|it| service.is_none() && !is_pattern(it));
                self.0
                    .records()
                    .note_crash(node, message, units.cloned().collect(), service);
            }
            self.0.record(EventKind::StepEnded {
                place: there.place(),
                what: format!("watch {name}"),
                result: StepResult::RunFailure((**failure).clone()),
                status: None,
                output: String::new(),
                errors: String::new(),
                took: Duration::ZERO,
            });
        }
        refused
    }
}

pub(super) fn place_of_look(context: &ExecutionContext, node: &NodeName) -> ExecutionContext {
    let mut there = context.catching();
    (there.path, there.is_kept) = (context.path.watching(), false);
    there.frame.place = ExecutionTarget::Node(node.clone());
    there
}
