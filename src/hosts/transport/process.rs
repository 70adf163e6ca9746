//! Runs a program on this machine, in a process group of its own and with a time limit.

use std::io::{self, PipeReader, Read};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;

use super::input::Pieces;
use crate::threads::lock;

pub struct Limit {
    pub run: Duration,
    /// How long to wait for the rest of the output: a background process may hold the stream open for ever.
    pub drain: Duration,
    /// Whether the wait continues for as long as output arrives, or is being written to a slow reader.
    pub is_patient: bool,
    /// Whether the program is killed when its time is over, or left to finish.
    pub kills: bool,
}

impl From<Duration> for Limit {
    fn from(run: Duration) -> Limit {
        let drain = Duration::from_millis(500);
        Limit {
            run,
            drain,
            is_patient: false,
            kills: true,
        }
    }
}

/// Why a program has no status.
pub enum Failure {
    NotStarted(io::Error),
    TookTooLong,
    Lost(io::Error),
}

pub struct Ended {
    /// As a shell reports it: 128 plus the signal if one ended the program.
    pub status: i32,
    /// Whether a process can still write to its output, and to its errors.
    pub is_open: [bool; 2],
}

/// The process group of a running command; none before it started and after it ended.
#[derive(Default)]
pub(crate) struct Group(Mutex<Option<Pid>>);

impl Group {
    fn set(&self, leader: Option<Pid>) {
        *lock(&self.0) = leader;
    }

    fn kill(&self) {
        let leader = lock(&self.0).take();
        if let Some(leader) = leader {
            // The group may be gone already, which is what is wanted.
            let _ = killpg(leader, Signal::SIGKILL);
        }
    }
}

/// Kills the group when the one who waits for it gives up.
pub(super) struct GroupGuard(pub Arc<Group>);

impl Drop for GroupGuard {
    fn drop(&mut self) {
        self.0.kill();
    }
}

/// Runs a program, and passes its output and its errors to `sinks` as they come.
pub(super) fn run_process(
    words: &[&str],
    input: Option<Pieces>,
    sinks: [impl FnMut(&[u8]) + Send + 'static; 2],
    limit: Limit,
    group: &Group,
) -> Result<Ended, Failure> {
    // The expression holds the writing ends of the pipes, so it must not outlive the start.
    let start = || {
        let ((output, output_end), (errors, errors_end)) = (io::pipe()?, io::pipe()?);
        let command = duct::cmd(words[0], &words[1..]).before_spawn(|command| {
            command.process_group(0);
            Ok(())
        });
        let command = match input {
            Some(input) => command.stdin_file(pass_in(input)?),
            None => command.stdin_null(),
        };
        let command = command.stdout_file(output_end).stderr_file(errors_end);
        Ok((command.unchecked().start()?, output, errors))
    };
    let (handle, output, errors) = start().map_err(Failure::NotStarted)?;
    group.set(handle.pids().first().map(|id| Pid::from_raw(id.cast_signed())));
    let [to_output, to_errors] = sinks;
    let readers = [read_stream(output, to_output), read_stream(errors, to_errors)];
    let Some(ended) = handle.wait_timeout(limit.run).map_err(Failure::Lost)? else {
        if limit.kills {
            group.kill();
            let _ = handle.wait();
        }
        group.set(None);
        return Err(Failure::TookTooLong);
    };
    group.set(None);
    let status = ended.status;
    drop(handle);
    Ok(Ended {
        status: status.code().unwrap_or(128 + status.signal().unwrap_or(0)),
        is_open: readers.map(|reader| reader.stays_open(&limit)),
    })
}

/// Runs a program for its output and errors. A stream is cut once it is longer than `most` bytes.
pub fn capture_process(
    words: &[&str],
    input: &str,
    limit: Limit,
    most: usize,
) -> Result<(Ended, [Vec<u8>; 2]), Failure> {
    let streams: [Arc<Mutex<Vec<u8>>>; 2] = Default::default();
    let sinks = streams.clone().map(|kept| {
        move |bytes: &[u8]| {
            if lock(&kept).len() <= most {
                lock(&kept).extend(bytes);
            }
        }
    });
    let input = Some(Pieces::new(input, None));
    let ended = run_process(words, input, sinks, limit, &Group::default())?;
    Ok((ended, streams.map(|kept| std::mem::take(&mut *lock(&kept)))))
}

/// The output of a short command, if it succeeds.
pub fn read_output(words: &[&str]) -> Option<String> {
    let output = duct::cmd(words[0], &words[1..]).stdin_null().stderr_null().read();
    output.ok()
}

/// A thread that reads a stream.
struct Reader {
    /// Closes at the end of the stream.
    end: Receiver<()>,
    /// Counts before and after each piece is passed on, so it is odd meanwhile.
    progress: Arc<AtomicU64>,
}

impl Reader {
    fn stays_open(&self, limit: &Limit) -> bool {
        let began = Instant::now();
        loop {
            let before = self.progress.load(Ordering::Relaxed);
            if self.end.recv_timeout(limit.drain) != Err(RecvTimeoutError::Timeout) {
                return false;
            }
            let is_busy = before % 2 == 1;
            let has_moved = self.progress.load(Ordering::Relaxed) != before && began.elapsed() < limit.run;
            if !limit.is_patient || !(is_busy || has_moved) {
                return true;
            }
        }
    }
}

fn read_stream(mut pipe: PipeReader, mut sink: impl FnMut(&[u8]) + Send + 'static) -> Reader {
    let (reading, end) = channel();
    let progress = Arc::new(AtomicU64::new(0));
    let counter = Arc::clone(&progress);
    crate::threads::spawn(move || {
        let mut buffer = vec![0; 64 << 10];
        while let Ok(count @ 1..) = pipe.read(&mut buffer) {
            counter.fetch_add(1, Ordering::Relaxed);
            sink(&buffer[..count]);
            counter.fetch_add(1, Ordering::Relaxed);
        }
        drop(reading);
    });
    Reader { end, progress }
}

/// A pipe that gives bytes to whoever reads it, written by a thread that nobody waits for: a
/// process that a command left running may never read them.
fn pass_in(input: Pieces) -> io::Result<PipeReader> {
    let (reader, mut writer) = io::pipe()?;
    crate::threads::spawn(move || {
        // A command that does not read all of it has closed the pipe.
        let _ = input.write_to(&mut writer);
    });
    Ok(reader)
}

/// The output of a command that prints a secret.
///
/// It keeps the terminal, because a password manager may ask for its passphrase. The error does not quote the
/// command, which may contain a token.
pub(super) fn read_from_command(command: &str) -> Result<String, String> {
    let output = duct::cmd!("sh", "-c", command).stdout_capture().unchecked().run();
    let output = output.map_err(|error| error.to_string())?;
    match output.status.success() {
        true => {
            crate::diagnostic::text::decode_text(&output.stdout).map_err(|_| "it is not UTF-8".to_owned())
        }
        false => Err(format!("its command failed ({})", output.status)),
    }
}
