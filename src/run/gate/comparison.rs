//! Compares a host before and after a reboot, a package upgrade or `losing $node`. No module is needed for that.
//!
//! The first such statement on a host reads it, and the outermost block that holds the host out compares it. The reading
//! stays until a comparison passes, so neither a retry nor a resume takes a broken host for the normal state.

use std::rc::Rc;
use std::time::Duration;

use futures_util::stream::{self, StreamExt};

use super::Baseline;
use super::crash_watch::CrashWatch;
use super::excuses::Excuses;
use super::host_reading::{probe, read, read_host, read_logs, why_no_login};
use super::members::find_lost_member;
use crate::evaluate::Reply;
use crate::inventory::NodeName;
use crate::journal::{BEFORE_THE_WORK, EventKind, RunFailureKind};
use crate::library::{Difference, Excuse, HostState, Watch};
use crate::messages;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::run::progress::{Look, Progress};
use crate::value::{CommandKind, CommandLine, quote};

/// The name for `--override`.
pub(crate) const HOST_DIFFERS: &str = "host-differs";

/// How long a host may take to start its services and open their ports.
const PATIENCE: Duration = Duration::from_secs(5 * 60);
/// How long a service may be down, or sshd refuse logins, between the stop and the start of a restart.
const SHORT_PATIENCE: Duration = Duration::from_secs(10);

const STILL_CONNECTED: &str = "`shell` uses the connection of this run, which closes when the run ends";

/// Why a host is not back.
pub(super) struct Fault {
    pub message: String,
    /// The last lines of the units concerned, each after a line end.
    pub log: String,
    pub has_lost_login: bool,
}

impl Fault {
    pub fn new(message: String, log: String) -> Fault {
        Fault {
            message,
            log,
            has_lost_login: false,
        }
    }

    fn of_login(message: String) -> Fault {
        Fault {
            has_lost_login: true,
            ..Fault::new(message, String::new())
        }
    }
}

pub(in crate::run) struct Comparison<'c, 'w> {
    pub(super) run: &'c Executor<'w>,
    pub(super) context: &'c ExecutionContext,
    pub(super) node: &'c NodeName,
}

impl<'c, 'w> Comparison<'c, 'w> {
    /// `None` in an outage, where services wait for their peers, and on a simulated host, which has only what modules model.
    pub fn of(run: &'c Executor<'w>, context: &'c ExecutionContext) -> Option<Self> {
        let applies = context.outage.is_none() && !context.is_hook && !run.plan.inventory.is_simulated;
        let node = context.node().filter(|_| applies)?;
        Some(Comparison { run, context, node })
    }

    /// Reads the host, unless an earlier reading is still open.
    pub async fn begin(&self) -> Result<(), Interrupt> {
        let (run, there) = (self.run, self.context.further(BEFORE_THE_WORK));
        if self.baseline().is_some() {
            return Ok(());
        }
        let mut command = HostState::command(None);
        command.kind = CommandKind::BeforeNewLogin;
        let (reply, as_root) = read_host(run, &there, command).await;
        let state = match (&reply, read(&reply)) {
            (_, Ok(state)) => Some(state),
            // The work may be the repair of a dead host.
            (Reply::Silent(_), Err(why)) => {
                self.note(messages::host_not_compared(&self.node, &why));
                None
            }
            (_, Err(why)) => {
                let message = format!(
                    "cannot read the state of {} to compare it afterwards: {why}",
                    self.node
                );
                run.refuse(self.context, HOST_DIFFERS, message, Some(self.override_advice()))?;
                None
            }
        };
        let mut by_hand = state.as_ref().map(HostState::not_enabled).unwrap_or_default();
        let commands = run
            .state
            .borrow()
            .gate
            .enablings
            .get(self.node)
            .cloned()
            .unwrap_or_default();
        let excuses = Excuses::after(&commands, run, self.node);
        by_hand.retain(|it| excuses.of(it).is_none());
        if !by_hand.is_empty() {
            self.note(format!(
                "running, but not enabled at boot: {}",
                by_hand.join(", ")
            ));
        }
        let baseline = Baseline {
            // What another run has broken is not the normal state.
            state: run.left_hosts().state_before(self.node).or(state).map(Rc::new),
            as_root,
            commands,
            ..Baseline::default()
        };
        self.set_baseline(baseline.clone());
        Box::pin(run.records().note_baseline(self.node, &baseline)).await;
        Ok(())
    }

    /// A reboot would close the last connection to a host whose sshd the work so far has broken.
    pub async fn before_reboot(&self) -> Result<(), Interrupt> {
        match self
            .baseline()
            .filter(|_| self.is_inside_another() && !self.run.is_dry_run())
        {
            Some(baseline) => {
                self.insist("a login before the reboot", async |there| {
                    self.log_in_or_explain(there, &baseline).await
                })
                .await
            }
            None => Ok(()),
        }
    }

