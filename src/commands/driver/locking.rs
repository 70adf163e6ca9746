use std::cell::RefCell;
use std::convert::Infallible;
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{Either, join, join_all, select};

use super::Interrupted;
use super::journal_folder::write_now;
use super::signals::{Signals, run_with_signals};
use crate::diagnostic::Span;
use crate::inventory::{Inventory, NodeName, NodeSet};
use crate::journal::{Event, EventKind, OverriddenFinding, Recorder, RunFailure, RunFailureKind};
use crate::lock::{
    Claim, EtcdSeat, FencedTransport, Holder, HolderKind, HoldingRun, HostLocks, LockError, MaintenanceLock,
    NodeSeats, Seats, is_of_lock, seat_limit,
};
use crate::plan::{DEFAULT_FAN_OUT, Plan, forecast};
use crate::project::ProjectError;
use crate::report::neutralise_text;
use crate::run::{Ending, RunOptions};
use crate::transport::{Listener, SshTransport, SteadyClock, StopRequest, Terminal, Transport, name_user};

/// How long it may take to give a lock back.
const FREE_LIMIT: Duration = Duration::from_secs(30);

/// What is said of the maintenance lock for one run or session.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LockOptions {
    /// The name of the run; one is made up where there is none.
    pub run: Option<String>,
    /// The name of its runbook, if the journal knows a better one than the `runbook` line.
    pub runbook: Option<String>,
    /// Whether the run goes on with one of this name.
    pub goes_on: bool,
    /// Whether that one cannot be alive anywhere.
    pub is_sole: bool,
    /// The name that the run had in the lock before it was handed over.
    pub former_run: Option<String>,
    /// Why the cluster is worked on (`--reason`).
    pub reason: Option<String>,
    /// Why the lock may be taken from somebody else (`--take-over`).
    pub take_over: Option<String>,
    /// Why it may be held although no majority answers (`--degraded-lock`).
    pub degraded: Option<String>,
}

impl LockOptions {
    /// The lock of a real cluster, for a plan that changes something.
    ///
    /// # Errors
    ///
    /// [`ProjectError::Given`] when a certificate for etcd cannot be read.
    pub(crate) fn open<'a>(
        &self,
        kind: HolderKind,
        plan: &Plan,
        options: &RunOptions,
        transport: &'a SshTransport,
        clock: &'a SteadyClock,
    ) -> Result<Option<RunLock<'a>>, ProjectError> {
        if options.dry_run || plan.acting().is_none() {
            return Ok(None);
        }
        let inventory = &plan.inventory;
        let seats = open_seats(inventory, transport)?;
        let title = self.runbook.as_ref().or(plan.program.title.as_ref());
        let claim = self.claim(kind, title.cloned().unwrap_or_default(), inventory);
        let local = inventory
            .nodes()
            .map(|it| it.name.clone())
            .filter(|it| transport.is_local(it));
        let exempt = inventory
            .lock_nodes()
            .into_iter()
            .filter(|_| inventory.lock.etcd.is_empty())
            .chain(local);
        let fan_out = if options.fan_out == 0 {
            DEFAULT_FAN_OUT
        } else {
            options.fan_out
        };
        let (exempt, changed): (NodeSet, _) =
            (exempt.collect(), forecast(plan, options.limit.as_ref()).changed);
        Ok(Some(RunLock {
            transport,
            first_hosts: changed
                .difference(&exempt)
                .iter()
                .take(fan_out)
                .cloned()
                .collect(),
            hosts: HostLocks::new(transport, clock, claim.clone(), exempt, fan_out),
            changed,
            lock: MaintenanceLock::new(seats, clock, claim),
            wishes: self.clone(),
            kind,
            findings: RefCell::default(),
        }))
    }

    fn claim(&self, kind: HolderKind, title: String, inventory: &Inventory) -> Claim {
        let since = write_now();
        let run = self.run.clone().unwrap_or_else(|| {
            let stamp = since.replace([' ', ':'], "-");
            format!("{stamp}-{}", std::process::id())
        });
        // Whoever was robbed is to read why.
        let given = [&self.take_over, &self.degraded, &self.reason];
        let given: Vec<&str> = given.into_iter().flatten().map(String::as_str).collect();
        Claim {
            cluster: inventory.name.clone(),
            holder: Holder {
                run,
                kind,
                owner: name_user(),
                runbook: title,
                reason: (!given.is_empty()).then(|| given.join("; ")),
                since,
                lease: inventory.lock.lease,
                degraded: None,
                cluster: None,
                outwait: None,
            },
            former_run: self.former_run.clone(),
            take_over: self.take_over.clone(),
            degraded: self.degraded.clone(),
            is_sole: self.is_sole,
        }
    }
}

/// The lock of one run.
pub(crate) struct RunLock<'a> {
    lock: MaintenanceLock<'a>,
    hosts: HostLocks<'a>,
    /// The hosts that the run will change, as far as that is known before it starts.
    changed: NodeSet,
    /// Those that are locked first, right after the cluster.
    first_hosts: NodeSet,
    transport: &'a SshTransport,
    wishes: LockOptions,
    kind: HolderKind,
    /// In spite of what it was taken.
    findings: RefCell<Vec<OverriddenFinding>>,
}

