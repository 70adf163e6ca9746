//! The command line: flags, exit codes, one file per subcommand.
//!
//! What was asked for goes to standard output, what is said about it to standard error. A
//! reader that goes away ends the output quietly.

mod absence;
mod annotations;
mod archive;
mod arguments;
mod check;
mod conduct;
mod copy;
mod diff;
mod doc;
mod exit;
mod expand;
mod expanded;
mod format;
mod history;
mod init;
mod inventory;
mod library;
mod lsp;
mod modules;
mod nodes;
mod on;
mod parameters;
mod pause;
mod pipes;
mod plan;
mod prepare;
mod rehearse;
mod repl;
mod resume;
mod resume_questions;
mod roll_back;
mod run;
mod show;
mod status;
mod streams;
mod watch;

use std::process::ExitCode;

use clap::FromArgMatches;
use clap::error::{ContextKind, ContextValue};

use arguments::{Arguments, Color, Command, ReplFlags};
use exit::{Exit, Stop};

use crate::library::{CLUSTERS, Shipped};
use crate::project::SecretAccess;

/// The stack of the thread that does the work: scripts nest, and reading, checking and running
/// recurse into them. Only what is touched is taken from the machine.
const STACK: usize = 256 << 20;

/// Runs the command line and gives its exit code.
pub fn run_command_line() -> ExitCode {
    if let Some(has_answer) = crate::transport::relay_question() {
        return ExitCode::from(u8::from(!has_answer));
    }
    crate::diagnostic::screen::fit_output_to(crate::report::terminal_width);
    let worker = std::thread::Builder::new()
        .stack_size(STACK)
        .spawn(carry_out_command_line);
    match worker.map(std::thread::JoinHandle::join) {
        Ok(Ok(code)) => code,
        // The thread has said on standard error what went wrong.
        Ok(Err(_)) => ExitCode::FAILURE,
        Err(error) => {
            streams::say(&format!("error: cannot start a thread: {error}\n"));
            ExitCode::FAILURE
        }
    }
}

fn carry_out_command_line() -> ExitCode {
    let matches = arguments::command_line().try_get_matches_from(arguments::join_shape(std::env::args_os()));
    let arguments = match matches.and_then(|mut it| Arguments::from_arg_matches_mut(&mut it)) {
        Ok(arguments) => arguments,
        Err(error) => {
            // Help that nobody reads any more is no failure.
            let _ = error.print();
            // A runbook may have the same name, so `--sim NAME` is not read as `--sim=NAME`.
            if let Some(ContextValue::String(word)) = error.get(ContextKind::InvalidArg)
                && Shipped::find(CLUSTERS, word).is_some()
            {
                streams::say(&format!(
                    "to simulate the example cluster `{word}`, write `--sim={word}`\n"
                ));
            }
            return ExitCode::from(if error.use_stderr() {
                Exit::Usage.code()
            } else {
                Exit::Done.code()
            });
        }
    };
    let color = arguments.color;
    crate::inventory::keep_variables_shared();
    let access = SecretAccess {
        password_files: arguments.vault_password_file.clone(),
        only_reads: arguments
            .command
            .as_ref()
            .is_some_and(|command| !command.needs_secrets()),
    };
    access.install();
    let done = match &arguments.command {
        Some(command) => carry_out_command(command, color),
        None if repl::is_at_terminal() => repl::open_prompt(&ReplFlags::default(), color),
        None => {
            let _ = arguments::command_line().print_help();
            return Exit::Usage.into();
        }
    };
    match done {
        Ok(exit) => exit.into(),
        Err(Stop::Reported(exit)) => exit.into(),
        Err(Stop::Closed) => Exit::OutputClosed.into(),
        Err(Stop::Usage(text)) => {
            streams::say(&format!("error: {}\n", crate::report::neutralise_text(&text)));
            Exit::Usage.into()
        }
        Err(Stop::Project(error)) => {
            streams::say(&crate::project::Project::render_error(
                *error,
                streams::error_style(color),
            ));
            Exit::Usage.into()
        }
    }
}

fn carry_out_command(command: &Command, color: Color) -> Result<Exit, Stop> {
    match command {
        Command::Init(flags) => init::write_inventory(flags),
        Command::Status(flags) => status::show_status(flags, color),
        Command::Repl(flags) => repl::open_prompt(flags, color),
        Command::Run(flags) => run::run_script(flags, color),
        Command::On(flags) => on::run_on_nodes(flags, color),
        Command::TakeOut(flags) => absence::run_absence_command(&flags.host, Some(flags.length), color),
        Command::RollBack(flags) => roll_back::roll_back(flags, color),
        Command::PutBack(flags) => absence::run_absence_command(flags, None, color),
        Command::Copy(flags) => copy::copy_files(flags, color),
        Command::Fetch(flags) => copy::fetch_files(flags, color),
        Command::Check(flags) => check::check_files(flags, color),
        Command::Resume(flags) => resume::resume_run(flags, color),
        Command::Pause(flags) => pause::pause_run(flags),
        Command::Archive(flags) => archive::archive_runs(flags),
        Command::Export(flags) => resume::export(flags.run.as_deref(), flags.output.as_deref()),
        Command::History(flags) => history::list_runs(flags, color),
        Command::Show(flags) => show::show_run(flags, color),
        Command::Watch(flags) => watch::watch_run(flags, color),
        Command::Expand(flags) => expand::expand_script(flags, color),
        Command::RunExpanded(flags) => expanded::run_expanded(flags, color),
        Command::Rehearse(flags) => rehearse::rehearse_script(flags, color),
        Command::Lsp(flags) => lsp::serve_editor(flags),
        Command::Fmt(flags) => format::format_files(flags, color),
        Command::Nodes(flags) => nodes::tell_nodes(flags),
        Command::Inventory(flags) => inventory::show_inventory(flags),
        Command::Plan(flags) => plan::show_plan(flags, color),
        Command::Doc(flags) => doc::write_documentation(flags, color),
        Command::Diff(flags) => diff::show_difference(flags, color),
        Command::New(flags) => library::write_template(flags),
        Command::Runbooks(flags) => library::tell_runbooks(flags),
        Command::Modules(flags) => modules::list_modules(flags),
        Command::Completions(flags) => library::print_completions(flags),
        Command::ManPages(flags) => library::write_man_pages(flags),
    }
}
