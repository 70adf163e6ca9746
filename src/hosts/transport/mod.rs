//! Input and output: commands on hosts, the clock, and questions to the operator.
//!
//! Nothing else in quorate waits, asks or acts. The simulated cluster has the same three
//! interfaces, so a run cannot tell it from a real one.

mod archive;
mod backlog;
mod capture;
mod clock;
mod daemon;
mod dry;
mod input;
mod io;
mod local;
mod local_files;
mod long_output;
mod operator;
mod output;
mod passthrough;
mod path;
pub mod process;
mod redactor;
mod secret_settings;
mod simulation;
mod source;
mod ssh;
mod standard_input;
mod stop;
mod tee;

use std::borrow::Cow;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

pub use archive::read_names;
pub use backlog::Backlog;
pub use clock::SteadyClock;
pub use clock::SystemClock;
pub use dry::DryTransport;
pub use input::Input;
pub use input::{PIPED_INPUT, in_home};
pub use io::Io;
pub(crate) use local::LocalTransport;
pub use local::name_user;
pub use local_files::{ReadOnce, stamp_of};
pub use long_output::LongOutput;
pub use operator::decision::{
    CHOICES_EXPLAINED, FailureDialog, Reaction, describe_failed_step, open_shell, shell_command,
};
pub use operator::notify::Notifier;
pub use operator::person::{Answers, InTurn, TerminalPerson};
pub use operator::person::{QuestionListener, read_answer, write_question};
pub use operator::resume_names;
pub use operator::secrets::NoSecrets;
pub use operator::secrets::RememberedSecrets;
pub use operator::terminal::Screen;
pub use operator::terminal::Terminal;
pub use passthrough::{Destination, Passthrough};
pub use path::StepPath;
pub use secret_settings::read_secret;
pub use simulation::Simulation;
pub use source::hash_bytes;
pub use ssh::relay_question;
pub(crate) use ssh::ssh_words;
pub use ssh::{SshOptions, SshTransport};
pub use standard_input::StandardInput;
pub use stop::StopRequest;
pub use tee::{Listener, Tee};

use async_trait::async_trait;
use thiserror::Error;

use crate::inventory::MASK;
use crate::inventory::NodeName;
use crate::library::PathRequest;
use crate::value::{CommandLine, Secret, note_masked_output};

/// What a command is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// It promises to change nothing.
    Probe,
    /// It changes something.
    Act,
}

/// A command to be carried out.
#[derive(Debug, Clone)]
pub struct Request {
    /// Where; `None` is the machine that runs the script.
    pub node: Option<NodeName>,
    /// What.
    pub command: CommandLine,
    /// What the command asks, if it is one of those that change paths.
    pub path_request: Option<Arc<PathRequest>>,
    /// What it reads from its standard input.
    pub input: Option<Input>,
    /// The file of this machine that takes its output, once it has ended well.
    pub output_file: Option<Arc<Path>>,
    /// How long it may take.
    pub limit: Duration,
    /// Whether it may change something.
    pub purpose: Purpose,
    /// Whether it is carried out as root although the login is another.
    pub as_root: bool,
    /// Whether it may cut its own connection, which then counts as done.
    pub may_disconnect: bool,
    /// The statement that it belongs to.
    pub path: StepPath,
    /// Whether its reply is a value that the script names, a list that it goes through or an order
    /// of nodes: what is measured once and for all.
    pub is_kept: bool,
    /// What is blotted out of what it prints.
    pub secrets: Rc<[Secret]>,
}

impl Request {
    /// A command on a node that belongs to no statement.
    pub fn plain(node: Option<NodeName>, command: CommandLine, limit: Duration, purpose: Purpose) -> Request {
        Request {
            node,
            command,
            path_request: None,
            input: None,
            output_file: None,
            limit,
            purpose,
            as_root: false,
            may_disconnect: false,
            path: StepPath::default(),
            is_kept: false,
            secrets: Rc::from([]),
        }
    }

    /// What a journal knows the command by.
    pub fn identity(&self) -> Cow<'_, str> {
        identify_command(&self.command, self.path_request.as_deref())
    }
}

