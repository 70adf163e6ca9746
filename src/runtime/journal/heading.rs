//! What tells the runs of a journal apart, read without their entries.

use super::JournalError;
use super::store::{Journal, describe};

#[derive(Debug, Clone, Default)]
pub struct RunHeading {
    pub run: String,
    pub when: String,
    pub cluster: String,
    pub is_session: bool,
    pub script: String,
}

impl Journal {
    /// The headings of all runs, the oldest first.
    pub fn headings(&self) -> Result<Vec<RunHeading>, JournalError> {
        // CROSS JOIN fixes the order of the tables, so that SQLite reads one entry for each run.
        const QUERY: &str = "SELECT name, body ->> 'when', body ->> 'cluster', body ->> 'is_session', \
            body ->> 'script' \
            FROM run CROSS JOIN entry ON entry.run = run.number AND entry.number = 0 ORDER BY run.number";
        let read = || -> rusqlite::Result<Vec<RunHeading>> {
            let mut query = self.connection.prepare(QUERY)?;
            let rows = query.query_map([], |row| {
                Ok(RunHeading {
                    run: row.get(0)?,
                    when: row.get::<_, Option<_>>(1)?.unwrap_or_default(),
                    cluster: row.get::<_, Option<_>>(2)?.unwrap_or_default(),
                    is_session: row.get::<_, Option<_>>(3)?.unwrap_or_default(),
                    script: row.get::<_, Option<_>>(4)?.unwrap_or_default(),
                })
            })?;
            rows.collect()
        };
        read().map_err(|error| self.damaged(&describe(&error)))
    }
}
