use super::arguments::{Color, Format, StatusFlags};
use super::exit::{Exit, Stop};
use super::run::check_ssh_config;
use super::streams::{error_style, print, say};
use crate::diagnostic::screen::fit_to_screen;
use crate::driver::{Status, describe_status};
use crate::journal::RunFailureKind;
use crate::plan::Plan;
use crate::project::InventoryChoice;

/// Shows the health of each system, the hosts that can be taken down, and the lock.
pub(super) fn show_status(flags: &StatusFlags, color: Color) -> Result<Exit, Stop> {
    check_ssh_config(flags.ssh.ssh_config.as_deref())?;
    let mut project = flags.cluster.open(InventoryChoice::Found)?;
    if let Some(run) = &flags.forget {
        let run = project.forget_run(run, &flags.ssh.connection(false))?;
        say(&format!(
            "{run} is no longer listed as unfinished; its journal is unchanged\n"
        ));
    }
    let problems = project.load_systems()?;
    let Some(program) = project.program().filter(|_| !problems.has_errors()).cloned() else {
        say(&project.render(&problems, error_style(color)));
        return Ok(Exit::NotChecked);
    };
    let plan = Plan::of_nothing(program, project.inventory().clone());
    let mut status = project.status(&plan, &flags.ssh.connection(false))?;
    status.mask(project.inventory().secrets());
    let code = exit_code(&status);
    print(&match flags.output.format {
        Format::Human => fit_to_screen(&describe_status(&status)),
        Format::Json => {
            let mut json = serde_json::json!(status);
            (json["format"], json["exit_code"]) = (1.into(), code.into());
            format!("{json:#}\n")
        }
    })?;
    Ok(Exit::Run(code))
}

fn exit_code(status: &Status) -> u8 {
    let (out, others): (Vec<_>, Vec<_>) = status.hosts.iter().partition(|it| it.taken_out.is_some());
    if others.iter().any(|host| !host.reachable) {
        RunFailureKind::Unreachable.exit_code()
    } else if !out.is_empty()
        || !status.problems.is_empty()
        || status.systems.iter().any(|system| system.healthy != Some(true))
    {
        RunFailureKind::Refused.exit_code()
    } else {
        0
    }
}
