use std::path::Path;

use super::arguments::{Color, PlanFlags, PlanFormat, RunFlags};
use super::exit::{Exit, Stop};
use super::prepare::{PlanRequest, PreparedPlan, open_or_simulate, prepare_plan};
use super::run::run_script;
use super::streams::{error_style, print, say};
use crate::diagnostic::Problems;
use crate::inventory::Inventory;
use crate::library::Shipped;
use crate::plan::resolve::When;
use crate::preview::{
    PreviewContext, PreviewItem, ScriptOptions, declares_secret, preview_plan, write_preview,
    write_preview_on_screen, write_script,
};
use crate::project::{InventoryChoice, Project};
use crate::report::{escape_markdown, write_fenced};
use crate::syntax::{Declaration, Statement, is_page, page_code, parse_script};

/// Shows what a runbook will do.
pub(super) fn show_plan(flags: &PlanFlags, color: Color) -> Result<Exit, Stop> {
    if flags.measure {
        let run = RunFlags {
            runbook: flags.runbook.clone(),
            ssh: flags.ssh.clone(),
            dry_run: true,
            ..RunFlags::default()
        };
        return run_script(&run, color);
    }
    let request = PlanRequest {
        needs_secrets: false,
        ..PlanRequest::read(&flags.runbook)?
    };
    let opened = open_or_simulate(&flags.runbook, "planned for the simulated cluster")?;
    let prepared = prepare_plan(opened, request, error_style(color))?;
    let (plan, inventory) = (&prepared.plan, prepared.project.inventory());
    let context = PreviewContext {
        limit: prepared.limit.clone(),
        ..PreviewContext::default()
    };
    let items = preview_plan(plan, context);
    let title = plan.program.title.clone();
    let title = title.unwrap_or_else(|| flags.runbook.file.display().to_string());
    let heading = format!("{title} on {}", count_nodes(inventory)).replace('\n', " ");
    if flags.commands {
        return print_script(flags, &prepared, &heading);
    }
    print(&match flags.format {
        PlanFormat::Human => format!(
            "{}{}",
            write_preview_on_screen(
                &[PreviewItem::Remark {
                    text: format!(
                        "{heading}. A run stops if a guard, command or wait fails. Guard names are in [brackets]."
                    ),
                }],
                0
            ),
            write_preview_on_screen(&items, 0)
        ),
        PlanFormat::Markdown => format!(
            "# Plan: {}\n\n{}",
            escape_markdown(&heading),
            write_fenced("sh", &write_preview(&items))
        ),
        PlanFormat::Json => {
            let whole = serde_json::json!({
                "format": 1, "runbook": title, "cluster": inventory.name, "steps": items,
            });
            format!("{whole:#}\n")
        }
    })?;
    Ok(Exit::Done)
}

/// `--commands`
fn print_script(flags: &PlanFlags, prepared: &PreparedPlan, heading: &str) -> Result<Exit, Stop> {
    let (file, text) = (&flags.runbook.file, prepared.project.main_text());
    let code = match is_page(&file.to_string_lossy()) {
        true => page_code(text),
        false => text.to_owned(),
    };
    let (mut declarations, mut has_secret) = (Vec::new(), false);
    for statement in parse_script(&code, 0, &mut Problems::default()).statements {
        let Statement::Declaration(declaration) = &statement.node else {
            continue;
        };
        let (start, end) = (statement.span.start as usize, statement.span.end as usize);
        declarations.push(match &**declaration {
            Declaration::Runbook(_) | Declaration::Param { .. } | Declaration::Promise { .. } => continue,
            // The checks start in the operator's folder, as a run does, and have no file to look beside.
            Declaration::Use { is_file, module, .. }
                if *is_file || !prepared.plan.program.loads_standard(&module.node) =>
            {
                let ending = if *is_file { "" } else { ".runbook" };
                let path = absolute(&file.with_file_name(format!("{}{ending}", module.node)));
                format!("use \"{path}\"{}", &code[module.span.end as usize..end])
            }
            _ => code[start..end].to_owned(),
        });
        has_secret |= declares_secret(&prepared.plan.program, &statement);
    }
    let ssh_config = flags.ssh.ssh_config.as_ref().map(|it| absolute(Path::new(it)));
    let options = ScriptOptions {
        heading,
        limit: flags.runbook.limit.as_deref().zip(prepared.limit.as_ref()),
        ssh_config: ssh_config.as_deref(),
        declarations,
        declares_secret: has_secret,
        flags: flags_of_checks(flags, prepared, ssh_config.as_deref()),
    };
    let (script, stops) = write_script(&prepared.plan, &options);
    print(&script)?;
    match stops {
        Some(When::Always) => say(
            "warning: this script could not finish, so it stops at once; `quorate expand --plain` lists the commands to type\n",
        ),
        Some(_) => {
            say("warning: this script may stop at steps that need `quorate run`; read it before you run it\n")
        }
        None => {}
    }
    Ok(Exit::Done)
}

