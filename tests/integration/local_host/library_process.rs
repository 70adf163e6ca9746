//! Checks and runs the rows of a table with the library, without a lock, a journal or notices.
//!
//! A runbook names files and programs relative to the working folder and `PATH`, which all threads of a process share. So each
//! host has one copy of this test program, which answers all its rows. Commands go through the transport of a real run.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Write};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::rc::Rc;
use std::sync::Arc;

use quorate::diagnostic::{Problems, Style};
use quorate::report::{Detail, LiveReport, ReportStyle, RunError};
use quorate::run::run_plan;
use quorate::transport::{Answers, Io, NoSecrets, SshOptions, SshTransport, SystemClock, Tee};
use quorate::value::Type;
use quorate::{InventoryChoice, Plan, Project, RunOptions};
use serde::{Deserialize, Serialize};

const IS_STARTED: &str = "QUORATE_ANSWERS_ROWS";

/// What to do with `it.runbook`.
#[derive(Serialize, Deserialize)]
pub enum Task {
    Check,
    CheckAsJson,
    /// With parameters as `NAME=VALUE`.
    Run(Vec<String>),
}

/// The exit code and the text.
type Reply = (u8, String);

pub struct LibraryProcess {
    child: Child,
    socket: BufReader<UnixStream>,
}

impl LibraryProcess {
    /// `prepare` sets its folder and environment.
    pub fn start(prepare: impl FnOnce(&mut Command)) -> LibraryProcess {
        let (ours, theirs) = UnixStream::pair().expect("there are sockets");
        let (_, module) = module_path!().split_once("::").expect("it is in a crate");
        // A build may have replaced the file of this program.
        let mut command = Command::new("/proc/self/exe");
        command
            .args(["--exact", &format!("{module}::answer_rows")])
            .args(["--ignored", "--nocapture"])
            .env(IS_STARTED, "yes")
            .stdin(OwnedFd::from(theirs))
            .stdout(Stdio::null());
        prepare(&mut command);
        LibraryProcess {
            child: command.spawn().expect("it starts"),
            socket: BufReader::new(ours),
        }
    }

    /// `None` if the row needs what only the program does.
    pub fn ask(&mut self, task: &Task) -> Option<Output> {
        send(self.socket.get_ref(), task);
        let mut line = String::new();
        self.socket.read_line(&mut line).expect("it is text");
        let reply: Option<Reply> = serde_json::from_str(&line).expect("the library does not panic");
        reply.map(|(code, text)| Output {
            status: ExitStatus::from_raw(i32::from(code) << 8),
            stdout: text.into_bytes(),
            stderr: Vec::new(),
        })
    }
}

impl Drop for LibraryProcess {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn send(mut socket: &UnixStream, message: &impl Serialize) {
    let line = serde_json::to_string(message).expect("it is plain data") + "\n";
    socket.write_all(line.as_bytes()).expect("the other end is open");
}

#[test]
#[ignore = "no test: `LibraryProcess` starts it"]
fn answer_rows() {
    if std::env::var_os(IS_STARTED).is_none() {
        return;
    }
    let input = io::stdin().as_fd().try_clone_to_owned();
    let socket = UnixStream::from(input.expect("it is open"));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.expect("there is a runtime");
    for line in BufReader::new(&socket).lines().map_while(Result::ok) {
        let task = serde_json::from_str(&line).expect("it is a task");
        send(&socket, &runtime.block_on(answer(task)));
    }
}

async fn answer(task: Task) -> Option<Reply> {
    let inventory = InventoryChoice::File("cluster.toml".into());
    let (project, problems) = Project::open(Path::new("it.runbook"), &inventory).ok()?;
    let code = if problems.has_errors() { 3 } else { 0 };
    match task {
        Task::Check => Some((code, project.render_plain(&problems))),
        Task::CheckAsJson => Some((code, project.render_json(&problems).to_string())),
        Task::Run(given) => prepare_and_run(project, &problems, &given).await,
    }
}

async fn prepare_and_run(mut project: Project, problems: &Problems, given: &[String]) -> Option<Reply> {
    let mut text = project.render_plain(problems);
    let Some(program) = project.program().filter(|_| !problems.has_errors()) else {
        return Some((3, text));
    };
    // A process remembers each secret that it has masked, which would change later rows.
    if program.parameters.iter().any(|it| it.kind == Type::Secret) {
        return None;
    }
    let given = read_plain_values(given)?;
    let problems = project.check_given(&given);
    text += &project.render_plain(&problems);
    if problems.has_errors() || project.program().is_none() {
        return Some((3, text));
    }
    let plan = project.plan(&given).ok()?;
    if plan.secrets().next().is_some() {
        return None;
    }
    let (code, report) = run(&project, &plan).await;
    Some((code, text + &report))
}

/// `None` if one is in a file, or given twice.
fn read_plain_values(given: &[String]) -> Option<BTreeMap<String, String>> {
    let pairs = given.iter().filter_map(|it| it.split_once('='));
    let plain = pairs.filter(|(_, value)| !value.starts_with('@'));
    let values = BTreeMap::from_iter(plain.map(|(name, value)| (name.to_owned(), value.to_owned())));
    (values.len() == given.len()).then_some(values)
}

async fn run(project: &Project, plan: &Plan) -> Reply {
    let options = SshOptions {
        settings: plan.inventory.ssh.clone(),
        secrets: Rc::new(NoSecrets),
        tell: Box::new(|_| ()),
        tee: Arc::new(Tee::new(None, None, plan.secrets())),
    };
    let io = Io {
        transport: &SshTransport::new(plan.inventory.clone(), options),
        clock: &SystemClock::new(),
        person: &Answers::default(),
    };
    let style = ReportStyle {
        coloured: false,
        detail: Detail::Usual,
        with_differences: false,
        is_framed: true,
    };
    let mut printed = Vec::new();
    let mut report = LiveReport::new(&mut printed, project.sources(), style, None).at_run();
    let ending = run_plan(plan, io, &RunOptions::default(), &mut report).await;
    drop(report);
    let mut text = String::from_utf8_lossy(&printed).into_owned();
    if let Some(failure) = &ending.failure {
        text += &project.render_finding(RunError::from(failure), Style::Plain);
    }
    (ending.exit_code, text)
}
