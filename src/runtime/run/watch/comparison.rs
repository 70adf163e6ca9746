//! Compares a host before and after the work on it. No module is needed for that.
//!
//! The first such statement on a host reads it, and the outermost block that holds the host out compares it. The reading
//! stays until a comparison passes, so neither a retry nor a resume takes a broken host for the normal state.

use std::rc::Rc;
use std::time::Duration;

use futures_util::stream::{self, StreamExt};

use super::Watch;
use super::excuses::Excuses;
use super::judge::{Concern, Fault, HOST_DIFFERS, STATE_UNREAD, causes, find_ended, new_flaws};
use super::reading::{FirstReading, first_command, read};
use super::record::Baseline;
use crate::evaluate::Reply;
use crate::inventory::NodeName;
use crate::journal::{BEFORE_THE_WORK, RunFailureKind};
use crate::library::{Difference, Differences, Excuse, HostState};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::value::{CommandLine, quote};

const STILL_CONNECTED: &str = "`shell` uses the connection of this run, which closes when the run ends";

/// Why a host is not back, as the operator reads it.
pub(super) struct Complaint {
    pub fault: Fault,
    pub message: String,
    /// Advice and the last lines of the units concerned, each after a line end.
    pub details: String,
}

/// The watch at one host and statement.
pub(super) struct Comparison<'c> {
    pub watch: Watch<'c>,
    pub context: &'c ExecutionContext,
    pub node: &'c NodeName,
}

impl<'r> Watch<'r> {
    /// `None` in an outage, where services wait for their peers, and on a simulated host, which has only what modules model.
    pub(super) fn comparison<'c>(&self, context: &'c ExecutionContext) -> Option<Comparison<'c>>
    where
        'r: 'c,
    {
        let applies = context.outage.is_none() && !context.is_hook && !self.plan.inventory.is_simulated;
        let node = context.node().filter(|_| applies)?;
        Some(Comparison {
            watch: *self,
            context,
            node,
        })
    }

    /// Whether the last comparison of the current host has failed.
    pub fn is_unwell(&self, context: &ExecutionContext) -> bool {
        let baseline = self
            .comparison(context)
            .and_then(|comparison| comparison.baseline());
        baseline.is_some_and(|baseline| baseline.is_unwell)
    }

    /// `put-back` compares a host with the reading that its record has kept.
    pub fn restore_baseline(&self, context: &ExecutionContext, baseline: Baseline) {
        if let Some(comparison) = self.comparison(context) {
            comparison.set_baseline(baseline);
        }
    }

    /// A look has found a fault, so the run may wait long, and be killed meanwhile.
    pub(super) async fn note_doubt(&self, there: &ExecutionContext) {
        if let Some(comparison) = self.comparison(there)
            && let Some(mut baseline) = comparison.baseline().filter(|baseline| baseline.is_unstored)
        {
            baseline.is_unstored = false;
            comparison.open(&baseline).await;
        }
    }

    /// What one reading shows against a host whose work has stopped before its comparison.
    pub async fn find_doubt(&self, context: &ExecutionContext, baseline: &Baseline) -> Option<String> {
        let comparison = self.comparison(context)?;
        let before = baseline.state.as_deref()?;
        let Ok(now) = comparison.read_again(context, baseline).await else {
            return Some(STATE_UNREAD.to_owned());
        };
        let excuses = comparison.excuses(baseline);
        if let Some(first) = excuses.between(before, &now).first() {
            return Some(first.to_string());
        }
        if let Some(flaws) = new_flaws(&self.plan.inventory.installation, before, &now) {
            return Some(flaws.to_string());
        }
        if baseline.is_unwell {
            return Some("it is not as it was before the work".to_owned());
        }
        let mut restarted = now.restarted_since(before).map(|(name, _)| name);
        let name = restarted.find(|name| excuses.of(name).is_none())?;
        Some(format!("the run stopped before it had watched {name}"))
    }
}

