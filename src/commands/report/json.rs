use std::io::Write;

use serde::Serialize;

use super::Leaves;
use super::ledger::Ledger;
use crate::diagnostic::SourceMap;
use crate::journal::{Event, EventKind, Record, Recorder};

/// The version of the form of these lines. It changes only when a field changes its meaning; new fields may come
/// at any time.
const FORMAT: u32 = 1;

/// Which run it is, in the journal.
#[derive(Debug, Clone, Serialize)]
pub struct RunName {
    /// Its name, as `quorate show` takes it.
    pub run: String,
    /// When it began, in UTC.
    pub time: String,
}

/// Writes each event as one JSON object a line; the first one also names the run, and the last one shows what it
/// leaves behind.
pub struct JsonRecorder<'a, W: Write> {
    out: W,
    name: Option<RunName>,
    sources: &'a SourceMap,
    is_closed: bool,
    /// Everything but output, for what the run leaves behind.
    events: Vec<Event>,
}

/// The start of a run, and which one it is.
#[derive(Serialize)]
struct FirstRow<'r> {
    #[serde(flatten)]
    record: Record,
    format: u32,
    #[serde(flatten)]
    name: Option<&'r RunName>,
}

/// The end of a run, and what it leaves behind.
#[derive(Serialize)]
struct LastRow {
    #[serde(flatten)]
    record: Record,
    leaves: Leaves,
}

impl<'a, W: Write> JsonRecorder<'a, W> {
    /// Writes to `out`; places are looked up in `sources`. A run that is not in the journal has no name.
    pub fn new(out: W, sources: &'a SourceMap, name: Option<RunName>) -> Self {
        JsonRecorder {
            out,
            name,
            sources,
            is_closed: false,
            events: Vec::new(),
        }
    }

    fn write(&self, event: &Event) -> serde_json::Result<String> {
        let record = Record::of(event, self.sources);
        match event.what {
            EventKind::RunStarted { .. } => serde_json::to_string(&FirstRow {
                record,
                format: FORMAT,
                name: self.name.as_ref(),
            }),
            EventKind::RunEnded { .. } => serde_json::to_string(&LastRow {
                record,
                leaves: Leaves::of(&Ledger::of(&self.events)),
            }),
            _ => serde_json::to_string(&record),
        }
    }
}

impl<W: Write> Recorder for JsonRecorder<'_, W> {
    fn recall(&mut self, event: &Event) {
        // It was written when it happened.
        self.events.push(event.without_output());
    }

    fn record(&mut self, event: &Event) {
        if self.is_closed {
            return;
        }
        self.events.push(event.without_output());
        let mut line = self.write(event).expect("a record has no map with odd keys");
        // With its end in one piece: a line is there whole or not at all.
        line.push('\n');
        // A reader that went away must not stop a run between two acts.
        let written = self.out.write_all(line.as_bytes());
        self.is_closed = written.and_then(|()| self.out.flush()).is_err();
    }
}
