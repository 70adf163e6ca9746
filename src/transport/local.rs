use std::cell::RefCell;
use std::collections::HashMap;
use std::io::{self, PipeReader, PipeWriter, Read};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::ExitStatus;
use std::rc::Rc;
use std::sync::mpsc::{Receiver, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use async_trait::async_trait;
use duct::{Expression, Handle, cmd};
use nix::sys::signal::{Signal, killpg};
use nix::unistd::{Pid, User, geteuid, gethostname};
use tokio::sync::OnceCell;

use super::capture::{Capture, LEFT_OPEN};
use super::daemon::{is_relayed, relay_output};
use super::input::{Input, Pieces};
use super::output::OutputFile;
use super::tee::TeedStream;
use super::{Outcome, Purpose, Request, Tee, Transport, TransportError};
use crate::inventory::NodeName;
use crate::messages;
use crate::value::{CommandLine, as_root_anywhere, write_duration};

/// How long to wait for the rest of the output once the command has ended: what it left
/// running in the background may hold the stream open for ever.
const DRAIN_TIME: Duration = Duration::from_millis(500);

/// Carries commands out on this machine, each in a process group of its own.
pub struct LocalTransport {
    names: Vec<String>,
    is_root: bool,
    tee: Arc<Tee>,
    /// What is being asked of this machine itself.
    asked: RefCell<HashMap<CommandLine, Asked>>,
}

/// The answer to a probe, once it has come, for all who ask at the same time.
type Asked = Rc<OnceCell<Result<Outcome, TransportError>>>;

/// Who runs this program, and where: `root@admin1 (sudo by ann)`.
pub fn name_user() -> String {
    let id = geteuid();
    let known = User::from_uid(id).ok().flatten();
    let user = known.map_or_else(|| id.to_string(), |user| user.name);
    let machine = name_machine();
    match std::env::var("SUDO_USER") {
        Ok(person) if !person.is_empty() && person != user => format!("{user}@{machine} (sudo by {person})"),
        _ => format!("{user}@{machine}"),
    }
}

fn name_machine() -> String {
    gethostname().map_or_else(|_| String::new(), |name| name.to_string_lossy().into_owned())
}

/// The output of a command that prints a secret.
///
/// It keeps the terminal, because a password manager may ask for its passphrase. The error does not quote the
/// command, which may contain a token.
pub(super) fn read_from_command(command: &str) -> Result<String, String> {
    let output = duct::cmd!("sh", "-c", command).stdout_capture().unchecked().run();
    let output = output.map_err(|error| error.to_string())?;
    match output.status.success() {
        true => String::from_utf8(output.stdout).map_err(|_| "it is not UTF-8".to_owned()),
        false => Err(format!("its command failed ({})", output.status)),
    }
}

impl LocalTransport {
    /// Learns this machine's name and who the user is; output goes through `tee`.
    pub fn new(tee: Arc<Tee>) -> Self {
        let full = name_machine();
        let short = full.split('.').next().unwrap_or("").to_owned();
        let mut names = vec!["localhost".to_owned(), full, short];
        names.retain(|name| !name.is_empty());
        LocalTransport {
            names,
            is_root: geteuid().is_root(),
            tee,
            asked: RefCell::default(),
        }
    }

    /// Whether a node is this machine, by its name.
    pub fn is_here(&self, node: &NodeName) -> bool {
        self.names.iter().any(|name| name == node.as_str())
    }

    fn text_of(&self, request: &Request) -> String {
        let command = request.command.as_str();
        let relayed = is_relayed(request).then(|| relay_output(command));
        let text = relayed.as_deref().unwrap_or(command);
        if request.as_root && !self.is_root {
            return as_root_anywhere(text);
        }
        text.to_owned()
    }

    /// Carries a command out on this machine, whatever its node is called.
    ///
    /// # Errors
    ///
    /// As [`Transport::carry_out`].
    pub(super) async fn carry_out_here(&self, request: &Request) -> Result<Outcome, TransportError> {
        let text = self.text_of(request);
        let input = request.input.as_ref().map(Input::open).transpose();
        let not_started = |why| TransportError::Unreachable {
            node: "this machine".to_owned(),
            why,
        };
        let input = input.map_err(not_started)?;
        let limit = request.limit;
        let group = Arc::new(Group::default());
        let guard = GroupGuard(Arc::clone(&group));
        let stream = || Capture::new(TeedStream::new(&self.tee, request.node.as_ref()));
        let mut streams = [stream(), stream()];
        if let Some(path) = &request.output_file {
            let file = OutputFile::create(path).map_err(not_started)?;
            streams[0].write_into(file);
        }
        let run = move || run_text(&text, input, streams, limit, &group);
        let mut ended = tokio::task::spawn_blocking(run).await;
        if let (Ok(Ok((outcome, true))), false) = (&mut ended, is_relayed(request)) {
            outcome.errors.push_str(LEFT_OPEN);
        }
        drop(guard);
        let here = || "this machine".to_owned();
        match ended {
            Ok(Ok((outcome, _))) => Ok(outcome),
            Ok(Err(Ending::NotStarted(why))) => Err(TransportError::Unreachable {
                node: here(),
                why: why.to_string(),
            }),
            Ok(Err(Ending::TookTooLong)) => {
                let why = messages::took_longer(&write_duration(limit));
                Err(TransportError::Unknown {
                    node: here(),
                    why,
                    is_late: true,
                })
            }
            Ok(Err(Ending::Lost(why))) => Err(TransportError::Unknown {
                node: here(),
                why: why.to_string(),
                is_late: false,
            }),
            Err(why) => Err(TransportError::Unknown {
                node: here(),
                why: why.to_string(),
                is_late: false,
            }),
        }
    }
}

#[async_trait(?Send)]
impl Transport for LocalTransport {
    async fn carry_out(&self, request: &Request) -> Result<Outcome, TransportError> {
        if let Some(node) = &request.node
            && !self.is_here(node)
        {
            let why = "it is another machine".to_owned();
            return Err(TransportError::Unreachable {
                node: node.to_string(),
                why,
            });
        }
        let is_shared = request.node.is_none() && request.purpose == Purpose::Probe;
        if !is_shared || request.input.is_some() || request.output_file.is_some() {
            return self.carry_out_here(request).await;
        }
        // Many nodes may want the hash of one large file.
        let asked = Rc::clone(
            self.asked
                .borrow_mut()
                .entry(request.command.clone())
                .or_default(),
        );
        let answer = asked.get_or_init(|| self.carry_out_here(request)).await.clone();
        self.asked.borrow_mut().remove(&request.command);
        answer
    }
}

/// Why a command has no outcome.
enum Ending {
    NotStarted(io::Error),
    TookTooLong,
    Lost(io::Error),
}

/// The process group of a running command; none before it started and after it ended.
#[derive(Default)]
struct Group(Mutex<Option<Pid>>);

impl Group {
    fn set(&self, leader: Option<Pid>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = leader;
    }

    fn kill(&self) {
        let leader = self.0.lock().unwrap_or_else(PoisonError::into_inner).take();
        if let Some(leader) = leader {
            // The group may be gone already, which is what is wanted.
            let _ = killpg(leader, Signal::SIGKILL);
        }
    }
}

/// Kills the group when the one who waits for it gives up.
struct GroupGuard(Arc<Group>);

impl Drop for GroupGuard {
    fn drop(&mut self) {
        self.0.kill();
    }
}

/// Carries a text out; its outcome, and whether something still holds its output.
fn run_text(
    text: &str,
    input: Option<Pieces>,
    [output_kept, errors_kept]: [Capture; 2],
    limit: Duration,
    group: &Group,
) -> Result<(Outcome, bool), Ending> {
    let deadline = Instant::now() + limit;
    let (output, output_end) = io::pipe().map_err(Ending::NotStarted)?;
    let (errors, errors_end) = io::pipe().map_err(Ending::NotStarted)?;
    let input = input.map(pass_in).transpose().map_err(Ending::NotStarted)?;
    let command = build_command(text, input, output_end, errors_end);
    let handle = command.start().map_err(Ending::NotStarted)?;
    // The expression holds the writing ends of the pipes, which would never close.
    drop(command);
    let leader = handle.pids().first().and_then(|id| i32::try_from(*id).ok());
    group.set(leader.map(Pid::from_raw));
    let (output, errors) = (
        Stream::read(output, output_kept),
        Stream::read(errors, errors_kept),
    );
    let status = wait_until(&handle, deadline);
    if matches!(status, Ok(None)) {
        group.kill();
        // It was killed, so that it is reaped at once.
        let _ = handle.wait();
        return Err(Ending::TookTooLong);
    }
    group.set(None);
    drop(handle);
    let status = status.map_err(Ending::Lost)?.unwrap_or_default();
    let kept = Arc::clone(&output.kept);
    let (output, errors) = (output.finish(), errors.finish());
    let mut outcome = Outcome::of(number_status(status), output.text, errors.text);
    if outcome.status == 0 {
        outcome.keep_file(kept.lock().unwrap_or_else(PoisonError::into_inner).keep_file());
    }
    outcome.is_cut = output.is_cut;
    Ok((outcome, output.is_open || errors.is_open))
}

/// Puts the command together; each intermediate expression holds the pipes and must not outlive this.
fn build_command(
    text: &str,
    input: Option<PipeReader>,
    output: PipeWriter,
    errors: PipeWriter,
) -> Expression {
    let command = cmd!("sh", "-c", text)
        .stdout_file(output)
        .stderr_file(errors)
        .unchecked();
    let command = match input {
        Some(reader) => command.stdin_file(reader),
        None => command.stdin_null(),
    };
    command.before_spawn(|command| {
        command.process_group(0);
        Ok(())
    })
}

/// A pipe that gives bytes to whoever reads it, written by a thread that nobody waits for: a
/// process that a command left running may never read them.
fn pass_in(input: Pieces) -> io::Result<PipeReader> {
    let (reader, mut writer) = io::pipe()?;
    std::thread::spawn(move || {
        // A command that does not read all of it has closed the pipe.
        let _ = input.write_to(&mut writer);
    });
    Ok(reader)
}

fn wait_until(handle: &Handle, deadline: Instant) -> io::Result<Option<ExitStatus>> {
    Ok(handle.wait_deadline(deadline)?.map(|output| output.status))
}

/// The status as a shell tells it: 128 and the signal for a command that a signal ended.
fn number_status(status: ExitStatus) -> i32 {
    status
        .code()
        .unwrap_or_else(|| 128 + status.signal().unwrap_or(0))
}

/// A stream that is read to its end in a thread of its own, and kept up to a limit.
struct Stream {
    kept: Arc<Mutex<Capture>>,
    is_done: Receiver<()>,
}

impl Stream {
    fn read(mut pipe: PipeReader, kept: Capture) -> Stream {
        let kept = Arc::new(Mutex::new(kept));
        let (done, is_done) = channel();
        let shared = Arc::clone(&kept);
        std::thread::spawn(move || {
            let mut buffer = [0; 8192];
            while let Ok(count @ 1..) = pipe.read(&mut buffer) {
                let mut kept = shared.lock().unwrap_or_else(PoisonError::into_inner);
                kept.push(&buffer[..count]);
            }
            // Nobody listens any more when the command took too long.
            let _ = done.send(());
        });
        Stream { kept, is_done }
    }

    /// What was read, with a note when it was more than is kept.
    fn finish(self) -> ReadStream {
        // A time-out here is a background process that holds the stream open.
        let is_open = self.is_done.recv_timeout(DRAIN_TIME).is_err();
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        ReadStream {
            is_cut: kept.is_cut(),
            text: kept.text(),
            is_open,
        }
    }
}

/// What a stream held when its command had ended.
struct ReadStream {
    text: String,
    /// Whether `text` is only its beginning.
    is_cut: bool,
    /// Whether a process can still write to it.
    is_open: bool,
}

#[cfg(test)]
mod tests {
    use super::LocalTransport;
    use crate::inventory::NodeName;
    use crate::transport::{Outcome, Purpose, Request, Transport, TransportError};
    use crate::value::{CommandLine, Secret};
    use std::sync::Arc;
    use std::time::Duration;

    fn carry_out(text: &str, change: impl FnOnce(&mut Request)) -> Result<Outcome, TransportError> {
        let (command, limit) = (CommandLine::from_quoted(text), Duration::from_secs(20));
        let mut request = Request::plain(None, command, limit, Purpose::Act);
        change(&mut request);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime
            .expect("a runtime can be built")
            .block_on(LocalTransport::new(Arc::default()).carry_out(&request))
    }

    #[test]
    fn commands_run_to_their_end() {
        let cases = [
            ("echo out; echo err >&2; exit 3", 3, "out\n", "err\n"),
            ("cat", 0, "", ""),
            ("kill -TERM $$", 143, "", ""),
        ];
        for (text, status, output, errors) in cases {
            let outcome = carry_out(text, |_| ()).expect("it runs");
            let expected = Outcome::of(status, output.to_owned(), errors.to_owned());
            assert_eq!(outcome, expected, "{text}");
        }
    }

    #[test]
    fn input_arrives() {
        let outcome = carry_out("cat", |it| it.input = Some(Secret::new("word").into())).expect("it runs");
        assert_eq!(outcome.output, "word");
    }

    #[test]
    fn a_long_output_is_cut_and_says_so() {
        let outcome = carry_out("head -c 2000000 /dev/zero | tr '\\0' x", |_| ()).expect("it runs");
        assert!(
            outcome
                .output
                .ends_with("more bytes are left out: only the first megabyte is kept]\n")
        );
        assert!(outcome.output.len() < 1_100_000);
    }

    #[test]
    fn what_takes_too_long_is_unknown() {
        let ended = carry_out("sleep 600 & wait", |it| it.limit = Duration::from_millis(50));
        let Err(TransportError::Unknown { why, .. }) = ended else {
            panic!("{ended:?}")
        };
        assert!(why.starts_with("it took longer than"), "{why}");
    }

    #[test]
    fn other_machines_are_not_reached() {
        let ended = carry_out("true", |it| it.node = Some(NodeName::from("no-such-host")));
        let Err(TransportError::Unreachable { why, .. }) = ended else {
            panic!("{ended:?}")
        };
        assert_eq!(why, "it is another machine");
    }
}