impl<'c> Comparison<'c> {
    /// Reads the host, unless an earlier reading is still open.
    pub async fn begin(&self) -> Result<(), Interrupt> {
        if self.baseline().is_some() {
            return Ok(());
        }
        let node = self.node;
        let there = self.context.further(BEFORE_THE_WORK);
        let FirstReading { reply, as_root } = self
            .watch
            .read_host(&there, first_command(HostState::command()))
            .await;
        let state = match (&reply, read(&reply)) {
            (_, Ok(state)) => Some(state),
            // The work may be the repair of a dead host.
            (Reply::Silent(_), Err(why)) => {
                self.note(format!(
                    "{node} cannot be compared before and after the work: {why}"
                ));
                None
            }
            (_, Err(why)) => {
                let message = format!("cannot read the state of {node} to compare it afterwards: {why}");
                let run = self.watch.run;
                run.refuse(self.context, HOST_DIFFERS, message, self.override_advice())?;
                None
            }
        };
        let commands = self.watch.recall(node, |record| record.enablings.clone());
        let excuses = Excuses::after(&commands, self.watch, node);
        let mut by_hand = state.as_ref().map(HostState::not_enabled).unwrap_or_default();
        by_hand.retain(|unit| excuses.of(unit).is_none());
        if !by_hand.is_empty() {
            self.note(format!(
                "running, but not enabled at boot: {}",
                by_hand.join(", ")
            ));
        }
        // What another run has broken is not the normal state.
        let state = match (self.watch.run.stored_state(node), state) {
            (Some(stored), Some(now)) => Some(stored.completed_from(&now).into_owned()),
            (stored, now) => stored.or(now),
        };
        let baseline = Baseline {
            state: state.map(Rc::new),
            as_root,
            commands,
            ..Baseline::default()
        };
        self.open(&baseline).await;
        Ok(())
    }

    /// If the run is killed from here on, the next one must not take a broken host for the normal state.
    pub async fn open(&self, baseline: &Baseline) {
        self.set_baseline(baseline.clone());
        self.watch.run.store_baseline(self.node, baseline).await;
    }

    /// For a comparison that follows at once. The host gets a record only if that finds a fault; see `note_doubt`.
    pub fn open_unstored(&self, baseline: &Baseline) {
        self.set_baseline(Baseline {
            is_unstored: true,
            ..baseline.clone()
        });
    }

    pub fn close(&self, baseline: Baseline) {
        self.watch.record(self.node).due.after_take_out = None;
        self.watch.run.note_compared(self.node, baseline);
    }

    /// A reboot would close the last connection to a host whose sshd the work so far has broken.
    pub async fn before_reboot(&self) -> Result<(), Interrupt> {
        let is_due = self.is_inside_another() && !self.watch.run.is_dry_run();
        let Some(baseline) = self.baseline().filter(|_| is_due) else {
            return Ok(());
        };
        let check = async |there: &ExecutionContext| self.check_login(there, &baseline).await;
        self.insist("a login before the reboot", check).await
    }

    /// Compares the host, unless an enclosing block will.
    pub async fn end(&self) -> Result<(), Interrupt> {
        let Some(baseline) = self.baseline().filter(|_| !self.is_inside_another()) else {
            return Ok(());
        };
        if !self.watch.run.is_dry_run() {
            self.start_behind_sockets(&baseline).await?;
            let check = async |there: &ExecutionContext| self.check_all(there, &baseline).await;
            self.insist("after the work", check).await?;
        }
        self.close(baseline);
        Ok(())
    }

    async fn check_all(
        &self,
        there: &ExecutionContext,
        baseline: &Baseline,
    ) -> Result<Option<Complaint>, Interrupt> {
        if let Some(complaint) = self.check_login(there, baseline).await? {
            return Ok(Some(complaint));
        }
        let excuses = self.excuses(baseline);
        let excuse = |name: &str| excuse_in(&excuses, baseline, name);
        let mut fault = None;
        if let Some(before) = baseline.state.as_deref() {
            let mut differences = excuses.differences(before, &excuse);
            let mut elsewhere = Vec::new();
            let look = async || self.look(there, baseline, &mut differences, &mut elsewhere).await;
            fault = self.watch.await_well(there, Concern::Differences, look).await?;
        }
        if fault.is_none() {
            fault = self.watch.find_lost_member(there, self.node, baseline).await?;
        }
        Ok(match fault {
            Some(fault) => Some(self.complain(there, baseline, fault).await),
            None => None,
        })
    }

