use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use super::journal_folder::{describe_self, journal_folder, load_account, name_side, write_now};
use super::local_files::LocalFiles;
use super::{JournaledRun, LivenessLock};
use crate::diagnostic::Problems;
use crate::inventory::NodeSet;
use crate::journal::{
    Account, BegunAnew, Entry, EventKind, HandedOver, Journal, Marked, Opening, Resumption, RunFailureKind,
    RunHistory, StepResult, TakenBack, UsedSecrets, WHOLE_HOST, ask_for_old_value,
};
use crate::library::{RUNBOOKS, Shipped};
use crate::project::standard::StandardModule;
use crate::project::{InventoryChoice, Project, ProjectError};
use crate::report::describe_change;
use crate::run::Without;
use crate::transport::StepPath;

/// The name under which the journal has the runbook of `take-out` or `put-back`.
pub(crate) const TAKE_OUT_TEXT: &str = "take-out or put-back";

/// Whether a run is a `take-out` or `put-back`, which is repeated instead of resumed.
pub(crate) fn is_absence_command(opening: &Opening) -> bool {
    opening.script == "-" && opening.texts.first().is_some_and(|it| it.0 == TAKE_OUT_TEXT)
}

/// A run that was interrupted, and may be taken up again.
pub struct Interrupted {
    /// All that was kept of it.
    pub account: Account,
    past: RunHistory,
    texts: Vec<(String, String)>,
    inventory: String,
    used_secrets: UsedSecrets,
    given_away: Option<HandedOver>,
    is_imported: bool,
    /// The `finally` blocks outside any node that have run after its failure. `past` has forgotten them.
    pub(super) reverted: Vec<StepPath>,
    /// The same for those on nodes that have failed after their block had succeeded.
    cleanups_to_retry: Vec<StepPath>,
}

/// What is different from what the run was begun with.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Changes {
    /// In words and as a difference; empty: nothing.
    pub told: String,
    has_texts: bool,
    has_inventory: bool,
}

/// How a resume differs from the run so far.
#[derive(Default)]
pub(crate) struct Continuation {
    /// Blocks and steps that start again, because what they did was taken back.
    pub to_repeat: Vec<StepPath>,
    /// `--skip`
    pub left_out: NodeSet,
    /// Those of them that `--without` names.
    pub without: Vec<Without>,
    /// Nothing is written to the journal.
    pub is_dry_run: bool,
}

impl Interrupted {
    /// Looks up a run in the journal.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when it is not there or cannot be taken up again: it is alive, has ended well, is a
    /// session, or what it did was taken back at its end.
    pub fn find(run: &str) -> Result<Interrupted, ProjectError> {
        let folder = journal_folder()?;
        let journal = Journal::open_if_there(&folder)?;
        let (account, is_imported) = match &journal {
            Some(journal) => {
                // What is believed here is not done again.
                journal.check_chain(run)?;
                (load_account(journal, run)?, journal.is_imported(run))
            }
            None => (None, false),
        };
        let account = account.ok_or_else(|| ProjectError::Given(format!("there is no run `{run}`")))?;
        if let Some(pid) = LivenessLock::feel(&folder, run) {
            return Err(ProjectError::StillAlive {
                run: run.to_owned(),
                pid,
            });
        }
        let mut interrupted = Interrupted::of(account)?;
        interrupted.is_imported = is_imported;
        if let Some(journal) = &journal {
            interrupted.used_secrets = journal.used_secrets(run)?;
        }
        if let Some(handed) = interrupted.last_export() {
            let is_from_here = handed.side == Some(name_side(&folder)?);
            interrupted.given_away = is_from_here.then(|| handed.clone());
        }
        Ok(interrupted)
    }

