//! `--format csv`: the tables of `show`, and nothing else.

use std::borrow::Cow;
use std::io::Write;
use std::time::Duration;

use super::neutralise_text;
use crate::inventory::NodeName;
use crate::journal::{Event, EventKind, Recorder, ShownTable};

/// The column that `on` gives its table.
const NODE: &str = "node";

/// Writes the tables to `out`, and passes all other events on.
pub(crate) struct CsvRecorder<W, R> {
    out: W,
    others: R,
    /// That of the last table. Each host of a block may show its part of one.
    header: Option<Vec<String>>,
}

impl<W: Write, R: Recorder> CsvRecorder<W, R> {
    pub fn new(out: W, others: R) -> Self {
        CsvRecorder {
            out,
            others,
            header: None,
        }
    }

    fn write(&mut self, table: &ShownTable, node: Option<&NodeName>) -> csv::Result<()> {
        let node = node.filter(|_| !table.columns.iter().any(|column| column == NODE));
        let mut header = table.columns.clone();
        header.splice(0..0, node.map(|_| NODE.to_owned()));
        let is_new = self.header.as_ref() != Some(&header);
        if is_new && self.header.is_some() {
            self.out.write_all(b"\n")?;
        }
        let mut writer = csv::Writer::from_writer(&mut self.out);
        if is_new {
            writer.write_record(header.iter().map(|name| as_text(name)))?;
        }
        for row in &table.rows {
            let cells = table.columns.iter().map(|column| row.get(column)?.as_deref());
            let cells = node
                .map(NodeName::as_str)
                .into_iter()
                .chain(cells.map(Option::unwrap_or_default));
            writer.write_record(cells.map(as_text))?;
        }
        self.header = Some(header);
        Ok(writer.flush()?)
    }
}

/// A spreadsheet takes a cell for a formula by its first sign, unless an apostrophe stands before it.
fn as_text(cell: &str) -> String {
    let is_number = cell.starts_with('-') && cell.parse::<f64>().is_ok_and(f64::is_finite);
    let cell = if cell.trim_start().starts_with(['=', '+', '-', '@']) && !is_number {
        Cow::Owned(format!("'{cell}"))
    } else {
        Cow::Borrowed(cell)
    };
    neutralise_text(&cell)
}

impl<W: Write, R: Recorder> Recorder for CsvRecorder<W, R> {
    fn record(&mut self, event: &Event) {
        match &event.what {
            EventKind::Shown {
                place,
                table: Some(table),
                ..
            } => {
                // A reader that went away must not stop a run between two acts.
                let _ = self.write(table, place.node.as_ref());
            }
            _ => self.others.record(event),
        }
    }

    fn pass(&mut self, at: Duration) {
        self.others.pass(at);
    }

    fn recall(&mut self, event: &Event) {
        self.others.recall(event);
    }
}
