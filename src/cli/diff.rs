use std::path::Path;

use super::arguments::{Color, DiffFlags, RunbookFlags};
use super::exit::{Exit, Stop};
use super::prepare::{PlanRequest, PreparedPlan, open_or_simulate, prepare_plan};
use super::streams::{error_style, print};
use crate::plan::{PreviewContext, preview_plan, write_preview};
use crate::report::describe_difference;

/// Shows what differs between the plans of two versions of a runbook.
pub(super) fn show_difference(flags: &DiffFlags, color: Color) -> Result<Exit, Stop> {
    // Both versions share what is read from files.
    let given = PlanRequest::read(&flags.runbook)?.given;
    let mut unknown: Vec<&String> = given.values.keys().collect();
    let mut plan = |file: &Path| -> Result<String, Stop> {
        let of_version = RunbookFlags {
            file: file.to_owned(),
            ..flags.runbook.clone()
        };
        let opened = open_or_simulate(&of_version, "planned for the simulated cluster")?;
        let mut request = PlanRequest {
            given: given.clone(),
            needs_secrets: false,
            ..PlanRequest::read(&of_version)?
        };
        // One version may have a parameter that the other does not know.
        if let Some(program) = opened.0.program() {
            let is_known = |name: &String| program.parameters.iter().any(|parameter| parameter.name == *name);
            unknown.retain(|name| !is_known(name));
            request.given.values.retain(|name, _| is_known(name));
        }
        Ok(write_plan(&prepare_plan(opened, request, error_style(color))?))
    };
    let (old, new) = (plan(&flags.old)?, plan(&flags.runbook.file)?);
    if let Some(name) = unknown.first() {
        return Err(Stop::Usage(format!("neither version has a parameter `{name}`")));
    }
    let names = [&flags.old, &flags.runbook.file].map(|file| file.display().to_string());
    match old == new {
        true => print("Both plans are the same.\n")?,
        false => {
            print(&describe_difference([&names[0], &names[1]], &old, &new))?;
            return Ok(Exit::Different);
        }
    }
    Ok(Exit::Done)
}

fn write_plan(prepared: &PreparedPlan) -> String {
    let context = PreviewContext {
        limit: prepared.limit.clone(),
        ..PreviewContext::default()
    };
    write_preview(&preview_plan(&prepared.plan, context))
}
