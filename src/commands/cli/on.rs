//! One command on many nodes, without a runbook of one's own.

use std::fmt::Write;

use super::arguments::{Color, OnFlags, ReportFlags, RunFlags, RunbookFlags};
use super::conduct::{Ready, ReportOptions, Subject, carry_out, tell_passed_over};
use super::exit::{Exit, Stop};
use super::pipes::Pipes;
use super::prepare::{PlanRequest, prepare_plan};
use super::run::{asks_on_failure, prepare_opened};
use super::streams::{error_style, is_live, say};
use crate::check::conventions::{WATCH, WORKS};
use crate::diagnostic::Problems;
use crate::driver::{PARENT_CLUSTER, Setting};
use crate::inventory::{ALL_NODES, Inventory, NodeSet};
use crate::project::options::find_inventory;
use crate::project::{InventoryChoice, Project, ProjectError, limit_without, read_limit, read_without};
use crate::report::NodeAnswers;
use crate::run::{ON_NODES_TITLE, ROLLING_TITLE, RunEnvironment, RunOptions};
use crate::shell::{
    CommandText, Opacity, find_disruptions, has_checked_pipe, may_disturb_host, opacity, read_command,
    reads_program,
};
use crate::transport::{Answers, PIPED_INPUT};
use crate::value::write_duration;

/// How long a command that only looks may take.
const LOOK_LIMIT: &str = "30s";

/// How long the work on one host may take. It may be a whole playbook.
const ROLLING_LIMIT: &str = "1h";

const HOST_MARK: &str = "{}";

/// Who looks at the output sees what is missing, so `a | b` may hide a failure of `a`.
const PIPES: &str = "check::hidden_status=a person reads the output";

/// Runs a command on nodes: one that only looks asks all at once, one that acts is a run like any other.
pub(super) fn run_on_nodes(flags: &OnFlags, color: Color) -> Result<Exit, Stop> {
    if let Some(flag) = flags.misplaced_flag() {
        return Err(Stop::Usage(format!(
            "`{flag}` comes after the command and would be passed to it; put the flag before the nodes, or quote the whole command if the flag is part of it"
        )));
    }
    if !flags.rolling && (flags.window.until.is_some() || flags.window.stop_after.is_some()) {
        return Err(Stop::Usage("--until and --stop-after need --rolling".to_owned()));
    }
    if flags.locally && !flags.command.join(" ").contains(HOST_MARK) {
        return Err(Stop::Usage(format!(
            "the command has no {HOST_MARK}, so it would not be limited to the host that is out; write {HOST_MARK} for the host's name"
        )));
    }
    if flags.rolling && reads_program(&CommandText::given(&flags.command.join(" "), 0)) {
        return Err(Stop::Usage(
            "--rolling passes no input, so this shell would run nothing; send the script with `quorate copy`, and run that file".to_owned(),
        ));
    }
    let mut project = flags.cluster.apply(open_cluster(flags)?);
    let nodes =
        read_limit(&flags.nodes, project.inventory()).or_else(|error| match flags.nodes == "all" {
            true => read_limit(ALL_NODES, project.inventory()),
            false => Err(error),
        })?;
    let named = nodes;
    let nodes = remaining_nodes(&named, &flags.without, project.inventory())?;
    let pipes = Pipes::open(flags, &nodes, project.is_simulated())?;
    let problems = project.check_text("on", &write_runbook(flags, &named, &nodes, pipes.has_input()));
    let opened = (project, problems);
    // The same command on other hosts is another job.
    let hosts = flags.rolling.then(|| format!("hosts={}", count_nodes(&nodes)));
    let works = flags.works.iter().map(|it| match flags.locally {
        true => format!("{WORKS}={}", it.replace(HOST_MARK, crate::inventory::HOST_MARK)),
        false => format!("{WORKS}={it}"),
    });
    let checks = Vec::from_iter(works.chain(flags.watch.map(|it| format!("{WATCH}={}", write_duration(it)))));
    let runbook = RunbookFlags {
        file: "-".into(),
        // These declare a service on the hosts of the limit.
        limit: (!checks.is_empty()).then(|| nodes.to_string()),
        set: Vec::from_iter(
            [format!("command={}", flags.command.join(" "))]
                .into_iter()
                .chain(hosts)
                .chain(checks),
        ),
        overrides: flags.overrides.clone(),
        ..RunbookFlags::default()
    };
    if flags.acts() || flags.dry_run {
        check_budgets(flags, &nodes, color)?;
        return act(flags, runbook, opened, (&pipes, nodes), color);
    }
    // As with ssh, a pipe has the status of its last part here. Nobody reads the output that goes to a file.
    if (pipes.is_streaming() || flags.output.is_some()) && has_checked_pipe(&flags.command.join(" ")) {
        say(
            "warning: only the last part of this pipe can fail the command; to check all, begin with `set -o pipefail;`\n",
        );
    }
    let style = error_style(color);
    let request = PlanRequest {
        without: &flags.without,
        former_overrides: &[PIPES.to_owned()],
        ..PlanRequest::read(&runbook)?
    };
    let prepared = prepare_plan(opened, request, style).inspect_err(|_| {
        say("to run a command that makes changes, use: quorate on NODES --act COMMAND\n");
    })?;
    let options = RunOptions {
        limit: prepared.limit,
        without: prepared.without,
        fan_out: usize::from(flags.fanout.unwrap_or(0)),
        ..RunOptions::default()
    };
    let (project, plan) = (prepared.project, prepared.plan);
    let reading = read_command(&CommandText::given(&flags.command.join(" "), 0));
    let environment = RunEnvironment {
        doubts_probe: may_disturb_host(&reading, &plan.program.settings.programs),
        tries_probe: opacity(&reading, &plan.program.settings.programs) == Opacity::Unknown,
        ..RunEnvironment::default()
    };
    if !flags.is_for_people() {
        let ready = Ready {
            environment,
            project,
            plan,
            options,
            answers: Answers::default(),
            dropped: prepared.dropped,
            journaled: None,
            is_resumed: false,
            again: String::new(),
        };
        return carry_out(&report_options(flags, &pipes), color, ready).map(|exit| pipes.judge(exit));
    }
    let setting = Setting::plain(flags.ssh.connection(false));
    let (is_live, all) = (is_live() && nodes.len() > 1, nodes.len());
    let mut answers = NodeAnswers::new(|count| {
        if is_live {
            say(&format!("\r{count} of {all} nodes"));
        }
    });
    let ended = project.run_connected(
        &plan,
        (&options, &environment),
        (&setting, pipes.passthrough()),
        &mut answers,
    );
    if is_live {
        say("\r\u{1b}[K");
    }
    tell_passed_over(&setting.passed_over.take());
    let ending = ended?;
    pipes.show(&answers)?;
    Ok(pipes.judge(Exit::Run(ending.exit_code)))
}

