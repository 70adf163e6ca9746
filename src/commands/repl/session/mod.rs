//! A session: one line after the other, with connections that stay open and values that live on.
//!
//! Each line is checked, planned and carried out as a script is; a session adds what stands
//! behind it ([`Background`]) and what it leaves ([`SessionState`]).

mod declared;
mod io;
mod line;
mod reading;
mod save;

use std::future::Future;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{Either, select};
use tokio::sync::mpsc::UnboundedReceiver;

pub(crate) use declared::Declared;
pub(crate) use io::{JournaledLine, Shells};
pub(super) use line::HIDDEN_STATUS;
pub(crate) use line::{Background, CheckedLine};
pub(super) use reading::{has_open_script, is_open};
pub(crate) use save::{Done, DoneKind};

use crate::complete::Vocabulary;
use crate::diagnostic::Problems;
use crate::driver::{Status, measure_hosts, measure_simulated};
use crate::inventory::Inventory;
use crate::journal::Recorder;
use crate::library::Shipped;
use crate::plan::{Plan, PlanError, lay_out_plan};
use crate::project::read::find_shipped;
use crate::project::with_local_files;
use crate::project::{Project, ProjectError, read_text};
use crate::run::RunEnvironment;
use crate::run::{ClusterStatus, Ending, RunOptions, SessionState, WatchedGuard};
use crate::simulator::PassedOver;
use crate::transport::{Answers, Person};
use crate::value::Value;
use io::SessionIo;
pub(crate) use io::SessionOptions;

/// What came while a session waited.
pub enum SessionEvent<T> {
    /// Something from the keyboard.
    Typed(T),
    /// Time to look, and what was seen; `None` when it could not be seen in time.
    Seen(Option<ClusterStatus>),
    /// A signal that ends the session, or the keyboard is gone.
    Ended,
}

/// One person's lines on one cluster.
pub struct Session {
    project: Project,
    background: Background,
    session_state: SessionState,
    io: SessionIo,
    shells: Shells,
    /// What stands behind a look: the modules, and nothing to be done.
    empty: Plan,
    evidence: Vec<(String, Value)>,
}

impl Session {
    pub(super) fn describe_guarded(&self) -> String {
        self.empty.describe_guarded()
    }

    /// Opens a session on a project's cluster.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when the module of the inventory's system cannot be found, or signals cannot be had.
    pub fn open(mut project: Project, options: SessionOptions) -> Result<Session, ProjectError> {
        project.load_cluster();
        let inventory = project.inventory().clone();
        let background = Background::new(inventory.clone(), project.implied_modules()?);
        let config = options.connection.config.clone();
        let io = SessionIo::open(&inventory, project.shape(), options)?;
        let shells = io.shells(&inventory, config.as_ref());
        let line = background.read("");
        let Some(program) = line.program() else {
            let told = line.render(crate::diagnostic::Style::Plain);
            return Err(ProjectError::Given(told));
        };
        let empty = lay_out_plan(program.clone(), inventory, Vec::new());
        Ok(Session {
            empty: empty.map_err(|error| ProjectError::Given(error.to_string()))?,
            project,
            background,
            session_state: SessionState::default(),
            io,
            shells,
            evidence: Vec::new(),
        })
    }

    /// The choice and texts that the session began with.
    pub fn project(&self) -> &Project {
        &self.project
    }

    /// The cluster's inventory.
    pub fn inventory(&self) -> &Arc<Inventory> {
        self.project.inventory()
    }

    /// What lines are read and checked against.
    pub fn background(&self) -> &Background {
        &self.background
    }

    /// The names that mean something now.
    pub fn vocabulary(&self) -> Vocabulary {
        let named = self.background.named().to_vec();
        Vocabulary::new(self.empty.program.clone(), self.inventory().clone(), named)
    }

    /// What earlier lines have left.
    pub fn session_state(&self) -> &SessionState {
        &self.session_state
    }

    /// What opens shells on the nodes.
    pub fn shells(&self) -> &Shells {
        &self.shells
    }

