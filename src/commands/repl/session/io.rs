use std::cell::RefCell;
use std::convert::Infallible;
use std::future::Future;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::Runtime;

use crate::diagnostic::SourceMap;
use crate::driver::connection_options::open_runtime;
use crate::driver::locking::{not_opened, refuse, without_lock_output};
use crate::driver::real_run::RealRun;
use crate::driver::signals::{Signals, listen};
use crate::driver::simulated_run::SimulatedRun;
use crate::driver::{ConnectionOptions, LockOptions};
use crate::inventory::{Inventory, NodeName};
use crate::journal::{
    Entry, Event, JournalingRecorder, Record, Recorder, ReplayOutcome, ReplayingIo, RunHistory, RunJournal,
};
use crate::lock::HolderKind;
use crate::plan::Plan;
use crate::project::ProjectError;
use crate::run::{
    ClusterStatus, Ending, RunEnvironment, RunOptions, SessionState, WatchedGuard, run_in, status_in,
};
use crate::simulator::{PassedOver, Shape, SimulatedCluster, VirtualClock};
use crate::transport::{
    Answers, Clock, Io, Listener, Person, Purpose, Request, SshTransport, SteadyClock, SystemClock, Tee,
    Terminal, Transport,
};
use crate::value::CommandLine;

/// How long a look at the cluster may take.
const GLANCE_LIMIT: Duration = Duration::from_secs(10);

/// How long a command of a simulated shell may take.
const SHELL_LIMIT: Duration = Duration::from_secs(3600);

/// Where a line of a session is written down.
#[derive(Clone, Copy)]
pub struct JournaledLine<'k> {
    /// The journal of the session.
    pub journal: &'k RefCell<RunJournal>,
    /// The texts that places are looked up in.
    pub sources: &'k SourceMap,
    /// Time since the session began.
    pub since: Duration,
    /// Whether the values that are named are left out: there is a secret in the line.
    pub hides_values: bool,
}

impl JournaledLine<'_> {
    /// Writes an event down whose time is that of the line.
    pub fn note(&self, mut event: Event) {
        event.at += self.since;
        let entry = Entry::Happened(Record::of(&event, self.sources));
        self.journal.borrow_mut().push(&entry);
    }
}

/// Carries a line out, and writes it down if it is told where.
async fn run_line(
    plan: &Plan,
    io: Io<'_>,
    (options, environment): (&RunOptions, &RunEnvironment),
    session_state: &SessionState,
    journaled: Option<JournaledLine<'_>>,
    recorder: &mut dyn Recorder,
) -> Ending {
    let Some(journaled) = journaled else {
        return run_in(plan, io, (options, environment), Some(session_state), recorder).await;
    };
    let stop = options.stop_requested.clone();
    let replaying = ReplayingIo::new(
        io,
        journaled.sources,
        journaled.journal,
        RunHistory::default(),
        stop,
    );
    let replaying = replaying.of_line(journaled.since, journaled.hides_values);
    let io = Io {
        transport: &replaying,
        clock: &replaying,
        person: &replaying,
    };
    let mut recorder = JournalingRecorder::new(&replaying, recorder);
    let walk = run_in(
        plan,
        io,
        (options, environment),
        Some(session_state),
        &mut recorder,
    );
    match replaying.drive(walk, false).await {
        ReplayOutcome::Ended(ending) => ending,
        ReplayOutcome::Settled(_) | ReplayOutcome::Diverged(_) => unreachable!("a line has no past"),
    }
}

/// What a session works with.
pub struct SessionOptions {
    /// How real hosts are reached.
    pub connection: ConnectionOptions,
    /// Where the person sits.
    pub terminal: Terminal,
    /// Is told what commands print while they run.
    pub listener: Option<Listener>,
    /// Where output goes that is too much for memory; it is there.
    pub output_folder: Option<PathBuf>,
    /// What is said of the maintenance lock, which each line that acts takes for itself.
    pub lock: LockOptions,
}

/// The connections, clock and terminal of a session, which stay from line to line.
pub(super) struct SessionIo {
    pub runtime: &'static Runtime,
    pub signals: Signals,
    terminal: Terminal,
    lock: LockOptions,
    cluster: Cluster,
}

/// The cluster that its lines work on.
enum Cluster {
    Simulated(SimulatedCluster, VirtualClock),
    Real(Rc<SshTransport>, SystemClock, SteadyClock),
}

