//! The system's OpenSSH, for what this process does not cover: one master a host.

use std::borrow::Cow;
use std::cell::Cell;
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::pin::{Pin, pin};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use async_trait::async_trait;
use futures_util::future::{Either, select};
use openssh_mux_client::{Connection, Error, EstablishedSession, NonZeroByteVec, Session, SessionStatus};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixListener;
use tokio::net::unix::pipe::{Receiver, Sender, pipe};
use tokio::process::{Child, Command};
use tokio::sync::Notify;
use tokio::time::{Instant, timeout, timeout_at};

use super::client::describe_missing;
use super::configuration::Configuration;
use super::connection::Limits;
use super::failure::{Failure, Lost, while_busy};
use super::kept_shell::{self, Heard, KeptShells, Question};
use super::questions::{Dialogue, Questions, SOCKET_VARIABLE};
use super::reply::{LONGEST_DRAIN, Reply};
use super::text::{new_mark, write_guarded};
use crate::transport::capture::MarkedCapture;
use crate::transport::input::Pieces;

/// How long an answer of the master on this machine may take.
const MASTER_TIME: Duration = Duration::from_secs(2);
/// The host takes a moment to notice that a shell has ended.
const SESSION_RETRIES: u32 = 5;
const SESSION_PAUSE: Duration = Duration::from_millis(50);
/// The order of login methods where the configuration names none.
const METHODS: [&str; 3] = ["gssapi-with-mic", "hostbased", "publickey"];

/// Asked more gently, a master stays for as long as a command that was given up holds its channel.
const END_MASTER: &str =
    "for socket do ssh -F none -O exit -S \"$socket\" master & done >/dev/null 2>&1; wait";

/// The folder of the masters' sockets, which nobody else can look into.
pub(super) struct Sockets {
    pub folder: PathBuf,
    /// When its input closes, it ends the masters and then removes the folder. So it also does if this process is killed.
    janitor: Child,
}

impl Sockets {
    pub fn new() -> io::Result<Sockets> {
        // The path of a socket has 103 bytes at most, and `ssh` puts 17 behind it for a while.
        let parent = Some(std::env::temp_dir()).filter(|it| it.as_os_str().len() <= 60);
        let folder = tempfile::Builder::new()
            .prefix("quorate-")
            .permissions(PermissionsExt::from_mode(0o700))
            .tempdir_in(parent.unwrap_or("/tmp".into()))?;
        let script = format!("read -r _; folder=$1; set -- \"$1\"/*[0-9]; {END_MASTER}; rm -rf \"$folder\"");
        let mut janitor = Command::new("sh");
        janitor
            .args(["-c", &script, "sh"])
            .arg(folder.path())
            .process_group(0);
        let janitor = janitor
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()?;
        Ok(Sockets {
            folder: folder.keep(),
            janitor,
        })
    }

    /// Ends all masters. If that takes long, it goes on in the background.
    pub async fn close(mut self) {
        // This closes its input first.
        let _ = timeout(MASTER_TIME, self.janitor.wait()).await;
    }
}

/// A connection that a master of `ssh` keeps open.
pub(super) struct Master {
    socket: PathBuf,
    pub is_own: bool,
    forwards_agent: bool,
    pub shells: KeptShells,
}

impl Master {
    fn new(socket: PathBuf, configuration: &Configuration, is_own: bool) -> Master {
        Master {
            socket,
            is_own,
            shells: KeptShells::default(),
            // The value may also be the path of an agent.
            forwards_agent: configuration.value("forwardagent").is_some_and(|it| it != "no"),
        }
    }

    /// Uses a shared connection that the user has opened.
    pub async fn join(socket: PathBuf, configuration: &Configuration) -> Option<Master> {
        let master = Master::new(socket, configuration, false);
        master.connect().await.map(|_| master)
    }