    /// The plan of nothing: the modules and the session's own declarations.
    pub fn empty_plan(&self) -> &Plan {
        &self.empty
    }

    /// The cluster's time.
    pub fn now(&self) -> Duration {
        self.io.now()
    }

    /// Keeps what a line has declared.
    pub fn declare(&mut self, line: &CheckedLine) {
        self.background.declare(line);
        self.project.inventory = Arc::clone(&line.inventory);
        self.renew();
    }

    /// Declares what a file declares; its other statements are left alone.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when the file cannot be read.
    pub fn load(&mut self, path: &Path) -> Result<CheckedLine, ProjectError> {
        let (name, text) = read_text(path)?;
        let folder = path.parent().unwrap_or(Path::new(""));
        let line = self.background.read_file(&name, &text, folder);
        if line.program().is_some() && !line.problems.has_errors() {
            self.declare(&line);
        }
        Ok(line)
    }

    /// Lays a line out as a plan.
    ///
    /// # Errors
    ///
    /// [`PlanError`] when verbs call one another in a ring.
    ///
    /// # Panics
    ///
    /// When the line does not check.
    pub fn plan(&self, line: &CheckedLine) -> Result<Plan, PlanError> {
        let program = line
            .program()
            .expect("only a line that checks is laid out")
            .clone();
        let values = self.session_state.values().into_iter();
        let parameters = &program.parameters;
        let arguments = values.filter(|(name, _)| parameters.iter().any(|parameter| parameter.name == *name));
        let arguments = arguments.collect();
        lay_out_plan(program, self.inventory().clone(), arguments).map(with_local_files)
    }

    /// Carries a plan out; it is written down where `journaled` says.
    pub fn run(
        &mut self,
        plan: &Plan,
        options: &RunOptions,
        person: Box<dyn Person>,
        journaled: Option<JournaledLine<'_>>,
        recorder: &mut dyn Recorder,
    ) -> Ending {
        let io = &mut self.io;
        let ending = io.run(plan, options, &self.session_state, person, journaled, recorder);
        self.evidence = self.session_state.evidence();
        let program = ending.failure.is_none().then_some(&*plan.program);
        self.background.name_values(self.session_state.values(), program);
        ending
    }

    /// Whether the simulated cluster of this session is one that a runbook is for.
    pub fn suits(&self, path: &Path) -> bool {
        let own = find_shipped(path).and_then(|shipped| Shipped::cluster_for(shipped.text));
        own.is_none_or(|own| self.inventory().system.as_deref() == Some(own.name))
    }

    /// Reads and checks a runbook for the cluster of this session.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when it cannot be read.
    pub fn open_runbook(&self, path: &Path) -> Result<(Project, Problems), ProjectError> {
        let file = self.project.inventory_file().map(Path::to_owned);
        let mut runbook = Project::on(self.inventory().clone(), file, self.project.shape().cloned());
        let problems = runbook.check_file(path)?;
        Ok((runbook, problems))
    }

    pub(crate) fn run_runbook_in(
        &mut self,
        plan: &Plan,
        (options, environment): (&RunOptions, &RunEnvironment),
        person: Box<dyn Person>,
        recorder: &mut dyn Recorder,
    ) -> Ending {
        self.io
            .run_simulated(plan, (options, environment), None, person, recorder)
    }

    /// Shows what a plan would do; `options` hold every act back. What stands stays as it is.
    pub fn preview(&mut self, plan: &Plan, options: &RunOptions, recorder: &mut dyn Recorder) -> Ending {
        assert!(options.dry_run);
        let session_state = self.session_state.clone();
        let person = Box::new(Answers::default());
        let ending = self.io.run(plan, options, &session_state, person, None, recorder);
        self.evidence = session_state.evidence();
        ending
    }

    /// The facts that were measured when something was refused last, in a preview or for real.
    pub fn evidence(&self) -> Vec<(String, Value)> {
        self.evidence.clone()
    }

