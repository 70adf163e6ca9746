use std::collections::BTreeMap;
use std::time::Duration;

use console::{measure_text_width, truncate_str};
use serde::Serialize;

use crate::inventory::NodeSet;
use crate::journal::{Account, Entry, EventKind, RunFailureKind, RunState};
use crate::report::screen::write_length;
use crate::report::{Paint, neutralise_text};
use crate::value::quote;

/// The table cuts a longer value. `show` and the JSON have all of it.
const WIDEST_VALUE: usize = 40;

/// A run as the history tells of it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct HistoryRow {
    /// Its name.
    pub run: String,
    /// When it began, in UTC.
    pub when: String,
    /// Who began it.
    pub who: String,
    /// On which machine.
    pub host: String,
    /// The cluster's name.
    pub cluster: String,
    /// Whether that is the simulated one.
    pub simulated: bool,
    /// Whether acts were held back.
    pub dry_run: bool,
    /// Whether it is a session at the prompt.
    pub is_session: bool,
    /// The runbook's name, or that of its file.
    pub runbook: String,
    /// The parameters that were given, without the secret ones.
    pub parameters: BTreeMap<String, String>,
    /// How it ended, in a word or two.
    pub ended: String,
    /// The exit code, if it ended.
    pub exit_code: Option<u8>,
    /// How long it took, less its interruptions; of one that broke off, the time until the last thing
    /// that is known of it.
    pub took_ms: u64,
    /// How many nodes it was to act on.
    pub node_count: usize,
    #[serde(skip)]
    state: RunState,
}

impl HistoryRow {
    /// What the history says of a run.
    pub fn of(account: &Account) -> HistoryRow {
        let opening = &account.opening;
        let mut row = HistoryRow {
            run: opening.run.clone(),
            when: opening.when.clone(),
            who: opening.who.clone(),
            host: opening.host.clone(),
            cluster: opening.cluster.clone(),
            simulated: false,
            dry_run: false,
            is_session: opening.is_session,
            runbook: name_runbook(&opening.title, &opening.script),
            parameters: opening.parameters(),
            ended: account.state.key().to_owned(),
            exit_code: match account.state {
                RunState::Ended { exit_code, .. } => Some(exit_code),
                RunState::Alive | RunState::BrokenOff => None,
            },
            took_ms: 0,
            node_count: 0,
            state: account.state.clone(),
        };
        let mut all = NodeSet::default();
        let mut shift = 0;
        for (_, entry) in &account.entries {
            // Of a run that broke off more is known than what was told of.
            if let Entry::Resumed(resumption) = entry {
                // A resume sets the run's clock back to the last step that it keeps.
                shift = row.took_ms.saturating_sub(resumption.at_ms);
            }
            row.took_ms = row.took_ms.max(entry.at_ms().map_or(0, |at| at + shift));
            let Entry::Happened(record) = entry else { continue };
            match &record.what {
                EventKind::RunStarted {
                    simulated, dry_run, ..
                } => (row.simulated, row.dry_run) = (*simulated, *dry_run),
                EventKind::NodesChosen { nodes, left_out, .. } => {
                    all.insert_all(&nodes.difference(left_out));
                }
                _ => {}
            }
        }
        row.node_count = all.len();
        row
    }

    /// The runbook's name, or what else the run was.
    fn describe_runbook(&self) -> String {
        match self.is_session {
            true => "(session)".to_owned(),
            false => with_note(&self.runbook, self.dry_run, "dry run"),
        }
    }

    fn write_parameters(&self) -> String {
        let write = |(name, value): (&String, &String)| {
            format!("{name}={}", truncate_str(&quote(value), WIDEST_VALUE, "…"))
        };
        self.parameters.iter().map(write).collect::<Vec<_>>().join(" ")
    }

    /// How long it took; of a run that was broken off, nobody knows when it ended.
    fn write_took(&self) -> String {
        let length = write_length(Duration::from_millis(self.took_ms));
        match self.state {
            RunState::BrokenOff => format!("over {length}"),
            RunState::Alive | RunState::Ended { .. } => length,
        }
    }
}

fn with_note(text: &str, is_so: bool, note: &str) -> String {
    match is_so {
        true => format!("{text} ({note})"),
        false => text.to_owned(),
    }
}

/// A column of the history.
struct Column {
    title: &'static str,
    text: fn(&HistoryRow) -> String,
    /// Numbers end at the right edge, so that their last digits are in line.
    is_number: bool,
    paint: fn(&HistoryRow, &str, Paint) -> String,
}

impl Column {
    const fn of(title: &'static str, text: fn(&HistoryRow) -> String) -> Column {
        Column {
            title,
            text,
            is_number: false,
            paint: |_, text, _| text.to_owned(),
        }
    }

    const fn of_number(title: &'static str, text: fn(&HistoryRow) -> String) -> Column {
        Column {
            is_number: true,
            ..Column::of(title, text)
        }
    }
}

/// The columns of `quorate history`, from left to right.
const COLUMNS: [Column; 9] = [
    Column::of("RUN", |row| row.run.clone()),
    Column::of("WHEN", |row| row.when.clone()),
    Column::of("WHO", |row| format!("{}@{}", row.who, row.host)),
    Column::of("CLUSTER", |row| {
        with_note(&row.cluster, row.simulated, "simulated")
    }),
    Column::of("RUNBOOK", HistoryRow::describe_runbook),
    Column {
        paint: paint_ending,
        ..Column::of("ENDED", |row| row.state.words().to_owned())
    },
    Column::of_number("TOOK", HistoryRow::write_took),
    Column::of_number("NODES", |row| row.node_count.to_string()),
    Column::of("PARAMETERS", HistoryRow::write_parameters),
];