    /// Compares the host, unless an enclosing block will.
    pub async fn end(&self) -> Result<(), Interrupt> {
        let Some(baseline) = self.baseline().filter(|_| !self.is_inside_another()) else {
            return Ok(());
        };
        if !self.run.is_dry_run() {
            self.start_behind_sockets(&baseline).await?;
            self.insist("after the work", async |there| {
                if let Some(fault) = self.log_in_or_explain(there, &baseline).await? {
                    return Ok(Some(fault));
                }
                if let Some(fault) = self.compare(there, &baseline, self.patience()).await? {
                    return Ok(Some(fault));
                }
                let lost = find_lost_member(self.run, there, &baseline).await?;
                let advice = "\n`quorate status` shows the members".to_owned();
                Ok(lost.map(|it| Fault::new(messages::host_differs(self.node, &it), advice)))
            })
            .await?;
        }
        self.run.state.borrow_mut().gate.baselines.remove(self.node);
        self.run.records().note_compared(self.node, baseline);
        Ok(())
    }

    /// A host that was repaired after a failed comparison must not count as done while it takes no traffic.
    pub fn demand_pools(&self) -> Result<(), Interrupt> {
        let roles = self.run.roles_of(self.node).into_iter();
        let mut pools = roles.filter(|it| self.run.plan.program.is_pool_membership(&it.service));
        match pools.any(|it| self.run.gate().tokens_of(&it).contains(self.node)) {
            true => Err(self.context.fail(
                RunFailureKind::Failed,
                format!("{} is well again, but still out of its pools", self.node),
            )),
            false => Ok(()),
        }
    }

    /// What has ended on the host, if nothing has failed and nothing is starting. That may be meant.
    pub(super) async fn find_ended(&self, baseline: &Baseline) -> Option<String> {
        let now = self
            .read_again(&self.context.further("what it leaves"), baseline)
            .await
            .ok()?;
        let excuses = self.excuses(baseline);
        let excuse = |name: &str| excuses.of(name);
        let found = excuses.watch(baseline.state.as_deref()?, &excuse).look(&now);
        let has_ended = |it: &Difference| {
            matches!(
                it,
                Difference::Stopped(_)
                    | Difference::NotFound(_)
                    | Difference::Program(_)
                    | Difference::Port(_)
            )
        };
        let first = found.first().filter(|_| found.iter().all(has_ended))?;
        Some(first.to_string())
    }

    /// What one reading shows against a host whose work has stopped before its comparison.
    pub async fn find_doubt(&self, baseline: &Baseline) -> Option<String> {
        let before = baseline.state.as_deref()?;
        let Ok(now) = self.read_again(self.context, baseline).await else {
            return Some(messages::state_unread().to_owned());
        };
        let excuses = self.excuses(baseline);
        let excuse = |name: &str| excuses.of(name);
        if let Some(first) = excuses.watch(before, &excuse).look(&now).first() {
            return Some(first.to_string());
        }
        if let Some(flaws) = self.new_flaws(baseline, &now) {
            return Some(flaws);
        }
        if baseline.is_unwell {
            return Some("it is not as it was before the work".to_owned());
        }
        let (name, _) = now
            .restarted_since(before)
            .find(|(name, _)| excuse(name).is_none())?;
        Some(format!("the run stopped before it had watched {name}"))
    }

    /// `take-out` keeps the reading in its record, and `put-back` brings it back.
    pub fn take_baseline(&self) -> Option<Baseline> {
        self.run.state.borrow_mut().gate.baselines.remove(self.node)
    }

    pub fn set_baseline(&self, baseline: Baseline) {
        self.run
            .state
            .borrow_mut()
            .gate
            .baselines
            .insert(self.node.clone(), baseline);
    }

    pub fn has_failed(&self) -> bool {
        self.baseline().is_some_and(|it| it.is_unwell)
    }

    pub(super) fn baseline(&self) -> Option<Baseline> {
        self.run.state.borrow().gate.baselines.get(self.node).cloned()
    }

    fn is_inside_another(&self) -> bool {
        self.context.hosts_out.contains(self.node)
    }

