//! The standard streams of `quorate on`, which behave as those of `ssh`.

use std::fs::File;
use std::io::{self, BufWriter, ErrorKind, IsTerminal, Read, Write};
use std::path::PathBuf;
use std::sync::Arc;

use tempfile::TempDir;

use super::arguments::OnFlags;
use super::exit::{Exit, Stop};
use super::streams::{Closed, print, print_bytes, say};
use crate::inventory::NodeSet;
use crate::report::NodeAnswers;
use crate::transport::{Backlog, Destination, Passthrough, StandardInput};

/// Where the command's input comes from, and where its output goes.
pub(super) struct Pipes {
    /// Simulated nodes and dry runs have none.
    passthrough: Option<Arc<Passthrough>>,
    is_single: bool,
    /// Leads to standard output, if the output goes there as it comes.
    backlog: Option<Arc<Backlog>>,
    /// `--output`
    folder: Option<PathBuf>,
    /// Holds the output of several nodes until it is grouped.
    spool: Option<TempDir>,
}

impl Pipes {
    pub fn open(flags: &OnFlags, nodes: &NodeSet, is_simulated: bool) -> Result<Pipes, Stop> {
        let mut pipes = Pipes {
            passthrough: None,
            is_single: nodes.len() == 1,
            backlog: None,
            folder: flags.output.clone().filter(|_| !flags.dry_run),
            spool: None,
        };
        if let Some(folder) = &pipes.folder {
            std::fs::create_dir_all(folder).map_err(|error| pipes.not_written(&error))?;
        }
        // The command of `--rolling` runs at different times, and must be the same after a resume.
        if is_simulated || flags.dry_run || flags.rolling {
            return Ok(pipes);
        }
        let destination = match &pipes.folder {
            Some(folder) => Some(Destination::Folder(folder.clone())),
            None if !flags.is_for_people() || io::stdout().is_terminal() => None,
            None if pipes.is_single => {
                let backlog = Backlog::start(if flags.act { print_bytes } else { print_or_exit });
                Some(Destination::Stream(Arc::clone(pipes.backlog.insert(backlog))))
            }
            None if flags.act => None,
            None => {
                let spool = tempfile::tempdir().or_else(|_| tempfile::tempdir_in("/var/tmp"));
                let spool =
                    spool.map_err(|error| Stop::Usage(format!("cannot store the output: {error}")))?;
                Some(Destination::Folder(pipes.spool.insert(spool).path().to_owned()))
            }
        };
        let input = (!flags.no_input)
            .then(|| StandardInput::take(nodes.len()))
            .flatten();
        let passthrough = Passthrough::new(
            &flags.command.join(" "),
            input,
            destination,
            pipes.spool.is_some(),
        );
        pipes.passthrough = Some(Arc::new(passthrough));
        Ok(pipes)
    }

    pub fn passthrough(&self) -> Option<Arc<Passthrough>> {
        self.passthrough.clone()
    }

    pub fn has_input(&self) -> bool {
        self.passthrough.as_ref().is_some_and(|it| it.input.is_some())
    }

    /// Whether the output goes to standard output as it comes.
    pub fn is_streaming(&self) -> bool {
        self.backlog.is_some()
    }

    fn flush(&self) -> Option<String> {
        self.backlog.as_ref()?.flush()
    }

    fn not_written(&self, error: &io::Error) -> Stop {
        let folder = self.folder.clone().unwrap_or_default();
        Stop::Usage(format!("--output {}: {error}", folder.display()))
    }

    /// Prints what has not been passed on yet.
    pub fn show(&self, answers: &NodeAnswers<impl FnMut(usize)>) -> Result<(), Stop> {
        if let (Some(folder), None) = (&self.folder, &self.passthrough) {
            for (node, text) in answers.outputs() {
                std::fs::write(folder.join(node.as_str()), text).map_err(|error| self.not_written(&error))?;
            }
        }
        // A terminal gets the first megabyte, and no stray bytes.
        let files = self.passthrough.as_ref().filter(|_| !io::stdout().is_terminal());
        let file_of = |node: &_| Some(Box::new(File::open(files?.file_of(node)?).ok()?) as Box<dyn Read>);
        let mut out = BufWriter::with_capacity(64 << 10, Printer);
        if !self.is_single {
            return Ok(answers.write_whole(&mut out, file_of).map_err(Closed::from)?);
        }
        for (node, text) in answers.outputs().filter(|_| !self.is_streaming()) {
            match file_of(node) {
                Some(mut file) => {
                    let copied = io::copy(&mut file, &mut out);
                    copied.and_then(|_| out.flush()).map_err(Closed::from)?;
                }
                None => print(text)?,
            }
        }
        // The errors follow the output.
        self.flush();
        say(&answers.write_errors());
        Ok(())
    }

    /// Turns success into failure if a stream did not arrive as it was.
    pub fn judge(&self, exit: Exit) -> Exit {
        let Some(passthrough) = &self.passthrough else {
            return exit;
        };
        let lost = passthrough.input.as_ref().and_then(|input| input.failure());
        let lost = lost.map(|why| format!("the command received only part of standard input: {why}"));
        let unprinted = self
            .flush()
            .map(|why| format!("cannot write to standard output: {why}"));
        let unwritten = passthrough.failures().into_iter();
        let unwritten = unwritten.map(|(node, why)| format!("cannot save the output from {node}: {why}"));
        let errors: String = lost
            .into_iter()
            .chain(unprinted)
            .chain(unwritten)
            .map(|it| format!("error: {it}\n"))
            .collect();
        say(&errors);
        match exit {
            Exit::Run(0) if !errors.is_empty() => Exit::Run(1),
            other => other,
        }
    }
}

/// A command that only looks holds no lock and keeps no journal, so it can end with its reader, as in `| head`.
fn print_or_exit(bytes: &[u8]) -> io::Result<()> {
    match print_bytes(bytes) {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => {
            std::process::exit(Exit::OutputClosed.code().into())
        }
        printed => printed,
    }
}

struct Printer;

impl Write for Printer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        print_bytes(bytes).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