/// Refuses a restart of too many members before the first one goes. The checker sees that only in a command that is
/// written out. The rest is left to the gate: an upgrade needs no budget where the services are stopped.
fn check_budgets(flags: &OnFlags, nodes: &NodeSet, color: Color) -> Result<(), Stop> {
    let command = flags.command.join(" ");
    let reading = read_command(&CommandText::given(&command, 0));
    if flags.rolling
        || !flags.overrides.is_empty()
        || nodes.len() < 2
        || flags.fanout.is_some()
        || !find_disruptions(&reading).is_empty()
    {
        return Ok(());
    }
    let written = command
        .replace('\\', "\\\\")
        .replace('"', "\\\"")
        .replace('$', "\\$");
    let mut project = flags.cluster.apply(open_cluster(flags)?);
    let mut problems = project.check_text("on", &format!("on '{nodes}' in parallel < run \"{written}\" >\n"));
    problems.retain(|it| it.code() == "check::stops_too_many");
    if problems.is_empty() {
        return Ok(());
    }
    say(&project.render(&problems, error_style(color)));
    say("to work on as many hosts at once as is safe, pass --rolling instead of --act\n");
    Err(Stop::Reported(Exit::NotChecked))
}

fn act(
    flags: &OnFlags,
    runbook: RunbookFlags,
    opened: (Project, Problems),
    (pipes, nodes): (&Pipes, NodeSet),
    color: Color,
) -> Result<Exit, Stop> {
    let run = RunFlags {
        runbook,
        without: flags.without.clone(),
        // The journal does not keep the input.
        subcommand: if pipes.has_input() {
            Vec::new()
        } else {
            flags.subcommand()
        },
        yes: flags.yes,
        dry_run: flags.dry_run,
        fanout: flags.fanout,
        ssh: flags.ssh.clone(),
        lock: flags.lock.clone(),
        ..RunFlags::default()
    };
    let mut ready = prepare_opened(&run, opened, error_style(color))?;
    if flags.rolling {
        let is_attended = flags.is_for_people() && asks_on_failure(flags.yes, &run.report);
        ready.options.asks_on_failure = ready.journaled.is_some() && is_attended;
    } else if flags.fanout != Some(1) {
        drop(ready.environment.together.set(nodes));
    }
    let mut options = report_options(flags, pipes);
    if pipes.is_streaming() {
        options.subject = Subject::StepsBesideOutput;
    }
    carry_out(&options, color, ready).map(|exit| pipes.judge(exit))
}

