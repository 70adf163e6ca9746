//! The standard input of this process, which several nodes read at their own pace.
//!
//! A loop such as `while read host; do quorate on $host uptime; done <hosts` shares that input. So a file keeps its
//! position, and a pipe whose writer has finished keeps its content. Any other input is used up, as by ssh.

use std::fs::File;
use std::io::{self, Cursor, Read, Seek};
use std::os::fd::AsFd;
use std::os::unix::fs::{FileExt, FileTypeExt};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use nix::fcntl::{FcntlArg, SpliceFFlags, fcntl, tee};
use nix::poll::{PollFd, PollFlags, poll};

use super::input::Source;
use super::process::lock;

/// How long the writer of a pipe gets to finish, in milliseconds.
const WRITER_TIME: u16 = 100;
/// How much is kept for a single node, in bytes: a command is sent again only if it has not begun.
const KEPT_FOR_ONE: u64 = 32 << 20;

/// Standard input that is a file, a pipe or a socket.
pub(crate) struct StandardInput {
    file: File,
    /// Where a regular file stood.
    start: Option<u64>,
    /// What has not been read yet; `None` until somebody reads.
    rest: Mutex<Option<Source>>,
    /// A nameless file with what has been read.
    spool: OnceLock<File>,
    length: AtomicU64,
    most_kept: u64,
    /// Why a node got less than all.
    failure: OnceLock<String>,
}

fn duplicate() -> Option<File> {
    io::stdin().as_fd().try_clone_to_owned().ok().map(File::from)
}

/// Whether standard input is a file, a pipe or a socket, rather than a terminal or `/dev/null`.
pub(super) fn is_piped() -> bool {
    let kind = duplicate().and_then(|file| file.metadata().ok());
    kind.is_some_and(|it| !it.file_type().is_char_device())
}

/// What has happened to a pipe; waits for one of `wanted` or for its writer to finish.
fn watch(pipe: &File, wanted: PollFlags, milliseconds: Option<u16>) -> PollFlags {
    let mut watched = [PollFd::new(pipe.as_fd(), wanted)];
    let _ = poll(&mut watched, milliseconds);
    watched[0].revents().unwrap_or(PollFlags::empty())
}

impl StandardInput {
    /// Prepares it for a number of nodes; `None` if there surely is nothing to read.
    pub fn open(nodes: usize) -> Option<StandardInput> {
        let mut file = duplicate().filter(|_| is_piped())?;
        let about = file.metadata().ok()?;
        let start = about.is_file().then(|| file.stream_position().unwrap_or(0));
        if watch(&file, PollFlags::POLLIN, Some(0)) == PollFlags::POLLHUP {
            return None;
        }
        Some(StandardInput {
            file,
            start,
            rest: Mutex::default(),
            spool: OnceLock::new(),
            length: AtomicU64::new(0),
            most_kept: if nodes == 1 { KEPT_FOR_ONE } else { u64::MAX },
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
        if at == self.length.load(Ordering::Acquire) {
            let mut rest = lock(&self.rest);
            // Another node may have read on meanwhile, or have lost a piece.
            if let Some(why) = self.failure() {
                return Err(io::Error::other(why));
            }
            if at == self.length.load(Ordering::Acquire) {
                let read = self.read_on(&mut rest, buffer, at);
                return read.inspect_err(|error| self.note(error));
            }
        }
        let known = self.length.load(Ordering::Acquire);
        let room = usize::try_from(known - at).map_or(buffer.len(), |room| room.min(buffer.len()));
        match self.spool.get().filter(|_| known <= self.most_kept) {
            Some(spool) => spool.read_at(&mut buffer[..room], at),
            None => Err(io::Error::other("too much of it was sent to start again")),
        }
    }

    fn read_on(&self, rest: &mut Option<Source>, buffer: &mut [u8], at: u64) -> io::Result<usize> {
        let source = match rest {
            Some(source) => source,
            None => rest.insert(match self.peek() {
                Some(all) => Box::new(Cursor::new(all)),
                None => Box::new(self.file.try_clone()?),
            }),
        };
        let count = loop {
            match source.read(buffer) {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    watch(&self.file, PollFlags::POLLIN, None);
                }
                read => break read?,
            }
        };
        if count > 0 && at < self.most_kept {
            let spool = match self.spool.get() {
                Some(spool) => spool,
                None => tempfile::tempfile().map(|new| self.spool.get_or_init(|| new))?,
            };
            spool.write_all_at(&buffer[..count], at)?;
        }
        self.length.store(at + count as u64, Ordering::Release);
        Ok(count)
    }

    /// All that is in a pipe whose writer has finished, without taking it out.
    fn peek(&self) -> Option<Vec<u8>> {
        let size = fcntl(&self.file, FcntlArg::F_GETPIPE_SZ).ok()?;
        if !watch(&self.file, PollFlags::empty(), Some(WRITER_TIME)).contains(PollFlags::POLLHUP) {
            return None;
        }
        // A pipe of the same size takes all of it in one call.
        let (mut reader, writer) = io::pipe().ok()?;
        fcntl(&writer, FcntlArg::F_SETPIPE_SZ(size)).ok()?;
        tee(
            &self.file,
            &writer,
            usize::try_from(size).ok()?,
            SpliceFFlags::SPLICE_F_NONBLOCK,
        )
        .ok()?;
        drop(writer);
        let mut all = Vec::new();
        reader.read_to_end(&mut all).ok()?;
        Some(all)
    }

    fn note(&self, error: &io::Error) {
        let _ = self.failure.set(error.to_string());
    }
}

struct Reader {
    input: Arc<StandardInput>,
    at: u64,
}

impl Read for Reader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.input.read_at(buffer, self.at);
        let count = read.inspect_err(|error| self.input.note(error))?;
        self.at += count as u64;
        Ok(count)
    }
}