    /// Checks until the host is well, an override accepts it, or nobody asks for another try.
    pub(super) async fn insist(
        &self,
        name: &str,
        check: impl AsyncFn(&ExecutionContext) -> Result<Option<Fault>, Interrupt>,
    ) -> Result<(), Interrupt> {
        let there = self.context.further(name);
        let set_unwell = |is_unwell| {
            if let Some(baseline) = self.run.state.borrow_mut().gate.baselines.get_mut(self.node) {
                baseline.is_unwell = is_unwell;
            }
        };
        while let Some(fault) = check(&there).await.inspect_err(|_| set_unwell(true))? {
            let help = format!(
                "repair {}, then {}; {}{}",
                self.node,
                if self.run.absence.has_begun.get() {
                    "try again"
                } else {
                    "resume the run"
                },
                self.override_advice(),
                fault.log
            );
            let Err(mut refused) = self.run.refuse(&there, HOST_DIFFERS, fault.message, Some(help)) else {
                break;
            };
            // Unlike a refusal, this comes after a change.
            if let Interrupt::RunFailure(failure) = &mut refused {
                failure.kind = RunFailureKind::Failed;
            }
            set_unwell(true);
            // The end of the run would close the only way in, so a person is asked even with `--yes`.
            let is_last_chance = fault.has_lost_login && self.run.environment.is_attended();
            let may_ask = self.run.options.asks_on_failure || is_last_chance;
            let details = if fault.has_lost_login {
                format!("{}\n{STILL_CONNECTED}", fault.log)
            } else {
                fault.log
            };
            self.run.ask_what_now(&there, refused, &details, may_ask).await?;
        }
        set_unwell(false);
        Ok(())
    }

    async fn compare(
        &self,
        there: &ExecutionContext,
        baseline: &Baseline,
        patience: Duration,
    ) -> Result<Option<Fault>, Interrupt> {
        let Some(before) = baseline.state.as_deref() else {
            return Ok(None);
        };
        let excuses = self.excuses(baseline);
        let excuse = |name: &str| {
            if baseline.spares_modules && excuses.is_of_module(name) {
                return Some(Excuse::Ignored);
            }
            excuses.of(name)
        };
        let mut watch = excuses.watch(before, &excuse);
        let (mut found, mut elsewhere) = (Vec::new(), Vec::new());
        let look = async |waited: Duration| {
            found.clear();
            let now = match self.read_again(there, baseline).await {
                Ok(now) => now,
                Err(why) if waited < SHORT_PATIENCE => return Ok(Look::Pending(why)),
                Err(why) => return Ok(Look::Final(why)),
            };
            found = watch.look(&now);
            if baseline.is_follower {
                let is_watched = |name: &str| now.restarted_since(before).any(|(unit, _)| unit == name);
                found.retain(|it| !matches!(it, Difference::Unsteady(name) if is_watched(name)));
            }
            for difference in &found {
                if let Difference::Address(address) = difference
                    && !elsewhere.contains(difference)
                    && self.is_up_elsewhere(there, address).await
                {
                    elsewhere.push(difference.clone());
                }
            }
            found.retain(|it| !elsewhere.contains(it));
            let Some(first) = found.first() else {
                self.accept(baseline, &watch, (before, &now));
                return Ok(Look::Clear);
            };
            if is_final(&found, now.is_booting(), waited) {
                return Ok(Look::Final(first.to_string()));
            }
            Ok(Look::Pending(first.to_string()))
        };
        let progress = Progress::new(self.run, there, "the host is as before", patience);
        let Some(why) = progress.until_clear(look).await? else {
            return Ok(None);
        };
        if found.is_empty() {
            let message = format!("the state of {} can no longer be read: {why}", self.node);
            return Ok(Some(Fault::of_login(message)));
        }
        Ok(Some(self.describe(there, baseline, found).await))
    }

    /// Notes what a reading without differences leaves for later.
    fn accept(&self, baseline: &Baseline, watch: &Watch, (before, now): (&HostState, &HostState)) {
        self.note_flaws(baseline, now);
        let stopped = watch.left_stopped(now);
        if !stopped.is_empty() {
            self.note(format!("enabled, but left stopped: {}", stopped.join(", ")));
        }
        for (name, unit) in now.restarted_since(before) {
            CrashWatch(self.run).add_unit(self.context, name, unit, baseline.as_root);
        }
    }

    async fn describe(
        &self,
        there: &ExecutionContext,
        baseline: &Baseline,
        mut found: Vec<Difference>,
    ) -> Fault {
        let is_young = |it: &Difference| matches!(it, Difference::Unsteady(_));
        if !found.iter().all(is_young) {
            found.retain(|it| !is_young(it));
        }
        let units = Vec::from_iter(found.iter().filter_map(Difference::unit));
        let mut log = read_logs(self.run, there, &units, baseline.as_root).await;
        for difference in &found {
            if let (Difference::Port(port), Some(before)) = (difference, &baseline.state)
                && let Some(pattern) = before.pattern_for_client_port(port)
            {
                log += &format!(
                    "\nif a program opens {port} only on demand, add `ignore-units = [\"{pattern}\"]` to the inventory"
                );
                break;
            }
        }
        // A unit that has failed needs a repair. One that has ended in good order may come and go by itself.
        let ended = found.iter().filter_map(|it| match it {
            Difference::Stopped(name)
            | Difference::NotFound(name)
            | Difference::Program(name)
            | Difference::Mount(name) => Some(name),
            _ => None,
        });
        let ended = Vec::from_iter(ended);
        if ended.len() == found.len() {
            log += &format!("\nif that is normal, add `ignore-units = {ended:?}` to the inventory");
        }
        let found = Vec::from_iter(found.iter().map(Difference::to_string));
        Fault::new(messages::host_differs(self.node, &found.join("; ")), log)
    }

