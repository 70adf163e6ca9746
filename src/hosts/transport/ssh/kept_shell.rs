//! A shell that stays open on a host, so that a request costs a fork, and no channel or login shell.
//!
//! A connection has one for the login and one for root, each opened at its first use. A shell takes one request at a
//! time. Whenever it cannot, the request gets a channel of its own.

use std::cell::Cell;
use std::time::Duration;

use async_trait::async_trait;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout, timeout_at};

use super::failure::Lost;
use super::reply::{LONGEST_DRAIN, Reply};
use super::text::{new_mark, write_end, write_kept_shell};
use crate::library::write_start_test;
use crate::transport::capture::MarkedCapture;
use crate::value::quote;

/// A start-up file may wait for input, which a channel of its own would not give it.
const LONGEST_START: Duration = Duration::from_secs(5);
/// A start-up file may have redirected the errors, so that their mark never comes.
const LONGEST_LAG: Duration = Duration::from_millis(500);
/// After this, a shell must answer once more before it gets a change.
const FRESH: Duration = Duration::from_secs(1);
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

/// A request for a shell.
pub(super) struct Question<'q> {
    /// It prints the mark that the reply waits for.
    pub text: &'q str,
    pub input: Option<&'q str>,
    /// Which of the two shells gets it.
    pub as_root: bool,
    /// A probe may be repeated, and killed. A change must not be.
    pub is_change: bool,
    /// Whether it may leave a process behind that holds its output.
    pub may_linger: bool,
    /// The reply says which of these are started, which costs no fork.
    pub units: &'q [&'q str],
    pub limit: Duration,
}

/// One compound command, so that a request that is cut short does nothing. Its own lines begin with the mark.
///
/// What `may_linger` may leave a process behind that holds its output. It gets pipes of its own, whose readers drop that
/// output once the connection has closed. The status may then overtake the output, so a line follows that through each pipe.
fn write_request(question: &Question<'_>, mark: &str) -> String {
    let Question {
        text,
        input,
        may_linger,
        units,
        ..
    } = *question;
    let command = format!("(cd \"$1\" 2>/dev/null; set --; {text})");
    let command = match input {
        Some(input) => format!("printf %s {} | {command}", quote(input)),
        None => format!("{command} </dev/null"),
    };
    let status = format!("echo \"{mark} status $?\"");
    let body = if may_linger {
        let relay = "{ trap '' PIPE; command -p cat || command -p cat >/dev/null; }";
        let passed = format!("echo {mark} passed; echo {mark} passed >&5");
        // What the shell says of a command that a signal has ended is not the command's word.
        let command =
            format!("{{ {command} 2>&5 3>&- 4>&- 5>&-; {status} >&4; {passed}; }} 5>&1 >&3 2>/dev/null");
        format!("{{ {{ {command} | {relay} >&2 2>/dev/null 3>&-; }} 3>&1 | {relay} 2>/dev/null; }} 4>&1")
    } else {
        format!("{command}; {status}")
    };
    let report = |unit: &&str| {
        format!(
            "{} && echo {mark} started {}; ",
            write_start_test(unit),
            quote(unit)
        )
    };
    let reports: String = units.iter().map(report).collect();
    format!("{{ echo {mark} begun; {body}; {reports}{}; }}\n", write_end(mark))
}

#[derive(Default)]
pub(super) struct KeptShells {
    login: KeptShell,
    pub root: KeptShell,
}

#[derive(Default)]
pub(super) struct KeptShell {
    /// Locked during a request, which takes the shell out: if it is given up, the shell ends with it.
    idle: Mutex<Option<OpenShell>>,
    is_unfit: Cell<bool>,
}

struct OpenShell {
    session: Box<dyn Session>,
    has_setsid: bool,
    answered_at: Instant,
}

/// Why a shell has brought no reply.
enum Miss {
    /// The command has certainly not begun, or may be repeated.
    NeedsChannel,
    Lost(Lost),
}

impl KeptShells {
    pub fn of(&self, question: &Question<'_>) -> &KeptShell {
        if question.as_root { &self.root } else { &self.login }
    }

