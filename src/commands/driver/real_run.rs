use std::time::Duration;

use tokio::runtime::Runtime;

use super::absence::{asks_guards, is_nested, read_absences, refuse_nested, with_records};
use super::journal_folder::write_now;
use super::locking::{LockOptions, RunLock, WithLock, refuse, run_under_lock};
use super::own_machine::OwnMachine;
use super::preflight::check_installation;
use super::signals::{EndingDrains, InFlight, Signals};
use crate::inventory::NodeSet;
use crate::journal::{Event, EventKind, Recorder, StepPlace, TAKEN_OUT_NOTE};
use crate::lock::AbsenceBoard;
use crate::plan::Plan;
use crate::report::neutralise_text;
use crate::run::RunEnvironment;
use crate::run::{Author, Ending, Inspector, Job, RunOptions, take_out_first};
use crate::transport::{
    Clock, DryTransport, Io, Person, SshTransport, StepPath, Terminal, Transport, name_user,
};

/// Half of the shortest silence.
const RENEW_EVERY: Duration = Duration::from_secs(30);

/// What a run on real hosts has beside its plan.
pub(crate) struct RealRun<'r> {
    pub runtime: &'r Runtime,
    pub signals: &'r mut Signals,
    pub transport: &'r SshTransport,
    pub clock: &'r dyn Clock,
    pub person: &'r dyn Person,
    pub terminal: &'r Terminal,
    pub environment: &'r RunEnvironment,
    pub lock: Option<&'r RunLock<'r>>,
    /// Whether it resumes a run that has already changed something. Then the check for this machine was made
    /// at its start, and the next step may be the very one that takes this machine down.
    pub has_begun: bool,
    pub wishes: &'r LockOptions,
}

impl RealRun<'_> {
    /// Carries a plan out while the lock is held, and spares the machine on which quorate itself runs.
    ///
    /// `walk` takes the steps. `note` writes down what happens beside them: that the run is broken off, or refused by
    /// the lock.
    pub fn carry_out<E>(
        self,
        plan: &Plan,
        options: &RunOptions,
        recorder: &mut dyn Recorder,
        note: impl Fn(&Event),
        walk: impl AsyncFnOnce(Io<'_>, &RunOptions, &mut dyn Recorder) -> Result<Ending, E>,
    ) -> Result<Ending, E> {
        let spared = OwnMachine::new(self.transport, &options.overrides);
        let own_nodes = match self.has_begun {
            true => NodeSet::default(),
            false => self
                .runtime
                .block_on(spared.find_own(plan, options.limit.as_ref())),
        };
        let options = &RunOptions {
            own_nodes,
            ..options.clone()
        };
        let dry = DryTransport::new(self.transport);
        let fenced = self.lock.map(|lock| lock.fence(&spared));
        let transport: &dyn Transport = match &fenced {
            _ if options.dry_run => &dry,
            Some(fenced) => fenced,
            None => &spared,
        };
        let transport = EndingDrains {
            inner: transport,
            stop_requested: &options.stop_requested,
        };
        let io = Io {
            transport: &transport,
            clock: self.clock,
            person: self.person,
        };
        let mut recorder = WithLock::new(recorder, self.lock);
        let mut recorder = InFlight::new(&mut recorder);
        let misfit = match self.has_begun {
            _ if self.lock.is_some() && is_nested(&plan.inventory) => Some(refuse_nested(&plan.inventory)),
            true => None,
            false => self
                .runtime
                .block_on(check_installation(plan, options, self.transport)),
        };
        let work = async {
            let shared = self.environment;
            if plan.needs_jump_hosts() {
                shared.jump_hosts.replace(self.transport.jump_hosts().await);
            }
            // The name in the lock may say more after a space.
            let name = self.wishes.run.as_deref().and_then(|it| it.split(' ').next());
            if asks_guards(plan) {
                read_absences(plan, self.transport, shared, false).await;
            }
            shared.is_degraded.set(self.wishes.degraded.is_some());
            let runbook = shared.runbook.get().map_or("", String::as_str);
            let author = shared.author.get_or_init(|| Author {
                run: name.unwrap_or("without a journal").to_owned(),
                job: Job::of(plan, runbook),
                owner: name_user(),
                since: write_now(),
                has_lock: self.lock.is_some(),
                terminal: (!shared.is_silent).then(|| self.terminal.clone()),
            });
            shared
                .absences
                .claim(author, &plan.inventory.without, self.wishes.goes_on);
            let own = shared.absence_command.get().map(|it| it.host().to_string());
            for it in shared.absences.borrow().out() {
                if !shared.is_silent && !it.is_own() && own.as_ref() != Some(&it.host) {
                    self.terminal
                        .tell(&neutralise_text(&format!("note: {} {}", it.host, it.describe())));
                }
            }
            // A replay must leave the same hosts out, whatever has become of them.
            for it in shared.absences.borrow().held().filter(|_| own.is_none()) {
                let place = StepPlace {
                    path: StepPath::read(TAKEN_OUT_NOTE),
                    ..StepPlace::of_node(it.node())
                };
                let (at, text) = (Duration::ZERO, it.describe());
                let what = EventKind::Note { place, text };
                note(&Event { at, what });
            }
            let board = self
                .lock
                .map(|_| AbsenceBoard::new(self.transport, &plan.inventory));
            let work = async {
                if self.has_begun {
                    Box::pin(take_out_first(plan, io, options, shared)).await;
                }
                with_renewals(plan, io, (options, shared), walk(io, options, &mut recorder)).await
            };
            with_records(board, shared, Box::pin(work)).await
        };
        let ended = match misfit {
            Some(failure) => {
                drop(work);
                Err(failure)
            }
            None => self.runtime.block_on(run_under_lock(
                self.lock,
                work,
                self.signals,
                &options.stop_requested,
                self.terminal,
            )),
        };
        match ended {
            Ok(Some(ended)) => ended,
            Ok(None) => {
                let (ending, event) = recorder.break_off();
                note(&event);
                Ok(ending)
            }
            Err(failure) => {
                let (ending, mut events) = refuse(plan, failure);
                if let EventKind::RunStarted { dry_run, .. } = &mut events[0].what {
                    *dry_run = options.dry_run;
                }
                // A run that was taken up is still what it was before.
                let is_new = self.lock.is_none_or(|lock| !lock.goes_on());
                for event in &events {
                    recorder.record(event);
                    if is_new {
                        note(event);
                    }
                }
                Ok(ending)
            }
        }
    }
}

/// Renews the silences of the hosts that are out while `work` goes on. A step can take longer than any silence. The journal
/// does not record this, so a resume has nothing to replay.
async fn with_renewals<T>(
    plan: &Plan,
    io: Io<'_>,
    (options, environment): (&RunOptions, &RunEnvironment),
    work: impl Future<Output = T>,
) -> T {
    let renew = async {
        let steps = plan.renewals();
        // The silence of `take-out` ends on time.
        while !steps.is_empty() && !options.dry_run && environment.absence_command.get().is_none() {
            io.clock.sleep(RENEW_EVERY).await;
            let hosts = environment.silenced.lock().await;
            for host in hosts.iter() {
                Inspector::with(plan, io.transport, io.clock, async |it| {
                    it.attempt(host, &steps).await
                })
                .await;
            }
        }
        std::future::pending().await
    };
    tokio::select! {
        biased;
        outcome = work => outcome,
        never = Box::pin(renew) => never,
    }
}