/// The flags with which the checks of a script reach the same cluster from any folder.
fn flags_of_checks(
    flags: &PlanFlags,
    prepared: &PreparedPlan,
    ssh_config: Option<&str>,
) -> Option<Vec<String>> {
    let (cluster, project) = (&flags.runbook.cluster, &prepared.project);
    let mut words = Vec::new();
    match (
        &cluster.sim,
        cluster.inventory.as_deref().or(project.inventory_file()),
    ) {
        (Some(Some(shape)), _) if shape.exists() => words.push(format!("--sim={}", absolute(shape))),
        (Some(Some(name)), _) => words.push(format!("--sim={}", name.display())),
        (_, Some(file)) if file == "-" => return None,
        (_, None) if project.is_simulated() => {
            words.push(own_cluster(project).map_or("--sim".to_owned(), |name| format!("--sim={name}")));
        }
        (_, file) => {
            words.extend(
                file.into_iter()
                    .flat_map(|file| ["-i".to_owned(), absolute(file)]),
            );
            words.extend(project.is_simulated().then(|| "--sim".to_owned()));
        }
    }
    words.extend(cluster.becomes.then(|| "--become".to_owned()));
    words.extend(flags.ssh.is_openssh_forced().then(|| "--ssh=openssh".to_owned()));
    words.extend(ssh_config.map(|file| format!("--ssh-config={file}")));
    // The findings of the runbook are unknown to a single check, which would reject their names.
    let overrides = prepared.overrides.iter().filter(|it| {
        let is_its_code = |code: &str| code == it.name || code.rsplit("::").next() == Some(&it.name);
        !prepared.dropped.iter().any(|finding| is_its_code(&finding.code))
    });
    words.extend(overrides.map(|it| {
        let node = it.node.as_ref().map(|node| format!("@{node}"));
        format!("--override={}{}={}", it.name, node.unwrap_or_default(), it.why)
    }));
    Some(words)
}

/// The simulated cluster that was chosen for the runbook. A check has no file, so it would get the default one.
fn own_cluster(project: &Project) -> Option<&'static str> {
    let name = Shipped::cluster_for(project.main_text())?.name;
    let own = Project::new(&InventoryChoice::Simulated(Some(name.into()))).ok()?;
    let shape = |it: &Project| serde_json::to_value(it.shape()).ok();
    (shape(&own) == shape(project)).then_some(name)
}

fn absolute(path: &Path) -> String {
    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    path.display().to_string()
}

/// `pcs1 (6 nodes)`
pub(super) fn count_nodes(inventory: &Inventory) -> String {
    let (simulated, count) = (inventory.is_simulated, inventory.nodes().count());
    let nodes = if count == 1 { "node" } else { "nodes" };
    let simulated = if simulated { ", simulated" } else { "" };
    format!("{} ({count} {nodes}{simulated})", inventory.name)
}