    fn of(account: Account) -> Result<Interrupted, ProjectError> {
        let run = account.opening.run.clone();
        let mut past = RunHistory::read(account.entries.iter().map(|(_, entry)| entry));
        let refuse = |why: &str, help: &str| {
            Err(ProjectError::NotResumed {
                run: run.clone(),
                why: why.to_owned(),
                help: help.to_owned(),
            })
        };
        if account.opening.is_session {
            return refuse(
                "it was an interactive session",
                "`quorate show` lists what the session did",
            );
        }
        if past.exit_code() == Some(0) {
            return refuse("it ended successfully", "to repeat the work, start a new run");
        }
        let reverted = past.last_cleanups();
        if reverted.iter().any(|it| it.keyword() != "finally") {
            return refuse(
                "the runbook's `undo` steps have rolled back the run's changes",
                "run the runbook again; `quorate show` lists the finished nodes, which you can exclude with `--limit`",
            );
        }
        reverted.iter().for_each(|it| past.begin_anew(it));
        let resumptions = account.entries.iter().filter_map(|(_, entry)| match entry {
            Entry::Resumed(resumption) => Some(resumption),
            _ => None,
        });
        let (mut texts, mut inventory) = (account.opening.texts.clone(), account.opening.inventory.clone());
        for resumption in resumptions {
            texts = resumption.texts.clone().unwrap_or(texts);
            inventory = resumption.inventory.clone().unwrap_or(inventory);
        }
        let mut interrupted = Interrupted {
            account,
            past,
            texts,
            inventory,
            used_secrets: UsedSecrets::default(),
            given_away: None,
            is_imported: false,
            reverted,
            cleanups_to_retry: Vec::new(),
        };
        let failed = interrupted.failed_changes();
        interrupted.cleanups_to_retry = interrupted.past.cleanups_to_retry(&failed);
        for cleanup in &interrupted.cleanups_to_retry {
            interrupted.past.begin_anew(cleanup);
        }
        Ok(interrupted)
    }

    /// What it was begun with.
    pub fn opening(&self) -> &Opening {
        &self.account.opening
    }

    /// A parameter of the opening, with the inventory's secrets in their places.
    pub(crate) fn parameter(&self, index: usize, project: &Project) -> Result<String, ProjectError> {
        let (name, recorded) = &self.opening().given[index];
        let restored = self.used_secrets.parameter(index, recorded, project.inventory());
        restored.map_err(|origin| ProjectError::NotResumed {
            run: self.opening().run.clone(),
            why: format!("its parameter `{name}` contained the secret {origin}, which has changed"),
            help: ask_for_old_value(&origin),
        })
    }

    /// The nodes that its resumes have added to `--without`, each with its reason.
    pub(crate) fn without_of_resumes(&self) -> impl Iterator<Item = &(String, String)> {
        self.account.entries.iter().flat_map(|(_, entry)| match entry {
            Entry::Resumed(resumption) => resumption.without.as_slice(),
            _ => &[],
        })
    }

    /// Whether somebody may go on with it elsewhere: it was handed over, or came from there.
    pub fn is_elsewhere(&self) -> bool {
        let mut entries = self.account.entries.iter();
        entries.any(|(_, entry)| matches!(entry, Entry::HandedOver(_)))
    }

    /// The export from this journal since which nothing was done here, nor taken in: whoever has the file may have gone
    /// on with the run, and come to its end.
    pub fn given_away(&self) -> Option<&HandedOver> {
        self.given_away.as_ref()
    }

    /// The last export, unless somebody has gone on with the run since.
    fn last_export(&self) -> Option<&HandedOver> {
        let mut entries = self.account.entries.iter().rev();
        entries.find_map(|(_, entry)| match entry {
            Entry::HandedOver(handed) => Some(Some(handed)),
            Entry::Sent(_) => Some(None),
            _ => None,
        })?
    }

    /// Whether the run, or a resume of it, had `--become`.
    pub(crate) fn became_root(&self) -> bool {
        self.inventory.ends_with(crate::journal::BECOME_FLAG)
    }

    /// What is known of it.
    pub fn past(&self) -> &RunHistory {
        &self.past
    }

