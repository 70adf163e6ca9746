//! Asks a host for its state, for the comparison and the watch for crashes.

use std::time::Duration;

use crate::evaluate::{Ask, Reply, error_summary};
use crate::library::HostState;
use crate::run::execution_context::ExecutionContext;
use crate::run::executor::Executor;
use crate::value::{CommandKind, CommandLine, Privilege, quote};

const READ_LIMIT: Duration = Duration::from_secs(60);
/// Of so many units, a failure shows the log.
const LOGS_SHOWN: usize = 3;

/// Sends a reading as root where the run may, and returns whether it did.
pub(super) async fn read_host(
    run: &Executor<'_>,
    there: &ExecutionContext,
    command: CommandLine,
) -> (Reply, bool) {
    let as_root = may_read_as_root(run, there);
    match probe(run, there, command.clone(), as_root).await {
        // The sudoers may allow no shell.
        Reply::Silent(_) if as_root => (probe(run, there, command, false).await, false),
        reply => (reply, as_root),
    }
}

pub(in crate::run) fn may_read_as_root(run: &Executor<'_>, there: &ExecutionContext) -> bool {
    let installation = &run.plan.inventory.installation;
    let may_become = |node| installation.root.contains(node) || installation.root_for_modules.contains(node);
    there.as_root || there.node().is_some_and(may_become)
}

pub(super) fn login_command() -> CommandLine {
    let mut command = CommandLine::from_quoted(": log in again\ntrue");
    command.kind = CommandKind::NewLogin;
    command
}

/// Logs in on a new connection, and uses sudo if the run does.
pub(super) async fn why_no_login(
    run: &Executor<'_>,
    there: &ExecutionContext,
    as_root: bool,
) -> Option<String> {
    match probe(run, there, login_command(), as_root).await {
        Reply::Ran { status: 0, .. } => None,
        Reply::Ran { status, errors, .. } => Some(format!(
            "its shell ends with status {status}{}",
            error_summary(&errors, "")
        )),
        Reply::Silent(why) => Some(why),
    }
}

/// The last lines that these units have logged, each after a line end.
pub(in crate::run) async fn read_logs(
    run: &Executor<'_>,
    there: &ExecutionContext,
    units: &[&str],
    as_root: bool,
) -> String {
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
        if let Reply::Ran { output, .. } = probe(run, there, CommandLine::from_quoted(command), as_root).await
            && !output.trim().is_empty()
        {
            log.extend(["\nthe log of ", unit, " ends:"]);
            log.extend(output.lines().flat_map(|line| ["\n  ", line]));
        }
    }
    log
}

pub(super) async fn probe(
    run: &Executor<'_>,
    there: &ExecutionContext,
    command: CommandLine,
    as_root: bool,
) -> Reply {
    let ask = Ask {
        node: there.node().cloned(),
        command: with_user(command, as_root),
        limit: READ_LIMIT,
        input: None,
    };
    run.ask(there, &ask).await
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
        } => HostState::read(output).filter(|_| *status == 0).ok_or_else(|| {
            format!(
                "the command ended with status {status}{}",
                error_summary(errors, "")
            )
        }),
        Reply::Silent(why) => Err(why.clone()),
    }
}
