use std::cell::RefCell;
use std::io::{self, Write};
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use serde_json::json;

use super::arguments::{Color, LockFlags, ReportFlags, ReportFormat, SshFlags, WindowFlags};
use super::exit::{Exit, Stop};
use super::streams::{Output, Timestamped, error_style, is_coloured, is_live, say};
use crate::diagnostic::Style;
use crate::driver::{
    ConnectionOptions, Interrupted, JournaledRun, LockOptions, Setting, describe_self, output_folder,
    pause_file, write_now,
};
use crate::inventory::NodeSet;
use crate::journal::{Opening, OverriddenFinding, Recorder};
use crate::journal::{Pausing, RunFailureKind};
use crate::plan::Plan;
use crate::project::{Project, ProjectError};
use crate::rehearsal::describe_passed_over;
use crate::report::{
    CsvRecorder, Detail, Direction, ErrorsOnly, JsonRecorder, Ledger, LiveReport, LiveView, ReportStyle,
    RunName, TransferReport, ledger_of,
};
use crate::run::RunEnvironment;
use crate::run::{Ending, RunOptions};
use crate::simulator::PassedOver;
use crate::transport::{Answers, Listener, LongOutput, Notifier, Passthrough, Screen, Terminal};
use crate::value::quote;

/// A runbook that is ready to be carried out.
pub(super) struct Ready {
    /// The script and its cluster.
    pub project: Project,
    /// What will be done.
    pub plan: Plan,
    /// How.
    pub options: RunOptions,
    pub environment: RunEnvironment,
    /// Answers given beforehand.
    pub answers: Answers,
    /// What is wrong with it, and overridden.
    pub dropped: Vec<OverriddenFinding>,
    /// Where it is written down.
    pub journaled: Option<JournaledRun>,
    /// Whether it goes on with a run that began before.
    pub is_resumed: bool,
    /// What is to be said after the run's name to take it up again, with a blank before each word.
    pub again: String,
}

/// What a run prints, and how hosts are reached.
#[derive(Clone)]
pub(super) struct ReportOptions {
    /// How events are told.
    pub format: ReportFormat,
    /// Say more.
    pub verbose: bool,
    /// Say less.
    pub quiet: bool,
    /// Tell differences of output.
    pub diff: bool,
    /// How hosts are reached.
    pub connection: ConnectionOptions,
    /// What is said of the maintenance lock.
    pub lock: LockOptions,
    pub window: WindowFlags,
    pub subject: Subject,
    pub passthrough: Option<Arc<Passthrough>>,
}

/// What the report for people is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Subject {
    Steps,
    /// Steps, on standard error: the output of the command has standard output to itself.
    StepsBesideOutput,
    Files(Direction),
}

impl ReportOptions {
    /// What the flags say.
    pub fn of(report: &ReportFlags, ssh: &SshFlags, lock: &LockFlags) -> ReportOptions {
        ReportOptions {
            format: report.format,
            verbose: report.verbose,
            quiet: report.quiet,
            diff: report.diff,
            connection: ssh.connection(report.verbose),
            lock: lock.wishes(),
            window: WindowFlags::default(),
            subject: Subject::Steps,
            passthrough: None,
        }
    }

    /// How events are told to people.
    pub fn style(&self, color: Color) -> ReportStyle {
        ReportStyle {
            coloured: is_coloured(color),
            detail: match (self.quiet, self.verbose) {
                (true, _) => Detail::Quiet,
                (false, true) => Detail::Verbose,
                (false, false) => Detail::Usual,
            },
            with_differences: self.diff,
            is_framed: true,
        }
    }
}

/// What a command that is typed in the same folder needs in order to reach the same hosts.
pub(super) fn write_cluster_options(project: &Project, connection: &ConnectionOptions) -> String {
    let usual = Path::new("cluster.toml").canonicalize().ok();
    let is_usual = |file: &&Path| {
        usual.is_some()
            && file.canonicalize().ok() == usual
            && std::env::var_os("QUORATE_INVENTORY").is_none()
    };
    let files = [
        ("-i", project.inventory_file().filter(|it| !is_usual(it))),
        ("--ssh-config", connection.config.as_deref().map(Path::new)),
    ];
    let mut options = String::new();
    for (option, file) in files {
        if let Some(file) = file {
            options += &format!(" {option} {}", quote(&file.to_string_lossy()));
        }
    }
    if project.inventory.installation.has_become_flag {
        options += " --become";
    }
    options
}