impl SessionIo {
    /// Connects to a simulated cluster, or to the hosts of an inventory.
    pub fn open(
        inventory: &Arc<Inventory>,
        shape: Option<&Shape>,
        options: SessionOptions,
    ) -> Result<SessionIo, ProjectError> {
        let runtime = open_runtime()?;
        let signals = listen(runtime)?;
        let cluster = match shape {
            Some(shape) => {
                let cluster = SimulatedCluster::new(shape.clone());
                let clock = cluster.clock();
                Cluster::Simulated(cluster, clock)
            }
            None => {
                let listener = without_lock_output(options.listener);
                let tee = Arc::new(Tee::new(options.output_folder, listener, std::iter::empty()));
                let ssh = options.connection.over(&inventory.ssh, &options.terminal, tee);
                let transport = SshTransport::new(inventory.clone(), ssh);
                Cluster::Real(Rc::new(transport), SystemClock::new(), SteadyClock::new())
            }
        };
        Ok(SessionIo {
            runtime,
            signals,
            terminal: options.terminal,
            lock: options.lock,
            cluster,
        })
    }

    /// The time of the cluster.
    pub fn now(&self) -> Duration {
        match &self.cluster {
            Cluster::Simulated(_, clock) => clock.now(),
            Cluster::Real(_, clock, _) => clock.now(),
        }
    }

    /// Carries a plan out.
    pub fn run(
        &mut self,
        plan: &Plan,
        options: &RunOptions,
        session_state: &SessionState,
        person: Box<dyn Person>,
        journaled: Option<JournaledLine<'_>>,
        recorder: &mut dyn Recorder,
    ) -> Ending {
        let environment = &RunEnvironment::default();
        match &self.cluster {
            Cluster::Simulated(..) => self.run_simulated(
                plan,
                (options, environment),
                Some(session_state),
                person,
                recorder,
            ),
            Cluster::Real(transport, clock, steady) => {
                let transport = &**transport;
                transport.drop_unfinished_logins();
                let lock = self
                    .lock
                    .open(HolderKind::Prompt, plan, options, transport, steady);
                let lock = match lock {
                    Ok(lock) => lock,
                    Err(error) => {
                        let (ending, events) = refuse(plan, not_opened(&error));
                        events.iter().for_each(|event| recorder.record(event));
                        return ending;
                    }
                };
                let run = RealRun {
                    runtime: self.runtime,
                    signals: &mut self.signals,
                    transport,
                    clock,
                    person: &*person,
                    terminal: &self.terminal,
                    environment,
                    lock: lock.as_ref(),
                    has_begun: false,
                    wishes: &self.lock,
                };
                let note = |event: &Event| {
                    if let Some(journaled) = journaled {
                        journaled.note(event.clone());
                    }
                };
                let walk = async |io: Io<'_>, options: &RunOptions, recorder: &mut dyn Recorder| {
                    Ok::<_, Infallible>(
                        run_line(
                            plan,
                            io,
                            (options, environment),
                            session_state,
                            journaled,
                            recorder,
                        )
                        .await,
                    )
                };
                let Ok(ending) = run.carry_out(plan, options, recorder, note, walk);
                self.runtime.block_on(transport.close_root_shells());
                ending
            }
        }
    }

    /// Carries a plan out on the simulated cluster: a line after what `session_state` holds, or a runbook.
    ///
    /// # Panics
    ///
    /// When the cluster is a real one.
    pub fn run_simulated(
        &mut self,
        plan: &Plan,
        (options, environment): (&RunOptions, &RunEnvironment),
        session_state: Option<&SessionState>,
        person: Box<dyn Person>,
        recorder: &mut dyn Recorder,
    ) -> Ending {
        let Cluster::Simulated(cluster, _) = &self.cluster else {
            unreachable!("a real cluster is locked first")
        };
        let run = SimulatedRun {
            cluster,
            runtime: self.runtime,
            signals: &mut self.signals,
            terminal: &self.terminal,
            environment,
            session_state,
        };
        run.carry_out(plan, options, person, recorder)
    }

    /// Looks at the cluster; `None` when that takes too long. On a simulated cluster so much time goes by first.
    pub fn status(
        &self,
        plan: &Plan,
        session_state: &SessionState,
        watched: &[WatchedGuard],
        after: Duration,
    ) -> Option<ClusterStatus> {
        match &self.cluster {
            Cluster::Simulated(cluster, clock) => {
                cluster.learn(&plan.program, &plan.inventory);
                Some(cluster.block_on(async {
                    clock.sleep(after).await;
                    look(plan, &cluster.transport(), clock, session_state, watched).await
                }))
            }
            Cluster::Real(..) => self
                .runtime
                .block_on(self.status_for_real(plan, session_state, watched)),
        }
    }

    /// Looks at the real cluster; `None` when that takes too long.
    pub async fn status_for_real(
        &self,
        plan: &Plan,
        session_state: &SessionState,
        watched: &[WatchedGuard],
    ) -> Option<ClusterStatus> {
        let Cluster::Real(transport, clock, _) = &self.cluster else {
            return None;
        };
        let look = look(plan, &**transport, clock, session_state, watched);
        let status = tokio::time::timeout(GLANCE_LIMIT, look).await.ok();
        transport.close_root_shells().await;
        status
    }

    /// Waits for something that a person does at a node.
    pub fn wait_for<T>(&self, work: impl Future<Output = T>) -> T {
        match &self.cluster {
            Cluster::Simulated(cluster, _) => cluster.block_on(work),
            Cluster::Real(transport, ..) => {
                transport.drop_unfinished_logins();
                self.runtime.block_on(work)
            }
        }
    }

    /// What a simulated cluster did not know since it was asked last.
    pub fn take_passed_over(&self) -> PassedOver {
        match &self.cluster {
            Cluster::Simulated(cluster, _) => cluster.take_passed_over(),
            Cluster::Real(..) => PassedOver::default(),
        }
    }

    /// Whether the cluster is a real one.
    pub fn are_real(&self) -> bool {
        matches!(self.cluster, Cluster::Real(..))
    }

    /// What opens shells on the nodes.
    pub fn shells(&self, inventory: &Arc<Inventory>, config: Option<&String>) -> Shells {
        match &self.cluster {
            Cluster::Simulated(cluster, _) => Shells::Simulated(cluster.clone()),
            Cluster::Real(transport, ..) => Shells::Real {
                transport: transport.clone(),
                inventory: inventory.clone(),
                config: config.or(inventory.ssh.config.as_ref()).cloned(),
            },
        }
    }

    /// Closes all connections.
    pub fn close(self) {
        if let Cluster::Real(transport, ..) = &self.cluster {
            self.runtime.block_on(transport.close());
        }
    }
}

