use std::collections::BTreeMap;
use std::path::Path;

use super::arguments::{Color, ReportFlags, ReportFormat, RunFlags};
use super::conduct::{Ready, ReportOptions, carry_out};
use super::exit::{Exit, Stop};
use super::prepare::{PlanRequest, PreparedPlan, prepare_plan};
use super::streams::{error_style, is_attended, say};
use crate::diagnostic::{Problems, Style, nearest};
use crate::driver::{JournaledRun, RunArguments, ask_person, find_earlier_run};
use crate::journal::{Opening, REPEAT_ONCE};
use crate::messages;
use crate::plan::Plan;
use crate::project::{InventoryChoice, Project};
use crate::run::{RunEnvironment, RunOptions};
use crate::transport::{Answers, Question, QuestionKind, StepPath};

/// Carries a runbook out.
pub(super) fn run_script(flags: &RunFlags, color: Color) -> Result<Exit, Stop> {
    // A run never falls back to the simulated cluster.
    let choice = flags.runbook.cluster.choice_or(InventoryChoice::Found);
    let opened = Project::open(&flags.runbook.file, &choice)?;
    check_ssh_config(flags.ssh.ssh_config.as_deref())?;
    let prepared = prepare_plan(opened, read_request(flags)?, error_style(color))?;
    run_prepared(flags, prepared, Answers::default(), color)
}

/// The same for a runbook that was opened. `fallback` answers the questions that `--answer` leaves open.
pub(super) fn run_prepared(
    flags: &RunFlags,
    prepared: PreparedPlan,
    fallback: Answers,
    color: Color,
) -> Result<Exit, Stop> {
    let mut ready = make_ready(flags, prepared)?;
    for (name, answer) in fallback.named {
        ready.answers.named.entry(name).or_insert(answer);
    }
    ready.answers.program = fallback.program;
    ready.options.asks_on_failure = ready.journaled.is_some() && asks_on_failure(flags.yes, &flags.report);
    let report_options = ReportOptions {
        window: flags.window.clone(),
        ..ReportOptions::of(&flags.report, &flags.ssh, &flags.lock)
    };
    carry_out(&report_options, color, ready)
}

/// Whether a failed step waits for a person. A program that reads the JSON would not expect that.
pub(super) fn asks_on_failure(yes: bool, report: &ReportFlags) -> bool {
    !yes && report.format == ReportFormat::Human && is_attended()
}

/// Plans a runbook that was opened, and begins its journal.
pub(super) fn prepare_opened(
    flags: &RunFlags,
    opened: (Project, Problems),
    style: Style,
) -> Result<Ready, Stop> {
    let prepared = prepare_plan(opened, read_request(flags)?, style)?;
    make_ready(flags, prepared)
}

pub(super) fn read_request(flags: &RunFlags) -> Result<PlanRequest<'_>, Stop> {
    Ok(PlanRequest {
        without: &flags.without,
        ..PlanRequest::read(&flags.runbook)?
    })
}

fn make_ready(flags: &RunFlags, prepared: PreparedPlan) -> Result<Ready, Stop> {
    let RunFlags { runbook, ssh, .. } = flags;
    let named = read_answers(&flags.answer)?;
    let (project, plan) = (prepared.project, prepared.plan);
    check_answers(&named, &plan)?;
    let options = RunOptions {
        limit: prepared.limit,
        fan_out: usize::from(flags.fanout.unwrap_or(0)),
        overrides: prepared.overrides,
        without: prepared.without,
        step: flags.step,
        timeout: flags.timeout,
        dry_run: flags.dry_run,
        ..RunOptions::default()
    };
    let answers = Answers {
        yes: flags.yes,
        named,
        simulated: project.is_simulated(),
        program: None,
    };
    let changes_cluster = !project.is_simulated() && !flags.dry_run;
    if prepared.has_risks && changes_cluster && asks_on_failure(flags.yes, &flags.report) {
        confirm_risks(&project, &answers)?;
    }
    // What changes nothing real is not written down.
    let journaled = match changes_cluster {
        false => None,
        true => {
            let given = RunArguments {
                parameters: prepared.given,
                limit: runbook.limit.clone(),
                overrides: runbook.overrides.clone(),
                subcommand: flags.subcommand.clone(),
                ssh_config: ssh.ssh_config.clone(),
                is_openssh_forced: ssh.is_openssh_forced(),
                reason: flags.lock.reason.clone(),
            };
            Some(project.begin_journaled(&runbook.file, &plan, &given, &options)?)
        }
    };
    let opening = journaled.as_ref().map(JournaledRun::opening).transpose()?;
    Ok(Ready {
        environment: prepare_environment(&answers.named, opening.as_ref())?,
        project,
        plan,
        options,
        answers,
        dropped: prepared.dropped,
        journaled,
        is_resumed: false,
        again: if flags.yes { " --yes" } else { "" }.to_owned(),
    })
}