    /// Starts a master of one's own. `words` name the host to `ssh`. `may_ask`: the operator may get a new question.
    pub async fn start(
        (words, configuration, limits): (&[String], &Configuration, Limits),
        socket: PathBuf,
        (questions, may_ask): (&Questions, bool),
    ) -> Result<Master, Failure> {
        let unreachable = |error: io::Error| Failure::Unreachable(describe_missing(&error));
        let (asking, log) = (socket.with_extension("ask"), socket.with_extension("log"));
        let listener = UnixListener::bind(&asking).map_err(unreachable)?;
        // Ctrl-C must not end a proxy in mid-step. Clients before 8.7 have no options for `-f` and `-N`.
        let mut ssh = Command::new("sh");
        ssh.args(["-c", "trap '' INT; exec ssh -f -N \"$@\"", "sh"]);
        for option in master_options(configuration, limits, &socket) {
            ssh.args(["-o", &option]);
        }
        if questions.is_attended() {
            ssh.env("SSH_ASKPASS", std::env::current_exe().map_err(unreachable)?);
            ssh.env("SSH_ASKPASS_REQUIRE", "force")
                .env(SOCKET_VARIABLE, &asking);
        } else {
            ssh.args(["-o", "BatchMode=yes"]);
            // Then `ssh` says which key it does not know.
            if configuration.value("stricthostkeychecking") == Some("ask") {
                ssh.args(["-o", "StrictHostKeyChecking=yes"]);
            }
        }
        ssh.args(words)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .kill_on_drop(true);
        let mut dialogue = questions.begin(may_ask);
        let attempt = async || {
            let began = Instant::now();
            let ended = log_in(&mut ssh, &log, &listener, &mut dialogue).await;
            if ended.map_err(unreachable)?.success() {
                return Ok(());
            }
            let said = std::fs::read_to_string(&log).unwrap_or_default();
            // While the operator types for a jump host, the time for the host behind it runs out.
            let is_late = std::mem::take(&mut dialogue.has_waited) && began.elapsed() >= limits.connect;
            if is_late || is_turned_away(&said) {
                return Err(Failure::Busy(describe_messages(&said)));
            }
            Err(Failure::Unreachable(describe_messages(&said)))
        };
        while_busy(limits.connect, attempt).await?;
        dialogue.settle();
        Ok(Master::new(socket, configuration, true))
    }

    /// Connects the terminal to a shell on the host.
    pub async fn attach_shell(&self) -> std::io::Result<()> {
        let mut ssh = Command::new("ssh");
        ssh.args(["-F", "none", "-t", "-o", "ProxyCommand=false", "-S"])
            .arg(&self.socket);
        ssh.arg("master").status().await.map(drop)
    }

    /// `None` if the master does not answer.
    async fn connect(&self) -> Option<Connection> {
        timeout(MASTER_TIME, Connection::connect(&self.socket))
            .await
            .ok()?
            .ok()
    }

