//! A connection that is kept open, and the channels on it.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use futures_util::FutureExt;
use futures_util::future::{Either, LocalBoxFuture, select};
use russh::client::{Handle, Msg};
use russh::{Channel, ChannelMsg, ChannelReadHalf, ChannelStream, ChannelWriteHalf, Disconnect, Sig};
use tokio::sync::Notify;
use tokio::time::{Instant, timeout, timeout_at};

use super::failure::Lost;
use super::host_key::{Learnt, Watcher, describe_loss};
use super::kept_shell::{Heard, KeptShells, Question, Session};
use super::reply::{DRAIN_TIME, LONGEST_DRAIN, Reply};
use crate::transport::input::Pieces;

/// How long connections may take and be silent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Limits {
    pub connect: Duration,
    pub alive_interval: Duration,
    pub alive_count: usize,
}

impl Limits {
    /// How long a host may be silent after the key exchange.
    pub fn silence(&self) -> Duration {
        self.alive_interval * u32::try_from(self.alive_count).unwrap_or(u32::MAX)
    }
}

/// How often a channel is asked for again when the host has none left and none is in use here.
const CHANNEL_ATTEMPTS: u32 = 6;
/// The wait before the second attempt; each further one waits twice as long.
const CHANNEL_PAUSE: Duration = Duration::from_millis(20);
/// If a channel takes longer than this to open, the next one is opened ahead, while a command runs. So a command on
/// a host that is far away takes one round trip and not two.
const FAR: Duration = Duration::from_millis(5);
/// How many channels are opened ahead: one for the next step, and one for the lock or the notice of the run.
const AHEAD: usize = 2;
/// How long a farewell may take.
const FAREWELL: Duration = Duration::from_millis(200);

type Opening = LocalBoxFuture<'static, Result<Channel<Msg>, russh::Error>>;

/// A connection to one host.
pub(super) struct Connection {
    handle: Rc<Handle<Watcher>>,
    learnt: Arc<Mutex<Learnt>>,
    variables: Vec<(String, String)>,
    limits: Limits,
    /// The channels that are being opened for the next commands.
    next: RefCell<VecDeque<Opening>>,
    /// Whether channels are opened ahead.
    opens_ahead: Cell<bool>,
    /// Whether the host has refused a channel that was opened ahead: it may allow few (`MaxSessions`).
    refuses_more: Cell<bool>,
    /// How many channels are in use.
    in_use: Cell<usize>,
    /// Told when one of them has ended.
    has_ended: Notify,
    pub shells: KeptShells,
}

impl Connection {
    /// Takes over a connection on which somebody has logged in.
    pub fn new(
        handle: Handle<Watcher>,
        learnt: Arc<Mutex<Learnt>>,
        variables: Vec<(String, String)>,
        limits: Limits,
    ) -> Connection {
        Connection {
            handle: Rc::new(handle),
            learnt,
            variables,
            limits,
            next: RefCell::default(),
            opens_ahead: Cell::new(false),
            refuses_more: Cell::new(false),
            in_use: Cell::new(0),
            has_ended: Notify::new(),
            shells: KeptShells::default(),
        }
    }

    /// Whether it still stands, as far as is known.
    pub fn is_open(&self) -> bool {
        !self.handle.is_closed()
    }

    /// Why it ended.
    pub fn why_ended(&self) -> Option<String> {
        let learnt = self.learnt.lock().unwrap_or_else(PoisonError::into_inner);
        learnt.ended.clone()
    }

    /// Says farewell to the host.
    pub async fn close(&self) {
        // A host that is gone needs no farewell.
        let _ = timeout(
            FAREWELL,
            self.handle.disconnect(Disconnect::ByApplication, "", ""),
        )
        .await;
    }

    /// Connects the terminal to a shell on the host.
    pub async fn attach_shell(&self) -> std::io::Result<()> {
        let channel = self.handle.channel_open_session().await;
        super::shell::attach(channel.map_err(std::io::Error::other)?).await
    }

