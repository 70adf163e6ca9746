//! `quorate take-out` and `put-back`.

use std::fmt::Write;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use super::arguments::{Color, HostFlags, RunFlags, RunbookFlags};
use super::conduct::{Ready, ReportOptions, carry_out, write_cluster_options};
use super::exit::{Exit, Stop};
use super::run::{check_ssh_config, prepare_opened};
use super::streams::{error_style, say};
use crate::check::conventions::{MAY_STAY_OUT, ON_PUT_BACK, SILENCE_LENGTH};
use crate::driver::{
    TAKE_OUT_TEXT, find_obstacle, is_interrupted_within, is_nested, write_catch_up, write_in, write_now,
};
use crate::inventory::{Absence, AbsenceCommand, NodeName};
use crate::journal::RunFailureKind;
use crate::project::{InventoryChoice, Project, read_limit};
use crate::report::neutralise_text;
use crate::transport::name_user;
use crate::value::{Value, write_duration};

const TRY_EVERY: Duration = Duration::from_secs(5);
/// Nobody plans longer work, and a date must fit the calendar.
const LONGEST: Duration = Duration::from_secs(366 * 24 * 3600);
/// What may end by itself.
const PASSING: [RunFailureKind; 3] = [
    RunFailureKind::Refused,
    RunFailureKind::Locked,
    RunFailureKind::Unreachable,
];

/// Takes a host out for `length`, or without one puts it back.
pub(super) fn run_absence_command(
    flags: &HostFlags,
    length: Option<Duration>,
    color: Color,
) -> Result<Exit, Stop> {
    check_ssh_config(flags.ssh.ssh_config.as_deref())?;
    if length.into_iter().chain(flags.wait).any(|it| it > LONGEST) {
        return Err(Stop::Usage("--for and --wait can be at most a year".to_owned()));
    }
    let options = ReportOptions::of(&flags.report, &flags.ssh, &flags.lock);
    let deadline = SystemTime::now() + flags.wait.unwrap_or_default();
    loop {
        if flags.wait.is_some() {
            wait_for_gate(flags, &prepare(flags, length, true, color)?, deadline)?;
        }
        let ready = prepare(flags, length, flags.dry_run, color)?;
        let is_final = flags.dry_run || ready.project.is_simulated() || is_nested(ready.project.inventory());
        let absence_command = ready.environment.absence_command.get().cloned();
        let exit = carry_out(&options, color, ready)?;
        match (exit, absence_command) {
            (Exit::Run(0), Some(AbsenceCommand::TakeOut(record))) if !is_final && !flags.report.quiet => {
                let Absence { host, until, .. } = *record;
                say(&format!(
                    "{host} is out until {until}; afterwards run: quorate put-back {host}\n"
                ));
            }
            (Exit::Run(code), _)
                if PASSING.iter().any(|it| it.exit_code() == code)
                    && !is_final
                    && SystemTime::now() < deadline =>
            {
                pause()?;
                continue;
            }
            (Exit::Run(1 | 5), Some(AbsenceCommand::PutBack(host))) if !is_final => {
                say(&format!(
                    "{host} stays out; once it is well, repeat: quorate put-back {host}\n"
                ));
            }
            _ => {}
        }
        return Ok(exit);
    }
}

/// Tries dry runs until one passes while the lock is free. They take no lock, so they hold nobody up.
fn wait_for_gate(flags: &HostFlags, ready: &Ready, deadline: SystemTime) -> Result<(), Stop> {
    let (project, mut told) = (&ready.project, String::new());
    while SystemTime::now() < deadline && !project.is_simulated() && !is_nested(project.inventory()) {
        let connection = flags.ssh.connection(false);
        let obstacle = find_obstacle(
            project,
            &ready.plan,
            (&ready.options, &ready.environment),
            connection,
        )?;
        let Some(obstacle) = obstacle else { break };
        if obstacle.kind == RunFailureKind::Interrupted {
            return Err(Stop::Reported(Exit::Run(obstacle.kind.exit_code())));
        }
        if !PASSING.contains(&obstacle.kind) {
            break;
        }
        if obstacle.message != told && !flags.report.quiet {
            say(&format!("waiting: {}\n", neutralise_text(&obstacle.message)));
        }
        told = obstacle.message;
        pause()?;
    }
    Ok(())
}