/// Carries out what is ready, and tells of it.
pub(super) fn carry_out(report_options: &ReportOptions, color: Color, ready: Ready) -> Result<Exit, Stop> {
    let Ready {
        project,
        plan,
        options,
        environment,
        answers,
        dropped,
        journaled,
        is_resumed,
        again,
    } = ready;
    let is_human = report_options.format == ReportFormat::Human;
    if is_human && !report_options.quiet && plan.acting().is_some() && !plan.names_guarded_service() {
        say(&format!("{}\n", plan.describe_guarded()));
    }
    let window = &report_options.window;
    if let (Some((_, until)), true) = (&window.until, is_human) {
        say(&format!(
            "the run will pause before any host that is expected to finish after {until}\n"
        ));
    }
    let pause_file = journaled
        .as_ref()
        .map(|it| pause_file(it.journal.borrow().whole().folder(), &it.name()));
    environment.pausing.replace(Pausing {
        pause_file,
        ..window.pausing()
    });
    let cluster_options = || write_cluster_options(&project, &report_options.connection);
    environment.cluster_options.get_or_init(cluster_options);
    environment.runbook.get_or_init(|| name_runbook(&project, &plan));
    // A dry run of a resume reads a journal, and leaves no trace.
    let recorded = journaled.as_ref().filter(|_| !options.dry_run);
    let style = error_style(color);
    let view = (is_human && !window.timestamps && !project.is_simulated() && is_live())
        .then(|| Rc::new(LiveView::new(style == Style::Coloured)));
    let output_folder = recorded
        .map(|journaled| output_folder(&journaled.journal.borrow()))
        .transpose()?;
    let opening = recorded.map(JournaledRun::opening).transpose()?;
    let notifier = opening
        .as_ref()
        .and_then(|opening| open_notifier(&project, opening, report_options));
    if let Some(notifier) = &notifier {
        notifier.send(if is_resumed { "resumed" } else { "started" }, json!({}));
    }
    let shows_steps = is_human && !report_options.quiet && matches!(report_options.subject, Subject::Steps);
    let long_output = shows_steps.then(Arc::<LongOutput>::default);
    let setting = Setting {
        long_output: long_output.clone(),
        notifier: notifier.clone(),
        question_listener: journaled.as_ref().map(JournaledRun::question_listener),
        answers,
        connection: report_options.connection.clone(),
        terminal: Terminal::new(view.clone().map(|view| view as Rc<dyn Screen>)),
        listener: view.as_ref().map(|view| Arc::new(view.listener()) as Listener),
        output_folder,
        journaled: journaled.as_ref().map(|journaled| Rc::clone(&journaled.journal)),
        may_pass_over: journaled
            .as_ref()
            .is_some_and(|journaled| journaled.may_pass_over),
        overridden: dropped,
        lock: LockOptions {
            run: journaled.as_ref().map(JournaledRun::lock_name).transpose()?,
            runbook: opening.as_ref().map(|opening| opening.runbook_name().to_owned()),
            is_sole: journaled.as_ref().is_some_and(|journaled| journaled.is_sole),
            former_run: journaled.as_ref().and_then(JournaledRun::former_lock_name),
            ..report_options.lock.clone()
        },
        passed_over: RefCell::default(),
    };
    let name = journaled.as_ref().map(|journaled| RunName {
        run: journaled.name(),
        time: write_now(),
    });
    let stream: Box<dyn Write> = match report_options.subject {
        Subject::StepsBesideOutput => Box::new(io::stderr()),
        Subject::Steps | Subject::Files(_) => Box::new(io::stdout()),
    };
    let output = Output::new(stream, "the report");
    let mut report = open_report(report_options, color, &project, output, (view, long_output), name);
    let connected = (&setting, report_options.passthrough.clone());
    let ended = project.run_connected(&plan, (&options, &environment), connected, &mut report);
    let passed_over = setting.passed_over.take();
    // What it still holds is printed before anything else is said.
    drop(report);
    drop(setting);
    if let Some(notifier) = notifier.and_then(Rc::into_inner) {
        let account = recorded.and_then(JournaledRun::account);
        let ledger = account.as_ref().map(ledger_of).unwrap_or_default();
        tell_end(notifier, &ended, &ledger, environment.has_paused.get());
    }
    let dispensable = environment.dispensable.take();
    let can_do_without = is_human && !dispensable.is_empty() && environment.absence_command.get().is_none();
    let without = can_do_without.then_some(&dispensable);
    let told = journaled.filter(|_| !options.dry_run).map(|journaled| {
        // `take-out` is repeated instead, and a resume would lack the input.
        let has_input = report_options
            .passthrough
            .as_ref()
            .is_some_and(|it| it.input.is_some());
        let can_resume = environment.absence_command.get().is_none() && !has_input;
        close_journaled(
            journaled,
            can_resume.then_some(&again),
            without,
            environment.has_committed_paths().then(cluster_options),
            report_options.format != ReportFormat::Json,
            report_options.quiet,
            ended.as_ref().ok().map(|it| it.exit_code),
        )
    });
    let ending = ended?;
    // A report of files has named the cause, and the user wrote no runbook to point to.
    let is_of_files = is_human && matches!(report_options.subject, Subject::Files(_));
    if let Some(failure) = ending.failure.as_ref().filter(|_| !is_of_files) {
        say(&project.render_run_failure(failure, &environment, style));
    }
    tell_passed_over(&passed_over);
    say(&told.unwrap_or_else(|| advise_new_run(without)));
    // The cluster is as the run left it, whether or not anybody could read of it.
    Ok(Exit::Run(ending.exit_code))
}