    /// `open` starts a program. `None` if the question needs a channel.
    ///
    /// `silence` is how long a living connection may take to answer.
    pub async fn ask(
        &self,
        question: &Question<'_>,
        mut reply: Reply,
        silence: Duration,
        open: impl AsyncFnOnce(&str) -> Result<Box<dyn Session>, Lost>,
    ) -> Option<Result<Reply, Lost>> {
        let kept = self.of(question);
        let mut slot = kept.idle.try_lock().ok().filter(|_| !kept.is_unfit.get())?;
        let mut shell = match slot.take() {
            Some(shell) => shell,
            None => match OpenShell::start(question, &mut reply, open).await {
                Ok(Some(shell)) => shell,
                Ok(None) => {
                    kept.is_unfit.set(true);
                    // If sudo has refused, that is the answer. A second try would be another incident in its log.
                    return reply.status.is_some().then_some(Ok(reply));
                }
                Err(lost) => return Some(Err(lost)),
            },
        };
        if question.is_change && !shell.has_setsid {
            *slot = (!kept.is_unfit.get()).then_some(shell);
            return None;
        }
        match shell.exchange(question, &mut reply, silence).await {
            Ok(()) => {}
            Err(Miss::NeedsChannel) => return None,
            Err(Miss::Lost(lost)) => return Some(Err(lost)),
        }
        // A shell whose output something still holds would not read the next request.
        *slot = (reply.is_complete && !kept.is_unfit.get()).then_some(shell);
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
        self.idle.try_lock().is_ok_and(|slot| slot.is_some())
    }

