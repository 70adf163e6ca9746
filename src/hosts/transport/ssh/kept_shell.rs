//! A shell that stays open on a host, so that a question costs a fork, and no channel, login shell or sudo.
//!
//! A connection has one for the login and one for root, each opened at its first use. A shell takes one request at a
//! time. Whenever it cannot, the request gets a channel of its own.

use std::cell::Cell;
use std::time::Duration;

use async_trait::async_trait;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout, timeout_at};

use super::failure::Lost;
use super::reply::Reply;
use super::text::{new_mark, write_kept_shell, write_request};
use crate::transport::capture::MarkedCapture;

/// A start-up file may wait for input, which a channel of its own would not give it.
const LONGEST_START: Duration = Duration::from_secs(5);
/// A start-up file may have redirected the errors, so that their mark never comes.
const LONGEST_LAG: Duration = Duration::from_millis(500);
/// A host that is gone needs no farewell.
const FAREWELL: Duration = Duration::from_millis(200);

/// A program on a host, with its three streams. Dropping it ends its input.
#[async_trait(?Send)]
pub(super) trait Session {
    /// A failure shows in `listen`.
    async fn write(&mut self, text: String);
    async fn listen(&mut self) -> Heard;
    /// Ends the program and its children, if this client can.
    async fn kill(&mut self);
    async fn end_input(&mut self);
}

pub(super) enum Heard {
    Output(Vec<u8>),
    Errors(Vec<u8>),
    /// With its status, if the host has sent one.
    End(Option<i32>),
}

/// A probe for a shell.
pub(super) struct Question<'q> {
    pub command: &'q str,
    pub as_root: bool,
    /// What the reply waits for before the command's output.
    pub mark: &'q str,
    pub limit: Duration,
}

#[derive(Default)]
pub(super) struct KeptShells {
    login: KeptShell,
    pub root: KeptShell,
}

#[derive(Default)]
pub(super) struct KeptShell {
    /// Locked during a request, which takes the session out: if it is given up, the session ends with it.
    session: Mutex<Option<Box<dyn Session>>>,
    is_unfit: Cell<bool>,
}

impl KeptShells {
    pub fn of(&self, question: &Question<'_>) -> &KeptShell {
        if question.as_root { &self.root } else { &self.login }
    }

    /// `open` starts a program. `None` if the question needs a channel; its command has then not begun.
    ///
    /// `silence` is how long a living connection may take to answer.
    pub async fn ask(
        &self,
        question: &Question<'_>,
        mut reply: Reply,
        silence: Duration,
        open: impl AsyncFnOnce(&str) -> Result<Box<dyn Session>, Lost>,
    ) -> Option<Result<Reply, Lost>> {
        let shell = self.of(question);
        let mut slot = shell.session.try_lock().ok().filter(|_| !shell.is_unfit.get())?;
        let mut session = match slot.take() {
            Some(session) => session,
            None => match start(question, &mut reply, open).await {
                Ok(Some(session)) => session,
                Ok(None) => {
                    shell.is_unfit.set(true);
                    // If sudo has refused, that is the answer. A second try would be another incident in its log.
                    return reply.status.is_some().then_some(Ok(reply));
                }
                Err(lost) => return Some(Err(lost)),
            },
        };
        let end = new_mark();
        let mut streams = Streams::until(&end);
        let request = write_request(question.command, question.mark, &end);
        let begun = timeout(silence, async {
            session.write(request).await;
            let has_begun = |_: &Streams, reply: &Reply| reply.output.is_begun();
            streams.read(&mut *session, &mut reply, has_begun).await
        });
        match begun.await {
            Ok(Ok(())) => {}
            // Somebody has ended the shell meanwhile, or its connection.
            Ok(Err(_)) => return None,
            Err(_) => return Some(Err(Lost::silent_for(silence))),
        }
        let ended = streams.read(&mut *session, &mut reply, |streams, _| streams.have_ended());
        match timeout(question.limit, ended).await {
            Ok(Ok(())) => {}
            Ok(Err(_)) => return Some(Err(Lost::Unknown("the connection was closed".to_owned()))),
            Err(_) => {
                let _ = timeout(FAREWELL, session.kill()).await;
                return Some(Err(Lost::Late));
            }
        }
        reply.status = streams.output.status();
        reply.is_complete = true;
        if !shell.is_unfit.get() {
            *slot = Some(session);
        }
        Some(Ok(reply))
    }

    /// For a host that allows few sessions: from now on, each request gets a channel. Says whether that may make room.
    pub async fn give_up(&self) -> bool {
        let mut was_open = false;
        for shell in [&self.login, &self.root] {
            shell.is_unfit.set(true);
            was_open |= shell.close().await;
        }
        was_open
    }
}