    /// Ends the master with all that still goes over it, unless it is the user's.
    pub async fn close(&self) {
        if self.is_own {
            let mut ending = Command::new("sh");
            ending
                .args(["-c", END_MASTER, "sh"])
                .arg(&self.socket)
                .kill_on_drop(true);
            let _ = timeout(MASTER_TIME, ending.status()).await;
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
        mut reply: Reply,
        input: Option<Pieces>,
        limit: Duration,
    ) -> Result<Reply, Lost> {
        let deadline = Instant::now() + limit;
        let end = new_mark();
        let (session, mut stdin, [output, errors]) =
            self.start_program(&write_guarded(sent, &end), deadline).await?;
        reply.output.expect_end(&end);
        let progress = Progress::default();
        let feeding = async {
            if let Some(mut input) = input {
                while let Some(piece) = input.next().await {
                    // A command that reads nothing is no fault.
                    if stdin.write_all(&piece).await.is_err() {
                        break;
                    }
                }
            }
            drop(stdin);
            std::future::pending::<()>().await;
        };
        let silence = reply.longest_silence();
        let reading = async {
            futures_util::join!(
                read_all(output, &mut reply.output, &progress),
                read_all(errors, &mut reply.errors, &progress)
            );
        };
        // The master drops what it has not yet handed over as soon as somebody has asked it for the
        // status: so the streams come first.
        let ended = timeout_at(deadline, async {
            let (reading, feeding) = (pin!(reading), pin!(feeding));
            let reading = pin!(progress.read(reading, silence));
            let is_complete = match select(reading, feeding).await {
                Either::Left((is_complete, _)) => is_complete,
                Either::Right(((), _)) => false,
            };
            (is_complete, session.wait().await.ok())
        });
        let ended = ended.await;
        reply.output.finish();
        let ended = ended.map(|(is_complete, ended)| {
            reply.is_complete = is_complete;
            ended
        });
        let Some(SessionStatus::Exited {
            exit_value: Some(status),
        }) = ended.map_err(|_| Lost::Late)?
        else {
            return Err(Lost::Unknown(
                "the connection ended before the command's exit status arrived".to_owned(),
            ));
        };
        reply.status = Some(i32::try_from(status).unwrap_or(255));
        Ok(reply)
    }

    /// Asks in a shell that stays; `None` if the question needs a channel.
    pub async fn ask(&self, question: &Question<'_>, reply: Reply) -> Option<Result<Reply, Lost>> {
        let open = async |sent: &str| {
            let deadline = Instant::now() + question.limit;
            let (session, input, [output, errors]) = self.start_program(sent, deadline).await?;
            let session: Box<dyn kept_shell::Session> = Box::new(ShellPipes {
                session: Some(session),
                input: Some(input),
                output: Some(output),
                errors: Some(errors),
            });
            Ok(session)
        };
        match self.shells.ask(question, reply, question.limit, open).await {
            // The master itself finds out whether its connection is dead, and then exits.
            Some(Err(Lost::Stale(_))) if self.connect().await.is_some() => Some(Err(Lost::Late)),
            other => other,
        }
    }

    /// Starts a command. If the host allows few sessions (`MaxSessions`), the shells make room for it.
    async fn start_program(
        &self,
        command: &str,
        deadline: Instant,
    ) -> Result<(EstablishedSession, Sender, [Receiver; 2]), Lost> {
        let mut retries = 0;
        loop {
            let Some(master) = self.connect().await else {
                return Err(Lost::Stale("the `ssh` master process has exited".to_owned()));
            };
            let opened = timeout_at(deadline, self.open_session(master, command.to_owned())).await;
            let opened = opened.map_err(|_| Lost::Late)?;
            if !matches!(opened, Err(Lost::NotRun(_))) {
                return opened;
            }
            if self.shells.give_up().await {
                retries = SESSION_RETRIES;
            } else if retries == 0 {
                return opened;
            }
            retries -= 1;
            tokio::time::sleep(SESSION_PAUSE).await;
        }
    }

    /// Starts a command, and returns the pipes to its input, its output and its errors.
    async fn open_session(
        &self,
        master: Connection,
        command: String,
    ) -> Result<(EstablishedSession, Sender, [Receiver; 2]), Lost> {
        let Some(command) = NonZeroByteVec::new(command.into_bytes()) else {
            return Err(Lost::NotRun("the command contains a NUL byte".to_owned()));
        };
        let pipes = || {
            let ((stdin, first), (second, output), (third, errors)) = (pipe()?, pipe()?, pipe()?);
            let ends = [
                first.into_blocking_fd()?,
                second.into_blocking_fd()?,
                third.into_blocking_fd()?,
            ];
            io::Result::Ok((stdin, [output, errors], ends))
        };
        let (stdin, streams, ends) = pipes().map_err(|error| Lost::NotRun(error.to_string()))?;
        let session = Session::builder()
            .cmd(Cow::Owned(command))
            .agent(self.forwards_agent)
            .build();
        match master
            .open_new_session(&session, &ends.each_ref().map(AsRawFd::as_raw_fd))
            .await
        {
            Ok(session) => Ok((session, stdin, streams)),
            // The master says no before it sends anything.
            Err(refusal @ (Error::RequestFailure(_) | Error::PermissionDenied(_))) => Err(Lost::NotRun(
                format!("the host refused to open a session: {refusal}"),
            )),
            Err(error) => Err(Lost::Unknown(error.to_string())),
        }
    }
}

/// The pipes of a shell that stays. One that has ended is `None`.
struct ShellPipes {
    session: Option<EstablishedSession>,
    input: Option<Sender>,
    output: Option<Receiver>,
    errors: Option<Receiver>,
}

#[async_trait(?Send)]
impl kept_shell::Session for ShellPipes {
    async fn write(&mut self, text: String) {
        if let Some(input) = &mut self.input {
            let _ = input.write_all(text.as_bytes()).await;
        }
    }

    async fn listen(&mut self) -> Heard {
        while self.output.is_some() || self.errors.is_some() {
            let output = pin!(read_some(&mut self.output));
            let errors = pin!(read_some(&mut self.errors));
            match select(output, errors).await {
                Either::Left((Some(bytes), _)) => return Heard::Output(bytes),
                Either::Right((Some(bytes), _)) => return Heard::Errors(bytes),
                _ => {}
            }
        }
        let Some(session) = self.session.take() else {
            return Heard::End(None);
        };
        match session.wait().await {
            Ok(SessionStatus::Exited {
                exit_value: Some(status),
            }) => Heard::End(i32::try_from(status).ok()),
            _ => Heard::End(None),
        }
    }

    /// The protocol of a master has no signals.
    async fn kill(&mut self) {}

