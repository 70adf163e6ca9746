use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures_util::future::{Either, select};
use tokio::runtime::Runtime;

use super::connection_options::open_runtime;
use super::journal_folder::{age_of, journal_folder};
use super::signals::Signals;
use super::{LivenessLock, describe_self};
use crate::journal::{Entry, Journal};
use crate::project::ProjectError;
use crate::project::read::describe_failure;
use crate::transport::{Clock, SystemClock};

/// How often the journal is read.
const EVERY: Duration = Duration::from_millis(250);

/// A run that somebody else carries out, read from the journal as it goes on.
pub struct WatchedRun {
    journal: Journal,
    name: String,
    /// How many entries were read.
    read: usize,
    /// The machine on which it was begun or taken up last.
    host: String,
    runtime: &'static Runtime,
    signals: Signals,
    clock: SystemClock,
    /// How old the run was, and when that was by the clock.
    age: (Duration, Duration),
}

/// Whether somebody carries a run out.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Life {
    /// Somebody does; what it waits for them to say, if it does.
    Alive(Option<String>),
    /// Nobody does any more.
    Gone,
    /// It was begun on that machine, and nothing shows here whether its process is there.
    Elsewhere(String),
}

impl WatchedRun {
    /// Opens the journal to read of a run.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when it cannot be read, or signals cannot be had.
    pub fn open(name: &str) -> Result<WatchedRun, ProjectError> {
        let runtime = open_runtime()?;
        let signals = {
            let _inside = runtime.enter();
            Signals::listen().map_err(|error| ProjectError::NoRuntime {
                why: describe_failure(&error),
            })?
        };
        Ok(WatchedRun {
            journal: Journal::open(&journal_folder()?)?,
            name: name.to_owned(),
            read: 0,
            host: String::new(),
            runtime,
            signals,
            clock: SystemClock::new(),
            age: (Duration::ZERO, Duration::ZERO),
        })
    }

    /// What was written since it was read last.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when it cannot be read.
    pub fn read(&mut self) -> Result<Vec<Entry>, ProjectError> {
        let entries = self.journal.entries_from(&self.name, self.read)?;
        let is_first = self.read == 0;
        self.read += entries.len();
        for entry in &entries {
            match entry {
                Entry::Opened(opening) => self.host.clone_from(&opening.host),
                Entry::Resumed(resumption) => self.host.clone_from(&resumption.host),
                _ => {}
            }
        }
        let age = match is_first {
            true => entries.iter().rev().find_map(tell_age),
            false => entries
                .iter()
                .rev()
                .find_map(Entry::at_ms)
                .map(Duration::from_millis),
        };
        if let Some(age) = age {
            self.age = (age, self.clock.now());
        }
        Ok(entries)
    }

    /// How old the run is now, as far as its entries tell; an interruption takes no time.
    pub fn age(&self) -> Duration {
        let (age, at) = self.age;
        age + self.clock.now().saturating_sub(at)
    }

    /// Whether somebody carries it out.
    pub fn life(&self) -> Life {
        let folder = self.journal.folder();
        match LivenessLock::feel(folder, &self.name) {
            Some(_) => Life::Alive(LivenessLock::read_question(folder, &self.name)),
            None if self.host != describe_self().1 => Life::Elsewhere(self.host.clone()),
            None => Life::Gone,
        }
    }

    /// Lets some time go by; whether somebody still wants to watch.
    pub fn pause(&mut self) -> bool {
        let WatchedRun { runtime, signals, .. } = self;
        runtime.block_on(async {
            let time = std::pin::pin!(tokio::time::sleep(EVERY));
            let signal = std::pin::pin!(signals.next());
            matches!(select(time, signal).await, Either::Left(_))
        })
    }
}

/// How old a run is now, by an entry that says when it was written.
fn tell_age(entry: &Entry) -> Option<Duration> {
    let (at_ms, since) = match entry {
        Entry::Sent(sent) if sent.left_at > 0 => {
            let left = UNIX_EPOCH + Duration::from_secs(sent.left_at);
            (sent.at_ms, SystemTime::now().duration_since(left).ok()?)
        }
        Entry::Resumed(resumption) => (resumption.at_ms, age_of(&resumption.when)?),
        Entry::Opened(opening) => (0, age_of(&opening.when)?),
        _ => return None,
    };
    Some(Duration::from_millis(at_ms) + since)
}