async fn look(
    plan: &Plan,
    transport: &dyn Transport,
    clock: &dyn Clock,
    session_state: &SessionState,
    watched: &[WatchedGuard],
) -> ClusterStatus {
    // Nobody is asked anything while somebody looks.
    let nobody = Answers::default();
    let io = Io {
        transport,
        clock,
        person: &nobody,
    };
    let (options, environment) = (RunOptions::default(), RunEnvironment::default());
    crate::driver::read_absences(plan, transport, &environment, true).await;
    status_in(plan, io, (&options, &environment), session_state, watched).await
}

/// What opens a shell on a node, for a person who wants to see for themselves.
#[derive(Clone)]
pub enum Shells {
    /// The shells of a simulated cluster, which take one command after the other.
    Simulated(SimulatedCluster),
    /// The shells of real hosts.
    Real {
        /// How hosts are reached.
        inventory: Arc<Inventory>,
        /// The configuration file of `ssh`.
        config: Option<String>,
        transport: Rc<SshTransport>,
    },
}

impl Shells {
    /// Opens a shell on a node; `None` on a simulated cluster.
    pub async fn open(&self, node: &NodeName) -> Option<std::io::Result<()>> {
        let Shells::Real {
            inventory,
            config,
            transport,
        } = self
        else {
            return None;
        };
        let words = crate::transport::shell_command(inventory, config.as_ref(), node);
        Some(crate::transport::open_shell(&words, node, Some(transport)).await)
    }

    /// Carries out a command in the shell of a simulated node, and gives what it prints.
    pub fn carry_out<'a>(&'a self, node: &NodeName, line: &str) -> impl Future<Output = String> + 'a {
        let command = CommandLine::from_quoted(line);
        // A person's own commands are no acts of the run.
        let request = Request::plain(Some(node.clone()), command, SHELL_LIMIT, Purpose::Probe);
        async move {
            let Shells::Simulated(cluster) = self else {
                return String::new();
            };
            match cluster.transport().carry_out(&request).await {
                Ok(outcome) => outcome.output + &outcome.errors,
                Err(error) => format!("{error}\n"),
            }
        }
    }
}
