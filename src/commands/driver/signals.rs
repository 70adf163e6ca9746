use std::future::{Future, poll_fn};
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};
use std::task::Poll;
use std::time::Duration;

use async_trait::async_trait;
use futures_util::future::{Either, select};
use tokio::runtime::Runtime;
use tokio::signal::unix::{Signal, SignalKind, signal};

use super::connection_options::open_runtime;
use crate::check::conventions::{Hook, HookSet};
use crate::diagnostic::Span;
use crate::inventory::NodeSet;
use crate::journal::{DebtKind, Event, EventKind, Recorder, RunFailure, RunFailureKind, StepPlace};
use crate::project::ProjectError;
use crate::project::read::describe_failure;
use crate::run::Ending;
use crate::transport::{Outcome, Request, StopRequest, Terminal, Transport, TransportError};

/// A module gives a command a longer limit than this only if it expects it to wait.
const LONG_COMMAND: Duration = Duration::from_secs(300);

/// The signals that ask a run to end.
pub(crate) struct Signals {
    interrupt: Signal,
    terminate: Signal,
    /// The terminal is gone; the current nodes are finished. `None` if the run was started with `nohup`.
    hang_up: Option<Signal>,
    /// Whether one has come that ends a session as well: all but Ctrl-C.
    is_ending: bool,
    /// Whether the last one was SIGHUP. The kernel and the shell each send one, so it is never a second request.
    was_hang_up: bool,
}

/// Becomes true when somebody presses Ctrl-C; pressed once more, it ends the process at once.
///
/// # Errors
///
/// What the system says when it does not allow that.
pub fn catch_interrupt() -> Result<Arc<AtomicBool>, ProjectError> {
    let is_pressed = Arc::new(AtomicBool::new(false));
    let runtime = open_runtime()?;
    let pressed = Arc::clone(&is_pressed);
    crate::threads::spawn(move || {
        runtime.block_on(async {
            let Ok(mut interrupt) = signal(SignalKind::interrupt()) else {
                return;
            };
            interrupt.recv().await;
            pressed.store(true, Ordering::Relaxed);
            interrupt.recv().await;
            std::process::exit(130);
        });
    });
    Ok(is_pressed)
}

/// Takes the signals over, which this runtime hears of from now on.
///
/// # Errors
///
/// [`ProjectError::NoRuntime`] when the system does not allow that.
pub(crate) fn listen(runtime: &Runtime) -> Result<Signals, ProjectError> {
    let _inside = runtime.enter();
    Signals::listen().map_err(|error| ProjectError::NoRuntime {
        why: describe_failure(&error),
    })
}

impl Signals {
    /// Takes the signals over; from now on they do not end the process.
    ///
    /// # Errors
    ///
    /// What the system says when it does not allow that.
    pub fn listen() -> io::Result<Signals> {
        // Whoever started this with `nohup` wants it to outlive the terminal.
        let hang_up = match *IGNORES_HANG_UP {
            true => None,
            false => Some(signal(SignalKind::hangup())?),
        };
        Ok(Signals {
            interrupt: signal(SignalKind::interrupt())?,
            terminate: signal(SignalKind::terminate())?,
            hang_up,
            is_ending: false,
            was_hang_up: false,
        })
    }

    /// Whether a signal has come that ends a session as well: all but Ctrl-C.
    pub fn is_ending(&self) -> bool {
        self.is_ending
    }

    /// Waits for the next one.
    pub async fn next(&mut self) {
        poll_fn(|context| {
            self.was_hang_up = self
                .hang_up
                .as_mut()
                .is_some_and(|it| it.poll_recv(context).is_ready());
            let is_ending = self.was_hang_up || self.terminate.poll_recv(context).is_ready();
            self.is_ending |= is_ending;
            match is_ending || self.interrupt.poll_recv(context).is_ready() {
                true => Poll::Ready(()),
                false => Poll::Pending,
            }
        })
        .await;
    }
}

/// Whether this process was started with SIGHUP ignored. A child inherits that, and then survives the signal.
static IGNORES_HANG_UP: LazyLock<bool> =
    LazyLock::new(|| crate::transport::process::read_output(&["/bin/sh", "-c", "kill -s HUP $$"]).is_some());

