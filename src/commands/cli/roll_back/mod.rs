//! `quorate roll-back`: asks the hosts what a run has changed, and runs a runbook that takes it back.

mod runbook;

use super::arguments::{Color, RollBackFlags, RunFlags, RunbookFlags};
use super::conduct::{ReportOptions, carry_out, write_cluster_options};
use super::exit::{Exit, Stop};
use super::on::remaining_nodes;
use super::run::{asks_on_failure, check_ssh_config, prepare_opened};
use super::show::find_run;
use super::streams::{error_style, say};
use crate::driver::{RunList, Survey, find_changed_hosts, find_lasting_commands, is_absence_command};
use crate::evaluate::abbreviate;
use crate::inventory::NodeSet;
use crate::journal::{Account, RunFailureKind, RunHeading, RunState};
use crate::project::{InventoryChoice, Project, read_limit};
use crate::report::neutralise_text;
use crate::run::{COMMANDS_STAY, ROLL_BACK_TITLE, ROLLBACK_TITLES};
use crate::value::{CommandLine, quote};
use runbook::Rollback;

/// How many of the commands that stay the question names.
const MOST_COMMANDS: usize = 20;

struct ChosenRun {
    id: String,
    /// `None` if another machine has its journal.
    account: Option<Account>,
}

pub(super) fn roll_back(flags: &RollBackFlags, color: Color) -> Result<Exit, Stop> {
    check_ssh_config(flags.ssh.ssh_config.as_deref())?;
    let mut project = flags.cluster.open(InventoryChoice::Found)?;
    if project.is_simulated() {
        return Err(Stop::Usage(
            "a simulated cluster keeps nothing of earlier runs".to_owned(),
        ));
    }
    let run = choose_run(flags.run.as_deref(), &project.inventory().name)?;
    let inventory = project.inventory().clone();
    let all: NodeSet = inventory.nodes().map(|node| node.name.clone()).collect();
    let selected = flags
        .limit
        .as_deref()
        .map(|limit| read_limit(limit, &inventory))
        .transpose()?;
    let selected = selected.unwrap_or(all);
    let changed = run.account.as_ref().and_then(find_changed_hosts);
    let candidates = changed.map_or(selected.clone(), |changed| changed.intersection(&selected));
    let present = remaining_nodes(&selected, &flags.without, &inventory)?;
    let asked = candidates.intersection(&present);
    let connection = flags.ssh.connection(flags.report.verbose);
    let survey = project.survey_kept_changes(&run.id, run.account.as_ref(), &asked, &connection);
    let survey = survey.ok_or_else(|| Stop::Usage("the hosts cannot be asked".to_owned()))?;
    let options = write_cluster_options(&project, &connection);
    if let Some(later) = survey.later_runs.first().filter(|_| flags.run.is_none()) {
        return Err(Stop::Usage(neutralise_text(&format!(
            "{} has changed this cluster since your last run, with {}; name the run to take back, such as: quorate roll-back {}{options}",
            later.owner, later.run, run.id
        ))));
    }
    refuse_incomplete(&survey, &run, &project)?;

    let commands = describe_commands(&run, &survey);
    let rollback = Rollback {
        kept: &survey.kept,
        without: candidates.difference(&present),
        has_commands: commands.is_some(),
    };
    let text = rollback.write(project.without_scripts())?;
    let mut problems = project.check_text(ROLL_BACK_TITLE, &text);
    // Nobody could act on a warning about this text.
    problems.retain(|problem| problem.is_error());
    let mut set = vec![format!("of={}", run.id)];
    set.extend(commands.map(|commands| format!("commands={commands}")));
    // The question has this name only if there are commands, which a script cannot know.
    let is_asked = |answer: &&String| rollback.has_commands || !answer.starts_with(COMMANDS_STAY);
    let run_flags = RunFlags {
        runbook: RunbookFlags {
            file: "-".into(),
            set,
            limit: flags.limit.clone(),
            overrides: flags.overrides.clone(),
            ..RunbookFlags::default()
        },
        yes: flags.yes,
        answer: flags.answer.iter().filter(is_asked).cloned().collect(),
        without: flags.without.clone(),
        subcommand: vec![ROLL_BACK_TITLE.to_owned()],
        dry_run: flags.dry_run,
        ssh: flags.ssh.clone(),
        lock: flags.lock.clone(),
        ..RunFlags::default()
    };
    let mut ready = prepare_opened(&run_flags, (project, problems), error_style(color))?;
    ready.options.asks_on_failure = ready.journaled.is_some() && asks_on_failure(flags.yes, &flags.report);
    let exit = carry_out(
        &ReportOptions::of(&flags.report, &flags.ssh, &flags.lock),
        color,
        ready,
    )?;
    let is_whole = matches!(exit, Exit::Run(0)) && !flags.dry_run && flags.limit.is_none();
    if is_whole && run.account.is_some_and(|account| account.is_resumable()) {
        say(&format!(
            "do not resume the run that was taken back; give it up with: quorate status --forget {}{options}\n",
            run.id
        ));
    }
    Ok(exit)
}

