use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;

use super::LivenessLock;
use super::journal_folder::{describe_self, journal_folder, load_account, name_run, name_side, write_now};
use super::local_files::current_folder;
use crate::inventory::{Inventory, describe_without_secrets, write_kept_inventory};
use crate::journal::{Account, BECOME_FLAG, Journal, JournalError, Opening, RunJournal};
use crate::library::{RUNBOOKS, Shipped};
use crate::plan::Plan;
use crate::project::read::find_runbook;
use crate::project::{Project, ProjectError};
use crate::run::{RunOptions, Without};
use crate::transport::QuestionListener;
use crate::value::Value;

/// Begins the name of a text that is the value of a parameter.
pub(super) const PARAMETER_TEXT: &str = "--set ";

/// A run that is being written down.
pub struct JournaledRun {
    /// Its journal.
    pub journal: Rc<RefCell<RunJournal>>,
    /// Whether acts in the journal that the runbook does not come to any more are no obstacle.
    pub may_pass_over: bool,
    /// Whether nobody can be carrying it out elsewhere.
    pub is_sole: bool,
    /// Shows that it is alive.
    pub(super) liveness_lock: Rc<LivenessLock>,
}

impl JournaledRun {
    /// The run's name.
    pub fn name(&self) -> String {
        self.journal.borrow().name().to_owned()
    }

    /// Its first entry as the journal has it, and so without secrets.
    pub(crate) fn opening(&self) -> Result<Opening, ProjectError> {
        let journal = self.journal.borrow();
        Ok(journal.whole().opening(journal.name())?.unwrap_or_default())
    }

    /// The run as its journal has it so far.
    pub(crate) fn account(&self) -> Option<Account> {
        let mut journal = self.journal.borrow_mut();
        journal.commit(false).ok()?;
        load_account(journal.whole(), journal.name()).ok()?
    }

    /// Its name in the maintenance lock. If a copy of the run may continue elsewhere, it also names this
    /// machine and journal.
    ///
    /// # Errors
    ///
    /// [`ProjectError::NotKept`] when what tells the two apart cannot be kept.
    pub(crate) fn lock_name(&self) -> Result<String, ProjectError> {
        let name = self.name();
        if self.is_sole {
            return Ok(name);
        }
        let side = name_side(self.journal.borrow().whole().folder())?;
        Ok(format!("{name} on {} ({side})", describe_self().1))
    }

    /// The name under which this run may still hold the maintenance lock from before it was handed over.
    pub(crate) fn former_lock_name(&self) -> Option<String> {
        (!self.is_sole).then(|| self.name())
    }

    /// Shows those who watch the run what it waits for a person to say.
    pub(crate) fn question_listener(&self) -> QuestionListener {
        // It must not keep the run alive.
        let liveness_lock = Rc::downgrade(&self.liveness_lock);
        Rc::new(move |question| {
            if let Some(liveness_lock) = liveness_lock.upgrade() {
                liveness_lock.show_question(question);
            }
        })
    }

    /// Ends the writing; everything is on disk afterwards.
    ///
    /// # Errors
    ///
    /// [`JournalError`] when that is not possible.
    pub fn close(self) -> Result<(), JournalError> {
        let JournaledRun {
            journal,
            liveness_lock,
            ..
        } = self;
        let closed = match Rc::try_unwrap(journal) {
            Ok(journal) => journal.into_inner().close(),
            Err(shared) => shared.borrow_mut().commit(true),
        };
        drop(liveness_lock);
        closed
    }
}

/// The command-line arguments of a run besides its runbook and inventory, as typed.
#[derive(Debug, Clone, Default)]
pub struct RunArguments {
    /// The parameters and their values.
    pub parameters: BTreeMap<String, String>,
    /// `--limit`.
    pub limit: Option<String>,
    /// `--override`, each as it was given.
    pub overrides: Vec<String>,
    /// The subcommand that has written the runbook, with the options that its parameters lack.
    pub subcommand: Vec<String>,
    /// `--ssh-config`.
    pub ssh_config: Option<String>,
    /// `--ssh openssh`.
    pub is_openssh_forced: bool,
    /// `--reason`.
    pub reason: Option<String>,
}