    /// Opens a stream to a place behind the host.
    ///
    /// # Errors
    ///
    /// Why the host does not.
    pub async fn open_stream(&self, host: &str, port: u16) -> Result<ChannelStream<Msg>, String> {
        let opened = self
            .handle
            .channel_open_direct_tcpip(host, u32::from(port), "127.0.0.1", 0)
            .await;
        match opened {
            Ok(channel) => Ok(channel.into_stream()),
            Err(russh::Error::ChannelOpenFailure(_)) => Err(format!(
                "it cannot connect to {host} port {port}, or forwarding is not allowed"
            )),
            Err(error) => Err(describe_loss(&error)),
        }
    }

    /// Carries out what is sent, at most for `limit`; `reply` waits for what comes back.
    ///
    /// # Errors
    ///
    /// [`Lost`].
    pub async fn run(
        &self,
        sent: &str,
        reply: Reply,
        input: Option<Pieces>,
        limit: Duration,
    ) -> Result<Reply, Lost> {
        let channel = self.open_channel().await;
        // Whatever becomes of it, somebody else has the next turn afterwards.
        let _use = Use::begin(self, channel.is_ok());
        let deadline = Instant::now() + limit;
        let (mut output, writer) = self.execute(channel?, sent).await?;
        let (writing, may_kill) = (write_input(&writer, input), reply.may_kill);
        let reading = self.read_reply(&mut output, reply, deadline);
        let (reading, writing) = (std::pin::pin!(reading), std::pin::pin!(writing));
        let reply = match select(reading, writing).await {
            Either::Left((reply, _)) => reply,
            Either::Right((never, _)) => match never {},
        };
        if may_kill && matches!(reply, Err(Lost::Late)) {
            // Most servers pass it on; one that does not lets it run on, which is why it counts as unknown.
            let _ = timeout(FAREWELL, writer.signal(Sig::KILL)).await;
        }
        // A connection that is gone has no channel to close.
        let _ = timeout(FAREWELL, writer.close()).await;
        reply
    }

    /// Asks in a shell that stays; `None` if the question needs a channel.
    pub async fn ask(&self, question: &Question<'_>, reply: Reply) -> Option<Result<Reply, Lost>> {
        // Whoever finds no channel waits for this one, but not while it is itself still waiting for one.
        let in_use = RefCell::new(self.shells.of(question).is_idle().then(|| Use::begin(self, true)));
        let open = async |sent: &str| {
            let channel = self.open_channel().await;
            in_use.replace(Some(Use::begin(self, channel.is_ok())));
            let (reader, writer) = self.execute(channel?, sent).await?;
            let session: Box<dyn Session> = Box::new(ShellChannel {
                reader,
                writer: Arc::new(writer),
                status: None,
                runtime: tokio::runtime::Handle::current(),
            });
            Ok(session)
        };
        match self.shells.ask(question, reply, self.limits.connect, open).await {
            Some(Err(Lost::Unknown(_))) => Some(Err(Lost::Unknown(self.why_lost().await))),
            other => other,
        }
    }

    async fn execute(
        &self,
        channel: Channel<Msg>,
        sent: &str,
    ) -> Result<(ChannelReadHalf, ChannelWriteHalf<Msg>), Lost> {
        for (name, value) in &self.variables {
            self.check(channel.set_env(false, name, value).await)?;
        }
        // From here on the host may have it.
        self.check(channel.exec(true, sent).await)?;
        self.open_ahead(AHEAD);
        Ok(channel.split())
    }

    async fn open_channel(&self) -> Result<Channel<Msg>, Lost> {
        let mut attempt = 0;
        loop {
            let opened = timeout(self.limits.connect, self.next_channel()).await;
            match opened {
                Ok(Ok(channel)) => return Ok(channel),
                Err(_) => return Err(Lost::silent_for(self.limits.connect)),
                Ok(Err(russh::Error::ChannelOpenFailure(why))) => {
                    // `MaxSessions` of the server: one of the others must end first.
                    if self.shells.give_up().await {
                        continue;
                    }
                    if self.in_use.get() > 0 {
                        self.has_ended.notified().await;
                        continue;
                    }
                    attempt += 1;
                    if attempt == CHANNEL_ATTEMPTS {
                        return Err(Lost::NotRun(format!(
                            "the host refused to open a session: {why:?}; check MaxSessions in its sshd configuration"
                        )));
                    }
                    // The server may not have done with the one before.
                    tokio::time::sleep(CHANNEL_PAUSE * 2_u32.pow(attempt - 1)).await;
                }
                Ok(Err(error)) => return Err(Lost::Stale(self.describe(&error))),
            }
        }
    }