    /// Waits until a new login works. Without one nothing is worth waiting for, but one reading may show the cause.
    async fn check_login(
        &self,
        there: &ExecutionContext,
        baseline: &Baseline,
    ) -> Result<Option<Complaint>, Interrupt> {
        if baseline.has_new_login {
            return Ok(None);
        }
        let look = async || self.watch.try_login(there, baseline.as_root).await;
        let Some(fault) = self.watch.await_well(there, Concern::Login, look).await? else {
            return Ok(None);
        };
        let mut complaint = self.complain(there, baseline, fault).await;
        let Some(before) = baseline.state.as_deref() else {
            return Ok(Some(complaint));
        };
        let excuses = self.excuses(baseline);
        let excuse = |name: &str| excuse_in(&excuses, baseline, name);
        let mut differences = excuses.differences(before, &excuse);
        let cause = self
            .look(there, baseline, &mut differences, &mut Vec::new())
            .await;
        if let Some(cause) = cause.filter(|cause| !cause.has_lost_login()) {
            let cause = self.complain(there, baseline, cause).await;
            complaint.message = format!("{}; {}", complaint.message, cause.message);
            complaint.details = cause.details;
        }
        Ok(Some(complaint))
    }

    /// Checks until the host is well, an override accepts it, or nobody asks for another try.
    pub async fn insist(
        &self,
        name: &str,
        check: impl AsyncFn(&ExecutionContext) -> Result<Option<Complaint>, Interrupt>,
    ) -> Result<(), Interrupt> {
        let run = self.watch.run;
        let there = self.context.further(name);
        let set_unwell = |is_unwell| self.change_baseline(|baseline| baseline.is_unwell = is_unwell);
        while let Some(complaint) = check(&there).await.inspect_err(|_| set_unwell(true))? {
            let Complaint {
                fault,
                message,
                mut details,
            } = complaint;
            let next = if run.has_absence_begun() {
                "try again"
            } else {
                "resume the run"
            };
            let help = format!(
                "repair {}, then {next}; {}{details}",
                self.node,
                self.override_advice()
            );
            let Err(mut refused) = run.refuse(&there, fault.override_name(), message, help) else {
                break;
            };
            // Unlike a refusal, this comes after a change.
            if let Interrupt::RunFailure(failure) = &mut refused {
                failure.kind = RunFailureKind::Failed;
            }
            set_unwell(true);
            // The end of the run would close the only way in.
            let is_last_chance = fault.has_lost_login();
            if is_last_chance {
                details.extend(["\n", STILL_CONNECTED]);
            }
            run.ask_to_retry(&there, refused, &details, is_last_chance)
                .await?;
        }
        set_unwell(false);
        Ok(())
    }

    /// One reading. `elsewhere` collects the addresses that have moved to other hosts.
    async fn look(
        &self,
        there: &ExecutionContext,
        baseline: &Baseline,
        differences: &mut Differences<'_>,
        elsewhere: &mut Vec<Difference>,
    ) -> Option<Fault> {
        let before = baseline.state.as_deref()?;
        let now = match self.read_again(there, baseline).await {
            Ok(now) => now,
            Err(why) => return Some(Fault::Unreadable(why)),
        };
        let mut found = differences.look(&now);
        if baseline.is_follower {
            let is_watched = |name: &str| now.restarted_since(before).any(|(unit, _)| unit == name);
            found.retain(|difference| !matches!(difference, Difference::Unsteady(name) if is_watched(name)));
        }
        let has_had_its_time = |unit: &str| {
            let age = Duration::from_secs(now.age_of(unit).unwrap_or_default());
            self.watch
                .cap_of_unit(self.node, unit)
                .is_some_and(|cap| age >= cap)
        };
        found
            .retain(|difference| !matches!(difference, Difference::Unsteady(unit) if has_had_its_time(unit)));
        for difference in &found {
            if let Difference::Address(address) = difference
                && !elsewhere.contains(difference)
                && self.is_up_elsewhere(there, address).await
            {
                elsewhere.push(difference.clone());
            }
        }
        found.retain(|difference| !elsewhere.contains(difference));
        if !found.is_empty() {
            let is_booting = now.is_booting();
            return Some(Fault::Differences { found, is_booting });
        }
        self.note_flaws(baseline, before, &now);
        let stopped = differences.left_stopped(&now);
        if !stopped.is_empty() {
            self.note(format!("enabled, but left stopped: {}", stopped.join(", ")));
        }
        for (name, unit) in now.restarted_since(before) {
            self.watch.add_unit(self.context, name, unit, baseline.as_root);
        }
        None
    }

    /// What has ended on the host, if that may be meant.
    pub async fn find_ended(&self, baseline: &Baseline) -> Option<String> {
        let there = self.context.further("what it leaves");
        let now = self.read_again(&there, baseline).await.ok()?;
        let found = self.excuses(baseline).between(baseline.state.as_deref()?, &now);
        find_ended(&found).map(Difference::to_string)
    }

