//! Connects the command of `quorate on` to the standard streams of this process, byte for byte.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use super::Request;
use super::backlog::Backlog;
use super::input::{Input, Pieces};
use super::redactor::{Redactor, SecretSearch};
use super::standard_input::StandardInput;
use crate::inventory::{Inventory, NodeName};
use crate::threads::lock;
use crate::value::{CommandLine, Secret};

/// Where the output of each node goes.
pub enum Destination {
    /// To standard output, for a single node.
    Stream(Arc<Backlog>),
    /// To a file in a folder.
    Folder(PathBuf),
}

/// One command, and what it is connected to.
pub struct Passthrough {
    command: String,
    pub input: Option<Arc<StandardInput>>,
    destination: Option<Destination>,
    /// Output that is grouped for people has no secrets. Any other may be the input of a program, which needs every byte.
    hides_secrets: bool,
    /// The search for the secrets that were known last, and how many of them are not the inventory's.
    secrets: Mutex<Option<(usize, Arc<SecretSearch>)>>,
    /// Why the output of a node could not be written.
    failures: Mutex<BTreeMap<NodeName, String>>,
}

impl Passthrough {
    pub fn new(
        command: &str,
        input: Option<StandardInput>,
        destination: Option<Destination>,
        hides_secrets: bool,
    ) -> Passthrough {
        Passthrough {
            command: command.trim().to_owned(),
            input: input.map(Arc::new),
            destination,
            hides_secrets,
            secrets: Mutex::default(),
            failures: Mutex::default(),
        }
    }

    /// The file with the output of a node.
    pub fn file_of(&self, node: &NodeName) -> Option<PathBuf> {
        match &self.destination {
            Some(Destination::Folder(folder)) => Some(folder.join(node.as_str())),
            _ => None,
        }
    }

    pub fn failures(&self) -> BTreeMap<NodeName, String> {
        lock(&self.failures).clone()
    }

    /// The streams of a request. Guards and the lock send commands too, and get none.
    pub(super) fn ends(self: &Arc<Self>, request: &Request, read: &[Secret], inventory: &Inventory) -> Ends {
        let is_ours = request.path.is_command() && request.command.as_str().trim() == self.command;
        let Some(node) = request.node.clone().filter(|_| is_ours) else {
            return Ends::default();
        };
        let mut known = lock(&self.secrets);
        known.take_if(|(count, _)| *count != read.len());
        let (_, search) = known.get_or_insert_with(|| {
            let all = read
                .iter()
                .map(Secret::reveal)
                .chain(inventory.secrets().patterns());
            (
                read.len(),
                Arc::new(SecretSearch::of(all.filter(|_| self.hides_secrets))),
            )
        });
        Ends(Some((Arc::clone(self), node, Arc::clone(search))))
    }
}

/// What one command on one node is connected to.
#[derive(Default)]
pub(super) struct Ends(Option<(Arc<Passthrough>, NodeName, Arc<SecretSearch>)>);

impl Ends {
    /// Opens what the command reads: its own input, or its text followed by standard input.
    pub fn input(&self, own: Option<&Input>, command: &CommandLine) -> Result<Option<Pieces>, String> {
        match self
            .0
            .as_ref()
            .and_then(|(passthrough, ..)| passthrough.input.as_ref())
        {
            Some(piped) => {
                let text = own.map_or("", |own| own.text.reveal());
                Ok(Some(Pieces::new(text, Some(piped.reader()))))
            }
            None => own.map(|own| own.open(command)).transpose(),
        }
    }

    pub fn output(&self) -> Option<ExactOutput> {
        let (passthrough, node, secrets) = self.0.as_ref().filter(|it| it.0.destination.is_some())?;
        Some(ExactOutput {
            passthrough: Arc::clone(passthrough),
            node: node.clone(),
            file: None,
            redactor: Redactor::new(secrets),
        })
    }
}

/// The output of one command on its way to the [`Destination`].
pub(super) struct ExactOutput {
    passthrough: Arc<Passthrough>,
    node: NodeName,
    /// Opened once the command has begun, so that a node that is not reached keeps its file of an earlier call.
    file: Option<File>,
    redactor: Redactor,
}

impl ExactOutput {
    pub fn push(&mut self, bytes: &[u8]) {
        let sure = self.redactor.pass(bytes, false);
        self.write(&sure);
    }

    pub fn finish(mut self) {
        let rest = self.redactor.pass(&[], true);
        self.write(&rest);
    }

    fn write(&mut self, bytes: &[u8]) {
        let written = match (
            &self.passthrough.destination,
            self.passthrough.file_of(&self.node),
        ) {
            (Some(Destination::Stream(backlog)), _) => return backlog.push(bytes),
            (_, Some(path)) => match &mut self.file {
                Some(file) => file.write_all(bytes),
                None => File::create(path).and_then(|file| self.file.insert(file).write_all(bytes)),
            },
            _ => Ok(()),
        };
        if let Err(error) = written {
            lock(&self.passthrough.failures).insert(self.node.clone(), error.to_string());
        }
    }
}
