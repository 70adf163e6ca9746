//! One command on many nodes, without a runbook of one's own.

use std::cell::RefCell;
use std::fmt::Write;
use std::path::Path;

use super::arguments::{Color, OnFlags, ReportFlags, RunFlags, RunbookFlags};
use super::conduct::{Ready, ReportOptions, carry_out, tell_passed_over};
use super::exit::{Exit, Stop};
use super::prepare::{PlanRequest, prepare_plan};
use super::run::prepare_opened;
use super::streams::{error_style, is_live, print, say};
use crate::diagnostic::Problems;
use crate::driver::Setting;
use crate::inventory::NodeSet;
use crate::project::{InventoryChoice, Project, ProjectError, read_limit};
use crate::report::NodeAnswers;
use crate::run::RunOptions;
use crate::transport::{Answers, Terminal};
use crate::value::write_duration;

/// How long a command that only looks may take.
const LOOK_LIMIT: &str = "30s";

/// Who looks at the output sees what is missing, so `a | b` may hide a failure of `a`.
const PIPES: &str = "check::hidden_status=a person reads the output";

/// Runs a command on nodes: one that only looks asks all at once, one that acts is a run like any other.
pub(super) fn run_on_nodes(flags: &OnFlags, color: Color) -> Result<Exit, Stop> {
    // What follows the command belongs to it. Nobody expects these to reach the nodes.
    let misplaced =
        flags.command.iter().skip(1).find(|word| {
            matches!(word.as_str(), "--sim" | "--act" | "--as-root") || word.starts_with("--sim=")
        });
    if let Some(flag) = misplaced {
        return Err(Stop::Usage(format!(
            "`{flag}` stands after the command and would be a part of it: write it before the nodes; if the command has such a flag, put the whole command in quotes"
        )));
    }
    let mut project = flags.cluster.apply(open_cluster(flags)?);
    let nodes = read_limit(&flags.nodes, project.inventory())?;
    let problems = project.check_text("on", &write_runbook(flags, &nodes));
    let opened = (project, problems);
    let runbook = RunbookFlags {
        file: "-".into(),
        set: vec![format!("command={}", flags.command.join(" "))],
        ..RunbookFlags::default()
    };
    if flags.act {
        return act(flags, runbook, opened, color);
    }
    let style = error_style(color);
    let request = PlanRequest {
        former_overrides: &[PIPES.to_owned()],
        ..PlanRequest::read(&runbook)?
    };
    let prepared = prepare_plan(opened, request, style).inspect_err(|_| {
        say("if the command changes something, write: quorate on NODES --act COMMAND\n");
    })?;
    let options = RunOptions {
        fan_out: usize::from(flags.fanout.unwrap_or(0)),
        ..RunOptions::default()
    };
    let (project, plan) = (prepared.project, prepared.plan);
    if !flags.is_for_people() {
        let ready = Ready {
            project,
            plan,
            options,
            answers: Answers::default(),
            dropped: prepared.dropped,
            journaled: None,
            is_resumed: false,
            again: String::new(),
        };
        return carry_out(&report_options(flags), color, ready);
    }
    let setting = Setting {
        answers: Answers::default(),
        connection: flags.ssh.connection(false),
        terminal: Terminal::new(None),
        notifier: None,
        question_listener: None,
        listener: None,
        output_folder: None,
        journaled: None,
        may_pass_over: false,
        overridden: Vec::new(),
        lock: flags.lock.wishes(),
        passed_over: RefCell::default(),
    };
    let (is_live, all) = (is_live() && nodes.len() > 1, nodes.len());
    let mut answers = NodeAnswers::new(|count| {
        if is_live {
            say(&format!("\r{count} of {all} nodes"));
        }
    });
    let ended = project.run(&plan, &options, &setting, &mut answers);
    if is_live {
        say("\r\u{1b}[K");
    }
    tell_passed_over(&setting.passed_over.take());
    let ending = ended?;
    if let Some(folder) = &flags.output {
        write_files(
            folder,
            answers.outputs().map(|(node, text)| (node.as_str(), text)),
        )?;
    }
    match answers.only_output() {
        Some(output) => print(output)?,
        None => print(&answers.write())?,
    }
    Ok(Exit::Run(ending.exit_code))
}

fn act(
    flags: &OnFlags,
    runbook: RunbookFlags,
    opened: (Project, Problems),
    color: Color,
) -> Result<Exit, Stop> {
    let run = RunFlags {
        runbook,
        yes: flags.yes,
        fanout: flags.fanout,
        ssh: flags.ssh.clone(),
        lock: flags.lock.clone(),
        ..RunFlags::default()
    };
    let ready = prepare_opened(&run, opened, error_style(color))?;
    carry_out(&report_options(flags), color, ready)
}

fn report_options(flags: &OnFlags) -> ReportOptions {
    let report = ReportFlags {
        output: flags.format.clone(),
        ..ReportFlags::default()
    };
    ReportOptions::of(&report, &flags.ssh, &flags.lock)
}

/// The cluster that is meant. To look at hosts by their names needs no inventory.
fn open_cluster(flags: &OnFlags) -> Result<Project, Stop> {
    let choice = flags.cluster.choice_or(InventoryChoice::Found);
    match Project::new(&choice) {
        Err(ProjectError::NoInventory { .. }) if !flags.act => {
            let nodes = NodeSet::expand(&flags.nodes).map_err(ProjectError::from)?;
            Ok(Project::new(&InventoryChoice::Hosts(nodes))?)
        }
        opened => Ok(opened?),
    }
}

/// The runbook that does it.
fn write_runbook(flags: &OnFlags, nodes: &NodeSet) -> String {
    let as_root = if flags.as_root { ", as root" } else { "" };
    let limit = flags.timeout.map_or_else(
        || (!flags.act).then(|| LOOK_LIMIT.to_owned()),
        |limit| Some(write_duration(limit)),
    );
    let limit = limit.map_or(String::new(), |limit| format!(" limit={limit}"));
    let mut text =
        "## One command on a set of nodes.\nrunbook on-nodes\n\nparam command: command\n\n".to_owned();
    // Writing to a string cannot fail.
    let _ = match flags.act {
        true => write!(
            text,
            "confirm \"Run `$command` on {} nodes, {nodes}?\"\non '{nodes}' in parallel{as_root} < run $command{limit} >\n",
            nodes.len()
        ),
        false => writeln!(
            text,
            "on '{nodes}' in parallel{as_root} < probe $command{limit} >"
        ),
    };
    text
}

fn write_files<'o>(folder: &Path, outputs: impl Iterator<Item = (&'o str, &'o str)>) -> Result<(), Stop> {
    let failed = |error: std::io::Error| Stop::Usage(format!("--output {}: {error}", folder.display()));
    std::fs::create_dir_all(folder).map_err(failed)?;
    for (node, text) in outputs {
        std::fs::write(folder.join(node), text).map_err(failed)?;
    }
    Ok(())
}
