//! Reads which hosts are out before a run, and serves `take-out` and `put-back`.

use std::rc::Rc;
use std::time::Duration;

use super::connection_options::open_runtime;
use super::locking::open_seats;
use super::signals::listen;
use super::{ConnectionOptions, Interrupted, Setting};
use crate::diagnostic::Span;
use crate::inventory::Inventory;
use crate::journal::{Event, RunFailure, RunFailureKind};
use crate::lock::{AbsenceBoard, Sighting, find_holder};
use crate::plan::{Plan, StepKind, steps_within};
use crate::project::{Project, ProjectError};
use crate::run::RunEnvironment;
use crate::run::RunOptions;
use crate::transport::{SshTransport, Terminal, Transport};

/// Tells a quorate that a command of `on --rolling --locally` has started which cluster its parent has locked.
pub(crate) const PARENT_CLUSTER: &str = "QUORATE_ROLLING";

/// Reads the records, unless nothing in the plan could depend on them. A glance does not wait for a node that is off.
pub(crate) async fn read_absences(
    plan: &Plan,
    transport: &dyn Transport,
    shared: &RunEnvironment,
    is_glance: bool,
) {
    let program = &plan.program;
    let has_systems = program.guarded_services().next().is_some()
        || program.all_verbs().iter().any(|verb| verb.takes_out());
    if plan.inventory.is_simulated || !(has_systems || plan.acting().is_some()) {
        return;
    }
    let mut board = AbsenceBoard::new(transport, &plan.inventory);
    board.needs_only_majority = is_glance;
    shared.absences.replace(board.read().await);
}

/// Writes the records while `work` goes on, and the last ones after it.
pub(super) async fn with_records<T>(
    board: Option<AbsenceBoard<'_>>,
    shared: &RunEnvironment,
    work: impl Future<Output = T>,
) -> T {
    let Some(board) = board.filter(|_| shared.absences.borrow().is_read) else {
        return work.await;
    };
    let work = async {
        let outcome = work.await;
        shared.absences.finish(&board).await;
        outcome
    };
    tokio::select! {
        biased;
        outcome = work => outcome,
        never = Box::pin(shared.absences.serve(&board)) => match never {},
    }
}

/// Whether a plan does more than look.
pub(super) fn asks_guards(plan: &Plan) -> bool {
    let is_guard = |kind: &StepKind| matches!(kind, StepKind::Require(..) | StepKind::Wait { .. });
    plan.acting().is_some() || steps_within(&plan.steps).any(|it| is_guard(&it.kind))
}

pub(crate) fn is_nested(inventory: &Inventory) -> bool {
    std::env::var(PARENT_CLUSTER).is_ok_and(|it| it == inventory.name)
}

pub(super) fn refuse_nested(inventory: &Inventory) -> RunFailure {
    RunFailure {
        kind: RunFailureKind::Locked,
        message: format!(
            "`quorate on --rolling` has started this command, and holds the lock of {} until it ends",
            inventory.name
        ),
        help: Some(
            "the host is out already, and that run puts it back; remove this call of quorate".to_owned(),
        ),
        at: Span::default(),
        node: None,
    }
}

/// The killed `take-out` or `put-back` of this machine that still holds the lock. Repeating it takes the place of a resume.
pub(super) fn killed_absence_command(holder: &Sighting) -> Option<String> {
    let run = &holder.holder.run;
    Interrupted::find(run)
        .is_ok_and(|it| super::is_absence_command(it.opening()))
        .then(|| run.clone())
}

pub(super) async fn lock_holder(inventory: &Inventory, transport: &SshTransport) -> Option<Sighting> {
    find_holder(&*open_seats(inventory, transport).ok()?).await.ok()?
}

/// What would stop a run now: the lock, or the failure of a dry run that prints nothing.
pub(crate) fn find_obstacle(
    project: &Project,
    plan: &Plan,
    (options, environment): (&RunOptions, &RunEnvironment),
    connection: ConnectionOptions,
) -> Result<Option<RunFailure>, ProjectError> {
    let look = async |transport: &SshTransport| lock_holder(&plan.inventory, transport).await;
    let holder = connection.visit(&plan.inventory, &Terminal::new(None), look)?;
    if let Some(seen) = holder.filter(|it| !it.is_past() && killed_absence_command(it).is_none()) {
        return Ok(Some(RunFailure {
            message: format!("{} holds the lock", seen.holder.owner),
            help: None,
            ..refuse_nested(&plan.inventory)
        }));
    }
    let trial = RunEnvironment {
        absence_command: environment.absence_command.clone(),
        is_silent: true,
        ..RunEnvironment::default()
    };
    let options = RunOptions {
        stop_requested: Rc::default(),
        ..options.clone()
    };
    let ending = project.run_connected(
        plan,
        (&options, &trial),
        (&Setting::plain(connection), None),
        &mut Vec::<Event>::new(),
    )?;
    Ok(ending.failure)
}

/// Sleeps between two tries. Returns whether a signal has ended the sleep.
pub(crate) fn is_interrupted_within(length: Duration) -> Result<bool, ProjectError> {
    let runtime = open_runtime()?;
    let mut signals = listen(runtime)?;
    Ok(runtime.block_on(async { tokio::time::timeout(length, signals.next()).await.is_ok() }))
}
