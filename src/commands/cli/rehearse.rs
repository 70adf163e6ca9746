use std::io::{IsTerminal, stderr};
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::arguments::{Color, Format, RehearseFlags, RunbookFlags};
use super::exit::{Exit, Stop};
use super::prepare::{PlanRequest, open_or_simulate, prepare_plan};
use super::streams::{error_style, print, say};
use crate::diagnostic::Style;
use crate::driver::{NOT_SEEN, RehearsalOptions, catch_interrupt};
use crate::plan::Plan;
use crate::project::{InventoryChoice, Project, ProjectError};
use crate::rehearsal::{
    Coverage, Effort, Finding, Rehearsal, Schedule, describe_coverage, tell_finding, write_coverage_json,
    write_finding_json,
};
use crate::transport::{Clock, SystemClock, Terminal};
use crate::value::{Type, quote, write_duration};

/// The exit code when a promise is broken.
const BROKEN: u8 = 4;
/// The exit code when nobody can tell what a command does, and that counts.
const NOT_JUDGED: u8 = 6;
/// The exit code when somebody pressed Ctrl-C.
const INTERRUPTED: u8 = 130;
/// Most findings that are drawn at once.
const MOST_DRAWN: usize = 10;
/// How often progress is shown on a terminal, and how often it is written to a log.
const REDRAW_EVERY: Duration = Duration::from_millis(250);
const LOG_EVERY: Duration = Duration::from_secs(15);

/// How much was rehearsed.
enum Extent<'f> {
    /// Every fault at every step.
    All,
    /// What somebody has let it do until Ctrl-C.
    Interrupted { done: usize, known: usize },
    /// One schedule of faults.
    One(&'f Schedule),
}

/// Rehearses a runbook on a simulated cluster.
pub(super) fn rehearse_script(flags: &RehearseFlags, color: Color) -> Result<Exit, Stop> {
    let style = error_style(color);
    let seen;
    let flags = match &flags.from_live {
        None => flags,
        Some(file) => {
            survey(flags, file, style)?;
            seen = flags.on_shape(file);
            &seen
        }
    };
    let request = PlanRequest::read(&flags.runbook)?;
    let opened = open_or_simulate(&flags.runbook, "rehearsed on the built-in simulated cluster")?;
    let prepared = prepare_plan(opened, request, style)?;
    let (project, plan) = (prepared.project, prepared.plan);
    let wishes = RehearsalOptions {
        limit: prepared.limit,
        overrides: prepared.overrides,
    };
    let (findings, coverage, extent) = match &flags.replay {
        Some(schedule) => {
            let (findings, coverage) = project.replay(&plan, &wishes, schedule)?;
            (findings, coverage, Extent::One(schedule))
        }
        None => {
            let (found, extent) = rehearse(&project, &plan, &wishes, flags)?;
            (found.findings, found.coverage, extent)
        }
    };
    tell(&project, flags, style, &findings, &coverage, &extent)?;
    if matches!(extent, Extent::Interrupted { .. }) {
        return Ok(Exit::Run(INTERRUPTED));
    }
    // One replayed schedule cannot reach every branch.
    let misses_changes = coverage.misses_changes && flags.replay.is_none();
    let is_unjudged = flags.strict && (misses_changes || !coverage.passed_over.not_judged.is_empty());
    Ok(match (findings.is_empty(), is_unjudged) {
        (false, _) => Exit::Run(BROKEN),
        (true, true) => Exit::Run(NOT_JUDGED),
        (true, false) => Exit::Done,
    })
}

/// Looks at the real cluster and writes down how it is.
fn survey(flags: &RehearseFlags, file: &Path, style: Style) -> Result<(), Stop> {
    let runbook = &flags.runbook;
    if runbook.file == Path::new("-") {
        let why = "--from-live reads the runbook twice, so the runbook must be a file, not standard input"
            .to_owned();
        return Err(Stop::from(ProjectError::Given(why)));
    }
    let (project, problems) =
        Project::open(&runbook.file, &runbook.cluster.choice_or(InventoryChoice::Found))?;
    if problems.has_errors() || project.program().is_none() {
        say(&project.render(&problems, style));
        return Err(Stop::Reported(Exit::NotChecked));
    }
    // Before nodes are waited for that do not answer.
    Project::write_text(file, "")?;
    let shape = project.survey(&flags.ssh.connection(false), &Terminal::new(None))?;
    for line in shape.lines().filter(|line| line.starts_with(NOT_SEEN)) {
        say(&format!("{}\n", line.trim_start_matches("# ")));
    }
    Project::write_text(file, &shape)?;
    say(&format!(
        "saved the current state of {} to {}\n",
        project.inventory().name,
        file.display()
    ));
    Ok(())
}