fn report_options(flags: &OnFlags, pipes: &Pipes) -> ReportOptions {
    let report = ReportFlags {
        format: flags.format.format.into(),
        ..ReportFlags::default()
    };
    ReportOptions {
        passthrough: pipes.passthrough(),
        window: flags.window.clone(),
        ..ReportOptions::of(&report, &flags.ssh, &flags.lock)
    }
}

/// The cluster that is meant. To look at hosts by their names needs no inventory.
fn open_cluster(flags: &OnFlags) -> Result<Project, Stop> {
    let choice = flags.cluster.choice_or(InventoryChoice::Found);
    if choice == InventoryChoice::Simulated(None)
        && let Some(Ok(own)) =
            find_inventory().map(|file| Project::new(&InventoryChoice::SimulatedFile(file)))
        && read_limit(&flags.nodes, own.inventory()).is_ok()
    {
        return Ok(own);
    }
    match Project::new(&choice) {
        Err(ProjectError::NoInventory { .. }) if !flags.acts() => {
            let nodes = NodeSet::expand(&flags.nodes).map_err(ProjectError::from)?;
            Ok(Project::new(&InventoryChoice::Hosts(nodes))?)
        }
        opened => Ok(opened?),
    }
}

/// The runbook that does it. It names all `nodes`, so that those of `--without` remember what they have missed.
fn write_runbook(flags: &OnFlags, nodes: &NodeSet, remaining: &NodeSet, has_input: bool) -> String {
    let as_root = if flags.as_root { ", as root" } else { "" };
    let limit = flags.timeout.map_or_else(
        || match (flags.rolling, flags.act) {
            (true, _) => Some(ROLLING_LIMIT.to_owned()),
            (false, true) => None,
            (false, false) => Some(LOOK_LIMIT.to_owned()),
        },
        |limit| Some(write_duration(limit)),
    );
    let limit = limit.map_or(String::new(), |limit| format!(" limit={limit}"));
    let input = match has_input {
        true => format!(" input-file='{PIPED_INPUT}'"),
        false => String::new(),
    };
    let title = if flags.rolling {
        ROLLING_TITLE
    } else {
        ON_NODES_TITLE
    };
    let mut text =
        format!("## One command on a set of nodes.\nrunbook {title}\n\nparam command: command\n\n");
    if flags.works.is_some() || flags.watch.is_some() {
        text += "param works: command = \"\"\nparam watch: duration = 0s\n";
    }
    // Writing to a string cannot fail.
    let _ = match flags.act || flags.dry_run {
        _ if flags.rolling => write!(
            text,
            "param hosts: string\n\nconfirm \"Run `$command` for $hosts, and take each out of service meanwhile?\"\n\
             on '{nodes}' as budgets allow{as_root} <\n{}  losing $node < {} >\n>\n",
            match flags.locally && flags.command.iter().any(|it| it.contains(HOST_MARK)) {
                true => "  let _host = $node\n",
                false => "",
            },
            match flags.locally {
                true => format!("locally < run \"{}\"{limit} >", write_local_command(flags)),
                false => format!("run $command{limit}"),
            }
        ),
        true => write!(
            text,
            "confirm \"Run `$command` on {}?\"\non '{nodes}' in parallel{as_root} < run $command{limit}{input} >\n",
            count_nodes(remaining)
        ),
        false => writeln!(
            text,
            "on '{nodes}' in parallel{as_root} < probe $command{limit} >"
        ),
    };
    text
}

fn write_local_command(flags: &OnFlags) -> String {
    let marks = regex::Regex::new(&regex::escape(HOST_MARK)).expect("it is escaped");
    let text = crate::library::write_with_host(&flags.command.join(" "), &marks);
    format!("export {PARENT_CLUSTER}=$cluster && {text}")
}

/// The nodes that `--without` leaves to a command.
pub(super) fn remaining_nodes(
    nodes: &NodeSet,
    without: &[String],
    inventory: &Inventory,
) -> Result<NodeSet, Stop> {
    let without = read_without(without, inventory)?;
    let without = without.into_iter().map(|without| without.node).collect();
    Ok(limit_without(Some(nodes.clone()), &without, inventory)?.unwrap_or_default())
}

/// Nodes in a question: `n1`, or `3 nodes, n[1-3]`.
pub(super) fn count_nodes(nodes: &NodeSet) -> String {
    match nodes.len() {
        1 => nodes.to_string(),
        count => format!("{count} nodes, {nodes}"),
    }
}
