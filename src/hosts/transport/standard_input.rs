//! The standard input of this process, which several nodes read at their own pace.
//!
//! A loop such as `while read host; do quorate on $host uptime; done <hosts` shares that input. So a file keeps its
//! position, and nothing is taken out of a pipe until it is full.

use std::fs::File;
use std::io::{self, IsTerminal, Read, Seek};
use std::os::fd::AsFd;
use std::os::unix::fs::{FileExt, FileTypeExt, MetadataExt};
use std::sync::{Arc, Mutex, OnceLock};

use nix::poll::{PollFd, PollFlags, poll};

use super::input::Source;
use crate::threads::lock;

/// The pause between two looks into a pipe whose writer is slow, in milliseconds.
const PEEK_EVERY: u16 = 20;
/// How much is kept for a single node, in bytes: a command is sent again only if it has not begun.
const KEPT_FOR_ONE: u64 = 32 << 20;

/// Standard input that is neither a terminal nor `/dev/null`.
pub struct StandardInput {
    file: File,
    /// Where a regular file stood.
    start: Option<u64>,
    /// Held while one node waits for more. Others may read from the spool meanwhile.
    stream: Mutex<Stream>,
    spool: Mutex<Spool>,
    /// Why a node got less than all.
    failure: OnceLock<String>,
}

/// Waits until one of `wanted` happens to a pipe, or its writer finishes.
fn watch(pipe: &impl AsFd, wanted: PollFlags, milliseconds: Option<u16>) -> PollFlags {
    let mut watched = [PollFd::new(pipe.as_fd(), wanted)];
    let _ = poll(&mut watched, milliseconds);
    watched[0].revents().unwrap_or(PollFlags::empty())
}

impl StandardInput {
    /// Takes it over for a number of nodes; `None` if there surely is nothing to read. The terminal takes its place, so
    /// that a person can answer questions.
    pub fn take(nodes: usize) -> Option<StandardInput> {
        let mut file = File::from(io::stdin().as_fd().try_clone_to_owned().ok()?);
        let about = file.metadata().ok()?;
        let is_null = std::fs::metadata("/dev/null").is_ok_and(|null| null.rdev() == about.rdev());
        if file.is_terminal() || is_null || watch(&file, PollFlags::POLLIN, Some(0)) == PollFlags::POLLHUP {
            return None;
        }
        if io::stderr().is_terminal()
            && let Ok(terminal) = File::open("/dev/tty")
        {
            // Without it, questions need `--yes`.
            let _ = nix::unistd::dup2_stdin(terminal);
        }
        Some(StandardInput {
            start: about.is_file().then(|| file.stream_position().unwrap_or(0)),
            file,
            stream: Mutex::new(Stream {
                peeked: about.file_type().is_fifo().then_some(0),
            }),
            spool: Mutex::new(Spool {
                most: if nodes == 1 { KEPT_FOR_ONE } else { u64::MAX },
                ..Spool::default()
            }),
            failure: OnceLock::new(),
        })
    }

    /// Why a node did not get all of it.
    pub fn failure(&self) -> Option<&str> {
        self.failure.get().map(String::as_str)
    }

    /// Reads it from its beginning.
    pub(super) fn reader(self: &Arc<Self>) -> Source {
        Box::new(Reader {
            input: Arc::clone(self),
            at: 0,
        })
    }

    fn read_at(&self, buffer: &mut [u8], at: u64) -> io::Result<usize> {
        if let Some(start) = self.start {
            return self.file.read_at(buffer, start + at);
        }
        let is_ahead = || at == lock(&self.spool).length;
        if is_ahead() {
            let mut stream = lock(&self.stream);
            // Another node may have read on meanwhile.
            if is_ahead() {
                let count = stream.read(&self.file, buffer)?;
                lock(&self.spool).push(&buffer[..count]);
                return Ok(count);
            }
        }
        lock(&self.spool).read_at(buffer, at)
    }
}

/// The part of the input that no node has read yet.
struct Stream {
    /// How many bytes were read from a pipe that are still in it; `None` once it is read as any other stream.
    peeked: Option<usize>,
}