    /// The channel that was opened ahead, or else a new one.
    async fn next_channel(&self) -> Result<Channel<Msg>, russh::Error> {
        let take = || self.next.borrow_mut().pop_front();
        while let Some(opening) = take() {
            match opening.await {
                Ok(mut channel) => {
                    let said = channel.wait().now_or_never();
                    // The host may have closed it meanwhile.
                    if !matches!(said, Some(None | Some(ChannelMsg::Eof | ChannelMsg::Close))) {
                        return Ok(channel);
                    }
                }
                Err(_) => self.refuses_more.set(true),
            }
        }
        let began = Instant::now();
        let channel = self.handle.channel_open_session().await?;
        self.opens_ahead
            .set(began.elapsed() > FAR && !self.refuses_more.get());
        Ok(channel)
    }

    /// Opens the channel for the first command, which is expected soon.
    pub fn expect_command(&self) {
        if self.in_use.get() == 0 && self.next.borrow().is_empty() {
            self.opens_ahead.set(true);
            self.open_ahead(1);
        }
    }

    /// Asks the host for channels until so many wait for the next commands.
    fn open_ahead(&self, count: usize) {
        let mut next = self.next.borrow_mut();
        for _ in next.len()..count {
            if !self.opens_ahead.get() || self.refuses_more.get() {
                return;
            }
            let handle = Rc::clone(&self.handle);
            let mut opening = async move { handle.channel_open_session().await }.boxed_local();
            // This sends the question.
            if (&mut opening).now_or_never().is_none() {
                next.push_back(opening);
            }
        }
    }

    async fn read_reply(
        &self,
        channel: &mut ChannelReadHalf,
        mut reply: Reply,
        deadline: Instant,
    ) -> Result<Reply, Lost> {
        let mut until = deadline;
        let mut drained = deadline;
        let mut is_confirmed = false;
        loop {
            let Ok(message) = timeout_at(until, channel.wait()).await else {
                match reply.status {
                    // The status may overtake output. Silence counts only once a round trip shows that nothing is on its way.
                    Some(_) if reply.output.is_exact() && !is_confirmed => {
                        if !matches!(timeout_at(deadline, self.handle.send_ping()).await, Ok(Ok(()))) {
                            return Err(Lost::Late);
                        }
                        (is_confirmed, until) = (true, Instant::now() + DRAIN_TIME);
                        continue;
                    }
                    // What is left running in the background is nobody's business.
                    Some(_) => return Ok(reply),
                    None => return Err(Lost::Late),
                }
            };
            match message {
                Some(ChannelMsg::Data { data }) => reply.output.push(&data),
                Some(ChannelMsg::ExtendedData { data, ext: 1 }) => reply.errors.push(&data),
                Some(ChannelMsg::Failure) => {
                    return Err(Lost::NotRun(
                        "the host's ssh server refused to run the command".to_owned(),
                    ));
                }
                Some(ChannelMsg::ExitStatus { exit_status }) => {
                    reply.status = Some(i32::try_from(exit_status).unwrap_or(255));
                    drained = Instant::now() + LONGEST_DRAIN;
                }
                Some(ChannelMsg::ExitSignal { signal_name, .. }) => {
                    reply.status = Some(128 + number_signal(&signal_name));
                    drained = Instant::now() + LONGEST_DRAIN;
                }
                Some(ChannelMsg::Eof) => reply.is_complete = true,
                Some(ChannelMsg::Close) => {
                    reply.is_complete = true;
                    break;
                }
                None => {
                    if reply.status.is_some() && !reply.output.is_exact() {
                        break;
                    }
                    return Err(Lost::Unknown(self.why_lost().await));
                }
                _ => {}
            }
            if reply.status.is_some() {
                if reply.is_complete {
                    break;
                }
                if reply.output.is_exact() {
                    if Instant::now() >= deadline {
                        return Err(Lost::Late);
                    }
                    (is_confirmed, drained) = (false, deadline);
                }
                until = (Instant::now() + reply.longest_silence()).min(drained);
            }
        }
        match reply.status {
            Some(_) => Ok(reply),
            None => Err(Lost::Unknown("the host sent no exit status".to_owned())),
        }
    }

