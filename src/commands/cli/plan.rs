use super::arguments::{Color, PlanFlags, PlanFormat, RunFlags};
use super::exit::{Exit, Stop};
use super::prepare::{PlanRequest, open_or_simulate, prepare_plan};
use super::run::run_script;
use super::streams::{error_style, print};
use crate::inventory::Inventory;
use crate::preview::{PreviewContext, PreviewItem, preview_plan, write_preview, write_preview_on_screen};
use crate::report::{escape_markdown, write_fenced};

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

/// `pcs1 (6 nodes)`
pub(super) fn count_nodes(inventory: &Inventory) -> String {
    let (simulated, count) = (inventory.is_simulated, inventory.nodes().count());
    let nodes = if count == 1 { "node" } else { "nodes" };
    let simulated = if simulated { ", simulated" } else { "" };
    format!("{} ({count} {nodes}{simulated})", inventory.name)
}
