//! Looks at the watched units: after the first host, before another one goes down, and at the end of the run.

use std::time::Duration;

use futures_util::stream::{self, StreamExt};

use super::Watch;
use super::judge::{Concern, Fault, Verdict, judge};
use super::reading::{read, with_user};
use super::watched::{Subject, Watched, is_pattern};
use crate::diagnostic::Spanned;
use crate::evaluate::{ExecutionTarget, Reply};
use crate::inventory::NodeName;
use crate::journal::RunFailureKind;
use crate::library::{Health, HostState, UnitState};
use crate::plan::ServiceTarget;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::syntax::{ServiceAction, Test};
use crate::value::write_duration;

/// While the run goes on, a unit is looked at for so long, and once more after that.
const WATCH: Duration = Duration::from_secs(60);
/// Hosts that start together share a look. The last looks are as far apart.
const FRESH: Duration = Duration::from_secs(3);
/// One lost answer is no failure.
const TRIES_OF_TEST: usize = 3;

/// What a look has shown of one unit.
pub(super) struct Sighting {
    pub node: NodeName,
    /// Under which the host's record has it.
    pub key: String,
    pub watched: Watched,
    pub health: Health,
    /// For how much longer it must run.
    pub time_left: Duration,
}

impl Sighting {
    fn fault(&self) -> Fault {
        Fault::Unit {
            name: self.watched.name.clone(),
            health: self.health,
        }
    }

    fn verdict(&self) -> Verdict {
        judge(Some(&self.fault()), Duration::ZERO)
    }
}