fn rehearse(
    project: &Project,
    plan: &Plan,
    wishes: &RehearsalOptions,
    flags: &RehearseFlags,
) -> Result<(Rehearsal, Extent<'static>), Stop> {
    let effort = Effort {
        faults: usize::from(flags.faults),
        seed: flags.seed,
        time: flags.time,
        workers: std::thread::available_parallelism().map_or(1, std::num::NonZero::get),
    };
    let is_shown = stderr().is_terminal();
    let (clock, told) = (SystemClock::new(), Mutex::new(Duration::ZERO));
    let began = clock.now();
    let interrupt = catch_interrupt()?;
    let runs = Mutex::new((0, 0));
    let progress = |done: usize, known: usize| {
        if interrupt.load(Ordering::Relaxed) {
            let mut runs = runs.lock().expect("no worker fails");
            *runs = (*runs).max((done, known));
            return ControlFlow::Break(());
        }
        let (mut told, taken) = (told.lock().expect("no worker fails"), clock.now() - began);
        if taken >= *told + if is_shown { REDRAW_EVERY } else { LOG_EVERY } {
            *told = taken;
            let line = describe_progress((done, known), taken);
            say(&if is_shown {
                format!("\r{line}\u{1b}[K")
            } else {
                line + "\n"
            });
        }
        ControlFlow::Continue(())
    };
    let found = project.rehearse(plan, wishes, &effort, &progress)?;
    if is_shown {
        say("\r\u{1b}[K");
    }
    let extent = match runs.into_inner().expect("no worker fails") {
        (done, known) if done < known => Extent::Interrupted { done, known },
        _ => Extent::All,
    };
    Ok((found, extent))
}

fn describe_progress((done, known): (usize, usize), taken: Duration) -> String {
    let left = taken.mul_f64((known - done) as f64 / done as f64);
    match left.as_secs() {
        0 => format!("{done} of {known} runs"),
        seconds => format!(
            "{done} of {known} runs; about {} left",
            write_duration(Duration::from_secs(seconds))
        ),
    }
}

fn tell(
    project: &Project,
    flags: &RehearseFlags,
    style: Style,
    findings: &[Finding],
    coverage: &Coverage,
    extent: &Extent<'_>,
) -> Result<(), Stop> {
    let again = |finding: &Finding| command_line(project, &flags.runbook, &finding.schedule);
    if flags.output.format == Format::Json {
        let rows = findings
            .iter()
            .map(|finding| write_finding_json(finding, project.sources(), &again(finding)));
        let mut whole = serde_json::json!({
            "is_model": true,
            "findings": rows.collect::<Vec<_>>(),
            "coverage": write_coverage_json(coverage, project.sources()),
        });
        if let Extent::Interrupted { done, known } = extent {
            whole["interrupted"] = serde_json::json!({"runs_done": done, "runs_known": known});
        }
        print(&format!("{whole:#}\n"))?;
        return Ok(());
    }
    for finding in findings.iter().take(MOST_DRAWN) {
        let told = tell_finding(finding, &again(finding));
        print(&project.render_finding(told, style))?;
        print("\n")?;
    }
    if findings.len() > MOST_DRAWN {
        let left = findings.len() - MOST_DRAWN;
        print(&format!(
            "… and {left} more findings; use --format json to see them all\n\n"
        ))?;
    }
    let verdict = match (findings.len(), extent) {
        (0, Extent::All) => "passed".to_owned(),
        (0, Extent::One(_)) => "this schedule passed".to_owned(),
        (0, Extent::Interrupted { .. }) => "no broken promises so far".to_owned(),
        (1, _) => "1 broken promise".to_owned(),
        (count, _) => format!("{count} broken promises"),
    };
    let verdict = match extent {
        Extent::Interrupted { done, known } => {
            format!("interrupted after {done} of at least {known} runs; {verdict}")
        }
        _ => verdict,
    };
    let schedule = match extent {
        Extent::One(schedule) => Some(*schedule),
        _ => None,
    };
    let not_judged = match coverage.passed_over.not_judged.len() {
        0 => String::new(),
        1 => "; 1 command or check was not judged".to_owned(),
        count => format!("; {count} commands or checks were not judged"),
    };
    print(&format!(
        "{}: {verdict}, on a simulated cluster{not_judged}\n",
        flags.runbook.file.display()
    ))?;
    print(&describe_coverage(coverage, project.sources(), schedule))?;
    Ok(())
}

/// The command line that replays one schedule; a secret is left out of it, and read from standard input.
fn command_line(project: &Project, flags: &RunbookFlags, schedule: &Schedule) -> String {
    let mut words = vec!["quorate".to_owned(), "rehearse".to_owned()];
    words.push(quote(&flags.file.display().to_string()).into_owned());
    match (&flags.cluster.sim, &flags.cluster.inventory) {
        (Some(Some(shape)), _) => words.push(format!("--sim={}", quote(&shape.display().to_string()))),
        (Some(None), Some(file)) => words.push(format!("-i {} --sim", quote(&file.display().to_string()))),
        (Some(None), None) => words.push("--sim".to_owned()),
        (None, Some(file)) => words.push(format!("-i {}", quote(&file.display().to_string()))),
        (None, None) => {}
    }
    let is_secret = |name: &str| {
        let parameters = project
            .program()
            .map_or(&[][..], |program| &program.parameters[..]);
        let mut parameters = parameters.iter();
        parameters.any(|parameter| parameter.name == name && parameter.kind == Type::Secret)
    };
    for (flag, settings, may_be_file) in [
        ("--set", &flags.set_or_read, true),
        ("--set-literal", &flags.set, false),
    ] {
        words.extend(settings.iter().map(|set| match set.split_once('=') {
            Some((name, value)) if is_secret(name) && !(may_be_file && value.starts_with('@')) => {
                format!("--set {name}=@-")
            }
            _ => format!("{flag} {}", quote(set)),
        }));
    }
    words.extend(
        flags
            .limit
            .iter()
            .map(|limit| format!("--limit {}", quote(limit))),
    );
    words.extend(
        flags
            .overrides
            .iter()
            .map(|given| format!("--override {}", quote(given))),
    );
    match schedule.0.is_empty() {
        true => words.push("--replay none".to_owned()),
        false => words.push(format!("--replay {schedule}")),
    }
    words.join(" ")
}