    pub(crate) fn local_files(&self) -> LocalFiles<'_> {
        LocalFiles {
            entries: &self.account.entries,
            past: &self.past,
            is_imported: self.is_imported,
        }
    }

    /// Blocks on nodes whose undo has run: they are begun anew, or the run is not taken up.
    pub fn taken_back(&self) -> TakenBack {
        self.past.taken_back()
    }

    /// The changes of the latest attempt that the history has dropped, newest first: failures, and cleanups to repeat.
    pub(crate) fn failed_changes(&self) -> Vec<(StepPath, &str)> {
        let mut found = Vec::new();
        for (order, (_, entry)) in self.account.entries.iter().enumerate().rev() {
            match entry {
                Entry::Resumed(_) => break,
                Entry::Replied(it) if it.acts && !self.past.replays_entry(order) => {
                    found.push((StepPath::read(&it.path), it.command.as_str()));
                }
                _ => {}
            }
        }
        found
    }

    /// The blocks whose failure the last resume has only replayed, so that the next one would fail in the same way.
    pub(crate) fn stuck_blocks(&self) -> Vec<StepPath> {
        let mut blocks = Vec::new();
        for (_, entry) in self.account.entries.iter().rev() {
            match entry {
                Entry::Resumed(_) if matches!(self.past.exit_code(), Some(1 | 4)) => return blocks,
                Entry::Happened(record) => match &record.what {
                    EventKind::NodeEnded {
                        path,
                        result: StepResult::RunFailure(_),
                        ..
                    } if path.bodies().count() == 1 => blocks.push(path.clone()),
                    _ => {}
                },
                Entry::HandedOver(_) => {}
                Entry::Replied(it) if !it.acts && StepPath::is_repair(&it.path) => {}
                _ => break,
            }
        }
        Vec::new()
    }

    /// Whether a `require` outside any node has refused values that a resume would replay instead of reading them again.
    pub(crate) fn would_be_refused_again(&self) -> bool {
        let entries = self.account.entries.iter().map(|(_, entry)| entry);
        let mut entries = entries.enumerate().rev();
        let mut refused_at = None;
        let has_refusal = entries.any(|(_, entry)| {
            let Entry::Happened(record) = entry else {
                return false;
            };
            match &record.what {
                EventKind::RunEnded { failure, .. } => {
                    let refusal = failure.as_ref().filter(|it| it.kind == RunFailureKind::Refused);
                    refused_at.get_or_insert(refusal.filter(|it| it.node.is_none()).map(|it| &it.at));
                    false
                }
                EventKind::Asked { place, .. } => refused_at
                    .flatten()
                    .is_some_and(|at| (&at.file, at.line) == (&place.span.file, place.span.line)),
                _ => false,
            }
        });
        // What a resume reads for its own checks is no value of the runbook.
        let last_input = entries.find(|(_, entry)| match entry {
            Entry::Replied(it) => !it.path.is_empty() && !StepPath::is_repair(&it.path),
            other => matches!(other, Entry::Answered(_)),
        });
        has_refusal && last_input.is_some_and(|(order, _)| self.past.replays_entry(order))
    }

    /// Opens the runbook once more: its file, or what was kept of it where there is none.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when the inventory or the runbook cannot be read.
    pub fn open(&self, inventory: Option<&Path>) -> Result<(Project, Problems), ProjectError> {
        let opening = self.opening();
        let file = match inventory {
            Some(file) => file.to_owned(),
            None if opening.inventory_file.is_empty() => {
                return Err(ProjectError::Given(
                    "the run has no inventory; specify one with -i".to_owned(),
                ));
            }
            None => PathBuf::from(&opening.inventory_file),
        };
        let script = PathBuf::from(&opening.script);
        let choice = InventoryChoice::File(file);
        let mut project = Project::new(&choice)?;
        if opening.is_expanded {
            project.texts.resumed.clone_from(&self.texts);
            return project.with_embedded(&self.texts);
        }
        if !self.has_file() || self.shipped_runbook().is_some() {
            return project.with_journaled(&self.texts, &script);
        }
        project.texts.resumed.clone_from(&self.texts);
        let problems = project.check_file(&script)?;
        // The journal finds the places of all its events by one name for each file.
        let count = match project.texts().len() == self.texts.len() {
            true => self.texts.len(),
            false => 1,
        };
        project.rename_texts(self.texts.iter().take(count).map(|(name, _)| name.as_str()));
        Ok((project, problems))
    }

    /// Whether the file of its runbook is there.
    pub fn has_file(&self) -> bool {
        Path::new(&self.opening().script).is_file() || self.shipped_runbook().is_some()
    }

    fn shipped_runbook(&self) -> Option<&'static Shipped> {
        Shipped::find(RUNBOOKS, &self.opening().script)
    }

    /// The shipped files of the run that this version of quorate has changed.
    pub(crate) fn outdated_files(&self) -> Vec<&str> {
        let current = |file: &str| match self.shipped_runbook() {
            Some(runbook) if runbook.file == file => Some(runbook.text),
            _ => StandardModule::of_file(file).map(|module| &**module.file().text()),
        };
        let texts = self.texts.iter();
        texts
            .filter(|(file, text)| current(file).is_some_and(|current| current != text))
            .map(|(file, _)| file.as_str())
            .collect()
    }

    /// In what a project differs from what the run was begun with.
    pub fn changes(&self, project: &Project) -> Changes {
        let mut changes = Changes::default();
        let (version, now) = (&self.opening().version, env!("CARGO_PKG_VERSION"));
        // A release cannot vouch for the runs of a later one.
        if !is_same_or_earlier(version, now) {
            changes.told.push_str(&format!(
                "the run was started with quorate {version}; this is quorate {now}\n"
            ));
        }
        let texts = project.texts();
        let names = texts.len().max(self.texts.len());
        for index in 0..names {
            let old = self.texts.get(index);
            let new = texts.get(index);
            let text = |one: Option<&(String, String)>| one.map_or("", |(_, text)| text.as_str()).to_owned();
            let name = old.or(new).map_or("", |(name, _)| name.as_str());
            // A parameter keeps its value, but other parts of it may count as secrets now.
            let is_same_parameter = || {
                name.starts_with(super::journaled_run::PARAMETER_TEXT)
                    && new.is_some_and(|new| new.0 == name)
                    && self
                        .opening()
                        .given
                        .iter()
                        .any(|(given, _)| name.split(' ').nth(1) == Some(given))
            };
            if text(old) == text(new) || (old.is_some() && is_same_parameter()) {
                continue;
            }
            changes.has_texts = true;
            changes
                .told
                .push_str(&describe_change(name, &text(old), &text(new)));
        }
        let inventory = project.describe_inventory();
        if inventory != self.inventory {
            changes.has_inventory = true;
            // What the inventory calls a secret now may stand in the stored text.
            let secrets = project.inventory().secrets();
            let stored = secrets.masked(self.inventory.clone());
            let told = describe_change("the inventory", &stored, &secrets.masked(inventory));
            changes.told.push_str(&told);
        }
        let accepts =
            |(_, entry): &(u64, Entry)| matches!(entry, Entry::Resumed(it) if it.accepted.is_some());
        let accepted = self.account.entries.iter().rposition(accepts).unwrap_or(0);
        for origin in self.used_secrets.changed(project.inventory(), accepted) {
            changes.told.push_str(&format!(
                "the secret {origin} has changed in the inventory; steps that used the old value are not repeated\n"
            ));
        }
        changes.told.push_str(&self.local_files().describe_edits());
        changes
    }

    /// Takes the run up again: from now on it is alive, and what is written belongs to it.
    pub(crate) fn reopen(
        self,
        project: &Project,
        changes: &Changes,
        continuation: &Continuation,
    ) -> Result<JournaledRun, ProjectError> {
        let run = self.opening().run.clone();
        let mut journaled = open_again(&run)?;
        journaled.journal.borrow_mut().unsaved = continuation.is_dry_run.then(Vec::new);
        journaled.journal.borrow_mut().secrets = Some(project.inventory().secrets().clone());
        journaled.journal.borrow_mut().moved_secrets = self.used_secrets.moved(project.inventory());
        // What was accepted once stays accepted.
        let mut entries = self.account.entries.iter();
        let was_accepted = entries
            .any(|(_, entry)| matches!(entry, Entry::Resumed(resumption) if resumption.accepted.is_some()));
        journaled.may_pass_over = was_accepted || !changes.told.is_empty();
        journaled.is_sole = !self.is_elsewhere();
        let (who, host) = describe_self();
        let at_ms = u64::try_from(self.past.length().as_millis()).unwrap_or(u64::MAX);
        {
            let mut journal = journaled.journal.borrow_mut();
            for entry in self.local_files().accept_edits(at_ms) {
                journal.push(&entry);
            }
            journal.push(&Entry::Resumed(Resumption {
                when: write_now(),
                who: who.clone(),
                host,
                version: env!("CARGO_PKG_VERSION").to_owned(),
                at_ms,
                accepted: (!changes.told.is_empty()).then(|| changes.told.clone()),
                texts: changes.has_texts.then(|| project.texts()),
                inventory: changes.has_inventory.then(|| project.describe_inventory()),
                without: continuation.without.iter().map(Without::stored).collect(),
            }));
            for block in self
                .reverted
                .iter()
                .chain(&self.cleanups_to_retry)
                .chain(&continuation.to_repeat)
            {
                journal.push(&Entry::BegunAnew(BegunAnew {
                    when: write_now(),
                    who: who.clone(),
                    path: block.as_str().to_owned(),
                }));
            }
            for node in &continuation.left_out {
                journal.push(&Entry::Marked(Marked {
                    when: write_now(),
                    who: who.clone(),
                    is_done: false,
                    step: WHOLE_HOST.to_owned(),
                    path: WHOLE_HOST.to_owned(),
                    node: Some(node.to_string()),
                    why: "the resume leaves it out".to_owned(),
                }));
            }
            journal.commit(true)?;
        }
        Ok(journaled)
    }
}