    /// Why the connection went; the task that keeps it may have yet to say so.
    async fn why_lost(&self) -> String {
        for _ in 0..16 {
            if let Some(why) = self.why_ended() {
                return why;
            }
            tokio::task::yield_now().await;
        }
        "the connection was closed".to_owned()
    }

    fn check(&self, sent: Result<(), russh::Error>) -> Result<(), Lost> {
        sent.map_err(|error| Lost::Stale(self.describe(&error)))
    }

    fn describe(&self, error: &russh::Error) -> String {
        self.why_ended().unwrap_or_else(|| describe_loss(error))
    }
}

/// The channel of a shell that stays.
struct ShellChannel {
    reader: ChannelReadHalf,
    writer: Arc<ChannelWriteHalf<Msg>>,
    status: Option<i32>,
    runtime: tokio::runtime::Handle,
}

#[async_trait(?Send)]
impl Session for ShellChannel {
    async fn write(&mut self, text: String) {
        let _ = self.writer.data_bytes(text.into_bytes()).await;
    }

    async fn listen(&mut self) -> Heard {
        loop {
            match self.reader.wait().await {
                Some(ChannelMsg::Data { data }) => return Heard::Output(data.to_vec()),
                Some(ChannelMsg::ExtendedData { data, ext: 1 }) => return Heard::Errors(data.to_vec()),
                Some(ChannelMsg::ExitStatus { exit_status }) => self.status = i32::try_from(exit_status).ok(),
                Some(ChannelMsg::Close | ChannelMsg::Failure) | None => return Heard::End(self.status),
                _ => {}
            }
        }
    }

    async fn kill(&mut self) {
        let _ = self.writer.signal(Sig::KILL).await;
    }

    async fn end_input(&mut self) {
        let _ = self.writer.eof().await;
    }
}

/// russh leaves a dropped channel open, and its shell would wait until the connection ends.
impl Drop for ShellChannel {
    fn drop(&mut self) {
        let writer = Arc::clone(&self.writer);
        self.runtime.spawn(async move { writer.close().await });
    }
}

/// A channel in use, or the turn of somebody who got none.
struct Use<'a> {
    connection: &'a Connection,
    count: usize,
}

impl Use<'_> {
    fn begin(connection: &Connection, has_channel: bool) -> Use<'_> {
        let count = usize::from(has_channel);
        connection.in_use.set(connection.in_use.get() + count);
        Use { connection, count }
    }
}

impl Drop for Use<'_> {
    fn drop(&mut self) {
        let connection = self.connection;
        connection.in_use.set(connection.in_use.get() - self.count);
        connection.has_ended.notify_one();
    }
}

/// Gives a command its input and the end of it, and then never ends: the command is what is waited for.
async fn write_input(writer: &ChannelWriteHalf<Msg>, input: Option<Pieces>) -> std::convert::Infallible {
    if let Some(mut input) = input {
        while let Some(piece) = input.next().await {
            // A command that reads nothing, or a connection that is gone, shows in the reply.
            if writer.data_bytes(piece).await.is_err() {
                break;
            }
        }
    }
    let _ = writer.eof().await;
    std::future::pending().await
}

/// The number of a signal on Linux.
fn number_signal(signal: &Sig) -> i32 {
    match signal {
        Sig::HUP => 1,
        Sig::INT => 2,
        Sig::QUIT => 3,
        Sig::ILL => 4,
        Sig::ABRT => 6,
        Sig::FPE => 8,
        Sig::KILL => 9,
        Sig::USR1 => 10,
        Sig::SEGV => 11,
        Sig::PIPE => 13,
        Sig::ALRM => 14,
        Sig::TERM => 15,
        Sig::Custom(name) => match name
            .split('@')
            .next()
            .unwrap_or_default()
            .trim_start_matches("SIG")
        {
            "TRAP" => 5,
            "BUS" => 7,
            "USR2" => 12,
            "XCPU" => 24,
            "XFSZ" => 25,
            "SYS" => 31,
            _ => 0,
        },
    }
}
