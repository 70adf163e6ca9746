//! Runs a script that `quorate expand` wrote, as an ordinary run.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::arguments::{Color, ExpandedFlags, RunFlags, RunbookFlags};
use super::exit::{Exit, Stop};
use super::expand::{MODULES, checksum_local_files, checksums};
use super::prepare::{PreparedPlan, prepare_plan};
use super::run::{check_ssh_config, read_answers, read_request, run_prepared};
use super::streams::error_style;
use crate::listing::{Pins, Script};
use crate::project::{InventoryChoice, Project, read_limit, read_text};
use crate::transport::Answers;
use crate::value::Type;

pub(super) fn run_expanded(flags: &ExpandedFlags, color: Color) -> Result<Exit, Stop> {
    let Script { pins, sources } = read_script(flags)?;
    let mut run = flags.run.clone();
    let answers = apply_environment(&mut run)?;
    apply_pins(&mut run, &pins, &flags.script)?;
    let project = Project::new(&run.runbook.cluster.choice_or(InventoryChoice::Found))?;
    let (project, problems) = project.with_embedded(&sources)?;
    refuse_changes(&pins, &project)?;
    run.runbook.file = PathBuf::from(&sources[0].0);
    apply_limit(&mut run.runbook, &pins, &project)?;
    apply_parameters(&mut run.runbook, &flags.assignments, &pins, &project);
    check_ssh_config(run.ssh.ssh_config.as_deref())?;
    let request = read_request(&run)?;
    let prepared = prepare_plan((project, problems), request, error_style(color))?;
    refuse_other_files(&pins, &prepared)?;
    run_prepared(&run, prepared, answers, color)
}

/// Refuses to send other bytes than those that were reviewed. A narrower limit may leave some of the files out.
fn refuse_other_files(pins: &Pins, prepared: &PreparedPlan) -> Result<(), Stop> {
    let found = checksum_local_files(prepared);
    let changed: Vec<String> = pins
        .files
        .iter()
        .filter(|(file, pinned)| found.get(*file).is_some_and(|checksum| checksum != *pinned))
        .map(|(file, _)| file.display().to_string())
        .collect();
    if changed.is_empty() {
        return Ok(());
    }
    Err(Stop::Usage(format!(
        "the script is out of date: it was written in {} for another {}\nstart it beside the same files, or expand the runbook \
         again and review the difference",
        pins.folder.display(),
        changed.join(", ")
    )))
}

fn read_script(flags: &ExpandedFlags) -> Result<Script, Stop> {
    let (_, document) = read_text(&flags.run.runbook.file)?;
    // In a pipe or a paste, `$0` is the shell.
    let file = flags.script.is_file().then(|| read_text(&flags.script).ok());
    let file = file.flatten().filter(|(_, text)| Script::is_called_in(text));
    let script = Script::read(&document, file.as_ref().map(|(_, text)| text.as_str()));
    script.map_err(|error| Stop::Usage(error.to_string()))
}

/// An empty variable counts as none.
fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.trim().is_empty())
}

/// Turns the `QUORATE_*` variables into flags and answers. A flag wins over its variable.
fn apply_environment(run: &mut RunFlags) -> Result<Answers, Stop> {
    run.yes |= variable("QUORATE_YES").as_deref() == Some("1");
    for (name, flag) in [
        ("QUORATE_REASON", &mut run.lock.reason),
        ("QUORATE_TAKE_OVER", &mut run.lock.take_over),
        ("QUORATE_DEGRADED_LOCK", &mut run.lock.degraded_lock),
    ] {
        *flag = flag.take().or_else(|| variable(name));
    }
    let program = variable("QUORATE_ASK");
    // Otherwise the run would stop at its first question, halfway through.
    if let Some(program) = program.as_ref().filter(|it| which::which(it).is_err()) {
        return Err(Stop::Usage(format!("QUORATE_ASK: {program} cannot be run")));
    }
    let written = variable("QUORATE_ANSWERS").unwrap_or_default();
    let written = Vec::from_iter(written.split_whitespace().map(str::to_owned));
    Ok(Answers {
        named: read_answers(&written)?,
        program,
        ..Answers::default()
    })
}