impl Stream {
    fn read(&mut self, mut file: &File, buffer: &mut [u8]) -> io::Result<usize> {
        while let Some(peeked) = self.peeked {
            let has_ended = watch(file, PollFlags::POLLIN, None).contains(PollFlags::POLLHUP);
            match peek(file) {
                Ok((all, _)) if all.len() > peeked => {
                    let count = (&all[peeked..]).read(buffer)?;
                    self.peeked = Some(peeked + count);
                    return Ok(count);
                }
                Ok(_) if has_ended => return Ok(0),
                Ok((_, false)) => _ = watch(file, PollFlags::empty(), Some(PEEK_EVERY)),
                // The writer waits for room.
                Ok((_, true)) | Err(_) => {
                    file.read_exact(&mut vec![0; peeked])?;
                    self.peeked = None;
                }
            }
        }
        loop {
            match file.read(buffer) {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    _ = watch(file, PollFlags::POLLIN, None)
                }
                read => return read,
            }
        }
    }
}

/// All that is in a pipe, without taking it out, and whether the pipe is full.
#[cfg(target_os = "linux")]
fn peek(pipe: &File) -> io::Result<(Vec<u8>, bool)> {
    use nix::errno::Errno;
    use nix::fcntl::{FcntlArg, SpliceFFlags, fcntl, tee};

    // A pipe of the same size takes all of it in one call.
    let size = fcntl(pipe, FcntlArg::F_GETPIPE_SZ)?;
    let (mut reader, writer) = io::pipe()?;
    fcntl(&writer, FcntlArg::F_SETPIPE_SZ(size))?;
    match tee(
        pipe,
        &writer,
        size.unsigned_abs() as usize,
        SpliceFFlags::SPLICE_F_NONBLOCK,
    ) {
        Ok(_) | Err(Errno::EAGAIN) => {}
        Err(error) => return Err(error.into()),
    }
    let is_full = watch(&writer, PollFlags::POLLOUT, Some(0)).is_empty();
    drop(writer);
    let mut all = Vec::new();
    reader.read_to_end(&mut all)?;
    Ok((all, is_full))
}

/// Elsewhere a pipe can only be read, as `ssh` does.
#[cfg(not(target_os = "linux"))]
fn peek(_: &File) -> io::Result<(Vec<u8>, bool)> {
    Err(io::ErrorKind::Unsupported.into())
}

/// The input so far, kept in a temporary file. If that file fills up, the rest stays in memory.
#[derive(Default)]
struct Spool {
    file: Option<File>,
    in_file: u64,
    in_memory: Vec<u8>,
    length: u64,
    /// What comes after this many bytes is not kept.
    most: u64,
}

impl Spool {
    fn push(&mut self, bytes: &[u8]) {
        if self.length == 0 && !bytes.is_empty() {
            self.file = tempfile::tempfile().ok();
        }
        self.length += bytes.len() as u64;
        if self.length > self.most {
            return;
        }
        let file = self.file.as_ref().filter(|_| self.in_memory.is_empty());
        match file.is_some_and(|file| file.write_all_at(bytes, self.in_file).is_ok()) {
            true => self.in_file = self.length,
            false => self.in_memory.extend_from_slice(bytes),
        }
    }

    fn read_at(&self, buffer: &mut [u8], at: u64) -> io::Result<usize> {
        let as_index = |count: u64| usize::try_from(count).unwrap_or(usize::MAX);
        match &self.file {
            _ if self.length > self.most => Err(io::Error::other(
                "cannot retry: the input already sent is too large to send again",
            )),
            Some(file) if at < self.in_file => {
                let room = buffer.len().min(as_index(self.in_file - at));
                file.read_at(&mut buffer[..room], at)
            }
            _ => (&self.in_memory[as_index(at - self.in_file)..]).read(buffer),
        }
    }
}

struct Reader {
    input: Arc<StandardInput>,
    at: u64,
}

impl Read for Reader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.input.read_at(buffer, self.at);
        let count = read.inspect_err(|error| drop(self.input.failure.set(error.to_string())))?;
        self.at += count as u64;
        Ok(count)
    }
}