impl<'a> RunLock<'a> {
    /// A transport that sends changes only while the lock is held.
    pub fn fence(&'a self, transport: &'a dyn Transport) -> FencedTransport<'a> {
        FencedTransport::new(transport, &self.lock).with_hosts(&self.hosts)
    }

    /// In spite of what it was taken.
    pub fn findings(&self) -> Vec<OverriddenFinding> {
        self.findings.borrow().clone()
    }

    /// Whether it is for a run that is taken up again.
    pub fn goes_on(&self) -> bool {
        self.wishes.goes_on
    }

    /// A refusal as it is told, with what is known here of whoever holds the lock.
    fn failure_of(&self, refusal: &LockError) -> RunFailure {
        let mut help = match refusal {
            LockError::Held { by, .. } => Some(by.advise(&self.find_holding(&by.holder))),
            _ => refusal.advice(),
        };
        if self.kind == HolderKind::Prompt
            && let Some(help) = &mut help
        {
            help.push_str(
                "\n(to use that flag here, quit this session and restart `quorate repl` with the flag)",
            );
        }
        RunFailure {
            kind: RunFailureKind::Locked,
            message: refusal.to_string(),
            help,
            at: Span::default(),
            node: None,
        }
    }

    /// What the journal here knows of the run that holds the lock.
    fn find_holding(&self, holder: &Holder) -> HoldingRun {
        let name_of = |run: &str| run.split(' ').next().unwrap_or_default().to_owned();
        let name = name_of(&holder.run);
        if holder.kind != HolderKind::Run {
            return HoldingRun::Stranger;
        }
        if self.wishes.goes_on && self.wishes.run.as_deref().map(name_of) == Some(name.clone()) {
            return HoldingRun::Elsewhere;
        }
        match Interrupted::find(&name) {
            Ok(run) if !run.account.is_current_revision() => HoldingRun::Over,
            Ok(_) if name == holder.run => HoldingRun::BrokenOff,
            Err(ProjectError::StillAlive { pid, .. }) => HoldingRun::Alive(pid),
            Err(ProjectError::NotResumed { .. }) if name == holder.run => HoldingRun::Over,
            _ => HoldingRun::Stranger,
        }
    }

    /// Takes the lock, and meanwhile connects to the hosts that are locked next.
    async fn take(&self, terminal: &Terminal) -> Result<(), RunFailure> {
        let connecting = async {
            join_all(self.first_hosts.iter().map(|host| self.transport.connect(host))).await;
            std::future::pending::<Infallible>().await
        };
        match select(Box::pin(self.take_all(terminal)), Box::pin(connecting)).await {
            Either::Left((taken, _)) => taken,
            Either::Right((never, _)) => match never {},
        }
    }

    async fn take_all(&self, terminal: &Terminal) -> Result<(), RunFailure> {
        let tell = |text: &str| terminal.tell(&neutralise_text(text));
        let taken = self
            .lock
            .take(&tell)
            .await
            .map_err(|refusal| self.failure_of(&refusal))?;
        let hosts = self.hosts.take(&self.lock, self.changed.iter(), &tell);
        if let Err(refusal) = self.lock.keep_during(hosts).await {
            give_back(self, terminal).await;
            return Err(self.failure_of(&refusal));
        }
        let mut findings = self.findings.borrow_mut();
        let mut note = |code: &str, finding: String, why: &Option<String>| {
            findings.push(OverriddenFinding {
                code: code.to_owned(),
                finding,
                why: why.clone().unwrap_or_else(|| "it belongs to this run".to_owned()),
                at: Span::default(),
            });
        };
        // One's own, left by a run that was broken off, is taken from nobody.
        let own = self.wishes.run.as_deref();
        for former in taken
            .from
            .iter()
            .filter(|former| Some(former.holder.run.as_str()) != own)
        {
            note("lock::held", former.describe(), &self.wishes.take_over);
        }
        if let Some(seats) = taken.degraded {
            let (held, all) = (seats.held, seats.seat_count);
            let mut finding = format!("{held} of {all} lock nodes answered");
            for (seat, why) in &seats.silent {
                finding.push_str(&format!("; {seat}: {}", why.replace('\n', " ")));
            }
            note("lock::no_majority", finding, &self.wishes.degraded);
        }
        Ok(())
    }
}

/// Passes events on. After the start it also records which objections to taking the lock were overridden.
pub(crate) struct WithLock<'a, 'l> {
    inner: &'a mut dyn Recorder,
    lock: Option<&'a RunLock<'l>>,
}

impl<'a, 'l> WithLock<'a, 'l> {
    /// Stands before a recorder.
    pub fn new(inner: &'a mut dyn Recorder, lock: Option<&'a RunLock<'l>>) -> Self {
        WithLock { inner, lock }
    }
}

impl WithLock<'_, '_> {
    /// Tells at the start in spite of what the lock was taken.
    fn tell_findings(&mut self, event: &Event) {
        if let (Some(lock), EventKind::RunStarted { .. }) = (self.lock, &event.what) {
            for finding in lock.findings() {
                let (at, what) = (event.at, finding.happening());
                self.inner.record(&Event { at, what });
            }
        }
    }
}