    async fn end_input(&mut self) {
        self.input = None;
    }
}

/// `None` once, when the pipe ends. After that it never returns.
async fn read_some(pipe: &mut Option<Receiver>) -> Option<Vec<u8>> {
    let Some(open) = pipe else {
        return std::future::pending().await;
    };
    let mut bytes = Vec::with_capacity(1 << 14);
    if let Ok(1..) = open.read_buf(&mut bytes).await {
        return Some(bytes);
    }
    *pipe = None;
    None
}

fn master_options(configuration: &Configuration, limits: Limits, socket: &Path) -> Vec<String> {
    // A run logs in again after each change, and nobody can type a password each time.
    let mut methods = configuration.list("preferredauthentications");
    methods.retain(|it| METHODS.contains(it));
    if methods.is_empty() {
        methods.extend(METHODS);
    }
    vec![
        format!("ControlPath={}", socket.display()),
        // Otherwise `ssh` discards the messages of a proxy.
        "ControlPersist=no".to_owned(),
        "ControlMaster=yes".to_owned(),
        format!("PreferredAuthentications={}", methods.join(",")),
        format!("ConnectTimeout={}", limits.connect.as_secs().max(1)),
        format!("ServerAliveInterval={}", limits.alive_interval.as_secs().max(1)),
        format!("ServerAliveCountMax={}", limits.alive_count),
        // A port that is taken must not cost the host.
        "ClearAllForwardings=yes".to_owned(),
        "RequestTTY=no".to_owned(),
        // Newer clients name a connection that was closed before its greeting only at this level.
        "LogLevel=VERBOSE".to_owned(),
    ]
}

/// Runs `ssh` until it has logged in and gone into the background, or has given up. It keeps the time limits itself.
async fn log_in(
    ssh: &mut Command,
    log: &Path,
    listener: &UnixListener,
    dialogue: &mut Dialogue<'_>,
) -> io::Result<ExitStatus> {
    let mut child = ssh.stderr(std::fs::File::create(log)?).spawn()?;
    loop {
        let asked = match select(pin!(child.wait()), pin!(listener.accept())).await {
            Either::Left((ended, _)) => return ended,
            Either::Right((asked, _)) => asked?.0,
        };
        // `ssh` may have given up meanwhile.
        let _ = dialogue.serve(asked).await;
    }
}

/// Whether `ssh` has reported nothing but a connection that was closed before the server's greeting. The words are those
/// of `kex.c` and `packet.c` in OpenSSH; a jump host's client writes to the same log.
fn is_turned_away(said: &str) -> bool {
    let is_before_greeting = |line: &str| line.contains("_exchange_identification: ");
    let is_closed = |line: &str| {
        ["Connection closed by ", "Connection reset by "]
            .iter()
            .any(|it| line.starts_with(it))
    };
    said.lines().any(is_before_greeting) && said.lines().all(|it| is_before_greeting(it) || is_closed(it))
}

/// How far the streams of a command have come.
#[derive(Default)]
struct Progress {
    seen: Cell<u64>,
    has_ended: Cell<bool>,
    /// Told when the command has ended.
    end: Notify,
}

impl Progress {
    /// Reads until both streams have ended, or the command has and they are silent: what it left
    /// running in the background is nobody's business. Whether they were read to their ends.
    async fn read(&self, mut reading: Pin<&mut impl Future<Output = ()>>, silence: Duration) -> bool {
        if let Either::Left(_) = select(reading.as_mut(), pin!(self.end.notified())).await {
            return true;
        }
        let last = Instant::now() + LONGEST_DRAIN;
        loop {
            let before = self.seen.get();
            if timeout(silence, reading.as_mut()).await.is_ok() {
                return true;
            }
            if self.seen.get() == before || Instant::now() >= last {
                return false;
            }
        }
    }
}

/// Reads a stream to its end.
async fn read_all(mut stream: Receiver, capture: &mut MarkedCapture, progress: &Progress) {
    let mut buffer = vec![0; 32 << 10];
    while let Ok(count @ 1..) = stream.read(&mut buffer).await {
        capture.push(&buffer[..count]);
        progress.seen.set(progress.seen.get() + count as u64);
        if capture.has_ended() && !progress.has_ended.replace(true) {
            progress.end.notify_one();
        }
    }
}

/// What `ssh` wrote before it gave up: its last lines say it.
fn describe_messages(said: &str) -> String {
    let lines: Vec<&str> = said
        .lines()
        .map(str::trim)
        .filter(|line| !line.is_empty())
        .collect();
    let shown = lines.len().saturating_sub(3);
    match lines[shown..].join("; ") {
        said if said.is_empty() => "`ssh` ended without a message".to_owned(),
        said => format!("`ssh` says: {said}"),
    }
}
