//! Asks what to do about a failed step. A run and the prompt offer the same choices.

use std::io::Write;
use std::rc::Rc;
use std::sync::Arc;

use async_trait::async_trait;
use tokio::process::Command;

use super::terminal::Typed;
use crate::inventory::{Inventory, NodeName};
use crate::transport::{
    Answer, Decision, Failure, Person, Question, SshTransport, TerminalPerson, ssh_words,
};

pub const CHOICES_EXPLAINED: &str = "  retry  repeats the step
  skip   skips this node (or this step, if it has no node) and continues
  shell  opens a shell on the node; you are asked again when you exit it
  undo   stops, and undoes what this runbook or statement has done
  stop   stops, and leaves everything as it is";

/// What a person types after a failure.
pub enum Reaction<'f> {
    Decided(Decision),
    Shell(&'f NodeName),
    Other,
}

impl Reaction<'_> {
    pub fn read<'f>(line: &str, failure: &'f Failure) -> Reaction<'f> {
        match (line.trim().to_lowercase().as_str(), &failure.node) {
            ("retry" | "r", _) => Reaction::Decided(Decision::Retry),
            ("skip" | "s", _) => Reaction::Decided(Decision::Skip),
            ("undo" | "u", _) => Reaction::Decided(Decision::Undo),
            ("stop" | "no" | "q", _) => Reaction::Decided(Decision::Stop),
            ("shell" | "sh", Some(node)) => Reaction::Shell(node),
            _ => Reaction::Other,
        }
    }
}

pub fn describe_failed_step(failure: &Failure) -> String {
    let place = failure.node.as_ref().map(|node| format!("{node}: "));
    let warning = match failure.is_unknown {
        true => "\nthe step may have run despite the error; check whether it did before retrying",
        false => "",
    };
    format!("{}{}{warning}", place.unwrap_or_default(), failure.message)
}

/// The command that opens a shell on a node. `config` is the configuration file of `ssh`.
pub fn shell_command(inventory: &Inventory, config: Option<&String>, node: &NodeName) -> Vec<String> {
    let known = inventory.node(node.as_str());
    if known.is_some_and(|node| node.login.is_local) {
        return vec!["sh".to_owned()];
    }
    let mut words = vec!["ssh".to_owned(), "-t".to_owned()];
    if let Some(config) = config {
        words.extend(["-F".to_owned(), config.clone()]);
    }
    words.extend(ssh_words(node, known));
    words
}

/// The person at the terminal of a run, who also decides about failed steps.
pub struct FailureDialog {
    pub person: TerminalPerson,
    pub inventory: Arc<Inventory>,
    pub ssh_config: Option<String>,
    pub transport: Option<Rc<SshTransport>>,
    /// Keeps the output of a host from controlling the terminal.
    pub neutralise: fn(&str) -> String,
}

/// Runs a [`shell_command`]. If `ssh` cannot log in, it uses the connection that `transport` still has.
pub async fn open_shell(
    words: &[String],
    node: &NodeName,
    transport: Option<&SshTransport>,
) -> std::io::Result<()> {
    let _ = writeln!(
        std::io::stderr(),
        "opening a shell on {node}; type `exit` to return"
    );
    let status = Command::new(&words[0]).args(&words[1..]).status().await?;
    match transport.filter(|_| status.code() == Some(255)) {
        Some(transport) => transport.attach_shell(node).await.unwrap_or(Ok(())),
        None => Ok(()),
    }
}

impl FailureDialog {
    async fn open_shell(&self, node: &NodeName) -> String {
        let words = shell_command(&self.inventory, self.ssh_config.as_ref(), node);
        match open_shell(&words, node, self.transport.as_deref()).await {
            Ok(()) => String::new(),
            Err(error) => format!("cannot open a shell on {node}: {error}\n"),
        }
    }
}

#[async_trait(?Send)]
impl Person for FailureDialog {
    async fn ask(&self, question: &Question) -> Answer {
        self.person.ask(question).await
    }

    async fn decide(&self, failure: &Failure) -> Option<Decision> {
        let terminal = &self.person.terminal;
        let _turn = terminal.take().await;
        let _open = self
            .person
            .announce("what-now", &failure.message, failure.node.as_ref());
        // Outside a host, `skip` would lift a guard of the whole runbook with one letter.
        let choices = match failure.node {
            Some(_) => "what now? [retry / skip this node / shell / undo / stop] ",
            None => "what now? [retry / undo / stop] ",
        };
        let mut above = (self.neutralise)(&describe_failed_step(failure)) + "\n";
        loop {
            write!(std::io::stderr(), "{above}{choices}").ok()?;
            let line = match terminal.read_line().await {
                Typed::Line(line) => line,
                Typed::Interrupted => return Some(Decision::Stop),
                Typed::End => return None,
            };
            above = match Reaction::read(&line, failure) {
                Reaction::Decided(Decision::Skip) if failure.node.is_none() => {
                    "cannot skip: this failure is not tied to a node\n".to_owned()
                }
                Reaction::Decided(decision) => return Some(decision),
                Reaction::Shell(node) => self.open_shell(node).await,
                Reaction::Other => {
                    CHOICES_EXPLAINED
                        .replace(" (or this step, if it has no node)", "")
                        .replace("statement", "run")
                        + "\n"
                }
            };
        }
    }
}
