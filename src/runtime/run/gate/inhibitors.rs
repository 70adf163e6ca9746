//! What a host says against its reboot. systemd lets root reboot in spite of `systemd-inhibit`, up to version 256.

use crate::evaluate::Reply;
use crate::journal::EventKind;
use crate::library::BEFORE_REBOOT_PROGRAM;
use crate::plan::INHIBITOR_PATIENCE;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::run::gate::overrides::Overrides;
use crate::run::progress::{Look, Progress};
use crate::value::{CommandLine, Privilege};

/// The name for `--override`.
pub const INHIBITED: &str = "inhibited";

/// Waits until no program blocks a shutdown, and says which stopped services the boot will start.
pub(in crate::run) async fn await_inhibitors(
    run: &Executor<'_>,
    context: &ExecutionContext,
) -> Result<(), Interrupt> {
    let (node, there) = (run.current_node(context)?, context.further("before the reboot"));
    let command = CommandLine::from_quoted(format!(": look for inhibitors\n{}", *BEFORE_REBOOT_PROGRAM));
    let command = command.with_privilege(Privilege::Exempt);
    let note = |text| {
        run.record(EventKind::Note {
            place: context.place(),
            text,
        })
    };
    let patience = run.options.timeout.unwrap_or(INHIBITOR_PATIENCE);
    let mut has_told = false;
    let look = async |_| {
        if run.plan.inventory.is_simulated || !run.may_probe(&there, node, &command) {
            return Ok(Look::Clear);
        }
        // The reboot itself fails on a host that does not answer.
        let Reply::Ran { status, output, .. } = run.probe_status(&there, node, command.clone()).await else {
            return Ok(Look::Clear);
        };
        let listed = |kind| Vec::from_iter(output.lines().filter_map(|it| it.strip_prefix(kind))).join(", ");
        let (blocking, stopped) = (listed("inhibitor "), listed("stopped "));
        if !has_told && !stopped.is_empty() {
            note(format!("stopped now, but the reboot will start: {stopped}"));
        }
        let why = match (status, blocking.is_empty()) {
            (0, true) => return Ok(Look::Clear),
            (_, false) => format!("a reboot of {node} is blocked by {blocking}"),
            (_, true) => format!("cannot read which programs block a reboot of {node}"),
        };
        if Overrides(&run.options.overrides).allows(INHIBITED, Some(node)) {
            return Ok(Look::Final(why));
        }
        if !std::mem::replace(&mut has_told, true) {
            note(format!(
                "{why}; a run waits up to {}",
                crate::value::write_duration(patience)
            ));
        }
        if run.is_dry_run() {
            return Ok(Look::Clear);
        }
        run.check_deadline(context)?;
        Ok(Look::Pending(why))
    };
    let progress = Progress::new(run, &there, "nothing blocks the reboot", patience);
    match progress.until_clear(look).await? {
        Some(why) => run.refuse(
            context,
            INHIBITED,
            why,
            Some(format!(
                "see `systemd-inhibit --list` on {node}; to reboot anyway, pass --override inhibited=WHY"
            )),
        ),
        None => Ok(()),
    }
}