/// Carries a run out until it ends; `None` when it was broken off by a second signal.
///
/// The first signal asks it to end after the nodes in hand. Ctrl-C also ends what only waits, however often it comes.
pub(crate) async fn run_with_signals<F: Future>(
    run: F,
    signals: &mut Signals,
    stop_requested: &StopRequest,
    terminal: &Terminal,
) -> Option<F::Output> {
    let mut run = std::pin::pin!(run);
    let mut was_asked = stop_requested.is_made();
    loop {
        {
            let next = std::pin::pin!(signals.next());
            if let Either::Left((ending, _)) = select(run.as_mut(), next).await {
                return Some(ending);
            }
        }
        // Whoever waits at the terminal wants no more of it. Where nobody is left there, the nodes in hand are finished.
        let ends_waits = !signals.is_ending && stop_requested.end_waits();
        stop_requested.make();
        // systemd sends SIGHUP right after SIGTERM when it ends a login session.
        if !signals.was_hang_up && std::mem::replace(&mut was_asked, true) && !ends_waits {
            return None;
        }
        match signals.is_ending {
            true => {
                stop_requested.end_leaving();
                terminal.leave();
            }
            false => terminal.interrupt(),
        }
        terminal.tell(
            "stopping after the current step; press Ctrl-C again to stop immediately without \
            knowing whether that step succeeded",
        );
    }
}

/// Gives up a long command of a host that is still leaving, such as a blocked drain, once the program is told to end.
pub(super) struct EndingDrains<'a> {
    pub inner: &'a dyn Transport,
    pub stop_requested: &'a StopRequest,
}

#[async_trait(?Send)]
impl Transport for EndingDrains<'_> {
    async fn carry_out(&self, request: &Request) -> Result<Outcome, TransportError> {
        let reply = self.inner.carry_out(request);
        let is_leaving =
            HookSet::of_path(request.path.parts()).any(Hook::leaves) && !request.path.is_cleanup();
        if request.limit <= LONG_COMMAND || !is_leaving {
            return reply.await;
        }
        match select(reply, std::pin::pin!(self.stop_requested.leaving_ends())).await {
            Either::Left((reply, _)) => reply,
            Either::Right(_) => Err(TransportError::Unknown {
                node: request.node.as_ref().map(ToString::to_string).unwrap_or_default(),
                why: "the run was told to end".to_owned(),
                is_late: true,
            }),
        }
    }
}

/// Passes events on and knows what is in flight, so that a run that is broken off can be closed.
pub(crate) struct InFlight<'a> {
    inner: &'a mut dyn Recorder,
    /// When something was heard of it last.
    last: Duration,
    /// The acts and probes that have begun and not ended.
    begun: Vec<(StepPlace, String)>,
}

impl<'a> InFlight<'a> {
    /// Stands before a recorder.
    pub fn new(inner: &'a mut dyn Recorder) -> Self {
        InFlight {
            inner,
            last: Duration::ZERO,
            begun: Vec::new(),
        }
    }

    /// Records the end of a run that was broken off; the event is for the journal, too.
    pub fn break_off(mut self) -> (Ending, Event) {
        let (kind, message) = match self.begun.as_slice() {
            [] => (RunFailureKind::Interrupted, "the run was interrupted".to_owned()),
            [(place, what)] => {
                let place = place
                    .node
                    .as_ref()
                    .map_or_else(String::new, |node| format!(" on {node}"));
                let message =
                    format!("the run was interrupted; the outcome of one step is unknown: {what}{place}");
                (RunFailureKind::Unknown, message)
            }
            several => {
                let nodes: NodeSet = several
                    .iter()
                    .filter_map(|(place, _)| place.node.clone())
                    .collect();
                let count = several.len();
                let message =
                    format!("the run was interrupted; the outcome of {count} steps on {nodes} is unknown");
                (RunFailureKind::Unknown, message)
            }
        };
        let help = (!self.begun.is_empty()).then(|| {
            "check the affected nodes before you do anything else; pending undo and finally steps did not run".to_owned()
        });
        let failure = RunFailure {
            kind,
            message,
            help,
            at: Span::default(),
            node: None,
        };
        let exit_code = kind.exit_code();
        let what = EventKind::RunEnded {
            failure: Some(failure.clone()),
            exit_code,
        };
        let event = Event { at: self.last, what };
        self.record(&event);
        let ending = Ending {
            exit_code,
            failure: Some(failure),
        };
        (ending, event)
    }

    fn note(&mut self, event: &Event) {
        self.last = event.at;
        match &event.what {
            EventKind::StepStarted { place, what, .. } => self.begun.push((place.clone(), what.clone())),
            EventKind::StepEnded { place, .. } => self.begun.retain(|(begun, _)| begun != place),
            // A node that has not come back from its reboot is as unknown as an act without an answer.
            EventKind::Owes {
                place,
                debt,
                is_settled,
            } if debt.kind == DebtKind::Rebooting => match is_settled {
                true => self.begun.retain(|(begun, _)| begun != place),
                false => self.begun.push((place.clone(), "reboot".to_owned())),
            },
            _ => {}
        }
    }
}

impl Recorder for InFlight<'_> {
    fn record(&mut self, event: &Event) {
        self.note(event);
        self.inner.record(event);
    }

    fn recall(&mut self, event: &Event) {
        self.note(event);
        self.inner.recall(event);
    }

    fn pass(&mut self, at: Duration) {
        self.last = at;
        self.inner.pass(at);
    }
}
