use std::cell::RefCell;
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use nix::unistd::{User, geteuid, gethostname};
use tokio::sync::OnceCell;

use super::capture::Capture;
use super::daemon::{is_relayed, relay_output, remark_on_open_output};
use super::input::Pieces;
use super::output::OutputFile;
use super::passthrough::Ends;
use super::process::{Failure, Group, GroupGuard, Limit, run_process};
use super::tee::TeedStream;
use super::{Outcome, Purpose, Request, Tee, Transport, TransportError};
use crate::inventory::NodeName;
use crate::messages;
use crate::shell::text_for_shell;
use crate::threads::lock;
use crate::value::{CommandLine, as_root_anywhere, write_duration};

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
        let command = &text_for_shell(&request.command);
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
    pub(super) async fn carry_out_here(
        &self,
        request: &Request,
        ends: Ends,
    ) -> Result<Outcome, TransportError> {
        let text = self.text_of(request);
        let input = ends.input(request.input.as_ref(), &request.command);
        let not_started = |why| TransportError::Unreachable {
            node: "this machine".to_owned(),
            why,
        };
        let input = input.map_err(not_started)?;
        let limit = Limit {
            kills: request.purpose != Purpose::Act,
            ..request.limit.into()
        };
        let group = Arc::new(Group::default());
        let guard = GroupGuard(Arc::clone(&group));
        let stream = || Capture::new(TeedStream::of(&self.tee, request));
        let mut streams = [stream(), stream()];
        streams[0].copy_to(ends.output());
        if let Some(path) = &request.output_file {
            let file = OutputFile::create(path, &request.command).map_err(not_started)?;
            streams[0].write_into(file);
        }
        let run = move || run_text(&text, input, streams, limit, &group);
        let mut ended = tokio::task::spawn_blocking(run).await;
        if let Ok(Ok((outcome, is_open))) = &mut ended
            && is_open.contains(&true)
        {
            outcome
                .errors
                .push_str(&remark_on_open_output(request, is_open[0]));
        }
        drop(guard);
        let here = || "this machine".to_owned();
        match ended {
            Ok(Ok((outcome, _))) => Ok(outcome),
            Ok(Err(Failure::NotStarted(why))) => Err(TransportError::Unreachable {
                node: here(),
                why: why.to_string(),
            }),
            Ok(Err(Failure::TookTooLong)) => {
                let why = messages::took_longer(&write_duration(request.limit));
                Err(TransportError::Unknown {
                    node: here(),
                    why,
                    is_late: true,
                })
            }
            Ok(Err(Failure::Lost(why))) => Err(TransportError::Unknown {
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
        // A runbook's own probes may be meant to differ, like those that make a password.
        let is_shared =
            request.node.is_none() && request.purpose == Purpose::Probe && !request.command.is_own;
        if !is_shared || request.input.is_some() || request.output_file.is_some() {
            return self.carry_out_here(request, Ends::default()).await;
        }
        // Many nodes may want the hash of one large file.
        let asked = Rc::clone(
            self.asked
                .borrow_mut()
                .entry(request.command.clone())
                .or_default(),
        );
        let answer = asked
            .get_or_init(|| self.carry_out_here(request, Ends::default()))
            .await
            .clone();
        self.asked.borrow_mut().remove(&request.command);
        answer
    }
}

/// Runs a text in `sh`: its outcome, and whether something still holds its output and its errors.
fn run_text(
    text: &str,
    input: Option<Pieces>,
    streams: [Capture; 2],
    limit: Limit,
    group: &Group,
) -> Result<(Outcome, [bool; 2]), Failure> {
    let limit = Limit {
        is_patient: streams[0].is_exact(),
        ..limit
    };
    let streams = streams.map(|it| Arc::new(Mutex::new(it)));
    let sinks = streams
        .clone()
        .map(|it| move |bytes: &[u8]| lock(&it).push(bytes));
    let ended = run_process(&["sh", "-c", text], input, sinks, limit, group)?;
    let [mut output, mut errors] = streams.each_ref().map(|it| lock(it));
    let mut outcome = Outcome::of(ended.status, output.text(), errors.text());
    outcome.keep_file(output.keep_file(ended.status));
    outcome.is_cut = output.is_cut();
    Ok((outcome, ended.is_open))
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
