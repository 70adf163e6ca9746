use std::cell::RefCell;
use std::collections::LinkedList;
use std::rc::Rc;

use super::{Entry, EventKind, JournalError, RunHistory, RunJournal};
use crate::transport::StepPath;

/// Where the entries of one run are written down.
pub trait JournalStore {
    /// The run's name.
    fn name(&self) -> &str;

    /// Adds an entry; it is written with the next [`JournalStore::commit`].
    fn push(&mut self, entry: Entry);

    /// Whether entries wait to be written.
    fn has_pending(&self) -> bool;

    /// Writes what waits.
    ///
    /// # Errors
    ///
    /// [`JournalError::NotWritten`] when that is not possible; what waits goes on waiting.
    fn commit(&mut self, is_synced: bool) -> Result<(), JournalError>;

    /// What is known from all entries so far.
    ///
    /// # Errors
    ///
    /// [`JournalError::Damaged`] when they cannot be read.
    fn past(&self) -> Result<Rc<RunHistory>, JournalError>;

    /// Whether events of this kind are written.
    fn keeps(&self, _event: &EventKind) -> bool {
        true
    }

    /// The step at which the run continues as if it had never been interrupted, if this is a checkpoint.
    fn checkpoint(&self) -> Option<StepPath> {
        None
    }
}

impl RunJournal {
    pub fn entries(&self) -> Result<Vec<Entry>, JournalError> {
        let mut entries = self.whole().entries(self.name())?;
        entries.extend(self.unsaved.iter().flatten().cloned());
        Ok(entries)
    }

    /// What they say, with the inventory's secrets in their places.
    fn unmasked_history(&self) -> Result<RunHistory, JournalError> {
        let (journal, Some(secrets)) = (self.whole(), &self.secrets) else {
            return Ok(RunHistory::read(&self.entries()?));
        };
        let bodies = journal.bodies(self.name());
        let (mut entries, mut masked) = (Vec::<Entry>::new(), foldhash::HashMap::default());
        for (body, _) in bodies.map_err(|error| journal.damaged(&super::store::describe(&error)))? {
            let mut entry = journal.read_json(&body)?;
            let masks = self.moved_secrets.unmask(&mut entry, secrets);
            masked.extend(masks.map(|it| (entries.len(), it)));
            entries.push(serde_json::from_value(entry).map_err(|error| journal.damaged(&error.to_string()))?);
        }
        entries.extend(self.unsaved.iter().flatten().cloned());
        Ok(RunHistory::read_masked(&entries, masked))
    }
}

impl JournalStore for RunJournal {
    fn name(&self) -> &str {
        RunJournal::name(self)
    }

    fn push(&mut self, entry: Entry) {
        RunJournal::push(self, &entry);
    }

    fn has_pending(&self) -> bool {
        RunJournal::has_pending(self)
    }

    fn commit(&mut self, is_synced: bool) -> Result<(), JournalError> {
        RunJournal::commit(self, is_synced)
    }

    fn past(&self) -> Result<Rc<RunHistory>, JournalError> {
        let mut past = self.unmasked_history()?;
        past.is_stored = true;
        past.step_names.clone_from(&self.step_names);
        Ok(past.into())
    }
}

/// The journal of a run that is only rehearsed: it lives in memory.
#[derive(Debug, Clone, Default)]
pub struct MemoryPages {
    /// Entries are read only on demand: many runs are never resumed. They are large, so a growing vector would
    /// spend its time moving them.
    unread: RefCell<LinkedList<Entry>>,
    /// What the other entries say, and how many they are.
    read: RefCell<(Rc<RunHistory>, usize)>,
    checkpoint: Option<StepPath>,
}

impl MemoryPages {
    /// A copy from which a run continues at `step`. Unlike a resume, it measures nothing again.
    pub fn checkpoint_at(&self, step: &StepPath) -> MemoryPages {
        self.read_all();
        MemoryPages {
            checkpoint: Some(step.clone()),
            ..self.clone()
        }
    }

    /// Starts the blocks again in which an `undo` has sent a command under such a path, as a real resume does. Returns
    /// whether there was one.
    pub fn begin_anew(&mut self, is_wanted: impl Fn(&StepPath) -> bool) -> bool {
        let past = self.read_all();
        let mut bodies = past.taken_back().bodies;
        bodies.retain(|body| {
            let commands = past.commands_in(body);
            commands
                .iter()
                .any(|(path, _)| path.is_cleanup() && is_wanted(path))
        });
        bodies.iter().for_each(|it| self.forget(it));
        !bodies.is_empty()
    }

    pub fn forget(&mut self, path: &StepPath) {
        self.push(Entry::BegunAnew(super::BegunAnew {
            when: String::new(),
            who: String::new(),
            path: path.as_str().to_owned(),
        }));
    }

    pub fn last_cleanups(&self) -> Vec<StepPath> {
        self.read_all().last_cleanups()
    }

    fn read_all(&self) -> Rc<RunHistory> {
        let (past, count) = &mut *self.read.borrow_mut();
        for entry in self.unread.take() {
            Rc::make_mut(past).take(*count, &entry);
            *count += 1;
        }
        Rc::clone(past)
    }
}

impl JournalStore for MemoryPages {
    fn name(&self) -> &'static str {
        "rehearsal"
    }

    fn push(&mut self, entry: Entry) {
        self.checkpoint = None;
        self.unread.get_mut().push_back(entry);
    }

    fn has_pending(&self) -> bool {
        false
    }

    fn commit(&mut self, _is_synced: bool) -> Result<(), JournalError> {
        Ok(())
    }

    fn past(&self) -> Result<Rc<RunHistory>, JournalError> {
        let mut past = self.read_all();
        if self.checkpoint.is_none() && !past.is_pruned() {
            Rc::make_mut(&mut past).forget_what_nothing_followed();
        }
        Ok(past)
    }

    fn keeps(&self, event: &EventKind) -> bool {
        !RunHistory::ignores(event)
    }

    fn checkpoint(&self) -> Option<StepPath> {
        self.checkpoint.clone()
    }
}