impl Recorder for WithLock<'_, '_> {
    fn record(&mut self, event: &Event) {
        self.inner.record(event);
        self.tell_findings(event);
    }

    fn recall(&mut self, event: &Event) {
        self.inner.recall(event);
        self.tell_findings(event);
    }

    fn pass(&mut self, at: Duration) {
        self.inner.pass(at);
    }
}

/// Carries a run out while the lock is held: taken before it begins, kept beside it, given back however it
/// ends. `Ok(None)` when it was broken off by a second signal.
///
/// # Errors
///
/// Why it was not begun at all.
pub(crate) async fn run_under_lock<F: Future>(
    lock: Option<&RunLock<'_>>,
    run: F,
    signals: &mut Signals,
    stop_requested: &StopRequest,
    terminal: &Terminal,
) -> Result<Option<F::Output>, RunFailure> {
    let Some(lock) = lock else {
        return Ok(run_with_signals(run, signals, stop_requested, terminal).await);
    };
    let taken = {
        let (take, signal) = (
            std::pin::pin!(lock.take(terminal)),
            std::pin::pin!(signals.next()),
        );
        match select(take, signal).await {
            Either::Left((taken, _)) => taken,
            Either::Right(_) => Err(interrupted()),
        }
    };
    if let Err(failure) = taken {
        if failure.kind == RunFailureKind::Interrupted {
            give_back(lock, terminal).await;
        }
        return Err(failure);
    }
    let work = run_with_signals(run, signals, stop_requested, terminal);
    let ended = lock.hosts.keep_during(&lock.lock, work).await;
    give_back(lock, terminal).await;
    Ok(ended)
}

async fn give_back(lock: &RunLock<'_>, terminal: &Terminal) {
    let hosts = tokio::time::timeout(FREE_LIMIT, lock.hosts.free());
    let (_, freed) = join(hosts, tokio::time::timeout(FREE_LIMIT, lock.lock.free())).await;
    let left = match freed {
        Ok(left) => left,
        Err(_) => vec![(
            "all of its nodes".to_owned(),
            "at least one node did not respond in time".to_owned(),
        )],
    };
    for (name, why) in left {
        terminal.tell(&neutralise_text(&format!(
            "the maintenance lock was not released on {name}: {why}"
        )));
    }
}

/// The end of a run that was not begun, and what is to be told of it.
pub(crate) fn refuse(plan: &Plan, mut failure: RunFailure) -> (Ending, [Event; 2]) {
    failure.mask(plan.inventory.secrets());
    let exit_code = failure.kind.exit_code();
    let begun = EventKind::RunStarted {
        cluster: plan.inventory.name.clone(),
        simulated: false,
        dry_run: false,
        runbook: plan.program.title.clone().unwrap_or_default(),
        steps: plan.step_count,
    };
    let ended = EventKind::RunEnded {
        failure: Some(failure.clone()),
        exit_code,
    };
    let at = Duration::ZERO;
    let ending = Ending {
        exit_code,
        failure: Some(failure),
    };
    (ending, [begun, ended].map(|what| Event { at, what }))
}

/// The places where the lock of a cluster is kept.
pub(crate) fn open_seats<'a>(
    inventory: &Inventory,
    transport: &'a SshTransport,
) -> Result<Box<dyn Seats + 'a>, ProjectError> {
    let settings = &inventory.lock;
    let limit = seat_limit(settings.lease);
    let seats: Box<dyn Seats + 'a> = match settings.etcd.is_empty() {
        true => {
            let nodes = inventory.lock_nodes();
            let own = nodes
                .iter()
                .filter(|node| transport.is_local(node))
                .cloned()
                .collect();
            Box::new(NodeSeats::new(transport, nodes, own, &inventory.name, limit))
        }
        false => {
            let seat = EtcdSeat::open(settings, &inventory.name, limit);
            Box::new(seat.map_err(|why| ProjectError::Given(format!("the maintenance lock: {why}")))?)
        }
    };
    Ok(seats)
}

/// A listener that hears nothing of the lock, which is no part of what a runbook does.
pub(crate) fn without_lock_output(listener: Option<Listener>) -> Option<Listener> {
    let listener = listener?;
    Some(Arc::new(move |node: Option<&NodeName>, line: &str| {
        if !is_of_lock(line) && !line.contains(crate::library::OBSERVER_MARK) {
            listener(node, line);
        }
    }))
}

/// What a person at the prompt is told when the lock cannot even be asked for.
pub(crate) fn not_opened(error: &ProjectError) -> RunFailure {
    RunFailure {
        kind: RunFailureKind::Locked,
        message: error.to_string(),
        help: None,
        at: Span::default(),
        node: None,
    }
}

fn interrupted() -> RunFailure {
    RunFailure {
        kind: RunFailureKind::Interrupted,
        message: "interrupted before anything was started".to_owned(),
        help: None,
        at: Span::default(),
        node: None,
    }
}