/// The same before there is a request.
pub fn identify_command<'c>(command: &'c CommandLine, path_request: Option<&PathRequest>) -> Cow<'c, str> {
    match path_request {
        Some(request) => Cow::Owned(request.identity()),
        None => Cow::Borrowed(command.as_str()),
    }
}

/// A command that ran to its end, well or badly.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outcome {
    /// Its exit status.
    pub status: i32,
    /// What it wrote to standard output.
    pub output: String,
    /// What it wrote to standard error.
    pub errors: String,
    /// Whether it printed more than is kept, so that `output` is not all of it.
    pub is_cut: bool,
}

impl Outcome {
    /// That of a command whose output was kept whole.
    pub fn of(status: i32, output: String, errors: String) -> Outcome {
        Outcome {
            status,
            output,
            errors,
            is_cut: false,
        }
    }

    /// That of a command that went well and said nothing.
    pub fn nothing() -> Outcome {
        Outcome::of(0, String::new(), String::new())
    }

    /// Fails where its output could not be written to a file.
    fn keep_file(&mut self, kept: Result<(), String>) {
        if let Err(why) = kept {
            (self.status, self.errors) = (1, format!("{}{why}\n", self.errors));
        }
    }

    /// The same, secrets blotted out: a command may echo its input.
    pub fn without(mut self, secrets: &[Secret]) -> Outcome {
        // The longest first: another one may be its beginning.
        let mut secrets: Vec<&Secret> = secrets.iter().collect();
        secrets.sort_by_key(|secret| std::cmp::Reverse(secret.reveal().len()));
        for secret in secrets {
            for text in [&mut self.output, &mut self.errors] {
                if text.contains(secret.reveal()) {
                    *text = text.replace(secret.reveal(), MASK);
                    note_masked_output(secret);
                }
            }
        }
        self
    }
}

/// A command of which no outcome is known.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum TransportError {
    /// It surely did not run.
    #[error("{node} could not be reached: {why}")]
    Unreachable {
        /// The node.
        node: String,
        /// What the transport says of it.
        why: String,
    },
    /// It may or may not have run, or be running still.
    #[error("it is unknown whether the command ran on {node}: {why}")]
    Unknown {
        /// The node.
        node: String,
        /// What the transport says of it.
        why: String,
        /// Whether it took longer than it may, rather than that the connection went.
        is_late: bool,
    },
    /// It was begun by a run that was broken off, and nobody has looked yet whether it was done.
    #[error("the run was interrupted before the outcome on {node} was known")]
    Unsettled {
        /// The node.
        node: String,
        /// How long it may still be running.
        may_run: Duration,
    },
    /// It was done, as its own probe or a person says; what it printed is not known.
    #[error("the step completed, but its output was not recorded")]
    Settled,
    /// It surely did not run: it could not be written down before.
    #[error("it cannot be recorded: {why}")]
    NotWritten {
        /// What the system says.
        why: String,
    },
    /// It surely did not run: the maintenance lock of the cluster is lost.
    #[error("{why}")]
    Locked {
        /// What became of the lock.
        why: String,
        /// What to do about it.
        help: Option<String>,
    },
    /// It surely did not run: it would take down the machine on which quorate runs.
    #[error("{why}")]
    Refused {
        /// What it would do.
        why: String,
        /// What to do about it.
        help: String,
    },
    /// It was held back: a dry run changes nothing.
    #[error("held back")]
    HeldBack,
}

/// A way to have a command carried out on a node.
#[async_trait(?Send)]
pub trait Transport {
    /// Carries out the command and waits for it, its limit at the longest.
    ///
    /// A command that ran and failed is an [`Outcome`], not an error.
    ///
    /// # Errors
    ///
    /// [`TransportError::Unreachable`] when it surely did not run;
    /// [`TransportError::Unknown`] when nobody can tell, as after a time-out.
    async fn carry_out(&self, request: &Request) -> Result<Outcome, TransportError>;

    /// A step begins, and no other node is at work. Rehearsals keep their checkpoints at such moments.
    fn begin_step(&self, _path: &StepPath) {}