/// Only an answer about the blocks that run once is worth a search of the journal.
pub(super) fn prepare_environment(
    named: &BTreeMap<String, bool>,
    opening: Option<&Opening>,
) -> Result<RunEnvironment, Stop> {
    let earlier_run = match opening {
        Some(opening) if named.contains_key(REPEAT_ONCE) => find_earlier_run(opening)?,
        _ => None,
    };
    Ok(RunEnvironment {
        earlier_run,
        ..RunEnvironment::default()
    })
}

/// A warning scrolls by, so a person gets to decide before the first change.
fn confirm_risks(project: &Project, answers: &Answers) -> Result<(), Stop> {
    let question = Question {
        kind: QuestionKind::Confirm,
        name: "risky-command".to_owned(),
        text: "No guard prevents the harm that the warning above describes. Run anyway?".to_owned(),
        node: None,
        rehearsed_as: None,
        path: StepPath::default(),
    };
    if ask_person(project, answers, &question)? {
        return Ok(());
    }
    say("nothing was started\n");
    Err(Stop::Reported(Exit::Run(8)))
}

/// Refuses a configuration of `ssh` that is not there, before anything is begun.
pub(super) fn check_ssh_config(file: Option<&str>) -> Result<(), Stop> {
    match file {
        Some(file) if file != "none" && !Path::new(file).is_file() => {
            Err(Stop::Usage(format!("--ssh-config {file}: there is no such file")))
        }
        _ => Ok(()),
    }
}

/// Refuses answers to questions that are never asked: a slip of the hand must not pass for an answer.
pub(super) fn check_answers(named: &BTreeMap<String, bool>, plan: &Plan) -> Result<(), Stop> {
    let names = plan.question_names();
    let Some(unknown) = named.keys().find(|name| {
        !(names.contains(name.as_str())
            || [crate::run::MISSED, REPEAT_ONCE].contains(&name.as_str())
            || crate::run::RESUME_QUESTIONS.contains(&name.as_str())
            || crate::transport::resume_names::is_known(name)
            || ["undo-", "step-", "done-"]
                .iter()
                .any(|known| name.starts_with(known)))
    }) else {
        return Ok(());
    };
    let help = match nearest(unknown, names.iter().copied()) {
        Some(near) => messages::did_you_mean(&near),
        None if names.is_empty() => "it has no questions".to_owned(),
        None => format!(
            "its questions are {}",
            names.into_iter().collect::<Vec<&str>>().join(", ")
        ),
    };
    Err(Stop::Usage(format!(
        "--answer {unknown}: the script has no such question; {help}"
    )))
}

/// Reads `--answer NAME=yes|no`.
pub(super) fn read_answers(written: &[String]) -> Result<BTreeMap<String, bool>, Stop> {
    let mut named = BTreeMap::new();
    for text in written {
        let (name, answer) = match text.split_once('=') {
            Some((name, "yes")) => (name, true),
            Some((name, "no")) => (name, false),
            _ => return Err(Stop::Usage(format!("--answer {text}: write NAME=yes or NAME=no"))),
        };
        if named.insert(name.to_owned(), answer).is_some() {
            return Err(Stop::Usage(crate::messages::given_twice(&format!(
                "--answer {name}"
            ))));
        }
    }
    Ok(named)
}
