//! The standard streams of `quorate on`, which behave as those of `ssh`.

use std::io::{self, BufWriter, ErrorKind, IsTerminal, Write};
use std::path::PathBuf;
use std::sync::Arc;

use tempfile::TempDir;

use super::arguments::OnFlags;
use super::exit::{Exit, Stop};
use super::streams::{Closed, print, print_bytes, say};
use crate::inventory::NodeSet;
use crate::report::NodeAnswers;
use crate::transport::{Destination, Passthrough, StandardInput, Trouble};

/// Where the command's input comes from, and where its output goes.
pub(super) struct Pipes {
    /// Simulated nodes and dry runs have none.
    passthrough: Option<Arc<Passthrough>>,
    is_single: bool,
    is_streaming: bool,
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
            is_streaming: false,
            folder: flags
                .output
                .clone()
                .filter(|_| flags.is_for_people() && !flags.dry_run),
            spool: None,
        };
        if let Some(folder) = &pipes.folder {
            std::fs::create_dir_all(folder).map_err(|error| pipes.not_written(&error))?;
        }
        if is_simulated || flags.dry_run {
            return Ok(pipes);
        }
        let destination = match &pipes.folder {
            Some(folder) => Some(Destination::Folder(folder.clone())),
            None if !flags.is_for_people() || io::stdout().is_terminal() => None,
            None if pipes.is_single => {
                pipes.is_streaming = true;
                Some(Destination::Stream(if flags.act {
                    print_bytes
                } else {
                    print_or_exit
                }))
            }
            None if flags.act => None,
            None => {
                let spool = tempfile::tempdir();
                let spool = spool.map_err(|error| Stop::Usage(format!("no room for the output: {error}")))?;
                Some(Destination::Folder(pipes.spool.insert(spool).path().to_owned()))
            }
        };
        let input = StandardInput::open(nodes.len()).filter(|_| !flags.no_input);
        let passthrough = Passthrough::new(&flags.command.join(" "), input, destination, flags.show_private);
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
        self.is_streaming
    }

    fn not_written(&self, error: &io::Error) -> Stop {
        let folder = self.folder.clone().unwrap_or_default();
        Stop::Usage(format!("--output {}: {error}", folder.display()))
    }

    /// Prints what has not been passed on yet.
    pub fn show(&self, answers: &NodeAnswers<impl FnMut(usize)>) -> Result<(), Stop> {
        if let Some(folder) = &self.folder {
            let unwritten = answers
                .outputs()
                .filter(|(_, text)| self.passthrough.is_none() || text.is_empty());
            for (node, text) in unwritten {
                std::fs::write(folder.join(node.as_str()), text).map_err(|error| self.not_written(&error))?;
            }
        }
        // A terminal gets the first megabyte, and no stray bytes.
        let files = self.passthrough.as_ref().filter(|_| !io::stdout().is_terminal());
        let file_of = |node: &_| files?.file_of(node).filter(|file| file.is_file());
        let mut out = BufWriter::with_capacity(64 << 10, Printer);
        if !self.is_single {
            return Ok(answers.write_whole(&mut out, file_of).map_err(Closed::from)?);
        }
        for (node, text) in answers.outputs().filter(|_| !self.is_streaming) {
            match file_of(node) {
                Some(file) => {
                    let copied = std::fs::File::open(file).and_then(|mut file| io::copy(&mut file, &mut out));
                    copied.and_then(|_| out.flush()).map_err(Closed::from)?;
                }
                None => print(text)?,
            }
        }
        say(&answers.write_errors());
        Ok(())
    }

    /// Turns success into failure if a stream did not arrive as it was.
    pub fn judge(&self, exit: Exit) -> Exit {
        let Some(passthrough) = &self.passthrough else {
            return exit;
        };
        let lost = passthrough.input.as_ref().and_then(|input| input.failure());
        let lost = lost.map(|why| format!("the command got only a part of standard input: {why}"));
        let troubles = passthrough.troubles().into_iter().filter_map(|(node, trouble)| match trouble {
            Trouble::NotWritten(why) => Some(format!("the output of {node} cannot be written: {why}")),
            // Grouped output is for people, who expect that.
            Trouble::SecretHidden if self.spool.is_some() => None,
            Trouble::SecretHidden => Some(format!(
                "the output of {node} has `***` in place of a secret; --show-private passes it on unchanged"
            )),
        });
        let errors: String = lost
            .into_iter()
            .chain(troubles)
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
