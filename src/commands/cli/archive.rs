use super::arguments::ArchiveFlags;
use super::exit::{Exit, Stop};
use super::streams::say;
use crate::driver::{RunList, journal_folder, write_ago, write_now};
use crate::journal::archive_folder;
use crate::project::ProjectError;
use crate::value::quote;

/// Moves old runs that cannot be resumed into a journal of their own.
pub(super) fn archive_runs(flags: &ArchiveFlags) -> Result<Exit, Stop> {
    let (runs, folder) = (RunList::read()?, journal_folder()?);
    if let Some(alive) = runs
        .headings
        .iter()
        .find(|it| !flags.dry_run && runs.is_alive(it))
    {
        return Err(Stop::Usage(format!(
            "run {} is still active; try again after it ends",
            alive.run
        )));
    }
    let (before, mut finished, mut open) = (write_ago(flags.older_than), Vec::new(), 0);
    for heading in runs
        .headings
        .iter()
        .filter(|it| it.when < before && !runs.is_alive(it))
    {
        let account = runs.load(heading)?;
        match account.is_resumable() && account.has_changed() {
            true => open += 1,
            false => finished.push(heading.run.clone()),
        }
    }
    drop(runs);
    let count = |count: usize| format!("{count} {}", if count == 1 { "run" } else { "runs" });
    if open > 0 {
        say(&format!("kept {} that can still be resumed\n", count(open)));
    }
    if finished.is_empty() || flags.dry_run {
        say(&format!(
            "found {} that started before {before} and can be archived; nothing was moved\n",
            count(finished.len())
        ));
        return Ok(Exit::Done);
    }
    let archive = folder.join("archive").join(write_now().replace([' ', ':'], "-"));
    archive_folder(&folder, &finished, &archive).map_err(ProjectError::from)?;
    let (moved, archive) = (count(finished.len()), archive.display().to_string());
    say(&format!(
        "moved {moved} to {archive}; to list the archived runs, use: QUORATE_JOURNAL={} quorate history\n",
        quote(&archive)
    ));
    Ok(Exit::Done)
}