    /// Looks at the cluster now; `None` when that takes too long.
    pub fn status(&self, watched: &[WatchedGuard]) -> Option<ClusterStatus> {
        self.io
            .status(&self.empty, &self.session_state, watched, Duration::ZERO)
    }

    /// What `quorate status` shows, by this session's connections.
    pub(super) fn whole_status(&self) -> Result<Status, ProjectError> {
        match &self.shells {
            Shells::Simulated(cluster) => Ok(measure_simulated(&self.empty, cluster)),
            Shells::Real { transport, .. } => self.wait_for(measure_hosts(&self.empty, transport)),
        }
    }

    /// Waits for the keyboard; looks at the cluster once `poll` has gone by, if that comes first.
    pub fn wait<T>(
        &mut self,
        keyboard: &mut UnboundedReceiver<T>,
        poll: Option<Duration>,
        watched: &[WatchedGuard],
    ) -> SessionEvent<T> {
        let SessionIo { runtime, signals, .. } = &mut self.io;
        let came = runtime.block_on(async {
            let typed = std::pin::pin!(keyboard.recv());
            let ended = std::pin::pin!(signals.next());
            let time = std::pin::pin!(sleep(poll));
            match select(typed, select(ended, time)).await {
                Either::Left((Some(typed), _)) => Some(SessionEvent::Typed(typed)),
                Either::Left((None, _)) => Some(SessionEvent::Ended),
                Either::Right((Either::Left(_), _)) => None,
                Either::Right((Either::Right(_), _)) => Some(SessionEvent::Seen(None)),
            }
        });
        match came {
            // Ctrl-C is a key while somebody types: as a signal it comes from elsewhere.
            None if self.io.signals.is_ending() => SessionEvent::Ended,
            None => self.wait(keyboard, poll, watched),
            Some(SessionEvent::Seen(_)) => self.look(keyboard, poll.unwrap_or_default(), watched),
            Some(came) => came,
        }
    }

    /// Looks at the cluster, unless something is typed meanwhile: then nobody waits for the look.
    fn look<T>(
        &mut self,
        keyboard: &mut UnboundedReceiver<T>,
        poll: Duration,
        watched: &[WatchedGuard],
    ) -> SessionEvent<T> {
        if !self.io.are_real() {
            return SessionEvent::Seen(self.io.status(&self.empty, &self.session_state, watched, poll));
        }
        let look = self.io.status_for_real(&self.empty, &self.session_state, watched);
        self.io.runtime.block_on(async {
            let (typed, look) = (std::pin::pin!(keyboard.recv()), std::pin::pin!(look));
            match select(typed, look).await {
                Either::Left((Some(typed), _)) => SessionEvent::Typed(typed),
                Either::Left((None, _)) => SessionEvent::Ended,
                Either::Right((seen, _)) => SessionEvent::Seen(seen),
            }
        })
    }

    /// Waits for something that a person does at a node.
    pub fn wait_for<T>(&self, work: impl Future<Output = T>) -> T {
        self.io.wait_for(work)
    }

    /// What a simulated cluster did not know since it was asked last, and took for done.
    pub fn take_passed_over(&self) -> PassedOver {
        self.io.take_passed_over()
    }

    /// Whether the cluster is a real one.
    pub fn is_real(&self) -> bool {
        self.io.are_real()
    }

    /// Whether a signal has come that ends the session.
    pub fn is_ending(&self) -> bool {
        self.io.signals.is_ending()
    }

    /// Closes all connections.
    pub fn close(self) {
        self.io.close();
    }

    /// Lays the plan of nothing out anew, with what was declared since.
    fn renew(&mut self) {
        let line = self.background.read("");
        if let Some(program) = line.program()
            && let Ok(empty) = lay_out_plan(program.clone(), self.inventory().clone(), Vec::new())
        {
            self.empty = empty;
        }
    }
}

/// Lets time go by; for ever when there is no end to it.
async fn sleep(length: Option<Duration>) {
    match length {
        Some(length) => tokio::time::sleep(length).await,
        None => std::future::pending().await,
    }
}