    pub async fn complain(&self, there: &ExecutionContext, baseline: &Baseline, fault: Fault) -> Complaint {
        let details = match &fault {
            Fault::Differences { found, .. } => {
                let causes = causes(found);
                let units: Vec<&str> = causes.iter().filter_map(|cause| cause.unit()).collect();
                self.watch.read_logs(there, &units, baseline.as_root).await
                    + &advise_ignoring(&causes, baseline)
            }
            Fault::LostMember(_) => "\n`quorate status` shows the members".to_owned(),
            _ => String::new(),
        };
        Complaint {
            message: fault.message(self.node),
            fault,
            details,
        }
    }

    /// A shared address may have moved, also to a host outside the inventory.
    async fn is_up_elsewhere(&self, there: &ExecutionContext, address: &str) -> bool {
        let succeeds = async |node: &NodeName, command: String| {
            let command = CommandLine::from_quoted(command);
            let reply = self.watch.run.probe_status(there, node, command).await;
            matches!(reply, Reply::Ran { status: 0, .. })
        };
        let address = quote(address);
        if succeeds(self.node, format!("ping -c 1 -W 1 {address}")).await {
            return true;
        }
        let has_it = format!("PATH=$PATH:/usr/sbin:/sbin ip -o address show to {address} | grep -q .");
        let others = self
            .watch
            .plan
            .inventory
            .nodes()
            .filter(|other| other.name != *self.node);
        let answers = stream::iter(others).map(|other| succeeds(&other.name, has_it.clone()));
        let answers: Vec<bool> = answers.buffered(self.watch.circumstances.fan_out).collect().await;
        answers.contains(&true)
    }

    pub async fn read_again(
        &self,
        there: &ExecutionContext,
        baseline: &Baseline,
    ) -> Result<HostState, String> {
        let mut unused = None;
        self.change_baseline(|open| unused = open.unused.take());
        if let Some(now) = unused {
            return Ok(Rc::unwrap_or_clone(now));
        }
        let before = baseline.state.as_deref();
        let command = before.map_or_else(HostState::command, HostState::command_again);
        read(&self.watch.probe(there, command, baseline.as_root).await)
    }

    pub fn excuses(&self, baseline: &Baseline) -> Excuses<'c> {
        Excuses::after(&baseline.commands, self.watch, self.node)
    }

    pub fn baseline(&self) -> Option<Baseline> {
        self.watch
            .recall(self.node, |record| record.due.after_take_out.clone())
    }

    fn set_baseline(&self, baseline: Baseline) {
        self.watch.record(self.node).due.after_take_out = Some(baseline);
    }

    pub fn change_baseline(&self, change: impl FnOnce(&mut Baseline)) {
        if let Some(baseline) = &mut self.watch.record(self.node).due.after_take_out {
            change(baseline);
        }
    }

    fn is_inside_another(&self) -> bool {
        self.context.hosts_out.contains(self.node)
    }

    pub fn note(&self, text: String) {
        self.watch.note(self.context, text);
    }

    fn override_advice(&self) -> String {
        let node = self.node;
        format!("to accept the host as it is, pass --override {HOST_DIFFERS}@{node}=\"why\"")
    }
}

fn excuse_in(excuses: &Excuses, baseline: &Baseline, name: &str) -> Option<Excuse> {
    if baseline.spares_modules && excuses.is_of_module(name) {
        return Some(Excuse::Ignored);
    }
    excuses.of(name)
}

fn advise_ignoring(causes: &[&Difference], baseline: &Baseline) -> String {
    let for_port = causes.iter().find_map(|cause| {
        let Difference::Port(port) = cause else {
            return None;
        };
        let pattern = baseline.state.as_ref()?.pattern_for_client_port(port)?;
        Some(format!(
            "\nif a program opens {port} only on demand, add `ignore-units = [\"{pattern}\"]` to the inventory"
        ))
    });
    // A unit that has failed needs a repair. One that has ended in good order may come and go by itself.
    let ended = causes.iter().map(|cause| match cause {
        Difference::Stopped(name)
        | Difference::NotFound(name)
        | Difference::Program(name)
        | Difference::Mount(name) => Some(name),
        _ => None,
    });
    let ended: Option<Vec<&String>> = ended.collect();
    let for_ended =
        ended.map(|names| format!("\nif that is normal, add `ignore-units = {names:?}` to the inventory"));
    for_port.into_iter().chain(for_ended).collect()
}
