//! `quorate expand`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use super::arguments::{Color, ExpandFlags};
use super::exit::{Exit, Stop};
use super::plan::count_nodes;
use super::prepare::{PlanRequest, PreparedPlan, open_or_simulate, prepare_plan};
use super::run::check_ssh_config;
use super::streams::{error_style, print};
use crate::diagnostic::Problems;
use crate::evaluate::Groups;
use crate::inventory::describe_parts;
use crate::journal::fingerprint;
use crate::library::Shipped;
use crate::listing::{ListingRequest, Pins, Script, Simulation, write_listing, write_plain};
use crate::plan::resolve::Resolver;
use crate::plan::{NodeLimit, checksum_files};
use crate::preview::declares_secret;
use crate::project::standard::StandardModule;
use crate::project::{InventoryChoice, Project};
use crate::syntax::{is_page, parse_page, parse_script};
use crate::value::{Type, quote};

/// The checksum that is not of the inventory.
pub(super) const MODULES: &str = "modules";

/// Lists a runbook as plain shell commands.
pub(super) fn expand_script(flags: &ExpandFlags, color: Color) -> Result<Exit, Stop> {
    check_ssh_config(flags.ssh_config.as_deref())?;
    let request = PlanRequest {
        // The run asks for them.
        needs_secrets: false,
        ..PlanRequest::read(&flags.runbook)?
    };
    let opened = open_or_simulate(&flags.runbook, "expanded for the simulated cluster")?;
    // Parameters and flags may still change the project, and a run compares it before they do.
    let (sources, checksums) = (own_sources(&opened.0), checksums(&opened.0));
    let prepared = prepare_plan(opened, request, error_style(color))?;
    let title = prepared.plan.program.title.clone();
    let title = title.unwrap_or_else(|| flags.runbook.file.display().to_string());
    let title = format!("{title} on {}", count_nodes(prepared.project.inventory()));
    let request = ListingRequest {
        plan: &prepared.plan,
        limit: prepared.limit.clone(),
        session: None,
        ssh_config: flags.ssh_config.as_deref(),
    };
    if flags.plain {
        print(&write_plain(&title, &request))?;
        return Ok(Exit::Done);
    }
    let pins = pin(flags, &prepared, checksums);
    let script = Script { pins, sources };
    refuse_secrets(&script, &prepared)?;
    let text = script.write(&write_heading(&title, &script.pins), &write_listing(&request));
    print(&text.map_err(|error| Stop::Usage(error.to_string()))?)?;
    Ok(Exit::Done)
}

/// The checksums of all that a script does not contain.
pub(super) fn checksums(project: &Project) -> BTreeMap<String, String> {
    let lines = sources(project).skip(1).flat_map(|(_, text)| text.lines());
    let modules = (MODULES, Vec::from_iter(lines).join("\n"));
    let parts = describe_parts(project.inventory()).into_iter().chain([modules]);
    BTreeMap::from_iter(parts.map(|(name, text)| (name.to_owned(), fingerprint(&text))))
}

/// The runbook and then its modules, without those that stand for the inventory's services.
fn sources(project: &Project) -> impl Iterator<Item = (&str, &str)> {
    let files = project.sources().files().enumerate();
    files.filter_map(|(index, file)| {
        (index == 0 || !file.0.starts_with(crate::diagnostic::GENERATED)).then_some(file)
    })
}

fn own_sources(project: &Project) -> Vec<(String, String)> {
    let all = sources(project).enumerate();
    let own = all.filter(|(index, (name, _))| *index == 0 || StandardModule::of_file(name).is_none());
    Vec::from_iter(own.map(|(_, (name, text))| (name.to_owned(), text.to_owned())))
}