fn choose_run(wanted: Option<&str>, cluster: &str) -> Result<ChosenRun, Stop> {
    let runs = RunList::read()?;
    let Some(wanted) = wanted else {
        return choose_newest(&runs, cluster);
    };
    let heading = match find_run(&runs.headings, Some(wanted)) {
        Ok(heading) => heading,
        Err(_) if is_whole_id(wanted) => {
            return Ok(ChosenRun {
                id: wanted.to_owned(),
                account: None,
            });
        }
        Err(unknown) => return Err(unknown),
    };
    if heading.cluster != cluster {
        return Err(Stop::Usage(format!(
            "{} ran on the cluster {}, and this is {cluster}; pass its inventory with -i",
            heading.run, heading.cluster
        )));
    }
    load(&runs, heading)
}

fn choose_newest(runs: &RunList, cluster: &str) -> Result<ChosenRun, Stop> {
    for heading in runs.headings.iter().filter(|heading| heading.cluster == cluster) {
        let account = runs.load(heading)?;
        if account.has_left_nothing() || !account.has_changed() {
            continue;
        }
        if is_absence_command(&account.opening) || ROLLBACK_TITLES.contains(&account.opening.runbook_name()) {
            return Err(Stop::Usage(format!(
                "the newest change is {}, so name the run to take back; `quorate history` lists them",
                heading.run
            )));
        }
        return load(runs, heading);
    }
    Err(Stop::Usage(format!(
        "your journal has no run that has changed {cluster}; for somebody else's run, pass its id"
    )))
}

fn load(runs: &RunList, heading: &RunHeading) -> Result<ChosenRun, Stop> {
    let account = runs.load(heading)?;
    if account.state == RunState::Alive {
        let run = &heading.run;
        return Err(Stop::Usage(format!(
            "{run} is still running; stop it first with: quorate pause {run}"
        )));
    }
    Ok(ChosenRun {
        id: heading.run.clone(),
        account: Some(account),
    })
}

/// An id begins with its date and time, and is part of a file's name on the hosts.
fn is_whole_id(text: &str) -> bool {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-_.".contains(letter);
    let parts: Vec<&str> = text.split('-').collect();
    let is_number = |part: &&str| part.parse::<u32>().is_ok();
    parts.len() > 3 && parts[..2].iter().all(is_number) && text.chars().all(is_plain)
}

/// A host that cannot tell may have the change.
fn refuse_incomplete(survey: &Survey, run: &ChosenRun, project: &Project) -> Result<(), Stop> {
    let id = &run.id;
    if let Some((host, why)) = survey.silent.first_key_value() {
        let hosts: NodeSet = survey.silent.keys().cloned().collect();
        let why = project.inventory().secrets().masked(format!("{host}: {why}"));
        say(&neutralise_text(&format!(
            "error: cannot tell what {id} has changed on {hosts}, so nothing was taken back\n  {why}\nto do the other hosts, add --without {}=\"why\"\n",
            quote(&hosts.to_string())
        )));
        return Err(Stop::Reported(Exit::Run(RunFailureKind::Unreachable.exit_code())));
    }
    if survey.kept.is_empty() {
        say(&format!(
            "error: no selected host has a change of {id} to take back. Hosts keep changes of files, links, folders and packages for 30 days, but nothing of a command\n"
        ));
        return Err(Stop::Reported(Exit::Run(RunFailureKind::Refused.exit_code())));
    }
    Ok(())
}

/// The commands that stay, for the question.
fn describe_commands(run: &ChosenRun, survey: &Survey) -> Option<String> {
    let Some(account) = &run.account else {
        let has_commands = survey
            .kept
            .values()
            .any(|kept| kept.has_commands || kept.has_packages);
        return has_commands
            .then(|| "  any that its runbook has; the journal on its own machine lists them".to_owned());
    };
    let commands = find_lasting_commands(account);
    let describe = |(command, hosts): &(&str, NodeSet)| {
        let place = if hosts.is_empty() {
            "locally".to_owned()
        } else {
            format!("on {hosts}")
        };
        format!("  `{}` {place}", abbreviate(&CommandLine::from_quoted(*command)))
    };
    let mut lines: Vec<String> = commands.iter().take(MOST_COMMANDS).map(describe).collect();
    if commands.len() > MOST_COMMANDS {
        lines.push(format!("  and {} more", commands.len() - MOST_COMMANDS));
    }
    (!lines.is_empty()).then(|| lines.join("\n"))
}
