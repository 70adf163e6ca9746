//! What comes with quorate: runbooks and example clusters, a template, completions and man pages.

use std::fs::OpenOptions;
use std::io::{ErrorKind, Write};
use std::path::Path;

use clap::CommandFactory;

use super::arguments::{Arguments, CompletionFlags, ManFlags, NewFlags, RunbooksFlags};
use super::exit::{Exit, Stop};
use super::streams::{print, say};
use crate::check::conventions::is_for_quorate;
use crate::inventory::{ALL_NODES, Inventory};
use crate::library::{CLUSTERS, MODULES, ModuleEntry, RUNBOOKS, Shipped, list_module};
use crate::project::{InventoryChoice, Project};
use crate::value::quote;

/// Lists what comes with quorate, shows some of it, or copies it.
pub(super) fn tell_runbooks(flags: &RunbooksFlags) -> Result<Exit, Stop> {
    if flags.names.is_empty() {
        print(&list_all())?;
    }
    for name in &flags.names {
        let known = [RUNBOOKS, MODULES, CLUSTERS].map(|all| Shipped::find(all, name));
        let Some(known) = known.into_iter().flatten().next() else {
            let why = "is not shipped with quorate; run `quorate runbooks` for a list";
            return Err(Stop::Usage(format!("`{name}` {why}")));
        };
        match (&flags.to, list_module(known.name)) {
            (Some(folder), _) => write_new(&folder.join(known.file), known.text)?,
            (None, Some(entries)) => {
                print(&(describe_module(known, entries) + &describe_settings(known.name)))?
            }
            (None, None) => print(known.text)?,
        }
    }
    Ok(Exit::Done)
}

fn list_all() -> String {
    let table = |all: &[Shipped]| -> String {
        let width = all.iter().map(|one| one.name.len()).max().unwrap_or_default();
        let row = |one: &Shipped| format!("  {:width$}  {}\n", one.name, one.about());
        all.iter().map(row).collect()
    };
    format!(
        "Runbooks: quorate run NAME\n{}\nModules, with guards, services, verbs and facts: quorate runbooks MODULE\n{}\n\
         Example clusters: quorate run NAME --sim=CLUSTER\n{}",
        table(RUNBOOKS),
        table(MODULES),
        table(CLUSTERS)
    )
}

/// The settings of a standard module, with their types and defaults.
fn describe_settings(module: &str) -> String {
    let mut project = Project::simulated();
    project.check_text(&format!("stdlib/{module}"), &format!("use {module}\n"));
    let settings = project
        .program()
        .into_iter()
        .flat_map(|program| program.settings.of_module(module));
    let rows = settings.map(|setting| {
        let default = match setting.default.to_string().as_str() {
            "" => String::new(),
            default => format!(" = {default}"),
        };
        format!(
            "  {}: {}{default}\n      {}\n",
            setting.name,
            setting.kind,
            setting.about.as_deref().unwrap_or_default()
        )
    });
    match rows.collect::<Vec<_>>().concat().as_str() {
        "" => String::new(),
        rows => format!("\nSettings: [systems.{module}] in cluster.toml\n{rows}"),
    }
}

/// Whether only quorate, or only the module itself, has a use for a declaration.
fn is_internal(module: &Shipped, entry: &ModuleEntry) -> bool {
    let name = entry.head.split(['(', ':']).next().unwrap_or_default();
    if is_for_quorate(name) || entry.kind != "fact" {
        return is_for_quorate(name);
    }
    let is_own_use = |line: &str| line.strip_prefix("use ") == Some(module.name);
    let users = RUNBOOKS
        .iter()
        .chain(MODULES)
        .filter(|it| it.text.lines().any(is_own_use));
    let members = module
        .text
        .lines()
        .filter(|line| line.trim().starts_with("members are"));
    let lines = users.flat_map(|it| it.text.lines()).chain(members);
    let code = lines.filter_map(|line| line.split(['#', '"']).next());
    let mut words = code.flat_map(|line| line.split(|it: char| !it.is_alphanumeric() && !"$-_".contains(it)));
    entry.head != format!("{name}: node") && !words.any(|word| word == name)
}

/// What a module offers to runbooks, kind by kind.
fn describe_module(module: &Shipped, mut entries: Vec<ModuleEntry>) -> String {
    entries.retain(|entry| !is_internal(module, entry));
    let kinds = [
        ("guard", "Guards: require GUARD, wait up to 5m until GUARD"),
        ("service", "Services: stop, start, restart SERVICE"),
        ("verb", "Verbs: VERB ARGUMENTS"),
        ("fact", "Facts: let x = FACT | where ..."),
    ];
    let sections = kinds.iter().map(|(kind, title)| {
        let entries = entries.iter().filter(|entry| entry.kind == *kind);
        let rows = entries.map(|entry| match entry.about.as_str() {
            "" => format!("  {}\n", entry.head),
            about => format!("  {}\n      {about}\n", entry.head),
        });
        (title, rows.collect::<String>())
    });
    let sections = sections.filter(|(_, rows)| !rows.is_empty());
    let sections: Vec<String> = sections.map(|(title, rows)| format!("{title}\n{rows}")).collect();
    sections.join("\n")
}