/// Opens the journal of a run that goes on.
pub(super) fn open_again(run: &str) -> Result<JournaledRun, ProjectError> {
    let journal = Journal::open(&journal_folder()?)?;
    let Some(liveness_lock) = LivenessLock::begin(journal.folder(), run)? else {
        let pid = LivenessLock::feel(journal.folder(), run).unwrap_or_default();
        return Err(ProjectError::StillAlive {
            run: run.to_owned(),
            pid,
        });
    };
    Ok(JournaledRun {
        journal: Rc::new(RefCell::new(journal.go_on(run)?)),
        may_pass_over: false,
        is_sole: true,
        liveness_lock: Rc::new(liveness_lock),
    })
}

/// Whether a version such as `0.2.0` is known to be no later than another.
fn is_same_or_earlier(version: &str, other: &str) -> bool {
    let numbers = |text: &str| {
        text.split('.')
            .map(|it| it.parse().ok())
            .collect::<Option<Vec<u64>>>()
    };
    version == other
        || numbers(version)
            .zip(numbers(other))
            .is_some_and(|(one, two)| one <= two)
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_runs_of_later_versions_count_as_changed() {
        assert!(super::is_same_or_earlier("0.1.0", "0.3.0"));
        assert!(super::is_same_or_earlier("0.9.0", "0.10.0"));
        assert!(!super::is_same_or_earlier("0.4.0", "0.3.0"));
        assert!(!super::is_same_or_earlier("nightly", "0.3.0"));
    }
}