/// Fills in the flags that the script's caller has left out.
fn apply_pins(run: &mut RunFlags, pins: &Pins, script: &Path) -> Result<(), Stop> {
    // A script may have been copied together with its files, or be started from another folder.
    let folders = [Path::new(""), script.parent().unwrap_or(script), &pins.folder];
    let find = |file: &Path| folders.iter().map(|it| it.join(file)).find(|it| it.exists());
    let cluster = &mut run.runbook.cluster;
    if cluster.inventory.is_none() {
        cluster.inventory = pins.inventory.as_deref().and_then(find);
    }
    if let Some(simulation) = &pins.simulation {
        // Ending with 0 after a simulation that nobody asked for would pass for work on the real cluster.
        if !simulation.is_chosen && cluster.sim.is_none() && variable("QUORATE_SIMULATED").is_none() {
            return Err(Stop::Usage(
                "the script was written for a simulated cluster, because no inventory was found; add --sim to try it, or \
                 expand the runbook again with -i FILE"
                    .to_owned(),
            ));
        }
        let shape = cluster.sim.take().flatten().or(simulation.cluster.clone());
        let file = shape.as_deref().and_then(find).filter(|it| it.is_file());
        cluster.sim = Some(file.or(shape));
    }
    cluster.becomes |= pins.becomes;
    if let (None, Some(file)) = (&run.ssh.ssh_config, &pins.ssh_config) {
        run.ssh.ssh_config = Some(find(file).as_ref().unwrap_or(file).display().to_string());
    }
    run.fanout = run.fanout.or(pins.fanout);
    run.timeout = run.timeout.or(pins.timeout_ms.map(Duration::from_millis));
    run.runbook.overrides.extend(pins.overrides.iter().cloned());
    Ok(())
}

/// Refuses to do other steps than those that were reviewed.
fn refuse_changes(pins: &Pins, project: &Project) -> Result<(), Stop> {
    let mut changed = checksums(project);
    changed.retain(|part, checksum| pins.checksums.get(part) != Some(checksum));
    // The inventory decides which modules are loaded, so its changes come first.
    let has_other_modules = changed.remove(MODULES).is_some();
    let what = if !changed.is_empty() {
        let parts = Vec::from_iter(changed.into_keys()).join(", ");
        format!(
            "the inventory ({}) has changed in: {parts}",
            project.inventory_name()
        )
    } else if has_other_modules {
        "a module that the runbook uses has changed, for example with an upgrade of quorate".to_owned()
    } else {
        return Ok(());
    };
    Err(Stop::Usage(format!(
        "the script is out of date: {what}\nexpand the runbook again, and review the difference"
    )))
}

/// `--limit` may narrow what was reviewed, such as after a failure, but not widen it.
fn apply_limit(runbook: &mut RunbookFlags, pins: &Pins, project: &Project) -> Result<(), Stop> {
    let Some(pinned) = &pins.limit else {
        return Ok(());
    };
    let Some(given) = &runbook.limit else {
        runbook.limit = Some(pinned.clone());
        return Ok(());
    };
    let inventory = project.inventory();
    let outside = read_limit(given, inventory)?.difference(&read_limit(pinned, inventory)?);
    if !outside.is_empty() {
        return Err(Stop::Usage(format!(
            "--limit {given}: the script is limited to {pinned}; expand the runbook again to include {outside}"
        )));
    }
    Ok(())
}

/// `NAME=VALUE` is `--set`, and replaces the pinned value. For a secret, `NAME_file=FILE` is `--set NAME=@FILE`.
fn apply_parameters(runbook: &mut RunbookFlags, assignments: &[String], pins: &Pins, project: &Project) {
    let parameters = project.program().map_or(&[][..], |it| &it.parameters);
    let kind_of = |name: &str| parameters.iter().find(|it| it.name == name).map(|it| &it.kind);
    for assignment in assignments {
        let (name, value) = assignment.split_once('=').unwrap_or_default();
        let secret = name.strip_suffix("_file").filter(|_| kind_of(name).is_none());
        runbook.set_or_read.push(match secret {
            Some(secret) if kind_of(secret) == Some(&Type::Secret) => format!("{secret}=@{value}"),
            _ => assignment.clone(),
        });
    }
    let settings = runbook.set_or_read.iter().chain(&runbook.set);
    let given = BTreeSet::from_iter(settings.filter_map(|it| Some(it.split_once('=')?.0.to_owned())));
    let pinned = pins.parameters.iter().filter(|(name, _)| !given.contains(*name));
    runbook
        .set
        .extend(pinned.map(|(name, value)| format!("{name}={value}")));
}