/// Commands that were started together must not keep meeting at the lock.
fn pause() -> Result<(), Stop> {
    let offset = Duration::from_millis(u64::from(std::process::id() % 10) * 200);
    match is_interrupted_within(TRY_EVERY + offset)? {
        true => Err(Stop::Reported(Exit::Run(RunFailureKind::Interrupted.exit_code()))),
        false => Ok(()),
    }
}

fn prepare(flags: &HostFlags, length: Option<Duration>, dry_run: bool, color: Color) -> Result<Ready, Stop> {
    let mut project = flags.cluster.open(InventoryChoice::Found)?;
    let hosts = read_limit(&flags.host, project.inventory())?;
    let (Some(host), 1) = (hosts.first().cloned(), hosts.len()) else {
        return Err(Stop::Usage(format!(
            "name one host; `{}` stands for {}",
            flags.host,
            hosts.len()
        )));
    };
    let text = write_runbook(project.without_scripts(), &host, length)?;
    let problems = project.check_text(TAKE_OUT_TEXT, &text);
    let run = RunFlags {
        runbook: RunbookFlags {
            file: "-".into(),
            overrides: flags.overrides.clone(),
            ..RunbookFlags::default()
        },
        yes: flags.yes,
        answer: flags.answer.clone(),
        dry_run,
        ssh: flags.ssh.clone(),
        lock: flags.lock.clone(),
        ..RunFlags::default()
    };
    let mut ready = prepare_opened(&run, (project, problems), error_style(color))?;
    let absence_command = match length {
        // A simulated cluster has no record, so the host leaves first.
        None if ready.project.is_simulated() => return Ok(ready),
        None => AbsenceCommand::PutBack(host),
        Some(length) => {
            let settings = &mut Arc::make_mut(&mut ready.plan.program).settings.all;
            for setting in settings.iter_mut().filter(|it| it.name == SILENCE_LENGTH) {
                setting.common = Value::Duration(length);
                setting.by_node.clear();
            }
            AbsenceCommand::TakeOut(Box::new(Absence {
                host: host.to_string(),
                owner: name_user(),
                reason: flags.lock.reason.clone().unwrap_or_default(),
                since: write_now(),
                until: write_in(length),
                ..Absence::default()
            }))
        }
    };
    drop(ready.environment.absence_command.set(absence_command));
    let mut options = write_cluster_options(&ready.project, &flags.ssh.connection(false));
    if flags.yes {
        options += " --yes";
    }
    ready.environment.catch_up = Some(Box::new(move |run, host| write_catch_up(run, host, &options)));
    Ok(ready)
}

fn write_runbook(mut project: Project, host: &NodeName, length: Option<Duration>) -> Result<String, Stop> {
    let title = length.map_or("put-back", |_| "take-out");
    let mut text = format!("runbook {title}\n");
    let mut returns = String::new();
    project.load_systems()?;
    if length.is_none() && !project.is_simulated() {
        let verbs = project.program().map(|it| it.all_verbs()).unwrap_or_default();
        for module in verbs
            .iter()
            .filter(|it| it.name == ON_PUT_BACK)
            .map(|it| &it.module)
        {
            if project.program().is_some_and(|it| !it.is_declared(module)) {
                text.extend(["use ", module, "\n"]);
            }
            returns.extend(["; ", module, ".", ON_PUT_BACK]);
        }
    }
    if let Some(length) = length.map(write_duration) {
        let guards = project.program().map(|it| it.all_guards()).unwrap_or_default();
        for module in guards
            .iter()
            .filter(|it| it.name == MAY_STAY_OUT)
            .map(|it| &it.module)
        {
            // Writing to a string cannot fail.
            let _ = writeln!(
                text,
                "use {module}\nrequire {module}.{MAY_STAY_OUT} '{host}' {length}"
            );
        }
    }
    Ok(format!(
        "{text}on '{host}' < losing $node < note \"$node is out\"{returns} > >\n"
    ))
}