impl KeptShell {
    pub fn is_idle(&self) -> bool {
        self.session.try_lock().is_ok_and(|slot| slot.is_some())
    }

    /// Ends the shell if it is idle, and says whether it was. The next request opens another.
    pub async fn close(&self) -> bool {
        let idle = self.session.try_lock().ok().and_then(|mut slot| slot.take());
        let Some(mut session) = idle else {
            return false;
        };
        let _ = timeout(FAREWELL, async {
            session.end_input().await;
            while !matches!(session.listen().await, Heard::End(_)) {}
        })
        .await;
        true
    }
}

/// Opens a shell, and waits until it reads requests. Until then, what it reads may be a start-up file's input.
///
/// `None` if this login cannot keep one. If it has ended, `reply` has its status and what it printed.
async fn start(
    question: &Question<'_>,
    reply: &mut Reply,
    open: impl AsyncFnOnce(&str) -> Result<Box<dyn Session>, Lost>,
) -> Result<Option<Box<dyn Session>>, Lost> {
    let ready = new_mark();
    let mut session = open(&write_kept_shell(&ready, question.as_root)).await?;
    let mut streams = Streams::until(&ready);
    let deadline = Instant::now() + question.limit;
    let started = async {
        let has_output = |streams: &Streams, _: &Reply| streams.output.has_ended();
        let output = timeout(LONGEST_START, streams.read(&mut *session, reply, has_output));
        if let Err(status) = output.await.ok()? {
            return Some(Err(status));
        }
        let errors = streams.read(&mut *session, reply, |streams, _| streams.have_ended());
        timeout(LONGEST_LAG, errors).await.ok()
    };
    match timeout_at(deadline, started).await.map_err(|_| Lost::Late)? {
        Some(Ok(())) => return Ok(Some(session)),
        Some(Err(status)) if !streams.output.has_ended() => {
            streams.flush(reply);
            reply.status = status;
            reply.is_complete = true;
        }
        _ => {}
    }
    Ok(None)
}

/// Both streams of a shell, up to a line that begins with a mark.
struct Streams {
    output: Stream,
    errors: Stream,
}

impl Streams {
    fn until(mark: &str) -> Streams {
        Streams {
            output: Stream::until(mark),
            errors: Stream::until(mark),
        }
    }

    fn have_ended(&self) -> bool {
        self.output.has_ended() && self.errors.has_ended()
    }

    /// Fails with the status of the shell if that ends first.
    async fn read(
        &mut self,
        session: &mut dyn Session,
        reply: &mut Reply,
        is_enough: impl Fn(&Streams, &Reply) -> bool,
    ) -> Result<(), Option<i32>> {
        while !is_enough(self, reply) {
            match session.listen().await {
                Heard::Output(bytes) => self.output.take(&bytes, &mut reply.output),
                Heard::Errors(bytes) => self.errors.take(&bytes, &mut reply.errors),
                Heard::End(status) => return Err(status),
            }
        }
        Ok(())
    }

    fn flush(&self, reply: &mut Reply) {
        reply.output.push(&self.output.held);
        reply.errors.push(&self.errors.held);
    }
}

struct Stream {
    mark: Vec<u8>,
    /// What may be the beginning of the mark, or else the mark and what follows it.
    held: Vec<u8>,
}

impl Stream {
    fn until(mark: &str) -> Stream {
        Stream {
            mark: mark.as_bytes().to_vec(),
            held: Vec::new(),
        }
    }

    /// Passes on what is surely before the mark.
    fn take(&mut self, bytes: &[u8], capture: &mut MarkedCapture) {
        self.held.extend_from_slice(bytes);
        let may_be_mark = |start: &usize| {
            let rest = &self.held[*start..];
            rest.starts_with(&self.mark) || self.mark.starts_with(rest)
        };
        let sure = (0..self.held.len()).find(may_be_mark).unwrap_or(self.held.len());
        capture.push(&self.held[..sure]);
        self.held.drain(..sure);
    }

    /// What follows the mark on its line, once that is whole.
    fn last_words(&self) -> Option<&[u8]> {
        let rest = self.held.strip_prefix(self.mark.as_slice())?;
        let length = rest.iter().position(|byte| *byte == b'\n')?;
        Some(&rest[..length])
    }

    fn has_ended(&self) -> bool {
        self.last_words().is_some()
    }

    fn status(&self) -> Option<i32> {
        str::from_utf8(self.last_words()?).ok()?.trim().parse().ok()
    }
}
