//! Splits a journal in two, each of which can be verified by itself.

use std::collections::HashSet;
use std::fs;
use std::path::Path;

use rusqlite::{Transaction, TransactionBehavior};

use super::JournalError;
use super::error::describe_io;
use super::gaps::{GAPS, Gaps, read_gaps};
use super::hash::write_hash;
use super::kept_file::output_folder_of;
use super::store::{FILE, Journal, describe, prepare_folder, share_file};
use super::verify::SEAL;

/// Moves runs into a new journal. That one is complete before anything is removed here.
pub fn archive_folder(folder: &Path, runs: &[String], archive: &Path) -> Result<(), JournalError> {
    let journal = Journal::open(folder)?;
    // Otherwise the new gaps would cover up an alteration.
    if let Some(fault) = journal.verify()?.faults.first() {
        return Err(journal.damaged(fault));
    }
    let failed = |why: String| JournalError::NotWritten {
        path: archive.display().to_string(),
        why,
    };
    let io_failed = |error: std::io::Error| failed(describe_io(&error));
    if archive.exists() {
        return Err(failed("it already exists".to_owned()));
    }
    prepare_folder(archive).map_err(io_failed)?;
    let copied = journal
        .connection
        .execute("VACUUM INTO ?1", [archive.join(FILE).to_string_lossy()]);
    copied.map_err(|error| failed(describe(&error)))?;
    let (copy, moved) = (Journal::open(archive)?, HashSet::<&String>::from_iter(runs));
    let others: Vec<String> = copy
        .runs()?
        .into_iter()
        .filter(|run| !moved.contains(run))
        .collect();
    copy.remove(&others)?;
    for run in runs {
        copy_files(&output_folder_of(folder, run), &output_folder_of(archive, run)).map_err(io_failed)?;
    }
    fs::File::open(archive.join(FILE))
        .and_then(|file| file.sync_all())
        .map_err(io_failed)?;
    journal.remove(runs)?;
    for run in runs {
        // Most runs have no such folder.
        let _ = fs::remove_dir_all(output_folder_of(folder, run));
        let _ = fs::remove_file(folder.join("alive").join(run));
    }
    Ok(())
}

fn copy_files(from: &Path, to: &Path) -> std::io::Result<()> {
    for file in fs::read_dir(from).into_iter().flatten() {
        let file = file?;
        fs::create_dir_all(to)?;
        fs::copy(file.path(), to.join(file.file_name()))?;
    }
    Ok(())
}

impl Journal {
    /// Deletes runs, and seals what is left. An interruption leaves all of them or none.
    fn remove(self, runs: &[String]) -> Result<(), JournalError> {
        let failed = |why: String| JournalError::NotWritten {
            path: self.folder.display().to_string(),
            why,
        };
        let sql_failed = |error: rusqlite::Error| failed(describe(&error));
        let transaction = Transaction::new_unchecked(&self.connection, TransactionBehavior::Immediate)
            .map_err(sql_failed)?;
        let mut gaps = delete_runs(&transaction, runs).map_err(sql_failed)?;
        gaps.extend(read_gaps(&self.folder));
        let write = || -> std::io::Result<()> {
            let part = self.folder.join(format!("{GAPS}.new"));
            fs::write(&part, serde_json::to_string(&gaps)?)?;
            fs::File::open(&part)?.sync_all()?;
            share_file(&self.folder, &part);
            fs::rename(part, self.folder.join(GAPS))
        };
        write().map_err(|error| failed(describe_io(&error)))?;
        // The old seal would report the runs as taken out.
        let _ = fs::remove_file(self.folder.join(SEAL));
        transaction.commit().map_err(sql_failed)?;
        // This only frees space, and a reader may prevent it.
        let _ = self.connection.execute_batch("VACUUM");
        self.seal()
    }
}

/// Returns the gaps of what is left.
fn delete_runs(transaction: &Transaction<'_>, runs: &[String]) -> rusqlite::Result<Gaps> {
    let mut entries =
        transaction.prepare("DELETE FROM entry WHERE run = (SELECT number FROM run WHERE name = ?1)")?;
    let mut names = transaction.prepare("DELETE FROM run WHERE name = ?1")?;
    for run in runs {
        entries.execute([run])?;
        names.execute([run])?;
    }
    transaction.execute_batch(
        "DELETE FROM long_text WHERE lower(hex(hash)) NOT IN \
         (SELECT part.atom FROM entry, json_tree(entry.body) AS part WHERE part.key = '$text' AND part.atom IS NOT NULL)",
    )?;
    let mut openings =
        transaction.prepare("SELECT body ->> 'after', hash FROM entry WHERE number = 0 ORDER BY run")?;
    let (mut gaps, mut before) = (Gaps::new(), None);
    for opening in openings.query_map([], |row| Ok((row.get(0)?, row.get::<_, Vec<u8>>(1)?)))? {
        let (after, hash) = opening?;
        let before = before.replace(write_hash(&hash));
        if after != before {
            gaps.insert((after, before));
        }
    }
    Ok(gaps)
}