/// The runbook's name, or else that of its file.
fn name_runbook(project: &Project, plan: &Plan) -> String {
    let file = project.sources().files().next();
    let stem = file.and_then(|(name, _)| Path::new(name).file_stem()?.to_str());
    plan.program
        .title
        .as_deref()
        .or(stem)
        .unwrap_or_default()
        .to_owned()
}

fn write_without_flag(hosts: &NodeSet) -> String {
    format!("--without {}=\"why\"", quote(&hosts.to_string()))
}

fn advise_new_run(without: Option<&NodeSet>) -> String {
    without.map_or_else(String::new, |hosts| {
        format!("to do the other hosts, add {}\n", write_without_flag(hosts))
    })
}

/// Tells what a simulated cluster did not know.
pub(super) fn tell_passed_over(passed_over: &PassedOver) {
    for line in describe_passed_over(passed_over) {
        say(&format!("{}\n", line.trim_start()));
    }
}

/// Begins to send word of a run, if the inventory says to whom.
fn open_notifier(
    project: &Project,
    opening: &Opening,
    report_options: &ReportOptions,
) -> Option<Rc<Notifier>> {
    let command = project.inventory().notify.as_ref()?;
    let (who, host) = describe_self();
    let facts = json!({
        "cluster": project.inventory().name,
        "runbook": Some(opening.runbook_name()).filter(|name| !name.is_empty()),
        "parameters": opening.parameters(),
        "run": opening.run,
        "who": who,
        "host": host,
        "reason": report_options.lock.reason,
    });
    let facts = facts.as_object().cloned().unwrap_or_default();
    Some(Rc::new(Notifier::new(command, facts)))
}