impl Watch<'_> {
    /// Refuses if a unit has not stayed up on another host.
    pub(super) async fn check_units(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        if context.outage.is_some() {
            return Ok(());
        }
        // In history the journal says which looks there were.
        let now = if self.run.is_history(context) {
            Duration::MAX
        } else {
            self.run.now()
        };
        let is_due = |node: &NodeName, watched: &Watched| {
            // The comparison deals with a host that is still being worked on.
            let is_at_work = context.node() == Some(node)
                || self.recall(node, |record| record.due.after_take_out.is_some());
            // Its budget still counts a service that is not watched.
            let is_watched = self.cap_of(node, watched) != Some(Duration::ZERO);
            is_watched && !is_at_work && !watched.is_paused && watched.fresh_until <= now
        };
        Box::pin(self.look(context, is_due, false)).await.map(drop)
    }

    /// The look at the end of a run. It waits until each unit has had its time; the prompt looks again at its next line.
    pub(super) async fn look_last(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        if self.circumstances.is_runbook && !self.run.is_dry_run() {
            return self.wait_out(context, |_, _| true, || false).await;
        }
        self.look(context, |_, _| true, true).await.map(drop)
    }

    /// Looks at these units until each has had its time, or until that `is_needless`.
    pub(super) async fn wait_out(
        &self,
        context: &ExecutionContext,
        is_due: impl Fn(&NodeName, &Watched) -> bool,
        is_needless: impl Fn() -> bool,
    ) -> Result<(), Interrupt> {
        let mut has_told = false;
        while !is_needless() {
            let seen = self.look(context, &is_due, true).await?;
            let Some(last) = seen.iter().max_by_key(|sighting| sighting.time_left) else {
                break;
            };
            if last.time_left.is_zero() {
                let mut unproven = seen.iter().filter(|sighting| sighting.verdict() != Verdict::Well);
                return unproven.try_for_each(|sighting| self.refuse(context, sighting));
            }
            if !has_told {
                has_told = true;
                let Sighting { node, watched, .. } = last;
                let left = write_duration(Duration::from_secs(last.time_left.as_secs().max(1)));
                let text = format!(
                    "watching {} on {node} for {left} more, in case it crashes",
                    watched.name
                );
                self.note(context, text);
            }
            let pause = FRESH.min(last.time_left);
            self.run
                .wait_for(context, Concern::Units.awaited(), pause)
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
        let looks = stream::iter(self.find_due(&is_due));
        let looks = looks.map(|(node, due)| self.look_at_host(context, node, due, is_last));
        let looks: Vec<_> = looks.buffered(self.circumstances.fan_out).collect().await;
        let mut others = Vec::new();
        let mut outcome = Ok(());
        for seen in looks.into_iter().flatten() {
            // Its host may have taken it down meanwhile.
            let Some(mut current) = self.recall(&seen.node, |record| record.units.get(&seen.key).cloned())
            else {
                continue;
            };
            current.fresh_until = Duration::ZERO;
            if current.since != seen.watched.since || !is_due(&seen.node, &current) {
                continue;
            }
            let forget = || self.record(&seen.node).units.remove(&seen.key);
            if seen.verdict() == Verdict::Broken {
                // A runbook that tolerates the refusal must meet it again at the next host. The prompt reports it once.
                let refused = self.refuse(context, &seen);
                if refused.is_ok() || (is_last && !self.circumstances.is_runbook) {
                    forget();
                }
                // The summary must name every host with a crash.
                outcome = outcome.and(refused);
                continue;
            }
            let now = self.run.now();
            let is_over = seen.health == Health::Running && now >= seen.watched.since + WATCH;
            if is_over || seen.health == Health::Settled {
                forget();
                continue;
            }
            if !self.run.is_replaying()
                && let Some(watched) = self.record(&seen.node).units.get_mut(&seen.key)
            {
                watched.subject = seen.watched.subject.clone();
                watched.starts.clone_from(&seen.watched.starts);
                watched.fresh_until = now + FRESH;
            }
            others.push(seen);
        }
        outcome.map(|()| others)
    }

    /// The hosts that have units to look at, each with those units by their keys.
    fn find_due(
        &self,
        is_due: impl Fn(&NodeName, &Watched) -> bool,
    ) -> Vec<(NodeName, Vec<(String, Watched)>)> {
        let mut hosts: Vec<(NodeName, Vec<_>)> = self
            .records()
            .iter()
            .filter(|(_, record)| !record.units.is_empty())
            .map(|(node, record)| (node.clone(), record.units.clone().into_iter().collect()))
            .collect();
        hosts.retain_mut(|(node, units)| {
            units.retain(|(_, watched)| is_due(node, watched));
            !units.is_empty() && !self.run.is_left_out(node)
        });
        hosts
    }

    /// A unit that was running and has not started again still runs, so systemd is asked only about the others.
    async fn look_at_host(
        &self,
        context: &ExecutionContext,
        node: NodeName,
        due: Vec<(String, Watched)>,
        is_last: bool,
    ) -> Vec<Sighting> {
        let there = place_of_look(context, &node);
        let mut seen = Vec::new();
        let mut doubted = Vec::new();
        for (key, mut watched) in due {
            // Only systemd knows for how long it had run before the watch began.
            let needs_age = is_last && !self.time_left(&node, &watched, Health::Running, None).is_zero();
            let starts = if needs_age {
                None
            } else {
                self.read_starts(&there, &node, &watched).await
            };
            if starts.is_none() || starts != watched.starts {
                watched.starts = starts;
                doubted.push((key, watched));
                continue;
            }
            let is_failing = match &watched.subject {
                Subject::Service(target) => self.fails_its_test(&as_watched(&there, &watched), target).await,
                Subject::Unit(_) => false,
            };
            let health = if is_failing {
                Health::Failing
            } else {
                Health::Running
            };
            seen.push(Sighting {
                node: node.clone(),
                key,
                time_left: self.time_left(&node, &watched, health, None),
                watched,
                health,
            });
        }
        seen.extend(self.ask_systemd(&there, node, doubted, is_last).await);
        seen
    }

    /// `None` unless each of its units has the link that systemd makes at a start, and removes at the end.
    async fn read_starts(
        &self,
        there: &ExecutionContext,
        node: &NodeName,
        watched: &Watched,
    ) -> Option<String> {
        if watched.units.is_empty()
            || watched.units.iter().any(|unit| is_pattern(unit))
            || self.run.is_history(there)
        {
            return None;
        }
        let command = with_user(HostState::starts_command(&watched.units), false);
        match self.run.probe_status(there, node, command).await {
            Reply::Ran {
                status: 0, output, ..
            } if output.lines().count() == watched.units.len() => Some(output),
            _ => None,
        }
    }

    async fn ask_systemd(
        &self,
        there: &ExecutionContext,
        node: NodeName,
        due: Vec<(String, Watched)>,
        is_last: bool,
    ) -> Vec<Sighting> {
        let is_stopped = |unit: &str| self.recall(&node, |record| record.stopped.contains(unit));
        // Of a service, the last look needs the age, and any look whether it has gone down with another unit.
        let reads_services = is_last || self.recall(&node, |record| !record.stopped.is_empty());
        let to_read: Vec<&Watched> = due
            .iter()
            .map(|(_, watched)| watched)
            .filter(|watched| reads_services || matches!(watched.subject, Subject::Unit(_)))
            .collect();
        let names = to_read.iter().flat_map(|watched| &watched.units);
        let names: Vec<&str> = names
            .map(String::as_str)
            .filter(|name| !is_pattern(name))
            .collect();
        let as_root = to_read.iter().any(|watched| watched.as_root);
        let command = with_user(HostState::command_for(&names), as_root);
        let is_read = !to_read.is_empty() && (is_last || self.run.may_probe(there, &node, &command));
        let mut host = None;
        if is_read {
            host = read(&self.run.probe_status(there, &node, command).await).ok();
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
                        .flat_map(|host| watched.units.iter().flat_map(|unit| host.needed_by(unit)));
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
            let Some(health) = health.filter(|health| !(*health == Health::Unknown && watched.may_be_off))
            else {
                continue;
            };
            watched.starts.take_if(|_| health != Health::Running);
            seen.push(Sighting {
                node: node.clone(),
                key,
                time_left: self.time_left(&node, &watched, health, host.as_ref()),
                watched,
                health,
            });
        }
        seen
    }

    fn time_left(
        &self,
        node: &NodeName,
        watched: &Watched,
        health: Health,
        host: Option<&HostState>,
    ) -> Duration {
        let since = watched.since.max(self.run.resumed_at());
        let mut age = self.run.now().saturating_sub(since);
        let is_reloaded = matches!(&watched.subject, Subject::Unit(unit) if unit.is_reloaded());
        if let Some(host) = host.filter(|_| !is_reloaded) {
            let ages = watched
                .units
                .iter()
                .map(|unit| host.age_of(unit).unwrap_or_default());
            age = age.max(Duration::from_secs(ages.min().unwrap_or_default()));
        }
        match health {
            Health::Starting => Concern::Units
                .patience(self.circumstances.timeout)
                .saturating_sub(age),
            // Without systemd, nothing starts a service again, and its own waits must do.
            _ if host.is_some_and(|host| !host.has_systemd()) => Duration::ZERO,
            _ => {
                let cap = self.cap_of(node, watched).unwrap_or(Duration::MAX);
                watched.probation.min(cap).saturating_sub(age)
            }
        }
    }

    /// `None` if a replay has no such look.
    async fn look_at_service(
        &self,
        there: &ExecutionContext,
        target: &ServiceTarget,
        is_cold: bool,
        is_last: bool,
    ) -> Option<Health> {
        let node = there.node()?;
        let command = self.run.command_of(there, target, ServiceAction::Status).await?;
        if !is_last && !self.run.may_probe(there, node, &command) {
            return None;
        }
        Some(match self.run.state_of(there, target, node).await {
            Some(UnitState::Crashed) if is_cold => Health::Running,
            Some(UnitState::Crashed | UnitState::Changing) => Health::Crashed,
            Some(UnitState::Running | UnitState::OnDemand | UnitState::Degraded) => Health::Running,
            Some(UnitState::Stopped | UnitState::Unknown) => Health::Ended,
            Some(UnitState::Missing) => Health::Settled,
            None => Health::Unknown,
        })
    }

    /// Whether a declared service fails its `works` command.
    pub(super) async fn fails_its_test(&self, there: &ExecutionContext, target: &ServiceTarget) -> bool {
        match self.plan.program.works_test(&target.service) {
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
        // The journal shows that the run has gone on.
        if self.run.is_history(there) {
            return false;
        }
        // The count of a budget asks the same, so the two share one reply.
        let there = there.fresh(&target.service.module).deciding();
        for attempt in 0..TRIES_OF_TEST {
            if attempt > 0 {
                self.run.pause(&there, Duration::from_secs(1)).await;
            }
            if self.run.holds(&there, test).await {
                return false;
            }
        }
        true
    }

    /// The failure belongs to the host of the unit, and to the step that has started it there.
    pub(super) fn refuse(&self, context: &ExecutionContext, seen: &Sighting) -> Result<(), Interrupt> {
        let Sighting { node, watched, .. } = seen;
        let there = ExecutionContext {
            step: watched.place.step,
            span: watched.place.span,
            ..place_of_look(context, node)
        };
        let fault = seen.fault();
        let name = fault.override_name();
        let help = format!("see `journalctl` on {node}; to continue anyway, pass --override {name}=WHY");
        let mut refused = self.run.refuse(&there, name, fault.message(node), help);
        if let Err(Interrupt::RunFailure(failure)) = &mut refused {
            if seen.health == Health::Unknown {
                failure.kind = RunFailureKind::Unreachable;
            } else {
                let member = match &watched.subject {
                    Subject::Service(target) if target.service.is_guarded() => Some(target),
                    _ => None,
                };
                let units = watched
                    .units
                    .iter()
                    .filter(|unit| member.is_none() && !is_pattern(unit));
                self.run
                    .note_crash(node, fault.message(node), units.cloned().collect(), member);
            }
            self.tell_failure(&there, format!("watch {}", watched.name), failure);
        }
        refused
    }
}

fn as_watched(there: &ExecutionContext, watched: &Watched) -> ExecutionContext {
    ExecutionContext {
        as_root: watched.as_root,
        ..there.clone()
    }
}

pub(super) fn place_of_look(context: &ExecutionContext, node: &NodeName) -> ExecutionContext {
    let mut there = context.catching();
    there.path = context.path.watching();
    there.is_kept = false;
    there.frame.place = ExecutionTarget::Node(node.clone());
    there
}