impl Project {
    /// Opens the journal for a run that begins now; that is on disk afterwards.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when it cannot be opened or written.
    pub(crate) fn begin_journaled(
        &self,
        script: &Path,
        plan: &Plan,
        given: &RunArguments,
        options: &RunOptions,
    ) -> Result<JournaledRun, ProjectError> {
        let title = plan.program.title.clone().unwrap_or_default();
        let is_secret = |name: &str| {
            plan.inventory.secret_parameters.contains_key(name)
                || plan
                    .arguments
                    .iter()
                    .any(|(known, value)| known == name && matches!(value, Value::Secret(_)))
        };
        let (secrets, plain): (Vec<_>, Vec<_>) =
            given.parameters.iter().partition(|(name, _)| is_secret(name));
        let opening = Opening {
            title,
            script: match self.texts.is_embedded {
                true => script.display().to_string(),
                false => place_of_runbook(script),
            },
            is_expanded: self.texts.is_embedded,
            texts: self.texts(),
            given: plain
                .into_iter()
                .map(|(name, value)| (name.clone(), value.clone()))
                .collect(),
            secrets: secrets.into_iter().map(|(name, _)| name.clone()).collect(),
            limit: given.limit.clone(),
            overrides: given.overrides.clone(),
            without: options.without.iter().map(Without::stored).collect(),
            subcommand: given.subcommand.clone(),
            fan_out: options.fan_out,
            timeout_ms: options
                .timeout
                .map(|length| u64::try_from(length.as_millis()).unwrap_or(u64::MAX)),
            step: options.step,
            ssh_config: given.ssh_config.as_deref().map(absolute_ssh_config),
            is_openssh_forced: given.is_openssh_forced,
            reason: given.reason.clone(),
            ..self.opening()
        };
        let journaled = self.open_run(opening)?;
        journaled
            .journal
            .borrow_mut()
            .push(&crate::journal::revision_entry());
        if let Some(folder) = current_folder() {
            journaled.journal.borrow_mut().push(&folder.entry());
        }
        Ok(journaled)
    }

    /// Opens the journal for a session at the prompt.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when it cannot be opened or written.
    pub(crate) fn begin_session(&self) -> Result<JournaledRun, ProjectError> {
        self.open_run(Opening {
            title: "session".to_owned(),
            is_session: true,
            ..self.opening()
        })
    }

    fn open_run(&self, opening: Opening) -> Result<JournaledRun, ProjectError> {
        open_run(opening, self.inventory())
    }

    /// What every run on this cluster begins with.
    fn opening(&self) -> Opening {
        let (who, host) = describe_self();
        Opening {
            when: write_now(),
            who,
            host,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            cluster: self.inventory().name.clone(),
            inventory_file: self.inventory_file().map(absolute).unwrap_or_default(),
            inventory: self.describe_inventory(),
            ..Opening::default()
        }
    }

    /// All texts that the script was read from, the script first. Those of parameters are masked.
    pub(crate) fn texts(&self) -> Vec<(String, String)> {
        let files = self.sources().files();
        let recorded = |name: &str, text: &str| match name.starts_with(PARAMETER_TEXT) {
            true => self.inventory().secrets().masked(text.to_owned()),
            false => text.to_owned(),
        };
        files
            .map(|(name, text)| (name.to_owned(), recorded(name, text)))
            .collect()
    }

    /// The inventory as it was read, so that two of them can be compared line by line.
    pub(crate) fn describe_inventory(&self) -> String {
        let inventory = self.inventory();
        let mut text = describe_without_secrets(inventory);
        text.push_str(&write_kept_inventory(inventory));
        if inventory.installation.has_become_flag {
            text.push_str(BECOME_FLAG);
        }
        text
    }
}

fn open_run(mut opening: Opening, inventory: &Inventory) -> Result<JournaledRun, ProjectError> {
    let journal = Journal::open(&journal_folder()?)?;
    opening.run = name_run(opening.runbook_name());
    let liveness_lock =
        LivenessLock::begin(journal.folder(), &opening.run)?.ok_or_else(|| ProjectError::NotKept {
            path: journal.folder().display().to_string(),
            why: format!("a run called {} already exists", opening.run),
        })?;
    Ok(JournaledRun {
        journal: Rc::new(RefCell::new(
            journal.begin_masked(opening, Some(inventory.secrets().clone()))?,
        )),
        may_pass_over: false,
        is_sole: true,
        liveness_lock: Rc::new(liveness_lock),
    })
}

/// The path of a configuration of `ssh` from the root; to `ssh`, `none` is no file.
pub(crate) fn absolute_ssh_config(file: &str) -> String {
    match file {
        "none" => file.to_owned(),
        file => absolute(Path::new(file)),
    }
}

/// Where a resume finds a runbook again: standard input and what comes with quorate by name, all others by path.
fn place_of_runbook(path: &Path) -> String {
    let path = &find_runbook(path);
    let is_shipped = |name: &str| !path.exists() && Shipped::find(RUNBOOKS, name).is_some();
    match path.to_str().filter(|name| *name == "-" || is_shipped(name)) {
        Some(name) => name.to_owned(),
        None => absolute(path),
    }
}

/// A path from the root.
fn absolute(path: &Path) -> String {
    let whole = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    whole.display().to_string()
}