/// Sends word of the end, and says which messages were not delivered.
fn tell_end(notifier: Notifier, ended: &Result<Ending, ProjectError>, ledger: &Ledger, has_paused: bool) {
    let (event, mut more) = match ended {
        Ok(ending) if ending.exit_code == 0 => ("ended", json!({"exit_code": 0})),
        Ok(ending) => {
            let failure = ending.failure.as_ref();
            // This event is documented only for a pause between hosts.
            let event = if has_paused && ending.exit_code == 9 {
                RunFailureKind::Paused.key()
            } else {
                "failed"
            };
            let more = json!({
                "exit_code": ending.exit_code,
                "message": failure.map(|failure| &failure.message),
                "node": failure.and_then(|failure| failure.node.as_ref()).map(ToString::to_string),
            });
            (event, more)
        }
        Err(error) => ("failed", json!({"message": error.to_string()})),
    };
    more["done"] = json!(ledger.done_on().to_string());
    more["failed"] = json!(ledger.failed_on().to_string());
    notifier.send(event, more);
    for why in notifier.finish() {
        say(&format!("warning: the [notify] command failed: {why}\n"));
    }
}

/// Closes the journal, and says how to go on. `rollback_options` are there if the run has changed paths.
fn close_journaled(
    journaled: JournaledRun,
    again: Option<&String>,
    without: Option<&NodeSet>,
    rollback_options: Option<String>,
    is_human: bool,
    is_quiet: bool,
    exit_code: Option<u8>,
) -> String {
    let name = journaled.name();
    let mut told = String::new();
    let closed = journaled.close();
    if let Err(error) = &closed {
        told.push_str(&format!(
            "error: {error}; the most recent steps are missing from the journal\n"
        ));
    }
    let is_kept = match &closed {
        _ if is_quiet => String::new(),
        Ok(()) => format!("full record: quorate show {name}\n"),
        Err(_) => format!("partial record: quorate show {name}\n"),
    };
    match (exit_code, again) {
        _ if !is_human => {}
        (Some(0 | 7), _) | (_, None) => told.extend([is_kept, advise_new_run(without)]),
        (Some(9), Some(again)) => {
            told.push_str(&format!("paused; continue with: quorate resume {name}{again}\n"))
        }
        (_, Some(again)) => {
            told.push_str(&is_kept);
            match Interrupted::find(&name) {
                Ok(run) if run.account.has_left_nothing() => told.push_str(&advise_new_run(without)),
                Ok(run) if run.would_be_refused_again() => told.push_str(
                    "a resume would judge the same values again; after a repair, start a new run with `quorate run`\n",
                ),
                Ok(_) => {
                    told.push_str(&format!("continue with: quorate resume {name}{again}\n"));
                    if let Some(hosts) = without {
                        let flag = write_without_flag(hosts);
                        told.push_str(&format!("or do only the other hosts: quorate resume {name}{again} {flag}\n"));
                    }
                }
                Err(_) => {}
            }
            if let Some(options) = rollback_options {
                told.push_str(&format!(
                    "to take back what it has changed: quorate roll-back {name}{options}\n"
                ));
            }
        }
    }
    told
}

fn open_report<'p>(
    report_options: &ReportOptions,
    color: Color,
    project: &'p Project,
    output: Output<Box<dyn Write>>,
    (view, long_output): (Option<Rc<LiveView>>, Option<Arc<LongOutput>>),
    name: Option<RunName>,
) -> Box<dyn Recorder + 'p> {
    let sources = project.sources();
    match (report_options.format, report_options.subject) {
        (ReportFormat::Human, Subject::Files(direction)) => Box::new(TransferReport::new(
            output,
            direction,
            report_options.style(color),
            view,
        )),
        (ReportFormat::Human, Subject::StepsBesideOutput) => Box::new(ErrorsOnly(
            LiveReport::new(output, sources, report_options.style(color), view).at_run(),
        )),
        (ReportFormat::Human, _) => {
            let output: Box<dyn Write> = match report_options.window.timestamps {
                true => Box::new(Timestamped::new(output)),
                false => Box::new(output),
            };
            let report = LiveReport::new(output, sources, report_options.style(color), view);
            Box::new(report.at_run().by_phases().following(long_output))
        }
        (ReportFormat::Csv, _) => {
            let style = ReportStyle {
                detail: Detail::Quiet,
                ..report_options.style(color)
            };
            let others = LiveReport::new(Output::new(io::stderr(), "the report"), sources, style, None);
            Box::new(CsvRecorder::new(output, others.at_run()))
        }
        (ReportFormat::Json, _) => Box::new(JsonRecorder::new(output, sources, name)),
    }
}