    /// Without a login nothing is worth waiting for, but one reading may show the cause.
    async fn log_in_or_explain(
        &self,
        there: &ExecutionContext,
        baseline: &Baseline,
    ) -> Result<Option<Fault>, Interrupt> {
        let Some(mut fault) = self.log_in(there, baseline).await? else {
            return Ok(None);
        };
        if let Some(cause) = self
            .compare(there, baseline, Duration::ZERO)
            .await?
            .filter(|it| !it.has_lost_login)
        {
            (fault.message, fault.log) = (format!("{}; {}", fault.message, cause.message), cause.log);
        }
        Ok(Some(fault))
    }

    /// Waits until a new login works.
    async fn log_in(
        &self,
        there: &ExecutionContext,
        baseline: &Baseline,
    ) -> Result<Option<Fault>, Interrupt> {
        if baseline.has_new_login {
            return Ok(None);
        }
        let look = async |_| {
            let why = why_no_login(self.run, there, baseline.as_root).await;
            Ok(why.map_or(Look::Clear, Look::Pending))
        };
        let progress = Progress::new(self.run, there, "a new login works", SHORT_PATIENCE);
        let why = progress.until_clear(look).await?;
        Ok(why.map(|why| Fault::of_login(format!("a new login to {} fails: {why}", self.node))))
    }

    /// A shared address may have moved, also to a host outside the inventory.
    async fn is_up_elsewhere(&self, there: &ExecutionContext, address: &str) -> bool {
        let succeeds = async |node: &NodeName, command: String| {
            let reply = self
                .run
                .probe_status(there, node, CommandLine::from_quoted(command))
                .await;
            matches!(reply, Reply::Ran { status: 0, .. })
        };
        if succeeds(self.node, format!("ping -c 1 -W 1 {}", quote(address))).await {
            return true;
        }
        let has_it = format!(
            "PATH=$PATH:/usr/sbin:/sbin ip -o address show to {} | grep -q .",
            quote(address)
        );
        let others = self.run.plan.inventory.nodes().filter(|it| it.name != *self.node);
        let answers = stream::iter(others).map(|it| succeeds(&it.name, has_it.clone()));
        answers
            .buffered(self.run.fan_out())
            .collect::<Vec<_>>()
            .await
            .contains(&true)
    }

    pub(super) fn excuses(&self, baseline: &Baseline) -> Excuses<'c, 'w> {
        Excuses::after(&baseline.commands, self.run, self.node)
    }

    pub(super) async fn read_again(
        &self,
        there: &ExecutionContext,
        baseline: &Baseline,
    ) -> Result<HostState, String> {
        if let Some(now) = self.take_unused_reading() {
            return Ok(Rc::unwrap_or_clone(now));
        }
        let command = HostState::command(baseline.state.as_deref());
        read(&probe(self.run, there, command, baseline.as_root).await)
    }

    fn take_unused_reading(&self) -> Option<Rc<HostState>> {
        let baselines = &mut self.run.state.borrow_mut().gate.baselines;
        baselines.get_mut(self.node)?.unused.take()
    }

    pub(super) fn patience(&self) -> Duration {
        PATIENCE.max(self.run.options.timeout.unwrap_or_default())
    }

    pub(super) fn note(&self, text: String) {
        let place = self.context.place();
        self.run.record(EventKind::Note { place, text });
    }

    fn override_advice(&self) -> String {
        format!(
            "to accept the host as it is, pass --override {HOST_DIFFERS}@{}=\"why\"",
            self.node
        )
    }
}

/// Whether more waiting will not mend these differences.
fn is_final(found: &[Difference], is_booting: bool, waited: Duration) -> bool {
    let has_had_time = !is_booting && waited >= SHORT_PATIENCE;
    found.iter().any(|difference| match difference {
        Difference::CrashLoop(_) | Difference::Shutdown => true,
        Difference::Failed(_) => !is_booting,
        Difference::Stopped(_) | Difference::NotFound(_) | Difference::Full(_) => has_had_time,
        // A service that has only just started may be about to mount it.
        Difference::Mount(_) | Difference::ReadOnly(_) => {
            has_had_time && found.iter().all(|it| it.unit().is_none())
        }
        _ => false,
    })
}