/// The name of a runbook, or else of its file.
pub(super) fn name_runbook(title: &str, script: &str) -> String {
    match (title, script) {
        ("", "-") => "(standard input)".to_owned(),
        ("", file) => file.rsplit('/').next().unwrap_or(file).to_owned(),
        (title, _) => title.to_owned(),
    }
}

/// Draws the history of runs for people, in the order of `accounts`.
pub fn describe_history(accounts: &[Account], coloured: bool) -> String {
    let paint = Paint { coloured };
    let rows: Vec<HistoryRow> = accounts.iter().map(HistoryRow::of).collect();
    let mut lines = vec![String::new(); rows.len() + 1];
    for column in &COLUMNS {
        let cells: Vec<String> = rows
            .iter()
            .map(|row| neutralise_text(&(column.text)(row)).replace(['\n', '\t'], " "))
            .collect();
        let widths = cells.iter().map(|cell| measure_text_width(cell));
        let width = widths.fold(column.title.len(), usize::max);
        let painted = rows
            .iter()
            .zip(&cells)
            .map(|(row, cell)| (column.paint)(row, cell, paint));
        let painted = std::iter::once(paint.faint(column.title)).chain(painted);
        let plain = std::iter::once(column.title).chain(cells.iter().map(String::as_str));
        for ((line, painted), plain) in lines.iter_mut().zip(painted).zip(plain) {
            let blanks = " ".repeat(width - measure_text_width(plain));
            line.push_str(&match column.is_number {
                true => format!("{blanks}{painted}  "),
                false => format!("{painted}{blanks}  "),
            });
        }
    }
    lines
        .iter()
        .map(|line| format!("{}\n", line.trim_end()))
        .collect()
}

fn paint_ending(row: &HistoryRow, word: &str, paint: Paint) -> String {
    match &row.state {
        RunState::Ended { exit_code: 0, .. } => paint.good(word),
        RunState::Alive => paint.notable(word),
        RunState::Ended { exit_code, .. } => match RunFailureKind::of_exit_code(*exit_code) {
            RunFailureKind::Paused | RunFailureKind::Declined => paint.notable(word),
            _ => paint.bad(word),
        },
        RunState::BrokenOff => paint.bad(word),
    }
}

/// Writes the history of runs as JSON, the newest first.
pub fn write_history(accounts: &[Account]) -> serde_json::Value {
    let rows: Vec<HistoryRow> = accounts.iter().map(HistoryRow::of).collect();
    serde_json::to_value(rows).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::{Opening, Record, Sent};

    fn account(run: &str, when: &str, is_session: bool, exit_code: Option<u8>) -> Account {
        let opening = Opening {
            run: run.to_owned(),
            when: when.to_owned(),
            who: "anna".to_owned(),
            host: "admin1".to_owned(),
            cluster: "pcs1".to_owned(),
            title: "drill".to_owned(),
            is_session,
            ..Opening::default()
        };
        let mut entries = vec![(
            1,
            Entry::Happened(Record {
                at_ms: 0,
                what: EventKind::RunStarted {
                    cluster: "pcs1".to_owned(),
                    simulated: true,
                    dry_run: false,
                    runbook: "drill".to_owned(),
                    steps: 2,
                },
                debt: None,
            }),
        )];
        if let Some(exit_code) = exit_code {
            let what = EventKind::RunEnded {
                failure: None,
                exit_code,
            };
            entries.push((
                2,
                Entry::Happened(Record {
                    at_ms: 125_000,
                    what,
                    debt: None,
                }),
            ));
        }
        Account::of(opening, entries, false)
    }

    #[test]
    fn a_run_that_broke_off_took_until_the_last_of_what_is_known() {
        let mut broken = account("a", "2026-11-28 07:31:05Z", false, None);
        let sent = Sent {
            at_ms: 9000,
            path: "1".to_owned(),
            node: None,
            command: "true".to_owned(),
            is_kept: false,
            left_at: 0,
            limit_ms: 0,
        };
        broken.entries.push((2, Entry::Sent(sent)));
        assert_eq!(HistoryRow::of(&broken).took_ms, 9000);
        assert!(describe_history(&[broken], false).contains("broken off  over 9.0s"));
    }

    #[test]
    fn runs_stand_in_columns() {
        let mut accounts = [
            account("ccc", "2026-11-28 09:00:00Z", true, Some(0)),
            account("bb\u{1b}", "2026-11-28 08:00:00Z", false, None),
            account("a", "2026-11-28 07:31:05Z", false, Some(0)),
        ];
        accounts[2].opening.given = vec![
            ("why".to_owned(), "two words".to_owned()),
            ("release".to_owned(), "7".to_owned()),
        ];
        let wanted = "\
RUN  WHEN                  WHO          CLUSTER           RUNBOOK    ENDED            TOOK  NODES  PARAMETERS
ccc  2026-11-28 09:00:00Z  anna@admin1  pcs1 (simulated)  (session)  done            2m05s      0
bb␛  2026-11-28 08:00:00Z  anna@admin1  pcs1 (simulated)  drill      broken off  over 0.0s      0
a    2026-11-28 07:31:05Z  anna@admin1  pcs1 (simulated)  drill      done            2m05s      0  release=7 why='two words'
";
        assert_eq!(describe_history(&accounts, false), wanted);
        let written = write_history(&accounts);
        assert_eq!(written[0]["is_session"], true);
        assert_eq!(written[1]["exit_code"], serde_json::Value::Null);
        assert_eq!(written[2]["parameters"]["why"], "two words");
        assert_eq!(written[2]["took_ms"], 125_000);
    }
}