    /// Ends the shell if it is idle, and says whether it was. The next request opens another.
    pub async fn close(&self) -> bool {
        let idle = self.idle.try_lock().ok().and_then(|mut slot| slot.take());
        let Some(OpenShell { mut session, .. }) = idle else {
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

impl OpenShell {
    /// Opens a shell, and waits until it reads requests. Until then, what it reads may be a start-up file's input.
    ///
    /// `None` if this login cannot keep one. If it has ended, `reply` has its status and what it printed.
    async fn start(
        question: &Question<'_>,
        reply: &mut Reply,
        open: impl AsyncFnOnce(&str) -> Result<Box<dyn Session>, Lost>,
    ) -> Result<Option<OpenShell>, Lost> {
        let mark = new_mark();
        let mut session = open(&write_kept_shell(&mark, question.as_root)).await?;
        let mut streams = Streams::new(&mark);
        let started = async {
            let output = streams.read(&mut *session, reply, |streams| streams.output.has_said("end"));
            if let Err(status) = timeout(LONGEST_START, output).await.ok()? {
                return Some(Err(status));
            }
            let errors = streams.read(&mut *session, reply, Streams::have_ended);
            timeout(LONGEST_LAG, errors).await.ok()
        };
        match timeout(question.limit, started).await.map_err(|_| Lost::Late)? {
            Some(Ok(())) => {
                return Ok(Some(OpenShell {
                    session,
                    has_setsid: streams.output.has_said("setsid"),
                    answered_at: Instant::now(),
                }));
            }
            Some(Err(status)) if !streams.output.has_said("end") => {
                streams.flush(reply);
                reply.status = status;
                reply.is_complete = true;
            }
            _ => {}
        }
        Ok(None)
    }

    async fn exchange(
        &mut self,
        question: &Question<'_>,
        reply: &mut Reply,
        silence: Duration,
    ) -> Result<(), Miss> {
        // A change that is sent over a dead connection has an unknown outcome, so find that out first.
        if question.is_change && self.answered_at.elapsed() > FRESH {
            let mark = new_mark();
            let request = write_end(&mark) + "\n";
            let mut streams = Streams::new(&mark);
            self.send_harmless(request, &mut streams, reply, Streams::have_ended, silence)
                .await?;
        }
        let mark = new_mark();
        let request = write_request(question, &mark);
        let mut streams = Streams::new(&mark);
        let mut deadline = Instant::now() + question.limit;
        if question.is_change {
            let written = timeout_at(deadline, self.session.write(request));
            written.await.map_err(|_| Miss::Lost(Lost::Late))?;
        } else {
            let has_begun = |streams: &Streams| streams.output.has_said("begun");
            self.send_harmless(request, &mut streams, reply, has_begun, silence)
                .await?;
            deadline = Instant::now() + question.limit;
        }
        let has_status = |streams: &Streams| streams.output.status().is_some();
        match timeout_at(deadline, streams.read(&mut *self.session, reply, has_status)).await {
            Ok(Ok(())) => {}
            // The host has reported the end of the shell, so all of its output has come.
            Ok(Err(Some(_))) if !streams.output.has_said("begun") => return Err(Miss::NeedsChannel),
            Ok(Err(_)) => return Err(Miss::Lost(Lost::Unknown("the connection was closed".to_owned()))),
            Err(_) => {
                if !question.is_change {
                    let _ = timeout(FAREWELL, self.session.kill()).await;
                }
                return Err(Miss::Lost(Lost::Late));
            }
        }
        reply.status = streams.output.status();
        self.drain(&mut streams, reply, question).await?;
        let units = streams
            .output
            .said
            .iter()
            .filter_map(|line| line.strip_prefix("started "));
        reply.started_units = units.map(str::to_owned).collect();
        self.answered_at = Instant::now();
        Ok(())
    }

    /// Sends what may be sent twice, and reads until that `is_answered`.
    async fn send_harmless(
        &mut self,
        request: String,
        streams: &mut Streams,
        reply: &mut Reply,
        is_answered: impl Fn(&Streams) -> bool,
        silence: Duration,
    ) -> Result<(), Miss> {
        let answered = timeout(silence, async {
            self.session.write(request).await;
            streams.read(&mut *self.session, reply, is_answered).await
        });
        match answered.await {
            Ok(Ok(())) => Ok(()),
            // Somebody has ended the shell meanwhile, or its connection.
            Ok(Err(_)) => Err(Miss::NeedsChannel),
            Err(_) => Err(Miss::Lost(Lost::silent_for(silence))),
        }
    }

    /// Reads the output that the status has overtaken. What lingers may hold it open for ever.
    async fn drain(
        &mut self,
        streams: &mut Streams,
        reply: &mut Reply,
        question: &Question<'_>,
    ) -> Result<(), Miss> {
        let longest = if question.may_linger {
            LONGEST_DRAIN
        } else {
            question.limit
        };
        let deadline = Instant::now() + longest;
        while !streams.have_ended() {
            // On a busy host, the readers of the pipes may be late. Their silence says nothing until they have caught up.
            let has_passed = streams.output.has_said("passed") && streams.errors.has_said("passed");
            let pause = if has_passed {
                reply.longest_silence()
            } else {
                longest
            };
            let heard = timeout_at(deadline.min(Instant::now() + pause), self.session.listen()).await;
            if !heard.is_ok_and(|heard| streams.take(heard, reply).is_ok()) {
                break;
            }
        }
        reply.is_complete = streams.have_ended();
        if !reply.is_complete && !question.may_linger {
            return Err(Miss::Lost(Lost::Unknown("the connection was closed".to_owned())));
        }
        streams.flush(reply);
        Ok(())
    }
}

/// Both streams of a shell during one request. The shell's own lines begin with a mark.
struct Streams {
    output: Stream,
    errors: Stream,
}

impl Streams {
    fn new(mark: &str) -> Streams {
        Streams {
            output: Stream::new(mark),
            errors: Stream::new(mark),
        }
    }

    fn have_ended(&self) -> bool {
        self.output.has_said("end") && self.errors.has_said("end")
    }

    /// Fails with the status of the shell if that ends first.
    async fn read(
        &mut self,
        session: &mut dyn Session,
        reply: &mut Reply,
        is_enough: impl Fn(&Streams) -> bool,
    ) -> Result<(), Option<i32>> {
        while !is_enough(self) {
            self.take(session.listen().await, reply)?;
        }
        Ok(())
    }

    fn take(&mut self, heard: Heard, reply: &mut Reply) -> Result<(), Option<i32>> {
        match heard {
            Heard::Output(bytes) => self.output.take(&bytes, &mut reply.output),
            Heard::Errors(bytes) => self.errors.take(&bytes, &mut reply.errors),
            Heard::End(status) => return Err(status),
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
    /// What may be the beginning of a line of the shell.
    held: Vec<u8>,
    /// Those lines, without the mark.
    said: Vec<String>,
}

impl Stream {
    fn new(mark: &str) -> Stream {
        Stream {
            mark: format!("{mark} ").into_bytes(),
            held: Vec::new(),
            said: Vec::new(),
        }
    }

    /// Passes on what surely belongs to the command.
    fn take(&mut self, bytes: &[u8], capture: &mut MarkedCapture) {
        self.held.extend_from_slice(bytes);
        while !self.has_said("end") {
            let may_be_mark = |start: &usize| {
                let rest = &self.held[*start..];
                rest.starts_with(&self.mark) || self.mark.starts_with(rest)
            };
            let sure = (0..self.held.len()).find(may_be_mark).unwrap_or(self.held.len());
            capture.push(&self.held[..sure]);
            self.held.drain(..sure);
            let Some(length) = self.held.iter().position(|byte| *byte == b'\n') else {
                return;
            };
            self.said
                .push(String::from_utf8_lossy(&self.held[self.mark.len()..length]).into_owned());
            self.held.drain(..=length);
        }
        self.held.clear();
    }

    fn has_said(&self, word: &str) -> bool {
        self.said.iter().any(|line| line == word)
    }

    fn status(&self) -> Option<i32> {
        let mut lines = self.said.iter();
        lines.find_map(|line| line.strip_prefix("status ")?.parse().ok())
    }
}