    /// Waits until what nobody knows can be found out: a run that is resumed replays first all that is known.
    async fn begin_settling(&self, _path: &StepPath) {}

    /// Takes in what is known of a request that was [`TransportError::Unsettled`], and gives what
    /// came of it.
    async fn settle(&self, request: &Request, settlement: &Settlement) -> Result<Outcome, TransportError> {
        match settlement.is_done {
            Some(true) => Err(TransportError::Settled),
            Some(false) => self.carry_out(request).await,
            None => Err(TransportError::Unknown {
                node: request
                    .node
                    .as_ref()
                    .map_or_else(String::new, ToString::to_string),
                why: settlement.by.clone(),
                is_late: false,
            }),
        }
    }
}

/// Whether an act was done of which nobody knew it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Settlement {
    /// Whether it was done; `None`: still nobody knows.
    pub is_done: Option<bool>,
    /// Whether it was done, but what it printed is needed and lost.
    pub is_output_lost: bool,
    /// How that is known: what was measured, or who said so.
    pub by: String,
}

/// Time: real or virtual.
#[async_trait(?Send)]
pub trait Clock {
    /// Time since an arbitrary start; never goes back.
    fn now(&self) -> Duration;

    /// Returns once `length` has passed.
    async fn sleep(&self, length: Duration);

    /// When an interrupted run was resumed, in the time of the run: what lies before is known and was not waited
    /// for again.
    fn resumed_at(&self) -> Duration {
        Duration::ZERO
    }
}

/// What a person is asked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Question {
    /// What kind of question it is.
    pub kind: QuestionKind,
    /// The name by which `--answer NAME=yes` answers it.
    pub name: String,
    /// What is asked, or what the person is to do.
    pub text: String,
    /// The node it is about.
    pub node: Option<NodeName>,
    /// What a simulated person does for a manual step.
    pub rehearsed_as: Option<CommandLine>,
    /// The statement that asks.
    pub path: StepPath,
}

/// The kinds of question, by how much it takes to answer them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum QuestionKind {
    /// `confirm`: `--yes` answers it.
    Confirm,
    /// `manual`: a person does something and says when it is done.
    Manual,
    /// `outage`: budgets are lifted.
    Outage,
    /// An irreversible verb.
    Irreversible,
    /// Whether an act was done of which nobody knows it.
    Unsettled,
    /// Whether to repeat work that another run has finished. A no skips it, and the run goes on.
    Repeat,
}

/// What a person says.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Answer {
    /// Yes, or done.
    Yes,
    /// No.
    No,
    /// Later: the run is paused at a manual step.
    Later,
    /// It was tried and could not be done, and why.
    CouldNot(String),
    /// Nobody is there to answer.
    Nobody,
}

/// A step that failed, of which somebody decides what becomes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// What went wrong, in the operator's words.
    pub message: String,
    /// On which node.
    pub node: Option<NodeName>,
    /// Whether it may have happened all the same.
    pub is_unknown: bool,
}

/// What becomes of a step that failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decision {
    /// It is taken once more.
    Retry,
    /// The node in hand is passed over.
    Skip,
    /// Nothing more is begun, and what was done is taken back.
    Undo,
    /// Nothing more is begun, and all stays as it is.
    Stop,
}

/// The person who runs the script.
#[async_trait(?Send)]
pub trait Person {
    /// Asks and waits for the answer.
    async fn ask(&self, question: &Question) -> Answer;

    /// The option that answers a question before anybody is asked, such as `--yes`.
    fn option_for(&self, _question: &Question) -> Option<&'static str> {
        None
    }

    /// Asks what becomes of a step that failed; `None` when nobody is there to decide it.
    async fn decide(&self, _failure: &Failure) -> Option<Decision> {
        None
    }
}

/// Where passwords and passphrases come from.
#[async_trait(?Send)]
pub trait Secrets {
    /// Asks for one and waits for it; `None` when nobody is there to give it.
    async fn ask(&self, prompt: &str) -> Option<Secret>;

    /// Whether somebody is there to be asked.
    fn is_attended(&self) -> bool {
        false
    }
}
