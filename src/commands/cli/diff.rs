use miette::MietteDiagnostic;

use super::arguments::{Color, DiffFlags, RunbookFlags};
use super::exit::{Exit, Stop};
use super::prepare::{PlanRequest, PreparedPlan, open_or_simulate, prepare_plan};
use super::streams::{error_style, print};
use crate::diagnostic::Problems;
use crate::diff::{Secrets, Version, compare_versions, write_changes};
use crate::plan::PlanError;
use crate::preview::{PreviewContext, preview_plan, write_preview};
use crate::project::Project;
use crate::report::describe_difference;

/// Shows what differs between two versions of a runbook, and then between their plans.
pub(super) fn show_difference(flags: &DiffFlags, color: Color) -> Result<Exit, Stop> {
    // Both versions share what is read from files.
    let request = PlanRequest::read(&flags.runbook)?;
    let old_flags = RunbookFlags {
        file: flags.old.clone(),
        ..flags.runbook.clone()
    };
    // This refuses a value from standard input if the old version comes from there.
    PlanRequest::read(&old_flags)?;
    let open = |flags| open_or_simulate(flags, "planned for the simulated cluster");
    let (old_opened, new_opened) = (open(&old_flags)?, open(&flags.runbook)?);
    let [old, new] = [&old_opened.0, &new_opened.0].map(|project| {
        Version::new(
            project.reading.names().clone(),
            project.inventory().clone(),
            project.sources(),
        )
    });
    let secrets = Secrets::of([&old, &new]);

    let mut unknown: Vec<&String> = request.given.values.keys().collect();
    let mut plan = |(project, mut problems): (Project, Problems)| -> Result<PreparedPlan, Stop> {
        let mut request = PlanRequest {
            given: request.given.clone(),
            needs_secrets: false,
            ..request
        };
        // One version may have a parameter that the other does not know.
        if let Some(program) = project.program() {
            let is_known = |name: &String| program.parameters.iter().any(|parameter| parameter.name == *name);
            unknown.retain(|name| !is_known(name));
            request.given.values.retain(|name, _| is_known(name));
        }
        if secrets.are_written_out() {
            problems = without_excerpts(&problems, &project, &secrets);
            refuse_wrong_value(&project, &request, &secrets)?;
        }
        prepare_plan((project, problems), request, error_style(color))
    };
    let plans = [plan(old_opened)?, plan(new_opened)?];
    if let Some(name) = unknown.first() {
        return Err(Stop::Usage(format!("neither version has a parameter `{name}`")));
    }

    let changes = compare_versions(&old, &new);
    if changes.is_empty() {
        print("No change in behaviour.\n")?;
        return Ok(Exit::Done);
    }
    print(&write_changes(&changes, [&old, &new], &secrets))?;
    let names = [&flags.old, &flags.runbook.file].map(|file| file.display().to_string());
    let [old, new] = plans.map(|plan| secrets.masked(write_plan(&plan)));
    match old == new {
        true => print("Both versions print the same plan, so `quorate plan` does not show these changes.\n")?,
        false => {
            let difference = describe_difference([&names[0], &names[1]], &old, &new);
            print(&format!("Changes in the plan:\n\n{difference}"))?;
        }
    }
    Ok(Exit::Different)
}

/// The same findings with a file and line instead of quoted source lines, which could show a secret.
fn without_excerpts(problems: &Problems, project: &Project, secrets: &Secrets) -> Problems {
    let mut plain = Problems::new();
    for problem in problems.iter() {
        let place = problem.span().and_then(|span| project.sources().place(span));
        let place = place.map_or(String::new(), |it| format!("{}:{}: ", it.file, it.line));
        plain.push(MietteDiagnostic {
            code: Some(problem.code()),
            severity: problem.finding.severity(),
            help: problem
                .finding
                .help()
                .map(|help| secrets.masked(help.to_string())),
            ..MietteDiagnostic::new(secrets.masked(format!("{place}{}", problem.finding)))
        });
    }
    plain
}

/// Reports a value that does not fit its parameter before `prepare_plan` does, which quotes the lines around it.
fn refuse_wrong_value(project: &Project, request: &PlanRequest<'_>, secrets: &Secrets) -> Result<(), Stop> {
    let Some(program) = project.program() else {
        return Ok(());
    };
    let given = request
        .given
        .clone()
        .resolve(program, project.inventory(), false)?;
    match project.outline(&given) {
        Err(error @ PlanError::WrongParameter { .. }) => Err(Stop::Usage(secrets.masked(error.to_string()))),
        _ => Ok(()),
    }
}

fn write_plan(prepared: &PreparedPlan) -> String {
    let context = PreviewContext {
        limit: prepared.limit.clone(),
        ..PreviewContext::default()
    };
    write_preview(&preview_plan(&prepared.plan, context))
}