/// Writes a runbook to begin with, which checks, runs and rehearses as it is.
pub(super) fn write_template(flags: &NewFlags) -> Result<Exit, Stop> {
    let name = flags.name.strip_suffix(".runbook").unwrap_or(&flags.name);
    let is_name = name.starts_with(|first: char| first.is_ascii_lowercase())
        && name
            .chars()
            .all(|letter| letter.is_ascii_lowercase() || letter.is_ascii_digit() || letter == '-');
    if !is_name {
        let why = "a name may contain lowercase letters, digits and dashes, such as restart-mds";
        return Err(Stop::Usage(format!("`{}`: {why}", flags.name)));
    }
    let choice = match &flags.inventory {
        Some(file) => InventoryChoice::File(file.clone()),
        None => InventoryChoice::FoundOrSimulated,
    };
    let project = Project::new(&choice)?;
    let inventory = project.inventory();
    let mut systems = inventory
        .system
        .iter()
        .chain(inventory.installation.systems.keys());
    let is_deploy = name.split('-').any(|word| word == "deploy");
    let body = if is_deploy {
        write_deploy(name, inventory)
    } else {
        systems
            .find_map(|system| template_for(system))
            .unwrap_or(ANY.to_owned())
    };
    let file = format!("{name}.runbook");
    write_new(Path::new(&file), &body.replace("NAME", name))?;
    let on = match project.inventory_file() {
        Some(inventory) => format!("-i {} --sim", quote(&inventory.display().to_string())),
        None => "--sim".to_owned(),
    };
    if is_deploy {
        let inventory = on.strip_suffix("--sim").unwrap_or_default();
        say(&format!(
            "Check its hosts, paths and service. Then: quorate run {file} {inventory}--set release=1.0 --dry-run\n"
        ));
        return Ok(Exit::Done);
    }
    say(&format!(
        "Try it: quorate run {file} {on}\nThen:   quorate rehearse {file} {on}\n"
    ));
    Ok(Exit::Done)
}

/// For the inventory's service that is named in `deploy-shop`, or else its first. Without one, the user must name a group.
fn write_deploy(name: &str, inventory: &Inventory) -> String {
    let services = inventory.installation.services.iter();
    let service = services.min_by_key(|service| !name.contains(&service.name));
    let groups = inventory.groups().map(|(group, _)| group);
    let group = groups.min_by_key(|group| {
        (
            !group.contains("web") && !group.contains("app"),
            *group == ALL_NODES,
        )
    });
    let group = service.map(|service| service.group.as_str()).or(group);
    DEPLOY
        .replace("GROUP", group.unwrap_or(ALL_NODES))
        .replace("SERVICE", service.map_or("app", |service| &service.name))
}

fn template_for(system: &str) -> Option<String> {
    match system {
        "pstorage" => Some(PSTORAGE.to_owned()),
        "etcd" => Some(ETCD.to_owned()),
        // Its runbook needs parameters, and `init` finds it on every host.
        "systemd" => None,
        _ => {
            let restart = Shipped::find(RUNBOOKS, &format!("{system}-rolling-restart"))?;
            Some(
                restart
                    .text
                    .replace(&format!("runbook {}", restart.name), "runbook NAME"),
            )
        }
    }
}

const PSTORAGE: &str = include_str!("template/pstorage.runbook");
const ETCD: &str = include_str!("template/etcd.runbook");
const DEPLOY: &str = include_str!("template/deploy.runbook");
const ANY: &str = include_str!("template/any.runbook");

/// Writes a file that is not there yet.
fn write_new(path: &Path, text: &str) -> Result<(), Stop> {
    let opened = OpenOptions::new().write(true).create_new(true).open(path);
    let written = opened.and_then(|mut file| file.write_all(text.as_bytes()));
    let shown = path.display();
    match written {
        Ok(()) => {
            say(&format!("wrote {shown}\n"));
            Ok(())
        }
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            Err(Stop::Usage(format!("{shown} already exists and was not changed")))
        }
        Err(error) => Err(Stop::Usage(format!("{shown} cannot be written: {error}"))),
    }
}

/// Prints the completion script of a shell.
pub(super) fn print_completions(flags: &CompletionFlags) -> Result<Exit, Stop> {
    let mut script = Vec::new();
    clap_complete::generate(flags.shell, &mut Arguments::command(), "quorate", &mut script);
    print(&String::from_utf8_lossy(&script))?;
    Ok(Exit::Done)
}

/// Writes a man page for quorate and for each of its subcommands.
pub(super) fn write_man_pages(flags: &ManFlags) -> Result<Exit, Stop> {
    clap_mangen::generate_to(Arguments::command(), &flags.folder).map_err(|error| {
        let folder = flags.folder.display();
        Stop::Usage(format!("cannot write the man pages to {folder}: {error}"))
    })?;
    Ok(Exit::Done)
}