fn pin(flags: &ExpandFlags, prepared: &PreparedPlan, checksums: BTreeMap<String, String>) -> Pins {
    let (runbook, project) = (&flags.runbook, &prepared.project);
    let mut parameters = prepared.given.clone();
    for parameter in &prepared.plan.program.parameters {
        if parameter.kind == Type::Secret {
            parameters.remove(&parameter.name);
        }
    }
    let simulation = project.is_simulated().then(|| Simulation {
        cluster: runbook
            .cluster
            .sim
            .clone()
            .flatten()
            .or_else(|| example_cluster(project)),
        is_chosen: runbook.cluster.sim.is_some(),
    });
    Pins {
        folder: std::env::current_dir().unwrap_or_default(),
        inventory: project
            .inventory_file()
            .filter(|it| *it != "-")
            .map(Path::to_owned),
        simulation,
        parameters,
        limit: runbook.limit.clone(),
        overrides: runbook.overrides.clone(),
        becomes: runbook.cluster.becomes,
        fanout: flags.fanout,
        timeout_ms: flags
            .timeout
            .map(|it| u64::try_from(it.as_millis()).unwrap_or(u64::MAX)),
        ssh_config: flags.ssh_config.as_ref().map(PathBuf::from),
        checksums,
        files: checksum_local_files(prepared),
    }
}

pub(super) fn checksum_local_files(prepared: &PreparedPlan) -> BTreeMap<PathBuf, String> {
    let plan = &*prepared.plan.under_limit(prepared.limit.as_ref());
    let limit = NodeLimit::new(plan, prepared.limit.as_ref());
    let resolver = Resolver::new(plan, &limit, Rc::default());
    checksum_files(plan, || resolver.runbook(&[], Groups::default()))
}

/// The example cluster that was chosen for the runbook, if that is not the default one.
fn example_cluster(project: &Project) -> Option<PathBuf> {
    let name = Shipped::cluster_for(project.main_text())?.name;
    let example = Project::new(&InventoryChoice::Simulated(Some(name.into()))).ok()?;
    let shape = |it: &Project| serde_json::to_value(it.shape()).ok();
    (project.inventory_file().is_none() && shape(&example) == shape(project)).then(|| name.into())
}

/// A script is attached to tickets. It must contain its sources unmasked, so they must hold no secret.
fn refuse_secrets(script: &Script, prepared: &PreparedPlan) -> Result<(), Stop> {
    let secrets = prepared.project.inventory().secrets();
    let refuse = |place: &str| {
        Err(Stop::Usage(format!(
            "{place} contains a secret, which the script would show; use a `secret` parameter without a default, or a \
             variable of the inventory. `--plain` lists the commands with secrets masked"
        )))
    };
    for (name, text) in &script.sources {
        let parse = if is_page(name) { parse_page } else { parse_script };
        let statements = parse(text, 0, &mut Problems::new()).statements;
        let program = &prepared.plan.program;
        if secrets.occur_in(text) || statements.iter().any(|it| declares_secret(program, it)) {
            return refuse(name);
        }
    }
    for (name, value) in &script.pins.parameters {
        if secrets.occur_in(value) {
            return refuse(&format!("--set {name}"));
        }
    }
    if script.pins.overrides.iter().any(|it| secrets.occur_in(it)) {
        return refuse("--override");
    }
    Ok(())
}

/// What a reviewer must not miss: the cluster, and what the command line has set, left out or turned off.
fn write_heading(title: &str, pins: &Pins) -> Vec<String> {
    let mut lines = vec![format!(
        "{title}, expanded by quorate {}.",
        env!("CARGO_PKG_VERSION")
    )];
    if !pins.parameters.is_empty() {
        let settings = pins
            .parameters
            .iter()
            .map(|(name, value)| format!("{name}={}", quote(value)));
        lines.push(format!("Parameters: {}", Vec::from_iter(settings).join(" ")));
    }
    lines.extend(
        pins.limit
            .iter()
            .map(|limit| format!("It is limited to {limit}.")),
    );
    lines.extend(pins.overrides.iter().map(|it| format!("IT OVERRIDES {it}")));
    lines
}
