//! Asks a host for its state, and keeps asking until it is well.

use std::time::Duration;

use super::Watch;
use super::judge::{Concern, Fault, Verdict, judge};
use crate::evaluate::{Ask, AskKind, Reply, error_summary};
use crate::journal::{EventKind, RunFailure, StepResult};
use crate::library::HostState;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::progress::{Look, Progress};
use crate::value::{CommandKind, CommandLine, Privilege, quote};

const READ_LIMIT: Duration = Duration::from_secs(60);
/// Of so many units, a failure shows the log.
const LOGS_SHOWN: usize = 3;

pub(super) struct FirstReading {
    pub reply: Reply,
    /// Later readings must be made as the same user.
    pub as_root: bool,
}

impl Watch<'_> {
    /// Looks, judges and waits, as long as the patience for this concern lasts. Returns the fault that has remained.
    pub(super) async fn await_well(
        &self,
        there: &ExecutionContext,
        concern: Concern,
        mut look: impl AsyncFnMut() -> Option<Fault>,
    ) -> Result<Option<Fault>, Interrupt> {
        let patience = concern.patience(self.circumstances.timeout);
        let judged = async |waited| {
            let fault = look().await;
            if fault.is_some() {
                Box::pin(self.note_doubt(there)).await;
            }
            Ok(match (judge(fault.as_ref(), waited), fault) {
                (Verdict::Pending, Some(fault)) => Look::Pending(fault),
                (Verdict::Broken, Some(fault)) => Look::Final(fault),
                _ => Look::Clear,
            })
        };
        let progress = Progress::new(self.run, there, concern.awaited(), patience);
        progress.until_clear(judged).await
    }

    /// Sends a reading as root where the run may.
    pub(super) async fn read_host(&self, there: &ExecutionContext, command: CommandLine) -> FirstReading {
        let as_root = self.may_read_as_root(there);
        match self.probe(there, command.clone(), as_root).await {
            // The sudoers may allow no shell.
            Reply::Silent(_) if as_root => FirstReading {
                reply: self.probe(there, command, false).await,
                as_root: false,
            },
            reply => FirstReading { reply, as_root },
        }
    }

    pub fn may_read_as_root(&self, there: &ExecutionContext) -> bool {
        let installation = &self.plan.inventory.installation;
        let may_become =
            |node| installation.root.contains(node) || installation.root_for_modules.contains(node);
        there.as_root || there.node().is_some_and(may_become)
    }

    /// Logs in on a new connection, and uses sudo if the run does.
    pub(super) async fn try_login(&self, there: &ExecutionContext, as_root: bool) -> Option<Fault> {
        let why = match self.probe(there, login_command(), as_root).await {
            Reply::Ran { status: 0, .. } => return None,
            Reply::Ran { status, errors, .. } => {
                format!(
                    "its shell ends with status {status}{}",
                    error_summary(&errors, "")
                )
            }
            Reply::Silent(why) => why,
        };
        Some(Fault::LostLogin(why))
    }

    /// The last lines that these units have logged, each after a line end.
    pub async fn read_logs(&self, there: &ExecutionContext, units: &[&str], as_root: bool) -> String {
        let mut log = String::new();
        for &unit in units.iter().take(LOGS_SHOWN) {
            let (field, name) = unit
                .split_once('/')
                .map_or(("UNIT", unit), |(_, name)| ("USER_UNIT", name));
            // The lines of systemd would crowd out those of the unit itself.
            let command = format!(
                "{{ journalctl -q -b -o cat -n 5 _SYSTEMD_{field}={0}; journalctl -q -b -o cat -n 2 {field}={0}; }} | uniq | cut -c 1-300",
                quote(name)
            );
            let reply = self
                .probe(there, CommandLine::from_quoted(command), as_root)
                .await;
            if let Reply::Ran { output, .. } = reply
                && !output.trim().is_empty()
            {
                log.extend(["\nthe log of ", unit, " ends:"]);
                log.extend(output.lines().flat_map(|line| ["\n  ", line]));
            }
        }
        log
    }

    pub(super) async fn probe(&self, there: &ExecutionContext, command: CommandLine, as_root: bool) -> Reply {
        let ask = Ask {
            node: there.node().cloned(),
            command: with_user(command, as_root),
            limit: READ_LIMIT,
            input: None,
            kind: AskKind::Probe,
        };
        self.run.probe(there, &ask).await
    }

    pub(super) fn note(&self, context: &ExecutionContext, text: String) {
        let place = context.place();
        self.run.tell(EventKind::Note { place, text });
    }

    /// Shows a failure that belongs to no statement as a step of its own.
    pub(super) fn tell_failure(&self, context: &ExecutionContext, what: String, failure: &RunFailure) {
        self.run.tell(EventKind::StepEnded {
            place: context.place(),
            what,
            result: StepResult::RunFailure(failure.clone()),
            status: None,
            output: String::new(),
            errors: String::new(),
            took: Duration::ZERO,
        });
    }
}

pub(super) fn login_command() -> CommandLine {
    let mut command = CommandLine::from_quoted(": log in again\ntrue");
    command.kind = CommandKind::NewLogin;
    command
}

/// The reading before any work. The transport prepares the new login that will follow.
pub(super) fn first_command(mut command: CommandLine) -> CommandLine {
    command.kind = CommandKind::BeforeNewLogin;
    command
}

pub(super) fn with_user(command: CommandLine, as_root: bool) -> CommandLine {
    command.with_privilege(if as_root {
        Privilege::Root
    } else {
        Privilege::Exempt
    })
}

pub(super) fn read(reply: &Reply) -> Result<HostState, String> {
    match reply {
        Reply::Ran {
            status,
            output,
            errors,
        } => {
            let state = HostState::read(output).filter(|_| *status == 0);
            state.ok_or_else(|| {
                format!(
                    "the command ended with status {status}{}",
                    error_summary(errors, "")
                )
            })
        }
        Reply::Silent(why) => Err(why.clone()),
    }
}
