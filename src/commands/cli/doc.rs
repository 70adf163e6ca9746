use super::arguments::{Color, DocFlags, DocFormat, RunbookFlags};
use super::exit::{Exit, Stop};
use super::plan::count_nodes;
use super::prepare::{PlanRequest, open_or_simulate, prepare_plan};
use super::streams::{error_style, print};

/// Writes a page about a runbook.
pub(super) fn write_documentation(flags: &DocFlags, color: Color) -> Result<Exit, Stop> {
    let runbook = RunbookFlags {
        file: flags.file.clone(),
        set_or_read: flags.set_or_read.clone(),
        set: flags.set.clone(),
        cluster: flags.cluster.clone(),
        ..RunbookFlags::default()
    };
    let request = PlanRequest {
        needs_secrets: false,
        is_outline: true,
        ..PlanRequest::read(&runbook)?
    };
    let opened = open_or_simulate(&runbook, "using the simulated cluster")?;
    let prepared = prepare_plan(opened, request, error_style(color))?;
    let (project, plan) = (&prepared.project, &prepared.plan);
    let file = flags.file.to_string_lossy();
    let cluster = count_nodes(project.inventory());
    print(&match flags.format {
        DocFormat::Markdown => project.write_page(&file, plan, &cluster),
        DocFormat::Html => project.write_html_page(&file, plan, &cluster),
    })?;
    Ok(Exit::Done)
}
